/* The supervisor's event loop, its signals and its shared page. */
#include "supervisor/wiring/runtime_internal.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

/* If a turn of the event loop starts this much later than planned, the supervisor is assumed to have been suspended or
 * starved of CPU. The workers then get that much more time to answer their pings. */
#define LATE_NS (50 * MS_NS)
#define DROP_REPORT_EVERY_NS (10000 * MS_NS)
/* The interval between attempts to write the log while its disk is full. */
#define FULL_RETRY_NS (100 * MS_NS)
/* How often the shared page's counters and memory usage are refreshed. State changes are published immediately. */
#define PUBLISH_EVERY_NS (1000 * MS_NS)

/* ---- signals ---- */

static void on_signal(void *ctx, uint32_t events)
{
    struct runtime *rt = ctx;
    struct signalfd_siginfo info;
    (void)events;
    while (read(rt->signal_fd, &info, sizeof info) == (ssize_t)sizeof info) {
        uint64_t now_ns = clock_mono_ns();

        if (info.ssi_signo == SIGCHLD)
            children_check_exits(rt, now_ns);
        else if (info.ssi_signo == SIGHUP && reload_on_signal(&rt->reload))
            LOG_DEBUG("Reloading after SIGHUP");
        else if (rt->stage == STOP_NOT_BEGUN)
            stop_processes_begin(rt, now_ns, 0, strsignal((int)info.ssi_signo));
        else
            stop_processes_skip_wait(rt, now_ns);
    }
}

static int watch_signals(struct runtime *rt)
{
    static const int watched[] = {SIGTERM, SIGINT, SIGHUP, SIGCHLD};
    sigset_t set;
    sigemptyset(&set);
    for (size_t i = 0; i < sizeof watched / sizeof watched[0]; i++)
        sigaddset(&set, watched[i]);
    /* An ignored SIGCHLD is inherited from the parent, and would make the kernel reap the children and discard their
     * exit codes. SIGHUP is not reset, so that nohup works. */
    (void)signal(SIGCHLD, SIG_DFL);
    if (sigprocmask(SIG_BLOCK, &set, NULL) < 0)
        return -errno;
    (void)signal(SIGPIPE, SIG_IGN);
    rt->signal_fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
    if (rt->signal_fd < 0)
        return -errno;
    return loop_add(rt->loop, &rt->signal_source, rt->signal_fd, EPOLLIN, on_signal, rt);
}

/* ---- the shared page and the log ---- */

void runtime_publish(struct runtime *rt, uint64_t now_ns)
{
    struct process_usage node = {.resident_bytes = 0};
    for (unsigned i = 0; i < CHILD_COUNT; i++)
        child_fill_page(&rt->children[i], &rt->status.children[i]);
    if (rt->status.children[CHILD_NODE].pid > 0)
        (void)process_usage_read((pid_t)rt->status.children[CHILD_NODE].pid, &node);
    rt->status.children[CHILD_NODE].resident_bytes = node.resident_bytes;
    rt->status.certificates_refused = rt->certificates.is_rejected || rt->reload.are_certificates_rejected;
    rt->status.relay_port = rt->broker.relay_port;
    snprintf(rt->status.relay_host, sizeof rt->status.relay_host, "%s", rt->relay_host);
    rt->status.log_dropped_total = output_dropped_count(rt->out);
    rt->status.log_queued_bytes = output_queued_bytes(rt->out);
    rt->status.loop_times = rt->loop_times;
    page_publish(rt->page, &rt->status, now_ns);
    rt->status_changed = false;
    rt->published_ns = now_ns;
}

static void update_page(struct runtime *rt, uint64_t now_ns)
{
    if (rt->status_changed)
        rt->status = *conductor_page(rt->conductor);
    if (rt->status_changed || now_ns >= rt->published_ns + PUBLISH_EVERY_NS)
        runtime_publish(rt, now_ns);
    else
        page_beat(rt->page, now_ns);
}

static void on_stdout_ready(void *ctx, uint32_t events)
{
    /* This callback only has to wake the event loop, because every turn ends with flush_log. */
    (void)ctx;
    (void)events;
}

