#include "supervisor/notify/leader_hook.h"

#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "supervisor/config/env.h"
#include "supervisor/process/pid_fd.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOG_READ_BUDGET_BYTES 4096 /* The most hook output that one turn of the event loop reads. */
#define VARIABLE_SIZE (SERVER_ID_SIZE + 32)
/* The hook runs inside this wrapper script. If the supervisor is killed, the kernel sends SIGTERM only to its direct
 * child. The hook's other processes would keep running, and could finish after the hook of the restarted conductor. The
 * wrapper therefore kills its whole process group on SIGTERM. */
#define OUTER_SCRIPT "trap 'kill -s KILL 0' TERM; /bin/sh -c \"$0\" & wait $!"
#define FAILED "The leader-change hook failed"

int leader_hook_init(struct leader_hook *h, const struct options *opts, char *const envp[], struct loop *loop,
                     struct output *out, char *error, size_t error_size)
{
    *h = (struct leader_hook){
        .opts = opts,
        .search_path = env_find(envp, "PATH"),
        .loop = loop,
        .out = out,
        .log_style = {.format = opts->log_format, .role = "hook", .prefix = "[hook] ", .level = LOG_INFO},
        .log.fd = -1,
        .log_source.fd = -1,
    };
    return opts->leader_hook[0] != '\0' ? role_users_find_hook(&h->user, error, error_size) : 0;
}

void leader_hook_note_unclean_end(struct leader_hook *h, uint64_t now_ns)
{
    h->is_owed = true;
    h->leader_seen_ns = now_ns;
}

static bool is_self(const struct leader_hook *h, const char *id)
{
    return strcmp(id, h->opts->server_id) == 0;
}

/* ---- running the command ---- */

static void close_log(struct leader_hook *h)
{
    loop_remove(h->loop, &h->log_source);
    child_output_close(&h->log);
}

static void on_log_ready(void *ctx, uint32_t events)
{
    struct leader_hook *h = ctx;
    (void)events;
    if (!child_output_read(&h->log, LOG_READ_BUDGET_BYTES))
        close_log(h);
}

/* Starts the hook's shell. The hook inherits only PATH, because the supervisor's environment may hold secrets. */
static int spawn_shell(struct leader_hook *h, int null_fd, int log_fd, int directory_fd)
{
    char variables[5][VARIABLE_SIZE], path[PATH_MAX] = "", shell[] = "/bin/sh", option[] = "-c", outer[] = OUTER_SCRIPT;
    char command[sizeof h->opts->leader_hook];
    memcpy(command, h->opts->leader_hook, sizeof command);
    snprintf(variables[0], VARIABLE_SIZE, "CONDUCTOR_NODE=%s", h->opts->server_id);
    snprintf(variables[1], VARIABLE_SIZE, "CONDUCTOR_LEADER=%s", h->newest.leader);
    snprintf(variables[2], VARIABLE_SIZE, "CONDUCTOR_PREVIOUS_LEADER=%s", h->notified.leader);
    snprintf(variables[3], VARIABLE_SIZE, "CONDUCTOR_IS_LEADER=%s", is_self(h, h->newest.leader) ? "true" : "false");
    snprintf(variables[4], VARIABLE_SIZE, "CONDUCTOR_TERM=%" PRIu64, h->newest.term);
    bool has_path = h->search_path != NULL && snprintf(path, sizeof path, "PATH=%s", h->search_path) < (int)sizeof path;
    const struct spawn_spec spec = {
        .path = shell,
        .argv = (char *const[]){shell, option, outer, command, NULL},
        .envp = (char *const[]){variables[0], variables[1], variables[2], variables[3], variables[4],
                                has_path ? path : NULL, NULL},
        .fds = {null_fd, log_fd, log_fd},
        .fd_count = 3,
        .own_group = true,
        .death_signal = SIGTERM,
        .no_new_privs = true,
        .user = h->user.is_dedicated ? &h->user.user : NULL,
        .directory_fd = directory_fd,
    };
    return spawn_process(&spec, &h->process);
}

