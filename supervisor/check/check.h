/* Implements op-conductor --check, which finds the problems that would make startup fail immediately. The check starts
 * no service, and does not disturb a conductor that is running with the same settings. It therefore cannot test whether
 * a port is free or the storage is intact. */
#ifndef OC_SUPERVISOR_CHECK_CHECK_H
#define OC_SUPERVISOR_CHECK_CHECK_H

#include "supervisor/config/config_file.h"
#include "supervisor/process/worker_start.h"

/* Runs all checks and prints the result. Returns the exit code of op-conductor. */
int check_run(struct options *opts, const struct config_file *config, const struct options_report *report);

/* Each of the following checks returns 0, or a negative code with a message in `error`. */

/* Checks the listen addresses, ports and paths that op-conductor would use. */
int check_ports_and_paths(const struct options *opts, char *error, size_t error_size);

/* Runs the worker of `role` with --check, so that it validates its part of the configuration and exits. On failure,
 * `error` is empty if the worker has already printed the cause. */
int check_in_worker(struct workers *workers, enum proc_role role, char *error, size_t error_size);
/* Checks for settings that contradict each other. A contradiction that may be intended is only logged as a warning. */
int check_contradictions(const struct options *opts, char *const envp[], char *error, size_t error_size);

#endif
