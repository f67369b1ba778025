/* Handles operator requests. A request that takes time is answered when its operation ends. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define ANSWER_LATER 1

/* Publishes the status page before the answer, so that the operator sees the new state after it. */
static void reply(struct conductor *c, uint64_t request_id, int rc, const char *text)
{
    struct msg_admin_result res = {.rc = rc};
    if (rc != 0) {
        snprintf(res.text, sizeof res.text, "%s", *text != '\0' ? text : err_text(rc));
        events_note_refusal(c, rc, res.text);
    }
    (void)carry_out_assessment(c);
    report_page(c);
    (void)conductor_send(c, ROLE_RPCD, MSG_ADMIN_RESULT, request_id, &res, -1);
}

void operator_finish(struct conductor *c, uint32_t verb, uint64_t request_id, int rc, const char *text)
{
    switch (verb) {
    case ADMIN_STOP:
        c->facts.orders.stopped = true;
        LOG_INFO("OpConductor stopped", LOG_S("server", c->facts.opts->server_id));
        reply(c, request_id, 0, "");
        return;
    case ADMIN_NODE_STOP:
    case ADMIN_NODE_RESTART:
        rc = verb == ADMIN_NODE_STOP ? c->io.node_stop(c->io.ctx) : c->io.node_restart(c->io.ctx);
        /* Do not start the sequencer any more. The real exit is reported later (conductor_on_node). */
        if (rc == 0)
            news_learn(c, NEWS_NODE_DOWN);
        reply(c, request_id, rc, "");
        return;
    default:
        reply(c, request_id, rc, text);
    }
}

/* ---- pauses ---- */

static void end_resumes(struct conductor *c, const char *refusal)
{
    for (unsigned i = 0; i < c->resumes.count; i++)
        reply(c, c->resumes.ids[i], refusal == NULL ? 0 : OC_ECONFLICT, refusal);
    c->resumes.count = 0;
}

static int pause_conductor(struct conductor *c)
{
    end_resumes(c, "the conductor was paused again while this request waited");
    struct facts *f = &c->facts;
    if (f->orders.pause == PAUSE_NONE)
        LOG_INFO("OpConductor has been paused", LOG_S("server", f->opts->server_id));
    f->orders.pause = PAUSE_ASKED;
    f->orders.word = WORD_PAUSE;
    f->orders.lifts_halt = 0; /* takes back a resume that has found no leader yet */
    sequencer_on_event(&c->sequencer, EVENT_FORBIDDEN);
    return 0;
}

static void resume_conductor(struct conductor *c)
{
    struct facts *f = &c->facts;
    if (facts_is_paused(f)) {
        LOG_INFO("OpConductor has been resumed", LOG_S("server", f->opts->server_id));
        tenure_note(&c->tenure, TENURE_CHOSEN, f->now_ns);
    }
    tenure_note(&c->tenure, TENURE_RETRY, f->now_ns);
    f->orders.pause = PAUSE_NONE;
    f->orders.resumed_ns = f->now_ns;
    if (f->cluster.last.fresh_bootstrap)
        (void)conductor_send(c, ROLE_CONSENSUS, MSG_RELEASE_HOLD, 0, &(struct msg_empty){0}, -1);
    sequencer_on_resume(&c->sequencer);
}

static void follow_fence(struct conductor *c)
{
    struct facts *f = &c->facts;
    const struct hold hold = fence_hold(&c->fence, f);
    const struct log_attr server = LOG_S("server", f->opts->server_id);
    if (hold.pause == f->orders.pause)
        return;
    if (f->orders.pause == PAUSE_UNSTARTED) { /* as good as an operator's word */
        resume_conductor(c);
        return;
    }
    f->orders.pause = hold.pause;
    if (hold.why == NULL)
        LOG_WARN("OpConductor has been paused: op-node receives blocks that no member of its cluster builds", server,
                 LOG_U("number", c->fence.foreign.number));
    else
        LOG_INFO(hold.pause != PAUSE_NONE ? "OpConductor has been paused" : "OpConductor has been resumed", server,
                 LOG_S("reason", hold.why));
}

static void answer_resumes(struct conductor *c)
{
    const struct resume_verdict verdict = fence_judge_resume(&c->fence, &c->facts, c->resumes.asked_ns);
    if (verdict.is_open)
        return;
    if (verdict.refusal == NULL) {
        struct orders *o = &c->facts.orders;
        resume_conductor(c);
        o->word = WORD_RESUME;
        if (halt_is_by_pauses(o->logged.halt))
            o->lifts_halt = o->logged.halt_serial;
    }
    end_resumes(c, verdict.refusal);
}

