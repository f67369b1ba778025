/* A leader that ends its term although its entries reach nobody. */
#include "shared/base/err.h"
#include "tests/unit/consensus/raft/driver_rig.h"
#include "tests/unit/testing.h"

enum { TERM = 2, COMMITTED = 2 };

/* The heartbeats are answered, but the followers store nothing after `stored`. */
static void run_with_answers(struct world *w, uint64_t ms, uint64_t stored)
{
    for (uint64_t end_ms = w->now + ms; w->now < end_ms && driver_view(w->driver).state == RAFT_ROLE_LEADER;) {
        acknowledge(w, 2, stored);
        acknowledge(w, 3, stored);
        advance(w, 10);
    }
}

/* Only the leader has entries 3 and 4. */
static struct world *start_stuck_leader(void)
{
    struct world *w = start_leader();
    uint64_t index, term;
    run_with_answers(w, 10, COMMITTED);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(driver_barrier(w->driver, w->now, &index, &term), 0);
    settle(w);
    assert_false(driver_is_replication_overdue(w->driver, w->now, 3));
    run_with_answers(w, ET, COMMITTED);
    assert_true(driver_is_replication_overdue(w->driver, w->now, 3));
    w->sent_count = 0;
    return w;
}

static void assert_timeout_now_sent(const struct world *w, uint64_t id, uint64_t index, uint64_t index_term)
{
    const struct wire_msg *m = &w->sent[w->sent_count - 1].msg;
    assert_int_equal(w->sent[w->sent_count - 1].to, id);
    assert_int_equal(m->kind, WIRE_TIMEOUT_NOW);
    assert_int_equal(m->term, TERM);
    assert_int_equal(m->timeout_now.last_log_index, index);
    assert_int_equal(m->timeout_now.last_log_term, index_term);
}

static bool is_granted(struct world *w, struct wire_msg request)
{
    w->sent_count = 0;
    assert_int_equal(receive(w, request.request_vote.candidate_id, request), 0);
    return w->sent_count == 1 && w->sent[0].msg.vote_result.granted;
}

static void the_target_is_asked_to_campaign_with_its_own_log(void **state)
{
    struct world *w = start_stuck_leader();
    (void)state;
    assert_int_equal(driver_step_down(w->driver, w->now, 3), 0);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_FOLLOWER);
    assert_timeout_now_sent(w, 3, COMMITTED, TERM);
    acknowledge(w, 3, COMMITTED + 1);
    assert_timeout_now_sent(w, 3, COMMITTED + 1, TERM);
    assert_int_equal(driver_view(w->driver).commit_index, COMMITTED);
    assert_int_equal(driver_step_down(w->driver, w->now, 3), OC_ENOTLEADER);
    end(w);
}

static void a_voter_that_lacks_a_committed_entry_is_passed_over(void **state)
{
    struct world *w = start_stuck_leader();
    (void)state;
    acknowledge(w, 2, COMMITTED + 1);
    assert_int_equal(driver_step_down(w->driver, w->now, 3), 0);
    assert_timeout_now_sent(w, 2, COMMITTED + 1, TERM);
    end(w);
}

/* Server 2 has led in TERM without a commit, and this server leads in the next term. */
static struct world *start_successor(void)
{
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, append(TERM, 1, 1, NULL)), 0);
    advance(w, 2 * ET + 2);
    answer_votes(w, 3);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    return w;
}

static void a_voter_that_has_led_without_a_commit_is_passed_over(void **state)
{
    struct world *w = start_successor();
    (void)state;
    run_with_answers(w, 10, 1);
    assert_int_equal(driver_step_down(w->driver, w->now, 2), 0);
    assert_int_equal(count_sent(w, WIRE_TIMEOUT_NOW, 2), 0);
    assert_int_equal(count_sent(w, WIRE_TIMEOUT_NOW, 3), 1);
    end(w);
}

static void a_former_leader_goes_last_among_voters_with_all_committed_entries(void **state)
{
    struct world *w = start_successor();
    (void)state;
    run_with_answers(w, 10, COMMITTED);
    assert_int_equal(driver_view(w->driver).commit_index, COMMITTED);
    assert_int_equal(driver_step_down(w->driver, w->now, 0), 0);
    assert_int_equal(count_sent(w, WIRE_TIMEOUT_NOW, 2), 0);
    assert_int_equal(count_sent(w, WIRE_TIMEOUT_NOW, 3), 1);
    end(w);
}

