/* The requests that rpcd has sent to the supervisor or to consensus, and that are not answered yet.
 *
 * Each type of message has its own slots, so no caller can take the slot of a commit. The slots also bound the answers
 * that the other process has to queue, and the work that it does between two commits. A read that finds no free slot
 * waits here. Any other request is refused. */
#ifndef OC_RPCD_CORE_PENDING_REQUESTS_H
#define OC_RPCD_CORE_PENDING_REQUESTS_H

#include "shared/loop/chan_poll.h"

/* Receives the answer to a request. With a negative `rc` there is none. *fd is -1 or an fd, which the callback may take
 * over by setting it to -1. Called exactly once, and never from within pending_start. */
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
/* Copies the body and borrows `fd` (-1: none). Returns 0, OC_ECLOSED or OC_EFULL. */
int pending_start(struct pending_requests *all, struct chan_poll *chan, enum msg_type type, const void *body, int fd,
                  uint64_t deadline_ns, pending_answer_fn fn, void *ctx);
/* Ignores an answer that arrives after its deadline. */
void pending_handle_answer(struct pending_requests *all, const struct chan_poll *chan, struct chan_msg *msg);
/* Ends the requests of a closed channel with OC_ECLOSED. */
void pending_fail(struct pending_requests *all, const struct chan_poll *chan);

#endif
