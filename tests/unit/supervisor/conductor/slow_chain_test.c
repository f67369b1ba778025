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

static void a_leader_that_is_about_as_fast_stays_for_five_minutes(void **state)
{
    (void)state;
    slow_down(1010, 1050);
    assert_in_range(ms_until_transfer(1100), 312000, 330000);
}

static void or_for_90_s_if_gossip_drops_its_blocks(void **state)
{
    (void)state;
    slow_down(2700, 2800);
    assert_in_range(ms_until_transfer(3000), 90000, 105000);
}

/* The others stall for a minute, so gossip drops every block of the slow leader when it returns. */
static void long_stalls_shorten_those_90_s(void **state)
{
    (void)state;
    slow_down(0, 0);
    report_attempt(B, ATTEMPT_NONE, 0);
    report_attempt(C, ATTEMPT_STALLED, 1);
    follow_b();
    stay(60000, f->consensus.head.number, NODE_NO);
    report_attempt(B, ATTEMPT_STALLED, 2);
    lead_again();
    assert_in_range(ms_until_transfer(3000), 10000, 30000);
}

/* A new round would give the next voter a first attempt's deadline again. */
static void the_wait_for_the_last_block_is_no_backoff(void **state)
{
    (void)state;
    slow_down(0, 0);
    f->opts.min_deadline_ms = 25000;
    report_attempt(B, ATTEMPT_NONE, 0);
    const uint64_t round = f->record.attempt.round.number;
    assert_in_range(ms_until_transfer(0), 10000, 19000);
    assert_int_equal(f->page.wait_reason, WAIT_BLOCK_END);
    while (f->page.wait_reason == WAIT_BLOCK_END)
        stay(250, f->consensus.head.number, NODE_YES);
    stay(250, f->consensus.head.number, NODE_YES);
    assert_int_equal(f->record.attempt.result, ATTEMPT_STALLED);
    assert_int_equal(f->record.attempt.round.number, round);
}

/* "a" is one of five sequencers, and leads after "b" has failed. A recent block of 20 s gave "b" a deadline of 30 s. */
static void follow_a_failed_attempt(enum attempt_result result)
{
    (void)fake_add_server(f, "d", READY_OK);
    (void)fake_add_server(f, "e", READY_OK);
    report_of(B)->failover.deadline = (struct deadline_state){.slow_ms = 20000, .slow_number = 16};
    follow_b();
    report_attempt(B, result, 2);
    lead_again();
}

static void expect_stop_after_the_share(void)
{
    assert_in_range(ms_until_transfer(0), 8000, 8750);
    stay(250, f->consensus.head.number, NODE_YES);
    assert_int_equal(f->page.wait_reason, WAIT_TRANSFER);
}

/* Nobody has missed a deadline for the current block. The three attempts before the last must fit into 25 s anyway. */
static void an_attempt_after_unpublished_blocks_shares_the_time_that_is_left(void **state)
{
    (void)state;
    follow_a_failed_attempt(ATTEMPT_UNPUBLISHED);
    expect_stop_after_the_share();
}

static void so_does_one_after_a_stall_that_was_no_timeout(void **state)
{
    (void)state;
    follow_a_failed_attempt(ATTEMPT_REJECTED);
    expect_stop_after_the_share();
}

static void a_single_block_does_not_restore_the_allowance(void **state)
{
    (void)state;
    follow_a_failed_attempt(ATTEMPT_STALLED);
    f->consensus.commits_total++;
    build_blocks(1, 1000);
    expect_stop_after_the_share();
}

static void an_attempt_that_has_helped_does(void **state)
{
    (void)state;
    follow_a_failed_attempt(ATTEMPT_STALLED);
    f->consensus.commits_total++;
    report_gossip(A, GOSSIP_RECEIVED);
    build_blocks(6, 1000);
    assert_in_range(ms_until_transfer(0), 29000, 30500);
}

static void a_stall_does_not_inherit_those_five_minutes(void **state)
{
    (void)state;
    slow_down(3000, 3000);
    build_blocks(5, 3000);
    report_attempt(B, ATTEMPT_STALLED, 2);
    report_attempt(C, ATTEMPT_STALLED, 3);
    assert_in_range(ms_until_transfer(0), 10000, 15500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TR(an_unanswered_check_does_not_hide_a_stale_head),
        TR(a_leader_with_one_peer_learns_from_it_that_its_own_clock_is_slow),
        TR(the_fastest_voter_leads),
        TR(a_leader_that_returns_is_not_judged_by_its_first_blocks),
        TR(a_leader_that_is_about_as_fast_stays_for_five_minutes),
        TR(or_for_90_s_if_gossip_drops_its_blocks),
        TR(long_stalls_shorten_those_90_s),
        TR(the_wait_for_the_last_block_is_no_backoff),
        TR(an_attempt_after_unpublished_blocks_shares_the_time_that_is_left),
        TR(so_does_one_after_a_stall_that_was_no_timeout),
        TR(a_single_block_does_not_restore_the_allowance),
        TR(an_attempt_that_has_helped_does),
        TR(a_stall_does_not_inherit_those_five_minutes),
    };
    return cmocka_run_group_tests_name("slow_chain", tests, NULL, NULL);
}
