#include "rpcd/conductorctl/pki/certificate.h"

#include <openssl/bn.h>
#include <openssl/x509v3.h>
#include <stdbool.h>
#include <stdio.h>
#include <time.h>

/* The CA and the members' certificates are valid for longer than any deployment. An unnoticed expiry would stop the
 * chain, and a short lifetime would not stop someone who has stolen a key: only replacing the CA does. */
#define VALID_DAYS (30 * 365)
/* Apple's systems reject server certificates that are valid for more than 825 days, including the day by which
 * notBefore is backdated. */
#define WEB_VALID_DAYS 823
#define SERIAL_BITS 127

struct extension {
    int nid;
    const char *value;
};
static const struct extension ca_extensions[] = {
    {NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
    {NID_key_usage, "critical,keyCertSign"},
    {NID_subject_key_identifier, "hash"},
    {NID_undef, NULL},
};
static const struct extension member_extensions[] = {
    {NID_basic_constraints, "critical,CA:FALSE"},   {NID_key_usage, "critical,digitalSignature"},
    {NID_ext_key_usage, "serverAuth,clientAuth"},   {NID_subject_key_identifier, "hash"},
    {NID_authority_key_identifier, "keyid:always"}, {NID_undef, NULL},
};
static const struct extension server_extensions[] = {
    {NID_basic_constraints, "critical,CA:FALSE"},
    {NID_key_usage, "critical,digitalSignature"},
    {NID_ext_key_usage, "serverAuth"},
    {NID_subject_key_identifier, "hash"},
    {NID_authority_key_identifier, "keyid:always"},
    {NID_undef, NULL},
};

EVP_PKEY *certificate_make_key(void)
{
    return EVP_EC_gen("P-256");
}

static bool set_serial(X509 *cert)
{
    BIGNUM *serial = BN_new();
    bool is_set = serial != NULL && BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ANY, BN_RAND_BOTTOM_ANY) == 1 &&
                  BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(cert)) != NULL;
    BN_free(serial);
    return is_set;
}

static bool add_extensions(X509 *cert, X509 *ca, const struct extension *list)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, ca, cert, NULL, NULL, 0);
    for (; list->value != NULL; list++) {
        X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, list->nid, list->value);
        bool is_added = extension != NULL && X509_add_ext(cert, extension, -1) == 1;
        X509_EXTENSION_free(extension);
        if (!is_added)
            return false;
    }
    return true;
}

/* Sets the subject's common name, and then the issuer's name. `issuer` may be `cert` itself. */
static bool set_names(X509 *cert, const char *name, const X509 *issuer)
{
    return X509_NAME_add_entry_by_NID(X509_get_subject_name(cert), NID_commonName, MBSTRING_UTF8,
                                      (const unsigned char *)name, -1, -1, 0) == 1 &&
           X509_set_issuer_name(cert, X509_get_subject_name(issuer)) == 1;
}

static bool set_validity(X509 *cert, int days, const X509 *ca)
{
    /* notBefore is backdated by one day, for machines whose clocks are behind. */
    if (X509_time_adj_ex(X509_getm_notBefore(cert), -1, 0, NULL) == NULL)
        return false;
    if (X509_time_adj_ex(X509_getm_notAfter(cert), days, 0, NULL) == NULL)
        return false;
    if (ca == NULL)
        return true;
    /* A certificate that outlasts its CA stops working on a date that neither doctor nor an alert could know. */
    const bool ends_first = days > 0 && ASN1_TIME_compare(X509_get0_notAfter(cert), X509_get0_notAfter(ca)) <= 0;
    return ends_first || X509_set1_notAfter(cert, X509_get0_notAfter(ca)) == 1;
}

/* Creates and signs a certificate. `ca` is NULL for a self-signed CA certificate. If `days` is 0, the certificate
 * expires together with `ca`. `copied` is a further extension, or NULL. */
static X509 *make(const char *name, const struct extension *extensions, X509_EXTENSION *copied, int days, EVP_PKEY *key,
                  X509 *ca, EVP_PKEY *ca_key)
{
    X509 *cert = X509_new(), *issuer = ca != NULL ? ca : cert;
    if (cert != NULL && X509_set_version(cert, X509_VERSION_3) == 1 && set_serial(cert) &&
        set_names(cert, name, issuer) && X509_set_pubkey(cert, key) == 1 && set_validity(cert, days, ca) &&
        add_extensions(cert, issuer, extensions) && (copied == NULL || X509_add_ext(cert, copied, -1) == 1) &&
        X509_sign(cert, ca_key, EVP_sha256()) > 0)
        return cert;
    X509_free(cert);
    return NULL;
}

X509 *certificate_make_ca(const char *title, EVP_PKEY *key)
{
    char name[CERTIFICATE_NAME_MAX + 1], date[sizeof "2000-01-01 00:00:00"];
    struct tm tm;
    time_t now = time(NULL);
    /* The name includes the creation time, to distinguish the two CAs that a cluster trusts during a CA rotation. */
    (void)strftime(date, sizeof date, "%Y-%m-%d %H:%M:%S", gmtime_r(&now, &tm));
    snprintf(name, sizeof name, "%s of %s", title, date);
    return make(name, ca_extensions, NULL, VALID_DAYS, key, NULL, key);
}

X509 *certificate_issue(const char *name, EVP_PKEY *key, X509 *ca, EVP_PKEY *ca_key)
{
    return make(name, member_extensions, NULL, 0, key, ca, ca_key);
}

X509 *certificate_issue_for_hosts(const char *name, X509_EXTENSION *hosts, EVP_PKEY *key, X509 *ca, EVP_PKEY *ca_key)
{
    return hosts != NULL ? make(name, server_extensions, hosts, WEB_VALID_DAYS, key, ca, ca_key) : NULL;
}
