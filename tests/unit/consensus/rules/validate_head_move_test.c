/* Every move of the head but a reorg of L1 (l1_evidence_test.c). */
#include "consensus/rules/undo_rewind.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/rules/make_members.h"

static struct head_verdict validate(void)
{
    return members_validate((struct head_input){0});
}

static struct head_verdict validate_in_a_stall(void)
{
    return members_validate((struct head_input){.stall_l1 = L1_HEAD - 1});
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
        if (validate().evidence.kind != EVIDENCE_NONE || validate_in_a_stall().evidence.kind != EVIDENCE_NONE)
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

static void what_undoes_a_rewind_without_replacements(void **state)
{
    enum sign { NOTHING, ORIGIN_ON_L1, ORIGIN_ON_STUCK_L1, ONLY_OP_NODE_SEES_IT, DERIVED_ANEW };
    static const struct {
        enum rewind_reason reason;
        enum sign sign;
        uint64_t own_head, new_head; /* 0: the head stays */
    } rows[] = {
        {REWIND_OPERATOR, NOTHING, HEAD_BLOCK, 0},
        {REWIND_OPERATOR, ORIGIN_ON_L1, HEAD_BLOCK, 0},
        {REWIND_OPERATOR, DERIVED_ANEW, HEAD_BLOCK, 115},
        {REWIND_OPERATOR, NOTHING, 111, 0},
        {REWIND_OPERATOR, NOTHING, 105, 0},
        {REWIND_L1_REORG, NOTHING, HEAD_BLOCK, 0},
        {REWIND_L1_REORG, ORIGIN_ON_L1, HEAD_BLOCK, HEAD_BLOCK},
        {REWIND_L1_REORG, ORIGIN_ON_L1, 111, 0},
        {REWIND_L1_REORG, ORIGIN_ON_STUCK_L1, HEAD_BLOCK, 0},
        {REWIND_L1_REORG, ONLY_OP_NODE_SEES_IT, HEAD_BLOCK, 0},
        {REWIND_L1_REORG, DERIVED_ANEW, HEAD_BLOCK, 115},
        {REWIND_INVALID, ORIGIN_ON_L1, HEAD_BLOCK, 0},
        {REWIND_MAJORITY, ORIGIN_ON_L1, HEAD_BLOCK, 0},
        {REWIND_INVALID, DERIVED_ANEW, HEAD_BLOCK, 115},
        {REWIND_INVALID, DERIVED_ANEW, 111, 0},
    };
    (void)state;
    for (size_t r = 0; r < sizeof rows / sizeof rows[0]; r++) {
        members_open(3);
        history_move(block_index, make_block(111, 1), rows[r].reason);
        put_op_node_at(&members.of[0], rows[r].own_head, 1, 111);
        members.of[0].facts.node_l1 = make_blind_view(L1_HEAD, 1);
        for (struct member_report *m = &members.of[1]; m <= &members.of[2]; m++) {
            put_op_node_at(m, HEAD_BLOCK, 1, 111);
            m->origin = make_l1_block(HEAD_BLOCK / EPOCH_BLOCKS, 1);
            m->safe_head = make_block(115, 1);
            if (rows[r].sign == ORIGIN_ON_L1 || rows[r].sign == ORIGIN_ON_STUCK_L1)
                member_asks_l1(m, make_view(rows[r].sign == ORIGIN_ON_L1 ? L1_HEAD : L1_HEAD - 2, 0, 1));
            if (rows[r].sign == ONLY_OP_NODE_SEES_IT) {
                m->facts.endpoint_state = L1_ENDPOINT_UNREACHABLE;
                m->facts.node_l1 = make_view(L1_HEAD, 0, 1);
            }
            if (rows[r].sign == DERIVED_ANEW)
                m->branch.rederived = m->safe_head;
        }
        if (validate_in_a_stall().head.number != rows[r].new_head)
            fail_msg("row %zu", r);
    }
}

/* kona-node gossips a block whose commit has failed. No list has that block, but adopting it restores its ancestors. */
static void a_child_of_orphaned_blocks_needs_its_origin_on_l1(void **state)
{
    (void)state;
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    for (struct member_report *m = members.of; m < members.of + 3; m++) {
        put_op_node_at(m, HEAD_BLOCK + 1, 1, 111);
        m->origin = make_l1_block(HEAD_BLOCK / EPOCH_BLOCKS, 1);
    }
    assert_int_equal(validate_in_a_stall().evidence.kind, EVIDENCE_NONE);
    for (struct member_report *m = members.of; m < members.of + 2; m++)
        member_asks_l1(m, make_view(L1_HEAD, 0, 1));
    assert_int_equal(validate_in_a_stall().evidence.kind, EVIDENCE_DESCENDS);
}

/* The first member has built the replacements 112 to 116, and is down. The others have read new L1 blocks, and still
 * call the discarded block 115 safe, as op-node does in follow mode. */
static void lose_the_builder(enum rewind_reason reason, uint64_t rewind_to)
{
    members_open(3);
    history_move(block_index, make_block(rewind_to, 1), reason);
    history_extend(block_index, rewind_to + 1, 116, 2);
    members.of[0].is_recent = members.of[0].is_node_up = false;
    for (struct member_report *m = &members.of[1]; m <= &members.of[2]; m++) {
        m->safe_head = make_block(rewind_to + 4, 1);
        m->origin = make_l1_block(HEAD_BLOCK / EPOCH_BLOCKS, 1);
        m->facts.node_l1 = make_blind_view(L1_HEAD, 2);
        m->derivation.current_l1 = L1_HEAD;
    }
}

static void neither_time_nor_unanimity_discards_replacements(void **state)
{
    static const uint64_t REWINDS[] = {111, FIRST_BLOCK - 9}; /* within and below the index */
    (void)state;
    for (enum rewind_reason reason = REWIND_L1_REORG; reason < REWIND_REASON_COUNT; reason++) {
        for (size_t i = 0; i < 2; i++) {
            lose_the_builder(reason, REWINDS[i]);
            assert_int_equal(validate_in_a_stall().evidence.kind, EVIDENCE_NONE);
            members.of[0] = members.of[--members.count]; /* the builder is removed */
            assert_int_equal(validate_in_a_stall().evidence.kind, EVIDENCE_NONE);
        }
    }
}

static void a_discarded_block_without_a_record_needs_evidence_too(void **state)
{
    (void)state;
    for (unsigned is_one_rewind = 0; is_one_rewind < 2; is_one_rewind++) {
        members_open(3);
        if (!is_one_rewind)
            history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
        const uint64_t fork = is_one_rewind ? 1 : 3;
        history_extend(block_index, block_index_head(block_index)->number + 1, 200 + BLOCK_INDEX_DISCARDED_MAX, fork);
        history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
        history_extend(block_index, 112, 116, 2);
        members.of[0].is_recent = members.of[0].is_node_up = false;
        for (struct member_report *m = &members.of[1]; m <= &members.of[2]; m++) {
            m->safe_head = make_block(115, 1);
            m->facts.node_l1 = make_blind_view(L1_HEAD, 2);
            m->derivation.current_l1 = L1_HEAD;
        }
        assert_int_equal(validate_in_a_stall().evidence.kind, EVIDENCE_NONE);
        members.of[1].branch.rederived = members.of[2].branch.rederived = make_block(115, 1);
        assert_int_equal(validate_in_a_stall().evidence.kind, EVIDENCE_DERIVED);
    }
}

static void sees_orphaned_replacements(struct member_report *m)
{
    m->facts.node_l1.replaced = make_l1_block(112 / EPOCH_BLOCKS, 2);
}

/* L1 has returned to the origins of the discarded blocks, but perhaps not to their batch. */
static void shares_the_origins(struct member_report *m)
{
    m->origin = block_index_epoch_of(block_index, 115)->origin;
}

static void has_derived_it_anew(struct member_report *m)
{
    m->branch.rederived = m->safe_head;
}

static void each_voter_needs_evidence_that_fits_the_reason(void **state)
{
    static void (*const SIGNS[])(struct member_report *) = {sees_orphaned_replacements, shares_the_origins,
                                                            has_derived_it_anew};
    (void)state;
    for (enum rewind_reason reason = REWIND_L1_REORG; reason < REWIND_REASON_COUNT; reason++) {
        for (size_t i = 0; i < sizeof SIGNS / sizeof SIGNS[0]; i++) {
            const bool fits = SIGNS[i] == has_derived_it_anew ||
                              (reason == REWIND_L1_REORG && SIGNS[i] == sees_orphaned_replacements);
            lose_the_builder(reason, 111);
            SIGNS[i](&members.of[1]);
            assert_int_equal(validate_in_a_stall().evidence.kind, EVIDENCE_NONE);
            SIGNS[i](&members.of[2]);
            assert_int_equal(validate_in_a_stall().evidence.kind, fits ? EVIDENCE_DERIVED : EVIDENCE_NONE);
        }
    }
}

static void evidence_must_be_current_and_unopposed(void **state)
{
    enum { OLD_DERIVATION, STUCK_L1, BUILDER_RETURNS, NON_VOTER_ON_CHAIN, ONLY_LATER_BLOCKS_ORPHANED, COUNT };
    (void)state;
    for (unsigned flaw = 0; flaw < COUNT; flaw++) {
        lose_the_builder(REWIND_L1_REORG, 111);
        for (struct member_report *m = &members.of[1]; m <= &members.of[2]; m++) {
            sees_orphaned_replacements(m);
            if (flaw == ONLY_LATER_BLOCKS_ORPHANED) {
                m->safe_head = make_block(116, 1);
                m->facts.node_l1.replaced = make_l1_block(116 / EPOCH_BLOCKS, 2);
            }
        }
        if (flaw == OLD_DERIVATION)
            members.of[1].derivation.current_l1--;
        if (flaw == STUCK_L1)
            members.of[1].facts.node_l1.head.number++;
        if (flaw == BUILDER_RETURNS || flaw == NON_VOTER_ON_CHAIN) {
            members.of[0].is_recent = members.of[0].is_node_up = true;
            members.of[0].head = make_block(116, 2);
            members.of[0].is_voter = flaw == BUILDER_RETURNS;
        }
        if (validate_in_a_stall().evidence.kind != EVIDENCE_NONE)
            fail_msg("flaw %u", flaw);
    }
}

static void a_replica_on_the_committed_chain_prevents_no_return(void **state)
{
    (void)state;
    lose_the_builder(REWIND_L1_REORG, 111);
    sees_orphaned_replacements(&members.of[1]);
    sees_orphaned_replacements(&members.of[2]);
    members.of[3] = (struct member_report){.is_recent = true, .is_node_up = true, .head = make_block(116, 2)};
    members.count = 4;
    assert_int_equal(validate_in_a_stall().evidence.kind, EVIDENCE_NONE);
    members.of[3].is_replica = true;
    assert_int_not_equal(validate_in_a_stall().evidence.kind, EVIDENCE_NONE);
}

/* Returns the number of the block that counts as derived anew after this report of the first member. */
static uint64_t observe(struct rederivation *r, uint64_t head, uint64_t safe, uint64_t l1_head)
{
    members.of[0].head = make_block(head, 1);
    members.of[0].safe_head = make_block(safe, 1);
    members.of[0].facts.node_l1 = make_blind_view(l1_head, 1);
    member_reports_evaluate(&members, block_index);
    rederivation_update(r, block_index, &members);
    return r->block.number;
}

static void only_a_derivation_after_the_rewind_is_new(void **state)
{
    struct rederivation r = {0};
    (void)state;
    assert_int_equal(observe(&r, HEAD_BLOCK, 93, L1_HEAD - 1), 0);
    assert_int_equal(observe(&r, HEAD_BLOCK, 95, L1_HEAD), 0);
    history_move(block_index, make_block(91, 1), REWIND_OPERATOR);
    r.rewind_l1 = 0;
    assert_int_equal(observe(&r, HEAD_BLOCK, 95, L1_HEAD), 0);
    assert_int_equal(observe(&r, HEAD_BLOCK, 96, L1_HEAD), 0); /* the batch may be on the abandoned fork */
    assert_int_equal(observe(&r, HEAD_BLOCK, 96, L1_HEAD + 1), 0);
    assert_int_equal(observe(&r, HEAD_BLOCK, 94, L1_HEAD + 1), 0); /* a reset */
    assert_int_equal(observe(&r, HEAD_BLOCK, 105, L1_HEAD + 1), 105);
    assert_int_equal(observe(&r, HEAD_BLOCK, 105, L1_HEAD + 2), 105);
    members.of[0].facts.l1_reorg_number = L1_HEAD + 2;
    assert_int_equal(observe(&r, HEAD_BLOCK, 105, L1_HEAD + 2), 0);
    r = (struct rederivation){0}; /* a restart */
    assert_int_equal(observe(&r, HEAD_BLOCK, 105, L1_HEAD + 2), 0);
    assert_int_equal(observe(&r, 91, 91, L1_HEAD + 2), 0);
    assert_int_equal(observe(&r, 105, 105, L1_HEAD + 2), 105); /* derivation has brought op-node back */
    history_move(block_index, make_block(105, 1), REWIND_MAJORITY);
    assert_int_equal(observe(&r, 105, 105, L1_HEAD + 2), 0);
}

/* ---- a failed commit ---- */

static void a_head_whose_commit_failed_yields_to_a_quorums_branch(void **state)
{
    enum { NONE, UNKNOWN, OLD_RELEASE, SILENT, MINORITY, DEEPER_FORK, ON_HEAD, BUILDS_ON_IT, MAY_BUILD_ON_IT, COUNT };
    struct member_report *proposer = &members.of[0];
    (void)state;
    for (unsigned flaw = NONE; flaw < COUNT; flaw++) {
        members_open(3);
        for (struct member_report *m = members.of; m < members.of + 3; m++) {
            put_op_node_at(m, 125 + m->id, 2, HEAD_BLOCK);
            memcpy(m->branch.ancestor_parent, make_block(HEAD_BLOCK - 1, flaw == DEEPER_FORK ? 2 : 1).hash, HASH_SIZE);
        }
        proposer->unacknowledged = make_block(HEAD_BLOCK, flaw == UNKNOWN ? 3 : 1);
        proposer->branch.failed_index = flaw == OLD_RELEASE ? 0 : 7;
        proposer->is_recent = flaw != SILENT;
        proposer->applied_index = 9;
        members.of[1].is_node_up = members.of[2].is_node_up = flaw != MINORITY;
        if (flaw == ON_HEAD)
            put_op_node_at(&members.of[2], HEAD_BLOCK, 1, 0);
        if (flaw == BUILDS_ON_IT || flaw == MAY_BUILD_ON_IT)
            put_op_node_at(&members.of[2], 121, 1, flaw == BUILDS_ON_IT ? HEAD_BLOCK : 0);
        const struct head_verdict v = members_validate((struct head_input){.last_index = 9});
        if (v.evidence.kind != (flaw == NONE ? EVIDENCE_FAILED_COMMIT : EVIDENCE_NONE) || v.must_wait)
            fail_msg("flaw %u", flaw);
        if (flaw != NONE)
            continue;
        assert_block(v.head, make_block(HEAD_BLOCK - 1, 1));
        assert_true(members_validate((struct head_input){.last_index = 10}).must_wait);
        /* A further member on the failed block prevents the rewind, unless it is a replica. */
        members.of[3] = (struct member_report){.is_recent = true, .is_node_up = true, .head = proposer->unacknowledged};
        members.count = 4;
        assert_int_equal(members_validate((struct head_input){.last_index = 9}).evidence.kind, EVIDENCE_NONE);
        members.of[3].is_replica = true;
        assert_int_equal(members_validate((struct head_input){.last_index = 9}).evidence.kind, EVIDENCE_FAILED_COMMIT);
    }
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
        MEMBERS_TEST(what_undoes_a_rewind_without_replacements),
        MEMBERS_TEST(a_child_of_orphaned_blocks_needs_its_origin_on_l1),
        MEMBERS_TEST(an_operator_needs_force_unless_the_block_builds_on_the_head),
        MEMBERS_TEST(not_even_force_adopts_a_block_that_nobody_has),
        MEMBERS_TEST(an_operator_may_choose_the_first_head),
        MEMBERS_TEST(neither_time_nor_unanimity_discards_replacements),
        MEMBERS_TEST(each_voter_needs_evidence_that_fits_the_reason),
        MEMBERS_TEST(a_discarded_block_without_a_record_needs_evidence_too),
        MEMBERS_TEST(evidence_must_be_current_and_unopposed),
        MEMBERS_TEST(a_replica_on_the_committed_chain_prevents_no_return),
        MEMBERS_TEST(only_a_derivation_after_the_rewind_is_new),
        MEMBERS_TEST(a_head_whose_commit_failed_yields_to_a_quorums_branch),
        MEMBERS_TEST(another_block_in_place_of_an_adopted_head_keeps_no_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
