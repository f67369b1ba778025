/* When a reorg of L1 is proven. It has replaced the L1 block 28, so the blocks above 111 would go. */
#include "tests/unit/consensus/rules/make_members.h"

enum { LOST = 28, LAST_GOOD = 111 };

/* ---- by hash ---- */

static void report_l1(struct member_report *m, char what)
{
    struct l1_view view = make_view(L1_HEAD, LOST, 2);
    switch (what) {
    case '.': /* knows nothing */
        return;
    case 'o': /* its op-node has seen both origins */
        m->facts.node_l1 = view;
        return;
    case 'c': /* confirms all origins */
        view = make_view(L1_HEAD, 0, 1);
        break;
    case 'a': /* the same, and is ahead */
        view = make_view(L1_HEAD + 1, 0, 1);
        break;
    case 'l': /* lags, and does not have the origin yet */
        view = make_view(LOST - 1, 0, 1);
        break;
    case '3': /* another fork */
        view = make_view(L1_HEAD, LOST, 3);
        break;
    case 'd': /* a deeper one */
        view = make_view(L1_HEAD, LOST - 1, 2);
        break;
    case '1': /* so many blocks behind */
    case '2':
        view = make_view(L1_HEAD - (uint64_t)(what - '0'), LOST, 2);
        break;
    case 'e': /* confirms no earlier origin */
        view.confirmed = (struct block_id){0};
        break;
    case 'E': /* confirms one of another chain */
        view.confirmed = make_l1_block(LOST - 1, 3);
        break;
    case 'g': /* does not know where the fork begins */
        view.confirmed = make_l1_block(LOST - 2, 1);
        break;
    case 'h': /* contradicts a hash that the chain does not have */
        view.replaced = make_l1_block(LOST, 3);
        break;
    case 'z': /* names no other block */
        memset(view.replacement_hash, 0, HASH_SIZE);
        break;
    default: /* R: proves the reorg. So do the letters below, but for one thing */
        break;
    }
    member_asks_l1(m, view);
    m->is_recent = what != 's';
    m->is_voter = what != 'n';
    m->facts.endpoint_id += what == 'i';
    if (what == 'x')
        m->facts.endpoint_state = L1_ENDPOINT_UNREACHABLE;
    if (what == 'f')
        m->facts.chain = OTHER_CHAIN;
    if (what == 't') /* twins: they have one op-node */
        m->facts.node_id = 9;
    if (what == 'W') { /* a witness */
        m->head = (struct block_id){0};
        m->facts.chain = (struct chain_id){0};
        m->facts.node_id = m->is_node_up = 0;
    }
}

static struct head_verdict validate_l1(const char *reports)
{
    members_open((unsigned)strlen(reports));
    for (unsigned i = 0; i < members.count; i++)
        report_l1(&members.of[i], reports[i]);
    return members_validate((struct head_input){0});
}

static void a_majority_names_the_same_other_hash(void **state)
{
    static const char *const PROOFS[] = {"R",   "RR",  "RRR", "RRc", "cRR",   "RRs",  "RsW", "sWW", "oo.",
                                         "Ro.", "R1c", "RR3", "ttR", "RRRcc", "RRRs", "Rnn", "RRf", "RRl"};
    (void)state;
    for (size_t i = 0; i < sizeof PROOFS / sizeof PROOFS[0]; i++) {
        struct head_verdict v = validate_l1(PROOFS[i]);
        if (v.evidence.kind != EVIDENCE_L1_HASH || v.must_wait)
            fail_msg("%s proves nothing", PROOFS[i]);
        assert_int_equal(v.reason, REWIND_L1_REORG);
        assert_block(v.head, make_block(LAST_GOOD, 1));
        assert_block(v.evidence.lost, make_l1_block(LOST, 1));
        assert_block(v.evidence.found, make_l1_block(LOST, 2));
    }
}

