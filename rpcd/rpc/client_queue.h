/* Schedules the work for clients on rpcd's single event loop. A flood of requests must not delay commits, and must not
 * keep rpcd from answering the supervisor's ping, because the supervisor would then restart rpcd.
 *
 * Work is split into short pieces, and each piece belongs to one of three lanes: commits, HTTP probes and other
 * requests. Each lane is a FIFO queue with its own budget of CLIENT_QUEUE_BUDGET_US per loop iteration. A piece runs
 * immediately if its lane is empty and has budget left, as is usual for a commit. Otherwise it is queued. After the
 * loop has polled its sockets, the lanes run in the order above, each until its budget is spent. No lane can starve
 * another.
 *
 * A running piece is never interrupted, so long work must be kept off the loop:
 *
 * - A JSON-RPC batch checks client_queue_is_out_of_time between its calls, and queues the remainder.
 * - Parsing or encoding a large text goes to a thread (client_queue_work). Other requests share one low-priority thread
 *   at a time. A very large commit gets a dedicated thread at normal priority, so it never waits behind them.
 *
 * Other requests therefore delay each step of a commit by little more than one piece of work. */
#ifndef OC_RPCD_RPC_CLIENT_QUEUE_H
#define OC_RPCD_RPC_CLIENT_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#define CLIENT_QUEUE_BUDGET_US UINT64_C(250)

typedef void (*client_work_fn)(void *ctx);

enum client_queue_lane {
    CLIENT_QUEUE_COMMITS,
    /* The lane for conductor_leader and the HTTP probes (/healthz, /leader and /ready). op-node calls conductor_leader
     * before it starts to sequence, and a late answer to a probe can get a pod restarted. */
    CLIENT_QUEUE_PROBES,
    CLIENT_QUEUE_OTHERS,
    CLIENT_QUEUE_LANE_COUNT
};

struct client_queue {
    uv_check_t check;     /* Runs the queued work after the loop has polled its sockets. */
    uv_idle_t stay_awake; /* Keeps the loop from sleeping while work is queued. */
    struct {
        struct client_queue_waiting *first, **end;
        uint64_t used_ns; /* The time that the lane has used in this loop iteration. */
    } lanes[CLIENT_QUEUE_LANE_COUNT];
    uint64_t started_ns; /* When the running piece of work began, or 0 if none is running. */
    /* The queue of work for the background thread. Its first item is running. */
    struct client_thread_work *background, **background_end;
};

void client_queue_init(struct client_queue *q, uv_loop_t *loop);

/* Schedules one call of fn(ctx) in `lane`. The call is immediate if no other piece of work is running, and the lane is
 * empty and has not used up its time for this loop iteration. Otherwise the call is queued. */
void client_queue_add(struct client_queue *q, enum client_queue_lane lane, client_work_fn fn, void *ctx);

/* Returns whether the running piece of work has used up its time slice. If so, the piece should queue its remainder and
 * return. */
bool client_queue_is_out_of_time(const struct client_queue *q);

/* Texts above this size are parsed or encoded in a background thread, one at a time and with low priority. */
#define CLIENT_QUEUE_LOOP_MAX_BYTES ((size_t)256 << 10)
/* Commits up to this size are parsed on the event loop, which is fastest. A larger one gets a dedicated thread, because
 * parsing millions of small values would keep rpcd from answering the supervisor's ping. */
#define CLIENT_QUEUE_COMMIT_LOOP_MAX_BYTES ((size_t)8 << 20)
/* Calls work(ctx) and then done(ctx). `bytes` is the size of the input. If it exceeds CLIENT_QUEUE_LOOP_MAX_BYTES, or
 * CLIENT_QUEUE_COMMIT_LOOP_MAX_BYTES in the lane for commits, `work` runs in a thread and `done` runs later on the
 * event loop. Otherwise both run before this function returns. */
void client_queue_work(struct client_queue *q, enum client_queue_lane lane, size_t bytes, client_work_fn work,
                       client_work_fn done, void *ctx);

#endif
