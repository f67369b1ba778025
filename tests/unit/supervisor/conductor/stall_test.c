/* The measurement of stalls, at 1 s blocks. */
#include "tests/unit/supervisor/conductor/stall_fixture.h"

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

static void hand_over_with_a_late_block(enum election_cause cause)
{
    win(10);
    run_ms(3000);
    lose_leader(cause, LEADER_LATE);
    in.term++;
    in.knows_leader = true;
    in.election = (struct cause){0};
    run_ms(600);
    apply(HEAD_SOURCE_OLD, 11, 2);
    update();
    expect_end(3600, "b was late");
}

static void a_leader_reports_the_late_block_that_its_successor_commits(void **state)
{
    (void)state;
    hand_over_with_a_late_block(ELECTION_TRANSFER);
}

static void so_does_a_leader_that_has_stepped_down(void **state)
{
    (void)state;
    hand_over_with_a_late_block(ELECTION_STEP_DOWN);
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
    win_with(10, 9000);
    const struct gap other = {.head = s.gap.head,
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
    stall_merge(&s, &in, &(struct gap){.head = s.gap.head, .since_ms = in.now_ms, .basis = STALL_BASIS_SEEN});
    commit();
    expect_end(600200, "the connection to a closed");
}

static void after_a_restart_of_all_members_the_timestamp_counts(void **state)
{
    (void)state;
    win_with(10, 600);
    commit();
    expect_end(600000, "no running member");
    assert_int_equal(last.gap.basis, STALL_BASIS_TIMESTAMP);
}

/* The log is applied, the sequencer started and its first block committed before the supervisor looks. */
static void an_outage_is_whole_if_one_input_shows_its_end(void **state)
{
    (void)state;
    be_elected();
    in.is_leader = true;
    update();
    apply(HEAD_SOURCE_OLD, 10, 19);
    in.now_ms += 100;
    apply(HEAD_SOURCE_OWN, 11, 18);
    update();
    expect_end(19100, "no running member");
}

/* Its leader would take that member's word, and shorten the outage. */
static void a_follower_that_applies_its_log_late_has_seen_no_commit(void **state)
{
    (void)state;
    in.knows_leader = true;
    run_ms(3000);
    apply(HEAD_SOURCE_OLD, 10, 19);
    update();
    assert_int_equal(s.gap.basis, STALL_BASIS_NONE);
}

static void the_estimate_uses_the_clocks_that_are_known_at_the_end(void **state)
{
    (void)state;
    clock_error_ms = 7200000;
    win_with(10, 19);
    clock_error_ms = 0;
    commit();
    expect_end(19000, "no running member");
    assert_false(last.gap.is_unmeasured);
}

static void an_outage_of_unknown_length_is_a_stall(void **state)
{
    for (int is_confirmed = 0; is_confirmed < 2; is_confirmed++) {
        (void)start(state);
        in.is_wall_confirmed = is_confirmed;
        clock_error_ms = is_confirmed ? -7200000 : -19000;
        win_with(10, 19);
        run_ms(100);
        commit();
        expect_end(100, "no running member");
        assert_true(last.gap.is_unmeasured);
    }
}

static void a_suspended_supervisor_finds_exactly_the_stalls_that_it_has_missed(void **state)
{
    (void)state;
    win(10);
    commit();
    for (unsigned i = 0; i < 20; i++) {
        in.now_ms += i == 12 ? 4000 : 1000;
        apply(HEAD_SOURCE_OWN, head + 1, 0);
    }
    update();
    expect_end(4000, "b was late");
    assert_int_equal(last.gap.head.number, 23);
}

/* This node returns in a halt, and only then gets the last block before it. */
static void the_whole_gap_of_a_halt_counts_from_a_block_that_was_learned_late(void **state)
{
    (void)state;
    in.now_ms += 17000;
    apply(HEAD_SOURCE_LEADER, 11, 16);
    update();
    in.is_halted = true;
    run_ms(4000);
    win(11);
    in.is_halted = false;
    commit();
    assert_int_equal(whole_ms, 20000);
}

/* Its consensus worker wakes, and commits the block in flight before it learns of the successor. */
static void a_leader_that_has_hung_reports_no_stall_while_its_op_node_got_blocks(void **state)
{
    (void)state;
    win(10);
    commit();
    in.node_number = 16;
    run_ms(5000);
    commit();
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK], 0);
}

