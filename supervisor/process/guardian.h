/* The guardian is the parent of the managed command. That command may be a script, so signals, the stop timeout and the
 * clean-up apply to all its descendants. The guardian is a process of its own, so that it can still do all that after
 * the supervisor was killed. It is a fork of the supervisor, and exits when the last descendant has. */
#ifndef OC_SUPERVISOR_PROCESS_GUARDIAN_H
#define OC_SUPERVISOR_PROCESS_GUARDIAN_H

#include "supervisor/process/spawn.h"

#include <stdint.h>

/* The time between SIGQUIT and SIGKILL, for a goroutine dump. */
#define GUARDIAN_DUMP_MS 2000

/* A stop only moves forward. The guardian also enters the next stage by itself when one has lasted too long. */
enum guardian_stage { GUARDIAN_RUN, GUARDIAN_TERM, GUARDIAN_QUIT, GUARDIAN_KILL };

struct guardian_options {
    uint64_t stop_timeout_ms;
    uint64_t node_key; /* the same for each run of this conductor, and different for other conductors on the machine */
    uint64_t wait_ms;  /* how long the start may wait for the guardian of an earlier run to finish */
    int log_fd;        /* the end of the command's output that the supervisor reads */
};

/* All that the guardian has seen of the command. */
struct guardian_report {
    pid_t pid;
    bool is_waiting; /* for an earlier guardian */
    bool has_started, has_ended;
    struct spawn_failure failure;
    int exit_code, exit_signal;
};

/* Like spawn_process, but *ret describes the guardian. Its status_fd is for the two functions below. */
int guardian_start(const struct spawn_spec *spec, const struct guardian_options *options, struct spawned *ret);
/* GUARDIAN_RUN only changes the timeout. */
void guardian_send_request(int fd, enum guardian_stage stage, uint64_t stop_timeout_ms);
/* Replaces *report if there is a newer one. Returns false if no more will come. */
bool guardian_read(int fd, struct guardian_report *report);

#endif
