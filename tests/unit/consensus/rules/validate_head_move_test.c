/* Every move of the head but a reorg of L1 (l1_evidence_test.c). */
#include "shared/base/err.h"
#include "tests/unit/consensus/rules/make_members.h"

static struct head_verdict validate(void)
{
    return members_validate((struct head_input){0});
}

static struct head_verdict validate_after_a_long_stall(void)
{
    return members_validate((struct head_input){.is_long_stall = true, .stall_l1 = L1_HEAD - 1});
}

/* Its op-node is on that block, and has the block `ancestor` of that fork below it. ancestor 0: not known. */
static void put_op_node_at(struct member_report *m, uint64_t number, uint64_t fork, uint64_t ancestor)
{
    m->head = make_block(number, fork);
    m->facts.ancestor = ancestor != 0 ? make_block(ancestor, fork) : (struct block_id){0};
}

/* ---- what a majority is, for each kind of evidence ---- */

/* The variants differ in the block that they name. */
typedef void (*claim_fn)(struct member_report *m, unsigned variant);

static void derives_another_block(struct member_report *m, unsigned variant)
{
    m->head = m->safe_head = make_block(110, 2 + variant);
}

static void derives_a_higher_branch(struct member_report *m, unsigned variant)
{
    put_op_node_at(m, 130, 2 + variant, HEAD_BLOCK);
    m->safe_head = make_block(125, 2 + variant);
}

static void finds_a_bad_hash(struct member_report *m, unsigned variant)
{
    m->facts.invalid = make_block(115 + variant, 1);
}

static void refuses_a_block(struct member_report *m, unsigned variant)
{
    m->head = make_block(114 + variant, 1);
    m->rejects_next_block = true;
}

static void has_a_higher_head(struct member_report *m, unsigned variant)
{
    put_op_node_at(m, 125 + variant, 1, HEAD_BLOCK);
}

static void has_a_higher_safe_head(struct member_report *m, unsigned variant)
{
    put_op_node_at(m, 130 + m->id, 1, HEAD_BLOCK);
    m->safe_head = make_block(125 + variant, 1);
}

/* y: makes the claim; -: does not; v: another variant. These make it too: s, a silent one; d, one whose op-node is
 * down; n, no voter; f, an op-node of another chain; t, twins with one op-node. */
static struct head_verdict validate_claims(claim_fn claim, const char *who)
{
    members_open((unsigned)strlen(who));
    for (unsigned i = 0; i < members.count; i++) {
        struct member_report *m = &members.of[i];
        if (who[i] != '-')
            claim(m, who[i] == 'v');
        m->is_recent = who[i] != 's';
        m->is_node_up = who[i] != 'd';
        m->is_voter = who[i] != 'n';
        if (who[i] == 'f')
            m->facts.chain = OTHER_CHAIN;
        if (who[i] == 't')
            m->facts.node_id = 9;
    }
    return validate();
}

static void a_quorum_must_report_the_same_evidence(void **state)
{
    static const char *const ENOUGH[] = {"y", "yyy", "-yy", "yvy", "yys", "tty", "yyyss", "ynn"};
    static const char *const TOO_FEW[] = {"---", "y--", "yv-", "yss",  "yd-",  "yn-",
                                          "yf-", "tt-", "ys",  "yy--", "yysss"};
    static const struct {
        claim_fn claim;
        enum evidence_kind kind;
        enum rewind_reason reason;
        uint64_t number, fork, lost; /* the new head, and the block that is contradicted */
    } rules[] = {
        {derives_another_block, EVIDENCE_DERIVED, REWIND_MAJORITY, 110, 2, 110},
        {derives_a_higher_branch, EVIDENCE_DERIVED, REWIND_MAJORITY, 125, 2, HEAD_BLOCK},
        {finds_a_bad_hash, EVIDENCE_BAD_HASH, REWIND_BAD_HASH, 114, 1, 115},
        {refuses_a_block, EVIDENCE_REFUSED, REWIND_INVALID, 114, 1, 115},
        {has_a_higher_head, EVIDENCE_DESCENDS, REWIND_MAJORITY, 125, 1, 0},
        {has_a_higher_safe_head, EVIDENCE_DESCENDS, REWIND_MAJORITY, 125, 1, 0},
    };
    (void)state;
    for (size_t r = 0; r < sizeof rules / sizeof rules[0]; r++) {
        for (size_t i = 0; i < sizeof ENOUGH / sizeof ENOUGH[0]; i++) {
            struct head_verdict v = validate_claims(rules[r].claim, ENOUGH[i]);
            if (v.evidence.kind != rules[r].kind)
                fail_msg("rule %zu, %s: evidence %u", r, ENOUGH[i], v.evidence.kind);
            assert_int_equal(v.reason, rules[r].reason);
            assert_int_equal(v.evidence.lost.number, rules[r].lost);
            assert_true(v.evidence.attesting_voters[v.evidence.voters / 2] != 0);
            if (rules[r].claim != has_a_higher_safe_head || members.voters > 1) /* else its head is adopted */
                assert_block(v.head, make_block(rules[r].number, rules[r].fork));
        }
        for (size_t i = 0; i < sizeof TOO_FEW / sizeof TOO_FEW[0]; i++)
            if (validate_claims(rules[r].claim, TOO_FEW[i]).evidence.kind != EVIDENCE_NONE)
                fail_msg("rule %zu: %s is enough", r, TOO_FEW[i]);
    }
}

