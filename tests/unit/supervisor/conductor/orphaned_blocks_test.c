/* What op-node is told when it is not simply on the chain: resets, restarts and transfers, and blocks in parts. The
 * consensus head is 10. */
#include "fixture.h"
#include "shared/base/min_max.h"

#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

static void set_l1_head(uint64_t number)
{
    f->more.l1_head = f->more.facts.node_l1.head = fake_block(number);
    f->more.l1_timestamp = number * L1_SLOT_S;
}

static int setup_leader(void **state)
{
    (void)setup(state);
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    set_l1_head(50);
    f->more.unsafe_origin = fake_block(45);
    fake_heads(f, 10, 10, NODE_YES);
    return 0;
}

static int setup_follower(void **state)
{
    (void)setup(state);
    fake_workers_up(f);
    fake_add_server(f, "b", READY_OK);
    fake_set_head(f, 10);
    fake_leadership(f, 1, false, "b");
    set_l1_head(50);
    f->more.unsafe_origin = fake_block(45);
    fake_heads(f, 10, 10, NODE_NO);
    f->sent_count = 0;
    return 0;
}

static unsigned count_commands(enum node_verb verb)
{
    unsigned count = 0;
    for (size_t i = 0; i < f->sent_count; i++)
        count += f->sent[i].type == MSG_NODE_CMD && f->sent[i].body.node_cmd.verb == verb;
    return count;
}

static void rewind_op_node_to_7(enum node_tristate active)
{
    f->more.rewind_count++;
    f->more.rewound_from = fake_block(10);
    f->more.rewound_to = fake_block(7);
    fake_heads(f, 7, 7, active);
}

static void rewind_consensus_to_7(void)
{
    fake_set_head(f, 7);
    fake_deliver(f, MSG_HEAD_EVENT, &(struct msg_head_event){.kind = HEAD_REWOUND, .term = 1, .block = fake_block(7)});
}

/* ---- resets ---- */

static void test_no_reset_without_evidence(void **state)
{
    (void)state;
    f->more.facts.l1_reorg_number = 50;
    f->consensus.servers[1].report.reason = READY_AWAITS_EVIDENCE;
    stay(5000, 10, NODE_NO);
    rewind_op_node_to_7(NODE_NO);
    fake_set_position(f, POSITION_REWOUND, 7);
    for (uint64_t l1 = 51; l1 < 55; l1++) {
        set_l1_head(l1);
        stay(12000, 7, NODE_NO);
    }
    fake_expect_none(f, MSG_NODE_CMD);
}

static void test_discarded_blocks_cause_resets_until_op_node_rewinds(void **state)
{
    (void)state;
    fake_set_position(f, POSITION_ON_DISCARDED, 10);
    stay(5000, 10, NODE_NO);
    assert_int_equal(f->record.reason, READY_OTHER_BRANCH);
    assert_int_equal(expect_command(NODE_CMD_RESET).body.node_cmd.head.number, 45);
    assert_int_equal(f->sent_count, 0); /* one is enough until L1 has moved, and nothing is posted to wake it */
    set_l1_head(52);
    stay(5000, 10, NODE_NO);
    (void)expect_command(NODE_CMD_RESET);
    set_l1_head(54);
    rewind_op_node_to_7(NODE_NO); /* consensus has not heard of that yet */
    stay(5000, 7, NODE_NO);
    assert_int_equal(f->sent_count, 0);
}

static unsigned count_resets_at(uint64_t l1)
{
    f->sent_count = 0;
    set_l1_head(l1);
    stay(500, 10, NODE_NO);
    return count_commands(NODE_CMD_RESET);
}

