/* op-node leaves blocks that consensus has. Either L1 has removed them, or op-node gets them back. */
#include "fixture.h"
#include "supervisor/conductor/sequencer/left_blocks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void every_state(void **state)
{
    (void)state;
    for (enum left_state before = 0; before < LEFT_STATE_COUNT; before++) {
        for (enum left_event event = 0; event < LEFT_EVENT_COUNT; event++) {
            enum left_state now = left_next(before, event);
            bool is_news = event == LEFT_SUSPECTED || event == LEFT_WENT_BACK;

            /* Only a comparison proves something, and only for the blocks that were compared. */
            assert_int_equal(now == LEFT_FOR_L1,
                             event == LEFT_COMPARED_BACK ||
                                 (before == LEFT_FOR_L1 && (event == LEFT_SUSPECTED || event == LEFT_UNCLEAR)));
            /* Another node must lead only after consensus had its time, or has decided against this one. */
            assert_int_equal(now == LEFT_ALONE, (before >= LEFT_BLOCKS && event == LEFT_DENIED) ||
                                                    (before == LEFT_ALONE && (is_news || event == LEFT_UNCLEAR)) ||
                                                    event == LEFT_OUTVOTED);
            assert_true((event != LEFT_COMPARED_KEPT && event != LEFT_SETTLED) || now == LEFT_NOTHING);
        }
    }
}

static struct block_id block(uint64_t number)
{
    struct block_id b = {.number = number};
    memset(b.hash, (int)number, HASH_SIZE); /* as the fake node makes them */
    return b;
}

/* ---- the leader "a", beside "b" and "c"; the consensus head is 10 ---- */

static int setup_leader(void **state)
{
    (void)setup(state);
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    fake_add_server(f, "b", READY_OK)->record.unsafe_head = block(10);
    fake_add_server(f, "c", READY_OK)->record.unsafe_head = block(10);
    fake_publish(f);
    fake_heads(f, 10, 10, NODE_YES);
    fake_run_ms(f, 10);
    return 0;
}

/* Consensus refuses a payload on top of that block. */
static void leave_blocks(uint64_t stands, bool may_be_l1)
{
    const struct msg_head_event m = {.term = 1,
                                     .from_number = stands + 1,
                                     .kind = HEAD_ABANDONED,
                                     .may_be_l1 = may_be_l1,
                                     .head = f->consensus.head,
                                     .parent = block(stands)};
    fake_say(f, MSG_HEAD_EVENT, &m);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 0);
    fake_run_ms(f, 10);
}

/* Expects that op-node gets the blocks back, and answers with its head. */
static void answer_adopt(bool must_compare, enum node_rc rc, uint64_t head)
{
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_ADOPT);
    assert_int_equal(s.body.node_cmd.must_compare, must_compare);
    s.body.node_cmd.head = block(head);
    fake_node_result(f, &s, rc, NODE_YES);
}

static void expect_left_blocks(uint64_t stands, bool has_compared)
{
    const struct msg_left_blocks left = fake_take(f, MSG_LEFT_BLOCKS).body.left_blocks;
    const struct block_id had = block(10), where = block(stands);
    assert_int_equal(left.term, 1);
    assert_memory_equal(&left.had, &had, sizeof had);
    assert_memory_equal(&left.stands, &where, sizeof where);
    assert_int_equal(left.has_compared, has_compared);
}

static void rewind_head(uint64_t number)
{
    const struct msg_head_event m = {.term = 1,
                                     .from_number = number + 1,
                                     .kind = HEAD_REWOUND,
                                     .reason = REWIND_L1_REORG,
                                     .head = f->consensus.head,
                                     .block = block(number)};
    fake_set_head(f, number);
    fake_leadership(f, 1, true, "a");
    fake_say(f, MSG_HEAD_EVENT, &m);
}

static void l1_took_them_away(void **state)
{
    (void)state;
    leave_blocks(7, true);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(f->record.reason, READY_COMPARING); /* then the others compare, too */
        assert_int_equal(f->record.went_back.number, 0);     /* its client may have lost them */
        expect_left_blocks(7, false);                        /* again and again, until they have */
        fake_expect_none(f, MSG_EXPORT);
        f->sent_count = 0;
        fake_run_ms(f, 1000);
        fake_heads(f, 7, 7, NODE_YES);
    }
    rewind_head(7);
    f->sent_count = 0;
    fake_heads(f, 7, 7, NODE_YES);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 1);
    fake_run_ms(f, 1000);
    fake_expect_none(f, MSG_LEFT_BLOCKS);
    fake_expect_none(f, MSG_TRANSFER);
    assert_int_equal(f->record.reason, READY_OK);
}

