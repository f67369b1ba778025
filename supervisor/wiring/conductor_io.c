/* Implements struct conductor_io, the callbacks through which supervisor/conductor sends messages, starts and stops
 * child processes, and publishes the shared page. */
#include "supervisor/wiring/runtime_internal.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"

static struct worker_channel *find_channel(struct runtime *rt, enum proc_role role)
{
    for (unsigned i = 0; i < CHILD_NODE; i++) {
        if (rt->channels[i].role == role)
            return &rt->channels[i];
    }
    return NULL;
}

static int io_send(void *ctx, enum proc_role to, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    struct worker_channel *channel = find_channel(ctx, to);
    if (channel == NULL || channel->child->state != LIFE_RUNNING)
        return OC_ECLOSED;
    return worker_channel_send(channel, type, request_id, body, fd);
}

/* Passes an operator's start, stop or restart request to the managed op-node. Returns 0, OC_EUNKNOWN if op-node is
 * unmanaged, or OC_ESHUTDOWN if the supervisor is stopping. */
static int request_node_change(struct runtime *rt, void (*ask)(struct child *c))
{
    if (rt->op_node.argv == NULL)
        return OC_EUNKNOWN;
    if (rt->stage != STOP_NOT_BEGUN)
        return OC_ESHUTDOWN;
    rt->node_was_started = true;
    ask(&rt->children[CHILD_NODE]);
    return 0;
}

static int io_node_start(void *ctx)
{
    return request_node_change(ctx, child_request_start);
}

static int io_node_stop(void *ctx)
{
    return request_node_change(ctx, child_request_stop);
}

static int io_node_restart(void *ctx)
{
    return request_node_change(ctx, child_request_restart);
}

static void io_node_kill(void *ctx, const char *why, bool disables_el_sync, bool wants_dump)
{
    struct runtime *rt = ctx;
    if (disables_el_sync)
        rt->op_node.disables_el_sync = true;
    if (wants_dump)
        child_request_dump(&rt->children[CHILD_NODE], why);
    else
        child_request_kill(&rt->children[CHILD_NODE], why);
}

static void io_batcher_start(void *ctx, uint64_t channel_duration)
{
    struct runtime *rt = ctx;
    op_batcher_start(&rt->op_batcher, channel_duration);
}

static void io_batcher_stop(void *ctx, const char *why)
{
    struct runtime *rt = ctx;
    op_batcher_stop(&rt->op_batcher, why);
}

static int io_worker_restart(void *ctx, enum proc_role role)
{
    struct runtime *rt = ctx;
    struct worker_channel *channel = find_channel(rt, role);
    if (channel == NULL)
        return OC_EUNKNOWN;
    if (rt->stage != STOP_NOT_BEGUN)
        return OC_ESHUTDOWN;
    child_request_restart(channel->child);
    return 0;
}

static void io_publish(void *ctx, const struct page_supervisor *status)
{
    struct runtime *rt = ctx;
    rt->status = *status;
    /* Publish immediately, because an operator's command must not be answered before the shared page shows its
     * effect. */
    runtime_publish(rt, clock_mono_ns());
}

static void io_stop_finished(void *ctx)
{
    struct runtime *rt = ctx;
    rt->is_transfer_over = true;
}

static uint64_t io_wall_ms(void *ctx)
{
    (void)ctx;
    return clock_wall_ms();
}

static void io_record(void *ctx, uint64_t now_ns, struct event_record *record)
{
    struct runtime *rt = ctx;
    recorder_put(rt->recorder, now_ns, record);
}

static uint64_t io_history_key(void *ctx)
{
    const struct runtime *rt = ctx;
    return recorder_history_key(rt->recorder);
}

void conductor_io_fill(struct runtime *rt, struct conductor_io *ret)
{
    *ret = (struct conductor_io){
        .ctx = rt,
        .send = io_send,
        .node_start = io_node_start,
        .node_stop = io_node_stop,
        .node_restart = io_node_restart,
        .node_kill = io_node_kill,
        .batcher_start = io_batcher_start,
        .batcher_stop = io_batcher_stop,
        .worker_restart = io_worker_restart,
        .publish = io_publish,
        .stop_finished = io_stop_finished,
        .wall_ms = io_wall_ms,
        .record = io_record,
        .history_key = io_history_key,
    };
}
