/* Failover from a leader whose blocks are on time but useless, because they are orphaned or in the future. */
#include "three_voters.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void a_follower_objects_to_orphaned_blocks(void **state)
{
    static const struct {
        enum head_position position;
        uint64_t objection_term;
    } rows[] = {{POSITION_ON_ORPHANED, 2}, {POSITION_ON_CHAIN, 0}, {POSITION_BELOW_ORPHANED, 2}};
    (void)state;
    follow_b();
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        fake_set_position(f, rows[i].position, 16);
        stay(500, 16, NODE_NO);
        assert_int_equal(f->record.attempt.objection_term, rows[i].objection_term);
    }
}

static void a_follower_objects_to_blocks_in_the_future(void **state)
{
    (void)state;
    follow_b();
    f->more.unsafe_timestamp += 3;
    build_with_clocks(3, 0);
    assert_int_equal(f->record.attempt.objection_term, 0);
    /* Gossip may have dropped a block that is 5 s ahead by the time that a health check finds it. */
    f->more.unsafe_timestamp = (FAKE_WALL_MS + f->now_ns / MS_NS) / 1000 + 4;
    build_with_clocks(3, 0);
    assert_int_equal(f->record.attempt.objection_term, 2);
}

static void a_leader_yields_after_an_objection_of_30_s(void **state)
{
    (void)state;
    report_of(B)->attempt.objection_term = 1;
    build_blocks(25, 1000);
    report_of(B)->attempt.objection_term = 0;
    build_blocks(3, 1000);
    report_of(B)->attempt.objection_term = 1;
    assert_in_range(ms_until_transfer(1000), 30000, 32000);
    assert_int_equal(f->record.attempt.result, ATTEMPT_STALLED);
}

static void a_short_gap_does_not_restart_that_time(void **state)
{
    (void)state;
    report_of(B)->attempt.objection_term = 1;
    build_blocks(25, 1000);
    report_of(B)->attempt.objection_term = 0;
    build_blocks(1, 1000);
    report_of(B)->attempt.objection_term = 1;
    assert_in_range(ms_until_transfer(1000), 4000, 6000);
}

static void a_successor_gets_only_6_s(void **state)
{
    (void)state;
    follow_b();
    report_of(C)->attempt.objection_term = 2;
    build_blocks(30, 1000);
    lead_again();
    report_of(C)->attempt.objection_term = 3;
    assert_in_range(ms_until_transfer(1000), 5000, 7000);
}

static void an_objection_to_an_earlier_term_is_ignored(void **state)
{
    (void)state;
    follow_b();
    report_of(C)->attempt.objection_term = 2;
    lead_again();
    assert_int_equal(ms_until_transfer(1000), NEVER_MS);
}

static void so_is_one_from_a_member_with_a_slow_clock(void **state)
{
    (void)state;
    report_of(B)->attempt.objection_term = 1;
    build_with_clocks(40, 20000);
    fake_expect_none(f, MSG_NODE_CMD);
    assert_int_equal(f->record.attempt.result, ATTEMPT_NONE);
}

static void a_leader_on_orphaned_blocks_yields_to_a_voter_that_has_left_them(void **state)
{
    (void)state;
    report_of(B)->attempt.eligibility = ELIGIBILITY_NONE;
    report_of(C)->reason = READY_OTHER_BRANCH;
    fake_set_position(f, POSITION_ON_ORPHANED, 16);
    build_blocks(29, 1000);
    assert_in_range(ms_until_transfer(0), 1000, 1500);
    expect_target("c");
}

static void a_leader_that_stalls_on_orphaned_blocks_is_not_recovering(void **state)
{
    (void)state;
    report_of(B)->attempt.eligibility = report_of(C)->attempt.eligibility = ELIGIBILITY_MAYBE;
    fake_set_position(f, POSITION_ON_ORPHANED, 16);
    assert_in_range(ms_until_transfer(0), LATE_MS, LATE_MS + 500);
}

static void the_safe_lag_does_not_excuse_orphaned_blocks(void **state)
{
    (void)state;
    f->opts.max_safe_lag = 10;
    report_of(B)->safe_head = report_of(C)->safe_head = f->more.safe_head = fake_block(6);
    assert_int_equal(ms_until_transfer(0), NEVER_MS);
    fake_set_position(f, POSITION_ON_ORPHANED, 16);
    assert_in_range(ms_until_transfer(0), 0, 12500 + LATE_MS);
}

static void a_leader_that_has_failed_gets_no_time_to_leave_orphaned_blocks(void **state)
{
    (void)state;
    report_of(B)->attempt.eligibility = report_of(C)->attempt.eligibility = ELIGIBILITY_NONE;
    report_gossip(B, GOSSIP_MISSING);
    report_gossip(C, GOSSIP_MISSING);
    build_blocks(2, 1000);
    assert_int_equal(f->record.attempt.result, ATTEMPT_UNPUBLISHED);
    fake_set_position(f, POSITION_ON_ORPHANED, 18);
    build_blocks(2, 1000);
    assert_int_equal(f->record.attempt.result, ATTEMPT_STALLED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TR(a_follower_objects_to_orphaned_blocks),
        TR(a_follower_objects_to_blocks_in_the_future),
        TR(a_leader_yields_after_an_objection_of_30_s),
        TR(a_short_gap_does_not_restart_that_time),
        TR(a_successor_gets_only_6_s),
        TR(an_objection_to_an_earlier_term_is_ignored),
        TR(so_is_one_from_a_member_with_a_slow_clock),
        TR(a_leader_on_orphaned_blocks_yields_to_a_voter_that_has_left_them),
        TR(a_leader_that_stalls_on_orphaned_blocks_is_not_recovering),
        TR(the_safe_lag_does_not_excuse_orphaned_blocks),
        TR(a_leader_that_has_failed_gets_no_time_to_leave_orphaned_blocks),
    };
    return cmocka_run_group_tests_name("objection", tests, NULL, NULL);
}
