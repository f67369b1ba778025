/* A node with a lost log tail: which candidates get its vote, and when it may lead. */
#include "consensus/entries/configuration.h"
#include "driver_rig.h"
#include "shared/base/err.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* Everybody grants what this node asks for. */
static void grant_all(struct world *w)
{
    for (unsigned i = 0; i < w->sent_count; i++) {
        const struct wire_msg *asked = &w->sent[i].msg;
        struct wire_msg m = {.kind = WIRE_VOTE_RESULT, .term = asked->term, .version = 2};
        m.vote_result.granted = 1;
        m.vote_result.pre_vote = asked->request_vote.pre_vote;
        if (asked->kind == WIRE_REQUEST_VOTE)
            assert_int_equal(receive(w, w->sent[i].to, m), 0);
    }
    w->sent_count = 0;
}

static bool is_elected(struct world *w, uint64_t within_ms)
{
    for (uint64_t end_ms = w->now + within_ms; w->now < end_ms; grant_all(w)) {
        advance(w, 1);
        if (driver_view(w->driver).state == RAFT_ROLE_LEADER)
            return true;
    }
    return false;
}

/* Until it has caught up, a node with a lost log tail neither votes for a shorter log nor gets elected. */
static void a_lost_log_tail_restricts_votes_and_leadership(void **state)
{
    (void)state;
    struct world *w = start(3, 3);
    assert_false(is_elected(w, 3 * ET));
    assert_int_equal(driver_view(w->driver).term, 1);
    assert_int_equal(receive(w, 2, vote(20, 2, 2, 1, false)), 0);
    assert_int_equal(count_sent(w, WIRE_VOTE_RESULT, 2), 0);
    assert_int_equal(receive(w, 2, vote(20, 2, 3, 1, false)), 0);
    assert_int_equal(count_sent(w, WIRE_VOTE_RESULT, 2), 1);
    assert_int_equal(receive(w, 2, append(20, 1, 1, change_entry(20, 3))), 0);
    settle(w);
    w->sent_count = 0;
    assert_true(is_elected(w, 3 * ET)); /* caught up: like anybody else */
    end(w);
}

/* It had come to entry 5 and has 1; server 2 tells of 3. */
static struct world *start_with_lost_tail(void)
{
    struct world *w = start(3, 5);
    assert_int_equal(receive(w, 2, vote(2, 2, 3, 1, true)), 0);
    return w;
}

static void nobody_has_what_it_lost(void **state)
{
    (void)state;
    struct world *w = start_with_lost_tail();
    assert_int_equal(count_sent(w, WIRE_VOTE_RESULT, 2), 0);
    assert_true(!driver_awaits_log_end_of(w->driver, 2) && driver_awaits_log_end_of(w->driver, 3) &&
                !driver_awaits_log_end_of(w->driver, SELF));
    assert_int_equal(receive(w, 3, vote(2, 3, 2, 1, true)), 0); /* the last to tell, and not the longest */
    assert_int_equal(count_sent(w, WIRE_VOTE_RESULT, 3), 0);
    assert_int_equal(receive(w, 2, vote(2, 2, 3, 1, true)), 0);
    assert_int_equal(count_sent(w, WIRE_VOTE_RESULT, 2), 1);
    assert_false(is_elected(w, 3 * ET));
    assert_int_equal(driver_view(w->driver).lost_index, 5);
    assert_true(driver_awaits_log_end_of(w->driver, 2) && driver_awaits_log_end_of(w->driver, 3));
    end(w);
    /* And when its own log is as long as theirs it may lead. */
    w = start(3, 5);
    for (uint64_t id = 2; id <= 3; id++)
        assert_int_equal(receive(w, id, vote(2, id, 1, 1, true)), 0);
    assert_int_equal(driver_view(w->driver).lost_index, 0);
    assert_true(is_elected(w, 3 * ET));
    end(w);
}

static void a_voter_that_stays_away_is_waited_for(void **state)
{
    (void)state;
    struct world *w = start_with_lost_tail();
    assert_false(is_elected(w, 1000 * ET));
    w->sent_count = 0;
    assert_int_equal(receive(w, 2, vote(2, 2, 3, 1, false)), 0);
    assert_int_equal(count_sent(w, WIRE_VOTE_RESULT, 2), 0);
    /* Until a person decides. */
    assert_int_equal(driver_accept_lost_tail(w->driver), 0);
    assert_int_equal(driver_accept_lost_tail(w->driver), OC_EUNKNOWN);
    assert_int_equal(receive(w, 2, vote(2, 2, 3, 1, false)), 0);
    assert_int_equal(count_sent(w, WIRE_VOTE_RESULT, 2), 1);
    assert_true(is_elected(w, 3 * ET));
    end(w);
}

/* A node that considers itself a non-voter may already be a voter in a newer configuration. */
static void a_non_voter_reports_its_log_end_to_candidates(void **state)
{
    (void)state;
    struct world *w = start(0, 0);
    struct membership m = members(3);
    m.members[0].role = MEMBER_NON_VOTER;
    struct entry *first = configuration_to_entry(&m, 1);
    assert_int_equal(receive(w, 2, append(1, 0, 0, first)), 0);
    settle(w);
    advance(w, 3 * ET);
    for (unsigned i = 0; i < 5; i++)
        assert_int_equal(receive(w, 2, vote(2, 2, 3, 1, true)), 0);
    assert_int_equal(count_sent(w, WIRE_REQUEST_VOTE, 2), 1);
    advance(w, ET);
    assert_int_equal(receive(w, 2, vote(2, 2, 3, 1, true)), 0);
    assert_int_equal(count_sent(w, WIRE_REQUEST_VOTE, 2), 2);
    /* While a snapshot is being installed its log has no end that it could tell. */
    struct snapshot *s = snapshot_new();
    s->index = 10;
    s->term = 2;
    s->membership = m;
    s->membership.index = 1;
    assert_int_equal(
        receive(
            w, 3,
            (struct wire_msg){.kind = WIRE_INSTALL_SNAPSHOT, .term = 2, .install = {.snapshot = s, .conf_index = 1}}),
        0);
    advance(w, 3 * ET);
    assert_int_equal(receive(w, 2, vote(3, 2, 10, 2, true)), 0);
    assert_int_equal(count_sent(w, WIRE_REQUEST_VOTE, 2), 2);
    end(w);
}

/* A server outside the configuration can never be elected, so waiting for its log would stall the cluster for good. */
static void the_longer_log_of_a_non_member_does_not_block_the_election(void **state)
{
    (void)state;
    struct world *w = start(3, 5);
    assert_int_equal(receive(w, 9, vote(2, 9, 4, 1, true)), 0);
    for (uint64_t id = 2; id <= 3; id++)
        assert_int_equal(receive(w, id, vote(2, id, 1, 1, true)), 0);
    assert_false(driver_awaits_log_end_of(w->driver, 2));
    assert_true(is_elected(w, UINT64_C(3) * ET));
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lost_log_tail_restricts_votes_and_leadership),
        cmocka_unit_test(nobody_has_what_it_lost),
        cmocka_unit_test(a_voter_that_stays_away_is_waited_for),
        cmocka_unit_test(a_non_voter_reports_its_log_end_to_candidates),
        cmocka_unit_test(the_longer_log_of_a_non_member_does_not_block_the_election),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
