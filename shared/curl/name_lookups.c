/* libcurl starts a thread for each DNS lookup. If the request ends first, libcurl either blocks until that thread
 * exits, or abandons the thread and never reports its exit. This module chooses abandoning, and limits the abandoned
 * threads as follows. After each batch of NAME_LOOKUPS_BATCH lookups for a host name, it starts a test lookup of its
 * own, the probe. Once the probe has returned, the lookups that began before it are assumed to have returned too. If
 * another batch fills up while the probe is still running, further lookups are refused. */
#include "shared/curl/name_lookups.h"

#include "shared/base/url.h"

#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

/* The maximum number of host names that each have their own count of DNS lookups. It exceeds the number of names in a
 * worker's configuration. Any further names share the last name's counter. */
#define NAMES_MAX 16

/* From 8.20, libcurl runs the lookups of a multi handle in one pool of threads, and takes two threads for each: one for
 * IPv4 and one for IPv6. The default of 20 threads would let one unanswered name hold up all others. The pool starts
 * its threads on demand, so it may be as large as the limits of this module allow. */
#define POOL_THREADS_MAX (2L * 2 * NAME_LOOKUPS_BATCH * NAMES_MAX)

/* A program that was built with older headers may run with a newer libcurl, so it sets these options too. */
#if LIBCURL_VERSION_NUM < 0x081400
#define CURLMOPT_RESOLVE_THREADS_MAX (CURLOPTTYPE_LONG + 20)
#define CURLMOPT_QUICK_EXIT (CURLOPTTYPE_LONG + 21)
#endif

struct name {
    struct url_server server;
    unsigned started_count; /* The lookups of this name in the current batch, up to NAME_LOOKUPS_BATCH. */
    atomic_bool is_probing; /* This module's own lookup of the name (probe()) is still running. */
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

/* libcurl calls this before each DNS lookup. Returns 0 to allow the lookup, or 1 to refuse it. */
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

void name_lookups_prepare(CURLM *multi)
{
    /* A libcurl before 8.20 rejects both options, and needs neither. */
    (void)curl_multi_setopt(multi, CURLMOPT_RESOLVE_THREADS_MAX, POOL_THREADS_MAX);
    (void)curl_multi_setopt(multi, CURLMOPT_QUICK_EXIT, 1L);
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
