/* Resets op-node's derivation pipeline, which makes op-node rewind from orphaned blocks. decide/recovery_action.h
 * decides when a reset is needed, and this file paces the repetitions. */
#include "supervisor/conductor/sequencer/sequencer_internal.h"

#include "shared/base/log.h"
#include "shared/base/min_max.h"

/* The initial interval between two resets of op-node, in L1 blocks. op-node begins a reset when it sees the next L1
 * block, so only the block after that shows whether the reset has helped. The interval doubles after each reset,
 * because a reset restarts derivation, and deriving from L1 may be op-node's only way to recover. */
#define RESET_AGAIN_L1_BLOCKS UINT64_C(2)
#define RESET_DOUBLINGS_MAX 9

void sequencer_reset_node(struct sequencer *q)
{
    struct msg_node_cmd cmd = sequencer_make_command(q, NODE_CMD_RESET, LIMIT_START_MS);
    cmd.head = q->facts->node.health.unsafe_origin;
    (void)sequencer_send(q, ROLE_HEALTHD, MSG_NODE_CMD, ++q->request_count, &cmd, -1);
}

void reset_derivation_on_time(struct sequencer *q)
{
    const struct facts *f = q->facts;
    const struct msg_health *h = &f->node.health;
    if (!q->plan.recovery.must_reset) {
        /* op-node has no head during a reset, and consensus needs a moment to assess the head that it has afterwards.
         * If that counted as a success, the interval would never double. */
        if (hash_is_known(h->unsafe_head.hash) && block_id_equal(&h->unsafe_head, &f->cluster.view.assessed_head))
            q->reset_from_l1 = q->reset_from_l1_s = q->resets = 0;
        return;
    }
    if (h->l1_head.number < q->reset_from_l1 || h->l1_timestamp < q->reset_from_l1_s || !q->plan.may_reset)
        return;
    q->reset_from_l1 = h->l1_head.number + min_u64(RESET_AGAIN_L1_BLOCKS << q->resets, L1_FINALITY_BLOCKS);
    q->reset_from_l1_s = h->l1_timestamp + (LIMIT_RESET_AGAIN_S << q->resets);
    if (q->resets < RESET_DOUBLINGS_MAX)
        q->resets++;
    LOG_INFO("Unsafe head conflicts with canonical L1; resetting op-node's derivation pipeline",
             LOG_U("number", h->unsafe_head.number), LOG_U("origin", h->unsafe_origin.number));
    sequencer_reset_node(q);
}
