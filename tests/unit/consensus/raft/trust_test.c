/* Which messages the driver trusts: implausible terms, non-members and removed servers while a leader is known,
 * elections during a transfer, and configurations that are truncated again. */
#include "consensus/entries/configuration.h"
#include "consensus/raft/driver.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/raft/driver_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { NON_MEMBER = 9 };

static struct entry *change_to(uint64_t term, const struct membership *m)
{
    struct entry *e = configuration_to_entry(m, term);
    return e;
}

static struct wire_msg disrupting(struct wire_msg m)
{
    m.request_vote.disrupt_leader = 1;
    return m;
}

static struct wire_msg timeout_now(uint64_t term, uint64_t index, uint64_t index_term)
{
    struct wire_msg m = {.kind = WIRE_TIMEOUT_NOW, .term = term, .version = 1};
    m.timeout_now.last_log_index = index;
    m.timeout_now.last_log_term = index_term;
    return m;
}

/* ---- terms ---- */

static void a_term_that_is_far_ahead_is_refused_in_every_message(void **state)
{
    static const uint64_t far[] = {UINT64_C(1) << 25, UINT64_C(1) << 40, (UINT64_C(1) << 62) - 1};
    (void)state;
    for (unsigned i = 0; i < sizeof far / sizeof far[0]; i++) {
        struct world *w = i == 0 ? start_leader() : start(3, 0);
        uint64_t term = driver_view(w->driver).term;
        struct wire_msg result = {.kind = WIRE_APPEND_RESULT, .term = far[i], .version = 2};
        struct wire_msg voted = {.kind = WIRE_VOTE_RESULT, .term = far[i], .version = 2};
        assert_int_equal(receive(w, 2, disrupting(vote(far[i], 2, 1000, 1, false))), OC_ETERM);
        assert_int_equal(receive(w, 2, vote(far[i], 2, 1000, 1, true)), OC_ETERM);
        assert_int_equal(receive(w, 2, append(far[i], 1, 1, NULL)), OC_ETERM);
        assert_int_equal(receive(w, 2, timeout_now(far[i], 1, 1)), OC_ETERM);
        assert_int_equal(receive(w, 2, result), OC_ETERM);
        assert_int_equal(receive(w, 2, voted), OC_ETERM);
        assert_int_equal(driver_view(w->driver).term, term);
        end(w);
    }
}

/* Earlier versions stored the highest term they were told. Such a cluster goes on electing. */
static void a_cluster_with_a_huge_term_goes_on(void **state)
{
    uint64_t huge = (UINT64_C(1) << 62) - 1;
    (void)state;
    struct world *w = start(0, 0);
    assert_int_equal(receive(w, 2, append(huge, 0, 0, change_entry(1, 3))), 0); /* it joins, whatever the term */
    settle(w);
    advance(w, 3 * ET);
    answer_votes(w, 3);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    assert_true(driver_view(w->driver).term == huge + 1);
    end(w);
}

/* ---- non-members and removed servers ---- */

static void non_members_are_ignored_while_a_leader_is_known(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    w->sent_count = 0;
    assert_int_equal(receive(w, NON_MEMBER, disrupting(vote(3, NON_MEMBER, 9, 2, false))), OC_EUNKNOWN);
    assert_int_equal(receive(w, NON_MEMBER, append(3, 1, 1, NULL)), OC_EUNKNOWN);
    assert_int_equal(w->sent_count, 0);
    assert_int_equal(driver_view(w->driver).term, 2);
    assert_int_equal(driver_view(w->driver).leader_id, 2);
    /* Once that leader is silent it may be a member of whom this one has not heard. */
    advance(w, 2 * ET);
    assert_int_equal(receive(w, NON_MEMBER, append(3, 1, 1, NULL)), 0);
    assert_int_equal(driver_view(w->driver).leader_id, NON_MEMBER);
    end(w);
}

static void a_leader_ignores_higher_terms_from_non_members(void **state)
{
    (void)state;
    struct world *w = start_leader();
    uint64_t term = driver_view(w->driver).term;
    struct wire_msg result = {.kind = WIRE_APPEND_RESULT, .term = term + 5, .version = 2};
    struct wire_msg voted = {.kind = WIRE_VOTE_RESULT, .term = term + 5, .version = 2};
    assert_int_equal(receive(w, NON_MEMBER, result), OC_EUNKNOWN);
    assert_int_equal(receive(w, NON_MEMBER, voted), OC_EUNKNOWN);
    assert_int_equal(receive(w, NON_MEMBER, append(term + 5, 1, 1, NULL)), OC_EUNKNOWN);
    assert_int_equal(driver_view(w->driver).term, term);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    end(w);
}

