/* Implements `conductorctl pki`, which creates a cluster's CA and issues certificates for its members. */
#ifndef OC_RPCD_CONDUCTORCTL_PKI_PKI_H
#define OC_RPCD_CONDUCTORCTL_PKI_PKI_H

#include "rpcd/conductorctl/pki/certificate.h"

#include <limits.h>
#include <stdbool.h>

/* The default directory in which `conductorctl pki` and the installer store keys and certificates. */
#define PKI_DIR "/etc/op-conductor/tls"

#define PKI_CA "ca"

/* The paths of a key and its certificate. They belong to a member, or to the CA, whose file name is PKI_CA. */
struct pki_files {
    char key[PATH_MAX], cert[PATH_MAX];
};

struct pki_ca {
    EVP_PKEY *key;
    X509 *cert;
};

/* On failure, the functions below print the reason to stderr. */
bool pki_build_paths(const char *dir, const char *name, struct pki_files *ret);
bool pki_open_ca(const char *dir, struct pki_ca *ret);
void pki_close_ca(struct pki_ca *ca);
/* Creates a CA in `dir`, and fails if there already is one. `title` starts the CA's common name. `users` completes the
 * success message by saying who needs the CA's certificate. */
bool pki_make_ca(const char *dir, const char *title, const char *users);
bool pki_check_name(const char *name);
/* Issues a certificate for a name that pki_check_name has accepted. Returns NULL on failure. */
X509 *pki_issue(const struct pki_ca *ca, const char *name, EVP_PKEY *key);
/* Issues and writes a certificate for the RPC port. `name_and_hosts` has the form NAME,HOST[,HOST...]. Returns an exit
 * code. */
int pki_issue_rpc(const char *name_and_hosts, const char *dir);

#endif
