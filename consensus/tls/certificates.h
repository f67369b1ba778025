/* The certificates for TLS between conductors: this server's own certificate and key, and the certificates of the CAs
 * that it trusts. Each server's certificate is issued for its name (--raft.server.id). The CAs determine who may
 * connect, and the Raft configuration determines who is a member. */
#ifndef OC_CONSENSUS_TLS_CERTIFICATES_H
#define OC_CONSENSUS_TLS_CERTIFICATES_H

#include "consensus/tls/names.h"
#include "shared/tls/own_certificate.h"

#include <openssl/x509.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CERTIFICATES_ERROR_SIZE TLS_ERROR_SIZE

struct certificates;

/* The contents of the certificate file, the key file and the CA file, in PEM format. */
struct pem_text {
    const char *cert, *key, *ca;
    size_t cert_bytes, key_bytes, ca_bytes;
};

/* Loads the certificates, and rejects any that the other conductors would reject, except for their validity period (see
 * certificates_validity). On failure, returns NULL with a message in `error`. The function is slow if there are many
 * CAs, and may run in any thread. */
struct certificates *certificates_new(const struct pem_text *pem, const char *server_name,
                                      char error[CERTIFICATES_ERROR_SIZE]);
/* Frees the certificates, which may be NULL. Open connections hold their own references, and stay usable. */
void certificates_free(struct certificates *c);

/* Returns the validity of this server's whole certificate chain, including the CA. */
const struct tls_validity *certificates_validity(const struct certificates *c);

SSL_CTX *certificates_context(const struct certificates *c);

/* Returns whether a certificate is for the member `name` (see names.h). If not, `reason` receives a phrase that
 * completes "the certificate is ...". */
bool certificates_check_name(const struct certificates *c, const X509 *certificate, const char *name,
                             const struct member_names *members, char reason[NAMES_REASON_SIZE]);
/* Returns whether this server's own certificate is for its own name. If not, `reason` receives a phrase that completes
 * "the certificate is ...". */
bool certificates_check_own_name(const struct certificates *c, const struct member_names *members,
                                 char reason[NAMES_REASON_SIZE]);
/* Checks the names in both directions between this server and the member `name`, whose certificate is `certificate`.
 * Returns whether each would accept the other's certificate as being for the right server. */
bool certificates_check_both_names(const struct certificates *c, const X509 *certificate, const char *name,
                                   const struct member_names *members, char reason[NAMES_REASON_SIZE]);
/* Returns whether a peer's certificate and chain lead to a trusted CA. Validity periods are ignored. */
bool certificates_trust(const struct certificates *c, X509 *certificate, STACK_OF(X509) * chain);

#endif
