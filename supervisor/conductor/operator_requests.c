/* Handles operators' requests: pause, resume, stop, override, leadership transfer, and the control of op-node and the
 * workers. A request that takes time is answered when its operation ends. This file also applies the automatic pauses
 * that the split-brain fence requires. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* A request handler returns 0, a negative error code, or this value if the request is answered elsewhere. With an
 * error, the handler may also write a message to `ret_text`. */
#define ANSWER_LATER 1

/* Answers a request. The supervisor's page is published first, so that an operator who has the answer sees the new
 * state. */
static void reply(struct conductor *c, uint64_t request_id, int rc, const char *text)
{
    struct msg_admin_result res = {.rc = rc};
    if (rc != 0)
        snprintf(res.text, sizeof res.text, "%s", *text != '\0' ? text : err_text(rc));
    requests_note_answer(c, request_id, rc, res.text);
    (void)conductor_reassess(c);
    conductor_publish_page(c);
    (void)conductor_send(c, ROLE_RPCD, MSG_ADMIN_RESULT, request_id, &res, -1);
}

void operator_finish(struct conductor *c, uint32_t verb, uint64_t request_id, int rc, const char *text)
{
    switch (verb) {
    case ADMIN_STOP:
        c->facts.controls.stopped = true;
        LOG_INFO("OpConductor stopped", LOG_S("server", c->facts.opts->server_id));
        reply(c, request_id, 0, "");
        return;
    case ADMIN_NODE_STOP:
    case ADMIN_NODE_RESTART:
        rc = verb == ADMIN_NODE_STOP ? c->io.node_stop(c->io.ctx) : c->io.node_restart(c->io.ctx);
        /* op-node takes time to exit, and conductor_on_node() reports the exit only then. op-node is marked as down
         * already now, so that its sequencer is not started again in the meantime. */
        if (rc == 0)
            conductor_observe_sequencer(c, OBSERVED_NODE_DOWN);
        reply(c, request_id, rc, "");
        return;
    default:
        reply(c, request_id, rc, text);
    }
}

/* ---- migration from a single sequencer ---- */

static void order_migration(struct conductor *c, uint64_t stop_within_ms)
{
    c->facts.controls.migration_due_ns = c->facts.now_ns + stop_within_ms * MS_NS;
    sequencer_request_check(&c->sequencer);
}

/* conductorctl migrate and migrate --abort both ask this conductor, which thereby decides between them. */
static int request_migration(struct conductor *c, uint64_t elapsed_ms, char *ret_text)
{
    const struct facts *f = &c->facts;
    const uint64_t aborted_ns = f->controls.migration_aborted_ns;
    if (aborted_ns != 0 && (f->now_ns - aborted_ns) / MS_NS <= elapsed_ms) {
        snprintf(ret_text, TEXT_SIZE, "conductorctl migrate --abort has cancelled this migration");
        return -ECANCELED;
    }
    order_migration(c, LIMIT_NO_BLOCK_MS);
    return 0;
}

/* ---- pause and resume ---- */

/* Answers all pending resume requests: with the error `refusal`, or with success if `refusal` is NULL. */
static void end_resumes(struct conductor *c, const char *refusal)
{
    for (unsigned i = 0; i < c->pending_resumes.count; i++)
        reply(c, c->pending_resumes.ids[i], refusal == NULL ? 0 : OC_ECONFLICT, refusal);
    c->pending_resumes.count = 0;
}

static int pause_conductor(struct conductor *c)
{
    end_resumes(c, "the conductor was paused again while this request waited");
    struct facts *f = &c->facts;
    if (f->controls.pause == PAUSE_NONE)
        LOG_INFO("OpConductor has been paused", LOG_S("server", f->opts->server_id));
    f->controls.pause = PAUSE_BY_OPERATOR;
    f->controls.pause_state = PAUSE_STATE_PAUSED;
    /* An operator may have resumed this node in order to end a halt by pausing. If that halt has not ended yet, the new
     * pause withdraws the resume. */
    f->controls.resumed_halt_serial = 0;
    sequencer_on_event(&c->sequencer, EVENT_FORBIDDEN);
    /* conductorctl migrate pauses this node once it has stopped the single sequencer. The leader waits for the report
     * that this has happened, which would otherwise take up to a second. */
    if (facts_has_found_sequencer(f))
        sequencer_request_check(&c->sequencer);
    return 0;
}

