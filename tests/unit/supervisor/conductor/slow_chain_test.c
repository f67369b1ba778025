/* The rounds of failover on a chain that falls behind. */
#include "three_voters.h"

#include "shared/proto/wait_reason.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void slow_down(uint64_t pace_of_b_ms, uint64_t pace_of_c_ms)
{
    f->opts.min_deadline_ms = 10000;
    f->more.failing = report_of(A)->rank_inputs.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    report_attempt(B, ATTEMPT_SLOW, 2);
    report_attempt(C, ATTEMPT_SLOW, 3);
    report_of(B)->attempt.pace_ms = pace_of_b_ms;
    report_of(C)->attempt.pace_ms = pace_of_c_ms;
}

static void an_unanswered_check_does_not_hide_a_stale_head(void **state)
{
    (void)state;
    f->more.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    report_of(B)->attempt.eligibility = report_of(C)->attempt.eligibility = ELIGIBILITY_NONE;
    const struct msg_health unanswered = {
        .is_full_check = 1, .reason = HEALTH_NODE_UNREACHABLE, .sequencer_active = NODE_DONT_KNOW};
    f->more.unsafe_timestamp = FAKE_WALL_MS / 1000 - 30;
    for (unsigned i = 0; i < 10; i++) {
        fake_deliver(f, MSG_HEALTH, &unanswered);
        fake_heads(f, f->consensus.head.number, f->consensus.head.number, NODE_YES);
        build_blocks(2, 1000);
    }
    assert_int_equal(f->record.attempt.result, ATTEMPT_SLOW);
}

static void a_leader_with_one_peer_learns_from_it_that_its_own_clock_is_slow(void **state)
{
    (void)state;
    f->consensus.servers[C].contact_age_ms = f->consensus.servers[C].report_age_ms = UINT64_MAX;
    report_of(B)->attempt.eligibility = ELIGIBILITY_NONE;
    for (unsigned i = 0; i < 40; i++) {
        if (i == 20) {
            assert_int_equal(f->record.attempt.result, ATTEMPT_NONE);
            report_of(B)->attempt.has_confirmed_clock = 1;
        }
        report_of(B)->wall_ms = FAKE_WALL_MS + f->now_ns / MS_NS + 20000;
        build_blocks(1, 1000);
    }
    assert_int_equal(f->record.attempt.result, ATTEMPT_SLOW);
}

static void build_with_own_clock_slow(unsigned count, uint64_t every_ms)
{
    for (unsigned i = 0; i < count; i++) {
        report_of(B)->wall_ms = report_of(C)->wall_ms = FAKE_WALL_MS + f->now_ns / MS_NS + 20000;
        report_of(A)->rank_inputs = f->record.rank_inputs;
        build_blocks(1, every_ms);
    }
}

static void a_leader_with_a_wrong_clock_ends_a_slow_round_only_when_the_chain_has_caught_up(void **state)
{
    (void)state;
    build_with_own_clock_slow(5, 500);
    const uint64_t round = f->record.attempt.round.number;
    report_attempt(B, ATTEMPT_SLOW, 2);
    report_gossip(A, GOSSIP_RECEIVED);
    build_with_own_clock_slow(10, 500);
    assert_int_equal(f->record.attempt.round.number, round);
    build_with_own_clock_slow(25, 500);
    assert_int_equal(f->record.attempt.round.number, round + 1);
}

static void the_fastest_voter_leads(void **state)
{
    (void)state;
    slow_down(2000, 1500);
    assert_in_range(ms_until_transfer(3000), 6000, 12000);
    assert_int_equal(f->page.wait_reason, WAIT_BLOCK_END);
    expect_target("c");
    assert_int_equal(f->record.incident.transfer.reason, LEADER_SLOW);
}

static void a_leader_that_returns_is_not_judged_by_its_first_blocks(void **state)
{
    (void)state;
    slow_down(2500, 2500);
    f->consensus.commits_total++;
    build_blocks(6, 2500);
    assert_int_equal(f->record.attempt.result, ATTEMPT_SLOW);
    follow_b();
    lead_again();
    assert_in_range(ms_until_transfer(4000), 36000, 52000);
}

static void a_leader_that_is_about_as_fast_stays_for_60_s(void **state)
{
    (void)state;
    slow_down(1010, 1050);
    assert_in_range(ms_until_transfer(1100), 72000, 90000);
}

static void a_stall_does_not_inherit_those_60_s(void **state)
{
    (void)state;
    slow_down(3000, 3000);
    build_blocks(5, 3000);
    report_attempt(B, ATTEMPT_STALLED, 2);
    report_attempt(C, ATTEMPT_STALLED, 3);
    assert_in_range(ms_until_transfer(0), 10000, 20500);
}

static void a_leader_that_catches_up_slowly_is_not_slow(void **state)
{
    (void)state;
    f->more.unsafe_timestamp -= 100;
    f->more.failing = report_of(A)->rank_inputs.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    build_blocks(60, 750);
    assert_false(is_transferring());
}

static void late_blocks_that_hold_up_the_catching_up_count(void **state)
{
    (void)state;
    f->more.unsafe_timestamp -= 1000;
    f->more.failing = report_of(A)->rank_inputs.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    for (unsigned i = 0; i < 25 && !is_transferring(); i++) {
        stay(1500, f->consensus.head.number, NODE_YES);
        build_blocks(5, 10);
    }
    assert_int_equal(f->record.attempt.result, ATTEMPT_SLOW);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TR(an_unanswered_check_does_not_hide_a_stale_head),
        TR(a_leader_with_one_peer_learns_from_it_that_its_own_clock_is_slow),
        TR(a_leader_with_a_wrong_clock_ends_a_slow_round_only_when_the_chain_has_caught_up),
        TR(the_fastest_voter_leads),
        TR(a_leader_that_returns_is_not_judged_by_its_first_blocks),
        TR(a_leader_that_is_about_as_fast_stays_for_60_s),
        TR(a_stall_does_not_inherit_those_60_s),
        TR(a_leader_that_catches_up_slowly_is_not_slow),
        TR(late_blocks_that_hold_up_the_catching_up_count),
    };
    return cmocka_run_group_tests_name("slow_chain", tests, NULL, NULL);
}
