/* When the supervisor reports that op-node's safe head stays below the safe mark. */
#include "fixture.h"
#include "tests/unit/testing.h"

#define MARK 8

/* For so many seconds, op-node reports this safe head. With `resets`, it has none in every other report. */
static uint64_t report_for(unsigned seconds, uint64_t safe_number, bool resets)
{
    f->consensus.marks.safe = MARK;
    fake_publish(f);
    for (unsigned s = 0; s < seconds; s++) {
        fake_run_ms(f, 1000);
        const struct msg_health health = {.healthy = 1,
                                          .node_reachable = 1,
                                          .sequencer_active = NODE_NO,
                                          .checked_mono_ns = f->now_ns,
                                          .safe_head = {safe_number, {!resets || s % 2 == 0}}};
        fake_deliver(f, MSG_HEALTH, &health);
    }
    return f->page.below_safe_mark_s;
}

static void test_a_safe_head_that_stays_is_reported_across_resets(void **state)
{
    (void)state;
    fake_workers_up(f);
    assert_int_equal(report_for(100, MARK, false), 0);
    assert_int_equal(report_for(24, 0, true), 0);
    assert_in_range(report_for(16, 0, true), 39, 40);
    assert_int_equal(report_for(1, MARK, false), 0);
}

static void test_a_safe_head_that_rises_is_not_reported(void **state)
{
    (void)state;
    fake_workers_up(f);
    for (uint64_t number = 0; number < MARK; number++)
        assert_int_equal(report_for(24, number, false), 0);
}

static void test_a_safe_head_that_keeps_falling_back_is_reported(void **state)
{
    (void)state;
    fake_workers_up(f);
    for (unsigned i = 0; i < 4; i++) {
        (void)report_for(5, MARK - 1, false);
        (void)report_for(5, 2, false);
    }
    assert_in_range(f->page.below_safe_mark_s, 39, 40);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_safe_head_that_stays_is_reported_across_resets, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_safe_head_that_rises_is_not_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_safe_head_that_keeps_falling_back_is_reported, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
