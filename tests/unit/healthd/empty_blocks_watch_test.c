/* The calls that detect empty blocks. The test is the execution client and the clock. */
#include "healthd/checks/empty_blocks_watch.h"
#include "shared/base/clock.h"
#include "shared/base/time_limits.h"
#include "tests/unit/testing.h"

#include <stdio.h>
#include <string.h>

#define EXECUTION "http://execution.invalid"
#define OWN_PORT "http://own-port.invalid"
#define DEPOSIT "{\"type\":\"0x7e\"}"
#define SENT(type, sender, tip)                                                                                        \
    "{\"type\":\"" type "\",\"from\":\"0x000000000000000000000000000000000000000" sender "\"" tip "}"
#define TIP(amount) ",\"maxPriorityFeePerGas\":\"" amount "\""
#define BUILDER SENT("0x2", "b", TIP("0x0"))
#define USER SENT("0x2", "1", TIP("0x1"))
#define FOUR(x) x "," x "," x "," x

/* How a URL answers txpool_status: with the pool, with a JSON-RPC error, not at all, or with another HTTP status. */
enum { SERVES = 200, LACKS = 1, SILENT = 0 };

static struct {
    struct config_healthd config;
    struct empty_blocks_watch watch;
    struct call {
        rpc_done_fn done;
        void *ctx;
        const char *url;
    } pool, block;
    long at_execution, at_own_port;
    bool is_follower, is_down, is_stalled, drops_block_calls;
    unsigned second, head, pending, bytes, pool_calls, block_calls;
} b;

/* In place of shared/base/clock.c. */
uint64_t clock_mono_ns(void)
{
    return clock_mono_ms() * MS_NS;
}

uint64_t clock_mono_ms(void)
{
    return (uint64_t)b.second * 1000;
}

uint64_t clock_wall_ns(void)
{
    return clock_mono_ns();
}

uint64_t clock_wall_ms(void)
{
    return clock_mono_ms();
}

__typeof__(rpc_start) stub_start __asm__("__wrap_rpc_start");

struct rpc_call *stub_start(struct outbound *h, const char *url, const char *method, const char *params,
                            uint64_t timeout_ms, rpc_done_fn done, void *ctx)
{
    struct call *call = strcmp(method, "txpool_status") == 0 ? &b.pool : &b.block;
    char block_params[32];
    (void)h, (void)timeout_ms;
    snprintf(block_params, sizeof block_params, "[\"0x%x\",true]", b.head);
    assert_string_equal(params, call == &b.pool ? "[]" : block_params);
    assert_true(call->done == NULL);
    *call = (struct call){done, ctx, url};
    return (struct rpc_call *)call;
}

static void answer(struct call *pending, long status, const cJSON *result)
{
    const struct call call = *pending;
    struct rpc_answer a = {.rc = NODE_UNREACHABLE, .http_status = status};
    if (status == SERVES)
        a = (struct rpc_answer){.rc = NODE_OK, .http_status = 200, .result = result};
    else if (status == LACKS)
        a = (struct rpc_answer){.rc = NODE_REFUSED, .http_status = 200, .code = -32601};
    pending->done = NULL;
    call.done(call.ctx, &a);
}

static void start(long at_execution, long at_own_port, const char *peer_check_url)
{
    memset(&b, 0, sizeof b);
    snprintf(b.config.execution_rpc, sizeof b.config.execution_rpc, "%s", EXECUTION);
    snprintf(b.config.el_p2p_rpc, sizeof b.config.el_p2p_rpc, "%s", peer_check_url);
    b.watch.config = &b.config;
    b.at_execution = at_execution;
    b.at_own_port = at_own_port;
}

/* Each second has a health check and a block, in which `others` follow the L1 attributes deposit. Returns whether there
 * was a warning at any time. */
static bool pass(unsigned seconds, const char *others, unsigned pool_growth)
{
    char text[4096];
    bool has_warned = false;
    snprintf(text, sizeof text, "{\"transactions\":[" DEPOSIT "%s%s]}", *others != '\0' ? "," : "", others);
    cJSON *block = cJSON_Parse(text);
    assert_non_null(block);
    for (unsigned i = 0; i < seconds; i++) {
        b.second++;
        if (!b.is_stalled)
            b.head++;
        const struct round_facts facts = {.active = b.is_follower ? NODE_NO : NODE_YES,
                                          .el_head = {b.head, {!b.is_down}},
                                          .el_transactions =
                                              (uint64_t)cJSON_GetArraySize(cJSON_GetObjectItem(block, "transactions")),
                                          .el_bytes = b.bytes};
        b.pending += pool_growth;
        snprintf(text, sizeof text, "{\"pending\":\"0x%x\"}", b.pending);
        cJSON *pool = cJSON_Parse(text);
        empty_blocks_watch_note_check(&b.watch, &facts, clock_mono_ns());
        for (; b.block.done != NULL; b.block_calls++)
            answer(&b.block, b.drops_block_calls ? SILENT : SERVES, block);
        for (; b.pool.done != NULL; b.pool_calls++)
            answer(&b.pool, strcmp(b.pool.url, EXECUTION) == 0 ? b.at_execution : b.at_own_port, pool);
        cJSON_Delete(pool);
        has_warned = has_warned || empty_blocks_count(&b.watch.blocks) > 0;
    }
    cJSON_Delete(block);
    return has_warned;
}

