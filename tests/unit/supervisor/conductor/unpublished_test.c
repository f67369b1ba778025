/* Failover from a leader whose blocks reach no follower over P2P. three_voters.h describes the cluster. */
#include "three_voters.h"

#include "shared/proto/wait_reason.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void miss_gossip(void)
{
    report_gossip(B, GOSSIP_MISSING);
    report_gossip(C, GOSSIP_MISSING);
}

static void the_first_leader_returns_if_nobody_publishes(void **state)
{
    (void)state;
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    report_attempt(C, ATTEMPT_UNPUBLISHED, 0);
    miss_gossip();
    assert_int_equal(ms_until_transfer(1000), 1000);
    expect_target("c");
}

static void a_voter_without_peers_is_not_worth_an_indirect_transfer(void **state)
{
    (void)state;
    struct page_server *d = fake_add_server(f, "d", READY_OK);
    d->contact_age_ms = UINT64_MAX;
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    report_attempt(C, ATTEMPT_UNPUBLISHED, 3);
    report_of(C)->failover.sequencers = 1U << 3;
    miss_gossip();
    build_blocks(10, 1000);
    assert_false(is_transferring());
    report_of(C)->attempt.untried_voters = 1U << 3;
    assert_in_range(ms_until_transfer(1000), 0, 1000);
    expect_target("c");
}

static void the_first_leader_stays_for_30_s(void **state)
{
    (void)state;
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    report_attempt(C, ATTEMPT_UNPUBLISHED, 3);
    miss_gossip();
    assert_in_range(ms_until_transfer(1000), 30000, 32000);
    expect_target("b");
}

static void five_blocks_do_not_help_until_one_is_received(void **state)
{
    (void)state;
    const uint64_t number = f->record.attempt.round.number;
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    build_blocks(20, 1000);
    assert_int_equal(f->record.attempt.round.number, number);
    report_gossip(A, GOSSIP_RECEIVED);
    build_blocks(1, 1000);
    assert_int_equal(f->record.attempt.round.number, number + 1);
}

static void unless_no_follower_could_receive_them(void **state)
{
    (void)state;
    const uint64_t number = f->record.attempt.round.number;
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    report_of(B)->attempt.has_no_peers = 1;
    report_of(C)->attempt.eligibility = ELIGIBILITY_NONE;
    build_blocks(8, 1000);
    assert_true(f->record.attempt.round.number > number);
}

static void nor_after_a_stall_until_a_follower_has_one(void **state)
{
    (void)state;
    const uint64_t number = f->record.attempt.round.number;
    report_attempt(B, ATTEMPT_STALLED, 2);
    build_blocks(8, 1000);
    assert_int_equal(f->record.attempt.round.number, number);
    report_gossip(A, GOSSIP_RECEIVED);
    build_blocks(1, 1000);
    assert_int_equal(f->record.attempt.round.number, number + 1);
}

static void unless_a_slow_clock_keeps_it_from_that(void **state)
{
    (void)state;
    const uint64_t number = f->record.attempt.round.number;
    report_attempt(C, ATTEMPT_STALLED, 2);
    report_of(C)->attempt.eligibility = ELIGIBILITY_NONE;
    report_of(B)->attempt.misses = 1;
    build_with_clocks(8, 20000);
    assert_true(f->record.attempt.round.number > number);
}

static void later_attempts_have_6_s_to_publish(void **state)
{
    (void)state;
    follow_b();
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    lead_again();
    report_gossip(B, GOSSIP_UNKNOWN);
    report_of(B)->attempt.misses = 2;
    assert_in_range(ms_until_transfer(1000), 6000, 7000);
    assert_int_equal(f->record.attempt.result, ATTEMPT_UNPUBLISHED);
    expect_target("c");
}

