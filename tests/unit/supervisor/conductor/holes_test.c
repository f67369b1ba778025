/* Which missed blocks count as holes (supervisor/conductor/incident/gossip_holes.h). */
#include "supervisor/conductor/incident/gossip_holes.h"

#include "shared/base/time_limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define SECOND_NS (1000 * MS_NS)
#define HEAD 200

static struct holes following_up_to(uint64_t number)
{
    struct holes h = {0};
    holes_on_unobserved(&h, 50);
    holes_on_head(&h, number);
    return h;
}

/* Lets `leader` read two followers' reports for ten seconds. Returns the hole that it finds, and fails on a second. */
static uint64_t judge(struct holes *leader, const struct holes *a, const struct holes *b)
{
    const struct hole_report others[] = {a->report, b->report};
    uint64_t found = 0;
    for (uint64_t now_ns = SECOND_NS; now_ns < 10 * SECOND_NS; now_ns += SECOND_NS / 10) {
        const uint64_t number = holes_judge(leader, others, 2, HEAD, true, now_ns).found.first;
        assert_true(number == 0 || found == 0);
        found += number;
    }
    return found;
}

static void a_block_that_all_followers_missed_is_one_hole(void **state)
{
    struct holes leader = {0}, a = following_up_to(99), b = following_up_to(98);
    (void)state;
    holes_on_replay(&a, 100, 100, true);
    holes_on_replay(&b, 100, 101, true);
    holes_on_head(&a, 105);
    holes_on_head(&b, 105);
    assert_int_equal(judge(&leader, &a, &b), 100);
}

static void one_follower_with_the_block_disproves_a_hole(void **state)
{
    struct holes leader = {0}, a = following_up_to(99), b = following_up_to(103);
    (void)state;
    holes_on_replay(&a, 100, 100, true);
    assert_int_equal(judge(&leader, &a, &b), 0);
}

static void a_slow_report_still_disproves_a_hole(void **state)
{
    struct holes leader = {0}, a = following_up_to(99), b = following_up_to(99);
    (void)state;
    holes_on_replay(&a, 100, 100, true);
    const struct hole_report early[] = {a.report, b.report};
    assert_int_equal(holes_judge(&leader, early, 2, HEAD, true, 0).found.first, 0);
    assert_int_equal(holes_judge(&leader, early, 2, HEAD, true, SECOND_NS).found.first, 0);
    holes_on_head(&b, 101);
    assert_int_equal(judge(&leader, &a, &b), 0);
}

static void consecutive_missed_blocks_are_one_hole(void **state)
{
    struct holes leader = {0}, a = following_up_to(99), nobody = {0};
    (void)state;
    for (uint64_t number = 100; number < 110; number++) {
        holes_on_replay(&a, number, number, true);
        assert_int_equal(judge(&leader, &a, &nobody), number == 100 ? 100 : 0);
    }
    holes_on_head(&a, 112);
    holes_on_replay(&a, 113, 113, true);
    assert_int_equal(judge(&leader, &a, &nobody), 113);
}

static void the_builder_of_a_block_has_not_received_it(void **state)
{
    struct holes leader = {0}, a = following_up_to(99), builder = following_up_to(80);
    (void)state;
    holes_on_own_blocks(&builder, 100);
    holes_on_head(&builder, 104);
    holes_on_replay(&a, 100, 100, true);
    assert_int_equal(judge(&leader, &a, &builder), 100);
}

static void a_jump_over_a_replayed_block_is_no_gossip(void **state)
{
    struct holes leader = {0}, a = following_up_to(99), nobody = {0};
    (void)state;
    holes_on_head(&a, 101);
    holes_on_replay(&a, 100, 100, true);
    assert_int_equal(judge(&leader, &a, &nobody), 100);
}

static void a_slow_or_restarted_op_node_shows_no_hole(void **state)
{
    struct holes leader = {0}, slow = following_up_to(99), restarted = following_up_to(99);
    (void)state;
    holes_on_replay(&slow, 100, 100, false);
    holes_on_unobserved(&restarted, 110);
    holes_on_replay(&restarted, 100, 111, true);
    assert_int_equal(judge(&leader, &slow, &restarted), 0);
}

/* During a halt, the head becomes safe, or op-node restarts. */
static void a_hole_can_follow_unobserved_blocks(void **state)
{
    struct holes leader = {0}, a = following_up_to(99), nobody = {0};
    (void)state;
    holes_on_unobserved(&a, 99);
    holes_on_replay(&a, 100, 103, true);
    assert_int_equal(judge(&leader, &a, &nobody), 100);
}

/* The other follower reports no miss, because it is waiting for an execution peer. */
static void a_successor_that_was_behind_finds_the_last_block(void **state)
{
    struct holes leader = following_up_to(96), other = following_up_to(99), nobody = {0};
    (void)state;
    holes_on_takeover(&leader, 97, 100, true);
    assert_int_equal(judge(&leader, &other, &nobody), 100);

    leader = following_up_to(96);
    holes_on_head(&other, 100);
    holes_on_takeover(&leader, 97, 100, true);
    assert_int_equal(judge(&leader, &other, &nobody), 0);
}

