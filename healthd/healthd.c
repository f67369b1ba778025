#include "healthd/healthd.h"

#include "healthd/batcher/account_watch.h"
#include "healthd/batcher/batcher_admin_calls.h"
#include "healthd/checks/engine_probe.h"
#include "healthd/checks/monitor.h"
#include "healthd/commands/op_node_commands.h"
#include "healthd/l1/l1_origin_requests.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/log_repeat.h"
#include "shared/base/min_max.h"

#include <stdlib.h>

/* A node whose head is older may not know the current key of op-batcher. */
#define CURRENT_HEAD_S 3600

struct healthd {
    struct healthd_output output;
    struct monitor *monitor;
    uint64_t command_status_ns; /* The next status that a command reports was requested no earlier than this. */
    struct commands *commands;
    struct l1_watch *l1; /* NULL without --l1.rpc. */
    struct engine_probe engine;
    struct batcher_calls batcher;
    struct account_watch account;
    bool watches_account;
    bool is_witness;
    uint32_t client_kind; /* The enum client_kind in the last health report. */
    struct log_repeat result_log;
};

static void on_health(void *ctx, const struct page_health *page)
{
    struct healthd *d = ctx;
    d->output.publish(d->output.ctx, page);
    if (page->last.client.kind != d->client_kind) {
        d->client_kind = page->last.client.kind;
        LOG_INFO("Identified the consensus client", LOG_S("kind", client_of(d->client_kind)->name));
    }
    commands_note_head(d->commands, &page->last.unsafe_head);
    commands_note_chain(d->commands, &page->last.facts.chain);
    if (page->last.sequencer_active == NODE_NO)
        commands_note_inactive(d->commands);
    d->output.send(d->output.ctx, MSG_HEALTH, 0, &page->last);
}

static const char *rc_text(uint32_t rc)
{
    static const char *const names[NODE_RC_COUNT] = {"ok",      "already",   "unreachable", "refused",  "mismatch",
                                                     "ahead",   "gap",       "timeout",     "bad hash", "left blocks",
                                                     "no head", "too large", "unaware",     "stuck"};
    return rc < NODE_RC_COUNT ? names[rc] : "unknown";
}

static const char *verb_text(uint32_t verb)
{
    static const char *const names[] = {"",      "start",   "stop",   "takeover",        "adopt",
                                        "reset", "restart", "follow", "set recover mode"};
    return verb < sizeof names / sizeof names[0] ? names[verb] : "unknown";
}

static enum log_level choose_log_level(const struct msg_node_result *r, bool is_repeated_failure)
{
    const bool is_routine = r->verb == NODE_CMD_FOLLOW && (r->rc == NODE_OK || r->rc == NODE_AHEAD);
    if (is_routine || is_repeated_failure)
        return LOG_DEBUG;
    return r->rc == NODE_OK ? LOG_INFO : LOG_WARN;
}

static const char *choose_log_message(const struct msg_node_result *r)
{
    if (r->rc == NODE_TIMEOUT)
        return "op-node command timed out";
    const bool needed_nothing = r->rc == NODE_ALREADY || (r->verb == NODE_CMD_FOLLOW && r->rc == NODE_AHEAD);
    return r->rc == NODE_OK || needed_nothing ? "op-node command done" : "op-node command failed";
}

