/* The commands that make op-node rewind, and the cancelled replay of discarded blocks. op-node's head is 100,
 * and is also its own origin. */
#include "commands_bench.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"

#include <curl/curl.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static enum node_rc command(struct bench *b, enum node_verb verb, uint64_t number)
{
    const struct block_id block = fake_block(number);
    submit(b, 1, verb, &block, -1, 0, 20000);
    run_until(b, b->count + 1);
    return (enum node_rc)last(b)->rc;
}

static void submit_blocks(struct bench *b, uint64_t id, enum node_verb verb, uint64_t first, uint64_t end)
{
    const struct block_id head = fake_block(end);
    int fd = fake_export(first, end);
    submit(b, id, verb, &head, fd, end - first + 1, 20000);
    fd_close(&fd);
}

static void run_until_called(struct bench *b, enum fake_method method)
{
    while (fake_node_calls(b->node, method) == 0) {
        assert_int_equal(b->count, 0);
        turn(b);
    }
}

static void test_a_reset_is_one_call_and_wakes_nothing(void **state)
{
    struct bench *b = *state;
    assert_int_equal(command(b, NODE_CMD_RESET, 100), NODE_OK);
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET), 1);
    assert_int_equal(fake_node_calls(b->node, FAKE_POST) + fake_node_calls(b->node, FAKE_STOP), 0);
    fake_node_set_mode(b->node, FAKE_RESET, FAKE_UNKNOWN, NULL);
    assert_int_equal(command(b, NODE_CMD_RESET, 100), NODE_REFUSED);
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET), 2);
}

static void test_nothing_is_done_to_an_op_node_that_has_moved(void **state)
{
    struct bench *b = *state;
    assert_int_equal(command(b, NODE_CMD_RESET, 101), NODE_REWOUND);
    assert_int_equal(command(b, NODE_CMD_START_ON_OWN_HEAD, 101), NODE_REWOUND);
    assert_int_equal(last(b)->head.number, 100);
    fake_node_set_blank(b->node, true); /* it resets already */
    assert_int_equal(command(b, NODE_CMD_RESET, 100), NODE_REWOUND);
    assert_int_equal(command(b, NODE_CMD_START_ON_OWN_HEAD, 100), NODE_REWOUND);
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET) + fake_node_calls(b->node, FAKE_START), 0);
}

static void test_a_restart(void **state)
{
    struct bench *b = *state;
    for (unsigned starts = 1; starts <= 3; starts++) {           /* first it is idle, then it runs */
        b->kind = starts == 3 ? CLIENT_UNKNOWN : CLIENT_OP_NODE; /* which must also refuse a second stop */
        assert_int_equal(command(b, NODE_CMD_START_ON_OWN_HEAD, 100), NODE_OK);
        assert_int_equal(last(b)->sequencer_active, NODE_YES);
        assert_true(fake_node_is_active(b->node) && commands_may_be_active(b->commands));
        assert_int_equal(fake_node_calls(b->node, FAKE_START), starts);
    }
    assert_int_equal(fake_node_calls(b->node, FAKE_STOP), 4);
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET) + fake_node_calls(b->node, FAKE_POST), 0);
}

/* Such a client gossips blocks whose commit was refused. */
static void test_no_restart_of_a_client_that_stops_twice(void **state)
{
    struct bench *b = *state;
    b->kind = CLIENT_UNKNOWN;
    fake_node_set_mode(b->node, FAKE_STOP, FAKE_RESULT, "null");
    assert_int_equal(command(b, NODE_CMD_START_ON_OWN_HEAD, 100), NODE_REFUSED);
    assert_int_equal(last(b)->sequencer_active, NODE_NO);
    assert_int_equal(fake_node_calls(b->node, FAKE_STOP), 2);
    fake_node_set_mode(b->node, FAKE_STOP, FAKE_ERROR, "out of order");
    assert_int_equal(command(b, NODE_CMD_START_ON_OWN_HEAD, 100), NODE_REFUSED);
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0);
}

static void test_a_stop_ends_a_restart(void **state)
{
    struct bench *b = *state;
    const struct block_id head = fake_block(100);
    fake_node_set_mode(b->node, FAKE_SYNC, FAKE_HANGS, NULL);
    submit(b, 1, NODE_CMD_START_ON_OWN_HEAD, &head, -1, 0, 20000);
    run_until_called(b, FAKE_SYNC);
    submit(b, 2, NODE_CMD_STOP, NULL, -1, 0, 20000);
    run_until(b, 2);
    assert_int_equal(b->outcomes[0].result.rc, NODE_REFUSED);
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0);
}

static void test_discarding_blocks_cancels_all_posts(void **state)
{
    struct bench *b = *state;
    const struct block_id origin = fake_block(100);
    fake_node_set_mode(b->node, FAKE_POST, FAKE_HANGS, NULL);
    submit_blocks(b, 1, NODE_CMD_TAKEOVER, 101, 110);
    submit_blocks(b, 2, NODE_CMD_FOLLOW, 101, 110);
    submit(b, 3, NODE_CMD_RESET, &origin, -1, 0, 20000);
    run_until_called(b, FAKE_POST);
    commands_cancel_posts(b->commands, clock_mono_ns());
    assert_int_equal(b->count, 2);
    assert_int_equal(b->outcomes[0].result.rc, NODE_REFUSED);
    assert_int_equal(b->outcomes[1].result.rc, NODE_REFUSED);
    run_until(b, 3);
    assert_int_equal(b->outcomes[2].request_id, 3);
    assert_int_equal(last(b)->rc, NODE_OK);
    assert_int_equal(fake_node_calls(b->node, FAKE_POST), 1);
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0);
}