static void a_new_leader_counts_only_what_its_predecessor_has_not(void **state)
{
    struct holes first = {0}, second = {0}, third = {0}, a = following_up_to(99), nobody = {0};
    (void)state;
    holes_on_replay(&a, 100, 100, true);
    assert_int_equal(holes_judge(&first, &a.report, 1, HEAD, true, 0).found.first, 0);
    assert_int_equal(judge(&second, &a, &first), 100);
    assert_int_equal(holes_judge(&a, &second.report, 1, HEAD, false, 0).found.first, 0);
    assert_int_equal(judge(&third, &a, &nobody), 0);
}

static void a_height_can_be_a_hole_again_after_a_rewind(void **state)
{
    struct holes leader = {0}, a = following_up_to(99), nobody = {0};
    (void)state;
    holes_on_replay(&a, 100, 100, true);
    assert_int_equal(judge(&leader, &a, &nobody), 100);
    holes_on_rewind(&leader, 90);
    holes_on_rewind(&a, 90);
    holes_on_head(&a, 90);
    holes_on_head(&a, 99);
    holes_on_replay(&a, 100, 100, true);
    assert_int_equal(judge(&leader, &a, &nobody), 100);
}

static struct hole_news judge_once(struct holes *leader, const struct holes *a, bool leads, uint64_t now_s)
{
    return holes_judge(leader, &a->report, 1, HEAD, leads, now_s * SECOND_NS);
}

static void a_hole_ends_before_the_next_received_block(void **state)
{
    struct holes leader = {0}, a = following_up_to(99);
    (void)state;
    holes_on_replay(&a, 100, 103, true);
    holes_on_head(&a, 105);
    (void)judge_once(&leader, &a, true, 1);
    const struct hole whole = judge_once(&leader, &a, true, 5).found;
    assert_true(whole.first == 100 && whole.last == 103);

    holes_on_replay(&a, 106, 107, true);
    (void)judge_once(&leader, &a, true, 6);
    const struct hole open = judge_once(&leader, &a, true, 9).found;
    assert_true(open.first == 106 && open.last == 0);
    holes_on_replay(&a, 108, 120, true);
    assert_int_equal(judge_once(&leader, &a, true, 20).ended.first, 0);
    holes_on_head(&a, 121);
    const struct hole ended = judge_once(&leader, &a, false, 21).ended;
    assert_true(ended.first == 106 && ended.last == 120);
    assert_int_equal(judge_once(&leader, &a, false, 22).ended.first, 0);
}

/* The report of `b` no longer shows block 100 when the leader judges it. */
static void a_later_replay_does_not_hide_a_received_block(void **state)
{
    struct holes leader = {0}, a = following_up_to(99), b = following_up_to(100);
    (void)state;
    holes_on_replay(&a, 100, 100, true);
    const struct hole_report early[] = {a.report, b.report};
    (void)holes_judge(&leader, early, 2, HEAD, true, 0);
    holes_on_replay(&b, 101, 101, false);
    holes_on_head(&b, 103);
    assert_int_equal(judge(&leader, &a, &b), 0);
}

static void blocks_that_are_too_old_are_a_hole_unless_received(void **state)
{
    struct holes leader = {0}, slow = following_up_to(99), lenient = following_up_to(110), nobody = {0};
    (void)state;
    holes_on_replay(&slow, 100, 108, false);
    holes_on_old_blocks(&leader, 100, 102);
    holes_on_old_blocks(&leader, 103, 108);
    struct holes same = leader;
    assert_int_equal(judge(&leader, &slow, &nobody), 100);
    assert_int_equal(judge(&same, &slow, &lenient), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_block_that_all_followers_missed_is_one_hole),
        cmocka_unit_test(one_follower_with_the_block_disproves_a_hole),
        cmocka_unit_test(a_slow_report_still_disproves_a_hole),
        cmocka_unit_test(consecutive_missed_blocks_are_one_hole),
        cmocka_unit_test(the_builder_of_a_block_has_not_received_it),
        cmocka_unit_test(a_jump_over_a_replayed_block_is_no_gossip),
        cmocka_unit_test(a_slow_or_restarted_op_node_shows_no_hole),
        cmocka_unit_test(a_hole_can_follow_unobserved_blocks),
        cmocka_unit_test(a_successor_that_was_behind_finds_the_last_block),
        cmocka_unit_test(a_new_leader_counts_only_what_its_predecessor_has_not),
        cmocka_unit_test(a_height_can_be_a_hole_again_after_a_rewind),
        cmocka_unit_test(a_hole_ends_before_the_next_received_block),
        cmocka_unit_test(a_later_replay_does_not_hide_a_received_block),
        cmocka_unit_test(blocks_that_are_too_old_are_a_hole_unless_received),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
