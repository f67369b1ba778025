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
    report_page(c);
    (void)conductor_send(c, ROLE_RPCD, MSG_ADMIN_RESULT, request_id, &res, -1);
}

void operator_finish(struct conductor *c, uint32_t verb, uint64_t request_id, int rc, const char *text)
{
    switch (verb) {
    case ADMIN_STOP:
        c->operators.stopped = true;
        LOG_INFO("OpConductor stopped", LOG_S("server", c->opts->server_id));
        reply(c, request_id, 0, "");
        return;
    case ADMIN_NODE_STOP:
    case ADMIN_NODE_RESTART:
        rc = verb == ADMIN_NODE_STOP ? c->io.node_stop(c->io.ctx) : c->io.node_restart(c->io.ctx);
        /* Do not start the sequencer any more. The real exit is reported later (conductor_on_node). */
        if (rc == 0)
            work_learn(c, NEWS_NODE_DOWN);
        reply(c, request_id, rc, "");
        return;
    default:
        reply(c, request_id, rc, text);
    }
}

/* ---- pauses that no operator asked for ---- */

void operator_on_leadership(struct conductor *c)
{
    bool is_new = c->lead.last.fresh_bootstrap != 0;
    if (c->lead.last.is_unstarted != 0 && !c->operators.has_resumed && c->operators.pause == PAUSE_NONE) {
        c->operators.pause = PAUSE_UNSTARTED;
        LOG_INFO("OpConductor has been paused", LOG_S("server", c->opts->server_id),
                 LOG_S("reason", "not in a running cluster yet"));
    }
    if (is_new && !c->operators.has_resumed && c->operators.pause == PAUSE_NONE) {
        c->operators.pause = PAUSE_HELD;
        LOG_INFO("OpConductor has been paused", LOG_S("server", c->opts->server_id), LOG_S("reason", "new cluster"));
    }
    if (!is_new && c->operators.pause == PAUSE_HELD && leadership_is_elsewhere(c)) {
        c->operators.pause = PAUSE_NONE;
        LOG_INFO("OpConductor has been resumed", LOG_S("server", c->opts->server_id),
                 LOG_S("reason", "member of another cluster"));
    }
    if (is_new && c->operators.has_resumed)
        (void)conductor_send(c, ROLE_CONSENSUS, MSG_RELEASE_HOLD, 0, &(struct msg_empty){0}, -1);
}

void operator_pause_beside_rival(struct conductor *c)
{
    if (c->operators.pause != PAUSE_NONE || !leadership_is_ours(c) || !rival_exists(c))
        return;
    c->operators.pause = PAUSE_HELD;
    LOG_WARN("OpConductor has been paused: op-node receives blocks that no member of its cluster builds",
             LOG_S("server", c->opts->server_id), LOG_U("number", c->rival.number));
}

/* ---- requests: each returns 0, a negative code or ANSWER_LATER, and may write an error to ret_text ---- */

static int pause_conductor(struct conductor *c)
{
    if (c->operators.pause == PAUSE_NONE)
        LOG_INFO("OpConductor has been paused", LOG_S("server", c->opts->server_id));
    c->operators.pause = PAUSE_ASKED;
    work_on_event(c, EVENT_FORBIDDEN);
    return 0;
}

/* Returns why this node may not be resumed now, or NULL. */
static const char *find_obstacle(const struct conductor *c)
{
    if (rival_exists(c))
        return "op-node receives blocks that no member of this cluster builds: another sequencer is running. "
               "Add this server to that sequencer's cluster (run conductorctl add-voter there), or stop that sequencer";
    if (c->lead.last.fresh_bootstrap != 0 && c->lead.last.other_cluster >= OTHER_CLUSTER_OLDER)
        return "other servers of this server's old cluster are running: add this server there (conductorctl "
               "add-voter). Only if that cluster has lost its majority for good, stop them and empty their storage "
               "directories";
    return NULL;
}

