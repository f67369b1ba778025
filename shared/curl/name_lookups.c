/* libcurl starts a thread for each look-up. If the transfer ends first, it either waits for that thread, or abandons it
 * and never tells when it has ended. So we abandon them, and follow each batch with a look-up of our own. When that one
 * has ended, so have those before it. */
#include "shared/curl/name_lookups.h"

#include "shared/base/url.h"

#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

/* More than a worker's configuration has. Further names share the last place. */
#define NAMES_MAX 16

struct name {
    struct url_server server;
    unsigned started_count; /* in this batch */
    atomic_bool is_probing; /* our look-up behind the previous batch still runs */
};

static struct name *find_name(const struct url_server *server)
{
    static struct name names[NAMES_MAX];
    static unsigned count;
    for (unsigned i = 0; i < count; i++)
        if (strcmp(names[i].server.host, server->host) == 0)
            return &names[i];
    if (count < NAMES_MAX)
        names[count++].server = *server;
    return &names[count - 1];
}

static void *probe(void *ctx)
{
    struct name *name = ctx;
    struct addrinfo *list = NULL;
    if (getaddrinfo(name->server.host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &list) == 0)
        freeaddrinfo(list);
    name->is_probing = false;
    return NULL;
}

/* Returns 0 to allow the look-up. */
static int on_lookup(void *resolver, void *reserved, void *ctx)
{
    struct name *name = ctx;
    pthread_t thread;
    (void)resolver;
    (void)reserved;
    if (name->started_count == NAME_LOOKUPS_BATCH) {
        if (atomic_exchange(&name->is_probing, true))
            return 1;
        if (pthread_create(&thread, NULL, probe, name) != 0) {
            name->is_probing = false;
            return 1;
        }
        (void)pthread_detach(thread);
        name->started_count = 0;
    }
    name->started_count++;
    return 0;
}

void name_lookups_limit(CURL *easy, const char *url)
{
    const struct url_server server = url_find_server(url);
    (void)curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
    if (url_server_is_address(&server))
        return;
    (void)curl_easy_setopt(easy, CURLOPT_RESOLVER_START_FUNCTION, on_lookup);
    (void)curl_easy_setopt(easy, CURLOPT_RESOLVER_START_DATA, find_name(&server));
}
