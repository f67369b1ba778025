/* Listening TCP sockets, and the addresses of their clients. */
#ifndef OC_SHARED_BASE_LISTENER_H
#define OC_SHARED_BASE_LISTENER_H

#include <sys/socket.h>

/* Returns the fd (non-blocking, close-on-exec) or -errno. As in Go, 0.0.0.0 and :: both stand for all addresses of IPv4
 * and IPv6. But 0.0.0.0 makes do with IPv4 if the machine has no IPv6, or if that side of the port is in use. */
int listener_open(const struct sockaddr *addr, int backlog);

/* Makes a socket listen again if something has ended that, such as `ss --kill`. Call it when accept fails. */
void listener_repair(int fd, int backlog);

/* A socket for both shows a client of IPv4 as ::ffff:10.0.0.1. Turns that into 10.0.0.1. */
void listener_unmap_client(struct sockaddr_storage *addr);

#endif
