/* Runs one supervised process (see child.h). */
#include "supervisor/process/child.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/worker/worker.h"
#include "supervisor/output/last_lines.h"
#include "supervisor/process/pid_fd.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* The most output that is read from one child per turn of the event loop, so that a child that logs endlessly cannot
 * starve the others. */
#define LOG_READ_BUDGET_BYTES ((size_t)256 << 10)

void child_init(struct child *c, enum life_kind kind, const char *name, const struct child_line_style *log_style,
                const struct child_hooks *hooks, struct loop *loop, struct output *out)
{
    *c = (struct child){
        .kind = kind,
        .name = name,
        .log_style = *log_style,
        .hooks = hooks,
        .loop = loop,
        .out = out,
        .state = LIFE_DOWN,
        .deadline_ns = UINT64_MAX,
        .pidfd = -1,
        .status_fd = -1,
        .log.fd = -1,
        .pid_source.fd = -1,
        .status_source.fd = -1,
        .log_source.fd = -1,
    };
}

/* ---- signals ---- */

static void send_signal(struct child *c, int sig)
{
    if (c->pidfd >= 0)
        (void)pid_fd_send_signal(c->pidfd, sig);
}

static void advance_stop(struct child *c, enum guardian_stage stage)
{
    if (c->kind == LIFE_KIND_NODE)
        guardian_send_request(c->status_fd, stage, c->limits_ms[LIFE_TERMINATING]);
    else
        send_signal(c, stage == GUARDIAN_TERM ? SIGTERM : SIGKILL);
    send_signal(c, SIGCONT);
}

/* Returns the longest time that a guardian can need to stop op-node: the stop timeout, plus the SIGQUIT and SIGKILL
 * stages. */
static uint64_t longest_stop_ms(const struct child *c)
{
    return c->limits_ms[LIFE_TERMINATING] + 2 * (uint64_t)GUARDIAN_DUMP_MS;
}

void child_set_stop_timeout(struct child *c, uint64_t timeout_ms)
{
    c->limits_ms[LIFE_TERMINATING] = timeout_ms > 0 ? timeout_ms : 1;
    c->limits_ms[LIFE_SPAWNING] = longest_stop_ms(c) + CHILD_SPAWN_MS;
    if (c->pid != 0)
        advance_stop(c, GUARDIAN_RUN);
}

uint64_t child_stop_limit_ms(const struct child *c, uint64_t now_ns)
{
    uint64_t terminating_ms = c->limits_ms[LIFE_TERMINATING];
    /* A stop that is under way keeps its deadline, even if a reload has shortened the stop timeout since. */
    if (c->state == LIFE_TERMINATING)
        terminating_ms = max_u64(terminating_ms, saturating_sub(c->deadline_ns, now_ns) / MS_NS);
    /* op-node spends one period of LIFE_KILLING after SIGQUIT, and another after SIGKILL. */
    return c->limits_ms[LIFE_DRAINING] + terminating_ms + 2 * c->limits_ms[LIFE_KILLING];
}

/* ---- starting ---- */

uint64_t child_start_limit_ms(const struct child *c)
{
    return c->limits_ms[LIFE_SPAWNING] + c->limits_ms[LIFE_HANDSHAKE] + c->limits_ms[LIFE_STARTING];
}

static void on_exit_ready(void *ctx, uint32_t events)
{
    (void)events;
    child_check_exit(ctx, clock_mono_ns());
}

static void on_log_ready(void *ctx, uint32_t events)
{
    struct child *c = ctx;
    (void)events;
    if (!child_output_read(&c->log, LOG_READ_BUDGET_BYTES)) {
        loop_remove(c->loop, &c->log_source);
        child_output_close(&c->log);
    }
}

/* Reads the guardian's newest report. Returns whether the guardian can send further reports. */
static bool read_guardian(struct child *c)
{
    const bool was_waiting = c->report.is_waiting;
    const bool is_open = guardian_read(c->status_fd, &c->report);
    if (c->report.is_waiting && !was_waiting)
        LOG_WARN("Waiting until the op-node of this conductor's previous run has stopped", LOG_S("process", c->name));
    c->last_pid = c->report.pid;
    c->failure = c->report.failure;
    return is_open;
}

static void read_status(struct child *c)
{
    if (c->status_fd < 0)
        return;
    if (c->kind == LIFE_KIND_NODE && read_guardian(c))
        return;
    /* A worker's status pipe yields either a complete struct spawn_failure, or end of file if exec succeeded. */
    if (c->kind == LIFE_KIND_WORKER && read(c->status_fd, &c->failure, sizeof c->failure) != (ssize_t)sizeof c->failure)
        c->failure = (struct spawn_failure){0};
    loop_remove(c->loop, &c->status_source);
    fd_close(&c->status_fd);
}

