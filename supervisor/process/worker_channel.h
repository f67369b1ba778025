/* The supervisor's end of the control channel to one worker. This module performs the handshake, maps the worker's
 * shared page, and kills a worker that stops answering pings. All other messages go to the caller's handler. */
#ifndef OC_SUPERVISOR_PROCESS_WORKER_CHANNEL_H
#define OC_SUPERVISOR_PROCESS_WORKER_CHANNEL_H

#include "shared/base/log.h"
#include "shared/ipc/chan.h"
#include "shared/shm/page.h"
#include "supervisor/process/child.h"

#include <stdint.h>

/* The interval between the PINGs with which the supervisor detects a hung worker. */
#define WORKER_CHANNEL_PING_EVERY_MS 200
/* The longer PING interval for the workers other than consensus while this node does not lead. */
#define WORKER_CHANNEL_PING_IDLE_MS 400
/* A worker that does not answer a PING within its limit is killed. rpcd's limit is the shortest, so that a commit which
 * a hung rpcd holds up reaches the restarted rpcd before op-node times out. The consensus worker's is the longest,
 * because it blocks while it writes its term and vote, and a restart would not cure a slow disk. */
#define WORKER_CHANNEL_PONG_LIMIT_RPCD_MS 700
#define WORKER_CHANNEL_PONG_LIMIT_MS 1000
#define WORKER_CHANNEL_PONG_LIMIT_CONSENSUS_MS 2000

/* Handles a message from the worker with role `from`. A negative result ends the channel. The handler may send
 * messages, but must not close the channel. */
typedef int (*worker_handler_fn)(void *ctx, enum proc_role from, struct chan_msg *msg);

struct worker_channel {
    enum proc_role role;
    size_t page_bytes; /* The size of the worker's page body, or 0 if the supervisor does not map the page. */
    enum log_level log_level;
    struct child *child;
    struct loop *loop;
    worker_handler_fn handler;
    void *handler_ctx;

    struct chan *chan; /* NULL while the channel is closed. */
    struct loop_source source;
    int page_fd; /* The worker's shared page, or -1 if there is none. */
    struct page_reader *page;

    uint64_t ping_sequence;
    uint64_t ping_sent_ns; /* When the unanswered PING was sent, or 0 if no PING is outstanding. */
    uint64_t next_ping_ns;
};

/* Initializes a closed channel. All pointers are borrowed. */
void worker_channel_init(struct worker_channel *w, enum proc_role role, size_t page_bytes, enum log_level log_level,
                         struct child *child, struct loop *loop, worker_handler_fn handler, void *handler_ctx);

/* Opens a channel for a new worker process. *ret_child_fd is the worker's end, which the caller closes after the spawn.
 * Returns 0 or a negative code. */
int worker_channel_open(struct worker_channel *w, int *ret_child_fd);
/* Closes the channel and the worker's shared page, if they are open. A message handler must not call this. */
void worker_channel_close(struct worker_channel *w);

void worker_channel_send_start(struct worker_channel *w);
void worker_channel_send_drain(struct worker_channel *w, uint64_t deadline_ns);

/* Sends or queues a message to the worker, with the arguments and results of chan_send. If the queue is full, the
 * worker is not reading its messages, and is killed. */
int worker_channel_send(struct worker_channel *w, enum msg_type type, uint64_t request_id, const void *body, int fd);

/* Sends a PING if one is due. `leads` tells whether this node is the leader, whose workers are pinged more often. Call
 * this in every turn of the event loop. */
void worker_channel_ping(struct worker_channel *w, bool leads, uint64_t now_ns);
/* Kills the worker if its PONG is overdue, and updates the epoll events for queued messages. Call this in every turn of
 * the event loop. `overslept_ns` is how much later than planned the supervisor woke up, which does not count against
 * the worker. */
void worker_channel_tick(struct worker_channel *w, uint64_t now_ns, uint64_t overslept_ns);
/* Returns when worker_channel_ping or worker_channel_tick must next be called, or UINT64_MAX for never. */
uint64_t worker_channel_next_deadline(const struct worker_channel *w);

#endif
