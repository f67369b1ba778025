/* The supervisor's commands on a fake op-node that works, refuses, ignores, hangs or has another head. */
#include "commands_bench.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/time_limits.h"

#include <curl/curl.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

/* One TAKEOVER or ADOPT with the records from..to (none if from is 0); returns the code. */
static enum node_rc adopt(struct bench *b, enum node_verb verb, uint64_t head, uint64_t from, uint64_t to,
                          uint64_t timeout_ms)
{
    struct block_id block = fake_block(head);
    int fd = from > 0 ? fake_export(from, to) : -1;
    submit(b, 7, verb, &block, fd, from > 0 ? to - from + 1 : 0, timeout_ms);
    fd_close(&fd);
    run_until(b, b->count + 1);
    assert_int_equal(last(b)->verb, verb);
    return (enum node_rc)last(b)->rc;
}

/* A TAKEOVER that ends at its deadline and says why. On a busy machine the deadline may cut off a call to op-node,
 * and that is what it says: then once more. */
static void expect_timeout(struct bench *b, uint64_t head, uint64_t from, uint64_t to, uint64_t timeout_ms,
                           const char *why)
{
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, head, from, to, timeout_ms), NODE_TIMEOUT);
        if (strstr(last(b)->text, why) != NULL)
            return;
    }
    fail_msg("it says: %s", last(b)->text);
}

static void test_start_and_stop(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(100);
    submit(b, 1, NODE_CMD_START, &head, -1, 0, 5000);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_OK);
    assert_int_equal(last(b)->sequencer_active, NODE_YES);
    assert_memory_equal(&last(b)->head, &head, sizeof head);
    assert_true(last(b)->duration_us > 0);
    assert_int_equal(b->outcomes[0].request_id, 1);
    assert_true(fake_node_is_active(b->node));
    assert_true(commands_may_be_active(b->commands));

    submit(b, 2, NODE_CMD_START, &head, -1, 0, 5000);
    run_until(b, 2);
    assert_int_equal(last(b)->rc, NODE_ALREADY);
    assert_int_equal(last(b)->sequencer_active, NODE_YES);

    submit(b, 3, NODE_CMD_STOP, NULL, -1, 0, 5000);
    run_until(b, 3);
    assert_int_equal(last(b)->rc, NODE_OK);
    assert_int_equal(last(b)->sequencer_active, NODE_NO);
    assert_memory_equal(&last(b)->head, &head, sizeof head);
    assert_false(fake_node_is_active(b->node));
    assert_false(commands_may_be_active(b->commands));

    submit(b, 4, NODE_CMD_STOP, NULL, -1, 0, 5000);
    run_until(b, 4);
    assert_int_equal(last(b)->rc, NODE_ALREADY);
    assert_int_equal(last(b)->sequencer_active, NODE_NO);
}

/* Each start is followed by one call that wakes op-node's event loop. Its answer does not matter. */
static void test_a_started_sequencer_is_woken(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(100);
    uint64_t limit_ns = clock_mono_ns() + 10000 * MS_NS;
    fake_node_set_mode(b->node, FAKE_OUTPUT, FAKE_HANGS, "");
    submit(b, 1, NODE_CMD_START, &head, -1, 0, 5000);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_OK);
    while (fake_node_calls(b->node, FAKE_OUTPUT) == 0 && clock_mono_ns() < limit_ns)
        turn(b);
    assert_int_equal(fake_node_calls(b->node, FAKE_OUTPUT), 1);

    submit(b, 2, NODE_CMD_START, &head, -1, 0, 5000);
    submit(b, 3, NODE_CMD_STOP, NULL, -1, 0, 5000);
    run_until(b, 3);
    assert_int_equal(fake_node_calls(b->node, FAKE_OUTPUT), 1);
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 100, 0, 0, 5000), NODE_OK);
    while (fake_node_calls(b->node, FAKE_OUTPUT) < 2 && clock_mono_ns() < limit_ns)
        turn(b);
    assert_int_equal(fake_node_calls(b->node, FAKE_OUTPUT), 2);
}

static void test_takeover_at_the_same_head(void **state)
{
    struct bench *b = *state;
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 100, 0, 0, 5000), NODE_OK);
    assert_int_equal(last(b)->posted_count, 0);
    assert_true(fake_node_is_active(b->node));
    assert_true(b->statuses > 0);
}

