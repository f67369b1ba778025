/* The in-memory copy of the Raft log, which holds a reference to each entry from `first` to `last`. It is not
 * thread-safe. */
#ifndef OC_CONSENSUS_RAFT_LOG_CACHE_H
#define OC_CONSENSUS_RAFT_LOG_CACHE_H

#include "consensus/entries/entry.h"

#include <stddef.h>
#include <stdint.h>

struct logcache {
    struct entry **slots; /* A circular buffer whose size is a power of two. */
    size_t size;
    uint64_t first, last; /* Log indexes, both inclusive. In an empty cache, last == first - 1. */
};

/* Creates an empty cache whose first entry will have the index `first`. */
void logcache_init(struct logcache *c, uint64_t first);
void logcache_close(struct logcache *c);
/* Appends the entry at index last + 1. Returns 0 and takes ownership of the caller's reference, or returns -ENOMEM. */
int logcache_append(struct logcache *c, struct entry *e);
/* Returns a borrowed reference to the entry, or NULL if the index is not in the cache. */
struct entry *logcache_get(const struct logcache *c, uint64_t index);
/* Drops the entry at from_index and all later entries. */
void logcache_truncate(struct logcache *c, uint64_t from_index);
void logcache_drop_below(struct logcache *c, uint64_t first);
/* Drops all entries. The next appended entry will have the index `first`. */
void logcache_reset(struct logcache *c, uint64_t first);

#endif
