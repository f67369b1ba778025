#include "shared/base/listener.h"

#include "shared/base/fd.h"
#include "shared/base/log.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <string.h>

#define MAPPED_IPV4_OFFSET 12 /* The offset of the IPv4 address within ::ffff:a.b.c.d. */

/* Sets the socket's options, binds it and starts listening. Returns false with errno set on failure. */
static bool bind_and_listen(int fd, const struct sockaddr *addr, int backlog)
{
    const bool is_v6 = addr->sa_family == AF_INET6;
    const socklen_t addr_len = is_v6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0)
        return false;
    /* IPV6_V6ONLY is cleared explicitly, because the sysctl bindv6only may set it by default. */
    if (is_v6 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int)) != 0)
        return false;
    return bind(fd, addr, addr_len) == 0 && listen(fd, backlog) == 0;
}

static int open_exactly(const struct sockaddr *addr, int backlog)
{
    int fd = socket(addr->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && bind_and_listen(fd, addr, backlog))
        return fd;
    const int rc = -errno;
    fd_close(&fd);
    return rc;
}

static int open_dual_stack(const struct sockaddr_in *v4, int backlog)
{
    const struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = v4->sin_port};
    /* The dual-stack bind is tried first, and an IPv4-only bind if that fails. A process that holds the port may exit
     * between the two binds, which would leave this listener without IPv6 for no reason. If only the IPv4 bind
     * succeeds, both are therefore tried a second time. */
    for (bool is_last = false;; is_last = true) {
        const int dual_stack_fd = open_exactly((const struct sockaddr *)&v6, backlog);
        if (dual_stack_fd >= 0)
            return dual_stack_fd;
        int fd = open_exactly((const struct sockaddr *)v4, backlog);
        if (fd < 0 || dual_stack_fd != -EADDRINUSE)
            return fd;
        if (is_last) {
            LOG_WARN("Listening on IPv4 only, because another program has this port on IPv6",
                     LOG_U("port", ntohs(v4->sin_port)));
            return fd;
        }
        fd_close(&fd);
    }
}

int listener_open(const struct sockaddr *addr, int backlog)
{
    const struct sockaddr_in *v4 = (const void *)addr;
    if (addr->sa_family == AF_INET && v4->sin_addr.s_addr == htonl(INADDR_ANY))
        return open_dual_stack(v4, backlog);
    return open_exactly(addr, backlog);
}

void listener_repair(int fd, int backlog)
{
    int is_listening = 1;
    socklen_t len = sizeof is_listening;
    (void)getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &len);
    if (is_listening == 0 && listen(fd, backlog) == 0)
        LOG_WARN("A listening socket had been shut down, and was reopened");
}

void listener_unmap_client(struct sockaddr_storage *addr)
{
    struct sockaddr_in6 v6;
    memcpy(&v6, addr, sizeof v6);
    if (addr->ss_family != AF_INET6 || !IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr))
        return;
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = v6.sin6_port};
    memcpy(&v4.sin_addr, &v6.sin6_addr.s6_addr[MAPPED_IPV4_OFFSET], sizeof v4.sin_addr);
    memcpy(addr, &v4, sizeof v4);
}
