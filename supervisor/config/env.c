/* Maps flags to their environment variables (see env.h). */
#include "supervisor/config/env.h"

#include "supervisor/config/flags_and_defaults.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

void env_name_from_flag(const char *flag_name, char ret_name[ENV_NAME_SIZE])
{
    static const char prefix[] = ENV_PREFIX "_";
    size_t n = sizeof prefix - 1;
    memcpy(ret_name, prefix, n);
    for (; *flag_name != '\0' && n < ENV_NAME_SIZE - 1; flag_name++)
        ret_name[n++] = *flag_name == '.' || *flag_name == '-' ? '_' : (char)toupper((unsigned char)*flag_name);
    ret_name[n] = '\0';
}

const char *env_find(char *const envp[], const char *name)
{
    size_t len = strcspn(name, "=");
    for (; envp != NULL && *envp != NULL; envp++) {
        if (strncmp(*envp, name, len) == 0 && (*envp)[len] == '=')
            return *envp + len + 1;
    }
    return NULL;
}

int env_find_flag(const char *entry)
{
    const size_t len = strcspn(entry, "=");
    char name[ENV_NAME_SIZE];
    for (unsigned i = 0; i < flag_count; i++) {
        env_name_from_flag(flag_table[i].name, name);
        if (strlen(name) == len && memcmp(name, entry, len) == 0)
            return (int)i;
    }
    return -1;
}

bool env_is_unknown(const char *entry)
{
    if (strncmp(entry, ENV_PREFIX, sizeof ENV_PREFIX - 1) != 0)
        return false;
    /* Every --override.* flag is accepted, even if flag_table does not list it. */
    if (strncmp(entry, ENV_PREFIX "_OVERRIDE_", strlen(ENV_PREFIX "_OVERRIDE_")) == 0)
        return false;
    return env_find_flag(entry) < 0;
}

bool env_is_misspelt(const char *entry)
{
    if (strncmp(entry, ENV_PREFIX, strlen(ENV_PREFIX)) == 0 || strncasecmp(entry, "OP", 2) != 0)
        return false;
    const char *rest = entry + 2 + strspn(entry + 2, "_-");
    if (strncasecmp(rest, "CONDUCTOR", strlen("CONDUCTOR")) != 0)
        return false;
    /* Kubernetes sets OPCONDUCTOR_PORT and others for a Service called opconductor, but never a name in lower case. */
    char name[ENV_NAME_SIZE];
    snprintf(name, sizeof name, "OP_%.*s", (int)strcspn(rest, "="), rest);
    return strcspn(entry, "abcdefghijklmnopqrstuvwxyz") < strcspn(entry, "=") || env_find_flag(name) >= 0;
}