static bool is_kept_from_starting(const struct facts *f)
{
    return facts_is_paused(f) || facts_is_halted_by_order(f) || facts_is_drained(f);
}

void operator_on_orders(struct conductor *c, const struct own_orders *logged)
{
    struct facts *f = &c->facts;
    const bool was_kept = is_kept_from_starting(f);
    f->orders.logged = *logged;
    /* This node was resumed before it has learnt of the halt. */
    if (halt_is_by_pauses(logged->halt) && logged->counts_on_it != 0 && f->orders.word == WORD_RESUME)
        f->orders.lifts_halt = logged->halt_serial;
    if (!was_kept || is_kept_from_starting(f))
        return;
    f->orders.freed_ns = f->now_ns;
    tenure_note(&c->tenure, TENURE_CHOSEN, f->now_ns);
    sequencer_on_resume(&c->sequencer);
}

void operator_on_time(struct conductor *c)
{
    follow_fence(c);
    follow_fence(c); /* one pause may end, or begin, where another would */
    if (c->resumes.count > 0)
        answer_resumes(c);
    pause_watch_look(&c->facts.pause_watch, &c->facts.cluster, c->facts.orders.word, &c->facts.node);
}

/* ---- requests: each returns 0, a negative code or ANSWER_LATER, and may write an error to ret_text ---- */

static int queue_resume(struct conductor *c, uint64_t request_id)
{
    if (c->resumes.count == RESUMES_MAX)
        return OC_EFULL;
    if (c->resumes.count == 0)
        c->resumes.asked_ns = c->facts.now_ns;
    c->resumes.ids[c->resumes.count++] = request_id;
    return ANSWER_LATER;
}

static bool is_handing_over(const struct conductor *c)
{
    return c->sequencer.step >= WORK_LAST_BLOCK;
}

/* Without the membership, consensus decides. */
static int check_target(const struct known_cluster *k, const char *id, char *ret_text)
{
    const struct page_server *member = cluster_member_or_blank(k, id);
    if (k->view_valid && member->suffrage != SUFFRAGE_VOTER) {
        snprintf(ret_text, TEXT_SIZE, "cannot find replication state for %.200s", id);
        return OC_EUNKNOWN;
    }
    if (member->is_drained) {
        snprintf(ret_text, TEXT_SIZE, "%.128s is drained: undrain it first", id);
        return OC_ECONFLICT;
    }
    return 0;
}

static int transfer(struct conductor *c, const struct msg_admin *a, uint64_t request_id, char *ret_text)
{
    const struct facts *f = &c->facts;
    const struct situation s = carry_out_assessment(c);
    struct handover h = {.has_target = true, .asked_verb = a->verb, .asked_id = request_id};
    bool to_server = a->verb == ADMIN_TRANSFER_TO;
    if (to_server && strcmp(a->id, f->opts->server_id) == 0) {
        snprintf(ret_text, TEXT_SIZE, "cannot transfer leadership to itself");
        return -EINVAL;
    }
    if (!cluster_is_led_here(&f->cluster))
        return to_server ? OC_ENOTLEADER : 0;
    /* An automatic transfer may wait for a slow block for minutes. The operator's request replaces it. */
    const bool replaces = c->sequencer.step == WORK_LAST_BLOCK && !sequencer_is_asked(&c->sequencer);
    if (is_handing_over(c) && !replaces)
        return OC_ETRANSFER;
    if (to_server) {
        const int rc = check_target(&f->cluster, a->id, ret_text);
        if (rc != 0)
            return rc;
        snprintf(h.target.target_id, sizeof h.target.target_id, "%s", a->id);
        snprintf(h.target.target_addr, sizeof h.target.target_addr, "%s", a->addr);
        h.target.asked = 1;
    } else if (f->cluster.view_valid && f->cluster.view.server_count < 2) {
        snprintf(ret_text, TEXT_SIZE, "cannot find peer");
        return OC_EUNKNOWN;
    } else {
        /* If this finds no voter, consensus picks the most up-to-date one, like the Go op-conductor. */
        h.target = carry_out_target(failover_find_any_target(&s, &c->assessment));
    }
    if (replaces)
        sequencer_set_target(&c->sequencer, &h.target);
    sequencer_hand_over(&c->sequencer, &h);
    return ANSWER_LATER;
}

