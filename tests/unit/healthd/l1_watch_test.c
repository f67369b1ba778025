/* The questions to --l1.rpc, on a fake endpoint. Its head is 1132, and the chain has the origins 1001 to 1128. */
#include "fake_node.h"

#include "healthd/l1/l1_watch.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "tests/outbound_loop.h"

#include <curl/curl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define MS UINT64_C(1000000)
#define KEY "s3cr3t"

enum { FIRST = 1001, NEWEST = FIRST + ORIGINS_ASKED_MAX - 1, HEAD = NEWEST + 4 };

static struct {
    struct fake_node *l1;
    struct outbound *http;
    struct l1_watch *watch;
    char url[128];
    struct msg_question question;
    enum l1_endpoint state;
    struct l1_view view;
    uint64_t now_ns, chain_id;
    outbound_done_fn waiting; /* for the answer to the one call that is under way */
    unsigned reports, lines, leaks;
} b;

/* In place of shared/base/clock.c: time passes only when the test says so. */
uint64_t clock_mono_ns(void)
{
    return __atomic_load_n(&b.now_ns, __ATOMIC_RELAXED);
}

uint64_t clock_mono_ms(void)
{
    return clock_mono_ns() / MS;
}

uint64_t clock_wall_ns(void)
{
    return clock_mono_ns();
}

uint64_t clock_wall_ms(void)
{
    return clock_wall_ns() / MS;
}

/* The linker puts counted_start in place of outbound_start, so that the test knows when a check has ended. */
__typeof__(outbound_start) real_start __asm__("__real_outbound_start"), counted_start __asm__("__wrap_outbound_start");

static void on_reply(void *ctx, struct outbound_reply *reply)
{
    const outbound_done_fn done = b.waiting;
    b.waiting = NULL;
    done(ctx, reply);
}

int counted_start(struct outbound *o, const struct outbound_request *request, outbound_done_fn done, void *ctx,
                  struct outbound_call **ret)
{
    assert_true(b.waiting == NULL);
    b.waiting = done;
    return real_start(o, request, on_reply, ctx, ret);
}

static void on_change(void *ctx, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view)
{
    (void)ctx;
    b.state = state;
    b.chain_id = chain_id;
    b.view = *view;
    b.reports++;
}

static void on_line(void *ctx, const char *line, size_t len)
{
    (void)ctx;
    b.lines++;
    b.leaks += memmem(line, len, KEY, strlen(KEY)) != NULL;
}

static int setup(void **state)
{
    char url[64];
    (void)state;
    memset(&b, 0, sizeof b);
    b.now_ns = 1000 * MS;
    log_set_level(LOG_TRACE);
    log_set_sink(on_line, NULL);
    b.l1 = fake_node_new(HEAD);
    fake_node_url(b.l1, url, sizeof url);
    snprintf(b.url, sizeof b.url, "http://user:" KEY "@%s/v2/" KEY "?key=" KEY, url + strlen("http://"));
    b.http = test_outbound_new(NULL);
    b.watch = l1_watch_new(b.http, b.url, on_change, NULL);
    b.question = (struct msg_question){.l1_id = 1, .first_origin = FIRST, .origin_count = ORIGINS_ASKED_MAX};
    for (unsigned i = 0; i < ORIGINS_ASKED_MAX; i++)
        fake_hash(FIRST + i, b.question.origins[i]);
    l1_watch_ask(b.watch, &b.question);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    l1_watch_free(b.watch);
    test_outbound_free(b.http);
    fake_node_free(b.l1);
    assert_int_equal(b.leaks, 0);
    return 0;
}

static unsigned count_requests(void)
{
    return b.l1 != NULL ? fake_node_calls(b.l1, FAKE_BLOCK) + fake_node_calls(b.l1, FAKE_CHAIN_ID) : 0;
}

/* Lets that time pass, and the check end that is due then. Returns how many requests it made. */
static unsigned pass(uint64_t ms)
{
    const unsigned before = count_requests();
    const uint64_t now_ns = __atomic_add_fetch(&b.now_ns, ms * MS, __ATOMIC_RELAXED);
    (void)l1_watch_tick(b.watch, now_ns);
    for (unsigned turns = 0; b.waiting != NULL; turns++) {
        assert_true(turns < 3000);
        test_loop_step(10);
    }
    assert_true(l1_watch_tick(b.watch, now_ns) > now_ns);
    return count_requests() - before;
}

static void tell_news(void)
{
    b.question.l1_news++;
    l1_watch_ask(b.watch, &b.question);
}

