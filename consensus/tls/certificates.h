/* The certificates with which this server speaks TLS to the other conductors: its own with its key, and those of the
 * authorities (CAs) that it trusts. Each server's certificate is for its name (--raft.server.id). The CAs decide who
 * may speak at all. Who counts in the cluster is decided by its configuration. */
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

/* The contents of the three files, in PEM format. */
struct pem_text {
    const char *cert, *key, *ca;
    size_t cert_bytes, key_bytes, ca_bytes;
};

/* Refuses certificates that the other conductors would refuse, but leaves the time to certificates_check_time. Returns
 * NULL with a message in `error`. Takes long with many authorities, and may run in any thread. */
struct certificates *certificates_new(const struct pem_text *pem, const char *server_name,
                                      char error[CERTIFICATES_ERROR_SIZE]);
void certificates_free(struct certificates *c); /* accepts NULL; connections keep what they need */

/* When the first certificate of our own chain expires, including the CA's. Unix time. */
int64_t certificates_expire_s(const struct certificates *c);
/* Returns NULL if all of them are valid at this time, else what is wrong. */
const char *certificates_check_time(const struct certificates *c, int64_t now_s);

SSL_CTX *certificates_context(const struct certificates *c);

/* Whether a certificate is for this member (see names.h). If not, `reason` continues "it is". */
bool certificates_check_name(const struct certificates *c, const X509 *certificate, const char *name,
                             const struct member_names *members, char reason[NAMES_REASON_SIZE]);
/* The same for our own certificate and name. */
bool certificates_check_own_name(const struct certificates *c, const struct member_names *members,
                                 char reason[NAMES_REASON_SIZE]);
/* Whether we accept the names in a member's certificate, and that member would accept the names in ours. */
bool certificates_check_both_names(const struct certificates *c, const X509 *certificate, const char *name,
                                   const struct member_names *members, char reason[NAMES_REASON_SIZE]);
/* Whether our CAs vouch for a certificate that another conductor showed with this chain. Ignores the time. */
bool certificates_trust(const struct certificates *c, X509 *certificate, STACK_OF(X509) * chain);

#endif
