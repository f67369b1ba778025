/* The part of a status report that tells the other members of a sequencer or a cluster outside this cluster. The values
 * are sent to peers, so they must not change. */
#ifndef OC_SHARED_PROTO_SPLIT_BRAIN_REPORT_H
#define OC_SHARED_PROTO_SPLIT_BRAIN_REPORT_H

#include "shared/proto/messages_common.h"

#include <stdint.h>

/* Why a member objects to any start of a sequencer in its cluster (supervisor/conductor/fence/fence.h). */
enum start_veto {
    VETO_NONE,
    /* The cluster has no block, and the member's op-node has no conductor, or may have none. Its sequencer has not been
     * seen stopped, so it can build blocks at any time without asking anyone. */
    VETO_SINGLE_SEQUENCER,
    /* The cluster has committed no block of its own, and the member is in contact with a cluster that has. */
    VETO_OTHER_CLUSTER,
    VETO_COUNT
};

/* Another cluster of the same chain that has answered at a member's address. All zero if there is none. */
struct other_cluster_report {
    uint64_t id;               /* The public half of its cluster ID. */
    uint64_t height;           /* The number of its consensus head plus 1. */
    uint64_t is_forced;        /* It has committed no block since force-new-cluster. */
    char name[SERVER_ID_SIZE]; /* The server that has answered. */
};

struct split_brain_report {
    uint64_t veto;                             /* An enum start_veto. */
    struct other_cluster_report other_cluster; /* Consensus sets this field. */
};

#endif