static void expect_view(uint64_t confirmed, uint64_t lost)
{
    assert_int_equal(b.state, L1_ENDPOINT_ANSWERS);
    assert_int_equal(b.view.confirmed.number, confirmed);
    assert_int_equal(b.view.lost.number, lost);
    assert_int_equal(hash_is_known(b.view.instead), lost != 0);
    if (confirmed != 0)
        assert_memory_equal(b.view.confirmed.hash, fake_block(confirmed).hash, HASH_SIZE);
    if (lost == 0)
        return;
    assert_memory_equal(b.view.lost.hash, fake_block(lost).hash, HASH_SIZE);
    assert_memory_not_equal(b.view.instead, b.view.lost.hash, HASH_SIZE);
}

static void test_a_check_costs_two_requests(void **state)
{
    (void)state;
    assert_int_equal(pass(0), 3);
    expect_view(NEWEST, 0);
    assert_int_equal(b.view.head.number, HEAD);
    assert_memory_equal(b.view.parent_hash, fake_block(HEAD - 1).hash, HASH_SIZE);
    unsigned reports = b.reports;
    l1_watch_ask(b.watch, &b.question); /* no news */
    assert_int_equal(pass(L1_WATCH_PERIOD_MS - 1), 0);
    assert_int_equal(pass(1), 2);
    tell_news();
    assert_int_equal(pass(L1_WATCH_PAUSE_MS - 1), 0);
    tell_news();
    assert_int_equal(pass(1), 2);
    assert_int_equal(pass(L1_WATCH_PAUSE_MS), 0);
    assert_int_equal(b.reports, reports);
}

static void test_it_finds_the_first_lost_origin(void **state)
{
    static const uint64_t FORKS[] = {NEWEST, NEWEST - 1, NEWEST - 7, FIRST + 64, FIRST + 63, FIRST + 2, FIRST + 1};
    (void)state;
    for (size_t i = 0; i < sizeof FORKS / sizeof FORKS[0]; i++) {
        fake_node_set_branch(b.l1, FORKS[i], 0);
        assert_in_range(pass(L1_WATCH_PERIOD_MS), 3, FORKS[i] == NEWEST ? 3 : 10);
        expect_view(FORKS[i] - 1, FORKS[i]);
        assert_int_equal(pass(L1_WATCH_PERIOD_MS), 3); /* no second bisection */
        expect_view(FORKS[i] - 1, FORKS[i]);
    }
    fake_node_set_branch(b.l1, NEWEST + 1, 0); /* L1 returns, and this reorg touches no origin */
    (void)pass(L1_WATCH_PERIOD_MS);
    expect_view(NEWEST, 0);
}

static void test_it_asks_again_if_only_the_newest_block_is_missing_for_a_proof(void **state)
{
    (void)state;
    b.question.l1_number = HEAD + 1;
    l1_watch_ask(b.watch, &b.question);
    assert_int_equal(pass(0), 3);
    assert_int_equal(pass(L1_WATCH_AGAIN_MS), 0); /* nothing is lost */
    fake_node_set_branch(b.l1, NEWEST, 0);
    assert_int_not_equal(pass(L1_WATCH_PERIOD_MS), 0);
    assert_int_not_equal(pass(L1_WATCH_AGAIN_MS), 0);
    for (b.question.l1_number = HEAD; b.question.l1_number <= HEAD + 2; b.question.l1_number += 2) {
        l1_watch_ask(b.watch, &b.question); /* it has the newest block, or it is stuck */
        assert_int_equal(pass(L1_WATCH_AGAIN_MS), 0);
    }
}

static void test_another_network_does_not_count(void **state)
{
    (void)state;
    fake_node_set_mood(b.l1, FAKE_CHAIN_ID, FAKE_RESULT, "\"0x5\"");
    assert_int_equal(pass(0), 1);
    assert_int_equal(b.state, L1_ENDPOINT_OTHER_CHAIN);
    assert_int_equal(b.chain_id, 5);
    fake_node_set_mood(b.l1, FAKE_CHAIN_ID, FAKE_NORMAL, NULL);
    (void)pass(L1_WATCH_PERIOD_MS);
    expect_view(NEWEST, 0);
    fake_node_set_branch(b.l1, FIRST, 0); /* the right id, but none of the origins */
    (void)pass(L1_WATCH_PERIOD_MS);
    assert_int_equal(b.state, L1_ENDPOINT_OTHER_CHAIN);
    assert_memory_equal(&b.view, &(struct l1_view){0}, sizeof b.view);
}

