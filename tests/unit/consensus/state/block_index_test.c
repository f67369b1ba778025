/* The block index: what it knows after each kind of entry, its limits, and its part of a snapshot. */
#include "consensus/entries/feature_level.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/rules/make_members.h"

#include <endian.h>

static enum rewind_reason discard_reason(uint64_t number, uint64_t fork)
{
    struct block_id block = make_block(number, fork);
    return block_index_discard_reason(block_index, &block);
}

static bool has(uint64_t number, uint64_t fork)
{
    struct block_id block = make_block(number, fork);
    return block_index_has(block_index, &block);
}

static const struct epoch *epoch_on(uint64_t number, uint64_t fork)
{
    struct block_id origin = make_l1_block(number, fork);
    return block_index_epoch_by_origin(block_index, &origin);
}

static void a_new_index_is_empty(void **state)
{
    struct block_index *r = block_index_new();
    (void)state;
    assert_null(block_index_head(r));
    assert_null(block_index_hash(r, 0));
    assert_null(block_index_epoch_of(r, 0));
    assert_null(block_index_recent_epoch(r, 0));
    assert_false(chain_id_is_known(block_index_chain_id(r)));
    block_index_prune_below(r, UINT64_MAX);
    history_extend(r, 0, 1, 1); /* the genesis block has no parent */
    assert_int_equal(block_index_first(r), 0);
    assert_null(block_index_hash(r, UINT64_MAX));
    block_index_free(r);
}

static void it_knows_hashes_and_origins(void **state)
{
    (void)state;
    assert_block(*block_index_head(block_index), make_block(HEAD_BLOCK, 1));
    for (uint64_t n = 90; n < 130; n++) {
        assert_int_equal(has(n, 1), n >= FIRST_BLOCK - 1 && n <= HEAD_BLOCK);
        assert_false(has(n, 2));
        if (n < FIRST_BLOCK || n > HEAD_BLOCK)
            continue;
        const struct epoch *e = block_index_epoch_of(block_index, n);
        assert_int_equal(e->first, n - n % EPOCH_BLOCKS);
        assert_true(e->is_start_known);
        assert_ptr_equal(epoch_on(n / EPOCH_BLOCKS, 1), e);
        assert_null(epoch_on(n / EPOCH_BLOCKS, 2));
    }
    assert_null(block_index_epoch_of(block_index, HEAD_BLOCK + 1));
    assert_false(hash_is_known(block_index_epoch_of(block_index, FIRST_BLOCK - 1)->origin.hash));
    assert_null(block_index_epoch_by_origin(block_index, &(struct block_id){0}));
    assert_false(block_index_lacks_origins(block_index));
    history_move(block_index, make_block(HEAD_BLOCK + 50, 2), REWIND_OPERATOR);
    assert_false(hash_is_known(block_index_recent_epoch(block_index, 0)->origin.hash));
    assert_false(block_index_lacks_origins(block_index));
}

static void a_rewind_is_remembered_until_the_blocks_come_back(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    assert_block(*block_index_head(block_index), make_block(111, 1));
    for (uint64_t n = FIRST_BLOCK; n < 125; n++)
        assert_int_equal(discard_reason(n, 1), n > 111 && n <= HEAD_BLOCK ? REWIND_L1_REORG : REWIND_NONE);
    assert_null(epoch_on(28, 1));
    assert_non_null(epoch_on(27, 1));
    history_extend(block_index, 112, 113, 2);
    assert_non_null(epoch_on(28, 2));
    assert_int_equal(discard_reason(112, 1), REWIND_L1_REORG);
    /* L1 returns to its old branch. */
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    history_extend(block_index, 112, 112, 1);
    assert_int_equal(discard_reason(112, 1), REWIND_NONE);
    assert_int_equal(discard_reason(113, 1), REWIND_L1_REORG);
    assert_int_equal(discard_reason(113, 2), REWIND_L1_REORG);
    history_move(block_index, make_block(111, 1), REWIND_OPERATOR);
    assert_int_equal(discard_reason(112, 1), REWIND_OPERATOR);
}

static void blocks_orphaned_together_are_restored_together(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    history_extend(block_index, 112, 117, 2);
    history_move(block_index, make_block(113, 2), REWIND_L1_REORG);
    history_move(block_index, make_block(113, 1), REWIND_MAJORITY);
    for (uint64_t n = 112; n <= HEAD_BLOCK; n++)
        assert_int_equal(discard_reason(n, 1), REWIND_NONE);
    assert_int_equal(discard_reason(113, 2), REWIND_MAJORITY);
    assert_int_equal(discard_reason(114, 2), REWIND_L1_REORG);
}

static void what_an_operator_discarded_stays_so_above_the_head(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_OPERATOR);
    history_move(block_index, make_block(113, 1), REWIND_OPERATOR);
    assert_int_equal(discard_reason(112, 1), REWIND_NONE);
    assert_int_equal(discard_reason(114, 1), REWIND_OPERATOR);
}

