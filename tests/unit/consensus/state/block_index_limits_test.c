/* The block index in rare situations: unusual moves, irregular L1 origins, and snapshot parts that contradict
 * themselves. */
#include "consensus/state/block_index_internal.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/state/make_history.h"

#define INDEX_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

enum { FIRST = 100, HEAD = 119 };

static struct block_index *blocks;

static int setup(void **state)
{
    (void)state;
    blocks = make_history(FIRST, HEAD - FIRST + 1);
    history_enter_level_5(blocks);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    block_index_free(blocks);
    return 0;
}

static void move(struct block_id head, enum evidence_kind kind, bool keeps_history)
{
    block_index_apply(blocks, 9,
                      &(struct proposal){.kind = PROPOSAL_MOVE,
                                         .block = head,
                                         .reason = REWIND_OPERATOR,
                                         .evidence.kind = kind,
                                         .has_marks = true,
                                         .keeps_history = keeps_history});
}

static bool has(uint64_t number)
{
    const struct block_id block = make_block(number, 1);
    return block_index_has(blocks, &block);
}

static void rejected_blocks_are_quarantined(void **state)
{
    (void)state;
    move(make_block(110, 1), EVIDENCE_REFUSED, false);
    assert_int_equal(block_index_quarantines(blocks)->blocks.first, 111);
    assert_int_equal(block_index_quarantines(blocks)->blocks.last, HEAD);
}

static void a_forced_rewind_into_an_adopted_range_keeps_the_marks(void **state)
{
    (void)state;
    block_index_raise_marks(blocks, (struct safe_marks){.safe = 110, .finalized = 105});
    history_adopt(blocks, 130);
    assert_false(has(HEAD)); /* The evidence rules see nothing below an adopted head. */
    move(make_block(125, 1), EVIDENCE_OPERATOR, true);
    assert_int_equal(block_index_marks(blocks).safe, 110);
    assert_non_null(block_index_history_hash(blocks, FIRST));
    assert_int_equal(block_index_quarantines(blocks)->blocks.first, 126);
}

static void a_forced_first_head_quarantines_nothing(void **state)
{
    (void)state;
    block_index_free(blocks);
    blocks = block_index_new();
    const struct block_id origin = make_l1_block(25, 1);
    assert_null(block_index_epoch_by_origin(blocks, &origin));
    history_enter_level_5(blocks);
    move(make_block(50, 1), EVIDENCE_OPERATOR, true);
    assert_true(has(50));
    assert_int_equal(block_index_quarantines(blocks)->index, 0);
}

static void a_rewind_that_claims_to_keep_history_adopts_no_range(void **state)
{
    (void)state;
    move(make_block(110, 1), EVIDENCE_REWOUND, true);
    assert_true(has(FIRST) && has(110) && !has(111));
    assert_null(block_index_recent_adopted_range(blocks, 0));
}

static void replacements_do_not_count_as_discarded_by_their_height(void **state)
{
    const struct block_id old = make_block(60, 1), replacement = make_block(60, 2);
    (void)state;
    history_move(blocks, make_block(50, 1), REWIND_L1_REORG);
    history_extend(blocks, 51, 70, 2);
    assert_int_equal(block_index_discard_reason_by_height(blocks, &old), REWIND_L1_REORG);
    assert_int_equal(block_index_discard_reason_by_height(blocks, &replacement), REWIND_NONE);
    assert_null(block_index_discarded_hash(blocks, FIRST - 2)); /* Only the height of this block is known. */
}

static void origins_are_found_behind_a_block_without_one(void **state)
{
    const struct block_id origin = make_l1_block(HEAD / EPOCH_BLOCKS, 1), older = make_l1_block(5, 1);
    struct proposal p = {.kind = PROPOSAL_EXTEND, .block = make_block(HEAD + 1, 1), .record = (const uint8_t *)""};
    (void)state;
    assert_null(block_index_epoch_by_origin(blocks, &older));
    memcpy(p.parent_hash, make_block(HEAD, 1).hash, HASH_SIZE);
    block_index_apply(blocks, 1, &p);
    assert_int_equal(block_index_epoch_by_origin(blocks, &origin)->first, HEAD - HEAD % EPOCH_BLOCKS);
    history_extend(blocks, HEAD + 2, 1000, 1);
    assert_null(block_index_epoch_by_origin(blocks, &older));
}

