/* The two halves of the sandbox. */
#ifndef OC_SHARED_SANDBOX_SANDBOX_INTERNAL_H
#define OC_SHARED_SANDBOX_SANDBOX_INTERNAL_H

#include "shared/sandbox/sandbox.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What the needs mean for the kernel. */
struct sandbox_limits {
    bool serves;
    bool connects;                         /* by TCP */
    bool reads_system;                     /* files that everybody may read, for host names and certificates */
    const char *directory;                 /* NULL: none */
    uint16_t ports[SANDBOX_URLS_MAX + 1];  /* the only ones that it may connect to, by TCP */
    size_t port_count;                     /* 0: all */
    const char *sockets[SANDBOX_URLS_MAX]; /* the paths of the Unix sockets that it connects to */
    size_t socket_count;
};

/* Sets ret_port. Returns whether a client needs files to connect: for the host's name or for certificates. Pure. */
bool sandbox_url_needs_files(const char *url, uint16_t *ret_port);

/* file_access.c: Landlock. Returns 0 or -errno. */
int sandbox_limit_files_and_ports(const struct sandbox_limits *limits);

/* system_calls.c: seccomp. Returns 0 or -errno. */
int sandbox_limit_system_calls(const struct sandbox_limits *limits);

#endif