static void resume_conductor(struct conductor *c)
{
    const struct msg_node_cmd check = {.verb = NODE_CMD_CHECK, .deadline_mono_ns = c->now_ns + 2000 * MS_NS};
    uint64_t turn_ns = rival_turn_begins_ns(c);
    if (c->operators.pause != PAUSE_NONE)
        LOG_INFO("OpConductor has been resumed", LOG_S("server", c->opts->server_id));
    c->operators.pause = PAUSE_NONE;
    c->operators.resumed_ns = c->now_ns;
    c->operators.has_resumed = true;
    if (leadership_is_ours(c) && turn_ns > c->now_ns)
        LOG_INFO("The sequencer starts later, in case other servers have also formed a new cluster",
                 LOG_U("seconds", (turn_ns - c->now_ns) / (1000 * MS_NS) + 1));
    if (c->lead.last.fresh_bootstrap)
        (void)conductor_send(c, ROLE_CONSENSUS, MSG_RELEASE_HOLD, 0, &(struct msg_empty){0}, -1);
    /* An operator may have started or stopped the sequencer during the pause. */
    (void)conductor_send(c, ROLE_HEALTHD, MSG_NODE_CMD, c->next_request_id++, &check, -1);
    c->start = (struct retry){0};
    c->stop.not_before_ns = c->transfer.not_before_ns = 0;
}

static bool is_all_safe(const struct block_id *unsafe_head, const struct block_id *safe_head)
{
    bool is_known = !block_id_equal(unsafe_head, &(struct block_id){0}); /* not while op-node starts */
    return is_known && unsafe_head->number <= safe_head->number;
}

/* Initial members start together: when the cluster has blocks, when an operator has resumed one of them, or by
 * --raft.start-active. That flag tends to stay in a configuration. So it counts only while no op-node has an unsafe
 * block, which a sequencer would have built. And it waits for all members if a missing one could be running an older
 * cluster with the optional members. */
static bool may_start_with_cluster(const struct conductor *c)
{
    const struct msg_health *h = &c->node.health;
    bool is_new_chain = c->view.server_count > 0 && c->node.is_checked && h->node_reachable &&
                        is_all_safe(&h->unsafe_head, &h->safe_head);
    bool needs_all = c->opts->listed.count > c->opts->listed.initial_count;
    bool is_resumed = c->lead.last.is_unstarted == 0;
    for (const struct page_server *s = NULL; (s = conductor_next_other(c, s)) != NULL;) {
        bool is_heard = s->record_age_ms != UINT64_MAX;
        is_resumed |= is_heard && !s->record.paused && member_list_find(&c->opts->listed, s->id) != NULL;
        if (s->record.reason != READY_WITNESS)
            is_new_chain &=
                is_heard ? is_all_safe(&s->record.unsafe_head, &s->record.safe_head) : s->is_placeholder && !needs_all;
    }
    return c->lead.last.leader_id[0] != '\0' && (is_resumed || (c->opts->start_active && is_new_chain)) &&
           find_obstacle(c) == NULL;
}

void operator_on_time(struct conductor *c)
{
    struct operators *o = &c->operators;
    unsigned count = o->resume_count;
    if (o->pause == PAUSE_UNSTARTED && may_start_with_cluster(c))
        resume_conductor(c);
    if (o->pause != PAUSE_NONE && !rival_exists(c) && c->now_ns < rival_search_ends_ns(c, o->resume_asked_ns))
        return;
    o->resume_count = 0;
    for (unsigned i = 0; i < count; i++) {
        const char *obstacle = o->pause != PAUSE_NONE ? find_obstacle(c) : NULL;

        if (obstacle == NULL)
            resume_conductor(c);
        reply(c, o->resume_ids[i], obstacle == NULL ? 0 : OC_ECONFLICT, obstacle);
    }
}

static int queue_resume(struct conductor *c, uint64_t request_id)
{
    if (c->operators.resume_count == RESUMES_MAX)
        return OC_EFULL;
    if (c->operators.resume_count == 0)
        c->operators.resume_asked_ns = c->now_ns;
    c->operators.resume_ids[c->operators.resume_count++] = request_id;
    operator_on_time(c);
    return ANSWER_LATER;
}

