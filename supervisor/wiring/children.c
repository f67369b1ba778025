/* Connects the child processes to the rest of the supervisor: starts the workers and op-node, reacts to their state
 * changes, and dispatches the workers' messages. */
#include "supervisor/wiring/runtime_internal.h"

#include "shared/base/clock.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/worker/worker.h"
#include "supervisor/events/record_process_events.h"
#include "supervisor/process/orphans.h"

#include <stdio.h>
#include <string.h>

/* An rpcd that has run for this long is restarted without delay when it exits. The period is short, because commits
 * wait while rpcd is down. An rpcd that keeps exiting sooner is restarted with a delay, but those exits also make this
 * node ineligible, so that another voter leads. */
#define RPCD_STABLE_MS 1000
_Static_assert(RPCD_STABLE_MS + LIMIT_RESPONSE_MS < LIMIT_CRASH_LOOP_MS,
               "a delayed restart costs the node its eligibility");

/* Returns the child's control channel, or NULL for op-node, which has none. */
static struct worker_channel *channel_of(struct runtime *rt, const struct child *c)
{
    return c->kind == LIFE_KIND_WORKER ? &rt->channels[c - rt->children] : NULL;
}

/* ---- op-node's output ---- */

static struct node_log node_log;
static struct known_secrets node_secrets;

static void add_marker_to_node_log(const struct child *c, enum node_log_kind kind)
{
    char how[TEXT_SIZE], text[TEXT_SIZE + 32] = "could not be started: the conductor's log says why";
    child_describe_exit(c, how, sizeof how);
    if (kind == NODE_LOG_ENDED)
        snprintf(text, sizeof text, "process %d: %s", (int)c->last_pid, how);
    else if (c->last_pid != 0)
        snprintf(text, sizeof text, "process %d started", (int)c->last_pid);
    node_log_add(&node_log, clock_wall_ms(), kind, text, strlen(text));
}

static void answer_node_log(struct runtime *rt, const struct chan_msg *msg)
{
    struct msg_node_log ask;
    struct msg_node_log_result result = {.rc = OC_EUNKNOWN};
    memcpy(&ask, msg->body, sizeof ask);
    if (rt->op_node.argv != NULL)
        node_log_answer(&node_log, &ask, &result);
    (void)worker_channel_send(&rt->channels[CHILD_RPCD], MSG_NODE_LOG_RESULT, msg->request_id, &result, -1);
}

/* ---- spawning ---- */

static int on_prepare(void *ctx, struct child *c, struct spawn_spec *spec, char *error, size_t error_size)
{
    struct runtime *rt = ctx;
    struct worker_channel *channel = channel_of(rt, c);
    if (channel == NULL)
        return op_node_prepare(&rt->op_node, spec, error, error_size);
    int rc = worker_channel_open(channel, &rt->spawn_control_fd);
    if (rc < 0) {
        snprintf(error, error_size, "cannot make a channel: %s", err_text(rc));
        return rc;
    }
    return workers_prepare(&rt->workers, channel->role, c->incarnation, rt->spawn_control_fd, &rt->spawn_config_fd,
                           spec, error, error_size);
}

static void on_spawned(void *ctx, struct child *c, bool ok)
{
    struct runtime *rt = ctx;
    struct worker_channel *channel = channel_of(rt, c);
    /* The supervisor must close its copy of the worker's end of the control channel. Otherwise the channel would stay
     * open after the worker exits. */
    fd_close(&rt->spawn_control_fd);
    fd_close(&rt->spawn_config_fd);
    if (!ok && channel == NULL)
        add_marker_to_node_log(c, NODE_LOG_STARTED);
    else if (!ok)
        worker_channel_close(channel);
}

static void on_send_start(void *ctx, struct child *c)
{
    worker_channel_send_start(channel_of(ctx, c));
}

static void on_send_drain(void *ctx, struct child *c, uint64_t deadline_ns)
{
    worker_channel_send_drain(channel_of(ctx, c), deadline_ns);
}

/* ---- state changes ---- */

static void remember_consensus(struct runtime *rt, const struct worker_channel *channel)
{
    struct page_consensus page;
    if (channel->role != ROLE_CONSENSUS || channel->page == NULL || page_read(channel->page, &page, sizeof page) < 0)
        return;
    page.self_addr[sizeof page.self_addr - 1] = '\0';
    workers_remember_consensus(&rt->workers, &page);
}

