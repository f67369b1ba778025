/* The search for the fork point after a move to another branch. The old branch is fork 1, and the new one fork 2. */
#include "consensus/rewind/fork_search.h"
#include "tests/unit/consensus/rewind/rewind_rig.h"

#define NEW_HEAD (HEAD_BLOCK - 2)

static struct fork_search search;

static void move_to_other_branch(void)
{
    const struct proposal p = {.kind = PROPOSAL_MOVE, .block = make_block(NEW_HEAD, 2)};
    const struct msg_head_event move = {.kind = HEAD_REWOUND,
                                        .from_number = NEW_HEAD,
                                        .uncertain_count = NEW_HEAD - FIRST_BLOCK,
                                        .head = make_block(HEAD_BLOCK, 1),
                                        .block = p.block};
    fork_search_begin(&search, block_index, &move, HEAD_BLOCK - 1, 0);
    block_index_apply(block_index, 1, &p);
}

static void every_fork_point_is_found(void **state)
{
    for (uint64_t first_lost = FIRST_BLOCK; first_lost <= NEW_HEAD; first_lost++) {
        struct member_report self = {.head = make_block(NEW_HEAD, 2)};
        (void)setup(state);
        move_to_other_branch();
        for (unsigned answers = 0; !fork_search_update(&search, block_index, &self, 0); answers++) {
            const uint64_t number = fork_search_next(&search);
            self.facts.ancestor = make_block(number, number < first_lost ? 1 : 2);
            assert_true(answers < 8);
        }
        assert_int_equal(search.move.from_number, first_lost);
        assert_int_equal(search.move.uncertain_count, 0);
        assert_int_equal(search.move.acknowledged_count, HEAD_BLOCK - first_lost);
        (void)teardown(state);
    }
}

/* Its answers would show every block as shared. */
static void an_op_node_on_the_old_branch_is_not_asked(void **state)
{
    const struct member_report self = {.head = make_block(HEAD_BLOCK, 1)};
    (void)state;
    move_to_other_branch();
    assert_false(fork_search_update(&search, block_index, &self, 0));
    assert_int_equal(fork_search_next(&search), 0);
    fork_search_end(&search);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_fork_point_is_found),
        cmocka_unit_test_setup_teardown(an_op_node_on_the_old_branch_is_not_asked, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
