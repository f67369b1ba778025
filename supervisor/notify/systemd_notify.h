/* Reports the supervisor's state to the service manager (systemd) with the sd_notify protocol. These functions ignore
 * errors, and do nothing if NOTIFY_SOCKET is not set. */
#ifndef OC_SUPERVISOR_NOTIFY_SYSTEMD_NOTIFY_H
#define OC_SUPERVISOR_NOTIFY_SYSTEMD_NOTIFY_H

#include <stdint.h>
#include <sys/socket.h>
#include <sys/un.h>

struct service_manager {
    int fd; /* The socket, or -1 if there is no service manager. */
    struct sockaddr_un addr;
    socklen_t addr_len;
    /* The interval between WATCHDOG=1 messages, which is half of WATCHDOG_USEC, or 0 if there is no watchdog. */
    uint64_t watchdog_ns;
    uint64_t next_watchdog_ns;
};

/* Initializes *n from the environment variables NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID. */
void service_manager_open(struct service_manager *n, uint64_t now_ns);
void service_manager_close(struct service_manager *n);

/* Sends a notification such as "READY=1\nSTATUS=running", without blocking. */
void service_manager_send(struct service_manager *n, const char *text);

/* Sends a notification, and asks for at least `duration_ms` from now to finish the start or the shutdown. systemd would
 * otherwise kill the whole service at the unit's TimeoutStartSec or TimeoutStopSec. The request never shortens those.
 */
void service_manager_send_and_extend(struct service_manager *n, const char *text, uint64_t duration_ms);

/* Sends WATCHDOG=1 if that message is due. Returns the time of the next one, or UINT64_MAX if there is no watchdog. */
uint64_t service_manager_tick(struct service_manager *n, uint64_t now_ns);

#endif