static void test_the_pause_between_resets_doubles(void **state)
{
    static const uint64_t PAUSES_L1_BLOCKS[] = {2, 4, 8, 16, 32, 64, 128, 128, 128};
    uint64_t l1 = 50;
    (void)state;
    fake_set_position(f, POSITION_ON_DISCARDED, 10);
    assert_int_equal(count_resets_at(l1), 1);
    for (size_t i = 0; i < sizeof PAUSES_L1_BLOCKS / sizeof PAUSES_L1_BLOCKS[0]; i++) {
        l1 += PAUSES_L1_BLOCKS[i];
        assert_int_equal(count_resets_at(l1 - 1), 0);
        assert_int_equal(count_resets_at(l1), 1);
    }
    fake_set_position(f, POSITION_ON_CHAIN, 10);
    assert_int_equal(count_resets_at(l1), 0);
    fake_set_position(f, POSITION_ON_DISCARDED, 10); /* the next reorg begins with the shortest pause */
    assert_int_equal(count_resets_at(l1), 1);
    assert_int_equal(count_resets_at(l1 + 1), 0);
    assert_int_equal(count_resets_at(l1 + 2), 1);
}

static void test_a_reset_in_progress_does_not_shorten_the_pause(void **state)
{
    const struct msg_health resetting = {.node_reachable = 1, .sequencer_active = NODE_NO, .el_syncing = NODE_NO};
    (void)state;
    fake_set_position(f, POSITION_ON_DISCARDED, 10);
    assert_int_equal(count_resets_at(50), 1);
    assert_int_equal(count_resets_at(52), 1);

    fake_deliver(f, MSG_HEALTH, &resetting);
    f->consensus.head_position = POSITION_ON_CHAIN;
    f->consensus.assessed_head = (struct block_id){0};
    fake_run_ms(f, 250);
    assert_int_equal(count_resets_at(53), 0);
    fake_set_position(f, POSITION_ON_DISCARDED, 10);
    assert_int_equal(count_resets_at(55), 0);
    assert_int_equal(count_resets_at(56), 1);
}

static void test_a_fast_l1_does_not_shorten_the_longest_pause(void **state)
{
    uint64_t l1_s = 1000;
    (void)state;
    f->more.l1_timestamp = l1_s + 1;
    stay(500, 10, NODE_NO);
    fake_set_position(f, POSITION_ON_DISCARDED, 10);
    for (unsigned i = 0; i < 12; i++) {
        for (unsigned is_due = i == 0; is_due < 2; is_due++) {
            f->sent_count = 0;
            set_l1_head(4 * (l1_s + is_due));
            f->more.l1_timestamp = l1_s + is_due;
            stay(500, 10, NODE_NO);
            assert_int_equal(count_commands(NODE_CMD_RESET), is_due);
        }
        l1_s += min_u64(UINT64_C(3) << i, 128 * L1_SLOT_S);
    }
}

static void test_a_stopped_conductor_resets_nothing(void **state)
{
    (void)state;
    fake_admin(f, 1, ADMIN_STOP, "");
    fake_set_position(f, POSITION_ON_DISCARDED, 10);
    stay(2000, 10, NODE_NO);
    assert_int_equal(count_commands(NODE_CMD_RESET), 0);
}

/* ---- a leader on blocks that must go ---- */

static void test_a_leader_has_30_s_to_rewind_from_orphaned_blocks(void **state)
{
    (void)state;
    fake_add_server(f, "b", READY_OK);
    fake_set_position(f, POSITION_ON_ORPHANED, 10);
    fake_heads(f, 10, 10, NODE_YES);
    for (uint64_t number = 11; number < 40; number++) {
        build_blocks(1, 1000);
        fake_set_position(f, POSITION_ON_ORPHANED, number);
    }
    fake_run_ms(f, 250);
    (void)expect_command(NODE_CMD_RESET);
    assert_int_equal(f->sent_count, 0); /* its commits go on */
    stay(1000, 39, NODE_YES);
    assert_int_equal(count_commands(NODE_CMD_STOP), 1);
}

static void test_a_managed_op_node_that_stays_on_discarded_blocks_is_killed_once_in_each_round(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    fake_set_position(f, POSITION_ON_DISCARDED, 10);
    rewind_consensus_to_7();
    stay(10000, 10, NODE_YES);
    assert_int_equal(f->node_kills, 0);
    stay(5000, 10, NODE_YES);
    assert_int_equal(f->node_kills, 1);
    conductor_on_node(f->c, f->now_ns, false, 1);
    conductor_on_node(f->c, f->now_ns, true, 1);
    stay(1000, 10, NODE_NO);
    assert_int_equal(f->node_kills, 1);
    stay(11000, 10, NODE_NO);
    assert_int_equal(f->node_kills, 2);
}

