/* TLS 1.3 on one connection between conductors. Both sides show a certificate. */
#ifndef OC_CONSENSUS_TLS_TLS_STREAM_H
#define OC_CONSENSUS_TLS_TLS_STREAM_H

#include "consensus/tls/certificates.h"
#include "shared/tls/stream.h"

/* is_client: this side dialed. A client has output at once. Returns NULL when out of memory. */
struct tls_stream *tls_stream_new(const struct certificates *c, bool is_client);

/* Whether the other side's certificate is for this member. If not, `reason` continues "it is". */
bool tls_stream_check_peer_name(const struct tls_stream *s, const struct certificates *c, const char *name,
                                const struct member_names *members, char reason[NAMES_REASON_SIZE]);
/* Whether both sides would still accept each other's names if we used the new certificates `c`. */
bool tls_stream_check_both_names(const struct tls_stream *s, const struct certificates *c, const char *name,
                                 const struct member_names *members, char reason[NAMES_REASON_SIZE]);
/* Whether new certificates still vouch for the other side. */
bool tls_stream_is_trusted(const struct tls_stream *s, const struct certificates *c);

#endif