static void on_status_ready(void *ctx, uint32_t events)
{
    struct child *c = ctx;
    (void)events;
    read_status(c);
    const bool has_started = c->kind == LIFE_KIND_NODE ? c->report.has_started : c->failure.err == 0;
    if (has_started)
        child_event(c, clock_mono_ns(), LIFE_EV_EXEC_OK);
}

static int start_process(const struct child *c, const struct spawn_spec *spec, struct spawned *ret)
{
    const struct guardian_options guardian = {.stop_timeout_ms = c->limits_ms[LIFE_TERMINATING],
                                              .node_key = c->node_key,
                                              .wait_ms = c->backoff.was_ever_ready ? 0 : longest_stop_ms(c),
                                              .log_fd = c->log.fd};
    return c->kind == LIFE_KIND_NODE ? guardian_start(spec, &guardian, ret) : spawn_process(spec, ret);
}

static int watch_process(struct child *c, const struct spawned *s)
{
    c->pid = s->pid;
    c->last_pid = c->kind == LIFE_KIND_WORKER ? s->pid : 0;
    c->pidfd = s->pidfd;
    c->status_fd = s->status_fd;
    int rc = loop_add(c->loop, &c->pid_source, c->pidfd, EPOLLIN, on_exit_ready, c);
    if (rc == 0)
        rc = loop_add(c->loop, &c->status_source, c->status_fd, EPOLLIN, on_status_ready, c);
    if (rc == 0)
        rc = loop_add(c->loop, &c->log_source, c->log.fd, EPOLLIN, on_log_ready, c);
    return rc;
}

static bool is_final(const struct child *c, int exec_err, int code, int sig)
{
    return !c->is_optional && backoff_is_final(&c->backoff, c->kind == LIFE_KIND_WORKER, exec_err, code, sig);
}

static void fail_start(struct child *c, uint64_t now_ns, int rc, const char *error)
{
    bool no_program = rc == -ENOENT || rc == -EACCES;
    c->failures++;
    c->hooks->spawned(c->hooks->ctx, c, false);
    child_output_close(&c->log);
    snprintf(c->reason, sizeof c->reason, "%s", error);
    if (no_program && is_final(c, -rc, 0, 0)) {
        c->exit_code = WORKER_EXIT_TRY_LATER; /* An upgrade may be replacing the program. */
        c->exit_signal = 0;
        child_event(c, now_ns, LIFE_EV_GIVE_UP);
        return;
    }
    c->delay_ms = backoff_on_exit(&c->backoff, false, 0, c->backoff_cap_ms, (uint32_t)now_ns);
    child_event(c, now_ns, LIFE_EV_SPAWN_FAILED);
}

static void spawn(struct child *c, uint64_t now_ns)
{
    struct spawn_spec spec = {.fd_count = 3};
    char error[512] = "";
    struct spawned spawned = {.pidfd = -1, .status_fd = -1};
    int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    int log_fd = -1;
    c->incarnation++;
    c->spawned_ns = now_ns;
    c->ready_ns = 0;
    c->last_pid = 0;
    c->failure = (struct spawn_failure){0};
    c->final_code = 0;
    c->kill_reason = NULL;
    c->wants_dump = false;
    c->report = (struct guardian_report){0};
    c->reason[0] = '\0';
    int rc = null_fd < 0 ? -errno : child_output_open(&c->log, c->out, &c->log_style, &log_fd);
    spec.fds[0] = null_fd;
    spec.fds[1] = spec.fds[2] = log_fd;
    if (rc == 0)
        rc = c->hooks->prepare(c->hooks->ctx, c, &spec, error, sizeof error);
    if (rc == 0)
        rc = start_process(c, &spec, &spawned);
    fd_close(&log_fd);
    fd_close(&null_fd);
    if (rc < 0) {
        fail_start(c, now_ns, rc, error[0] ? error : err_text(rc));
        return;
    }
    rc = watch_process(c, &spawned);
    c->hooks->spawned(c->hooks->ctx, c, true);
    if (rc < 0)
        child_request_kill(c, "its file descriptors cannot be watched");
    LOG_DEBUG("Process started", LOG_S("process", c->name), LOG_I("process_id", c->pid),
              LOG_U("incarnation", c->incarnation));
}

/* ---- actions of the state table ---- */

static const char *describe_kill(const struct child *c, enum life_event event)
{
    if (c->kill_reason != NULL)
        return c->kill_reason;
    return event == LIFE_EV_TIMEOUT ? "it took too long" : "it must stop at once";
}