static void test_a_leader_on_discarded_blocks_is_restarted_once_for_each_l1_head(void **state)
{
    (void)state;
    fake_set_position(f, POSITION_ON_DISCARDED, 10);
    rewind_consensus_to_7();
    for (uint64_t l1 = 51; l1 < 53; l1++) {
        struct fake_sent s = expect_command(NODE_CMD_STOP);
        assert_true(f->page.denies_leadership); /* or op-node would seal the refused block for ever, and not stop */
        fake_node_result(f, &s, NODE_OK, NODE_NO);
        assert_false(f->page.denies_leadership);
        s = expect_command(NODE_CMD_START_ON_OWN_HEAD);
        assert_int_equal(s.body.node_cmd.head.number, 10);
        fake_node_result(f, &s, NODE_OK, NODE_YES);
        stay(3000, 10, NODE_YES);
        assert_int_equal(count_commands(NODE_CMD_STOP) + count_commands(NODE_CMD_START_ON_OWN_HEAD), 0);
        set_l1_head(l1);
        stay(250, 10, NODE_YES);
    }
    fake_expect_none(f, MSG_EXPORT);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 0); /* so its commits are refused */
    fake_expect_none(f, MSG_PERMIT);
}

/* ---- a leader that rewound ---- */

static void test_an_unconfirmed_rewind_delays_a_transfer_for_3_s(void **state)
{
    (void)state;
    fake_add_server(f, "b", READY_OK);
    rewind_op_node_to_7(NODE_YES);
    fake_set_position(f, POSITION_REWOUND, 7);
    stay(2750, 7, NODE_YES);
    assert_int_equal(f->record.reason, READY_AWAITS_EVIDENCE);
    assert_int_equal(f->record.rewound_to.number, 7);
    fake_expect_none(f, MSG_NODE_CMD);
    stay(500, 7, NODE_YES);
    (void)expect_command(NODE_CMD_STOP);
    fake_expect_none(f, MSG_EXPORT);
}

static void test_an_unconfirmed_rewind_does_not_delay_a_failover(void **state)
{
    (void)state;
    fake_add_server(f, "b", READY_OK);
    rewind_op_node_to_7(NODE_YES);
    fake_set_position(f, POSITION_REWOUND, 7);
    fake_deliver(f, MSG_HEALTH,
                 &(struct msg_health){.reason = HEALTH_NODE_UNREACHABLE,
                                      .node_gone = 1,
                                      .conductor_enabled = NODE_DONT_KNOW,
                                      .sequencer_active = NODE_DONT_KNOW,
                                      .is_full_check = 1});
    assert_string_equal(fake_take(f, MSG_TRANSFER).body.transfer.target_id, "b");
}

static void test_without_evidence_the_blocks_are_replayed_in_the_end(void **state)
{
    (void)state;
    rewind_op_node_to_7(NODE_YES);
    fake_set_position(f, POSITION_REWOUND, 7);
    stay(29750, 7, NODE_YES);
    fake_expect_none(f, MSG_EXPORT);
    stay(500, 7, NODE_YES);
    struct fake_sent stop = expect_command(NODE_CMD_STOP);
    fake_node_result(f, &stop, NODE_OK, NODE_NO);
    assert_int_equal(fake_take(f, MSG_EXPORT).body.export.above_number, 7);
}

static void test_an_l1_skip_causes_an_early_replay(void **state)
{
    (void)state;
    rewind_op_node_to_7(NODE_YES);
    fake_set_position(f, POSITION_REWOUND, 7);
    stay(12000, 7, NODE_YES);
    fake_expect_none(f, MSG_EXPORT);
    f->more.l1_discontinuity_count++;
    set_l1_head(53);
    stay(250, 7, NODE_YES);
    fake_expect_none(f, MSG_EXPORT);
    struct fake_sent stop = expect_command(NODE_CMD_STOP);
    fake_node_result(f, &stop, NODE_OK, NODE_NO);
    assert_int_equal(fake_take(f, MSG_EXPORT).body.export.above_number, 7);
}

