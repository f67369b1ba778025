/* Which heads above the consensus head keep the cluster from starting a sequencer. */
#include "consensus/rules/outside_head.h"
#include "tests/unit/consensus/rules/make_members.h"

#define OTHER (&members.of[1])

static struct outside_history history;
static struct outside_input in;

static int set_up(void **state)
{
    history = (struct outside_history){0};
    in = (struct outside_input){.consensus_number = HEAD_BLOCK, .commits_first = true};
    return members_setup(state);
}

static struct outside_head review(void)
{
    const struct head_input heads = {.block_index = block_index, .members = &members};
    struct outside_input input = in;
    unsigned member = 0;
    member_reports_evaluate(&members, block_index);
    input.heads = &heads;
    return outside_head_find(&input, &history, &member);
}

static uint64_t number_with(uint64_t head)
{
    OTHER->head = make_block(head, 1);
    return review().block.number;
}

static void see_commits(unsigned count)
{
    for (unsigned i = 0; i <= count; i++) {
        in.acknowledged_number = HEAD_BLOCK - count + i;
        (void)review();
    }
    in.acknowledged_number = 0;
}

static void halt_and_resume(void)
{
    in.is_interrupted = true;
    (void)review();
    in.is_interrupted = false;
}

static void an_ordinary_failover_does_not_wait(void **state)
{
    (void)state;
    see_commits(1);
    assert_int_equal(number_with(HEAD_BLOCK + 10), 0);
}

static void a_halt_counts_until_the_next_commit(void **state)
{
    (void)state;
    see_commits(1);
    halt_and_resume();
    assert_int_equal(number_with(HEAD_BLOCK), 0);
    assert_int_equal(number_with(HEAD_BLOCK + 1), HEAD_BLOCK + 1);
    in.commits_first = false;
    assert_int_equal(number_with(HEAD_BLOCK + 2), 0);
    assert_int_equal(number_with(HEAD_BLOCK + 3), HEAD_BLOCK + 3);
    see_commits(1);
    assert_int_equal(number_with(HEAD_BLOCK + 3), 0);
}

static void a_pause_counts_for_that_member_alone(void **state)
{
    (void)state;
    see_commits(1);
    member_set_add(&in.paused, 2);
    assert_int_equal(number_with(HEAD_BLOCK + 5), 0);
    member_set_add(&in.paused, 1);
    (void)review();
    in.paused = 0;
    assert_int_equal(number_with(HEAD_BLOCK + 5), HEAD_BLOCK + 5);
}

static void a_new_process_waits_unless_the_chain_has_forked(void **state)
{
    (void)state;
    assert_int_equal(number_with(HEAD_BLOCK + 2), 0);
    assert_int_equal(number_with(HEAD_BLOCK + 3), HEAD_BLOCK + 3);
    OTHER->facts.ancestor = make_block(HEAD_BLOCK, 2);
    assert_int_equal(number_with(HEAD_BLOCK + 3), 0);
}

static void a_head_outlasts_its_op_node(void **state)
{
    (void)state;
    halt_and_resume();
    (void)number_with(HEAD_BLOCK + 5);
    OTHER->head = (struct block_id){0};
    OTHER->is_recent = false;
    assert_int_equal(review().block.number, HEAD_BLOCK + 5);
    OTHER->safe_head = make_block(HEAD_BLOCK + 5, 1);
    assert_int_equal(number_with(HEAD_BLOCK + 5), HEAD_BLOCK + 5);
    OTHER->safe_head = (struct block_id){0};
    assert_int_equal(number_with(HEAD_BLOCK), 0);
}

static void a_derived_head_counts_once(void **state)
{
    (void)state;
    halt_and_resume();
    OTHER->safe_head = make_block(HEAD_BLOCK + 5, 1);
    assert_int_equal(number_with(HEAD_BLOCK + 5), HEAD_BLOCK + 5);
    assert_true(review().is_safe);
    OTHER->safe_head = make_block(HEAD_BLOCK + 11, 1);
    assert_int_equal(number_with(HEAD_BLOCK + 11), HEAD_BLOCK + 5);
    in.consensus_number = HEAD_BLOCK + 5;
    assert_int_equal(review().block.number, 0);
}

static void a_block_that_is_being_derived_shows_no_sequencer(void **state)
{
    (void)state;
    halt_and_resume();
    OTHER->safe_head = make_block(HEAD_BLOCK + 5, 1);
    (void)number_with(HEAD_BLOCK + 6);
    OTHER->safe_head = make_block(HEAD_BLOCK + 6, 1);
    assert_true(review().is_safe);
    (void)number_with(HEAD_BLOCK + 9);
    OTHER->safe_head = make_block(HEAD_BLOCK + 9, 1);
    assert_false(review().is_safe);
}

static void discarded_blocks_and_other_chains_do_not_count(void **state)
{
    (void)state;
    halt_and_resume();
    history_move(block_index, make_block(111, 1), REWIND_OPERATOR);
    in.consensus_number = 111;
    assert_int_equal(review().block.number, 0);
    OTHER->facts.chain = OTHER_CHAIN;
    assert_int_equal(number_with(HEAD_BLOCK + 50), 0);
}

static void a_member_that_stayed_ahead_does_not_count(void **state)
{
    (void)state;
    OTHER->head = make_block(HEAD_BLOCK + 50, 2);
    see_commits(2);
    halt_and_resume();
    assert_int_equal(review().block.number, 0);
}

static void an_accepted_loss_covers_only_the_named_blocks(void **state)
{
    (void)state;
    halt_and_resume();
    in.accepted[2] = (struct accepted_loss){HEAD_BLOCK + 5, HEAD_BLOCK};
    assert_int_equal(number_with(HEAD_BLOCK + 5), 0);
    assert_int_equal(number_with(HEAD_BLOCK + 6), HEAD_BLOCK + 6);
    in.accepted[2].consensus_number = HEAD_BLOCK - 10;
    assert_int_equal(number_with(HEAD_BLOCK + 5), HEAD_BLOCK + 5);
}

static void a_quorum_must_be_close_to_the_head(void **state)
{
    (void)state;
    halt_and_resume();
    OTHER->head = make_block(HEAD_BLOCK + 9, 1);
    members.of[2].head = make_block(HEAD_BLOCK + 6, 1);
    assert_false(review().has_quorum);
    members.of[2].head = make_block(HEAD_BLOCK + 7, 1);
    assert_true(review().has_quorum);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, members_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_ordinary_failover_does_not_wait),
        TEST(a_halt_counts_until_the_next_commit),
        TEST(a_pause_counts_for_that_member_alone),
        TEST(a_new_process_waits_unless_the_chain_has_forked),
        TEST(a_head_outlasts_its_op_node),
        TEST(a_derived_head_counts_once),
        TEST(a_block_that_is_being_derived_shows_no_sequencer),
        TEST(discarded_blocks_and_other_chains_do_not_count),
        TEST(a_member_that_stayed_ahead_does_not_count),
        TEST(an_accepted_loss_covers_only_the_named_blocks),
        TEST(a_quorum_must_be_close_to_the_head),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
