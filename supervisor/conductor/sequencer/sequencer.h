/* Executes the decisions of decide/: starts and stops op-node's sequencer, transfers leadership, replays blocks and
 * resets op-node. This folder only reads the facts. It sends all commands and reports all outcomes through struct
 * sequencer_io.
 *
 * At most one operation (a start, a stop or a transfer) is in progress at a time. sequencer_states.h describes its
 * steps. */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_H

#include "shared/base/log_repeat.h"
#include "shared/ipc/chan.h"
#include "supervisor/conductor/decide/failover.h"
#include "supervisor/conductor/decide/plan.h"
#include "supervisor/conductor/observe/gossip.h"
#include "supervisor/conductor/sequencer/commit_permit.h"
#include "supervisor/conductor/sequencer/recover_mode.h"
#include "supervisor/conductor/sequencer/sequencer_states.h"

struct leadership_transfer {
    bool has_target; /* If this is false, the sequencer is only stopped, and leadership is not transferred. */
    enum transfer_kind kind;
    bool has_stepped_down;
    struct msg_transfer target;
    uint32_t admin_verb; /* The operator's request to answer at the end (enum admin_verb), or 0 for none. */
    uint64_t admin_request_id;
};

struct operation {
    /* The kind of a start: NODE_CMD_TAKEOVER for a normal one, NODE_CMD_ACCEPT_RUNNING if the sequencer is already
     * running, or NODE_CMD_START_ON_OWN_HEAD for a start on op-node's own head. */
    enum node_verb verb;
    bool is_partial;     /* op-node lacks more blocks than one export holds, so this start only replays blocks. */
    uint64_t request_id; /* The ID of the request whose answer the current step awaits. */
    uint64_t deadline_ns;
    uint64_t begun_ns; /* When the operation began. A planned transfer resets this when its last block is committed. */
    struct block_id l1_head;         /* For NODE_CMD_START_ON_OWN_HEAD: op-node's L1 head when the command was sent. */
    enum sequencer_step interrupted; /* The unanswered step that this transfer has interrupted, or STEP_NONE. */
    struct leadership_transfer transfer;
};

enum outcome_kind {
    OUTCOME_UNKNOWN_RESULT, /* A start was abandoned without an answer, so the sequencer may be running. */
    OUTCOME_START,          /* Starting the sequencer, or accepting a running one, has succeeded or failed. */
    OUTCOME_OWN_HEAD,       /* The sequencer was started on op-node's own head. */
    OUTCOME_REPLAYED,       /* A start has replayed part of the blocks that op-node lacks. */
    OUTCOME_STOP,
    OUTCOME_TRANSFER,
    OUTCOME_SUCCESSOR, /* The wait for another node to sequence has ended. */
    OUTCOME_END,       /* The operation is over, because it has succeeded or its leadership transfer has failed. */
    OUTCOME_DROPPED,   /* The operation was cancelled, or a newer request has taken over its transfer. */
};

struct outcome {
    enum outcome_kind kind;
    bool has_failed;
    int rc;           /* An error code. It is 0 for a failure that op-node reported, which `node` describes. */
    const char *text; /* The reason for a failure, or "". */
    const struct msg_node_result *node; /* op-node's answer, or NULL if there is none. */
    const struct operation *operation;
};

struct sequencer_io {
    void *ctx;
    int (*send)(void *ctx, enum proc_role to, enum msg_type type, uint64_t request_id, const void *body, int fd);
    void (*report)(void *ctx, const struct outcome *outcome);
};

struct retry {
    unsigned failures;   /* The number of consecutive failures. */
    unsigned rejections; /* The number of consecutive attempts that op-node answered with an error. */
    uint64_t not_before_ns;
};

/* The state of the replays that deliver the committed blocks which gossip has missed (replay.c). The replay that is
 * part of a sequencer start does not use it. */
struct replay {
    struct block_id awaited; /* The acknowledged block that op-node should receive next. */
    uint64_t awaited_ns;     /* When the wait for `awaited` began. */
    bool awaits_large;       /* The blocks up to `awaited`, or those after it, may be too large for op-node's RPC. */
    struct block_id applied; /* The newest acknowledged block whose log entry this node is known to have applied. */
    uint64_t target;         /* The number of the last block in the newest replay. */
    enum replay_kind kind;   /* What the newest replay shows about gossip, unless its blocks are too old. */
    uint64_t request_id;     /* The ID of the newest export request, and of the healthd command that follows it. */
    uint64_t not_before_ns;
    unsigned failures;    /* The number of consecutive failed replays. */
    uint64_t posted_from; /* The block number of op-node's head before the newest replay. */
    /* op-node's head when later blocks were replayed to it. It is cleared when that head changes, or when a replay's
     * result does not suggest that op-node rejects the blocks. */
    struct block_id posted_above;
    uint64_t posted_ns; /* When the blocks above posted_above were first replayed. */
    uint64_t posted_l1; /* The L1 block that op-node's derivation had reached at posted_ns. */
};

