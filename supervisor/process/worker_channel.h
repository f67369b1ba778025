/* The control channel between the supervisor and one worker. It does the handshake, opens the worker's shared page and
 * kills a worker that does not answer. All other messages go to a handler. */
#ifndef OC_SUPERVISOR_PROCESS_WORKER_CHANNEL_H
#define OC_SUPERVISOR_PROCESS_WORKER_CHANNEL_H

#include "shared/base/log.h"
#include "shared/ipc/chan.h"
#include "shared/shm/page.h"
#include "supervisor/process/child.h"

#include <stdint.h>

/* A worker that does not answer a PING within the limit is killed. Consensus gets more time: it writes its term and
 * vote synchronously, and on a slow disk a restart would not help. rpcd gets less: a commit that it holds up must
 * reach the next one before op-node gives up. */
#define WORKER_CHANNEL_PING_EVERY_MS 200
#define WORKER_CHANNEL_PING_IDLE_MS 400 /* for a worker that no block waits for */
#define WORKER_CHANNEL_PONG_LIMIT_RPCD_MS 700
#define WORKER_CHANNEL_PONG_LIMIT_MS 1000
#define WORKER_CHANNEL_PONG_LIMIT_CONSENSUS_MS 2000

/* Like chan_handler_fn. */
typedef int (*worker_handler_fn)(void *ctx, enum proc_role from, struct chan_msg *msg);

struct worker_channel {
    enum proc_role role;
    size_t page_bytes; /* size of the shared page's body; 0: the supervisor does not read it */
    enum log_level log_level;
    struct child *child;
    struct loop *loop;
    worker_handler_fn handler;
    void *handler_ctx;

    struct chan *chan; /* NULL: closed */
    struct loop_source source;
    int page_fd; /* -1: none */
    struct page_reader *page;

    uint64_t ping_sequence;
    uint64_t ping_sent_ns; /* when the unanswered PING was sent; 0: none */
    uint64_t next_ping_ns;
};

/* All pointers are borrowed. */
void worker_channel_init(struct worker_channel *w, enum proc_role role, size_t page_bytes, enum log_level log_level,
                         struct child *child, struct loop *loop, worker_handler_fn handler, void *handler_ctx);

/* Opens a channel for a new process. The caller closes *ret_child_fd after the spawn. Returns 0 or a negative code. */
int worker_channel_open(struct worker_channel *w, int *ret_child_fd);
/* Also closes the shared page. Must not be called from a message handler. No effect if closed. */
void worker_channel_close(struct worker_channel *w);

void worker_channel_send_start(struct worker_channel *w);
void worker_channel_send_drain(struct worker_channel *w, uint64_t deadline_ns);

/* Like chan_send. If the queue is full because the worker does not read it, the worker is killed. */
int worker_channel_send(struct worker_channel *w, enum msg_type type, uint64_t request_id, const void *body, int fd);

/* Sends a PING if one is due. Call it in every turn of the loop. */
void worker_channel_ping(struct worker_channel *w, bool leads, uint64_t now_ns);
/* Checks the answers. Call it once per turn of the loop. `overslept_ns` is how much later than planned the
 * supervisor woke up; that time does not count against the worker. */
void worker_channel_tick(struct worker_channel *w, uint64_t now_ns, uint64_t overslept_ns);
/* When these two must be called next. */
uint64_t worker_channel_next_deadline(const struct worker_channel *w);

#endif