/* There is a place for each member, however many others speak up while no leader is known. */
static void non_members_evict_no_member(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, vote(1, 2, 1, 1, true)), 0);
    uint64_t contact_ms = driver_last_contact_ms(w->driver, 2);
    assert_true(contact_ms > 0);
    for (uint64_t id = 100; id < 200; id++) {
        w->now++;
        assert_int_equal(receive(w, id, vote(1, id, 1, 1, true)), 0);
    }
    assert_true(driver_last_contact_ms(w->driver, 2) == contact_ms);
    end(w);
}

/* ---- transfers ---- */

/* Only the one to which it hands over may depose a leader. */
static void a_leader_is_deposed_by_its_transferee_only(void **state)
{
    (void)state;
    struct world *w = start_leader();
    uint64_t last = driver_view(w->driver).last_index, term = driver_view(w->driver).term;
    acknowledge(w, 2, last);
    acknowledge(w, 3, last);
    assert_int_equal(receive(w, 3, disrupting(vote(term + 1, 3, last, term, false))), 0);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    assert_int_equal(driver_transfer(w->driver, w->now, 2, false), 0);
    assert_int_equal(receive(w, 3, disrupting(vote(term + 1, 3, last, term, false))), 0);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    assert_int_equal(receive(w, 2, disrupting(vote(term + 1, 2, last, term, false))), 0);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_FOLLOWER);
    assert_int_equal(driver_view(w->driver).term, term + 1);
    end(w);
}

/* Whoever was asked to take over and does not win asks like anybody else from then on: no term is used up. */
static void a_transfer_allows_one_election(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, NULL)), 0);
    assert_int_equal(receive(w, 2, timeout_now(2, 1, 1)), 0);
    assert_int_equal(driver_view(w->driver).term, 3);
    assert_int_equal(w->sent[w->sent_count - 1].msg.request_vote.disrupt_leader, 1);
    w->sent_count = 0;
    advance(w, 20 * ET);
    assert_int_equal(driver_view(w->driver).term, 3);
    assert_true(count_sent(w, WIRE_REQUEST_VOTE, 3) > 5);
    for (unsigned i = 0; i < w->sent_count; i++) {
        assert_int_equal(w->sent[i].msg.request_vote.disrupt_leader, 0);
        assert_int_equal(w->sent[i].msg.request_vote.pre_vote, 1);
    }
    answer_votes(w, 3);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    end(w);
}

/* ---- changes of members that are lost ---- */

/* Three changes in a row; the last one is replaced by another leader's entry. What counts then is the second, whatever
 * the messages said of commits. */
static void a_lost_change_leaves_the_one_before(void **state)
{
    (void)state;
    for (unsigned told = 0; told < 2; told++) {
        struct world *w = start(5, 0);
        struct wire_msg m = append(2, 1, 1, change_entry(2, 4));
        assert_int_equal(receive(w, 2, m), 0);
        m = append(2, 2, 2, change_entry(2, 3));
        m.append.leader_commit = told ? 2 : 0;
        assert_int_equal(receive(w, 2, m), 0);
        m = append(2, 3, 2, change_entry(2, 2));
        m.append.leader_commit = told ? 3 : 0;
        assert_int_equal(receive(w, 2, m), 0);
        settle(w);
        assert_int_equal(driver_view(w->driver).membership->count, 2);
        struct entry *other = entry_new(ENTRY_BARRIER, 3, 8);
        assert_int_equal(receive(w, 2, append(3, 3, 2, other)), 0);
        settle(w);
        assert_int_equal(driver_view(w->driver).membership->count, 3);
        assert_int_equal(driver_view(w->driver).membership->index, 3);
        end(w);
    }
}

/* A change that takes the place of another one of the same index. */
static void a_replaced_change_is_seen(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, append(2, 1, 1, change_entry(2, 4))), 0);
    settle(w);
    assert_int_equal(driver_view(w->driver).membership->count, 4);
    assert_int_equal(receive(w, 2, append(3, 1, 1, change_entry(3, 2))), 0);
    settle(w);
    assert_int_equal(driver_view(w->driver).membership->count, 2);
    end(w);
}

/* The change that takes its vote away may be here alone, and of an even number of voters those without it cannot win
 * without that vote. They must have what is committed. */
