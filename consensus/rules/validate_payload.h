/* The rules of the unsafe head: what happens to a payload that op-node wants committed. Uses no clock and no settings.
 */
#ifndef OC_CONSENSUS_RULES_VALIDATE_PAYLOAD_H
#define OC_CONSENSUS_RULES_VALIDATE_PAYLOAD_H

#include "consensus/rules/member_reports.h"
#include "consensus/state/acknowledgements.h"
#include "consensus/state/pending_chain.h"

struct replace_permit {
    bool granted;
    uint64_t term;
    uint64_t granted_ns; /* when it arrived: only payloads received later may replace others */
};

struct payload_input {
    uint64_t term;
    bool leader_ready; /* leader, and has applied an entry of its own term */
    bool transferring;
    bool is_halted;      /* by an order in the log */
    bool is_new_cluster; /* the cluster is new, and no operator has resumed it or this node */
    const struct pending_chain *chain;
    const struct acknowledgements *acknowledgements;
    const struct member_reports *members;
    struct replace_permit permit;
    struct block_id block;
    uint8_t parent_hash[HASH_SIZE];
    uint64_t received_ns; /* when the request's first byte arrived */
    bool is_idle;         /* this node's op-node is not known to sequence */
};

enum payload_action {
    PAYLOAD_EXTEND,    /* propose `proposal` (kind extend) */
    PAYLOAD_DUPLICATE, /* the chain has the block: succeed if it still has it after a barrier */
    PAYLOAD_REPLACE,   /* propose `proposal` (kind replace): it removes only blocks that were never acknowledged */
    PAYLOAD_CONFLICT,  /* refuse for now: op-node left acknowledged blocks, and gets them back (commit_permit.h) */
    PAYLOAD_GAP,       /* refuse for now: op-node is ahead of the consensus head */
    PAYLOAD_RETRY,     /* refuse for now, for the reason in `text` */
    PAYLOAD_REJECT,    /* refuse for good */
};

struct payload_verdict {
    enum payload_action action;
    int rc;                   /* 0 for EXTEND, SAME, REPLACE; else OC_ECONFLICT, OC_EGAP, OC_ENOTLEADER, … */
    struct proposal proposal; /* EXTEND, REPLACE: complete except for proposer and record */
    char text[TEXT_SIZE];     /* the reason, for the caller */
};

void validate_payload(const struct payload_input *in, struct payload_verdict *ret_verdict);

#endif
