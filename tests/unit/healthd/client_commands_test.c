/* How commands make up for what a client lacks. op-node and its execution client are two fakes, both at block 100. */
#include "commands_bench.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/time_limits.h"
#include "tests/unit/testing.h"

#include <curl/curl.h>
#include <string.h>

#define RUN_UNTIL(b, condition)                                                                                        \
    for (uint64_t limit_ns = clock_mono_ns() + 20000 * MS_NS; !(condition); turn(b))                                   \
    assert_true(clock_mono_ns() < limit_ns)

static struct fake_node *el;

static int setup(void **state)
{
    (void)bench_open(state);
    struct bench *b = *state;
    el = fake_node_new(100);
    fake_node_url(el, b->config.execution_rpc, sizeof b->config.execution_rpc);
    return 0;
}

static int teardown(void **state)
{
    fake_node_free(el);
    return bench_close(state);
}

static void use_engine(struct bench *b)
{
    char server[64];
    fake_node_url(el, server, sizeof server);
    snprintf(b->config.engine_rpc, sizeof b->config.engine_rpc, "%s/engine", server);
}

static void move(struct fake_node *n, uint64_t number)
{
    const struct block_id head = fake_block(number);
    fake_node_set_head(n, &head);
}

/* With the blocks from 96 on. */
static void begin(struct bench *b, enum node_verb verb, uint64_t number, uint64_t timeout_ms)
{
    const struct block_id head = fake_block(number);
    int fd = fake_export(96, number);
    submit(b, 1, verb, &head, fd, number - 95, timeout_ms);
    fd_close(&fd);
}

static enum node_rc finish(struct bench *b)
{
    run_until(b, b->count + 1);
    return (enum node_rc)last(b)->rc;
}

static enum node_rc command(struct bench *b, enum node_verb verb, uint64_t number)
{
    begin(b, verb, number, 20000);
    return finish(b);
}

static enum node_rc stop(struct bench *b, uint64_t timeout_ms)
{
    submit(b, 1, NODE_CMD_STOP, NULL, -1, 0, timeout_ms);
    return finish(b);
}

/* ---- starts and stops ---- */

static void test_an_unclear_error_is_resolved_by_the_state(void **state)
{
    static const struct {
        enum node_verb verb;
        enum fake_mode asked;
        enum node_rc rc;
        enum node_tristate active;
    } rows[] = {
        {NODE_CMD_START, FAKE_NORMAL, NODE_ALREADY, NODE_YES},
        {NODE_CMD_START, FAKE_NORMAL, NODE_REFUSED, NODE_NO},
        {NODE_CMD_START, FAKE_HTTP_500, NODE_REFUSED, NODE_DONT_KNOW},
        {NODE_CMD_STOP, FAKE_NORMAL, NODE_ALREADY, NODE_NO},
        {NODE_CMD_STOP, FAKE_NORMAL, NODE_REFUSED, NODE_YES},
        {NODE_CMD_STOP, FAKE_HTTP_500, NODE_REFUSED, NODE_DONT_KNOW},
    };
    struct bench *b = *state;
    fake_node_set_mode(b->node, FAKE_START, FAKE_ERROR, "other words");
    fake_node_set_mode(b->node, FAKE_STOP, FAKE_ERROR, "other words");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        fake_node_set_active(b->node, rows[i].active == NODE_YES);
        fake_node_set_mode(b->node, FAKE_ACTIVE, rows[i].asked, NULL);
        if (command(b, rows[i].verb, 100) != rows[i].rc || last(b)->sequencer_active != rows[i].active)
            fail_msg("row %zu: code %u, active %u", i, last(b)->rc, last(b)->sequencer_active);
        assert_string_equal(last(b)->text, "other words");
    }
}

static void test_a_start_that_fails_without_a_reason_is_tried_again(void **state)
{
    struct bench *b = *state;
    b->kind = CLIENT_BASE;
    fake_node_set_mode(b->node, FAKE_START, FAKE_NO_REASON, NULL);
    assert_int_equal(command(b, NODE_CMD_TAKEOVER, 100), NODE_REFUSED); /* but not for ever */
    const unsigned before = fake_node_calls(b->node, FAKE_START);
    begin(b, NODE_CMD_TAKEOVER, 100, 20000);
    RUN_UNTIL(b, fake_node_calls(b->node, FAKE_START) > before);
    fake_node_set_mode(b->node, FAKE_START, FAKE_NORMAL, NULL);
    assert_int_equal(finish(b), NODE_OK);
}

