/* Resolves host names without blocking the event loop. */
#include "consensus/peers/peers_internal.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct name_lookup {
    uv_getaddrinfo_t req;
    name_lookup_fn done; /* The callback, or NULL if the lookup was cancelled. */
    void *ctx;
    unsigned attempt;
    char host[SERVER_ADDR_SIZE];
    uint16_t port;
    struct name_lookup *next;
};

/* The lookups that were cancelled but are still running in libuv's thread pool. A new lookup of the same name reuses
 * one of them. Otherwise, retries of a name that never resolves would soon occupy every thread. */
static struct name_lookup *abandoned;

static void unlist(const struct name_lookup *l)
{
    for (struct name_lookup **link = &abandoned; *link != NULL; link = &(*link)->next)
        if (*link == l) {
            *link = l->next;
            return;
        }
}

static void on_resolved(uv_getaddrinfo_t *req, int status, struct addrinfo *list)
{
    struct name_lookup *l = req->data;
    const struct addrinfo *ai = list;
    unsigned count = 0;
    unlist(l);
    if (l->done != NULL) {
        for (const struct addrinfo *p = list; p != NULL; p = p->ai_next)
            count++;
        for (unsigned i = 0; count && i < l->attempt % count; i++)
            ai = ai->ai_next;
        if (count > 0)
            l->done(l->ctx, 0, ai->ai_addr, count);
        else
            l->done(l->ctx, status != 0 ? status : UV_EAI_NONAME, NULL, 0);
    }
    uv_freeaddrinfo(list);
    free(l);
}

struct name_lookup *name_lookup_start(uv_loop_t *loop, const char *host, uint16_t port, unsigned attempt,
                                      name_lookup_fn done, void *ctx)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } addr;
    if (uv_ip4_addr(host, port, &addr.v4) == 0 || uv_ip6_addr(host, port, &addr.v6) == 0) {
        done(ctx, 0, &addr.any, 1);
        return NULL;
    }
    for (struct name_lookup *running = abandoned; running != NULL; running = running->next)
        if (running->port == port && strcmp(running->host, host) == 0) {
            unlist(running);
            running->done = done;
            running->ctx = ctx;
            running->attempt = attempt;
            return running;
        }
    struct name_lookup *l = calloc(1, sizeof *l);
    int rc = UV_ENOMEM;
    if (l != NULL) {
        struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
        char service[8];
        snprintf(service, sizeof service, "%u", (unsigned)port);
        l->done = done;
        l->ctx = ctx;
        l->attempt = attempt;
        snprintf(l->host, sizeof l->host, "%s", host);
        l->port = port;
        l->req.data = l;
        rc = uv_getaddrinfo(loop, &l->req, on_resolved, host, service, &hints);
    }
    if (rc != 0) {
        free(l);
        done(ctx, rc, NULL, 0);
        return NULL;
    }
    return l;
}

void name_lookup_cancel(struct name_lookup *l)
{
    if (l == NULL)
        return;
    l->done = NULL;
    if (uv_cancel((uv_req_t *)&l->req) != 0) {
        l->next = abandoned;
        abandoned = l;
    }
}
