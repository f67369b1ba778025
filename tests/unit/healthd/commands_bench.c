#include "commands_bench.h"

#include "shared/base/clock.h"
#include "shared/base/time_limits.h"
#include "tests/outbound_loop.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static void on_result(void *ctx, uint64_t request_id, const struct msg_node_result *r)
{
    struct bench *b = ctx;
    assert_true(b->count < RESULTS_MAX);
    b->outcomes[b->count++] = (struct outcome){request_id, *r};
}

static void on_status(void *ctx, const struct node_status *status)
{
    struct bench *b = ctx;
    (void)status;
    b->statuses++;
}

int bench_open(void **state)
{
    struct bench *b = calloc(1, sizeof *b);
    const struct commands_events events = {.ctx = b, .result = on_result, .status = on_status};
    assert_non_null(b);
    b->node = fake_node_new(100);
    b->http = test_outbound_new(
        &(struct outbound_endpoint){.url = b->config.engine_rpc, .jwt_secret = b->config.engine_secret});
    fake_node_url(b->node, b->config.node_rpc, sizeof b->config.node_rpc);
    fake_node_url(b->node, b->config.execution_rpc, sizeof b->config.execution_rpc);
    b->kind = CLIENT_OP_NODE;
    b->commands = commands_new(b->http, &b->config, &events);
    assert_non_null(b->commands);
    *state = b;
    return 0;
}

int bench_close(void **state)
{
    struct bench *b = *state;
    commands_free(b->commands);
    test_outbound_free(b->http);
    fake_node_free(b->node);
    free(b);
    return 0;
}

void turn(struct bench *b)
{
    uint64_t now_ns = clock_mono_ns(), next_ns = commands_tick(b->commands, now_ns);
    uint64_t wait_ms = next_ns > now_ns ? (next_ns - now_ns) / MS_NS + 1 : 0;
    test_loop_step(wait_ms < 20 ? (int)wait_ms : 20);
}

void run_until(struct bench *b, size_t results)
{
    uint64_t limit_ns = clock_mono_ns() + 30000 * MS_NS;
    while (b->count < results && clock_mono_ns() < limit_ns)
        turn(b);
    assert_int_equal(b->count, results);
}

void submit(struct bench *b, uint64_t id, enum node_verb verb, const struct block_id *head, int fd, uint64_t records,
            uint64_t timeout_ms)
{
    struct msg_node_cmd cmd = {.verb = verb,
                               .record_count = records,
                               .rewind_count = b->left_count,
                               .client_kind = b->kind,
                               .needs_blocks = b->needs_blocks};
    uint64_t now_ns = clock_mono_ns();
    cmd.deadline_mono_ns = now_ns + timeout_ms * MS_NS;
    if (head != NULL) {
        cmd.head_valid = 1;
        cmd.head = *head;
    }
    commands_submit(b->commands, id, &cmd, fd, now_ns);
}

const struct msg_node_result *last(const struct bench *b)
{
    return &b->outcomes[b->count - 1].result;
}