static void resume_conductor(struct conductor *c)
{
    struct facts *f = &c->facts;
    if (facts_is_paused(f)) {
        LOG_INFO("OpConductor has been resumed", LOG_S("server", f->opts->server_id));
        tenure_note(&c->tenure, TENURE_CHOSEN, f->now_ns);
    }
    attempt_note_operator_repair(&c->attempt);
    f->controls.pause = PAUSE_NONE;
    f->controls.resumed_ns = f->now_ns;
    if (f->cluster.last.fresh_bootstrap)
        (void)conductor_send(c, ROLE_CONSENSUS, MSG_RESUMED, 0, &(struct msg_empty){0}, -1);
    sequencer_on_resume(&c->sequencer);
}

static void apply_fence_pause(struct conductor *c)
{
    struct facts *f = &c->facts;
    const struct required_pause required = fence_required_pause(&c->fence, f);
    const struct log_attr server = LOG_S("server", f->opts->server_id);
    if (required.pause == f->controls.pause)
        return;
    /* This node was paused only until the initial members had formed the cluster. That wait is over, so the node
     * proceeds as if an operator had resumed it. */
    if (f->controls.pause == PAUSE_UNTIL_CLUSTER_STARTS) {
        resume_conductor(c);
        return;
    }
    f->controls.pause = required.pause;
    if (required.why == NULL)
        LOG_WARN("OpConductor has been paused: op-node receives blocks that no member of its cluster builds", server,
                 LOG_U("number", c->fence.foreign.number));
    else
        LOG_INFO(required.pause != PAUSE_NONE ? "OpConductor has been paused" : "OpConductor has been resumed", server,
                 LOG_S("reason", required.why));
}

static void answer_resumes(struct conductor *c)
{
    if (fence_resume_risks_blocks(&c->facts)) {
        char refusal[TEXT_SIZE];
        outside_head_describe_refusal(&c->facts.cluster.view.outside_head, refusal);
        /* The last of those blocks may be on their way to the other op-nodes. */
        if (c->facts.now_ns >= c->pending_resumes.asked_ns + LIMIT_RESPONSE_MS * MS_NS)
            end_resumes(c, refusal);
        return;
    }
    const struct resume_answer answer = fence_answer_resume(&c->fence, &c->facts, c->pending_resumes.asked_ns);
    if (answer.is_pending)
        return;
    if (answer.refusal == NULL) {
        struct controls *controls = &c->facts.controls;
        resume_conductor(c);
        controls->pause_state = PAUSE_STATE_RESUMED;
        /* To resume the host of a single sequencer that is stopped is an order to migrate. */
        if (c->facts.node.lacks_conductor)
            order_migration(c, 0);
        if (halt_is_by_pausing(controls->orders.halt))
            controls->resumed_halt_serial = controls->orders.halt_serial;
    }
    end_resumes(c, answer.refusal);
}

static bool is_barred_from_starting(const struct facts *f)
{
    return facts_is_paused(f) || facts_is_halted_by_order(f) || facts_is_drained(f) || facts_is_shadowing(f);
}

void operator_on_orders(struct conductor *c, const struct halt_drain_state *orders)
{
    struct facts *f = &c->facts;
    const bool was_barred = is_barred_from_starting(f);
    /* A hand-back holds the commits until the op-nodes' current heads are known. */
    if (orders->shadow_mode == SHADOW_HANDING_BACK && f->controls.orders.shadow_mode != SHADOW_HANDING_BACK)
        sequencer_request_check(&c->sequencer);
    f->controls.orders = *orders;
    /* A takeover stands for the resume that a new cluster needs. */
    if (orders->shadow_mode == SHADOW_TAKING_OVER)
        f->controls.resumed_ns = f->now_ns;
    if (facts_is_shadowing(f) && !was_barred)
        sequencer_on_event(&c->sequencer, EVENT_FORBIDDEN);
    /* The leader may have recorded a halt by pausing while this node was still paused, and an operator may have resumed
     * this node before that log entry arrived. Such a resume must still end the halt. */
    if (halt_is_by_pausing(orders->halt) && orders->was_unresumed != 0 &&
        f->controls.pause_state == PAUSE_STATE_RESUMED)
        f->controls.resumed_halt_serial = orders->halt_serial;
    if (!was_barred || is_barred_from_starting(f))
        return;
    f->controls.unbarred_ns = f->now_ns;
    attempt_note_operator_repair(&c->attempt);
    tenure_note(&c->tenure, TENURE_CHOSEN, f->now_ns);
    sequencer_on_resume(&c->sequencer);
}

