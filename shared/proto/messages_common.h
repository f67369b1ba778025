/* The sizes and types that the message bodies of all channels share. A body contains no pointers, and its strings are
 * NUL-terminated within their arrays. Times are CLOCK_MONOTONIC, unless their name contains wall_ms or timestamp. */
#ifndef OC_SHARED_PROTO_MESSAGES_COMMON_H
#define OC_SHARED_PROTO_MESSAGES_COMMON_H

#include <stdint.h>

/* The sizes of strings include the terminating NUL. */
#define SERVER_ID_SIZE 128
#define VERSION_SIZE 32
#define SERVER_ADDR_SIZE 264 /* For "host:port". */
#define BUILD_ID_SIZE 64
#define TEXT_SIZE 256 /* For an error message. */

struct msg_empty {
    uint64_t reserved; /* A C struct needs at least one member. */
};

enum node_tristate { NODE_NO, NODE_YES, NODE_DONT_KNOW };

#endif
