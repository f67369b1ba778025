/* The throttling and flushing for a managed op-batcher, with recorded calls. */
#include "healthd/batcher/batcher_admin_calls.h"

#include "shared/base/time_limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define NO_ANSWER 1

static struct config_healthd config;
static struct batcher_calls calls;
static char last_call[256];
static unsigned call_count;
static rpc_done_fn pending;
static int64_t reported;

__typeof__(rpc_start) stub_start __asm__("__wrap_rpc_start");
__typeof__(rpc_cancel) stub_cancel __asm__("__wrap_rpc_cancel");

struct rpc_call *stub_start(struct outbound *h, const char *url, const char *method, const char *params,
                            uint64_t timeout_ms, rpc_done_fn done, void *ctx)
{
    (void)h, (void)timeout_ms;
    snprintf(last_call, sizeof last_call, "%s %s %s", url, method, params);
    call_count++;
    pending = done;
    return ctx;
}

void stub_cancel(struct rpc_call *call)
{
    (void)call;
}

static void on_answer(void *ctx, int64_t error)
{
    (void)ctx;
    reported = error;
}

static int setup(void **state)
{
    (void)state;
    config = (struct config_healthd){.execution_rpc = "el", .batcher_rpc = "batcher"};
    calls = (struct batcher_calls){.config = &config, .miner_answered = on_answer};
    call_count = 0;
    reported = NO_ANSWER;
    return 0;
}

static void throttle(uint64_t block_bytes, uint64_t now_ms)
{
    batcher_calls_set_throttle(&calls, &(struct batcher_throttle){.is_set = 1, .block_bytes = block_bytes});
    (void)batcher_calls_tick(&calls, now_ms * MS_NS);
}

static void test_limits_are_set_in_order_and_repeated(void **state)
{
    (void)state;
    assert_int_equal(batcher_calls_tick(&calls, 1), UINT64_MAX);
    throttle(130000, 1);
    assert_string_equal(last_call, "el miner_setMaxDASize [\"0x0\",\"0x1fbd0\"]");
    throttle(16, 2);
    assert_int_equal(call_count, 1);
    pending(&calls, &(struct rpc_answer){0});
    throttle(16, 3);
    assert_string_equal(last_call, "el miner_setMaxDASize [\"0x0\",\"0x10\"]");
    pending(&calls, &(struct rpc_answer){0});
    throttle(16, 2 + THROTTLE_REPEAT_MS);
    assert_int_equal(call_count, 2);
    throttle(16, 3 + THROTTLE_REPEAT_MS);
    assert_int_equal(call_count, 3);
}

static void test_only_a_sequencer_is_throttled(void **state)
{
    (void)state;
    config.is_replica = 1;
    throttle(1, 1);
    config = (struct config_healthd){.is_witness = 1};
    throttle(2, 2);
    assert_int_equal(call_count, 0);
}

static void test_errors_that_json_rpc_defines_are_reported(void **state)
{
    static const struct {
        enum node_rc rc;
        int code;
        int64_t reported;
    } ROWS[] = {{NODE_OK, 0, 0},           {NODE_REFUSED, -32601, -32601}, {NODE_REFUSED, -32000, 0},
                {NODE_REFUSED, -32700, 0}, {NODE_TIMEOUT, 0, NO_ANSWER},   {NODE_UNREACHABLE, 0, NO_ANSWER}};
    for (size_t i = 0; i < sizeof ROWS / sizeof ROWS[0]; i++) {
        (void)setup(state);
        throttle(1, 1);
        pending(&calls, &(struct rpc_answer){.rc = ROWS[i].rc, .code = ROWS[i].code});
        assert_int_equal(reported, ROWS[i].reported);
    }
}

static void test_a_flush_is_one_call(void **state)
{
    (void)state;
    batcher_calls_flush(&calls);
    assert_string_equal(last_call, "batcher admin_flushBatcher []");
    pending(&calls, &(struct rpc_answer){.rc = NODE_UNREACHABLE, .text = "refused"});
    assert_int_equal(batcher_calls_tick(&calls, 1), UINT64_MAX);
    config.batcher_rpc[0] = '\0';
    batcher_calls_flush(&calls);
    assert_int_equal(call_count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_limits_are_set_in_order_and_repeated, setup),
        cmocka_unit_test_setup(test_only_a_sequencer_is_throttled, setup),
        cmocka_unit_test_setup(test_errors_that_json_rpc_defines_are_reported, setup),
        cmocka_unit_test_setup(test_a_flush_is_one_call, setup),
    };
    return cmocka_run_group_tests_name("calls for op-batcher", tests, NULL, NULL);
}
