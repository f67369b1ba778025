/* op-conductor --check: finds what would end a start at once. It starts nothing, and does not disturb a conductor that
 * runs with the same settings. So it cannot know whether a port is free or the storage is sound. */
#ifndef OC_SUPERVISOR_CHECK_CHECK_H
#define OC_SUPERVISOR_CHECK_CHECK_H

#include "supervisor/config/config_file.h"
#include "supervisor/process/worker_start.h"

/* Prints the result, and returns the exit code. */
int check_run(struct options *opts, const struct config_file *config, const struct options_report *report);

/* The steps return 0, or a negative code with a message in `error`. */

/* check_ports_and_paths.c: the addresses and paths that a start would take. */
int check_ports_and_paths(const struct options *opts, char *error, size_t error_size);

/* check_in_worker.c: lets a worker judge its configuration. `error` is empty if the worker has printed the cause. */
int check_in_worker(struct workers *workers, enum proc_role role, char *error, size_t error_size);
/* Logs warnings, too. */
int check_contradictions(const struct options *opts, char *const envp[], char *error, size_t error_size);

#endif