void operator_on_time(struct conductor *c)
{
    apply_fence_pause(c);
    /* apply_fence_pause() changes the pause at most once per call. If the call above has ended one automatic pause, the
     * split-brain fence may require another one immediately, which this call applies. */
    apply_fence_pause(c);
    if (c->pending_resumes.count > 0)
        answer_resumes(c);
    if (fence_has_migration_lapsed(&c->facts))
        c->facts.controls.migration_due_ns = 0;
    pause_watch_update(&c->facts.pause_watch, &c->facts.cluster, c->facts.controls.pause_state, &c->facts.node);
}

/* ---- request handlers ---- */

static int queue_resume(struct conductor *c, uint64_t request_id, bool is_forced)
{
    const struct outside_head *outside = &c->facts.cluster.view.outside_head;
    if (c->pending_resumes.count == PENDING_RESUMES_MAX)
        return OC_EFULL;
    if (is_forced && outside_head_exists(outside) && !facts_is_halted_by_order(&c->facts))
        c->facts.controls.accepted_loss = outside_head_accept_loss(outside);
    if (c->pending_resumes.count == 0)
        c->pending_resumes.asked_ns = c->facts.now_ns;
    c->pending_resumes.ids[c->pending_resumes.count++] = request_id;
    return ANSWER_LATER;
}

static bool is_transferring(const struct conductor *c)
{
    return c->sequencer.step >= STEP_LAST_BLOCK;
}

/* Rejects a transfer target that is a replica, is not a voter, or is drained. While the membership is unknown here,
 * consensus checks the target instead. */
