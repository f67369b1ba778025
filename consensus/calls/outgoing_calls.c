/* The calling side of a forwarded call. calls.h describes the protocol. */
#include "consensus/calls/calls.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/min_max.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

/* Pieces of a response are requested again after this time, because frames are lost when a connection is replaced. */
#define FETCH_AGAIN_MS 1000

struct outgoing_call {
    struct outgoing_call *next;
    uint64_t id, request_id, member;
    uint64_t contact_ms, poll_ms, fetch_ms, deadline_ms;
    bool is_sent;                        /* The request has been sent, so the member may have executed it. */
    uint64_t total, received, requested; /* Response bytes: in all (0 until known), received, and requested so far. */
    int fd;                              /* A memfd with the part of the response received so far, or -1. */
    size_t len;
    uint8_t request[];
};

static void send_step(struct calls *c, const struct outgoing_call *a, enum call_step step)
{
    struct frame_call f = {.step = step, .id = a->id, .offset = step == CALL_STEP_MORE ? a->received : 0};
    if (step == CALL_STEP_ASK) {
        f.bytes = a->request;
        f.len = a->len;
    }
    c->io.send(c->io.ctx, a->member, &f);
}

static void free_call(struct calls *c, struct outgoing_call *a)
{
    struct outgoing_call **link = &c->outgoing;
    while (*link != a)
        link = &(*link)->next;
    *link = a->next;
    send_step(c, a, CALL_STEP_CLOSE);
    fd_close(&a->fd);
    free(a);
}

static void finish(struct calls *c, struct outgoing_call *a, enum call_outcome outcome)
{
    c->io.finish(c->io.ctx, a->request_id, outcome, outcome == CALL_ANSWERED ? a->fd : -1);
    free_call(c, a);
}

static void fail_call(struct calls *c, struct outgoing_call *a)
{
    finish(c, a, a->is_sent ? CALL_LOST : CALL_UNREACHABLE);
}

void calls_start(struct calls *c, uint64_t request_id, uint64_t member, const uint8_t *request, size_t len,
                 uint64_t now_ms)
{
    struct outgoing_call **end = &c->outgoing;
    unsigned count = 0;
    for (; *end != NULL; end = &(*end)->next)
        count++;
    struct outgoing_call *a = count < CALLS_IN_FLIGHT_MAX ? malloc(sizeof *a + len) : NULL;
    if (a == NULL) {
        c->io.finish(c->io.ctx, request_id, CALL_BUSY, -1);
        return;
    }
    *a = (struct outgoing_call){.id = ++c->last_id,
                                .request_id = request_id,
                                .member = member,
                                .contact_ms = now_ms,
                                .poll_ms = now_ms + CALLS_POLL_MS,
                                .deadline_ms = now_ms + CALL_LONGEST_MS,
                                .fd = -1,
                                .len = len};
    memcpy(a->request, request, len);
    *end = a;
    send_step(c, a, CALL_STEP_OPEN);
}

static void store_piece(struct calls *c, struct outgoing_call *a, const struct frame_call *f, uint64_t now_ms)
{
    if (f->offset != a->received)
        return;
    if (a->fd < 0)
        a->fd = fd_make_memfd("answer", 0);
    if (a->fd < 0 || fd_write_all(a->fd, f->bytes, f->len) != 0) {
        fail_call(c, a);
        return;
    }
    a->received += f->len;
    a->fetch_ms = now_ms;
    if (a->received == a->total)
        finish(c, a, fd_seal(a->fd, FD_SEALS_FINAL) == 0 ? CALL_ANSWERED : CALL_LOST);
}

static enum call_outcome outcome_of_failure(const struct outgoing_call *a, enum call_failure failure)
{
    if (failure == CALL_FAILURE_BUSY && !a->is_sent)
        return CALL_BUSY;
    if (failure == CALL_FAILURE_NO_RPCD)
        return CALL_NO_RPCD;
    return a->is_sent ? CALL_LOST : CALL_UNREACHABLE;
}

int outgoing_calls_on_frame(struct calls *c, uint64_t member, const struct frame_call *f, uint64_t now_ms)
{
    struct outgoing_call *a = c->outgoing;
    while (a != NULL && (a->id != f->id || a->member != member))
        a = a->next;
    if (a == NULL)
        return 0; /* The frame belongs to a call that has already ended. */
    if (f->step == CALL_STEP_FAILED) {
        finish(c, a, outcome_of_failure(a, f->failure));
        return 0;
    }
    if (f->step == CALL_STEP_READY) {
        if (a->is_sent)
            return 0;
        /* A call normally fails after CALLS_SILENCE_MS without a frame. If it is still open after that time, this
         * process must have been suspended, and the request is now too old to send. */
        if (now_ms >= a->contact_ms + CALLS_SILENCE_MS) {
            fail_call(c, a);
            return 0;
        }
        a->is_sent = true;
        a->contact_ms = now_ms;
        send_step(c, a, CALL_STEP_ASK);
        return 0;
    }
    if (!a->is_sent || (a->total != 0 && f->total != 0 && f->total != a->total)) {
        fail_call(c, a);
        return OC_EPROTO;
    }
    a->contact_ms = now_ms;
    if (f->total != 0)
        a->total = f->total;
    if (f->step == CALL_STEP_PIECE)
        store_piece(c, a, f, now_ms);
    return 0;
}

static bool is_fetching_from(const struct calls *c, uint64_t member, uint64_t now_ms)
{
    for (const struct outgoing_call *a = c->outgoing; a != NULL; a = a->next)
        if (a->member == member && a->received < a->requested && now_ms < a->fetch_ms + FETCH_AGAIN_MS)
            return true;
    return false;
}

uint64_t outgoing_calls_tick(struct calls *c, uint64_t now_ms)
{
    uint64_t due_ms = UINT64_MAX;
    struct outgoing_call *next;
    for (struct outgoing_call *a = c->outgoing; a != NULL; a = next) {
        next = a->next;
        if (now_ms >= a->contact_ms + CALLS_SILENCE_MS || now_ms >= a->deadline_ms) {
            fail_call(c, a);
            continue;
        }
        if (a->received < a->total && !is_fetching_from(c, a->member, now_ms)) {
            a->requested = a->received + CALLS_WINDOW_BYTES;
            a->fetch_ms = now_ms;
            send_step(c, a, CALL_STEP_MORE);
        }
        if (now_ms >= a->poll_ms) {
            a->poll_ms = now_ms + CALLS_POLL_MS;
            send_step(c, a, a->is_sent ? CALL_STEP_POLL : CALL_STEP_OPEN);
        }
        due_ms = min_u64(due_ms, a->poll_ms);
    }
    return due_ms;
}

void outgoing_calls_drop_all(struct calls *c)
{
    while (c->outgoing != NULL)
        free_call(c, c->outgoing);
}
