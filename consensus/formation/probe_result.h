/* The result of a probe, which connects to another server's consensus address only to read that server's hello. */
#ifndef OC_CONSENSUS_FORMATION_PROBE_RESULT_H
#define OC_CONSENSUS_FORMATION_PROBE_RESULT_H

#include "consensus/peers/frame.h"

enum probe_result_kind {
    PROBED_UNKNOWN, /* No probe has finished yet, or the last result has expired. */
    PROBED_ABSENT,  /* The probe failed, or a different server answered. */
    PROBED_EMPTY,   /* The server has no Raft log. */
    PROBED_ALONE,   /* The server is alone in a cluster without blocks, and discards that cluster to join another. */
    PROBED_MEMBER,  /* The server belongs to a cluster that has blocks or several members. */
};

struct probe_result {
    enum probe_result_kind kind;
    /* The next three fields come from the server's last answer, and stay set when `kind` becomes PROBED_ABSENT. */
    uint64_t raft_id;
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    struct frame_formation announced;
    char problem[TEXT_SIZE]; /* The reason for PROBED_ABSENT. */
};

#endif
