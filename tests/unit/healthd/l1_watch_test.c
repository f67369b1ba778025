/* The requests to --l1.rpc, in virtual time. At first L1's head is 11132, and the origins are 11001 to 11128. */
#include "healthd/l1/l1_watch.h"

#include "healthd/l1/l1_schedule.h"
#include "healthd/rpc/jsonrpc.h"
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

#include <cmocka.h>

#define KEY "s3cr3t"
#define COUNT(rows) (sizeof(rows) / sizeof((rows)[0]))
#define DAY_MS UINT64_C(86400000)

enum { FIRST = 11001, NEWEST = FIRST + ORIGINS_NEWEST_MAX - 1, HEAD = NEWEST + 4 };

static struct {
    /* The endpoint. */
    uint64_t id, head, block_ms, forks_at, lacks;
    bool hangs, serves_old_origins;
    struct rpc_answer error;
    const char *block_result, *id_result;
    /* The request that is under way. */
    rpc_done_fn done;
    void *ctx;
    char params[64];
    /* The watch, and what it has done. */
    struct l1_watch *watch;
    struct msg_evidence_query query;
    enum l1_endpoint state;
    struct l1_view view;
    struct endpoint_report report;
    uint64_t now_ms, chain_id;
    unsigned requests, reports, lines, leaks;
    char line[512];
} b;

/* In place of shared/base/clock.c. */
uint64_t clock_mono_ns(void)
{
    return b.now_ms * MS_NS;
}

uint64_t clock_mono_ms(void)
{
    return b.now_ms;
}

uint64_t clock_wall_ns(void)
{
    return clock_mono_ns();
}

uint64_t clock_wall_ms(void)
{
    return b.now_ms;
}

__typeof__(rpc_start) stub_start __asm__("__wrap_rpc_start");
__typeof__(rpc_cancel) stub_cancel __asm__("__wrap_rpc_cancel");

struct rpc_call *stub_start(struct outbound *h, const char *url, const char *method, const char *params,
                            uint64_t timeout_ms, rpc_done_fn done, void *ctx)
{
    (void)h, (void)url, (void)timeout_ms;
    assert_true(b.done == NULL);
    assert_string_equal(method, strcmp(params, "[]") == 0 ? "eth_chainId" : "eth_getBlockByNumber");
    snprintf(b.params, sizeof b.params, "%s", params);
    b.done = done;
    b.ctx = ctx;
    b.requests++;
    return (struct rpc_call *)&b;
}

void stub_cancel(struct rpc_call *call)
{
    (void)call;
    b.done = NULL;
}

static struct block_id block(uint64_t number, uint64_t forks_at)
{
    struct block_id id = {.number = number};
    const uint64_t words[] = {number, forks_at != 0 && number >= forks_at ? forks_at : 1};
    memcpy(id.hash, words, sizeof words);
    return id;
}

static cJSON *make_result(void)
{
    char json[256], hash[2 * HASH_SIZE], parent[2 * HASH_SIZE];
    if (strcmp(b.params, "[]") == 0) {
        snprintf(json, sizeof json, "\"0x%" PRIx64 "\"", b.id);
        return cJSON_Parse(b.id_result != NULL ? b.id_result : json);
    }
    const bool is_latest = strstr(b.params, "latest") != NULL;
    const uint64_t number = is_latest ? b.head : strtoull(b.params + 2, NULL, 16);
    const uint64_t forks_at = !is_latest && b.serves_old_origins ? 0 : b.forks_at;
    hex_encode(block(number, forks_at).hash, HASH_SIZE, hash);
    hex_encode(block(number - 1, forks_at).hash, HASH_SIZE, parent);
    snprintf(json, sizeof json,
             "{\"number\":\"0x%" PRIx64 "\",\"hash\":\"0x%.64s\",\"parentHash\":\"0x%.64s\",\"timestamp\":\"0x%" PRIx64
             "\"}",
             number, hash, parent, number * b.block_ms / 1000);
    return cJSON_Parse(b.block_result != NULL ? b.block_result : number == b.lacks ? "null" : json);
}

