/* Parses --rpc.allowed-origins, the list of browser origins that may call the RPC (CORS). */
#include "supervisor/config/options_internal.h"

#include "shared/base/err.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define HOST_PORT_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789.-_:[]"

/* Converts an origin in place to the form that browsers send: lower case, without a default port or a final slash.
 * Returns false if the text is not a valid origin. */
static bool normalise(char *origin)
{
    for (char *c = origin; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    const bool is_tls = strncmp(origin, "https://", 8) == 0;
    if (!is_tls && strncmp(origin, "http://", 7) != 0)
        return strcmp(origin, "*") == 0;
    char *host = origin + (is_tls ? 8 : 7);
    const size_t len = strspn(host, HOST_PORT_CHARACTERS);
    if (len == 0 || *host == ':' || (host[len] != '\0' && strcmp(host + len, "/") != 0))
        return false;
    host[len] = '\0';
    char *port = strrchr(host, ':');
    if (port != NULL && strcmp(port, is_tls ? ":443" : ":80") == 0)
        *port = '\0';
    return true;
}

int options_read_origins(struct options *opts, const struct given *given, char *err, size_t err_size)
{
    struct origin_list *list = &opts->allowed_origins;
    const char *at = given_text(given, "rpc.allowed-origins");
    while (at != NULL && *(at += strspn(at, LIST_SEPARATORS)) != '\0') {
        const size_t len = strcspn(at, LIST_SEPARATORS);
        if (list->count == ORIGINS_MAX) {
            snprintf(err, err_size, "invalid config: --rpc.allowed-origins has more than %d origins", ORIGINS_MAX);
            return OC_ESYNTAX;
        }
        char *origin = list->origins[list->count++];
        snprintf(origin, ORIGIN_SIZE, "%.*s", (int)len, at);
        if (len >= ORIGIN_SIZE || !normalise(origin)) {
            snprintf(err, err_size,
                     "invalid config: entry %u of --rpc.allowed-origins is not a valid origin; want http:// or "
                     "https://, a host "
                     "without wildcards, and an optional port, such as https://dashboard.example",
                     (unsigned)list->count);
            return OC_ESYNTAX;
        }
        if (strcmp(origin, "*") == 0 && opts->jwt_secret_path[0] == '\0')
            options_warn(opts, "",
                         "Any web page that an operator opens can stop the chain. List the origins in "
                         "--rpc.allowed-origins, or use tokens (--rpc.jwt-secret)");
        at += len;
    }
    return 0;
}
