/* Connects the rules of batcher/ to the conductor's inputs and outputs. Nothing here changes the facts, so no fault of
 * op-batcher can move sequencing. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/log.h"
#include "supervisor/conductor/batcher/chain_view.h"

#include <stdio.h>
#include <string.h>

static void record_move(struct conductor *c, const char *from, const char *by)
{
    const struct batcher_assignment *a = &c->batcher.assignment.known;
    const char *why = batcher_reason_text(a->reason);
    struct event_record r;
    if (strcmp(from, a->holder) == 0)
        return;
    if (from[0] == '\0')
        r = milestone_make(MILESTONE_BATCHER, by, "op-batcher was assigned to %s: %s", a->holder, why);
    else if (a->holder[0] == '\0')
        r = milestone_make(MILESTONE_BATCHER, by, "op-batcher was taken from %s: %s", from, why);
    else
        r = milestone_make(MILESTONE_BATCHER, by, "op-batcher moved from %s to %s: %s", from, a->holder, why);
    milestones_put(c, &r);
}

/* `by` is NULL if another member has decided, and otherwise names the operator, if there was one. */
static void note_assignment(struct conductor *c, const struct batcher_assignment *before, const char *by)
{
    const struct batcher_assignment *a = &c->batcher.assignment.known;
    if (a->run == before->run)
        return;
    const char *why = batcher_reason_text(a->reason);
    if (a->holder[0] != '\0')
        LOG_ALWAYS(LOG_INFO, "op-batcher is assigned", LOG_S("holder", a->holder), LOG_S("reason", why));
    else
        LOG_ALWAYS(LOG_INFO, "op-batcher has no holder", LOG_S("reason", why));
    if (by == NULL)
        return;
    record_move(c, before->holder, by);
    char subject[SERVER_ID_SIZE] = "run no op-batcher";
    if (a->holder[0] != '\0')
        snprintf(subject, sizeof subject, "run op-batcher on %.100s", a->holder);
    struct event_record r = event_record_make(RECORDED_DECISION, subject, why);
    r.head = c->facts.cluster.last.head;
    events_put(c, &r);
}

static void run_holder(struct conductor *c)
{
    struct holder *h = &c->batcher.holder;
    const struct holder_step step = holder_advance(h, &c->facts, &c->batcher.assignment.known);
    if (step.action == HOLDER_START)
        c->io.batcher_start(c->io.ctx, h->report.channel_duration);
    else if (step.action == HOLDER_STOP)
        c->io.batcher_stop(c->io.ctx, step.why);
    else if (step.action == HOLDER_FLUSH)
        (void)conductor_send(c, ROLE_HEALTHD, MSG_BATCHER_FLUSH, 0, &(struct msg_empty){0}, -1);
}

/* Every sequencer applies the holder's limits, so that they are still in force after a failover. */
static void send_duties(struct conductor *c)
{
    struct batcher_watch *b = &c->batcher;
    const struct page_server *holder = cluster_find_member(&c->facts.cluster, b->assignment.known.holder);
    struct msg_batcher_duties duties = {.watches_account = b->assignment.known.reason != ASSIGNED_NEVER ||
                                                           b->unmanaged.report.state != UNMANAGED_NONE};
    if (holder != NULL && batcher_is_running(&holder->report.batcher))
        duties.throttle = holder->report.batcher.process.throttle;
    /* A new healthd has no duties and no reading. */
    if (!c->facts.healthd_up)
        b->duties = (struct msg_batcher_duties){0};
    else if (memcmp(&duties, &b->duties, sizeof duties) != 0 &&
             conductor_send(c, ROLE_HEALTHD, MSG_BATCHER_DUTIES, 0, &duties, -1) == 0)
        b->duties = duties;
    if (b->duties.watches_account == 0)
        b->account = (struct batcher_account){0};
}

/* The lost machines may return with op-batcher, its key and blocks that the forced cluster has replaced. The first
 * branch on L1 wins. */
