/* The conductor decides when op-node sequences. It turns events (leadership, health, processes, operator requests) into
 * commands for the workers. It owns no socket and no process: the supervisor's loop passes events in, and conductor_io
 * carries the commands out. Not thread-safe, never blocks.
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_CONDUCTOR_H
#define OC_SUPERVISOR_CONDUCTOR_CONDUCTOR_H

#include "shared/events/event_record.h"
#include "shared/ipc/chan.h"
#include "shared/shm/page.h"
#include "shared/shm/page_contents.h"
#include "supervisor/config/options.h"

#include <stdbool.h>
#include <stdint.h>

struct conductor_io {
    void *ctx;
    /* chan_send() on that worker's control channel; the conductor keeps `fd`. Returns OC_ECLOSED when the worker is
     * not in its running phase. */
    int (*send)(void *ctx, enum proc_role to, enum msg_type type, uint64_t request_id, const void *body, int fd);
    /* Begin to start, stop or restart the managed op-node for an operator, without waiting for the end. Return 0 or a
     * negative code. After node_stop, op-node stays down until node_start or node_restart. */
    int (*node_start)(void *ctx);
    int (*node_stop)(void *ctx);
    int (*node_restart)(void *ctx);
    /* Kills the managed op-node, which then restarts as after a crash. See struct remedy. */
    void (*node_kill)(void *ctx, const char *why, bool finds_own_head, bool wants_dump);
    /* Restarts a worker. Returns 0 or a negative code. */
    int (*worker_restart)(void *ctx, enum proc_role role);
    /* Publishes the status page. The loop fills in children[] and log_dropped_total, which are zero here. */
    void (*publish)(void *ctx, const struct page_supervisor *page);
    /* The handover that conductor_begin_shutdown began has ended, failed or was not needed: the loop may stop op-node
     * and the workers. Called once, possibly from within conductor_begin_shutdown. */
    void (*stop_finished)(void *ctx);
    /* Wall clock in ms, for people and peers. */
    uint64_t (*wall_ms)(void *ctx);
    /* Adds a record to the event record, and fills in its sequence, run, times and checksum. May be NULL. */
    void (*record)(void *ctx, uint64_t now_ns, struct event_record *record);
};

struct conductor;

/* `opts` must outlive the conductor; `io` is copied. Returns NULL when out of memory. */
struct conductor *conductor_new(const struct options *opts, const struct conductor_io *io, uint64_t now_ns);
void conductor_free(struct conductor *c); /* accepts NULL */

/* Handles a message from a running worker. The caller keeps msg->fd. Returns 0, or OC_EPROTO for a type that the
 * conductor does not handle; the caller then closes that worker's channel. */
int conductor_on_message(struct conductor *c, uint64_t now_ns, struct chan_msg *msg);

/* A worker entered its running phase (messages may be sent to it) or left it. */
void conductor_on_worker(struct conductor *c, uint64_t now_ns, enum proc_role role, bool up);

/* Call it before conductor_on_worker if rpcd leaves its running phase because it had to be killed. */
void conductor_note_rpcd_hang(struct conductor *c, uint64_t now_ns);

/* Sets whether rpcd runs without a channel to consensus, so that op-node cannot commit. Only a change has an effect. */
void conductor_set_rpcd_cut_off(struct conductor *c, uint64_t now_ns, bool is_cut_off);

/* The managed op-node was spawned or has exited. */
void conductor_on_node(struct conductor *c, uint64_t now_ns, bool up, uint32_t incarnation);

/* Sets the reader of a worker's status page; NULL when the worker is gone. The reader must stay valid until it is
 * replaced. Only the page of ROLE_CONSENSUS is used. */
void conductor_set_page(struct conductor *c, enum proc_role role, const struct page_reader *reader);

/* Hands leadership over, then calls io.stop_finished. A second call ends the handover at once. */
void conductor_begin_shutdown(struct conductor *c, uint64_t now_ns);

/* Does what is due. Call it once per turn of the loop, after the events. Returns the latest time for the next call
 * (CLOCK_MONOTONIC, ns). */
uint64_t conductor_tick(struct conductor *c, uint64_t now_ns);

/* The current status page. The loop publishes it again when children[] changes. */
const struct page_supervisor *conductor_page(const struct conductor *c);

/* What consensus last said about the leader. All zero while consensus is down. */
const struct msg_leadership *conductor_leadership(const struct conductor *c);

#endif
