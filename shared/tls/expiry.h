/* Decides when a certificate is due for renewal. The log, `conductorctl doctor` and the alerts use the same rule for
 * the consensus port and the RPC port. */
#ifndef OC_SHARED_TLS_EXPIRY_H
#define OC_SHARED_TLS_EXPIRY_H

#include <stdbool.h>
#include <stdint.h>

#define TLS_DAY_S INT64_C(86400)
/* Warnings begin at most this long before expiry. cert-manager and ACME clients renew 30 days ahead, so a threshold
 * above 30 days would warn before every routine renewal. */
#define TLS_RENEWAL_S (14 * TLS_DAY_S)

/* Returns how long before its expiry a certificate with this lifetime is due. Automatic renewal of a short-lived
 * certificate usually leaves a third of its lifetime, so a quarter means that the renewal has failed. */
static inline int64_t tls_renewal_margin_s(int64_t lifetime_s)
{
    return lifetime_s / 4 < TLS_RENEWAL_S ? lifetime_s / 4 : TLS_RENEWAL_S;
}

/* Returns whether the certificate is due for renewal, or has expired. The arguments are Unix times. `expire_s` is 0 if
 * there is no certificate. `renewal_s` is 0 if it is unknown. */
static inline bool tls_needs_renewal(int64_t expire_s, int64_t renewal_s, int64_t now_s)
{
    return expire_s > 0 && expire_s - now_s < TLS_RENEWAL_S && now_s >= renewal_s;
}

#endif