/* Lets that time pass, and wakes the watch whenever it has asked for that. Returns how many requests it made. */
static unsigned pass(uint64_t ms)
{
    const unsigned before = b.requests;
    for (const uint64_t end_ms = b.now_ms + ms;;) {
        const uint64_t wake_ms = l1_watch_tick(b.watch, clock_mono_ns()) / MS_NS;
        const rpc_done_fn done = b.done;
        assert_true(wake_ms > b.now_ms);
        if (done != NULL && !b.hangs) {
            cJSON *result = make_result();
            b.done = NULL;
            done(b.ctx, b.error.rc != NODE_OK ? &b.error : &(struct rpc_answer){.text = "", .result = result});
            cJSON_Delete(result);
            continue;
        }
        b.now_ms = min_u64(wake_ms, end_ms);
        if (wake_ms > end_ms)
            return b.requests - before;
    }
}

static void on_change(void *ctx, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view,
                      const struct endpoint_report *report)
{
    (void)ctx;
    b.state = state;
    b.chain_id = chain_id;
    b.view = *view;
    b.report = *report;
    b.reports++;
}

static void on_line(void *ctx, const char *line, size_t len)
{
    (void)ctx;
    b.lines++;
    b.leaks += memmem(line, len, KEY, strlen(KEY)) != NULL;
    snprintf(b.line, sizeof b.line, "%.*s", (int)len, line);
}

static void tell_origins(uint64_t newest, unsigned count)
{
    b.query.first_origin = newest + 1 - count;
    b.query.origin_count = count;
    for (unsigned i = 0; i < count; i++)
        memcpy(b.query.origins[i], block(b.query.first_origin + i, 0).hash, HASH_SIZE);
    l1_watch_set_query(b.watch, &b.query);
}

static int teardown(void **state)
{
    (void)state;
    l1_watch_free(b.watch);
    assert_int_equal(b.leaks, 0);
    memset(&b, 0, sizeof b);
    return 0;
}

static int setup(void **state)
{
    (void)teardown(state);
    b.now_ms = 1000;
    b.id = b.query.l1_id = 1;
    b.head = HEAD;
    b.block_ms = 12000;
    log_set_level(LOG_TRACE);
    log_set_sink(on_line, NULL);
    b.watch = l1_watch_new(NULL, "http://user:" KEY "@" KEY ".invalid/v2/" KEY "?key=" KEY, on_change, NULL);
    tell_origins(NEWEST, ORIGINS_NEWEST_MAX);
    return 0;
}

/* One check, after a sign of a reorg. */
static unsigned check(void)
{
    b.now_ms += L1_PAUSE_MS;
    b.query.reorg_fingerprint++;
    l1_watch_set_query(b.watch, &b.query);
    return pass(0);
}

static void suspect_reorg(void)
{
    b.query.suspects_reorg = 1;
    l1_watch_set_query(b.watch, &b.query);
}

static void expect_view(uint64_t confirmed, uint64_t lost)
{
    assert_int_equal(b.state, L1_ENDPOINT_OK);
    assert_int_equal(b.view.confirmed.number, confirmed);
    assert_int_equal(b.view.replaced.number, lost);
    assert_int_equal(hash_is_known(b.view.replacement_hash), lost != 0);
    if (confirmed != 0)
        assert_memory_equal(b.view.confirmed.hash, block(confirmed, 0).hash, HASH_SIZE);
    if (lost == 0)
        return;
    assert_memory_equal(b.view.replaced.hash, block(lost, 0).hash, HASH_SIZE);
    assert_memory_equal(b.view.replacement_hash, block(lost, b.forks_at).hash, HASH_SIZE);
}

/* ---- the budget ---- */

/* A witness hears of L1 blocks from the other members, one status report later. Alone, it hears of none. */
static const struct cluster {
    const char *name;
    uint64_t poll_ms, head_delay_ms, endpoint_jitter_ms, confirmations;
    bool is_halted;
} CLUSTERS[] = {
    {"op-nodes subscribe", 1, 0, 0, 4, false},  {"op-nodes poll", 12000, 7000, 0, 4, false},
    {"witness", 1, 400, 0, 4, false},           {"witness alone", 2 * DAY_MS, 0, 0, 4, true},
    {"uneven endpoint", 1, 0, 1000, 15, false}, {"halt", 1, 0, 0, 4, true},
};

