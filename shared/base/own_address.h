/* Checks whether an IP address belongs to this machine, so that a server could listen on it. */
#ifndef OC_SHARED_BASE_OWN_ADDRESS_H
#define OC_SHARED_BASE_OWN_ADDRESS_H

#include <sys/socket.h>

/* Tries to bind a socket to `address`, whose port must be 0, without allocating a port. Returns 0 or -errno. */
int own_address_check(const struct sockaddr *address, socklen_t len);

#endif
