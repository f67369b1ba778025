/* This node's attempt in the current round (round.h), and the visible repairs that earn it another one. Each node
 * assesses only itself, and sends the result in its status report. The functions change only struct attempt.
 *
 * A node whose attempt has failed ranks below the voters that have not tried yet (ranking.h). The result is forgotten
 * when the round ends, or when the node is visibly repaired.
 *
 * A repair counts immediately, unless the attempt after the previous repair has failed. It then counts only after a
 * backoff. Otherwise an op-node that restarts every few seconds would take leadership each time, and no other leader
 * would have the time to finish a slow block. If the whole conductor restarts, it forgets that backoff. From its second
 * restart in an outage, it therefore takes the backoff of the round instead (round_id.repaired_leaders). */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_ATTEMPT_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_ATTEMPT_H

#include "supervisor/conductor/decide/assessment.h"

struct attempt {
    uint64_t round;             /* The number of the round in which `result` was recorded. */
    enum attempt_result result; /* Read this with attempt_result_of(), because it expires with its round. */
    uint64_t term;              /* The Raft term of the last failed attempt, or 0 if an attempt has helped since. */
    uint64_t failed_ns;         /* When the attempt in `round` first had a result. */
    uint64_t pace_ms;           /* With ATTEMPT_SLOW, the average time between this node's blocks. */
    enum eligibility health;    /* The eligibility that this node's health allowed when it last led. */
    uint64_t start_number;      /* The block on which its sequencer had to start when it last led. */
    uint64_t elected_term;      /* The term in which Raft has this node as its leader, or 0. */

    bool has_led_after_repair;  /* This process knows that it is one of round_id.repaired_leaders. */
    bool is_repaired;           /* A repair has earned an attempt, which this node has not made yet. */
    bool is_repair_old;         /* Users have got a timely block since that repair. */
    bool has_pending_repair;    /* A repair was seen, and counts from `repair_after_ns`. */
    uint64_t repair_backoff_ms; /* The backoff after the last repair that did not help, or 0. */
    uint64_t repair_after_ns;
    /* The term in which this node has sequenced since its repair, with neither a result nor a timely block, or 0. */
    uint64_t unproven_term;
    uint64_t ready_ns; /* Since when this node has been healthy enough to lead, at most since its last repair. */
    /* The same for the first repair that it had during this outage. It is 0 without one, and UINT64_MAX until then. */
    uint64_t first_ready_ns;

    /* The last attempt that published nothing, and until when it counts against this node. Only members with release
     * 0.3.0 and conductorctl transfer --if-healthy act on it. */
    struct {
        uint64_t term, until_ns;
    } suspicion;
    bool has_published_nothing; /* The field of that name in the status report. */
};

/* Returns how this node's attempt in the current round has failed, or ATTEMPT_NONE. */
enum attempt_result attempt_result_of(const struct attempt *t, const struct facts *f);
enum visible_repair attempt_repair_of(const struct attempt *t, uint64_t now_ns);
/* Returns whether this node's last attempt in this outage, in whichever round, was rejected, with no repair since. */
static inline bool attempt_was_last_rejected(const struct attempt *t)
{
    return t->result == ATTEMPT_REJECTED;
}

/* Returns whether only a repair gives this node its current or next attempt, because it has failed in this outage. */
static inline bool attempt_is_extra(const struct attempt *t)
{
    return t->is_repaired && t->term != 0;
}

/* Records the result of a leader's attempt, and applies a repair whose backoff has ended. Call this after each
 * assess(). */
void attempt_update(struct attempt *t, const struct facts *f, const struct assessment *a, bool is_outage);
/* Records a failed attempt if this node was elected during an outage, but could not commit its first entry. The
 * supervisor is never told that it leads then, and the others would otherwise keep choosing it as untried. */
void attempt_watch_elections(struct attempt *t, const struct facts *f, bool is_outage);
/* Notes that this node leads `term`. Returns whether that is an attempt which a repair in this outage has earned it. */
bool attempt_note_leading(struct attempt *t, uint64_t term, bool has_started, bool is_round_under_way);
/* Notes that this node lost leadership before its attempt could help or miss a deadline. */
void attempt_note_abandoned(struct attempt *t, const struct facts *f, enum attempt_result result);
/* Notes that op-node has restarted, or that a failing health check passes again. */
void attempt_note_repair(struct attempt *t);
/* Notes that op-node has restarted, or may have. That is a repair, which may also have replaced the sequencer key. */
void attempt_note_new_op_node(struct attempt *t);
/* Notes that the conductor restarts op-node because its attempt has failed. That earns another attempt, but not before
 * the voters that have had none. */
void attempt_note_own_restart(struct attempt *t);
/* Notes that an operator may have repaired this node in a way that no health check shows. No backoff applies. */
void attempt_note_operator_repair(struct attempt *t);
/* Notes that consensus has discarded blocks or adopted a head, which may have removed the cause of a stall. */
void attempt_note_head_replaced(struct attempt *t);
/* Notes that users have got a timely block. The repairs so far precede any outage, and do not delay the next one. */
void attempt_note_timely_block(struct attempt *t);
/* Notes that an attempt has helped. `keeps_repair` preserves an attempt that a repair has earned this node. */
void attempt_note_helped(struct attempt *t, bool keeps_repair);

#endif
