/* The conductor's state, and the functions that the files of this folder share. Data flows one way through the
 * subfolders, and each subfolder changes only its own state:
 *
 *   1. observe/    stores each input (a worker's message, a process exit, the time) in struct facts.
 *   2. fence/      detects a second cluster or sequencer of the same chain.
 *   3. decide/     derives the next action, or the reason to wait, without any effects.
 *   4. sequencer/  executes the action by sending commands to healthd and consensus.
 *
 * The answer to a command arrives as a later input. incident/ only explains stalls and elections to operators.
 * batcher/ reads the same facts to run and watch op-batcher, and nothing else reads its state. */
#ifndef OC_SUPERVISOR_CONDUCTOR_CONDUCTOR_INTERNAL_H
#define OC_SUPERVISOR_CONDUCTOR_CONDUCTOR_INTERNAL_H

#include "supervisor/conductor/batcher/assignment.h"
#include "supervisor/conductor/batcher/holder.h"
#include "supervisor/conductor/batcher/safe_stall.h"
#include "supervisor/conductor/batcher/unmanaged.h"
#include "supervisor/conductor/conductor.h"
#include "supervisor/conductor/decide/decide.h"
#include "supervisor/conductor/decide/failover_attempt.h"
#include "supervisor/conductor/decide/failover_round.h"
#include "supervisor/conductor/decide/restart_policy.h"
#include "supervisor/conductor/decide/tenure.h"
#include "supervisor/conductor/health_log.h"
#include "supervisor/conductor/incident/gossip_holes.h"
#include "supervisor/conductor/observe/member_contact.h"
#include "supervisor/conductor/observe/miner_answers.h"
#include "supervisor/conductor/quorum_log.h"
#include "supervisor/conductor/record_events.h"
#include "supervisor/conductor/record_holes.h"
#include "supervisor/conductor/record_incidents.h"
#include "supervisor/conductor/record_milestones.h"
#include "supervisor/conductor/record_requests.h"
#include "supervisor/conductor/sequencer/sequencer.h"

#define PENDING_RESUMES_MAX 8

/* Operators' resume requests that are waiting for the split-brain fence to allow or refuse them
 * (fence_answer_resume()). */
struct pending_resumes {
    uint64_t ids[PENDING_RESUMES_MAX];
    unsigned count;
    uint64_t asked_ns; /* When the oldest of these requests arrived. */
};

#define EXIT_WAITERS_MAX 64

/* rpcd's MSG_KILL_NODE requests, which are answered once the managed op-node has exited. */
struct exit_waiters {
    bool has_process; /* The managed op-node is running. */
    unsigned count;
    uint64_t ids[EXIT_WAITERS_MAX];
};

/* What publish_state.c last published, so that it can detect changes. */
struct published {
    struct page_supervisor page;            /* The supervisor's shared memory page. */
    struct msg_status_report status_report; /* The status report for the other members. */
    uint64_t status_report_due_ns;
};

struct batcher_watch {
    struct assignment_state assignment;
    struct holder holder;
    struct unmanaged_watch unmanaged;
    struct safe_stall safe_stall;
    struct msg_batcher_duties duties; /* What healthd was last told. */
    struct batcher_account account;
    enum batcher_refusal refusal;
    uint64_t refused_ns;
    uint64_t safe_number, posted_s; /* The highest safe block, and when it became so. */
    bool was_forced;                /* The last value of page_consensus.is_forced. */
};

struct conductor {
    struct conductor_io io;
    struct facts facts;
    struct contacts contacts;
    struct fence fence;
    struct tenure tenure;
    struct attempt attempt;
    struct round round;
    struct assessment assessment; /* The result of the last conductor_reassess(). */
    struct wait wait;             /* Why the last decision was to do nothing, and when the next decision is due. */
    struct sequencer sequencer;

    struct pending_resumes pending_resumes;
    struct exit_waiters exit_waiters;
    struct last_restart last_restart;
    uint64_t restart_from_round; /* The first round in which op-node may be restarted for discarded blocks again. */
    struct hang_restarts hang_restarts;
    /* The newest MSG_EVIDENCE_QUERY from consensus, which is repeated to a restarted healthd. */
    struct msg_evidence_query evidence_query;
    struct page_supervisor status; /* The working copy of the supervisor's page, which also holds its counters. */
    struct published published;
    struct event_history events;
    struct milestones milestones;
    struct requests requests;
    struct holes holes;
    struct incidents incidents;
    struct health_log health_log;
    struct quorum_log quorum_log;
    struct miner_answers miner_answers;
    struct batcher_watch batcher;
    uint64_t created_ns, proxy_poll_ns; /* The second is when a load balancer last polled this node, or 0. */
};