static void test_takeover_posts_what_is_missing(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(140);
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 140, 90, 140, 20000), NODE_OK);
    assert_int_equal(last(b)->posted_count, 40);
    assert_memory_equal(&last(b)->head, &head, sizeof head);
    head = fake_node_head(b->node);
    assert_int_equal(head.number, 140);
    assert_true(fake_node_is_active(b->node));
}

static void test_takeover_stops_at_the_head_though_more_is_exported(void **state)
{
    struct bench *b = *state;
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 103, 101, 110, 5000), NODE_OK);
    assert_int_equal(last(b)->posted_count, 3);
    assert_int_equal(fake_node_head(b->node).number, 103);
}

static void test_adopt_does_not_start(void **state)
{
    struct bench *b = *state;
    assert_int_equal(adopt(b, NODE_CMD_ACCEPT_RUNNING, 102, 101, 102, 5000), NODE_OK);
    assert_int_equal(last(b)->sequencer_active, NODE_DONT_KNOW);
    assert_int_equal(fake_node_head(b->node).number, 102);
    assert_false(fake_node_is_active(b->node));
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0);
}

static void test_takeover_without_a_consensus_head(void **state)
{
    struct bench *b = *state;
    submit(b, 1, NODE_CMD_TAKEOVER, NULL, -1, 0, 5000);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_OK);
    assert_int_equal(last(b)->head.number, 100);
    assert_true(fake_node_is_active(b->node));
}

static void test_takeover_refuses_other_heads(void **state)
{
    struct bench *b = *state;
    struct block_id other = {.number = 100, .hash = {1, 2, 3}};
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 99, 98, 99, 5000), NODE_AHEAD);
    assert_int_equal(last(b)->head.number, 100);
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 105, 102, 105, 5000), NODE_GAP);
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 105, 0, 0, 5000), NODE_GAP);
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 105, 101, 104, 5000), NODE_GAP);
    fake_node_set_head(b->node, &other);
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 100, 0, 0, 5000), NODE_MISMATCH);
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 103, 101, 103, 5000), NODE_MISMATCH);
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0);
    assert_int_equal(fake_node_calls(b->node, FAKE_POST), 0);
    assert_true(last(b)->text[0] != '\0');
}

static void test_lost_posts_are_repeated(void **state)
{
    struct bench *b = *state;
    fake_node_set_mode(b->node, FAKE_POST, FAKE_DROPS_FIRST, NULL);
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 102, 101, 102, 20000), NODE_OK);
    assert_true(last(b)->posted_count >= 4);
    assert_true(fake_node_is_active(b->node));
}

static void test_ignored_posts_end_at_the_deadline(void **state)
{
    struct bench *b = *state;
    fake_node_set_mode(b->node, FAKE_POST, FAKE_IGNORES, NULL);
    expect_timeout(b, 101, 101, 101, 2500, "its unsafe head is 100, not 101");
    assert_true(last(b)->posted_count >= 2);
    assert_true(last(b)->duration_us >= 2500000);
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0);
}

static void test_refused_posts(void **state)
{
    struct bench *b = *state;
    fake_node_set_mode(b->node, FAKE_POST, FAKE_ERROR, "payload has bad block hash: X, actual block hash is: Y");
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 101, 101, 101, 5000), NODE_BAD_HASH);
    assert_int_equal(last(b)->head.number, 101);
    assert_int_equal(fake_node_calls(b->node, FAKE_POST), 1);
    assert_non_null(strstr(last(b)->text, "bad block hash"));
    /* An error that may pass is tried a few times. */
    fake_node_set_mode(b->node, FAKE_POST, FAKE_ERROR, "engine is busy");
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 101, 101, 101, 5000), NODE_REFUSED);
    assert_true(fake_node_calls(b->node, FAKE_POST) > 2);
    assert_string_equal(last(b)->text, "engine is busy");
}

static void test_refused_starts(void **state)
{
    struct bench *b = *state;
    fake_node_set_mode(b->node, FAKE_START, FAKE_ERROR, "sequencer is not the leader, aborting");
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 100, 0, 0, 5000), NODE_REFUSED);
    assert_true(fake_node_calls(b->node, FAKE_START) > 1);
    fake_node_set_mode(b->node, FAKE_START, FAKE_ERROR, "out of order");
    unsigned before = fake_node_calls(b->node, FAKE_START);
    assert_int_equal(adopt(b, NODE_CMD_TAKEOVER, 100, 0, 0, 5000), NODE_REFUSED);
    assert_int_equal(fake_node_calls(b->node, FAKE_START), before + 1);
    /* The sequencer's head may be behind the status for a moment, but not for ever. */
    fake_node_set_mode(b->node, FAKE_START, FAKE_ERROR, "block hash does not match: head X, received Y");
    expect_timeout(b, 100, 0, 0, 600, "block hash does not match");
    assert_true(fake_node_calls(b->node, FAKE_START) > before + 3);
}

