/* The readings of op-batcher's balance, beside the L1 watch. */
#include "l1_bench.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static void pass_blocks(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        l1.head++;
        (void)pass(l1.block_ms);
    }
}

static void test_the_balance_of_the_chains_batcher_is_read(void **state)
{
    (void)state;
    watch_account();
    (void)pass(0);
    assert_string_equal(l1.balance_params, "[\"0xaa000000000000000000000000000000000000b1\",\"0x2b7c\"]");
    assert_int_equal(l1.account.funds, FUNDS_ENOUGH);
    assert_int_equal(l1.account.balance_gwei, 1000000000);
    l1.balance_result = "0x0";
    pass_blocks(4);
    assert_int_equal(l1.account.funds, FUNDS_EMPTY);
    assert_int_not_equal(l1.account.observed_s, 0);

    l1.batcher_result = "0x000000000000000000000000cc000000000000000000000000000000000000b2";
    l1.balance_result = "0xC9F2C9CD04674EDEA40000000";
    pass_blocks(3);
    assert_int_equal(l1.account.address[0], 0xcc);
    assert_int_equal(l1.account.balance_gwei, INT64_MAX);
    assert_int_equal(l1.account.observed_s, 0);
    account_watch_stop(&l1.account_watch);
    assert_int_equal(l1.account.funds, FUNDS_UNKNOWN);
}

static void test_without_an_address_nothing_is_read(void **state)
{
    static const char *const RESULTS[] = {"0x", "0x0000000000000000000000000000000000000000000000000000000000000000"};
    for (size_t i = 0; i < COUNT(RESULTS); i++) {
        (void)setup(state);
        watch_account();
        l1.batcher_result = RESULTS[i];
        pass_blocks(10);
        assert_int_equal(l1.readings, 0);
    }
}

static void test_a_bad_answer_outdates_the_reading_but_not_the_view_of_l1(void **state)
{
    static const char *const RESULTS[] = {"", "0x", "12", "0xg", "0x0"};
    for (size_t i = 0; i < COUNT(RESULTS); i++) {
        (void)setup(state);
        watch_account();
        (void)pass(0);
        l1.balance_result = RESULTS[i];
        if (i == COUNT(RESULTS) - 1)
            l1.balance_error = (struct rpc_answer){.rc = NODE_REFUSED, .code = -32601, .text = KEY};
        pass_blocks(20);
        assert_int_equal(l1.account.funds, FUNDS_ENOUGH);
        pass_blocks(10);
        assert_int_equal(l1.account.funds, FUNDS_UNKNOWN);
        assert_int_equal(l1.state, L1_ENDPOINT_OK);
    }
}

static void test_an_endpoint_that_lags_or_stands_gives_no_reading(void **state)
{
    (void)state;
    watch_account();
    (void)pass(FUNDS_OUTDATED_S * UINT64_C(1000) + ACCOUNT_INTERVAL_MS);
    assert_int_equal(l1.readings, 1);
    assert_int_equal(l1.account.funds, FUNDS_UNKNOWN);
    pass_blocks(2);
    assert_int_equal(l1.readings, 2);
    l1.head -= 3;
    (void)pass(UINT64_C(2) * ACCOUNT_INTERVAL_MS);
    assert_int_equal(l1.readings, 2);
}

static void test_a_rate_limit_pauses_all_requests(void **state)
{
    (void)state;
    watch_account();
    l1.balance_error =
        (struct rpc_answer){.rc = NODE_UNREACHABLE, .http_status = 429, .retry_after_ms = 120000, .text = ""};
    (void)pass(0);
    const unsigned requests = l1.requests;
    l1.balance_error = (struct rpc_answer){0};
    pass_blocks(9);
    assert_int_equal(l1.requests, requests);
    pass_blocks(2);
    assert_int_equal(l1.account.funds, FUNDS_ENOUGH);
}

static void test_another_network_is_not_asked(void **state)
{
    (void)state;
    watch_account();
    l1.id = 5;
    pass_blocks(10);
    assert_int_equal(l1.readings, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_the_balance_of_the_chains_batcher_is_read),
        T(test_without_an_address_nothing_is_read),
        T(test_a_bad_answer_outdates_the_reading_but_not_the_view_of_l1),
        T(test_an_endpoint_that_lags_or_stands_gives_no_reading),
        T(test_a_rate_limit_pauses_all_requests),
        T(test_another_network_is_not_asked),
    };
    return cmocka_run_group_tests_name("op-batcher's account", tests, NULL, NULL);
}
