/* Kubernetes gives each pod variables for all services of its namespace. Those of a service named op-conductor-rpc look
 * like settings: OP_CONDUCTOR_RPC_PORT=tcp://10.0.0.1:8545. Pure. */
#ifndef OC_SHARED_CONFIG_KUBERNETES_VARIABLES_H
#define OC_SHARED_CONFIG_KUBERNETES_VARIABLES_H

#include <stdbool.h>

/* Whether the entry "NAME=VALUE" of `envp` is such a variable, and its name begins like ours. */
bool kubernetes_variable_is_injected(const char *entry, char *const envp[]);

#endif