/* Returns the longest time for which the reported head was outdated. */
static uint64_t run_chain(const struct cluster *c, uint64_t for_ms)
{
    const uint64_t step_ms = min_u64(b.block_ms / 2, 1000);
    uint64_t current_ms = 0, worst_ms = 0, dice = 1;
    for (uint64_t ms = 0; ms < for_ms; ms += step_ms) {
        dice = dice * 6364136223846793005U + 1;
        const uint64_t heard_ms = (ms - min_u64(ms, c->head_delay_ms)) / c->poll_ms * c->poll_ms;
        const uint64_t heard = HEAD + heard_ms / b.block_ms;
        b.head = HEAD + (ms - min_u64(ms, (dice >> 63) * c->endpoint_jitter_ms)) / b.block_ms;
        if (b.query.l1_number != max_u64(heard, b.view.head.number) || ms % 12000 == 0) {
            b.query.l1_number = max_u64(heard, b.view.head.number);
            tell_origins(c->is_halted ? NEWEST : heard - c->confirmations, 8);
        }
        (void)pass(step_ms);
        assert_int_equal(b.state, L1_ENDPOINT_OK);
        assert_int_not_equal(b.view.confirmed.number, 0);
        current_ms = b.view.head.number >= b.head ? ms : current_ms;
        worst_ms = max_u64(worst_ms, ms - current_ms);
    }
    return worst_ms;
}

static void expect_a_day_within_the_budget(void **state, uint64_t block_ms)
{
    for (const struct cluster *c = CLUSTERS; c < CLUSTERS + COUNT(CLUSTERS); c++) {
        (void)setup(state);
        b.block_ms = block_ms;
        const uint64_t outdated_ms = run_chain(c, DAY_MS);
        print_message("%5" PRIu64 " ms, %-18s: %5u requests, head outdated for %" PRIu64 " ms at most\n", b.block_ms,
                      c->name, b.requests, outdated_ms);
        assert_in_range(b.requests, 1, b.block_ms == 12000 ? 10000 : 45000);
        assert_in_range(outdated_ms, 0, c == CLUSTERS && b.block_ms >= 2000 ? 0 : 2 * L1_PERIOD_MAX_MS);
    }
}

static void test_a_day_stays_within_the_budget(void **state)
{
    expect_a_day_within_the_budget(state, 12000);
}

static void test_a_day_on_a_fast_l1_stays_within_the_budget(void **state)
{
    static const uint64_t BLOCKS_MS[] = {2000, 450, 250};
    for (size_t i = 0; i < COUNT(BLOCKS_MS); i++)
        expect_a_day_within_the_budget(state, BLOCKS_MS[i]);
}

static void test_a_reorg_does_not_wait_for_the_budget(void **state)
{
    (void)state;
    b.block_ms = 250;
    (void)run_chain(CLUSTERS, 600000);
    b.forks_at = b.head - 6;
    b.head += 2;
    suspect_reorg();
    for (unsigned i = 0; i < 1000; i++) {
        (void)pass(L1_PAUSE_MS);
        expect_view(b.forks_at - 1, b.forks_at);
        assert_int_equal(b.view.head.number, b.head);
        b.query.l1_number = ++b.head;
        l1_watch_set_query(b.watch, &b.query);
    }
}

static void test_linked_heads_need_no_second_request(void **state)
{
    (void)state;
    assert_int_equal(pass(0), 3);
    expect_view(NEWEST, 0);
    assert_memory_equal(b.view.parent_hash, block(HEAD - 1, 0).hash, HASH_SIZE);
    assert_int_equal(b.report.head_timestamp, HEAD * 12);
    const unsigned reports = b.reports;
    assert_int_equal(pass(L1_PERIOD_MAX_MS), 1);
    assert_int_equal(b.reports, reports);
    b.head += 2;
    tell_origins(HEAD, 8);
    assert_int_equal(check(), 2); /* the head, and the one that it skipped */
    b.head++;
    assert_int_equal(check(), 1);
    expect_view(HEAD, 0);
}

static void test_no_confirmation_outlives_a_reorg(void **state)
{
    for (uint64_t head = NEWEST; head < HEAD + 5; head++) {
        for (uint64_t origin = NEWEST; origin <= min_u64(head, HEAD); origin++) {
            (void)setup(state);
            tell_origins(origin, 8);
            (void)pass(0);
            b.forks_at = origin;
            b.head = head;
            (void)pass(L1_PERIOD_MAX_MS);
            expect_view(origin - 1, origin);
        }
    }
}

