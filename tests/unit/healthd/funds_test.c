/* What the readings of a balance say about op-batcher's funds. */
#include "healthd/batcher/funds.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define COUNT(rows) (sizeof(rows) / sizeof((rows)[0]))
#define ETH UINT64_C(1000000000)
#define STEP_S UINT64_C(40)
#define HOUR_S UINT64_C(3600)
#define DAY_S (24 * HOUR_S)
#define BATCH (ETH / 100)

static struct funds funds;
static struct funds_reading now;

static void begin(uint64_t balance_gwei)
{
    funds = (struct funds){0};
    now = (struct funds_reading){.time_s = 1000, .balance_gwei = balance_gwei};
    funds_note(&funds, &now);
}

static struct batcher_account read_next(uint64_t balance_gwei)
{
    now.time_s += STEP_S;
    now.balance_gwei = balance_gwei;
    funds_note(&funds, &now);
    return funds_judge(&funds, now.time_s);
}

static struct batcher_account spend(uint64_t gwei, uint64_t every_s, uint64_t for_s)
{
    for (uint64_t s = STEP_S; s <= for_s; s += STEP_S)
        (void)read_next(now.balance_gwei - (s % every_s == 0 ? gwei : 0));
    return funds_judge(&funds, now.time_s);
}

static void expect_left(struct batcher_account a, uint64_t gwei, uint64_t every_s, uint64_t percent)
{
    const uint64_t true_s = (a.balance_gwei - 3 * gwei) / gwei * every_s;
    assert_in_range(a.left_s, true_s * (100 - percent) / 100, true_s * (100 + percent) / 100);
}

static void test_a_single_reading_tells_an_empty_account(void **state)
{
    static const struct {
        uint64_t balance_gwei, base_fee_wei;
        enum batcher_funds verdict;
    } ROWS[] = {
        {0, 0, FUNDS_EMPTY},
        {194071, 7, FUNDS_EMPTY}, /* The caps of one blob. */
        {849431, 7, FUNDS_EMPTY}, /* The caps of six. */
        {849432, 7, FUNDS_ENOUGH},
        {ETH / 250, 100 * ETH, FUNDS_EMPTY},
        {ETH / 100, 100 * ETH, FUNDS_ENOUGH},
        {ETH, UINT64_MAX, FUNDS_EMPTY},
        {INT64_MAX, 7, FUNDS_ENOUGH},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(ROWS); i++) {
        funds = (struct funds){0};
        funds_note(&funds, &(struct funds_reading){5, ROWS[i].balance_gwei, ROWS[i].base_fee_wei});
        assert_int_equal(funds_judge(&funds, 5).funds, ROWS[i].verdict);
        assert_int_equal(funds_judge(&funds, 5).left_s, 0);
        assert_int_equal(funds_judge(&funds, 5 + FUNDS_OUTDATED_S).funds, FUNDS_UNKNOWN);
    }
}

static void test_regular_batches_give_the_time_left(void **state)
{
    static const struct {
        uint64_t every_s, for_s, days;
        enum batcher_funds verdict;
    } ROWS[] = {
        {40, 200, 2, FUNDS_LOW},
        {40, 200, 4, FUNDS_ENOUGH},
        {600, HOUR_S, 2, FUNDS_LOW},
        {600, 20 * DAY_S, 30, FUNDS_ENOUGH},
        {5 * HOUR_S, 10 * HOUR_S, 2, FUNDS_LOW},
        {5 * HOUR_S, 14 * HOUR_S, 4, FUNDS_ENOUGH},
        {5 * HOUR_S, 9 * DAY_S, 4, FUNDS_ENOUGH},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(ROWS); i++) {
        begin(((ROWS[i].days * DAY_S + ROWS[i].for_s) / ROWS[i].every_s + 3) * BATCH);
        const struct batcher_account a = spend(BATCH, ROWS[i].every_s, ROWS[i].for_s);
        assert_int_equal(a.funds, ROWS[i].verdict);
        assert_int_equal(a.observed_s, ROWS[i].for_s < 7 * DAY_S ? ROWS[i].for_s : 7 * DAY_S);
        expect_left(a, BATCH, ROWS[i].every_s, 2);
    }
}

