/* conductorctl pki: a CA for the conductors of a cluster, and certificates for its members. */
#ifndef OC_RPCD_CTL_PKI_PKI_H
#define OC_RPCD_CTL_PKI_PKI_H

#include "rpcd/ctl/pki/certificate.h"

#include <limits.h>
#include <stdbool.h>

/* Where `conductorctl pki` and the installer keep keys and certificates. */
#define PKI_DIR "/etc/op-conductor/tls"

#define PKI_CA "ca"

/* The files of a member, or of the CA, whose name is PKI_CA. */
struct pki_files {
    char key[PATH_MAX], cert[PATH_MAX];
};

struct pki_ca {
    EVP_PKEY *key;
    X509 *cert;
};

/* These functions print why they fail. */
bool pki_build_paths(const char *dir, const char *name, struct pki_files *ret);
bool pki_open_ca(const char *dir, struct pki_ca *ret);
void pki_close_ca(struct pki_ca *ca);
/* title: its name. users: who needs its certificate, for the message. */
bool pki_make_ca(const char *dir, const char *title, const char *users);
bool pki_check_name(const char *name);
/* Makes the certificate of a member, after a check of its name. */
X509 *pki_issue(const struct pki_ca *ca, const char *name, EVP_PKEY *key);
/* Makes and writes a certificate for the RPC port. name_and_hosts: NAME,HOST[,HOST...]. Returns an exit code. */
int pki_issue_rpc(const char *name_and_hosts, const char *dir);

#endif
