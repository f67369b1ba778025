/* When an operator is told to wait, and when to rewind. */
#include "consensus/recovery/recovery_advice.h"
#include "shared/base/time_limits.h"
#include "tests/unit/consensus/rules/make_members.h"

static struct stall_watch watch;
static struct recovery_advice advice;
static uint64_t now_ms, l1_block_ms;
static bool knows_marks;
static struct rebuilt_block rebuilt;

static void read_l1(uint64_t current, uint64_t head)
{
    for (unsigned i = 0; i < members.count; i++) {
        members.of[i].derivation.current_l1 = current;
        members.of[i].facts.node_l1.head = make_l1_block(head, 1);
        members.of[i].l1_timestamp = head * l1_block_ms / 1000;
    }
}

static void put_all(uint64_t head, uint64_t retained_from)
{
    for (unsigned i = 0; i < members.count; i++) {
        members.of[i].head = make_block(head, 1);
        members.of[i].retained_from = retained_from;
    }
}

/* All op-nodes are at block 105, and the conductors retain payloads from 112. */
static int setup(void **state)
{
    (void)members_setup(state);
    watch = (struct stall_watch){0};
    now_ms = 0;
    rebuilt = (struct rebuilt_block){0};
    knows_marks = true;
    put_all(105, 112);
    l1_block_ms = 12000;
    read_l1(L1_HEAD, L1_HEAD);
    return 0;
}

static uint64_t after(uint64_t ms)
{
    now_ms += ms;
    const struct head_input heads = {.block_index = block_index, .members = &members, .rebuilt = rebuilt};
    const struct head_verdict verdict = members_validate(heads);
    recovery_advise(
        &(struct recovery_input){
            .head_input = &heads, .verdict = &verdict, .now_ms = now_ms, .are_marks_known = knows_marks},
        &watch, &advice);
    assert_true(advice.state == RECOVERY_REFUSED || advice.is_advised == (advice.state == RECOVERY_LOST));
    return advice.state;
}

static uint64_t exhaust_l1(void)
{
    const uint64_t next = members.of[0].facts.node_l1.head.number + 1;
    (void)after(5000);
    read_l1(next, next);
    return after(5000);
}

static void a_stall_is_no_proof_of_loss(void **state)
{
    (void)state;
    assert_int_equal(after(4999), RECOVERY_NONE);
    assert_int_equal(after(1), RECOVERY_CATCHING_UP);
    assert_int_equal(after(86400000), RECOVERY_CATCHING_UP); /* their L1 endpoint may be stuck */
    assert_int_equal(exhaust_l1(), RECOVERY_LOST);
    assert_block(advice.head, make_block(105, 1));
    members.of[1].applied_index = 1; /* this member's log is outdated */
    assert_int_equal(after(1), RECOVERY_STUCK);
    members.of[1].applied_index = 0;
    put_all(106, 112);
    assert_int_equal(after(60000), RECOVERY_CATCHING_UP);
}

static void the_highest_head_is_known_before_a_stall(void **state)
{
    (void)state;
    members.of[1].head = make_block(107, 1);
    assert_int_equal(after(1), RECOVERY_NONE);
    assert_block(watch.highest, make_block(107, 1));
}

static void progress_on_l1_gives_an_estimate(void **state)
{
    (void)state;
    read_l1(100, 1100);
    (void)after(5000);
    assert_int_equal(advice.eta_s, 0);
    read_l1(200, 1101);
    assert_int_equal(after(10000), RECOVERY_CATCHING_UP);
    assert_int_equal(advice.eta_s, 91);
    read_l1(1101, 1105); /* --verifier.l1-confs=4 */
    assert_int_equal(after(90000), RECOVERY_LOST);
}

static void an_l1_node_that_catches_up_itself_proves_nothing(void **state)
{
    (void)state;
    (void)after(5000);
    read_l1(L1_HEAD + 10, 5000);
    assert_int_equal(after(10000), RECOVERY_CATCHING_UP);
}

