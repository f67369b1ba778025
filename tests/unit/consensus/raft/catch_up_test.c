/* Tests when a member without a vote counts as caught up. */
#include "driver_rig.h"
#include "shared/base/time_limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define STANDBY 2

static uint64_t append_entry(struct world *w)
{
    uint64_t index, term;
    assert_int_equal(driver_barrier(w->driver, w->now, &index, &term), 0);
    settle(w);
    return index;
}

static void store_all(struct world *w)
{
    acknowledge(w, STANDBY, driver_view(w->driver).last_index);
}

static bool is_caught_up(const struct world *w)
{
    return driver_is_caught_up(w->driver, w->now, STANDBY);
}

static enum catch_up_state catch_up_state(const struct world *w)
{
    return driver_catch_up_state(w->driver, w->now, STANDBY);
}

static struct world *start_with_standby(void)
{
    struct world *w = start(1, 0);
    const struct member standby = {STANDBY, MEMBER_NON_VOTER, "n2@host:2"};
    settle(w);
    assert_int_equal(driver_member_add(w->driver, w->now, &standby, 0), 0);
    settle(w);
    assert_false(is_caught_up(w));
    store_all(w);
    assert_true(is_caught_up(w));
    return w;
}

static void a_round_must_be_short_or_end_with_the_whole_log(void **state)
{
    static const struct {
        uint64_t write_ms;
        bool has_log_grown, is_caught_up;
    } rows[] = {{ET - 1, true, true}, {ET, true, false}, {ET, false, true}, {LIMIT_EVIDENCE_MS, false, true}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct world *w = start_with_standby();
        const uint64_t index = append_entry(w);
        w->now += rows[i].write_ms;
        assert_int_equal(is_caught_up(w), rows[i].write_ms < LIMIT_UNREACHABLE_MS);
        if (rows[i].has_log_grown)
            (void)append_entry(w);
        acknowledge(w, STANDBY, index);
        assert_int_equal(is_caught_up(w), rows[i].is_caught_up);
        end(w);
    }
}

static void every_catch_up_needs_a_new_entry(void **state)
{
    struct world *w = start_with_standby();
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(catch_up_state(w), CATCH_UP_NONE);
        assert_int_equal(driver_catch_up_start(w->driver, w->now, STANDBY), 0);
        settle(w);
        assert_int_equal(catch_up_state(w), CATCH_UP_RUNNING);
        store_all(w);
        assert_int_equal(catch_up_state(w), CATCH_UP_FINISHED);
        driver_catch_up_cancel(w->driver);
    }
    end(w);
}

static void a_slow_member_does_not_finish(void **state)
{
    struct world *w = start_with_standby();
    (void)state;
    assert_int_equal(driver_catch_up_start(w->driver, w->now, STANDBY), 0);
    const uint64_t index = driver_view(w->driver).last_index;
    w->now += ET;
    (void)append_entry(w);
    acknowledge(w, STANDBY, index);
    assert_int_not_equal(catch_up_state(w), CATCH_UP_FINISHED);
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_round_must_be_short_or_end_with_the_whole_log),
        cmocka_unit_test(every_catch_up_needs_a_new_entry),
        cmocka_unit_test(a_slow_member_does_not_finish),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
