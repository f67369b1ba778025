#include "healthd/l1/l1_origin_requests.h"

#include "healthd/l1/l1_errors.h"
#include "healthd/l1/l1_heads.h"
#include "healthd/l1/l1_schedule_and_backoff.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define CALL_TIMEOUT_MS 4000
/* How long an L1 origin stays confirmed as canonical without a new request, provided that the endpoint's newer heads
 * descend from the head that it had at the confirmation. The time is limited because a load balancer may have served
 * that head and the origin from different branches of L1. */
#define RECONFIRM_MS 60000
#define SERVICE_UNAVAILABLE 503

struct l1_watch {
    struct outbound *outbound;
    const char *url;
    l1_watch_fn changed;
    void *ctx;
    struct msg_evidence_query query;
    bool has_reorg_sign, has_begun;
    struct l1_schedule schedule;
    uint64_t chain_id; /* The endpoint's chain ID, or 0 if the next check must request it. */
    struct l1_heads heads;
    struct block_id confirmed_on; /* The endpoint's head when a request last confirmed an origin. */
    uint64_t reconfirm_ms;
    int64_t quota_code;
    long failed_status; /* The HTTP status of the last failure. */
    /* The fields below hold the last reported result. */
    enum l1_endpoint state;
    struct l1_view view;
    struct endpoint_report report;
    uint64_t answered_id, expires_ms;
    /* The fields below describe the check in progress. */
    struct rpc_call *call;
    struct msg_evidence_query asked;
    struct l1_view found;
    uint64_t head_timestamp;
    size_t position; /* The position in `asked` of the origin that is being requested. */
    size_t low, end; /* The positions in `asked` that remain in the search for the first reorged origin. */
    bool is_any_replaced;
    struct l1_tip tip;
    /* The request for another module (l1_watch_ask). */
    struct rpc_call *other_call;
    rpc_done_fn other_done;
    void *other_ctx;
};

static uint64_t read_clock_ms(void)
{
    return clock_mono_ns() / MS_NS;
}

static void report(struct l1_watch *w, enum l1_endpoint state, const struct l1_view *view, uint64_t head_timestamp)
{
    if (state == w->state && memcmp(view, &w->view, sizeof *view) == 0 && w->quota_code == w->report.quota_code)
        return;
    if (state == L1_ENDPOINT_OTHER_CHAIN && w->state != state)
        LOG_ERROR("Ignoring --l1.rpc: it has a different chain ID, or none of this chain's L1 origins",
                  LOG_U("chain_id", w->chain_id), LOG_U("expected", w->asked.l1_id));
    if (hash_is_known(view->replacement_hash) && !block_id_equal(&view->replaced, &w->view.replaced))
        LOG_WARN("L1 reorg detected: an L1 origin of the chain is no longer canonical",
                 LOG_U("number", view->replaced.number), LOG_HASH("origin", view->replaced.hash),
                 LOG_HASH("instead", view->replacement_hash));
    w->state = state;
    w->view = *view;
    w->report = (struct endpoint_report){.head_timestamp = head_timestamp, .quota_code = w->quota_code};
    w->changed(w->ctx, state, w->answered_id, view, &w->report);
}

static void finish(struct l1_watch *w, enum l1_endpoint state)
{
    struct l1_schedule *s = &w->schedule;
    if (s->failures > 1)
        LOG_INFO("--l1.rpc responds again", LOG_U("failures", s->failures));
    s->failures = 0;
    s->is_ignored = state != L1_ENDPOINT_OK;
    w->quota_code = 0;
    w->answered_id = w->chain_id;
    w->expires_ms = read_clock_ms() + (l1_schedule_due_ms(s, L1_TRIGGER_PERIOD) - s->begun_ms) + L1_WATCH_GRACE_MS;
    if (s->is_ignored)
        report(w, state, &(struct l1_view){0}, 0);
    else
        report(w, state, &w->found, w->head_timestamp);
    /* The endpoint was on another chain, or lacked one of this chain's L1 origins. The URL may have been pointed at
     * another network, so read the chain ID again in the next check. */
    if (s->is_ignored || w->is_any_replaced)
        w->chain_id = 0;
}