static void flush_forced_cluster(struct conductor *c)
{
    const struct facts *f = &c->facts;
    if (!f->cluster.view_valid)
        return;
    if (c->batcher.was_forced && f->cluster.view.is_forced == 0)
        assignment_flush(&c->batcher.assignment, f);
    c->batcher.was_forced = f->cluster.view.is_forced != 0;
}

static void record_safe_stall(struct conductor *c)
{
    const struct safe_stall_news news = safe_stall_observe(&c->batcher.safe_stall, &c->facts);
    if (news.cause == NULL)
        return;
    struct event_record r =
        event_record_make(RECORDED_SAFE_STALL, news.has_ended ? "ended" : "ongoing", news.cause->text);
    event_copy_text(r.detail, sizeof r.detail, news.cause->name);
    r.head.number = news.number;
    r.duration_us = news.duration_ms * 1000;
    events_put(c, &r);
}

void batcher_on_time(struct conductor *c)
{
    struct batcher_watch *b = &c->batcher;
    const struct facts *f = &c->facts;
    const uint64_t safe_number = chain_view_safe_number(f);
    if (safe_number > b->safe_number && b->safe_number != 0)
        b->posted_s = f->wall_ms / 1000;
    b->safe_number = max_u64(b->safe_number, safe_number);
    struct batcher_assignment before = b->assignment.known;
    assignment_observe(&b->assignment, f);
    note_assignment(c, &before, NULL);
    unmanaged_observe(&b->unmanaged, f, b->assignment.known.holder[0] != '\0');
    before = b->assignment.known;
    assignment_review(&b->assignment, f, (enum unmanaged_state)b->unmanaged.report.state);
    note_assignment(c, &before, "");
    flush_forced_cluster(c);
    run_holder(c);
    send_duties(c);
    record_safe_stall(c);
}

void batcher_on_message(struct conductor *c, const struct chan_msg *msg)
{
    struct batcher_watch *b = &c->batcher;
    if (msg->type == MSG_BATCHER_ACCOUNT) {
        memcpy(&b->account, msg->body, sizeof b->account);
        if (b->account.funds >= FUNDS_COUNT)
            b->account.funds = FUNDS_UNKNOWN;
    } else if (msg->type == MSG_BATCHER_REFUSED) {
        const uint64_t refusal = ((const struct msg_batcher_refused *)msg->body)->refusal;
        b->refusal = refusal < BATCHER_REFUSAL_COUNT ? (enum batcher_refusal)refusal : BATCHER_REFUSED_NOTHING;
        b->refused_ns = c->facts.now_ns;
    } else if (((const struct msg_batcher_calls *)msg->body)->is_managed != 0) {
        holder_on_calls(&b->holder, &c->facts, msg->body);
    } else {
        unmanaged_on_calls(&b->unmanaged, &c->facts, msg->body);
    }
}

int batcher_on_request(struct conductor *c, const struct msg_admin *request, char ret_text[TEXT_SIZE])
{
    const struct batcher_assignment before = c->batcher.assignment.known;
    const int rc = assignment_on_request(&c->batcher.assignment, &c->facts, request, ret_text);
    note_assignment(c, &before, request->who);
    return rc;
}

struct batcher_report batcher_make_report(const struct conductor *c)
{
    const struct batcher_watch *b = &c->batcher;
    const bool has_refused = !condition_has_lasted(b->refused_ns, LIMIT_BATCHER_REFUSAL_MS, c->facts.now_ns);
    return (struct batcher_report){.fitness = holder_find_fitness(&c->facts),
                                   .refusal = has_refused ? b->refusal : BATCHER_REFUSED_NOTHING,
                                   .assignment = b->assignment.known,
                                   .process = b->holder.report,
                                   .unmanaged = b->unmanaged.report,
                                   .account = b->account,
                                   .posted_s = b->posted_s};
}
