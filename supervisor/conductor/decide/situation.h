/* What all decisions are made from. Nothing in this folder changes any of it, except that tenure.c keeps the tenure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_SITUATION_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_SITUATION_H

#include "supervisor/conductor/fence/fence.h"
#include "supervisor/conductor/observe/facts.h"

/* What the sequencer's table has done so far, and is doing. */
struct doing {
    enum wait_reason step;   /* what the work under way waits for; WAIT_NONE: there is none */
    bool has_permit;         /* see commit_permit.h */
    bool gives_back;         /* op-node has left acknowledged blocks */
    uint64_t unexplained_ns; /* if so, only a status after this time shows where it went, and why */
    uint64_t next_number;    /* the first block that op-node needs, if a command has shown that; else 0 */
    bool is_refused;         /* a follower's op-node does not take the next block */
    bool has_tried_start;
    unsigned start_refusals; /* in a row */
    enum gossip_state gossip;
    uint64_t start_retry_ns, stop_retry_ns; /* after a failure */
};

struct situation {
    const struct facts *facts;
    const struct fence *fence;
    const struct tenure *tenure;
    struct doing doing;
};

#endif