static void on_result(void *ctx, uint64_t request_id, const struct msg_node_result *r)
{
    struct healthd *d = ctx;
    const uint64_t condition = log_repeat_hash((uint64_t)r->verb * NODE_RC_COUNT + r->rc, r->text);
    bool is_repeated_failure = !log_repeat_should_log(&d->result_log, condition, clock_mono_ns()) && r->rc != NODE_OK;
    enum log_level level = choose_log_level(r, is_repeated_failure);
    LOG_AT(level, choose_log_message(r), LOG_S("command", verb_text(r->verb)), LOG_S("result", rc_text(r->rc)),
           LOG_U("took_us", r->duration_us), LOG_U("posted", r->posted_count), LOG_U("head", r->head.number),
           LOG_HASH("hash", r->head.hash), LOG_S("text", r->text));
    monitor_note_posted(d->monitor, &r->first_posted);
    monitor_note_result(d->monitor, r, clock_mono_ns());
    if (r->rc == NODE_BAD_HASH)
        monitor_note_invalid(d->monitor, &r->head);
    /* Update the shared memory page before sending the result, because the supervisor may read the page as soon as the
     * result arrives. */
    const bool leaves_sequencer = r->verb == NODE_CMD_ACCEPT_RUNNING || r->verb == NODE_CMD_SET_RECOVER_MODE;
    monitor_note_command(d->monitor, (enum node_tristate)r->sequencer_active,
                         !leaves_sequencer && commands_may_be_active(d->commands), clock_mono_ns());
    d->output.send(d->output.ctx, MSG_NODE_RESULT, request_id, r);
}

static void on_status(void *ctx, const struct node_status *status)
{
    struct healthd *d = ctx;
    const uint64_t now_ns = clock_mono_ns();
    monitor_note_status(d->monitor, status, d->command_status_ns, now_ns);
    d->command_status_ns = now_ns;
    commands_note_rewinds(d->commands, monitor_page(d->monitor)->last.rewind_count);
}

static void on_l1(void *ctx, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view,
                  const struct endpoint_report *report)
{
    struct healthd *d = ctx;
    monitor_note_endpoint(d->monitor, state, chain_id, view, report);
}

static void on_connection_lost(void *ctx)
{
    struct healthd *d = ctx;
    monitor_note_connection_lost(d->monitor, clock_mono_ns());
}

static void on_miner_answer(void *ctx, int64_t error)
{
    struct healthd *d = ctx;
    d->output.send(d->output.ctx, MSG_MINER_ANSWER, 0, &(struct msg_miner_answer){.error = error});
}

static void on_account(void *ctx, const struct batcher_account *account)
{
    struct healthd *d = ctx;
    d->output.send(d->output.ctx, MSG_BATCHER_ACCOUNT, 0, account);
}

struct healthd *healthd_new(struct outbound *outbound, const struct config_healthd *config,
                            const struct healthd_output *output)
{
    struct healthd *d = calloc(1, sizeof *d);
    const struct commands_events events = {.ctx = d, .result = on_result, .status = on_status};
    if (d == NULL)
        return NULL;
    d->output = *output;
    d->commands = commands_new(outbound, config, &events);
    d->monitor = monitor_new(outbound, config, clock_mono_ns(), on_health, d);
    d->l1 = config->l1_rpc[0] != '\0' ? l1_watch_new(outbound, config->l1_rpc, on_l1, d) : NULL;
    d->engine = (struct engine_probe){.outbound = outbound, .url = config->is_witness ? "" : config->engine_rpc};
    d->batcher =
        (struct batcher_calls){.outbound = outbound, .config = config, .miner_answered = on_miner_answer, .ctx = d};
    d->account = (struct account_watch){
        .outbound = outbound, .execution_rpc = config->execution_rpc, .l1 = d->l1, .report = on_account, .ctx = d};
    d->is_witness = config->is_witness != 0;
    if (d->commands == NULL || d->monitor == NULL || (d->l1 == NULL && config->l1_rpc[0] != '\0')) {
        healthd_free(d);
        return NULL;
    }
    /* Watch for closed connections, which hint that an unmanaged op-node has exited. A managed op-node needs no such
     * watch, because the supervisor reports its exit. */
    if (!config->node_managed)
        outbound_watch(outbound, on_connection_lost, d);
    output->publish(output->ctx, monitor_page(d->monitor));
    return d;
}

void healthd_free(struct healthd *d)
{
    if (d == NULL)
        return;
    commands_free(d->commands);
    monitor_free(d->monitor);
    rpc_cancel(d->engine.call);
    batcher_calls_cancel(&d->batcher);
    rpc_cancel(d->account.address_call);
    l1_watch_free(d->l1);
    free(d);
}

