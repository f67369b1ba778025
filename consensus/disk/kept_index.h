/* Which file has which block, and which file goes next. It knows the files of the log and the kept ones. It may have
 * several blocks of one height, because it does not know which are in the chain. Pure. */
#ifndef OC_CONSENSUS_DISK_KEPT_INDEX_H
#define OC_CONSENSUS_DISK_KEPT_INDEX_H

#include "consensus/disk/keeper.h"

/* Where a block is in its file. */
struct kept_item {
    uint64_t number;
    uint64_t digest;  /* of its hash. Whoever reads the block compares the whole hash */
    uint32_t at, len; /* of the record, in units of DISK_BLOCK */
};

struct kept_file {
    uint64_t serial;                  /* its name once it is kept. A later file of the log has a higher one */
    uint64_t log_first;               /* its name in the log; 0: the log has let it go */
    uint64_t bytes;                   /* once it is kept */
    uint64_t unread;                  /* the blocks below this offset are not in `items` yet */
    uint64_t low, high;               /* the numbers of its blocks are in this range */
    uint64_t first_index, last_index; /* the log entries of its blocks are in this range; 0 for fetched blocks */
    uint64_t changed_ns;              /* its ctime when it was last looked at; 0: not since the start */
    size_t unverified;                /* so many of its items are still to be verified in this pass */
    bool is_suspect;                  /* it may have been changed from outside, so it is verified first */
    bool is_fetched;                  /* its blocks did not come through the log */
    bool is_judged;                   /* the rule was set after its last block came, and after the log let it go */
    struct kept_item *items;
    size_t count;
};

struct kept_index {
    struct kept_file *files; /* by serial */
    size_t count;
    uint64_t last_serial;
    uint64_t block_bytes;        /* of all items */
    size_t hint_file, hint_item; /* the last find: the next one is mostly its neighbour */
};

void kept_index_close(struct kept_index *x);

/* The serial must be above all others. Pointers to files are valid until one is added or removed. NULL: out of memory.
 */
struct kept_file *kept_index_add_file(struct kept_index *x, uint64_t serial);
void kept_index_remove_file(struct kept_index *x, struct kept_file *f);
struct kept_file *kept_index_file(const struct kept_index *x, uint64_t serial);        /* NULL: there is none */
struct kept_file *kept_index_log_file(const struct kept_index *x, uint64_t log_first); /* likewise */

/* Without memory, the block stays unknown. */
void kept_index_add(struct kept_index *x, struct kept_file *f, const struct block_id *block, uint64_t index,
                    uint64_t offset, uint64_t bytes);
/* Forgets the blocks that begin in [from_offset, to_offset). */
void kept_index_forget(struct kept_index *x, struct kept_file *f, uint64_t from_offset, uint64_t to_offset);

bool kept_index_has(struct kept_index *x, const struct block_id *block);
/* Finds the newest copy: a forged block may have been given up, and the real one committed with the same hash. */
const struct kept_item *kept_index_find(const struct kept_index *x, const struct block_id *block,
                                        const struct kept_file **ret_file);

/* The newest file that is not read yet; NULL: there is none. */
struct kept_file *kept_index_unread(const struct kept_index *x);
/* The size of the files that the log has let go. */
uint64_t kept_index_bytes(const struct kept_index *x);
/* The size of those that stay only for quarantined blocks. */
uint64_t kept_index_quarantine_bytes(const struct kept_index *x, const struct keep_rule *rule);
/* The highest block of the chain that the rule wants from this file; 0: none. */
uint64_t kept_file_needed(const struct kept_file *f, const struct keep_rule *rule);
/* The kept file whose loss costs least; NULL: there is none. */
struct kept_file *kept_index_cheapest(const struct kept_index *x, const struct keep_rule *rule);
/* The next file to delete, because the rule has no use for it or the limit no room. NULL: all stay. */
struct kept_file *kept_index_choose(const struct kept_index *x, const struct keep_rule *rule, uint64_t limit_bytes);

/* How much the kept files may take, if they take kept_bytes now: half of what the log and the snapshots do not need. */
uint64_t kept_limit_bytes(uint64_t max_bytes, uint64_t kept_bytes, uint64_t free_bytes, uint64_t segment_bytes);

#endif