static void fail(struct l1_watch *w, const struct rpc_answer *a)
{
    struct l1_schedule *s = &w->schedule;
    const int64_t quota_code = l1_error_quota_code(a);
    s->failures++;
    s->failed_ms = read_clock_ms();
    s->retry_after_ms = a->retry_after_ms;
    s->is_overloaded = quota_code != 0 || a->http_status == SERVICE_UNAVAILABLE;
    s->was_urgent = s->is_urgent;
    if (s->failures == 1 || quota_code != w->quota_code || a->http_status != w->failed_status)
        l1_error_log(a, w->url, l1_schedule_backoff_ms(s));
    w->quota_code = quota_code;
    w->failed_status = a->http_status;
    /* After an outage, the URL may lead to another network, so read the chain ID again. Skip that under a rate limit,
     * where the extra request could make every retry fail. */
    if (quota_code == 0 && s->failures > 1)
        w->chain_id = 0;
    report(w, w->state, &w->view, w->report.head_timestamp);
}

static void ask(struct l1_watch *w, const char *method, const char *params, rpc_done_fn done)
{
    l1_schedule_note_request(&w->schedule, read_clock_ms());
    w->call = rpc_start(w->outbound, w->url, method, params, CALL_TIMEOUT_MS, done, w);
    if (w->call == NULL)
        fail(w, &(struct rpc_answer){.rc = NODE_UNREACHABLE, .text = "out of memory"});
}

static void ask_block(struct l1_watch *w, uint64_t number, rpc_done_fn done)
{
    char params[48];
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",false]", number);
    ask(w, "eth_getBlockByNumber", params, done);
}

static bool read_block(const struct rpc_answer *a, struct block_id *ret, uint8_t ret_parent[HASH_SIZE])
{
    return a->rc == NODE_OK &&
           rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(a->result, "number"), &ret->number) == 0 &&
           rpc_get_hash(cJSON_GetObjectItemCaseSensitive(a->result, "hash"), ret->hash) == 0 &&
           rpc_get_hash(cJSON_GetObjectItemCaseSensitive(a->result, "parentHash"), ret_parent) == 0 &&
           ret->number < UINT64_MAX;
}

static void on_origin(void *ctx, const struct rpc_answer *a);

static void ask_origin(struct l1_watch *w, size_t position)
{
    w->position = position;
    ask_block(w, query_origin_at(&w->asked, position).number, on_origin);
}

static void note_replaced(struct l1_watch *w, const struct block_id *origin, const struct block_id *replacement)
{
    w->found.replaced = *origin;
    memcpy(w->found.replacement_hash, replacement->hash, HASH_SIZE);
}

/* Handles one step of the binary search for the first L1 origin that was reorged out. The response is the endpoint's
 * block at the height of one origin. An origin of the committed chain is reported as reorged out only if this block
 * differs from it and has the preceding origin as its parent. Both must be seen in one response, because a load
 * balancer may send each request to a server on a different branch of L1. */
static void on_origin(void *ctx, const struct rpc_answer *a)
{
    struct l1_watch *w = ctx;
    const struct block_id origin = query_origin_at(&w->asked, w->position);
    const uint8_t *before = query_origin_hash(&w->asked, origin.number - 1);
    struct block_id block;
    uint8_t parent_hash[HASH_SIZE];
    w->call = NULL;
    /* A null result means that a load balancer sent the request to a lagging server, which lacks this block. Report
     * what is known so far. */
    if (a->rc == NODE_OK && cJSON_IsNull(a->result)) {
        finish(w, L1_ENDPOINT_OK);
        return;
    }
    if (!read_block(a, &block, parent_hash) || block.number != origin.number) {
        fail(w, a);
        return;
    }
    if (block_id_equal(&block, &origin)) {
        w->found.confirmed = block;
        w->confirmed_on = w->found.head;
        w->reconfirm_ms = w->schedule.begun_ms + RECONFIRM_MS;
        w->low = w->position + 1;
    } else if (w->position == 0) {
        finish(w, L1_ENDPOINT_OTHER_CHAIN);
        return;
    } else if (before != NULL && memcmp(parent_hash, before, HASH_SIZE) == 0) {
        w->found.confirmed = query_origin_at(&w->asked, w->position - 1);
        note_replaced(w, &origin, &block);
        w->is_any_replaced = true;
        w->low = w->end;
    } else {
        /* The only new origin may be that of discarded blocks (evidence_query.c). The origins between it and the
         * chain's are not listed, so the search cannot find where its reorg begins. It proves no rewind. */
        if (before == NULL && w->asked.origin_count == 1 && origin.number == w->asked.first_origin)
            note_replaced(w, &origin, &block);
        w->is_any_replaced = true;
        w->end = w->position;
    }
    if (w->low < w->end)
        ask_origin(w, w->low + (w->end - w->low) / 2);
    else
        finish(w, L1_ENDPOINT_OK);
}

