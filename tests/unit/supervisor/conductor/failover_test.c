/* When and to whom a leader transfers. "a" has committed blocks 11 to 13 at 1 s, and "b" is a healthy voter. */
#include "fixture.h"

#include "shared/base/err.h"
#include "shared/proto/wait_reason.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define TB(name) cmocka_unit_test_setup_teardown(name, setup_building, teardown)

static struct msg_status_report *report_of(unsigned position)
{
    return &f->consensus.servers[position].report;
}

static void add_voter(enum ready_reason reason, enum eligibility eligibility)
{
    fake_add_server(f, "c", reason)->report.rank_inputs.eligibility = eligibility;
}

static void report_gossip(unsigned position, enum gossip_state gossip)
{
    report_of(position)->failover.gossip = gossip;
    report_of(position)->failover.gossip_term = 1;
    report_of(position)->unsafe_head = f->consensus.head;
}

/* Builds blocks until a planned transfer begins, and returns how many; 100: none begins. */
static unsigned blocks_until_transfer(void)
{
    unsigned blocks = 0;
    for (; blocks < 100 && f->page.wait_reason != WAIT_BLOCK_END && f->page.wait_reason != WAIT_TRANSFER; blocks++)
        build_blocks(1, 1000);
    return blocks;
}

static void a_transfer_for_lateness_doubles_the_deadline_until_the_next_commit(void **state)
{
    (void)state;
    stay(2500, 13, NODE_YES);
    fake_transfer_result(f, stop_for_transfer().request_id, 0);
    assert_int_equal(f->record.failover.deadline.timeouts, 1);
    assert_int_equal(f->page.progress_deadline_ms, 4600);
    build_blocks(1, 100);
    assert_int_equal(f->page.progress_deadline_ms, 2300);
}

static void a_successor_has_the_doubled_deadline_and_remembers_its_build(void **state)
{
    (void)state;
    report_of(1)->failover.deadline = (struct deadline_state){.head = fake_block(13), .timeouts = 1};
    stay(3000, 13, NODE_YES);
    build_blocks(1, 0);
    stay(6750, 14, NODE_YES);
    assert_int_equal(f->sent_count, 0);
    stay(250, 14, NODE_YES);
    (void)stop_for_transfer();
}

/* Consensus wakes from a hang. Its page shows the successor's blocks before its message ends this node's leadership. */
static void blocks_of_a_later_term_are_not_remembered_as_slow(void **state)
{
    (void)state;
    stay(2250, 13, NODE_YES);
    f->consensus.term = 2;
    fake_set_head(f, 15);
    fake_run_ms(f, 250);
    assert_int_equal(f->record.failover.deadline.head.number, 15);
    assert_int_equal(f->record.failover.deadline.slow_ms, 0);
}

/* The conductor has just started, and the rollup configuration has only whole seconds. Members that have measured less
 * would read the difference as slowness. */
static void a_leader_that_does_not_know_the_block_time_reports_no_slow_block(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    f->more.block_time_ms = 1000;
    report_of(1)->failover.deadline = (struct deadline_state){.head = fake_block(10), .timeouts = 1};
    stay(250, 10, NODE_YES);
    fake_set_head(f, 11);
    fake_run_ms(f, 250);
    assert_int_equal(f->record.failover.deadline.head.number, 11);
    assert_int_equal(f->record.failover.deadline.slow_ms, 0);
}

static void slow_blocks_do_not_excuse_an_unresponsive_client(void **state)
{
    (void)state;
    report_of(1)->failover.deadline = (struct deadline_state){.slow_ms = 9000, .slow_number = 13};
    stay(3000, 13, NODE_YES);
    assert_int_equal(f->sent_count, 0);
    f->more.failing = HEALTH_BIT(HEALTH_EL_GONE);
    f->more.el_times_out = 1;
    stay(250, 13, NODE_YES);
    (void)stop_for_transfer();
}

static void nor_a_leader_that_alone_lacks_its_last_block(void **state)
{
    (void)state;
    report_of(1)->failover.deadline = (struct deadline_state){.slow_ms = 9000, .slow_number = 13};
    report_of(1)->unsafe_head = fake_block(13);
    fake_set_head(f, 14);
    stay(4000, 13, NODE_YES);
    report_of(1)->unsafe_head = fake_block(14);
    stay(1000, 13, NODE_YES);
    assert_int_equal(f->sent_count, 0);
    stay(250, 13, NODE_YES);
    (void)stop_for_transfer();
}

