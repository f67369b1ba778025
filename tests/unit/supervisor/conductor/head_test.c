/* When a permit ends, how op-node gets abandoned blocks back, and what happens when op-node is ahead of the consensus
 * head. */
#include "fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static int setup_leader(void **state)
{
    (void)setup(state);
    fake_workers_up(f);
    fake_become_sequencing_leader(f); /* head 10 */
    return 0;
}

static void expect_permit(bool is_granted)
{
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, is_granted);
}

/* Expects an adoption with the blocks above `above`, and answers it with `rc`. */
static void answer_adopt(uint64_t above, enum node_rc rc)
{
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    assert_int_equal(s.body.export.above_number, above);
    fake_export_result(f, s.request_id, 0);
    s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_ACCEPT_RUNNING);
    if (rc == NODE_AHEAD)
        s.body.node_cmd.head.number += 5; /* op-node's own head */
    f->posted_count = above < f->consensus.head.number ? (uint32_t)(f->consensus.head.number - above) : 0;
    fake_node_result(f, &s, rc, NODE_YES);
}

static void test_an_idle_sequencer_ends_the_permit(void **state)
{
    (void)state;
    fake_heads(f, 10, 10, NODE_NO);
    expect_permit(false);
}

static void test_rising_heads_keep_the_permit(void **state)
{
    (void)state;
    for (uint64_t n = 10; n < 14; n++) {
        fake_set_head(f, n);
        fake_heads(f, n, n, NODE_YES);
    }
    fake_heads(f, 13, 0, NODE_YES); /* the execution client did not answer */
    fake_expect_none(f, MSG_PERMIT);
}

static void test_a_rewind_suspends_the_permit(void **state)
{
    (void)state;
    fake_heads(f, 10, 10, NODE_YES);
    fake_heads(f, 8, 10, NODE_YES);
    expect_permit(false);
    answer_adopt(8, NODE_OK);
    expect_permit(true);
}

static void test_the_same_height_is_not_the_same_block(void **state)
{
    struct msg_health m = {.healthy = 1,
                           .node_reachable = 1,
                           .sequencer_active = NODE_YES,
                           .checked_mono_ns = f->now_ns,
                           .unsafe_head = {.number = 10, .hash = {7}}};
    (void)state;
    fake_heads(f, 10, 10, NODE_YES);
    fake_deliver(f, MSG_HEALTH, &m);
    expect_permit(false);
}

/* op-node still reports the head, but its execution client has lost it. */
static void test_a_lost_head_of_the_execution_client(void **state)
{
    (void)state;
    fake_heads(f, 10, 10, NODE_YES);
    fake_heads(f, 10, 4, NODE_YES);
    expect_permit(false);
    fake_run_ms(f, 1000);
    fake_heads(f, 10, 7, NODE_YES);
    fake_expect_none(f, MSG_PERMIT);
    fake_expect_none(f, MSG_EXPORT);
    fake_heads(f, 10, 10, NODE_YES);
    expect_permit(true);
}

static void test_a_lost_head_is_not_waited_for_ever(void **state)
{
    (void)state;
    fake_heads(f, 10, 10, NODE_YES);
    fake_heads(f, 10, 4, NODE_YES);
    expect_permit(false);
    for (unsigned i = 0; i < 10; i++) {
        fake_expect_none(f, MSG_PERMIT);
        fake_run_ms(f, 1000);
        fake_heads(f, 10, 4, NODE_YES);
    }
    expect_permit(true);
}

/* An unmanaged op-node that did not answer for a while may have been restarted. */
static void test_an_unreachable_op_node_ends_the_permit(void **state)
{
    struct msg_health m = {.node_reachable = 0,
                           .sequencer_active = NODE_DONT_KNOW,
                           .checked_mono_ns = f->now_ns,
                           .unsafe_head = f->consensus.head};
    (void)state;
    fake_deliver(f, MSG_HEALTH, &m);
    fake_expect_none(f, MSG_PERMIT);
    fake_heads(f, 10, 10, NODE_YES);
    /* fake_take() returns the newest first: the permit was withdrawn, then granted again */
    expect_permit(true);
    expect_permit(false);
}

