/* Queues of work for clients, in short pieces. Each turn of the event loop spends about CLIENT_QUEUE_BUDGET_US on each
 * queue; the rest waits for the next turn. So clients cannot keep rpcd from serving consensus and the supervisor, and
 * other requests delay a commit by one piece of work at most. */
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
    /* conductor_leader and the probes. op-node asks before it starts to sequence, and a late probe restarts a pod. */
    CLIENT_QUEUE_PROBES,
    CLIENT_QUEUE_OTHERS,
    CLIENT_QUEUE_LANE_COUNT
};

struct client_queue {
    uv_check_t check;     /* runs after the sockets were served */
    uv_idle_t stay_awake; /* active while work is waiting */
    struct {
        struct client_queue_waiting *first, **end;
        uint64_t used_ns; /* in this turn of the loop */
    } lanes[CLIENT_QUEUE_LANE_COUNT];
    uint64_t started_ns; /* when the running piece of work began; 0: none is running */
    struct client_thread_work *background, **background_end; /* the first one is running */
};

void client_queue_init(struct client_queue *q, uv_loop_t *loop);

/* Calls fn(ctx) once: now if the queue is empty and has time left in this turn of the loop, else later. */
void client_queue_add(struct client_queue *q, enum client_queue_lane lane, client_work_fn fn, void *ctx);

/* Whether the running piece of work has used up its time. It should then queue the rest of itself and return. */
bool client_queue_is_out_of_time(const struct client_queue *q);

/* Longer texts are parsed or written in the background, one at a time and with low priority. */
#define CLIENT_QUEUE_LOOP_MAX_BYTES ((size_t)256 << 10)
/* A commit is fastest on the loop. A longer one gets a thread of its own, because parsing millions of small values
 * would keep rpcd from answering the supervisor's ping. */
#define CLIENT_QUEUE_COMMIT_LOOP_MAX_BYTES ((size_t)8 << 20)
/* Calls work(ctx), which handles `bytes` bytes, in a thread if they are many. Then calls done(ctx) from that line. */
void client_queue_work(struct client_queue *q, enum client_queue_lane lane, size_t bytes, client_work_fn work,
                       client_work_fn done, void *ctx);

#endif
