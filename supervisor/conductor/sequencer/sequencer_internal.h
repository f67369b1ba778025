/* The functions that the files of this folder share, grouped by the file that defines them. */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_INTERNAL_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_INTERNAL_H

#include "supervisor/conductor/sequencer/sequencer.h"

/* The result with which a step of an operation ended. */
struct step_result {
    int rc;
    const char *text;
    bool keeps_backoff;                 /* This failure does not lengthen the backoff before the next start. */
    const struct msg_node_result *node; /* op-node's answer, or NULL if there is none. */
    struct msg_node_cmd start;          /* After an export: the command that healthd is to run next. */
    int start_fd; /* After an export: the file with the exported payloads, or -1 if there is none. */
};

static inline int sequencer_send(struct sequencer *q, enum proc_role to, enum msg_type type, uint64_t request_id,
                                 const void *body, int fd)
{
    return q->io.send(q->io.ctx, to, type, request_id, body, fd);
}

static inline bool sequencer_leads(const struct sequencer *q)
{
    return cluster_is_led_here(&q->facts->cluster);
}

static inline uint64_t sequencer_after(const struct sequencer *q, uint64_t ms)
{
    return q->facts->now_ns + ms * MS_NS;
}

/* ---- sequencer_steps.c ---- */
/* Begins `operation`. `event` must be one of the EVENT_WANT_* events. */
void operation_begin(struct sequencer *q, enum sequencer_event event, const struct operation *operation);
/* Passes an event to the state table, and executes the resulting action. No other function changes q->step. */
void operation_handle(struct sequencer *q, enum sequencer_event event, const struct step_result *r);
/* Sends the current step's request, which the worker must answer by `deadline_ns`. If sending fails, the step fails
 * before this returns. */
void operation_request(struct sequencer *q, enum proc_role to, enum msg_type type, const void *body, int fd,
                       uint64_t deadline_ns);
/* Returns the current step if it awaits the answer to `request_id`, or else STEP_NONE. */
enum sequencer_step operation_step_awaiting(const struct sequencer *q, uint64_t request_id);
/* Reports a successful outcome through q->io. `node` is op-node's answer, or NULL. */
void operation_report(struct sequencer *q, enum outcome_kind kind, const struct msg_node_result *node);
void operation_report_failure(struct sequencer *q, enum outcome_kind kind, const struct step_result *r);
/* Ends the suppression of repeated log lines, so that the next attempt and the next failure are logged. */
void operation_reset_logs(struct sequencer *q);
void operation_log_begin(struct sequencer *q, const char *what);
void operation_log_failure(struct sequencer *q, const char *what, const char *err);

/* ---- missing_blocks.c ---- */
/* Returns whether op-node needs a replay regardless of its head's height. That is so if op-node has no head, if its
 * execution client lacks that head, or if op-node must be rewound by replaying an older block. */
bool missing_blocks_head_is_unusable(const struct sequencer *q);
/* Returns the block number above which payloads must be exported and replayed so that op-node can reach block `target`.
 * `failures` is the number of earlier replays that have failed. */
uint64_t missing_blocks_above(const struct sequencer *q, uint64_t target, unsigned failures);
/* Returns a command for healthd, filled in with the client's kind and state. Except for a stop, the timeout is extended
 * for a client with slow status calls. */
struct msg_node_cmd sequencer_make_command(const struct sequencer *q, enum node_verb verb, uint64_t timeout_ms);

/* ---- start_sequencer.c ---- */
void start_request_export(struct sequencer *q);
void start_request_own_head(struct sequencer *q);
void start_on_export_result(struct sequencer *q, const struct chan_msg *msg);
void start_on_result(struct sequencer *q, const struct step_result *r);
void start_fail(struct sequencer *q, const struct step_result *r);

/* ---- stop_and_transfer.c ---- */
void last_block_step_request(struct sequencer *q);
/* Lets the relay forward flashblocks again, if a leadership transfer had stopped that after this leader's last block.
 * Call this when this node's sequencer continues after all. */
void sequencer_open_relay(struct sequencer *q);
void stop_step_request(struct sequencer *q);
void stop_step_on_result(struct sequencer *q, const struct step_result *r);
void stop_step_fail(struct sequencer *q, const struct step_result *r);
void transfer_step_request(struct sequencer *q);
void transfer_step_fail(struct sequencer *q, const struct step_result *r);
/* A planned leadership transfer first waits for the sequencer to commit one last block. This ends that wait if the
 * block is overdue, and returns whether it did so. */
bool last_block_step_check_deadline(struct sequencer *q);
void successor_step_poll(struct sequencer *q);

/* ---- commit_permit.c ---- */
/* Applies an event to the commit permit, and notifies consensus if a held permit is lost. `why` is logged if the permit
 * is suspended. */
void permit_on_event(struct sequencer *q, enum permit_event event, const char *why);
/* Suspends the commit permit because consensus rejected a commit, and notes the lowest block to replay. */
void permit_on_rejection(struct sequencer *q, const struct msg_head_event *m);
/* Grants the commit permit because a check that began at `checked_ns` found op-node on the consensus head. Does nothing
 * if consensus has rejected a commit since that time. */
void permit_grant(struct sequencer *q, uint64_t checked_ns);

/* ---- recover_mode.c ---- */
bool recover_mode_is_missing(const struct sequencer *q);
/* Sends the command of STEP_START, and makes it turn recover mode on if that is needed. */
void recover_mode_send_start(struct sequencer *q, struct msg_node_cmd cmd, int fd);
/* Turns the mode off when it is no longer needed, or on for a sequencer that this conductor does not restart. */
void recover_mode_on_time(struct sequencer *q);
void recover_mode_on_result(struct sequencer *q, uint64_t request_id, const struct msg_node_result *result);
/* Call this when the sequencer has stopped, or op-node may have restarted. */
void recover_mode_on_sequencer_end(struct sequencer *q);

/* ---- reset_derivation.c ---- */
/* Resets op-node's derivation pipeline if q->plan requires that and the backoff after the previous reset has ended. */
void reset_derivation_on_time(struct sequencer *q);

/* ---- replay.c ---- */
void replay_watch_gossip(struct sequencer *q);
void replay_on_time(struct sequencer *q);
/* Handles the export that replay_on_time() requested, by passing the payloads to healthd. */
void replay_on_export_result(struct sequencer *q, const struct chan_msg *msg);
/* Handles healthd's result of posting the replayed blocks to op-node. */
void replay_on_result(struct sequencer *q, const struct msg_node_result *res);
/* Abandons the replay in progress. Call this when consensus has discarded blocks, because the export may contain
 * them. */
void replay_cancel(struct sequencer *q);
/* Returns whether op-node rejects the next committed block: the block was replayed, and op-node has not imported it
 * within LIMIT_IMPORT_MS. To rule out a hang, this also requires that op-node's derivation has reached a new L1 block
 * since the replay. */
bool replay_is_rejected(const struct sequencer *q);

#endif
