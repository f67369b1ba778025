/* Splits and joins network addresses of the form "host:port". The functions are pure. */
#ifndef OC_SHARED_BASE_HOST_PORT_H
#define OC_SHARED_BASE_HOST_PORT_H

#include <stddef.h>
#include <stdint.h>

/* Splits "host:port" or "[IPv6 address]:port". Returns NULL on success, and otherwise the error message that Go's net
 * package uses for the same problem. */
const char *host_port_split(const char *host_port, char *ret_host, size_t host_size, uint16_t *ret_port);

/* Writes "host:port", with brackets around an IPv6 host. Returns 0, or OC_ERANGE if the buffer is too small. */
int host_port_join(const char *host, uint16_t port, char *ret_host_port, size_t size);

#endif
