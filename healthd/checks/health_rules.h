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
    uint64_t wall_s;
    bool wall_distrusted;      /* This machine's clock is wrong, so the age of blocks cannot be computed. */
    uint64_t head_unchanged_s; /* Seconds since op-node's unsafe head last changed. */
    bool is_at_genesis;        /* That head is block 0. */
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

/* Whether the execution client has lost blocks that it had before. */
enum block_loss {
    LOSS_NONE,
    LOSS_SUSPECTED, /* One sample of the execution client's head suggests a loss. */
    LOSS_CONFIRMED, /* A second sample has confirmed the loss. */
};

/* The state of check_lost_blocks, which compares samples of the execution client's head with op-node's head. Initialize
 * it to zero. */
struct check_el_head {
    uint64_t number;      /* The execution client's highest head. It is lowered only if op-node rewinds too. */
    bool is_exact;        /* Set by the caller if op-node never reports a block before its execution client has it. */
    uint64_t node_number; /* op-node's unsafe head in the last sample. */
    uint64_t last_number; /* The execution client's head in the last sample. */
    /* In the last sample, the execution client was further behind op-node than a block that is being imported can
     * explain. */
    bool is_behind;
    enum block_loss loss;
    uint64_t unchanged_since_ns; /* When either of the two heads last changed. */
};

/* Adds a sample of op-node's head and the execution client's head (UINT64_MAX if unknown). Returns true if two
 * consecutive samples show that the execution client has lost blocks that op-node has. An L1 reorg does not count,
 * because op-node rewinds too. A block that is being imported does not count either, because the execution client has
 * it by the next sample. */
bool check_lost_blocks(struct check_el_head *head, uint64_t node_number, uint64_t el_number, uint64_t now_ns);
/* Returns the last result of check_lost_blocks. */
bool check_is_loss_confirmed(const struct check_el_head *head);

/* Applies the health rules. The first rule that fails determines ret->reason and ret->text. If op-node has returned its
 * status, the remaining rules are still evaluated for ret->failing. A fault that all nodes share therefore cannot mask
 * a fault of this node alone. */
void check_evaluate(const struct config_healthd *config, const struct check_facts *facts,
                    struct boost_tolerance *tolerance, struct check_result *ret);

#endif
