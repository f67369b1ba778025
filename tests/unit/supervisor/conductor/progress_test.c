/* What counts as progress of the chain, and how long a block takes. */
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "supervisor/conductor/observe/block_time.h"
#include "supervisor/conductor/observe/progress.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define S UINT64_C(1000000000)
#define LATE (2 * S)

static struct page_consensus page = {.head_valid = 1};

static void test_rows_of_blocks(void **state)
{
    /* Each letter is a second. b: a block; r: another block of that height; w: a rewind; .: nothing. */
    static const struct {
        const char *seconds;
        unsigned in_a_row;
        uint64_t block_s, steady_s;
    } rows[] = {
        {"bbbb", 4, 4, 0},    {"bbbbbbb", 5, 7, 7}, {"bb.bbb", 5, 6, 6},  {"bb..bbb", 3, 7, 0},
        {"bbbbbrr", 0, 5, 5}, {"bbbbw", 0, 4, 0},   {"bbbbwb.", 1, 6, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct progress p = {0};
        page.head.number = 10;
        for (uint64_t s = 0; rows[i].seconds[s] != '\0'; s++) {
            page.head.number += rows[i].seconds[s] == 'b';
            page.head.number -= rows[i].seconds[s] == 'w';
            if (rows[i].seconds[s] == 'r')
                page.head.hash[0]++;
            progress_on_page(&p, &page, LATE, (s + 1) * S);
        }
        if (p.on_time_blocks != rows[i].in_a_row || p.block_ns != rows[i].block_s * S ||
            p.steady_ns != rows[i].steady_s * S)
            fail_msg("\"%s\": %u in a row", rows[i].seconds, p.on_time_blocks);
    }
}

static void test_the_page_says_when_unless_that_is_in_the_future(void **state)
{
    struct progress p = {0};
    (void)state;
    page.head_changed_ms = 4900;
    progress_on_page(&p, &page, LATE, 5 * S);
    assert_int_equal(p.block_ns, 4900 * MS_NS);
    page.head.number++;
    page.head_changed_ms = UINT64_MAX;
    progress_on_page(&p, &page, LATE, 6 * S);
    assert_int_equal(p.block_ns, 6 * S);
}

static void test_a_burst_is_steady_once_it_is_published(void **state)
{
    struct page_consensus own = {.head_valid = 1, .head.number = 10};
    struct progress p = {0};
    (void)state;
    progress_on_page(&p, &own, LATE, S);
    progress_note_published(&p);
    assert_int_equal(p.steady_ns, 0);
    own.head.number += 5;
    own.commits_total += 5;
    progress_on_page(&p, &own, LATE, 2 * S);
    assert_int_equal(p.steady_ns, 0);
    progress_note_published(&p);
    assert_int_equal(p.steady_ns, 2 * S);
}

/* A leader transfers at the end of a block, so the others often learn of that block only in the next term. */
static void test_the_block_of_a_predecessor_does_not_count_for_its_successor(void **state)
{
    (void)state;
    for (uint64_t is_successor = 0; is_successor <= 1; is_successor++) {
        struct page_consensus seen = {.head_valid = 1, .head.number = 10, .term = 2};
        struct progress p = {.head.number = 9, .term = 1};
        progress_on_page(&p, &seen, LATE, S);
        for (uint64_t blocks = 1; blocks <= 5; blocks++) {
            assert_int_equal(p.steady_ns, 0);
            seen.head.number++;
            seen.commits_total += is_successor;
            progress_on_page(&p, &seen, LATE, (1 + blocks) * S);
        }
        assert_int_equal(p.steady_ns, 6 * S);
    }
}

static void test_a_stale_head_must_catch_up(void **state)
{
    struct progress p = {.on_time_blocks = LIMIT_BLOCKS_IN_A_ROW};
    (void)state;
    progress_on_age(&p, 100, 10 * S);
    progress_on_age(&p, 99, 20 * S);
    progress_on_age(&p, 99, 30 * S);
    assert_false(progress_falls_behind(&p, 32 * S - 1));
    assert_true(progress_falls_behind(&p, 32 * S));
    p.on_time_blocks = 1; /* after a stall, catching up is measured anew */
    progress_on_age(&p, 200, 33 * S);
    assert_false(progress_falls_behind(&p, 44 * S));
    progress_on_age(&p, 0, 44 * S);
    assert_false(progress_falls_behind(&p, 900 * S));
}

static void test_the_pace_covers_the_blocks_since_the_chain_fell_behind(void **state)
{
    static const uint64_t commits_s[] = {1, 2, 5, 7, 11};
    struct progress p = {0};
    (void)state;
    page.head_changed_ms = 0;
    for (size_t i = 0; i < sizeof commits_s / sizeof commits_s[0]; i++) {
        page.head.number++;
        progress_on_page(&p, &page, LATE, commits_s[i] * S);
        progress_on_age(&p, i > 0 ? 10 + commits_s[i] - i : 0, commits_s[i] * S);
    }
    assert_int_equal(progress_pace_ms(&p), 2500);
}

/* Commits a block that takes `slow_s` seconds, and a burst of nine more. The block time is one second. */
static void commit_slow_block_and_burst(struct progress *p, uint64_t slow_s, uint64_t *now_s, uint64_t *age_s)
{
    for (uint64_t s = 0; s < slow_s; s++) {
        progress_on_time(p, S, ++*now_s * S);
        progress_on_age(p, ++*age_s, *now_s * S);
    }
    for (uint64_t blocks = 1; blocks <= 9; blocks += 8) {
        page.head.number += blocks;
        progress_on_page(p, &page, 60 * S, *now_s * S + blocks);
    }
    *age_s -= 10;
    progress_on_age(p, *age_s, *now_s * S);
}

static void test_slow_blocks_that_recur_while_the_lag_shrinks(void **state)
{
    struct progress p = {0};
    uint64_t now_s = 1, age_s = 120;
    (void)state;
    page.head_changed_ms = 0;
    progress_on_page(&p, &page, 60 * S, now_s * S);
    for (unsigned i = 0; i < 4; i++) {
        assert_false(progress_falls_behind(&p, now_s * S));
        commit_slow_block_and_burst(&p, 8, &now_s, &age_s);
    }
    assert_true(progress_falls_behind(&p, now_s * S));
    assert_in_range(progress_pace_ms(&p), 799, 800);

    /* Once the chain has caught up, the count starts again. One very slow block is not enough. */
    progress_on_age(&p, 0, now_s * S);
    age_s = 1;
    commit_slow_block_and_burst(&p, 40, &now_s, &age_s);
    progress_on_age(&p, 1, now_s * S);
    assert_false(progress_falls_behind(&p, now_s * S));
}

static void test_lost_time_needs_no_wall_clock(void **state)
{
    struct progress p = {0};
    (void)state;
    assert_int_equal(progress_note_timestamp(&p, 5000, 10 * S), 0);
    assert_int_equal(progress_note_timestamp(&p, 5004, 12 * S), 0);
    assert_int_equal(progress_note_timestamp(&p, 5006, 21 * S), 7);
}

static void test_the_block_time(void **state)
{
    static const uint64_t times_ms[] = {2000, 1000, 250, 200};
    (void)state;
    for (size_t i = 0; i < sizeof times_ms / sizeof times_ms[0]; i++)
        for (uint64_t first = 100; first < 105; first++) {
            const uint64_t ms = times_ms[i], step = max_u64(1000 / ms, 1); /* one check a second */
            struct block_time t = {0};
            block_time_on_head(&t, 0, 5); /* the genesis block may be of any age */
            for (uint64_t n = first; n < 400; n += step) {
                block_time_on_head(&t, n, 1000 + n * ms / 1000);
                assert_in_range(t.ms, n == first ? 0 : ms, ms);
            }
            const uint64_t measured_ms = t.ms;
            assert_int_equal(measured_ms, ms);
            block_time_on_head(&t, 0, 0); /* a reset, and a rewind */
            block_time_on_head(&t, 50, 1000 + 50 * ms / 1000);
            assert_int_equal(t.ms, measured_ms);
        }
}

/* Blocks are 200 ms apart, and the first two lie on either side of a whole second. */
static void test_one_second_is_too_short_a_measurement(void **state)
{
    struct block_time t = {0};
    (void)state;
    assert_false(block_time_is_measured(&t));
    block_time_on_head(&t, 4, 1000);
    block_time_on_head(&t, 5, 1001);
    assert_int_equal(t.ms, 1000);
    assert_false(block_time_is_measured(&t));
    block_time_on_head(&t, 14, 1002);
    assert_int_equal(t.ms, 200);
    assert_true(block_time_is_measured(&t));
}

static void test_the_block_time_may_change(void **state)
{
    struct block_time t = {0};
    uint64_t timestamp = 1000;
    (void)state;
    for (uint64_t n = 1; n < 1130; n++)
        block_time_on_head(&t, n, timestamp += n < 1000 ? 2 : 1);
    assert_int_equal(t.ms, 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rows_of_blocks),
        cmocka_unit_test(test_the_page_says_when_unless_that_is_in_the_future),
        cmocka_unit_test(test_a_burst_is_steady_once_it_is_published),
        cmocka_unit_test(test_the_block_of_a_predecessor_does_not_count_for_its_successor),
        cmocka_unit_test(test_a_stale_head_must_catch_up),
        cmocka_unit_test(test_the_pace_covers_the_blocks_since_the_chain_fell_behind),
        cmocka_unit_test(test_slow_blocks_that_recur_while_the_lag_shrinks),
        cmocka_unit_test(test_lost_time_needs_no_wall_clock),
        cmocka_unit_test(test_the_block_time),
        cmocka_unit_test(test_one_second_is_too_short_a_measurement),
        cmocka_unit_test(test_the_block_time_may_change),
    };
    return cmocka_run_group_tests_name("progress", tests, NULL, NULL);
}
