/* Creates a process with an exact set of fds, default signals, no capabilities of its own and, if asked, its own
 * process group and user. */
#ifndef OC_SUPERVISOR_PROCESS_SPAWN_H
#define OC_SUPERVISOR_PROCESS_SPAWN_H

#include "supervisor/process/find_user.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define SPAWN_FDS_MAX 8

/* Describes the process to create. All pointers and fds are borrowed from the caller. */
struct spawn_spec {
    const char *path; /* The path of the executable. PATH is not searched. */
    char *const *argv;
    char *const *envp;
    int fds[SPAWN_FDS_MAX]; /* fds[i] becomes fd i in the child. All other fds are closed. */
    unsigned fd_count;
    bool own_group;          /* Create a process group, so that the child's descendants can be killed with it. */
    int death_signal;        /* The signal that the child receives when its parent dies, or 0 for none. */
    bool no_new_privs;       /* Set PR_SET_NO_NEW_PRIVS, so that setuid programs gain no privileges. */
    bool has_io_priority;    /* Raise the child's I/O priority as far as the supervisor's capabilities allow. */
    const struct user *user; /* The user to run as, or NULL for the supervisor's user. */
    /* An fd of the child's working directory. If 0, the child inherits the supervisor's working directory, or uses the
     * home directory of `user` if that user may not enter it. */
    int directory_fd;
};

enum spawn_step {
    SPAWN_STEP_FDS = 1,
    SPAWN_STEP_GROUP,
    SPAWN_STEP_USER,
    SPAWN_STEP_PRCTL,
    SPAWN_STEP_EXEC,
    SPAWN_STEP_GUARDIAN
};

/* The record that a child writes to its status pipe if it fails before or at exec. If exec succeeds, the pipe closes
 * without data. */
struct spawn_failure {
    int step; /* The enum spawn_step that failed. */
    int err;  /* The errno of the failed step. */
};

struct spawned {
    pid_t pid;
    int pidfd;
    int status_fd; /* A non-blocking pipe that yields a struct spawn_failure, or end of file after a successful exec. */
};

/* Creates the process, without waiting for its exec. Returns 0, or -errno if no process was created. The caller closes
 * the fds in *ret. */
int spawn_process(const struct spawn_spec *spec, struct spawned *ret);

/* Forks a child that calls `run` with all signals blocked. `run` must not return. Returns 0, or -errno if no process
 * was created. ret->status_fd is set to -1. */
int spawn_fork(void (*run)(void *ctx), void *ctx, struct spawned *ret);
/* In a child of spawn_fork, makes fds[i] fd number i, and closes all other fds. Returns 0, or -1 with errno set. */
int spawn_keep_only(const int *fds, unsigned count);

/* Returns the error message for a failed enum spawn_step, such as "cannot execute it". */
const char *spawn_step_text(int step);

/* Finds an executable as execvp does, and writes its path to `ret`. A name with a slash is used as a path. Other names
 * are searched in `path_list`, which is the value of PATH, or NULL for a default. Returns 0, -ENOENT, -EACCES or
 * -ENAMETOOLONG. */
int spawn_find_program(const char *name, const char *path_list, char *ret, size_t ret_size);

#endif