static void test_which_transactions_leave_a_block_empty(void **state)
{
    static const struct {
        const char *name, *even, *odd;
        bool warns;
    } rows[] = {
        {"nothing else", "", "", true},
        {"a second deposit", DEPOSIT, DEPOSIT, true},
        {"a post-execution transaction", "{\"type\":\"0x7d\"}", "", true},
        {"a builder", BUILDER, BUILDER, true},
        {"a builder that misses blocks", BUILDER, "", true},
        {"one for each flashblock", DEPOSIT "," FOUR(FOUR(BUILDER)), DEPOSIT "," FOUR(BUILDER), true},
        {"one user", USER, USER, false},
        {"a user in some blocks", BUILDER, BUILDER "," USER "," BUILDER, false},
        {"a legacy transaction", SENT("0x0", "1", ""), SENT("0x0", "1", ""), false},
        {"users who pay no priority fee", SENT("0x2", "1", TIP("0x0")), SENT("0x2", "2", TIP("0x0")), false},
        {"only hashes", "\"0x01\"", "\"0x02\"", false},
        {"no sender", "{\"type\":\"0x2\"}", "{\"type\":\"0x2\",\"from\":\"\"}", false},
    };
    (void)state;
    for (size_t row = 0; row < sizeof rows / sizeof rows[0]; row++)
        for (unsigned growth = 0; growth <= 1; growth++) {
            bool has_warned = false;
            start(SERVES, SILENT, EXECUTION);
            for (unsigned i = 0; i < 32; i++)
                has_warned = pass(1, i % 2 == 0 ? rows[row].even : rows[row].odd, growth) || has_warned;
            if (has_warned != (rows[row].warns && growth > 0))
                fail_msg("%s, with a pool that grows by %u", rows[row].name, growth);
        }
}

static void test_only_a_transaction_from_the_pool_ends_the_warning(void **state)
{
    (void)state;
    start(SERVES, SILENT, EXECUTION);
    assert_true(pass(35, BUILDER, 1));
    b.drops_block_calls = true;
    assert_true(pass(1, BUILDER, 1));
    b.drops_block_calls = false;
    b.at_execution = 503;
    (void)pass(20, BUILDER, 1);
    assert_int_equal(empty_blocks_count(&b.watch.blocks), 56);
    assert_false(pass(1, BUILDER "," USER, 1));
}

static void test_a_stall_raises_no_warning(void **state)
{
    (void)state;
    start(SERVES, SILENT, EXECUTION);
    b.head = 1;
    b.is_stalled = true;
    assert_false(pass(3600, BUILDER, 1));
}

static void test_where_the_pool_is_read(void **state)
{
    static const struct {
        long at_execution, at_own_port;
        const char *peer_check_url;
        enum txpool_state txpool;
    } rows[] = {
        {SERVES, SILENT, OWN_PORT, TXPOOL_OK},
        {LACKS, SERVES, OWN_PORT, TXPOOL_OK},
        {403, SERVES, OWN_PORT, TXPOOL_OK},
        {LACKS, SERVES, EXECUTION, TXPOOL_REJECTED},
        {LACKS, SERVES, "", TXPOOL_REJECTED},
        {LACKS, LACKS, OWN_PORT, TXPOOL_REJECTED},
        {LACKS, SILENT, OWN_PORT, TXPOOL_UNREACHABLE},
        {429, SILENT, EXECUTION, TXPOOL_UNREACHABLE},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        start(rows[i].at_execution, rows[i].at_own_port, rows[i].peer_check_url);
        b.is_follower = true;
        (void)pass(1, USER, 1);
        assert_int_equal(b.watch.txpool, rows[i].txpool);
        b.is_follower = false;
        assert_int_equal(pass(35, BUILDER, 1), rows[i].txpool == TXPOOL_OK);
    }
}

static void test_a_restart_with_other_apis_is_noticed(void **state)
{
    (void)state;
    start(SILENT, SILENT, EXECUTION);
    b.is_down = true;
    (void)pass(2, "", 1);
    assert_int_equal(b.watch.txpool, TXPOOL_UNREACHABLE);
    for (int i = 0; i < 3; i++) {
        b.at_execution = i == 1 ? SERVES : LACKS;
        b.is_down = false;
        assert_int_equal(pass(35, "", 1), i == 1);
        assert_int_equal(b.watch.txpool, i == 1 ? TXPOOL_OK : TXPOOL_REJECTED);
        b.is_down = true;
        (void)pass(1, "", 1);
        empty_blocks_reset(&b.watch.blocks);
    }
}

static void test_the_calls_in_ten_minutes(void **state)
{
    static const struct {
        const char *others;
        long at_execution;
        bool is_follower;
        unsigned bytes, pool_calls, block_calls;
    } rows[] = {
        {"", SERVES, false, 0, 60, 0},        {"", LACKS, false, 0, 2, 0},
        {BUILDER, SERVES, false, 0, 60, 600}, {BUILDER, LACKS, false, 0, 2, 1},
        {BUILDER, SERVES, true, 0, 2, 0},     {USER, SERVES, false, 0, 2, 60},
        {USER, SERVES, false, 100000, 2, 0},  {FOUR(FOUR(FOUR("0"))), SERVES, false, 0, 2, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        start(rows[i].at_execution, SILENT, EXECUTION);
        b.is_follower = rows[i].is_follower;
        b.bytes = rows[i].bytes;
        assert_false(pass(600, rows[i].others, 0));
        assert_int_equal(b.pool_calls, rows[i].pool_calls);
        assert_int_equal(b.block_calls, rows[i].block_calls);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_which_transactions_leave_a_block_empty),
        cmocka_unit_test(test_only_a_transaction_from_the_pool_ends_the_warning),
        cmocka_unit_test(test_a_stall_raises_no_warning),
        cmocka_unit_test(test_where_the_pool_is_read),
        cmocka_unit_test(test_a_restart_with_other_apis_is_noticed),
        cmocka_unit_test(test_the_calls_in_ten_minutes),
    };
    return cmocka_run_group_tests_name("empty blocks watch", tests, NULL, NULL);
}
