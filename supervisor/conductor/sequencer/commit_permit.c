#include "supervisor/conductor/sequencer/commit_permit.h"

#include "shared/base/log.h"
#include "supervisor/conductor/conductor_internal.h"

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

static int tell(struct conductor *c, enum permit_state state)
{
    const struct msg_permit permit = {.term = c->lead.last.term, .is_granted = state == PERMIT_HELD};
    return conductor_send(c, ROLE_CONSENSUS, MSG_PERMIT, 0, &permit, -1);
}

void permit_on_event(struct conductor *c, enum permit_event event, const char *why)
{
    enum permit_state before = c->permit.state, next = permit_next(before, event);
    c->permit.state = next;
    if (before != PERMIT_HELD || next == PERMIT_HELD || event == PERMIT_NEW_TERM) /* consensus ends it with the term */
        return;
    if (next != PERMIT_NONE)
        LOG_WARN("op-node may not replace blocks until it is on the consensus head again", LOG_S("reason", why));
    (void)tell(c, next);
}

/* Suspends the permit, and makes op-node adopt the blocks from that one on again. */
static void give_back(struct conductor *c, uint64_t from_number, const char *why)
{
    struct permit *p = &c->permit;
    bool is_repeated = p->state == PERMIT_GIVING_BACK;
    if (!is_repeated && !sequencer_is_starting(c->sequencer.work))
        c->start.not_before_ns = 0;
    if (!is_repeated || from_number < p->left_number)
        p->left_number = from_number;
    p->refused_ns = c->now_ns;
    permit_on_event(c, PERMIT_REFUSED, why);
}

void permit_on_head_event(struct conductor *c, const struct msg_head_event *m)
{
    if (m->kind == HEAD_REWOUND) {
        leave_on_rewound(c);
        return;
    }
    if (!leadership_is_ours(c) || m->term != c->lead.last.term || (m->kind != HEAD_ABANDONED && m->kind != HEAD_AHEAD))
        return;
    if (m->kind == HEAD_ABANDONED && c->permit.state != PERMIT_GIVING_BACK) {
        c->permit.unexplained_ns = c->now_ns;
        (void)conductor_send(c, ROLE_HEALTHD, MSG_NODE_CMD, 0, &(struct msg_node_cmd){.verb = NODE_CMD_CHECK}, -1);
    }
    give_back(c, m->from_number,
              m->kind == HEAD_AHEAD ? "op-node is ahead of the consensus head"
                                    : "op-node left blocks that consensus has");
}

void permit_grant(struct conductor *c, uint64_t looked_ns)
{
    if (c->permit.state == PERMIT_GIVING_BACK && looked_ns < c->permit.refused_ns)
        return;
    if (tell(c, PERMIT_HELD) == 0)
        c->permit.state = permit_next(c->permit.state, PERMIT_ON_HEAD);
}
