/* Where this node's op-node stands. */
#include "consensus/rules/head_position.h"
#include "tests/unit/consensus/rules/make_members.h"

#define SELF (&members.of[0])

static enum head_position position_with(struct head_input c)
{
    const struct head_verdict v = members_validate(c);
    c.block_index = block_index;
    c.members = &members;
    return head_position_find(&c, &v, SELF);
}

static enum head_position position(void)
{
    return position_with((struct head_input){0});
}

static enum head_position position_at(uint64_t number, uint64_t fork)
{
    SELF->head = make_block(number, fork);
    return position();
}

static void without_a_verdict(void **state)
{
    (void)state;
    assert_int_equal(position_at(HEAD_BLOCK, 1), POSITION_ON_CHAIN);
    assert_int_equal(position_at(111, 1), POSITION_ON_CHAIN); /* it lags, or its client has lost blocks */
    assert_int_equal(position_at(5, 1), POSITION_ON_CHAIN);
    assert_int_equal(position_at(HEAD_BLOCK + 1, 1), POSITION_ON_CHAIN);
    assert_int_equal(position_at(111, 2), POSITION_DIVERGED);
}

/* A reset helps only where L1 has no place for the block. */
static void on_a_discarded_block(void **state)
{
    (void)state;
    for (enum rewind_reason reason = REWIND_L1_REORG; reason < REWIND_REASON_COUNT; reason++) {
        enum head_position want =
            reason == REWIND_L1_REORG || reason == REWIND_MAJORITY ? POSITION_ON_DISCARDED : POSITION_DIVERGED;
        members_open(3);
        history_move(block_index, make_block(111, 1), reason);
        assert_int_equal(position_at(111, 1), POSITION_ON_CHAIN);
        assert_int_equal(position_at(115, 1), want);
        history_extend(block_index, 112, 120, 2);
        assert_int_equal(position_at(115, 1), want);
    }
}

static void on_an_uncommitted_child_of_discarded_blocks(void **state)
{
    (void)state;
    const uint64_t child = HEAD_BLOCK + 1, origin = HEAD_BLOCK / EPOCH_BLOCKS;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    SELF->origin = make_l1_block(origin, 1);
    SELF->facts.ancestor = make_block(111, 1);

    member_asks_l1(SELF, make_blind_view(L1_HEAD, 2));
    assert_int_equal(position_at(child, 1), POSITION_ON_CHAIN);
    member_asks_l1(SELF, make_view(L1_HEAD, origin, 2));
    assert_int_equal(position_at(child, 1), POSITION_ON_DISCARDED);

    /* A block on the new fork of L1 may be adopted. */
    SELF->origin = make_l1_block(origin, 2);
    assert_int_equal(position_at(child, 2), POSITION_ON_CHAIN);
}

/* Without a rewind, or below it, only this member says that L1 has reorged. */
static void one_members_view_of_l1_discards_nothing(void **state)
{
    (void)state;
    SELF->origin = make_l1_block(27, 1);
    member_asks_l1(SELF, make_view(L1_HEAD, 27, 2));
    SELF->facts.ancestor = make_block(HEAD_BLOCK, 1);
    assert_int_equal(position_at(HEAD_BLOCK + 1, 1), POSITION_ON_CHAIN);
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    SELF->facts.ancestor = make_block(111, 1);
    assert_int_equal(position_at(111, 1), POSITION_ON_CHAIN);
    assert_int_equal(position_at(112, 2), POSITION_ON_CHAIN);
}

static void above_a_partly_undone_rewind(void **state)
{
    (void)state;
    const struct head_input remembered = {.discarded_head = make_block(115, 1)};
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    history_move(block_index, make_block(113, 1), REWIND_MAJORITY);
    SELF->head = make_block(115, 1);
    assert_int_equal(position_with(remembered), POSITION_ON_DISCARDED);
    SELF->head = make_block(116, 1);
    assert_int_equal(position_with(remembered), POSITION_ON_CHAIN);
    SELF->head = make_block(115, 1);
    history_move(block_index, SELF->head, REWIND_MAJORITY);
    assert_int_equal(position_with(remembered), POSITION_ON_CHAIN);
}

/* The operator may have rewound for an L1 reorg, which op-node notices only when it is reset or started. */
static void on_an_operators_discarded_block_of_another_l1_fork(void **state)
{
    (void)state;
    history_move(block_index, make_block(91, 1), REWIND_OPERATOR);
    SELF->origin = make_l1_block(28, 1);
    assert_int_equal(position_at(95, 1), POSITION_ON_CHAIN);
    assert_int_equal(position_with((struct head_input){.is_leader = true}), POSITION_ON_DISCARDED);
    history_extend(block_index, 92, 120, 2);
    assert_int_equal(position_at(115, 1), POSITION_ON_DISCARDED);
    assert_int_equal(position_at(95, 1), POSITION_ON_DISCARDED); /* known only by its height */
    SELF->origin = make_l1_block(28, 2);
    assert_int_equal(position_at(115, 1), POSITION_DIVERGED);
}

