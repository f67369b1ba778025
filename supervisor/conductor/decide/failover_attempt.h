/* This node's attempt in the current round (failover_round.h), and the visible repairs that earn it another one. Each
 * node assesses only itself, and sends the result in its status report. The functions change only struct attempt.
 *
 * A node whose attempt has failed ranks below the voters that have not tried yet (rank_candidates.h). The result is
 * forgotten when the round ends, or when the node is visibly repaired. The other members limit how many attempts its
 * repairs earn (cluster_list_spent_voters()). */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_FAILOVER_ATTEMPT_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_FAILOVER_ATTEMPT_H

#include "supervisor/conductor/decide/assessment.h"

struct attempt {
    uint64_t round;             /* The number of the round in which `result` was recorded. */
    enum attempt_result result; /* Read this with attempt_result_of(), because it expires with its round. */
    uint64_t term;              /* The Raft term of its last turn as leader, or 0 if an attempt has helped since. */
    uint64_t pace_ms;           /* With ATTEMPT_SLOW, the average time between this node's blocks. */
    enum eligibility health;    /* The eligibility that this node's health allowed when it last led. */
    uint64_t start_number;      /* The block on which its sequencer had to start when it last led. */
    uint64_t elected_term;      /* The term in which Raft has this node as its leader, or 0. */
    bool has_seen_leader;       /* Any node has led since this conductor started. */
    bool has_pending_repair;    /* A repair was seen, and counts as soon as this node does not lead. */

    /* The last attempt that published nothing, and until when it counts against this node. Only
     * conductorctl transfer --if-healthy acts on it. */
    struct {
        uint64_t term, until_ns;
    } suspicion;
    bool has_published_nothing; /* The field of that name in the status report. */
};

/* Returns how this node's attempt in the current round has failed, or ATTEMPT_NONE. */
enum attempt_result attempt_result_of(const struct attempt *t, const struct facts *f);
/* Returns whether this node's last attempt in this outage, in whichever round, was rejected, with no repair since. */
static inline bool attempt_was_last_rejected(const struct attempt *t)
{
    return t->result == ATTEMPT_REJECTED;
}

/* Records the result of a leader's attempt, and applies a repair. Call this after each assess(). */
void attempt_update(struct attempt *t, const struct facts *f, const struct assessment *a);
/* Records a failed attempt if this node was elected during an outage, but could not commit its first entry. The
 * supervisor is never told that it leads then, and the others would otherwise keep choosing it as untried. */
void attempt_watch_elections(struct attempt *t, const struct facts *f, bool is_outage);
/* Notes that this node lost leadership. Even without a `result`, it has had its turn. */
void attempt_note_abandoned(struct attempt *t, const struct facts *f, enum attempt_result result);
/* Notes that op-node has restarted, or that a failing health check passes again. */
void attempt_note_repair(struct attempt *t);
/* Notes that op-node has restarted, or may have. That is a repair, which may also have replaced the sequencer key. */
void attempt_note_new_op_node(struct attempt *t);
/* Notes that an operator may have repaired this node in a way that no health check shows. */
void attempt_note_operator_repair(struct attempt *t);
/* Notes that consensus has discarded blocks or adopted a head, which may have removed the cause of a stall. */
void attempt_note_head_replaced(struct attempt *t);
/* Notes that an attempt has helped. */
void attempt_note_helped(struct attempt *t);

#endif
