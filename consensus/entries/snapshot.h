/* Snapshots in memory. The data is a list of references to the window's entries, not a copy. So taking a snapshot is
 * fast, whatever its size. Reference-counted, because the disk thread shares snapshots. Immutable once built.
 */
#ifndef OC_CONSENSUS_ENTRIES_SNAPSHOT_H
#define OC_CONSENSUS_ENTRIES_SNAPSHOT_H

#include "consensus/entries/configuration.h"
#include "shared/config/worker_config.h"

#include <stddef.h>
#include <stdint.h>

#define SNAPSHOT_PARTS_MAX 2048
/* The largest window, the record of the chain, and what a snapshot adds to them. */
#define SNAPSHOT_MAX_BYTES ((size_t)WINDOW_BYTES_MAX + ENTRY_PAYLOAD_MAX_BYTES + ((size_t)1 << 20))

struct snapshot {
    int refs;
    uint64_t index;
    uint64_t term;
    struct membership membership; /* as committed at index */
    size_t data_len;              /* bytes of all parts */
    unsigned part_count;
    struct entry *parts[SNAPSHOT_PARTS_MAX]; /* none of them is empty */
};

/* An empty snapshot. NULL: out of memory. */
struct snapshot *snapshot_new(void);
struct snapshot *snapshot_ref(struct snapshot *s);
void snapshot_unref(struct snapshot *s); /* accepts NULL */
/* Takes its own reference. OC_ERANGE: the part is empty, or the snapshot would have too many parts or bytes. */
int snapshot_add_part(struct snapshot *s, struct entry *part);

#endif
