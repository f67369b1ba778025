/* Records operators' requests. Each one becomes an event and a log line. One that has changed something also becomes a
 * milestone of the history, unless another record there names its caller. */
#ifndef OC_SUPERVISOR_CONDUCTOR_RECORD_REQUESTS_H
#define OC_SUPERVISOR_CONDUCTOR_RECORD_REQUESTS_H

#include "shared/proto/messages_supervisor_consensus.h"
#include "shared/proto/messages_supervisor_rpcd.h"

struct conductor;

/* Only resumes and one transfer wait for their answers, so this is more than can be open. */
#define OPEN_REQUESTS_MAX 16

struct requests {
    struct open_request {
        uint64_t id;
        struct msg_admin admin; /* Its verb is 0 if the slot is free. */
        bool changes_nothing;
    } open[OPEN_REQUESTS_MAX];
    char drained_by[WHO_SIZE]; /* Who has last drained this node, or "". */
};

/* Records a request to the supervisor. Call this before executing it, and requests_note_answer() afterwards. The
 * strings of `a` must be NUL-terminated. */
void requests_note_admin(struct conductor *c, const struct msg_admin *a, uint64_t request_id);
void requests_note_answer(struct conductor *c, uint64_t request_id, int rc, const char *text);
/* Records a request to consensus, with its result. */
void requests_note_result(struct conductor *c, const struct msg_note *m);
/* Records an order from the Raft log. */
void requests_note_order(struct conductor *c, const struct msg_order_applied *m);
/* Records who has caused the leadership transfer that begins now, if an operator has. */
void requests_note_transfer(struct conductor *c);

#endif
