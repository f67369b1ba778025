#include "l1_bench.h"

#include "healthd/l1/l1_schedule_and_backoff.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "shared/payload/hex.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

struct l1_bench l1;

/* In place of shared/base/clock.c. */
uint64_t clock_mono_ns(void)
{
    return l1.now_ms * MS_NS;
}

uint64_t clock_mono_ms(void)
{
    return l1.now_ms;
}

uint64_t clock_wall_ns(void)
{
    return clock_mono_ns();
}

uint64_t clock_wall_ms(void)
{
    return l1.now_ms;
}

__typeof__(rpc_start) stub_start __asm__("__wrap_rpc_start");
__typeof__(rpc_cancel) stub_cancel __asm__("__wrap_rpc_cancel");

struct rpc_call *stub_start(struct outbound *h, const char *url, const char *method, const char *params,
                            uint64_t timeout_ms, rpc_done_fn done, void *ctx)
{
    (void)h, (void)url, (void)timeout_ms;
    if (strcmp(method, "eth_call") == 0) {
        l1.address_done = done;
        return (struct rpc_call *)&l1;
    }
    if (strcmp(method, "eth_getBalance") == 0) {
        snprintf(l1.balance_params, sizeof l1.balance_params, "%s", params);
        l1.balance_done = done;
        l1.requests++;
        l1.readings++;
        return (struct rpc_call *)&l1;
    }
    assert_true(l1.done == NULL);
    assert_string_equal(method, strcmp(params, "[]") == 0 ? "eth_chainId" : "eth_getBlockByNumber");
    snprintf(l1.params, sizeof l1.params, "%s", params);
    l1.done = done;
    l1.ctx = ctx;
    l1.requests++;
    return (struct rpc_call *)&l1;
}

void stub_cancel(struct rpc_call *call)
{
    (void)call;
    l1.done = NULL;
}

struct block_id block(uint64_t number, uint64_t forks_at)
{
    struct block_id id = {.number = number};
    const uint64_t words[] = {number, forks_at != 0 && number >= forks_at ? forks_at : 1};
    memcpy(id.hash, words, sizeof words);
    return id;
}

static cJSON *make_result(void)
{
    char json[256], hash[2 * HASH_SIZE], parent[2 * HASH_SIZE];
    if (strcmp(l1.params, "[]") == 0) {
        snprintf(json, sizeof json, "\"0x%" PRIx64 "\"", l1.id);
        return cJSON_Parse(l1.id_result != NULL ? l1.id_result : json);
    }
    const bool is_latest = strstr(l1.params, "latest") != NULL;
    const uint64_t number = is_latest ? l1.head : strtoull(l1.params + 2, NULL, 16);
    const uint64_t forks_at = !is_latest && l1.serves_old_origins ? 0 : l1.forks_at;
    hex_encode(block(number, forks_at).hash, HASH_SIZE, hash);
    hex_encode(block(number - 1, forks_at).hash, HASH_SIZE, parent);
    snprintf(json, sizeof json,
             "{\"number\":\"0x%" PRIx64 "\",\"hash\":\"0x%.64s\",\"parentHash\":\"0x%.64s\",\"timestamp\":\"0x%" PRIx64
             "\"}",
             number, hash, parent, number * l1.block_ms / 1000);
    return cJSON_Parse(l1.block_result != NULL ? l1.block_result : number == l1.lacks ? "null" : json);
}

static bool answer_once(rpc_done_fn *pending, void *ctx, const char *text, const struct rpc_answer *error)
{
    const rpc_done_fn done = *pending;
    if (done == NULL)
        return false;
    cJSON *result = cJSON_CreateString(text);
    *pending = NULL;
    done(ctx, error->rc != NODE_OK ? error : &(struct rpc_answer){.text = "", .result = result});
    cJSON_Delete(result);
    return true;
}

