/* What counts as a visible repair, and what it earns the voter. */
#include "supervisor/conductor/decide/rank_candidates.h"
#include "three_voters.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* ---- kinds of repair ---- */

static void fail_and_follow(void)
{
    (void)ms_until_transfer(0);
    fake_transfer_result(f, stop_for_transfer().request_id, 0);
    fake_leadership(f, 2, false, "b");
    stay(250, 16, NODE_NO);
}

static void expect_repair_at_next_check(void)
{
    fake_run_ms(f, 500);
    assert_int_equal(f->record.attempt.result, ATTEMPT_STALLED);
    stay(500, 16, NODE_NO);
    assert_int_equal(f->record.attempt.result, ATTEMPT_NONE);
}

static void the_first_peer_is_a_repair_although_the_check_still_fails(void **state)
{
    (void)state;
    fail_and_follow();
    f->more.failing = HEALTH_BIT(HEALTH_PEERS);
    f->more.peer_count = 0;
    stay(500, 16, NODE_NO);
    f->more.peer_count = 1;
    expect_repair_at_next_check();
}

static void a_restart_that_only_a_command_noticed_is_a_repair(void **state)
{
    (void)state;
    fail_and_follow();
    fake_deliver(f, MSG_NODE_RESULT, &(struct msg_node_result){.verb = NODE_CMD_FOLLOW, .rc = NODE_UNREACHABLE});
    expect_repair_at_next_check();
}

static void the_end_of_a_sync_is_a_repair(void **state)
{
    const struct msg_health syncing = {.node_reachable = 1,
                                       .sequencer_active = NODE_NO,
                                       .el_syncing = NODE_YES,
                                       .unsafe_head = fake_block(16),
                                       .el_head = fake_block(16)};
    (void)state;
    fail_and_follow();
    fake_deliver(f, MSG_HEALTH, &syncing);
    expect_repair_at_next_check();
}

static void having_a_head_again_is_a_repair(void **state)
{
    const struct msg_health headless = {
        .node_reachable = 1, .sequencer_active = NODE_NO, .el_syncing = NODE_NO, .el_head = fake_block(16)};
    (void)state;
    fail_and_follow();
    fake_deliver(f, MSG_HEALTH, &headless);
    expect_repair_at_next_check();
}

static void the_first_answer_of_the_execution_client_is_a_repair(void **state)
{
    (void)state;
    fail_and_follow();
    fake_heads(f, 16, 0, NODE_NO);
    expect_repair_at_next_check();
}

/* ---- what a repair earns ---- */

static void a_leader_that_only_passes_leadership_on_was_not_late(void **state)
{
    (void)state;
    (void)ms_until_transfer(0);
    assert_int_equal(f->record.incident.transfer.reason, LEADER_LATE);
    follow_b();
    stay(1500, 16, NODE_NO);
    assert_int_equal(f->record.incident.transfer.reason, LEADER_REASON_NONE);

    f->more.failing = HEALTH_BIT(HEALTH_PEERS);
    stay(250, 16, NODE_NO);
    fake_leadership(f, 3, true, "a");
    fake_run_ms(f, 250);
    assert_int_equal(f->record.incident.transfer.reason, LEADER_OUTRANKED);
}

static void a_repair_gives_no_precedence(void **state)
{
    (void)state;
    report_attempt(B, ATTEMPT_NONE, 2);
    report_attempt(C, ATTEMPT_NONE, 1);
    (void)ms_until_transfer(0);
    expect_target("c");
}

/* "b" is elected `turns` times in one round, and looks repaired afterwards. Returns how long "a" then leads. */
static uint64_t ms_until_next_turn_of_b(unsigned turns)
{
    uint64_t term = 3;
    report_attempt(C, ATTEMPT_STALLED, 1);
    fail_and_follow();
    for (; turns > 1; turns--)
        fake_leadership(f, term++, false, "b");
    fake_admin(f, 7, ADMIN_RESUME, "");
    f->consensus.term = term;
    fake_publish(f);
    f->sent_count = 0;
    fake_leadership(f, term, true, "a");
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    const struct fake_sent start = expect_command(NODE_CMD_TAKEOVER);
    fake_node_result(f, &start, NODE_OK, NODE_YES);
    return ms_until_transfer(0);
}

static void a_repair_earns_a_second_turn_in_a_round(void **state)
{
    (void)state;
    assert_in_range(ms_until_next_turn_of_b(1), 2 * LATE_MS, 2 * LATE_MS + 250);
    expect_target("b");
}

static void a_third_turn_waits_for_the_next_round(void **state)
{
    (void)state;
    assert_in_range(ms_until_next_turn_of_b(2), 2 * LATE_MS + 9750, 2 * LATE_MS + 10500);
}

static void nobody_campaigns_late_for_a_voter_that_has_led_twice(void **state)
{
    (void)state;
    fail_and_follow();
    fake_leadership(f, 3, false, "c");
    stay(500, 16, NODE_NO);
    assert_true(f->record.attempt.untried_voters & (1U << C));
    fake_leadership(f, 4, false, "c");
    stay(500, 16, NODE_NO);
    assert_false(f->record.attempt.untried_voters & (1U << C));
}

static void a_voter_that_has_led_twice_is_no_better_than_a_rejected_one(void **state)
{
    const struct rank_filter filter = {.self_id = "a", .other_id = ""};
    struct rank best;
    (void)state;
    report_attempt(C, ATTEMPT_REJECTED, 1);
    struct rank_baseline baseline = {.page = &f->consensus, .ahead_of = UINT64_MAX, .spent_voters = 1U << B};
    assert_string_equal(rank_find_best(&baseline, &filter, &best)->id, "c");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TR(the_first_peer_is_a_repair_although_the_check_still_fails),
        TR(a_restart_that_only_a_command_noticed_is_a_repair),
        TR(the_end_of_a_sync_is_a_repair),
        TR(having_a_head_again_is_a_repair),
        TR(the_first_answer_of_the_execution_client_is_a_repair),
        TR(a_leader_that_only_passes_leadership_on_was_not_late),
        TR(a_repair_gives_no_precedence),
        TR(a_repair_earns_a_second_turn_in_a_round),
        TR(a_third_turn_waits_for_the_next_round),
        TR(nobody_campaigns_late_for_a_voter_that_has_led_twice),
        TR(a_voter_that_has_led_twice_is_no_better_than_a_rejected_one),
    };
    return cmocka_run_group_tests_name("repair", tests, NULL, NULL);
}