static void test_abandoned_blocks_are_restored(void **state)
{
    (void)state;
    fake_heads(f, 10, 10, NODE_YES);
    fake_run_ms(f, 10);
    fake_conflict(f, 8, false);
    expect_permit(false);
    /* op-node may have rewound on purpose. Only a new status shows that. */
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_CHECK);
    fake_expect_none(f, MSG_EXPORT);
    /* A health check that finds op-node on the head is not enough: it may be older than the refusal. */
    fake_heads(f, 10, 10, NODE_YES);
    fake_expect_none(f, MSG_PERMIT);
    fake_run_ms(f, 10);
    answer_adopt(7, NODE_OK);
    expect_permit(true);
    /* op-node abandons the blocks again, and gets them back again. */
    fake_heads(f, 7, 10, NODE_YES);
    expect_permit(false);
    answer_adopt(7, NODE_OK);
    expect_permit(true);
}

/* Both heads rewound, and op-node builds on another branch. Replaying the blocks restores the head of the execution
 * client, so it does not wait for that head. */
static void test_restoring_does_not_wait_for_the_execution_client(void **state)
{
    (void)state;
    fake_heads(f, 10, 10, NODE_YES);
    fake_run_ms(f, 10);
    fake_heads(f, 10, 3, NODE_YES);
    expect_permit(false);
    fake_expect_none(f, MSG_EXPORT);
    fake_conflict(f, 4, false);
    fake_run_ms(f, 10);
    fake_heads(f, 10, 3, NODE_YES);
    answer_adopt(3, NODE_OK);
    expect_permit(true);
}

/* An adoption that began before the payload was refused does not restore the permit. */
static void test_an_earlier_check_does_not_count(void **state)
{
    (void)state;
    fake_heads(f, 10, 10, NODE_YES);
    fake_heads(f, 9, 10, NODE_YES);
    expect_permit(false);
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    fake_export_result(f, s.request_id, 0);
    s = fake_take(f, MSG_NODE_CMD);
    fake_run_ms(f, 5);
    fake_conflict(f, 10, false);
    fake_run_ms(f, 5);
    f->posted_count = 1;
    fake_node_result(f, &s, NODE_OK, NODE_YES);
    fake_heads(f, 9, 10, NODE_YES);
    fake_expect_none(f, MSG_PERMIT);
    answer_adopt(9, NODE_OK);
    expect_permit(true);
}

/* op-node has followed a rewind to the consensus head, but keeps sealing the block that it had begun before. */
static void test_a_sequencer_that_seals_a_discarded_block_is_restarted(void **state)
{
    (void)state;
    fake_heads(f, 10, 10, NODE_YES);
    fake_run_ms(f, 10);
    fake_conflict(f, 11, true);
    expect_permit(false);
    answer_adopt(10, NODE_OK);
    fake_expect_none(f, MSG_PERMIT);
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_STOP);
    fake_node_result(f, &s, NODE_OK, NODE_NO);
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_TAKEOVER);
    fake_expect_none(f, MSG_TRANSFER);
}

static void test_an_outdated_report_of_a_conflict(void **state)
{
    (void)state;
    f->consensus.term = 9; /* not the term it leads in */
    fake_conflict(f, 8, false);
    assert_int_equal(f->sent_count, 0);
}

/* On a fast chain, the sequencer commits further blocks while a slow status is on its way. */
static void test_a_status_that_commits_have_overtaken_is_not_ahead(void **state)
{
    (void)state;
    fake_run_ms(f, 10);
    fake_conflict(f, 10, true);
    expect_permit(false);
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    struct fake_sent accept = expect_command(NODE_CMD_ACCEPT_RUNNING);
    fake_run_ms(f, 400);
    f->consensus.commits_total += 2;
    f->consensus.last_commit_number = 12;
    f->consensus.head_changed_ms = f->now_ns / 1000000;
    fake_set_head(f, 12);
    accept.body.node_cmd.head = fake_block(11);
    fake_node_result(f, &accept, NODE_AHEAD, NODE_YES);
    expect_permit(true);
}