static void start(struct leader_hook *h, uint64_t now_ns)
{
    LOG_INFO("Running the leader-change hook", LOG_S("leader", h->newest.leader), LOG_U("term", h->newest.term));
    int null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC), root_fd = open("/", O_PATH | O_CLOEXEC), log_fd = -1;
    int rc = null_fd < 0 || root_fd < 0 ? -errno : child_output_open(&h->log, h->out, &h->log_style, &log_fd);
    if (rc == 0) {
        /* Keep the pipe small, because all output that remains in it when the hook exits is forwarded in one turn of
         * the event loop. */
        (void)fcntl(log_fd, F_SETPIPE_SZ, LOG_READ_BUDGET_BYTES);
        rc = loop_add(h->loop, &h->log_source, h->log.fd, EPOLLIN, on_log_ready, h);
    }
    if (rc == 0)
        rc = spawn_shell(h, null_fd, log_fd, root_fd);
    fd_close(&null_fd);
    fd_close(&root_fd);
    fd_close(&log_fd);
    if (rc < 0) {
        LOG_WARN(FAILED, LOG_S("reason", "cannot start it"), LOG_E(rc));
        close_log(h);
    }
    h->notified = h->newest;
    h->is_owed = false;
    h->started_ns = now_ns;
}

static void log_failure(const struct leader_hook *h, const siginfo_t *end, bool has_timed_out)
{
    struct spawn_failure failure;
    if (read(h->process.status_fd, &failure, sizeof failure) == (ssize_t)sizeof failure)
        LOG_WARN(FAILED, LOG_S("reason", spawn_step_text(failure.step)), LOG_E(-failure.err));
    else if (end->si_code != CLD_EXITED)
        LOG_WARN(FAILED, LOG_S("reason", has_timed_out ? "it took too long" : strsignal(end->si_status)));
    else if (end->si_status != 0)
        LOG_WARN(FAILED, LOG_I("exit_code", end->si_status));
}

static void reap_or_kill(struct leader_hook *h, bool has_timed_out)
{
    siginfo_t end = {0};
    (void)pid_fd_collect(h->process.pidfd, WNOWAIT, &end);
    if (end.si_pid == 0 && !has_timed_out)
        return;
    /* Kill the hook's process group, because its background processes could otherwise finish after the hook's next run.
     * The hook has not been reaped yet, so its pid cannot have been reused. */
    (void)kill(-h->process.pid, SIGKILL);
    (void)kill(h->process.pid, SIGKILL); /* The hook itself may have left its process group. */
    if (end.si_pid == 0)
        return;
    (void)pid_fd_collect(h->process.pidfd, 0, &end);
    close_log(h);
    log_failure(h, &end, has_timed_out);
    fd_close(&h->process.pidfd);
    fd_close(&h->process.status_fd);
    h->process.pid = 0;
}

/* ---- detecting leader changes ---- */

/* Returns whether `m` names a leader that the hook may be told about. Another member counts as soon as it is known to
 * lead. This node counts only once it has applied a log entry of its own term. */
static bool names_leader(const struct leader_hook *h, const struct msg_leadership *m)
{
    if (m->leader_id[0] == '\0')
        return false;
    return m->leader_ready != 0 || !is_self(h, m->leader_id);
}

static void update_leadership(struct leader_hook *h, const struct msg_leadership *m, bool is_stopping, uint64_t now_ns)
{
    if (is_stopping) { /* During a shutdown, the only change reported is that this node no longer leads. */
        if (is_self(h, h->newest.leader))
            h->newest.leader[0] = '\0';
    } else if (names_leader(h, m)) {
        memcpy(h->newest.leader, m->leader_id, sizeof h->newest.leader);
        h->newest.term = m->term;
        h->leader_seen_ns = now_ns;
    } else if (now_ns >= h->leader_seen_ns + HOOK_NO_LEADER_NS) {
        h->newest.leader[0] = '\0';
    }
}

void leader_hook_tick(struct leader_hook *h, const struct msg_leadership *m, bool is_stopping, uint64_t now_ns)
{
    if (h->opts->leader_hook[0] == '\0')
        return;
    update_leadership(h, m, is_stopping, now_ns);
    if (h->process.pid != 0)
        reap_or_kill(h, now_ns >= h->started_ns + (is_stopping ? HOOK_STOP_LIMIT_NS : HOOK_LIMIT_NS));
    /* The hook also runs for the same leader in a new term, because another node may have led, and run its own hook, in
     * between. */
    const bool has_changed = h->newest.term != h->notified.term || strcmp(h->newest.leader, h->notified.leader) != 0;
    const bool is_overdue = h->is_owed && (is_stopping || now_ns >= h->leader_seen_ns + HOOK_NO_LEADER_NS);
    if (h->process.pid == 0 && (has_changed || is_overdue))
        start(h, now_ns);
}
