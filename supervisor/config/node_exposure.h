/* Keeps the secrets of the managed op-node and op-batcher off their command lines, which every local user can read,
 * and op-node's admin API off the network. Both work through variables, which a client uses only where its command has
 * no flag. */
#ifndef OC_SUPERVISOR_CONFIG_NODE_EXPOSURE_H
#define OC_SUPERVISOR_CONFIG_NODE_EXPOSURE_H

#include "supervisor/config/options.h"

/* A command and its environment. The arrays and `text` are owned, and the other strings are borrowed. */
struct private_command {
    char **argv, **envp;
    char *text; /* The added variables. */
};

/* Copies opts->node_argv and `envp`. The flags with secrets become variables, and the RPC of each kind of client gets a
 * loopback address unless a variable names one. Returns 0 or -ENOMEM. The caller frees *ret in either case. */
int private_command_make(const struct options *opts, char *const envp[], struct private_command *ret);
/* The same for opts->batcher_argv, without the address. */
int private_command_make_batcher(const struct options *opts, char *const envp[], struct private_command *ret);
void private_command_free(struct private_command *command);

#endif