static inline int conductor_send(struct conductor *c, enum proc_role to, enum msg_type type, uint64_t request_id,
                                 const void *body, int fd)
{
    return c->io.send(c->io.ctx, to, type, request_id, body, fd);
}

static inline struct situation conductor_situation(const struct conductor *c)
{
    return (struct situation){&c->facts,   &c->fence, &c->tenure,
                              &c->attempt, &c->round, sequencer_summarize(&c->sequencer)};
}

/* ---- worker_updates.c ---- */
void conductor_apply_leadership(struct conductor *c, struct leadership_change change);
void conductor_on_health(struct conductor *c, const struct msg_health *h);
void conductor_on_follower_commit(struct conductor *c);
void conductor_on_node_result(struct conductor *c, const struct chan_msg *msg);
void conductor_observe_sequencer(struct conductor *c, enum sequencer_observation observation);

/* ---- sequencer_outcomes.c ---- */

/* The `report` callback of struct sequencer_io. It records events and metrics, and answers operators' requests. */
void conductor_on_outcome(void *ctx, const struct outcome *o);

/* ---- execute_decisions.c ---- */
/* Recomputes c->assessment (this node's conditions and readiness) and c->sequencer.plan from the current facts. Returns
 * the situation from which both were computed. */
struct situation conductor_reassess(struct conductor *c);
/* Makes and executes decisions until the decision is to wait. */
void conductor_execute_decisions(struct conductor *c);
/* Stops the sequencer. If this node leads and another voter may be able to sequence, this also transfers leadership to
 * the best such voter. `admin_verb` and `admin_request_id` name the operator's request to answer afterwards, or are
 * 0. */
void conductor_stop_and_transfer(struct conductor *c, uint32_t admin_verb, uint64_t admin_request_id);
/* Returns a transfer message addressed to `target`. For NULL the message is all zero, which lets consensus choose. */
struct msg_transfer conductor_make_transfer(const struct page_server *target);

/* ---- restart_op_node.c ---- */
void restart_node_on_time(struct conductor *c);
/* Handles MSG_KILL_NODE. rpcd withholds a commit's error from op-node until this request is answered, so that a client
 * which would gossip the uncommitted block can be killed first. */
void restart_node_on_failed_commit(struct conductor *c, uint64_t request_id);
void restart_node_on_process(struct conductor *c, bool is_up);

/* ---- manage_batcher.c ---- */
void batcher_on_time(struct conductor *c);
/* Handles MSG_BATCHER_CALLS, MSG_BATCHER_REFUSED and MSG_BATCHER_ACCOUNT. */
void batcher_on_message(struct conductor *c, const struct chan_msg *msg);
int batcher_on_request(struct conductor *c, const struct msg_admin *request, char ret_text[TEXT_SIZE]);
struct batcher_report batcher_make_report(const struct conductor *c);

/* ---- record_recover_mode.c ---- */
void record_recover_mode(struct conductor *c);

/* ---- publish_state.c ---- */
/* Publishes the supervisor's shared memory page if its contents have changed. */
void conductor_publish_page(struct conductor *c);
/* Sends this node's status report to consensus if the report has changed, and at least every
 * LIMIT_REPORT_INTERVAL_MS. */
void conductor_send_status_report(struct conductor *c);

/* ---- operator_requests.c ---- */
void operator_on_message(struct conductor *c, const struct chan_msg *msg);
/* Pauses or resumes this node as the split-brain fence requires, and answers pending resume requests when possible. */
void operator_on_time(struct conductor *c);
/* Stores whether the chain is halted and whether this node is drained, as consensus reports them from the Raft log. If
 * the end of a halt or drain allows this node to sequence again, its deadlines and backoffs start afresh. */
void operator_on_orders(struct conductor *c, const struct halt_drain_state *orders);
/* Executes and answers an operator's request (`verb`) that was waiting for a leadership transfer to end, such as a stop
 * of op-node. `rc` and `text` are the transfer's result. With `verb` 0, this only sends that result as the answer. */
void operator_finish(struct conductor *c, uint32_t verb, uint64_t request_id, int rc, const char *text);

#endif
