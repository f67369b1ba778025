/* That no vote is given which a crash could make the node forget; the rig looks at every message for that. */
#include "consensus/entries/configuration.h"
#include "consensus/raft/driver.h"
#include "tests/unit/consensus/raft/driver_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Who asks first has too short a log. So the term is known already, and the vote is all that there is to save. */
static void a_vote_is_saved_and_given_once(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, vote(9, 2, 0, 0, false)), 0);
    assert_int_equal(w->saved_term, 9);
    assert_int_equal(w->saved_vote, 0);
    w->sent_count = 0;
    assert_int_equal(receive(w, 3, vote(9, 3, 1, 1, false)), 0);
    assert_int_equal(w->sent[0].msg.vote_result.granted, 1);
    assert_int_equal(w->saved_vote, 3);
    assert_int_equal(receive(w, 2, vote(9, 2, 1, 1, false)), 0);
    assert_int_equal(w->sent[1].msg.vote_result.granted, 0);
    end(w);
}

/* The request of who lost that election comes late, when its winner is not heard any more. */
static void a_non_voter_saves_its_vote_in_a_known_term(void **state)
{
    (void)state;
    struct world *w = start(0, 0);
    struct membership m = members(3);
    m.members[0].role = MEMBER_NON_VOTER;
    struct entry *first = configuration_to_entry(&m, 1);
    assert_int_equal(receive(w, 2, append(5, 0, 0, first)), 0);
    settle(w);
    assert_int_equal(w->saved_term, 5);
    advance(w, 2 * ET + 2);
    w->sent_count = 0;
    assert_int_equal(receive(w, 3, vote(5, 3, 7, 4, false)), 0);
    assert_int_equal(w->sent[0].msg.vote_result.granted, 1);
    assert_int_equal(w->saved_vote, 3);
    end(w);
}

/* Server 2 has led term 2, so entries that this server created in that term could conflict with those of server 2. */
static void a_follower_that_becomes_the_sole_voter_leads_in_a_new_term(void **state)
{
    (void)state;
    struct world *w = start(2, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, change_entry(2, 1))), 0);
    settle(w);
    advance(w, UINT64_C(10) * ET);
    settle(w);

    const struct driver_view v = driver_view(w->driver);
    assert_true(v.leader_ready);
    assert_int_equal(v.term, 3);
    assert_int_equal(w->saved_term, 3);
    assert_int_equal(w->saved_vote, SELF);
    end(w);
}

/* The log is dropped before the snapshot is durable, so any candidate would seem up to date in the meantime. */
static void a_non_voter_does_not_vote_while_it_installs_a_snapshot(void **state)
{
    (void)state;
    struct world *w = start(0, 0);
    struct membership m = members(3);
    m.members[0].role = MEMBER_NON_VOTER;
    assert_int_equal(receive(w, 2, append(2, 0, 0, configuration_to_entry(&m, 1))), 0);
    settle(w);
    struct wire_msg install = {.kind = WIRE_INSTALL_SNAPSHOT, .term = 2, .install = {snapshot_new(), 1}};
    struct snapshot *s = install.install.snapshot;
    s->index = 10;
    s->term = 2;
    s->membership = m;
    s->membership.index = 1;
    assert_int_equal(receive(w, 2, install), 0);
    advance(w, UINT64_C(3) * ET);

    assert_int_equal(receive(w, 3, vote(3, 3, 1, 1, false)), 0);
    assert_int_equal(w->saved_vote, 0);

    driver_snapshot_durable(w->driver, w->now, snapshot_ref(w->written));
    advance(w, UINT64_C(3) * ET);
    assert_int_equal(receive(w, 3, vote(4, 3, 9, 2, false)), 0);
    assert_int_equal(w->saved_vote, 0);
    assert_int_equal(receive(w, 3, vote(4, 3, 10, 2, false)), 0);
    assert_int_equal(w->saved_vote, 3);
    end(w);
}

/* The non-voter may already have been promoted in the candidate's configuration, so a transfer may need its vote. */
static void a_non_voter_with_a_leader_votes_only_in_a_transfer(void **state)
{
    (void)state;
    struct world *w = start(0, 0);
    struct membership m = members(3);
    m.members[0].role = MEMBER_NON_VOTER;
    assert_int_equal(receive(w, 2, append(2, 0, 0, configuration_to_entry(&m, 1))), 0);
    settle(w);

    struct wire_msg request = vote(3, 3, 1, 1, false);
    assert_int_equal(receive(w, 3, request), 0);
    assert_int_equal(w->saved_term, 2);
    assert_int_equal(w->saved_vote, 0);

    request.request_vote.disrupt_leader = 1;
    assert_int_equal(receive(w, 3, request), 0);
    assert_int_equal(w->saved_term, 3);
    assert_int_equal(w->saved_vote, 3);
    end(w);
}

/* The server is suspended between its own vote and the timeout that elects it. */
static void a_sole_voter_takes_over_from_a_leader_that_has_exited(void **state)
{
    (void)state;
    struct world *w = start(2, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, change_entry(2, 1))), 0);
    settle(w);
    driver_peer_gone(w->driver, w->now, 2);
    advance(w, 5);
    assert_int_equal(w->saved_vote, SELF);

    w->now += UINT64_C(10) * ET;
    advance(w, 1);
    settle(w);
    assert_true(driver_view(w->driver).leader_ready);
    assert_int_equal(driver_view(w->driver).term, 3);
    end(w);
}

static void answer_vote(struct world *w, uint64_t term, bool is_pre_vote, bool is_granted)
{
    const struct wire_msg result = {.kind = WIRE_VOTE_RESULT,
                                    .term = term,
                                    .version = 2,
                                    .vote_result = {.granted = is_granted, .pre_vote = is_pre_vote}};
    assert_int_equal(receive(w, 2, result), 0);
}

static uint64_t ms_until_campaign(struct world *w)
{
    uint64_t ms = 0;
    for (w->sent_count = 0; count_sent(w, WIRE_REQUEST_VOTE, 2) == 0; ms += 10)
        advance(w, 10);
    return ms;
}

/* Server 2 has voted for another candidate in each term, and has too short a log to win itself. */
static void a_refused_candidate_stops_waiting_once_a_voter_campaigns(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    (void)ms_until_campaign(w);
    for (uint64_t term = 2; term <= 6; term++) {
        answer_vote(w, term, true, true);
        answer_vote(w, term, false, false);
        assert_int_equal(w->saved_term, term);
        if (term == 6) {
            advance(w, 10);
            assert_int_equal(receive(w, 2, vote(7, 2, 0, 0, true)), 0);
        }
        const uint64_t ms = ms_until_campaign(w);
        assert_true(term != 5 || ms > UINT64_C(4) * ET);
        assert_true(term != 6 || ms <= UINT64_C(2) * ET);
    }
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_vote_is_saved_and_given_once),
        cmocka_unit_test(a_refused_candidate_stops_waiting_once_a_voter_campaigns),
        cmocka_unit_test(a_non_voter_saves_its_vote_in_a_known_term),
        cmocka_unit_test(a_follower_that_becomes_the_sole_voter_leads_in_a_new_term),
        cmocka_unit_test(a_non_voter_does_not_vote_while_it_installs_a_snapshot),
        cmocka_unit_test(a_non_voter_with_a_leader_votes_only_in_a_transfer),
        cmocka_unit_test(a_sole_voter_takes_over_from_a_leader_that_has_exited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