/* ---- what all may report without moving the head ---- */

static void what_proves_nothing(void **state)
{
    static const struct {
        const char *what;
        uint64_t head, fork, ancestor, safe, invalid; /* all of that fork */
        bool refuses;
    } rows[] = {
        {"a lower head", 111, 1, .safe = 105},
        {"another unsafe block", HEAD_BLOCK, 2, .safe = 0},
        {"a safe head below the index", HEAD_BLOCK, 2, .safe = 50},
        {"a higher head of unknown descent", 125, 1, .ancestor = 0},
        {"a higher head of another branch", 125, 2, .ancestor = HEAD_BLOCK},
        {"a higher head that builds on an earlier one", 125, 1, .ancestor = HEAD_BLOCK - 1},
        {"a higher safe head of unknown descent", 125, 2, .safe = 125},
        {"the same with an old answer", 125, 2, .ancestor = HEAD_BLOCK - 1, .safe = 125},
        {"a bad block that the chain does not have", 114, 2, .invalid = 115},
        {"a bad block without a known parent", 98, 1, .invalid = FIRST_BLOCK - 1},
        {"refusing on another branch", 114, 2, .refuses = true},
        {"refusing on the head", HEAD_BLOCK, 1, .refuses = true},
    };
    (void)state;
    for (size_t r = 0; r < sizeof rows / sizeof rows[0]; r++) {
        members_open(3);
        for (struct member_report *m = members.of; m < members.of + 3; m++) {
            put_op_node_at(m, rows[r].head, rows[r].fork, rows[r].ancestor);
            if (rows[r].safe != 0)
                m->safe_head = make_block(rows[r].safe, rows[r].fork);
            if (rows[r].invalid != 0)
                m->facts.invalid = make_block(rows[r].invalid, rows[r].fork);
            m->rejects_next_block = rows[r].refuses;
        }
        if (validate().evidence.kind != EVIDENCE_NONE || validate_after_a_long_stall().evidence.kind != EVIDENCE_NONE)
            fail_msg("%s moves the head", rows[r].what);
    }
}

static void each_attesting_voter_must_know_the_ancestor(void **state)
{
    (void)state;
    (void)validate_claims(has_a_higher_head, "yy-");
    members.of[1].facts.ancestor = (struct block_id){0};
    assert_int_equal(validate().evidence.kind, EVIDENCE_NONE);
    (void)validate_claims(derives_a_higher_branch, "yy-");
    members.of[1].facts.ancestor = (struct block_id){0};
    assert_int_equal(validate().evidence.kind, EVIDENCE_NONE);
}

static void the_first_head_is_not_adopted(void **state)
{
    (void)state;
    block_index_free(block_index);
    block_index = block_index_new();
    assert_int_equal(validate().evidence.kind, EVIDENCE_NONE);
}

/* ---- discarded blocks ---- */

/* Their op-nodes have not noticed the reorg of L1 yet. */
static void an_orphaned_safe_head_discards_no_new_blocks(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    history_extend(block_index, 112, 116, 2);
    members.of[0].head = make_block(116, 2);
    members.of[1].safe_head = members.of[2].safe_head = make_block(115, 1);
    assert_int_equal(validate().evidence.kind, EVIDENCE_NONE);
}