/* Nobody would know whether the sequencer runs. */
static void test_it_does_not_cut_off_a_start(void **state)
{
    struct bench *b = *state;
    fake_node_set_delay(b->node, FAKE_START, 200);
    submit_blocks(b, 1, NODE_CMD_TAKEOVER, 101, 101);
    run_until_called(b, FAKE_START);
    commands_cancel_posts(b->commands, clock_mono_ns());
    run_until(b, 1);
    assert_int_equal(last(b)->sequencer_active, NODE_YES);
}

static void test_blocks_rewound_meanwhile_are_not_posted_again(void **state)
{
    struct bench *b = *state;
    const struct block_id lower = fake_block(95);
    fake_node_set_mode(b->node, FAKE_POST, FAKE_IGNORES, NULL);
    submit_blocks(b, 1, NODE_CMD_TAKEOVER, 90, 101);
    run_until_called(b, FAKE_POST);
    fake_node_set_head(b->node, &lower);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_REWOUND);
    assert_int_equal(last(b)->head.number, 95);
    assert_true(last(b)->posted_count < 6);
    assert_int_equal(last(b)->first_posted.number, 0);
}

static void test_nothing_is_posted_after_a_rewind_since_the_command_was_made(void **state)
{
    struct bench *b = *state;
    commands_note_rewinds(b->commands, 1);
    submit_blocks(b, 1, NODE_CMD_FOLLOW, 101, 103);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_REWOUND);
    assert_int_equal(fake_node_calls(b->node, FAKE_POST), 0);
    b->left_count = 1;
    submit_blocks(b, 2, NODE_CMD_FOLLOW, 101, 103);
    run_until(b, 2);
    assert_int_equal(last(b)->rc, NODE_OK);
    assert_int_equal(fake_node_head(b->node).number, 103);
}

static void test_a_reset_right_after_a_post_names_the_block(void **state)
{
    struct bench *b = *state;
    fake_node_set_mode(b->node, FAKE_POST, FAKE_IGNORES, NULL);
    submit_blocks(b, 1, NODE_CMD_FOLLOW, 101, 103);
    run_until_called(b, FAKE_POST);
    fake_node_set_blank(b->node, true);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_REWOUND);
    assert_int_equal(last(b)->first_posted.number, 101);
}

static void test_no_block_at_or_below_its_head_is_posted(void **state)
{
    struct bench *b = *state;
    submit_blocks(b, 1, NODE_CMD_FOLLOW, 90, 100);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_OK);
    assert_int_equal(fake_node_calls(b->node, FAKE_POST), 0);
}

static void test_follow_starts_nothing(void **state)
{
    struct bench *b = *state;
    submit_blocks(b, 1, NODE_CMD_FOLLOW, 90, 103);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_OK);
    assert_int_equal(fake_node_head(b->node).number, 103);
    assert_false(fake_node_is_active(b->node) || commands_may_be_active(b->commands));
}

static void test_a_takeover_does_not_wait_for_a_follow(void **state)
{
    struct bench *b = *state;
    const struct block_id head = fake_block(100);
    fake_node_set_mode(b->node, FAKE_POST, FAKE_IGNORES, NULL);
    submit_blocks(b, 1, NODE_CMD_FOLLOW, 101, 103);
    run_until_called(b, FAKE_POST);
    submit(b, 2, NODE_CMD_TAKEOVER, &head, -1, 0, 20000);
    assert_int_equal(b->count, 1);
    run_until(b, 2);
    assert_int_equal(last(b)->rc, NODE_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(test_a_reset_is_one_call_and_wakes_nothing),
        COMMANDS_TEST(test_nothing_is_done_to_an_op_node_that_has_moved),
        COMMANDS_TEST(test_a_restart),
        COMMANDS_TEST(test_no_restart_of_a_client_that_stops_twice),
        COMMANDS_TEST(test_a_stop_ends_a_restart),
        COMMANDS_TEST(test_discarding_blocks_cancels_all_posts),
        COMMANDS_TEST(test_it_does_not_cut_off_a_start),
        COMMANDS_TEST(test_blocks_rewound_meanwhile_are_not_posted_again),
        COMMANDS_TEST(test_no_block_at_or_below_its_head_is_posted),
        COMMANDS_TEST(test_follow_starts_nothing),
        COMMANDS_TEST(test_a_takeover_does_not_wait_for_a_follow),
        COMMANDS_TEST(test_nothing_is_posted_after_a_rewind_since_the_command_was_made),
        COMMANDS_TEST(test_a_reset_right_after_a_post_names_the_block),
    };
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int failed = cmocka_run_group_tests_name("rewind commands", tests, NULL, NULL);
    curl_global_cleanup();
    return failed;
}
