/* Opens listening sockets (see open_port.h). */
#include "supervisor/listeners/open_port.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/listener.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

union any_addr {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
    struct sockaddr_storage storage;
};

static int parse_address(const char *host, uint32_t port, union any_addr *ret)
{
    memset(ret, 0, sizeof *ret);
    if (inet_pton(AF_INET, strcmp(host, "localhost") == 0 ? "127.0.0.1" : host, &ret->v4.sin_addr) == 1) {
        ret->v4.sin_family = AF_INET;
        ret->v4.sin_port = htons((uint16_t)port);
        return 0;
    }
    if (inet_pton(AF_INET6, host, &ret->v6.sin6_addr) == 1) {
        ret->v6.sin6_family = AF_INET6;
        ret->v6.sin6_port = htons((uint16_t)port);
        return 0;
    }
    return OC_ESYNTAX;
}

static uint32_t bound_port(int fd)
{
    union any_addr addr = {0};
    socklen_t len = sizeof addr;
    if (getsockname(fd, &addr.any, &len) < 0)
        return 0;
    return ntohs(addr.any.sa_family == AF_INET6 ? addr.v6.sin6_port : addr.v4.sin_port);
}

static const char *advice(int err)
{
    switch (err) {
    case EADDRINUSE:
        return "; stop the process that uses it, or choose another port";
    case EADDRNOTAVAIL:
        return "; this machine does not have that address";
    case EACCES:
    case EPERM:
        return "; ports below 1024 need CAP_NET_BIND_SERVICE";
    default:
        return "";
    }
}

int port_open(const char *host, uint32_t port, const char *flags_text, uint32_t *ret_port, char *error,
              size_t error_size)
{
    union any_addr addr;
    int rc = port > UINT16_MAX ? OC_ERANGE : parse_address(host, port, &addr);
    if (rc < 0) {
        snprintf(error, error_size, "cannot listen on %s:%u (%s): give a numeric address or \"localhost\"", host, port,
                 flags_text);
        return rc;
    }
    rc = listener_open(&addr.any, SOMAXCONN);
    if (rc >= 0) {
        *ret_port = bound_port(rc);
        return rc;
    }
    snprintf(error, error_size, "cannot listen on %s:%u (%s): %s%s", host, port, flags_text, err_text(rc), advice(-rc));
    return rc;
}

const char *port_any_address(void)
{
    int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const char *host = fd >= 0 ? "::" : "0.0.0.0";
    fd_close(&fd);
    return host;
}

void port_local_address(const char *host, uint32_t port, char *ret, size_t ret_size)
{
    if (strcmp(host, "0.0.0.0") == 0)
        host = "127.0.0.1";
    if (strcmp(host, "::") == 0)
        host = "::1";
    snprintf(ret, ret_size, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
}