static void a_follower_with_a_slow_clock_can_clear_the_leader_but_not_accuse_it(void **state)
{
    (void)state;
    report_gossip(B, GOSSIP_MISSING);
    build_with_clocks(8, 20000);
    assert_int_equal(f->record.failover.gossip, GOSSIP_UNKNOWN);
    report_gossip(B, GOSSIP_RECEIVED);
    report_of(B)->unsafe_head = f->consensus.head;
    report_gossip(C, GOSSIP_MISSING);
    build_with_clocks(8, 20000);
    fake_expect_none(f, MSG_NODE_CMD);
    assert_int_equal(f->record.failover.gossip, GOSSIP_RECEIVED);
}

static void the_l1_of_another_chain_does_not_make_a_clock_look_slow(void **state)
{
    (void)state;
    follow_b();
    f->more.l1_timestamp = FAKE_WALL_MS / 1000 + 9000;
    f->more.is_identified = 1;
    f->consensus.chain.l2_id = f->more.facts.chain.l2_id = 901;
    stay(1000, 16, NODE_NO);
    assert_true(status_report_has_slow_clock(&f->record));
    f->more.facts.chain.l2_id = 902;
    stay(1000, 16, NODE_NO);
    assert_false(status_report_has_slow_clock(&f->record));
}

static void the_alert_lasts_through_the_attempts_of_later_rounds(void **state)
{
    (void)state;
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    build_blocks(1, 1000);
    assert_int_equal(f->record.failover.gossip, GOSSIP_UNKNOWN);
    report_of(B)->attempt.round.number++;
    report_of(B)->attempt.round.last_backoff_ms = 30000;
    build_blocks(1, 1000);
    assert_int_equal(f->record.failover.gossip, GOSSIP_MISSING);
}

static void one_follower_gets_one_trial_until_it_is_repaired(void **state)
{
    (void)state;
    f->consensus.servers[C].report_age_ms = UINT64_MAX;
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    report_gossip(B, GOSSIP_MISSING);
    assert_int_equal(ms_until_transfer(1000), NEVER_MS);
    report_attempt(B, ATTEMPT_NONE, 2);
    assert_int_equal(ms_until_transfer(1000), 1000);
}

static void a_voter_without_peers_is_never_tried(void **state)
{
    (void)state;
    report_of(B)->attempt.has_no_peers = 1;
    report_of(C)->attempt.eligibility = ELIGIBILITY_NONE;
    miss_gossip();
    assert_int_equal(ms_until_transfer(1000), NEVER_MS);
    assert_int_equal(f->record.failover.gossip, GOSSIP_MISSING);
}

static void a_leader_without_peers_has_failed_unless_all_have_none(void **state)
{
    (void)state;
    f->more.failing = report_of(B)->rank_inputs.failing = report_of(C)->rank_inputs.failing = HEALTH_BIT(HEALTH_PEERS);
    f->more.peer_count = 0;
    report_of(B)->attempt.has_no_peers = report_of(C)->attempt.has_no_peers = 1;
    assert_int_equal(ms_until_transfer(1000), NEVER_MS);
    assert_int_equal(f->record.attempt.result, ATTEMPT_UNPUBLISHED);
    report_of(C)->attempt.has_no_peers = 0;
    assert_in_range(ms_until_transfer(1000), 2000, 3000);
    expect_target("c");
}

static void it_waits_to_see_whether_a_restarted_voter_becomes_its_peer(void **state)
{
    (void)state;
    f->more.failing = HEALTH_BIT(HEALTH_PEERS);
    f->more.peer_count = 0;
    report_of(B)->attempt.eligibility = report_of(C)->attempt.eligibility = ELIGIBILITY_NONE;
    build_blocks(5, 1000);
    report_of(B)->attempt.eligibility = ELIGIBILITY_FULL;
    assert_in_range(ms_until_transfer(1000), 2000, 3000);
    expect_target("b");
}

static void so_has_one_that_keeps_losing_them(void **state)
{
    (void)state;
    f->more.peer_count = 0;
    for (unsigned i = 0; i < 4; i++) {
        assert_false(is_transferring());
        f->more.failing = i % 3 == 0 ? HEALTH_BIT(HEALTH_PEERS) : 0;
        build_blocks(1, 1000);
    }
    assert_int_equal(f->page.wait_reason, WAIT_TRANSFER);
}

