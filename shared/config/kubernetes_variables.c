#include "shared/config/kubernetes_variables.h"

#include <fnmatch.h>
#include <string.h>

#define OURS "OP_CONDUCTOR"
#define HOST "_SERVICE_HOST="

/* Returns whether `rest`, the part of an environment entry "NAME=VALUE" after the service's name, has one of the forms
 * that Kubernetes generates for a service. */
static bool matches_form(const char *rest)
{
    static const char *const forms[] = {
        "_SERVICE_HOST=*", "_SERVICE_PORT=[0-9]*",  "_SERVICE_PORT_*=[0-9]*", "_PORT=tcp://*",          "_PORT=udp://*",
        "_PORT=sctp://*",  "_PORT_[0-9]*_TCP[=_]*", "_PORT_[0-9]*_UDP[=_]*",  "_PORT_[0-9]*_SCTP[=_]*",
    };
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++)
        if (fnmatch(forms[i], rest, 0) == 0)
            return true;
    return false;
}

static bool has_service(char *const envp[], const char *name, size_t len)
{
    for (; *envp != NULL; envp++)
        if (strncmp(*envp, name, len) == 0 && strncmp(*envp + len, HOST, strlen(HOST)) == 0)
            return true;
    return false;
}

/* An environment variable counts as injected only if it has one of the forms that Kubernetes generates for a service,
 * and the environment also has the variable <service>_SERVICE_HOST for the same service. Without the second check, an
 * operator's mistaken OP_CONDUCTOR_RPC_PORT=tcp://… would be ignored instead of rejected. */
bool kubernetes_variable_is_injected(const char *entry, char *const envp[])
{
    if (strncmp(entry, OURS, strlen(OURS)) != 0)
        return false;
    for (size_t len = strlen(OURS); entry[len] != '=' && entry[len] != '\0'; len++)
        if (entry[len] == '_' && matches_form(entry + len) && has_service(envp, entry, len))
            return true;
    return false;
}