static void adopted_blocks_after_a_restore_are_no_stall(void **state)
{
    (void)state;
    in.awaits_resume = true;
    win_with(10, 600);
    apply(HEAD_SOURCE_MOVE, 600, 0);
    run_ms(1000);
    in.awaits_resume = false;
    assert_int_equal(whole_ms, 0);
    apply(HEAD_SOURCE_OWN, 601, 9);
    update();
    assert_int_equal(whole_ms, 10000);
    assert_int_equal(s.whole.head.number, 600);
}

static void an_override_ends_the_stall_when_its_blocks_appear(void **state)
{
    (void)state;
    lose_leader(ELECTION_SILENCE, LEADER_REASON_NONE);
    for (unsigned second = 1; second <= 60; second++) {
        in.node_number = second <= 8 ? 10 : 10 + second;
        in.node_ms = in.now_ms + 1000;
        run_ms(1000);
    }
    win(10);
    apply(HEAD_SOURCE_MOVE, 70, 0);
    update();
    commit();
    expect_end(8000, "a went silent");
}

static void the_blocks_of_the_go_conductor_are_no_stall(void **state)
{
    (void)state;
    in.is_halted = true;
    run_ms(60000);
    in.is_halted = false;
    win(10);
    apply(HEAD_SOURCE_OWN, 71, 0);
    update();
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK], 0);
    assert_int_equal(whole_ms, 0);
}

static void refused_commits_explain_a_stall(void **state)
{
    (void)state;
    run_ms(3000);
    lose_leader(ELECTION_TRANSFER, LEADER_REFUSES_COMMITS);
    win(10);
    commit();
    expect_end(3000, "a transferred leadership: its conductor refused the commits");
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
    in.awaits_resume = true;
    win_with(10, 600);
    run_ms(60000);
    in.awaits_resume = false;
    run_ms(4000);
    commit();
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK] + counts[STALL_CONTINUES], 0);
}

static void a_slow_chain_is_reported_once_a_minute(void **state)
{
    (void)state;
    win(10);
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
        cmocka_unit_test_setup(a_leader_reports_the_late_block_that_its_successor_commits, follow),
        cmocka_unit_test_setup(so_does_a_leader_that_has_stepped_down, follow),
        cmocka_unit_test_setup(a_leader_that_has_hung_reports_no_stall_while_its_op_node_got_blocks, follow),
        cmocka_unit_test_setup(the_whole_gap_of_a_halt_counts_from_a_block_that_was_learned_late, follow),
        cmocka_unit_test_setup(a_block_that_is_learned_late_counts_as_on_time, follow),
        cmocka_unit_test_setup(a_successor_is_not_blamed_for_a_late_leader, follow),
        cmocka_unit_test_setup(a_member_that_missed_the_first_cause_learns_it, follow),
        cmocka_unit_test_setup(a_repair_is_not_the_cause, follow),
        cmocka_unit_test_setup(a_late_health_check_explains_a_stall_that_a_rewind_does_not_end, follow),
        cmocka_unit_test_setup(a_restarted_node_learns_from_a_member_that_saw_the_stall, start),
        cmocka_unit_test_setup(it_does_so_even_if_only_it_has_the_block_that_was_in_flight, start),
        cmocka_unit_test_setup(after_a_restart_of_all_members_the_timestamp_counts, start),
        cmocka_unit_test_setup(an_outage_is_whole_if_one_input_shows_its_end, start),
        cmocka_unit_test_setup(a_follower_that_applies_its_log_late_has_seen_no_commit, start),
        cmocka_unit_test_setup(the_estimate_uses_the_clocks_that_are_known_at_the_end, start),
        cmocka_unit_test_setup(an_outage_of_unknown_length_is_a_stall, start),
        cmocka_unit_test_setup(a_suspended_supervisor_finds_exactly_the_stalls_that_it_has_missed, follow),
        cmocka_unit_test_setup(adopted_blocks_after_a_restore_are_no_stall, start),
        cmocka_unit_test_setup(an_override_ends_the_stall_when_its_blocks_appear, follow),
        cmocka_unit_test_setup(the_blocks_of_the_go_conductor_are_no_stall, follow),
        cmocka_unit_test_setup(refused_commits_explain_a_stall, follow),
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
