/* The conductor decides when op-node sequences. It turns its inputs (leadership changes, health reports, process exits
 * and operator requests) into commands for the workers. It owns no socket and no process: the supervisor's event loop
 * passes the inputs in, and provides struct conductor_io for all output. The functions never block and are not
 * thread-safe. conductor_internal.h describes the structure of this folder. */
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
    /* Sends a message on the control channel of worker `to`, as chan_send() does. The conductor retains ownership of
     * `fd`. Returns OC_ECLOSED if the worker is not in its running phase. */
    int (*send)(void *ctx, enum proc_role to, enum msg_type type, uint64_t request_id, const void *body, int fd);
    /* node_start, node_stop and node_restart control the managed op-node at an operator's request. They return 0 or a
     * negative error code without waiting for the process. After node_stop, op-node stays down until node_start or
     * node_restart. */
    int (*node_start)(void *ctx);
    int (*node_stop)(void *ctx);
    int (*node_restart)(void *ctx);
    /* Kills the managed op-node, which the supervisor then restarts as after a crash. `why` is the reason for the log.
     * With `disables_el_sync`, the next op-node process starts from its execution client's head instead of waiting for
     * a block. With `wants_dump`, op-node first writes a goroutine dump. */
    void (*node_kill)(void *ctx, const char *why, bool disables_el_sync, bool wants_dump);
    /* Starts the managed op-batcher, with this --max-channel-duration unless the operator has set one. Each call is
     * followed by one conductor_on_batcher_exit(), but never from within a callback. */
    void (*batcher_start)(void *ctx, uint64_t channel_duration);
    /* Kills it. `why` is a string literal for the log. */
    void (*batcher_stop)(void *ctx, const char *why);
    /* Restarts a worker. Returns 0 or a negative error code. */
    int (*worker_restart)(void *ctx, enum proc_role role);
    /* Publishes the supervisor's shared memory page. The event loop fills in children[] and log_dropped_total, which
     * the conductor leaves zero. */
    void (*publish)(void *ctx, const struct page_supervisor *page);
    /* Tells the event loop that it may stop op-node and the workers, because the leadership transfer of
     * conductor_begin_shutdown() has succeeded, has failed or was not needed. It is called once, possibly from within
     * conductor_begin_shutdown(). */
    void (*stop_finished)(void *ctx);
    /* Returns the Unix time in milliseconds. */
    uint64_t (*wall_ms)(void *ctx);
    /* Appends an event to the conductor's history, and fills in the event's sequence, run, times and checksum. This
     * callback may be NULL. */
    void (*record)(void *ctx, uint64_t now_ns, struct event_record *record);
    /* Returns the key of the newest record in the history. This callback may be NULL. */
    uint64_t (*history_key)(void *ctx);
};

struct conductor;

/* Creates a conductor, or returns NULL when out of memory. `opts` must outlive the conductor; `io` is copied. */
struct conductor *conductor_new(const struct options *opts, const struct conductor_io *io, uint64_t now_ns);
void conductor_free(struct conductor *c); /* `c` may be NULL. */

/* Tells a new conductor that an earlier run has left op-node's recover mode on, so that it turns the mode off in time.
 */
void conductor_inherit_recover_mode(struct conductor *c);

/* Shows a new conductor a record of an earlier run's history, so that it records nothing twice. Call this for each
 * record, oldest first. */
void conductor_inherit_record(struct conductor *c, const struct event_record *r);

/* Handles a message from a running worker. The caller retains ownership of msg->fd. Returns 0, or OC_EPROTO for a
 * message type that the conductor does not handle, in which case the caller closes that worker's channel. */
int conductor_on_message(struct conductor *c, uint64_t now_ns, struct chan_msg *msg);

/* Reports that a worker has entered (`up`) or left its running phase, in which it can receive messages. */
void conductor_on_worker(struct conductor *c, uint64_t now_ns, enum proc_role role, bool up);

/* Reports that rpcd was killed because it hung. Call this before conductor_on_worker() reports that rpcd is down. */
void conductor_note_rpcd_hang(struct conductor *c, uint64_t now_ns);

/* Reports whether rpcd is running without a channel to consensus, in which case op-node cannot commit. Repeating the
 * current value has no effect. */
void conductor_set_rpcd_cut_off(struct conductor *c, uint64_t now_ns, bool is_cut_off);

/* Reports that the managed op-node was spawned (`up`) or has exited. */
void conductor_on_node(struct conductor *c, uint64_t now_ns, bool up, uint32_t incarnation);

/* Reports that the managed op-batcher has exited, or could not be started. `failure` says how. */
void conductor_on_batcher_exit(struct conductor *c, uint64_t now_ns, const char *failure);

/* Sets the reader of a worker's shared memory page, or NULL when the worker is gone. The reader must stay valid until
 * it is replaced. The conductor uses only the page of ROLE_CONSENSUS. */
void conductor_set_page(struct conductor *c, enum proc_role role, const struct page_reader *reader);

/* Begins this conductor's shutdown: transfers leadership to another voter if that is needed, then calls
 * io.stop_finished. A second call stops waiting for the transfer. */
void conductor_begin_shutdown(struct conductor *c, uint64_t now_ns);

/* Handles expired timers. Call this once per iteration of the event loop, after passing in the inputs. Returns the
 * latest time for the next call (CLOCK_MONOTONIC, in ns). */
uint64_t conductor_tick(struct conductor *c, uint64_t now_ns);

/* Returns the current contents of the supervisor's page, which the event loop republishes when children[] changes. */
const struct page_supervisor *conductor_page(const struct conductor *c);

/* Returns the newest leadership message from the consensus worker. It is all zero while that worker is down. */
const struct msg_leadership *conductor_leadership(const struct conductor *c);

#endif
