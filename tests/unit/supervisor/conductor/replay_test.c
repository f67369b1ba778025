/* The follower "a" lacks blocks. "b" leads: it has committed block 11, and acknowledged block 10. */
#include "fixture.h"

#include "supervisor/conductor/observe/gossip.h"

#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

static struct page_server *leader;
static uint64_t blocks_per_export;

static void acknowledge(uint64_t number)
{
    fake_set_head(f, number);
    leader->report.unsafe_head = leader->report.acknowledged = f->consensus.head;
    fake_set_head(f, number + 1);
    fake_run_ms(f, 200);
}

static int setup_follower(void **state)
{
    (void)setup(state);
    blocks_per_export = EXPORT_BLOCKS_MAX;
    fake_workers_up(f);
    leader = fake_add_server(f, "b", READY_OK);
    fake_set_head(f, 6);
    fake_leadership(f, 1, false, "b");
    fake_heads(f, 7, 7, NODE_NO);
    acknowledge(10);
    f->sent_count = 0;
    return 0;
}

static void check_after(uint64_t ms, uint64_t head)
{
    fake_publish(f);
    fake_run_ms(f, ms);
    fake_heads(f, head, head, NODE_NO);
}

static void answer_export(uint64_t above, uint64_t up_to)
{
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    const struct msg_export_result found = {.head_valid = 1,
                                            .head = s.body.export.up_to,
                                            .record_count = up_to - above,
                                            .is_partial = up_to - above >= blocks_per_export};
    struct chan_msg msg = {.type = MSG_EXPORT_RESULT,
                           .request_id = s.request_id,
                           .body = &found,
                           .body_len = sizeof found,
                           .fd = STDIN_FILENO};
    assert_int_equal(s.body.export.above_number, above);
    assert_int_equal(s.body.export.up_to.number, up_to);
    assert_int_equal(conductor_on_message(f->c, f->now_ns, &msg), 0);
}

static void expect_replay(uint64_t above, uint64_t up_to, uint32_t posted_count)
{
    answer_export(above, up_to);
    const struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    const struct msg_node_result done = {.verb = NODE_CMD_FOLLOW, .posted_count = posted_count, .head.number = up_to};
    struct chan_msg msg = {
        .type = MSG_NODE_RESULT, .request_id = s.request_id, .body = &done, .body_len = sizeof done, .fd = -1};
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_FOLLOW);
    check_after(10, up_to);
    assert_int_equal(conductor_on_message(f->c, f->now_ns, &msg), 0);
    fake_expect_none(f, MSG_EXPORT);
}

static void lost_blocks_are_replayed_up_to_the_own_head(void **state)
{
    (void)state;
    f->more.client.needs_from = 4;
    fake_heads(f, 11, 3, NODE_NO);
    answer_export(3, 11);
}

static void gossip_goes_first_while_it_works(void **state)
{
    (void)state;
    f->more.unsafe_timestamp = FAKE_WALL_MS / 1000;
    check_after(300, 7);
    fake_run_ms(f, 1000);
    fake_expect_none(f, MSG_EXPORT);
    check_after(0, 7);
    expect_replay(7, 10, 3);
    assert_int_not_equal(f->record.failover.gossip, GOSSIP_MISSING);
    acknowledge(11); /* now gossip gets one block interval more */
    check_after(800, 10);
    acknowledge(14);
    fake_expect_none(f, MSG_EXPORT);
    check_after(800, 10);
    expect_replay(10, 14, 4);
    assert_int_equal(f->record.failover.gossip, GOSSIP_MISSING);
    acknowledge(15);
    expect_replay(14, 15, 1);
    assert_int_equal(f->page.replayed_blocks_total, 8);
    check_after(30000, 15);
    acknowledge(16);
    check_after(500, 16);
    fake_expect_none(f, MSG_EXPORT);
    assert_int_equal(f->record.failover.gossip, GOSSIP_RECEIVED);
}

static void the_first_block_after_a_hang_tests_gossip(void **state)
{
    (void)state;
    f->more.unsafe_timestamp = FAKE_WALL_MS / 1000;
    fake_deliver(f, MSG_HEALTH,
                 &(struct msg_health){.is_full_check = 1, .reason = HEALTH_NODE_HANGS, .checked_mono_ns = f->now_ns});
    check_after(200, 11);
    acknowledge(12);
    check_after(1100, 11);
    expect_replay(11, 12, 1);
    assert_int_equal(f->record.attempt.misses, 1);
}

