#include "shared/base/own_address.h"

#include "shared/base/fd.h"

#include <errno.h>
#include <netinet/in.h>

int own_address_check(const struct sockaddr *address, socklen_t len)
{
    int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    (void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){1}, sizeof(int));
    const int rc = bind(fd, address, len) < 0 ? -errno : 0;
    fd_close(&fd);
    return rc;
}