static void test_a_confirmation_from_a_stale_server_is_checked_again(void **state)
{
    for (int has_reorg_sign = 0; has_reorg_sign < 2; has_reorg_sign++) {
        (void)setup(state);
        b.forks_at = NEWEST;
        b.serves_old_origins = true;
        (void)pass(0);
        expect_view(NEWEST, 0);
        b.serves_old_origins = false;
        (void)(has_reorg_sign ? check() : pass(60000 + L1_PERIOD_MAX_MS));
        expect_view(NEWEST - 1, NEWEST);
    }
}

/* ---- reorgs ---- */

static void test_it_finds_the_first_replaced_origin(void **state)
{
    static const uint64_t FORKS[] = {NEWEST, NEWEST - 1, NEWEST - 7, FIRST + 64, FIRST + 63, FIRST + 2, FIRST + 1};
    (void)state;
    for (size_t i = 0; i < COUNT(FORKS); i++) {
        b.forks_at = FORKS[i];
        assert_in_range(check(), 3, FORKS[i] == NEWEST ? 3 : 10);
        expect_view(FORKS[i] - 1, FORKS[i]);
        assert_int_equal(check(), 3); /* no second bisection */
        expect_view(FORKS[i] - 1, FORKS[i]);
    }
    b.forks_at = NEWEST + 1; /* L1 returns, and this reorg touches no origin */
    (void)check();
    expect_view(NEWEST, 0);
}

static void test_a_deep_reorg_is_found_in_two_checks(void **state)
{
    static const uint64_t FORKS[] = {6401, 6463, 6464, 9000, FIRST - 1, FIRST};
    for (size_t i = 0; i < COUNT(FORKS); i++) {
        (void)setup(state);
        b.forks_at = FORKS[i];
        for (int round = 0; round < 2; round++) {
            b.query.older_count = 0;
            for (uint64_t n = 6400; n < FIRST; n++)
                if (n % ORIGINS_STRIDE == 0 || n / ORIGINS_STRIDE == b.view.confirmed.number / ORIGINS_STRIDE)
                    b.query.older[b.query.older_count++] = block(n, 0);
            assert_in_range(check(), 3, 12);
        }
        expect_view(FORKS[i] - 1, FORKS[i]);
    }
}

static void test_it_asks_again_if_only_the_newest_block_is_missing_for_a_proof(void **state)
{
    (void)state;
    b.query.l1_number = HEAD + 1;
    suspect_reorg();
    assert_int_equal(pass(0), 3);
    assert_int_equal(pass(L1_PERIOD_MS - 1), 0); /* nothing is lost */
    b.forks_at = NEWEST;
    assert_int_not_equal(pass(1), 0);
    assert_int_not_equal(pass(L1_AGAIN_MS), 0);
    for (b.query.l1_number = HEAD; b.query.l1_number <= HEAD + 2; b.query.l1_number += 2) {
        (void)check(); /* it has the newest block, or it is stuck */
        assert_int_equal(pass(L1_AGAIN_MS), 0);
    }
}

static void test_another_network_does_not_count(void **state)
{
    (void)state;
    b.id = 5;
    assert_int_equal(pass(0), 1);
    assert_int_equal(b.state, L1_ENDPOINT_OTHER_CHAIN);
    assert_int_equal(b.chain_id, 5);
    b.id = 1;
    (void)pass(L1_PERIOD_MAX_MS);
    expect_view(NEWEST, 0);
    b.forks_at = FIRST; /* the right id, but none of the origins */
    const unsigned reports = b.reports;
    assert_in_range(pass(DAY_MS), 1, 10000);
    assert_int_equal(b.state, L1_ENDPOINT_OTHER_CHAIN);
    assert_int_equal(b.reports, reports + 1);
    assert_memory_equal(&b.view, &(struct l1_view){0}, sizeof b.view);
    (void)check();
    b.hangs = true;
    suspect_reorg();
    (void)pass(L1_PAUSE_MS + L1_PERIOD_MS + L1_WATCH_GRACE_MS);
    assert_int_equal(b.state, L1_ENDPOINT_UNREACHABLE);
}

