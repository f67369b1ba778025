#include "shared/ipc/chan.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/base/log_repeat.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>

/* How many fds one receive can hold. A legal message has at most one, and the extra space lets the receiver detect and
 * close surplus fds. */
#define CHAN_CONTROL_FDS 4

struct chan_queued {
    struct chan_queued *next;
    struct msg_header header;
    int fd; /* The queue's own copy of the attached fd, or -1. */
    unsigned char body[];
};

struct chan {
    int fd;
    enum proc_role self;
    enum proc_role peer;
    uint32_t self_incarnation;
    enum msg_phase phase;
    bool broken;     /* The peer has violated the protocol. */
    bool send_ended; /* Sending has failed for good, but the peer's last messages may still be unread. */
    size_t queue_cap_bytes;
    size_t queued_bytes;
    struct chan_queued *queue_head;
    struct chan_queued **queue_tail;
    struct log_repeat full_log, fd_log;
    alignas(16) unsigned char body[MSG_BODY_MAX_BYTES];
};

struct chan *chan_open(int fd, enum proc_role self, uint32_t self_incarnation, enum proc_role peer,
                       size_t queue_cap_bytes)
{
    struct chan *c = calloc(1, sizeof *c);
    if (c == NULL) {
        fd_close(&fd);
        return NULL;
    }
    c->fd = fd;
    c->self = self;
    c->peer = peer;
    c->self_incarnation = self_incarnation;
    c->phase = self == ROLE_SUPERVISOR || peer == ROLE_SUPERVISOR ? PHASE_HANDSHAKE : PHASE_RUNNING;
    c->queue_cap_bytes = queue_cap_bytes;
    c->queue_tail = &c->queue_head;
    return c;
}

static size_t queued_cost(const struct chan_queued *q)
{
    return sizeof q->header + q->header.body_bytes + (q->fd >= 0 ? CHAN_QUEUED_FD_BYTES : 0);
}

static void queue_pop(struct chan *c)
{
    struct chan_queued *q = c->queue_head;
    c->queue_head = q->next;
    if (c->queue_head == NULL)
        c->queue_tail = &c->queue_head;
    c->queued_bytes -= queued_cost(q);
    fd_close(&q->fd);
    free(q);
}

static void queue_drop_all(struct chan *c)
{
    while (c->queue_head != NULL)
        queue_pop(c);
}

void chan_close(struct chan *c)
{
    if (c == NULL)
        return;
    queue_drop_all(c);
    fd_close(&c->fd);
    free(c);
}

int chan_fd(const struct chan *c)
{
    return c->fd;
}

short chan_want(const struct chan *c)
{
    return (short)(POLLIN | (c->queue_head != NULL ? POLLOUT : 0));
}

void chan_set_phase(struct chan *c, enum msg_phase phase)
{
    c->phase = phase;
}

/* Returns which rule a message violates, or NULL if it is legal. */
static const char *find_violation(const struct chan *c, const struct msg_spec *spec, enum proc_role from,
                                  enum proc_role to, size_t body_bytes, bool has_fd)
{
    if (spec == NULL)
        return "it is not in the list of messages";
    if (!(spec->from_roles & (unsigned)from) || !(spec->to_roles & (unsigned)to))
        return "this process may not send it";
    if (!(spec->phases & (unsigned)c->phase))
        return "it is not legal in this phase";
    if (body_bytes != spec->body_bytes)
        return "its size is wrong";
    if (has_fd && spec->fd_rule == MSG_FD_NONE)
        return "it carries a file descriptor";
    if (!has_fd && spec->fd_rule == MSG_FD_MUST)
        return "it lacks its file descriptor";
    return NULL;
}

static int log_violation(const struct chan *c, const char *message, unsigned type, const char *why)
{
    const struct msg_spec *spec = msg_spec_get(type);
    LOG_ERROR(message, LOG_S("peer", proc_role_name(c->peer)), LOG_S("type", spec != NULL ? spec->name : "?"),
              LOG_U("number", type), LOG_U("phase", c->phase), LOG_S("reason", why));
    return OC_EPROTO;
}

static void log_lost_fd(struct chan *c, const struct msg_spec *spec)
{
    if (log_repeat_should_log(&c->fd_log, 0, clock_mono_ns()))
        LOG_WARN("A request between two processes fails for lack of file descriptors: check ulimit -n",
                 LOG_S("peer", proc_role_name(c->peer)), LOG_S("type", spec->name), LOG_E(-EMFILE));
}

