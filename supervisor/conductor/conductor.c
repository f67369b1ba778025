/* The conductor's entry points. Each event goes to its observer. Then the conductor decides, acts, and publishes. */
#include "supervisor/conductor/conductor.h"

#include "shared/base/err.h"
#include "shared/base/log.h"
#include "supervisor/conductor/conductor_internal.h"

#include <stdlib.h>

/* ---- life ---- */

static int send_for_sequencer(void *ctx, enum proc_role to, enum msg_type type, uint64_t request_id, const void *body,
                              int fd)
{
    struct conductor *c = ctx;
    if (sequencer_lets_go(&c->sequencer)) /* op-node will ask whether it leads */
        report_page(c);
    return conductor_send(c, to, type, request_id, body, fd);
}

struct conductor *conductor_new(const struct options *opts, const struct conductor_io *io, uint64_t now_ns)
{
    struct conductor *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    c->io = *io;
    facts_init(&c->facts, opts, now_ns);
    c->sequencer.facts = &c->facts;
    c->sequencer.port = (struct sequencer_port){c, send_for_sequencer, news_take_outcome};
    c->wait.until_ns = c->report.record_due_ns = now_ns;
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
        c->facts.cluster.page = reader;
}

const struct page_supervisor *conductor_page(const struct conductor *c)
{
    return &c->status;
}

const struct msg_leadership *conductor_leadership(const struct conductor *c)
{
    return &c->facts.cluster.last;
}

/* ---- around each event ---- */

static void take_time(struct conductor *c, uint64_t now_ns)
{
    uint64_t passed_ns = facts_take_time(&c->facts, now_ns, c->io.wall_ms(c->io.ctx));
    if (passed_ns == 0)
        return;
    LOG_WARN("The supervisor process was blocked or suspended", LOG_U("ms", passed_ns / MS_NS));
    contacts_note_standstill(&c->contacts, passed_ns);
    tenure_note(&c->tenure, TENURE_SUSPENDED, now_ns);
    sequencer_on_standstill(&c->sequencer, passed_ns);
}

static void look(struct conductor *c)
{
    facts_read_page(&c->facts, c->tenure.term.building_ns);
    fence_look_at_members(&c->fence, &c->facts);
}

static void tell_clock(struct conductor *c)
{
    struct facts *f = &c->facts;
    const struct msg_clock m = {.is_trusted = !f->clock.is_wrong, .offset_ms = f->clock.offset_ms};
    if (f->healthd_up && f->cluster.view_valid && !f->clock.healthd_knows &&
        conductor_send(c, ROLE_HEALTHD, MSG_CLOCK, 0, &m, -1) == 0)
        clock_note_told(&f->clock, f->now_ns);
}

static void run(struct conductor *c)
{
    tell_clock(c);
    facts_update_place(&c->facts);
    operator_on_time(c);
    end_node_on_time(c);
    sequencer_on_time(&c->sequencer);
    carry_out_decisions(c);
    report_page(c);
    report_record(c);
}

/* ---- events ---- */

static void on_leadership(struct conductor *c, const struct msg_leadership *m)
{
    operator_on_orders(c, &m->orders);
    news_take_leadership(c, cluster_take_leadership(&c->facts.cluster, m, c->facts.now_ns));
    if (m->fresh_bootstrap != 0 && c->facts.orders.resumed_ns != 0)
        (void)conductor_send(c, ROLE_CONSENSUS, MSG_RELEASE_HOLD, 0, &(struct msg_empty){0}, -1);
}

static void on_head_event(struct conductor *c, const struct msg_head_event *m)
{
    events_note_head(c, m);
    if (m->kind >= HEAD_ADOPTED) {
        tenure_note(&c->tenure, TENURE_HEAD_REPLACED, c->facts.now_ns);
        c->remedy_tried.trouble = TROUBLE_NONE; /* the block at which op-node sticks may be gone */
    }
    sequencer_on_head_event(&c->sequencer, m);
}

