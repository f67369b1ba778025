/* Which blocks op-node needs. A leader's start and a follower's replay ask the same. */
#include "supervisor/conductor/sequencer/sequencer_internal.h"

/* Nothing shows where a branch began. So after each failure, twice as many older blocks come along. */
#define OLDER_DOUBLINGS_MAX 5

bool bring_is_needed(const struct sequencer *q)
{
    return op_node_needs_blocks(&q->facts->node) || q->plan.course.may_go_back;
}

uint64_t bring_above(const struct sequencer *q, uint64_t target, unsigned failures)
{
    const struct facts *f = q->facts;
    const uint64_t reach = op_node_reach(&f->node), head = f->cluster.view.head.number;
    if (!bring_is_needed(q) || target == 0)
        return reach;
    uint64_t above = limit_shorter(reach, target - 1);
    const uint64_t older = limit_minus(above, limit_minus(head, f->cluster.view.replay_depth));
    if (op_node_has(&f->node, HABIT_TAKES_ANY))
        above -= limit_shorter(UINT64_C(1) << limit_shorter(failures, OLDER_DOUBLINGS_MAX), older);
    return above;
}

struct msg_node_cmd bring_command(const struct sequencer *q, enum node_verb verb, uint64_t timeout_ms)
{
    const struct facts *f = q->facts;
    if (verb != NODE_CMD_STOP)
        timeout_ms += limit_statuses_ms(f->node.health.client.status_ms);
    return (struct msg_node_cmd){.verb = verb,
                                 .deadline_mono_ns = sequencer_after(q, timeout_ms),
                                 .left_count = f->node.health.left_count,
                                 .client_kind = f->node.health.client.kind,
                                 .needs_blocks = op_node_needs_blocks(&f->node),
                                 .may_go_back = q->plan.course.may_go_back};
}
