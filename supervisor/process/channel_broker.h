/* Connects the workers with each other. Consensus and rpcd get a channel between them, and both get the event ring.
 * rpcd and the relay get their listening sockets, and the shared pages that they read. */
#ifndef OC_SUPERVISOR_PROCESS_CHANNEL_BROKER_H
#define OC_SUPERVISOR_PROCESS_CHANNEL_BROKER_H

#include "supervisor/process/worker_channel.h"

#include <stdbool.h>
#include <stdint.h>

struct broker {
    struct worker_channel *consensus;
    struct worker_channel *healthd;
    struct worker_channel *rpcd;
    struct worker_channel *relay;
    /* All fds are borrowed; -1: none. */
    int page_fd; /* of the supervisor's shared page */
    int events_fd;
    int rpc_fd;
    int metrics_fd;
    int admin_fd;
    int relay_fd;
    uint32_t rpc_port;
    uint32_t metrics_port;
    uint32_t relay_port;
    bool peers_are_connected; /* consensus and rpcd have a channel */
};

/* Connects a worker to the others. Call it right after START was sent to the worker. */
void broker_on_started(struct broker *b, struct worker_channel *w);

/* Tells the worker's peers that the worker is stopping or gone. Repeated calls do no harm. */
void broker_on_gone(struct broker *b, struct worker_channel *w);

#endif