static void a_slow_transfer_target_gets_no_competing_candidate(void **state)
{
    struct world *w = start_leader();
    (void)state;
    run_with_answers(w, 10, COMMITTED);
    driver_set_peer_disk(w->driver, 3, 1500);
    assert_int_equal(driver_transfer(w->driver, w->now, 3, false), 0);
    for (unsigned i = 0; i < 10; i++) {
        acknowledge(w, 2, COMMITTED);
        advance(w, 100);
    }
    assert_int_equal(driver_step_down(w->driver, w->now, 3), 0);
    assert_int_equal(count_sent(w, WIRE_TIMEOUT_NOW, 2), 0);
    end(w);
}

static void a_target_whose_disk_hangs_does_not_delay_the_next_election(void **state)
{
    struct world *w = start_stuck_leader();
    (void)state;
    driver_set_peer_disk(w->driver, 3, 9000);
    assert_int_equal(driver_step_down(w->driver, w->now, 3), 0);
    assert_true(is_granted(w, vote(TERM + 1, 2, COMMITTED + 2, TERM, true)));
    for (const uint64_t end_ms = w->now + UINT64_C(10) * ET + 1500; w->now < end_ms;)
        advance(w, 10);
    assert_true(count_sent(w, WIRE_REQUEST_VOTE, 2) > 0);
    end(w);
}

static void it_votes_once_and_only_for_a_log_with_all_that_is_committed(void **state)
{
    struct world *w = start_stuck_leader();
    (void)state;
    acknowledge(w, 2, COMMITTED + 1);
    assert_int_equal(driver_step_down(w->driver, w->now, 2), 0);
    assert_false(is_granted(w, vote(TERM + 1, 3, COMMITTED, TERM, false)));
    assert_true(is_granted(w, vote(TERM + 1, 2, COMMITTED + 1, TERM, false)));
    assert_false(is_granted(w, vote(TERM + 1, 3, COMMITTED + 2, TERM, false)));
    end(w);
}

static void an_entry_of_the_next_leader_makes_its_whole_log_count_again(void **state)
{
    struct world *w = start_stuck_leader();
    (void)state;
    assert_int_equal(driver_step_down(w->driver, w->now, 2), 0);
    assert_int_equal(receive(w, 2, append(TERM + 1, COMMITTED + 2, TERM, change_entry(TERM + 1, 3))), 0);
    settle(w);
    advance(w, UINT64_C(2) * ET);
    assert_false(is_granted(w, vote(TERM + 2, 3, COMMITTED + 2, TERM, false)));
    end(w);
}

static void an_uncommitted_configuration_is_never_ignored(void **state)
{
    struct world *w = start_stuck_leader();
    const struct member added = {.id = 4, .role = MEMBER_SPARE, .address = "n4@host:4"};
    (void)state;
    assert_int_equal(driver_member_add(w->driver, w->now, &added, 0), 0);
    assert_int_equal(driver_step_down(w->driver, w->now, 2), 0);
    assert_false(is_granted(w, vote(TERM + 1, 2, COMMITTED, TERM, false)));
    end(w);
}

static void it_campaigns_again_only_if_nobody_else_wins(void **state)
{
    struct world *w = start_stuck_leader();
    (void)state;
    assert_int_equal(driver_step_down(w->driver, w->now, 2), 0);
    advance(w, UINT64_C(8) * ET - 1);
    assert_int_equal(count_sent(w, WIRE_REQUEST_VOTE, 2), 0);
    advance(w, UINT64_C(2) * ET + 2);
    assert_int_not_equal(count_sent(w, WIRE_REQUEST_VOTE, 2), 0);
    end(w);
}

static void a_sole_voter_stays(void **state)
{
    struct world *w = start(1, 0);
    (void)state;
    advance(w, UINT64_C(10) * ET); /* its disk does not answer */
    assert_int_equal(driver_step_down(w->driver, w->now, 0), OC_EUNKNOWN);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    end(w);
}

static void a_leader_whose_first_entry_is_not_replicated_steps_down(void **state)
{
    struct world *w = start_leader();
    (void)state;
    run_with_answers(w, UINT64_C(2) * ET - 20, 0);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    run_with_answers(w, ET / 3, 0);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_FOLLOWER);
    assert_timeout_now_sent(w, 2, 1, 1);
    end(w);
}