struct sequencer {
    const struct facts *facts;
    struct sequencer_io io;
    uint64_t request_count; /* The last request ID used. Each request that expects an answer has its own nonzero ID. */
    enum sequencer_step step;
    struct operation operation;
    struct retry start, stop;
    /* The starts since the last committed block. They back off like failed ones, because a sequencer whose blocks
     * consensus rejects is stopped at once. Only the first start of a term never waits. */
    struct retry restart;
    uint64_t started_ns;
    bool has_ever_started;
    bool is_ahead;         /* The last start failed because op-node was above the consensus head. */
    bool is_closing_relay; /* Consensus has been asked to close the flashblocks relay after the current block. */
    struct permit permit;
    struct recover_mode recover_mode;
    struct plan plan;
    struct replay replay;
    struct gossip gossip;
    uint64_t replayed_total;
    uint64_t reset_from_l1;   /* op-node is not reset again until its L1 head has reached this block number. */
    uint64_t reset_from_l1_s; /* op-node is not reset again until its L1 head has reached this timestamp. */
    unsigned resets;          /* The number of consecutive resets of op-node, at most RESET_DOUBLINGS_MAX. */
    /* These suppress repeated log lines about the beginning and the failure of attempts. A success or a change of
     * leadership ends the suppression. */
    struct log_repeat begin_log, failure_log;
};

struct sequencer_summary sequencer_summarize(const struct sequencer *q);
/* Returns whether this leader is stopping its sequencer. A stopping op-node calls the RPC method conductor_leader,
 * which must then answer false. Otherwise op-node would not stop until it had committed another block. */
bool sequencer_is_stopping_as_leader(const struct sequencer *q);
/* Returns whether an operator or a shutdown has requested the current transfer. */
static inline bool sequencer_transfer_is_requested(const struct sequencer *q)
{
    return q->operation.transfer.admin_verb != 0 || q->facts->controls.is_shutting_down;
}

/* Returns when sequencer_on_time() is next due, or UINT64_MAX if no operation is in progress. */
uint64_t sequencer_wake_ns(const struct sequencer *q);

/* ---- commands ---- */

/* Replays blocks, resets op-node, and ends a planned transfer's wait for the last block, as q->plan requires. Returns
 * whether the operation has moved to another step. */
bool sequencer_follow_plan(struct sequencer *q);
/* Begins to start the sequencer, or to verify and accept one that is already running. struct operation lists the values
 * of `verb`. */
void sequencer_start(struct sequencer *q, enum node_verb verb);
void sequencer_stop(struct sequencer *q);
/* Grants the commit permit on the basis of the last health check. Returns whether op-node now holds the permit. */
bool sequencer_grant_permit(struct sequencer *q);
/* Begins to stop the sequencer and transfer leadership, cancelling any start or stop in progress. If a transfer is
 * already in progress, it continues, and its result answers the new request instead of the earlier one. The operation
 * may end, and report OUTCOME_END, before this function returns. */
void sequencer_transfer(struct sequencer *q, const struct leadership_transfer *transfer);
/* Changes the target of a leadership transfer that is waiting for the sequencer's last block, unless an operator chose
 * the target. */
void sequencer_set_target(struct sequencer *q, const struct msg_transfer *target);
/* Resets op-node's derivation pipeline, without waiting for the result. */
void sequencer_reset_node(struct sequencer *q);
/* Requests an immediate full health check from healthd. */
void sequencer_request_check(struct sequencer *q);

/* ---- notifications ---- */

/* Passes an event, such as a cancellation or a worker's exit, to the state machine of sequencer_states.h. A worker's
 * answer to a request must go to one of the more specific functions below instead. */
void sequencer_on_event(struct sequencer *q, enum sequencer_event event);
/* Ends the current step of the operation if its deadline has passed, and notes whether op-node has received blocks by
 * gossip. */
void sequencer_on_time(struct sequencer *q);
void sequencer_on_leadership(struct sequencer *q, bool is_won);
void sequencer_on_resume(struct sequencer *q);
/* Updates the commit permit after the facts about op-node have changed. `changes` is all zero unless a health report
 * caused the change. */
void sequencer_on_node(struct sequencer *q, const struct op_node_changes *changes);
/* Notes that the managed op-node was spawned (`is_up`) or has exited. */
void sequencer_on_process(struct sequencer *q, bool is_up);
void sequencer_on_head_event(struct sequencer *q, const struct msg_head_event *m);
void sequencer_on_export_result(struct sequencer *q, const struct chan_msg *msg);
void sequencer_on_last_block(struct sequencer *q, const struct msg_last_block *m);
void sequencer_on_transfer_result(struct sequencer *q, const struct chan_msg *msg);
/* Returns whether the current step is waiting for the answer to `request_id`. */
bool sequencer_awaits(const struct sequencer *q, uint64_t request_id);
void sequencer_on_node_result(struct sequencer *q, uint64_t request_id, const struct msg_node_result *result);
/* Extends the current step's deadline by the time for which the supervisor was suspended. */
void sequencer_on_suspension(struct sequencer *q, uint64_t passed_ns);

#endif
