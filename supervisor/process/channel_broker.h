/* The channel broker connects the workers with each other. A worker starts with only its control channel to the
 * supervisor, over which the broker passes it file descriptors:
 *
 *   consensus  a channel to rpcd, and the shared memory that holds the events
 *   rpcd       a channel to consensus, the shared memory that holds the events, the shared pages of all other
 *              processes, and the listening sockets for RPC, metrics and the admin socket
 *   relay      the shared pages of the supervisor and consensus, and the listening socket for flashblocks
 *
 * A restarted worker has a new page, so a page is sent again whenever its writer or its reader has started. The
 * supervisor keeps the listening sockets open, so that connections queue up while a worker restarts.
 *
 * The channel between rpcd and consensus, called the peer channel, carries all commits. It can end while both processes
 * stay alive and keep answering pings, for example after a protocol error. No restart would follow, and this node could
 * never commit again. The broker therefore tracks the channel's state (enum peer_channel_state), and repairs it:
 *
 * 1. When both workers have started, the broker sends each one end of a new socket pair (UNCONFIRMED).
 * 2. rpcd reports when a message from consensus has arrived (OPEN), and when the channel ends (NONE).
 * 3. While both workers run, the broker replaces a channel that has ended or was not confirmed in time.
 * 4. When either worker stops, the other receives MSG_PEER_DOWN, and the next start returns to step 1.
 *
 * Each socket pair has a serial number that rpcd's reports repeat, so a late report about an old channel cannot change
 * the state of its replacement. If the repair takes longer than op-node waits for a commit, broker_is_rpcd_cut_off
 * makes the node not ready.
 */
#ifndef OC_SUPERVISOR_PROCESS_CHANNEL_BROKER_H
#define OC_SUPERVISOR_PROCESS_CHANNEL_BROKER_H

#include "shared/base/log_repeat.h"
#include "supervisor/process/worker_channel.h"

#include <stdbool.h>
#include <stdint.h>

enum peer_channel_state {
    PEER_CHANNEL_NONE,
    PEER_CHANNEL_UNCONFIRMED, /* Each worker was sent its end, but rpcd has not yet heard from consensus. */
    PEER_CHANNEL_OPEN,
};

struct peer_channel {
    enum peer_channel_state state;
    uint64_t serial;
    uint64_t attempt_ns; /* The time of the last attempt to open the channel. */
    /* The time since which rpcd and consensus have both been running without a working channel between them, or 0 if
     * that is not the case. */
    uint64_t missing_since_ns;
    bool is_reopened; /* An earlier channel between the current rpcd and consensus processes has ended. */
    struct log_repeat failure_log, reopen_log;
};

struct broker {
    struct worker_channel *consensus;
    struct worker_channel *healthd;
    struct worker_channel *rpcd;
    struct worker_channel *relay;
    /* The following fds are borrowed. Each is -1 if its resource does not exist. */
    int page_fd; /* The supervisor's shared page. */
    int events_fd, history_fd, copies_fd;
    int rpc_fd;
    int metrics_fd;
    int admin_fd;
    int relay_fd;
    uint32_t rpc_port;
    uint32_t metrics_port;
    uint32_t relay_port;
    struct peer_channel peers;
};

/* Sends worker `w` the channels, shared pages and sockets that it needs, and sends its own page to the workers that
 * read it. Call this right after sending MSG_START to `w`. */
void broker_on_started(struct broker *b, struct worker_channel *w, uint64_t now_ns);
/* Handles rpcd's report that the channel to consensus works or has ended. */
void broker_on_peer_state(struct broker *b, const struct msg_peer_state *state, uint64_t now_ns);
/* Replaces the channel between rpcd and consensus if it has ended or was not confirmed in time. Returns the time at
 * which to call this again. */
uint64_t broker_tick(struct broker *b, uint64_t now_ns);
/* Returns whether rpcd and consensus are both running, but have had no channel for longer than op-node waits for a
 * commit. */
bool broker_is_rpcd_cut_off(const struct broker *b, uint64_t now_ns);
/* Records `fd` as the new admin socket, and sends the socket to rpcd if rpcd is running. */
void broker_replace_admin_socket(struct broker *b, int fd);

/* Sends MSG_PEER_DOWN to the workers that depend on `w`, which is stopping or has exited. Repeated calls are
 * harmless. */
void broker_on_gone(struct broker *b, struct worker_channel *w);

#endif
