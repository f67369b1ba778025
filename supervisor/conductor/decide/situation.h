/* What all decisions are made from. Nothing in this folder changes any of it, except that tenure.c keeps the tenure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_SITUATION_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_SITUATION_H

#include "supervisor/conductor/fence/fence.h"
#include "supervisor/conductor/observe/facts.h"

/* What the sequencer's table has done so far, and is doing. */
struct sequencer_summary {
    enum wait_reason step;       /* what the work under way waits for; WAIT_NONE: there is none */
    bool has_permit;             /* see commit_permit.h */
    bool is_restoring_blocks;    /* op-node has left acknowledged blocks */
    uint64_t first_rejection_ns; /* if so, only a status after this time shows where it went, and why */
    uint64_t next_number;        /* the first block that op-node needs, if a command has shown that; else 0 */
    bool rejects_replay;         /* a follower's op-node does not take the next block */
    bool has_tried_start;
    unsigned rejected_starts; /* in a row */
    enum gossip_state gossip;
    uint64_t start_retry_ns, stop_retry_ns; /* after a failure */
};

struct situation {
    const struct facts *facts;
    const struct fence *fence;
    const struct tenure *tenure;
    struct sequencer_summary sequencer;
};

#endif
