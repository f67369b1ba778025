/* Serves the RPC calls that other members forward to this one. calls.h describes the protocol. */
#include "consensus/calls/calls.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <fcntl.h>
#include <stdlib.h>

enum incoming_state {
    INCOMING_OPEN,
    INCOMING_WORKING,
    /* The caller has closed the call or fallen silent, but rpcd is still executing the request. The call still counts
     * towards the limit on incoming calls, so that callers cannot pile up work in rpcd. */
    INCOMING_ABANDONED,
    INCOMING_ANSWERED,
};

struct incoming_call {
    struct incoming_call *next;
    uint64_t id, member, ticket;
    enum incoming_state state;
    uint64_t contact_ms, deadline_ms;
    int fd; /* The memfd with rpcd's response, or -1. */
    uint64_t total;
};

static void send_failure(struct calls *c, uint64_t member, uint64_t id, enum call_failure failure)
{
    c->io.send(c->io.ctx, member, &(struct frame_call){.step = CALL_STEP_FAILED, .id = id, .failure = failure});
}

static void free_call(struct calls *c, struct incoming_call *s)
{
    struct incoming_call **link = &c->incoming;
    while (*link != s)
        link = &(*link)->next;
    *link = s->next;
    fd_close(&s->fd);
    free(s);
}

static void fail(struct calls *c, struct incoming_call *s, enum call_failure failure)
{
    send_failure(c, s->member, s->id, failure);
    free_call(c, s);
}

static void send_state(struct calls *c, const struct incoming_call *s)
{
    const enum call_step step = s->state == INCOMING_OPEN ? CALL_STEP_READY : CALL_STEP_WORKING;
    c->io.send(c->io.ctx, s->member, &(struct frame_call){.step = step, .id = s->id, .total = s->total});
}

static void send_pieces(struct calls *c, struct incoming_call *s, uint64_t offset, unsigned count)
{
    uint8_t bytes[FRAME_SMALL_MAX_BYTES];
    struct frame_call f = {.step = CALL_STEP_PIECE, .id = s->id, .offset = offset, .total = s->total, .bytes = bytes};
    for (; count > 0 && f.offset < s->total; count--, f.offset += f.len) {
        f.len = s->total - f.offset < sizeof bytes ? (size_t)(s->total - f.offset) : sizeof bytes;
        if (fd_pread_all(s->fd, bytes, f.len, f.offset) != 0) {
            fail(c, s, CALL_FAILURE_LOST);
            return;
        }
        c->io.send(c->io.ctx, s->member, &f);
    }
}

static void open_call(struct calls *c, uint64_t member, uint64_t id, uint64_t now_ms)
{
    unsigned count = 0, of_member = 0;
    for (const struct incoming_call *s = c->incoming; s != NULL; s = s->next) {
        count++;
        if (s->member == member)
            of_member++;
    }
    struct incoming_call *s = count < CALLS_INCOMING_MAX && of_member < CALLS_IN_FLIGHT_MAX ? malloc(sizeof *s) : NULL;
    if (s == NULL) {
        send_failure(c, member, id, CALL_FAILURE_BUSY);
        return;
    }
    *s = (struct incoming_call){.next = c->incoming,
                                .id = id,
                                .member = member,
                                .ticket = ++c->last_id,
                                .contact_ms = now_ms,
                                .deadline_ms = now_ms + CALL_LONGEST_MS,
                                .fd = -1};
    c->incoming = s;
    send_state(c, s);
}

static void begin(struct calls *c, struct incoming_call *s, const struct frame_call *f)
{
    s->state = INCOMING_WORKING;
    if (!c->io.serve(c->io.ctx, s->ticket, s->member, f->bytes, f->len))
        fail(c, s, CALL_FAILURE_NO_RPCD);
}

static void close_call(struct calls *c, struct incoming_call *s)
{
    if (s->state == INCOMING_WORKING)
        s->state = INCOMING_ABANDONED;
    else if (s->state != INCOMING_ABANDONED)
        free_call(c, s);
}

int incoming_calls_on_frame(struct calls *c, uint64_t member, const struct frame_call *f, uint64_t now_ms)
{
    /* Expire old calls first. If this process was suspended, the frame may carry a request that its caller has given
     * up. */
    (void)incoming_calls_tick(c, now_ms);
    struct incoming_call *s = c->incoming;
    while (s != NULL && (s->id != f->id || s->member != member || s->state == INCOMING_ABANDONED))
        s = s->next;
    if (s == NULL) {
        if (f->step == CALL_STEP_OPEN)
            open_call(c, member, f->id, now_ms);
        else if (f->step != CALL_STEP_CLOSE)
            send_failure(c, member, f->id, CALL_FAILURE_LOST);
        return 0;
    }
    s->contact_ms = now_ms;
    switch (f->step) {
    case CALL_STEP_ASK:
        if (s->state != INCOMING_OPEN)
            return OC_EPROTO;
        begin(c, s, f);
        return 0;
    case CALL_STEP_MORE:
        if (f->offset >= s->total)
            return OC_EPROTO;
        send_pieces(c, s, f->offset, CALLS_WINDOW_PIECES);
        return 0;
    case CALL_STEP_CLOSE:
        close_call(c, s);
        return 0;
    default:
        send_state(c, s);
        return 0;
    }
}

void calls_answer(struct calls *c, uint64_t ticket, int fd)
{
    struct incoming_call *s = c->incoming;
    while (s != NULL && s->ticket != ticket)
        s = s->next;
    if (s == NULL || s->state == INCOMING_OPEN || s->state == INCOMING_ANSWERED) {
        fd_close(&fd);
        return;
    }
    s->fd = fd;
    if (s->state == INCOMING_ABANDONED || fd < 0 || fd_check_sealed(fd, F_SEAL_SHRINK | F_SEAL_WRITE, &s->total) != 0 ||
        s->total == 0 || s->total > CALL_ANSWER_MAX_BYTES) {
        fail(c, s, CALL_FAILURE_LOST);
        return;
    }
    s->state = INCOMING_ANSWERED;
    send_pieces(c, s, 0, 1);
}

uint64_t incoming_calls_tick(struct calls *c, uint64_t now_ms)
{
    const uint64_t due_ms = c->incoming != NULL ? now_ms + CALLS_POLL_MS : UINT64_MAX;
    struct incoming_call *next;
    for (struct incoming_call *s = c->incoming; s != NULL; s = next) {
        next = s->next;
        if (now_ms >= s->deadline_ms)
            fail(c, s, CALL_FAILURE_LOST);
        else if (now_ms >= s->contact_ms + CALLS_FORGET_MS)
            close_call(c, s);
    }
    return due_ms;
}

void incoming_calls_drop_all(struct calls *c)
{
    while (c->incoming != NULL)
        fail(c, c->incoming, c->incoming->state == INCOMING_OPEN ? CALL_FAILURE_NO_RPCD : CALL_FAILURE_LOST);
}