unsigned pass(uint64_t ms)
{
    const unsigned before = l1.requests;
    for (const uint64_t end_ms = l1.now_ms + ms;;) {
        uint64_t wake_ms = l1_watch_tick(l1.watch, clock_mono_ns()) / MS_NS;
        if (l1.account_watch.l1 != NULL)
            wake_ms = min_u64(wake_ms, account_watch_tick(&l1.account_watch, true, clock_mono_ns()) / MS_NS);
        if (answer_once(&l1.address_done, &l1.account_watch, l1.batcher_result, &(struct rpc_answer){0}) ||
            answer_once(&l1.balance_done, l1.watch, l1.balance_result, &l1.balance_error))
            continue;
        const rpc_done_fn done = l1.done;
        assert_true(wake_ms > l1.now_ms);
        if (done != NULL && !l1.hangs) {
            cJSON *result = make_result();
            l1.done = NULL;
            done(l1.ctx, l1.error.rc != NODE_OK ? &l1.error : &(struct rpc_answer){.text = "", .result = result});
            cJSON_Delete(result);
            continue;
        }
        l1.now_ms = min_u64(wake_ms, end_ms);
        if (wake_ms > end_ms)
            return l1.requests - before;
    }
}

static void on_change(void *ctx, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view,
                      const struct endpoint_report *report)
{
    (void)ctx;
    l1.state = state;
    l1.chain_id = chain_id;
    l1.view = *view;
    l1.report = *report;
    l1.reports++;
}

static void on_line(void *ctx, const char *line, size_t len)
{
    (void)ctx;
    l1.lines++;
    l1.leaks += memmem(line, len, KEY, strlen(KEY)) != NULL;
    snprintf(l1.line, sizeof l1.line, "%.*s", (int)len, line);
}

void tell_origins(uint64_t newest, unsigned count)
{
    l1.query.first_origin = newest + 1 - count;
    l1.query.origin_count = count;
    for (unsigned i = 0; i < count; i++)
        memcpy(l1.query.origins[i], block(l1.query.first_origin + i, 0).hash, HASH_SIZE);
    l1_watch_set_query(l1.watch, &l1.query);
}

int teardown(void **state)
{
    (void)state;
    l1_watch_free(l1.watch);
    assert_int_equal(l1.leaks, 0);
    memset(&l1, 0, sizeof l1);
    return 0;
}

int setup(void **state)
{
    (void)teardown(state);
    l1.now_ms = 1000;
    l1.id = l1.query.l1_id = 1;
    l1.head = HEAD;
    l1.block_ms = 12000;
    log_set_level(LOG_TRACE);
    log_set_sink(on_line, NULL);
    l1.watch = l1_watch_new(NULL, "http://user:" KEY "@" KEY ".invalid/v2/" KEY "?key=" KEY, on_change, NULL);
    tell_origins(NEWEST, ORIGINS_NEWEST_MAX);
    return 0;
}

unsigned check(void)
{
    l1.now_ms += L1_PAUSE_MS;
    l1.query.reorg_fingerprint++;
    l1_watch_set_query(l1.watch, &l1.query);
    return pass(0);
}

void suspect_reorg(void)
{
    l1.query.suspects_reorg = 1;
    l1_watch_set_query(l1.watch, &l1.query);
}

static void on_account(void *ctx, const struct batcher_account *account)
{
    (void)ctx;
    l1.account = *account;
}

void watch_account(void)
{
    l1.batcher_result = "0x000000000000000000000000aa000000000000000000000000000000000000b1";
    l1.balance_result = "0xde0b6b3a7640000";
    l1.account_watch = (struct account_watch){.execution_rpc = "", .l1 = l1.watch, .report = on_account};
}

void expect_view(uint64_t confirmed, uint64_t lost)
{
    assert_int_equal(l1.state, L1_ENDPOINT_OK);
    assert_int_equal(l1.view.confirmed.number, confirmed);
    assert_int_equal(l1.view.replaced.number, lost);
    assert_int_equal(hash_is_known(l1.view.replacement_hash), lost != 0);
    if (confirmed != 0)
        assert_memory_equal(l1.view.confirmed.hash, block(confirmed, 0).hash, HASH_SIZE);
    if (lost == 0)
        return;
    assert_memory_equal(l1.view.replaced.hash, block(lost, 0).hash, HASH_SIZE);
    assert_memory_equal(l1.view.replacement_hash, block(lost, l1.forks_at).hash, HASH_SIZE);
}
