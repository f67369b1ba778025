/* Chooses the L1 endpoint: --l1.rpc, or else the one that the managed op-node uses. Providers put API keys into the
 * path, query or password of such a URL, so no message in this file prints those parts. */
#include "supervisor/config/options_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/redact.h"
#include "shared/base/url.h"

#include <stdio.h>
#include <string.h>

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns why healthd cannot use `url` as its L1 endpoint, or NULL if the URL is usable. */
static const char *find_url_problem(const char *url)
{
    if (!starts_with(url, "http://") && !starts_with(url, "https://") && !url_has_websocket_scheme(url))
        return "does not start with http://, https://, ws:// or wss://";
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

/* Copies the L1 URL from the managed op-node's command or environment. If neither sets it, op-node's built-in default
 * is not used, because that address (port 8545 on this machine) is also the default of the conductor's own RPC. */
static void use_node_url(struct options *opts, const struct given *given)
{
    const char *url = options_find_node_setting(opts, given->envp, CLIENT_L1_FLAG_LONG, NULL);
    for (unsigned kind = 0; kind < CLIENT_KIND_COUNT && url == NULL; kind++)
        if (opts->node_kind <= CLIENT_UNKNOWN || opts->node_kind == kind)
            url = options_find_node_setting(opts, given->envp, CLIENT_L1_FLAG, client_of(kind)->l1_variable);
    const char *problem = url != NULL ? find_url_problem(url) : "is not in its command or in OP_NODE_L1_ETH_RPC";
    opts->is_l1_from_node = problem == NULL;
    if (problem == NULL)
        snprintf(opts->l1_rpc, sizeof opts->l1_rpc, "%s", url);
    else
        options_warn(opts, "",
                     "This node cannot ask L1 about reorgs, because op-node's L1 address %s. Set --l1.rpc to an "
                     "HTTP(S) or WebSocket URL of L1, or to none",
                     problem);
}

int options_read_l1(struct options *opts, const struct given *given, char *err, size_t err_size)
{
    const char *text = given_text(given, "l1.rpc");
    char url[CONFIG_URL_SIZE + 2]; /* The extra bytes ensure that a truncated URL is still rejected as too long. */
    const size_t len = (size_t)snprintf(url, sizeof url, "%s", text != NULL ? text : "");
    /* A Kubernetes secret that was made from a file often ends with a newline. */
    if (len > 0 && len < sizeof url && url[len - 1] == '\n')
        url[len - 1] = '\0';
    if (*url == '\0') {
        if (opts->node_argv != NULL)
            use_node_url(opts, given);
        return 0;
    }
    if (strcmp(url, "none") == 0)
        return 0;
    url_lower_scheme(url);
    const char *problem = find_url_problem(url);
    if (problem != NULL) {
        snprintf(err, err_size, "invalid config: --l1.rpc %s: give an HTTP(S) or WebSocket URL of L1, or none",
                 problem);
        return OC_ESYNTAX;
    }
    memcpy(opts->l1_rpc, url, strlen(url) + 1);
    return 0;
}

/* Returns the suffix of `host` that may be logged, because some providers put the API key into a subdomain. The suffix
 * has at most two labels, and omits the first label unless that is the only one. */
static const char *find_domain(const char *host)
{
    const char *last = strrchr(host, '.');
    if (last == NULL)
        return host;
    const char *before = memrchr(host, '.', (size_t)(last - host));
    return before != NULL ? before : last;
}

void options_log_l1(const struct options *opts)
{
    const char *url = opts->l1_rpc, *authority = strstr(url, "://");
    if (authority == NULL) {
        LOG_INFO("No L1 endpoint is configured (--l1.rpc)");
        return;
    }
    authority += strlen("://");
    const struct url_server server = url_find_server(url);
    /* If a password contains an unescaped slash, the parser mistakes the user name and password for the host and port.
     * An '@' after the first slash reveals this case, in which neither host nor port is logged. */
    const bool is_ambiguous = strchr(authority + strcspn(authority, "/?#"), '@') != NULL;
    const char *shown = "";
    if (!is_ambiguous)
        shown = url_server_is_address(&server) ? server.host : find_domain(server.host);
    char scheme[sizeof "https"], host[sizeof REDACTION_MARK + sizeof server.host];
    snprintf(scheme, sizeof scheme, "%.*s", (int)strcspn(url, ":"), url);
    snprintf(host, sizeof host, "%s%s", shown != server.host ? REDACTION_MARK : "", shown);
    LOG_INFO(opts->is_l1_from_node ? "Using op-node's L1 endpoint and sharing its quota, because --l1.rpc is not set"
                                   : "Using the L1 endpoint from --l1.rpc",
             LOG_S("scheme", scheme), LOG_S("host", host), LOG_U("port", is_ambiguous ? 0 : server.port));
}