static void test_a_block_that_it_lacks_is_not_lost(void **state)
{
    (void)state;
    b.lacks = NEWEST; /* a load balancer takes the request to a server that lags */
    (void)pass(0);
    expect_view(0, 0);
    b.head = NEWEST - 3;
    assert_int_equal(check(), 1);
    expect_view(NEWEST - 3, 0);
    b.head = 5;
    assert_int_equal(check(), 1);
    expect_view(0, 0);
}

static void test_without_origins_it_only_reads_the_head(void **state)
{
    (void)state;
    l1_watch_set_query(b.watch, &(struct msg_evidence_query){0});
    assert_int_equal(pass(0), 2);
    expect_view(0, 0);
}

/* ---- failures ---- */

#define HASH "\"0x0101010101010101010101010101010101010101010101010101010101010101\""

static void test_a_result_expires_if_the_answers_are_useless(void **state)
{
    static const struct {
        struct rpc_answer error;
        const char *block, *id;
        bool hangs;
    } rows[] = {
        {.hangs = true},
        {.error = {.rc = NODE_UNREACHABLE, .http_status = 500, .text = KEY}},
        {.error = {.rc = NODE_UNREACHABLE, .text = "Could not resolve host: " KEY ".invalid"}},
        {.error = {.rc = NODE_REFUSED, .code = -32000, .text = "the key " KEY " is over its quota"}},
        {.block = "null"},
        {.block = "\"" KEY "\""},
        {.block = "{\"number\":\"0x2b78\",\"hash\":" HASH "}"},
        {.block = "{\"number\":\"0x5000\",\"hash\":" HASH ",\"parentHash\":" HASH "}"}, /* always */
        {.block = "{\"number\":\"0xffffffffffffffff\",\"hash\":" HASH ",\"parentHash\":" HASH "}"},
        {.id = "[]"},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        (void)setup(state);
        b.forks_at = NEWEST;
        suspect_reorg();
        (void)pass(0);
        const unsigned lines = b.lines;
        b.hangs = rows[i].hangs;
        b.error = rows[i].error;
        b.block_result = rows[i].block;
        b.id_result = rows[i].id;
        (void)pass(L1_PERIOD_MS + L1_WATCH_GRACE_MS - 1);
        expect_view(NEWEST - 1, NEWEST);
        assert_int_equal(b.chain_id, 1);
        (void)pass(1);
        assert_int_equal(b.state, L1_ENDPOINT_UNREACHABLE);
        assert_memory_equal(&b.view, &(struct l1_view){0}, sizeof b.view);
        assert_int_equal(b.lines, lines + !b.hangs);
    }
}

static void test_it_backs_off_and_names_a_quota(void **state)
{
    static const struct {
        long status;
        int code;
        const char *text;
        uint64_t retry_after_ms;
        int64_t quota_code;
        uint64_t first_ms, max_ms, urgent_ms;
    } rows[] = {
        {429, 0, "", 0, 429, 2000, 60000, 6000},
        {429, 0, "", 60000, 429, 60000, 60000, 60000},
        {429, -32029, KEY, UINT64_MAX, -32029, 600000, 600000, 60000},
        {402, 0, "", 0, 402, 2000, 60000, 6000},
        {503, 0, "", 0, 0, 2000, 60000, 6000},
        {503, 0, "", 20000, 0, 20000, 60000, 20000},
        {0, 429, KEY, 0, 429, 2000, 60000, 6000},
        {200, 402, "Payment Required", 0, 402, 2000, 60000, 6000},
        {200, -32005, KEY, 0, -32005, 2000, 60000, 6000},
        {200, -32007, "100/second request limit reached", 0, -32007, 2000, 60000, 6000},
        {200, -32012, "credits limited to 6000/sec", 0, -32012, 2000, 60000, 6000},
        {403, -32016, "Rate limit exceeded", 0, -32016, 2000, 60000, 6000},
        {200, -32000, "header not found", 0, 0, 250, 30000, 1000},
        {401, 0, "", 0, 0, 250, 30000, 1000},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        char code[32];
        (void)setup(state);
        b.error = (struct rpc_answer){.rc = rows[i].status > 200 ? NODE_UNREACHABLE : NODE_REFUSED,
                                      .http_status = rows[i].status,
                                      .code = rows[i].code,
                                      .text = rows[i].text,
                                      .retry_after_ms = rows[i].retry_after_ms};
        assert_int_equal(pass(0), 1);
        assert_int_equal(b.report.quota_code, rows[i].quota_code);
        assert_int_equal(strstr(b.line, "quota") != NULL, rows[i].quota_code != 0);
        snprintf(code, sizeof code, "%ld", rows[i].code != 0 ? rows[i].code : rows[i].status);
        assert_non_null(strstr(b.line, code));
        assert_int_equal(check(), 0);
        assert_int_equal(pass(rows[i].first_ms - L1_PAUSE_MS - 1), 0);
        assert_int_equal(pass(1), 1);
        (void)pass(DAY_MS);
        assert_int_equal(pass(10 * rows[i].max_ms), 10);
        suspect_reorg();
        (void)pass(0);
        assert_int_equal(pass(10 * rows[i].urgent_ms), 10);
        assert_int_equal(b.lines, 1);
        b.error.rc = NODE_OK;
        (void)pass(rows[i].urgent_ms);
        expect_view(NEWEST, 0);
        assert_int_equal(b.report.quota_code, 0);
    }
}