static void the_head_after_a_restart_did_not_come_by_gossip(void **state)
{
    (void)state;
    fake_deliver(f, MSG_HEALTH,
                 &(struct msg_health){.is_full_check = 1, .reason = HEALTH_NODE_HANGS, .checked_mono_ns = f->now_ns});
    check_after(200, 15);
    check_after(200, 15);
    assert_int_equal(f->record.failover.gossip, GOSSIP_UNKNOWN);
    check_after(200, 16);
    check_after(200, 16);
    assert_int_equal(f->record.failover.gossip, GOSSIP_RECEIVED);
}

static void large_blocks_do_not_hide_missing_gossip(void **state)
{
    blocks_per_export = 3;
    gossip_goes_first_while_it_works(state);
}

static void every_miss_waits_for_a_slow_import(void **state)
{
    (void)state;
    f->more.unsafe_timestamp = FAKE_WALL_MS / 1000;
    check_after(1000, 9);
    expect_replay(9, 10, 1);
    acknowledge(11);
    check_after(1600, 10);
    expect_replay(10, 11, 1);
    acknowledge(12);
    check_after(1600, 11);
    fake_expect_none(f, MSG_EXPORT);
    check_after(0, 12);
    assert_int_equal(f->record.failover.gossip, GOSSIP_RECEIVED);
}

static void blocks_from_l1_end_the_evidence_for_gossip(void **state)
{
    every_miss_waits_for_a_slow_import(state);
    f->more.safe_head = fake_block(15); /* No log entry after block 12 reaches this node. */
    check_after(0, 15);
    fake_run_ms(f, 500);
    assert_int_equal(f->record.failover.gossip, GOSSIP_UNKNOWN);
}

static void a_replay_that_finds_derived_blocks_is_no_evidence_for_gossip(void **state)
{
    (void)state;
    f->more.unsafe_timestamp = FAKE_WALL_MS / 1000;
    check_after(1000, 7);
    f->more.safe_head = fake_block(10);
    expect_replay(7, 10, 0);
    fake_run_ms(f, 500);
    assert_int_equal(f->record.failover.gossip, GOSSIP_UNKNOWN);
}

/* Each replay tells on which head it has begun, which for the first one can be below the derived block. */
static void nor_are_two_replays_in_a_row(void **state)
{
    (void)state;
    struct gossip g = {.accounted_number = 5};
    gossip_on_derived_head(&g, 10);
    gossip_on_head(&g, 7, 1);
    gossip_on_head(&g, 10, 2);
    assert_int_equal(gossip_of_follower(&g, 2), GOSSIP_UNKNOWN);
}

static void gossip_is_tested_again_as_soon_as_the_chain_has_caught_up(void **state)
{
    (void)state;
    f->more.unsafe_timestamp = FAKE_WALL_MS / 1000 - 100;
    check_after(1000, 7);
    expect_replay(7, 10, 3);
    f->more.unsafe_timestamp = FAKE_WALL_MS / 1000;
    acknowledge(11);
    expect_replay(10, 11, 1);
    acknowledge(12);
    fake_expect_none(f, MSG_EXPORT);
    check_after(300, 12);
    assert_int_equal(f->record.failover.gossip, GOSSIP_RECEIVED);
}

static void a_backlog_is_no_evidence_against_gossip(void **state)
{
    (void)state;
    f->more.unsafe_timestamp = FAKE_WALL_MS / 1000;
    f->consensus.replay_depth = 1000;
    acknowledge(200);
    check_after(1000, 7);
    expect_replay(7, 200, 193);
    acknowledge(210);
    expect_replay(200, 210, 10);
    assert_int_not_equal(f->record.failover.gossip, GOSSIP_MISSING);
}

static void a_burst_does_not_confirm_a_miss(void **state)
{
    (void)state;
    f->more.unsafe_timestamp = FAKE_WALL_MS / 1000;
    check_after(1000, 7);
    expect_replay(7, 10, 3);
    acknowledge(30);
    check_after(1800, 10);
    expect_replay(10, 30, 20);
    assert_int_not_equal(f->record.failover.gossip, GOSSIP_MISSING);
    acknowledge(31);
    check_after(3000, 30);
    expect_replay(30, 31, 1);
    assert_int_equal(f->record.failover.gossip, GOSSIP_MISSING);
}

