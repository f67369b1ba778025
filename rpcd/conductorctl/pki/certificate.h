/* Creates a cluster's CA and its members' certificates in memory. pem_file.h reads and writes the files. */
#ifndef OC_RPCD_CONDUCTORCTL_PKI_CERTIFICATE_H
#define OC_RPCD_CONDUCTORCTL_PKI_CERTIFICATE_H

#include <openssl/evp.h>
#include <openssl/x509.h>

/* The maximum length of an X.509 common name. */
#define CERTIFICATE_NAME_MAX 64

/* All functions below return NULL on failure, with the reason in OpenSSL's error queue. The caller frees the result. */
EVP_PKEY *certificate_make_key(void);
X509 *certificate_make_ca(const char *title, EVP_PKEY *key);
/* Issues the certificate of the member `name`, for use as both TLS client and TLS server. It expires together with the
 * CA. */
X509 *certificate_issue(const char *name, EVP_PKEY *key, X509 *ca, EVP_PKEY *ca_key);
/* Issues a TLS server certificate that a conductor presents to HTTP clients. `hosts` is its extension
 * subjectAltName. */
X509 *certificate_issue_for_hosts(const char *name, X509_EXTENSION *hosts, EVP_PKEY *key, X509 *ca, EVP_PKEY *ca_key);

#endif