/* In follow mode, they keep it until the next batch is safe. */
static void a_block_discarded_below_the_index_does_not_come_back(void **state)
{
    (void)state;
    history_move(block_index, make_block(FIRST_BLOCK - 10, 1), REWIND_OPERATOR);
    history_extend(block_index, FIRST_BLOCK - 9, HEAD_BLOCK, 2);
    members.of[0].head = make_block(HEAD_BLOCK, 2);
    members.of[1].safe_head = members.of[2].safe_head = make_block(FIRST_BLOCK - 2, 1);
    assert_int_equal(validate().evidence.kind, EVIDENCE_NONE);
    members.of[0].is_node_up = false; /* the only op-node on the new blocks restarts */
    assert_int_equal(validate().evidence.kind, EVIDENCE_NONE);
    members.of[1].safe_head = members.of[2].safe_head =
        make_block(FIRST_BLOCK + 1, 3); /* this block was never discarded */
    assert_int_equal(validate().evidence.kind, EVIDENCE_DERIVED);
}

static void they_come_back_only_if_nobody_can_go_on_without_them(void **state)
{
    static const struct {
        enum rewind_reason reason;
        bool is_safe;
        uint64_t own_head;
        bool at_once, after_a_standstill; /* whether they come back */
    } rows[] = {
        {REWIND_OPERATOR, false, HEAD_BLOCK, true, true},
        {REWIND_OPERATOR, false, 111, false, false},
        {REWIND_OPERATOR, false, 105, false, false},
        {REWIND_L1_REORG, false, HEAD_BLOCK, false, true}, /* L1 has returned */
        {REWIND_L1_REORG, false, 111, false, false},
        {REWIND_INVALID, false, HEAD_BLOCK, false, true},
        {REWIND_L1_REORG, true, HEAD_BLOCK, false, true},
        {REWIND_L1_REORG, true, 111, false, false},
    };
    (void)state;
    for (size_t r = 0; r < sizeof rows / sizeof rows[0]; r++) {
        members_open(3);
        history_move(block_index, make_block(111, 1), rows[r].reason);
        for (unsigned i = 0; i < 3; i++) {
            put_op_node_at(&members.of[i], i == 0 ? rows[r].own_head : HEAD_BLOCK, 1, 111);
            members.of[i].safe_head = make_block(rows[r].is_safe && i > 0 ? 115 : 105, 1);
        }
        if (validate().evidence.kind != (rows[r].at_once ? EVIDENCE_DESCENDS : EVIDENCE_NONE) ||
            validate_after_a_long_stall().evidence.kind !=
                (rows[r].after_a_standstill ? EVIDENCE_DESCENDS : EVIDENCE_NONE))
            fail_msg("row %zu", r);
    }
}

static void a_stale_safe_head_in_follow_mode_does_not_return_early(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    for (struct member_report *m = members.of; m < members.of + 3; m++) {
        put_op_node_at(m, HEAD_BLOCK, 1, 111);
        m->safe_head = make_block(115, 1);
        m->facts.node_l1 = make_blind_view(L1_HEAD, 1);
        m->derivation.current_l1 = L1_HEAD;
    }
    assert_int_equal(members_validate((struct head_input){.stall_l1 = L1_HEAD - 1}).evidence.kind, EVIDENCE_NONE);
}

/* In follow mode, op-nodes read new L1 blocks and still keep an orphaned safe head. */
static void replacements_survive_an_outage_of_their_only_op_node(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    history_extend(block_index, 112, 116, 2);
    for (struct member_report *m = members.of; m < members.of + 3; m++) {
        m->safe_head = make_block(115, 1);
        m->facts.node_l1 = make_blind_view(L1_HEAD, 2);
        m->derivation.current_l1 = L1_HEAD;
    }
    members.of[0].is_node_up = false;
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_NONE);
    struct l1_view view = make_blind_view(L1_HEAD, 2);
    view.replaced = make_l1_block(116 / EPOCH_BLOCKS, 2); /* a later reorg, which leaves block 115 valid */
    member_asks_l1(&members.of[1], view);
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_NONE);
    view.replaced = make_l1_block(112 / EPOCH_BLOCKS, 2);
    member_asks_l1(&members.of[1], view);
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_DERIVED);
    view.head = make_l1_block(L1_HEAD - 2, 1); /* the endpoint is stuck on the old fork */
    member_asks_l1(&members.of[1], view);
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_NONE);
    members.of[1].origin = block_index_epoch_of(block_index, 115)->origin; /* both branches have the same origins */
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_DERIVED);
    members.of[1].origin = make_l1_block(115 / EPOCH_BLOCKS, 1);
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_NONE);
    members.of[0].is_witness = true; /* then no op-node is missing */
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_DERIVED);
    members.of[0].is_witness = false;
    members.of[0].is_node_up = true; /* it has left the replacements, too */
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_DERIVED);
}