static void test_with_evidence_the_leader_continues_from_the_rewound_head(void **state)
{
    (void)state;
    fake_add_server(f, "b", READY_OK)->report.rank_inputs.eligibility =
        ELIGIBILITY_MAYBE; /* on the blocks that must go */
    rewind_op_node_to_7(NODE_YES);
    fake_set_position(f, POSITION_BELOW_ORPHANED, 7);
    stay(5000, 7, NODE_YES);
    fake_expect_none(f, MSG_EXPORT);
    fake_set_position(f, POSITION_ON_CHAIN, 7);
    rewind_consensus_to_7();
    (void)expect_command(NODE_CMD_CANCEL);
    stay(250, 7, NODE_YES);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 1);
    fake_expect_none(f, MSG_NODE_CMD);
}

/* ---- a take-over ---- */

static void win(uint64_t own_head)
{
    fake_heads(f, own_head, own_head, NODE_NO);
    f->consensus.term = 2;
    fake_publish(f);
    fake_leadership(f, 2, true, "a");
}

static void answer_export(uint64_t above, uint64_t last)
{
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    const struct msg_export_result found = {.head_valid = 1,
                                            .term = 2,
                                            .head = fake_block(last),
                                            .record_count = last - above,
                                            .is_partial = last < f->consensus.head.number};
    struct chan_msg msg = {.type = MSG_EXPORT_RESULT,
                           .request_id = s.request_id,
                           .body = &found,
                           .body_len = sizeof found,
                           .fd = STDIN_FILENO};
    assert_int_equal(s.body.export.above_number, above);
    assert_int_equal(conductor_on_message(f->c, f->now_ns, &msg), 0);
}

static void test_many_blocks_come_in_parts_and_the_start_comes_last(void **state)
{
    struct fake_sent s;
    (void)state;
    f->consensus.replay_depth = 1000;
    f->consensus.servers[1].report.reason = READY_LAGGING;
    fake_set_head(f, 1010);
    win(10);
    for (uint64_t has = 10; has < 810; has += 200) {
        answer_export(has, has + 200);
        s = expect_command(NODE_CMD_FOLLOW);
        assert_int_equal(s.fd_given, STDIN_FILENO);
        stay(5000, has + 100, NODE_NO); /* all together take longer than any deadline */
        fake_node_result(f, &s, NODE_OK, NODE_DONT_KNOW);
    }
    fake_expect_none(f, MSG_PERMIT);
    answer_export(810, 1010);
    s = expect_command(NODE_CMD_TAKEOVER);
    fake_node_result(f, &s, NODE_OK, NODE_YES);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 1);
    fake_expect_none(f, MSG_TRANSFER);
}

static void test_a_rewind_ends_a_start_on_the_old_head(void **state)
{
    (void)state;
    win(8);
    answer_export(8, 10);
    struct fake_sent start = expect_command(NODE_CMD_TAKEOVER);
    rewind_consensus_to_7();
    (void)expect_command(NODE_CMD_STOP);
    (void)expect_command(NODE_CMD_CANCEL);
    fake_node_result(f, &start, NODE_OK, NODE_YES);
    fake_expect_none(f, MSG_PERMIT);
}

static void test_an_export_is_not_posted_if_op_node_rewound_meanwhile(void **state)
{
    (void)state;
    win(10);
    rewind_op_node_to_7(NODE_NO);
    answer_export(10, 10);
    fake_expect_none(f, MSG_NODE_CMD);
}

static void test_a_start_says_how_often_op_node_had_rewound(void **state)
{
    (void)state;
    rewind_op_node_to_7(NODE_NO);
    fake_set_position(f, POSITION_ON_CHAIN, 7);
    win(7);
    answer_export(7, 10);
    assert_int_equal(expect_command(NODE_CMD_TAKEOVER).body.node_cmd.rewind_count, 1);
}

/* ---- an op-node that is not ours ---- */

static void test_a_foreign_op_node_gets_no_commands(void **state)
{
    (void)state;
    f->consensus.chain.l2_id = 10;
    f->more.facts.chain.l2_id = 11;
    stay(2000, 900, NODE_YES);
    f->consensus.term = 2;
    fake_leadership(f, 2, true, "a");
    assert_string_equal(fake_take(f, MSG_TRANSFER).body.transfer.target_id, "b");
    fake_expect_none(f, MSG_NODE_CMD);
    fake_expect_none(f, MSG_EXPORT);
}