static void test_the_first_batch_of_a_slow_chain_is_no_rate(void **state)
{
    (void)state;
    for (uint64_t transactions = 1; transactions <= 3; transactions++) {
        begin(transactions * 40 * BATCH); /* This lasts for eight days. */
        for (uint64_t s = 0; s < DAY_S; s += STEP_S) {
            const bool pays = s % (5 * HOUR_S) < transactions * STEP_S;
            assert_int_equal(read_next(now.balance_gwei - (pays ? BATCH : 0)).funds, FUNDS_ENOUGH);
        }
    }
}

static void test_a_backlog_is_spread_over_the_outage(void **state)
{
    (void)state;
    begin(10 * ETH);
    (void)spend(0, STEP_S, 10 * HOUR_S);
    expect_left(spend(BATCH, STEP_S, 60 * STEP_S), BATCH, 600, 10);
}

static void test_refills_and_a_withdrawal_are_no_spending(void **state)
{
    (void)state;
    begin(100 * ETH);
    for (unsigned i = 0; i < 12; i++) {
        (void)spend(BATCH, 600, HOUR_S);
        (void)read_next(now.balance_gwei + 6 * BATCH);
    }
    const struct batcher_account a = read_next(20 * ETH);
    assert_int_equal(a.funds, FUNDS_ENOUGH);
    expect_left(a, BATCH, 600, 5);
}

static void test_a_payment_that_is_undone_counts_once(void **state)
{
    (void)state;
    begin(100 * ETH);
    for (unsigned i = 0; i < 50; i++) {
        const uint64_t before = now.balance_gwei;
        (void)read_next(before - BATCH);
        (void)read_next(before);
        (void)read_next(before - BATCH);
    }
    expect_left(funds_judge(&funds, now.time_s), BATCH, 3 * STEP_S, 2);
}

static void test_a_rise_in_fees_shows_within_a_day(void **state)
{
    (void)state;
    begin(40 * ETH);
    assert_int_equal(spend(BATCH / 10, 600, 7 * DAY_S).funds, FUNDS_ENOUGH);
    assert_int_equal(spend(10 * BATCH, 600, 18 * HOUR_S).funds, FUNDS_LOW);
}

static void test_the_warning_does_not_flap(void **state)
{
    (void)state;
    begin(435 * BATCH + 6 * BATCH);
    assert_int_equal(spend(BATCH, 600, 4200).funds, FUNDS_LOW);
    assert_int_equal(read_next(now.balance_gwei + 20 * BATCH).funds, FUNDS_LOW);
    assert_int_equal(read_next(now.balance_gwei + ETH).funds, FUNDS_ENOUGH);
}

static void test_a_remainder_below_the_caps_is_empty_until_a_refill(void **state)
{
    (void)state;
    begin(6 * BATCH + BATCH / 2);
    assert_int_not_equal(spend(BATCH, 5 * HOUR_S, 15 * HOUR_S).funds, FUNDS_EMPTY);
    assert_int_equal(spend(BATCH, 5 * HOUR_S, 5 * HOUR_S).funds, FUNDS_EMPTY);
    assert_int_equal(spend(0, STEP_S, 8 * DAY_S).funds, FUNDS_EMPTY);
    assert_int_equal(read_next(ETH).funds, FUNDS_ENOUGH);
}

static void test_a_small_refill_ends_the_state_of_an_emptied_account(void **state)
{
    (void)state;
    begin(100 * ETH);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(read_next(5).funds, FUNDS_EMPTY);
        assert_int_equal(read_next(ETH).funds, FUNDS_ENOUGH);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_single_reading_tells_an_empty_account),
        cmocka_unit_test(test_regular_batches_give_the_time_left),
        cmocka_unit_test(test_the_first_batch_of_a_slow_chain_is_no_rate),
        cmocka_unit_test(test_a_backlog_is_spread_over_the_outage),
        cmocka_unit_test(test_refills_and_a_withdrawal_are_no_spending),
        cmocka_unit_test(test_a_payment_that_is_undone_counts_once),
        cmocka_unit_test(test_a_rise_in_fees_shows_within_a_day),
        cmocka_unit_test(test_the_warning_does_not_flap),
        cmocka_unit_test(test_a_remainder_below_the_caps_is_empty_until_a_refill),
        cmocka_unit_test(test_a_small_refill_ends_the_state_of_an_emptied_account),
    };
    return cmocka_run_group_tests_name("op-batcher's funds", tests, NULL, NULL);
}
