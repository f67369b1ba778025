/* A Raft snapshot in memory. It references the window's entries instead of copying them, so taking a snapshot is fast
 * whatever its size. Snapshots are reference-counted, because the disk thread shares them, and immutable once built. */
#ifndef OC_CONSENSUS_ENTRIES_SNAPSHOT_H
#define OC_CONSENSUS_ENTRIES_SNAPSHOT_H

#include "consensus/entries/configuration.h"
#include "shared/config/worker_config.h"

#include <stddef.h>
#include <stdint.h>

#define SNAPSHOT_PARTS_MAX 2048
/* The largest snapshot: a full window, the block index and the headers. */
#define SNAPSHOT_MAX_BYTES ((size_t)WINDOW_BYTES_MAX + ENTRY_PAYLOAD_MAX_BYTES + ((size_t)1 << 20))

struct snapshot {
    int refs;
    uint64_t index;
    uint64_t term;
    struct membership membership; /* The configuration that was committed at `index`. */
    size_t data_len;              /* The total size of the parts. */
    unsigned part_count;
    struct entry *parts[SNAPSHOT_PARTS_MAX]; /* The snapshot's data, as a sequence of non-empty buffers. */
};

/* Returns an empty snapshot, or NULL if out of memory. */
struct snapshot *snapshot_new(void);
struct snapshot *snapshot_ref(struct snapshot *s);
void snapshot_unref(struct snapshot *s); /* Accepts NULL. */
/* Appends a part, and takes its own reference to it. Returns 0, or OC_ERANGE if the part is empty or the snapshot would
 * have too many parts or bytes. */
int snapshot_add_part(struct snapshot *s, struct entry *part);

#endif
