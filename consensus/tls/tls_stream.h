/* TLS 1.3 on one connection between conductors. Both sides present a certificate. */
#ifndef OC_CONSENSUS_TLS_TLS_STREAM_H
#define OC_CONSENSUS_TLS_TLS_STREAM_H

#include "consensus/tls/certificates.h"
#include "shared/tls/stream.h"

/* Creates a stream. is_client is true on the dialing side, whose stream has handshake output to send immediately.
 * Returns NULL if out of memory. */
struct tls_stream *tls_stream_new(const struct certificates *c, bool is_client);

/* Returns whether the peer's certificate is for the member `name`. If not, `reason` receives a phrase that completes
 * "the certificate is ...". */
bool tls_stream_check_peer_name(const struct tls_stream *s, const struct certificates *c, const char *name,
                                const struct member_names *members, char reason[NAMES_REASON_SIZE]);
/* Returns whether both sides would still accept each other's names if this server switched to the certificates `c`. */
bool tls_stream_check_both_names(const struct tls_stream *s, const struct certificates *c, const char *name,
                                 const struct member_names *members, char reason[NAMES_REASON_SIZE]);
/* Returns whether the CAs in `c` trust the certificate that the peer presented. */
bool tls_stream_is_trusted(const struct tls_stream *s, const struct certificates *c);

#endif
