#include "shared/proto/wait_reason.h"

const struct wait_reason_words *wait_reason_words(uint64_t reason)
{
    static const struct wait_reason_words table[WAIT_REASON_COUNT] = {
        [WAIT_NONE] = {"nothing", "nothing"},
        [WAIT_START] = {"start", "op-node to take the head and start"},
        [WAIT_STOP] = {"stop", "op-node to stop its sequencer"},
        [WAIT_BLOCK_END] = {"block_end", "the end of the block, to hand over"},
        [WAIT_HANDOVER] = {"handover", "another node to take over"},
        [WAIT_OPERATOR] = {"operator", "an operator, because it is paused, stopped or drained"},
        [WAIT_HALT] = {"halt", "an operator to end the halt"},
        [WAIT_LEADER] = {"leader", "a leader, before it touches a sequencer that runs"},
        [WAIT_HEALTH_CHECK] = {"health_check", "a health check of op-node"},
        [WAIT_OP_NODE] = {"op_node", "an op-node that it can command"},
        [WAIT_RETRY] = {"retry", "its next try, because the last step failed"},
        [WAIT_EVIDENCE] = {"evidence", "evidence about the blocks that op-node has left"},
        [WAIT_ADOPTION] = {"adoption", "consensus to adopt op-node's higher head"},
        [WAIT_CLIENT_HEAD] = {"client_head", "the execution client to have its head again"},
        [WAIT_QUIET] = {"quiet", "a few seconds without blocks of another sequencer"},
        [WAIT_OTHER_SEQUENCER] = {"other_sequencer", "another sequencer of this chain to stop"},
        [WAIT_TURN] = {"turn", "its turn, in case other servers have also formed a new cluster"},
        [WAIT_SAFE_HEAD] = {"safe_head", "the safe head, because op-node is at --sequencer.max-safe-lag"},
        [WAIT_BLOCK] = {"block", "the first block of its sequencer"},
        [WAIT_BETTER_VOTER] = {"better_voter", "a voter that could do better, because it commits no blocks itself"},
        [WAIT_LASTING_FAULT] = {"lasting_fault",
                                "its fault to last, or to show on the other nodes, before it hands over"},
    };
    return &table[reason < WAIT_REASON_COUNT ? reason : WAIT_NONE];
}