static void below_another_block_it_claims_nothing(void **state)
{
    (void)state;
    history_move(block_index, make_block(110, 2), REWIND_MAJORITY);
    assert_true(has(110, 2));
    assert_int_equal(discard_reason(110, 1), REWIND_MAJORITY);
    assert_false(has(109, 1));
    assert_int_equal(discard_reason(109, 1), REWIND_NONE);
    history_extend(block_index, 111, 112, 2);
    assert_false(block_index_epoch_of(block_index, 111)->is_start_known);
    assert_true(block_index_epoch_of(block_index, 112)->is_start_known);
}

static void a_higher_block_of_another_branch_discards_the_head(void **state)
{
    (void)state;
    block_index_apply(block_index, 1,
                      &(struct proposal){.kind = PROPOSAL_MOVE,
                                         .block = make_block(125, 2),
                                         .reason = REWIND_MAJORITY,
                                         .evidence = {.kind = EVIDENCE_DERIVED, .lost = make_block(HEAD_BLOCK, 1)}});
    assert_int_equal(discard_reason(HEAD_BLOCK, 1), REWIND_MAJORITY);
    history_move(block_index, make_block(130, 2), REWIND_MAJORITY);
    assert_int_equal(discard_reason(125, 2), REWIND_NONE);
}

static void an_unacknowledged_block_does_not_count_as_discarded(void **state)
{
    struct proposal p = {.kind = PROPOSAL_REPLACE, .block = make_block(118, 2), .record = (const uint8_t *)""};
    (void)state;
    memcpy(p.parent_hash, make_block(117, 1).hash, HASH_SIZE);
    block_index_apply(block_index, 1, &p);
    assert_true(has(118, 2) && has(FIRST_BLOCK, 1) && !has(119, 1));
    assert_int_equal(discard_reason(119, 1), REWIND_NONE);
}

static void only_an_operator_can_begin_another_chain(void **state)
{
    (void)state;
    assert_int_equal(block_index_level(block_index), 3);
    history_move(block_index, make_block(115, 1), REWIND_OPERATOR);
    history_move(block_index, make_block(110, 2), REWIND_MAJORITY);
    assert_memory_equal(block_index_chain_id(block_index), &OUR_CHAIN, sizeof OUR_CHAIN);
    history_move(block_index, make_block(5, 3), REWIND_OPERATOR);
    assert_false(chain_id_is_known(block_index_chain_id(block_index)));
    history_extend(block_index, 6, 6, 3);
    assert_int_equal(block_index_level(block_index), 3);
}

static void it_forgets_only_what_is_final_and_old(void **state)
{
    (void)state;
    history_extend(block_index, HEAD_BLOCK + 1, 5000, 1);
    assert_int_equal(block_index_first(block_index), FIRST_BLOCK - 1);
    block_index_prune_below(block_index, 2002);
    assert_in_range(block_index_first(block_index), 1800, 2002);
    assert_true(has(2002, 1));
    assert_block(block_index_epoch_of(block_index, 2002)->origin, make_l1_block(500, 1));
    assert_null(block_index_epoch_of(block_index, 1000));
    block_index_prune_below(block_index, 5);
    block_index_prune_below(block_index, UINT64_MAX);
    assert_int_equal(block_index_first(block_index), 5001 - BLOCK_INDEX_BLOCKS_MIN);
    assert_null(block_index_recent_epoch(block_index, BLOCK_INDEX_BLOCKS_MIN / EPOCH_BLOCKS + 1));
}

/* ---- in a snapshot ---- */

/* Goes on with what a restart would load. */
static void reload(void)
{
    struct entry *part = block_index_save(block_index);
    block_index_free(block_index);
    block_index = NULL;
    assert_int_equal(block_index_load(part, &block_index), 0);
    struct entry *again = block_index_save(block_index);
    assert_int_equal(entry_len(again), entry_len(part));
    assert_int_equal(memcmp(entry_payload(again), entry_payload(part), entry_len(part)), 0);
    entry_unref(part);
    entry_unref(again);
}

static void a_restart_forgets_nothing(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_BAD_HASH);
    reload();
    assert_block(*block_index_head(block_index), make_block(111, 1));
    assert_memory_equal(block_index_chain_id(block_index), &OUR_CHAIN, sizeof OUR_CHAIN);
    assert_int_equal(block_index_level(block_index), 3);
    assert_true(has(FIRST_BLOCK - 1, 1));
    assert_int_equal(epoch_on(26, 1)->first, 104);
    assert_int_equal(discard_reason(HEAD_BLOCK, 1), REWIND_BAD_HASH);
    block_index_free(block_index);
    block_index = block_index_new();
    reload();
    assert_null(block_index_head(block_index));
}

static void it_has_an_end_if_nothing_becomes_final(void **state)
{
    const uint64_t head = BLOCK_INDEX_BLOCKS_MAX + 1000, back = head - BLOCK_INDEX_DISCARDED_MAX - 100;
    (void)state;
    history_extend(block_index, HEAD_BLOCK + 1, head, 1);
    uint64_t first = block_index_first(block_index);
    assert_in_range(head - first, 216000, BLOCK_INDEX_BLOCKS_MAX - 1); /* 12 hours of 200 ms */
    assert_true(has(first, 1) && has(head, 1));
    assert_block(block_index_epoch_of(block_index, first)->origin, make_l1_block(first / EPOCH_BLOCKS, 1));
    history_move(block_index, make_block(back, 1), REWIND_OPERATOR);
    history_move(block_index, make_block(back - 1, 1), REWIND_L1_REORG);
    reload();
    assert_int_equal(discard_reason(head, 1), REWIND_OPERATOR);
    assert_int_equal(discard_reason(back, 1), REWIND_L1_REORG);
}

