/* The permit allows the local op-node to replace blocks that were never acknowledged. Without it, op-node may only
 * build on the head.
 *
 * When op-node leaves acknowledged blocks, the permit is suspended until op-node has them again:
 *   1. Consensus refuses a payload that would replace acknowledged blocks, and reports it (HEAD_EVENT).
 *   2. This node exports the blocks, and makes op-node adopt them again. If L1 may have removed them, that waits for
 *      evidence (decide/course.h).
 *   3. A check that began after the refusal finds op-node on the consensus head: the permit is granted again.
 * The permit ends when op-node exits or stops sequencing, and at the end of the term.
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_COMMIT_PERMIT_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_COMMIT_PERMIT_H

#include <stdint.h>

enum permit_state {
    PERMIT_NONE,
    PERMIT_HELD,
    PERMIT_SUSPENDED, /* suspended: the head of op-node or its execution client went back */
    PERMIT_RESTORING, /* suspended: op-node left acknowledged blocks, and gets them back */
    PERMIT_STATE_COUNT
};

enum permit_event {
    PERMIT_ON_HEAD,         /* op-node was seen on the consensus head */
    PERMIT_NODE_REWOUND,    /* the head of op-node or its execution client went back */
    PERMIT_COMMIT_REJECTED, /* consensus refused a payload */
    PERMIT_HEAD_REWOUND,    /* consensus gave blocks up */
    PERMIT_ENDED,           /* op-node no longer sequences, or may be another process */
    PERMIT_NEW_TERM,        /* leadership changed, or the consensus worker ended */
    PERMIT_EVENT_COUNT
};

struct permit {
    enum permit_state state;
    uint64_t held_ns;            /* when it was last HELD; 0: never */
    uint64_t last_rejection_ns;  /* when consensus last refused a payload */
    uint64_t first_rejection_ns; /* when it first did: only a later status shows where op-node went, and why */
    uint64_t first_missing;      /* in GIVING_BACK: the lowest block that op-node left */
};

enum permit_state permit_next(enum permit_state state, enum permit_event event);

#endif