static int reload(const struct block_index *index)
{
    struct block_index *loaded = NULL;
    struct entry *part = block_index_save(index);
    const int rc = block_index_load(part, &loaded);
    block_index_free(loaded);
    entry_unref(part);
    return rc;
}

/* Marks above the head would let a member prune payloads that are not safe. */
static void impossible_marks_and_quarantines_are_not_loaded(void **state)
{
    struct block_index copy = *blocks;
    (void)state;
    assert_int_equal(reload(&copy), 0);
    copy.marks = (struct safe_marks){.safe = HEAD + 1};
    assert_int_equal(reload(&copy), OC_ECORRUPT);
    copy.marks = (struct safe_marks){.safe = 110, .finalized = 111};
    assert_int_equal(reload(&copy), OC_ECORRUPT);
    copy = *blocks;
    copy.quarantines[0] = (struct quarantine){.blocks = {0, 5}, .index = 1};
    assert_int_equal(reload(&copy), OC_ECORRUPT);
    copy.quarantines[0].blocks.first = 6;
    assert_int_equal(reload(&copy), OC_ECORRUPT);
}

static int reload_with_ranges(struct block_index copy, struct block_range *ranges, size_t count)
{
    copy.adopted_ranges.items = (uint8_t *)ranges;
    copy.adopted_ranges.count = count;
    return reload(&copy);
}

static void impossible_adopted_ranges_are_not_loaded(void **state)
{
    static struct block_range too_many[BLOCK_INDEX_ADOPTED_RANGES_MAX + 1];
    struct block_index empty = *blocks;
    (void)state;
    assert_int_equal(reload_with_ranges(*blocks, (struct block_range[]){{105, 106}, {107, 108}}, 2), 0);
    assert_int_equal(reload_with_ranges(*blocks, (struct block_range[]){{105, 107}, {107, 108}}, 2), OC_ECORRUPT);
    assert_int_equal(reload_with_ranges(*blocks, (struct block_range[]){{106, 105}}, 1), OC_ECORRUPT);
    assert_int_equal(reload_with_ranges(*blocks, too_many, BLOCK_INDEX_ADOPTED_RANGES_MAX + 1), OC_ECORRUPT);
    empty.hashes.count = 0;
    assert_int_equal(reload(&empty), OC_ECORRUPT);
    empty.epochs.count = 0;
    assert_int_equal(reload_with_ranges(empty, (struct block_range[]){{105, 106}}, 1), OC_ECORRUPT);
}

static void the_pending_chain_has_a_head_with_the_highest_number(void **state)
{
    const struct block_id head = make_block(UINT64_MAX, 1);
    struct pending_chain chain;
    (void)state;
    move(head, EVIDENCE_OPERATOR, false);
    pending_chain_init(&chain, blocks);
    assert_true(pending_chain_has(&chain, head.number, head.hash));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        INDEX_TEST(rejected_blocks_are_quarantined),
        INDEX_TEST(a_forced_rewind_into_an_adopted_range_keeps_the_marks),
        INDEX_TEST(a_forced_first_head_quarantines_nothing),
        INDEX_TEST(a_rewind_that_claims_to_keep_history_adopts_no_range),
        INDEX_TEST(replacements_do_not_count_as_discarded_by_their_height),
        INDEX_TEST(origins_are_found_behind_a_block_without_one),
        INDEX_TEST(impossible_marks_and_quarantines_are_not_loaded),
        INDEX_TEST(impossible_adopted_ranges_are_not_loaded),
        INDEX_TEST(the_pending_chain_has_a_head_with_the_highest_number),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
