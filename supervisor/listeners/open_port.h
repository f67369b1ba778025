/* Opens the listening sockets for RPC, metrics and flashblocks. The supervisor keeps them open, so that clients can
 * connect even while a worker restarts. */
#ifndef OC_SUPERVISOR_LISTENERS_OPEN_PORT_H
#define OC_SUPERVISOR_LISTENERS_OPEN_PORT_H

#include <stddef.h>
#include <stdint.h>

/* Opens a listening socket. `host` is "localhost" or a numeric address, IPv6 without brackets. If `port` is 0, the
 * system picks a port. Returns the fd (non-blocking, close-on-exec) and sets *ret_port to the bound port, or returns a
 * negative code with a message in `error`. That message names the flags in `flags_text`. */
int port_open(const char *host, uint32_t port, const char *flags_text, uint32_t *ret_port, char *error,
              size_t error_size);

/* Returns the wildcard address: "::", or "0.0.0.0" if this machine has no IPv6. */
const char *port_any_address(void);

/* Writes the "host:port" at which local clients reach a listener. A wildcard address becomes loopback. */
void port_local_address(const char *host, uint32_t port, char *ret, size_t ret_size);

#endif