static int check_target(const struct known_cluster *k, const char *id, char *ret_text)
{
    const struct page_server *member = cluster_member_or_blank(k, id);
    if (member->is_replica != 0) {
        snprintf(ret_text, TEXT_SIZE, "%.128s is a replica, which never sequences", id);
        return OC_ECONFLICT;
    }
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

static int request_transfer(struct conductor *c, const struct msg_admin *a, uint64_t request_id, char *ret_text)
{
    const struct facts *f = &c->facts;
    const struct situation s = conductor_reassess(c);
    struct leadership_transfer transfer = {.has_target = true, .admin_verb = a->verb, .admin_request_id = request_id};
    bool to_server = a->verb == ADMIN_TRANSFER_TO;
    if (to_server && strcmp(a->id, f->opts->server_id) == 0) {
        snprintf(ret_text, TEXT_SIZE, "cannot transfer leadership to itself");
        return -EINVAL;
    }
    if (!cluster_is_led_here(&f->cluster))
        return to_server ? OC_ENOTLEADER : 0;
    /* An automatic transfer may wait minutes for the sequencer to finish a slow block. An operator's transfer therefore
     * replaces an automatic one that is still waiting. */
    const bool replaces = c->sequencer.step == STEP_LAST_BLOCK && !sequencer_transfer_is_requested(&c->sequencer);
    if (is_transferring(c) && !replaces)
        return OC_ETRANSFER;
    if (to_server) {
        const int rc = check_target(&f->cluster, a->id, ret_text);
        if (rc != 0)
            return rc;
        snprintf(transfer.target.target_id, sizeof transfer.target.target_id, "%s", a->id);
        snprintf(transfer.target.target_addr, sizeof transfer.target.target_addr, "%s", a->addr);
        transfer.target.is_operator_choice = 1;
    } else if (f->cluster.view_valid && f->cluster.view.server_count < 2) {
        snprintf(ret_text, TEXT_SIZE, "cannot find peer");
        return OC_EUNKNOWN;
    } else {
        /* If no voter qualifies as the target, consensus picks the most up-to-date one, as the Go op-conductor does. */
        transfer.target = conductor_make_transfer(failover_find_any_target(&s, &c->assessment));
    }
    if (replaces)
        sequencer_set_target(&c->sequencer, &transfer.target);
    sequencer_transfer(&c->sequencer, &transfer);
    return ANSWER_LATER;
}

/* Handles a request that stops op-node or the conductor. Unless the node is paused, leadership is transferred first. */
static int transfer_before_stopping(struct conductor *c, uint32_t verb, uint64_t request_id)
{
    if (is_transferring(c) && c->sequencer.operation.transfer.admin_verb != 0)
        return OC_ETRANSFER;
    if (facts_is_paused(&c->facts) || facts_is_shadowing(&c->facts))
        operator_finish(c, verb, request_id, 0, "");
    else
        conductor_stop_and_transfer(c, verb, request_id);
    return ANSWER_LATER;
}

static int control_node(struct conductor *c, uint32_t verb, uint64_t request_id, char *ret_text)
{
    if (!c->facts.node.is_managed) {
        snprintf(ret_text, TEXT_SIZE,
                 "op-node is not managed by this op-conductor: run it with `op-conductor … -- op-node …`");
        return -ENOTSUP;
    }
    return verb == ADMIN_NODE_START ? c->io.node_start(c->io.ctx) : transfer_before_stopping(c, verb, request_id);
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
        /* The answer travels through rpcd, so it must be sent before rpcd is restarted. */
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
    if (f->controls.is_shutting_down) {
        snprintf(ret_text, TEXT_SIZE, "op-conductor is shutting down");
        return OC_ESHUTDOWN;
    }
    switch (a->verb) {
    case ADMIN_PAUSE:
        return pause_conductor(c);
    case ADMIN_RESUME:
        if (!f->controls.stopped)
            return queue_resume(c, request_id, a->flag != 0);
        snprintf(ret_text, TEXT_SIZE, "%s",
                 f->opts->raft_replica ? "this replica was stopped: restart its service to let it replay blocks again"
                                       : "this conductor was stopped: restart its service to let it sequence again");
        return OC_ESHUTDOWN;
    case ADMIN_STOP:
        if (f->controls.stopped)
            return 0;
        LOG_INFO("stopping OpConductor", LOG_S("server", f->opts->server_id),
                 LOG_B("leader", cluster_is_led_here(&f->cluster)));
        end_resumes(c, "the conductor was stopped while this request waited");
        return transfer_before_stopping(c, a->verb, request_id);
    case ADMIN_OVERRIDE:
        if (f->opts->raft_replica && a->flag != 0) {
            snprintf(ret_text, TEXT_SIZE, "this conductor is a replica, which never acts as the leader");
            return -ENOTSUP;
        }
        f->controls.overridden = a->flag != 0;
        LOG_INFO("leader override changed", LOG_S("server", f->opts->server_id), LOG_B("override", a->flag != 0));
        return 0;
    case ADMIN_TRANSFER:
    case ADMIN_TRANSFER_TO:
        return request_transfer(c, a, request_id, ret_text);
    case ADMIN_NODE_START:
    case ADMIN_NODE_STOP:
    case ADMIN_NODE_RESTART:
        return control_node(c, a->verb, request_id, ret_text);
    case ADMIN_RESTART_WORKER:
        return restart_worker(c, a->id, request_id, ret_text);
    case ADMIN_MIGRATE:
        return request_migration(c, a->elapsed_ms, ret_text);
    case ADMIN_ABORT_MIGRATION:
        f->controls.migration_due_ns = 0;
        f->controls.migration_aborted_ns = f->now_ns;
        return 0;
    case ADMIN_BATCHER_MOVE:
    case ADMIN_BATCHER_RESTART:
    case ADMIN_BATCHER_FLUSH:
    case ADMIN_BATCHER_TAKE:
        return batcher_on_request(c, a, ret_text);
    case ADMIN_NOTE_DEPLOY:
        return 0;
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
    a.text[TEXT_SIZE - 1] = a.who[WHO_SIZE - 1] = a.command[COMMAND_SIZE - 1] = '\0';
    requests_note_admin(c, &a, msg->request_id);
    int rc = handle_request(c, &a, msg->request_id, text);
    if (rc != ANSWER_LATER)
        reply(c, msg->request_id, rc, text);
}
