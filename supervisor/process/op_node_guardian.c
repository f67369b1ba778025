#include "supervisor/process/op_node_guardian.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/time_limits.h"
#include "supervisor/process/process_tree.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

/* The guardian's name must not contain "op-conductor", so that `pkill -9 op-conductor` spares the guardian. */
#define PROCESS_NAME "oc-guardian"
/* How often the guardian looks for descendants while it stops op-node. Polling is needed, because the kernel sends no
 * notification when an orphaned descendant becomes the guardian's child. */
#define POLL_MS 20
#define ARGUMENTS_MAX_BYTES (128 << 10)

/* The guardian's file descriptors. Numbers 0 to 2 are the standard input, output and error of op-node's command. */
enum { FD_CONTROL = 3, FD_LOG, FD_COUNT };

struct request {
    uint64_t stage;
    uint64_t stop_timeout_ms;
};

struct guardian {
    struct spawn_spec spec;
    struct guardian_options options;
    int control_fd;
    bool has_supervisor;
    enum guardian_stage stage, requested_stage;
    uint64_t stage_end_ns;
    int signal_fd, status_fd;
    struct process_tree tree;
    struct guardian_report report;
};

/* ---- in the guardian process, which must not log, because it has only a copy of the supervisor's log buffer ---- */

static void send_report(const struct guardian *g)
{
    (void)send(g->control_fd, &g->report, sizeof g->report, MSG_NOSIGNAL);
}

static _Noreturn void fail(struct guardian *g, int rc)
{
    g->report.failure = (struct spawn_failure){.step = SPAWN_STEP_GUARDIAN, .err = -rc};
    g->report.has_ended = true;
    send_report(g);
    _exit(0);
}

static void request_stage(struct guardian *g, enum guardian_stage stage)
{
    if (stage > g->requested_stage && stage <= GUARDIAN_KILL)
        g->requested_stage = stage;
}

static void read_requests(struct guardian *g)
{
    struct request request;
    ssize_t n;
    while ((n = read(g->control_fd, &request, sizeof request)) == (ssize_t)sizeof request) {
        g->options.stop_timeout_ms = request.stop_timeout_ms;
        request_stage(g, (enum guardian_stage)request.stage);
    }
    if (n < 0 && errno == EAGAIN)
        return;
    g->has_supervisor = false;
    request_stage(g, GUARDIAN_TERM);
}

/* Waits until the guardian of this conductor's previous run has exited. If a killed conductor is restarted immediately,
 * its old op-node is still stopping, and holds the ports and the database, so a new op-node would fail repeatedly. As a
 * lock, each guardian binds an abstract socket name, which the kernel releases when the guardian exits. */
static void await_earlier_guardian(struct guardian *g)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    const uint64_t end_ns = clock_mono_ns() + g->options.wait_ms * MS_NS;
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    snprintf(name.sun_path + 1, sizeof name.sun_path - 1, PROCESS_NAME "-%016" PRIx64, g->options.node_key);
    while (bind(fd, (const struct sockaddr *)&name, sizeof name) < 0 && errno == EADDRINUSE &&
           clock_mono_ns() < end_ns) {
        if (!g->report.is_waiting) {
            g->report.is_waiting = true;
            send_report(g);
        }
        (void)poll(&(struct pollfd){.fd = g->control_fd, .events = POLLIN}, 1, POLL_MS);
        read_requests(g);
        if (g->requested_stage != GUARDIAN_RUN)
            fail(g, -ECANCELED);
    }
}

static int detach(struct guardian *g)
{
    const int open_fds[FD_COUNT] = {g->spec.fds[0], g->spec.fds[1], g->spec.fds[2], g->control_fd, g->options.log_fd};
    sigset_t exits;
    (void)prctl(PR_SET_NAME, PROCESS_NAME, 0, 0, 0);
    /* This call fails on a system without subreapers. The failure is ignored, because the supervisor made the same call
     * at startup (orphans_adopt) and logged a warning. */
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
    if (setpgid(0, 0) < 0 || spawn_keep_only(open_fds, FD_COUNT) < 0)
        return -errno;
    g->control_fd = FD_CONTROL;
    for (int fd = 0; fd < FD_CONTROL; fd++)
        g->spec.fds[fd] = fd;
    sigemptyset(&exits);
    sigaddset(&exits, SIGCHLD);
    g->signal_fd = signalfd(-1, &exits, SFD_NONBLOCK | SFD_CLOEXEC);
    return g->signal_fd < 0 ? -errno : 0;
}

/* Overwrites the command line that the guardian inherited from the supervisor, so that `pkill -f op-conductor` does not
 * match the guardian. Call this only after starting op-node, because op-node's arguments are part of that command
 * line. */
static void erase_arguments(void)
{
    /* The kernel places the environment strings directly after the argument strings, so environ[0] marks the end of the
     * arguments. */
    const uintptr_t begin = (uintptr_t)program_invocation_name, end = (uintptr_t)environ[0];
    if (end > begin + sizeof PROCESS_NAME && end - begin <= ARGUMENTS_MAX_BYTES)
        (void)strncpy(program_invocation_name, PROCESS_NAME, end - begin);
}

static void start_command(struct guardian *g)
{
    struct spawned command;
    const int rc = spawn_process(&g->spec, &command);
    if (rc < 0)
        fail(g, rc);
    fd_close(&command.pidfd);
    g->status_fd = command.status_fd;
    g->tree.root = g->report.pid = command.pid;
    g->tree.has_root = g->tree.has_group = true;
}

