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

bool http_peer_is_local(const struct sockaddr_storage *peer, const struct sockaddr_storage *own)
{
    const struct in6_addr from = as_ipv6(peer), to = as_ipv6(own);
    return IN6_IS_ADDR_LOOPBACK(&from) || (IN6_IS_ADDR_V4MAPPED(&from) && from.s6_addr[12] == IN_LOOPBACKNET) ||
           memcmp(&from, &to, sizeof from) == 0;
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
    return http_peer_is_local(&peer, &own) ? HTTP_PEER_LOCAL : HTTP_PEER_REMOTE;
}

bool http_conn_is_remote_plaintext(struct http_conn *c)
{
    if (c->tls != NULL)
        return false;
    if (c->peer_location == HTTP_PEER_UNKNOWN)
        c->peer_location = find_location(c);
    return c->peer_location == HTTP_PEER_REMOTE;
}
