/* Determines a client's address, and whether the client runs on this machine. */
#include "shared/http/server_internal.h"

#include "shared/base/listener.h"

#include <netinet/in.h>
#include <string.h>

void http_conn_peer(const struct http_conn *c, char *ret, size_t size)
{
    struct sockaddr_storage addr = {0};
    int len = sizeof addr;
    ret[0] = '\0';
    if (c->uv.handle.type != UV_TCP || uv_tcp_getpeername(&c->uv.tcp, (struct sockaddr *)&addr, &len) != 0)
        return;
    listener_unmap_client(&addr);
    (void)uv_ip_name((const struct sockaddr *)&addr, ret, size);
}

/* Returns the address as IPv6. An IPv4 address is converted to its IPv4-mapped form, ::ffff:a.b.c.d. */
static struct in6_addr as_ipv6(const struct sockaddr_storage *addr)
{
    struct sockaddr_in v4;
    struct sockaddr_in6 v6 = {.sin6_addr.s6_addr = {[10] = 0xff, [11] = 0xff}};
    memcpy(&v4, addr, sizeof v4);
    if (addr->ss_family == AF_INET)
        memcpy(&v6.sin6_addr.s6_addr[12], &v4.sin_addr, sizeof v4.sin_addr);
    else
        memcpy(&v6, addr, sizeof v6);
    return v6.sin6_addr;
}

static bool is_loopback(const struct in6_addr *addr)
{
    return IN6_IS_ADDR_LOOPBACK(addr) || (IN6_IS_ADDR_V4MAPPED(addr) && addr->s6_addr[12] == IN_LOOPBACKNET);
}

/* Loopback needs both ends. A service mesh's sidecar passes remote clients on from a loopback address such as
 * 127.0.0.6, but to the address of the pod. */
enum http_peer_location http_peer_locate(const struct sockaddr_storage *peer, const struct sockaddr_storage *own)
{
    const struct in6_addr from = as_ipv6(peer), to = as_ipv6(own);
    if (is_loopback(&from) && is_loopback(&to))
        return HTTP_PEER_LOOPBACK;
    return is_loopback(&from) || memcmp(&from, &to, sizeof from) == 0 ? HTTP_PEER_LOCAL : HTTP_PEER_REMOTE;
}

static enum http_peer_location find_location(const struct http_conn *c)
{
    struct sockaddr_storage peer = {0}, own = {0};
    int peer_len = sizeof peer, own_len = sizeof own;
    if (c->uv.handle.type != UV_TCP)
        return HTTP_PEER_LOCAL;
    if (uv_tcp_getpeername(&c->uv.tcp, (struct sockaddr *)&peer, &peer_len) < 0 ||
        uv_tcp_getsockname(&c->uv.tcp, (struct sockaddr *)&own, &own_len) < 0)
        return HTTP_PEER_REMOTE;
    return http_peer_locate(&peer, &own);
}

enum http_peer_location http_conn_locate_peer(struct http_conn *c)
{
    if (c->peer_location == HTTP_PEER_UNKNOWN)
        c->peer_location = find_location(c);
    return c->peer_location;
}

bool http_conn_is_remote_plaintext(struct http_conn *c)
{
    return c->tls == NULL && http_conn_locate_peer(c) == HTTP_PEER_REMOTE;
}