static int transfer(struct conductor *c, const struct msg_admin *a, uint64_t request_id, char *ret_text)
{
    struct msg_transfer target = {0};
    bool to_server = a->verb == ADMIN_TRANSFER_TO;
    if (to_server && strcmp(a->id, c->opts->server_id) == 0) {
        snprintf(ret_text, TEXT_SIZE, "cannot transfer leadership to itself");
        return -EINVAL;
    }
    if (!leadership_is_ours(c))
        return to_server ? OC_ENOTLEADER : 0;
    if (handover_is_under_way(c))
        return OC_ETRANSFER;
    conductor_refresh_view(c);
    const struct page_server *member = conductor_find_member(c, a->id);
    if (c->view_valid && to_server && (member == NULL || member->suffrage != SUFFRAGE_VOTER)) {
        snprintf(ret_text, TEXT_SIZE, "cannot find replication state for %.200s", a->id);
        return OC_EUNKNOWN;
    }
    if (c->view_valid && c->view.server_count < 2) {
        snprintf(ret_text, TEXT_SIZE, "cannot find peer");
        return OC_EUNKNOWN;
    }
    if (to_server) {
        snprintf(target.target_id, sizeof target.target_id, "%s", a->id);
        snprintf(target.target_addr, sizeof target.target_addr, "%s", a->addr);
        target.asked = 1;
    } else {
        /* If this finds no voter, consensus picks the most up-to-date one, like the Go op-conductor. */
        (void)decide_choose_target(c, &target);
    }
    handover_begin(c, &target, a->verb, request_id);
    return ANSWER_LATER;
}

/* Hands leadership over before op-node or the conductor stops. */
static int hand_over_first(struct conductor *c, uint32_t verb, uint64_t request_id)
{
    if (handover_is_under_way(c) && c->work.asked_verb != 0)
        return OC_ETRANSFER;
    if (c->operators.pause != PAUSE_NONE)
        operator_finish(c, verb, request_id, 0, "");
    else
        handover_begin_to_best(c, verb, request_id);
    return ANSWER_LATER;
}

static int restart_worker(struct conductor *c, const char *name, uint64_t request_id, char *ret_text)
{
    static const enum proc_role roles[] = {ROLE_CONSENSUS, ROLE_HEALTHD, ROLE_RPCD, ROLE_RELAY};
    for (size_t i = 0; i < sizeof roles / sizeof roles[0]; i++) {
        if (strcmp(name, proc_role_name(roles[i])) != 0)
            continue;
        if (roles[i] == ROLE_RELAY && c->opts->relay_source[0] == '\0') {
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
    bool is_for_node = a->verb == ADMIN_NODE_START || a->verb == ADMIN_NODE_STOP || a->verb == ADMIN_NODE_RESTART;
    if (c->is_shutting_down) {
        snprintf(ret_text, TEXT_SIZE, "op-conductor is shutting down");
        return OC_ESHUTDOWN;
    }
    if (is_for_node && !conductor_manages_node(c)) {
        snprintf(ret_text, TEXT_SIZE,
                 "op-node is not managed by this op-conductor: run it with `op-conductor … -- op-node …`");
        return -ENOTSUP;
    }
    switch (a->verb) {
    case ADMIN_PAUSE:
        return pause_conductor(c);
    case ADMIN_RESUME:
        if (!c->operators.stopped)
            return queue_resume(c, request_id);
        snprintf(ret_text, TEXT_SIZE, "this conductor was stopped: restart its service to let it sequence again");
        return OC_ESHUTDOWN;
    case ADMIN_STOP:
        if (c->operators.stopped)
            return 0;
        LOG_INFO("stopping OpConductor", LOG_S("server", c->opts->server_id), LOG_B("leader", leadership_is_ours(c)));
        return hand_over_first(c, a->verb, request_id);
    case ADMIN_OVERRIDE:
        c->operators.overridden = a->flag != 0;
        LOG_INFO("leader override changed", LOG_S("server", c->opts->server_id), LOG_B("override", a->flag != 0));
        return 0;
    case ADMIN_TRANSFER:
    case ADMIN_TRANSFER_TO:
        return transfer(c, a, request_id, ret_text);
    case ADMIN_NODE_START:
        return c->io.node_start(c->io.ctx);
    case ADMIN_NODE_STOP:
    case ADMIN_NODE_RESTART:
        return hand_over_first(c, a->verb, request_id);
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