/* Hands leadership over before op-node or the conductor stops. */
static int hand_over_first(struct conductor *c, uint32_t verb, uint64_t request_id)
{
    if (is_handing_over(c) && c->sequencer.work.handover.asked_verb != 0)
        return OC_ETRANSFER;
    if (facts_is_paused(&c->facts))
        operator_finish(c, verb, request_id, 0, "");
    else
        carry_out_leaving(c, verb, request_id);
    return ANSWER_LATER;
}

static int control_node(struct conductor *c, uint32_t verb, uint64_t request_id, char *ret_text)
{
    if (!c->facts.node.is_managed) {
        snprintf(ret_text, TEXT_SIZE,
                 "op-node is not managed by this op-conductor: run it with `op-conductor … -- op-node …`");
        return -ENOTSUP;
    }
    return verb == ADMIN_NODE_START ? c->io.node_start(c->io.ctx) : hand_over_first(c, verb, request_id);
}

static int restart_worker(struct conductor *c, const char *name, uint64_t request_id, char *ret_text)
{
    static const enum proc_role roles[] = {ROLE_CONSENSUS, ROLE_HEALTHD, ROLE_RPCD, ROLE_RELAY};
    for (size_t i = 0; i < sizeof roles / sizeof roles[0]; i++) {
        if (strcmp(name, proc_role_name(roles[i])) != 0)
            continue;
        if (roles[i] == ROLE_RELAY && c->facts.opts->relay_source[0] == '\0') {
            snprintf(ret_text, TEXT_SIZE, "this conductor has no relay: start it with --rollupboost.ws-url");
            return -ENOTSUP;
        }
        if (roles[i] != ROLE_RPCD)
            return c->io.worker_restart(c->io.ctx, roles[i]);
        /* The answer goes through rpcd, so send it first. */
        reply(c, request_id, 0, "");
        (void)c->io.worker_restart(c->io.ctx, roles[i]);
        return ANSWER_LATER;
    }
    snprintf(ret_text, TEXT_SIZE, "no such worker: want consensus, healthd, rpcd or relay");
    return -EINVAL;
}

static int handle_request(struct conductor *c, const struct msg_admin *a, uint64_t request_id, char *ret_text)
{
    struct facts *f = &c->facts;
    if (f->orders.is_shutting_down) {
        snprintf(ret_text, TEXT_SIZE, "op-conductor is shutting down");
        return OC_ESHUTDOWN;
    }
    switch (a->verb) {
    case ADMIN_PAUSE:
        return pause_conductor(c);
    case ADMIN_RESUME:
        if (!f->orders.stopped)
            return queue_resume(c, request_id);
        snprintf(ret_text, TEXT_SIZE, "this conductor was stopped: restart its service to let it sequence again");
        return OC_ESHUTDOWN;
    case ADMIN_STOP:
        if (f->orders.stopped)
            return 0;
        LOG_INFO("stopping OpConductor", LOG_S("server", f->opts->server_id),
                 LOG_B("leader", cluster_is_led_here(&f->cluster)));
        end_resumes(c, "the conductor was stopped while this request waited");
        return hand_over_first(c, a->verb, request_id);
    case ADMIN_OVERRIDE:
        f->orders.overridden = a->flag != 0;
        LOG_INFO("leader override changed", LOG_S("server", f->opts->server_id), LOG_B("override", a->flag != 0));
        return 0;
    case ADMIN_TRANSFER:
    case ADMIN_TRANSFER_TO:
        return transfer(c, a, request_id, ret_text);
    case ADMIN_NODE_START:
    case ADMIN_NODE_STOP:
    case ADMIN_NODE_RESTART:
        return control_node(c, a->verb, request_id, ret_text);
    case ADMIN_RESTART_WORKER:
        return restart_worker(c, a->id, request_id, ret_text);
    default:
        snprintf(ret_text, TEXT_SIZE, "unknown request");
        return -EINVAL;
    }
}

void operator_on_message(struct conductor *c, const struct chan_msg *msg)
{
    struct msg_admin a = *(const struct msg_admin *)msg->body;
    char text[TEXT_SIZE] = "";
    a.id[SERVER_ID_SIZE - 1] = '\0';
    a.addr[SERVER_ADDR_SIZE - 1] = '\0';
    events_note_request(c, &a);
    int rc = handle_request(c, &a, msg->request_id, text);
    if (rc != ANSWER_LATER)
        reply(c, msg->request_id, rc, text);
}