static void worker_changed(struct runtime *rt, struct child *c, struct worker_channel *channel,
                           enum lifecycle_state old, uint64_t now_ns)
{
    if (old == LIFE_RUNNING && channel->role == ROLE_RPCD && c->kill_reason != NULL)
        conductor_note_rpcd_hang(rt->conductor, now_ns);
    if (old == LIFE_RUNNING)
        conductor_on_worker(rt->conductor, now_ns, channel->role, false);
    if (old == LIFE_RUNNING && channel->role == ROLE_RPCD)
        reload_on_rpcd_gone(&rt->reload, now_ns);
    switch (c->state) {
    case LIFE_STARTING:
        if (channel->page != NULL)
            conductor_set_page(rt->conductor, channel->role, channel->page);
        broker_on_started(&rt->broker, channel, now_ns);
        break;
    case LIFE_RUNNING:
        conductor_on_worker(rt->conductor, now_ns, channel->role, true);
        break;
    case LIFE_TERMINATING:
    case LIFE_KILLING:
        broker_on_gone(&rt->broker, channel);
        break;
    case LIFE_REAPED:
        broker_on_gone(&rt->broker, channel);
        conductor_set_page(rt->conductor, channel->role, NULL);
        remember_consensus(rt, channel);
        if (channel->role == ROLE_CONSENSUS)
            certificate_files_on_restart(&rt->certificates);
        worker_channel_close(channel);
        break;
    default:
        break;
    }
}

static void node_changed(struct runtime *rt, struct child *c, enum lifecycle_state old, uint64_t now_ns)
{
    if (c->state == LIFE_STARTING && old == LIFE_SPAWNING) {
        add_marker_to_node_log(c, NODE_LOG_STARTED);
        LOG_INFO("op-node started", LOG_I("process_id", c->last_pid), LOG_U("incarnation", c->incarnation),
                 LOG_S("path", rt->op_node.path));
        rt->node_is_announced = true;
        conductor_on_node(rt->conductor, now_ns, true, c->incarnation);
    }
    if (c->state == LIFE_REAPED) {
        add_marker_to_node_log(c, NODE_LOG_ENDED);
        if (c->has_lost_guardian)
            rt->must_kill_orphans = true;
        if (rt->node_is_announced)
            conductor_on_node(rt->conductor, now_ns, false, c->incarnation);
        rt->node_is_announced = false;
    }
}

/* Returns the exit code with which the supervisor stops because child `c` cannot be restarted. */
static int exit_code_after(const struct child *c)
{
    if (c->exit_signal != 0 || c->kind == LIFE_KIND_NODE)
        return 1;
    switch (c->exit_code) {
    case WORKER_EXIT_PERMISSION:
    case WORKER_EXIT_CONFIG:
        return c->exit_code;
    case WORKER_EXIT_BUILD_MISMATCH:
        return WORKER_EXIT_TRY_LATER;
    default:
        return 1;
    }
}

static void on_changed(void *ctx, struct child *c, enum lifecycle_state old, uint64_t now_ns)
{
    struct runtime *rt = ctx;
    struct worker_channel *channel = channel_of(rt, c);
    LOG_DEBUG("Process state", LOG_S("process", c->name), LOG_S("from", lifecycle_state_name(old)),
              LOG_S("to", lifecycle_state_name(c->state)));
    rt->status_changed = true;
    process_events_record(rt->recorder, c, old, now_ns);
    if (channel != NULL)
        worker_changed(rt, c, channel, old, now_ns);
    else
        node_changed(rt, c, old, now_ns);
    if (c->state == LIFE_FAILED)
        stop_processes_begin(rt, now_ns, exit_code_after(c), c->reason);
}

/* ---- op-batcher, whose failure never concerns the other children ---- */

static int on_batcher_prepare(void *ctx, struct child *c, struct spawn_spec *spec, char *error, size_t error_size)
{
    struct runtime *rt = ctx;
    (void)c;
    return op_batcher_prepare(&rt->op_batcher, spec, error, error_size);
}

static void on_batcher_spawned(void *ctx, struct child *c, bool ok)
{
    (void)ctx;
    (void)c;
    (void)ok;
}

static void on_batcher_changed(void *ctx, struct child *c, enum lifecycle_state old, uint64_t now_ns)
{
    struct runtime *rt = ctx;
    process_events_record(rt->recorder, c, old, now_ns);
    if (c->state == LIFE_REAPED && c->has_lost_guardian)
        rt->must_kill_orphans = true;
    op_batcher_on_change(&rt->op_batcher);
}

