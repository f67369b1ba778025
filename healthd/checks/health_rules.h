/* The health rules, which decide from the responses of one full check (ROUND_FULL in monitor_round.h) whether this node
 * is healthy. This module does no I/O. "el" stands for the execution client, and "boost" for rollup-boost. */
#ifndef OC_HEALTHD_CHECKS_HEALTH_RULES_H
#define OC_HEALTHD_CHECKS_HEALTH_RULES_H

#include "shared/config/worker_config.h"
#include "shared/proto/health_reason.h"
#include "shared/proto/messages_common.h"

#include <stdbool.h>
#include <stdint.h>

enum boost_state { BOOST_UNREACHABLE, BOOST_HEALTHY, BOOST_PARTIAL, BOOST_UNHEALTHY };

struct check_call {
    bool ok;
    char text[128]; /* The error message if the call failed. */
};

struct check_facts {
    /* When the check began. op-node's heads are at least that recent, but a slow call can end the check much later. */
    uint64_t wall_s;
    bool wall_distrusted;      /* This machine's clock is wrong, so the age of blocks cannot be computed. */
    uint64_t head_unchanged_s; /* For how long op-node's unsafe head had then been unchanged. */
    bool is_at_genesis;        /* That head is block 0. */
    uint64_t block_ms;         /* The block time of the rollup config, or 0 if it is unknown. */
    struct check_call sync;
    /* If every call to op-node in this check timed out, how long op-node has been unresponsive. Otherwise 0. */
    uint64_t hang_ms;
    bool el_gone; /* The execution client has stopped responding. el_text has the error. */
    char el_text[128];
    bool el_lost;
    bool is_wedged;
    uint64_t unsafe_timestamp, safe_timestamp; /* The timestamps of the unsafe and safe heads, in Unix seconds. */
    struct check_call supervisor;
    struct check_call peers;
    uint64_t peer_count;
    struct check_call el_peers;
    uint64_t el_peer_count;
    enum boost_state boost;
};

/* Counts rollup-boost's "partially healthy" responses in the current interval. A configured number of them per interval
 * is tolerated. Initialize the struct to zero. */
struct boost_tolerance {
    uint64_t bucket;
    uint64_t count;
};

struct check_result {
    enum health_reason reason; /* The first rule that failed, or HEALTH_OK. */
    char text[TEXT_SIZE];      /* The explanation of `reason`, or "" if the node is healthy. */
    uint32_t failing;          /* A HEALTH_BIT for each rule that failed. */
};

/* Applies the health rules. The first rule that fails determines ret->reason and ret->text. If op-node has returned its
 * status, the remaining rules are still evaluated for ret->failing. A fault that all nodes share therefore cannot mask
 * a fault of this node alone. */
void check_evaluate(const struct config_healthd *config, const struct check_facts *facts,
                    struct boost_tolerance *tolerance, struct check_result *ret);

#endif
