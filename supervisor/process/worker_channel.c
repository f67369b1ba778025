/* The supervisor's end of a worker's control channel. */
#include "supervisor/process/worker_channel.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"
#include "shared/worker/worker.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#define WORKER_CHANNEL_QUEUE_CAP_BYTES ((size_t)1 << 20)
/* Each message carries its sender's incarnation, a number that counts the sender's starts. The supervisor's is
 * constant, because a worker talks only to the supervisor that started it. */
#define SUPERVISOR_INCARNATION 1

void worker_channel_init(struct worker_channel *w, enum proc_role role, size_t page_bytes, enum log_level log_level,
                         struct child *child, struct loop *loop, worker_handler_fn handler, void *handler_ctx)
{
    *w = (struct worker_channel){
        .role = role,
        .page_bytes = page_bytes,
        .log_level = log_level,
        .child = child,
        .loop = loop,
        .handler = handler,
        .handler_ctx = handler_ctx,
        .source.fd = -1,
        .page_fd = -1,
    };
}

static void close_chan(struct worker_channel *w)
{
    loop_remove(w->loop, &w->source);
    chan_close(w->chan);
    w->chan = NULL;
}

/* ---- messages from the worker ---- */

static int refuse_build(struct worker_channel *w, const char *theirs)
{
    w->child->final_code = WORKER_EXIT_BUILD_MISMATCH;
    snprintf(w->child->reason, sizeof w->child->reason,
             "%s is of build %.*s, but op-conductor is of build %s; install all op-conductor executables "
             "together and restart op-conductor",
             w->child->name, BUILD_ID_SIZE, theirs, build_id());
    return OC_EVERSION;
}

static int on_hello(struct worker_channel *w, struct chan_msg *msg)
{
    struct msg_hello hello;
    memcpy(&hello, msg->body, sizeof hello);
    if (strncmp(hello.build_id, build_id(), sizeof hello.build_id) != 0)
        return refuse_build(w, hello.build_id);
    if (w->child->state != LIFE_SPAWNING && w->child->state != LIFE_HANDSHAKE)
        return OC_EPROTO;
    if (hello.role != (uint32_t)w->role || hello.incarnation != w->child->incarnation)
        return OC_EPROTO;
    if (w->page_bytes != 0) {
        w->page = page_open(msg->fd, w->role, w->page_bytes);
        if (w->page == NULL)
            return OC_EPROTO;
        w->page_fd = msg->fd;
        msg->fd = -1;
    }
    child_event(w->child, clock_mono_ns(), LIFE_EV_HELLO);
    return 0;
}

static int on_ready(struct worker_channel *w)
{
    uint64_t now_ns = clock_mono_ns();
    if (w->child->state != LIFE_STARTING)
        return 0; /* The worker was asked to stop before its READY arrived. */
    chan_set_phase(w->chan, PHASE_RUNNING);
    w->ping_sent_ns = 0;
    w->next_ping_ns = now_ns;
    child_event(w->child, now_ns, LIFE_EV_READY);
    return 0;
}

static int on_message(void *ctx, struct chan_msg *msg)
{
    struct worker_channel *w = ctx;
    struct msg_ping pong;
    if (msg->incarnation != w->child->incarnation)
        return OC_EPROTO;
    switch (msg->type) {
    case MSG_HELLO:
        return on_hello(w, msg);
    case MSG_READY:
        return on_ready(w);
    case MSG_PONG:
        memcpy(&pong, msg->body, sizeof pong);
        if (pong.sequence == w->ping_sequence)
            w->ping_sent_ns = 0;
        return 0;
    default:
        return w->handler(w->handler_ctx, w->role, msg);
    }
}

static void on_socket(void *ctx, uint32_t events)
{
    struct worker_channel *w = ctx;
    (void)events;
    int rc = chan_step(w->chan, on_message, w);
    if (rc >= 0)
        return;
    close_chan(w);
    if (rc == OC_ECLOSED) {
        child_event(w->child, clock_mono_ns(), LIFE_EV_CHAN_END);
        return;
    }
    LOG_ERROR("Worker broke the protocol", LOG_S("process", w->child->name), LOG_E(rc));
    child_request_kill(w->child, "it broke the protocol");
}

/* ---- messages to the worker ---- */

