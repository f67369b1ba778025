/* Creates a process with an exact set of fds, default signals, no capabilities of its own and, if asked, its own
 * process group and user. */
#ifndef OC_SUPERVISOR_PROCESS_SPAWN_H
#define OC_SUPERVISOR_PROCESS_SPAWN_H

#include "supervisor/process/find_user.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define SPAWN_FDS_MAX 8

/* Everything is borrowed from the caller. */
struct spawn_spec {
    const char *path; /* of the executable; not searched in PATH */
    char *const *argv;
    char *const *envp;
    int fds[SPAWN_FDS_MAX]; /* fds[i] becomes fd i; all others are closed */
    unsigned fd_count;
    bool own_group;          /* a new process group, so that its children can be killed with it */
    int death_signal;        /* sent to it when its parent dies; 0: none */
    bool no_new_privs;       /* set PR_SET_NO_NEW_PRIVS */
    const struct user *user; /* NULL: the supervisor's user */
    int directory_fd; /* its working directory; 0: the supervisor's, or its user's home if it may not enter that */
};

enum spawn_step {
    SPAWN_STEP_FDS = 1,
    SPAWN_STEP_GROUP,
    SPAWN_STEP_USER,
    SPAWN_STEP_PRCTL,
    SPAWN_STEP_EXEC,
    SPAWN_STEP_GUARDIAN
};

/* What the child writes to its status pipe if it cannot exec. If exec succeeds, the pipe ends without data. */
struct spawn_failure {
    int step; /* enum spawn_step */
    int err;  /* errno */
};

struct spawned {
    pid_t pid;
    int pidfd;
    int status_fd; /* non-blocking; gives a struct spawn_failure or end of file */
};

/* Does not wait for exec. Returns 0, or -errno if there is no process. The caller closes the fds in *ret. */
int spawn_process(const struct spawn_spec *spec, struct spawned *ret);

/* Forks a child that calls `run` with all signals blocked. `run` must not return. Sets ret->status_fd to -1, and
 * returns like spawn_process. */
int spawn_fork(void (*run)(void *ctx), void *ctx, struct spawned *ret);
/* For such a child: fds[i] becomes fd i, and all others are closed. Returns 0, or -1 with errno. */
int spawn_keep_only(const int *fds, unsigned count);

/* An error message for a failed step, such as "cannot execute it". */
const char *spawn_step_text(int step);

/* Finds an executable like execvp: a name with a slash is a path, others are searched in `path_list` (the value of
 * PATH; NULL: a default). Writes the path to `ret`. Returns 0, -ENOENT, -EACCES or -ENAMETOOLONG. */
int spawn_find_program(const char *name, const char *path_list, char *ret, size_t ret_size);

#endif
