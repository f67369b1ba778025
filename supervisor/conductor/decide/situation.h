/* struct situation is the input of all decisions. The files in this folder only read it, except that tenure.c,
 * failover_attempt.c and failover_round.c each update their own struct. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_SITUATION_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_SITUATION_H

#include "supervisor/conductor/fence/fence.h"
#include "supervisor/conductor/observe/facts.h"

/* The state of sequencer/ that decisions depend on. sequencer_summarize() fills it in. */
struct sequencer_summary {
    enum wait_reason step;    /* What the operation in progress waits for, or WAIT_NONE if there is none. */
    bool has_permit;          /* op-node holds the commit permit (see sequencer/commit_permit.h). */
    bool is_restoring_blocks; /* Consensus rejected a commit, and op-node is not back on the consensus head yet. */
    /* While is_restoring_blocks is set, this is when consensus first rejected a block of op-node for conflicting with
     * the committed chain. Otherwise it is 0. Only a sync status from after this time shows where op-node rewound to,
     * and why. */
    uint64_t first_rejection_ns;
    /* The first block that op-node lacks, as shown by the last rejected commit, or by the last sequencer start that
     * replayed only some of the missing blocks. It is 0 if neither has happened. */
    uint64_t next_number;
    bool rejects_replay;     /* op-node does not import the next committed block, although a replay delivered it. */
    bool lacks_recover_mode; /* The sequencer runs, and may lack the recover mode that it needs. */
    bool has_tried_start;
    unsigned rejected_starts; /* The number of consecutive starts that op-node has rejected. */
    enum gossip_state gossip;
    unsigned misses;                        /* The consecutive replays of blocks that gossip should have brought. */
    uint64_t start_retry_ns, stop_retry_ns; /* The ends of the backoffs after a failed start and a failed stop. */
};

struct situation {
    const struct facts *facts;
    const struct fence *fence;
    const struct tenure *tenure;
    const struct attempt *attempt;
    const struct round *round;
    struct sequencer_summary sequencer;
};

#endif
