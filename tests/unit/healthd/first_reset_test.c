/* When base-consensus may get an admin call after its start. */
#include "healthd/checks/first_reset.h"
#include "tests/unit/testing.h"

#define S_NS UINT64_C(1000000000)
#define WALL_S UINT64_C(1800000000)
#define BLOCK_MS 2000

static const struct block_id head = {100, {1}};

static struct first_reset_time at(uint64_t seconds)
{
    return (struct first_reset_time){.now_ns = (1 + seconds) * S_NS, .wall_s = WALL_S + seconds};
}

static void show(struct first_reset *r, uint64_t seconds, bool has_safe_head, uint64_t timestamp)
{
    const struct node_status status = {
        .unsafe_head = head, .unsafe_timestamp = timestamp, .safe_head = {.hash = {has_safe_head}}};
    first_reset_note_status(r, &status, false, BLOCK_MS, at(seconds));
}

/* Plays a client whose resets take reset_s each, beside a healthd that starts after late_s and calls whenever it may.
 * Returns when the sequencer stops waiting, or 0 if it still waits after an hour. */
static uint64_t play(uint64_t reset_s, uint64_t late_s)
{
    struct first_reset r = {0};
    uint64_t resets = 2;
    for (uint64_t s = late_s; s < 3600; s++) {
        if (s >= resets * reset_s)
            return resets * reset_s;
        show(&r, s, s >= reset_s, WALL_S - 100);
        if (first_reset_permits_call(&r, at(s).now_ns)) {
            first_reset_note_calls(&r, 2, &head, at(s));
            resets += 2;
        }
    }
    return 0;
}

static void test_a_reset_that_is_seen_from_its_start_is_not_repeated(void **state)
{
    (void)state;
    for (uint64_t reset_s = 1; reset_s <= 200; reset_s++)
        assert_int_equal(play(reset_s, 0), 2 * reset_s);
}

static void test_the_resets_end_however_late_healthd_starts(void **state)
{
    (void)state;
    for (uint64_t reset_s = 2; reset_s <= 100; reset_s++)
        for (uint64_t late_s = 1; late_s < 2 * reset_s; late_s++)
            assert_in_range(play(reset_s, late_s), 2 * reset_s, 20 * reset_s);
}

static void test_calls_that_were_made_too_early_extend_the_estimate(void **state)
{
    struct first_reset r = {0};
    (void)state;
    show(&r, 0, false, 0);
    first_reset_note_calls(&r, 2, &head, at(0));
    show(&r, 10, true, 0);
    assert_false(first_reset_permits_call(&r, at(40).now_ns));
    assert_true(first_reset_permits_call(&r, at(50).now_ns));
}

static void test_a_call_before_the_first_status_extends_the_estimate(void **state)
{
    struct first_reset r = {0};
    (void)state;
    first_reset_note_calls(&r, 2, &head, at(0));
    show(&r, 1, true, 0); /* Those two calls have reached the previous process. */
    first_reset_note_calls(&r, 1, &head, at(2));
    show(&r, 2, false, 0);
    show(&r, 12, true, 0);
    assert_false(first_reset_permits_call(&r, at(32).now_ns));
    assert_true(first_reset_permits_call(&r, at(42).now_ns));
}

static void test_only_a_block_from_after_the_last_call_ends_the_pauses(void **state)
{
    struct first_reset r = {0};
    (void)state;
    first_reset_note_calls(&r, 2, &head, at(0));
    show(&r, 5, true, WALL_S + 2); /* This block may have been queued before the call. */
    assert_false(first_reset_permits_call(&r, at(5).now_ns));
    show(&r, 8, true, WALL_S + 8);
    first_reset_note_calls(&r, 2, &head, at(8));
    assert_true(first_reset_permits_call(&r, at(8).now_ns));

    show(&r, 9, false, WALL_S + 8); /* The client has restarted. */
    assert_false(first_reset_permits_call(&r, at(1000).now_ns));
}

static void test_a_built_block_ends_the_pauses_whatever_its_timestamp(void **state)
{
    const struct node_status status = {.unsafe_head = {101, {1}}, .unsafe_timestamp = 1, .safe_head = {1, {1}}};
    struct first_reset r = {0};
    (void)state;
    first_reset_note_calls(&r, 1, &head, at(0));
    first_reset_note_status(&r, &status, false, BLOCK_MS, at(1));
    assert_false(first_reset_permits_call(&r, at(1).now_ns));
    first_reset_note_status(&r, &status, true, BLOCK_MS, at(1));
    assert_true(first_reset_permits_call(&r, at(1).now_ns));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_reset_that_is_seen_from_its_start_is_not_repeated),
        cmocka_unit_test(test_the_resets_end_however_late_healthd_starts),
        cmocka_unit_test(test_calls_that_were_made_too_early_extend_the_estimate),
        cmocka_unit_test(test_a_call_before_the_first_status_extends_the_estimate),
        cmocka_unit_test(test_only_a_block_from_after_the_last_call_ends_the_pauses),
        cmocka_unit_test(test_a_built_block_ends_the_pauses_whatever_its_timestamp),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
