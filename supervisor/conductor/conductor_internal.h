/* The conductor joins its folders. Data flows one way, and each folder changes only its own state:
 *
 *   event -> observe/ (facts) -> fence/ -> decide/ (an action, or a reason to wait) -> sequencer/ (acts)
 *
 * What comes of an action is the next event. */
#ifndef OC_SUPERVISOR_CONDUCTOR_CONDUCTOR_INTERNAL_H
#define OC_SUPERVISOR_CONDUCTOR_CONDUCTOR_INTERNAL_H

#include "supervisor/conductor/conductor.h"
#include "supervisor/conductor/decide/decide.h"
#include "supervisor/conductor/decide/restart_policy.h"
#include "supervisor/conductor/decide/tenure.h"
#include "supervisor/conductor/health_log.h"
#include "supervisor/conductor/observe/member_contact.h"
#include "supervisor/conductor/record_events.h"
#include "supervisor/conductor/sequencer/sequencer.h"

#define PENDING_RESUMES_MAX 8

/* Resume requests that wait for evidence about other sequencers (fence.h). */
struct pending_resumes {
    uint64_t ids[PENDING_RESUMES_MAX];
    unsigned count;
    uint64_t asked_ns; /* when the first of them came */
};

#define EXIT_WAITERS_MAX 64

/* Requests of rpcd that wait until the managed op-node has exited. */
struct exit_waiters {
    bool has_process;
    unsigned count;
    uint64_t ids[EXIT_WAITERS_MAX];
};

/* publish_state.c */
struct published {
    struct page_supervisor page;            /* the last published status page */
    struct msg_status_report status_report; /* the last record sent to the peers */
    uint64_t status_report_due_ns;
};

struct conductor {
    struct conductor_io io;
    struct facts facts;
    struct contacts contacts;
    struct fence fence;
    struct tenure tenure;
    struct assessment assessment; /* the latest */
    struct wait wait;             /* the last decision. The next one is due at its end */
    struct sequencer sequencer;

    struct pending_resumes pending_resumes;
    struct exit_waiters exit_waiters;
    struct last_restart last_restart;
    struct hang_restarts hang_restarts;
    struct msg_question question; /* the last one from consensus, for a new healthd */
    struct page_supervisor status;
    struct published published;
    struct event_history events;
    struct health_log health_log;
};

static inline int conductor_send(struct conductor *c, enum proc_role to, enum msg_type type, uint64_t request_id,
                                 const void *body, int fd)
{
    return c->io.send(c->io.ctx, to, type, request_id, body, fd);
}

static inline struct situation conductor_situation(const struct conductor *c)
{
    return (struct situation){&c->facts, &c->fence, &c->tenure, sequencer_summarize(&c->sequencer)};
}

/* ---- worker_updates.c: from the observers to those who act on it ---- */
void conductor_apply_leadership(struct conductor *c, struct leadership_change news);
void conductor_on_health(struct conductor *c, const struct msg_health *h);
void conductor_on_node_result(struct conductor *c, const struct chan_msg *msg);
void conductor_observe_sequencer(struct conductor *c, enum sequencer_observation news);
/* The sequencer's port. */
void conductor_on_outcome(void *ctx, const struct outcome *o);

/* ---- execute_decisions.c ---- */
/* Renews c->assessment and the sequencer's plan. Returns the situation that they are based on. */
struct situation conductor_reassess(struct conductor *c);
/* Decides and acts until there is nothing left to do. */
void conductor_execute_decisions(struct conductor *c);
/* Stops the sequencer, and hands over to the best voter if this node leads and there is one. admin_verb is the operator
 * request to answer at the end (0: none). */
void conductor_stop_and_transfer(struct conductor *c, uint32_t admin_verb, uint64_t admin_request_id);
/* All zero for NULL. */
struct msg_transfer conductor_make_transfer(const struct page_server *target);

/* ---- restart_op_node.c ---- */
void restart_node_on_time(struct conductor *c);
/* rpcd holds a refusal back until it gets the answer to this request. */
void restart_node_on_failed_commit(struct conductor *c, uint64_t request_id);
void restart_node_on_process(struct conductor *c, bool is_up);

/* ---- publish_state.c ---- */
/* Publishes the status page if anything changed. */
void conductor_publish_page(struct conductor *c);
/* Sends this node's record to the peers when it changed, and at least five times a second. */
void conductor_send_status_report(struct conductor *c);

/* ---- operator_requests.c ---- */
void operator_on_message(struct conductor *c, const struct chan_msg *msg);
/* Pauses and resumes this node as the fence says, and answers the resume requests that it has judged. */
void operator_on_time(struct conductor *c);
/* Takes what the orders in the log mean for this node. */
void operator_on_orders(struct conductor *c, const struct halt_drain_state *logged);
/* Completes an operator request after its handover, and answers it. Verb 0: only answers. */
void operator_finish(struct conductor *c, uint32_t verb, uint64_t request_id, int rc, const char *text);

#endif