static void unless_the_chain_was_already_behind(void **state)
{
    (void)state;
    report_of(1)->failover.deadline = (struct deadline_state){.slow_ms = 9000, .slow_number = 13};
    stay(8000, 13, NODE_YES);
    report_of(1)->unsafe_head = fake_block(14);
    fake_set_head(f, 14);
    stay(8000, 13, NODE_YES);
    assert_int_equal(f->sent_count, 0);
}

static void fail_commits(uint64_t ms)
{
    for (; ms > 0; ms -= 250) {
        f->consensus.commits_failed_total++;
        stay(250, 13, NODE_YES);
    }
}

static void slow_blocks_do_not_excuse_failed_commits(void **state)
{
    (void)state;
    report_of(1)->failover.deadline = (struct deadline_state){.slow_ms = 9000, .slow_number = 13};
    stay(750, 13, NODE_YES);
    fail_commits(1500);
    assert_int_equal(f->sent_count, 0);
    fail_commits(250);
    (void)stop_for_transfer();
}

/* op-node repeats a failed commit after a second, which is sooner than a successor could build that block again. */
static void the_commit_of_a_slow_block_may_be_repeated(void **state)
{
    (void)state;
    report_of(1)->failover.deadline = (struct deadline_state){.slow_ms = 9000, .slow_number = 13};
    stay(8000, 13, NODE_YES);
    fail_commits(250);
    stay(1000, 13, NODE_YES);
    assert_int_equal(f->sent_count, 0);
    stay(500, 13, NODE_YES);
    (void)stop_for_transfer();
}

static void a_repeated_commit_is_not_remembered_as_a_slow_block(void **state)
{
    (void)state;
    stay(1000, 13, NODE_YES);
    fail_commits(250);
    stay(1000, 13, NODE_YES);
    build_blocks(1, 0);
    stay(250, 14, NODE_YES);
    assert_int_equal(f->page.progress_deadline_ms, 2300);
}

static void a_block_from_the_future_fails_over_at_once(void **state)
{
    (void)state;
    f->consensus.future_blocks_total++;
    stay(250, 13, NODE_YES);
    (void)stop_for_transfer();
}

static void no_block_is_due_before_the_timestamp_of_the_head(void **state)
{
    (void)state;
    build_blocks(5, 0);
    stay(6000, 18, NODE_YES);
    assert_int_equal(f->sent_count, 0);
    stay(1500, 18, NODE_YES);
    (void)stop_for_transfer();
}

static void a_leader_is_suspected_only_if_every_follower_misses_its_blocks(void **state)
{
    (void)state;
    add_voter(READY_OK, ELIGIBILITY_FULL);
    report_gossip(1, GOSSIP_MISSING);
    build_blocks(3, 1000);
    assert_int_equal(f->sent_count, 0);
    report_gossip(2, GOSSIP_RECEIVED);
    build_blocks(10, 1000);
    assert_int_equal(f->sent_count, 0);
    report_gossip(2, GOSSIP_MISSING);
    fake_publish(f);
    fake_run_ms(f, 500);
    (void)stop_for_transfer();
}

static void a_follower_that_never_decides_is_not_awaited_for_ever(void **state)
{
    (void)state;
    add_voter(READY_OK, ELIGIBILITY_FULL);
    report_gossip(1, GOSSIP_MISSING);
    assert_in_range(blocks_until_transfer(), 4, 5);
}

static void nor_is_one_that_has_received_no_block_for_long(void **state)
{
    (void)state;
    add_voter(READY_OK, ELIGIBILITY_FULL);
    report_gossip(1, GOSSIP_MISSING);
    report_gossip(2, GOSSIP_RECEIVED);
    assert_in_range(blocks_until_transfer(), 14, 16);
}

static void a_suspected_leader_finishes_a_block_that_has_flashblocks(void **state)
{
    (void)state;
    f->opts.boost_enabled = true;
    report_gossip(1, GOSSIP_MISSING);
    assert_in_range(blocks_until_transfer(), 1, 2);
}