/* Returns true if an L1 origin is known to be canonical without a further request. That holds if the endpoint's head
 * descends from the origin, or from the head that the endpoint had when it recently confirmed the origin. */
static bool is_confirmed(const struct l1_watch *w, const struct block_id *origin)
{
    const bool was_confirmed = block_id_equal(origin, &w->view.confirmed) && w->schedule.begun_ms < w->reconfirm_ms &&
                               l1_heads_has(&w->heads, &w->confirmed_on);
    return l1_heads_has(&w->heads, &w->found.head) && (l1_heads_has(&w->heads, origin) || was_confirmed);
}

static void check_origins(struct l1_watch *w)
{
    (void)l1_heads_note(&w->heads, &w->found.head, w->found.parent_hash);
    w->low = 0;
    w->end = query_count_up_to(&w->asked, w->found.head.number);
    const struct block_id newest = w->end > 0 ? query_origin_at(&w->asked, w->end - 1) : (struct block_id){0};
    if (w->end == 0 || is_confirmed(w, &newest)) {
        w->found.confirmed = newest;
        finish(w, L1_ENDPOINT_OK);
        return;
    }
    /* If the last check found a reorged origin, request that origin first instead of repeating the binary search. The
     * search is slow, and its result counts as evidence only until the next L1 block arrives. */
    const uint64_t replaced = w->view.replaced.number;
    const bool was_replaced = hash_is_known(w->view.replacement_hash) && replaced <= newest.number &&
                              query_origin_hash(&w->asked, replaced) != NULL;
    ask_origin(w, (was_replaced ? query_count_up_to(&w->asked, replaced) : w->end) - 1);
}

static void on_parent(void *ctx, const struct rpc_answer *a)
{
    struct l1_watch *w = ctx;
    struct block_id block;
    uint8_t parent_hash[HASH_SIZE];
    w->call = NULL;
    if (read_block(a, &block, parent_hash))
        (void)l1_heads_note(&w->heads, &block, parent_hash);
    if (a->rc == NODE_OK)
        check_origins(w);
    else
        fail(w, a);
}

static void on_head(void *ctx, const struct rpc_answer *a)
{
    struct l1_watch *w = ctx;
    const uint64_t last_number = w->view.head.number, last_timestamp = w->report.head_timestamp;
    w->call = NULL;
    if (!read_block(a, &w->found.head, w->found.parent_hash)) {
        fail(w, a);
        return;
    }
    (void)rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(a->result, "timestamp"), &w->head_timestamp);
    w->tip = (struct l1_tip){.number = w->found.head.number};
    (void)rpc_get_quantity(cJSON_GetObjectItemCaseSensitive(a->result, "baseFeePerGas"), &w->tip.base_fee_wei);
    if (last_timestamp != 0 && w->head_timestamp >= last_timestamp && w->found.head.number > last_number)
        w->schedule.block_ms = (w->head_timestamp - last_timestamp) * 1000 / (w->found.head.number - last_number);
    /* If exactly one L1 block was missed since the last check, fetch it, so that the endpoint's recent heads (w->heads)
     * stay linked by their parent hashes. Without that link, every check would need an extra request to confirm an
     * origin below the missed block. */
    if (w->heads.end != 0 && w->found.head.number - 1 == w->heads.end && !w->schedule.is_urgent)
        ask_block(w, w->heads.end, on_parent);
    else
        check_origins(w);
}

static void ask_head(struct l1_watch *w)
{
    if (w->asked.l1_id != 0 && w->chain_id != w->asked.l1_id)
        finish(w, L1_ENDPOINT_OTHER_CHAIN);
    else
        ask(w, "eth_getBlockByNumber", "[\"latest\",false]", on_head);
}

static void on_chain_id(void *ctx, const struct rpc_answer *a)
{
    struct l1_watch *w = ctx;
    w->call = NULL;
    if (a->rc == NODE_OK && rpc_get_quantity(a->result, &w->chain_id) == 0)
        ask_head(w);
    else
        fail(w, a);
}

