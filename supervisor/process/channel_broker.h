/* Connects the workers with each other. Consensus and rpcd get a channel between them, and both get the event ring.
 * rpcd and the relay get their listening sockets, and the shared pages that they read.
 *
 * The broker owns the channel between rpcd and consensus, which carries all commits. rpcd reports when that channel
 * works and when it ends, and the broker opens a new one for as long as both workers run. */
#ifndef OC_SUPERVISOR_PROCESS_CHANNEL_BROKER_H
#define OC_SUPERVISOR_PROCESS_CHANNEL_BROKER_H

#include "shared/base/log_repeat.h"
#include "supervisor/process/worker_channel.h"

#include <stdbool.h>
#include <stdint.h>

enum peer_channel_state {
    PEER_CHANNEL_NONE,
    PEER_CHANNEL_UNCONFIRMED, /* both ends were sent, and rpcd has not heard from consensus yet */
    PEER_CHANNEL_OPEN,
};

struct peer_channel {
    enum peer_channel_state state;
    uint64_t serial;
    uint64_t attempt_ns;       /* of the last attempt to open it */
    uint64_t missing_since_ns; /* since when both workers have run without an open channel; 0: they have not */
    bool is_reopened;          /* these two processes have had an earlier one */
    struct log_repeat failure_log, reopen_log;
};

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
    struct peer_channel peers;
};

/* Connects a worker to the others. Call it right after START was sent to the worker. */
void broker_on_started(struct broker *b, struct worker_channel *w, uint64_t now_ns);
void broker_on_peer_state(struct broker *b, const struct msg_peer_state *state, uint64_t now_ns);
/* Reopens the channel between rpcd and consensus if that is due. Returns when to call it again. */
uint64_t broker_tick(struct broker *b, uint64_t now_ns);
/* Whether rpcd and consensus both run, but have had no channel for longer than op-node waits for a commit. */
bool broker_is_rpcd_cut_off(const struct broker *b, uint64_t now_ns);
/* Gives a running rpcd the admin socket that replaces its present one. */
void broker_replace_admin_socket(struct broker *b, int fd);

/* Tells the worker's peers that the worker is stopping or gone. Repeated calls do no harm. */
void broker_on_gone(struct broker *b, struct worker_channel *w);

#endif
