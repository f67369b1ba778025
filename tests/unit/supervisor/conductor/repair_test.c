/* What counts as a visible repair, how long it lasts, and what it earns the voter. */
#include "three_voters.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void follow_and_get_repaired(void)
{
    follow_b();
    fake_admin(f, 7, ADMIN_RESUME, "");
}

/* ---- kinds of repair ---- */

static void expect_repair_at_next_check(void)
{
    fake_run_ms(f, 500);
    assert_int_equal(f->record.attempt.repair, VISIBLE_REPAIR_NONE);
    stay(500, 16, NODE_NO);
    assert_int_not_equal(f->record.attempt.repair, VISIBLE_REPAIR_NONE);
    stay(1250, 16, NODE_NO);
    assert_int_equal(f->record.attempt.repair, VISIBLE_REPAIR_FIRST);
}

static void the_first_peer_is_a_repair_although_the_check_still_fails(void **state)
{
    (void)state;
    follow_b();
    f->more.failing = HEALTH_BIT(HEALTH_PEERS);
    f->more.peer_count = 0;
    stay(500, 16, NODE_NO);
    f->more.peer_count = 1;
    expect_repair_at_next_check();
}

static void a_restart_that_only_a_command_noticed_is_a_repair(void **state)
{
    (void)state;
    follow_b();
    build_blocks(20, 1000);
    fake_deliver(f, MSG_NODE_RESULT, &(struct msg_node_result){.verb = NODE_CMD_FOLLOW, .rc = NODE_UNREACHABLE});
    assert_int_equal(f->record.attempt.repair, VISIBLE_REPAIR_NONE);
    build_blocks(2, 1000);
    assert_int_equal(f->record.attempt.repair, VISIBLE_REPAIR_FIRST);
}

static void the_end_of_a_sync_is_a_repair(void **state)
{
    const struct msg_health syncing = {
        .node_reachable = 1, .sequencer_active = NODE_NO, .el_syncing = NODE_YES, .unsafe_head = fake_block(16)};
    (void)state;
    follow_b();
    fake_deliver(f, MSG_HEALTH, &syncing);
    expect_repair_at_next_check();
}

static void having_a_head_again_is_a_repair(void **state)
{
    const struct msg_health headless = {.node_reachable = 1, .sequencer_active = NODE_NO, .el_syncing = NODE_NO};
    (void)state;
    follow_b();
    fake_deliver(f, MSG_HEALTH, &headless);
    expect_repair_at_next_check();
}

static void the_first_answer_of_the_execution_client_is_a_repair(void **state)
{
    (void)state;
    follow_b();
    fake_heads(f, 16, 0, NODE_NO);
    expect_repair_at_next_check();
}

/* ---- how long a repair lasts ---- */

static void a_repair_lasts_until_a_follower_receives_the_blocks(void **state)
{
    (void)state;
    follow_and_get_repaired();
    build_blocks(8, 1000);
    assert_int_equal(f->record.attempt.repair, VISIBLE_REPAIR_FIRST);
    report_gossip(B, GOSSIP_RECEIVED);
    build_blocks(2, 1000);
    assert_int_equal(f->record.attempt.repair, VISIBLE_REPAIR_NONE);
}

static void and_until_its_own_op_node_does(void **state)
{
    (void)state;
    follow_and_get_repaired();
    report_gossip(B, GOSSIP_RECEIVED);
    for (uint64_t number = 17; number < 25; number++) {
        fake_set_head(f, number);
        stay(1000, 16, NODE_NO);
    }
    assert_int_equal(f->record.attempt.repair, VISIBLE_REPAIR_FIRST);
}

static void a_repair_lasts_while_the_head_is_stale(void **state)
{
    (void)state;
    follow_and_get_repaired();
    report_gossip(B, GOSSIP_RECEIVED);
    report_of(B)->rank_inputs.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    build_blocks(8, 1000);
    assert_int_equal(f->record.attempt.repair, VISIBLE_REPAIR_FIRST);
    build_blocks(20, 1000);
    assert_int_equal(f->record.attempt.repair, VISIBLE_REPAIR_EARLIER);
}

