/* The part of a status report from which the leader finds holes (supervisor/conductor/incident/gossip_holes.h). No
 * decision of a conductor depends on it. */
#ifndef OC_SHARED_PROTO_HOLE_REPORT_H
#define OC_SHARED_PROTO_HOLE_REPORT_H

#include <stdint.h>

struct hole_report {
    /* The newest consecutive blocks of other members that op-node has received without a replay, or 0 and 0. */
    uint64_t first_received, last_received;
    uint64_t missed; /* The newest block at which gossip stopped delivering blocks to op-node, or 0. */
    uint64_t judged; /* The newest such block of any member that a leader has found to be a hole or not, or 0. */
};

#endif
