/* The conductor's entry points. After each event, the conductor decides what to do (decide.h) and does it. */
#include "supervisor/conductor/conductor.h"

#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/proto/ready_reason.h"
#include "supervisor/conductor/conductor_internal.h"

#include <stdlib.h>
#include <string.h>

/* More decisions than this after one event are an endless loop. */
#define DECISIONS_MAX 8
#define LOOK_AGAIN_NS (100 * MS_NS)
#define STANDSTILL_NS (1000 * MS_NS)

/* ---- life ---- */

struct conductor *conductor_new(const struct options *opts, const struct conductor_io *io, uint64_t now_ns)
{
    struct conductor *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    c->opts = opts;
    c->io = *io;
    c->now_ns = c->wake_ns = now_ns;
    c->next_request_id = 1;
    c->operators.pause = opts->paused ? PAUSE_ASKED : PAUSE_NONE;
    c->sequencer.state = opts->node_argv == NULL && !opts->raft_witness ? SEQUENCER_UNKNOWN : SEQUENCER_DOWN;
    c->node.was_idle = conductor_manages_node(c); /* a managed op-node starts with its sequencer stopped */
    c->lead.since_ns = c->lead.leaderless_ns = c->rpcd.down_ns = now_ns;
    c->report.record_due_ns = now_ns;
    c->report.last.healthy = 1; /* like the Go op-conductor: not leader, healthy, not active */
    return c;
}

void conductor_free(struct conductor *c)
{
    free(c);
}

void conductor_set_page(struct conductor *c, enum proc_role role, const struct page_reader *reader)
{
    if (role == ROLE_CONSENSUS)
        c->page = reader;
}

const struct page_supervisor *conductor_page(const struct conductor *c)
{
    return &c->status;
}

bool conductor_manages_node(const struct conductor *c)
{
    return c->opts->node_argv != NULL;
}

int conductor_send(struct conductor *c, enum proc_role to, enum msg_type type, uint64_t request_id, const void *body,
                   int fd)
{
    return c->io.send(c->io.ctx, to, type, request_id, body, fd);
}

/* ---- consensus's page ---- */

void conductor_refresh_view(struct conductor *c)
{
    bool had_head = c->view.head_valid;
    struct block_id before = c->view.head;
    const struct chain_id chain = c->view.chain;
    c->view_valid = c->page != NULL && page_read(c->page, &c->view, sizeof c->view) == 0;
    if (!c->view_valid)
        memset(&c->view, 0, sizeof c->view);
    /* A foreign op-node stays so while consensus is down, or has not applied its log again. */
    if (c->head_moved_ns != 0 && !c->view.head_valid && !chain_id_is_known(&c->view.chain))
        c->view.chain = chain;
    /* Shared memory may hold garbage if consensus crashed: cap the count and terminate every string. */
    if (c->view.server_count > CLUSTER_SERVERS_MAX)
        c->view.server_count = CLUSTER_SERVERS_MAX;
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++) {
        c->view.servers[i].id[SERVER_ID_SIZE - 1] = '\0';
        c->view.servers[i].addr[SERVER_ADDR_SIZE - 1] = '\0';
    }
    rival_look_at_members(c);
    if (!c->view.head_valid)
        return;
    if (!had_head || !block_id_equal(&before, &c->view.head))
        c->progress_ns = c->head_moved_ns = c->now_ns;
    if (had_head && c->view.head.number < before.number) /* who failed on the old head may do well on this one */
        c->choices.bad_leaders.count = 0;
    c->lead.last.head_valid = 1;
    c->lead.last.head = c->view.head;
}

const struct page_server *conductor_next_other(const struct conductor *c, const struct page_server *s)
{
    const struct page_server *end = c->view.servers + c->view.server_count;
    for (s = s == NULL ? c->view.servers : s + 1; s < end; s++)
        if (strcmp(s->id, c->opts->server_id) != 0)
            return s;
    return NULL;
}

const struct page_server *conductor_find_member(const struct conductor *c, const char *id)
{
    for (unsigned i = 0; i < c->view.server_count; i++)
        if (strcmp(c->view.servers[i].id, id) == 0)
            return &c->view.servers[i];
    return NULL;
}

/* ---- decisions ---- */

