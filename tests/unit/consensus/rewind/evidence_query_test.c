/* Tests what healthd is asked to look up. */
#include "tests/unit/consensus/rewind/rewind_rig.h"

static void the_query_is_sent_when_it_changes(void **state)
{
    (void)state;
    (void)review(0);
    (void)review(5000);
    assert_int_equal(stub.questions, 1);
    assert_int_equal(stub.question.l1_id, OUR_CHAIN.l1_id);
    assert_int_equal(stub.question.first_origin, 25);
    assert_int_equal(stub.question.origin_count, 5);
    assert_memory_equal(stub.question.origins[4], make_l1_block(29, 1).hash, HASH_SIZE);
    uint64_t fingerprint = stub.question.reorg_fingerprint;
    members.of[2].facts.node_l1 = make_blind_view(L1_HEAD, 1);
    SELF->head = make_block(HEAD_BLOCK + 1, 1);
    (void)review(0);
    assert_int_equal(stub.question.l1_number, L1_HEAD);
    assert_int_equal(stub.question.reorg_fingerprint, fingerprint); /* a new block is no sign of a reorg */
    members.of[2].facts.l1_reorg_number = L1_HEAD;
    (void)review(0);
    assert_true(stub.question.reorg_fingerprint != fingerprint);
    assert_int_equal(stub.question.ancestor_number, 0); /* gossip is often faster */
    (void)review(1000);
    assert_int_equal(stub.question.ancestor_number, HEAD_BLOCK);
    history_extend(block_index, HEAD_BLOCK + 1, 4000, 1);
    (void)review(1000);
    assert_int_equal(stub.question.origin_count, ORIGINS_NEWEST_MAX);
    assert_int_equal(stub.question.first_origin, 1001 - ORIGINS_NEWEST_MAX);
}

static bool suspects_reorg(uint64_t stalled_ms)
{
    (void)review(stalled_ms);
    return stub.question.suspects_reorg != 0;
}

static void only_a_possible_reorg_suspends_the_l1_budget(void **state)
{
    (void)state;
    assert_false(suspects_reorg(60000)); /* a halt */
    members.of[1].head = make_block(111, 1);
    assert_false(suspects_reorg(60000));
    members.of[2].head = make_block(111, 1);
    assert_true(suspects_reorg(60000));
    assert_false(suspects_reorg(0));
    member_asks_l1(&members.of[1], make_view(L1_HEAD, 28, 2));
    assert_true(suspects_reorg(0));
    members.of[2].facts.node_l1 = make_blind_view(L1_HEAD + L1_FINALITY_BLOCKS + 1, 1);
    assert_false(suspects_reorg(0)); /* that endpoint is stuck on a fork */
}

static void a_rewound_op_node_suspends_the_l1_budget_only_briefly(void **state)
{
    (void)state;
    member_rewinds(&members.of[2], 111);
    assert_true(suspects_reorg(0));
    members.of[2].is_node_up = false;
    assert_false(suspects_reorg(0));
    members.of[2].is_node_up = true;
    members.of[1].head = make_block(111, 1);
    view.is_halted = true;
    assert_false(suspects_reorg(60000));
    view.is_halted = false;
    assert_true(suspects_reorg(0));
    const uint64_t last = HEAD_BLOCK + L1_FINALITY_BLOCKS * EPOCH_BLOCKS;
    history_extend(block_index, HEAD_BLOCK + 1, last, 1);
    assert_true(suspects_reorg(0));
    history_extend(block_index, last + 1, last + 1, 1);
    assert_false(suspects_reorg(0));
}

static void the_origin_of_discarded_blocks_above_an_adopted_head_is_looked_up(void **state)
{
    (void)state;
    history_adopt(block_index, 127);
    history_extend(block_index, 128, 130, 1);
    history_move(block_index, make_block(127, 1), REWIND_L1_REORG);
    SELF->head = make_block(133, 1);
    SELF->facts.ancestor = make_block(127, 1);
    SELF->origin = make_l1_block(33, 1);
    (void)review(0);
    assert_int_equal(stub.question.first_origin, 33);
    assert_int_equal(stub.question.origin_count, 1);
    assert_memory_equal(stub.question.origins[0], SELF->origin.hash, HASH_SIZE);
}

static void a_deep_reorg_is_narrowed_down_and_proven(void **state)
{
    enum { NEWEST = 7000, LOST = 1000, STRIDE_START = LOST - LOST % ORIGINS_STRIDE };
    const struct msg_evidence_query *q = &stub.question;
    (void)state;
    history_extend(block_index, HEAD_BLOCK + 1, (uint64_t)NEWEST * EPOCH_BLOCKS, 1);
    (void)review(0);
    const uint64_t fingerprint = q->reorg_fingerprint;
    assert_block(q->older[0], make_l1_block(NEWEST + 1 - ORIGINS_DEPTH_MAX, 1));
    assert_block(q->older[2], make_l1_block(STRIDE_START, 1));
    member_asks_l1(SELF, (struct l1_view){.head = make_l1_block(NEWEST, 2), .confirmed = q->older[2]});
    (void)review(0);
    assert_true(q->reorg_fingerprint != fingerprint);
    for (unsigned i = 0; i <= ORIGINS_STRIDE; i++)
        assert_block(q->older[2 + i], make_l1_block(STRIDE_START + i, 1));
    assert_in_range(q->first_origin - q->older[q->older_count - 1].number, 1, ORIGINS_STRIDE);
    for (unsigned i = 0; i < 2; i++)
        member_asks_l1(&members.of[i], make_view(NEWEST, LOST, 2));
    const struct head_verdict verdict = members_validate((struct head_input){0});
    assert_int_equal(verdict.evidence.kind, EVIDENCE_L1_HASH);
    assert_int_equal(verdict.head.number, LOST * EPOCH_BLOCKS - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(the_query_is_sent_when_it_changes),
        T(only_a_possible_reorg_suspends_the_l1_budget),
        T(a_rewound_op_node_suspends_the_l1_budget_only_briefly),
        T(the_origin_of_discarded_blocks_above_an_adopted_head_is_looked_up),
        T(a_deep_reorg_is_narrowed_down_and_proven),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
