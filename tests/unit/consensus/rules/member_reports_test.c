/* Who counts for a quorum, and which chain the cluster has. */
#include "tests/unit/consensus/rules/make_members.h"

#define EVERYBODY UINT32_MAX

static bool have_quorum(member_set set)
{
    member_reports_evaluate(&members, block_index);
    return member_reports_have_quorum(&members, set);
}

static void a_majority_is_more_than_half_of_the_configured_voters(void **state)
{
    (void)state;
    for (unsigned voters = 1; voters <= CLUSTER_SERVERS_MAX; voters++) {
        for (unsigned some = 0; some <= voters; some++) {
            members_open(voters);
            assert_int_equal(have_quorum((1u << some) - 1), 2 * some > voters);
            /* It does not get smaller when the others are silent. */
            for (unsigned i = some; i < voters; i++)
                members.of[i].is_recent = false;
            assert_int_equal(have_quorum(EVERYBODY), 2 * some > voters);
        }
    }
}

/* v: a voter; s: a silent one; n: no voter; f: its op-node is on another chain; u: it does not say who it is; w: a
 * witness; d, D, x: a voter, a silent voter and a member without vote that all have the same op-node. */
static void who_counts_for_a_quorum(void **state)
{
    static const struct {
        const char *members, *count;
        bool is_majority;
    } rows[] = {
        {"vvv", "111", true},    {"vvs", "110", true},   {"vss", "100", false},   {"vnn", "100", true},
        {"vsnn", "1000", false}, {"vvf", "110", true},   {"vff", "100", false},   {"fvv", "011", true},
        {"uuu", "111", true},    {"vws", "110", true},   {"wws", "110", true},    {"dds", "100", false},
        {"sdd", "010", false},   {"ddd", "100", false},  {"vdd", "110", true},    {"vDd", "101", true},
        {"vxd", "101", true},    {"ddvv", "1011", true}, {"ddvs", "1010", false},
    };
    (void)state;
    for (size_t r = 0; r < sizeof rows / sizeof rows[0]; r++) {
        members_open((unsigned)strlen(rows[r].members));
        for (unsigned i = 0; i < members.count; i++) {
            struct member_report *m = &members.of[i];
            char who = rows[r].members[i];
            m->is_voter = strchr("nx", who) == NULL;
            m->is_recent = strchr("sD", who) == NULL;
            if (who == 'f')
                m->facts.chain = OTHER_CHAIN;
            if (strchr("uw", who) != NULL)
                m->facts = (struct chain_facts){0};
            if (who == 'w')
                m->head = (struct block_id){0};
            if (strchr("dDx", who) != NULL)
                m->facts.node_id = 9;
        }
        if (have_quorum(EVERYBODY) != rows[r].is_majority)
            fail_msg("%s: the majority is wrong", rows[r].members);
        for (unsigned i = 0; i < members.count; i++)
            if (members.of[i].counts_for_quorum != (rows[r].count[i] == '1') ||
                members.of[i].is_on_other_chain != (rows[r].members[i] == 'f'))
                fail_msg("%s: member %u", rows[r].members, i);
    }
}

static void a_shared_op_node_is_represented_by_this_node(void **state)
{
    (void)state;
    members.of[0].is_self = false;
    members.of[2].is_self = true;
    members.of[0].facts.node_id = members.of[2].facts.node_id;
    assert_false(have_quorum(1 | 2));
    assert_true(have_quorum(2 | 4));
    assert_ptr_equal(member_reports_self(&members), &members.of[2]);
    members.count = 2;
    assert_null(member_reports_self(&members));
}

static void any_difference_makes_it_another_chain(void **state)
{
    (void)state;
    members.of[0].facts.chain.l1_id++;
    members.of[1].facts.chain.l2_id++;
    members.of[2].facts.chain.genesis[HASH_SIZE - 1]++;
    member_reports_evaluate(&members, block_index);
    for (unsigned i = 0; i < 3; i++)
        assert_true(members.of[i].is_on_other_chain);
}

/* o, f: an op-node of our or another chain that stands on a block of the index; O, F: one that does not; u: unknown.
 */
static void the_chain_id_until_the_index_stores_one(void **state)
{
    static const struct chain_id NONE;
    static const struct {
        const char *members;
        unsigned blocks;
        const struct chain_id *chain;
    } rows[] = {
        {"oFF", 20, &OUR_CHAIN}, {"uuo", 20, &OUR_CHAIN}, {"uFF", 20, &NONE}, {"oof", 20, &NONE},
        {"FOO", 0, &OUR_CHAIN},  {"OFu", 0, &NONE},       {"Ouu", 0, &NONE},
    };
    (void)state;
    for (size_t r = 0; r < sizeof rows / sizeof rows[0]; r++) {
        members_open(3);
        block_index_free(block_index);
        block_index = make_history(FIRST_BLOCK, rows[r].blocks);
        for (unsigned i = 0; i < 3; i++) {
            char who = rows[r].members[i];
            members.of[i].facts.chain = who == 'u' ? NONE : strchr("oO", who) != NULL ? OUR_CHAIN : OTHER_CHAIN;
            members.of[i].head = make_block(110, strchr("OF", who) != NULL ? 2 : 1);
        }
        member_reports_evaluate(&members, block_index);
        if (memcmp(&members.chain, rows[r].chain, sizeof NONE) != 0)
            fail_msg("%s", rows[r].members);
    }
}