/* Returns whether another decision may follow. */
static bool carry_out(struct conductor *c, const struct decide_input *in, const struct decide_output *out,
                      const struct msg_transfer *target)
{
    if (out->action != DECIDE_NOTHING) {
        events_note_decision(c, in, out, target->target_id);
        LOG_DEBUG("decided", LOG_U("action", out->action), LOG_S("why", out->why), LOG_U("term", c->lead.last.term));
    }
    switch (out->action) {
    case DECIDE_START:
    case DECIDE_ADOPT:
        work_begin(c, EVENT_WANT_START, &(struct work){.is_adoption = out->action == DECIDE_ADOPT});
        return true;
    case DECIDE_RESTART:
        work_begin(c, EVENT_WANT_RESTART, &(struct work){.is_on_own_head = true});
        return true;
    case DECIDE_STOP:
        work_begin(c, EVENT_WANT_STOP, &(struct work){0});
        return true;
    case DECIDE_TRANSFER:
        LOG_WARN("handing leadership over", LOG_S("server", c->opts->server_id), LOG_S("to", target->target_id),
                 LOG_S("reason", out->why), LOG_S("state", ready_reason_words(in->reason)->sentence));
        handover_begin(c, target, 0, 0);
        return true;
    case DECIDE_PERMIT:
        permit_grant(c, c->node.health.checked_mono_ns);
        return c->permit.state == PERMIT_HELD;
    default:
        return false;
    }
}

/* Decides and acts until there is nothing left to do, then publishes the new state. */
static void run(struct conductor *c)
{
    struct decide_output out;
    struct decide_input in;
    struct msg_transfer target;
    unsigned decisions = 0;
    bool more;
    clock_check(c);
    place_update(&c->place, &c->node.health, &c->view, c->now_ns);
    work_on_time(c);
    events_record_changes(c);
    operator_on_time(c);
    leave_on_time(c);
    feed_on_time(c);
    operator_pause_beside_rival(c);
    do {
        decide_gather_input(c, &in, &target);
        out = decide_next(&in);
        more = carry_out(c, &in, &out, &target);
    } while (more && ++decisions < DECISIONS_MAX);
    if (c->permit.state == PERMIT_HELD)
        c->permit.held_ns = c->now_ns;
    /* Try again soon if there were too many decisions, or if the permit could not be granted. */
    c->wake_ns = more || out.action == DECIDE_PERMIT ? c->now_ns + LOOK_AGAIN_NS : out.wake_ns;
    report_page(c);
    report_record(c);
    events_record_changes(c);
}

/* ---- events ---- */

/* This process wakes up several times a second. After a longer gap, it was stopped or starved of CPU, and the messages
 * of its workers still wait in their channels. So the gap does not count towards deadlines: otherwise, the workers
 * would seem to be late. */
static void enter(struct conductor *c, uint64_t now_ns)
{
    uint64_t passed_ns = now_ns - c->now_ns;
    if (passed_ns > STANDSTILL_NS) {
        LOG_WARN("The supervisor stood still", LOG_U("ms", passed_ns / MS_NS));
        c->node.verdict_ns += passed_ns;
        c->progress_ns += passed_ns;
        c->work.deadline_ns += passed_ns;
        if (c->rpcd.down_ns != 0)
            c->rpcd.down_ns += passed_ns;
        contact_note_standstill(c, passed_ns);
    }
    c->now_ns = now_ns;
}

int conductor_on_message(struct conductor *c, uint64_t now_ns, struct chan_msg *msg)
{
    int rc = 0;
    enter(c, now_ns);
    conductor_refresh_view(c);
    switch (msg->type) {
    case MSG_LEADERSHIP:
        leadership_on_message(c, msg->body);
        break;
    case MSG_EXPORT_RESULT:
        if (!feed_on_export_result(c, msg))
            start_on_export_result(c, msg);
        break;
    case MSG_HEAD_EVENT:
        events_note_head(c, msg->body);
        permit_on_head_event(c, msg->body);
        break;
    case MSG_REPAIR:
        events_note_repair(c, msg->body);
        break;
    case MSG_QUESTION:
        c->question = *(const struct msg_question *)msg->body;
        (void)conductor_send(c, ROLE_HEALTHD, MSG_HEALTH_QUESTION, 0, &c->question, -1);
        break;
    case MSG_TRANSFER_RESULT:
        handover_on_transfer_result(c, msg);
        break;
    case MSG_HEALTH:
        op_node_on_health(c, msg->body);
        break;
    case MSG_NODE_RESULT:
        work_on_node_result(c, msg);
        break;
    case MSG_ADMIN:
        operator_on_message(c, msg);
        break;
    case MSG_NOTE:
        events_note_admin(c, msg->body);
        break;
    default:
        rc = OC_EPROTO;
    }
    run(c);
    return rc;
}

