/* The reasons why a health check fails. go_health_labels.h has their texts. */
#ifndef OC_SHARED_PROTO_HEALTH_REASON_H
#define OC_SHARED_PROTO_HEALTH_REASON_H

#include <stdint.h>

enum health_reason {
    HEALTH_OK,
    HEALTH_UNKNOWN,          /* No check has finished yet. */
    HEALTH_NODE_UNREACHABLE, /* op-node does not answer. */
    HEALTH_UNSAFE_LAG,
    HEALTH_SAFE_LAG,
    HEALTH_PEERS,
    HEALTH_SUPERVISOR_UNREACHABLE,
    HEALTH_EL_PEERS,
    HEALTH_EL_PEERS_ERROR,
    HEALTH_BOOST_UNREACHABLE,
    HEALTH_BOOST_PARTIAL,
    HEALTH_BOOST_UNHEALTHY,
    HEALTH_EL_GONE,    /* The execution client answered earlier, but no longer does. */
    HEALTH_EL_LOST,    /* The execution client has lost blocks that op-node has. */
    HEALTH_WEDGED,     /* op-node's sequencer does not answer stop calls (CLIENT_FAULT_WEDGED). */
    HEALTH_NODE_HANGS, /* Accompanies HEALTH_NODE_UNREACHABLE if calls time out instead of being refused. */
    HEALTH_REASON_COUNT
};

/* Returns the bit for a reason in a mask of failed checks. Such masks are sent to peers, so the values of enum
 * health_reason must not change. */
#define HEALTH_BIT(reason) (UINT32_C(1) << (reason))
#define HEALTH_BITS_BUILDER                                                                                            \
    (HEALTH_BIT(HEALTH_BOOST_UNREACHABLE) | HEALTH_BIT(HEALTH_BOOST_PARTIAL) | HEALTH_BIT(HEALTH_BOOST_UNHEALTHY))

/* The checks that fail on every node when the chain stalls. */
#define HEALTH_BITS_OF_PROGRESS (HEALTH_BITS_BUILDER | HEALTH_BIT(HEALTH_UNSAFE_LAG) | HEALTH_BIT(HEALTH_SAFE_LAG))

#endif