void children_tick_batcher(struct runtime *rt, uint64_t now_ns)
{
    const char *how = op_batcher_tick(&rt->op_batcher, now_ns);
    if (how != NULL)
        conductor_on_batcher_exit(rt->conductor, now_ns, how);
}

/* ---- messages ---- */

static int on_message(void *ctx, enum proc_role from, struct chan_msg *msg)
{
    struct runtime *rt = ctx;
    struct child *node = &rt->children[CHILD_NODE];
    uint64_t now_ns = clock_mono_ns();
    if (msg->type == MSG_HEALTH) {
        struct msg_health health;
        memcpy(&health, msg->body, sizeof health);
        if (health.node_reachable && health.node_incarnation == node->incarnation && node->incarnation != 0)
            child_event(node, now_ns, LIFE_EV_READY);
    }
    if (msg->type == MSG_BATCHER_CALLS && ((const struct msg_batcher_calls *)msg->body)->is_managed != 0)
        child_event(&rt->op_batcher.child, now_ns, LIFE_EV_READY);
    if (msg->type == MSG_PEER_STATE) {
        broker_on_peer_state(&rt->broker, msg->body, now_ns);
        return 0;
    }
    if (msg->type == MSG_KEEP_COPIES) {
        const struct msg_admin_result result = {.rc = recorder_keep_copies(rt->recorder, msg->fd)};
        (void)worker_channel_send(&rt->channels[CHILD_RPCD], MSG_ADMIN_RESULT, msg->request_id, &result, -1);
        return 0;
    }
    if (msg->type == MSG_NODE_LOG) {
        answer_node_log(rt, msg);
        return 0;
    }
    if (msg->type == MSG_SKIPPED_PEM) {
        memcpy(&rt->certificates.skipped, msg->body, sizeof rt->certificates.skipped);
        return 0;
    }
    if (msg->type == MSG_CERTIFICATES_RESULT) {
        certificate_files_on_result(&rt->certificates, msg->body);
        return 0;
    }
    if (msg->type == MSG_ASK_SETTINGS) {
        reload_on_request(&rt->reload, msg);
        return 0;
    }
    if (msg->type == MSG_SETTINGS_RESULT) {
        reload_on_result(&rt->reload, from, msg, now_ns);
        return 0;
    }
    return conductor_on_message(rt->conductor, now_ns, msg);
}

/* ---- setup ---- */

