#include "supervisor/conductor/sequencer/commit_permit.h"

#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "supervisor/conductor/sequencer/sequencer_internal.h"

/* The next state of the permit, by its current state (row) and the event (column). */
/* clang-format off */
#define ROW(state, on_head, node_rewound, rejected, head_rewound, ended, new_term)       \
    [PERMIT_##state] = {PERMIT_##on_head,      PERMIT_##node_rewound, PERMIT_##rejected, \
                        PERMIT_##head_rewound, PERMIT_##ended,        PERMIT_##new_term}
static const enum permit_state table[PERMIT_STATE_COUNT][PERMIT_EVENT_COUNT] = {
    /*  state    | ON_HEAD NODE_REWOUND COMMIT_REJECTED HEAD_REWOUND ENDED NEW_TERM */
    ROW(NONE,      HELD,   NONE,        RESTORING,      NONE,        NONE, NONE),
    ROW(HELD,      HELD,   SUSPENDED,   RESTORING,      SUSPENDED,   NONE, NONE),
    ROW(SUSPENDED, HELD,   SUSPENDED,   RESTORING,      SUSPENDED,   NONE, NONE),
    ROW(RESTORING, HELD,   RESTORING,   RESTORING,      SUSPENDED,   NONE, NONE),
};
#undef ROW
/* clang-format on */

enum permit_state permit_next(enum permit_state state, enum permit_event event)
{
    return table[state][event];
}

static int send_permit(struct sequencer *q, enum permit_state state)
{
    const struct msg_permit permit = {.term = q->facts->cluster.last.term, .is_granted = state == PERMIT_HELD};
    return sequencer_send(q, ROLE_CONSENSUS, MSG_PERMIT, 0, &permit, -1);
}

void permit_on_event(struct sequencer *q, enum permit_event event, const char *why)
{
    enum permit_state before = q->permit.state, next = permit_next(before, event);
    q->permit.state = next;
    /* A revocation is sent to consensus only if a held permit is lost within a term. A new term needs no message,
     * because consensus itself ends the permit with the term. */
    if (before != PERMIT_HELD || next == PERMIT_HELD || event == PERMIT_NEW_TERM)
        return;
    if (next != PERMIT_NONE)
        LOG_WARN("op-node may not replace blocks until it is on the consensus head again", LOG_S("reason", why));
    (void)send_permit(q, next);
}

void permit_on_rejection(struct sequencer *q, const struct msg_head_event *m)
{
    struct permit *p = &q->permit;
    if (p->state != PERMIT_RESTORING) {
        p->first_missing = m->from_number;
        if (!sequencer_is_starting(q->step))
            q->start.not_before_ns = 0;
        if (m->kind == HEAD_CONFLICT) {
            p->first_rejection_ns = q->facts->now_ns;
            sequencer_request_check(q);
        }
    }
    p->first_missing = min_u64(p->first_missing, m->from_number);
    p->last_rejection_ns = q->facts->now_ns;
    permit_on_event(q, PERMIT_COMMIT_REJECTED,
                    m->kind == HEAD_AHEAD ? "op-node is ahead of the consensus head"
                                          : "op-node diverged from the committed chain");
}

void permit_grant(struct sequencer *q, uint64_t checked_ns)
{
    if (q->permit.state == PERMIT_RESTORING && checked_ns < q->permit.last_rejection_ns)
        return;
    if (send_permit(q, PERMIT_HELD) != 0)
        return;
    q->permit.state = permit_next(q->permit.state, PERMIT_ON_HEAD);
    q->permit.held_ns = q->facts->now_ns;
}
