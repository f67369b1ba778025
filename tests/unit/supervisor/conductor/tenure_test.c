/* What a node remembers of its terms as leader, and for how long. */
#include "supervisor/conductor/decide/tenure.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define S UINT64_C(1000000000)
#define THEN (100 * S)
#define BACKS_OFF (COND(HELD_DOWN) | COND(BACKOFF))

/* The node leads, and fails over at THEN. */
static void fail_once(struct tenure *t, uint64_t conditions, enum eligibility health)
{
    tenure_begin(t, THEN - S);
    t->term.conditions = conditions;
    t->term.health = health;
    t->term.transfer_criteria = CRITERION_BIT(CRITERION_ELIGIBILITY);
    tenure_end(t, THEN);
}

static void follow(struct tenure *t, uint64_t steady_ns, uint64_t now_ns)
{
    static struct facts facts;
    facts.now_ns = now_ns;
    facts.progress.steady_ns = steady_ns;
    tenure_update(t, &facts, &(struct assessment){0}, 0);
}

static void each_failure_doubles_the_backoff_up_to_a_cap(void **state)
{
    (void)state;
    static const uint64_t late_s[] = {5, 10, 20, 40, 60, 60}, rejected_s[] = {5, 10, 15, 15, 15, 15};
    struct tenure late = {0}, rejected = {0};
    for (size_t i = 0; i < sizeof late_s / sizeof late_s[0]; i++) {
        fail_once(&late, COND(TIMED_OUT), ELIGIBILITY_FULL);
        assert_int_equal(tenure_penalty(&late, ELIGIBILITY_FULL, THEN + late_s[i] * S - 1), BACKS_OFF);
        assert_int_equal(tenure_penalty(&late, ELIGIBILITY_FULL, THEN + late_s[i] * S), COND(HELD_DOWN));
        fail_once(&rejected, COND(REJECTED), ELIGIBILITY_FULL);
        assert_int_equal(tenure_penalty(&rejected, ELIGIBILITY_FULL, THEN + rejected_s[i] * S - 1), BACKS_OFF);
        assert_int_equal(tenure_penalty(&rejected, ELIGIBILITY_FULL, THEN + rejected_s[i] * S), COND(HELD_DOWN));
    }
}

static void the_penalty_ends_with_its_cause(void **state)
{
    (void)state;
    static const enum tenure_event events[] = {TENURE_CHOSEN, TENURE_HEAD_REPLACED, TENURE_REPAIRED};
    struct tenure t = {0};
    for (size_t i = 0; i < sizeof events / sizeof events[0]; i++) {
        fail_once(&t, COND(TIMED_OUT), ELIGIBILITY_MAYBE);
        assert_int_equal(tenure_penalty(&t, ELIGIBILITY_MAYBE, THEN), BACKS_OFF);
        assert_int_equal(tenure_penalty(&t, ELIGIBILITY_FULL, THEN), 0);
        tenure_note(&t, events[i], THEN);
        assert_int_equal(tenure_penalty(&t, ELIGIBILITY_MAYBE, THEN), 0);
    }
}

static void after_the_stall_failures_only_order_candidates(void **state)
{
    (void)state;
    struct tenure t = {0};
    fail_once(&t, COND(TIMED_OUT), ELIGIBILITY_FULL);
    follow(&t, 0, THEN + 9000 * S);
    assert_int_equal(tenure_penalty(&t, ELIGIBILITY_FULL, THEN), BACKS_OFF);
    follow(&t, THEN + 1, THEN + 1);
    assert_int_equal(tenure_penalty(&t, ELIGIBILITY_FULL, THEN), 0);
    assert_int_equal(t.failures, 1);
    follow(&t, THEN + 601 * S, THEN + 601 * S);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_failure_doubles_the_backoff_up_to_a_cap),
        cmocka_unit_test(the_penalty_ends_with_its_cause),
        cmocka_unit_test(after_the_stall_failures_only_order_candidates),
        cmocka_unit_test(a_lost_election_is_no_failure),
        cmocka_unit_test(a_deadline_never_moves_back),
        cmocka_unit_test(failed_targets_come_last_until_all_have_failed),
    };
    return cmocka_run_group_tests_name("tenure", tests, NULL, NULL);
}
