/* Clients that say less than the commits prove, or that say nothing. three_voters.h describes the cluster. */
#include "three_voters.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* ---- a sync status that stands still ---- */

/* op-node commits blocks of 1 s at this pace, while its status stays at block 16. */
static void commit_unseen(unsigned count, uint64_t every_ms)
{
    f->more.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    for (unsigned i = 0; i < count; i++) {
        const uint64_t number = f->consensus.head.number + 1;
        fake_run_ms(f, every_ms);
        f->consensus.commits_total++;
        f->consensus.last_commit_number = number;
        f->consensus.last_commit_timestamp = f->more.unsafe_timestamp + number - 16;
        fake_set_head(f, number);
        fake_heads(f, 16, number, NODE_YES);
    }
}

static void a_leader_with_timely_commits_stays_and_is_healthy(void **state)
{
    (void)state;
    f->more.client.kind = CLIENT_OP_NODE;
    commit_unseen(200, 1000);
    assert_false(is_transferring());
    assert_int_equal(f->record.reason, READY_OK);
    assert_true(f->page.healthy);
}

static void a_leader_whose_commits_fall_behind_is_still_slow(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 40 && !is_transferring(); i++)
        commit_unseen(1, 1500);
    assert_int_equal(f->record.incident.transfer.reason, LEADER_SLOW);
}

/* Returns the block above which the start in the next term of "a" exports payloads. */
static uint64_t find_export_after_100_blocks(enum client_kind kind)
{
    f->more.client.kind = kind;
    report_of(B)->paused = report_of(C)->paused = 1;
    commit_unseen(100, 1000);
    fake_heads(f, 16, 116, NODE_NO);
    const struct fake_sent export = fake_take(f, MSG_EXPORT);
    fake_export_result(f, export.request_id, 0);
    return export.body.export.above_number;
}

static void a_start_exports_only_the_blocks_that_no_commit_proves(void **state)
{
    (void)state;
    assert_int_equal(find_export_after_100_blocks(CLIENT_OP_NODE), 115);

    const struct fake_sent start = expect_command(NODE_CMD_TAKEOVER);
    fake_deliver(f, MSG_NODE_RESULT, &(struct msg_node_result){.verb = NODE_CMD_TAKEOVER, .rc = NODE_GAP});
    fake_node_result(f, &start, NODE_REFUSED, NODE_NO);
    fake_heads(f, 16, 116, NODE_NO);
    fake_run_ms(f, 250);
    assert_int_equal(fake_take(f, MSG_EXPORT).body.export.above_number, 16);
}

static void a_client_that_starts_on_any_head_is_judged_by_its_status(void **state)
{
    (void)state;
    assert_int_equal(find_export_after_100_blocks(CLIENT_UNKNOWN), 16);
}

/* ---- an execution client that is silent ---- */

static void allow_for_a_slow_block(void)
{
    report_of(B)->failover.deadline = (struct deadline_state){.slow_ms = 9000, .slow_number = 16};
}

static void a_silent_client_loses_the_allowance_for_slow_blocks(void **state)
{
    (void)state;
    allow_for_a_slow_block();
    stay(1000, 16, NODE_YES);
    f->more.el_silent_since_ns = f->now_ns;
    assert_in_range(ms_until_transfer(0), LATE_MS, LATE_MS + 250);
}

static void a_client_that_answers_slowly_keeps_it(void **state)
{
    (void)state;
    allow_for_a_slow_block();
    for (unsigned i = 0; i < 6; i++) {
        f->more.el_silent_since_ns = f->now_ns;
        stay(2000, 16, NODE_YES);
    }
    assert_false(is_transferring());
}

/* ---- an execution client that syncs ---- */

/* The chain stands at block 16 for this long, while the execution client syncs from block 12. */
static void follow_and_sync(uint64_t retained_blocks, uint64_t for_ms)
{
    const struct msg_health syncing = {.healthy = 1,
                                       .is_full_check = 1,
                                       .node_reachable = 1,
                                       .conductor_enabled = NODE_YES,
                                       .sequencer_active = NODE_NO,
                                       .el_syncing = NODE_YES,
                                       .unsafe_head = fake_block(12),
                                       .el_head = fake_block(12)};
    follow_b();
    f->consensus.replay_depth = retained_blocks;
    report_of(B)->acknowledged = fake_block(16);
    fake_publish(f);
    f->sent_count = 0;
    for (uint64_t passed_ms = 0; passed_ms < for_ms; passed_ms += 500) {
        fake_deliver(f, MSG_HEALTH, &syncing);
        fake_run_ms(f, 500);
    }
}

static void a_syncing_client_is_left_alone_at_first(void **state)
{
    (void)state;
    follow_and_sync(10, 9000);
    fake_expect_none(f, MSG_EXPORT);
    assert_int_equal(f->record.attempt.eligibility, ELIGIBILITY_NONE);
}

static void in_a_stall_it_gets_a_replay_and_a_turn(void **state)
{
    (void)state;
    follow_and_sync(10, 12000);
    assert_int_equal(fake_take(f, MSG_EXPORT).body.export.above_number, 12);
    assert_int_equal(f->record.attempt.eligibility, ELIGIBILITY_MAYBE);
}

static void a_sync_from_below_the_retained_blocks_is_not_disturbed(void **state)
{
    (void)state;
    follow_and_sync(3, 60000);
    fake_expect_none(f, MSG_EXPORT);
    assert_int_equal(f->record.attempt.eligibility, ELIGIBILITY_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TR(a_leader_with_timely_commits_stays_and_is_healthy),
        TR(a_leader_whose_commits_fall_behind_is_still_slow),
        TR(a_start_exports_only_the_blocks_that_no_commit_proves),
        TR(a_client_that_starts_on_any_head_is_judged_by_its_status),
        TR(a_silent_client_loses_the_allowance_for_slow_blocks),
        TR(a_client_that_answers_slowly_keeps_it),
        TR(a_syncing_client_is_left_alone_at_first),
        TR(in_a_stall_it_gets_a_replay_and_a_turn),
        TR(a_sync_from_below_the_retained_blocks_is_not_disturbed),
    };
    return cmocka_run_group_tests_name("client_claims", tests, NULL, NULL);
}