/* A peer has sent them. Then op-node can compare them at once. */
static void op_node_has_them_again(void **state)
{
    (void)state;
    leave_blocks(7, true);
    fake_heads(f, 10, 10, NODE_YES);
    answer_adopt(true, NODE_OK, 10);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 1);
}

/* L1 never takes half an epoch away, so consensus has nothing to decide. */
static void l1_cannot_be_the_cause(void **state)
{
    (void)state;
    leave_blocks(7, false);
    fake_expect_none(f, MSG_LEFT_BLOCKS);
    answer_adopt(false, NODE_OK, 10);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 1);
    assert_int_equal(f->record.reason, READY_OK);
}

static void nobody_else_has_left_them(void **state)
{
    (void)state;
    leave_blocks(7, true);
    for (unsigned i = 0; i < 14; i++) {
        fake_run_ms(f, 1000);
        fake_heads(f, 7, 7, NODE_YES);
        fake_expect_none(f, MSG_NODE_CMD);
        f->sent_count = 0;
    }
    fake_run_ms(f, 1100);
    assert_int_equal(f->record.reason, READY_OTHER_BRANCH);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP); /* to hand over */
}

/* Then its own op-node must get the blocks back, and compare them. */
static void ask_to_compare(uint64_t stands)
{
    const struct msg_left_blocks m = {.term = 1, .had = f->consensus.head, .stands = block(stands)};
    fake_say(f, MSG_COMPARE_BLOCKS, &m);
    fake_run_ms(f, 10);
}

static void nobody_else_can_tell(void **state)
{
    (void)state;
    leave_blocks(7, true);
    ask_to_compare(6); /* that was about an older message */
    fake_expect_none(f, MSG_EXPORT);
    ask_to_compare(7);
    answer_adopt(true, NODE_LEFT_BLOCKS, 7);
    expect_left_blocks(7, true);
}

static void the_execution_client_had_lost_them(void **state)
{
    (void)state;
    leave_blocks(7, true);
    expect_left_blocks(7, false);
    ask_to_compare(7);
    answer_adopt(true, NODE_OK, 10);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 1);
    fake_run_ms(f, 1000);
    fake_expect_none(f, MSG_LEFT_BLOCKS);
    assert_int_equal(f->record.reason, READY_OK);
}

/* op-node may keep its blocks although it knows that. It looks at L1 blocks that it remembers. */
static void its_newest_l1_block_builds_on_another_one(void **state)
{
    struct msg_health m = {.healthy = 1,
                           .node_reachable = 1,
                           .conductor_enabled = NODE_YES,
                           .sequencer_active = NODE_YES,
                           .checked_mono_ns = f->now_ns,
                           .unsafe_head = block(10),
                           .l1_gaps = 1};
    (void)state;
    fake_say(f, MSG_HEALTH, &m);
    fake_run_ms(f, 500);
    fake_expect_none(f, MSG_EXPORT); /* it may only have missed a block */
    m.l1_breaks = 1;
    fake_say(f, MSG_HEALTH, &m);
    fake_run_ms(f, 500);
    answer_adopt(true, NODE_OK, 10);
}

static bool was_sent(enum msg_type type)
{
    for (size_t i = 0; i < f->sent_count; i++)
        if (f->sent[i].type == type)
            return true;
    return false;
}

/* What the others report right after consensus gave blocks up may be old. */
static void hear_of_others(void)
{
    fake_publish(f);
    for (unsigned i = 0; i < 40 && !was_sent(MSG_EXPORT); i++) {
        fake_run_ms(f, 100);
        fake_heads(f, 10, 10, NODE_YES);
    }
}

/* The leader's op-node has not noticed yet. */
static void another_op_node_went_back(void **state)
{
    (void)state;
    f->consensus.servers[1].record.went_back = block(7);
    hear_of_others();
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 0);
    answer_adopt(true, NODE_LEFT_BLOCKS, 7);
    fake_expect_none(f, MSG_TRANSFER);
    assert_int_equal(fake_take(f, MSG_LEFT_BLOCKS).body.left_blocks.has_compared, 1);
}

/* Then its L1 endpoint is the bad one, and another node should lead. */
static void it_alone_keeps_them(void **state)
{
    (void)state;
    f->consensus.servers[1].record.went_back = f->consensus.servers[2].record.went_back = block(7);
    hear_of_others();
    answer_adopt(true, NODE_OK, 10);
    assert_int_equal(f->record.reason, READY_OTHER_BRANCH);
}