static void when_a_reorg_is_proven(void **state)
{
    (void)state;
    member_asks_l1(&members.of[1], make_view(L1_HEAD, 28, 2));
    assert_int_equal(position_at(112, 1), POSITION_ON_CHAIN); /* one member's report resets nobody */
    member_asks_l1(&members.of[2], make_view(L1_HEAD, 28, 2));
    assert_int_equal(position_at(HEAD_BLOCK + 1, 2), POSITION_ON_CHAIN); /* this member's log may be behind */
    SELF->facts.ancestor = make_block(HEAD_BLOCK, 2);
    assert_int_equal(position_at(HEAD_BLOCK + 1, 2), POSITION_ON_CHAIN);
    SELF->facts.ancestor = make_block(HEAD_BLOCK, 1);
    assert_int_equal(position_at(HEAD_BLOCK + 1, 1), POSITION_ON_ORPHANED);
    assert_int_equal(position_at(112, 1), POSITION_ON_ORPHANED);
    assert_int_equal(position_at(111, 1), POSITION_BELOW_ORPHANED);
    assert_int_equal(position_at(105, 1), POSITION_BELOW_ORPHANED);
    SELF->head = (struct block_id){0}; /* while it resets, nobody knows where it will stand */
    assert_int_equal(position(), POSITION_ON_CHAIN);
    SELF->facts.chain = OTHER_CHAIN;
    assert_int_equal(position_at(5, 2), POSITION_ON_CHAIN);
}

static void when_l1_derives_another_block(void **state)
{
    (void)state;
    members.of[1].safe_head = members.of[2].safe_head = make_block(110, 2);
    assert_int_equal(position_at(HEAD_BLOCK, 1), POSITION_ON_ORPHANED);
    assert_int_equal(position_at(HEAD_BLOCK + 1, 2), POSITION_ON_CHAIN);
    assert_int_equal(position_at(110, 1), POSITION_ON_ORPHANED);
    assert_int_equal(position_at(109, 1), POSITION_ON_CHAIN); /* it has nothing to leave */
    SELF->safe_head = make_block(110, 2);
    assert_int_equal(position_at(110, 2), POSITION_BELOW_ORPHANED);
    SELF->safe_head = make_block(111, 2);
    assert_int_equal(position_at(111, 2), POSITION_BELOW_ORPHANED);
    assert_int_equal(position_at(125, 2), POSITION_BELOW_ORPHANED);
}

static void a_rewound_position_needs_a_possible_reorg(void **state)
{
    (void)state;
    member_rewinds(SELF, 113); /* L1 takes no half epoch */
    assert_int_equal(position(), POSITION_ON_CHAIN);
    member_rewinds(SELF, 111);
    assert_int_equal(position(), POSITION_REWOUND);
    assert_int_equal(position_with((struct head_input){.rebuilt = {SELF->head, make_l1_block(28, 1)}}),
                     POSITION_ON_CHAIN);
    SELF->facts.node_l1 = make_view(L1_HEAD, 0, 1);
    assert_int_equal(position(), POSITION_ON_CHAIN);
    member_asks_l1(SELF, make_view(L1_HEAD, 28, 2)); /* that is newer than what op-node has seen */
    assert_int_equal(position(), POSITION_REWOUND);
    assert_int_equal(position_at(115, 1), POSITION_ON_CHAIN); /* it has taken the blocks again */
    member_rewinds(SELF, 50);                                 /* the index cannot tell */
    assert_int_equal(position(), POSITION_REWOUND_BELOW_INDEX);
}

static void a_follower_that_follows_a_rewind_is_on_the_chain(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    history_extend(block_index, 112, 113, 2);
    member_rewinds(SELF, 111);
    assert_int_equal(position(), POSITION_ON_CHAIN);
}

static enum head_position position_after_derived(struct block_id head, struct block_id safe_head)
{
    members.of[0].head = head;
    members.of[0].safe_head = safe_head;
    members.of[1].safe_head = members.of[2].safe_head = make_block(110, 2);
    const struct head_verdict v = members_validate((struct head_input){0});
    assert_int_equal(v.evidence.kind, EVIDENCE_DERIVED);
    assert_true(head_verdict_is_by_l1(&v));
    return head_position_find(&(struct head_input){.block_index = block_index, .members = &members}, &v,
                              &members.of[0]);
}

/* The leader proposes the rewind only once its own op-node has left the orphaned blocks. */
static void a_stale_safe_head_has_not_left_the_orphaned_blocks(void **state)
{
    (void)state;
    assert_int_equal(position_after_derived(make_block(HEAD_BLOCK, 1), make_block(112, 1)), POSITION_ON_ORPHANED);
    assert_int_equal(position_after_derived(make_block(115, 2), make_block(105, 1)), POSITION_BELOW_ORPHANED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEMBERS_TEST(without_a_verdict),
        MEMBERS_TEST(on_a_discarded_block),
        MEMBERS_TEST(on_an_uncommitted_child_of_discarded_blocks),
        MEMBERS_TEST(one_members_view_of_l1_discards_nothing),
        MEMBERS_TEST(above_a_partly_undone_rewind),
        MEMBERS_TEST(on_an_operators_discarded_block_of_another_l1_fork),
        MEMBERS_TEST(when_a_reorg_is_proven),
        MEMBERS_TEST(when_l1_derives_another_block),
        MEMBERS_TEST(a_rewound_position_needs_a_possible_reorg),
        MEMBERS_TEST(a_follower_that_follows_a_rewind_is_on_the_chain),
        MEMBERS_TEST(a_stale_safe_head_has_not_left_the_orphaned_blocks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
