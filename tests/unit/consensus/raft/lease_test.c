/* The leader lease, as the leader and as a follower see it. */
#include "shared/base/err.h"
#include "tests/unit/consensus/raft/driver_rig.h"
#include "tests/unit/testing.h"

enum { TICK = ET / 4, GRANT = 3 * ET / 2, LEASE = GRANT * 99 / 100 - ET / 2 };

static bool has_lease_after_an_answer(struct world *w)
{
    acknowledge(w, 2, driver_view(w->driver).last_index);
    return driver_lease_end_ms(w->driver) > w->now;
}

static void tick(struct world *w)
{
    w->now += TICK;
    driver_tick(w->driver, w->now);
}

static void acknowledge_without_grant(struct world *w)
{
    const struct driver_view v = driver_view(w->driver);
    const struct wire_msg m = {
        .kind = WIRE_APPEND_RESULT, .term = v.term, .append_result.last_log_index = v.last_index};
    assert_int_equal(receive(w, 2, m), 0);
}

static void it_counts_from_the_request_until_the_follower_dies(void **state)
{
    struct world *w = start_leader();
    const uint64_t sent_ms = w->now;
    (void)state;
    w->now += ET / 2;
    assert_true(has_lease_after_an_answer(w));
    assert_int_equal(driver_lease_end_ms(w->driver), sent_ms + LEASE);
    driver_peer_gone(w->driver, w->now, 2);
    assert_int_equal(driver_lease_end_ms(w->driver), 0);
    end(w);
}

static void votes_acknowledgements_and_progress_give_no_lease(void **state)
{
    struct world *w = start_leader();
    (void)state;
    acknowledge_without_grant(w);
    driver_peer_progress(w->driver, w->now, 2);
    assert_int_equal(driver_lease_end_ms(w->driver), 0);
    end(w);
}

static void a_grant_that_waited_during_a_freeze_has_expired(void **state)
{
    struct world *w = start_leader();
    (void)state;
    assert_int_equal(driver_round_trip_age_ms(w->driver, w->now, 2), UINT64_MAX);
    w->now += 2 * ET;
    assert_false(has_lease_after_an_answer(w));
    assert_int_equal(driver_round_trip_age_ms(w->driver, w->now, 2), 2 * ET);
    tick(w);
    assert_true(has_lease_after_an_answer(w));
    assert_int_equal(driver_round_trip_age_ms(w->driver, w->now, 2), 0);
    end(w);
}

static void implausible_grants_are_ignored_or_capped(void **state)
{
    struct world *w = start_leader();
    struct wire_msg future = grant_for(w->lease[2]), other_term = future, before_start = future, endless = future;
    (void)state;
    future.append_result.rejected++;
    other_term.term++;
    before_start.append_result.rejected = LEASE_INDEX_BASE + 999;
    receive(w, 2, future);
    receive(w, 2, other_term);
    receive(w, 2, before_start);
    receive(w, 9, endless);
    assert_int_equal(driver_lease_end_ms(w->driver), 0);
    endless.append_result.grant_ms = UINT64_MAX;
    receive(w, 2, endless);
    assert_in_range(driver_lease_end_ms(w->driver), w->now, w->now + ET + 1000);
    end(w);
}

static void a_transfer_releases_it_and_voids_earlier_grants(void **state)
{
    struct world *w = start_leader();
    const struct wire_msg late = grant_for(w->lease[3]);
    (void)state;
    assert_true(has_lease_after_an_answer(w));
    assert_int_equal(driver_transfer(w->driver, w->now, 2, false), 0);
    assert_int_equal(driver_lease_end_ms(w->driver), 0);
    while (driver_view(w->driver).transferring) {
        assert_int_equal(w->lease[3].kind, WIRE_TIMEOUT_NOW);
        acknowledge_without_grant(w);
        tick(w);
    }
    receive(w, 3, late);
    assert_int_equal(driver_lease_end_ms(w->driver), 0);
    assert_true(has_lease_after_an_answer(w));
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

static void a_new_leader_waits_for_earlier_leases_once(void **state)
{
    struct world *w = start_leader();
    struct wire_msg shared = grant_for(w->lease[2]);
    (void)state;
    shared.append_result.has_other_grant = 1;
    acknowledge_without_grant(w);
    receive(w, 2, shared);
    assert_false(driver_view(w->driver).leader_ready);
    receive(w, 2, grant_for(w->lease[2]));
    assert_true(driver_view(w->driver).leader_ready);

    driver_peer_gone(w->driver, w->now, 2); /* it restarts, and cannot tell whom it granted a lease */
    receive(w, 2, shared);
    assert_true(driver_view(w->driver).leader_ready);
    assert_true(driver_lease_end_ms(w->driver) > w->now);
    end(w);
}

static void only_a_lasting_delay_counts_as_a_long_link(void **state)
{
    struct world *w = start_leader();
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        w->now += ET / 2;
        assert_true(has_lease_after_an_answer(w));
        tick(w);
        assert_int_equal(w->lease[2].append.round_trip_ms, i * ET / 2);
    }
    end(w);
}

