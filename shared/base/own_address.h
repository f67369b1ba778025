/* Checks whether an IP address belongs to this machine, so that a server could listen on it. */
#ifndef OC_SHARED_BASE_OWN_ADDRESS_H
#define OC_SHARED_BASE_OWN_ADDRESS_H

#include <sys/socket.h>

/* Returns 0 if `address` belongs to this machine, and otherwise -errno. The check binds a temporary socket without
 * allocating a port. The port in `address` must be 0. */
int own_address_check(const struct sockaddr *address, socklen_t len);

#endif