static void the_report_overtakes_the_commit_index(void **state)
{
    (void)state;
    acknowledge(14);
    leader->report.acknowledged = fake_block(16);
    check_after(1000, 7);
    expect_replay(7, 14, 7);
}

static void old_blocks_are_no_evidence_against_gossip(void **state)
{
    (void)state;
    f->more.unsafe_timestamp = FAKE_WALL_MS / 1000 - 100;
    check_after(1000, 7);
    expect_replay(7, 10, 3);
    for (uint64_t head = 10; head < 20; head++) {
        acknowledge(head + 1);
        expect_replay(head, head + 1, 1);
    }
    assert_int_not_equal(f->record.failover.gossip, GOSSIP_MISSING);
}

static void from_the_genesis_block_on(void **state)
{
    struct msg_health m = {.node_reachable = 1, .sequencer_active = NODE_NO, .unsafe_head.hash = {1}};
    (void)state;
    fake_run_ms(f, 1000);
    m.checked_mono_ns = f->now_ns;
    fake_deliver(f, MSG_HEALTH, &m);
    expect_replay(0, 10, 10);
}

static void not_after_a_pause(void **state)
{
    (void)state;
    check_after(1000, 7);
    fake_admin(f, 1, ADMIN_PAUSE, "");
    answer_export(7, 10);
    check_after(2000, 7);
    fake_expect_none(f, MSG_NODE_CMD);
    fake_expect_none(f, MSG_EXPORT);
}

static void an_election_does_not_restart_the_wait(void **state)
{
    (void)state;
    check_after(0, 7);
    fake_leadership(f, 2, false, "");
    check_after(1000, 7);
    fake_expect_none(f, MSG_EXPORT);
    fake_leadership(f, 2, false, "b");
    check_after(200, 7);
    expect_replay(7, 10, 3);
}

static void an_election_during_the_export_does_not_restart_the_wait(void **state)
{
    (void)state;
    check_after(0, 7);
    check_after(1000, 7);
    fake_leadership(f, 2, false, "");
    answer_export(7, 10);
    fake_expect_none(f, MSG_NODE_CMD);
    fake_leadership(f, 2, false, "b");
    check_after(200, 7);
    expect_replay(7, 10, 3);
}

static void not_while_the_leader_waits_for_evidence(void **state)
{
    (void)state;
    leader->report.reason = READY_AWAITS_EVIDENCE;
    check_after(1000, 7);
    check_after(1000, 7);
    fake_expect_none(f, MSG_EXPORT);
    leader->report.reason = READY_OK;
    check_after(0, 7);
    check_after(1000, 7);
    expect_replay(7, 10, 3);
}

static void rewind_op_node_from_10(void)
{
    f->more = (struct msg_health){.rewind_count = 1, .rewound_from = fake_block(10), .rewound_to = fake_block(7)};
    check_after(0, 7);
}

static void abandoned_blocks_are_not_replayed_for_a_while(void **state)
{
    (void)state;
    rewind_op_node_from_10();
    check_after(1000, 7); /* also before consensus has heard of it */
    fake_set_position(f, POSITION_REWOUND, 7);
    for (unsigned i = 0; i < 28; i++)
        check_after(1000, 7);
    assert_int_equal(f->sent_count, 0);
    check_after(1000, 7);
    check_after(1000, 7);
    expect_replay(7, 10, 3);
}

static void abandoned_blocks_are_replayed_at_once_if_l1_confirms_them(void **state)
{
    (void)state;
    rewind_op_node_from_10();
    fake_set_position(f, POSITION_ON_CHAIN, 7);
    check_after(0, 7);
    check_after(1000, 7);
    expect_replay(7, 10, 3);
}

static void orphaned_blocks_are_never_replayed(void **state)
{
    (void)state;
    fake_set_position(f, POSITION_BELOW_ORPHANED, 7);
    for (unsigned i = 0; i < 40; i++)
        check_after(1000, 7);
    assert_int_equal(f->sent_count, 0);
}

static void not_from_an_export_that_a_rewind_has_overtaken(void **state)
{
    (void)state;
    check_after(1000, 7);
    fake_deliver(f, MSG_HEAD_EVENT, &(struct msg_head_event){.kind = HEAD_REWOUND, .block = fake_block(7)});
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_CANCEL);
    answer_export(7, 10);
    fake_expect_none(f, MSG_NODE_CMD);
}