/* Writes buffered log lines without blocking. Returns the time of the next attempt, or UINT64_MAX if nothing is left or
 * epoll will report that standard output is writable. */
static uint64_t flush_log(struct runtime *rt, uint64_t now_ns)
{
    uint64_t dropped = output_dropped_count(rt->out);
    if (dropped != rt->reported_drops && now_ns >= rt->next_drop_report_ns && output_queued_bytes(rt->out) == 0) {
        LOG_WARN("Log lines were dropped because the standard output is too slow",
                 LOG_U("count", dropped - rt->reported_drops));
        rt->reported_drops = dropped;
        rt->next_drop_report_ns = now_ns + DROP_REPORT_EVERY_NS;
    }
    if (!output_flush(rt->out)) {
        loop_remove(rt->loop, &rt->stdout_source);
        return UINT64_MAX;
    }
    /* If standard output is a regular file, epoll cannot watch it, and a timer retries the write instead. */
    if (rt->stdout_source.fd < 0 &&
        loop_add(rt->loop, &rt->stdout_source, STDOUT_FILENO, EPOLLOUT, on_stdout_ready, rt) < 0)

        return now_ns + (output_is_out_of_space(rt->out) ? FULL_RETRY_NS : MS_NS);
    return UINT64_MAX;
}

/* Asks systemd for the time that the workers may take to start. Consensus may read its Raft log for longer than
 * systemd's default TimeoutStartSec, and would be killed at the same point of every start. The request is not repeated
 * when a worker restarts, so that a start that keeps failing still ends. */
static void report_starting(struct runtime *rt)
{
    uint64_t limit_ms = 0;
    for (unsigned i = 0; i < CHILD_NODE; i++)
        limit_ms = max_u64(limit_ms, child_start_limit_ms(&rt->children[i]));
    service_manager_send_and_extend(&rt->service_manager, "STATUS=starting", limit_ms);
}

static void report_ready(struct runtime *rt)
{
    if (rt->has_reported_ready || rt->stage != STOP_NOT_BEGUN)
        return;
    for (unsigned i = 0; i < CHILD_NODE; i++) {
        if (rt->children[i].state != LIFE_RUNNING && !rt->children[i].is_optional)
            return;
    }
    rt->has_reported_ready = true;
    LOG_INFO("OpConductor started", LOG_S("server", rt->opts->server_id), LOG_S("version", options_version()));
    options_log_l1(rt->opts);
    service_manager_send(&rt->service_manager, "READY=1\nSTATUS=running");
}

static void send_certificates(struct runtime *rt, uint64_t now_ns)
{
    struct worker_channel *consensus = &rt->channels[CHILD_CONSENSUS];
    const struct msg_empty empty = {0};
    if (rt->children[CHILD_CONSENSUS].state != LIFE_RUNNING)
        return;
    int fd = certificate_files_poll(&rt->certificates, now_ns);
    if (fd < 0)
        return;
    (void)worker_channel_send(consensus, MSG_CERTIFICATES, 0, &empty, fd);
    fd_close(&fd);
}

/* ---- the event loop ---- */

/* Runs one turn of the event loop, which does all work that is due. Returns the latest time at which the next turn must
 * start. */
