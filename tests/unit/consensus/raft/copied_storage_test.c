/* A server whose storage is a file copy: when it votes, and which leader it answers. */
#include "driver_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { ROUNDS_OF_A_DEPOSED_LEADER = 10, ROUNDS_OF_A_LEADER_WITH_A_QUORUM = 16 };

static bool grants(struct world *w, struct wire_msg request)
{
    w->sent_count = 0;
    assert_int_equal(receive(w, request.request_vote.candidate_id, request), 0);
    for (unsigned i = 0; i < w->sent_count; i++)
        if (w->sent[i].msg.kind == WIRE_VOTE_RESULT && w->sent[i].msg.vote_result.granted)
            return true;
    return false;
}

/* Server 2 leads this term, and has committed its entries up to `last`. */
static void hear_rounds(struct world *w, uint64_t term, uint64_t last, unsigned rounds)
{
    w->sent_count = 0;
    for (unsigned i = 0; i < rounds; i++) {
        struct wire_msg lease = append(term, LEASE_INDEX_BASE + w->now + i, term, NULL);
        struct wire_msg heartbeat = append(term, last, term, NULL);
        lease.append.is_leader_ready = 1;
        heartbeat.append.leader_commit = last;
        assert_int_equal(receive(w, 2, lease), 0);
        assert_int_equal(receive(w, 2, heartbeat), 0);
    }
}

static void a_copy_waits_for_every_voter_and_for_the_newest_log(void **state)
{
    (void)state;
    struct world *w = start_copy(3);
    advance(w, UINT64_C(20) * ET);
    assert_false(grants(w, vote(2, 2, 1, 1, true)) || grants(w, vote(2, 2, 1, 1, false)));
    assert_true(driver_view(w->driver).is_unchecked_copy);
    assert_true(driver_awaits_log_end_of(w->driver, 3) && !driver_awaits_log_end_of(w->driver, 2));
    assert_true(grants(w, vote(5, 3, 9, 4, true)));
    assert_false(grants(w, vote(6, 2, 8, 4, false)));
    assert_true(grants(w, vote(6, 3, 9, 4, false)));
    assert_int_equal(driver_view(w->driver).lost_index, 9);
    assert_true(w->is_copy);
    end(w);
}

/* The original may have voted for server 2 in term 7. */
static void a_copy_votes_only_in_a_later_term_than_the_others(void **state)
{
    (void)state;
    struct world *w = start_copy(3);
    assert_false(grants(w, vote(8, 2, 1, 1, true)));
    assert_false(grants(w, vote(7, 3, 1, 1, false)));
    assert_int_equal(w->saved_term, 8);
    assert_int_equal(w->saved_vote, 0);
    assert_false(w->is_copy);
    assert_true(grants(w, vote(8, 3, 1, 1, false)));
    end(w);
}

static void a_copy_answers_only_a_leader_that_does_not_need_it(void **state)
{
    (void)state;
    struct world *w = start_copy(3);
    for (uint64_t term = 2; term <= 4; term++) {
        hear_rounds(w, term, 3, ROUNDS_OF_A_DEPOSED_LEADER);
        assert_int_equal(w->sent_count, 0);
        assert_int_equal(w->lease[2].kind, 0);
    }
    hear_rounds(w, 5, 3, ROUNDS_OF_A_LEADER_WITH_A_QUORUM);
    assert_int_equal(count_sent(w, WIRE_APPEND_RESULT, 2), 1);
    assert_int_equal(w->saved_term, 5);
    assert_int_equal(w->saved_vote, 2);

    /* The leader is gone before it has sent the entries. */
    advance(w, UINT64_C(5) * ET);
    assert_false(grants(w, vote(5, 3, 3, 5, false)) || grants(w, vote(6, 3, 2, 5, true)));
    for (uint64_t previous = 1; previous < 3; previous++) {
        assert_true(w->is_copy);
        assert_int_equal(receive(w, 2, append(5, previous, previous == 1 ? 1 : 5, change_entry(5, 3))), 0);
        settle(w);
    }
    assert_false(w->is_copy);
    end(w);
}

static void a_sole_voter_waits_for_nobody(void **state)
{
    (void)state;
    struct world *w = start_copy(1);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    assert_false(w->is_copy);
    end(w);
}

static void a_copy_without_a_log_elects_only_a_first_leader(void **state)
{
    (void)state;
    struct world *w = start_copy(0);
    assert_false(grants(w, vote(4, 2, 7, 3, true)));
    end(w);
    w = start_copy(0);
    assert_true(grants(w, vote(2, 2, 1, 1, true)) && grants(w, vote(2, 2, 1, 1, false)));
    end(w);
}

static void an_operator_ends_the_wait(void **state)
{
    (void)state;
    struct world *w = start_copy(3);
    assert_false(grants(w, vote(5, 2, 1, 1, true)));
    assert_int_equal(driver_accept_lost_tail(w->driver), 0);
    assert_false(w->is_copy);
    assert_false(grants(w, vote(4, 2, 1, 1, false)));
    assert_true(grants(w, vote(5, 2, 1, 1, false)));
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copy_waits_for_every_voter_and_for_the_newest_log),
        cmocka_unit_test(a_copy_votes_only_in_a_later_term_than_the_others),
        cmocka_unit_test(a_copy_answers_only_a_leader_that_does_not_need_it),
        cmocka_unit_test(a_sole_voter_waits_for_nobody),
        cmocka_unit_test(a_copy_without_a_log_elects_only_a_first_leader),
        cmocka_unit_test(an_operator_ends_the_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