static void derivation_may_trail_a_fast_l1_by_more_blocks(void **state)
{
    for (int is_fast = 0; is_fast < 2; is_fast++) {
        (void)setup(state);
        l1_block_ms = is_fast ? 250 : 12000;
        read_l1(1000, 1240); /* --verifier.l1-confs=240 */
        (void)after(20000);
        read_l1(1260, 1500);
        assert_int_equal(after(65000), is_fast ? RECOVERY_LOST : RECOVERY_CATCHING_UP);
    }
}

static void any_possible_source_forbids_the_advice(void **state)
{
    enum { SAFE, RETAINED, SILENT, NODE_DOWN, RESETTING, SILENT_NON_VOTER, STANDBY, MARKS_FORGOTTEN, COUNT };
    for (unsigned source = 0; source < COUNT; source++) {
        struct member_report *m = &members.of[2];
        (void)setup(state);
        assert_int_equal(exhaust_l1(), RECOVERY_LOST);
        block_index_raise_marks(block_index, (struct safe_marks){.safe = source == SAFE ? 106 : 105});
        m->retained_from = source == RETAINED ? 106 : 107;
        m->is_recent = source != SILENT && source != SILENT_NON_VOTER;
        m->is_voter = source != SILENT_NON_VOTER && source != STANDBY;
        m->head = make_block(source == STANDBY ? HEAD_BLOCK : 105, 1);
        m->is_node_up = source != NODE_DOWN;
        m->derivation.current_l1 *= source != RESETTING;
        knows_marks = source != MARKS_FORGOTTEN;
        if (after(1) != RECOVERY_STUCK)
            fail_msg("source %u: %s", source, advice.cost.text);
    }
}

static void a_refused_block_is_discarded_only_above_the_safe_mark(void **state)
{
    (void)state;
    members.of[1].rejects_next_block = members.of[2].rejects_next_block = true;
    assert_true(after(0) == RECOVERY_REFUSED && advice.is_advised);
    knows_marks = false;
    assert_true(after(0) == RECOVERY_REFUSED && !advice.is_advised);
    knows_marks = true;
    members.of[0].head = members.of[0].safe_head = make_block(110, 1); /* the stuck quorum cannot raise the mark */
    assert_true(after(0) == RECOVERY_REFUSED && !advice.is_advised);
    members.of[0].safe_head = make_block(100, 1);
    block_index_raise_marks(block_index, (struct safe_marks){.safe = 106});
    assert_true(after(0) == RECOVERY_REFUSED && !advice.is_advised);
}

static void a_lagging_op_node_suggests_a_reorg_only_if_nothing_else_explains_it(void **state)
{
    static const struct {
        uint64_t head, confirmed_l1, safe;
        enum recovery_state want;
    } rows[] = {
        {91, 0, 0, RECOVERY_UNPROVEN},  {91, 28, 0, RECOVERY_UNPROVEN},
        {91, 29, 0, RECOVERY_STUCK}, /* below the index */
        {111, 0, 0, RECOVERY_UNPROVEN}, {111, 28, 0, RECOVERY_UNPROVEN},
        {111, 29, 0, RECOVERY_STUCK}, /* an epoch's end */
        {110, 0, 0, RECOVERY_STUCK},    {91, 0, 92, RECOVERY_STUCK},
        {111, 0, 112, RECOVERY_STUCK},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)setup(state);
        put_all(rows[i].head, 112);
        members.of[2].is_recent = false;
        members.of[0].facts.node_l1.confirmed = make_l1_block(rows[i].confirmed_l1, 1);
        block_index_raise_marks(block_index, (struct safe_marks){.safe = rows[i].safe});
        if (after(20000) != RECOVERY_CATCHING_UP || exhaust_l1() != rows[i].want || advice.head.number != rows[i].head)
            fail_msg("row %zu", i);
    }
}