static void a_safe_head_that_l1_has_again_replaces_the_new_blocks(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    history_extend(block_index, 112, 116, 2);
    members.of[1].safe_head = members.of[2].safe_head = make_block(115, 1);
    /* No stall is long enough while one attesting voter may not have noticed the reorg. */
    for (unsigned i = 1; i < 3; i++) {
        members.of[i].facts.node_l1 = make_blind_view(L1_HEAD, 1);
        members.of[i].facts.node_l1.replaced = make_l1_block(112 / EPOCH_BLOCKS, 2);
        members.of[i].derivation.current_l1 = L1_HEAD - 1;
        assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_NONE);
        members.of[i].derivation.current_l1++;
    }
    members.of[0].facts.node_l1 = make_blind_view(L1_HEAD + 1, 2); /* their endpoints are stuck on the old fork */
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_NONE);
    members.of[0].facts.node_l1 = make_blind_view(L1_HEAD, 1);
    assert_int_equal(members_validate((struct head_input){.stall_l1 = L1_HEAD - 1}).evidence.kind, EVIDENCE_NONE);
    assert_int_equal(validate().evidence.kind, EVIDENCE_NONE);
    assert_block(validate_after_a_long_stall().head, make_block(115, 1));
    members.of[0].head = make_block(116, 2);
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_NONE);
    members.of[0].is_node_up = false; /* then it cannot go on */
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_DERIVED);
    members.of[0].is_node_up = true;
    members.of[0].is_recent = false;
    assert_int_equal(validate_after_a_long_stall().evidence.kind, EVIDENCE_DERIVED);
}

/* ---- an operator ---- */

static void an_operator_needs_force_unless_the_block_builds_on_the_head(void **state)
{
    static const struct {
        uint64_t number, fork, ancestor;
        const char *refusal; /* NULL: no force is needed */
    } rows[] = {
        {125, 1, HEAD_BLOCK, NULL},
        {125, 1, 0, "is not known to build on"},
        {125, 1, HEAD_BLOCK - 1, "is not known to build on"},
        {125, 2, HEAD_BLOCK, "does not build on"},
        {HEAD_BLOCK, 2, 0, "is not above"},
        {111, 1, 0, "is not above"},
        {111, 1, HEAD_BLOCK, "is not above"}, /* an answer from before it rewound */
    };
    (void)state;
    for (size_t r = 0; r < sizeof rows / sizeof rows[0]; r++) {
        const struct block_id wanted = make_block(rows[r].number, rows[r].fork);
        put_op_node_at(&members.of[2], rows[r].number, rows[r].fork, rows[r].ancestor);
        struct head_verdict v = members_validate((struct head_input){.requested_head = &wanted});
        assert_int_equal(v.rc, rows[r].refusal != NULL ? OC_ECONFLICT : 0);
        assert_int_equal(v.evidence.kind, rows[r].refusal != NULL ? EVIDENCE_NONE : EVIDENCE_DESCENDS);
        assert_int_equal(v.must_wait, rows[r].number > HEAD_BLOCK && rows[r].ancestor != HEAD_BLOCK);
        if (rows[r].refusal != NULL && strstr(v.text, rows[r].refusal) == NULL)
            fail_msg("row %zu: %s", r, v.text);
        v = members_validate((struct head_input){.requested_head = &wanted, .is_forced = true});
        assert_int_equal(v.rc, 0);
        assert_int_equal(v.evidence.kind, rows[r].refusal != NULL ? EVIDENCE_OPERATOR : EVIDENCE_DESCENDS);
        assert_int_equal(v.reason, REWIND_OPERATOR);
        assert_int_equal(v.evidence.attesting_voters[0], 3);
        assert_block(v.head, wanted);
    }
}