static void read_status(struct guardian *g)
{
    if (g->status_fd < 0)
        return;
    const ssize_t n = read(g->status_fd, &g->report.failure, sizeof g->report.failure);
    if (n < 0 && errno == EAGAIN)
        return;
    fd_close(&g->status_fd);
    g->report.has_started = n == 0;
    send_report(g);
}

static void handle_root_exit(struct guardian *g, const siginfo_t *end)
{
    const int sig = end->si_code == CLD_EXITED ? 0 : end->si_status;
    read_status(g);
    g->tree.has_root = false;
    g->report.has_ended = true;
    g->report.exit_code = sig == 0 ? end->si_status : 0;
    g->report.exit_signal = sig;
    send_report(g);
    /* If op-node's command exits without a stop request, it may leave descendants, such as the op-node of a start
     * script. If a stop signal ended the command, they are stopped gracefully too. Otherwise they are killed, so that
     * the restart after a crash is not delayed. */
    if (g->requested_stage == GUARDIAN_RUN) {
        const bool is_stop_signal = sig == SIGTERM || sig == SIGINT || sig == SIGHUP;
        request_stage(g, is_stop_signal ? GUARDIAN_TERM : GUARDIAN_KILL);
    }
}

/* Reaps all children that have exited. Returns whether the guardian still has a child. */
static bool reap(struct guardian *g)
{
    struct signalfd_siginfo signal;
    (void)!read(g->signal_fd, &signal, sizeof signal);
    for (;;) {
        siginfo_t end = {0};
        if (waitid(P_ALL, 0, &end, WEXITED | WNOHANG) < 0)
            return false;
        if (end.si_pid == 0)
            return true;
        if (g->tree.has_root && end.si_pid == g->tree.root)
            handle_root_exit(g, &end);
    }
}

static void advance_stop(struct guardian *g, uint64_t now_ns)
{
    if (g->stage != GUARDIAN_RUN && now_ns >= g->stage_end_ns)
        request_stage(g, g->stage + 1);
    const bool is_new = g->requested_stage != g->stage;
    g->stage = g->requested_stage;
    if (is_new)
        g->stage_end_ns = now_ns + (g->stage == GUARDIAN_TERM ? g->options.stop_timeout_ms : GUARDIAN_DUMP_MS) * MS_NS;
    if (g->stage == GUARDIAN_KILL) {
        process_tree_kill(&g->tree);
    } else if (g->stage != GUARDIAN_RUN) {
        if (is_new)
            process_tree_begin_stop(&g->tree, g->stage == GUARDIAN_TERM ? SIGTERM : SIGQUIT, now_ns);
        process_tree_continue_stop(&g->tree, now_ns);
    }
}

/* Drains op-node's output after the supervisor has died. Without a reader, op-node's next log line would block it, or
 * end it with SIGPIPE, in the middle of its shutdown. */
static void discard_output(void)
{
    static char discarded[64 << 10];
    (void)!read(FD_LOG, discarded, sizeof discarded);
}

static _Noreturn void run_guardian(void *ctx)
{
    struct guardian *g = ctx;
    const int rc = detach(g);
    if (rc < 0)
        fail(g, rc);
    await_earlier_guardian(g);
    start_command(g);
    erase_arguments();
    for (;;) {
        struct pollfd fds[] = {{.fd = g->has_supervisor ? FD_CONTROL : FD_LOG, .events = POLLIN},
                               {.fd = g->signal_fd, .events = POLLIN},
                               {.fd = g->status_fd, .events = POLLIN}};
        (void)poll(fds, sizeof fds / sizeof fds[0], g->stage == GUARDIAN_RUN ? -1 : POLL_MS);
        if (g->has_supervisor)
            read_requests(g);
        else
            discard_output();
        read_status(g);
        const bool has_children = reap(g);
        const uint64_t now_ns = clock_mono_ns();
        /* Stop waiting for a descendant that survives SIGKILL because it is stuck in the kernel, so that op-node can
         * still be restarted. */
        const bool is_overdue = g->stage == GUARDIAN_KILL && !g->tree.has_root && now_ns >= g->stage_end_ns;
        if (!has_children || is_overdue)
            break;
        advance_stop(g, now_ns);
    }
    /* On a system without subreapers, orphaned descendants do not become the guardian's children, and may still be
     * running. Kill those that remain in the process group of op-node's command. */
    process_tree_kill(&g->tree);
    _exit(0);
}

/* ---- in the supervisor process ---- */

int guardian_start(const struct spawn_spec *spec, const struct guardian_options *options, struct spawned *ret)
{
    int control[2];
    int rc = fd_make_socketpair(control);
    if (rc < 0)
        return rc;
    struct guardian g = {.spec = *spec, .options = *options, .control_fd = control[1], .has_supervisor = true};
    rc = spawn_fork(run_guardian, &g, ret);
    fd_close(&control[1]);
    if (rc < 0)
        fd_close(&control[0]);
    ret->status_fd = control[0];
    return rc;
}

void guardian_send_request(int fd, enum guardian_stage stage, uint64_t stop_timeout_ms)
{
    const struct request request = {.stage = stage, .stop_timeout_ms = stop_timeout_ms};
    (void)send(fd, &request, sizeof request, MSG_NOSIGNAL);
}

bool guardian_read(int fd, struct guardian_report *report)
{
    for (;;) {
        const ssize_t n = read(fd, report, sizeof *report);
        /* If the guardian exited with a request unread, one read fails with ECONNRESET. The guardian's last reports can
         * still be read afterwards. */
        if (n < 0 && errno != ECONNRESET)
            return errno == EAGAIN;
        if (n == 0)
            return false;
    }
}
