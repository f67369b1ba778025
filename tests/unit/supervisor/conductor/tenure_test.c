/* What a node remembers of its time as leader, and for how long. */
#include "supervisor/conductor/decide/tenure.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define S UINT64_C(1000000000)
#define THEN (100 * S)

/* It leads, and ends that at THEN. tried_as: see struct tenure. */
static void fail_once(struct tenure *t, enum ability tried_as)
{
    tenure_begin(t, 10, false, THEN - S);
    tenure_take_look(t, &(struct tenure_look){.tried_as = tried_as}, THEN);
    tenure_note_giving_way(t, true);
    tenure_end(t, THEN);
}

static void test_each_failure_doubles_the_wait_up_to_a_cap(void **state)
{
    static const uint64_t doubts_s[] = {5, 10, 20, 40, 80, 160, 320, 640, 1280, 1800, 1800};
    struct tenure t = {0};
    (void)state;
    for (size_t i = 0; i < sizeof doubts_s / sizeof doubts_s[0]; i++) {
        uint64_t doubted_ns = THEN + doubts_s[i] * S, tried_ns = THEN + limit_shorter(doubts_s[i], 60) * S;
        fail_once(&t, ABILITY_FULL);
        /* The chain stands still. */
        assert_int_equal(tenure_judge(&t, ABILITY_FULL, 0, tried_ns - 1), ABILITY_TRIED);
        assert_int_equal(tenure_judge(&t, ABILITY_FULL, 0, tried_ns), ABILITY_MAYBE);
        /* Another node has committed a row of blocks. */
        assert_int_equal(tenure_judge(&t, ABILITY_FULL, THEN + 1, doubted_ns - 1), ABILITY_DOUBTED);
        assert_int_equal(tenure_judge(&t, ABILITY_FULL, THEN + 1, doubted_ns), ABILITY_FULL);
    }
}

static void test_what_counts_as_a_try(void **state)
{
    static const struct {
        enum ability tried_as, looks, want;
    } rows[] = {
        {ABILITY_NONE, ABILITY_FULL, ABILITY_DOUBTED}, /* it gave way, but was not late */
        {ABILITY_NONE, ABILITY_MAYBE, ABILITY_MAYBE},   {ABILITY_FULL, ABILITY_MAYBE, ABILITY_TRIED},
        {ABILITY_MAYBE, ABILITY_FULL, ABILITY_DOUBTED}, /* the cause is gone */
        {ABILITY_FULL, ABILITY_NONE, ABILITY_NONE},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct tenure t = {0};
        fail_once(&t, rows[i].tried_as);
        assert_int_equal(tenure_judge(&t, rows[i].looks, 0, THEN), rows[i].want);
    }
}

static void test_what_is_no_failure(void **state)
{
    struct tenure t = {0};
    (void)state;
    tenure_begin(&t, 10, false, THEN);
    tenure_note_giving_way(&t, true);
    tenure_note_failed_transfer(&t, 1, THEN);
    tenure_end(&t, THEN); /* it lost an election, or an operator moved leadership */
    assert_int_equal(tenure_judge(&t, ABILITY_FULL, 0, THEN), ABILITY_FULL);
}

static void test_how_failures_are_forgotten(void **state)
{
    struct tenure t = {0};
    (void)state;
    fail_once(&t, ABILITY_FULL);
    assert_int_equal(tenure_count_failures(&t, 0, THEN + 9000 * S), 1); /* never while the chain stands still */
    assert_int_equal(tenure_count_failures(&t, THEN + 1, THEN + 65 * S - 1), 1);
    assert_int_equal(tenure_count_failures(&t, THEN + 1, THEN + 65 * S), 0);
    tenure_begin(&t, 10, false, THEN);
    assert_true(tenure_is_doubted(&t, THEN));
    tenure_take_look(&t, &(struct tenure_look){.has_succeeded = true}, THEN);
    assert_false(tenure_is_doubted(&t, THEN));
    fail_once(&t, ABILITY_FULL);
    tenure_begin(&t, 10, true, THEN);
    assert_false(tenure_is_doubted(&t, THEN));
}

static void test_what_earns_time(void **state)
{
    struct tenure t = {0};
    (void)state;
    tenure_begin(&t, 10, false, THEN);
    for (uint64_t i = 1; i < 5; i++) /* only the first start does */
        tenure_take_look(&t, &(struct tenure_look){.sequences = i % 2 == 1}, THEN + i * S);
    assert_int_equal(t.allowed_ns, THEN + S);
    tenure_take_look(&t, &(struct tenure_look){.is_excused = true}, THEN + 5 * S);
    assert_int_equal(t.allowed_ns, THEN + 5 * S);
    tenure_note_rewind(&t, THEN + 6 * S);
    tenure_allow(&t, THEN + 6 * S);
    assert_int_equal(t.allowed_ns, THEN + 7 * S);
}

static void test_failed_targets_come_last_until_all_have_failed(void **state)
{
    struct tenure t = {0};
    (void)state;
    tenure_note_failed_transfer(&t, 1, THEN);
    tenure_note_failed_transfer(&t, 2, THEN);
    tenure_note_failed_transfer(&t, CLUSTER_SERVERS_MAX, THEN);
    assert_int_equal(t.failed_places, 6);
    tenure_note_failed_transfer(&t, 1, THEN);
    assert_int_equal(t.failed_places, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_failure_doubles_the_wait_up_to_a_cap),
        cmocka_unit_test(test_what_counts_as_a_try),
        cmocka_unit_test(test_what_is_no_failure),
        cmocka_unit_test(test_how_failures_are_forgotten),
        cmocka_unit_test(test_what_earns_time),
        cmocka_unit_test(test_failed_targets_come_last_until_all_have_failed),
    };
    return cmocka_run_group_tests_name("tenure", tests, NULL, NULL);
}