static void handle_command(struct healthd *d, uint64_t request_id, const struct msg_node_cmd *cmd, int fd,
                           uint64_t now_ns)
{
    if (cmd->verb == NODE_CMD_CHECK) {
        monitor_request_check(d->monitor);
    } else if (cmd->verb == NODE_CMD_CHECK_WEDGED) {
        commands_suspect_wedge(d->commands);
    } else if (cmd->verb == NODE_CMD_CANCEL) {
        /* The supervisor cancels replays when the cluster has discarded blocks. If healthd has been reporting a block
         * whose payload did not match its hash, that report ends too, because a valid payload may now be committed
         * under that hash. */
        monitor_note_invalid(d->monitor, &(struct block_id){0});
        commands_cancel_posts(d->commands, now_ns);
    } else {
        if (commands_is_idle(d->commands))
            d->command_status_ns = now_ns;
        commands_submit(d->commands, request_id, cmd, fd, now_ns);
    }
}

static void take_batcher_duties(struct healthd *d, const struct msg_batcher_duties *duties)
{
    batcher_calls_set_throttle(&d->batcher, &duties->throttle);
    d->watches_account = duties->watches_account != 0 && d->l1 != NULL && !d->is_witness;
    if (!d->watches_account)
        account_watch_stop(&d->account);
}

void healthd_handle_message(struct healthd *d, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    uint64_t now_ns = clock_mono_ns();
    if (type == MSG_NODE_EVENT) {
        const struct msg_node_event *event = body;
        if (!event->up)
            commands_node_down(d->commands, now_ns);
        monitor_node_event(d->monitor, event->up != 0, event->node_incarnation, now_ns);
    } else if (type == MSG_CLOCK) {
        monitor_set_clock(d->monitor, ((const struct msg_clock *)body)->is_trusted != 0);
    } else if (type == MSG_HEALTH_QUERY) {
        monitor_set_query(d->monitor, body);
        if (d->l1 != NULL)
            l1_watch_set_query(d->l1, body);
    } else if (type == MSG_NODE_CMD) {
        batcher_calls_note_command(&d->batcher, body);
        handle_command(d, request_id, body, fd, now_ns);
    } else if (type == MSG_BATCHER_DUTIES) {
        take_batcher_duties(d, body);
    } else if (type == MSG_BATCHER_FLUSH) {
        batcher_calls_flush(&d->batcher);
    }
}

void healthd_note_settings(struct healthd *d)
{
    monitor_note_settings(d->monitor);
}

static uint64_t tick_batcher(struct healthd *d, uint64_t now_ns)
{
    const struct msg_health *health = &monitor_page(d->monitor)->last;
    const uint64_t calls_ns = batcher_calls_tick(&d->batcher, now_ns);
    if (!d->watches_account)
        return calls_ns;
    const bool is_current = health->el_syncing != NODE_YES &&
                            saturating_sub(clock_wall_ms() / 1000, health->unsafe_timestamp) < CURRENT_HEAD_S;
    return min_u64(calls_ns, account_watch_tick(&d->account, is_current, now_ns));
}

uint64_t healthd_tick(struct healthd *d, uint64_t now_ns)
{
    uint64_t commands_ns = commands_tick(d->commands, now_ns);
    monitor_set_wedged(d->monitor, commands_is_wedged(d->commands));
    uint64_t engine_ns = engine_probe_tick(&d->engine, now_ns);
    monitor_set_engine(d->monitor, d->engine.state);
    uint64_t monitor_ns = d->is_witness ? UINT64_MAX : monitor_tick(d->monitor, now_ns);
    uint64_t l1_ns = d->l1 != NULL ? l1_watch_tick(d->l1, now_ns) : UINT64_MAX;
    uint64_t batcher_ns = tick_batcher(d, now_ns);
    return min_u64(min_u64(commands_ns, monitor_ns), min_u64(min_u64(l1_ns, engine_ns), batcher_ns));
}

bool healthd_is_idle(const struct healthd *d)
{
    return commands_is_idle(d->commands);
}

bool healthd_may_be_active(const struct healthd *d)
{
    return commands_may_be_active(d->commands);
}
