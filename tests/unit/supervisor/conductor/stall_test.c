/* The measurement of stalls, at 1 s blocks. */
#include "supervisor/conductor/incident/stall.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct stall s;
static struct stall_input in;
static struct stall_result last;
static unsigned counts[STALL_ENDED_BY_HALT + 1];

static void update(void)
{
    const struct stall_result result = stall_update(&s, &in);
    counts[result.news]++;
    if (result.news != STALL_NO_NEWS)
        last = result;
}

static void run_ms(int64_t ms)
{
    for (; ms > 0; ms -= 100) {
        in.now_ms += 100;
        update();
    }
}

static void set_head(uint64_t number)
{
    in.head.number = number;
    in.head_changed_ms = in.now_ms;
    update();
}

static void commit(void)
{
    in.commits++;
    set_head(in.head.number + 1);
}

static void lose_leader(enum election_cause cause, enum leader_reason reason)
{
    in.knows_leader = in.is_elected = in.is_leader = false;
    in.leader = (struct cause){0};
    in.election = (struct cause){"a", cause, {.reason = reason}};
    update();
}

/* This node, b, wins the election, and applies its log up to `head`. */
static void win(uint64_t head)
{
    in.term++;
    in.knows_leader = in.is_elected = true;
    in.lacks_quorum = false;
    in.leader = (struct cause){.leader = "b"};
    if (head != in.head.number)
        set_head(head);
    in.is_leader = true;
    update();
}

static int start(void **state)
{
    (void)state;
    s = (struct stall){0};
    in = (struct stall_input){.now_ms = 5000, .block_time_ms = 1000, .is_consensus_up = true, .term = 2};
    memset(counts, 0, sizeof counts);
    update();
    return 0;
}

/* This node follows a, which has just committed block 10. */
static int follow(void **state)
{
    (void)start(state);
    in.knows_leader = true;
    in.leader = (struct cause){.leader = "a"};
    for (uint64_t number = 8; number <= 10; number++) {
        run_ms(1000);
        set_head(number);
    }
    return 0;
}

static void expect_end(int64_t length_ms, const char *text)
{
    char cause[CAUSE_TEXT_SIZE];
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK], 1);
    assert_int_equal(last.length_ms, length_ms);
    cause_describe(&last.gap.cause, cause);
    assert_non_null(strstr(cause, text));
}

static void a_failover_within_two_block_times_is_no_stall(void **state)
{
    (void)state;
    run_ms(900);
    lose_leader(ELECTION_CLOSED, LEADER_REASON_NONE);
    win(10);
    run_ms(1100);
    commit();
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK] + counts[STALL_CONTINUES], 0);
}

static void a_follower_reports_nothing(void **state)
{
    (void)state;
    run_ms(9000);
    assert_true(stall_is_ongoing(&s, &in));
    set_head(11);
    assert_false(stall_is_ongoing(&s, &in));
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK] + counts[STALL_CONTINUES], 0);
}

static void the_block_in_flight_does_not_end_a_quorum_loss(void **state)
{
    (void)state;
    run_ms(500);
    lose_leader(ELECTION_SILENCE, LEADER_REASON_NONE);
    in.lacks_quorum = true;
    run_ms(60000);
    assert_int_equal(counts[STALL_CONTINUES], 1);
    win(11);
    run_ms(500);
    commit();
    expect_end(61000, "a went silent");
    assert_true(last.gap.lacked_quorum);
}

static void a_witness_keeps_the_account_of_a_short_one(void **state)
{
    (void)state;
    const int64_t since_ms = in.now_ms;
    in.block_time_ms = 5000;
    lose_leader(ELECTION_CLOSED, LEADER_REASON_NONE);
    in.lacks_quorum = true;
    run_ms(6000);
    win(11);
    assert_int_equal(s.gap.head.number, 11);
    assert_int_equal(s.gap.since_ms, since_ms);
    assert_true(s.gap.lacked_quorum);
}

/* The old leader has reported its slow block, and transfers leadership before this node learns of the commit. */
static void the_last_block_before_a_transfer_ends_a_stall(void **state)
{
    (void)state;
    run_ms(3000);
    lose_leader(ELECTION_TRANSFER, LEADER_OUTRANKED);
    win(11);
    run_ms(1000);
    commit();
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK], 0);
}

/* a has committed block 11 on time, and has frozen before its next heartbeat. */
static void a_block_that_is_learned_late_counts_as_on_time(void **state)
{
    (void)state;
    run_ms(2100);
    lose_leader(ELECTION_SILENCE, LEADER_REASON_NONE);
    win(11);
    run_ms(100);
    commit();
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK], 0);
    assert_int_equal(s.ended_length_ms, 1200);
}

