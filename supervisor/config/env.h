/* Maps flags to their environment variables, and looks up variables. The functions have no side effects. */
#ifndef OC_SUPERVISOR_CONFIG_ENV_H
#define OC_SUPERVISOR_CONFIG_ENV_H

#include <stdbool.h>

#define ENV_PREFIX "OP_CONDUCTOR"
#define ENV_NAME_SIZE 128

/* Writes the name of a flag's variable. For example, "raft.server.id" gives "OP_CONDUCTOR_RAFT_SERVER_ID". */
void env_name_from_flag(const char *flag_name, char ret_name[ENV_NAME_SIZE]);

/* Returns the value of the first variable in `envp` that is called `name`, or NULL. The result points into `envp`.
 * `name` ends at its NUL or at '='. */
const char *env_find(char *const envp[], const char *name);

/* Returns the index in flag_table of the flag that an entry "NAME=VALUE" sets, or -1 if the entry sets none. */
int env_find_flag(const char *entry);

/* Returns whether an entry "NAME=VALUE" starts with OP_CONDUCTOR but belongs to no flag. */
bool env_is_unknown(const char *entry);

/* Returns whether the name of an entry "NAME=VALUE" has the conductor's prefix in another spelling, such as
 * op_conductor_ or OPCONDUCTOR_. */
bool env_is_misspelt(const char *entry);

#endif