int conductor_on_message(struct conductor *c, uint64_t now_ns, struct chan_msg *msg)
{
    int rc = 0;
    take_time(c, now_ns);
    look(c);
    switch (msg->type) {
    case MSG_LEADERSHIP:
        on_leadership(c, msg->body);
        break;
    case MSG_EXPORT_RESULT:
        (void)carry_out_assessment(c); /* op-node may have left these blocks meanwhile */
        sequencer_on_export_result(&c->sequencer, msg);
        break;
    case MSG_HEAD_EVENT:
        on_head_event(c, msg->body);
        break;
    case MSG_REPAIR:
        events_note_repair(c, msg->body);
        break;
    case MSG_ORDER_NEWS:
        events_note_order(c, msg->body);
        break;
    case MSG_QUESTION:
        c->question = *(const struct msg_question *)msg->body;
        (void)conductor_send(c, ROLE_HEALTHD, MSG_HEALTH_QUESTION, 0, &c->question, -1);
        break;
    case MSG_LAST_BLOCK_DONE:
        sequencer_on_last_block(&c->sequencer, msg->body);
        break;
    case MSG_TRANSFER_RESULT:
        sequencer_on_transfer_result(&c->sequencer, msg);
        break;
    case MSG_HEALTH:
        news_take_health(c, msg->body);
        break;
    case MSG_NODE_RESULT:
        news_take_node_result(c, msg);
        break;
    case MSG_ADMIN:
        operator_on_message(c, msg);
        break;
    case MSG_END_NODE:
        end_node_on_refusal(c, msg->request_id);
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

static void tell_process(struct conductor *c)
{
    const struct op_node *n = &c->facts.node;
    const struct msg_node_event body = {.up = n->sequencer != SEQUENCER_DOWN, .node_incarnation = n->incarnation};
    if (n->is_managed)
        (void)conductor_send(c, ROLE_HEALTHD, MSG_NODE_EVENT, 0, &body, -1);
}

static void on_consensus_worker(struct conductor *c, bool up)
{
    const struct leadership_news news = cluster_take_worker(&c->facts.cluster, up, c->facts.now_ns);
    if (!up)
        sequencer_on_event(&c->sequencer, EVENT_CONSENSUS_DOWN);
    news_take_leadership(c, news);
}

static void on_healthd_worker(struct conductor *c, bool up)
{
    facts_take_healthd(&c->facts, up);
    if (!up) {
        sequencer_on_event(&c->sequencer, EVENT_HEALTHD_DOWN);
        return;
    }
    tell_process(c);
    if (c->question.l1_news != 0)
        (void)conductor_send(c, ROLE_HEALTHD, MSG_HEALTH_QUESTION, 0, &c->question, -1);
}

static void on_rpcd_worker(struct conductor *c, bool up)
{
    rpcd_health_note(&c->facts.rpcd, up, c->facts.now_ns);
    if (!up) /* the next one counts its requests anew */
        c->endings.count = 0;
}

void conductor_on_worker(struct conductor *c, uint64_t now_ns, enum proc_role role, bool up)
{
    take_time(c, now_ns);
    look(c);
    if (role == ROLE_CONSENSUS && up != c->facts.cluster.is_up)
        on_consensus_worker(c, up);
    else if (role == ROLE_HEALTHD && up != c->facts.healthd_up)
        on_healthd_worker(c, up);
    else if (role == ROLE_RPCD)
        on_rpcd_worker(c, up);
    c->report.record_due_ns = now_ns;
    run(c);
}

void conductor_note_rpcd_hang(struct conductor *c, uint64_t now_ns)
{
    rpcd_health_note_hang(&c->facts.rpcd, now_ns);
}

void conductor_set_rpcd_cut_off(struct conductor *c, uint64_t now_ns, bool is_cut_off)
{
    if (is_cut_off == c->facts.rpcd.is_cut_off)
        return;
    if (is_cut_off)
        LOG_ERROR("rpcd has no channel to consensus, so this node cannot commit; retrying");
    take_time(c, now_ns);
    look(c);
    c->facts.rpcd.is_cut_off = is_cut_off;
    run(c);
}

void conductor_on_node(struct conductor *c, uint64_t now_ns, bool up, uint32_t incarnation)
{
    take_time(c, now_ns);
    look(c);
    op_node_take_process(&c->facts.node, up, incarnation);
    end_node_on_process(c, up);
    if (up)
        tenure_note(&c->tenure, TENURE_REPAIRED, now_ns);
    tell_process(c);
    sequencer_on_process(&c->sequencer, up);
    run(c);
}

static uint64_t find_wake_ns(const struct conductor *c)
{
    return limit_shorter(limit_shorter(c->wait.until_ns, c->report.record_due_ns), sequencer_wake_ns(&c->sequencer));
}

uint64_t conductor_tick(struct conductor *c, uint64_t now_ns)
{
    bool is_due = now_ns >= find_wake_ns(c) || c->sequencer.step == WORK_SUCCESSOR;
    take_time(c, now_ns);
    if (is_due) {
        look(c);
        run(c);
    }
    return find_wake_ns(c);
}

void conductor_begin_shutdown(struct conductor *c, uint64_t now_ns)
{
    struct facts *f = &c->facts;
    take_time(c, now_ns);
    look(c);
    if (f->orders.is_shutting_down) {
        sequencer_on_event(&c->sequencer, EVENT_NOT_NEEDED);
        return;
    }
    LOG_INFO("stopping OpConductor", LOG_S("server", f->opts->server_id),
             LOG_B("leader", cluster_is_led_here(&f->cluster)));
    f->orders.is_shutting_down = true;
    (void)carry_out_assessment(c);
    report_page(c); /* before op-node is told to stop: see status_answers_leader() */
    /* Until consensus has run, op-node may as well be of another chain, or the leader's. */
    if (facts_is_left_alone(f) || !f->cluster.is_told) {
        sequencer_on_event(&c->sequencer, EVENT_CANCEL);
        c->io.stop_finished(c->io.ctx);
        return;
    }
    carry_out_leaving(c, 0, 0);
    (void)carry_out_assessment(c);
    report_page(c);
    report_record(c);
}
