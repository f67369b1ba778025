/* Builds a reply, whatever the transport. */
#ifndef OC_SHARED_OUTBOUND_REPLY_H
#define OC_SHARED_OUTBOUND_REPLY_H

#include "shared/outbound/outbound.h"

struct reply_buffer {
    char *data; /* NUL-terminated, or NULL */
    size_t len, size;
};

/* Returns 0, -ENOMEM, or -EMSGSIZE if the buffer would exceed max_bytes. */
int reply_buffer_add(struct reply_buffer *b, const char *data, size_t len, size_t max_bytes);
/* Empties the buffer. The caller frees the result. */
char *reply_buffer_detach(struct reply_buffer *b);

__attribute__((format(printf, 3, 4))) void reply_fail(struct outbound_reply *reply, int rc, const char *format, ...);
/* For the code of a function that stores or decodes the reply. */
void reply_fail_to_read(struct outbound_reply *reply, int rc, size_t max_bytes);

/* Parses the value of a Retry-After header, which is a number of seconds or a date. Returns 0 if it is neither. */
uint64_t reply_parse_retry_after(const char *value, uint64_t now_wall_ms);

#endif