/* If the first `len` bytes load, the result must bear every question and change. */
static int try_to_load(const uint8_t *bytes, size_t len)
{
    struct entry *part = entry_new(ENTRY_COMMAND, 0, len);
    struct block_index *r = NULL;
    memcpy(entry_payload(part), bytes, len);
    int rc = block_index_load(part, &r);
    entry_unref(part);
    assert_int_equal(r != NULL, rc == 0);
    if (rc != 0 || block_index_head(r) == NULL) {
        block_index_free(r);
        return rc;
    }
    const struct block_id head = *block_index_head(r);
    assert_true(block_index_first(r) <= head.number && block_index_has(r, &head));
    for (uint64_t back = 0; back < 30; back++) {
        const struct epoch *e = block_index_epoch_of(r, head.number - back);
        assert_true(e == NULL || e->first <= head.number - back);
    }
    history_extend(r, head.number + 1, head.number + 5, 1);
    history_move(r, head, REWIND_L1_REORG);
    assert_block(*block_index_head(r), head);
    block_index_free(r);
    return 0;
}

static void bytes_of_another_member_are_checked(void **state)
{
    enum { LEVEL = 6, HEAD = 56, COUNTS = 64, EPOCHS = 88 + 13 * HASH_SIZE, EPOCH = 56, GONE = EPOCHS + 4 * EPOCH };
    static const struct {
        size_t at, width;
        uint64_t value;
        int rc;
    } rows[] = {
        {0, 4, 7, OC_ECORRUPT},
        {4, 2, 0, OC_ECORRUPT},
        {4, 2, 2, OC_ECORRUPT}, /* not of this level */
        {4, 2, 3, OC_EVERSION},
        {LEVEL, 2, LEVEL_HIGHEST + 1, OC_EVERSION},
        {HEAD, 8, 5, OC_ECORRUPT}, /* more hashes than blocks */
        {COUNTS, 8, 12, OC_ECORRUPT},
        {COUNTS, 8, (UINT64_C(1) << 59) + 13, OC_ECORRUPT}, /* the same length after an overflow */
        {COUNTS + 8, 8, (UINT64_C(1) << 61) + 4, OC_ECORRUPT},
        {COUNTS + 16, 8, (UINT64_C(1) << 60) + 8, OC_ECORRUPT},
        {EPOCHS + 2 * EPOCH, 8, 100, OC_ECORRUPT}, /* out of order */
        {EPOCHS + 3 * EPOCH, 8, 112, OC_ECORRUPT}, /* above the head */
        {EPOCHS + 8, 8, 2, OC_ECORRUPT},
        {GONE + 40, 8, 256, OC_ECORRUPT},
        {GONE + 40, 8, 255, 0}, /* a reason of a later release */
    };
    uint8_t good[GONE + 8 * 48 + 1] = {0}, bad[sizeof good];
    const size_t len = sizeof good - 1;
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    struct entry *part = block_index_save(block_index);
    assert_int_equal(entry_len(part), len);
    memcpy(good, entry_payload(part), len);
    entry_unref(part);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t value = htole64(rows[i].value);
        memcpy(bad, good, len);
        memcpy(bad + rows[i].at, &value, rows[i].width);
        if (try_to_load(bad, len) != rows[i].rc)
            fail_msg("row %zu", i);
    }
    for (size_t cut = 1; cut <= len + 1; cut++)
        assert_int_equal(try_to_load(good, cut), cut == len ? 0 : OC_ECORRUPT);
    for (size_t at = 0; at < len; at++) {
        memcpy(bad, good, len);
        bad[at] ^= 0xff;
        int rc = try_to_load(bad, len);
        assert_true(rc == 0 || rc == OC_ECORRUPT || rc == OC_EVERSION);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_index_is_empty),
        MEMBERS_TEST(it_knows_hashes_and_origins),
        MEMBERS_TEST(a_rewind_is_remembered_until_the_blocks_come_back),
        MEMBERS_TEST(blocks_orphaned_together_are_restored_together),
        MEMBERS_TEST(what_an_operator_discarded_stays_so_above_the_head),
        MEMBERS_TEST(below_another_block_it_claims_nothing),
        MEMBERS_TEST(a_higher_block_of_another_branch_discards_the_head),
        MEMBERS_TEST(an_unacknowledged_block_does_not_count_as_discarded),
        MEMBERS_TEST(only_an_operator_can_begin_another_chain),
        MEMBERS_TEST(it_forgets_only_what_is_final_and_old),
        MEMBERS_TEST(a_restart_forgets_nothing),
        MEMBERS_TEST(it_has_an_end_if_nothing_becomes_final),
        MEMBERS_TEST(bytes_of_another_member_are_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
