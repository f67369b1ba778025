/* Finds the ends of JSON messages in a stream that has no other framing, as on geth's IPC socket. Pure. */
#ifndef OC_SHARED_OUTBOUND_JSON_STREAM_H
#define OC_SHARED_OUTBOUND_JSON_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* All zero between messages. */
struct json_stream {
    size_t depth;
    bool is_in_string, is_escaped;
};

/* Takes the next bytes, up to the end of a message, and returns their number. The message is complete if `depth` is 0
 * then. Returns OC_EPROTO if a message does not begin with a bracket. Checks no other syntax. */
ssize_t json_stream_consume(struct json_stream *s, const char *data, size_t len);

#endif
