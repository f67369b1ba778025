/* Acts on op-node: starts and stops its sequencer, hands leadership over, and gives it blocks. It reads the facts, and
 * is told what to begin. What comes of it goes out through its port. */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_H

#include "shared/base/log_repeat.h"
#include "shared/ipc/chan.h"
#include "supervisor/conductor/decide/failover.h"
#include "supervisor/conductor/decide/plan.h"
#include "supervisor/conductor/observe/gossip.h"
#include "supervisor/conductor/sequencer/commit_permit.h"
#include "supervisor/conductor/sequencer/sequencer_states.h"

struct leadership_transfer {
    bool has_target; /* false: only stop the sequencer */
    enum transfer_kind kind;
    bool has_stepped_down;
    struct msg_transfer target;
    uint32_t admin_verb; /* the operator request to answer at the end (enum admin_verb); 0: none */
    uint64_t admin_request_id;
};

struct operation {
    /* Of a start: NODE_CMD_TAKEOVER, NODE_CMD_ADOPT if the sequencer already runs, or NODE_CMD_RESTART
     * (RECOVER_BY_OWN_HEAD_START).
     */
    enum node_verb verb;
    bool is_partial;     /* op-node lacks more blocks than one command brings, so nothing is started yet */
    uint64_t request_id; /* of the command whose answer is awaited */
    uint64_t deadline_ns;
    uint64_t begun_ns;       /* of a planned handover: when the block had ended */
    struct block_id l1_head; /* op-node's, when a start began */
    struct leadership_transfer transfer;
};

enum outcome_kind {
    OUTCOME_UNKNOWN_RESULT, /* see struct sequencer_transition */
    OUTCOME_START,          /* or an adoption */
    OUTCOME_OWN_HEAD,
    OUTCOME_REPLAYED, /* see is_partial */
    OUTCOME_STOP,
    OUTCOME_TRANSFER,
    OUTCOME_SUCCESSOR,
    OUTCOME_END,     /* of the whole work */
    OUTCOME_DROPPED, /* the operator's request of this work gets no result */
};

struct outcome {
    enum outcome_kind kind;
    bool has_failed;
    int rc;                             /* may be 0 although it has failed: then op-node has answered */
    const char *text;                   /* why it failed, or "" */
    const struct msg_node_result *node; /* op-node's answer; NULL: none */
    const struct operation *operation;
};

struct sequencer_io {
    void *ctx;
    int (*send)(void *ctx, enum proc_role to, enum msg_type type, uint64_t request_id, const void *body, int fd);
    void (*report)(void *ctx, const struct outcome *outcome);
};

struct retry {
    unsigned failures;   /* in a row */
    unsigned rejections; /* likewise: op-node has answered with an error */
    uint64_t not_before_ns;
};

/* See replay.c. */
struct replay {
    struct block_id awaited; /* an acknowledged block that op-node must reach next … */
    uint64_t awaited_ns;     /* … and since when */
    struct block_id applied; /* the newest acknowledged block that this node is known to have applied */
    uint64_t target;         /* the last block of the newest command */
    bool is_backlog;         /* op-node lacked more than EXPORT_BLOCKS_MAX blocks */
    uint64_t request_id;     /* of the newest export, and of the command that follows it */
    uint64_t not_before_ns;
    unsigned failures;            /* in a row */
    uint64_t posted_from;         /* the number of op-node's head before the newest command */
    struct block_id posted_above; /* op-node's head when it got the blocks above it … */
    uint64_t posted_ns;           /* … when it first did … */
    uint64_t posted_l1;           /* … and how far it had read L1 then */
};

struct sequencer {
    const struct facts *facts;
    struct sequencer_io io;
    uint64_t request_count; /* each request that is answered has its own ID, which is never 0 */
    enum sequencer_step step;
    struct operation operation;
    struct retry start, stop;
    bool has_ever_started;
    bool is_ahead;         /* the last start failed because op-node was above the consensus head */
    bool is_closing_relay; /* consensus has been asked to */
    struct permit permit;
    struct plan plan;
    struct replay replay;
    struct gossip gossip;
    uint64_t replayed_total;
    uint64_t reset_from_l1;                   /* op-node is not asked to reset again below this L1 head */
    uint64_t reset_from_l1_s;                 /* or before this L1 timestamp */
    unsigned resets;                          /* that have not helped */
    struct log_repeat begin_log, failure_log; /* since the last success or change of leadership */
};

struct sequencer_summary sequencer_summarize(const struct sequencer *q);
/* Whether op-node must hear that this node does not lead. Else it does not stop before it has committed a block. */
bool sequencer_is_stopping_as_leader(const struct sequencer *q);
/* Whether the current transfer is for an operator's request or a shutdown. */
static inline bool sequencer_transfer_is_requested(const struct sequencer *q)
{
    return q->operation.transfer.admin_verb != 0 || q->facts->controls.is_shutting_down;
}

/* When sequencer_on_time is due; UINT64_MAX: no work is under way. */
uint64_t sequencer_wake_ns(const struct sequencer *q);

/* ---- what to begin ---- */

/* Replays blocks, resets op-node and stops waiting for the last block, as q->plan says. Returns whether the step of the
 * work has changed. */
bool sequencer_follow_plan(struct sequencer *q);
/* verb: see struct operation. */
void sequencer_start(struct sequencer *q, enum node_verb verb);
void sequencer_stop(struct sequencer *q);
/* Returns whether op-node has the permit now. */
bool sequencer_grant_permit(struct sequencer *q);
/* Replaces other work, or joins a handover that is under way. The end may come before this returns. */
void sequencer_transfer(struct sequencer *q, const struct leadership_transfer *transfer);
/* While a handover waits for the end of the block, its target may change. */
void sequencer_set_target(struct sequencer *q, const struct msg_transfer *target);
/* Resets the derivation pipeline of op-node, without waiting for the result. */
void sequencer_reset_node(struct sequencer *q);
/* Asks healthd for a full check now. */
void sequencer_request_check(struct sequencer *q);

/* ---- what has happened ---- */

/* For events that have no result. */
void sequencer_on_event(struct sequencer *q, enum sequencer_event event);
/* Ends steps whose deadline has passed. */
void sequencer_on_time(struct sequencer *q);
void sequencer_on_leadership(struct sequencer *q, bool is_won);
void sequencer_on_resume(struct sequencer *q);
/* The facts about op-node have changed. news: all zero if they have not come from a health check. */
void sequencer_on_node(struct sequencer *q, const struct op_node_changes *changes);
/* The managed op-node was spawned or has exited. */
void sequencer_on_process(struct sequencer *q, bool is_up);
void sequencer_on_head_event(struct sequencer *q, const struct msg_head_event *m);
void sequencer_on_export_result(struct sequencer *q, const struct chan_msg *msg);
void sequencer_on_last_block(struct sequencer *q, const struct msg_last_block *m);
void sequencer_on_transfer_result(struct sequencer *q, const struct chan_msg *msg);
/* Whether the current step awaits the answer to that request. */
bool sequencer_awaits(const struct sequencer *q, uint64_t request_id);
void sequencer_on_node_result(struct sequencer *q, uint64_t request_id, const struct msg_node_result *result);
/* This process stood still for so long. */
void sequencer_on_suspension(struct sequencer *q, uint64_t passed_ns);

#endif