static void test_the_head_is_checked_for_a_client_that_starts_anywhere(void **state)
{
    struct bench *b = *state;
    fake_node_set_mode(b->node, FAKE_START, FAKE_RESULT, "null");
    b->kind = CLIENT_KONA;
    assert_int_equal(command(b, NODE_CMD_START, 99), NODE_AHEAD);
    b->kind = CLIENT_UNKNOWN;
    assert_int_equal(command(b, NODE_CMD_START, 99), NODE_AHEAD);
    assert_int_equal(fake_node_calls(b->node, FAKE_START) + fake_node_calls(b->node, FAKE_POST), 0);
}

static void test_the_head_is_checked_again_before_a_second_try(void **state)
{
    struct bench *b = *state;
    b->kind = CLIENT_UNKNOWN;
    fake_node_set_mode(b->node, FAKE_START, FAKE_NO_REASON, NULL);
    assert_int_equal(command(b, NODE_CMD_TAKEOVER, 100), NODE_REFUSED);
    assert_true(fake_node_calls(b->node, FAKE_START) > 1);
    assert_int_equal(fake_node_calls(b->node, FAKE_SYNC), fake_node_calls(b->node, FAKE_START));
}

/* Another node may lead by now. */
static void test_no_start_after_the_deadline(void **state)
{
    struct bench *b = *state;
    begin(b, NODE_CMD_START, 100, 0);
    assert_int_equal(finish(b), NODE_TIMEOUT);
    assert_false(commands_may_be_active(b->commands));
}

static void test_no_start_on_a_head_that_the_execution_client_lacks(void **state)
{
    struct bench *b = *state;
    move(el, 97);
    assert_int_equal(command(b, NODE_CMD_TAKEOVER, 100), NODE_GAP);
    assert_int_equal(fake_node_calls(b->node, FAKE_START), 0);
    use_engine(b);
    assert_int_equal(command(b, NODE_CMD_TAKEOVER, 100), NODE_OK);
    assert_int_equal(fake_node_calls(el, FAKE_NEW_PAYLOAD), 3);
    assert_int_equal(fake_node_head(el).number, 100);
}

static void test_only_a_client_that_accepts_any_block_waits_for_its_execution_client(void **state)
{
    struct bench *b = *state;
    fake_node_set_mode(el, FAKE_BLOCK, FAKE_HTTP_500, NULL);
    b->kind = CLIENT_KONA;
    begin(b, NODE_CMD_TAKEOVER, 102, 200);
    assert_int_equal(finish(b), NODE_TIMEOUT);
    assert_int_equal(fake_node_calls(b->node, FAKE_POST), 0);
    b->kind = CLIENT_OP_NODE;
    assert_int_equal(command(b, NODE_CMD_TAKEOVER, 102), NODE_OK);
}

static void test_a_client_without_a_head_gets_one_block(void **state)
{
    struct bench *b = *state;
    b->needs_blocks = true;
    fake_node_set_blank(b->node, true);
    begin(b, NODE_CMD_TAKEOVER, 100, 20000);
    RUN_UNTIL(b, fake_node_calls(b->node, FAKE_POST) > 0);
    fake_node_set_blank(b->node, false);
    assert_int_equal(finish(b), NODE_OK);
    assert_true(fake_node_is_active(b->node));
}

/* Gossip may bring the next block while a status waits for L1. */
static void test_a_gap_is_filled_without_waiting_for_a_status(void **state)
{
    struct bench *b = *state;
    const struct block_id head = fake_block(100);
    b->kind = CLIENT_KONA;
    b->needs_blocks = true;
    commands_note_head(b->commands, &head);
    move(el, 97);
    fake_node_set_mode(b->node, FAKE_SYNC, FAKE_HANGS, NULL);
    begin(b, NODE_CMD_FOLLOW, 100, 20000);
    RUN_UNTIL(b, fake_node_calls(b->node, FAKE_SYNC) > 0);
    assert_int_equal(fake_node_calls(b->node, FAKE_POST), 3);
}

