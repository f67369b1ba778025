/* The record of the chain: what it knows after each kind of entry, its limits, and its part of a snapshot. */
#include "consensus/entries/level.h"
#include "make_members.h"
#include "shared/base/err.h"

#include <endian.h>

static enum rewind_reason gave_up(uint64_t number, uint64_t fork)
{
    struct block_id block = make_block(number, fork);
    return chain_record_gave_up(record, &block);
}

static bool has(uint64_t number, uint64_t fork)
{
    struct block_id block = make_block(number, fork);
    return chain_record_has(record, &block);
}

static const struct epoch *epoch_on(uint64_t number, uint64_t fork)
{
    struct block_id origin = make_l1_block(number, fork);
    return chain_record_epoch_on(record, &origin);
}

static void a_new_one_knows_nothing(void **state)
{
    struct chain_record *r = chain_record_new();
    (void)state;
    assert_null(chain_record_head(r));
    assert_null(chain_record_hash(r, 0));
    assert_null(chain_record_epoch_of(r, 0));
    assert_null(chain_record_epoch_back(r, 0));
    assert_false(chain_id_is_known(chain_record_id(r)));
    chain_record_forget_below(r, UINT64_MAX);
    history_extend(r, 0, 1, 1); /* the genesis block has no parent */
    assert_int_equal(chain_record_first(r), 0);
    assert_null(chain_record_hash(r, UINT64_MAX));
    chain_record_free(r);
}

static void it_knows_hashes_and_origins(void **state)
{
    (void)state;
    assert_block(*chain_record_head(record), make_block(HEAD_BLOCK, 1));
    for (uint64_t n = 90; n < 130; n++) {
        assert_int_equal(has(n, 1), n >= FIRST_BLOCK - 1 && n <= HEAD_BLOCK);
        assert_false(has(n, 2));
        if (n < FIRST_BLOCK || n > HEAD_BLOCK)
            continue;
        const struct epoch *e = chain_record_epoch_of(record, n);
        assert_int_equal(e->first, n - n % EPOCH_BLOCKS);
        assert_true(e->is_whole);
        assert_ptr_equal(epoch_on(n / EPOCH_BLOCKS, 1), e);
        assert_null(epoch_on(n / EPOCH_BLOCKS, 2));
    }
    assert_null(chain_record_epoch_of(record, HEAD_BLOCK + 1));
    assert_false(hash_is_known(chain_record_epoch_of(record, FIRST_BLOCK - 1)->origin.hash));
    assert_null(chain_record_epoch_on(record, &(struct block_id){0}));
}

static void a_rewind_is_remembered_until_the_blocks_come_back(void **state)
{
    (void)state;
    history_move(record, make_block(111, 1), REWIND_L1_REORG);
    assert_block(*chain_record_head(record), make_block(111, 1));
    for (uint64_t n = FIRST_BLOCK; n < 125; n++)
        assert_int_equal(gave_up(n, 1), n > 111 && n <= HEAD_BLOCK ? REWIND_L1_REORG : REWIND_NONE);
    assert_null(epoch_on(28, 1));
    assert_non_null(epoch_on(27, 1));
    history_extend(record, 112, 113, 2);
    assert_non_null(epoch_on(28, 2));
    assert_int_equal(gave_up(112, 1), REWIND_L1_REORG);
    /* L1 returns to its old branch. */
    history_move(record, make_block(111, 1), REWIND_L1_REORG);
    history_extend(record, 112, 112, 1);
    assert_int_equal(gave_up(112, 1), REWIND_NONE);
    assert_int_equal(gave_up(113, 1), REWIND_L1_REORG);
    assert_int_equal(gave_up(113, 2), REWIND_L1_REORG);
    history_move(record, make_block(111, 1), REWIND_OPERATOR);
    assert_int_equal(gave_up(112, 1), REWIND_OPERATOR);
}

static void blocks_that_a_reorg_took_together_come_back_together(void **state)
{
    (void)state;
    history_move(record, make_block(111, 1), REWIND_L1_REORG);
    history_extend(record, 112, 117, 2);
    history_move(record, make_block(113, 2), REWIND_L1_REORG);
    history_move(record, make_block(113, 1), REWIND_MAJORITY);
    for (uint64_t n = 112; n <= HEAD_BLOCK; n++)
        assert_int_equal(gave_up(n, 1), REWIND_NONE);
    assert_int_equal(gave_up(113, 2), REWIND_MAJORITY);
    assert_int_equal(gave_up(114, 2), REWIND_L1_REORG);
}