static void a_follower_with_an_old_head_clears_the_leader_only_if_it_has_the_log(void **state)
{
    (void)state;
    report_gossip(B, GOSSIP_MISSING);
    report_gossip(C, GOSSIP_RECEIVED);
    report_of(C)->unsafe_head = fake_block(1);
    f->consensus.applied_index = report_of(C)->applied_index = 100;
    build_blocks(10, 1000);
    assert_int_equal(f->record.failover.gossip, GOSSIP_RECEIVED);
    f->consensus.applied_index = 200;
    assert_in_range(ms_until_transfer(1000), 1000, 6000);
}

static void a_member_that_shares_an_op_node_does_not_clear_the_leader(void **state)
{
    (void)state;
    report_gossip(B, GOSSIP_MISSING);
    report_gossip(C, GOSSIP_RECEIVED);
    report_of(C)->unsafe_head.number = UINT32_MAX;
    build_blocks(10, 1000);
    assert_false(is_transferring());
    report_of(C)->reason = READY_SHARED_NODE;
    assert_int_equal(ms_until_transfer(1000), 1000);
}

static void nor_does_one_that_does_not_know_it(void **state)
{
    (void)state;
    miss_gossip();
    report_gossip(C, GOSSIP_RECEIVED);
    report_of(C)->unsafe_head = fake_block(100);
    build_blocks(10, 1000);
    assert_int_equal(f->record.failover.gossip, GOSSIP_RECEIVED);
    report_of(B)->facts.node_id = report_of(C)->facts.node_id = 77;
    build_blocks(2, 1000);
    assert_int_equal(f->record.failover.gossip, GOSSIP_UNKNOWN);
}

static void followers_with_too_few_peers_still_count(void **state)
{
    (void)state;
    report_of(B)->rank_inputs.failing = report_of(C)->rank_inputs.failing = HEALTH_BIT(HEALTH_PEERS);
    miss_gossip();
    assert_int_equal(ms_until_transfer(1000), 1000);
}

/* After a restart, the conductor applies its log only once it has learned who leads. */
static void a_head_that_op_node_had_before_confirms_nothing(void **state)
{
    (void)state;
    follow_b();
    stay(2000, 20, NODE_NO);
    f->consensus.term = 3;
    fake_publish(f);
    fake_leadership(f, 3, false, "c");
    stay(2000, 20, NODE_NO);
    assert_int_equal(f->record.failover.gossip, GOSSIP_UNKNOWN);
    stay(1000, 21, NODE_NO);
    assert_int_equal(f->record.failover.gossip, GOSSIP_RECEIVED);
}

/* The followers may be wrong, and each round then interrupts a leader whose blocks reach the users. */
static void the_backoff_grows_by_10_s_with_each_round(void **state)
{
    (void)state;
    report_of(B)->attempt.eligibility = report_of(C)->attempt.eligibility = ELIGIBILITY_NONE;
    miss_gossip();
    f->consensus.commits_total++;
    report_of(A)->failover.gossip = GOSSIP_MISSING;
    build_blocks(1, 1000);
    for (uint64_t backoff_s = 30; backoff_s <= 60; backoff_s += 10) {
        const uint64_t number = f->record.attempt.round.number;
        uint64_t seconds = 0;
        for (; f->record.attempt.round.number == number; seconds++)
            build_blocks(1, 1000);
        assert_in_range(seconds, backoff_s - 1, backoff_s + 1);
    }
}

static void a_single_replay_proves_nothing_against_a_later_attempt(void **state)
{
    (void)state;
    follow_b();
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    lead_again();
    report_gossip(B, GOSSIP_UNKNOWN);
    report_of(B)->attempt.misses = 1;
    assert_int_equal(ms_until_transfer(1000), NEVER_MS);
}