/* ---- what a repair earns ---- */

static void a_repaired_voter_has_3_s_more_for_its_first_block(void **state)
{
    (void)state;
    follow_and_get_repaired();
    report_attempt(B, ATTEMPT_STALLED, 2);
    stay(250, 16, NODE_NO);
    lead_again();
    assert_in_range(ms_until_transfer(0), LATE_MS + 3000, LATE_MS + 3250);
}

static void those_3_s_are_not_added_to_the_wait_for_an_adoption(void **state)
{
    (void)state;
    follow_and_get_repaired();
    report_attempt(B, ATTEMPT_STALLED, 2);
    stay(250, 16, NODE_NO);
    lead_again();
    stay(11000, 17, NODE_YES);
    assert_false(is_transferring());
    stay(2000, 17, NODE_YES);
    assert_true(is_transferring());
}

static void outside_an_outage_it_has_the_usual_deadline(void **state)
{
    (void)state;
    follow_and_get_repaired();
    stay(250, 16, NODE_NO);
    lead_again();
    assert_in_range(ms_until_transfer(0), LATE_MS, LATE_MS + 250);
}

static void fall_behind(void)
{
    f->more.unsafe_timestamp -= 100;
    f->more.failing = report_of(A)->rank_inputs.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
}

static void commit_own_blocks(unsigned count, uint64_t every_ms)
{
    for (unsigned i = 0; i < count; i++) {
        fake_run_ms(f, every_ms);
        f->consensus.commits_total++;
        build_blocks(1, 0);
    }
}

static void a_leader_that_catches_up_slowly_stays_beside_a_repaired_voter(void **state)
{
    (void)state;
    fall_behind();
    report_of(C)->attempt.repair = VISIBLE_REPAIR_FIRST;
    commit_own_blocks(60, 750);
    assert_false(is_transferring());
}

static void an_election_is_no_slow_block_of_the_new_leader(void **state)
{
    (void)state;
    follow_b();
    fall_behind();
    report_of(C)->attempt.repair = VISIBLE_REPAIR_FIRST;
    build_blocks(10, 750);
    stay(1750, f->consensus.head.number, NODE_NO);
    lead_again();
    commit_own_blocks(1, 750);
    assert_int_equal(f->record.attempt.first_sign, ATTEMPT_NONE);
    commit_own_blocks(5, 750);
    assert_false(is_transferring());
}

static void one_that_only_keeps_its_lag_yields(void **state)
{
    (void)state;
    fall_behind();
    report_of(C)->attempt.repair = VISIBLE_REPAIR_FIRST;
    commit_own_blocks(8, 1000);
    assert_true(is_transferring());
}

static void one_block_without_a_gain_does_not_show_that(void **state)
{
    (void)state;
    fall_behind();
    report_of(C)->attempt.repair = VISIBLE_REPAIR_FIRST;
    f->more.unsafe_timestamp += 75;
    for (unsigned fast_blocks = 14; fast_blocks >= 3; fast_blocks /= 2) {
        commit_own_blocks(fast_blocks, 500);
        commit_own_blocks(1, 1000);
        fake_run_ms(f, 250);
        assert_false(is_transferring());
    }
}

static void so_does_one_that_would_need_over_five_minutes(void **state)
{
    (void)state;
    fall_behind();
    report_of(C)->attempt.repair = VISIBLE_REPAIR_FIRST;
    commit_own_blocks(9, 850);
    assert_true(is_transferring());
}

static void one_that_commits_several_blocks_between_two_page_reads_stays(void **state)
{
    (void)state;
    fall_behind();
    report_of(C)->attempt.repair = VISIBLE_REPAIR_FIRST;
    for (unsigned i = 0; i < 15; i++) {
        const uint64_t number = f->consensus.head.number + 6;
        fake_run_ms(f, 1200);
        f->more.unsafe_timestamp += 6;
        f->consensus.commits_total += 6;
        fake_set_head(f, number);
        fake_heads(f, number, number, NODE_YES);
        assert_false(is_transferring());
    }
}