static void a_broken_leader_transfers_to_the_witness_that_reaches_a_sequencer(void **state)
{
    (void)state;
    add_voter(READY_WITNESS, ELIGIBILITY_NONE);
    f->consensus.servers[1].contact_age_ms = UINT64_MAX;
    stay(10000, 13, NODE_YES);
    assert_int_equal(f->sent_count, 0);
    report_of(2)->failover.sequencers = 1U << 1;
    stay(250, 13, NODE_YES);
    const struct fake_sent transfer = stop_for_transfer();
    assert_string_equal(transfer.body.transfer.target_id, "c");
    assert_int_equal(f->record.rank_inputs.eligibility, ELIGIBILITY_NONE);
    fake_transfer_result(f, transfer.request_id, OC_EDEADLINE);
    stay(4000, 13, NODE_NO);
    fake_expect_none(f, MSG_TRANSFER);
}

static void an_indirect_transfer_steps_down_if_the_target_does_not_take_over(void **state)
{
    (void)state;
    add_voter(READY_WITNESS, ELIGIBILITY_NONE);
    f->consensus.servers[1].contact_age_ms = UINT64_MAX;
    report_of(2)->failover.sequencers = 1U << 1;
    stay(2500, 13, NODE_YES);
    assert_true(stop_for_transfer().body.transfer.steps_down);
}

/* The head is stale, and a recent slow block has extended the progress deadline. Returns in the second slow block in a
 * row, just before it has taken two block times. */
static void begin_second_slow_block(void)
{
    report_of(1)->failover.deadline = (struct deadline_state){.slow_ms = 4000, .slow_number = 13};
    f->more.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    f->more.unsafe_timestamp -= 30;
    fake_publish(f);
    for (unsigned i = 0; i < 3; i++) { /* Single slow blocks cause no transfer. */
        build_blocks(1, 2500);
        build_blocks(4, 250);
    }
    build_blocks(1, 2500);
    stay(1750, f->consensus.head.number, NODE_YES);
    assert_int_equal(f->sent_count, 0);
}

static void a_stale_leader_abandons_its_second_slow_block_in_a_row(void **state)
{
    (void)state;
    begin_second_slow_block();
    stay(500, f->consensus.head.number, NODE_YES);
    fake_expect_none(f, MSG_LAST_BLOCK);
    (void)stop_for_transfer();
    assert_int_equal(f->record.attempt.result, ATTEMPT_SLOW);
}

static void a_slow_leader_finishes_a_block_that_has_flashblocks(void **state)
{
    (void)state;
    f->opts.boost_enabled = true;
    begin_second_slow_block();
    stay(500, f->consensus.head.number, NODE_YES);
    end_block();
}

static void a_leader_that_is_slow_after_another_finishes_its_block(void **state)
{
    (void)state;
    begin_second_slow_block();
    add_voter(READY_OK, ELIGIBILITY_FULL);
    report_of(2)->attempt.term = 1;
    fake_publish(f);
    stay(500, f->consensus.head.number, NODE_YES);
    end_block();
}

static void slow_blocks_in_a_row_are_tolerated_while_the_head_is_not_stale(void **state)
{
    (void)state;
    report_of(1)->failover.deadline = (struct deadline_state){.slow_ms = 4000, .slow_number = 13};
    fake_publish(f);
    build_blocks(3, 2500);
    assert_int_equal(f->sent_count, 0);
}

static void an_operator_replaces_a_transfer_that_waits_for_a_block(void **state)
{
    (void)state;
    add_voter(READY_OK, ELIGIBILITY_FULL);
    f->opts.min_deadline_ms = 30000;
    f->more.failing = HEALTH_BIT(HEALTH_PEERS);
    stay(15000, 13, NODE_YES);
    assert_int_equal(f->page.wait_reason, WAIT_BLOCK_END);
    fake_admin(f, 7, ADMIN_TRANSFER_TO, "c");
    assert_string_equal(stop_for_transfer().body.transfer.target_id, "c");
}

static void return_with_the_same_fault(void)
{
    f->more.failing = HEALTH_BIT(HEALTH_BOOST_PARTIAL);
    assert_int_equal(blocks_until_transfer(), 3);
    end_block();
    fake_transfer_result(f, stop_for_transfer().request_id, 0);
    f->more.failing = 0;
    fake_leadership(f, 2, false, "b");
    stay(250, f->consensus.head.number, NODE_NO);
    f->consensus.term = 3;
    fake_publish(f);
    fake_leadership(f, 3, true, "a");
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    const struct fake_sent start = expect_command(NODE_CMD_TAKEOVER);
    fake_node_result(f, &start, NODE_OK, NODE_YES);
    report_of(1)->rank_inputs.failures = 1;
    f->more.failing = HEALTH_BIT(HEALTH_BOOST_PARTIAL);
}

