/* The window: the newest payloads up to the consensus head, held as references to their log entries. Its limits are
 * local settings, so members may hold different numbers of payloads. Once a payload is retained on disk, its item is
 * "released": the item stays in the window, but its entry is freed. */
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
    uint64_t index;        /* The index of the block's log entry. */
    struct entry *entry;   /* The block's log entry, or NULL once released to save memory. */
    const uint8_t *record; /* The payload record in `entry`. NULL if released, or if the block has none. */
    size_t record_len;     /* The length of the payload record, which stays set after the release. */
};

struct payload_window {
    unsigned limit;
    size_t limit_bytes;
    unsigned first, count; /* The slots in use, as a ring buffer. */
    unsigned released;     /* How many of the oldest items have released their log entries. */
    size_t bytes;
    struct window_item *slots; /* An array of `limit` items. */
};

/* Limits the window to `payloads` items and `bytes` bytes. The newest payload is kept even if it exceeds `bytes`.
 * Returns false if out of memory. */
bool window_init(struct payload_window *w, unsigned payloads, size_t bytes);
void window_destroy(struct payload_window *w);

/* Appends a block, and evicts the oldest blocks if a limit of the window is reached. The window takes its own reference
 * to the block's log entry `e`. If `e` is NULL, the item starts out as released: it holds no entry. */
void window_push(struct payload_window *w, uint64_t index, const struct proposal *p, struct entry *e);
/* Removes the newest item. The window must not be empty. */
void window_drop_newest(struct payload_window *w);
/* Frees memory by releasing the log entry of the oldest item that still has one. The item stays in the window. The
 * newest item always keeps its entry. Returns false if there is nothing to release. */
bool window_release_oldest(struct payload_window *w);

unsigned window_count(const struct payload_window *w);
size_t window_bytes(const struct payload_window *w); /* Also counts payloads whose entries were released. */
/* Returns the i-th oldest item, or NULL past the end. The pointer is valid until the window changes. */
const struct window_item *window_at(const struct payload_window *w, unsigned i);
/* Returns the oldest item that still holds its log entry, or NULL if there is none. */
const struct window_item *window_oldest_held(const struct payload_window *w);

#endif
