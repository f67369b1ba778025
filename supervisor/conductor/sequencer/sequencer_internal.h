/* What the files of this folder call in each other. */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_INTERNAL_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_SEQUENCER_INTERNAL_H

#include "supervisor/conductor/sequencer/sequencer.h"

/* How a step of the work ended. */
struct step_result {
    int rc;
    const char *text;
    bool keeps_backoff;                 /* the pause before the next try does not grow */
    const struct msg_node_result *node; /* op-node's answer; NULL: none */
    struct msg_node_cmd start;          /* after an export: the command for op-node … */
    int start_fd;                       /* … and the payloads that op-node may lack; -1: none */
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
/* Begins `operation`. The event is one of EVENT_WANT_*. */
void operation_begin(struct sequencer *q, enum sequencer_event event, const struct operation *operation);
/* Passes an event to the state table and carries out the action. Nothing else changes the step. */
void operation_handle(struct sequencer *q, enum sequencer_event event, const struct step_result *r);
/* Sends the request of the current step. */
void operation_request(struct sequencer *q, enum proc_role to, enum msg_type type, const void *body, int fd,
                       uint64_t deadline_ns);
/* The step that awaits the answer to this request, or STEP_NONE. */
enum sequencer_step operation_step_awaiting(const struct sequencer *q, uint64_t request_id);
/* node: op-node's answer, or NULL. */
void operation_report(struct sequencer *q, enum outcome_kind kind, const struct msg_node_result *node);
void operation_report_failure(struct sequencer *q, enum outcome_kind kind, const struct step_result *r);
/* The next attempt is logged even if it repeats an earlier one. */
void operation_reset_logs(struct sequencer *q);
void operation_log_begin(struct sequencer *q, const char *what);
void operation_log_failure(struct sequencer *q, const char *what, const char *err);

/* ---- missing_blocks.c ---- */
/* Whether op-node's head, whatever its number, is not one to build on. */
bool missing_blocks_head_is_unusable(const struct sequencer *q);
/* For msg_export.above_number, if op-node is to reach `target`. failures: of earlier tries. */
uint64_t missing_blocks_above(const struct sequencer *q, uint64_t target, unsigned failures);
/* A command to healthd, with all that it must know about the client. */
struct msg_node_cmd sequencer_make_command(const struct sequencer *q, enum node_verb verb, uint64_t timeout_ms);

/* ---- start_sequencer.c ---- */
void start_request_export(struct sequencer *q);
void start_request_own_head(struct sequencer *q);
void start_on_export_result(struct sequencer *q, const struct chan_msg *msg);
void start_on_result(struct sequencer *q, const struct step_result *r);
void start_fail(struct sequencer *q, const struct step_result *r);

/* ---- stop_and_transfer.c ---- */
void last_block_step_request(struct sequencer *q);
/* This node's sequencer goes on, so its flashblocks count again. */
void sequencer_open_relay(struct sequencer *q);
void stop_step_request(struct sequencer *q);
void stop_step_on_result(struct sequencer *q, const struct step_result *r);
void stop_step_fail(struct sequencer *q, const struct step_result *r);
void transfer_step_request(struct sequencer *q);
void transfer_step_fail(struct sequencer *q, const struct step_result *r);
/* Ends the wait for the last block if none is coming. Returns whether it has. */
bool last_block_step_check_deadline(struct sequencer *q);
void successor_step_poll(struct sequencer *q);

/* ---- commit_permit.c ---- */
/* Updates the permit, and tells consensus. `why` is logged when the permit is suspended. */
void permit_on_event(struct sequencer *q, enum permit_event event, const char *why);
/* Suspends the permit because consensus refused a payload. */
void permit_on_rejection(struct sequencer *q, const struct msg_head_event *m);
/* Grants the permit because a check that began at checked_ns found op-node on the consensus head. Does nothing if
 * consensus refused a payload after that. */
void permit_grant(struct sequencer *q, uint64_t checked_ns);

/* ---- reset_derivation.c ---- */
void reset_derivation_on_time(struct sequencer *q);
void sequencer_on_rewind(struct sequencer *q);

/* ---- replay.c ---- */
void replay_watch_gossip(struct sequencer *q);
void replay_on_time(struct sequencer *q);
/* Takes the blocks that replay_on_time has requested. */
void replay_on_export_result(struct sequencer *q, const struct chan_msg *msg);
/* op-node's answer to these blocks. */
void replay_on_result(struct sequencer *q, const struct msg_node_result *res);
/* Consensus has given blocks up: an export that is under way may have them. */
void replay_cancel(struct sequencer *q);
/* Whether op-node has got the next block of consensus, and has not imported it. An op-node that hangs rejects nothing,
 * so it must have read a new L1 block since. */
bool replay_is_rejected(const struct sequencer *q);

#endif
