/* Reads the configuration of this machine's op-conductor.service. */
#include "rpcd/ctl/conductorctl.h"
#include "shared/config/env_file.h"

#include <stdlib.h>
#include <string.h>

void ctl_read_setting(const char *path, const char *name, char *ret, size_t size)
{
    struct env_file file;
    char variable[64];
    snprintf(variable, sizeof variable, "OP_CONDUCTOR_%s", name);
    const int index = env_file_read(path, &file) == 0 ? env_file_find(&file, variable) : -1;
    snprintf(ret, size, "%s", index >= 0 ? strchr(file.entries[index], '=') + 1 : "");
    env_file_free(&file);
}

void ctl_service_setting(const char *name, char *ret, size_t size)
{
    char variable[64];
    snprintf(variable, sizeof variable, "OP_CONDUCTOR_%s", name);
    const char *value = getenv(variable), *path = getenv("OP_CONDUCTOR_CONFIG");
    if (value != NULL)
        snprintf(ret, size, "%s", value);
    else
        ctl_read_setting(path != NULL && *path != '\0' ? path : CTL_CONFIGURATION, name, ret, size);
}
