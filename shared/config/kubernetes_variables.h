/* Recognizes the environment variables that Kubernetes injects into a pod for each service of its namespace. They must
 * be ignored, because those of a service named op-conductor-rpc look like settings:
 * OP_CONDUCTOR_RPC_PORT=tcp://10.0.0.1:8545. */
#ifndef OC_SHARED_CONFIG_KUBERNETES_VARIABLES_H
#define OC_SHARED_CONFIG_KUBERNETES_VARIABLES_H

#include <stdbool.h>

/* Returns whether the entry "NAME=VALUE" of `envp` is a Kubernetes service variable whose name begins with
 * OP_CONDUCTOR. */
bool kubernetes_variable_is_injected(const char *entry, char *const envp[]);

#endif
