/* Reports that come close to proving an L1 reorg, but lack one fact. None of them may discard a block. Where possible,
 * a test also supplies the missing fact, to show that this fact alone decides. */
#include "consensus/rules/l1_evidence.h"
#include "tests/unit/consensus/rules/make_members.h"

enum { REORGED = 28, LAST_GOOD = 111 };

static enum evidence_kind evidence(void)
{
    return (enum evidence_kind)members_validate((struct head_input){0}).evidence.kind;
}

static struct head_input evaluated_input(void)
{
    member_reports_evaluate(&members, block_index);
    return (struct head_input){.block_index = block_index, .members = &members};
}

static void all_ask_l1(struct l1_view view)
{
    for (unsigned i = 0; i < members.count; i++)
        member_asks_l1(&members.of[i], view);
}

/* All op-nodes have seen an L1 reorg. The leader's has rewound, and builds on the replacement of the origin. */
static struct head_input leader_rebuilds(void)
{
    member_rewinds(&members.of[0], LAST_GOOD);
    members.of[0].facts.node_l1 = make_blind_view(L1_HEAD, 2);
    for (unsigned i = 0; i < members.count; i++)
        members.of[i].facts.l1_reorg_number = REORGED;
    return (struct head_input){.rebuilt = {.parent = make_block(LAST_GOOD, 1), .origin = make_l1_block(REORGED, 2)}};
}

static void the_replacement_must_differ_from_the_origin(void **state)
{
    (void)state;
    all_ask_l1(make_view(L1_HEAD, REORGED, 1));
    assert_int_equal(evidence(), EVIDENCE_NONE);
    all_ask_l1(make_view(L1_HEAD, REORGED, 2));
    assert_int_equal(evidence(), EVIDENCE_L1_HASH);
}

static void op_nodes_that_are_stuck_on_a_fork_do_not_attest(void **state)
{
    (void)state;
    members.of[1].facts.node_l1 = members.of[2].facts.node_l1 = make_view(L1_HEAD - 2, REORGED, 2);
    const struct head_input before = evaluated_input();
    assert_true(l1_evidence_shows_orphaned(&before, &members.of[1], HEAD_BLOCK));
    assert_int_equal(evidence(), EVIDENCE_L1_HASH);

    members.of[0].facts.node_l1 = make_blind_view(L1_HEAD, 1);
    const struct head_input after = evaluated_input();
    assert_false(l1_evidence_shows_orphaned(&after, &members.of[1], HEAD_BLOCK));
    assert_int_equal(evidence(), EVIDENCE_NONE);
}

/* Without the first block of the epoch, a rewind could stop in the middle of the orphaned blocks. */
static void an_epoch_with_an_unknown_start_is_not_discarded(void **state)
{
    (void)state;
    for (int is_start = 0; is_start <= 1; is_start++) {
        const uint64_t origin = (HEAD_BLOCK + 1) / EPOCH_BLOCKS;
        struct proposal p = {.kind = PROPOSAL_EXTEND,
                             .block = make_block(HEAD_BLOCK + 1, 1),
                             .origin = {.is_known = true, .is_epoch_start = is_start, .number = origin},
                             .record = (const uint8_t *)""};
        memcpy(p.parent_hash, make_block(HEAD_BLOCK, 1).hash, HASH_SIZE);
        memcpy(p.origin.hash, make_l1_block(origin, 1).hash, HASH_SIZE);
        members_open(3);
        block_index_apply(block_index, 1, &p);
        all_ask_l1(make_view(L1_HEAD, origin, 2));
        assert_int_equal(evidence(), is_start ? EVIDENCE_L1_HASH : EVIDENCE_NONE);
        const struct head_input in = evaluated_input();
        assert_int_equal(l1_evidence_lacks_next_origin(&in, &members.of[0]), is_start);
    }
}

static void the_head_is_not_rewound_to_a_pruned_block(void **state)
{
    (void)state;
    history_extend(block_index, HEAD_BLOCK + 1, 1499, 1);
    block_index_prune_below(block_index, 302);
    assert_int_equal(block_index_first(block_index), 302);
    all_ask_l1(make_view(400, 302 / EPOCH_BLOCKS, 2));
    assert_int_equal(evidence(), EVIDENCE_NONE);
    all_ask_l1(make_view(400, 302 / EPOCH_BLOCKS + 1, 2));
    assert_block(members_validate((struct head_input){0}).head, make_block(303, 1));
}

/* Restarted op-nodes report all zeros as their head, which must not pass for a rewind to block 0. */
static void op_nodes_without_a_head_have_not_rewound(void **state)
{
    (void)state;
    for (unsigned i = 0; i < members.count; i++) {
        members.of[i].head = (struct block_id){0};
        members.of[i].facts.node_l1 = make_blind_view(L1_HEAD, 2);
        members.of[i].facts.l1_reorg_number = L1_HEAD;
    }
    assert_int_equal(evidence(), EVIDENCE_NONE);
}

