/* When the managed op-node is killed, so that it starts anew. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_REMEDY_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_REMEDY_H

#include "supervisor/conductor/observe/facts.h"

struct remedy {
    const char *why;     /* a literal; NULL: op-node is left running */
    bool finds_own_head; /* the next process must not wait for a block: see CLIENT_SYNC_OWN_HEAD_ARGUMENT */
};

/* The last restart for a trouble. If that has not helped, the next one would not either. */
struct remedy_tried {
    enum client_trouble trouble;
    struct block_id block; /* see client_report */
    uint64_t at_ns;
};

/* For a trouble that only a restart ends. */
struct remedy remedy_for_trouble(const struct facts *f, const struct remedy_tried *tried);
/* Whether op-node must be gone before it may hear that a commit has failed. */
bool remedy_ends_refused(const struct facts *f);

#endif
