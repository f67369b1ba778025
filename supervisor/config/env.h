/* The environment variables that belong to the flags. Pure. */
#ifndef OC_SUPERVISOR_CONFIG_ENV_H
#define OC_SUPERVISOR_CONFIG_ENV_H

#include <stdbool.h>

#define ENV_PREFIX "OP_CONDUCTOR"
#define ENV_NAME_SIZE 128

/* "raft.server.id" -> "OP_CONDUCTOR_RAFT_SERVER_ID". */
void env_name_from_flag(const char *flag_name, char ret_name[ENV_NAME_SIZE]);

/* The value of `name` in envp, or NULL. Borrowed from envp. Like getenv, it returns the first match. The
 * name ends at its NUL or at '='. */
const char *env_find(char *const envp[], const char *name);

/* The index in flag_table of the flag that an entry "NAME=VALUE" sets, or -1. */
int env_find_flag(const char *entry);

/* Whether an entry "NAME=VALUE" starts with OP_CONDUCTOR but belongs to no flag. */
bool env_is_unknown(const char *entry);

#endif