/* ---- The follower. Server N leads term N. ---- */

static struct wire_msg request(struct world *w, uint64_t leader, uint64_t stamp, uint64_t round_trip_ms)
{
    struct wire_msg m = append(leader, LEASE_INDEX_BASE + stamp, leader, NULL);
    m.append.round_trip_ms = round_trip_ms;
    w->lease[leader] = (struct wire_msg){0};
    assert_int_equal(receive(w, leader, m), 0);
    return w->lease[leader];
}

static void release(struct world *w, uint64_t stamp)
{
    const struct wire_msg m = {
        .kind = WIRE_TIMEOUT_NOW, .term = 2, .timeout_now.last_log_index = LEASE_INDEX_BASE + stamp};
    assert_int_equal(receive(w, 2, m), 0);
}

static bool successor_must_wait(struct world *w)
{
    const struct wire_msg grant = request(w, 3, 1, 0);
    assert_int_equal(grant.append_result.rejected, LEASE_INDEX_BASE + 1);
    return grant.append_result.has_other_grant != 0;
}

static void a_follower_keeps_its_grant_for_the_stated_time(void **state)
{
    static const struct {
        uint64_t round_trip_ms, grant_ms;
    } ROWS[] = {{0, GRANT}, {TICK, GRANT}, {TICK + 500, GRANT + 500}, {1001, GRANT}};
    (void)state;
    for (size_t i = 0; i < sizeof ROWS / sizeof ROWS[0]; i++) {
        struct world *w = start(3, 0);
        receive(w, 2, append(2, 1, 1, change_entry(2, 3))); /* its write never completes */
        assert_int_equal(request(w, 2, 7, ROWS[i].round_trip_ms).append_result.grant_ms, ROWS[i].grant_ms);
        assert_int_equal(driver_view(w->driver).commit_index, 1);
        assert_int_equal(driver_deadline_ms(w->driver), w->now + ROWS[i].grant_ms);
        w->now += ROWS[i].grant_ms - 1;
        assert_true(successor_must_wait(w));
        assert_int_equal(request(w, 2, 8, 0).kind, 0);
        w->now++;
        assert_false(successor_must_wait(w));
        end(w);
    }
}

static void a_release_ends_only_the_grants_before_it(void **state)
{
    struct world *w = start(3, 0);
    (void)state;
    request(w, 2, 7, 0);
    request(w, 2, 5, 0);
    release(w, 6);
    assert_true(successor_must_wait(w));
    release(w, 7);
    assert_false(successor_must_wait(w));
    end(w);
}

static void a_dead_leader_holds_no_grant(void **state)
{
    struct world *w = start(3, 0);
    (void)state;
    request(w, 2, 7, 0);
    driver_peer_gone(w->driver, w->now, 2);
    assert_int_equal(request(w, 2, 8, 0).kind, 0);
    assert_false(successor_must_wait(w));
    end(w);
}

/* After a restart in its old term, the follower would not report the grant to the next leader. */
static void a_follower_that_cannot_save_the_term_grants_nothing(void **state)
{
    struct world *w = start(3, 0);
    (void)state;
    w->save_error = OC_EDISK;
    assert_int_equal(request(w, 2, 7, 0).kind, 0);
    assert_int_equal(w->failures, 1);
    end(w);
}

static void a_server_that_was_never_contacted_has_no_round_trip(void **state)
{
    struct world *w = start_leader();
    (void)state;
    assert_int_equal(driver_round_trip_age_ms(w->driver, w->now, 9), UINT64_MAX);
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_counts_from_the_request_until_the_follower_dies),
        cmocka_unit_test(votes_acknowledgements_and_progress_give_no_lease),
        cmocka_unit_test(a_grant_that_waited_during_a_freeze_has_expired),
        cmocka_unit_test(implausible_grants_are_ignored_or_capped),
        cmocka_unit_test(a_transfer_releases_it_and_voids_earlier_grants),
        cmocka_unit_test(a_transfer_that_waits_for_its_target_does_not_end_it),
        cmocka_unit_test(a_new_leader_waits_for_earlier_leases_once),
        cmocka_unit_test(only_a_lasting_delay_counts_as_a_long_link),
        cmocka_unit_test(a_follower_keeps_its_grant_for_the_stated_time),
        cmocka_unit_test(a_release_ends_only_the_grants_before_it),
        cmocka_unit_test(a_dead_leader_holds_no_grant),
        cmocka_unit_test(a_follower_that_cannot_save_the_term_grants_nothing),
        cmocka_unit_test(a_server_that_was_never_contacted_has_no_round_trip),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
