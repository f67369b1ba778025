/* Reads and writes keys and certificates as PEM files. Files are replaced atomically. On failure, each function prints
 * the file's name and the reason to stderr. */
#ifndef OC_RPCD_CONDUCTORCTL_PKI_PEM_FILE_H
#define OC_RPCD_CONDUCTORCTL_PKI_PEM_FILE_H

#include <openssl/evp.h>
#include <openssl/x509.h>
#include <stdbool.h>

/* Writes a private key. A new file is readable only by its owner, and a replaced file keeps its permissions. */
bool pem_write_key(const char *path, EVP_PKEY *key);
/* Writes a certificate. A new file is world-readable, and a replaced file keeps its permissions. */
bool pem_write_certificate(const char *path, X509 *cert);

/* Both read functions return NULL on failure. The caller frees the result. */
EVP_PKEY *pem_read_key(const char *path);
/* Returns the first certificate in the file that matches `key`, or any if that is NULL. During a CA rotation, one file
 * holds the certificates of several CAs. */
X509 *pem_read_certificate(const char *path, EVP_PKEY *key);

#endif
