#include "healthd/l1/l1_watch.h"

#include "healthd/l1/l1_heads.h"
#include "healthd/rpc/jsonrpc.h"
#include "shared/base/clock.h"
#include "shared/base/known_secrets.h"
#include "shared/base/log.h"
#include "shared/base/url.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define CALL_TIMEOUT_MS 4000

struct l1_watch {
    struct outbound *outbound;
    const char *url;
    l1_watch_fn changed;
    void *ctx;
    struct msg_question question;
    bool has_news;
    uint64_t begun_ns, answered_ns; /* of the last check, and of the last one that succeeded; 0: never */
    enum l1_endpoint state;
    uint64_t chain_id; /* 0: the next check asks for it */
    struct l1_view view;
    bool has_warned;
    /* The check that is under way: */
    struct rpc_call *call;
    struct msg_question asked;
    struct l1_view found;
    uint64_t number;    /* that was asked for */
    uint64_t low, high; /* the first lost origin is among these, if `is_any_lost` */
    bool is_any_lost;
};

static void report(struct l1_watch *w, enum l1_endpoint state, const struct l1_view *view)
{
    if (state == w->state && memcmp(view, &w->view, sizeof *view) == 0)
        return;
    if (state == L1_ENDPOINT_OTHER_CHAIN && w->state != state)
        LOG_ERROR("Ignoring --l1.rpc: it has a different chain ID, or none of this chain's L1 origins",
                  LOG_U("chain_id", w->chain_id), LOG_U("expected", w->asked.l1_id));
    if (hash_is_known(view->instead) && !block_id_equal(&view->lost, &w->view.lost))
        LOG_WARN("L1 reorg detected: an L1 origin of the chain is no longer canonical",
                 LOG_U("number", view->lost.number), LOG_HASH("origin", view->lost.hash),
                 LOG_HASH("instead", view->instead));
    w->state = state;
    w->view = *view;
    w->changed(w->ctx, state, w->chain_id, view);
}

static void finish(struct l1_watch *w, enum l1_endpoint state)
{
    w->answered_ns = clock_mono_ns();
    w->has_warned = false;
    report(w, state, state == L1_ENDPOINT_ANSWERS ? &w->found : &(struct l1_view){0});
    if (state != L1_ENDPOINT_ANSWERS || w->is_any_lost) /* the URL may lead to another server by now */
        w->chain_id = 0;
}

/* A provider's own error message may repeat the key in the URL, and libcurl's the host, which may be a key, too. */
static void fail(struct l1_watch *w, const struct rpc_answer *a)
{
    if (!w->has_warned) {
        const struct url_server server = url_find_server(w->url);
        struct known_secrets host = {.count = 0};
        char text[256];
        snprintf(text, sizeof text, "%s",
                 a->rc == NODE_OK        ? "the result is malformed"
                 : a->rc == NODE_REFUSED ? "a JSON-RPC error"
                                         : a->text);
        if (!url_server_is_address(&server))
            known_secrets_add(&host, server.host, strlen(server.host));
        known_secrets_cover(&host, text, strlen(text));
        LOG_WARN("Request to --l1.rpc failed", LOG_S("err", text));
    }
    w->has_warned = true;
    w->chain_id = 0;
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

static void ask_origin(struct l1_watch *w, uint64_t number)
{
    char params[48];
    w->number = number;
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",false]", number);
    w->call = rpc_start(w->outbound, w->url, "eth_getBlockByNumber", params, CALL_TIMEOUT_MS, on_origin, w);
}

/* One header must both contradict an origin and confirm the one before: a load balancer may answer each request from
 * another branch. */
static void on_origin(void *ctx, const struct rpc_answer *a)
{
    struct l1_watch *w = ctx;
    const uint8_t *origin = question_origin(&w->asked, w->number), *before = question_origin(&w->asked, w->number - 1);
    struct block_id block;
    uint8_t parent_hash[HASH_SIZE];
    w->call = NULL;
    if (a->rc == NODE_OK && cJSON_IsNull(a->result)) { /* from a server that lags */
        finish(w, L1_ENDPOINT_ANSWERS);
        return;
    }
    if (!read_block(a, &block, parent_hash) || block.number != w->number) {
        fail(w, a);
        return;
    }
    if (memcmp(block.hash, origin, HASH_SIZE) == 0) {
        w->found.confirmed = block;
        w->low = block.number + 1;
    } else if (before == NULL) {
        finish(w, L1_ENDPOINT_OTHER_CHAIN);
        return;
    } else if (memcmp(parent_hash, before, HASH_SIZE) == 0) {
        w->found.confirmed.number = block.number - 1;
        memcpy(w->found.confirmed.hash, before, HASH_SIZE);
        w->found.lost.number = block.number;
        memcpy(w->found.lost.hash, origin, HASH_SIZE);
        memcpy(w->found.instead, block.hash, HASH_SIZE);
        w->is_any_lost = true;
        w->low = w->high + 1;
    } else {
        w->is_any_lost = true;
        w->high = block.number - 1;
    }
    if (w->low <= w->high)
        ask_origin(w, w->low + (w->high - w->low + 1) / 2);
    else
        finish(w, L1_ENDPOINT_ANSWERS);
}