static void nothing_less_is_a_proof(void **state)
{
    static const char *const NO_PROOFS[] = {
        "Rcc", "R..", "Rss", "sss", "R.",  "RRss", "RRccc", "RRsss", /* no majority of the configured voters */
        "Rnc", "Rfc", "ttc", "Ric", "Rxc", "iii",                    /* the second report does not count */
        "R3c", "Rdc", "R3d",                                         /* not the same evidence */
        "Rlc", "lll",                                                /* a lower head */
        "c22", "R2c", "a11",                                         /* stuck behind the others */
        "eee", "EEE", "ggg", "hhh", "zzz", "Rec",  "Rgc",   "Rhc",
    };
    (void)state;
    for (size_t i = 0; i < sizeof NO_PROOFS / sizeof NO_PROOFS[0]; i++)
        if (validate_l1(NO_PROOFS[i]).evidence.kind != EVIDENCE_NONE)
            fail_msg("%s passes as a proof", NO_PROOFS[i]);
}

/* They may be about to get the newest block, or hang on an orphan. */
static void attesting_voters_without_the_newest_block_must_wait(void **state)
{
    (void)state;
    assert_true(validate_l1("c11").must_wait);
    assert_true(validate_l1("aRR").must_wait);
    assert_true(validate_l1("c11n").must_wait);
}

static void an_endpoint_that_hangs_on_the_old_branch_has_no_veto(void **state)
{
    (void)state;
    (void)validate_l1("oos");
    member_asks_l1(&members.of[1], make_view(L1_HEAD - 2, 0, 1));
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_L1_HASH);
}

static void an_endpoint_keeps_its_veto_between_two_checks_of_a_fast_l1(void **state)
{
    (void)state;
    (void)validate_l1("oos");
    members.of[0].facts.node_l1 = members.of[1].facts.node_l1 = make_view(L1_HEAD + 16, LOST, 2);
    member_asks_l1(&members.of[1], make_view(L1_HEAD, 0, 1));
    members.of[1].endpoint_timestamp = 1000;
    members.of[0].l1_timestamp = 1004;
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_NONE);
    members.of[0].l1_timestamp = 1009;
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_L1_HASH);
}

static void an_endpoint_that_agrees_and_claims_too_high_a_head_has_no_veto(void **state)
{
    (void)state;
    (void)validate_l1("RRR");
    members.of[2].facts.endpoint.head.number += 100;
    const struct head_verdict v = members_validate((struct head_input){0});
    assert_int_equal(v.evidence.kind, EVIDENCE_L1_HASH);
    assert_false(v.must_wait);
    members.of[1].is_recent = false; /* the one that is left may really hang */
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_NONE);
}

static void the_evidence_names_those_who_count(void **state)
{
    static const uint64_t ATTESTING_VOTERS[CLUSTER_SERVERS_MAX] = {2, 4, 6};
    const struct head_verdict v = validate_l1("cRnRsW");
    (void)state;
    assert_int_equal(v.evidence.voters, 5);
    assert_memory_equal(v.evidence.attesting_voters, ATTESTING_VOTERS, sizeof ATTESTING_VOTERS);
}

/* The only member with a good provider is down. But the chain has built on the L1 block 29. */
static void an_endpoint_below_an_origin_of_the_chain_is_stuck(void **state)
{
    (void)state;
    members.of[2].is_recent = false;
    for (unsigned i = 0; i < 2; i++)
        member_asks_l1(&members.of[i], make_view(27, 27, 2));
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_NONE);
}

static void l1_can_return_to_its_old_branch(void **state)
{
    (void)state;
    (void)validate_l1("ooo");
    for (unsigned i = 0; i < 2; i++) /* op-node notices that later */
        member_asks_l1(&members.of[i], make_view(L1_HEAD, 0, 1));
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_NONE);
}

static void a_report_justifies_only_one_rewind(void **state)
{
    (void)state;
    const struct head_verdict v = validate_l1("RRR");
    history_move(block_index, v.head, REWIND_L1_REORG);
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_NONE);
    history_extend(block_index, LAST_GOOD + 1, 120, 2);
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_NONE);
}

