/* How soon the driver reacts when the leader or a transfer target disappears. */
#include "shared/base/err.h"
#include "tests/unit/consensus/raft/driver_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void an_exited_leader_triggers_a_fast_election(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    advance(w, 5);
    driver_peer_gone(w->driver, w->now, 3); /* not the leader: nothing */
    advance(w, 20);
    assert_int_equal(driver_view(w->driver).elections, 0);
    driver_peer_gone(w->driver, w->now, 2);
    advance(w, 20);
    assert_int_equal(driver_view(w->driver).elections, 1);
    assert_true(count_sent(w, WIRE_REQUEST_VOTE, 3) > 0);
    answer_votes(w, 3);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    assert_int_equal(driver_view(w->driver).election_cause, ELECTION_CLOSED);
    advance(w, 20 * ET);
    assert_int_equal(driver_view(w->driver).election_cause, ELECTION_NO_QUORUM);
    end(w);
}

static void a_leader_that_returns_is_no_cause_of_the_next_election(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    driver_peer_gone(w->driver, w->now, 2);
    driver_peer_connected(w->driver, w->now, 2);
    assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    advance(w, 3 * ET);
    assert_int_equal(driver_view(w->driver).election_cause, ELECTION_SILENCE);
    end(w);
}

static void it_keeps_asking_until_the_others_time_out(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    driver_peer_gone(w->driver, w->now, 2);
    for (unsigned i = 0; i < 7; i++) {
        const unsigned before = count_sent(w, WIRE_REQUEST_VOTE, 3);
        advance(w, ET / 3);
        assert_true(count_sent(w, WIRE_REQUEST_VOTE, 3) > before);
    }
    end(w);
}

static void a_transfer_ends_when_its_target_is_gone(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    advance(w, UINT64_C(2) * ET);
    answer_votes(w, 3);
    assert_int_equal(driver_transfer(w->driver, w->now, 2, false), 0);
    driver_peer_gone(w->driver, w->now, 2);
    advance(w, ET / 2);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    assert_false(driver_view(w->driver).transferring);
    end(w);
}

static void a_silent_leader_is_replaced_at_a_fixed_time(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    for (unsigned i = 0; i < 20; i++, advance(w, ET + ET / 2 - 5)) /* only late */
        assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    assert_int_equal(driver_view(w->driver).elections, 0);
    advance(w, 10);
    assert_int_equal(driver_view(w->driver).elections, 1);
    end(w);
}

/* This server votes for server 3 and is then suspended, while server 3 fails without winning. */
static void a_voter_campaigns_once_the_election_that_it_awaited_is_over(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    struct wire_msg request = vote(3, 3, 1, 1, false);
    request.request_vote.disrupt_leader = 1;
    assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    driver_peer_gone(w->driver, w->now, 2);
    assert_int_equal(receive(w, 3, request), 0);
    assert_int_equal(w->saved_vote, 3);

    w->now += UINT64_C(3) * ET;
    advance(w, 5);
    assert_true(count_sent(w, WIRE_REQUEST_VOTE, 2) > 0);
    end(w);
}

/* A server whose disk has failed could not remember a vote or store an entry. */
static void a_stopped_driver_takes_no_part_in_elections(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    driver_fail(w->driver, OC_EDISK, "the disk has failed");
    w->sent_count = 0;

    driver_peer_gone(w->driver, w->now, 2);
    driver_set_campaign_delay(w->driver, w->now, CAMPAIGN_DELAY_NONE);
    assert_int_equal(driver_step_down(w->driver, w->now, 0), OC_ESHUTDOWN);
    advance(w, UINT64_C(3) * ET);
    assert_int_equal(receive(w, 3, vote(3, 3, 1, 1, false)), 0);
    assert_int_equal(driver_deadline_ms(w->driver), UINT64_MAX);
    assert_int_equal(w->sent_count, 0);
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_exited_leader_triggers_a_fast_election),
        cmocka_unit_test(a_leader_that_returns_is_no_cause_of_the_next_election),
        cmocka_unit_test(it_keeps_asking_until_the_others_time_out),
        cmocka_unit_test(a_transfer_ends_when_its_target_is_gone),
        cmocka_unit_test(a_silent_leader_is_replaced_at_a_fixed_time),
        cmocka_unit_test(a_voter_campaigns_once_the_election_that_it_awaited_is_over),
        cmocka_unit_test(a_stopped_driver_takes_no_part_in_elections),
    };
    return cmocka_run_group_tests_name("lost peer", tests, NULL, NULL);
}