static void test_the_leaders_op_node_is_not_stopped_by_a_follower(void **state)
{
    (void)state;
    f->more.facts.node_id = f->consensus.servers[1].report.facts.node_id = 5;
    stay(2000, 10, NODE_YES);
    assert_int_equal(f->record.reason, READY_SHARED_NODE);
    conductor_begin_shutdown(f->c, f->now_ns);
    fake_expect_none(f, MSG_NODE_CMD);
}

static void test_an_op_node_that_two_followers_share_gets_no_replay_or_reset(void **state)
{
    (void)state;
    f->more.facts.node_id = fake_add_server(f, "c", READY_OK)->report.facts.node_id = 5;
    f->consensus.servers[1].report.acknowledged = fake_block(10);
    stay(3000, 7, NODE_NO);
    fake_set_position(f, POSITION_ON_DISCARDED, 7);
    stay(1000, 7, NODE_NO);
    assert_int_equal(f->record.reason, READY_SHARED_NODE);
    assert_int_equal(f->sent_count, 0);
}

static void test_op_node_stays_foreign_until_healthd_has_asked_again(void **state)
{
    (void)state;
    f->consensus.chain.l2_id = 10;
    f->more.facts.chain.l2_id = 11;
    stay(500, 10, NODE_NO);
    f->more.is_identified = f->more.facts.chain.l2_id = 0;
    stay(500, 10, NODE_NO);
    assert_int_equal(f->record.facts.chain.l2_id, 11);
    f->more.is_identified = 1; /* it does not say who it is */
    stay(500, 10, NODE_NO);
    assert_int_equal(f->record.facts.chain.l2_id, 0);
}

static void test_op_node_stays_foreign_while_consensus_restarts(void **state)
{
    (void)state;
    f->consensus.chain.l2_id = 10;
    f->more.facts.chain.l2_id = 11;
    stay(500, 10, NODE_NO);
    f->consensus.chain.l2_id = f->consensus.head_valid = 0;
    stay(500, 10, NODE_NO);
    assert_int_equal(f->record.reason, READY_OTHER_CHAIN);
    f->consensus.head_valid = 1; /* an operator has begun another chain */
    stay(500, 10, NODE_NO);
    assert_int_not_equal(f->record.reason, READY_OTHER_CHAIN);
}

static void test_a_command_names_the_clusters_chain(void **state)
{
    (void)state;
    f->consensus.chain.l2_id = f->more.facts.chain.l2_id = 10;
    stay(500, 10, NODE_YES);
    assert_int_equal(expect_command(NODE_CMD_STOP).body.node_cmd.chain.l2_id, 10);
}

static void test_a_new_healthd_gets_the_last_query(void **state)
{
    (void)state;
    fake_deliver(f, MSG_EVIDENCE_QUERY, &(struct msg_evidence_query){.reorg_fingerprint = 1, .first_origin = 45});
    assert_int_equal(fake_take(f, MSG_HEALTH_QUERY).body.question.first_origin, 45);
    f->more.facts.endpoint_state = L1_ENDPOINT_OK;
    stay(500, 10, NODE_NO);
    assert_int_equal(f->record.facts.endpoint_state, L1_ENDPOINT_OK);
    fake_worker(f, ROLE_HEALTHD, false);
    assert_int_equal(f->record.facts.endpoint_state,
                     L1_ENDPOINT_UNREACHABLE); /* otherwise its last answer would never expire */
    fake_worker(f, ROLE_HEALTHD, true);
    assert_int_equal(fake_take(f, MSG_HEALTH_QUERY).body.question.first_origin, 45);
}

/* ---- what is forgotten ---- */

static void test_a_failure_as_leader_is_forgotten_when_consensus_rewinds(void **state)
{
    (void)state;
    stay(4500, 10, NODE_YES);
    fake_leadership(f, 2, false, "b");
    /* The jump of op-node's L1 head in the set-up was a repair, which earns another attempt. */
    fake_leadership(f, 3, true, "a");
    stay(13000, 10, NODE_YES);
    fake_leadership(f, 4, false, "b");
    assert_int_equal(f->record.rank_inputs.eligibility, ELIGIBILITY_BACKOFF);
    rewind_consensus_to_7();
    assert_int_equal(f->record.rank_inputs.eligibility, ELIGIBILITY_FULL);
}