/* This node has learned of the last block late, so a transfers before the gap counts as a stall here. */
static void a_successor_is_not_blamed_for_a_late_leader(void **state)
{
    (void)state;
    run_ms(1900);
    lose_leader(ELECTION_TRANSFER, LEADER_LATE);
    win(10);
    run_ms(2100);
    commit();
    expect_end(4000, "a was late");
    assert_string_equal(cause_name(&last.gap.cause), "leader_late");
}

/* a transfers to c before its reason has reached this node, and c fails too. */
static void a_member_that_missed_the_first_cause_learns_it(void **state)
{
    struct gap other = s.gap;
    (void)state;
    run_ms(400);
    in.term++;
    in.leader = in.election = (struct cause){.leader = "c"};
    run_ms(700);
    in.knows_leader = false;
    in.election = (struct cause){"c", ELECTION_TRANSFER, {.reason = LEADER_REJECTED}};
    update();
    win(10);
    run_ms(2000);

    other.cause = (struct cause){"a", ELECTION_TRANSFER, {.reason = LEADER_REQUESTED}};
    stall_merge(&s, &in, &other);
    assert_string_equal(s.gap.cause.leader, "c");
    other.cause = (struct cause){"a", ELECTION_TRANSFER, {LEADER_NOT_READY, READY_NODE_DOWN}};
    stall_merge(&s, &in, &other);
    other.cause = (struct cause){"c", ELECTION_SILENCE, {0}};
    stall_merge(&s, &in, &other);
    commit();
    expect_end(3100, "a transferred leadership: op-node is down");
}

static void a_repair_is_not_the_cause(void **state)
{
    (void)state;
    run_ms(20000);
    in.leader.state = (struct leader_state){LEADER_NOT_READY, READY_NODE_DOWN};
    run_ms(1000);
    lose_leader(ELECTION_CLOSED, LEADER_REASON_NONE);
    win(10);
    commit();
    expect_end(21000, "a was late: its next block was overdue");
}

static void a_late_health_check_explains_a_stall_that_a_rewind_does_not_end(void **state)
{
    (void)state;
    run_ms(4000);
    in.leader.state = (struct leader_state){LEADER_NOT_READY, READY_AWAITS_EVIDENCE};
    run_ms(1000);
    lose_leader(ELECTION_TRANSFER, LEADER_REQUESTED);
    win(10);
    set_head(5);
    run_ms(1000);
    commit();
    expect_end(6000, "a stopped committing blocks: op-node rewound");
}

static void a_restarted_node_learns_from_a_member_that_saw_the_stall(void **state)
{
    (void)state;
    in.head_age_ms = 9000000;
    win(10);
    const struct gap other = {.head = in.head,
                              .since_ms = in.now_ms - 600000,
                              .basis = STALL_BASIS_SEEN,
                              .cause = {"a", ELECTION_CLOSED, {0}}};
    struct gap behind = other;
    behind.head.number--;
    behind.since_ms -= 60000;
    stall_merge(&s, &in, &behind);
    stall_merge(&s, &in, &other);
    commit();
    expect_end(600000, "the connection to a closed");
}

static void it_does_so_even_if_only_it_has_the_block_that_was_in_flight(void **state)
{
    (void)state;
    win(11);
    const struct gap other = {.head = {10},
                              .since_ms = in.now_ms - 600000,
                              .basis = STALL_BASIS_SEEN,
                              .lacked_quorum = true,
                              .cause = {"a", ELECTION_CLOSED, {0}}};
    stall_merge(&s, &in, &other);
    run_ms(200);
    stall_merge(&s, &in, &(struct gap){.head = in.head, .since_ms = in.now_ms, .basis = STALL_BASIS_SEEN});
    commit();
    expect_end(600200, "the connection to a closed");
}

static void after_a_restart_of_all_members_the_timestamp_counts(void **state)
{
    (void)state;
    in.head_age_ms = 600000;
    win(10);
    commit();
    expect_end(600000, "no running member");
    assert_int_equal(last.gap.basis, STALL_BASIS_TIMESTAMP);
}

static void a_suspended_supervisor_invents_no_stall(void **state)
{
    (void)state;
    win(10);
    commit();
    in.now_ms += 9000;
    in.commits += 9;
    set_head(20);
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK], 0);
}

static void a_halt_ends_a_stall_and_is_none(void **state)
{
    (void)state;
    win(10);
    run_ms(5000);
    in.is_halted = true;
    update();
    assert_int_equal(last.length_ms, 5000);
    run_ms(60000);
    in.is_halted = false;
    run_ms(5000);
    commit();
    assert_int_equal(counts[STALL_ENDED_BY_HALT], 1);
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK], 0);
}

static void a_stall_after_a_halt_names_the_first_leader_that_was_late(void **state)
{
    (void)state;
    in.is_halted = true;
    run_ms(5000);
    in.is_halted = false;
    run_ms(2300);
    lose_leader(ELECTION_TRANSFER, LEADER_LATE);
    win(10);
    run_ms(15000);
    commit();
    assert_int_equal(last.news, STALL_ENDED_BY_BLOCK);
    assert_string_equal(last.gap.cause.leader, "a");
}

