/* The health rules: a pure function that turns the answers of one round of calls into a verdict. */
#ifndef OC_HEALTHD_CHECKS_HEALTH_RULES_H
#define OC_HEALTHD_CHECKS_HEALTH_RULES_H

#include "shared/config/worker_config.h"
#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

enum boost_state { BOOST_UNREACHABLE, BOOST_HEALTHY, BOOST_PARTIAL, BOOST_UNHEALTHY };

struct check_call {
    bool ok;
    char text[128]; /* the error message, if not ok */
};

struct check_facts {
    uint64_t wall_s;
    bool wall_distrusted;      /* this machine's clock is wrong: do not compare it with the timestamps of blocks */
    uint64_t head_unchanged_s; /* seconds since op-node's unsafe head last changed */
    struct check_call sync;
    uint64_t hang_ms; /* for how long op-node has answered no call, if they time out; else 0 */
    bool el_gone;     /* the execution client has answered before, but does not answer now; el_text says why */
    char el_text[128];
    bool el_lost;
    bool is_wedged;
    uint64_t unsafe_timestamp, safe_timestamp; /* seconds */
    struct check_call supervisor;
    struct check_call peers;
    uint64_t peer_count;
    struct check_call el_peers;
    uint64_t el_peer_count;
    enum boost_state boost;
};

/* Counts rollup-boost's "partial" answers in the current time bucket. Starts zeroed. */
struct boost_tolerance {
    uint64_t bucket;
    uint64_t count;
};

struct check_result {
    enum health_reason reason; /* HEALTH_OK: healthy */
    char text[TEXT_SIZE];      /* "" when healthy */
    uint32_t failing;          /* all rules that fail: see HEALTH_BIT */
};

/* What the last looks at the execution client's head found. Starts zeroed. */
struct check_el_head {
    uint64_t number;      /* the highest, unless op-node stepped back with it */
    bool is_exact;        /* op-node shows no block before its client has it; the caller sets this */
    uint64_t node_number; /* op-node's at the last look */
    uint64_t last_number; /* the execution client's at the last look */
    bool is_behind;      /* far enough to lack the parent of op-node's head, unless the two were asked at other times */
    unsigned lost_count; /* looks in a row that found it lower than that, and lower than op-node's */
    uint64_t unchanged_since_ns; /* since when neither head has changed */
};

/* Whether the execution client has lost blocks that op-node has, in two looks in a row. After an L1 reorg, op-node
 * steps back as well, so that does not count. While a block is being inserted, op-node may be ahead of its client, but
 * the client does not go back, and at the next look it has the block. UINT64_MAX: its head is not known. */
bool check_lost_blocks(struct check_el_head *head, uint64_t node_number, uint64_t el_number, uint64_t now_ns);
/* The same, as the last look found it. */
bool check_is_loss_confirmed(const struct check_el_head *head);

/* The first rule that fails names the verdict. The others are checked, too: a fault that all nodes share must not hide
 * one of this node alone. */
void check_evaluate(const struct config_healthd *config, const struct check_facts *facts,
                    struct boost_tolerance *tolerance, struct check_result *ret);

#endif