static void a_reorg_that_touches_no_origin_costs_nothing(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 3; i++)
        member_asks_l1(&members.of[i], make_view(L1_HEAD, 30, 2));
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_NONE);
}

/* A chart may give everybody another network. */
static void the_oldest_origin_cannot_be_proven_lost(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 3; i++)
        member_asks_l1(&members.of[i], make_view(L1_HEAD, FIRST_BLOCK / EPOCH_BLOCKS, 2));
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_NONE);
}

/* ---- by the sequencer ---- */

/* Capitals rewound to the last good block. The op-node has: b, the new L1 head and nothing else; p, its parent; g, an
 * older block of that branch; o, another L1 head; a, one that is far ahead; c, the new head, and all origins on the way
 * there. q: like b, but its endpoint confirms the origin; s: silent; t: twins; w: a witness with the new head. */
static void report_op_node(struct member_report *m, char letter)
{
    char what = (char)(letter | 0x20);
    if (letter != what)
        member_rewinds(m, LAST_GOOD);
    uint64_t head = what == 'p' ? L1_HEAD - 1 : what == 'g' ? L1_HEAD - 2 : what == 'a' ? L1_HEAD + 2 : L1_HEAD;
    m->facts.node_l1 = make_blind_view(head, what == 'o' || what == 'a' ? 1 : 2);
    m->facts.l1_reorg_number = L1_HEAD;
    if (what == 'c')
        m->facts.node_l1.confirmed = make_l1_block(29, 1);
    if (what == 'q')
        member_asks_l1(m, make_view(L1_HEAD, 0, 1));
    if (what == 'w') {
        member_asks_l1(m, m->facts.node_l1);
        m->facts.node_l1 = (struct l1_view){0};
    }
    m->is_recent = what != 's';
    if (what == 't')
        m->facts.node_id = 9;
}

static void report_op_nodes(const char *reports)
{
    members_open((unsigned)strlen(reports));
    for (unsigned i = 0; i < members.count; i++)
        report_op_node(&members.of[i], reports[i]);
}

static struct head_verdict validate_rebuilt(uint64_t parent, struct block_id origin)
{
    return members_validate((struct head_input){.rebuilt = {make_block(parent, 1), origin}});
}

