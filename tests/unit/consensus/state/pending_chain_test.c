/* The chain with its pending entries must be what the block index becomes when it applies them. */
#include "tests/unit/consensus/rules/make_members.h"

static struct pending_chain chain;

static enum proposal_result apply(struct entry *e, struct block_index *also)
{
    struct proposal p;
    enum proposal_result result = pending_chain_apply(&chain, e);
    if (also != NULL) {
        assert_int_equal(proposal_accept(e, block_index_head(also), &p), result);
        if (result == PROPOSAL_ACCEPTED)
            block_index_apply(also, 1, &p);
    }
    entry_unref(e);
    return result;
}

static struct entry *make_next(uint64_t fork)
{
    return make_proposal(PROPOSAL_EXTEND, &chain.head, make_block(chain.head.number + 1, fork), chain.head.hash, 1);
}

enum { STEPS = 7 };

static struct entry *make_step(unsigned step, uint64_t fork)
{
    const struct block_id *head = &chain.head, stale = make_block(3, 1);
    struct block_id below = {.number = head->number - (step == 3 ? 5 : 1)};
    const uint8_t *known = pending_chain_hash(&chain, below.number);
    memcpy(below.hash, known != NULL ? known : stale.hash, HASH_SIZE);
    switch (step) {
    case 0:
        return make_next(fork);
    case 1:
        return make_proposal(PROPOSAL_REPLACE, head, make_block(head->number, fork), below.hash, 1);
    case 2:
    case 3:
        return make_rewind(head, below, REWIND_L1_REORG);
    case 4:
        return make_rewind(head, make_block(below.number, fork), REWIND_MAJORITY);
    case 5:
        return make_adopt(head, make_block(head->number + 3, fork));
    default:
        return make_adopt(&stale, stale);
    }
}

static void every_sequence_of_four_entries(void **state)
{
    (void)state;
    for (unsigned code = 0; code < STEPS * STEPS * STEPS * STEPS; code++) {
        struct block_index *applied = make_history(FIRST_BLOCK, HEAD_BLOCK - FIRST_BLOCK + 1);
        bool is_moving = false;
        pending_chain_init(&chain, block_index);
        for (unsigned i = 0, rest = code; i < 4; i++, rest /= STEPS) {
            unsigned step = rest % STEPS;
            assert_int_equal(apply(make_step(step, 10 + i), applied), step < 6 ? PROPOSAL_ACCEPTED : PROPOSAL_REFUSED);
            is_moving |= step >= 2 && step < 6;
        }
        assert_int_equal(chain.has_pending_move, is_moving);
        assert_block(*pending_chain_head(&chain), *block_index_head(applied));
        for (uint64_t n = 95; n < 135; n++) {
            const uint8_t *want = block_index_hash(applied, n);
            if (want != NULL ? !pending_chain_has(&chain, n, want) : pending_chain_hash(&chain, n) != NULL)
                fail_msg("sequence %u, block %u", code, (unsigned)n);
        }
        block_index_free(applied);
    }
    assert_block(*block_index_head(block_index), make_block(HEAD_BLOCK, 1));
}

static void beyond_its_limit_it_forgets_but_is_never_wrong(void **state)
{
    (void)state;
    pending_chain_init(&chain, block_index);
    (void)apply(make_rewind(&chain.head, make_block(111, 1), REWIND_L1_REORG), NULL);
    while (chain.head.number < 115 + PENDING_CHAIN_BLOCKS_MAX)
        assert_int_equal(apply(make_next(2), NULL), PROPOSAL_ACCEPTED);
    for (uint64_t n = 112; n <= chain.head.number; n++) {
        assert_false(pending_chain_has(&chain, n, make_block(n, 1).hash));
        assert_true(n <= 115 || pending_chain_has(&chain, n, make_block(n, 2).hash));
    }
    assert_true(pending_chain_has(&chain, 105, make_block(105, 1).hash));
}

static void the_first_block_may_be_pending(void **state)
{
    struct block_index *empty = block_index_new();
    (void)state;
    pending_chain_init(&chain, empty);
    assert_null(pending_chain_head(&chain));
    assert_null(pending_chain_hash(&chain, 0));
    (void)apply(make_proposal(PROPOSAL_EXTEND, NULL, make_block(5, 1), make_block(4, 1).hash, 1), NULL);
    assert_block(*pending_chain_head(&chain), make_block(5, 1));
    assert_true(pending_chain_has(&chain, 4, make_block(4, 1).hash));
    block_index_free(empty);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEMBERS_TEST(every_sequence_of_four_entries),
        MEMBERS_TEST(beyond_its_limit_it_forgets_but_is_never_wrong),
        cmocka_unit_test(the_first_block_may_be_pending),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
