/* Sends sd_notify datagrams to the service manager (see systemd_notify.h). */
#include "supervisor/notify/systemd_notify.h"

#include "shared/base/fd.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* This much is added to each request for time, so that the supervisor's own limits expire first even on a busy host. */
#define EXTEND_MARGIN_MS 5000

static uint64_t watchdog_period_ns(void)
{
    const char *usec = getenv("WATCHDOG_USEC");
    const char *pid = getenv("WATCHDOG_PID");
    if (usec == NULL || (pid != NULL && strtoll(pid, NULL, 10) != (long long)getpid()))
        return 0;
    return (uint64_t)strtoull(usec, NULL, 10) * 1000 / 2;
}

void service_manager_open(struct service_manager *n, uint64_t now_ns)
{
    const char *path = getenv("NOTIFY_SOCKET");
    size_t len = path != NULL ? strlen(path) : 0;
    *n = (struct service_manager){.fd = -1};
    if (len < 2 || len >= sizeof n->addr.sun_path || (path[0] != '/' && path[0] != '@'))
        return;
    n->addr.sun_family = AF_UNIX;
    memcpy(n->addr.sun_path, path, len);
    /* A leading '@' stands for the NUL byte that begins the name of an abstract socket. */
    if (path[0] == '@')
        n->addr.sun_path[0] = '\0';
    n->addr_len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len);
    n->fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (n->fd < 0)
        return;
    n->watchdog_ns = watchdog_period_ns();
    n->next_watchdog_ns = now_ns;
}

void service_manager_close(struct service_manager *n)
{
    fd_close(&n->fd);
}

void service_manager_send(struct service_manager *n, const char *text)
{
    if (n->fd >= 0)
        (void)sendto(n->fd, text, strlen(text), MSG_NOSIGNAL, (const struct sockaddr *)&n->addr, n->addr_len);
}

void service_manager_send_and_extend(struct service_manager *n, const char *text, uint64_t duration_ms)
{
    char message[128];
    snprintf(message, sizeof message, "%s\nEXTEND_TIMEOUT_USEC=%" PRIu64, text,
             (duration_ms + EXTEND_MARGIN_MS) * 1000);
    service_manager_send(n, message);
}

uint64_t service_manager_tick(struct service_manager *n, uint64_t now_ns)
{
    if (n->fd < 0 || n->watchdog_ns == 0)
        return UINT64_MAX;
    if (now_ns >= n->next_watchdog_ns) {
        service_manager_send(n, "WATCHDOG=1");
        n->next_watchdog_ns = now_ns + n->watchdog_ns;
    }
    return n->next_watchdog_ns;
}