static void what_an_operator_gave_up_stays_so_above_the_head(void **state)
{
    (void)state;
    history_move(record, make_block(111, 1), REWIND_OPERATOR);
    history_move(record, make_block(113, 1), REWIND_OPERATOR);
    assert_int_equal(gave_up(112, 1), REWIND_NONE);
    assert_int_equal(gave_up(114, 1), REWIND_OPERATOR);
}

static void below_another_block_it_claims_nothing(void **state)
{
    (void)state;
    history_move(record, make_block(110, 2), REWIND_MAJORITY);
    assert_true(has(110, 2));
    assert_int_equal(gave_up(110, 1), REWIND_MAJORITY);
    assert_false(has(109, 1));
    assert_int_equal(gave_up(109, 1), REWIND_NONE);
    history_extend(record, 111, 112, 2);
    assert_false(chain_record_epoch_of(record, 111)->is_whole);
    assert_true(chain_record_epoch_of(record, 112)->is_whole);
}

static void a_higher_block_of_another_branch_gives_the_head_up(void **state)
{
    (void)state;
    chain_record_apply(record, 1,
                       &(struct proposal){.kind = PROPOSAL_MOVE,
                                          .block = make_block(125, 2),
                                          .reason = REWIND_MAJORITY,
                                          .evidence = {.kind = EVIDENCE_DERIVED, .lost = make_block(HEAD_BLOCK, 1)}});
    assert_int_equal(gave_up(HEAD_BLOCK, 1), REWIND_MAJORITY);
    history_move(record, make_block(130, 2), REWIND_MAJORITY);
    assert_int_equal(gave_up(125, 2), REWIND_NONE);
}

static void a_block_that_was_never_acknowledged_is_not_given_up(void **state)
{
    struct proposal p = {.kind = PROPOSAL_REPLACE, .block = make_block(118, 2), .record = (const uint8_t *)""};
    (void)state;
    memcpy(p.parent_hash, make_block(117, 1).hash, HASH_SIZE);
    chain_record_apply(record, 1, &p);
    assert_true(has(118, 2) && has(FIRST_BLOCK, 1) && !has(119, 1));
    assert_int_equal(gave_up(119, 1), REWIND_NONE);
}

static void only_an_operator_can_begin_another_chain(void **state)
{
    (void)state;
    assert_int_equal(chain_record_level(record), 3);
    history_move(record, make_block(115, 1), REWIND_OPERATOR);
    history_move(record, make_block(110, 2), REWIND_MAJORITY);
    assert_memory_equal(chain_record_id(record), &OUR_CHAIN, sizeof OUR_CHAIN);
    history_move(record, make_block(5, 3), REWIND_OPERATOR);
    assert_false(chain_id_is_known(chain_record_id(record)));
    history_extend(record, 6, 6, 3);
    assert_int_equal(chain_record_level(record), 3);
}

static void it_forgets_only_what_is_final_and_old(void **state)
{
    (void)state;
    history_extend(record, HEAD_BLOCK + 1, 5000, 1);
    assert_int_equal(chain_record_first(record), FIRST_BLOCK - 1);
    chain_record_forget_below(record, 2002);
    assert_in_range(chain_record_first(record), 1800, 2002);
    assert_true(has(2002, 1));
    assert_block(chain_record_epoch_of(record, 2002)->origin, make_l1_block(500, 1));
    assert_null(chain_record_epoch_of(record, 1000));
    chain_record_forget_below(record, 5);
    chain_record_forget_below(record, UINT64_MAX);
    assert_int_equal(chain_record_first(record), 5001 - RECORD_BLOCKS_MIN);
    assert_null(chain_record_epoch_back(record, RECORD_BLOCKS_MIN / EPOCH_BLOCKS + 1));
}

/* ---- in a snapshot ---- */

