#include "supervisor/conductor/incident/milestone_repeats.h"

#include "tests/unit/shared/testing.h"

#include <stdio.h>

#define MINUTE_MS UINT64_C(60000)
#define WEEK_MINUTES (UINT64_C(7) * 24 * 60)

static struct milestone_repeats repeats;

static bool offer(const char *subject, const char *by, uint64_t term, uint64_t minute)
{
    struct event_record r = event_record_make(RECORDED_MILESTONE, subject, "the same text");
    snprintf(r.detail, sizeof r.detail, "%s", by);
    r.term = term;
    if (milestone_repeats_too_often(&repeats, &r, minute * MINUTE_MS))
        return false;
    milestone_repeats_add(&repeats, &r, minute * MINUTE_MS);
    return true;
}

static void a_script_takes_few_slots_and_hides_nobody(void **state)
{
    (void)state;
    for (uint64_t minute = 0; minute < WEEK_MINUTES; minute++)
        (void)offer(MILESTONE_ORDER, "script", minute, minute);
    assert_in_range(repeats.count, 20, 22);
    assert_false(offer(MILESTONE_ORDER, "script", 1, WEEK_MINUTES));
    assert_true(offer(MILESTONE_ORDER, "alice", 1, WEEK_MINUTES));
    assert_true(offer(MILESTONE_ORDER, "script", 1, 2 * WEEK_MINUTES));
}

static void only_failed_transfers_are_thinned_out(void **state)
{
    (void)state;
    for (uint64_t term = 1; term <= 100; term++)
        assert_true(offer(MILESTONE_TRANSFER, "script", term, 0));
    for (unsigned i = 0; i < 100; i++)
        assert_int_equal(offer(MILESTONE_TRANSFER, "script", 101, 0), i < MILESTONE_REPEATS_FREE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_script_takes_few_slots_and_hides_nobody),
        cmocka_unit_test(only_failed_transfers_are_thinned_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
