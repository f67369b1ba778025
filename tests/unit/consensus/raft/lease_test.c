/* When a leader may act as one without asking the log. */
#include "tests/unit/consensus/raft/driver_rig.h"
#include "tests/unit/testing.h"

static bool has_lease_after_an_answer(struct world *w)
{
    acknowledge(w, 2, driver_view(w->driver).last_index);
    return driver_lease_end_ms(w->driver) > w->now;
}

static void it_lasts_one_timeout_or_until_the_connection_ends(void **state)
{
    struct world *w = start_leader();
    (void)state;
    assert_true(has_lease_after_an_answer(w));
    assert_int_equal(driver_lease_end_ms(w->driver), w->now + ET);
    driver_peer_gone(w->driver, w->now, 2);
    assert_int_equal(driver_lease_end_ms(w->driver), 0);
    end(w);
}

static void an_answer_that_waited_during_a_standstill_does_not_count(void **state)
{
    struct world *w = start_leader();
    (void)state;
    w->now += 2 * ET;
    assert_false(has_lease_after_an_answer(w));
    advance(w, ET / 6);
    assert_true(has_lease_after_an_answer(w));
    end(w);
}

static void a_transfer_ends_it(void **state)
{
    struct world *w = start_leader();
    (void)state;
    assert_true(has_lease_after_an_answer(w));
    assert_int_equal(driver_transfer(w->driver, w->now, 2, false), 0);
    assert_int_equal(driver_lease_end_ms(w->driver), 0);
    end(w);
}

static void a_transfer_that_waits_for_its_target_does_not_end_it(void **state)
{
    struct world *w = start_leader();
    (void)state;
    assert_int_equal(driver_transfer(w->driver, w->now, 3, false), 0);
    assert_true(has_lease_after_an_answer(w));
    acknowledge(w, 3, driver_view(w->driver).last_index);
    assert_int_equal(driver_lease_end_ms(w->driver), 0);
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_lasts_one_timeout_or_until_the_connection_ends),
        cmocka_unit_test(an_answer_that_waited_during_a_standstill_does_not_count),
        cmocka_unit_test(a_transfer_ends_it),
        cmocka_unit_test(a_transfer_that_waits_for_its_target_does_not_end_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
