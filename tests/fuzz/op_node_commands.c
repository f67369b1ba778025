/* What op-node answers to the commands of healthd: to start, stop, reset and take blocks. */
#include "healthd/commands/op_node_commands.h"
#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/time_limits.h"
#include "tests/fuzz/op_node_http.h"
#include "tests/unit/healthd/fake_node.h"

enum { STEPS_MAX = 100, HEAD = 12, BLOCKS = 3, TIMEOUT_MS = 5000 };

static uint64_t now_ns;
static uint64_t submitted, answered;

/* Stands in for shared/base/clock.c. */
uint64_t clock_mono_ns(void)
{
    return now_ns;
}

static void on_result(void *ctx, uint64_t request_id, const struct msg_node_result *result)
{
    (void)ctx;
    if (strnlen(result->text, sizeof result->text) == sizeof result->text)
        fail("the result has no end", request_id, result->rc);
    answered++;
}

static void on_status(void *ctx, const struct node_status *status)
{
    (void)ctx;
    (void)status;
}

static void submit(struct commands *c, uint8_t how)
{
    static int blocks = -1;
    if (blocks < 0)
        blocks = fake_export(HEAD - BLOCKS + 1, HEAD);
    const bool has_blocks = (how & 8) != 0;
    const struct msg_node_cmd cmd = {.verb = how % 8,
                                     .head_valid = (how & 16) == 0,
                                     .head = fake_block(HEAD),
                                     .deadline_mono_ns = now_ns + TIMEOUT_MS * MS_NS,
                                     .record_count = has_blocks ? BLOCKS : 0,
                                     .client_kind = (uint32_t)(now_ns / MS_NS / 10 % CLIENT_KIND_COUNT),
                                     .needs_blocks = (how & 32) != 0,
                                     .may_rewind = (how & 32) != 0};
    commands_submit(c, ++submitted, &cmd, has_blocks ? blocks : -1, now_ns);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct commands_events events = {.result = on_result, .status = on_status};
    struct input in = {data, data + size};
    static const struct config_healthd config = {
        .node_rpc = "http://a", .execution_rpc = "http://b", .engine_rpc = "http://c"};
    struct commands *c = commands_new(NULL, &config, &events);
    now_ns = 1000 * MS_NS;
    submitted = answered = 0;
    for (unsigned steps = 0; in.at < in.end && steps < STEPS_MAX; steps++) {
        const uint8_t what = take_byte(&in);
        if (what < 0x40)
            submit(c, what);
        else if (what < 0xc0)
            (void)op_node_answer(&in);
        else if (what == 0xfc)
            commands_note_inactive(c);
        else if (what == 0xfd)
            commands_cancel_posts(c, now_ns);
        else if (what < 0xfe)
            now_ns += 10 * MS_NS * (what & 0x3f);
        else
            commands_node_down(c, now_ns);
        (void)commands_tick(c, now_ns);
    }
    commands_node_down(c, now_ns);
    if (answered != submitted)
        fail("not every command has one result", submitted, answered);
    commands_free(c);
    return 0;
}
