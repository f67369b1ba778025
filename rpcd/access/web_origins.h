/* Protects the RPC port from cross-origin requests and DNS rebinding. Without these checks, any web page that an
 * operator has open could send requests to every conductor that the operator's browser can reach. */
#ifndef OC_RPCD_ACCESS_WEB_ORIGINS_H
#define OC_RPCD_ACCESS_WEB_ORIGINS_H

#include "shared/config/worker_config.h"

#include <stdbool.h>

/* The origins in --rpc.allowed-origins, each with its prepared CORS response headers. */
struct web_origins {
    struct origin_list list;
    char headers[ORIGINS_MAX][ORIGIN_SIZE + 64];
};

void web_origins_init(struct web_origins *o, const struct origin_list *list);
/* Returns the CORS response headers for an allowed origin, or NULL if the origin is not allowed. */
const char *web_origins_allow(const struct web_origins *o, const char *origin);
/* Returns whether `host`, a Host header, names the host of an allowed origin. */
bool web_origins_have_host(const struct web_origins *o, const char *host);

/* Returns whether `host`, a Host header, is safe from DNS rebinding. In that attack, a foreign site points its own DNS
 * name at this machine, so that browsers let the site's scripts access this port. IP addresses and names without a dot
 * cannot be used for the attack. This machine's own names, `own_name` and `own_addr` (HOST:PORT), are trusted as
 * well. */
bool web_host_is_trusted(const char *host, const char *own_name, const char *own_addr);

#endif
