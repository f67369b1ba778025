#include "rpcd/methods/cluster_history.h"

#include "rpcd/history/review_json.h"
#include "rpcd/history_copies/copier.h"
#include "rpcd/methods/methods.h"
#include "rpcd/status/heads.h"
#include "shared/base/clock.h"
#include "shared/shm/page_members.h"

#include <stdlib.h>
#include <string.h>

#define DAY_MS (UINT64_C(24) * 3600 * 1000)
#define PAGE_PERIOD_MS (7 * DAY_MS)
#define PAGE_LINES 20

struct query {
    struct copier_waiter waiter;
    struct rpcd *app;
    struct rpc_call *call; /* One of these two gets the answer. */
    struct http_request *request;
    struct history_period period;
    bool has_end;
    uint64_t max_lines;
    struct history_present present;
    struct text answer;
};

/* ---- the present ---- */

static uint64_t find_now_ms(const struct status *s)
{
    struct page_supervisor supervisor;
    (void)status_read_supervisor(s, &supervisor);
    return status_cluster_time_ms(&supervisor);
}

/* A member of 0.6.0 reports no key, and is asked for nothing. */
static bool is_silent(const struct query *q, const struct page_server *m)
{
    const bool is_asked = m->report.history_key != HISTORY_KEY_NONE && strcmp(m->id, q->present.node) != 0;
    return m->report_age_ms > LIMIT_UNREACHABLE_MS || m->is_connected == 0 ||
           (is_asked && !history_copier_has_fetched(q->app->history_copier, &q->waiter, m->id));
}

static void read_members(struct query *q, const struct page_consensus *c)
{
    const struct status *s = &q->app->status;
    struct history_present *p = &q->present;
    bool is_member = false;
    FOR_EACH_PAGE_SERVER (m, c) {
        struct history_member *member = &p->members[m - c->servers];
        struct event_record newest;
        *member = (struct history_member){.key = m->report.history_key,
                                          .silent_ms = is_silent(q, m) ? max_u64(m->report_age_ms, 1) : 0,
                                          .is_replica = page_server_only_follows(m)};
        memcpy(member->name, m->id, sizeof member->name);
        if (heads_are_usable(c, m))
            p->safe_head = max_u64(p->safe_head, heads_derived_number(&m->report));
        if (strcmp(m->id, p->node) != 0)
            continue;
        is_member = true;
        if (s->history != NULL && event_reader_get(s->history, event_reader_newest(s->history), &newest) == 0)
            member->key = history_key_of(&newest);
    }
    p->member_count = is_member ? (unsigned)c->server_count : 0;
}

/* The supervisor sees no stall while members are paused after their start, and at first on a witness, although no block
 * comes. A node outside the cluster sees no blocks even if the chain continues. */
static void read_stall(const struct status *s, const struct page_supervisor *supervisor, const struct page_consensus *c,
                       struct history_present *p)
{
    struct page_health health;
    if (p->member_count == 0 || p->halt.kind != HALT_NONE || p->is_shadowing)
        return;
    (void)status_read_health(s, &health);
    const uint64_t mono_ms = clock_mono_ms(), block_ms = health.last.block_time_ms;
    p->stall_ms = (uint64_t)status_stall_ms(supervisor);
    p->is_paused_gap = p->stall_ms == 0 && c->head_valid != 0 &&
                       saturating_sub(mono_ms, c->head_changed_ms) > (block_ms != 0 ? 2 * block_ms : LIMIT_NO_BLOCK_MS);
    if (p->is_paused_gap)
        p->stall_ms = heads_block_age_ms(c, &health.last, mono_ms, p->now_ms);
}

static void read_present(struct query *q)
{
    const struct status *s = &q->app->status;
    struct history_present *p = &q->present;
    struct page_consensus c;
    struct page_supervisor supervisor;
    const struct halt *halt = status_read_halt(s);
    (void)status_read_supervisor(s, &supervisor);
    (void)status_read_consensus(s, &c);
    *p = (struct history_present){.now_ms = status_cluster_time_ms(&supervisor),
                                  .head = c.head.number,
                                  .is_shadowing = status_read_shadow(s).mode != SHADOW_OFF};
    memcpy(p->node, s->config->server_id, sizeof p->node);
    if (halt != NULL && halt->kind > HALT_PREPARED)
        p->halt = *halt;
    read_members(q, &c);
    read_stall(s, &supervisor, &c, p);
    p->has_doubtful_clock = p->member_count > 1 && supervisor.cluster_time_lead_ms == 0;
}

/* ---- the answer ---- */

