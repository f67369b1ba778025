/* How the driver measures its write latency. tests/raft_simulator/lasting_faults.c simulates elections on slow
 * disks. */
#include "shared/base/time_limits.h"
#include "tests/unit/consensus/raft/driver_rig.h"
#include "tests/unit/testing.h"

static void propose(struct world *w)
{
    uint64_t index, term;
    assert_int_equal(driver_barrier(w->driver, w->now, &index, &term), 0);
}

/* Returns what the driver says after these writes. */
static uint64_t write_entries(struct world *w, unsigned count, uint64_t each_ms)
{
    for (unsigned i = 0; i < count; i++) {
        propose(w);
        advance(w, each_ms);
        settle(w);
        advance(w, 100);
    }
    return driver_disk_ms(w->driver, w->now);
}

static void one_outlier_changes_nothing_and_three_writes_do(void **state)
{
    struct world *w = start(1, 0);
    (void)state;
    settle(w);
    assert_int_equal(write_entries(w, 5, 2), 2);
    assert_int_equal(write_entries(w, 1, 900), 2);
    assert_int_equal(write_entries(w, 5, 2), 2);
    assert_int_equal(write_entries(w, 3, 400), 400);
    assert_int_equal(write_entries(w, 1, 2), 400);
    assert_int_equal(write_entries(w, 2, 2), 2);
    end(w);
}

static void a_write_that_hangs_counts_at_once(void **state)
{
    struct world *w = start(1, 0);
    (void)state;
    settle(w);
    assert_int_equal(write_entries(w, 5, 2), 2);
    propose(w);
    advance(w, 500);
    propose(w);
    advance(w, 500);
    assert_int_equal(driver_disk_ms(w->driver, w->now), 1000);
    settle(w);
    assert_int_equal(driver_disk_ms(w->driver, w->now), 2);
    end(w);
}

static void waiting_behind_other_entries_does_not_count(void **state)
{
    struct world *w = start(1, 0);
    (void)state;
    settle(w);
    const uint64_t before = w->durable;
    for (unsigned i = 0; i < 10; i++)
        propose(w);
    for (unsigned i = 1; i <= 10; i++) {
        advance(w, 20);
        driver_entries_durable(w->driver, w->now, before + i);
    }
    assert_int_equal(driver_disk_ms(w->driver, w->now), 20);
    end(w);
}

static void a_batch_counts_as_one_write(void **state)
{
    struct world *w = start(1, 0);
    (void)state;
    settle(w);
    const uint64_t before = w->durable;
    for (unsigned i = 0; i < 12; i++)
        propose(w);
    for (unsigned i = 4; i <= 12; i += 4) {
        advance(w, 400);
        driver_entries_durable(w->driver, w->now, before + i);
    }
    assert_int_equal(driver_disk_ms(w->driver, w->now), 400);
    end(w);
}

/* Without blocks, nothing shows that the disk has recovered. */
static void old_writes_are_forgotten(void **state)
{
    struct world *w = start(1, 0);
    (void)state;
    assert_int_equal(write_entries(w, 5, 400), 400);
    advance(w, LIMIT_DISK_SAMPLE_AGE_MS);
    assert_int_equal(driver_disk_ms(w->driver, w->now), 0);
    assert_int_equal(write_entries(w, 1, 2), 0);
    end(w);
}

static void an_election_waits_for_a_slow_disk_but_not_for_a_hung_one(void **state)
{
    static const struct {
        uint64_t disk_ms;
        bool campaigns;
    } rows[] = {{5000, false}, {60000, true}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w = start(3, 0);
        driver_set_peer_disk(w->driver, 3, rows[i].disk_ms);
        assert_int_equal(receive(w, 2, vote(2, 2, 1, 1, false)), 0);
        for (const uint64_t end_ms = w->now + UINT64_C(3) * ET; w->now < end_ms;)
            advance(w, 10);
        assert_int_equal(count_sent(w, WIRE_REQUEST_VOTE, 2) > 0, rows[i].campaigns);
        end(w);
    }
}

static void the_same_vote_is_written_once(void **state)
{
    struct world *w = start(3, 0);
    (void)state;
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(receive(w, 2, vote(2, 2, 1, 1, false)), 0);
    assert_int_equal(count_sent(w, WIRE_VOTE_RESULT, 2), 3);
    assert_int_equal(w->saves, 1);
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_outlier_changes_nothing_and_three_writes_do),
        cmocka_unit_test(a_write_that_hangs_counts_at_once),
        cmocka_unit_test(waiting_behind_other_entries_does_not_count),
        cmocka_unit_test(a_batch_counts_as_one_write),
        cmocka_unit_test(old_writes_are_forgotten),
        cmocka_unit_test(an_election_waits_for_a_slow_disk_but_not_for_a_hung_one),
        cmocka_unit_test(the_same_vote_is_written_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
