/* What a server has found at the address of another one. */
#ifndef OC_CONSENSUS_FORMATION_PROBE_RESULT_H
#define OC_CONSENSUS_FORMATION_PROBE_RESULT_H

#include "consensus/peers/frame.h"

enum probe_result_kind {
    PROBED_UNKNOWN, /* no answer or failure yet, or only an old one */
    PROBED_ABSENT,  /* nobody answers, or another server */
    PROBED_EMPTY,   /* it has no log */
    PROBED_ALONE,   /* in a cluster without blocks or other members, which it gives up when it is added */
    PROBED_MEMBER,  /* of a cluster */
};

struct probe_result {
    enum probe_result_kind kind;
    /* From its last answer, also when it is absent now: */
    uint64_t raft_id;
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    struct frame_formation announced;
    char problem[TEXT_SIZE]; /* why it is absent */
};

#endif
