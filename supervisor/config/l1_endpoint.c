/* Chooses the L1 endpoint: --l1.rpc, or else the one that the managed op-node uses. Providers put keys into the path,
 * the query or the password of such a URL, so no message here repeats any part of it. */
#include "supervisor/config/options_internal.h"

#include "shared/base/err.h"
#include "shared/base/url.h"

#include <stdio.h>
#include <string.h>

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Why healthd cannot ask this URL. NULL: it can. */
static const char *find_obstacle(const char *url)
{
    if (starts_with(url, "ws://") || starts_with(url, "wss://"))
        return "is a WebSocket URL";
    if (!starts_with(url, "http://") && !starts_with(url, "https://"))
        return "does not start with http:// or https://";
    if (strlen(url) >= CONFIG_URL_SIZE)
        return "is too long";
    for (const char *c = url; *c != '\0'; c++)
        if ((unsigned char)*c <= ' ')
            return "contains whitespace";
    const struct url_server server = url_find_server(url);
    if (server.host[0] == '\0' || server.port == 0)
        return "has no valid host and port (in a password, write %40 for @ and %2F for /)";
    return NULL;
}

/* op-node's built-in default is left out, because that is also the default address of our own RPC. */
static void take_node_url(struct options *opts, const struct given *given)
{
    const char *url = options_find_node_setting(opts, given->envp, CLIENT_L1_FLAG_LONG, NULL);
    for (unsigned kind = 0; kind < CLIENT_KIND_COUNT && url == NULL; kind++)
        if (opts->node_kind <= CLIENT_UNKNOWN || opts->node_kind == kind)
            url = options_find_node_setting(opts, given->envp, CLIENT_L1_FLAG, client_of(kind)->l1_variable);
    const char *obstacle = url != NULL ? find_obstacle(url) : "is not in its command or in OP_NODE_L1_ETH_RPC";
    if (obstacle == NULL)
        snprintf(opts->l1_rpc, sizeof opts->l1_rpc, "%s", url);
    else
        options_warn(opts, "",
                     "This node cannot ask L1 about reorgs, because op-node's L1 address %s. Set --l1.rpc to an "
                     "http:// or https:// URL of L1, or to none",
                     obstacle);
}

int options_read_l1(struct options *opts, const struct given *given, char *err, size_t err_size)
{
    const char *text = given_text(given, "l1.rpc");
    char url[CONFIG_URL_SIZE + 2]; /* what is cut here is too long in any case */
    const size_t len = (size_t)snprintf(url, sizeof url, "%s", text != NULL ? text : "");
    if (len > 0 && len < sizeof url && url[len - 1] == '\n') /* as in a secret that was made from a file */
        url[len - 1] = '\0';
    if (*url == '\0') {
        if (opts->node_argv != NULL)
            take_node_url(opts, given);
        return 0;
    }
    if (strcmp(url, "none") == 0)
        return 0;
    const char *obstacle = find_obstacle(url);
    if (obstacle != NULL) {
        snprintf(err, err_size, "invalid config: --l1.rpc %s: give an http:// or https:// URL of L1, or none",
                 obstacle);
        return OC_ESYNTAX;
    }
    memcpy(opts->l1_rpc, url, strlen(url) + 1);
    return 0;
}
