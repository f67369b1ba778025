/* How many requests go to --l1.rpc in a day. With --campaign, it simulates the days of fast L1s instead. */
#include "l1_bench.h"

#include "healthd/l1/l1_schedule_and_backoff.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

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
    const uint64_t step_ms = min_u64(l1.block_ms / 2, 1000);
    uint64_t current_ms = 0, worst_ms = 0, dice = 1;
    for (uint64_t ms = 0; ms < for_ms; ms += step_ms) {
        dice = dice * 6364136223846793005U + 1;
        const uint64_t heard_ms = (ms - min_u64(ms, c->head_delay_ms)) / c->poll_ms * c->poll_ms;
        const uint64_t heard = HEAD + heard_ms / l1.block_ms;
        l1.head = HEAD + (ms - min_u64(ms, (dice >> 63) * c->endpoint_jitter_ms)) / l1.block_ms;
        if (l1.query.l1_number != max_u64(heard, l1.view.head.number) || ms % 12000 == 0) {
            l1.query.l1_number = max_u64(heard, l1.view.head.number);
            tell_origins(c->is_halted ? NEWEST : heard - c->confirmations, 8);
        }
        (void)pass(step_ms);
        assert_int_equal(l1.state, L1_ENDPOINT_OK);
        assert_int_not_equal(l1.view.confirmed.number, 0);
        current_ms = l1.view.head.number >= l1.head ? ms : current_ms;
        worst_ms = max_u64(worst_ms, ms - current_ms);
    }
    return worst_ms;
}

static void expect_a_day_within_the_budget(void **state, uint64_t block_ms)
{
    for (const struct cluster *c = CLUSTERS; c < CLUSTERS + COUNT(CLUSTERS); c++) {
        (void)setup(state);
        l1.block_ms = block_ms;
        const uint64_t outdated_ms = run_chain(c, DAY_MS);
        print_message("%5" PRIu64 " ms, %-18s: %5u requests, head outdated for %" PRIu64 " ms at most\n", l1.block_ms,
                      c->name, l1.requests, outdated_ms);
        assert_in_range(l1.requests, 1, l1.block_ms == 12000 ? 10000 : 45000);
        assert_in_range(outdated_ms, 0, c == CLUSTERS && l1.block_ms >= 2000 ? 0 : 2 * L1_PERIOD_MAX_MS);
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

static void test_the_balance_is_read_within_the_same_budget(void **state)
{
    static const uint64_t BLOCKS_MS[] = {12000, 2000};
    const uint64_t for_ms = DAY_MS / 4;
    for (size_t i = 0; i < COUNT(BLOCKS_MS) * COUNT(CLUSTERS); i++) {
        (void)setup(state);
        watch_account();
        l1.block_ms = BLOCKS_MS[i / COUNT(CLUSTERS)];
        const uint64_t outdated_ms = run_chain(&CLUSTERS[i % COUNT(CLUSTERS)], for_ms);
        print_message("%5" PRIu64 " ms, %-18s: %5u requests, %u readings, head outdated for %" PRIu64 " ms at most\n",
                      l1.block_ms, CLUSTERS[i % COUNT(CLUSTERS)].name, l1.requests, l1.readings, outdated_ms);
        assert_in_range(l1.requests * (DAY_MS / for_ms), 1, l1.block_ms == 12000 ? 10000 : 45000);
        assert_in_range(l1.readings, for_ms / 100000, for_ms / ACCOUNT_INTERVAL_MS + 1);
        assert_in_range(outdated_ms, 0, i % COUNT(CLUSTERS) == 0 ? 0 : 2 * L1_PERIOD_MAX_MS);
    }
}

static void test_a_reorg_does_not_wait_for_the_budget(void **state)
{
    (void)state;
    l1.block_ms = 250;
    (void)run_chain(CLUSTERS, 600000);
    l1.forks_at = l1.head - 6;
    l1.head += 2;
    suspect_reorg();
    for (unsigned i = 0; i < 1000; i++) {
        (void)pass(L1_PAUSE_MS);
        expect_view(l1.forks_at - 1, l1.forks_at);
        assert_int_equal(l1.view.head.number, l1.head);
        l1.query.l1_number = ++l1.head;
        l1_watch_set_query(l1.watch, &l1.query);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest campaign[] = {T(test_a_day_on_a_fast_l1_stays_within_the_budget)};
    const struct CMUnitTest tests[] = {
        T(test_a_day_stays_within_the_budget),
        T(test_the_balance_is_read_within_the_same_budget),
        T(test_a_reorg_does_not_wait_for_the_budget),
    };
    if (argc > 1 && strcmp(argv[1], "--campaign") == 0)
        return cmocka_run_group_tests_name("L1 budget on fast L1s", campaign, NULL, NULL);
    return cmocka_run_group_tests_name("L1 budget", tests, NULL, NULL);
}