static void it_waits_for_slow_disks_and_for_an_entry_that_is_arriving(void **state)
{
    struct world *w = start_leader();
    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        driver_peer_progress(w->driver, w->now, 2);
        run_with_answers(w, ET, 0);
    }
    driver_set_peer_disk(w->driver, 2, 1000);
    run_with_answers(w, 3000, 0);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    end(w);
}

static void a_leader_without_a_quorum_announces_its_step_down(void **state)
{
    struct world *w = start_leader();
    (void)state;
    run_with_answers(w, 10, COMMITTED);
    w->sent_count = 0;
    while (driver_view(w->driver).state == RAFT_ROLE_LEADER)
        advance(w, 10);
    assert_int_equal(count_sent(w, WIRE_TIMEOUT_NOW, 2), 1);
    assert_timeout_now_sent(w, 3, 0, 0);
    end(w);
}

static void only_the_leaders_step_down_notice_starts_an_election(void **state)
{
    static const struct {
        uint64_t from, term;
        bool begins;
    } rows[] = {{2, TERM, true}, {3, TERM, false}, {2, TERM - 1, false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w = start(3, 0);
        assert_int_equal(receive(w, 2, append(TERM, 1, 1, NULL)), 0);
        assert_int_equal(receive(w, rows[i].from, (struct wire_msg){.kind = WIRE_TIMEOUT_NOW, .term = rows[i].term}),
                         0);
        advance(w, ET / 10);
        assert_int_equal(count_sent(w, WIRE_REQUEST_VOTE, 3) > 0, rows[i].begins);
        assert_int_equal(driver_view(w->driver).term, TERM); /* it asks for pre-votes first */
        end(w);
    }
}

/* An overdue voter makes the leader abandon its uncommitted entries, so an idle cluster must never look overdue. */
static void replication_is_overdue_only_while_a_leader_waits_for_an_entry(void **state)
{
    struct world *w = start_stuck_leader();
    (void)state;
    assert_true(driver_is_replication_overdue(w->driver, w->now, 0));
    assert_false(driver_is_replication_overdue(w->driver, w->now, 9));

    run_with_answers(w, UINT64_C(3) * ET, COMMITTED + 2);
    assert_false(driver_is_replication_overdue(w->driver, w->now + UINT64_C(3) * ET, 0));
    end(w);

    w = start_stuck_leader();
    assert_int_equal(driver_step_down(w->driver, w->now, 3), 0);
    assert_false(driver_is_replication_overdue(w->driver, w->now, 3));
    end(w);
}

static void an_acknowledgement_beyond_the_log_triggers_no_timeout_now(void **state)
{
    struct world *w = start_stuck_leader();
    (void)state;
    assert_int_equal(driver_step_down(w->driver, w->now, 3), 0);
    acknowledge(w, 3, COMMITTED + 100);
    assert_int_equal(count_sent(w, WIRE_TIMEOUT_NOW, 3), 1);

    acknowledge(w, 3, COMMITTED + 1);
    assert_int_equal(count_sent(w, WIRE_TIMEOUT_NOW, 3), 2);
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_target_is_asked_to_campaign_with_its_own_log),
        cmocka_unit_test(a_voter_that_lacks_a_committed_entry_is_passed_over),
        cmocka_unit_test(a_voter_that_has_led_without_a_commit_is_passed_over),
        cmocka_unit_test(a_former_leader_goes_last_among_voters_with_all_committed_entries),
        cmocka_unit_test(a_slow_transfer_target_gets_no_competing_candidate),
        cmocka_unit_test(a_target_whose_disk_hangs_does_not_delay_the_next_election),
        cmocka_unit_test(it_votes_once_and_only_for_a_log_with_all_that_is_committed),
        cmocka_unit_test(an_entry_of_the_next_leader_makes_its_whole_log_count_again),
        cmocka_unit_test(an_uncommitted_configuration_is_never_ignored),
        cmocka_unit_test(it_campaigns_again_only_if_nobody_else_wins),
        cmocka_unit_test(a_sole_voter_stays),
        cmocka_unit_test(a_leader_without_a_quorum_announces_its_step_down),
        cmocka_unit_test(only_the_leaders_step_down_notice_starts_an_election),
        cmocka_unit_test(a_leader_whose_first_entry_is_not_replicated_steps_down),
        cmocka_unit_test(it_waits_for_slow_disks_and_for_an_entry_that_is_arriving),
        cmocka_unit_test(replication_is_overdue_only_while_a_leader_waits_for_an_entry),
        cmocka_unit_test(an_acknowledgement_beyond_the_log_triggers_no_timeout_now),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
