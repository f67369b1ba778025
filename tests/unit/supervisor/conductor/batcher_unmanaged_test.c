#include "supervisor/conductor/batcher/unmanaged.h"

#include "tests/unit/supervisor/conductor/batcher_fixture.h"

static struct unmanaged_watch u;

enum behaviour { SILENT, POLLS, LOADS };

/* Lets time pass on a chain that builds `per_s` blocks a second, and returns the verdict. */
static enum unmanaged_state run(int seconds, unsigned per_s, enum behaviour behaviour)
{
    for (int s = 0; s < seconds; s++, f.now_ns += 1000 * MS_NS) {
        set_head(view->head.number + per_s);
        if (behaviour != SILENT && s % 6 == 0)
            unmanaged_on_calls(
                &u, &f, &(struct msg_batcher_calls){.loaded_number = behaviour == LOADS ? view->head.number : 0});
        unmanaged_observe(&u, &f, false);
    }
    return (enum unmanaged_state)u.report.state;
}

static int start(void **state)
{
    (void)state;
    reset_facts();
    u = (struct unmanaged_watch){0};
    return 0;
}

static void single_calls_mean_nothing(void **state)
{
    (void)state;
    for (int i = 0; i < 5; i++) {
        assert_int_equal(run(1, 1, LOADS), UNMANAGED_NONE);
        assert_int_equal(run(200, 1, SILENT), UNMANAGED_NONE);
    }
}

static void silence_shows_within_two_minutes_and_ends_with_its_cause(void **state)
{
    (void)state;
    assert_int_equal(run(5 * 3600, 1, LOADS), UNMANAGED_WORKING);
    const uint64_t last = view->head.number;
    assert_int_equal(run(60, 1, SILENT), UNMANAGED_WORKING);
    assert_int_equal(run(20, 1, SILENT), UNMANAGED_SILENT);
    unmanaged_observe(&u, &f, true);
    assert_int_equal(u.report.state, UNMANAGED_NONE);
    set_safe(last, 1);
    assert_int_equal(run(1, 1, SILENT), UNMANAGED_SILENT);
    set_safe(last + 30, 1);
    assert_int_equal(run(1, 1, SILENT), UNMANAGED_NONE);
}

static void a_stall_is_not_its_fault(void **state)
{
    (void)state;
    assert_int_equal(run(30, 1, LOADS), UNMANAGED_WORKING);
    assert_int_equal(run(3600, 0, POLLS), UNMANAGED_WORKING);
    assert_int_equal(run(10, 360, SILENT), UNMANAGED_WORKING);
    assert_int_equal(run(100, 1, LOADS), UNMANAGED_WORKING);
}

static void its_end_shows_during_a_halt_to_the_leader_that_had_its_calls(void **state)
{
    (void)state;
    assert_int_equal(run(30, 1, LOADS), UNMANAGED_WORKING);
    assert_int_equal(run(80, 0, SILENT), UNMANAGED_SILENT);
    f.cluster.since_ns = f.now_ns;
    assert_int_equal(run(600, 0, SILENT), UNMANAGED_WORKING);
    f.cluster.leadership = LEADERSHIP_ELSEWHERE;
    view->leader_id[0] = 'b';
    report_of('b')->batcher.unmanaged.state = UNMANAGED_SILENT;
    assert_int_equal(run(1, 0, SILENT), UNMANAGED_SILENT);
}

static void only_one_that_has_loaded_can_fail_to(void **state)
{
    (void)state;
    assert_int_equal(run(600, 1, POLLS), UNMANAGED_WORKING);
    assert_int_equal(run(6, 1, LOADS), UNMANAGED_WORKING);
    assert_int_equal(run(80, 1, POLLS), UNMANAGED_NOT_LOADING);
    assert_int_equal(run(1, 1, LOADS), UNMANAGED_WORKING);
}

static void a_member_that_saw_no_call_knows_from_the_others(void **state)
{
    (void)state;
    report_of('b')->batcher.unmanaged.called_at = HEAD;
    report_of('c')->batcher.unmanaged.called_at = UINT64_MAX;
    assert_int_equal(run(1, 1, SILENT), UNMANAGED_WORKING);
    report_of('a')->batcher.fitness = FITNESS_UNREPORTED;
    assert_int_equal(run(600, 1, SILENT), UNMANAGED_WORKING);
    report_of('a')->batcher.fitness = FITNESS_NO_COMMAND;
    assert_int_equal(run(30, 1, SILENT), UNMANAGED_SILENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(single_calls_mean_nothing, start),
        cmocka_unit_test_setup(silence_shows_within_two_minutes_and_ends_with_its_cause, start),
        cmocka_unit_test_setup(a_stall_is_not_its_fault, start),
        cmocka_unit_test_setup(its_end_shows_during_a_halt_to_the_leader_that_had_its_calls, start),
        cmocka_unit_test_setup(only_one_that_has_loaded_can_fail_to, start),
        cmocka_unit_test_setup(a_member_that_saw_no_call_knows_from_the_others, start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
