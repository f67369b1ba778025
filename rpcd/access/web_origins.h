/* Keeps foreign web pages away. A page that an operator has open in a browser can send requests to every address that
 * the operator can reach. */
#ifndef OC_RPCD_ACCESS_WEB_ORIGINS_H
#define OC_RPCD_ACCESS_WEB_ORIGINS_H

#include "shared/config/worker_config.h"

#include <stdbool.h>

/* The pages that an operator has let in (--rpc.allowed-origins). */
struct web_origins {
    struct origin_list list;
    char headers[ORIGINS_MAX][ORIGIN_SIZE + 64];
};

void web_origins_init(struct web_origins *o, const struct origin_list *list);
/* If pages of this origin are allowed, returns the headers that tell their browser so. Else NULL. */
const char *web_origins_allow(const struct web_origins *o, const char *origin);
/* Whether the Host header names the site of an allowed page. */
bool web_origins_have_host(const struct web_origins *o, const char *host);

/* Whether a browser that asks for this host can show only our own page. `host` is the Host header. A foreign page can
 * let the name of its own site point to this machine ("DNS rebinding"), and would then count as ours. That works
 * neither with an address nor with a name without a dot. own_name and own_addr (HOST:PORT) are names that are known to
 * be ours. */
bool web_host_is_trusted(const char *host, const char *own_name, const char *own_addr);

#endif
