/* The guardian is a process between the supervisor and the managed op-node. It ensures that a stop reaches all of
 * op-node's processes, even if op-node's command is a start script or the supervisor was killed. A leftover op-node
 * would hold its ports and database, and could keep sequencing.
 *
 * The guardian is a fork of the supervisor and the parent of op-node's command. It is a subreaper, which inherits its
 * orphaned descendants, so none can escape by daemonizing. The guardian exits once every descendant has exited or is
 * stuck in the kernel after SIGKILL. To the supervisor (child.c), the guardian's exit therefore means that op-node is
 * gone. A socket pair carries stop requests to the guardian, and reports about the command back.
 *
 * A stop passes through these stages, for as long as any descendant is left (process_tree.h delivers the signals):
 *
 *   TERM  SIGTERM, for at most --node.stop-timeout
 *   QUIT  SIGQUIT, which makes op-node write a goroutine dump, for at most GUARDIAN_DUMP_MS
 *   KILL  SIGKILL
 *
 * A stop begins in one of three ways:
 *
 * * The supervisor requests a stage.
 * * The socket pair closes, because the supervisor has died. The stop begins at TERM, and the guardian's own timers
 *   advance it. The guardian also drains op-node's output, which no longer has a reader.
 * * The command exits but leaves descendants. They get TERM if the command was ended by SIGTERM, SIGINT or SIGHUP, and
 *   otherwise KILL, so that the restart after a crash is not delayed.
 *
 * After a restart of the supervisor, the new guardian first waits for the old guardian to exit. If a guardian itself is
 * killed, the supervisor inherits and kills op-node's processes (orphans.h).
 */
#ifndef OC_SUPERVISOR_PROCESS_OP_NODE_GUARDIAN_H
#define OC_SUPERVISOR_PROCESS_OP_NODE_GUARDIAN_H

#include "supervisor/process/spawn.h"

#include <stdint.h>

/* The time between SIGQUIT and SIGKILL, in which op-node can write a goroutine dump. */
#define GUARDIAN_DUMP_MS 2000

/* The stages through which the guardian stops op-node. GUARDIAN_RUN means that no stop has begun. The guardian enters a
 * later stage on request, or when the current stage times out, and never goes back. */
enum guardian_stage { GUARDIAN_RUN, GUARDIAN_TERM, GUARDIAN_QUIT, GUARDIAN_KILL };

struct guardian_options {
    uint64_t stop_timeout_ms;
    /* Identifies this conductor: equal across its restarts, and different for other conductors on the machine. */
    uint64_t node_key;
    uint64_t wait_ms; /* How long to wait for an earlier run's guardian to exit before starting op-node. */
    int log_fd;       /* The read end of op-node's output pipe, which the guardian drains if the supervisor dies. */
};

/* The state of the managed command, which the guardian sends to the supervisor after each change. */
struct guardian_report {
    pid_t pid;
    bool is_waiting; /* Whether op-node's start had to wait for the guardian of an earlier run to exit. */
    bool has_started, has_ended;
    struct spawn_failure failure;
    int exit_code, exit_signal;
};

/* Forks a guardian that runs the command in `spec`. Returns 0 or -errno. *ret describes the guardian process, and its
 * status_fd is the `fd` for guardian_send_request and guardian_read. */
int guardian_start(const struct spawn_spec *spec, const struct guardian_options *options, struct spawned *ret);
/* Asks the guardian to advance to `stage`, and updates its stop timeout. With GUARDIAN_RUN, only the timeout
 * changes. */
void guardian_send_request(int fd, enum guardian_stage stage, uint64_t stop_timeout_ms);
/* Overwrites *report with the guardian's newest report, if one has arrived. Returns false once the guardian has
 * exited. */
bool guardian_read(int fd, struct guardian_report *report);

#endif
