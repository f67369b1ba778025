/* Translates a worker's needs into limits, and applies them with Landlock and seccomp (see sandbox.h). */
#include "shared/sandbox/sandbox.h"

#include "shared/base/log.h"
#include "shared/base/url.h"
#include "shared/sandbox/sandbox_internal.h"
#include "shared/worker/kernel_support.h"
#include "shared/worker/worker.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/prctl.h>

#define DNS_PORT 53

bool sandbox_url_needs_files(const char *url, uint16_t *ret_port)
{
    const struct url_server server = url_find_server(url);
    *ret_port = server.port;
    return server.is_tls || !url_server_is_address(&server);
}

static struct sandbox_limits find_limits(const struct sandbox_needs *needs)
{
    struct sandbox_limits limits = {
        .serves = needs->serves,
        .connects = needs->connects_anywhere,
        .reads_system = needs->connects_anywhere,
        .directory = needs->directory,
    };
    for (size_t i = 0; i < SANDBOX_URLS_MAX && !needs->connects_anywhere; i++) {
        const char *url = needs->urls[i];
        if (url == NULL || *url == '\0')
            continue;
        if (url_is_ipc(url)) {
            limits.sockets[limits.socket_count++] = url;
            continue;
        }
        limits.connects = true;
        if (sandbox_url_needs_files(url, &limits.ports[limits.port_count++]))
            limits.reads_system = true;
    }
    /* A worker that resolves host names also needs TCP port 53, because DNS falls back to TCP for answers that do not
     * fit into a datagram. */
    if (limits.reads_system && limits.port_count > 0)
        limits.ports[limits.port_count++] = DNS_PORT;
    return limits;
}

void sandbox_enter(const struct sandbox_needs *needs)
{
    const struct sandbox_limits limits = find_limits(needs);
    /* An unprivileged process must set no_new_privs before it can use Landlock or seccomp. */
    (void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    int rc = sandbox_limit_files_and_ports(&limits);
    if (rc < 0 && kernel_find_landlock() > 0)
        LOG_WARN("This process can open all files of its user, because Landlock does not work here", LOG_E(rc));
    rc = sandbox_limit_system_calls(&limits);
    if (rc == -ENOMEM) {
        LOG_CRIT("Cannot set up the sandbox", LOG_E(rc));
        _Exit(WORKER_EXIT_TRY_LATER);
    }
    if (rc < 0 && kernel_find_seccomp() == 0)
        LOG_WARN("This process can make all system calls, because seccomp does not work here", LOG_E(rc));
}
