/* Opens and repairs listening TCP sockets, and normalizes the addresses of their clients. */
#ifndef OC_SHARED_BASE_LISTENER_H
#define OC_SHARED_BASE_LISTENER_H

#include <sys/socket.h>

/* Opens a listening socket, and returns its fd (non-blocking, close-on-exec) or -errno. As in Go, both 0.0.0.0 and ::
 * mean all IPv4 and IPv6 addresses. For 0.0.0.0, an IPv4-only socket is used instead if the machine has no IPv6, or if
 * the port is already in use on IPv6. */
int listener_open(const struct sockaddr *addr, int backlog);

/* Makes the socket listen again if it was shut down from outside, for example by `ss --kill`. Call this when accept
 * fails. */
void listener_repair(int fd, int backlog);

/* Converts an IPv4-mapped address such as ::ffff:10.0.0.1, which a dual-stack socket reports for an IPv4 client, to
 * plain IPv4. Leaves other addresses unchanged. */
void listener_unmap_client(struct sockaddr_storage *addr);

#endif
