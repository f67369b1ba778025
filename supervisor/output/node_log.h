/* A ring buffer of the managed op-node's newest output lines, which conductor_nodeLogs reads. The buffer survives
 * restarts of op-node. New lines overwrite the oldest ones. */
#ifndef OC_SUPERVISOR_OUTPUT_NODE_LOG_H
#define OC_SUPERVISOR_OUTPUT_NODE_LOG_H

#include "shared/proto/messages_supervisor_rpcd.h"

#include <stddef.h>
#include <stdint.h>

#define NODE_LOG_LINES 4096
#define NODE_LOG_BYTES ((size_t)256 << 10)

/* An all-zero struct is an empty log, so a static instance occupies no physical memory until lines are added. */
struct node_log {
    uint64_t instance;       /* Identifies this run of op-conductor. Line numbers restart whenever it changes. */
    uint64_t dropped, added; /* How many lines were ever evicted and added. The first line has sequence number 1. */
    uint64_t added_bytes;
    struct node_log_slot {
        struct node_log_line line;
        uint64_t position; /* The total size of all earlier lines. Modulo NODE_LOG_BYTES, it indexes `text`. */
    } slots[NODE_LOG_LINES];
    char text[NODE_LOG_BYTES];
};

/* Appends a line, and drops its trailing newline if it has one. A line that would not fit into a struct
 * msg_node_log_result is truncated. */
void node_log_add(struct node_log *l, uint64_t wall_ms, enum node_log_kind kind, const char *text, size_t len);
void node_log_answer(const struct node_log *l, const struct msg_node_log *ask, struct msg_node_log_result *ret);

#endif
