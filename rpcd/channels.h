/* The channels to the supervisor and to consensus, and the requests that wait for an answer. Every request has a
 * deadline. When consensus closes its channel, its requests fail at once. */
#ifndef OC_RPCD_CHANNELS_H
#define OC_RPCD_CHANNELS_H

#include "shared/ipc/chan.h"
#include "shared/ipc/ring.h"

struct channels;
struct rpcd;

/* Receives the answer to a request. On OC_EDEADLINE or OC_ECLOSED there is none. *fd is -1 or an fd, which the callback
 * may take over by setting it to -1. Called exactly once, and never from within channels_request. */
typedef void (*channels_answer_fn)(void *ctx, int rc, const void *body, int *fd);

/* Opens the channel to the supervisor. Returns NULL when out of memory. */
struct channels *channels_new(struct rpcd *app);

/* The payload ring. It is kept when consensus restarts. */
struct ring *channels_ring(struct channels *l);
bool channels_have_consensus(const struct channels *l);

/* Sends a request to ROLE_SUPERVISOR or ROLE_CONSENSUS (fd borrowed, -1: none). Returns 0, OC_ECLOSED or OC_EFULL. */
int channels_request(struct channels *l, enum proc_role to, enum msg_type type, const void *body, int fd,
                     uint64_t deadline_ns, channels_answer_fn fn, void *ctx);

/* Answers a request of consensus (fd borrowed, -1: none). Errors are ignored: consensus has a deadline. */
void channels_answer_consensus(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd);

/* Sends the supervisor a message that has no answer. Errors are ignored. */
void channels_tell_supervisor(struct channels *l, enum msg_type type, const void *body);

#endif