void children_init(struct runtime *rt)
{
    static const struct {
        enum proc_role role;
        size_t page_bytes;
        uint64_t start_ms;
        uint64_t drain_ms;
        bool is_optional;
    } specs[CHILD_NODE] = {
        /* Consensus gets more time to start and to stop, because reading its Raft log and finishing its writes can take
         * long on a slow disk. */
        [CHILD_CONSENSUS] = {ROLE_CONSENSUS, sizeof(struct page_consensus), 120000, 5000, false},
        [CHILD_HEALTHD] = {ROLE_HEALTHD, sizeof(struct page_health), 15000, 3000, false},
        [CHILD_RPCD] = {ROLE_RPCD, 0, 15000, 3000, false},
        [CHILD_RELAY] = {ROLE_RELAY, sizeof(struct page_relay), 15000, 500, true},
    };
    const struct child_line_style node_style = {.format = rt->opts->log_format,
                                                .role = "op-node",
                                                .prefix = "[op-node] ",
                                                .level = LOG_INFO,
                                                .secrets = &node_secrets,
                                                .node_log = &node_log};
    struct child *node = &rt->children[CHILD_NODE];

    rt->hooks = (struct child_hooks){
        .ctx = rt,
        .prepare = on_prepare,
        .spawned = on_spawned,
        .send_start = on_send_start,
        .send_drain = on_send_drain,
        .changed = on_changed,
    };
    for (unsigned i = 0; i < CHILD_NODE; i++) {
        struct child *c = &rt->children[i];
        const char *name = proc_role_name(specs[i].role);
        /* Workers write their log lines in the supervisor's format. A line in any other format comes from a library or
         * the C runtime, often before a crash, and is therefore logged as a warning. */
        const struct child_line_style style = {
            .format = rt->opts->log_format, .role = name, .prefix = "", .level = LOG_WARN};

        child_init(c, LIFE_KIND_WORKER, name, &style, &rt->hooks, rt->loop, rt->out);
        c->limits_ms[LIFE_SPAWNING] = CHILD_SPAWN_MS;
        c->limits_ms[LIFE_HANDSHAKE] = 5000;
        c->limits_ms[LIFE_STARTING] = specs[i].start_ms;
        c->limits_ms[LIFE_DRAINING] = specs[i].drain_ms;
        c->limits_ms[LIFE_TERMINATING] = 500;
        c->limits_ms[LIFE_KILLING] = 1000;
        c->backoff_cap_ms = 5000;
        c->is_optional = specs[i].is_optional;
        worker_channel_init(&rt->channels[i], specs[i].role, specs[i].page_bytes, rt->opts->log_level, c, rt->loop,
                            on_message, rt);
    }
    rt->children[CHILD_RPCD].backoff.stable_ms = RPCD_STABLE_MS;
    child_init(node, LIFE_KIND_NODE, "op-node", &node_style, &rt->hooks, rt->loop, rt->out);
    known_secrets_add(&node_secrets, rt->workers.node_token, strlen(rt->workers.node_token));
    known_secrets_find(&node_secrets, rt->opts->node_argv);
    known_secrets_find(&node_secrets, rt->op_node.envp);
    node_log.instance = clock_wall_ms();
    node->node_key = (uint64_t)crc32c(0, rt->opts->storage_dir, strlen(rt->opts->storage_dir)) << 32 |
                     crc32c(0, rt->opts->server_id, strlen(rt->opts->server_id));
    node->limits_ms[LIFE_KILLING] = GUARDIAN_DUMP_MS;
    rt->batcher_hooks = (struct child_hooks){
        .ctx = rt, .prepare = on_batcher_prepare, .spawned = on_batcher_spawned, .changed = on_batcher_changed};
    op_batcher_init_child(&rt->op_batcher, rt->opts, &rt->batcher_hooks, rt->loop, rt->out);
    rt->op_batcher.child.node_key = ~node->node_key;
    children_apply_options(rt);
}

void children_apply_options(struct runtime *rt)
{
    struct child *node = &rt->children[CHILD_NODE];
    for (unsigned i = 0; i < CHILD_NODE; i++)
        rt->channels[i].log_level = rt->opts->log_level;
    child_set_stop_timeout(node, rt->opts->node_stop_timeout_ms);
    node->backoff_cap_ms = rt->opts->node_restart_delay_max_ms;
}

void children_start_workers(struct runtime *rt)
{
    for (unsigned i = 0; i < CHILD_NODE; i++)
        if (i != CHILD_RELAY || rt->broker.relay_fd >= 0)
            child_request_start(&rt->children[i]);
}

void children_start_node_when_due(struct runtime *rt)
{
    if (rt->node_was_started || rt->op_node.argv == NULL || rt->stage != STOP_NOT_BEGUN)
        return;
    /* op-node starts after rpcd, which it calls, and after healthd, which must monitor it from the beginning. */
    if (rt->children[CHILD_RPCD].state != LIFE_RUNNING || rt->children[CHILD_HEALTHD].state != LIFE_RUNNING)
        return;
    rt->node_was_started = true;
    child_request_start(&rt->children[CHILD_NODE]);
}

/* ---- orphans ---- */

static bool is_own_child(void *ctx, pid_t pid)
{
    const struct runtime *rt = ctx;
    for (unsigned i = 0; i < CHILD_COUNT; i++) {
        if (rt->children[i].pid == pid)
            return true;
    }
    return rt->leader_hook.process.pid == pid || rt->op_batcher.child.pid == pid;
}

void children_sweep_orphans(struct runtime *rt)
{
    orphans_reap(is_own_child, rt);
    if (!rt->must_kill_orphans)
        return;
    /* When an orphan is killed, its children become orphans of the supervisor in turn. The killed orphan's exit raises
     * SIGCHLD, which repeats this sweep until no orphan is left. */
    unsigned count = orphans_kill(is_own_child, rt);
    if (count > 0)
        LOG_DEBUG("Killed processes that op-node left behind", LOG_U("count", count));
    rt->must_kill_orphans = count > 0;
}

void children_check_exits(struct runtime *rt, uint64_t now_ns)
{
    for (unsigned i = 0; i < CHILD_COUNT; i++)
        child_check_exit(&rt->children[i], now_ns);
    child_check_exit(&rt->op_batcher.child, now_ns);
    children_sweep_orphans(rt);
}