static void act(struct child *c, uint64_t now_ns, enum life_event event, enum life_action action)
{
    switch (action) {
    case LIFE_ACT_SPAWN:
        spawn(c, now_ns);
        break;
    case LIFE_ACT_SEND_START:
        c->hooks->send_start(c->hooks->ctx, c);
        break;
    case LIFE_ACT_DRAIN:
        c->hooks->send_drain(c->hooks->ctx, c, c->deadline_ns);
        break;
    case LIFE_ACT_TERM:
        advance_stop(c, GUARDIAN_TERM);
        break;
    case LIFE_ACT_QUIT:
        LOG_WARN(event == LIFE_EV_HUNG ? "Process hangs: requesting a stack dump"
                                       : "Process did not stop in time: requesting a stack dump",
                 LOG_S("process", c->name), LOG_I("process_id", c->last_pid));
        advance_stop(c, GUARDIAN_QUIT);
        break;
    case LIFE_ACT_KILL:
        LOG_WARN("Killing process", LOG_S("process", c->name), LOG_I("process_id", c->last_pid),
                 LOG_S("reason", describe_kill(c, event)));
        advance_stop(c, GUARDIAN_KILL);
        break;
    case LIFE_ACT_DELAY:
        c->deadline_ns = now_ns + c->delay_ms * MS_NS;
        break;
    default:
        break;
    }
}

void child_event(struct child *c, uint64_t now_ns, enum life_event event)
{
    struct life_step step = lifecycle_next(c->kind, c->state, event);
    enum lifecycle_state old = c->state;
    if (step.ignored)
        return;
    c->state = step.next;
    uint64_t limit_ms = c->limits_ms[c->state];
    c->deadline_ns = limit_ms != 0 ? now_ns + limit_ms * MS_NS : UINT64_MAX;
    if (c->state == LIFE_RUNNING)
        c->ready_ns = now_ns;
    /* LIFE_ACT_SPAWN runs after the `changed` hook, because a failed spawn changes the state again, and the hook must
     * see the two changes in order. */
    if (step.action != LIFE_ACT_SPAWN)
        act(c, now_ns, event, step.action);
    if (old != c->state)
        c->hooks->changed(c->hooks->ctx, c, old, now_ns);
    if (step.action == LIFE_ACT_SPAWN)
        act(c, now_ns, event, step.action);
}

/* ---- process exit ---- */

static void release_process(struct child *c)
{
    loop_remove(c->loop, &c->pid_source);
    loop_remove(c->loop, &c->log_source);
    read_status(c);
    loop_remove(c->loop, &c->status_source);
    fd_close(&c->status_fd);
    fd_close(&c->pidfd);
    child_output_close(&c->log);
    c->pid = 0;
}

bool child_exit_was_requested(const struct child *c)
{
    return c->restart_requested || !c->should_run;
}

void child_describe_exit(const struct child *c, char *ret, size_t size)
{
    char how[256];
    if (c->failure.err != 0)
        snprintf(how, sizeof how, "%s: %s", spawn_step_text(c->failure.step), err_text(-c->failure.err));
    else if (c->exit_signal != 0)
        snprintf(how, sizeof how, "ended by signal %d (%s)", c->exit_signal, strsignal(c->exit_signal));
    else
        snprintf(how, sizeof how, "exit code %d", c->exit_code);
    if (child_exit_was_requested(c))
        snprintf(ret, size, "%s, as asked", how);
    else
        snprintf(ret, size, "%s%s%s", how, c->kill_reason != NULL ? ": " : "",
                 c->kill_reason != NULL ? c->kill_reason : "");
}

/* Describes the exit and the process's last log line in c->reason, unless a reason is already set. */
static void explain_failure(struct child *c)
{
    char how[256], last_line[LAST_LINE_BYTES];
    if (c->reason[0] != '\0')
        return;
    child_describe_exit(c, how, sizeof how);
    last_lines_extract_message(c->log.last_lines.last, last_line, sizeof last_line);
    snprintf(c->reason, sizeof c->reason, "%s: %s%s%s", c->name, how, last_line[0] != '\0' ? ": " : "", last_line);
}

static void decide_after_exit(struct child *c, uint64_t now_ns)
{
    bool was_ready = c->ready_ns != 0;
    bool was_requested = child_exit_was_requested(c);
    int code = c->final_code != 0 ? c->final_code : c->exit_code;
    int sig = c->final_code != 0 ? 0 : c->exit_signal;
    if (was_requested) {
        if (was_ready)
            c->backoff.was_ever_ready = true;
        c->delay_ms = 0;
    } else {
        c->failures++;
        c->delay_ms = backoff_on_exit(&c->backoff, was_ready, was_ready ? (now_ns - c->ready_ns) / MS_NS : 0,
                                      c->backoff_cap_ms, (uint32_t)now_ns);
    }
    c->ready_ns = 0;
    c->restart_requested = false;
    if (!c->should_run) {
        child_event(c, now_ns, LIFE_EV_STAY_DOWN);
    } else if (!was_requested && is_final(c, c->failure.err, code, sig)) {
        explain_failure(c);
        c->exit_code = code;
        c->exit_signal = sig;
        child_event(c, now_ns, LIFE_EV_GIVE_UP);
    } else {
        child_event(c, now_ns, LIFE_EV_RETRY);
    }
}