/* The other one has a bad L1 endpoint, and goes back again and again. */
static void it_does_not_compare_for_that_twice(void **state)
{
    (void)state;
    f->consensus.servers[1].record.went_back = block(7);
    hear_of_others();
    answer_adopt(true, NODE_OK, 10);
    f->sent_count = 0;
    for (unsigned s = 0; s < 60; s++) {
        fake_run_ms(f, 1000);
        fake_heads(f, 10, 10, NODE_YES);
        fake_expect_none(f, MSG_EXPORT);
    }
}

/* op-node's head, the number of the L1 block that it builds on, and that of the newest L1 block. left_count: how often
 * op-node left blocks although its execution client has them. */
static void say_health(uint64_t head, uint64_t origin, uint64_t l1_head, uint64_t left_count)
{
    const struct msg_health m = {.healthy = 1,
                                 .node_reachable = 1,
                                 .conductor_enabled = NODE_YES,
                                 .sequencer_active = f->page.leader != 0 ? NODE_YES : NODE_NO,
                                 .is_full_check = 1,
                                 .checked_mono_ns = f->now_ns,
                                 .unsafe_head = block(head),
                                 .unsafe_timestamp = 5000,
                                 .unsafe_origin = {.number = origin},
                                 .l1_head = {.number = l1_head},
                                 .l1_timestamp = 4000,
                                 .left_count = left_count,
                                 .left_head = block(10),
                                 .left_for = block(7)};
    fake_say(f, MSG_HEALTH, &m);
    fake_run_ms(f, 10);
}

/* It went back, and has not built a block there. */
static void a_health_check_shows_it(void **state)
{
    (void)state;
    say_health(10, 50, 52, 0);
    fake_expect_none(f, MSG_LEFT_BLOCKS);
    say_health(7, 49, 52, 1);
    expect_left_blocks(7, false);
}

/* A sequencer whose L1 block is lost cannot move on to the next one, and does not notice by itself. */
static void its_blocks_do_not_follow_l1(void **state)
{
    (void)state;
    for (uint64_t l1_head = 52; l1_head < 60; l1_head++)
        say_health(10, l1_head - 4, l1_head, 0);
    fake_expect_none(f, MSG_EXPORT);
    say_health(10, 55, 61, 0);
    fake_expect_none(f, MSG_EXPORT);
    say_health(10, 55, 62, 0);
    answer_adopt(true, NODE_OK, 10);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 1);
    say_health(10, 55, 66, 0);
    fake_expect_none(f, MSG_EXPORT); /* it need not compare all the time */
}

/* ---- a follower; "b" leads ---- */

static int setup_follower(void **state)
{
    (void)setup(state);
    fake_workers_up(f);
    fake_set_head(f, 10);
    fake_add_server(f, "b", READY_OK)->record.unsafe_head = block(10);
    f->consensus.term = 1;
    fake_publish(f);
    fake_leadership(f, 1, false, "b");
    fake_health(f, true, NODE_NO);
    fake_run_ms(f, 1000);
    f->sent_count = 0;
    return 0;
}

static void set_leader_reason(enum ready_reason reason)
{
    f->consensus.servers[1].record.reason = reason;
    fake_publish(f);
    fake_run_ms(f, 500);
}

/* op-node gets a payload that wakes it up. */
static void expect_comparison(void)
{
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    assert_int_equal(s.body.export.with_oldest, 1);
    fake_export_result(f, s.request_id, 0);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_COMPARE);
}

static void the_leader_asks(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        set_leader_reason(READY_COMPARING);
        fake_run_ms(f, 500);
        expect_comparison();
        fake_run_ms(f, 2500);
        fake_health(f, true, NODE_NO);
        fake_expect_none(f, MSG_EXPORT); /* this disturbs op-node, so not all the time */
        fake_run_ms(f, 2500);
        fake_health(f, true, NODE_NO);
        expect_comparison();
        set_leader_reason(READY_OK);
        fake_expect_none(f, MSG_EXPORT);
    }
}

/* Its newest L1 block does not build on the one before. */
static void l1_has_reorganised(void **state)
{
    struct msg_health m = {.healthy = 1,
                           .node_reachable = 1,
                           .sequencer_active = NODE_NO,
                           .checked_mono_ns = f->now_ns,
                           .unsafe_head = block(10),
                           .l1_gaps = 1};
    (void)state;
    fake_say(f, MSG_HEALTH, &m);
    fake_run_ms(f, 600);
    expect_comparison();
    fake_say(f, MSG_HEALTH, &m);
    fake_run_ms(f, 5000);
    fake_expect_none(f, MSG_EXPORT); /* once is enough */
}

