#include "shared/websocket/backlog.h"

#include "shared/base/utf8.h"

#include <errno.h>
#include <stdlib.h>

struct backlog_message {
    struct backlog_message *next;
    /* The number of pointers to this message, from cursors, from the previous message and from backlog.newest. */
    unsigned references;
    uint64_t bytes_before; /* The total size of all earlier messages, including those already freed. */
    uint64_t added_ms;
    uint64_t tag;
    size_t len;
    uint8_t frame[];
};

static struct backlog_message *add_reference(struct backlog_message *m)
{
    m->references++;
    return m;
}

static void release(struct backlog_message *m)
{
    while (m != NULL && --m->references == 0) {
        struct backlog_message *next = m->next;
        free(m);
        m = next;
    }
}

static void move_to_next(struct backlog_message **reference)
{
    struct backlog_message *old = *reference;
    *reference = old->next;
    if (--old->references == 0)
        free(old); /* The freed message's reference to its successor passes to *reference. */
    else
        add_reference(old->next);
}

static uint64_t bytes_up_to(const struct backlog_message *m)
{
    return m->bytes_before + sizeof *m + FRAMES_HEADER_MAX_BYTES + m->len;
}

int backlog_init(struct backlog *b, backlog_filter_fn filter, void *ctx)
{
    /* The list starts with an empty message, so that the cursor of a client that connects before the first real message
     * has something to point at. */
    struct backlog_message *empty = calloc(1, sizeof *empty);
    struct frames *frames = empty != NULL ? frames_new(WEBSOCKET_SERVER, 0) : NULL;
    if (frames == NULL) {
        free(empty);
        return -ENOMEM;
    }
    *b = (struct backlog){.newest = add_reference(empty), .frames = frames, .filter = filter, .ctx = ctx};
    return 0;
}

void backlog_free(struct backlog *b)
{
    release(b->newest);
    frames_free(b->frames);
}

int backlog_add(struct backlog *b, const uint8_t *payload, size_t len, uint64_t tag, uint64_t now_ms)
{
    /* RFC 6455 makes clients close the connection on a text frame with invalid UTF-8, so such data is sent as
     * binary. */
    enum wslay_opcode opcode = utf8_is_valid((const char *)payload, len) ? WSLAY_TEXT_FRAME : WSLAY_BINARY_FRAME;
    struct backlog_message *m = malloc(sizeof *m + FRAMES_HEADER_MAX_BYTES + len);
    if (m == NULL)
        return -ENOMEM;
    *m = (struct backlog_message){.bytes_before = bytes_up_to(b->newest), .added_ms = now_ms, .tag = tag};
    m->len = frames_write(b->frames, opcode, payload, len, m->frame);
    b->newest->next = add_reference(m);
    move_to_next(&b->newest);
    return 0;
}

struct backlog_cursor backlog_cursor_open(const struct backlog *b)
{
    return (struct backlog_cursor){.backlog = b, .message = add_reference(b->newest), .sent_bytes = b->newest->len};
}

void backlog_cursor_close(struct backlog_cursor *p)
{
    release(p->message);
    p->message = NULL;
}

size_t backlog_peek(struct backlog_cursor *p, const uint8_t **ret_data)
{
    const struct backlog *b = p->backlog;
    for (;;) {
        const struct backlog_message *m = p->message;
        if (p->sent_bytes == 0 && b->filter != NULL && !b->filter(b->ctx, m->tag))
            p->sent_bytes = m->len;
        if (p->sent_bytes < m->len || m->next == NULL) {
            *ret_data = m->frame + p->sent_bytes;
            return m->len - p->sent_bytes;
        }
        move_to_next(&p->message);
        p->sent_bytes = 0;
    }
}

bool backlog_is_inside_message(const struct backlog_cursor *p)
{
    return p->sent_bytes > 0 && p->sent_bytes < p->message->len;
}

bool backlog_is_too_slow(const struct backlog_cursor *p, uint64_t now_ms)
{
    const struct backlog_message *oldest = p->sent_bytes < p->message->len ? p->message : p->message->next;
    if (oldest == NULL)
        return false;
    const uint64_t backlog_bytes = bytes_up_to(p->backlog->newest) - p->message->bytes_before;
    return backlog_bytes > BACKLOG_MAX_BYTES || now_ms > oldest->added_ms + BACKLOG_MAX_AGE_MS;
}