/* Without another voter, the leader keeps trying, at growing intervals, and keeps leadership. */
static void test_ahead_without_another_voter(void **state)
{
    unsigned looks = 0;
    (void)state;
    fake_run_ms(f, 10);
    fake_conflict(f, 10, true);
    expect_permit(false);
    for (unsigned ms = 0; ms < 20000; ms += 100) {
        bool asked = false;

        for (size_t i = 0; i < f->sent_count; i++)
            asked = asked || f->sent[i].type == MSG_EXPORT;
        if (asked) {
            answer_adopt(9, NODE_AHEAD);
            looks++;
        }
        fake_run_ms(f, 100);
    }
    assert_in_range(looks, 15, 30);
    fake_expect_none(f, MSG_TRANSFER);
    fake_expect_none(f, MSG_PERMIT);
}

static void test_ahead_beside_a_ready_voter(void **state)
{
    (void)state;
    fake_add_server(f, "b", READY_OK);
    fake_run_ms(f, 10);
    fake_conflict(f, 10, true);
    expect_permit(false);
    for (unsigned ms = 0; ms < 11000; ms += 1000) {
        answer_adopt(9, NODE_AHEAD);
        fake_expect_none(f, MSG_TRANSFER);
        fake_run_ms(f, 1000);
        fake_heads(f, 15, 15, NODE_YES); /* healthy otherwise */
    }
    answer_adopt(9, NODE_AHEAD);
    fake_run_ms(f, 2000);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP);
}

#define TL(name) cmocka_unit_test_setup_teardown(name, setup_leader, teardown)

static void test_restarts_without_a_commit_back_off(void **state)
{
    static const uint64_t waits_ms[] = {0, 500, 1000, 2000, 4000, 5000, 5000};
    (void)state;
    f->opts.min_deadline_ms = 60000;
    for (size_t i = 0; i < sizeof waits_ms / sizeof waits_ms[0]; i++) {
        uint64_t ms = 0;
        for (fake_heads(f, 10, 10, NODE_NO); fake_count(f, MSG_EXPORT) == 0; ms += 250)
            stay(250, 10, NODE_NO);
        assert_int_equal(ms, waits_ms[i]);
        fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
        const struct fake_sent start = expect_command(NODE_CMD_TAKEOVER);
        fake_node_result(f, &start, NODE_OK, NODE_YES);
    }
    build_blocks(1, 250);
    fake_heads(f, 11, 11, NODE_NO);
    (void)fake_take(f, MSG_EXPORT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TL(test_an_idle_sequencer_ends_the_permit),
        TL(test_rising_heads_keep_the_permit),
        TL(test_a_rewind_suspends_the_permit),
        TL(test_the_same_height_is_not_the_same_block),
        TL(test_a_lost_head_of_the_execution_client),
        TL(test_a_lost_head_is_not_waited_for_ever),
        TL(test_an_unreachable_op_node_ends_the_permit),
        TL(test_abandoned_blocks_are_restored),
        TL(test_restoring_does_not_wait_for_the_execution_client),
        TL(test_an_earlier_check_does_not_count),
        TL(test_a_sequencer_that_seals_a_discarded_block_is_restarted),
        TL(test_an_outdated_report_of_a_conflict),
        TL(test_a_status_that_commits_have_overtaken_is_not_ahead),
        TL(test_ahead_without_another_voter),
        TL(test_ahead_beside_a_ready_voter),
        TL(test_restarts_without_a_commit_back_off),
    };
    return cmocka_run_group_tests_name("head", tests, NULL, NULL);
}
