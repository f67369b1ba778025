/* The interface to the two layers of the sandbox, Landlock and seccomp. */
#ifndef OC_SHARED_SANDBOX_SANDBOX_INTERNAL_H
#define OC_SHARED_SANDBOX_SANDBOX_INTERNAL_H

#include "shared/sandbox/sandbox.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A worker's struct sandbox_needs, translated into what Landlock and seccomp must allow. */
struct sandbox_limits {
    bool serves;
    bool connects;         /* The worker opens TCP connections. */
    bool reads_system;     /* The worker reads system files, to resolve host names or verify certificates. */
    const char *directory; /* The directory that the worker may write to, or NULL. */
    uint16_t ports[SANDBOX_URLS_MAX + 1];  /* The only TCP ports that the worker may connect to. */
    size_t port_count;                     /* The number of `ports`. With 0, Landlock does not restrict ports. */
    const char *sockets[SANDBOX_URLS_MAX]; /* The paths of the Unix sockets that the worker connects to. */
    size_t socket_count;
};

/* Stores the port of `url` in *ret_port. Returns whether connecting to `url` needs system files, either to resolve its
 * host name or to verify its certificate. */
bool sandbox_url_needs_files(const char *url, uint16_t *ret_port);

/* Applies the Landlock layer (file_access.c). Returns 0 or -errno. */
int sandbox_limit_files_and_ports(const struct sandbox_limits *limits);

/* Applies the seccomp layer (system_calls.c). Returns 0 or -errno. */
int sandbox_limit_system_calls(const struct sandbox_limits *limits);

#endif