static void test_a_rewind_is_forgotten_when_healthd_exits(void **state)
{
    (void)state;
    rewind_op_node_to_7(NODE_NO);
    fake_set_position(f, POSITION_REWOUND, 7);
    stay(500, 7, NODE_NO);
    assert_int_equal(f->record.rewound_to.number, 7);
    assert_int_equal(f->record.rewound_from.number, 10);
    fake_worker(f, ROLE_HEALTHD, false);
    fake_worker(f, ROLE_HEALTHD, true);
    f->more.rewind_count = 0;
    stay(500, 7, NODE_NO);
    assert_false(hash_is_known(f->record.rewound_to.hash));
    assert_false(hash_is_known(f->record.rewound_from.hash));
}

#define TL(name) cmocka_unit_test_setup_teardown(name, setup_leader, teardown)
#define TF(name) cmocka_unit_test_setup_teardown(name, setup_follower, teardown)

static void test_a_managed_op_node_on_discarded_blocks_that_rejects_every_start_is_killed(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_set_head(f, 10);
    fake_set_position(f, POSITION_ON_DISCARDED, 10);
    rewind_consensus_to_7();
    stay(250, 10, NODE_NO);
    f->sent_count = 0;
    fake_leadership(f, 2, true, "a");
    for (unsigned i = 0; i < 8 && f->node_kills == 0; i++) {
        while (fake_count(f, MSG_NODE_CMD) > 0) {
            const struct fake_sent command = fake_take(f, MSG_NODE_CMD);
            fake_node_result(f, &command, NODE_REFUSED, NODE_NO);
        }
        stay(250, 10, NODE_NO);
    }
    assert_int_equal(f->record.attempt.result, ATTEMPT_REJECTED);
    assert_int_equal(f->node_kills, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TF(test_no_reset_without_evidence),
        TF(test_discarded_blocks_cause_resets_until_op_node_rewinds),
        TF(test_the_pause_between_resets_doubles),
        TF(test_a_reset_in_progress_does_not_shorten_the_pause),
        TF(test_a_fast_l1_does_not_shorten_the_longest_pause),
        TF(test_a_stopped_conductor_resets_nothing),
        TL(test_a_leader_has_30_s_to_rewind_from_orphaned_blocks),
        TM(test_a_managed_op_node_that_stays_on_discarded_blocks_is_killed_once_in_each_round),
        TL(test_a_leader_on_discarded_blocks_is_restarted_once_for_each_l1_head),
        TL(test_an_unconfirmed_rewind_delays_a_transfer_for_3_s),
        TL(test_an_unconfirmed_rewind_does_not_delay_a_failover),
        TL(test_without_evidence_the_blocks_are_replayed_in_the_end),
        TL(test_with_evidence_the_leader_continues_from_the_rewound_head),
        TF(test_many_blocks_come_in_parts_and_the_start_comes_last),
        TF(test_a_rewind_ends_a_start_on_the_old_head),
        TF(test_an_export_is_not_posted_if_op_node_rewound_meanwhile),
        TF(test_a_foreign_op_node_gets_no_commands),
        TF(test_the_leaders_op_node_is_not_stopped_by_a_follower),
        TF(test_an_op_node_that_two_followers_share_gets_no_replay_or_reset),
        TF(test_a_new_healthd_gets_the_last_query),
        TL(test_an_l1_skip_causes_an_early_replay),
        TF(test_a_start_says_how_often_op_node_had_rewound),
        TF(test_op_node_stays_foreign_until_healthd_has_asked_again),
        TF(test_op_node_stays_foreign_while_consensus_restarts),
        TF(test_a_command_names_the_clusters_chain),
        TL(test_a_failure_as_leader_is_forgotten_when_consensus_rewinds),
        TF(test_a_rewind_is_forgotten_when_healthd_exits),
        TM(test_a_managed_op_node_on_discarded_blocks_that_rejects_every_start_is_killed),
    };
    return cmocka_run_group_tests_name("orphaned blocks", tests, NULL, NULL);
}