static void the_highest_l1_head_is_that_of_a_source_that_counts(void **state)
{
    struct member_report *m = &members.of[1];
    (void)state;
    members.of[0].facts.node_l1 = make_view(30, 0, 1);
    member_asks_l1(m, make_view(31, 0, 1));
    member_reports_evaluate(&members, block_index);
    assert_int_equal(members.l1_number, 31);
    assert_non_null(member_reports_endpoint(&members, m));
    m->facts.endpoint_id++;
    members.of[2].facts.node_l1 = make_view(9000, 0, 1);
    members.of[2].facts.chain = OTHER_CHAIN;
    member_reports_evaluate(&members, block_index);
    assert_int_equal(members.l1_number, 30);
    assert_null(member_reports_endpoint(&members, m));
    m->facts.endpoint_id--;
    m->facts.endpoint_state = L1_ENDPOINT_UNREACHABLE;
    assert_null(member_reports_endpoint(&members, m));
}

static void only_a_reachable_quorum_names_the_chain_before_the_first_block(void **state)
{
    (void)state;
    members_open(3);
    block_index_free(block_index);
    block_index = block_index_new();
    members.of[1].is_recent = false;
    member_reports_evaluate(&members, block_index);
    assert_true(chain_id_is_known(&members.chain));
    members.of[2].is_voter = false;
    member_reports_evaluate(&members, block_index);
    assert_false(chain_id_is_known(&members.chain));
}

/* Recovery advice offers the head of an op-node that is on the chain as the block to continue from. */
static void any_sign_of_discarded_blocks_takes_an_op_node_off_the_chain(void **state)
{
    struct member_report *m = &members.of[1];
    (void)state;
    members_open(3);
    history_move(block_index, make_block(111, 1), REWIND_L1_REORG);
    m->head = make_block(125, 1);
    member_reports_evaluate(&members, block_index);
    assert_true(member_is_on_chain(m, block_index));
    m->derived = make_block(115, 1);
    assert_false(member_is_on_chain(m, block_index));
    m->derived = (struct block_id){0};
    m->facts.ancestor = make_block(115, 1);
    assert_false(member_is_on_chain(m, block_index));

    /* A rewind to below the index discards blocks whose hashes were never known. */
    history_move(block_index, make_block(50, 1), REWIND_L1_REORG);
    m->facts.ancestor = (struct block_id){0};
    m->head = make_block(60, 1);
    assert_false(member_is_on_chain(m, block_index));
}

static void an_op_node_of_another_chain_or_without_a_head_is_no_block_source(void **state)
{
    (void)state;
    members_open(3);
    members.of[1].facts.chain = OTHER_CHAIN;
    members.of[2].head = (struct block_id){0};
    member_reports_evaluate(&members, block_index);
    assert_true(member_is_on_chain(&members.of[0], block_index));
    assert_false(member_is_on_chain(&members.of[1], block_index));
    assert_false(member_is_on_chain(&members.of[2], block_index));
}

static void derivation_is_not_current_until_a_stall_has_an_l1_head(void **state)
{
    struct member_report *m = &members.of[0];
    (void)state;
    members_open(3);
    m->facts.node_l1 = make_blind_view(L1_HEAD, 1);
    m->derivation.current_l1 = L1_HEAD;
    member_reports_evaluate(&members, block_index);
    assert_true(member_has_derived_past(&members, m, L1_HEAD - 1));
    assert_false(member_has_derived_past(&members, m, 0));
}

static uint64_t count_missing(void)
{
    member_reports_evaluate(&members, block_index);
    return member_reports_count_missing_blocks(&members, block_index);
}

static void a_block_is_missing_unless_a_quorum_of_working_op_nodes_has_it(void **state)
{
    (void)state;
    members_open(3);
    members.of[2].head = make_block(HEAD_BLOCK - 7, 1);
    assert_int_equal(count_missing(), 0);
    members.of[1].head = make_block(HEAD_BLOCK - 2, 1);
    assert_int_equal(count_missing(), 2);
    members.of[1].head = make_block(HEAD_BLOCK, 2);
    assert_int_equal(count_missing(), 7);
    members.of[2].has_client_fault = true;
    assert_int_equal(count_missing(), HEAD_BLOCK);
    members.of[1].is_witness = members.of[2].is_witness = true;
    assert_int_equal(count_missing(), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEMBERS_TEST(a_majority_is_more_than_half_of_the_configured_voters),
        MEMBERS_TEST(a_block_is_missing_unless_a_quorum_of_working_op_nodes_has_it),
        MEMBERS_TEST(who_counts_for_a_quorum),
        MEMBERS_TEST(a_shared_op_node_is_represented_by_this_node),
        MEMBERS_TEST(any_difference_makes_it_another_chain),
        MEMBERS_TEST(the_chain_id_until_the_index_stores_one),
        MEMBERS_TEST(the_highest_l1_head_is_that_of_a_source_that_counts),
        MEMBERS_TEST(only_a_reachable_quorum_names_the_chain_before_the_first_block),
        MEMBERS_TEST(any_sign_of_discarded_blocks_takes_an_op_node_off_the_chain),
        MEMBERS_TEST(an_op_node_of_another_chain_or_without_a_head_is_no_block_source),
        MEMBERS_TEST(derivation_is_not_current_until_a_stall_has_an_l1_head),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
