/* Which health checks make admin calls to base-consensus, when the execution client counts as silent, and what slow
 * answers must not cause. */
#include "fake_node.h"

#include "healthd/checks/monitor.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"
#include "shared/clients/client_kinds.h"
#include "tests/outbound_loop.h"
#include "tests/unit/testing.h"

#include <curl/curl.h>

static unsigned full_checks;

static void on_health(void *ctx, const struct page_health *page)
{
    (void)ctx;
    full_checks += page->last.is_full_check;
}

static void run_until_full_check(struct monitor *m)
{
    const uint64_t limit_ns = clock_mono_ns() + 20000 * MS_NS;
    for (const unsigned before = full_checks; full_checks == before; test_loop_step(5)) {
        assert_true(clock_mono_ns() < limit_ns);
        (void)monitor_tick(m, clock_mono_ns());
    }
}

/* The connection may have closed because the client restarted, and the next process may already be listening. */
static void test_a_status_precedes_the_admin_calls_after_a_lost_connection(void **state)
{
    struct config_healthd config = {.node_kind = CLIENT_BASE, .interval_ms = 60000, .unsafe_interval_ms = 60000};
    struct fake_node *node = fake_node_new(100);
    struct outbound *http = test_outbound_new(NULL);
    (void)state;
    fake_node_url(node, config.node_rpc, sizeof config.node_rpc);
    fake_node_url(node, config.execution_rpc, sizeof config.execution_rpc);
    fake_node_set_timestamp(node, clock_wall_ms() / 1000 + 600); /* This block proves that the resets are over. */
    struct monitor *m = monitor_new(http, &config, clock_mono_ns(), on_health, NULL);
    run_until_full_check(m);
    monitor_request_check(m);
    run_until_full_check(m);
    assert_int_equal(monitor_page(m)->last.client.may_restart_reset, 0);

    const unsigned calls = fake_node_calls(node, FAKE_ENABLED);
    monitor_note_connection_lost(m, clock_mono_ns());
    run_until_full_check(m);
    assert_int_equal(fake_node_calls(node, FAKE_ENABLED), calls);
    run_until_full_check(m);
    assert_int_equal(fake_node_calls(node, FAKE_ENABLED), calls + 1);
    monitor_free(m);
    test_outbound_free(http);
    fake_node_free(node);
}

/* Returns the longest silence of the execution client that the monitor reports within `for_ms`. */
static uint64_t watch_silence_ms(struct monitor *m, uint64_t for_ms)
{
    uint64_t longest_ms = 0;
    for (const uint64_t end_ns = clock_mono_ns() + for_ms * MS_NS; clock_mono_ns() < end_ns; test_loop_step(5)) {
        (void)monitor_tick(m, clock_mono_ns());
        const uint64_t since_ns = monitor_page(m)->last.el_silent_since_ns;
        if (since_ns != 0)
            longest_ms = max_u64(longest_ms, (clock_mono_ns() - since_ns) / MS_NS);
    }
    return longest_ms;
}

static void test_a_slow_answer_ends_a_silence(void **state)
{
    struct config_healthd config = {.node_kind = CLIENT_OP_NODE, .interval_ms = 60000, .unsafe_interval_ms = 60000};
    struct fake_node *node = fake_node_new(100);
    struct outbound *http = test_outbound_new(NULL);
    (void)state;
    fake_node_url(node, config.node_rpc, sizeof config.node_rpc);
    fake_node_url(node, config.execution_rpc, sizeof config.execution_rpc);
    fake_node_set_active(node, true);
    struct monitor *m = monitor_new(http, &config, clock_mono_ns(), on_health, NULL);
    run_until_full_check(m);

    fake_node_set_delay(node, FAKE_EL_NUMBER, 1200);
    assert_in_range(watch_silence_ms(m, 3500), 0, 3000);
    fake_node_set_mode(node, FAKE_EL_NUMBER, FAKE_HANGS, NULL);
    assert_in_range(watch_silence_ms(m, 4000), 2500, 8000);
    monitor_free(m);
    test_outbound_free(http);
    fake_node_free(node);
}