static void test_a_start_that_is_refused_for_a_moment(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(100);
    fake_node_set_mode(b->node, FAKE_START, FAKE_ERROR, "no prestate, cannot determine if sequencer start is safe");
    submit(b, 1, NODE_CMD_TAKEOVER, &head, -1, 0, 20000);
    while (fake_node_calls(b->node, FAKE_START) < 2)
        turn(b);
    fake_node_set_mode(b->node, FAKE_START, FAKE_NORMAL, NULL);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_OK);
}

static void test_a_node_without_head_is_waited_for(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(100);
    fake_node_set_blank(b->node, true);
    expect_timeout(b, 100, 0, 0, 400, "no unsafe head yet");
    size_t before = b->count;
    submit(b, 1, NODE_CMD_TAKEOVER, &head, -1, 0, 20000);
    turn(b);
    fake_node_set_blank(b->node, false);
    run_until(b, before + 1);
    assert_int_equal(last(b)->rc, NODE_OK);
}

struct broken_case {
    enum fake_method method;
    enum fake_mode mode;
    enum node_rc want;
};

static void test_hanging_and_broken_answers(void **state)
{
    static const struct broken_case cases[] = {
        {FAKE_SYNC, FAKE_HANGS, NODE_TIMEOUT},        {FAKE_SYNC, FAKE_HTTP_500, NODE_UNREACHABLE},
        {FAKE_SYNC, FAKE_GARBAGE, NODE_UNREACHABLE},  {FAKE_POST, FAKE_HANGS, NODE_TIMEOUT},
        {FAKE_POST, FAKE_HTTP_500, NODE_UNREACHABLE}, {FAKE_START, FAKE_HTTP_500, NODE_UNREACHABLE},
    };
    struct bench *b = *state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const uint64_t next = 101 + 10 * i; /* op-node may still import a block of the previous case. */
        struct block_id head = fake_block(next - 1);
        fake_node_set_head(b->node, &head);
        fake_node_set_active(b->node, false);
        fake_node_set_mode(b->node, cases[i].method, cases[i].mode, NULL);
        uint64_t timeout_ms = cases[i].want == NODE_TIMEOUT ? 700 : 20000;
        enum node_rc rc = adopt(b, NODE_CMD_TAKEOVER, next, next, next, timeout_ms);
        if (rc != cases[i].want)
            fail_msg("case %zu: got %d, want %d (%s)", i, rc, cases[i].want, last(b)->text);
        fake_node_set_mode(b->node, cases[i].method, FAKE_NORMAL, NULL);
    }
}

static void test_hanging_stop_ends_at_its_deadline(void **state)
{
    struct bench *b = *state;
    fake_node_set_active(b->node, true);
    fake_node_set_mode(b->node, FAKE_STOP, FAKE_HANGS, NULL);
    submit(b, 1, NODE_CMD_STOP, NULL, -1, 0, 300);
    run_until(b, 1);
    assert_int_equal(last(b)->rc, NODE_TIMEOUT);
    assert_int_equal(last(b)->sequencer_active, NODE_DONT_KNOW);
}

static void test_nobody_listens(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(100);
    snprintf(b->config.node_rpc, sizeof b->config.node_rpc, "http://127.0.0.1:1");
    submit(b, 1, NODE_CMD_TAKEOVER, &head, -1, 0, 20000);
    submit(b, 2, NODE_CMD_START, &head, -1, 0, 20000);
    run_until(b, 2);
    assert_int_equal(b->outcomes[0].result.rc, NODE_UNREACHABLE);
    assert_int_equal(b->outcomes[1].result.rc, NODE_UNREACHABLE);
    assert_true(last(b)->text[0] != '\0');
}

