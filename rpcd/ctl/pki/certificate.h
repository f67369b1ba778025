/* Makes the CA of a cluster and the certificates of its members. No files: see pem_file.h. */
#ifndef OC_RPCD_CTL_PKI_CERTIFICATE_H
#define OC_RPCD_CTL_PKI_CERTIFICATE_H

#include <openssl/evp.h>
#include <openssl/x509.h>

/* What a common name can hold. */
#define CERTIFICATE_NAME_MAX 64

/* All functions return NULL on failure, with the reason in OpenSSL's error queue. The caller frees what they return. */
EVP_PKEY *certificate_make_key(void);
X509 *certificate_make_ca(const char *title, EVP_PKEY *key);
/* The certificate of the member `name`, for both ends of a connection. It is valid for as long as the CA. */
X509 *certificate_issue(const char *name, EVP_PKEY *key, X509 *ca, EVP_PKEY *ca_key);
/* The certificate of a web server. hosts: such as "DNS:a.example,IP:10.0.0.1". */
X509 *certificate_issue_for_hosts(const char *name, const char *hosts, EVP_PKEY *key, X509 *ca, EVP_PKEY *ca_key);

#endif
