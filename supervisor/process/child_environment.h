/* Builds and checks the environments of the child processes. The functions have no side effects. */
#ifndef OC_SUPERVISOR_PROCESS_CHILD_ENVIRONMENT_H
#define OC_SUPERVISOR_PROCESS_CHILD_ENVIRONMENT_H

#include <stdbool.h>
#include <stddef.h>

/* Builds a worker's environment from a short allowlist of variables, which excludes proxies and secrets. Returns a
 * NULL-terminated array that points into `envp`, or NULL when out of memory. The caller frees the array with one
 * free(). */
char **child_environment_build_worker(char *const envp[]);

/* Builds op-node's environment: `envp` without the variables of op-conductor, op-batcher and the service manager, plus
 * variables that make op-node start with its sequencer stopped and use the conductor at `rpc_url`, or none if that is
 * NULL. With `json_log`, op-node logs JSON by default. Returns a NULL-terminated array, which the caller frees with one
 * free(), or NULL when out of memory. */
char **child_environment_build_node(char *const envp[], const char *rpc_url, bool json_log);

struct default_variable {
    const char *name, *value; /* Nothing is set if `value` is NULL. */
};

/* Builds op-batcher's environment: `envp` without the variables of op-conductor, the service manager and op-node, plus
 * those `defaults` that are missing or empty there. `entry`, unless it is NULL, is borrowed and added as it is. The
 * result is like that of child_environment_build_node(). */
char **child_environment_build_batcher(char *const envp[], const struct default_variable *defaults, size_t count,
                                       char *entry);

/* Rejects an environment that could make op-node start as a running sequencer. Returns 0, or OC_ESYNTAX with a message
 * in `error`. options_check does the same for op-node's arguments. */
int child_environment_check_node(char *const envp[], char *error, size_t error_size);

#endif