static void test_a_block_that_it_lacks_is_not_lost(void **state)
{
    (void)state;
    fake_node_set_branch(b.l1, 0, NEWEST); /* a load balancer takes the question to a server that lags */
    (void)pass(0);
    expect_view(0, 0);
    struct block_id head = fake_block(NEWEST - 3);
    fake_node_set_head(b.l1, &head);
    assert_int_equal(pass(L1_WATCH_PERIOD_MS), 2);
    expect_view(NEWEST - 3, 0);
    head = fake_block(5);
    fake_node_set_head(b.l1, &head);
    assert_int_equal(pass(L1_WATCH_PERIOD_MS), 1);
    expect_view(0, 0);
}

static void test_without_origins_it_only_reads_the_head(void **state)
{
    (void)state;
    l1_watch_ask(b.watch, &(struct msg_question){0});
    assert_int_equal(pass(0), 2);
    expect_view(0, 0);
}

#define HASH "\"0x0101010101010101010101010101010101010101010101010101010101010101\""

static void test_a_result_expires_if_the_answers_are_useless(void **state)
{
    static const struct {
        enum fake_method method;
        enum fake_mood mood;
        const char *text;
    } rows[] = {
        {FAKE_BLOCK, FAKE_HTTP_500, NULL},
        {FAKE_BLOCK, FAKE_GARBAGE, NULL},
        {FAKE_BLOCK, FAKE_ERROR, "the key " KEY " is over its quota"},
        {FAKE_BLOCK, FAKE_RESULT, "null"},
        {FAKE_BLOCK, FAKE_RESULT, "\"" KEY "\""},
        {FAKE_BLOCK, FAKE_RESULT, "{\"number\":\"0x468\",\"hash\":" HASH "}"},
        {FAKE_BLOCK, FAKE_RESULT, "{\"number\":\"0x500\",\"hash\":" HASH ",\"parentHash\":" HASH "}"}, /* always */
        {FAKE_BLOCK, FAKE_RESULT, "{\"number\":\"0xffffffffffffffff\",\"hash\":" HASH ",\"parentHash\":" HASH "}"},
        {FAKE_CHAIN_ID, FAKE_UNKNOWN, NULL},
        {FAKE_CHAIN_ID, FAKE_RESULT, "[]"},
    };
    (void)state;
    fake_node_set_branch(b.l1, NEWEST, 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)pass(L1_WATCH_PERIOD_MS);
        unsigned lines = b.lines;
        fake_node_set_mood(b.l1, rows[i].method, rows[i].mood, rows[i].text);
        (void)pass(L1_WATCH_PERIOD_MS);
        (void)pass(L1_WATCH_VALID_MS - L1_WATCH_PERIOD_MS - 1);
        expect_view(NEWEST - 1, NEWEST);
        assert_int_equal(l1_watch_tick(b.watch, b.now_ns), b.now_ns + MS);
        (void)pass(1);
        assert_int_equal(b.state, L1_ENDPOINT_SILENT);
        assert_memory_equal(&b.view, &(struct l1_view){0}, sizeof b.view);
        assert_int_equal(b.lines, lines + 1);
        fake_node_set_mood(b.l1, rows[i].method, FAKE_NORMAL, NULL);
    }
}

static void test_an_endpoint_that_is_gone(void **state)
{
    (void)state;
    (void)pass(0);
    fake_node_free(b.l1);
    b.l1 = NULL;
    (void)pass(L1_WATCH_VALID_MS);
    assert_int_equal(b.state, L1_ENDPOINT_SILENT);
    assert_int_equal(b.lines, 1);
}

static void test_a_result_expires_while_the_endpoint_hangs(void **state)
{
    (void)state;
    (void)pass(0);
    fake_node_set_mood(b.l1, FAKE_BLOCK, FAKE_HANGS, NULL);
    uint64_t wake_ns = l1_watch_tick(b.watch, b.now_ns + L1_WATCH_PERIOD_MS * MS);
    assert_int_equal(wake_ns, b.now_ns + L1_WATCH_VALID_MS * MS);
    (void)l1_watch_tick(b.watch, wake_ns);
    assert_int_equal(b.state, L1_ENDPOINT_SILENT);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_a_check_costs_two_requests),
        T(test_it_finds_the_first_lost_origin),
        T(test_it_asks_again_if_only_the_newest_block_is_missing_for_a_proof),
        T(test_another_network_does_not_count),
        T(test_a_block_that_it_lacks_is_not_lost),
        T(test_without_origins_it_only_reads_the_head),
        T(test_a_result_expires_if_the_answers_are_useless),
        T(test_an_endpoint_that_is_gone),
        T(test_a_result_expires_while_the_endpoint_hangs),
    };
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int failed = cmocka_run_group_tests_name("L1 watch", tests, NULL, NULL);
    curl_global_cleanup();
    return failed;
}