static size_t count_records(const struct event_reader *ring)
{
    return ring != NULL ? event_reader_newest(ring) + 1 - event_reader_oldest(ring) : 0;
}

/* This may run in a thread, which can read the rings like any other reader. */
static void make_answer(void *ctx)
{
    struct query *q = ctx;
    const struct status *s = &q->app->status;
    const size_t own_max = count_records(s->history), copies_max = count_records(s->copies);
    struct event_record *records = malloc((own_max + copies_max + 1) * sizeof *records);
    struct review review = {0};
    size_t count = 0;
    if (records != NULL && own_max > 0)
        count = history_records_read(s->history, q->present.node, 0, own_max, records);
    if (records != NULL && copies_max > 0)
        count += history_records_read(s->copies, NULL, 0, copies_max, records + count);
    if (records != NULL && review_make(records, count, &q->present, q->period, &review))
        review_put_json(&review, q->max_lines, &q->answer);
    else
        q->answer.failed = true;
    free(review.lines.at);
    free(records);
}

static void reply(void *ctx)
{
    struct query *q = ctx;
    if (q->call != NULL)
        rpc_reply_text(q->call, &q->answer);
    else
        text_respond(&q->answer, q->request, "application/json");
    free(q);
}

static void start(void *ctx)
{
    struct query *q = ctx;
    const struct status *s = &q->app->status;
    read_present(q);
    if (!q->has_end)
        q->period.until_ms = q->present.now_ms;
    const size_t bytes = (count_records(s->history) + count_records(s->copies)) * EVENT_RECORD_BYTES;
    client_queue_work(&q->app->client_queue, CLIENT_QUEUE_OTHERS, bytes, make_answer, reply, q);
}

static void on_copied(struct copier_waiter *waiter)
{
    struct query *q = (struct query *)waiter;
    client_queue_add(&q->app->client_queue, CLIENT_QUEUE_OTHERS, start, q);
}

static bool ask(const struct query *query)
{
    struct query *q = malloc(sizeof *q);
    if (q == NULL)
        return false;
    *q = *query;
    q->waiter.done = on_copied;
    history_copier_await(q->app->history_copier, &q->waiter);
    return true;
}

/* Leaves *ret_ms as it is if the argument is missing. If it is invalid, answers the call and returns false. */
static bool read_time(struct rpc_call *call, unsigned index, uint64_t now_ms, uint64_t *ret_ms)
{
    if (index >= call->args.count || json_span_is(call->args.value[index], "null"))
        return true;
    const struct json_span value = call->args.value[index];
    const size_t sign = value.at[0] == '-' ? 1 : 0;
    if (json_u64_decode((struct json_span){value.at + sign, value.len - sign}, ret_ms) != 0) {
        rpc_reply_error(call, JSONRPC_INVALID_PARAMS,
                        "invalid argument %u: want a Unix time in milliseconds, or an age as a negative number", index);
        return false;
    }
    *ret_ms = sign != 0 ? saturating_sub(now_ms, *ret_ms) : min_u64(*ret_ms, now_ms);
    return true;
}

void answer_cluster_history(struct rpc_call *call)
{
    const uint64_t now_ms = find_now_ms(&call->app->status);
    struct query q = {.app = call->app, .call = call, .period.until_ms = now_ms};
    if (!read_time(call, 1, now_ms, &q.period.until_ms))
        return;
    q.has_end = q.period.until_ms < now_ms;
    q.period.since_ms = saturating_sub(q.period.until_ms, DAY_MS);
    if (!read_time(call, 0, now_ms, &q.period.since_ms))
        return;
    if (!rpc_arg_u64(call, 2, &q.max_lines))
        q.max_lines = UINT64_MAX;
    if (q.period.since_ms > q.period.until_ms)
        rpc_reply_error(call, JSONRPC_INVALID_PARAMS, "invalid argument 1: the period ends before it begins");
    else if (!ask(&q))
        rpc_reply_error(call, JSONRPC_SERVER, "out of memory");
}

void cluster_history_serve_page(struct rpcd *app, struct http_request *req)
{
    const uint64_t since_ms = saturating_sub(find_now_ms(&app->status), PAGE_PERIOD_MS);
    http_request_add_header(req, "Cache-Control: no-store\r\n");
    http_request_add_header(req, "X-Content-Type-Options: nosniff\r\n");
    if (!ask(&(struct query){.app = app, .request = req, .period.since_ms = since_ms, .max_lines = PAGE_LINES}))
        http_respond_text(req, 503, "out of memory\n");
}
