#include "make_certificate.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define DAY_S 86400

static void read_text(BIO *out, char ret[TEST_PEM_SIZE])
{
    int n = BIO_read(out, ret, TEST_PEM_SIZE - 1);
    assert_true(n > 0 && n < TEST_PEM_SIZE - 1);
    ret[n] = '\0';
    BIO_free(out);
}

static void add_extension(X509 *certificate, int kind, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, kind, value);
    assert_non_null(extension);
    assert_int_equal(X509_add_ext(certificate, extension, -1), 1);
    X509_EXTENSION_free(extension);
}

void make_certificate(struct test_certificate *ret, const char *name, int days, const struct test_certificate *signer)
{
    make_certificate_with(ret, name, NULL, days, signer);
}

void make_certificate_with(struct test_certificate *ret, const char *name, const char *others, int days,
                           const struct test_certificate *signer)
{
    static long serial = 1;
    EVP_PKEY *key = EVP_EC_gen("P-256"), *signing_key = key;
    X509 *certificate = X509_new();
    X509_NAME *subject = X509_get_subject_name(certificate), *issuer = subject;
    memset(ret, 0, sizeof *ret);
    assert_int_equal(X509_set_version(certificate, X509_VERSION_3), 1);
    ASN1_INTEGER_set(X509_get_serialNumber(certificate), serial++);
    X509_gmtime_adj(X509_getm_notBefore(certificate), -1000 * DAY_S);
    X509_gmtime_adj(X509_getm_notAfter(certificate), (long)days * DAY_S);
    if (name != NULL)
        X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, (const unsigned char *)name, -1, -1, 0);
    X509_set_pubkey(certificate, key);
    if (signer != NULL) {
        BIO *in = BIO_new_mem_buf(signer->key, -1);
        signing_key = PEM_read_bio_PrivateKey(in, NULL, NULL, NULL);
        BIO_free(in);
        in = BIO_new_mem_buf(signer->cert, -1);
        X509 *ca = PEM_read_bio_X509(in, NULL, NULL, NULL);
        BIO_free(in);
        issuer = X509_NAME_dup(X509_get_subject_name(ca));
        X509_free(ca);
    }
    X509_set_issuer_name(certificate, issuer);
    add_extension(certificate, NID_basic_constraints, signer == NULL ? "critical,CA:TRUE" : "CA:FALSE");
    if (others != NULL)
        add_extension(certificate, NID_subject_alt_name, others);
    assert_true(X509_sign(certificate, signing_key, EVP_sha256()) > 0);

    BIO *out = BIO_new(BIO_s_mem());
    PEM_write_bio_X509(out, certificate);
    read_text(out, ret->cert);
    out = BIO_new(BIO_s_mem());
    PEM_write_bio_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL);
    read_text(out, ret->key);
    snprintf(ret->ca, sizeof ret->ca, "%s", signer != NULL ? signer->cert : ret->cert);
    if (signer != NULL) {
        EVP_PKEY_free(signing_key);
        X509_NAME_free(issuer);
    }
    X509_free(certificate);
    EVP_PKEY_free(key);
}

struct pem_text test_pem(const struct test_certificate *c)
{
    return (struct pem_text){.cert = c->cert,
                             .key = c->key,
                             .ca = c->ca,
                             .cert_bytes = strlen(c->cert),
                             .key_bytes = strlen(c->key),
                             .ca_bytes = strlen(c->ca)};
}

struct certificates *load_certificate(const struct test_certificate *c, const char *server_name)
{
    char error[CERTIFICATES_ERROR_SIZE] = "";
    const struct pem_text pem = test_pem(c);
    struct certificates *loaded = certificates_new(&pem, server_name, error);
    assert_string_equal(error, "");
    assert_non_null(loaded);
    return loaded;
}