static void begin(struct l1_watch *w, uint64_t now_ms)
{
    if (w->has_reorg_sign || w->is_any_replaced || w->schedule.is_urgent || w->schedule.failures > 0)
        w->reconfirm_ms = 0;
    w->schedule.begun_ms = now_ms;
    /* A sign of a reorg can start a check long before the routine check was due. If this check fails, the last view of
     * L1 must not stay valid for long, so limit its remaining lifetime. */
    w->expires_ms = min_u64(w->expires_ms, now_ms + L1_PERIOD_MS + L1_WATCH_GRACE_MS);
    w->has_begun = true;
    w->head_timestamp = 0;
    w->has_reorg_sign = w->is_any_replaced = false;
    w->asked = w->query;
    w->found = (struct l1_view){0};
    if (w->chain_id != 0)
        ask_head(w);
    else
        ask(w, "eth_chainId", "[]", on_chain_id);
}

struct l1_watch *l1_watch_new(struct outbound *h, const char *url, l1_watch_fn changed, void *ctx)
{
    struct l1_watch *w = malloc(sizeof *w);
    if (w != NULL)
        *w = (struct l1_watch){
            .outbound = h, .url = url, .changed = changed, .ctx = ctx, .schedule.block_ms = L1_SLOT_S * 1000};
    return w;
}

void l1_watch_free(struct l1_watch *w)
{
    if (w == NULL)
        return;
    rpc_cancel(w->call);
    rpc_cancel(w->other_call);
    free(w);
}

void l1_watch_set_query(struct l1_watch *w, const struct msg_evidence_query *query)
{
    const bool is_newly_suspected = query->suspects_reorg > w->query.suspects_reorg;
    if (is_newly_suspected || query->reorg_fingerprint != w->query.reorg_fingerprint || query->l1_id != w->query.l1_id)
        w->has_reorg_sign = true;
    w->schedule.is_urgent = query->suspects_reorg != 0;
    w->query = *query;
}

static enum l1_trigger find_trigger(const struct l1_watch *w)
{
    const uint64_t highest = w->query.l1_number;
    const bool is_behind = w->state == L1_ENDPOINT_OK && w->view.head.number < highest;
    if (w->has_reorg_sign)
        return L1_TRIGGER_REORG_SIGN;
    if (highest != w->asked.l1_number && (is_behind || w->schedule.is_urgent))
        return L1_TRIGGER_BLOCK;
    /* The endpoint shows a reorg, which counts as evidence only if the endpoint also has the newest L1 block that any
     * member has seen. An endpoint that receives each block slightly late would be one block behind at every check, so
     * ask it again soon. */
    if (hash_is_known(w->view.replacement_hash) && w->view.head.number + 1 == highest)
        return L1_TRIGGER_EVIDENCE;
    return L1_TRIGGER_PERIOD;
}

uint64_t l1_watch_tick(struct l1_watch *w, uint64_t now_ns)
{
    const uint64_t now_ms = now_ns / MS_NS;
    if (now_ms >= w->expires_ms)
        report(w, L1_ENDPOINT_UNREACHABLE, &(struct l1_view){0}, 0);
    if (w->call == NULL && (!w->has_begun || now_ms >= l1_schedule_due_ms(&w->schedule, find_trigger(w))))
        begin(w, now_ms);
    uint64_t next_ns = UINT64_MAX;
    if (w->call == NULL)
        next_ns = l1_schedule_due_ms(&w->schedule, find_trigger(w)) * MS_NS;
    if (now_ms < w->expires_ms)
        next_ns = min_u64(next_ns, w->expires_ms * MS_NS);
    return next_ns;
}

bool l1_watch_is_free(const struct l1_watch *w, bool can_wait, struct l1_tip *ret_tip)
{
    *ret_tip = w->tip;
    return w->state == L1_ENDPOINT_OK && w->call == NULL && w->other_call == NULL && w->schedule.failures == 0 &&
           !w->schedule.is_urgent && !(can_wait && l1_schedule_is_tight(&w->schedule, read_clock_ms()));
}

static void on_other_answer(void *ctx, const struct rpc_answer *a)
{
    struct l1_watch *w = ctx;
    w->other_call = NULL;
    if (l1_error_quota_code(a) != 0)
        fail(w, a);
    w->other_done(w->other_ctx, a);
}

void l1_watch_ask(struct l1_watch *w, const char *method, const char *params, rpc_done_fn done, void *ctx)
{
    l1_schedule_note_request(&w->schedule, read_clock_ms());
    w->other_done = done;
    w->other_ctx = ctx;
    w->other_call = rpc_start(w->outbound, w->url, method, params, CALL_TIMEOUT_MS, on_other_answer, w);
}