static void a_demoted_server_votes_until_that_is_committed(void **state)
{
    static const struct {
        unsigned voters, committed, candidate_last;
        bool is_granted;
    } rows[] = {{4, 2, 2, true}, {4, 3, 2, false}, {4, 2, 1, false}, {4, 3, 3, true},  {4, 4, 3, false},
                {4, 4, 4, true}, {2, 1, 2, true},  {2, 1, 1, false}, {3, 2, 2, false}, {3, 2, 4, true}};
    (void)state;
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w = start(rows[i].voters, 0);
        struct membership demoted = members(rows[i].voters);
        demoted.members[0].role = MEMBER_NON_VOTER;
        assert_int_equal(receive(w, 2, append(2, 1, 1, entry_new(ENTRY_BARRIER, 2, 8))), 0);
        assert_int_equal(receive(w, 2, append(2, 2, 2, entry_new(ENTRY_BARRIER, 2, 8))), 0);
        assert_int_equal(receive(w, 2, append(2, 3, 2, change_to(2, &demoted))), 0);
        settle(w);
        struct wire_msg commit = append(2, 4, 2, NULL);
        commit.append.leader_commit = rows[i].committed;
        assert_int_equal(receive(w, 2, commit), 0);
        advance(w, 3 * ET);
        w->sent_count = 0;
        uint64_t last = rows[i].candidate_last;
        assert_int_equal(receive(w, 2, vote(3, 2, last, last > 1 ? 2 : 1, false)), 0);
        assert_int_equal(w->sent[0].msg.vote_result.granted, rows[i].is_granted);
        end(w);
    }
}

/* ---- what a member has lost ---- */

/* A member that is getting a snapshot answers heartbeats as if it had nothing. That is no reason to send more. */
static void late_answers_are_not_answered(void **state)
{
    (void)state;
    struct world *w = start_leader();
    uint64_t last = driver_view(w->driver).last_index;
    acknowledge(w, 2, last);
    acknowledge(w, 3, last);
    w->sent_count = 0;
    for (unsigned i = 0; i < 20; i++)
        acknowledge(w, 3, 0);
    assert_int_equal(w->sent_count, 0);
    end(w);
}

/* Beyond its own log a leader believes nobody, or it would commit what no majority has. */
static void nobody_has_more_than_the_leader(void **state)
{
    uint64_t index, term;
    (void)state;
    struct world *w = start_leader();
    assert_int_equal(driver_barrier(w->driver, w->now, &index, &term), 0);
    settle(w);
    acknowledge(w, 2, index + 1000);
    assert_true(driver_view(w->driver).commit_index < index);
    acknowledge(w, 2, index);
    assert_int_equal(driver_view(w->driver).commit_index, index);
    end(w);
}

/* libraft would answer a snapshot from an old term with success. */
static void a_snapshot_of_an_old_term_is_not_answered(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    struct snapshot *s = snapshot_new();
    struct wire_msg m = {.kind = WIRE_INSTALL_SNAPSHOT, .term = 3};
    assert_int_equal(receive(w, 2, append(5, 1, 1, NULL)), 0);
    w->sent_count = 0;
    s->index = 50;
    s->term = 2;
    s->membership = members(3);
    s->membership.index = m.install.conf_index = 1;
    m.install.snapshot = s;
    assert_int_equal(receive(w, 3, m), 0);
    assert_int_equal(w->sent_count, 0);
    end(w);
}

/* One lost entry has all behind it rejected: what is missing is sent again once, not once for each. */
static void many_rejections_are_one_loss(void **state)
{
    uint64_t index = 0, term;
    (void)state;
    struct world *w = start_leader();
    uint64_t last = driver_view(w->driver).last_index;
    acknowledge(w, 2, last);
    acknowledge(w, 3, last);
    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(driver_barrier(w->driver, w->now, &index, &term), 0);
        settle(w);
        acknowledge(w, 2, index);
    }
    w->sent_count = 0;
    for (uint64_t prev = last + 1; prev <= last + 10; prev++) {
        struct wire_msg m = {.kind = WIRE_APPEND_RESULT, .term = term, .version = 2};
        m.append_result.rejected = prev;
        m.append_result.last_log_index = last;
        assert_int_equal(receive(w, 3, m), 0);
        advance(w, ET / 6);
        acknowledge(w, 2, index);
    }
    assert_in_range(count_entries(w, 3), 1, 20);
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_term_that_is_far_ahead_is_refused_in_every_message),
        cmocka_unit_test(a_cluster_with_a_huge_term_goes_on),
        cmocka_unit_test(non_members_are_ignored_while_a_leader_is_known),
        cmocka_unit_test(a_leader_ignores_higher_terms_from_non_members),
        cmocka_unit_test(non_members_evict_no_member),
        cmocka_unit_test(a_leader_is_deposed_by_its_transferee_only),
        cmocka_unit_test(a_transfer_allows_one_election),
        cmocka_unit_test(a_lost_change_leaves_the_one_before),
        cmocka_unit_test(a_replaced_change_is_seen),
        cmocka_unit_test(a_demoted_server_votes_until_that_is_committed),
        cmocka_unit_test(late_answers_are_not_answered),
        cmocka_unit_test(nobody_has_more_than_the_leader),
        cmocka_unit_test(a_snapshot_of_an_old_term_is_not_answered),
        cmocka_unit_test(many_rejections_are_one_loss),
    };
    return cmocka_run_group_tests_name("trust", tests, NULL, NULL);
}
