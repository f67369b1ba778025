/* Computes which committed blocks op-node lacks, and builds the commands for healthd. A leader's start
 * (start_sequencer.c) and a follower's replay (replay.c) share these functions. */
#include "shared/base/min_max.h"
#include "supervisor/conductor/sequencer/sequencer_internal.h"

/* A client with QUIRK_ACCEPTS_ANY_BLOCK makes any block that it receives its head, so replaying older blocks rewinds
 * it. It does not show where its branch diverged from the committed chain. Each failed attempt therefore doubles the
 * number of older blocks that are replayed, at most this many times. */
#define OLDER_DOUBLINGS_MAX 5

bool missing_blocks_head_is_unusable(const struct sequencer *q)
{
    return op_node_needs_blocks(&q->facts->node) || q->plan.recovery.may_rewind;
}

uint64_t missing_blocks_above(const struct sequencer *q, uint64_t target, unsigned failures)
{
    const struct facts *f = q->facts;
    const uint64_t usable_head = op_node_usable_head(&f->node);

    if (!missing_blocks_head_is_unusable(q) || target == 0)
        return usable_head;

    /* op-node cannot build on its current head, even if that is at or above `target`. The replay must therefore include
     * at least block `target`. */
    const uint64_t above = min_u64(usable_head, target - 1);
    if (!op_node_has_quirk(&f->node, QUIRK_ACCEPTS_ANY_BLOCK))
        return above;

    const uint64_t lowest_above = saturating_sub(f->cluster.view.head.number, f->cluster.view.replay_depth);
    const uint64_t older_retained = saturating_sub(above, lowest_above);
    const uint64_t older_wanted = UINT64_C(1) << min_u64(failures, OLDER_DOUBLINGS_MAX);
    return above - min_u64(older_wanted, older_retained);
}

struct msg_node_cmd sequencer_make_command(const struct sequencer *q, enum node_verb verb, uint64_t timeout_ms)
{
    const struct facts *f = q->facts;
    if (verb != NODE_CMD_STOP)
        timeout_ms += limit_status_calls_ms(f->node.health.client.status_ms);
    return (struct msg_node_cmd){.verb = verb,
                                 .deadline_mono_ns = sequencer_after(q, timeout_ms),
                                 .rewind_count = f->node.health.rewind_count,
                                 .client_kind = f->node.health.client.kind,
                                 .needs_blocks = op_node_needs_blocks(&f->node),
                                 .may_rewind = q->plan.recovery.may_rewind};
}