static void test_a_retrying_client_is_stuck_when_posts_do_not_move_it(void **state)
{
    struct bench *b = *state;
    fake_node_set_mode(b->node, FAKE_POST, FAKE_IGNORES, NULL);
    for (unsigned sticks = 0; sticks < 2; sticks++) {
        const unsigned before = fake_node_calls(b->node, FAKE_POST);
        b->kind = sticks ? CLIENT_KONA : CLIENT_OP_NODE;
        begin(b, NODE_CMD_FOLLOW, 102, 20000);
        RUN_UNTIL(b, fake_node_calls(b->node, FAKE_POST) >= before + (sticks ? 10 : 2)); /* five times both */
        (void)commands_tick(b->commands, clock_mono_ns() + 20000 * MS_NS);
        assert_int_equal(last(b)->rc, sticks ? NODE_STUCK : NODE_TIMEOUT);
    }
    assert_int_equal(last(b)->large.number, 100);
}

/* ---- a client that holds on to a refused block ---- */

static void leave_a_stop_unanswered(struct bench *b, enum client_kind kind)
{
    b->kind = kind;
    fake_node_set_mode(b->node, FAKE_STOP, FAKE_HANGS, NULL);
    submit(b, 1, NODE_CMD_STOP, NULL, -1, 0, 20000);
    RUN_UNTIL(b, fake_node_calls(b->node, FAKE_STOP) == 1);
    (void)commands_tick(b->commands, clock_mono_ns() + 20000 * MS_NS);
    assert_int_equal(last(b)->rc, NODE_TIMEOUT);
    assert_false(commands_is_wedged(b->commands));
}

static void test_two_unanswered_stops_show_it_until_it_exits(void **state)
{
    struct bench *b = *state;
    leave_a_stop_unanswered(b, CLIENT_UNKNOWN);
    commands_note_inactive(b->commands);
    commands_note_inactive(b->commands);
    RUN_UNTIL(b, commands_is_wedged(b->commands));
    assert_int_equal(fake_node_calls(b->node, FAKE_STOP), 2);
    commands_node_down(b->commands, clock_mono_ns());
    assert_false(commands_is_wedged(b->commands));
}

/* Its sequencer does not say whether it is active either. */
static void test_a_retrying_client_may_answer_no_stop_at_all(void **state)
{
    struct bench *b = *state;
    leave_a_stop_unanswered(b, CLIENT_KONA);
    assert_int_equal(stop(b, 50), NODE_TIMEOUT); /* too short to tell */
    assert_false(commands_is_wedged(b->commands));
    assert_int_equal(stop(b, 1200), NODE_TIMEOUT);
    assert_true(commands_is_wedged(b->commands));
}

static void test_op_node_gets_no_second_stop(void **state)
{
    struct bench *b = *state;
    leave_a_stop_unanswered(b, CLIENT_OP_NODE);
    commands_note_inactive(b->commands);
    assert_int_equal(command(b, NODE_CMD_FOLLOW, 102), NODE_OK);
    assert_int_equal(fake_node_calls(b->node, FAKE_STOP), 1);
}

static void test_no_second_stop_beside_a_start(void **state)
{
    struct bench *b = *state;
    leave_a_stop_unanswered(b, CLIENT_BASE);
    move(el, 102);
    begin(b, NODE_CMD_TAKEOVER, 102, 20000);
    commands_note_inactive(b->commands); /* it is queued */
    turn(b);
    commands_note_inactive(b->commands); /* it runs */
    assert_int_equal(finish(b), NODE_OK);
    assert_int_equal(fake_node_calls(b->node, FAKE_STOP), 1);
}

/* ---- a block that is too large to post ---- */

static void expect_large(struct bench *b, enum node_rc rc)
{
    fake_node_set_too_large(b->node, 102);
    assert_int_equal(command(b, NODE_CMD_TAKEOVER, 104), rc);
    assert_int_equal(last(b)->large.number, 102);
    assert_true(last(b)->large_bytes > 0);
    assert_int_equal(fake_node_head(b->node).number, 101);
    assert_false(fake_node_is_active(b->node));
}

