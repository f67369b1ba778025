/* op-node compares its blocks with L1 when it is told to: it keeps them, goes back, or does neither. */
#include "commands_bench.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"

#include <curl/curl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

/* Gives op-node the blocks 101 to 103, and makes it compare them. */
static enum node_rc compare(struct bench *b, enum node_verb verb, uint64_t timeout_ms)
{
    uint64_t now_ns = clock_mono_ns();
    const struct msg_node_cmd cmd = {.verb = verb,
                                     .head_valid = 1,
                                     .head = fake_block(103),
                                     .deadline_mono_ns = now_ns + timeout_ms * MS_NS,
                                     .record_count = 3,
                                     .must_compare = 1};
    int fd = fake_export(101, 103);
    commands_submit(b->commands, 7, &cmd, fd, now_ns);
    fd_close(&fd);
    run_until(b, b->count + 1);
    return (enum node_rc)last(b)->rc;
}

static void test_compared_blocks_are_kept(void **state)
{
    struct bench *b = *state;
    assert_int_equal(compare(b, NODE_CMD_ADOPT, 20000), NODE_OK);
    assert_int_equal(last(b)->head.number, 103);
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET), 1);
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0);
    assert_int_equal(compare(b, NODE_CMD_TAKEOVER, 20000), NODE_OK);
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET), 2);
    assert_true(fake_node_is_active(b->node));
}

static void test_compared_blocks_are_left(void **state)
{
    struct bench *b = *state;
    const struct block_id stands = fake_block(101);
    fake_node_set_reorg(b->node, &stands);
    for (enum node_verb verb = NODE_CMD_TAKEOVER; verb <= NODE_CMD_ADOPT; verb++) {
        assert_int_equal(compare(b, verb, 20000), NODE_LEFT_BLOCKS);
        assert_memory_equal(&last(b)->head, &stands, sizeof stands);
        assert_non_null(strstr(last(b)->text, "went back to 101"));
    }
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0); /* consensus decides first */
}

static void test_an_op_node_that_cannot_compare(void **state)
{
    struct bench *b = *state;
    fake_node_set_mood(b->node, FAKE_RESET, FAKE_UNKNOWN, NULL);
    assert_int_equal(compare(b, NODE_CMD_ADOPT, 20000), NODE_REFUSED);
    assert_non_null(strstr(last(b)->text, "does not exist"));
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET), 1);
}

/* It does not hear of a new L1 block. */
static void test_a_comparison_that_never_begins(void **state)
{
    struct bench *b = *state;
    fake_node_set_mood(b->node, FAKE_RESET, FAKE_IGNORES, NULL);
    assert_int_equal(compare(b, NODE_CMD_ADOPT, 2000), NODE_TIMEOUT);
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET), 1);
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0);
}

/* A node that does not lead only begins a comparison. */
static void test_a_comparison_alone(void **state)
{
    struct bench *b = *state;
    submit(b, 1, NODE_CMD_COMPARE, NULL, -1, 0, 5000);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_OK);
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET), 1);
    assert_int_equal(fake_node_calls(b->node, FAKE_SYNC), 0);
}

/* It gets the blocks that it lacks, and stays without a sequencer. */
static void test_an_op_node_that_follows(void **state)
{
    struct bench *b = *state;
    const struct block_id head = fake_block(102);
    int fd = fake_export(101, 102);
    submit(b, 1, NODE_CMD_FOLLOW, &head, fd, 2, 20000);
    fd_close(&fd);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_OK);
    assert_int_equal(fake_node_head(b->node).number, 102);
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0);
    assert_false(commands_may_be_active(b->commands));
}

static void test_a_take_over_does_not_wait_for_that(void **state)
{
    struct bench *b = *state;
    const struct block_id head = fake_block(102);
    int fd = fake_export(101, 102);
    submit(b, 1, NODE_CMD_FOLLOW, &head, fd, 2, 20000);
    (void)commands_tick(b->commands, clock_mono_ns());
    submit(b, 2, NODE_CMD_TAKEOVER, &head, fd, 2, 20000);
    fd_close(&fd);
    run_until(b, 2);
    assert_int_equal(last(b)->rc, NODE_OK);
    assert_int_equal(last(b)->posted_count, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(test_compared_blocks_are_kept),
        COMMANDS_TEST(test_compared_blocks_are_left),
        COMMANDS_TEST(test_an_op_node_that_cannot_compare),
        COMMANDS_TEST(test_a_comparison_that_never_begins),
        COMMANDS_TEST(test_an_op_node_that_follows),
        COMMANDS_TEST(test_a_comparison_alone),
        COMMANDS_TEST(test_a_take_over_does_not_wait_for_that),
    };
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int failed = cmocka_run_group_tests_name("compare with L1", tests, NULL, NULL);
    curl_global_cleanup();
    return failed;
}
