#include "shared/proto/wait_reason.h"

const struct wait_reason_texts *wait_reason_texts(uint64_t reason)
{
    static const struct wait_reason_texts table[WAIT_REASON_COUNT] = {
        [WAIT_NONE] = {"nothing", "nothing"},
        [WAIT_START] = {"start", "op-node to reach the consensus head and start sequencing"},
        [WAIT_STOP] = {"stop", "op-node to stop its sequencer"},
        [WAIT_BLOCK_END] = {"block_end", "the current block to be committed before the leadership transfer"},
        [WAIT_TRANSFER] = {"handover", "the leadership transfer to complete"},
        [WAIT_OPERATOR] = {"operator", "an operator, because the node is paused, stopped or drained"},
        [WAIT_HALT] = {"halt", "an operator to end the halt"},
        [WAIT_LEADER] = {"leader", "a leader to be elected before it stops or adopts the running sequencer"},
        [WAIT_HEALTH_CHECK] = {"health_check", "a health check of op-node"},
        [WAIT_OP_NODE] = {"op_node", "op-node to become available for sequencing"},
        [WAIT_RETRY] = {"retry", "the retry backoff, because the last step failed"},
        [WAIT_EVIDENCE] = {"evidence",
                           "evidence of an L1 reorg for which op-node rewound, or op-node to leave orphaned blocks"},
        [WAIT_ADOPTION] = {"adoption", "consensus to adopt op-node's higher head"},
        [WAIT_CLIENT_HEAD] = {"client_head", "the execution client to recover the blocks that it lost"},
        [WAIT_QUIET] = {"quiet", "the split-brain check (a few seconds without blocks from another sequencer)"},
        [WAIT_OTHER_SEQUENCER] = {"other_sequencer", "another sequencer of this chain to stop"},
        [WAIT_TURN] = {"turn", "the staggered start delay, in case other servers have also formed a new cluster"},
        [WAIT_SAFE_HEAD] = {"safe_head", "the safe head to advance, because op-node is at --sequencer.max-safe-lag"},
        [WAIT_BLOCK] = {"block", "the first block of its sequencer"},
        [WAIT_BETTER_VOTER] = {"better_voter",
                               "a block or another voter's turn, because the leader is not committing blocks"},
        [WAIT_FAILOVER_DELAY] = {"lasting_fault",
                                 "the failover delay (leadership moves if only this node stays unhealthy)"},
    };
    return &table[reason < WAIT_REASON_COUNT ? reason : WAIT_NONE];
}
