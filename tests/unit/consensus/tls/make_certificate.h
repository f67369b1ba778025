/* Makes authorities and certificates for tests, as PEM text. */
#ifndef OC_TESTS_MAKE_CERTIFICATE_H
#define OC_TESTS_MAKE_CERTIFICATE_H

#include "consensus/tls/certificates.h"

#define TEST_PEM_SIZE 2048

/* A certificate with its key, and the certificate of the authority that signed it. */
struct test_certificate {
    char cert[TEST_PEM_SIZE], key[TEST_PEM_SIZE];
    char ca[2 * TEST_PEM_SIZE]; /* room for another one */
};

/* signer: NULL makes an authority. days: until it expires; negative: it has expired. */
void make_certificate(struct test_certificate *ret, const char *name, int days, const struct test_certificate *signer);

/* name: the common name. others: such as "DNS:a,DNS:b". Either may be NULL. */
void make_certificate_with(struct test_certificate *ret, const char *name, const char *others, int days,
                           const struct test_certificate *signer);

/* The files that a server with this certificate has. Borrows from it. */
struct pem_text test_pem(const struct test_certificate *c);

/* Fails the test if the certificates are not accepted. */
struct certificates *load_certificate(const struct test_certificate *c, const char *server_name);

#endif
