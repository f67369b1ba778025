/* Runs a worker with --check to validate its own configuration. The supervisor cannot validate certificates or host
 * names itself, because it links no OpenSSL and resolves no names. */
#include "supervisor/check/check.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/worker/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

/* How long a worker may take to validate its configuration. The time is long, because DNS may be slow. */
#define ANSWER_MS 60000

/* Waits for the worker to exit, and returns 0 if it succeeded. `end_fd` is the read end of a pipe whose only writer is
 * the worker, so it becomes readable when the worker exits. */
static int await_message(const struct spawned *worker, const char *path, int end_fd, char *error, size_t error_size)
{
    struct spawn_failure failure;
    int status = 0;
    const bool has_ended = poll(&(struct pollfd){.fd = end_fd, .events = POLLIN}, 1, ANSWER_MS) == 1;
    if (!has_ended)
        (void)kill(worker->pid, SIGKILL);
    if (waitpid(worker->pid, &status, 0) == worker->pid && status == 0)
        return 0;
    if (WIFEXITED(status) && WEXITSTATUS(status) == WORKER_EXIT_CONFIG)
        *error = '\0';
    else if (read(worker->status_fd, &failure, sizeof failure) == (ssize_t)sizeof failure)
        snprintf(error, error_size, "%s: %s: %s", path, spawn_step_text(failure.step), err_text(-failure.err));
    else
        snprintf(error, error_size, "%s %s", path, has_ended ? "does not run: install it again" : "does not answer");
    return OC_ESYNTAX;
}

int check_in_worker(struct workers *workers, enum proc_role role, char *error, size_t error_size)
{
    char argument[] = WORKER_CHECK_ARGUMENT;
    char *const argv[] = {workers->path, argument, NULL};
    struct spawn_spec spec = {.fds = {STDIN_FILENO, STDERR_FILENO, STDERR_FILENO}};
    struct spawned worker = {.pidfd = -1, .status_fd = -1};
    int end[2] = {-1, -1}, config_fd = -1;
    (void)signal(SIGCHLD, SIG_DFL); /* With an inherited SIG_IGN, the kernel would discard the worker's exit code. */
    snprintf(error, error_size, "cannot ask %s: out of processes or file descriptors", proc_role_name(role));
    int rc = pipe2(end, O_CLOEXEC) < 0 ? -errno : 0;
    if (rc == 0)
        rc = workers_prepare(workers, role, 1, end[1], &config_fd, &spec, error, error_size);
    spec.argv = argv;
    if (rc == 0)
        rc = spawn_process(&spec, &worker);
    fd_close(&end[1]);
    if (rc == 0)
        rc = await_message(&worker, workers->path, end[0], error, error_size);
    fd_close(&end[0]);
    fd_close(&config_fd);
    fd_close(&worker.pidfd);
    fd_close(&worker.status_fd);
    return rc;
}