static void test_a_stop_ends_a_takeover(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(101);
    int fd = fake_export(101, 101);
    fake_node_set_mode(b->node, FAKE_POST, FAKE_IGNORES, NULL);
    submit(b, 1, NODE_CMD_TAKEOVER, &head, fd, 1, 30000);
    submit(b, 2, NODE_CMD_ACCEPT_RUNNING, &head, fd, 1, 30000);
    fd_close(&fd);
    while (fake_node_calls(b->node, FAKE_POST) == 0)
        turn(b);
    submit(b, 3, NODE_CMD_STOP, NULL, -1, 0, 5000);
    run_until(b, 3);
    assert_int_equal(b->outcomes[0].request_id, 2);
    assert_int_equal(b->outcomes[0].result.rc, NODE_REFUSED);
    assert_non_null(strstr(b->outcomes[0].result.text, "superseded"));
    assert_int_equal(b->outcomes[1].request_id, 1);
    assert_int_equal(b->outcomes[1].result.rc, NODE_REFUSED);
    assert_int_equal(b->outcomes[2].request_id, 3);
    assert_int_equal(b->outcomes[2].result.rc, NODE_ALREADY);
    assert_true(commands_is_idle(b->commands));
}

/* A stop waits until op-node has answered a start that it is working on. */
static void test_a_stop_waits_for_a_start_under_way(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(100);
    fake_node_set_delay(b->node, FAKE_START, 50);
    submit(b, 1, NODE_CMD_START, &head, -1, 0, 5000);
    while (fake_node_calls(b->node, FAKE_START) == 0)
        turn(b);
    submit(b, 2, NODE_CMD_STOP, NULL, -1, 0, 5000);
    run_until(b, 2);
    assert_int_equal(b->outcomes[0].request_id, 1);
    assert_int_equal(b->outcomes[1].result.rc, NODE_OK);
    assert_false(fake_node_is_active(b->node));
}

static void test_a_stop_does_not_wait_for_ever_for_a_start(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(100);
    fake_node_set_mode(b->node, FAKE_START, FAKE_HANGS, NULL);
    submit(b, 1, NODE_CMD_START, &head, -1, 0, 30000);
    while (fake_node_calls(b->node, FAKE_START) == 0)
        turn(b);
    submit(b, 2, NODE_CMD_STOP, NULL, -1, 0, 5000);
    run_until(b, 2);
    assert_int_equal(b->outcomes[0].result.rc, NODE_REFUSED);
    assert_int_equal(b->outcomes[1].request_id, 2);
    assert_int_equal(b->outcomes[1].result.sequencer_active, NODE_NO);
}

static void test_node_down_ends_everything(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(100);
    fake_node_set_mode(b->node, FAKE_START, FAKE_HANGS, NULL);
    submit(b, 1, NODE_CMD_START, &head, -1, 0, 30000);
    submit(b, 2, NODE_CMD_ACCEPT_RUNNING, &head, -1, 0, 30000);
    while (fake_node_calls(b->node, FAKE_START) == 0)
        turn(b);
    assert_true(commands_may_be_active(b->commands));
    commands_node_down(b->commands, clock_mono_ns());
    assert_int_equal(b->count, 2);
    assert_int_equal(b->outcomes[0].result.rc, NODE_UNREACHABLE);
    assert_int_equal(b->outcomes[0].result.sequencer_active, NODE_NO);
    assert_int_equal(b->outcomes[1].result.rc, NODE_UNREACHABLE);
    assert_false(commands_may_be_active(b->commands));
    assert_true(commands_is_idle(b->commands));
}

static void test_the_queue_is_bounded_but_not_for_stops(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(100);
    for (uint64_t i = 0; i < COMMANDS_QUEUE_MAX; i++)
        submit(b, i, NODE_CMD_START, &head, -1, 0, 5000);
    assert_int_equal(b->count, 0);
    submit(b, 50, NODE_CMD_START, &head, -1, 0, 5000);
    assert_int_equal(b->count, 1);
    assert_int_equal(last(b)->rc, NODE_REFUSED);
    submit(b, 51, NODE_CMD_STOP, NULL, -1, 0, 5000);
    run_until(b, COMMANDS_QUEUE_MAX + 2);
    assert_int_equal(b->outcomes[b->count - 1].request_id, 51);
    assert_int_equal(last(b)->rc, NODE_ALREADY);
}

