/* Every member must classify an unusual entry in the same way: apply it, skip it as corrupt, or stop because only a
 * later release can apply it. */
#include "consensus/entries/feature_level.h"
#include "consensus/state/state_snapshot.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/state/make_history.h"

/* Offsets in a proposal's header. */
enum { VERSION_AT = 4, KIND_AT = 6, FLAGS_AT = 7, EXPECTED_AT = 8, UNACKNOWLEDGED_AT = 113 };

static int decode(struct entry *e)
{
    struct proposal p;
    const int rc = proposal_decode(entry_payload(e), entry_len(e), &p);
    entry_unref(e);
    return rc;
}

static struct entry *seal(struct entry *e, struct proposal p)
{
    proposal_entry_seal(e, &p);
    return e;
}

static struct entry *bare(struct proposal p)
{
    return seal(proposal_entry_new_bare(p.kind), p);
}

static struct entry *with_byte(struct entry *e, size_t at, uint8_t value)
{
    entry_payload(e)[at] = value;
    return e;
}

static struct entry *commit(enum proposal_kind kind, const struct block_id *expected, uint64_t number)
{
    return make_proposal(kind, expected, make_block(number, 1), make_block(number - 1, 1).hash, 8);
}

static struct entry *orders_entry(struct proposal p)
{
    p.kind = PROPOSAL_ORDERS;
    return seal(proposal_entry_new_orders(&(struct orders){.serial = 1}), p);
}

static void only_a_move_of_version_2_keeps_history(void **state)
{
    struct proposal p = {.kind = PROPOSAL_MOVE, .block = make_block(9, 1), .reason = REWIND_MAJORITY};
    (void)state;
    assert_int_equal(decode(with_byte(bare(p), UNACKNOWLEDGED_AT, 1)), OC_ECORRUPT);
    p.has_marks = p.keeps_history = true;
    struct entry *e = bare(p);
    assert_int_equal(proposal_accept(e, NULL, &p), PROPOSAL_ACCEPTED);
    assert_true(p.keeps_history);
    entry_unref(e);
    p.kind = PROPOSAL_ADOPT;
    p.reason = REWIND_NONE;
    assert_int_equal(decode(bare(p)), OC_ECORRUPT);
}

static void a_commit_must_fit_its_expected_head_and_its_payload(void **state)
{
    const struct block_id head = make_block(9, 1), highest = make_block(UINT64_MAX, 1);
    (void)state;
    assert_int_equal(decode(commit(PROPOSAL_REPLACE, &head, 9)), 0);
    assert_int_equal(decode(commit(PROPOSAL_REPLACE, &head, 10)), OC_ECORRUPT);
    assert_int_equal(decode(commit(PROPOSAL_REPLACE, NULL, 9)), OC_ECORRUPT);
    assert_int_equal(decode(commit(PROPOSAL_EXTEND, &highest, 0)), OC_ECORRUPT);
    assert_int_equal(decode(with_byte(commit(PROPOSAL_EXTEND, NULL, 9), EXPECTED_AT, 8)), OC_ECORRUPT);
    const struct proposal p = {.kind = PROPOSAL_REPLACE, .expected_valid = true, .expected = head, .block = head};
    assert_int_equal(decode(bare(p)), OC_ECORRUPT);
    assert_int_equal(decode(seal(commit(PROPOSAL_REPLACE, &head, 8), p)), OC_ECORRUPT);
}

static void orders_and_chain_ids_cannot_move_the_head(void **state)
{
    const struct block_id head = make_block(9, 1);
    (void)state;
    assert_int_equal(decode(orders_entry((struct proposal){0})), 0);
    assert_int_equal(decode(orders_entry((struct proposal){.block = head})), OC_ECORRUPT);
    assert_int_equal(decode(orders_entry((struct proposal){.expected_valid = true})), OC_ECORRUPT);
    assert_int_equal(decode(orders_entry((struct proposal){.has_marks = true})), OC_ECORRUPT);
    assert_int_equal(decode(bare((struct proposal){.kind = PROPOSAL_ORDERS})), OC_ECORRUPT);
    assert_int_equal(decode(bare((struct proposal){.kind = PROPOSAL_SET_CHAIN_ID})), OC_ECORRUPT);
}

