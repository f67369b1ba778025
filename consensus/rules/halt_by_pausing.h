/* Decides when the leader writes a halt by pausing into the log, and when it ends that halt.
 *
 * With the Go op-conductor, operators halt a chain in two steps: they pause every member, and then stop the leader's
 * sequencer. A pause is held in memory, so a member that restarts would be unpaused and would restart the chain. The
 * halt is therefore replicated. Because the leader itself may restart between the two steps, the first step already
 * goes into the log, as HALT_PREPARED. The second step makes it HALT_PAUSED. Both need feature level 4. Under either
 * kind of halt, every member behaves as if paused until it is resumed. In the table, however, "paused" refers to a
 * member's own pause (enum pause_state), which a restart ends.
 *
 *   the log has     the leader observes                                    the leader writes
 *   no halt         all voters are paused                                  HALT_PREPARED
 *   no halt         both steps (the supervisor's pause_watch.h)            HALT_PAUSED
 *   HALT_PREPARED   its sequencer is not running, for whatever reason      HALT_PAUSED
 *   HALT_PREPARED   two blocks are committed while a voter is not paused   no halt
 *   either kind     a member was resumed                                   no halt
 *
 * A voter that may not sequence anyway (PAUSE_STATE_INACTIVE) counts as paused. So does an unreachable voter that has
 * not reported since the operator last paused a voter, so that a chain can be halted with one member down. If the
 * unreachable voter returns unpaused, or a paused voter restarts, the fourth row can cancel HALT_PREPARED. Only a
 * resume ends HALT_PAUSED.
 *
 * The first row has three more conditions. There must be a consensus head. An unreachable voter that may have been the
 * last to sequence must have reported that it is paused or inactive. And the voters that the operator has really paused
 * must be at least two, form a quorum, and include the leader.
 */
#ifndef OC_CONSENSUS_RULES_HALT_BY_PAUSING_H
#define OC_CONSENSUS_RULES_HALT_BY_PAUSING_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/orders.h"

#include <stdbool.h>
#include <stdint.h>

/* The pause-related part of a member's last status report, however old. Without a report, only `id` and `is_voter` are
 * set. */
struct pause_report {
    uint64_t id;
    bool is_voter, is_recent;
    uint64_t received_ms; /* When the report arrived. */
    enum pause_state pause_state;
    uint64_t resumed_halt_serial;
};

struct pause_input {
    unsigned count;
    struct pause_report members[CLUSTER_SERVERS_MAX];
    uint64_t now_ms, term, leader_id;
    /* The leader's state, from its status report. `saw_both_steps` means that the leader's supervisor saw all voters
     * paused, and then saw its sequencer stop. */
    bool is_paused, is_sequencing, saw_both_steps;
    bool has_head;
    uint64_t head_number;
};

struct seen_sequencer {
    uint64_t id;   /* The Raft ID of the last leader that was seen sequencing, or 0. */
    uint64_t term; /* The last term in which no member other than `id` can have sequenced. */
};

struct pause_history {
    struct seen_sequencer sequencer;
    unsigned paused_count;  /* The number of paused voters. */
    uint64_t last_pause_ms; /* When `paused_count` last rose. */
    /* Only a leader sets the next two fields. */
    bool are_all_paused; /* Every voter is paused, unable to sequence (PAUSE_STATE_INACTIVE) or unreachable. */
    /* If a voter is still unpaused when the head reaches this block number, HALT_PREPARED is cancelled. The value is 0
     * while no voter is known to be unpaused. */
    uint64_t ends_at_number;
};

struct halt_decision {
    enum order_verb verb; /* The command to write, or ORDER_VERB_NOOP. */
    /* For ORDER_VERB_END_HALT, the position in pause_input.members of the member that causes the halt to end. */
    unsigned member;
    bool was_resumed; /* True if `member` was resumed, false if it has restarted or was never paused. */
};

/* Returns the command that the leader should write to begin, complete or end a halt by pausing, and updates `history`.
 * `halt` is the newest halt state in the log. */
struct halt_decision halt_by_pausing_decide(const struct pause_input *in, const struct halt *halt,
                                            struct pause_history *history);
/* Keeps `history` up to date while this node does not lead. A leader calls halt_by_pausing_decide() instead. */
void halt_by_pausing_observe(const struct pause_input *in, struct pause_history *history);

#endif