static void test_without_the_engine_api_the_block_is_named(void **state)
{
    struct bench *b = *state;
    move(el, 101);
    expect_large(b, NODE_TOO_LARGE);
    assert_non_null(strstr(last(b)->text, "--engine.rpc"));
    assert_int_equal(fake_node_calls(el, FAKE_NEW_PAYLOAD), 0);
    const unsigned posts = fake_node_calls(b->node, FAKE_POST);
    expect_large(b, NODE_TOO_LARGE);
    assert_int_equal(fake_node_calls(b->node, FAKE_POST), posts); /* megabytes are not sent again in vain */
}

static void test_the_engine_api_imports_a_block_and_a_reset_shows_it(void **state)
{
    struct bench *b = *state;
    use_engine(b);
    move(el, 101);
    move(b->node, 101);
    expect_large(b, NODE_BLOCK_UNSEEN);
    assert_int_equal(fake_node_calls(el, FAKE_NEW_PAYLOAD), 3);
    assert_int_equal(fake_node_head(el).number, 104);
    assert_int_equal(fake_node_tokens(el), 6); /* no other call has one, although the server is the same */
    assert_int_equal(fake_node_tokens(b->node), 0);
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET), 1);
}

static void test_no_reset_where_it_harms_or_a_restart_is_at_hand(void **state)
{
    struct bench *b = *state;
    use_engine(b);
    move(el, 101);
    move(b->node, 101);
    b->kind = CLIENT_KONA;
    expect_large(b, NODE_BLOCK_UNSEEN);
    b->kind = CLIENT_OP_NODE;
    b->config.node_managed = 1;
    expect_large(b, NODE_BLOCK_UNSEEN);
    assert_int_equal(fake_node_calls(b->node, FAKE_RESET), 0);
}

static void test_only_a_valid_block_becomes_the_head(void **state)
{
    static const char *const ANSWERS[] = {"{\"status\":\"INVALID\",\"validationError\":\"bad root\"}",
                                          "{\"status\":\"SYNCING\"}", "{\"status\":5}", "null"};
    struct bench *b = *state;
    use_engine(b);
    move(el, 101);
    move(b->node, 101);
    for (size_t i = 0; i < sizeof ANSWERS / sizeof ANSWERS[0]; i++) {
        fake_node_set_mode(el, FAKE_NEW_PAYLOAD, FAKE_RESULT, ANSWERS[i]);
        expect_large(b, NODE_TOO_LARGE);
        assert_non_null(strstr(last(b)->text, i == 0 ? "bad root" : "--engine.rpc"));
    }
    assert_int_equal(fake_node_calls(el, FAKE_FORKCHOICE), 0);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void test_a_start_that_is_refused_below_the_head_leads_to_a_replay(void **state)
{
    struct bench *b = *state;
    move(el, 102);
    b->kind = CLIENT_BASE;
    fake_node_set_mode(b->node, FAKE_START, FAKE_NO_REASON, NULL);
    assert_int_equal(command(b, NODE_CMD_TAKEOVER, 102), NODE_REFUSED);
    assert_int_equal(fake_node_head(b->node).number, 102);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_an_unclear_error_is_resolved_by_the_state),
        T(test_a_start_that_fails_without_a_reason_is_tried_again),
        T(test_the_head_is_checked_for_a_client_that_starts_anywhere),
        T(test_the_head_is_checked_again_before_a_second_try),
        T(test_no_start_after_the_deadline),
        T(test_no_start_on_a_head_that_the_execution_client_lacks),
        T(test_only_a_client_that_accepts_any_block_waits_for_its_execution_client),
        T(test_a_client_without_a_head_gets_one_block),
        T(test_a_gap_is_filled_without_waiting_for_a_status),
        T(test_a_retrying_client_is_stuck_when_posts_do_not_move_it),
        T(test_two_unanswered_stops_show_it_until_it_exits),
        T(test_a_retrying_client_may_answer_no_stop_at_all),
        T(test_op_node_gets_no_second_stop),
        T(test_no_second_stop_beside_a_start),
        T(test_without_the_engine_api_the_block_is_named),
        T(test_the_engine_api_imports_a_block_and_a_reset_shows_it),
        T(test_no_reset_where_it_harms_or_a_restart_is_at_hand),
        T(test_only_a_valid_block_becomes_the_head),
        T(test_a_start_that_is_refused_below_the_head_leads_to_a_replay),
    };
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int failed = cmocka_run_group_tests_name("client commands", tests, NULL, NULL);
    curl_global_cleanup();
    return failed;
}
