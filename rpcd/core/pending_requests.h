/* Tracks the requests that rpcd has sent to the supervisor or to consensus until they are answered or time out.
 *
 * Each unanswered request occupies a slot. Every message type has its own fixed number of slots, so that other requests
 * cannot use up the slots of commits. The slots also bound the answers that the other process must queue, and the work
 * that it does between two commits. Without a free slot, a read-only request waits, and any other is refused. */
#ifndef OC_RPCD_CORE_PENDING_REQUESTS_H
#define OC_RPCD_CORE_PENDING_REQUESTS_H

#include "shared/loop/chan_poll.h"

/* Receives the answer to a request, or a negative `rc` and no body if the request has failed. *fd is the answer's file
 * descriptor or -1, and the callback takes ownership by setting it to -1. The callback runs exactly once, and never
 * from within pending_start. */
typedef void (*pending_answer_fn)(void *ctx, int rc, const void *body, int *fd);

struct pending_list {
    struct pending_request *first, **end;
    unsigned count;
};

struct pending_requests {
    uv_timer_t deadline_timer;
    uint64_t last_id;
    unsigned count;
    struct pending_list sent[MSG_COUNT], waiting[MSG_COUNT];
};

void pending_init(struct pending_requests *all, uv_loop_t *loop);
/* Sends a request, and later calls `fn` with the answer or the failure. If too many requests of this type are
 * unanswered, a read-only request is queued, and any other fails with OC_EFULL. The body is copied, and `fd` (-1 for
 * none) is borrowed. Returns 0, OC_ECLOSED or OC_EFULL. After an error, `fn` is not called. */
int pending_start(struct pending_requests *all, struct chan_poll *chan, enum msg_type type, const void *body, int fd,
                  uint64_t deadline_ns, pending_answer_fn fn, void *ctx);
/* Passes an answer to the callback of its request. The answer is ignored if the request has already timed out. */
void pending_handle_answer(struct pending_requests *all, const struct chan_poll *chan, struct chan_msg *msg);
/* Fails the requests of the closed channel `chan` with OC_ECLOSED, and all overdue requests with OC_EDEADLINE. */
void pending_fail(struct pending_requests *all, const struct chan_poll *chan);

#endif
