/* Decides when a certificate is due for renewal. The log, `conductorctl doctor` and the alerts use the same threshold
 * for the consensus port and the RPC port. */
#ifndef OC_SHARED_TLS_EXPIRY_H
#define OC_SHARED_TLS_EXPIRY_H

#include <stdbool.h>
#include <stdint.h>

#define TLS_DAY_S INT64_C(86400)
/* Warnings begin this long before expiry. cert-manager and ACME clients renew 30 days ahead, so a threshold above 30
 * days would warn before every routine renewal. */
#define TLS_RENEWAL_S (14 * TLS_DAY_S)

/* Returns whether the certificate expires within TLS_RENEWAL_S, or has expired. Both arguments are Unix times, and
 * `expire_s` is 0 if there is no certificate. */
static inline bool tls_needs_renewal(int64_t expire_s, int64_t now_s)
{
    return expire_s > 0 && expire_s - now_s < TLS_RENEWAL_S;
}

#endif