static void an_endpoint_that_lacks_all_origins_suggests_a_reorg(void **state)
{
    (void)state;
    put_all(110, 112);
    block_index_raise_marks(block_index, (struct safe_marks){.safe = 112});
    members.of[0].facts.endpoint_state = L1_ENDPOINT_OTHER_CHAIN;
    members.of[0].facts.endpoint_id = 5;
    assert_int_equal(after(20000), RECOVERY_CATCHING_UP);
    assert_int_equal(exhaust_l1(), RECOVERY_STUCK);
    members.of[0].facts.endpoint_id = members.chain.l1_id;
    assert_int_equal(after(0), RECOVERY_UNPROVEN);
    assert_int_equal(advice.head.number, 110);
}

static void an_op_node_that_saw_a_reorg_is_named_unless_it_is_contradicted(void **state)
{
    (void)state;
    put_all(HEAD_BLOCK, 100);
    member_rewinds(&members.of[1], 111);
    members.of[1].facts.l1_reorg_number = L1_HEAD;
    assert_int_equal(after(10000), RECOVERY_NONE); /* a quorum is on the head, as in a halt */
    members.of[2].is_recent = false;
    assert_int_equal(after(0), RECOVERY_UNPROVEN);
    assert_block(advice.head, make_block(111, 1));
    members.of[0].facts.node_l1 = make_view(L1_HEAD, 0, 1);
    assert_int_equal(after(0), RECOVERY_NONE);
    members.of[0].facts.node_l1 = make_view(L1_HEAD - 2, 0, 1); /* stuck before the reorg */
    assert_int_equal(after(0), RECOVERY_UNPROVEN);
    block_index_raise_marks(block_index, (struct safe_marks){.safe = 112, .finalized = 112});
    assert_int_equal(after(0), RECOVERY_NONE);
}

static void a_restarted_sequencer_on_another_l1_fork_is_named(void **state)
{
    (void)state;
    put_all(111, 100);
    rebuilt = (struct rebuilt_block){.parent = make_block(111, 1), .origin = make_l1_block(28, 1)};
    assert_int_equal(after(10000), RECOVERY_CATCHING_UP);
    rebuilt.origin = make_l1_block(27, 1); /* its endpoint may only be slow */
    assert_int_equal(after(0), RECOVERY_CATCHING_UP);
    rebuilt.origin = make_l1_block(28, 2);
    assert_int_equal(after(0), RECOVERY_UNPROVEN);
    assert_block(advice.origin, make_l1_block(28, 1));
}

static void a_member_with_a_stale_log_suspects_no_reorg(void **state)
{
    (void)state;
    put_all(HEAD_BLOCK, 100);
    members.of[2].is_recent = false;
    members.of[0].head = members.of[0].safe_head = make_block(110, 2);
    assert_int_equal(after(10000), RECOVERY_UNPROVEN);
    members.of[1].applied_index = 1;
    assert_int_equal(after(0), RECOVERY_NONE);
    members.of[1].is_recent = false;
    assert_int_equal(after(0), RECOVERY_NONE);
}

static void a_block_that_only_one_has_derived_is_named(void **state)
{
    struct member_report *other = &members.of[1];
    (void)state;
    put_all(HEAD_BLOCK, 100);
    members.of[2].is_recent = false;
    other->head = other->derivation.local_safe = make_block(110, 2);
    assert_int_equal(after(9999), RECOVERY_NONE);
    assert_int_equal(after(1), RECOVERY_UNPROVEN);
    other->head = other->safe_head = make_block(125, 2);
    assert_int_equal(after(0), RECOVERY_NONE); /* it may build on the head */
    other->facts.ancestor = make_block(HEAD_BLOCK, 2);
    assert_int_equal(after(0), RECOVERY_UNPROVEN);
    assert_block(advice.head, other->head);
    other->is_node_up = false;
    assert_int_equal(after(0), RECOVERY_NONE);
}

