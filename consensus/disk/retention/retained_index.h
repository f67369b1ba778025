/* Which file has which block, and which file goes next. It knows the files of the log and the kept ones. It may have
 * several blocks of one height, because it does not know which are in the chain. Pure. */
#ifndef OC_CONSENSUS_DISK_RETENTION_RETAINED_INDEX_H
#define OC_CONSENSUS_DISK_RETENTION_RETAINED_INDEX_H

#include "consensus/disk/retention/retention.h"

/* Where a block is in its file. */
struct retained_item {
    uint64_t number;
    uint64_t digest;  /* of its hash. Whoever reads the block compares the whole hash */
    uint32_t at, len; /* of the record, in units of DISK_BLOCK */
};

struct retained_file {
    uint64_t serial;                  /* its name once it is kept. A later file of the log has a higher one */
    uint64_t log_first;               /* its name in the log; 0: the log has let it go */
    uint64_t bytes;                   /* once it is kept */
    uint64_t unscanned;               /* the blocks below this offset are not in `items` yet */
    uint64_t low, high;               /* the numbers of its blocks are in this range */
    uint64_t first_index, last_index; /* the log entries of its blocks are in this range; 0 for fetched blocks */
    uint64_t changed_ns;              /* its ctime when it was last looked at; 0: not since the start */
    size_t unverified;                /* so many of its items are still to be verified in this pass */
    bool is_suspect;                  /* it may have been changed from outside, so it is verified first */
    bool is_fetched;                  /* its blocks did not come through the log */
    bool is_policy_current;           /* the rule was set after its last block came, and after the log let it go */
    struct retained_item *items;
    size_t count;
};

struct retained_index {
    struct retained_file *files; /* by serial */
    size_t count;
    uint64_t last_serial;
    uint64_t block_bytes;        /* of all items */
    size_t hint_file, hint_item; /* the last find: the next one is mostly its neighbour */
};

void retained_index_close(struct retained_index *x);

/* The serial must be above all others. Pointers to files are valid until one is added or removed. NULL: out of memory.
 */
struct retained_file *retained_index_add_file(struct retained_index *x, uint64_t serial);
void retained_index_remove_file(struct retained_index *x, struct retained_file *f);
struct retained_file *retained_index_file(const struct retained_index *x, uint64_t serial); /* NULL: there is none */
struct retained_file *retained_index_log_file(const struct retained_index *x, uint64_t log_first); /* likewise */

/* Without memory, the block stays unknown. */
void retained_index_add(struct retained_index *x, struct retained_file *f, const struct block_id *block, uint64_t index,
                        uint64_t offset, uint64_t bytes);
/* Forgets the blocks that begin in [from_offset, to_offset). */
void retained_index_forget(struct retained_index *x, struct retained_file *f, uint64_t from_offset, uint64_t to_offset);

bool retained_index_has(struct retained_index *x, const struct block_id *block);
/* Finds the newest copy: a forged block may have been given up, and the real one committed with the same hash. */
const struct retained_item *retained_index_find(const struct retained_index *x, const struct block_id *block,
                                                const struct retained_file **ret_file);

/* The newest file that is not read yet; NULL: there is none. */
struct retained_file *retained_index_unscanned(const struct retained_index *x);
/* The size of the files that the log has let go. */
uint64_t retained_index_bytes(const struct retained_index *x);
/* The size of those that stay only for quarantined blocks. */
uint64_t retained_index_quarantine_bytes(const struct retained_index *x, const struct retention_policy *policy);
/* The highest block of the chain that the rule wants from this file; 0: none. */
uint64_t retained_file_highest_needed(const struct retained_file *f, const struct retention_policy *policy);
/* The kept file whose loss costs least; NULL: there is none. */
struct retained_file *retained_index_least_valuable(const struct retained_index *x,
                                                    const struct retention_policy *policy);
/* The next file to delete, because the rule has no use for it or the limit no room. NULL: all stay. */
struct retained_file *retained_index_next_to_delete(const struct retained_index *x,
                                                    const struct retention_policy *policy, uint64_t cap_bytes);

/* How much the kept files may take, if they take retained_bytes now: half of what the log and the snapshots do not
 * need. */
uint64_t retention_compute_cap(uint64_t max_bytes, uint64_t retained_bytes, uint64_t free_bytes,
                               uint64_t segment_bytes);

#endif
