/* With the Go op-conductor, operators halt a chain in two steps: they pause every member, and stop the leader's
 * sequencer. A pause ends at a restart, and the leader may restart before it has seen the second step. So the first
 * step already goes into the log. Pure.
 *
 *   the log has     the leader sees                                     it writes
 *   no halt         that all members are paused                         HALT_PREPARED
 *   no halt         both steps (supervisor: pause_watch.h)              HALT_PAUSED
 *   HALT_PREPARED   that its sequencer does not run                     HALT_PAUSED
 *   HALT_PREPARED   that blocks commit while a voter is not paused      no halt
 *   either          that a member was resumed                           no halt
 *
 * A voter that has been silent since before the last pause counts as paused, so that a chain can be halted with one
 * member down. If it was only frozen or partitioned, its next report cancels HALT_PREPARED, but never HALT_PAUSED.
 */
#ifndef OC_CONSENSUS_RULES_HALT_BY_PAUSING_H
#define OC_CONSENSUS_RULES_HALT_BY_PAUSING_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

/* A member's last report, however old. All zero: there was none. */
struct pause_report {
    uint64_t id;
    bool is_voter, is_recent;
    uint64_t received_ms; /* when it arrived */
    enum pause_state pause_state;
    uint64_t resumed_halt_serial;
};

struct pause_input {
    unsigned count;
    struct pause_report members[CLUSTER_SERVERS_MAX];
    uint64_t now_ms, term, leader_id;
    bool is_paused, is_sequencing, saw_both_steps; /* the leader */
    bool has_head;
    uint64_t head_number;
};

struct seen_sequencer {
    uint64_t id;   /* 0: none */
    uint64_t term; /* no other member has sequenced up to this term */
};

struct pause_history {
    struct seen_sequencer sequencer; /* the last leader that this member has seen sequencing */
    unsigned paused_count;           /* voters */
    uint64_t last_pause_ms;          /* when that count last rose */
    /* What the leader remembers of its term: */
    bool are_all_paused;     /* apart from silent voters */
    uint64_t ends_at_number; /* this block will show that the chain has gone on; 0: none */
};

struct halt_decision {
    enum order_verb verb; /* ORDER_VERB_NOOP: nothing is to be done */
    unsigned member;      /* ORDER_VERB_END_HALT: because of this one */
    bool was_resumed;     /* else it has restarted, or was never paused */
};

struct halt_decision halt_by_pausing_decide(const struct pause_input *c, const struct halt *halt,
                                            struct pause_history *memory);
/* Instead of that, while this member does not lead. */
void halt_by_pausing_observe(const struct pause_input *c, struct pause_history *memory);

#endif
