/* Reads the configuration of this machine's op-conductor.service. */
#include "rpcd/conductorctl/conductorctl.h"
#include "shared/config/env_file.h"
#include "shared/config/kubernetes_variables.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *find_file(void)
{
    const char *path = getenv("OP_CONDUCTOR_CONFIG");
    return path != NULL && *path != '\0' ? path : CTL_CONFIGURATION;
}

bool ctl_read_setting(const char *path, const char *name, char *ret, size_t size)
{
    struct env_file file;
    char variable[64];
    snprintf(variable, sizeof variable, "OP_CONDUCTOR_%s", name);
    const int index = env_file_read(path, &file) == 0 ? env_file_find(&file, variable) : -1;
    snprintf(ret, size, "%s", index >= 0 ? strchr(file.entries[index], '=') + 1 : "");
    env_file_free(&file);
    return index >= 0;
}

bool ctl_service_setting(const char *name, char *ret, size_t size)
{
    char start[64];
    snprintf(start, sizeof start, "OP_CONDUCTOR_%s=", name);
    for (char *const *entry = environ; *entry != NULL; entry++) {
        if (strncmp(*entry, start, strlen(start)) != 0 || kubernetes_variable_is_injected(*entry, environ))
            continue;
        snprintf(ret, size, "%s", *entry + strlen(start));
        return true;
    }
    return ctl_read_setting(find_file(), name, ret, size);
}

void ctl_warn_of_bad_line(void)
{
    struct env_file file;
    if (env_file_read(find_file(), &file) == 0 && file.bad_line != 0)
        fprintf(stderr, "conductorctl: warning: line %u of %s: %s\n", file.bad_line, find_file(), file.problem);
    env_file_free(&file);
}
