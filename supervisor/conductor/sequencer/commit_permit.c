#include "supervisor/conductor/sequencer/commit_permit.h"

#include "shared/base/log.h"
#include "supervisor/conductor/sequencer/sequencer_internal.h"

/* clang-format off */
static const enum permit_state table[PERMIT_STATE_COUNT][PERMIT_EVENT_COUNT] = {
    /*                      ON_HEAD      WENT_BACK           REFUSED             REWOUND          ENDED        NEW_TERM */
    [PERMIT_NONE]        = {PERMIT_HELD, PERMIT_NONE,        PERMIT_GIVING_BACK, PERMIT_NONE,     PERMIT_NONE, PERMIT_NONE},
    [PERMIT_HELD]        = {PERMIT_HELD, PERMIT_IN_DOUBT,    PERMIT_GIVING_BACK, PERMIT_IN_DOUBT, PERMIT_NONE, PERMIT_NONE},
    [PERMIT_IN_DOUBT]    = {PERMIT_HELD, PERMIT_IN_DOUBT,    PERMIT_GIVING_BACK, PERMIT_IN_DOUBT, PERMIT_NONE, PERMIT_NONE},
    [PERMIT_GIVING_BACK] = {PERMIT_HELD, PERMIT_GIVING_BACK, PERMIT_GIVING_BACK, PERMIT_IN_DOUBT, PERMIT_NONE, PERMIT_NONE},
};
/* clang-format on */

enum permit_state permit_next(enum permit_state state, enum permit_event event)
{
    return table[state][event];
}

static int tell(struct sequencer *q, enum permit_state state)
{
    const struct msg_permit permit = {.term = q->facts->cluster.last.term, .is_granted = state == PERMIT_HELD};
    return sequencer_send(q, ROLE_CONSENSUS, MSG_PERMIT, 0, &permit, -1);
}

void permit_on_event(struct sequencer *q, enum permit_event event, const char *why)
{
    enum permit_state before = q->permit.state, next = permit_next(before, event);
    q->permit.state = next;
    if (before != PERMIT_HELD || next == PERMIT_HELD || event == PERMIT_NEW_TERM) /* consensus ends it with the term */
        return;
    if (next != PERMIT_NONE)
        LOG_WARN("op-node may not replace blocks until it is on the consensus head again", LOG_S("reason", why));
    (void)tell(q, next);
}

void permit_on_refusal(struct sequencer *q, const struct msg_head_event *m)
{
    struct permit *p = &q->permit;
    if (p->state != PERMIT_GIVING_BACK) {
        p->left_number = m->from_number;
        if (!sequencer_is_starting(q->step))
            q->start.not_before_ns = 0;
        if (m->kind == HEAD_ABANDONED) {
            p->unexplained_ns = q->facts->now_ns;
            sequencer_ask_check(q);
        }
    }
    p->left_number = limit_shorter(p->left_number, m->from_number);
    p->refused_ns = q->facts->now_ns;
    permit_on_event(q, PERMIT_REFUSED,
                    m->kind == HEAD_AHEAD ? "op-node is ahead of the consensus head"
                                          : "op-node diverged from the committed chain");
}

void permit_grant(struct sequencer *q, uint64_t looked_ns)
{
    if (q->permit.state == PERMIT_GIVING_BACK && looked_ns < q->permit.refused_ns)
        return;
    if (tell(q, PERMIT_HELD) != 0)
        return;
    q->permit.state = permit_next(q->permit.state, PERMIT_ON_HEAD);
    q->permit.held_ns = q->facts->now_ns;
}
