/* The entries of level 3: a move with its evidence, and the name of the chain. */
#include "shared/base/err.h"
#include "tests/unit/consensus/rules/make_members.h"

static struct proposal example(enum proposal_kind kind)
{
    struct proposal p = {.kind = kind, .expected_valid = true, .expected = make_block(119, 1), .proposer = 7};
    p.block = make_block(kind == PROPOSAL_MOVE ? 111 : 119, 1);
    if (kind == PROPOSAL_SET_CHAIN_ID) {
        p.chain = OUR_CHAIN;
        return p;
    }
    p.reason = REWIND_L1_REORG;
    p.evidence = (struct evidence){.kind = EVIDENCE_L1_HASH,
                                   .voters = 3,
                                   .lost = make_l1_block(28, 1),
                                   .found = make_l1_block(28, 2),
                                   .attesting_voters = {4, UINT64_MAX - 1}};
    return p;
}

/* Seals it in an entry with room for that kind, and offers it to a chain with the expected head. */
static enum proposal_result offer(const struct proposal *p, struct entry *e, struct proposal *ret)
{
    const struct block_id head = make_block(119, 1);
    proposal_entry_seal(e, p);
    enum proposal_result result = proposal_accept(e, &head, ret);
    assert_int_equal(proposal_check(entry_payload(e), entry_len(e)) == 0, result <= PROPOSAL_REFUSED);
    entry_unref(e);
    return result;
}

static enum proposal_result offer_bare(const struct proposal *p)
{
    struct proposal read;
    return offer(p, proposal_entry_new_bare(p->kind), &read);
}

static void the_entry_stores_the_evidence_or_the_name(void **state)
{
    (void)state;
    for (enum proposal_kind kind = PROPOSAL_MOVE; kind <= PROPOSAL_SET_CHAIN_ID; kind++) {
        struct proposal p = example(kind), read;
        assert_int_equal(proposal_kind_level(kind), 3);
        assert_int_equal(offer(&p, proposal_entry_new_bare(kind), &read), PROPOSAL_ACCEPTED);
        assert_int_equal(read.kind, kind);
        assert_int_equal(read.reason, p.reason);
        assert_block(read.block, p.block);
        assert_memory_equal(&read.evidence, &p.evidence, sizeof p.evidence);
        assert_memory_equal(&read.chain, &p.chain, sizeof p.chain);
        assert_null(read.record);
        assert_int_equal(read.record_len, 0);
    }
}

static void a_move_applies_only_to_the_validated_head(void **state)
{
    struct proposal move = example(PROPOSAL_MOVE), name = example(PROPOSAL_SET_CHAIN_ID);
    (void)state;
    move.block = make_block(500, 2);
    assert_int_equal(offer_bare(&move), PROPOSAL_ACCEPTED);
    move.expected = name.expected = name.block = make_block(119, 2);
    assert_int_equal(offer_bare(&move), PROPOSAL_REFUSED);
    assert_int_equal(offer_bare(&name), PROPOSAL_REFUSED);
    move.expected_valid = false;
    assert_int_equal(offer_bare(&move), PROPOSAL_REFUSED);
}

static void malformed_ones_are_invalid(void **state)
{
    struct proposal p = example(PROPOSAL_MOVE), read;
    (void)state;
    assert_int_equal(offer(&p, proposal_entry_new(sizeof p.evidence + 1), &read), PROPOSAL_INVALID);
    p.reason = REWIND_NONE;
    assert_int_equal(offer_bare(&p), PROPOSAL_INVALID);
    p = example(PROPOSAL_SET_CHAIN_ID);
    assert_int_equal(offer(&p, proposal_entry_new(sizeof p.evidence), &read), PROPOSAL_INVALID);
    p.block = make_block(111, 1); /* a name moves no head */
    assert_int_equal(offer_bare(&p), PROPOSAL_INVALID);
    p = example(PROPOSAL_SET_CHAIN_ID);
    p.reason = REWIND_OPERATOR;
    assert_int_equal(offer_bare(&p), PROPOSAL_INVALID);
    p.kind = PROPOSAL_KIND_HIGHEST + 1;
    assert_int_equal(offer_bare(&p), PROPOSAL_TOO_NEW);
}

static void no_part_of_one_is_valid(void **state)
{
    (void)state;
    for (enum proposal_kind kind = PROPOSAL_MOVE; kind <= PROPOSAL_SET_CHAIN_ID; kind++) {
        struct proposal p = example(kind);
        struct entry *e = proposal_entry_new_bare(kind);
        proposal_entry_seal(e, &p);
        for (size_t len = 0; len < entry_len(e); len++)
            assert_int_equal(proposal_check(entry_payload(e), len), OC_ECORRUPT);
        entry_unref(e);
    }
}

static void only_a_move_removes_payloads(void **state)
{
    const struct proposal move = example(PROPOSAL_MOVE), name = example(PROPOSAL_SET_CHAIN_ID);
    (void)state;
    assert_true(proposal_displaces(&move, &move.expected));
    assert_false(proposal_displaces(&move, &move.block));
    assert_false(proposal_displaces(&name, &name.expected));
    assert_false(proposal_adds_block(&move, false) || proposal_adds_block(&name, false));
    assert_true(proposal_adds_block(&move, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_entry_stores_the_evidence_or_the_name),
        cmocka_unit_test(a_move_applies_only_to_the_validated_head),
        cmocka_unit_test(malformed_ones_are_invalid),
        cmocka_unit_test(no_part_of_one_is_valid),
        cmocka_unit_test(only_a_move_removes_payloads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