struct bench {
    struct config_healthd config;
    struct fake_node *node;
    struct outbound *http;
    struct monitor *m;
    const struct msg_health *health;
};

/* A follower's op-node on block 100 has passed its first check. */
static int open_bench(void **state)
{
    struct bench *b = *state = test_malloc(sizeof *b);
    *b = (struct bench){.config = {.node_kind = CLIENT_OP_NODE, .interval_ms = 60000, .unsafe_interval_ms = 60000},
                        .node = fake_node_new(100),
                        .http = test_outbound_new(NULL)};
    fake_node_url(b->node, b->config.node_rpc, sizeof b->config.node_rpc);
    fake_node_url(b->node, b->config.execution_rpc, sizeof b->config.execution_rpc);
    fake_node_set_timestamp(b->node, clock_wall_ms() / 1000);
    b->m = monitor_new(b->http, &b->config, clock_mono_ns(), on_health, NULL);
    b->health = &monitor_page(b->m)->last;
    run_until_full_check(b->m);
    return 0;
}

static int close_bench(void **state)
{
    const struct bench *b = *state;
    monitor_free(b->m);
    test_outbound_free(b->http);
    fake_node_free(b->node);
    test_free(*state);
    return 0;
}

static void check_now(const struct bench *b)
{
    monitor_request_check(b->m);
    run_until_full_check(b->m);
}

static void test_an_overtaken_status_is_no_rewind(void **state)
{
    const struct bench *b = *state;
    const struct block_id next = fake_block(101);
    const struct node_status older = {.unsafe_head = fake_block(100)};
    const uint64_t asked_ns = clock_mono_ns();
    fake_node_set_head(b->node, &next);
    check_now(b);
    monitor_note_status(b->m, &older, asked_ns, clock_mono_ns());
    assert_int_equal(b->health->rewind_count, 0);
    monitor_note_status(b->m, &older, clock_mono_ns(), clock_mono_ns());
    assert_int_equal(b->health->rewind_count, 1);
}

static void test_a_slow_call_does_not_age_the_head(void **state)
{
    struct bench *b = *state;
    const struct block_id next = fake_block(101);
    b->config.unsafe_interval_ms = 1000;
    fake_node_set_delay(b->node, FAKE_PEERS, 2000);
    fake_node_set_head(b->node, &next);
    fake_node_set_timestamp(b->node, clock_wall_ms() / 1000);
    check_now(b);
    assert_int_equal(b->health->failing, 0);
}

static void test_an_op_node_whose_status_alone_is_slow_stays_reachable(void **state)
{
    const struct bench *b = *state;
    fake_node_set_delay(b->node, FAKE_SYNC, 1200);
    check_now(b);
    monitor_note_command(b->m, NODE_NO, false, clock_mono_ns()); /* A light round follows. */
    for (const uint64_t before = b->health->sequence; b->health->sequence == before; test_loop_step(5))
        (void)monitor_tick(b->m, clock_mono_ns());
    assert_int_equal(b->health->node_reachable, 1);
}

/* op-node's head stands still, as between two blocks of a slow chain. */
static void test_the_slow_execution_client_of_a_follower_is_not_gone(void **state)
{
    const struct bench *b = *state;
    fake_node_set_delay(b->node, FAKE_BLOCK, 1100);
    fake_node_set_delay(b->node, FAKE_SYNCING, 1100);
    for (unsigned i = 0; i < 4; i++) {
        check_now(b);
        assert_int_equal(b->health->failing, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_status_precedes_the_admin_calls_after_a_lost_connection),
        cmocka_unit_test(test_a_slow_answer_ends_a_silence),
        cmocka_unit_test_setup_teardown(test_an_overtaken_status_is_no_rewind, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_a_slow_call_does_not_age_the_head, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_an_op_node_whose_status_alone_is_slow_stays_reachable, open_bench,
                                        close_bench),
        cmocka_unit_test_setup_teardown(test_the_slow_execution_client_of_a_follower_is_not_gone, open_bench,
                                        close_bench),
    };
    log_set_level(LOG_LEVEL_COUNT);
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        return 1;
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    curl_global_cleanup();
    return failures;
}