static void not_even_force_adopts_a_block_that_nobody_has(void **state)
{
    struct block_id wanted = make_block(111, 1);
    const struct head_input order = {.requested_head = &wanted, .is_forced = true};
    (void)state;
    assert_int_equal(members_validate(order).rc, OC_EUNKNOWN);
    members.of[2].head = wanted;
    members.of[2].is_recent = false;
    assert_int_equal(members_validate(order).rc, OC_EUNKNOWN);
    members.of[1].head = wanted = (struct block_id){0}; /* as a witness reports */
    assert_int_equal(members_validate(order).rc, OC_EUNKNOWN);
    assert_int_equal(members_validate(order).evidence.kind, EVIDENCE_NONE);
}

static void an_operator_may_choose_the_first_head(void **state)
{
    (void)state;
    block_index_free(block_index);
    block_index = block_index_new();
    assert_int_equal(members_validate((struct head_input){.requested_head = &members.of[1].head}).evidence.kind,
                     EVIDENCE_DESCENDS);
}

/* The first member has built replacement blocks and is down. The others call a discarded block safe. */
static enum evidence_kind validate_old_safe_head(enum rewind_reason reason, struct block_id origin, bool is_placeholder)
{
    members_open(3);
    history_move(block_index, make_block(111, 1), reason);
    history_extend(block_index, 112, 115, 2);
    members.of[0].is_recent = members.of[0].is_node_up = false;
    members.of[0].is_placeholder = is_placeholder;
    for (struct member_report *m = &members.of[1]; m <= &members.of[2]; m++) {
        m->safe_head = make_block(113, 1);
        m->origin = origin;
        m->facts.node_l1 = make_blind_view(L1_HEAD, 1);
        m->derivation.current_l1 = L1_HEAD;
    }
    return (enum evidence_kind)members_validate((struct head_input){.is_long_stall = true, .stall_l1 = L1_HEAD - 1})
        .evidence.kind;
}

static void shared_origins_undo_only_a_rewind_for_an_l1_reorg(void **state)
{
    (void)state;
    assert_int_equal(validate_old_safe_head(REWIND_L1_REORG, make_l1_block(27, 1), false), EVIDENCE_DERIVED);
    assert_int_equal(validate_old_safe_head(REWIND_OPERATOR, make_l1_block(27, 1), false), EVIDENCE_NONE);
}

static void a_member_that_never_started_has_no_replacement_blocks(void **state)
{
    (void)state;
    assert_int_equal(validate_old_safe_head(REWIND_L1_REORG, make_l1_block(29, 1), false), EVIDENCE_NONE);
    assert_int_equal(validate_old_safe_head(REWIND_L1_REORG, make_l1_block(29, 1), true), EVIDENCE_DERIVED);
}

static void another_block_in_place_of_an_adopted_head_keeps_no_history(void **state)
{
    const struct block_id requested = make_block(130, 2);
    (void)state;
    history_enter_level_5(block_index);
    history_adopt(block_index, requested.number);
    members.of[0].head = requested;
    members.of[0].facts.ancestor = make_block(HEAD_BLOCK, 1);
    const struct head_verdict v =
        members_validate((struct head_input){.requested_head = &requested, .is_forced = true});
    assert_int_equal(v.evidence.kind, EVIDENCE_OPERATOR);
    assert_false(v.keeps_history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEMBERS_TEST(a_quorum_must_report_the_same_evidence),
        MEMBERS_TEST(what_proves_nothing),
        MEMBERS_TEST(each_attesting_voter_must_know_the_ancestor),
        MEMBERS_TEST(the_first_head_is_not_adopted),
        MEMBERS_TEST(an_orphaned_safe_head_discards_no_new_blocks),
        MEMBERS_TEST(a_block_discarded_below_the_index_does_not_come_back),
        MEMBERS_TEST(they_come_back_only_if_nobody_can_go_on_without_them),
        MEMBERS_TEST(an_operator_needs_force_unless_the_block_builds_on_the_head),
        MEMBERS_TEST(not_even_force_adopts_a_block_that_nobody_has),
        MEMBERS_TEST(an_operator_may_choose_the_first_head),
        MEMBERS_TEST(a_stale_safe_head_in_follow_mode_does_not_return_early),
        MEMBERS_TEST(replacements_survive_an_outage_of_their_only_op_node),
        MEMBERS_TEST(a_safe_head_that_l1_has_again_replaces_the_new_blocks),
        MEMBERS_TEST(shared_origins_undo_only_a_rewind_for_an_l1_reorg),
        MEMBERS_TEST(a_member_that_never_started_has_no_replacement_blocks),
        MEMBERS_TEST(another_block_in_place_of_an_adopted_head_keeps_no_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