static void corrupt_orders_change_no_halt(void **state)
{
    struct entry *e = with_byte(orders_entry((struct proposal){0}), FLAGS_AT, 0x80);
    struct orders orders;
    (void)state;
    assert_false(proposal_read_orders(e, &orders));
    assert_false(proposal_entry_may_change_head(e));
    entry_unref(e);
}

/* Skipping an entry that other members apply would make this member's head diverge. */
static void an_entry_of_a_later_release_is_not_taken_for_corrupt(void **state)
{
    static const struct {
        size_t at;
        uint8_t value;
        const char *text;
    } rows[] = {
        {VERSION_AT, PROPOSAL_VERSION + 1, "has version"},
        {KIND_AT, PROPOSAL_KIND_HIGHEST + 1, "has kind"},
        {PROPOSAL_HEADER_BYTES + VERSION_AT, PAYLOAD_RECORD_V2 + 1, "has a record of version"},
        {VERSION_AT, 0, NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct entry *e = with_byte(commit(PROPOSAL_EXTEND, NULL, 9), rows[i].at, rows[i].value);
        char text[TEXT_SIZE] = "";
        assert_int_equal(state_is_too_new(e, text), rows[i].text != NULL);
        assert_true(rows[i].text == NULL || strstr(text, rows[i].text) != NULL);
        assert_true(proposal_entry_may_change_head(e));
        assert_int_equal(proposal_entry_level(e), 1);
        entry_unref(e);
    }
}

/* The level of the log's entries decides whether a member may be downgraded. */
static void an_entry_has_the_level_of_its_payload_record(void **state)
{
    struct entry *adoption = make_adopt(NULL, make_block(9, 1)), *barrier = entry_new(ENTRY_BARRIER, 1, 8);
    struct entry *e =
        with_byte(commit(PROPOSAL_EXTEND, NULL, 9), PROPOSAL_HEADER_BYTES + VERSION_AT, PAYLOAD_RECORD_V2);
    char text[TEXT_SIZE];
    (void)state;
    assert_int_equal(proposal_entry_level(e), LEVEL_RECORD_V2);
    assert_int_equal(proposal_entry_level(adoption), 1);
    assert_int_equal(proposal_entry_level(barrier), 1);
    assert_false(proposal_entry_may_change_head(barrier));
    assert_false(state_is_too_new(barrier, text));
    entry_unref(e);
    entry_unref(adoption);
    entry_unref(barrier);
}

static void only_an_entry_with_a_payload_is_retained_as_a_block(void **state)
{
    struct entry *e = commit(PROPOSAL_EXTEND, NULL, 9), *orders = orders_entry((struct proposal){0});
    struct block_id block;
    (void)state;
    assert_true(state_peek_block(entry_payload(e), entry_len(e), &block));
    assert_block(block, make_block(9, 1));
    assert_false(state_peek_block(entry_payload(e), PROPOSAL_HEADER_BYTES, &block));
    assert_false(state_peek_block(entry_payload(orders), entry_len(orders), &block));
    entry_unref(e);
    entry_unref(orders);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_move_of_version_2_keeps_history),
        cmocka_unit_test(a_commit_must_fit_its_expected_head_and_its_payload),
        cmocka_unit_test(orders_and_chain_ids_cannot_move_the_head),
        cmocka_unit_test(corrupt_orders_change_no_halt),
        cmocka_unit_test(an_entry_of_a_later_release_is_not_taken_for_corrupt),
        cmocka_unit_test(an_entry_has_the_level_of_its_payload_record),
        cmocka_unit_test(only_an_entry_with_a_payload_is_retained_as_a_block),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