static void a_leader_that_only_passes_leadership_on_was_not_late(void **state)
{
    (void)state;
    (void)ms_until_transfer(0);
    assert_int_equal(f->record.incident.transfer.reason, LEADER_LATE);
    follow_b();
    stay(1500, 16, NODE_NO);
    assert_int_equal(f->record.incident.transfer.reason, LEADER_REASON_NONE);

    report_of(C)->attempt.repair = VISIBLE_REPAIR_FIRST;
    fake_leadership(f, 3, true, "a");
    fake_run_ms(f, 250);
    assert_int_equal(f->record.incident.transfer.reason, LEADER_OUTRANKED);
}

static void a_leader_that_has_published_nothing_before_yields_at_once(void **state)
{
    (void)state;
    commit_own_blocks(6, 1000);
    report_gossip(B, GOSSIP_MISSING);
    report_gossip(C, GOSSIP_MISSING);
    report_attempt(B, ATTEMPT_UNPUBLISHED, 2);
    report_attempt(C, ATTEMPT_STALLED, 2);
    commit_own_blocks(6, 1000);
    follow_b();
    lead_again();
    report_gossip(B, GOSSIP_UNKNOWN);
    report_gossip(C, GOSSIP_UNKNOWN);
    build_blocks(1, 1000);
    assert_int_equal(f->record.attempt.result, ATTEMPT_UNPUBLISHED);
    report_attempt(C, ATTEMPT_NONE, 2);
    report_of(C)->attempt.repair = VISIBLE_REPAIR_FIRST;
    assert_in_range(ms_until_transfer(1000), 0, 2000);
    expect_target("c");
}

static void a_repaired_voter_ends_the_grace_at_the_safe_lag(void **state)
{
    (void)state;
    f->opts.max_safe_lag = 10;
    report_of(B)->safe_head = report_of(C)->safe_head = f->more.safe_head = fake_block(6);
    stay(20000, 16, NODE_YES);
    report_of(C)->safe_head = fake_block(15);
    report_of(C)->attempt.repair = VISIBLE_REPAIR_FIRST;
    assert_in_range(ms_until_transfer(0), 6000, 6500 + LATE_MS);
    expect_target("c");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TR(the_first_peer_is_a_repair_although_the_check_still_fails),
        TR(a_restart_that_only_a_command_noticed_is_a_repair),
        TR(the_end_of_a_sync_is_a_repair),
        TR(having_a_head_again_is_a_repair),
        TR(the_first_answer_of_the_execution_client_is_a_repair),
        TR(a_repair_lasts_until_a_follower_receives_the_blocks),
        TR(and_until_its_own_op_node_does),
        TR(a_repair_lasts_while_the_head_is_stale),
        TR(a_repaired_voter_has_3_s_more_for_its_first_block),
        TR(those_3_s_are_not_added_to_the_wait_for_an_adoption),
        TR(outside_an_outage_it_has_the_usual_deadline),
        TR(a_leader_that_catches_up_slowly_stays_beside_a_repaired_voter),
        TR(an_election_is_no_slow_block_of_the_new_leader),
        TR(one_that_only_keeps_its_lag_yields),
        TR(one_block_without_a_gain_does_not_show_that),
        TR(so_does_one_that_would_need_over_five_minutes),
        TR(one_that_commits_several_blocks_between_two_page_reads_stays),
        TR(a_leader_that_only_passes_leadership_on_was_not_late),
        TR(a_leader_that_has_published_nothing_before_yields_at_once),
        TR(a_repaired_voter_ends_the_grace_at_the_safe_lag),
    };
    return cmocka_run_group_tests_name("repair", tests, NULL, NULL);
}