void child_check_exit(struct child *c, uint64_t now_ns)
{
    siginfo_t info;
    if (c->pidfd < 0 || pid_fd_collect(c->pidfd, 0, &info) < 0)
        return;
    if (info.si_pid == 0) {
        /* The child is alive, but the SIGCHLD may mean that it was suspended. A suspended worker misses its pings and
         * is killed. op-node's guardian receives no pings and would stay suspended, so resume it here. */
        if (c->kind == LIFE_KIND_NODE)
            send_signal(c, SIGCONT);
        return;
    }
    c->exit_code = info.si_code == CLD_EXITED ? info.si_status : 0;
    c->exit_signal = info.si_code == CLD_EXITED ? 0 : info.si_status;
    release_process(c);
    c->has_lost_guardian = c->kind == LIFE_KIND_NODE && c->exit_signal != 0;
    if (c->report.has_ended) {
        c->exit_code = c->report.exit_code;
        c->exit_signal = c->report.exit_signal;
    } else if (c->has_lost_guardian) {
        c->kill_reason = "its guardian process was killed";
    }
    child_event(c, now_ns, LIFE_EV_EXITED);
    decide_after_exit(c, now_ns);
}

/* ---- requests and deadlines ---- */

void child_request_start(struct child *c)
{
    c->should_run = true;
    c->start_requested = true;
    c->stop_requested = false;
}

void child_request_stop(struct child *c)
{
    c->should_run = false;
    c->start_requested = false;
    c->restart_requested = false;
    c->stop_requested = true;
}

void child_request_restart(struct child *c)
{
    c->should_run = true;
    c->start_requested = true; /* A restart also starts a child that is not running. */
    c->stop_requested = true;
    c->restart_requested = true;
}

void child_request_kill(struct child *c, const char *why)
{
    if (c->kill_reason == NULL && lifecycle_is_alive(c->state))
        c->kill_reason = why;
}

void child_request_dump(struct child *c, const char *why)
{
    if (c->kill_reason == NULL)
        c->wants_dump = true;
    child_request_kill(c, why);
}

static bool is_kill_due(const struct child *c)
{
    return c->kill_reason != NULL && c->state != LIFE_KILLING && lifecycle_is_alive(c->state);
}

/* Returns whether a requested start can be executed now. During a restart, the start waits until the old process has
 * exited. */
static bool is_start_due(const struct child *c)
{
    return c->start_requested && !c->restart_requested;
}

void child_tick(struct child *c, uint64_t now_ns)
{
    if (c->kill_reason != NULL && c->wants_dump)
        child_event(c, now_ns, LIFE_EV_HUNG);
    if (is_kill_due(c))
        child_event(c, now_ns, LIFE_EV_FAULT);
    if (c->stop_requested) {
        bool alive = lifecycle_is_alive(c->state);
        c->stop_requested = false;
        /* A restart that is requested during the backoff delay needs no LIFE_EV_STOP, because no process runs. The
         * LIFE_EV_START below ends the delay immediately. */
        if (alive || !c->should_run)
            child_event(c, now_ns, LIFE_EV_STOP);
        if (!alive)
            c->restart_requested = false;
    }
    if (is_start_due(c)) {
        c->start_requested = false;
        child_event(c, now_ns, LIFE_EV_START);
    }
    if (now_ns >= c->deadline_ns)
        child_event(c, now_ns, LIFE_EV_TIMEOUT);
}

uint64_t child_next_deadline(const struct child *c)
{
    if (is_start_due(c) || c->stop_requested || is_kill_due(c))
        return 0;
    return c->deadline_ns;
}

bool child_is_down_for_good(const struct child *c)
{
    return (c->state == LIFE_DOWN || c->state == LIFE_FAILED) && !c->start_requested;
}

void child_fill_page(const struct child *c, struct page_child *ret)
{
    *ret = (struct page_child){
        .state = (uint32_t)c->state,
        .pid = c->pid != 0 ? (uint32_t)c->last_pid : 0,
        .incarnation = c->incarnation,
        .restarts = c->incarnation > 0 ? c->incarnation - 1 : 0,
        .failures = c->failures,
        .is_stopped = !c->should_run && c->incarnation > 0,
        .spawned_ms = c->spawned_ns / MS_NS,
    };
}
