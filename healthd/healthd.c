#include "healthd/healthd.h"

#include "healthd/monitor.h"
#include "healthd/op_node_commands.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"

#include <stdlib.h>

struct healthd {
    struct healthd_output output;
    struct monitor *monitor;
    struct commands *commands;
};

static void on_health(void *ctx, const struct page_health *page)
{
    struct healthd *d = ctx;
    d->output.publish(d->output.ctx, page);
    if (page->last.sequencer_active == NODE_NO)
        commands_note_inactive(d->commands);
    d->output.send(d->output.ctx, MSG_HEALTH, 0, &page->last);
}

static const char *rc_text(uint32_t rc)
{
    static const char *const names[NODE_RC_COUNT] = {"ok",    "already", "unreachable", "refused",  "mismatch",
                                                     "ahead", "gap",     "timeout",     "bad hash", "left blocks"};
    return rc < NODE_RC_COUNT ? names[rc] : "unknown";
}

static const char *verb_text(uint32_t verb)
{
    static const char *const names[] = {"", "start", "stop", "takeover", "adopt", "compare", "follow"};
    return verb < sizeof names / sizeof names[0] ? names[verb] : "unknown";
}

static void on_result(void *ctx, uint64_t request_id, const struct msg_node_result *r)
{
    struct healthd *d = ctx;
    bool is_routine = r->verb == NODE_CMD_FOLLOW && (r->rc == NODE_OK || r->rc == NODE_AHEAD);
    enum log_level level = is_routine ? LOG_DEBUG : r->rc == NODE_OK ? LOG_INFO : LOG_WARN;
    LOG_AT(level, "op-node command done", LOG_S("command", verb_text(r->verb)), LOG_S("result", rc_text(r->rc)),
           LOG_U("took_us", r->duration_us), LOG_U("posted", r->posted_count), LOG_U("head", r->head.number),
           LOG_HASH("hash", r->head.hash), LOG_S("text", r->text));
    /* Update the page before sending the result, because the supervisor may read the page when it gets the result. */
    monitor_note_command(d->monitor, (enum node_tristate)r->sequencer_active,
                         r->verb != NODE_CMD_ADOPT && commands_may_be_active(d->commands), clock_mono_ns());
    d->output.send(d->output.ctx, MSG_NODE_RESULT, request_id, r);
}

static void on_status(void *ctx, const struct node_status *status)
{
    struct healthd *d = ctx;
    monitor_note_status(d->monitor, status, clock_mono_ns());
}

static void on_lost(void *ctx)
{
    struct healthd *d = ctx;
    monitor_note_loss(d->monitor, clock_mono_ns());
}

struct healthd *healthd_new(struct http *http, const struct config_healthd *config, const struct healthd_output *output)
{
    struct healthd *d = calloc(1, sizeof *d);
    const struct commands_events events = {.ctx = d, .result = on_result, .status = on_status};
    if (d == NULL)
        return NULL;
    d->output = *output;
    d->commands = commands_new(http, config->node_rpc, &events);
    d->monitor = monitor_new(http, config, clock_mono_ns(), on_health, d);
    if (d->commands == NULL || d->monitor == NULL) {
        healthd_free(d);
        return NULL;
    }
    if (!config->node_managed) /* if op-node is managed, the supervisor reports its exit */
        http_watch(http, on_lost, d);
    output->publish(output->ctx, monitor_page(d->monitor));
    return d;
}

void healthd_free(struct healthd *d)
{
    if (d == NULL)
        return;
    commands_free(d->commands);
    monitor_free(d->monitor);
    free(d);
}

void healthd_take(struct healthd *d, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    uint64_t now_ns = clock_mono_ns();
    if (type == MSG_NODE_EVENT) {
        const struct msg_node_event *event = body;
        if (!event->up)
            commands_node_down(d->commands, now_ns);
        monitor_node_event(d->monitor, event->up != 0, event->node_incarnation, now_ns);
    } else if (type == MSG_CLOCK) {
        monitor_set_clock(d->monitor, ((const struct msg_clock *)body)->is_trusted != 0);
    } else if (type == MSG_NODE_CMD) {
        const struct msg_node_cmd *cmd = body;
        if (cmd->verb == NODE_CMD_CHECK)
            monitor_request_check(d->monitor);
        else
            commands_submit(d->commands, request_id, cmd, fd, now_ns);
        if (cmd->verb == NODE_CMD_COMPARE || cmd->must_compare != 0)
            monitor_note_comparison(d->monitor, now_ns);
    }
}

uint64_t healthd_tick(struct healthd *d, uint64_t now_ns)
{
    uint64_t commands_ns = commands_tick(d->commands, now_ns);
    uint64_t monitor_ns = monitor_tick(d->monitor, now_ns);
    return commands_ns < monitor_ns ? commands_ns : monitor_ns;
}

bool healthd_is_idle(const struct healthd *d)
{
    return commands_is_idle(d->commands);
}

bool healthd_may_be_active(const struct healthd *d)
{
    return commands_may_be_active(d->commands);
}
