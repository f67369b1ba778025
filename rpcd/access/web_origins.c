#include "rpcd/access/web_origins.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Returns the length of HOST in a text of the form HOST or HOST:PORT. */
static size_t host_len(const char *text)
{
    return strcspn(text, ":");
}

static bool is_same_host(const char *a, const char *b)
{
    return host_len(a) == host_len(b) && strncasecmp(a, b, host_len(a)) == 0;
}

bool web_host_is_trusted(const char *host, const char *own_name, const char *own_addr)
{
    struct in_addr addr;
    char text[INET_ADDRSTRLEN] = "";
    if (host[0] == '[' || memchr(host, '.', host_len(host)) == NULL)
        return true;
    if (host_len(host) < sizeof text)
        memcpy(text, host, host_len(host));
    return inet_pton(AF_INET, text, &addr) == 1 || is_same_host(host, own_name) || is_same_host(host, own_addr);
}

void web_origins_init(struct web_origins *o, const struct origin_list *list)
{
    o->list = *list;
    for (uint64_t i = 0; i < list->count; i++)
        snprintf(o->headers[i], sizeof o->headers[i], "Access-Control-Allow-Origin: %s\r\nVary: Origin\r\n",
                 list->origins[i]);
}

const char *web_origins_allow(const struct web_origins *o, const char *origin)
{
    for (uint64_t i = 0; i < o->list.count; i++)
        if (strcmp(o->list.origins[i], "*") == 0 || strcmp(o->list.origins[i], origin) == 0)
            return o->headers[i];
    return NULL;
}

bool web_origins_have_host(const struct web_origins *o, const char *host)
{
    for (uint64_t i = 0; i < o->list.count; i++) {
        const char *slashes = strstr(o->list.origins[i], "//"); /* Only the wildcard origin "*" lacks the slashes. */
        if (slashes == NULL || is_same_host(slashes + 2, host))
            return true;
    }
    return false;
}