static void on_head(void *ctx, const struct rpc_answer *a)
{
    struct l1_watch *w = ctx;
    w->call = NULL;
    if (!read_block(a, &w->found.head, w->found.parent_hash)) {
        fail(w, a);
        return;
    }
    uint64_t newest = w->asked.first_origin + w->asked.origin_count - 1;
    w->low = w->asked.first_origin;
    w->high = newest < w->found.head.number ? newest : w->found.head.number;
    /* A bisection takes long, and a rewind needs the head to be current when it ends. */
    bool was_lost = hash_is_known(w->view.instead) && w->view.lost.number >= w->low && w->view.lost.number <= w->high;
    if (question_origin(&w->asked, w->high) != NULL)
        ask_origin(w, was_lost ? w->view.lost.number : w->high);
    else
        finish(w, L1_ENDPOINT_ANSWERS);
}

static void ask_head(struct l1_watch *w)
{
    if (w->asked.l1_id != 0 && w->chain_id != w->asked.l1_id)
        finish(w, L1_ENDPOINT_OTHER_CHAIN);
    else
        w->call =
            rpc_start(w->outbound, w->url, "eth_getBlockByNumber", "[\"latest\",false]", CALL_TIMEOUT_MS, on_head, w);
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

static void begin(struct l1_watch *w, uint64_t now_ns)
{
    w->begun_ns = now_ns;
    w->has_news = w->is_any_lost = false;
    w->asked = w->question;
    w->found = (struct l1_view){0};
    if (w->chain_id != 0)
        ask_head(w);
    else
        w->call = rpc_start(w->outbound, w->url, "eth_chainId", "[]", CALL_TIMEOUT_MS, on_chain_id, w);
}

struct l1_watch *l1_watch_new(struct outbound *h, const char *url, l1_watch_fn changed, void *ctx)
{
    struct l1_watch *w = malloc(sizeof *w);
    if (w != NULL)
        *w = (struct l1_watch){.outbound = h, .url = url, .changed = changed, .ctx = ctx};
    return w;
}

void l1_watch_free(struct l1_watch *w)
{
    if (w != NULL)
        rpc_cancel(w->call);
    free(w);
}

void l1_watch_ask(struct l1_watch *w, const struct msg_question *question)
{
    w->has_news |= question->l1_news != w->question.l1_news || question->l1_id != w->question.l1_id;
    w->question = *question;
}

/* A rewind waits for an endpoint that has the newest L1 block. One that gets each block a moment after the news would
 * be one behind at every check. */
static bool is_about_to_count(const struct l1_watch *w)
{
    return hash_is_known(w->view.instead) && w->view.head.number + 1 == w->question.l1_number;
}

uint64_t l1_watch_tick(struct l1_watch *w, uint64_t now_ns)
{
    uint64_t expires_ns = w->answered_ns + L1_WATCH_VALID_MS * MS_NS;
    uint64_t wait_ms = w->has_news ? L1_WATCH_PAUSE_MS : is_about_to_count(w) ? L1_WATCH_AGAIN_MS : L1_WATCH_PERIOD_MS;
    uint64_t due_ns = w->begun_ns + wait_ms * MS_NS;
    if (w->answered_ns == 0 || now_ns >= expires_ns) {
        report(w, L1_ENDPOINT_SILENT, &(struct l1_view){0});
        expires_ns = UINT64_MAX;
    }
    if (w->call == NULL && (w->begun_ns == 0 || now_ns >= due_ns)) {
        begin(w, now_ns);
        due_ns = now_ns + L1_WATCH_PERIOD_MS * MS_NS;
    }
    return w->call == NULL && due_ns < expires_ns ? due_ns : expires_ns;
}