/* Sends one message without queueing. Returns 0, -EAGAIN, OC_EFULL (out of memory), -EMFILE (too many fds in transit)
 * or OC_ECLOSED. */
static int send_now(struct chan *c, const struct msg_header *header, const void *body, int fd)
{
    struct iovec iov[2] = {
        {.iov_base = (void *)(uintptr_t)header, .iov_len = sizeof *header},
        {.iov_base = (void *)(uintptr_t)body, .iov_len = header->body_bytes},
    };
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {0};
    struct msghdr msg = {.msg_iov = iov, .msg_iovlen = 2};

    if (fd >= 0) {
        msg.msg_control = control;
        msg.msg_controllen = sizeof control;
        struct cmsghdr *cm = CMSG_FIRSTHDR(&msg);
        cm->cmsg_level = SOL_SOCKET;
        cm->cmsg_type = SCM_RIGHTS;
        cm->cmsg_len = CMSG_LEN(sizeof(int));
        memcpy(CMSG_DATA(cm), &fd, sizeof fd);
    }
    for (;;) {
        if (sendmsg(c->fd, &msg, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0)
            return 0;
        switch (errno) {
        case EINTR:
            continue;
        case EAGAIN:
            return -EAGAIN;
        case ENOMEM:
        case ENOBUFS:
            return OC_EFULL;
        case ETOOMANYREFS:
            return -EMFILE;
        case EPIPE:
        case ECONNRESET:
        case ENOTCONN:
            break;
        default:
            LOG_ERROR("Cannot send to another process", LOG_S("peer", proc_role_name(c->peer)), LOG_E(-errno));
            break;
        }
        /* Shut down the sending side, so that a peer that is still alive sees the channel end instead of waiting for
         * answers. */
        (void)shutdown(c->fd, SHUT_WR);
        c->send_ended = true;
        queue_drop_all(c);
        return OC_ECLOSED;
    }
}

static int queue_push(struct chan *c, const struct msg_header *header, const void *body, int fd)
{
    struct chan_queued *q = malloc(sizeof *q + header->body_bytes);
    if (q == NULL)
        return OC_EFULL;
    q->next = NULL;
    q->header = *header;
    q->fd = fd;
    memcpy(q->body, body, header->body_bytes);
    /* A PONG is queued even if the queue is full, because the supervisor kills a worker that does not answer its PING.
     * A healthy worker's queue can be full: a supervisor that was suspended sends a PING before it reads the messages
     * that have piled up. The excess is bounded, because only one PING is outstanding at a time. */
    if (c->queued_bytes + queued_cost(q) > c->queue_cap_bytes && header->type != MSG_PONG) {
        free(q);
        return OC_EFULL;
    }
    if (fd >= 0) {
        q->fd = fcntl(fd, F_DUPFD_CLOEXEC, 3);
        if (q->fd < 0) {
            free(q);
            return -EMFILE;
        }
    }
    *c->queue_tail = q;
    c->queue_tail = &q->next;
    c->queued_bytes += queued_cost(q);
    return 0;
}

static int send_or_queue(struct chan *c, const struct msg_header *header, const void *body, int fd)
{
    const int rc = c->queue_head == NULL ? send_now(c, header, body, fd) : -EAGAIN;
    return rc == -EAGAIN ? queue_push(c, header, body, fd) : rc;
}

int chan_send(struct chan *c, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    const struct msg_spec *spec = msg_spec_get(type);
    struct msg_header header = {.type = type, .request_id = request_id, .incarnation = c->self_incarnation};
    const char *why = find_violation(c, spec, c->self, c->peer, spec != NULL ? spec->body_bytes : 0, fd >= 0);
    if (spec == NULL || why != NULL)
        return log_violation(c, "Not sending a message that violates the protocol", type, why);
    if (c->broken || c->send_ended)
        return OC_ECLOSED;
    header.body_bytes = (uint32_t)spec->body_bytes;
    int rc = send_or_queue(c, &header, body, fd);
    if (rc == -EMFILE) {
        log_lost_fd(c, spec);
        return spec->fd_rule == MSG_FD_MAY ? send_or_queue(c, &header, body, -1) : OC_EFULL;
    }
    if (rc == OC_EFULL && log_repeat_should_log(&c->full_log, 0, clock_mono_ns()))
        LOG_WARN("Dropping a message, because the queue to another process is full",
                 LOG_S("peer", proc_role_name(c->peer)), LOG_S("type", spec->name));
    return rc;
}

/* Sends queued messages until one fails. Errors are ignored here, because the receive path detects a peer that is
 * gone. */
static void flush_queue(struct chan *c)
{
    while (c->queue_head != NULL && !c->send_ended) {
        if (send_now(c, &c->queue_head->header, c->queue_head->body, c->queue_head->fd) != 0)
            return;
        queue_pop(c);
    }
}

/* Stores the first fd of a received message in *ret_fd, or -1 if there is none, and closes any others. Returns the
 * total number of fds received. */
static size_t extract_fds(struct msghdr *msg, int *ret_fd)
{
    size_t count = 0;
    *ret_fd = -1;
    for (struct cmsghdr *cm = CMSG_FIRSTHDR(msg); cm; cm = CMSG_NXTHDR(msg, cm)) {
        if (cm->cmsg_level != SOL_SOCKET || cm->cmsg_type != SCM_RIGHTS)
            continue;
        size_t n = (cm->cmsg_len - CMSG_LEN(0)) / sizeof(int);
        for (size_t i = 0; i < n; i++, count++) {
            int fd;
            memcpy(&fd, CMSG_DATA(cm) + i * sizeof fd, sizeof fd);
            if (count == 0)
                *ret_fd = fd;
            else
                fd_close(&fd);
        }
    }
    return count;
}

/* Receives one message and calls the handler. Returns 1 if a message was handled, 0 if none was waiting, or a negative
 * code. */
static int receive_one(struct chan *c, chan_handler_fn handler, void *ctx)
{
    struct msg_header header = {0};
    struct iovec iov[2] = {
        {.iov_base = &header, .iov_len = sizeof header},
        {.iov_base = c->body, .iov_len = sizeof c->body},
    };
    alignas(struct cmsghdr) char control[CMSG_SPACE(CHAN_CONTROL_FDS * sizeof(int))];
    struct msghdr msg = {.msg_iov = iov, .msg_iovlen = 2, .msg_control = control, .msg_controllen = sizeof control};
    const char *why = NULL;
    ssize_t n;
    int fd;

    do {
        n = recvmsg(c->fd, &msg, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
        /* If the peer exits with unread messages, one receive fails with ECONNRESET. The messages that the peer sent
         * can still be read afterwards. */
    } while (n < 0 && (errno == EINTR || errno == ECONNRESET));
    if (n < 0) {
        if (errno == EAGAIN)
            return 0;
        LOG_ERROR("Cannot receive from another process", LOG_S("peer", proc_role_name(c->peer)), LOG_E(-errno));
        return OC_ECLOSED;
    }
    size_t n_fds = extract_fds(&msg, &fd);
    if (n == 0 && n_fds == 0)
        return OC_ECLOSED;

    size_t body_bytes = (size_t)n < sizeof header ? 0 : (size_t)n - sizeof header;
    const struct msg_spec *spec = msg_spec_get(header.type);
    const bool has_lost_fd = n_fds == 0 && (msg.msg_flags & MSG_CTRUNC) != 0;
    if ((size_t)n < sizeof header || (msg.msg_flags & MSG_TRUNC) || header.body_bytes != body_bytes)
        why = "its length is not what its header says";
    else if (n_fds > 1)
        why = "it carries several file descriptors";
    else
        why = find_violation(c, spec, c->peer, c->self, body_bytes, n_fds == 1 || has_lost_fd);
    if (why != NULL) {
        fd_close(&fd);
        c->broken = true;
        return log_violation(c, "Closing the channel to a process that violated the protocol", header.type, why);
    }

    if (has_lost_fd) {
        log_lost_fd(c, spec);
        if (spec->fd_rule == MSG_FD_MUST)
            return -EMFILE;
    }

    struct chan_msg out = {
        .type = (enum msg_type)header.type,
        .incarnation = header.incarnation,
        .request_id = header.request_id,
        .body = c->body,
        .body_len = body_bytes,
        .fd = fd,
    };
    int rc = handler(ctx, &out);
    fd_close(&out.fd);
    return rc < 0 ? rc : 1;
}

int chan_step(struct chan *c, chan_handler_fn handler, void *ctx)
{
    if (c->broken)
        return OC_EPROTO;
    flush_queue(c);
    for (int i = 0; i < CHAN_BATCH; i++) {
        int rc = receive_one(c, handler, ctx);
        if (rc <= 0)
            return rc;
    }
    return 0;
}