static uint64_t turn(struct runtime *rt, uint64_t now_ns, uint64_t overslept_ns)
{
    children_start_node_when_due(rt);
    for (unsigned i = 0; i < CHILD_NODE; i++)
        worker_channel_tick(&rt->channels[i], now_ns, overslept_ns);
    for (unsigned i = 0; i < CHILD_COUNT; i++)
        child_tick(&rt->children[i], now_ns);
    children_tick_batcher(rt, now_ns);
    children_sweep_orphans(rt);
    reload_tick(&rt->reload, now_ns);
    send_certificates(rt, now_ns);
    if (admin_socket_repair(&rt->admin, now_ns))
        broker_replace_admin_socket(&rt->broker, rt->admin.fd);
    uint64_t deadline_ns = broker_tick(&rt->broker, now_ns);
    conductor_set_rpcd_cut_off(rt->conductor, now_ns, broker_is_rpcd_cut_off(&rt->broker, now_ns));
    deadline_ns = min_u64(deadline_ns, conductor_tick(rt->conductor, now_ns));
    /* Ping the workers right after conductor_tick, which sends this node's status report to the consensus worker, so
     * that the consensus worker wakes only once for both messages. */
    for (unsigned i = 0; i < CHILD_NODE; i++)
        worker_channel_ping(&rt->channels[i], rt->status.leader != 0, now_ns);
    stop_processes_advance(rt, now_ns);
    report_ready(rt);
    update_page(rt, now_ns);
    leader_hook_tick(&rt->leader_hook, conductor_leadership(rt->conductor), rt->stage >= STOP_CONSENSUS, now_ns);
    /* Tick the channels again, so that the loop waits for writability on each channel whose messages were queued in
     * this turn. */
    for (unsigned i = 0; i < CHILD_NODE; i++) {
        worker_channel_tick(&rt->channels[i], now_ns, 0);
        deadline_ns = min_u64(deadline_ns, worker_channel_next_deadline(&rt->channels[i]));
    }
    for (unsigned i = 0; i < CHILD_COUNT; i++)
        deadline_ns = min_u64(deadline_ns, child_next_deadline(&rt->children[i]));
    deadline_ns = min_u64(deadline_ns, child_next_deadline(&rt->op_batcher.child));
    deadline_ns = min_u64(deadline_ns, stop_processes_deadline(rt));
    /* No message announces a change to the consensus worker's shared page, so the loop must wake regularly to read it.
     * While this node leads, the loop wakes every PAGE_BEAT_MS. Otherwise it is enough to wake for the workers'
     * pings. */
    const uint64_t page_poll_ms = rt->status.leader ? PAGE_BEAT_MS : WORKER_CHANNEL_PING_EVERY_MS;
    deadline_ns = min_u64(deadline_ns, now_ns + page_poll_ms * MS_NS);
    deadline_ns = min_u64(deadline_ns, service_manager_tick(&rt->service_manager, now_ns));
    return min_u64(deadline_ns, flush_log(rt, now_ns));
}

/* Runs the event loop until the shutdown is complete. Returns the supervisor's exit code. */
static int run_loop(struct runtime *rt)
{
    uint64_t now_ns = clock_mono_ns();
    uint64_t overslept_ns = 0;
    report_starting(rt);
    children_start_workers(rt);
    for (;;) {
        uint64_t deadline_ns = turn(rt, now_ns, overslept_ns);
        uint64_t begun_ns = now_ns;
        if (rt->stage == STOP_DONE && rt->leader_hook.process.pid == 0)
            return rt->exit_code;
        int rc = loop_turn(rt->loop, now_ns, deadline_ns);
        if (rc < 0) {
            LOG_CRIT("The supervisor's event loop failed", LOG_E(rc));
            return 1;
        }
        uint64_t planned_ns = max_u64(deadline_ns, now_ns);
        now_ns = clock_mono_ns();
        page_histogram_add(&rt->loop_times, (now_ns - begun_ns) / 1000);
        overslept_ns = now_ns > planned_ns + LATE_NS ? now_ns - planned_ns : 0;
    }
}

int runtime_run(struct options *opts, const struct config_file *config, struct output *out)
{
    static struct runtime runtime;
    struct runtime *rt = &runtime;
    char error[512] = "";
    *rt = (struct runtime){
        .opts = opts,
        .out = out,
        .signal_fd = -1,
        .signal_source.fd = -1,
        .stdout_source.fd = -1,
        .spawn_control_fd = -1,
        .spawn_config_fd = -1,
        .broker.rpc_fd = -1,
        .broker.metrics_fd = -1,
        .broker.relay_fd = -1,
        .relay_host = "",
        .admin.fd = -1,
        .service_manager.fd = -1,
    };
    int rc = setup_make(rt, config, error, sizeof error);
    if (rc == 0)
        rc = watch_signals(rt);
    if (rc < 0) {
        LOG_CRIT("Application failed", LOG_S("message", error), LOG_E(rc));
        rc = 1;
    } else {
        service_manager_open(&rt->service_manager, clock_mono_ns());
        rc = run_loop(rt);
        LOG_INFO("OpConductor stopped", LOG_S("server", opts->server_id), LOG_I("exit_code", rc));
    }
    setup_free(rt);
    return rc;
}
