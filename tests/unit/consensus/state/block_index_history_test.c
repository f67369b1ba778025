/* What level 5 adds to the block index: history below adopted heads, safe marks and quarantines. */
#include "shared/base/err.h"
#include "tests/unit/consensus/rules/make_members.h"

static int setup(void **state)
{
    (void)members_setup(state);
    history_enter_level_5(block_index);
    history_adopt(block_index, 130);
    history_extend(block_index, 131, 140, 1);
    return 0;
}

static bool has(uint64_t number)
{
    const struct block_id block = make_block(number, 1);
    return block_index_history_has(block_index, &block);
}

static void reload(void)
{
    struct entry *part = block_index_save(block_index);
    block_index_free(block_index);
    assert_int_equal(block_index_load(part, &block_index), 0);
    entry_unref(part);
}

static void a_descendant_keeps_the_history_and_hides_it_from_the_evidence_rules(void **state)
{
    (void)state;
    reload();
    for (uint64_t number = FIRST_BLOCK; number <= 140; number++) {
        assert_int_equal(has(number), number <= HEAD_BLOCK || number >= 130);
        assert_int_equal(block_index_adopted_range_of(block_index, number) != NULL,
                         number > HEAD_BLOCK && number <= 130);
        assert_int_equal(block_index_hash(block_index, number) != NULL, number >= 130);
    }
    assert_int_equal(block_index_recent_epoch(block_index, 4)->first, 130);
    assert_null(block_index_recent_epoch(block_index, 5));
}

static void below_level_5_the_index_begins_anew_as_in_earlier_releases(void **state)
{
    (void)members_setup(state);
    history_adopt(block_index, 130);
    assert_int_equal(block_index_history_first(block_index), 130);
}

static void a_rewind_below_the_adoption_lowers_the_marks_and_quarantines_the_rest(void **state)
{
    (void)state;
    block_index_raise_marks(block_index, (struct safe_marks){.safe = 115, .finalized = 105});
    history_move(block_index, make_block(110, 1), REWIND_OPERATOR);
    history_extend(block_index, 111, 150, 2);
    reload();
    assert_int_equal(block_index_first(block_index), FIRST_BLOCK - 1);
    assert_int_equal(block_index_marks(block_index).safe, 110);
    assert_int_equal(block_index_marks(block_index).finalized, 105);
    assert_int_equal(block_index_quarantines(block_index)->blocks.first, 111);
    assert_int_equal(block_index_quarantines(block_index)->blocks.last, 140);
    assert_memory_equal(block_index_discarded_hash(block_index, 119), make_block(119, 1).hash, HASH_SIZE);
    assert_null(block_index_discarded_hash(block_index, 125));
}

static void a_head_inside_the_adopted_range_needs_its_ancestry(void **state)
{
    const struct block_id inside = make_block(125, 1);
    (void)state;
    members.of[0].head = inside;
    for (unsigned fork = 0; fork < 3; fork++) {
        members.of[0].facts.ancestor = fork != 0 ? make_block(HEAD_BLOCK, fork) : (struct block_id){0};
        assert_int_equal(
            members_validate((struct head_input){.requested_head = &inside, .is_forced = true}).keeps_history,
            fork == 1);
    }
    history_adopt(block_index, 125);
    assert_true(has(HEAD_BLOCK) && has(125) && !has(130));
    assert_null(block_index_recent_adopted_range(block_index, 1));
}

static void adoptions_have_a_cap(void **state)
{
    uint64_t number = 140;
    (void)state;
    for (unsigned i = 0; i < 2 * BLOCK_INDEX_ADOPTED_RANGES_MAX; i++)
        history_adopt(block_index, number += 3);
    reload();
    assert_int_equal(block_index_history_first(block_index), number - UINT64_C(3) * BLOCK_INDEX_ADOPTED_RANGES_MAX);
    history_adopt(block_index, number += BLOCK_INDEX_BLOCKS_MAX - 1);
    reload();
    assert_true(has(number));
    history_adopt(block_index, UINT64_MAX);
    assert_int_equal(block_index_history_first(block_index), UINT64_MAX);
}

static void a_snapshot_cannot_put_the_head_into_a_gap(void **state)
{
    struct entry *part = block_index_save(block_index);
    struct block_index *loaded;
    (void)state;
    entry_payload(part)[entry_len(part) - sizeof(uint64_t)] = 141;
    assert_int_equal(block_index_load(part, &loaded), OC_ECORRUPT);
    entry_unref(part);
}

static void an_entry_cannot_mark_blocks_above_its_own(void **state)
{
    static const struct {
        struct safe_marks marks;
        int rc;
    } rows[] = {{{140, 120}, 0}, {{141, 120}, OC_ECORRUPT}, {{120, 121}, OC_ECORRUPT}};
    const struct block_id head = make_block(140, 1);
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct entry *e = proposal_entry_new_bare(PROPOSAL_SET_CHAIN_ID);
        struct proposal p = {.kind = PROPOSAL_SET_CHAIN_ID,
                             .expected_valid = true,
                             .expected = head,
                             .block = head,
                             .has_marks = true,
                             .marks = rows[i].marks};
        proposal_entry_seal(e, &p);
        assert_int_equal(proposal_entry_level(e), 5);
        assert_int_equal(proposal_decode(entry_payload(e), entry_len(e), &p), rows[i].rc);
        assert_memory_equal(&p.marks, &rows[i].marks, sizeof p.marks);
        entry_unref(e);
    }
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, members_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_descendant_keeps_the_history_and_hides_it_from_the_evidence_rules),
        T(below_level_5_the_index_begins_anew_as_in_earlier_releases),
        T(a_rewind_below_the_adoption_lowers_the_marks_and_quarantines_the_rest),
        T(a_head_inside_the_adopted_range_needs_its_ancestry),
        T(adoptions_have_a_cap),
        T(a_snapshot_cannot_put_the_head_into_a_gap),
        T(an_entry_cannot_mark_blocks_above_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