static void a_discarded_head_is_named_only_if_no_op_node_is_on_the_chain(void **state)
{
    for (enum rewind_reason reason = REWIND_L1_REORG; reason < REWIND_REASON_COUNT; reason++) {
        (void)setup(state);
        history_move(block_index, make_block(111, 1), reason);
        history_extend(block_index, 112, 121, 2);
        put_all(115, 100);
        members.of[0].head = make_block(121, 2);
        assert_int_equal(after(60000), RECOVERY_NONE);
        members.of[0].is_node_up = false;
        assert_int_equal(after(0), RECOVERY_DIVERGED);
        assert_block(advice.head, make_block(115, 1));
    }
}

static void a_head_above_orphaned_blocks_is_named_while_it_lacks_evidence(void **state)
{
    (void)state;
    history_adopt(block_index, 127);
    history_extend(block_index, 128, 130, 1);
    history_move(block_index, make_block(127, 1), REWIND_L1_REORG);
    put_all(133, 100);
    for (unsigned i = 0; i < members.count; i++)
        members.of[i].facts.ancestor = make_block(127, 1);
    assert_int_equal(after(10000), RECOVERY_DIVERGED);
    assert_block(advice.head, make_block(133, 1));
}

static void the_branch_beside_a_failed_commit_is_named_with_its_cost(void **state)
{
    (void)state;
    for (struct member_report *m = members.of; m < members.of + 3; m++) {
        m->head = make_block(m->is_self ? 126 : 125, 2);
        m->facts.ancestor = make_block(HEAD_BLOCK, 2);
        memcpy(m->branch.ancestor_parent, make_block(HEAD_BLOCK - 1, 1).hash, HASH_SIZE);
    }
    assert_int_equal(after(9999), RECOVERY_NONE);
    assert_int_equal(after(1), RECOVERY_DIVERGED);
    assert_block(advice.head, make_block(125, 2));
    assert_true(advice.cost.bound == COST_EXACT && advice.cost.count == 1);
}

static void a_wrong_l1_endpoint_does_not_make_that_branch_a_rewind(void **state)
{
    (void)state;
    for (struct member_report *m = members.of; m < members.of + 3; m++) {
        m->head = make_block(125, 2);
        m->facts.ancestor = make_block(HEAD_BLOCK, 2);
    }
    members.of[0].facts.endpoint_state = L1_ENDPOINT_OTHER_CHAIN;
    members.of[0].facts.endpoint_id = OUR_CHAIN.l1_id;
    (void)exhaust_l1();
    assert_int_equal(after(60000), RECOVERY_DIVERGED);
    assert_block(advice.head, make_block(125, 2));
}

static void with_proof_from_l1_no_operator_is_needed(void **state)
{
    (void)state;
    for (unsigned i = 1; i < 3; i++)
        member_asks_l1(&members.of[i], make_view(L1_HEAD, 28, 2));
    assert_int_equal(exhaust_l1(), RECOVERY_NONE);
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, members_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_stall_is_no_proof_of_loss),
        T(the_highest_head_is_known_before_a_stall),
        T(progress_on_l1_gives_an_estimate),
        T(an_l1_node_that_catches_up_itself_proves_nothing),
        T(derivation_may_trail_a_fast_l1_by_more_blocks),
        T(any_possible_source_forbids_the_advice),
        T(a_refused_block_is_discarded_only_above_the_safe_mark),
        T(a_lagging_op_node_suggests_a_reorg_only_if_nothing_else_explains_it),
        T(an_endpoint_that_lacks_all_origins_suggests_a_reorg),
        T(an_op_node_that_saw_a_reorg_is_named_unless_it_is_contradicted),
        T(a_restarted_sequencer_on_another_l1_fork_is_named),
        T(a_member_with_a_stale_log_suspects_no_reorg),
        T(a_block_that_only_one_has_derived_is_named),
        T(a_discarded_head_is_named_only_if_no_op_node_is_on_the_chain),
        T(a_head_above_orphaned_blocks_is_named_while_it_lacks_evidence),
        T(the_branch_beside_a_failed_commit_is_named_with_its_cost),
        T(a_wrong_l1_endpoint_does_not_make_that_branch_a_rewind),
        T(with_proof_from_l1_no_operator_is_needed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