static void test_a_suspected_reorg_gets_one_request_during_a_backoff(void **state)
{
    for (int has_recovered = 0; has_recovered < 2; has_recovered++) {
        (void)setup(state);
        b.error = (struct rpc_answer){.rc = NODE_UNREACHABLE, .http_status = 429, .text = "", .retry_after_ms = 60000};
        assert_int_equal(pass(1000), 1);
        b.error.rc = has_recovered ? NODE_OK : NODE_UNREACHABLE;
        b.forks_at = NEWEST;
        suspect_reorg();
        assert_int_equal(pass(0), has_recovered ? 3 : 1);
        if (has_recovered) {
            expect_view(NEWEST - 1, NEWEST);
            continue;
        }
        for (unsigned i = 0; i < 100; i++) { /* nor does a suspicion that comes and goes get more */
            b.query.suspects_reorg = i % 2;
            assert_int_equal(check(), 0);
        }
    }
}

static void test_each_new_cause_of_a_failure_is_logged(void **state)
{
    (void)state;
    b.error = (struct rpc_answer){.rc = NODE_UNREACHABLE, .http_status = 502, .text = ""};
    (void)pass(60000);
    b.error.http_status = 401;
    (void)pass(120000);
    assert_int_equal(b.lines, 2);
    assert_non_null(strstr(b.line, "HTTP status 401"));
}

static void test_only_an_outage_repeats_the_chain_id_request(void **state)
{
    for (uint64_t outage_ms = 0; outage_ms <= 1000; outage_ms += 1000) {
        (void)setup(state);
        (void)pass(0);
        b.error = (struct rpc_answer){.rc = NODE_UNREACHABLE, .http_status = 502, .text = ""};
        (void)check();
        (void)pass(outage_ms);
        b.error.rc = NODE_OK;
        b.id = 5;
        (void)pass(2000);
        assert_int_equal(b.chain_id, outage_ms > 0 ? 5 : 1);
    }
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest campaign[] = {T(test_a_day_on_a_fast_l1_stays_within_the_budget)};
    const struct CMUnitTest tests[] = {
        T(test_a_day_stays_within_the_budget),
        T(test_a_reorg_does_not_wait_for_the_budget),
        T(test_linked_heads_need_no_second_request),
        T(test_no_confirmation_outlives_a_reorg),
        T(test_a_confirmation_from_a_stale_server_is_checked_again),
        T(test_it_finds_the_first_replaced_origin),
        T(test_a_deep_reorg_is_found_in_two_checks),
        T(test_it_asks_again_if_only_the_newest_block_is_missing_for_a_proof),
        T(test_another_network_does_not_count),
        T(test_a_block_that_it_lacks_is_not_lost),
        T(test_without_origins_it_only_reads_the_head),
        T(test_a_result_expires_if_the_answers_are_useless),
        T(test_it_backs_off_and_names_a_quota),
        T(test_a_suspected_reorg_gets_one_request_during_a_backoff),
        T(test_each_new_cause_of_a_failure_is_logged),
        T(test_only_an_outage_repeats_the_chain_id_request),
    };
    if (argc > 1 && strcmp(argv[1], "--campaign") == 0)
        return cmocka_run_group_tests_name("L1 watch on fast L1s", campaign, NULL, NULL);
    return cmocka_run_group_tests_name("L1 watch", tests, NULL, NULL);
}
