/* Decides when control of the chain moves between the Go op-conductor's cluster and this one. All op-nodes commit to
 * our RPC port, so a block reaches Go only if a member forwards it. The orders record one of these phases:
 *
 *   phase         commits              ends when                                                next phase
 *   UNSET         go here              a cluster without blocks sees an unpaused Go conductor   GO
 *   GO            go to Go             an operator orders a takeover                            TAKING_OVER
 *   TAKING_OVER   are held             our first block is committed                             OWN
 *   OWN           go here              an operator orders a hand-back                           HANDING_BACK
 *   HANDING_BACK  are held             Go has our head, and its leader is resumed               GO
 *
 * The rule is that the two clusters never both accept commits.
 *
 * In a takeover, each member confirms that it has applied the entry, and that no forwarded commit is unanswered. Only
 * then does the leader accept a block, which must lie above the last block that any other member has forwarded. A
 * member that restarts finds the entry in its log, and so does not forward again.
 *
 * In a hand-back, the leader rejects blocks from the moment that the entry is in its log, so the consensus head is
 * final. The entry of phase GO discards our blocks, which Go's would leave behind. The next takeover therefore begins
 * like the first. Before the leader calls Go, it waits for two things. Each member shows that it runs, because only
 * that member can resume its Go conductor, and a paused one that Go elects stalls the chain. And a quorum's op-nodes
 * report the consensus head or its parent, because otherwise our retained payloads may be the only copy of acknowledged
 * blocks.
 *
 * A switch belongs to the leader that began it. That leader cancels it after a failure or a timeout, and any other
 * leader cancels it at once. Cancelling is safe because the other cluster has accepted no new block yet. It also leaves
 * the chain with failover: the Go conductors are paused only in phase OWN, and the one beside our leader is resumed
 * before phase GO. Otherwise the death of our leader could leave Go with a paused leader, whose op-node has no port to
 * commit to. */
#ifndef OC_CONSENSUS_RULES_SHADOW_SWITCH_H
#define OC_CONSENSUS_RULES_SHADOW_SWITCH_H

#include "consensus/state/orders.h"
#include "shared/proto/shadow.h"

struct switch_member {
    uint64_t id;
    bool is_self, is_witness, is_drained;
    bool has_reported_since;     /* The member has sent a status report since this node began the current switch. */
    struct shadow_report report; /* All zero without a recent status report. */
};

struct switch_input {
    const struct orders *orders; /* The newest orders in the log. */
    bool is_applied;             /* This node has applied them. */
    bool has_go;                 /* This node has --shadow.go-rpc. */
    bool has_had_blocks;         /* A block has been in this node's log. */
    const struct block_id *head; /* The consensus head, or NULL. */
    bool has_pending_head;       /* There will be a consensus head once the whole log is applied. */
    bool is_own_switch;          /* This node has begun the current switch, in the term in which it still leads. */
    uint64_t switch_ms;          /* How long ago it did. */
    bool is_forced;              /* The operator accepts the loss of `missing_blocks`. */
    uint64_t missing_blocks;     /* In a hand-back, the result of member_reports_count_missing_blocks. */
    uint64_t block_deadline_ms;  /* The progress deadline. */
    unsigned count;
    struct switch_member members[CLUSTER_SERVERS_MAX];
};

struct shadow_state shadow_switch_find_state(const struct switch_input *in);
/* Returns the highest block that Go may have acknowledged through another member. */
uint64_t shadow_switch_find_go_number(const struct switch_input *in);
/* Applies an operator's ORDER_VERB_TAKE_OVER or ORDER_VERB_HAND_BACK to `orders`, which is a copy of in->orders. With
 * ORDER_INVALID, *ret_problem says why. */
enum order_effect shadow_switch_begin(const struct switch_input *in, const struct order_command *command,
                                      struct orders *orders, const char **ret_problem);
/* Applies the leader's next step to `orders`, which is a copy of in->orders. Returns whether there is one. */
bool shadow_switch_continue(const struct switch_input *in, struct orders *orders);

#endif