static void on_consensus_worker(struct conductor *c, bool up)
{
    const struct work_result ended = {.rc = OC_ECLOSED, .text = "the consensus worker ended during the transfer"};
    c->consensus_up = up;
    c->lead.leaderless_ns = c->now_ns;
    if (up)
        return;
    work_handle(c, EVENT_CONSENSUS_DOWN, &ended);
    leadership_on_consensus_down(c);
}

static void on_healthd_worker(struct conductor *c, bool up)
{
    c->healthd_up = up;
    clock_on_healthd(c);
    if (up) {
        op_node_tell_healthd(c);
        if (c->question.l1_news != 0)
            (void)conductor_send(c, ROLE_HEALTHD, MSG_HEALTH_QUESTION, 0, &c->question, -1);
        return;
    }
    /* The next healthd counts from zero, so it could not show that L1 has changed since op-node went back. */
    c->node.health.left_count = 0;
    c->place.went_back = c->place.went_back_from = (struct block_id){0};
    if (c->node.health.facts.endpoint_state != L1_ENDPOINT_NONE)
        c->node.health.facts.endpoint_state = L1_ENDPOINT_SILENT;
    /* The last health check still counts for a while (readiness_expires_ns), but the sequencer may start or stop. */
    work_on_event(c, EVENT_HEALTHD_DOWN);
    work_learn(c, NEWS_SILENCE);
}

void conductor_on_worker(struct conductor *c, uint64_t now_ns, enum proc_role role, bool up)
{
    enter(c, now_ns);
    conductor_refresh_view(c);
    if (role == ROLE_CONSENSUS && up != c->consensus_up)
        on_consensus_worker(c, up);
    else if (role == ROLE_HEALTHD && up != c->healthd_up)
        on_healthd_worker(c, up);
    else if (role == ROLE_RPCD)
        rpcd_health_note(&c->rpcd, up, now_ns);
    c->report.record_due_ns = now_ns;
    run(c);
}

void conductor_on_node(struct conductor *c, uint64_t now_ns, bool up, uint32_t incarnation)
{
    enter(c, now_ns);
    conductor_refresh_view(c);
    op_node_on_process(c, up, incarnation);
    run(c);
}

static uint64_t sooner(uint64_t a_ns, uint64_t b_ns)
{
    return a_ns < b_ns ? a_ns : b_ns;
}

uint64_t conductor_tick(struct conductor *c, uint64_t now_ns)
{
    enter(c, now_ns);
    if (now_ns >= c->report.record_due_ns || now_ns >= c->wake_ns || now_ns >= work_wake_ns(c) ||
        c->sequencer.work == WORK_SUCCESSOR) {
        conductor_refresh_view(c);
        run(c);
    }
    uint64_t wake_ns = sooner(sooner(c->wake_ns, c->report.record_due_ns), work_wake_ns(c));
    uint64_t expires_ns = readiness_expires_ns(c);
    return expires_ns > now_ns ? sooner(expires_ns, wake_ns) : wake_ns;
}

void conductor_begin_shutdown(struct conductor *c, uint64_t now_ns)
{
    enter(c, now_ns);
    conductor_refresh_view(c);
    if (c->is_shutting_down) {
        work_on_event(c, EVENT_NOT_NEEDED);
        return;
    }
    LOG_INFO("stopping OpConductor", LOG_S("server", c->opts->server_id), LOG_B("leader", leadership_is_ours(c)));
    c->is_shutting_down = true;
    report_page(c); /* before op-node is told to stop: see status_answers_leader() */
    /* Until consensus has run, op-node may as well be of another chain, or the leader's. */
    if (c->operators.pause != PAUSE_NONE || c->operators.stopped || !c->lead.is_told) {
        work_on_event(c, EVENT_CANCEL);
        c->io.stop_finished(c->io.ctx);
        return;
    }
    handover_begin_to_best(c, 0, 0);
    report_page(c);
    report_record(c);
}

const struct msg_leadership *conductor_leadership(const struct conductor *c)
{
    return &c->lead.last;
}