static void the_beginning_of_a_halt_by_pausing_is_no_stall(void **state)
{
    (void)state;
    win(10);
    in.halt_notice_ms = 11000;
    run_ms(12000);
    assert_false(stall_is_ongoing(&s, &in));
    in.is_halted = true;
    update();
    assert_int_equal(counts[STALL_ENDED_BY_HALT] + counts[STALL_CONTINUES], 0);
}

static void a_paused_leader_can_stall(void **state)
{
    (void)state;
    win(10);
    in.halt_notice_ms = 11000;
    run_ms(9000);
    commit();
    expect_end(9000, "b was late");
}

static void a_stall_between_two_inputs_has_a_cause(void **state)
{
    (void)state;
    win(10);
    in.leader.state.reason = LEADER_SLOW;
    run_ms(2000);
    in.now_ms += 50;
    commit();
    expect_end(2050, "b was late: its blocks were so slow");
}

static void a_new_leader_is_not_its_own_predecessor(void **state)
{
    (void)state;
    lose_leader(ELECTION_TRANSFER, LEADER_LATE);
    win(11);
    in.election = (struct cause){"b", ELECTION_TRANSFER, {0}};
    run_ms(3000);
    commit();
    expect_end(3000, "b was late");
}

static void rejected_starts_explain_a_stall_that_has_begun(void **state)
{
    (void)state;
    run_ms(3000);
    lose_leader(ELECTION_TRANSFER, LEADER_REJECTED);
    win(10);
    commit();
    expect_end(3000, "a transferred leadership: op-node rejected its starts");
}

static void a_new_cluster_waits_for_its_operator(void **state)
{
    (void)state;
    in.head_age_ms = 600000;
    in.awaits_resume = true;
    win(10);
    run_ms(60000);
    in.awaits_resume = false;
    run_ms(4000);
    commit();
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK] + counts[STALL_CONTINUES], 0);
}

static void a_slow_chain_is_reported_once_a_minute(void **state)
{
    (void)state;
    win(in.head.number);
    commit();
    for (unsigned i = 0; i < 14; i++) {
        run_ms(5000);
        commit();
    }
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK], 2);
    assert_int_equal(counts[STALL_REPEATED], 12);
    assert_in_range(counts[STALL_CONTINUES], 1, 2);
    run_ms(11000);
    assert_int_equal(last.news, STALL_CONTINUES);
    commit();
    assert_int_equal(last.news, STALL_ENDED_BY_BLOCK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_failover_within_two_block_times_is_no_stall, follow),
        cmocka_unit_test_setup(a_follower_reports_nothing, follow),
        cmocka_unit_test_setup(the_block_in_flight_does_not_end_a_quorum_loss, follow),
        cmocka_unit_test_setup(a_witness_keeps_the_account_of_a_short_one, follow),
        cmocka_unit_test_setup(the_last_block_before_a_transfer_ends_a_stall, follow),
        cmocka_unit_test_setup(a_block_that_is_learned_late_counts_as_on_time, follow),
        cmocka_unit_test_setup(a_successor_is_not_blamed_for_a_late_leader, follow),
        cmocka_unit_test_setup(a_member_that_missed_the_first_cause_learns_it, follow),
        cmocka_unit_test_setup(a_repair_is_not_the_cause, follow),
        cmocka_unit_test_setup(a_late_health_check_explains_a_stall_that_a_rewind_does_not_end, follow),
        cmocka_unit_test_setup(a_restarted_node_learns_from_a_member_that_saw_the_stall, start),
        cmocka_unit_test_setup(it_does_so_even_if_only_it_has_the_block_that_was_in_flight, start),
        cmocka_unit_test_setup(after_a_restart_of_all_members_the_timestamp_counts, start),
        cmocka_unit_test_setup(a_suspended_supervisor_invents_no_stall, follow),
        cmocka_unit_test_setup(a_halt_ends_a_stall_and_is_none, follow),
        cmocka_unit_test_setup(a_stall_after_a_halt_names_the_first_leader_that_was_late, follow),
        cmocka_unit_test_setup(the_beginning_of_a_halt_by_pausing_is_no_stall, follow),
        cmocka_unit_test_setup(a_paused_leader_can_stall, follow),
        cmocka_unit_test_setup(a_stall_between_two_inputs_has_a_cause, follow),
        cmocka_unit_test_setup(a_new_leader_is_not_its_own_predecessor, follow),
        cmocka_unit_test_setup(rejected_starts_explain_a_stall_that_has_begun, follow),
        cmocka_unit_test_setup(a_new_cluster_waits_for_its_operator, start),
        cmocka_unit_test_setup(a_slow_chain_is_reported_once_a_minute, start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
