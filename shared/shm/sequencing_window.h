/* Finds out how much of the sequencing window the oldest block that is not safe has used. The function is pure.
 *
 * That block is the one after the highest block that any member has derived from L1. This node's own safe head would
 * not do: after each reset, op-node moves it back by a whole window and derives those blocks again. For the same
 * reason, the safe mark stands in while all op-nodes are below it. */
#ifndef OC_SHARED_SHM_SEQUENCING_WINDOW_H
#define OC_SHARED_SHM_SEQUENCING_WINDOW_H

#include "shared/shm/page_contents.h"

struct sequencing_window {
    uint64_t size; /* In L1 blocks. If it is 0, the window is unknown, and so are the other fields. */
    uint64_t used; /* The L1 blocks since the L1 origin of the oldest block that is not safe, or will not be. */
    uint64_t left_s;
    bool has_expired;     /* An op-node has read L1 to the end of that window. */
    uint64_t safe_number; /* The highest block that is known to be on L1. */
    uint64_t unsafe_blocks;
};

struct sequencing_window sequencing_window_find(const struct page_consensus *c);

#endif
