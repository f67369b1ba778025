/* The messages that a server has not yet sent to all its clients. They form one list, and each client has a place in
 * it. So a message exists once, and all clients together hold no more memory than the slowest one. No input or output.
 */
#ifndef OC_SHARED_WEBSOCKET_BACKLOG_H
#define OC_SHARED_WEBSOCKET_BACKLOG_H

#include "shared/websocket/frames.h"

/* A client that is further behind is too slow. */
#define BACKLOG_MAX_BYTES ((uint64_t)32 << 20)
#define BACKLOG_MAX_AGE_MS 5000

struct backlog_message;

/* Says whether a message with this tag may still go out. */
typedef bool (*backlog_filter_fn)(void *ctx, uint64_t tag);

struct backlog {
    struct backlog_message *newest;
    struct frames *frames;
    backlog_filter_fn filter; /* may be NULL */
    void *ctx;
};

struct backlog_cursor {
    const struct backlog *backlog;
    struct backlog_message *message; /* the last one that the client has begun */
    size_t sent_bytes;               /* of that message */
};

/* Both return 0 or -ENOMEM. */
int backlog_init(struct backlog *b, backlog_filter_fn filter, void *ctx);
int backlog_add(struct backlog *b, const uint8_t *payload, size_t len, uint64_t tag, uint64_t now_ms);
void backlog_free(struct backlog *b);

/* A new client gets the messages that are added from now on. */
struct backlog_cursor backlog_cursor_open(const struct backlog *b);
void backlog_cursor_close(struct backlog_cursor *p);

/* The bytes to send next, up to the end of one message. Returns how many; 0: none. Add what was sent to sent_bytes. */
size_t backlog_peek(struct backlog_cursor *p, const uint8_t **ret_data);
/* Whether only a part of a message is sent. No other frame may go out then. */
bool backlog_is_inside_message(const struct backlog_cursor *p);
bool backlog_is_too_slow(const struct backlog_cursor *p, uint64_t now_ms);

#endif
