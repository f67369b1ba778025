/* Finds out whether a server could listen on an address of this machine. */
#ifndef OC_SHARED_BASE_OWN_ADDRESS_H
#define OC_SHARED_BASE_OWN_ADDRESS_H

#include <sys/socket.h>

/* The port in `address` must be 0. Takes no port. Returns 0 or -errno. */
int own_address_check(const struct sockaddr *address, socklen_t len);

#endif