/* Goes on with what a restart would load. */
static void reload(void)
{
    struct entry *part = chain_record_save(record);
    chain_record_free(record);
    record = NULL;
    assert_int_equal(chain_record_load(part, &record), 0);
    struct entry *again = chain_record_save(record);
    assert_int_equal(entry_len(again), entry_len(part));
    assert_int_equal(memcmp(entry_payload(again), entry_payload(part), entry_len(part)), 0);
    entry_unref(part);
    entry_unref(again);
}

static void a_restart_forgets_nothing(void **state)
{
    (void)state;
    history_move(record, make_block(111, 1), REWIND_BAD_HASH);
    reload();
    assert_block(*chain_record_head(record), make_block(111, 1));
    assert_memory_equal(chain_record_id(record), &OUR_CHAIN, sizeof OUR_CHAIN);
    assert_int_equal(chain_record_level(record), 3);
    assert_true(has(FIRST_BLOCK - 1, 1));
    assert_int_equal(epoch_on(26, 1)->first, 104);
    assert_int_equal(gave_up(HEAD_BLOCK, 1), REWIND_BAD_HASH);
    chain_record_free(record);
    record = chain_record_new();
    reload();
    assert_null(chain_record_head(record));
}

static void it_has_an_end_if_nothing_becomes_final(void **state)
{
    const uint64_t head = RECORD_BLOCKS_MAX + 1000, back = head - RECORD_GIVEN_UP_MAX - 100;
    (void)state;
    history_extend(record, HEAD_BLOCK + 1, head, 1);
    uint64_t first = chain_record_first(record);
    assert_in_range(head - first, 216000, RECORD_BLOCKS_MAX - 1); /* 12 hours of 200 ms */
    assert_true(has(first, 1) && has(head, 1));
    assert_block(chain_record_epoch_of(record, first)->origin, make_l1_block(first / EPOCH_BLOCKS, 1));
    history_move(record, make_block(back, 1), REWIND_OPERATOR);
    history_move(record, make_block(back - 1, 1), REWIND_L1_REORG);
    reload();
    assert_int_equal(gave_up(head, 1), REWIND_OPERATOR);
    assert_int_equal(gave_up(back, 1), REWIND_L1_REORG);
}

/* If the first `len` bytes load, the result must bear every question and change. */
static int try_to_load(const uint8_t *bytes, size_t len)
{
    struct entry *part = entry_new(ENTRY_COMMAND, 0, len);
    struct chain_record *r = NULL;
    memcpy(entry_payload(part), bytes, len);
    int rc = chain_record_load(part, &r);
    entry_unref(part);
    assert_int_equal(r != NULL, rc == 0);
    if (rc != 0 || chain_record_head(r) == NULL) {
        chain_record_free(r);
        return rc;
    }
    const struct block_id head = *chain_record_head(r);
    assert_true(chain_record_first(r) <= head.number && chain_record_has(r, &head));
    for (uint64_t back = 0; back < 30; back++) {
        const struct epoch *e = chain_record_epoch_of(r, head.number - back);
        assert_true(e == NULL || e->first <= head.number - back);
    }
    history_extend(r, head.number + 1, head.number + 5, 1);
    history_move(r, head, REWIND_L1_REORG);
    assert_block(*chain_record_head(r), head);
    chain_record_free(r);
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
    history_move(record, make_block(111, 1), REWIND_L1_REORG);
    struct entry *part = chain_record_save(record);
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
        cmocka_unit_test(a_new_one_knows_nothing),
        MEMBERS_TEST(it_knows_hashes_and_origins),
        MEMBERS_TEST(a_rewind_is_remembered_until_the_blocks_come_back),
        MEMBERS_TEST(blocks_that_a_reorg_took_together_come_back_together),
        MEMBERS_TEST(what_an_operator_gave_up_stays_so_above_the_head),
        MEMBERS_TEST(below_another_block_it_claims_nothing),
        MEMBERS_TEST(a_higher_block_of_another_branch_gives_the_head_up),
        MEMBERS_TEST(a_block_that_was_never_acknowledged_is_not_given_up),
        MEMBERS_TEST(only_an_operator_can_begin_another_chain),
        MEMBERS_TEST(it_forgets_only_what_is_final_and_old),
        MEMBERS_TEST(a_restart_forgets_nothing),
        MEMBERS_TEST(it_has_an_end_if_nothing_becomes_final),
        MEMBERS_TEST(bytes_of_another_member_are_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