static void the_leader_builds_another_block(void **state)
{
    static const struct {
        const char *reports;
        bool with_new_origin, without; /* whether it is a proof */
    } rows[] = {
        {"BBB", true, true},   {"BBo", true, true},    {"BPs", true, true},   {"B", true, true},
        {"Bbb", true, false},  {"Bpo", true, false},   {"Bws", true, false},  {"Boo", false, false},
        {"BOO", false, false}, {"BSS", false, false},  {"BGG", false, false}, {"BCC", false, false},
        {"CBB", false, false}, {"BQQ", false, false},  {"QBB", false, false}, {"TTo", false, false},
        {"BBa", false, false}, {"BBss", false, false}, {"bBB", false, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        report_op_nodes(rows[i].reports);
        const struct head_verdict named = validate_rebuilt(LAST_GOOD, make_l1_block(LOST, 2));
        const struct head_verdict stays = validate_rebuilt(LAST_GOOD, make_l1_block(LOST - 1, 1));
        /* op-node may have met the origin on another branch than that of the L1 head which it reports. */
        for (unsigned k = 0; k < members.count; k++)
            members.of[k].facts.l1_reorg_number = LOST - 1;
        const struct head_verdict unsure = validate_rebuilt(LAST_GOOD, make_l1_block(LOST, 2));
        if (named.evidence.kind != (rows[i].with_new_origin ? EVIDENCE_NEW_ORIGIN : EVIDENCE_NONE) ||
            stays.evidence.kind != (rows[i].without ? EVIDENCE_REWOUND : EVIDENCE_NONE) ||
            unsure.evidence.kind != stays.evidence.kind)
            fail_msg("%s: %u, %u, %u", rows[i].reports, named.evidence.kind, stays.evidence.kind, unsure.evidence.kind);
        if (!rows[i].with_new_origin)
            continue;
        assert_int_equal(named.reason, REWIND_L1_REORG);
        assert_block(named.head, make_block(LAST_GOOD, 1));
        assert_block(named.evidence.lost, make_l1_block(LOST, 1));
        assert_block(named.evidence.found, make_l1_block(LOST, 2));
    }
}

/* The leader cannot ask L1, and its op-node has seen no break. */
static void the_leaders_block_names_the_same_hash_as_an_endpoint(void **state)
{
    static const struct {
        char endpoint;
        uint64_t fork;
        enum evidence_kind want;
        bool must_wait;
    } rows[] = {
        {'R', 2, EVIDENCE_L1_HASH, false}, {'1', 2, EVIDENCE_L1_HASH, true}, {'R', 3, EVIDENCE_NONE, false},
        {'R', 1, EVIDENCE_NONE, false},    {'2', 2, EVIDENCE_NONE, false},   {'.', 2, EVIDENCE_NONE, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        report_op_nodes("Bbs");
        members.of[0].facts.l1_reorg_number = 0;
        members.of[1].facts.node_l1 = (struct l1_view){0};
        report_l1(&members.of[1], rows[i].endpoint);
        const struct head_verdict v = validate_rebuilt(LAST_GOOD, make_l1_block(LOST, rows[i].fork));
        if (v.evidence.kind != rows[i].want || v.must_wait != rows[i].must_wait)
            fail_msg("row %zu", i);
    }
}

static void a_verdict_by_hash_that_waits_does_not_hide_the_sequencers_proof(void **state)
{
    (void)state;
    report_op_nodes("Bbs");
    members.of[1].facts.node_l1 = (struct l1_view){0};
    report_l1(&members.of[1], '1');
    const struct head_verdict v = validate_rebuilt(LAST_GOOD, make_l1_block(LOST, 2));
    assert_int_equal(v.evidence.kind, EVIDENCE_NEW_ORIGIN);
    assert_false(v.must_wait);
}

/* A block on the earlier origin may only show a slow endpoint. */
static void without_another_origin_a_quorum_must_have_seen_a_reorg(void **state)
{
    (void)state;
    report_op_nodes("BBB");
    members.of[1].facts.l1_reorg_number = 0;
    assert_int_equal(validate_rebuilt(LAST_GOOD, make_l1_block(LOST - 1, 1)).evidence.kind, EVIDENCE_REWOUND);
    members.of[2].facts.l1_reorg_number = LOST - 1; /* an earlier reorg */
    assert_int_equal(validate_rebuilt(LAST_GOOD, make_l1_block(LOST - 1, 1)).evidence.kind, EVIDENCE_NONE);
}

static void a_new_origin_needs_an_observed_reorg_or_a_repeated_rewind(void **state)
{
    static const struct {
        const char *reports;
        uint64_t broke_at, origin;
        bool is_repeated;
        enum evidence_kind want;
    } rows[] = {
        {"Bbb", LOST, LOST, false, EVIDENCE_NEW_ORIGIN},
        {"Bbb", LOST - 1, LOST, false, EVIDENCE_NONE}, /* the breaks of the others do not help */
        {"Bbb", 0, LOST, false, EVIDENCE_NONE},
        {"Bbb", 0, LOST, true, EVIDENCE_NEW_ORIGIN},
        {"Bbb", 0, LOST - 1, true, EVIDENCE_NONE}, /* an endpoint may be slow twice */
        {"Boo", 0, LOST, true, EVIDENCE_NONE},
        {"Bcc", 0, LOST, true, EVIDENCE_NONE},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct rebuilt_block block = {.parent = make_block(LAST_GOOD, 1),
                                            .origin = make_l1_block(rows[i].origin, rows[i].origin == LOST ? 2 : 1),
                                            .is_repeated = rows[i].is_repeated};
        report_op_nodes(rows[i].reports);
        members.of[0].facts.l1_reorg_number = rows[i].broke_at;
        if (members_validate((struct head_input){.rebuilt = block}).evidence.kind != rows[i].want)
            fail_msg("row %zu", i);
    }
}

/* The leader's source of L1 may have left one wrong fork, which looks like a reorg, and then switched to another. */
static void a_reorg_that_only_the_leader_saw_does_not_prove_a_new_origin(void **state)
{
    struct rebuilt_block block = {.parent = make_block(LAST_GOOD, 1), .origin = make_l1_block(LOST, 2)};
    (void)state;
    report_op_nodes("Bbb");
    members.of[1].facts.l1_reorg_number = 0;
    assert_int_equal(members_validate((struct head_input){.rebuilt = block}).evidence.kind, EVIDENCE_NEW_ORIGIN);
    members.of[2].facts.l1_reorg_number = 0;
    assert_int_equal(members_validate((struct head_input){.rebuilt = block}).evidence.kind, EVIDENCE_NONE);
    block.is_repeated = true;
    assert_int_equal(members_validate((struct head_input){.rebuilt = block}).evidence.kind, EVIDENCE_NEW_ORIGIN);
}

static void a_longer_branch_with_the_origin_makes_them_wait(void **state)
{
    (void)state;
    report_op_nodes("BBo");
    assert_false(validate_rebuilt(LAST_GOOD, make_l1_block(LOST, 2)).must_wait);
    members.of[2].facts.node_l1 = make_view(L1_HEAD + 1, 0, 1);
    assert_true(validate_rebuilt(LAST_GOOD, make_l1_block(LOST, 2)).must_wait);
}

static void lower_heads_alone_prove_nothing(void **state)
{
    (void)state;
    report_op_nodes("BBB");
    assert_int_equal(members_validate((struct head_input){0}).evidence.kind, EVIDENCE_NONE);
    /* L1 still has the origin: the clients have only lost their blocks. */
    assert_int_equal(validate_rebuilt(LAST_GOOD, make_l1_block(LOST, 1)).evidence.kind, EVIDENCE_NONE);
    assert_int_equal(validate_rebuilt(LAST_GOOD, (struct block_id){0}).evidence.kind, EVIDENCE_NONE);
    /* The block is from an earlier time that op-node rewound. */
    assert_int_equal(validate_rebuilt(115, make_l1_block(29, 2)).evidence.kind, EVIDENCE_NONE);
}

static void l1_orphans_only_whole_epochs(void **state)
{
    (void)state;
    report_op_nodes("bbb");
    for (unsigned i = 0; i < 3; i++)
        member_rewinds(&members.of[i], 113);
    assert_int_equal(validate_rebuilt(113, make_l1_block(LOST, 2)).evidence.kind, EVIDENCE_NONE);
    assert_int_equal(validate_rebuilt(113, make_l1_block(LOST + 1, 2)).evidence.kind, EVIDENCE_NONE);
}

static void following_an_earlier_verdict_is_no_new_evidence(void **state)
{
    (void)state;
    report_op_nodes("BBB");
    history_move(block_index, make_block(LAST_GOOD, 1), REWIND_L1_REORG);
    history_extend(block_index, LAST_GOOD + 1, 113, 2);
    assert_int_equal(validate_rebuilt(LAST_GOOD, make_l1_block(LOST - 1, 1)).evidence.kind, EVIDENCE_NONE);
}

static void an_l1_head_below_the_origin_says_nothing_about_it(void **state)
{
    (void)state;
    report_op_nodes("BBB");
    history_move(block_index, make_block(115, 1), REWIND_OPERATOR); /* so that they are not stuck */
    for (unsigned i = 0; i < 3; i++) {
        members.of[i].rewound_from = make_block(115, 1);
        members.of[i].facts.node_l1 = make_blind_view(LOST - 1, 1);
    }
    assert_int_equal(validate_rebuilt(LAST_GOOD, make_l1_block(LOST - 1, 1)).evidence.kind, EVIDENCE_NONE);
}

/* ---- below the index ---- */

enum { DEEP = 91, DEEP_ORIGIN = DEEP / EPOCH_BLOCKS };

/* The letters of report_op_node, but capitals rewound to this block. */
static void report_rewind_to(const char *reports, uint64_t number)
{
    report_op_nodes(reports);
    for (struct member_report *m = members.of; m < members.of + members.count; m++) {
        if (hash_is_known(m->rewound_to.hash))
            m->head = m->rewound_to = make_block(number, 1);
        m->origin = make_l1_block(m->head.number / EPOCH_BLOCKS, 1);
    }
}

static uint32_t find_evidence(void)
{
    return members_validate((struct head_input){0}).evidence.kind;
}

static void a_quorum_rewound_below_the_index(void **state)
{
    static const char *const PROOFS[] = {"B", "BBB", "bBB", "BPs", "BBo", "BBBss"};
    static const char *const NO_PROOFS[] = {"Bbb", "BSS", "BOb", "BGG", "BCC", "BQQ", "TTb", "BBa", "BBss"};
    (void)state;
    for (size_t i = 0; i < sizeof PROOFS / sizeof PROOFS[0]; i++) {
        report_rewind_to(PROOFS[i], DEEP);
        const struct head_verdict v = members_validate((struct head_input){0});
        if (v.evidence.kind != EVIDENCE_REWOUND)
            fail_msg("%s proves nothing", PROOFS[i]);
        assert_int_equal(v.reason, REWIND_L1_REORG);
        assert_block(v.head, make_block(DEEP, 1));
        assert_int_equal(v.evidence.lost.number, DEEP_ORIGIN + 1);
        assert_block(v.evidence.found, make_l1_block(L1_HEAD, 2));
    }
    for (size_t i = 0; i < sizeof NO_PROOFS / sizeof NO_PROOFS[0]; i++) {
        report_rewind_to(NO_PROOFS[i], DEEP);
        if (find_evidence() != EVIDENCE_NONE)
            fail_msg("%s passes as a proof", NO_PROOFS[i]);
    }
}

static void below_the_index_all_must_name_one_block(void **state)
{
    (void)state;
    report_rewind_to("BBb", DEEP);
    members.of[1].head = members.of[1].rewound_to = make_block(DEEP - EPOCH_BLOCKS, 1);
    assert_int_equal(find_evidence(), EVIDENCE_NONE);
}

static void below_the_index_needs_a_reorg_or_an_endpoint_without_the_origins(void **state)
{
    static const struct {
        uint64_t broke_at, endpoint_state, endpoint_id;
        enum evidence_kind want;
    } rows[] = {
        {DEEP_ORIGIN + 1, L1_ENDPOINT_NONE, 0, EVIDENCE_REWOUND},
        {DEEP_ORIGIN, L1_ENDPOINT_NONE, 0, EVIDENCE_NONE},
        {0, L1_ENDPOINT_OTHER_CHAIN, 1, EVIDENCE_REWOUND},
        {0, L1_ENDPOINT_OTHER_CHAIN, 2, EVIDENCE_NONE}, /* another network */
        {0, L1_ENDPOINT_UNREACHABLE, 1, EVIDENCE_NONE},
    };
    struct chain_facts *facts = &members.of[1].facts;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        report_rewind_to("BBb", DEEP);
        facts->l1_reorg_number = rows[i].broke_at;
        facts->endpoint_state = rows[i].endpoint_state;
        facts->endpoint_id = rows[i].endpoint_id;
        if (find_evidence() != rows[i].want)
            fail_msg("row %zu", i);
    }
}

static void the_rule_ends_where_the_index_has_the_next_origin(void **state)
{
    (void)state;
    report_rewind_to("BBB", FIRST_BLOCK - 2);
    assert_int_equal(find_evidence(), EVIDENCE_REWOUND);
    report_rewind_to("BBB", FIRST_BLOCK - 1);
    assert_int_equal(find_evidence(), EVIDENCE_NONE);
}

static void lagging_op_nodes_may_have_rewound_from_below_the_index(void **state)
{
    (void)state;
    report_rewind_to("BBb", DEEP);
    members.of[1].rewound_from = make_block(DEEP + 2, 1);
    assert_int_equal(find_evidence(), EVIDENCE_REWOUND);
    members.of[1].rewound_from = make_block(HEAD_BLOCK, 2); /* no block of the chain */
    assert_int_equal(find_evidence(), EVIDENCE_NONE);
}

static void a_rewind_below_the_index_justifies_only_one_move(void **state)
{
    (void)state;
    report_rewind_to("BBB", DEEP);
    history_move(block_index, make_block(DEEP, 1), REWIND_L1_REORG);
    assert_int_equal(find_evidence(), EVIDENCE_NONE);
    history_extend(block_index, DEEP + 1, HEAD_BLOCK, 2);
    assert_int_equal(find_evidence(), EVIDENCE_NONE);
}

/* The index restarts above the block that they rewound from, so their reports look like those of laggards. */
static void op_nodes_that_are_on_the_chain_again_do_not_attest(void **state)
{
    (void)state;
    report_rewind_to("BBB", DEEP);
    history_move(block_index, make_block(125, 2), REWIND_L1_REORG);
    history_extend(block_index, 126, 127, 2);
    assert_true(block_index_first(block_index) > HEAD_BLOCK);
    members.of[0].head = make_block(127, 2);
    assert_int_equal(find_evidence(), EVIDENCE_REWOUND); /* the other two are still a majority */
    members.of[1].head = make_block(127, 2);
    assert_int_equal(find_evidence(), EVIDENCE_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEMBERS_TEST(a_majority_names_the_same_other_hash),
        MEMBERS_TEST(nothing_less_is_a_proof),
        MEMBERS_TEST(attesting_voters_without_the_newest_block_must_wait),
        MEMBERS_TEST(an_endpoint_that_hangs_on_the_old_branch_has_no_veto),
        MEMBERS_TEST(an_endpoint_that_agrees_and_claims_too_high_a_head_has_no_veto),
        MEMBERS_TEST(the_evidence_names_those_who_count),
        MEMBERS_TEST(an_endpoint_keeps_its_veto_between_two_checks_of_a_fast_l1),
        MEMBERS_TEST(an_endpoint_below_an_origin_of_the_chain_is_stuck),
        MEMBERS_TEST(l1_can_return_to_its_old_branch),
        MEMBERS_TEST(a_report_justifies_only_one_rewind),
        MEMBERS_TEST(a_reorg_that_touches_no_origin_costs_nothing),
        MEMBERS_TEST(the_oldest_origin_cannot_be_proven_lost),
        MEMBERS_TEST(the_leader_builds_another_block),
        MEMBERS_TEST(the_leaders_block_names_the_same_hash_as_an_endpoint),
        MEMBERS_TEST(a_verdict_by_hash_that_waits_does_not_hide_the_sequencers_proof),
        MEMBERS_TEST(without_another_origin_a_quorum_must_have_seen_a_reorg),
        MEMBERS_TEST(a_new_origin_needs_an_observed_reorg_or_a_repeated_rewind),
        MEMBERS_TEST(a_reorg_that_only_the_leader_saw_does_not_prove_a_new_origin),
        MEMBERS_TEST(a_longer_branch_with_the_origin_makes_them_wait),
        MEMBERS_TEST(lower_heads_alone_prove_nothing),
        MEMBERS_TEST(l1_orphans_only_whole_epochs),
        MEMBERS_TEST(following_an_earlier_verdict_is_no_new_evidence),
        MEMBERS_TEST(an_l1_head_below_the_origin_says_nothing_about_it),
        MEMBERS_TEST(a_quorum_rewound_below_the_index),
        MEMBERS_TEST(below_the_index_all_must_name_one_block),
        MEMBERS_TEST(below_the_index_needs_a_reorg_or_an_endpoint_without_the_origins),
        MEMBERS_TEST(the_rule_ends_where_the_index_has_the_next_origin),
        MEMBERS_TEST(lagging_op_nodes_may_have_rewound_from_below_the_index),
        MEMBERS_TEST(a_rewind_below_the_index_justifies_only_one_move),
        MEMBERS_TEST(op_nodes_that_are_on_the_chain_again_do_not_attest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