static void as_far_back_as_blocks_are_retained(void **state)
{
    (void)state;
    f->consensus.replay_depth = 993;
    acknowledge(1000);
    check_after(1000, 7);
    check_after(1000, 7);
    fake_expect_none(f, MSG_EXPORT);
    f->consensus.replay_depth++;
    check_after(0, 7);
    check_after(1000, 7);
    assert_int_equal(f->record.reason, READY_LAGGING);
    expect_replay(7, 1000, 993);
}

static void not_an_op_node_of_another_chain(void **state)
{
    (void)state;
    f->consensus.chain.l2_id = 10;
    f->more.facts.chain.l2_id = 11;
    for (unsigned i = 0; i < 3; i++)
        check_after(1000, 7);
    assert_int_equal(f->record.reason, READY_OTHER_CHAIN);
    assert_int_equal(f->sent_count, 0);
}

static void op_node_rejects_replayed_blocks(void **state)
{
    (void)state;
    check_after(1000, 7);
    answer_export(7, 10);
    f->derived_l1++;
    check_after(3000, 7);
    assert_int_equal(f->record.reason, READY_OK); /* it may need a moment */
    f->derived_l1--;
    check_after(3000, 7);
    assert_int_equal(f->record.reason, READY_OK); /* or the chain has stalled */
    f->derived_l1++;
    check_after(0, 7);
    assert_int_equal(f->record.reason, READY_REJECTS_BLOCK);
    check_after(0, 8);
    assert_int_equal(f->record.reason, READY_OK);
}

/* It gets the blocks that it lacks when it takes over. Only a voter that has them goes first. */
static void too_old_but_as_good_as_any(void **state)
{
    (void)state;
    f->more.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    struct page_server *c = fake_add_server(f, "c", READY_UNHEALTHY);
    c->report.rank_inputs = (struct rank_inputs){.eligibility = ELIGIBILITY_FULL, .is_behind = 1};
    c->report.attempt = (struct attempt_report){.eligibility = ELIGIBILITY_FULL, .term = f->record.attempt.term};
    check_after(0, 7);
    assert_int_equal(f->record.reason, READY_UNHEALTHY);
    assert_int_equal(f->record.rank_inputs.eligibility, ELIGIBILITY_FULL);
    assert_false(f->record.campaigns_later);
    c->report.rank_inputs.is_behind = 0;
    check_after(0, 7);
    assert_true(f->record.campaigns_later);
}

#define TF(name) cmocka_unit_test_setup_teardown(name, setup_follower, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TF(lost_blocks_are_replayed_up_to_the_own_head),
        TF(gossip_goes_first_while_it_works),
        TF(old_blocks_are_no_evidence_against_gossip),
        TF(every_miss_waits_for_a_slow_import),
        TF(a_burst_does_not_confirm_a_miss),
        TF(the_report_overtakes_the_commit_index),
        TF(blocks_from_l1_end_the_evidence_for_gossip),
        TF(a_replay_that_finds_derived_blocks_is_no_evidence_for_gossip),
        TF(nor_are_two_replays_in_a_row),
        TF(gossip_is_tested_again_as_soon_as_the_chain_has_caught_up),
        TF(a_backlog_is_no_evidence_against_gossip),
        TF(the_first_block_after_a_hang_tests_gossip),
        TF(the_head_after_a_restart_did_not_come_by_gossip),
        TF(large_blocks_do_not_hide_missing_gossip),
        TF(from_the_genesis_block_on),
        TF(not_after_a_pause),
        TF(an_election_does_not_restart_the_wait),
        TF(an_election_during_the_export_does_not_restart_the_wait),
        TF(not_while_the_leader_waits_for_evidence),
        TF(abandoned_blocks_are_not_replayed_for_a_while),
        TF(abandoned_blocks_are_replayed_at_once_if_l1_confirms_them),
        TF(orphaned_blocks_are_never_replayed),
        TF(not_from_an_export_that_a_rewind_has_overtaken),
        TF(as_far_back_as_blocks_are_retained),
        TF(not_an_op_node_of_another_chain),
        TF(op_node_rejects_replayed_blocks),
        TF(too_old_but_as_good_as_any),
    };
    return cmocka_run_group_tests_name("replay", tests, NULL, NULL);
}
