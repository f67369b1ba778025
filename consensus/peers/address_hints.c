/* Finds a server whose host name still resolves to its old IP address. A restarted pod has a new address immediately,
 * but DNS servers cache the old one for a while.
 *
 * A server can probably be reached at the source address of its incoming connections. Two servers that have both moved
 * cannot connect to each other at all, so members also report at which addresses they reach the other members. Both
 * sources are only hints, because addresses may be translated. The host name is always tried first.
 */
#include "consensus/peers/peers_internal.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

/* How long an address hint stays valid. The hint for a running server is renewed within this time, because that server
 * connects again or another member reports its address. */
#define HINT_LIFETIME_MS 5000
#define IPV4_AT 12

static const struct frame_ip IPV4_PREFIX = {{[10] = 0xff, [11] = 0xff}};

struct frame_ip hint_ip_of(const struct sockaddr *addr)
{
    struct frame_ip ip = IPV4_PREFIX;
    if (addr->sa_family == AF_INET6)
        memcpy(&ip, &((const struct sockaddr_in6 *)(const void *)addr)->sin6_addr, sizeof ip);
    else if (addr->sa_family == AF_INET)
        memcpy(ip.bytes + IPV4_AT, &((const struct sockaddr_in *)(const void *)addr)->sin_addr, sizeof ip - IPV4_AT);
    return ip;
}

static void make_address(const struct frame_ip *ip, uint16_t port, struct sockaddr_storage *ret)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    memcpy(&v4.sin_addr, ip->bytes + IPV4_AT, sizeof v4.sin_addr);
    memcpy(&v6.sin6_addr, ip, sizeof *ip);
    if (memcmp(ip, &IPV4_PREFIX, IPV4_AT) == 0)
        memcpy(ret, &v4, sizeof v4);
    else
        memcpy(ret, &v6, sizeof v6);
}

/* Records `ip` as an address at which host_port can probably be reached. It replaces the existing hint for host_port,
 * or else the oldest hint. */
static void store_hint(struct peers *p, const char *host_port, const struct frame_ip *ip, uint64_t now_ms)
{
    struct address_hint *place = p->hints;
    for (size_t i = 0; i < sizeof p->hints / sizeof *p->hints && strcmp(place->host_port, host_port) != 0; i++)
        if (p->hints[i].received_ms < place->received_ms || strcmp(p->hints[i].host_port, host_port) == 0)
            place = &p->hints[i];
    snprintf(place->host_port, sizeof place->host_port, "%s", host_port);
    place->ip = *ip;
    place->received_ms = now_ms;
}

/* Records the source address of an accepted connection as a hint for dialing the caller. Such a dial would reveal the
 * cluster key (the secret half of the cluster ID) and the member's address challenge to that address. The hint is
 * therefore recorded only if the caller has a trusted certificate or already knows the key. If this server has no
 * cluster yet, it has no secret to protect and accepts any caller. */
void hint_note_caller(const struct conn *c)
{
    struct peers *p = c->peers;
    const struct peer *peer = peers_find(p, c->hello.raft_id);
    bool knows_key = memcmp(p->cluster_id, c->hello.cluster_id, CLUSTER_ID_BYTES) == 0;
    if (!c->dialed && (c->tls != NULL || knows_key || !identity_has_cluster(p->cluster_id)))
        store_hint(p, peer != NULL ? peer->host_port : c->hello.address, &c->ip, c->received_ms);
}

void hint_put_reached(const struct peers *p, struct frame_report *report)
{
    unsigned count = 0;
    for (const struct peer *peer = p->list; peer != NULL; peer = peer->next)
        if (peer->control.established != NULL) {
            report->reached[count].id = peer->id;
            report->reached[count++].ip = peer->control.established->ip;
        }
}

static bool is_tried(const struct frame_ip *ip, const struct sockaddr_storage *tried)
{
    const struct frame_ip tried_ip = hint_ip_of((const struct sockaddr *)tried);
    return memcmp(ip, &tried_ip, sizeof *ip) == 0;
}

void hint_note_reached(struct peers *p, const struct frame_report *report, uint64_t now_ms)
{
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++) {
        const struct peer *peer = peers_find(p, report->reached[i].id);
        if (peer != NULL && !is_tried(&report->reached[i].ip, &peer->control.addr))
            store_hint(p, peer->host_port, &report->reached[i].ip, now_ms);
    }
}

bool hint_find(const struct peers *p, const char *host_port, const struct sockaddr_storage *tried, uint64_t now_ms,
               struct sockaddr_storage *ret_addr)
{
    char host[SERVER_ADDR_SIZE];
    struct frame_ip unused;
    uint16_t port;
    /* Hints apply only to host names, because a literal IP address cannot be a stale DNS answer. */
    if (host_port_split(host_port, host, sizeof host, &port) != NULL || uv_inet_pton(AF_INET, host, &unused) == 0 ||
        uv_inet_pton(AF_INET6, host, &unused) == 0)
        return false;
    for (size_t i = 0; i < sizeof p->hints / sizeof *p->hints; i++) {
        const struct address_hint *h = &p->hints[i];
        if (strcmp(h->host_port, host_port) == 0 && now_ms < h->received_ms + HINT_LIFETIME_MS &&
            !is_tried(&h->ip, tried)) {
            make_address(&h->ip, port, ret_addr);
            return true;
        }
    }
    return false;
}
