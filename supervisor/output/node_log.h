/* Keeps the newest output of the managed op-node for conductor_nodeLogs, also that of its earlier processes. The oldest
 * lines make room for new ones. */
#ifndef OC_SUPERVISOR_OUTPUT_NODE_LOG_H
#define OC_SUPERVISOR_OUTPUT_NODE_LOG_H

#include "shared/proto/message_bodies.h"

#include <stddef.h>
#include <stdint.h>

#define NODE_LOG_LINES 4096
#define NODE_LOG_BYTES ((size_t)256 << 10)

/* Starts zeroed, so it takes no memory until it is used. */
struct node_log {
    uint64_t instance;       /* see struct msg_node_log_result */
    uint64_t dropped, added; /* numbers of lines; the first line has sequence 1 */
    uint64_t added_bytes;
    struct node_log_slot {
        struct node_log_line line;
        uint64_t position; /* added_bytes before it */
    } slots[NODE_LOG_LINES];
    char text[NODE_LOG_BYTES];
};

/* Drops the line's end. Cuts a text that would not fit into an answer. */
void node_log_add(struct node_log *l, uint64_t wall_ms, enum node_log_kind kind, const char *text, size_t len);
void node_log_answer(const struct node_log *l, const struct msg_node_log *ask, struct msg_node_log_result *ret);

#endif
