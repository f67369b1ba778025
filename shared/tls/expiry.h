/* When a certificate is due for renewal. The log, doctor and the alerts use the same limit for both ports. */
#ifndef OC_SHARED_TLS_EXPIRY_H
#define OC_SHARED_TLS_EXPIRY_H

#include <stdbool.h>
#include <stdint.h>

#define TLS_DAY_S INT64_C(86400)
/* cert-manager and ACME clients renew 30 days ahead, so an earlier warning would appear before every renewal. */
#define TLS_RENEWAL_S (14 * TLS_DAY_S)

/* Also true after expiry. Both are Unix times; expire_s is 0 if there is no certificate. */
static inline bool tls_needs_renewal(int64_t expire_s, int64_t now_s)
{
    return expire_s > 0 && expire_s - now_s < TLS_RENEWAL_S;
}

#endif
