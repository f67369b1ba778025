/* Helpers that fill in an outbound_reply, shared by all transports. */
#ifndef OC_SHARED_OUTBOUND_REPLY_H
#define OC_SHARED_OUTBOUND_REPLY_H

#include "shared/outbound/outbound.h"

struct reply_buffer {
    char *data; /* The NUL-terminated contents, or NULL if nothing was added. */
    size_t len, size;
};

/* Appends bytes to the buffer. Returns 0, -ENOMEM, or -EMSGSIZE if the buffer would exceed `max_bytes`. */
int reply_buffer_add(struct reply_buffer *b, const char *data, size_t len, size_t max_bytes);
/* Returns the buffer's contents, which the caller must free, and leaves the buffer empty. */
char *reply_buffer_detach(struct reply_buffer *b);

__attribute__((format(printf, 3, 4))) void reply_fail(struct outbound_reply *reply, int rc, const char *format, ...);
/* Marks the reply as failed because it could not be stored or decoded. `rc` is -EMSGSIZE if the reply exceeds
 * `max_bytes`, -ENOBUFS if the memory budget for replies is exhausted, or any other error code. */
void reply_fail_to_read(struct outbound_reply *reply, int rc, size_t max_bytes);

/* Parses the value of a Retry-After header, which is a number of seconds or a date. Returns the delay in milliseconds,
 * or 0 if the value is invalid or in the past. */
uint64_t reply_parse_retry_after(const char *value, uint64_t now_wall_ms);

#endif
