/* What a node remembers of its terms as leader, and for how long. */
#include "supervisor/conductor/decide/tenure.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define S UINT64_C(1000000000)
#define THEN (100 * S)

/* The node leads, and transfers leadership at THEN. */
static void fail_once(struct tenure *t, bool is_degraded)
{
    tenure_begin(t, THEN - S);
    t->term.was_building = is_degraded;
    t->term.transfer_criteria = CRITERION_BIT(CRITERION_ELIGIBILITY);
    tenure_end(t, THEN);
}

static void follow(struct tenure *t, uint64_t term, uint64_t steady_ns, uint64_t now_ns)
{
    static struct facts facts;
    facts.now_ns = now_ns;
    facts.cluster.leadership = LEADERSHIP_ELSEWHERE;
    facts.cluster.last.term = term;
    facts.progress.steady_ns = steady_ns;
    tenure_update(t, &facts, &(struct assessment){.baseline.page = &facts.cluster.view}, 0);
}

static void a_degraded_leader_waits_unless_a_successor_has_stayed(void **state)
{
    (void)state;
    struct tenure t = {0};
    fail_once(&t, true);
    follow(&t, 2, 0, THEN);
    follow(&t, 3, 0, THEN + 20 * S);
    follow(&t, 3, 0, THEN + 49 * S);
    assert_int_equal(t.degraded_until_ns, THEN + 300 * S);
    follow(&t, 3, 0, THEN + 50 * S);
    assert_int_equal(t.degraded_until_ns, 0);
}

static void a_failure_is_remembered_for_ten_minutes_of_blocks(void **state)
{
    (void)state;
    struct tenure t = {0};
    fail_once(&t, false);
    follow(&t, 2, THEN + 1, THEN + 9000 * S);
    assert_int_equal(t.failures, 1);
    follow(&t, 2, THEN + 9001 * S, THEN + 9001 * S);
    assert_int_equal(t.failures, 0);
}

static void a_lost_election_is_no_failure(void **state)
{
    (void)state;
    struct tenure t = {.term.transfer_criteria = CRITERION_BIT(CRITERION_CHECKS)};
    tenure_note_failed_transfer(&t, 1, THEN);
    tenure_end(&t, THEN);
    assert_int_equal(t.failures, 0);
}

static void a_deadline_never_moves_back(void **state)
{
    (void)state;
    struct tenure t = {0};
    tenure_note(&t, TENURE_HEAD_REPLACED, THEN);
    tenure_note(&t, TENURE_SUSPENDED, THEN);
    assert_int_equal(t.term.from_ns, THEN + S);
}

static void failed_targets_come_last_until_all_have_failed(void **state)
{
    (void)state;
    struct tenure t = {0};
    tenure_note_failed_transfer(&t, 1, THEN);
    tenure_note_failed_transfer(&t, 2, THEN);
    assert_int_equal(t.term.failed_targets, 6);
    tenure_note_failed_transfer(&t, 1, THEN);
    assert_int_equal(t.term.failed_targets, 2);
}

static void only_the_time_that_a_start_took_is_not_building(void **state)
{
    (void)state;
    struct tenure quick = {0}, slow = {0};
    tenure_begin(&quick, 1000 * MS_NS);
    assert_int_equal(tenure_building_since_ns(&quick, 3000), 4000 * MS_NS);
    tenure_note(&quick, TENURE_STARTED, 2000 * MS_NS);
    assert_int_equal(tenure_building_since_ns(&quick, 3000), 2000 * MS_NS);
    tenure_begin(&slow, 1000 * MS_NS);
    tenure_note(&slow, TENURE_STARTED, 9000 * MS_NS);
    assert_int_equal(tenure_building_since_ns(&slow, 3000), 4000 * MS_NS);
}

static void a_failed_target_comes_last_until_another_node_has_led(void **state)
{
    (void)state;
    struct tenure t = {0};
    tenure_begin_elected(&t, THEN);
    tenure_note_failed_transfer(&t, 1, THEN + S);
    tenure_begin_elected(&t, THEN + S);
    assert_int_equal(t.term.failed_targets, 2);
    follow(&t, 3, 0, THEN + 2 * S);
    tenure_begin_elected(&t, THEN + 3 * S);
    assert_int_equal(t.term.failed_targets, 0);
}

static void replaying_the_same_blocks_again_is_no_progress(void **state)
{
    (void)state;
    struct tenure t = {0};
    tenure_begin_elected(&t, THEN);
    tenure_note_replay(&t, 128, THEN + S);
    const uint64_t grace_ns = t.term.grace_ns;
    assert_true(grace_ns > THEN + S);
    tenure_note_replay(&t, 128, THEN + 2 * S);
    assert_int_equal(t.term.grace_ns, grace_ns);
    tenure_note_replay(&t, 256, THEN + 3 * S);
    assert_int_equal(t.term.grace_ns, grace_ns + 2 * S);
}

static void a_target_that_never_led_comes_last_in_the_next_term(void **state)
{
    (void)state;
    struct tenure t = {.awaited_target = 2};
    tenure_begin_elected(&t, THEN);
    assert_int_equal(t.term.failed_targets, 2);
    t.awaited_target = 2;
    follow(&t, 3, 0, THEN + S);
    tenure_begin_elected(&t, THEN + 2 * S);
    assert_int_equal(t.term.failed_targets, 0);
}

static void a_leader_that_stops_for_its_transfer_was_still_degraded(void **state)
{
    static struct facts facts = {.now_ns = THEN, .cluster.leadership = LEADERSHIP_HERE};
    struct assessment a = {.baseline.page = &facts.cluster.view, .rank.eligibility = ELIGIBILITY_DEGRADED};
    struct tenure t = {.term.has_started = true};
    (void)state;
    tenure_update(&t, &facts, &a, 0);
    t.term.transfer_criteria = CRITERION_BIT(CRITERION_ELIGIBILITY);
    a.rank.eligibility = ELIGIBILITY_MAYBE;
    tenure_update(&t, &facts, &a, 0);
    tenure_end(&t, THEN);
    assert_int_equal(t.degraded_until_ns, THEN + 300 * S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_time_that_a_start_took_is_not_building),
        cmocka_unit_test(a_degraded_leader_waits_unless_a_successor_has_stayed),
        cmocka_unit_test(a_failure_is_remembered_for_ten_minutes_of_blocks),
        cmocka_unit_test(a_lost_election_is_no_failure),
        cmocka_unit_test(a_failed_target_comes_last_until_another_node_has_led),
        cmocka_unit_test(replaying_the_same_blocks_again_is_no_progress),
        cmocka_unit_test(a_target_that_never_led_comes_last_in_the_next_term),
        cmocka_unit_test(a_deadline_never_moves_back),
        cmocka_unit_test(failed_targets_come_last_until_all_have_failed),
        cmocka_unit_test(a_leader_that_stops_for_its_transfer_was_still_degraded),
    };
    return cmocka_run_group_tests_name("tenure", tests, NULL, NULL);
}