int worker_channel_open(struct worker_channel *w, int *ret_child_fd)
{
    int fds[2];
    worker_channel_close(w);
    int rc = fd_make_socketpair(fds);
    if (rc < 0)
        return rc;
    w->chan = chan_open(fds[0], ROLE_SUPERVISOR, SUPERVISOR_INCARNATION, w->role, WORKER_CHANNEL_QUEUE_CAP_BYTES);
    rc = w->chan != NULL ? loop_add(w->loop, &w->source, fds[0], EPOLLIN, on_socket, w) : -ENOMEM;
    if (rc < 0) {
        fd_close(&fds[1]);
        worker_channel_close(w);
        return rc;
    }
    w->ping_sent_ns = 0;
    *ret_child_fd = fds[1];
    return 0;
}

void worker_channel_close(struct worker_channel *w)
{
    close_chan(w);
    page_close(w->page);
    w->page = NULL;
    fd_close(&w->page_fd);
}

int worker_channel_send(struct worker_channel *w, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    int rc = w->chan != NULL ? chan_send(w->chan, type, request_id, body, fd) : OC_ECLOSED;
    if (rc == OC_EFULL)
        child_request_kill(w->child, "it does not read its messages");
    return rc;
}

void worker_channel_send_start(struct worker_channel *w)
{
    const struct msg_start start = {.log_level = (uint32_t)w->log_level};
    (void)worker_channel_send(w, MSG_START, 0, &start, -1);
    if (w->chan != NULL)
        chan_set_phase(w->chan, PHASE_STARTING);
}

void worker_channel_send_drain(struct worker_channel *w, uint64_t deadline_ns)
{
    const struct msg_drain drain = {.deadline_mono_ns = deadline_ns};
    (void)worker_channel_send(w, MSG_DRAIN, 0, &drain, -1);
}

/* ---- heartbeat ---- */

_Static_assert(WORKER_CHANNEL_PING_EVERY_MS + WORKER_CHANNEL_PONG_LIMIT_RPCD_MS < LIMIT_RESPONSE_MS,
               "a hung rpcd is replaced while op-node still waits for its commit");

static uint64_t pong_limit_ns(const struct worker_channel *w)
{
    if (w->role == ROLE_RPCD)
        return WORKER_CHANNEL_PONG_LIMIT_RPCD_MS * MS_NS;
    return (w->role == ROLE_CONSENSUS ? WORKER_CHANNEL_PONG_LIMIT_CONSENSUS_MS : WORKER_CHANNEL_PONG_LIMIT_MS) * MS_NS;
}

static void check_heartbeat(struct worker_channel *w, uint64_t now_ns, uint64_t overslept_ns)
{
    if (w->ping_sent_ns == 0)
        return;
    w->ping_sent_ns += overslept_ns;
    if (now_ns >= w->ping_sent_ns + pong_limit_ns(w))
        child_request_kill(w->child, "it does not answer");
}

void worker_channel_ping(struct worker_channel *w, bool leads, uint64_t now_ns)
{
    const uint64_t every_ns =
        (leads || w->role == ROLE_CONSENSUS ? WORKER_CHANNEL_PING_EVERY_MS : WORKER_CHANNEL_PING_IDLE_MS) * MS_NS;
    if (w->chan == NULL || w->child->state != LIFE_RUNNING || w->ping_sent_ns != 0 || now_ns < w->next_ping_ns)
        return;
    struct msg_ping ping = {.sequence = ++w->ping_sequence};
    if (worker_channel_send(w, MSG_PING, 0, &ping, -1) == 0)
        w->ping_sent_ns = now_ns;
    /* Align the next ping to a multiple of the interval, so that one wake-up of the supervisor serves all workers. */
    w->next_ping_ns = now_ns - now_ns % every_ns + every_ns;
}

void worker_channel_tick(struct worker_channel *w, uint64_t now_ns, uint64_t overslept_ns)
{
    if (w->chan == NULL)
        return;
    if (w->child->state == LIFE_KILLING) {
        close_chan(w);
        return;
    }
    if (w->child->state == LIFE_RUNNING)
        check_heartbeat(w, now_ns, overslept_ns);
    loop_set_events(w->loop, &w->source, chan_want(w->chan) & POLLOUT ? EPOLLIN | EPOLLOUT : EPOLLIN);
}

uint64_t worker_channel_next_deadline(const struct worker_channel *w)
{
    if (w->chan == NULL || w->child->state != LIFE_RUNNING)
        return UINT64_MAX;
    return w->ping_sent_ns != 0 ? w->ping_sent_ns + pong_limit_ns(w) : w->next_ping_ns;
}
