/* The newest payloads up to the unsafe head, as references to their log entries. Its limits are a local setting, so
 * members may hold different numbers of them. A payload is released from memory once it is retained on disk. */
#ifndef OC_CONSENSUS_STATE_PAYLOAD_WINDOW_H
#define OC_CONSENSUS_STATE_PAYLOAD_WINDOW_H

#include "consensus/entries/entry.h"
#include "consensus/state/proposal.h"

#include <stddef.h>
#include <stdint.h>

#define WINDOW_PAYLOADS_DEFAULT 64
#define WINDOW_BYTES_DEFAULT ((size_t)64 << 20)

struct window_item {
    struct block_id block;
    uint64_t index;        /* of its log entry */
    struct entry *entry;   /* NULL: released */
    const uint8_t *record; /* payload record; NULL: released, or adopted without one */
    size_t record_len;     /* also if it is released */
};

struct payload_window {
    unsigned limit;
    size_t limit_bytes;
    unsigned first, count; /* slots in use, circular */
    unsigned released;     /* so many of the oldest have no entry */
    size_t bytes;
    struct window_item *slots; /* limit of them */
};

/* The newest payload stays even if it is larger than `bytes`. Returns false if out of memory. */
bool window_init(struct payload_window *w, unsigned payloads, size_t bytes);
void window_destroy(struct payload_window *w);

/* Appends a block, and evicts the oldest ones if a limit is reached. Takes its own reference to e, which is NULL for a
 * released block. */
void window_push(struct payload_window *w, uint64_t index, const struct proposal *p, struct entry *e);
/* The window must not be empty. */
void window_drop_newest(struct payload_window *w);
/* Releases the entry of window_oldest_held(). Returns false, and does nothing, if that is the newest item. */
bool window_release_oldest(struct payload_window *w);

unsigned window_count(const struct payload_window *w);
size_t window_bytes(const struct payload_window *w); /* including released payloads */
/* The i-th oldest item; NULL past the end. Borrowed until the window changes. */
const struct window_item *window_at(const struct payload_window *w, unsigned i);
/* The oldest item that is not released; NULL: there is none. */
const struct window_item *window_oldest_held(const struct payload_window *w);

#endif
