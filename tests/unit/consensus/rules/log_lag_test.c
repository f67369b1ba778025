#include "consensus/rules/log_lag.h"
#include "consensus/rules/slow_commits.h"
#include "tests/unit/testing.h"

#define START_MS UINT64_C(50000)

/* Commits entry N at N seconds after START_MS, and notes the commit index five times a second. Returns the time. */
static uint64_t commit_for(struct commit_times *t, uint64_t seconds)
{
    for (uint64_t ms = 0; ms <= seconds * 1000; ms += 200)
        log_lag_note_commit(t, ms / 1000, START_MS + ms);
    return START_MS + seconds * 1000;
}

static void the_lag_is_the_age_of_the_oldest_missing_entry(void **state)
{
    struct commit_times t = {0};
    (void)state;
    assert_int_equal(log_lag_find_ms(&t, 0, START_MS), 0);
    const uint64_t now_ms = commit_for(&t, 60);
    assert_int_equal(log_lag_find_ms(&t, 61, now_ms), 0);
    assert_int_equal(log_lag_find_ms(&t, 49, now_ms), 10000);
    assert_int_equal(log_lag_find_ms(&t, 0, now_ms), 59000);
}

static void a_halt_adds_lag_only_for_a_member_that_lacks_an_entry(void **state)
{
    struct commit_times t = {0};
    (void)state;
    const uint64_t halted_ms = commit_for(&t, 5), now_ms = halted_ms + 3600000;
    for (uint64_t ms = halted_ms; ms <= now_ms; ms += 200)
        log_lag_note_commit(&t, 5, ms);
    assert_int_equal(log_lag_find_ms(&t, 5, now_ms), 0);
    assert_int_equal(log_lag_find_ms(&t, 4, now_ms), 3600000);
}

static void the_lag_is_exact_near_the_limit_and_never_too_high(void **state)
{
    enum { DAY_S = 86400 };
    struct commit_times t = {0};
    (void)state;
    const uint64_t now_ms = commit_for(&t, DAY_S);
    uint64_t previous_ms = 0;
    for (uint64_t age_s = 0; age_s < DAY_S; age_s++) {
        const uint64_t lag_ms = log_lag_find_ms(&t, DAY_S - age_s - 1, now_ms);
        assert_in_range(lag_ms, age_s <= 100 ? age_s * 1000 : previous_ms, age_s * 1000);
        previous_ms = lag_ms;
    }
}

static void note(struct slow_commits *s, uint64_t second, uint64_t took_ms, uint64_t held_up_for_ms, bool has_timed_out)
{
    const uint64_t began_ms = START_MS + second * 1000;
    slow_commits_note(s,
                      &(struct ended_commit){began_ms, began_ms + took_ms, began_ms + held_up_for_ms, has_timed_out});
}

static void two_recent_commits_that_a_link_held_up_count(void **state)
{
    struct slow_commits s = {0};
    (void)state;
    note(&s, 0, 900, 800, false);
    note(&s, 1, 500, 500, false);
    note(&s, 2, 990, 100, true); /* The link had delivered the block, so a follower was the cause. */
    assert_int_equal(slow_commits_report(&s, START_MS + 3000).took_ms, 0);
    note(&s, 3, 700, 600, false);
    assert_int_equal(slow_commits_report(&s, START_MS + 4000).took_ms, 700);
    assert_false(slow_commits_report(&s, START_MS + 4000).has_timed_out);
    note(&s, 4, 995, 990, true);
    note(&s, 5, 600, 500, false);
    assert_true(slow_commits_report(&s, START_MS + 6000).has_timed_out);
    assert_int_equal(slow_commits_report(&s, START_MS + 35000).took_ms, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_lag_is_the_age_of_the_oldest_missing_entry),
        cmocka_unit_test(a_halt_adds_lag_only_for_a_member_that_lacks_an_entry),
        cmocka_unit_test(the_lag_is_exact_near_the_limit_and_never_too_high),
        cmocka_unit_test(two_recent_commits_that_a_link_held_up_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
