/* What is done with an op-node, by where it stands. */
#include "supervisor/conductor/decide/course.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MS UINT64_C(1000000)
#define THEN (500000 * MS)

enum who { FOLLOWER, LEADER, REBUILDING_LEADER };

static struct course choose(enum placement placement, enum who who, uint64_t passed_ms)
{
    return course_choose(&(struct course_input){.now_ns = THEN + passed_ms * MS,
                                                .placement = placement,
                                                .placed_ns = THEN,
                                                .went_back_ns = THEN,
                                                .leads = who != FOLLOWER,
                                                .sequences = who == REBUILDING_LEADER});
}

static void test_the_table(void **state)
{
    static const struct {
        enum placement placement;
        enum who who;
        uint64_t passed_ms;
        enum course_way way;
        enum ready_reason reason;
    } rows[] = {
        {PLACED_ON_CHAIN, FOLLOWER, 0, WAY_JOIN, READY_OK},
        {PLACED_ON_CHAIN, LEADER, 0, WAY_JOIN, READY_OK},
        /* Doubt holds up a handover for 3 s, and feeding for 30 s. */
        {PLACED_IN_DOUBT, LEADER, 2999, WAY_OWN_HEAD, READY_COMPARING},
        {PLACED_IN_DOUBT, REBUILDING_LEADER, 2999, WAY_WAIT, READY_COMPARING},
        {PLACED_IN_DOUBT, LEADER, 3000, WAY_OWN_HEAD, READY_OTHER_BRANCH},
        {PLACED_IN_DOUBT, LEADER, 30000, WAY_JOIN, READY_OK},
        {PLACED_IN_DOUBT, FOLLOWER, 0, WAY_WAIT, READY_COMPARING},
        {PLACED_IN_DOUBT, FOLLOWER, 29999, WAY_WAIT, READY_COMPARING},
        {PLACED_IN_DOUBT, FOLLOWER, 30000, WAY_JOIN, READY_OK},
        {PLACED_TOO_DEEP, LEADER, 2999, WAY_WAIT, READY_COMPARING},
        {PLACED_TOO_DEEP, LEADER, 3000, WAY_WAIT, READY_OTHER_BRANCH},
        {PLACED_TOO_DEEP, FOLLOWER, 30000, WAY_JOIN, READY_OK},
        /* Blocks that must go are never posted again. */
        {PLACED_LEFT, FOLLOWER, 900000, WAY_WAIT, READY_OK},
        {PLACED_LEFT, LEADER, 900000, WAY_WAIT, READY_OK},
        {PLACED_DOOMED, FOLLOWER, 0, WAY_WAIT, READY_OK},
        {PLACED_DOOMED, LEADER, 29999, WAY_JOIN, READY_OK},
        {PLACED_DOOMED, LEADER, 30000, WAY_JOIN, READY_OTHER_BRANCH},
        {PLACED_DEAD, FOLLOWER, 0, WAY_WAIT, READY_OTHER_BRANCH},
        {PLACED_DEAD, LEADER, 0, WAY_OWN_HEAD, READY_OTHER_BRANCH},
        {PLACED_DEAD, REBUILDING_LEADER, 900000, WAY_WAIT, READY_OTHER_BRANCH},
        {PLACED_ELSEWHERE, FOLLOWER, 0, WAY_WAIT, READY_OTHER_BRANCH},
        {PLACED_ELSEWHERE, LEADER, 0, WAY_JOIN, READY_OTHER_BRANCH},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct course c = choose(rows[i].placement, rows[i].who, rows[i].passed_ms);
        if (c.way != rows[i].way || c.reason != rows[i].reason)
            fail_msg("row %zu: way %d, reason %d", i, (int)c.way, (int)c.reason);
    }
}

static void test_only_proof_resets_and_only_a_leader_sequences(void **state)
{
    (void)state;
    for (enum placement p = PLACED_ON_CHAIN; p <= PLACED_ELSEWHERE; p++)
        for (enum who who = FOLLOWER; who <= REBUILDING_LEADER; who++)
            for (uint64_t ms = 0; ms < 100000; ms += 1000) {
                assert_int_equal(choose(p, who, ms).must_reset, p == PLACED_DOOMED || p == PLACED_DEAD);
                assert_true(who == LEADER || choose(p, who, ms).way != WAY_OWN_HEAD);
            }
}

