/* The adaptive progress deadline, at 1 s blocks. */
#include "supervisor/conductor/observe/progress_deadline.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct deadline_settings defaults = {.intervals = {.block_ms = 1000, .election_ms = 300}, .max_ms = 30000};

/* Returns the deadline for the following block. */
static uint64_t commit(struct deadline_state *d, uint64_t number, uint64_t build_ms)
{
    deadline_on_head(d, &defaults, &(struct block_id){.number = number}, build_ms);
    return deadline_doubled_ms(&defaults, deadline_first_ms(d, &defaults), d->timeouts);
}

static void jitter_and_hangs_are_not_remembered(void **state)
{
    (void)state;
    assert_int_equal(commit(&(struct deadline_state){0}, 1, 2000), 2300);
    assert_int_equal(commit(&(struct deadline_state){.timeouts = 3}, 1, 20), 2330);
}

static void a_slow_block_is_remembered_and_decays(void **state)
{
    (void)state;
    struct deadline_state d = {.timeouts = 1};
    assert_int_equal(commit(&d, 1, 3000), 6800);
    assert_in_range(commit(&d, 301, 1000), 4550, 4560);
    assert_int_equal(commit(&d, 602, 1000), 2300);
}

static void a_successor_that_also_waited_shows_a_shared_slowdown(void **state)
{
    (void)state;
    assert_int_equal(commit(&(struct deadline_state){.timeouts = 1}, 1, 700), 3350);
    struct deadline_state d = {0};
    for (uint64_t hang = 1; hang < 10; hang++) {
        d.timeouts = 1;
        assert_int_equal(commit(&d, hang, 150), 2525);
    }
}

static void time_beyond_the_deadline_is_an_outage(void **state)
{
    (void)state;
    assert_int_equal(commit(&(struct deadline_state){0}, 1, 400000), 4250);
    assert_int_equal(commit(&(struct deadline_state){.timeouts = 4}, 1, 18000), 5750);
}

static void the_flags_bound_the_first_attempt(void **state)
{
    (void)state;
    struct deadline_settings s = defaults;
    const struct deadline_state slow = {.slow_ms = UINT64_MAX};
    assert_int_equal(deadline_first_ms(&slow, &s), 30000);
    s.max_ms = 1;
    assert_int_equal(deadline_first_ms(&slow, &s), 2300);
    s.min_ms = s.max_ms = 9000;
    assert_int_equal(deadline_first_ms(&(struct deadline_state){0}, &s), 9000);
}

static void the_doubling_ends_at_the_flag(void **state)
{
    (void)state;
    struct deadline_settings s = defaults;
    assert_int_equal(deadline_doubled_ms(&s, 2300, 3), 18400);
    assert_int_equal(deadline_doubled_ms(&s, 2300, 4), 30000);
    s.max_ms = 10000;
    assert_int_equal(deadline_doubled_ms(&s, 2300, 3), 10000);
    assert_int_equal(deadline_doubled_ms(&s, 13000, 3), 13000);
}

static void only_timeouts_for_the_same_head_are_shared(void **state)
{
    (void)state;
    struct deadline_state d = {.head.number = 5};
    deadline_merge(&d, &defaults,
                   &(struct deadline_state){.head.number = 4, .timeouts = 2, .slow_ms = 3000, .slow_number = 5});
    assert_int_equal(d.timeouts, 0);
    assert_int_equal(deadline_first_ms(&d, &defaults), 5300);
    deadline_merge(&d, &defaults, &(struct deadline_state){.head.number = 5, .timeouts = UINT64_MAX});
    assert_int_equal(d.timeouts, 8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(jitter_and_hangs_are_not_remembered),
        cmocka_unit_test(a_slow_block_is_remembered_and_decays),
        cmocka_unit_test(a_successor_that_also_waited_shows_a_shared_slowdown),
        cmocka_unit_test(time_beyond_the_deadline_is_an_outage),
        cmocka_unit_test(the_flags_bound_the_first_attempt),
        cmocka_unit_test(the_doubling_ends_at_the_flag),
        cmocka_unit_test(only_timeouts_for_the_same_head_are_shared),
    };
    return cmocka_run_group_tests_name("deadline", tests, NULL, NULL);
}
