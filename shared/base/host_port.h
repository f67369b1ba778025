/* Addresses as text: "host:port". Pure. */
#ifndef OC_SHARED_BASE_HOST_PORT_H
#define OC_SHARED_BASE_HOST_PORT_H

#include <stddef.h>
#include <stdint.h>

/* The parts of "host:port" or "[v6]:port". Returns NULL, or the text that Go gives for this error. */
const char *host_port_split(const char *host_port, char *ret_host, size_t host_size, uint16_t *ret_port);

/* Puts brackets around a host with a ':'. Returns 0 or OC_ERANGE. */
int host_port_join(const char *host, uint16_t port, char *ret_host_port, size_t size);

#endif