static void a_degraded_leader_that_returns_stays_for_five_minutes(void **state)
{
    (void)state;
    return_with_the_same_fault();
    build_blocks(290, 1000);
    assert_in_range(blocks_until_transfer(), 5, 15);
}

static void unless_it_has_another_fault(void **state)
{
    (void)state;
    return_with_the_same_fault();
    build_blocks(10, 1000);
    f->more.failing |= HEALTH_BIT(HEALTH_EL_PEERS);
    assert_int_equal(blocks_until_transfer(), 3);
}

static void a_voter_that_is_still_deriving_comes_last(void **state)
{
    (void)state;
    add_voter(READY_OK, ELIGIBILITY_FULL);
    report_of(2)->rank_inputs.failures = 1;
    report_of(2)->safe_head = fake_block(9);
    report_of(2)->derivation.current_l1 = 90;
    report_of(1)->derivation.current_l1 = 10;
    stay(2500, 13, NODE_YES);
    assert_string_equal(stop_for_transfer().body.transfer.target_id, "c");
}

static void a_slow_disk_must_last_for_30_s(void **state)
{
    (void)state;
    f->consensus.disk_ms = 200;
    assert_int_equal(blocks_until_transfer(), 31);
}

static void a_failed_planned_transfer_is_retried_after_a_backoff(void **state)
{
    (void)state;
    f->more.failing = HEALTH_BIT(HEALTH_PEERS);
    assert_int_equal(blocks_until_transfer(), 3);
    end_block();
    fake_transfer_result(f, stop_for_transfer().request_id, OC_EDEADLINE);
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    const struct fake_sent start = expect_command(NODE_CMD_TAKEOVER);
    fake_node_result(f, &start, NODE_OK, NODE_YES);
    assert_int_equal(blocks_until_transfer(), 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TB(a_transfer_for_lateness_doubles_the_deadline_until_the_next_commit),
        TB(a_successor_has_the_doubled_deadline_and_remembers_its_build),
        TB(blocks_of_a_later_term_are_not_remembered_as_slow),
        T(a_leader_that_does_not_know_the_block_time_reports_no_slow_block),
        TB(slow_blocks_do_not_excuse_an_unresponsive_client),
        TB(nor_a_leader_that_alone_lacks_its_last_block),
        TB(unless_the_chain_was_already_behind),
        TB(slow_blocks_do_not_excuse_failed_commits),
        TB(the_commit_of_a_slow_block_may_be_repeated),
        TB(a_repeated_commit_is_not_remembered_as_a_slow_block),
        TB(a_block_from_the_future_fails_over_at_once),
        TB(no_block_is_due_before_the_timestamp_of_the_head),
        TB(a_leader_is_suspected_only_if_every_follower_misses_its_blocks),
        TB(a_follower_that_never_decides_is_not_awaited_for_ever),
        TB(nor_is_one_that_has_received_no_block_for_long),
        TB(a_suspected_leader_finishes_a_block_that_has_flashblocks),
        TB(a_broken_leader_transfers_to_the_witness_that_reaches_a_sequencer),
        TB(an_indirect_transfer_steps_down_if_the_target_does_not_take_over),
        TB(a_stale_leader_abandons_its_second_slow_block_in_a_row),
        TB(a_slow_leader_finishes_a_block_that_has_flashblocks),
        TB(a_leader_that_is_slow_after_another_finishes_its_block),
        TB(slow_blocks_in_a_row_are_tolerated_while_the_head_is_not_stale),
        TB(an_operator_replaces_a_transfer_that_waits_for_a_block),
        TB(a_degraded_leader_that_returns_stays_for_five_minutes),
        TB(unless_it_has_another_fault),
        TB(a_voter_that_is_still_deriving_comes_last),
        TB(a_slow_disk_must_last_for_30_s),
        TB(a_failed_planned_transfer_is_retried_after_a_backoff),
    };
    return cmocka_run_group_tests_name("failover", tests, NULL, NULL);
}