/* The payloads of a command are checked before any of them is posted. */
static void test_bad_records_are_refused(void **state)
{
    struct bench *b = *state;
    struct block_id head = fake_block(102);
    int fd = fake_export(101, 102);
    submit(b, 1, NODE_CMD_TAKEOVER, &head, fd, 3, 5000); /* one more than there are */
    assert_int_equal(last(b)->rc, NODE_REFUSED);
    submit(b, 2, NODE_CMD_TAKEOVER, &head, fd, 1, 5000); /* one less */
    assert_int_equal(last(b)->rc, NODE_REFUSED);
    submit(b, 3, NODE_CMD_TAKEOVER, &head, fd, 1u << 30, 5000);
    assert_int_equal(last(b)->rc, NODE_REFUSED);
    off_t size = lseek(fd, 0, SEEK_END);
    uint8_t *bytes = malloc((size_t)size);
    assert_int_equal(fd_pread_all(fd, bytes, (size_t)size, 0), 0);
    fd_close(&fd);

    static const struct {
        size_t at;
        uint8_t mask;
    } flips[] = {{0, 0xff}, {7, 0xff}, {8, 1}, {8 + 136 + 436, 1}, {8 + 72, 1}, {704, 0xff}};
    for (size_t i = 0; i < sizeof flips / sizeof flips[0]; i++) {
        int bad = fd_make_memfd("bad", 0);
        bytes[flips[i].at] ^= flips[i].mask;
        assert_int_equal(fd_write_all(bad, bytes, (size_t)size), 0);
        bytes[flips[i].at] ^= flips[i].mask;
        assert_int_equal(fd_seal(bad, FD_SEALS_FINAL), 0);
        size_t before = b->count;
        submit(b, 10 + i, NODE_CMD_TAKEOVER, &head, bad, 2, 5000);
        assert_int_equal(b->count, before + 1);
        assert_int_equal(last(b)->rc, NODE_REFUSED);
        assert_true(last(b)->text[0] != '\0');
        fd_close(&bad);
    }
    /* Unsealed: it could change or shrink under the reader. */
    int open_fd = fd_make_memfd("open", 0);
    assert_int_equal(fd_write_all(open_fd, bytes, (size_t)size), 0);
    submit(b, 30, NODE_CMD_TAKEOVER, &head, open_fd, 2, 5000);
    assert_int_equal(last(b)->rc, NODE_REFUSED);
    fd_close(&open_fd);
    free(bytes);
    assert_int_equal(fake_node_calls(b->node, FAKE_SYNC), 0);
}

static void test_unknown_verbs_are_refused(void **state)
{
    struct bench *b = *state;
    submit(b, 1, (enum node_verb)99, NULL, -1, 0, 1000);
    assert_int_equal(last(b)->rc, NODE_REFUSED);
    submit(b, 2, (enum node_verb)0, NULL, -1, 0, 1000);
    assert_int_equal(last(b)->rc, NODE_REFUSED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(test_start_and_stop),
        COMMANDS_TEST(test_a_started_sequencer_is_woken),
        COMMANDS_TEST(test_takeover_at_the_same_head),
        COMMANDS_TEST(test_takeover_posts_what_is_missing),
        COMMANDS_TEST(test_takeover_stops_at_the_head_though_more_is_exported),
        COMMANDS_TEST(test_adopt_does_not_start),
        COMMANDS_TEST(test_takeover_without_a_consensus_head),
        COMMANDS_TEST(test_takeover_refuses_other_heads),
        COMMANDS_TEST(test_lost_posts_are_repeated),
        COMMANDS_TEST(test_ignored_posts_end_at_the_deadline),
        COMMANDS_TEST(test_refused_posts),
        COMMANDS_TEST(test_refused_starts),
        COMMANDS_TEST(test_a_start_that_is_refused_for_a_moment),
        COMMANDS_TEST(test_a_node_without_head_is_waited_for),
        COMMANDS_TEST(test_hanging_and_broken_answers),
        COMMANDS_TEST(test_hanging_stop_ends_at_its_deadline),
        COMMANDS_TEST(test_nobody_listens),
        COMMANDS_TEST(test_a_stop_ends_a_takeover),
        COMMANDS_TEST(test_a_stop_waits_for_a_start_under_way),
        COMMANDS_TEST(test_a_stop_does_not_wait_for_ever_for_a_start),
        COMMANDS_TEST(test_node_down_ends_everything),
        COMMANDS_TEST(test_the_queue_is_bounded_but_not_for_stops),
        COMMANDS_TEST(test_bad_records_are_refused),
        COMMANDS_TEST(test_unknown_verbs_are_refused),
    };
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int failed = cmocka_run_group_tests_name("op-node commands", tests, NULL, NULL);
    curl_global_cleanup();
    return failed;
}