static void test_what_a_new_l1_head_changes(void **state)
{
    static const struct {
        enum placement placement;
        bool leads;
        enum course_way if_outdated, if_new_l1_head;
    } rows[] = {
        {PLACED_IN_DOUBT, true, WAY_REJOIN, WAY_WAIT}, {PLACED_IN_DOUBT, false, WAY_WAIT, WAY_WAIT},
        {PLACED_DEAD, true, WAY_WAIT, WAY_OWN_HEAD},   {PLACED_DEAD, false, WAY_WAIT, WAY_WAIT},
        {PLACED_LEFT, true, WAY_WAIT, WAY_WAIT},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct course_input outdated = {.now_ns = THEN + LIMIT_COMPARE_MS * MS,
                                        .placement = rows[i].placement,
                                        .placed_ns = THEN,
                                        .went_back_ns = THEN,
                                        .leads = rows[i].leads,
                                        .sequences = rows[i].leads};
        struct course_input moved = outdated;
        outdated.is_outdated = moved.has_new_l1_head = true;
        if (course_choose(&outdated).way != rows[i].if_outdated || course_choose(&moved).way != rows[i].if_new_l1_head)
            fail_msg("row %zu", i);
        outdated.now_ns--; /* a voter that is ready may still take over */
        assert_int_equal(course_choose(&outdated).way, WAY_WAIT);
    }
}

/* Only a reset makes op-node forget its next origin. A running sequencer would reset at each block, unseen. */
static void test_blocks_that_it_left_come_back_with_a_stop(void **state)
{
    struct course_input in = {.placement = PLACED_ON_CHAIN, .leads = true, .sequences = true};
    (void)state;
    assert_int_equal(course_choose(&in).way, WAY_JOIN);
    in.has_gone_back = true;
    assert_int_equal(course_choose(&in).way, WAY_REJOIN);
}

static void test_a_client_that_takes_any_block_is_led_only_with_proof(void **state)
{
    static const struct {
        enum placement placement;
        bool leads;
        struct course want;
    } rows[] = {
        {PLACED_ON_CHAIN, true, {.way = WAY_JOIN}},
        {PLACED_IN_DOUBT, true, {.way = WAY_JOIN}},
        {PLACED_TOO_DEEP, false, {.way = WAY_JOIN}},
        {PLACED_LEFT, true, {.way = WAY_WAIT}},
        {PLACED_DOOMED, true, {.way = WAY_WAIT, .may_go_back = true, .must_stop = true}},
        {PLACED_DOOMED, false, {.way = WAY_WAIT, .must_stop = true}},
        {PLACED_DEAD, false, {.way = WAY_REJOIN, .reason = READY_OTHER_BRANCH, .may_go_back = true, .must_stop = true}},
        {PLACED_ELSEWHERE,
         true,
         {.way = WAY_REJOIN, .reason = READY_OTHER_BRANCH, .may_go_back = true, .must_stop = true}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct course *want = &rows[i].want;
        const struct course c = course_choose(
            &(struct course_input){.placement = rows[i].placement, .leads = rows[i].leads, .client_kind = CLIENT_KONA});
        if (c.way != want->way || c.reason != want->reason || c.may_go_back != want->may_go_back ||
            c.must_stop != want->must_stop)
            fail_msg("row %zu", i);
    }
}

static void test_no_client_gets_what_harms_it(void **state)
{
    (void)state;
    for (enum client_kind kind = CLIENT_AUTO; kind < CLIENT_KIND_COUNT; kind++)
        for (enum placement p = PLACED_ON_CHAIN; p <= PLACED_ELSEWHERE; p++)
            for (unsigned i = 0; i < 8; i++) {
                const struct course c = course_choose(&(struct course_input){
                    .placement = p, .leads = i & 1, .sequences = i & 2, .has_new_l1_head = i & 4, .client_kind = kind});
                assert_int_equal(c.must_reset, kind != CLIENT_KONA && (p == PLACED_DOOMED || p == PLACED_DEAD));
                assert_true(c.way != WAY_OWN_HEAD || (kind != CLIENT_KONA && kind != CLIENT_BASE));
                assert_true(kind == CLIENT_KONA || (!c.may_go_back && !c.must_stop));
            }
}

static void test_posts_lead_off_a_branch_but_never_below_the_safe_head(void **state)
{
    struct course_input in = {.placement = PLACED_ON_CHAIN, .leads = true, .client_kind = CLIENT_KONA};
    (void)state;
    assert_false(course_choose(&in).may_go_back);
    in.is_off_the_head = true;
    assert_true(course_choose(&in).may_go_back);
    in.placement = PLACED_DOOMED;
    in.is_safe_above = true;
    assert_false(course_choose(&in).may_go_back);
    assert_true(course_choose(&in).must_stop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_posts_lead_off_a_branch_but_never_below_the_safe_head),
        cmocka_unit_test(test_the_table),
        cmocka_unit_test(test_only_proof_resets_and_only_a_leader_sequences),
        cmocka_unit_test(test_what_a_new_l1_head_changes),
        cmocka_unit_test(test_blocks_that_it_left_come_back_with_a_stop),
        cmocka_unit_test(test_a_client_that_takes_any_block_is_led_only_with_proof),
        cmocka_unit_test(test_no_client_gets_what_harms_it),
    };
    return cmocka_run_group_tests_name("course", tests, NULL, NULL);
}