/* op-node follows the dead branch, and would stay there. */
static void it_is_on_another_branch(void **state)
{
    unsigned comparisons = 0;
    (void)state;
    f->consensus.op_node_left = 1;
    fake_publish(f);
    for (unsigned s = 0; s < 120; s++) {
        fake_run_ms(f, 1000);
        fake_health(f, true, NODE_NO);
        assert_int_equal(f->record.reason, READY_OTHER_BRANCH);
        if (f->sent_count > 0) {
            expect_comparison();
            comparisons++;
        }
    }
    assert_in_range(comparisons, 4, 7); /* after longer and longer pauses */
    f->consensus.op_node_left = 0;
    fake_publish(f);
    fake_run_ms(f, 1000);
    fake_health(f, true, NODE_NO);
    assert_int_equal(f->record.reason, READY_OK);
}

/* It becomes the leader after its op-node went back. No sequencer may start on blocks that L1 may have removed. */
static void a_new_leader_waits_for_consensus(void **state)
{
    (void)state;
    say_health(10, 50, 52, 0);
    say_health(7, 49, 52, 1);
    assert_int_equal(f->record.went_back.number, 7); /* for the leader */
    fake_leadership(f, 1, true, "a");
    fake_run_ms(f, 2000);
    expect_left_blocks(7, false);
    fake_expect_none(f, MSG_EXPORT);
    fake_expect_none(f, MSG_TRANSFER);
    rewind_head(7);
    fake_run_ms(f, 10);
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_TAKEOVER);
    assert_int_equal(s.body.node_cmd.must_compare, 0);
}

/* Most op-nodes refuse the blocks that this leader has built, so consensus gave them up. */
static void others_refuse_its_blocks(void **state)
{
    const struct msg_head_event m = {
        .term = 1, .from_number = 8, .kind = HEAD_REWOUND, .reason = REWIND_INVALID, .block = block(7)};
    (void)state;
    fake_set_head(f, 7);
    fake_say(f, MSG_HEAD_EVENT, &m);
    fake_heads(f, 10, 10, NODE_YES);
    assert_int_equal(f->record.reason, READY_OTHER_BRANCH);
}

static void it_goes_back_just_after_consensus(void **state)
{
    const struct msg_head_event m = {
        .term = 1, .from_number = 8, .kind = HEAD_REWOUND, .reason = REWIND_L1_REORG, .block = block(7)};
    (void)state;
    say_health(10, 50, 52, 0);
    fake_say(f, MSG_HEAD_EVENT, &m);
    fake_set_head(f, 8); /* the leader has built on */
    say_health(7, 49, 52, 1);
    assert_int_equal(f->record.went_back.number, 0);
}

/* That start has not compared anything, so its success does not end the suspicion. */
static void l1_reorganises_during_a_start(void **state)
{
    struct msg_health m = {
        .node_reachable = 1, .conductor_enabled = NODE_YES, .unsafe_head = block(10), .l1_breaks = 1};
    (void)state;
    f->consensus.term = 2;
    fake_leadership(f, 2, true, "a");
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    struct fake_sent start = fake_take(f, MSG_NODE_CMD);
    assert_false(start.body.node_cmd.must_compare);
    fake_say(f, MSG_HEALTH, &m);
    fake_node_result(f, &start, NODE_OK, NODE_YES);
    fake_run_ms(f, 200);
    answer_adopt(true, NODE_OK, 10);
}

#define TL(name) cmocka_unit_test_setup_teardown(name, setup_leader, teardown)
#define TF(name) cmocka_unit_test_setup_teardown(name, setup_follower, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_state),
        TL(l1_took_them_away),
        TL(op_node_has_them_again),
        TL(l1_cannot_be_the_cause),
        TL(nobody_else_has_left_them),
        TL(nobody_else_can_tell),
        TL(the_execution_client_had_lost_them),
        TL(its_newest_l1_block_builds_on_another_one),
        TL(another_op_node_went_back),
        TL(it_alone_keeps_them),
        TL(it_does_not_compare_for_that_twice),
        TL(a_health_check_shows_it),
        TL(its_blocks_do_not_follow_l1),
        TL(others_refuse_its_blocks),
        TF(it_goes_back_just_after_consensus),
        TF(l1_reorganises_during_a_start),
        TF(the_leader_asks),
        TF(l1_has_reorganised),
        TF(it_is_on_another_branch),
        TF(a_new_leader_waits_for_consensus),
    };
    return cmocka_run_group_tests_name("left blocks", tests, NULL, NULL);
}
