/* Validates the address of a JSON-RPC server. Like geth's rpc.Dial, the conductor accepts HTTP, WebSocket and Unix
 * sockets. */
#include "supervisor/config/options_internal.h"

#include "shared/base/url.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

/* Returns whether `text` is the path of an IPC socket. geth treats any text without a URL scheme as a path. This
 * function is stricter, because a value such as "op-node" or "localhost:8545" is more likely a mistyped URL. */
static bool is_path(const char *text)
{
    const size_t len = strlen(text);
    if (url_is_ipc(text))
        return text[1] != '/'; /* "//host" is a URL without its scheme. */
    if (strchr(text, ':') != NULL)
        return false;
    const bool has_ipc_suffix = len > 4 && strcmp(text + len - 4, ".ipc") == 0;
    return text[0] == '.' || has_ipc_suffix;
}

/* Makes a socket path absolute, because the workers have another working directory. Returns NULL, or a description of
 * the error. */
static const char *make_absolute(char path[CONFIG_URL_SIZE])
{
    char directory[PATH_MAX] = "";
    struct sockaddr_un address;
    if (!url_is_ipc(path) && getcwd(directory, sizeof directory) == NULL)
        return "is relative to a directory that no longer exists; use an absolute path";
    const int len = snprintf(address.sun_path, sizeof address.sun_path, "%s%s%s", directory,
                             strlen(directory) > 1 ? "/" : "", path);
    if (len < 0 || (size_t)len >= sizeof address.sun_path)
        return "is too long for a Unix socket, whose absolute path may have at most 107 bytes";
    memcpy(path, address.sun_path, (size_t)len + 1);
    return NULL;
}

const char *options_check_endpoint(char endpoint[CONFIG_URL_SIZE])
{
    if (is_path(endpoint))
        return make_absolute(endpoint);
    if (!url_has_websocket_scheme(endpoint))
        return "must start with http:// or https://, ws:// or wss://, or be the path of an IPC socket";
    if (!url_is_websocket(endpoint))
        return "has no valid host and port, or contains whitespace (in a password, write %40 for @ and %2F for /)";
    return NULL;
}