static void a_higher_l1_head_must_be_a_child_of_the_sequencers(void **state)
{
    const struct head_input in = leader_rebuilds();
    (void)state;
    members.of[1].facts.node_l1 = make_blind_view(L1_HEAD + 1, 3);
    assert_int_equal(members_validate(in).evidence.kind, EVIDENCE_NONE);
    members.of[1].facts.node_l1 = make_blind_view(L1_HEAD + 1, 2);
    assert_int_equal(members_validate(in).evidence.kind, EVIDENCE_NEW_ORIGIN);
}

static void l1_heads_without_a_hash_are_not_shared(void **state)
{
    const struct head_input in = leader_rebuilds();
    (void)state;
    for (unsigned i = 0; i < members.count; i++)
        members.of[i].facts.node_l1 = (struct l1_view){.head.number = L1_HEAD};
    assert_int_equal(members_validate(in).evidence.kind, EVIDENCE_NONE);
}

static void only_a_voter_on_the_old_branch_delays_the_rewind(void **state)
{
    (void)state;
    members_open(4);
    const struct head_input in = leader_rebuilds();
    members.of[1].facts.node_l1 = members.of[2].facts.node_l1 = make_blind_view(L1_HEAD, 2);
    members.of[3].facts.node_l1 = make_view(L1_HEAD + 1, 0, 1);
    assert_true(members_validate(in).must_wait);
    members.of[3].is_voter = false;
    assert_int_equal(members_validate(in).evidence.kind, EVIDENCE_NEW_ORIGIN);
    assert_false(members_validate(in).must_wait);
}

static void an_origin_of_another_branch_confirms_nothing(void **state)
{
    struct l1_view *view = &members.of[0].facts.node_l1;
    (void)state;
    *view = make_view(L1_HEAD, 0, 1);
    const struct head_input in = evaluated_input();
    assert_true(l1_evidence_confirms_head(&in, &members.of[0]));
    view->confirmed = make_l1_block(view->confirmed.number, 2);
    assert_false(l1_evidence_confirms_head(&in, &members.of[0]));
}

static void blocks_without_a_known_origin_are_neither_confirmed_nor_orphaned(void **state)
{
    const struct member_report *self = &members.of[0];
    (void)state;
    all_ask_l1(make_view(L1_HEAD, REORGED, 2));
    history_enter_level_5(block_index);
    history_adopt(block_index, HEAD_BLOCK + 10);
    struct head_input in = evaluated_input();
    assert_false(l1_evidence_confirms_head(&in, self));
    assert_false(l1_evidence_shows_orphaned(&in, self, HEAD_BLOCK + 5));
    assert_int_equal(evidence(), EVIDENCE_NONE);

    block_index_free(block_index);
    block_index = block_index_new();
    in = evaluated_input();
    assert_false(l1_evidence_confirms_head(&in, self));
    assert_false(l1_evidence_is_below_index(block_index, &self->head));
}

static void an_origin_without_a_hash_cannot_be_missing_from_l1(void **state)
{
    struct proposal p = {.kind = PROPOSAL_EXTEND,
                         .block = make_block(HEAD_BLOCK + 1, 1),
                         .origin = {.is_known = true, .is_epoch_start = true, .number = L1_HEAD},
                         .record = (const uint8_t *)""};
    (void)state;
    memcpy(p.parent_hash, make_block(HEAD_BLOCK, 1).hash, HASH_SIZE);
    block_index_apply(block_index, 1, &p);
    const struct head_input in = evaluated_input();
    assert_false(l1_evidence_lacks_next_origin(&in, &members.of[0]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEMBERS_TEST(the_replacement_must_differ_from_the_origin),
        MEMBERS_TEST(op_nodes_that_are_stuck_on_a_fork_do_not_attest),
        MEMBERS_TEST(an_epoch_with_an_unknown_start_is_not_discarded),
        MEMBERS_TEST(the_head_is_not_rewound_to_a_pruned_block),
        MEMBERS_TEST(op_nodes_without_a_head_have_not_rewound),
        MEMBERS_TEST(a_higher_l1_head_must_be_a_child_of_the_sequencers),
        MEMBERS_TEST(l1_heads_without_a_hash_are_not_shared),
        MEMBERS_TEST(only_a_voter_on_the_old_branch_delays_the_rewind),
        MEMBERS_TEST(an_origin_of_another_branch_confirms_nothing),
        MEMBERS_TEST(blocks_without_a_known_origin_are_neither_confirmed_nor_orphaned),
        MEMBERS_TEST(an_origin_without_a_hash_cannot_be_missing_from_l1),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