/* Leadership would otherwise pass between the two as fast as they can be elected. */
static void a_leader_that_returns_does_not_hand_back_to_a_voter_without_peers(void **state)
{
    (void)state;
    f->consensus.commits_total++;
    build_blocks(1, 1000);
    miss_gossip();
    (void)ms_until_transfer(1000);
    fake_transfer_result(f, stop_for_transfer().request_id, 0);
    fake_leadership(f, 2, false, "b");
    report_attempt(B, ATTEMPT_UNPUBLISHED, 0);
    report_attempt(C, ATTEMPT_UNPUBLISHED, 2);
    report_of(B)->attempt.has_no_peers = 1;
    stay(250, f->consensus.head.number, NODE_NO);
    fake_leadership(f, 3, true, "a");
    fake_expect_none(f, MSG_TRANSFER);
    (void)fake_take(f, MSG_EXPORT);
}

static uint64_t ms_for_first_block(uint32_t last_backoff_ms)
{
    follow_b();
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    report_of(B)->attempt.round.number++;
    report_of(B)->attempt.round.last_backoff_ms = last_backoff_ms;
    lead_again();
    return ms_until_transfer(0);
}

static void in_the_first_round_a_first_block_has_the_usual_deadline(void **state)
{
    (void)state;
    assert_in_range(ms_for_first_block(0), LATE_MS, LATE_MS + 250);
}

static void in_later_rounds_it_has_the_longest_one(void **state)
{
    (void)state;
    assert_in_range(ms_for_first_block(30000), 30000, 30250);
}

static void one_follower_does_not_keep_a_voter_that_has_led_twice_waiting(void **state)
{
    (void)state;
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    follow_b();
    fake_leadership(f, 3, false, "c");
    fake_leadership(f, 4, false, "c");
    fake_admin(f, 7, ADMIN_RESUME, ""); /* This erases the result of the turn that "a" has lost. */
    f->consensus.term = 5;
    fake_publish(f);
    f->sent_count = 0;
    fake_leadership(f, 5, true, "a");
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    const struct fake_sent start = expect_command(NODE_CMD_TAKEOVER);
    fake_node_result(f, &start, NODE_OK, NODE_YES);
    report_attempt(B, ATTEMPT_UNPUBLISHED, 6);
    report_gossip(B, GOSSIP_MISSING);
    assert_in_range(ms_until_transfer(1000), 30000, 40000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TR(the_first_leader_returns_if_nobody_publishes),
        TR(a_voter_without_peers_is_not_worth_an_indirect_transfer),
        TR(the_first_leader_stays_for_30_s),
        TR(five_blocks_do_not_help_until_one_is_received),
        TR(unless_no_follower_could_receive_them),
        TR(nor_after_a_stall_until_a_follower_has_one),
        TR(unless_a_slow_clock_keeps_it_from_that),
        TR(later_attempts_have_6_s_to_publish),
        TR(a_follower_with_a_slow_clock_can_clear_the_leader_but_not_accuse_it),
        TR(the_l1_of_another_chain_does_not_make_a_clock_look_slow),
        TR(the_alert_lasts_through_the_attempts_of_later_rounds),
        TR(one_follower_gets_one_trial_until_it_is_repaired),
        TR(a_voter_without_peers_is_never_tried),
        TR(a_leader_without_peers_has_failed_unless_all_have_none),
        TR(it_waits_to_see_whether_a_restarted_voter_becomes_its_peer),
        TR(so_has_one_that_keeps_losing_them),
        TR(a_follower_with_an_old_head_clears_the_leader_only_if_it_has_the_log),
        TR(a_member_that_shares_an_op_node_does_not_clear_the_leader),
        TR(nor_does_one_that_does_not_know_it),
        TR(followers_with_too_few_peers_still_count),
        TR(a_head_that_op_node_had_before_confirms_nothing),
        TR(the_backoff_grows_by_10_s_with_each_round),
        TR(a_single_replay_proves_nothing_against_a_later_attempt),
        TR(a_leader_that_returns_does_not_hand_back_to_a_voter_without_peers),
        TR(in_the_first_round_a_first_block_has_the_usual_deadline),
        TR(in_later_rounds_it_has_the_longest_one),
        TR(one_follower_does_not_keep_a_voter_that_has_led_twice_waiting),
    };
    return cmocka_run_group_tests_name("unpublished", tests, NULL, NULL);
}
