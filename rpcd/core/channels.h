/* The channels to the supervisor and to consensus. When the channel to consensus ends, its requests fail at once, and
 * the supervisor is told, which opens a new one. */
#ifndef OC_RPCD_CORE_CHANNELS_H
#define OC_RPCD_CORE_CHANNELS_H

#include "rpcd/core/pending_requests.h"
#include "shared/ipc/ring.h"

struct channels;
struct rpcd;

/* Opens the channel to the supervisor. Returns NULL when out of memory. */
struct channels *channels_new(struct rpcd *app);

/* The payload ring. It is kept when consensus restarts. */
struct ring *channels_ring(struct channels *l);
bool channels_have_consensus(const struct channels *l);

/* Sends a request to ROLE_SUPERVISOR or ROLE_CONSENSUS: see pending_start. */
int channels_request(struct channels *l, enum proc_role to, enum msg_type type, const void *body, int fd,
                     uint64_t deadline_ns, pending_answer_fn fn, void *ctx);

/* Answers a request of consensus (fd borrowed, -1: none). Errors are ignored: consensus has a deadline. */
void channels_answer_consensus(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd);

/* Sends the supervisor a message that has no answer. Errors are ignored. */
void channels_notify_supervisor(struct channels *l, enum msg_type type, const void *body);

#endif
