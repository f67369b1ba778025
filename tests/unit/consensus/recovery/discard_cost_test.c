/* The cost of each destructive operation. Block 110 is safe, block 105 finalized, and payloads are retained from 108.
 */
#include "consensus/recovery/discard_cost.h"
#include "tests/unit/consensus/rules/make_members.h"

static struct discard_cost cost;

static int setup(void **state)
{
    (void)members_setup(state);
    block_index_raise_marks(block_index, (struct safe_marks){.safe = 110, .finalized = 105});
    for (unsigned i = 0; i < 3; i++) {
        members.of[i].head = make_block(102, 1);
        members.of[i].retained_from = 108;
        members.of[i].derivation.current_l1 = 1;
    }
    return 0;
}

static void expect(struct discard_input c, enum cost_bound bound, uint64_t count, const char *text)
{
    c.block_index = block_index;
    c.members = &members;
    member_reports_evaluate(&members, block_index);
    discard_cost_find(&c, &cost);
    if (cost.bound != bound || cost.count != count || strstr(cost.text, text) == NULL)
        fail_msg("bound %u, %u blocks: %s", (unsigned)cost.bound, (unsigned)cost.count, cost.text);
}

static void l1_and_retention_together_have_every_block(void **state)
{
    (void)state;
    expect((struct discard_input){.head = make_block(102, 1)}, COST_EXACT, 17, "(103 to 119)");
    assert_true(cost.safe_count == 8 && cost.finalized_count == 3 && cost.recoverable_count == 17);
    assert_true(cost.from_l1 == NODE_YES && cost.from_member == NODE_NO && cost.from_retention == NODE_YES);
}

static void a_shared_op_node_hides_another(void **state)
{
    (void)state;
    members.of[0].facts.node_id = members.of[1].facts.node_id = 7;
    expect((struct discard_input){.head = make_block(102, 1)}, COST_EXACT, 17, "shares its op-node");
    assert_int_equal(cost.from_member, NODE_DONT_KNOW);
}

static void a_replay_ends_at_an_adopted_range(void **state)
{
    (void)state;
    history_enter_level_5(block_index);
    history_adopt(block_index, 130);
    history_extend(block_index, 131, 140, 1);
    expect((struct discard_input){.head = make_block(102, 1)}, COST_EXACT, 38, "recoverable: 17");
    expect((struct discard_input){.head = make_block(119, 1)}, COST_EXACT, 21, "No conductor retains block 120");
    members.of[1].head = make_block(130, 1);
    expect((struct discard_input){.head = make_block(119, 1)}, COST_EXACT, 21, "recoverable: 21");
}

static void ancestry_decides_the_cost_of_another_head(void **state)
{
    const struct discard_input c = {.head = make_block(125, 2)};
    (void)state;
    members.of[1].head = c.head;
    expect(c, COST_UNKNOWN, 0, "unknown");
    members.of[1].facts.ancestor = make_block(HEAD_BLOCK, 1);
    expect(c, COST_EXACT, 0, "No block");
    members.of[1].facts.ancestor = make_block(HEAD_BLOCK, 2);
    expect(c, COST_AT_LEAST, 1, "another branch");
    expect((struct discard_input){.head = make_block(110, 2)}, COST_AT_LEAST, 10, "safe: 1,");
}

static void a_lost_log_tail_has_an_upper_bound_or_none(void **state)
{
    struct discard_input c = {.operation = DISCARD_LOG_TAIL,
                              .block_index = block_index,
                              .head = make_block(HEAD_BLOCK, 1),
                              .lost_entries = 3};
    (void)state;
    members.of[0].head = make_block(121, 1);
    members.of[1].is_recent = false;
    expect(c, COST_AT_MOST, 3, "self is at block 121. other is down");
    assert_int_equal(cost.recoverable_count, 2);
    c.lost_entries = UINT64_MAX;
    discard_cost_find(&c, &cost); /* offline */
    assert_true(cost.bound == COST_UNKNOWN && cost.from_member == NODE_DONT_KNOW && cost.first == 120);
}

static void removing_the_last_sequencer_loses_what_only_it_has(void **state)
{
    const struct discard_input c = {.operation = DISCARD_MEMBER, .member_id = 1};
    (void)state;
    members.of[0].head = make_block(HEAD_BLOCK, 1);
    expect(c, COST_EXACT, 0, "No block");
    assert_null(strstr(cost.text, "last sequencer"));
    for (unsigned i = 1; i < 3; i++)
        members.of[i] = (struct member_report){
            .id = 1 + i, .is_voter = true, .is_recent = true, .is_witness = true, .retained_from = 115};
    expect(c, COST_EXACT, 9, "last sequencer");
    members.of[0].is_recent = false;
    expect(c, COST_AT_MOST, 9, "At most");
    expect((struct discard_input){.operation = DISCARD_MEMBER, .member_id = 2}, COST_EXACT, 0, "No block");
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, members_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(l1_and_retention_together_have_every_block), T(a_shared_op_node_hides_another),
        T(a_replay_ends_at_an_adopted_range),          T(ancestry_decides_the_cost_of_another_head),
        T(a_lost_log_tail_has_an_upper_bound_or_none), T(removing_the_last_sequencer_loses_what_only_it_has),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
