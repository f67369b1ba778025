/* The user name and the command that conductorctl sends with its calls, and the CAs that it trusts for HTTPS. */
#include "rpcd/conductorctl/conductorctl.h"
#include "shared/curl/authorities.h"

#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The default CA certificates. The installer writes CA_PATH, for the CA that signs the members' mTLS certificates.
 * `conductorctl pki issue` writes RPC_CA_PATH, for the CA that signs the certificates of RPC ports. */
#define CA_PATH "/etc/op-conductor/tls/ca.crt"
#define RPC_CA_PATH "/etc/op-conductor/tls/rpc/ca.crt"

void ctl_format_user_header(char *ret, size_t size)
{
    const char *name = getenv("SUDO_USER");
    if (name == NULL || name[0] == '\0') {
        const struct passwd *user = getpwuid(geteuid());
        name = user != NULL ? user->pw_name : NULL;
    }
    if (name != NULL)
        snprintf(ret, size, "X-Conductor-User: %.64s", name);
    else
        snprintf(ret, size, "X-Conductor-User: %u", (unsigned)geteuid());
    /* Unprintable characters are replaced, because a line break would inject another header. */
    for (char *at = ret; *at != '\0'; at++)
        if (*at < ' ' || *at > '~')
            *at = '?';
}

static char command_header[96];

void ctl_set_command(const struct ctl_request *req)
{
    static const char PLAIN[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    /* A name with a line break would inject another header. */
    const bool is_plain = req->member != NULL && req->member[strspn(req->member, PLAIN)] == '\0';
    snprintf(command_header, sizeof command_header, "X-Conductor-Command: %s%s%s%s%s%s", req->command,
             req->is_all ? " --all" : "", req->is_rolling ? " --rolling" : "", req->is_forced ? " --force" : "",
             is_plain ? " " : "", is_plain ? req->member : "");
}

const char *ctl_command_header(void)
{
    return command_header[0] != '\0' ? command_header : NULL;
}

static const char *named_ca;

void ctl_set_ca_file(const char *ca)
{
    named_ca = ca;
}

static bool add_if_readable(const char *path)
{
    if (access(path, R_OK) != 0)
        return false;
    authorities_add_file("the conductor's configuration", path);
    return true;
}

static void add_defaults(void)
{
    char path[CTL_RPC_SIZE], beside[CTL_RPC_SIZE + 16];
    ctl_service_setting("CONSENSUS_TLS_CA", path, sizeof path);
    if (!add_if_readable(path))
        (void)add_if_readable(CA_PATH);
    ctl_service_setting("RPC_TLS_CERT", path, sizeof path);
    const char *slash = strrchr(path, '/');
    snprintf(beside, sizeof beside, "%.*s/ca.crt", slash != NULL ? (int)(slash - path) : 0, path);
    if (slash == NULL || !add_if_readable(beside))
        (void)add_if_readable(RPC_CA_PATH);
}

const char *ctl_load_authorities(void)
{
    static bool is_loaded;
    const char *variable = getenv("CONDUCTORCTL_CA");
    if (is_loaded)
        return authorities_load();
    is_loaded = true;
    if (named_ca != NULL)
        authorities_add_file("--ca", named_ca);
    else if (variable != NULL && variable[0] != '\0')
        authorities_add_file("CONDUCTORCTL_CA", variable);
    else
        add_defaults();
    const char *problem = authorities_load();
    authorities_load_system();
    return problem;
}
