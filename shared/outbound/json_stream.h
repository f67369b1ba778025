/* Finds the boundaries of JSON messages in a byte stream that has no other framing, such as geth's IPC socket. It does
 * no I/O. */
#ifndef OC_SHARED_OUTBOUND_JSON_STREAM_H
#define OC_SHARED_OUTBOUND_JSON_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* The scanner's state. All fields are zero between two messages. */
struct json_stream {
    size_t depth;
    bool is_in_string, is_escaped;
};

/* Consumes bytes up to the end of the current message, and returns how many were consumed. The message is complete if
 * `depth` is 0 afterwards. Returns OC_EPROTO if a message does not begin with '{' or '['. No other syntax is
 * checked. */
ssize_t json_stream_consume(struct json_stream *s, const char *data, size_t len);

#endif
