/* Loads the mTLS certificates that the supervisor sends, at startup and after a reload. */
#ifndef OC_CONSENSUS_CERTIFICATES_LOAD_CERTIFICATES_H
#define OC_CONSENSUS_CERTIFICATES_LOAD_CERTIFICATES_H

#include "consensus/core/core.h"
#include "shared/tls/own_certificate.h"

#include <uv.h>

struct loaded_certificates {
    struct tls_validity validity; /* Of the mTLS certificate and its CAs. All zero without TLS. */
    uint8_t digest[32];           /* The SHA-256 of the certificate files in use. */
    struct msg_skipped_pem skipped_at_start;
};

/* Installs the certificates that the worker was started with. Returns 0, or logs the reason and returns -1. */
int certificates_load_first(struct core *core, struct loaded_certificates *loaded);

/* Handles MSG_CERTIFICATES, and replies after parsing. If the new certificates are rejected, the old ones stay in use.
 * Returns 0 or OC_EPROTO. */
int certificates_load_new(struct core *core, struct loaded_certificates *loaded, uv_loop_t *loop,
                          const struct chan_msg *msg);

#endif
