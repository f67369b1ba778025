/* Holds the messages that a WebSocket server has not yet sent to all of its clients. The messages form one list, and
 * each client has a cursor into it. Each message is thus stored once, and all clients together need no more memory than
 * the slowest one. This module does no I/O. */
#ifndef OC_SHARED_WEBSOCKET_BACKLOG_H
#define OC_SHARED_WEBSOCKET_BACKLOG_H

#include "shared/websocket/frames.h"

/* A client counts as too slow if its unsent messages exceed this total size or this age. */
#define BACKLOG_MAX_BYTES ((uint64_t)32 << 20)
#define BACKLOG_MAX_AGE_MS 5000

struct backlog_message;

/* A filter returns whether a queued message may still be sent. `tag` is the value that backlog_add received with that
 * message. */
typedef bool (*backlog_filter_fn)(void *ctx, uint64_t tag);

struct backlog {
    struct backlog_message *newest;
    struct frames *frames;
    backlog_filter_fn filter; /* NULL if every message is sent. */
    void *ctx;
};

struct backlog_cursor {
    const struct backlog *backlog;
    struct backlog_message *message; /* The message being sent to the client, or the last one that was sent. */
    size_t sent_bytes;               /* How many bytes of `message` have been sent. */
};

/* backlog_init creates an empty backlog, and backlog_add appends a copy of a message for all clients. Both return 0 or
 * -ENOMEM. */
int backlog_init(struct backlog *b, backlog_filter_fn filter, void *ctx);
int backlog_add(struct backlog *b, const uint8_t *payload, size_t len, uint64_t tag, uint64_t now_ms);
void backlog_free(struct backlog *b);

/* Returns the cursor for a new client, which receives only the messages added after this call. */
struct backlog_cursor backlog_cursor_open(const struct backlog *b);
void backlog_cursor_close(struct backlog_cursor *p);

/* Points *ret_data at the next bytes to send, up to the end of one message, and returns their number, or 0 if nothing
 * is waiting. The caller adds the number that it has actually sent to p->sent_bytes. */
size_t backlog_peek(struct backlog_cursor *p, const uint8_t **ret_data);
/* Returns whether a message has been sent only in part. No other WebSocket frame may be sent to the client until that
 * message is complete. */
bool backlog_is_inside_message(const struct backlog_cursor *p);
bool backlog_is_too_slow(const struct backlog_cursor *p, uint64_t now_ms);

#endif
