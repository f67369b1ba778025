/* The in-memory index of the blocks in log segments and in retained files (the .kept files that hold retained
 * payloads), and the choice of the next file to delete. The index may hold several blocks of one height, because it
 * includes blocks that are not in the committed chain. This module does no I/O. */
#ifndef OC_CONSENSUS_DISK_RETENTION_RETAINED_INDEX_H
#define OC_CONSENSUS_DISK_RETENTION_RETAINED_INDEX_H

#include "consensus/disk/retention/retention.h"

/* The position of one block in its file. */
struct retained_item {
    uint64_t number;
    uint64_t digest;  /* A 64-bit digest of the block hash. A read compares the whole hash. */
    uint32_t at, len; /* The record's offset and size, in units of DISK_BLOCK. */
};

struct retained_file {
    uint64_t serial;    /* The number in the name <serial>.kept. Newer files have higher numbers. */
    uint64_t log_first; /* The segment's first log index, or 0 if the file is not part of the log. */
    uint64_t bytes;     /* The file's size, or 0 while the file is part of the log. */
    uint64_t unscanned; /* The file must still be scanned for blocks up to this offset. 0 after the scan. */
    uint64_t low, high; /* The lowest and highest block number in the file. */
    uint64_t first_index, last_index; /* The range of the blocks' log indexes, or 0 if is_fetched is set. */
    uint64_t changed_ns;              /* The file's last known ctime, or 0 if it is unknown, as after startup. */
    size_t unverified; /* How many items the background checksum verification (scrub.c) has yet to read. */
    bool is_suspect;   /* Another program may have changed the file, so it is verified first. */
    bool is_fetched;   /* The blocks came from a peer or a snapshot, and not through the log. */
    /* True if the retention policy was set after this file had received its last block and had stopped being a log
     * segment. If false, the policy's head may be older than the file's newest blocks, so blocks above that head must
     * not be deleted yet. */
    bool is_policy_current;
    struct retained_item *items; /* Sorted by block number. */
    size_t count;
};

struct retained_index {
    struct retained_file *files; /* Sorted by ascending serial number. */
    size_t count;
    uint64_t last_serial;
    uint64_t block_bytes; /* The total size of all items. */
};

void retained_index_close(struct retained_index *x);

/* Adds a file, whose serial number must exceed all others. Adding or removing a file invalidates all pointers to files.
 * Returns NULL if out of memory. */
struct retained_file *retained_index_add_file(struct retained_index *x, uint64_t serial);
void retained_index_remove_file(struct retained_index *x, struct retained_file *f);
/* Returns NULL if no file has this serial number. */
struct retained_file *retained_index_file(const struct retained_index *x, uint64_t serial);
/* Returns NULL if the log segment with this first index is not indexed. */
struct retained_file *retained_index_log_file(const struct retained_index *x, uint64_t log_first);

/* Adds the block in the record at `offset`, whose log index is `index`. If out of memory, the block is silently
 * omitted. */
void retained_index_add(struct retained_index *x, struct retained_file *f, const struct block_id *block, uint64_t index,
                        uint64_t offset, uint64_t bytes);
/* Removes the blocks whose records begin in the byte range [from_offset, to_offset). */
void retained_index_forget(struct retained_index *x, struct retained_file *f, uint64_t from_offset, uint64_t to_offset);

/* Finds a block by number and hash, or returns NULL. If there are several copies, returns the one that the log wrote
 * last. An earlier copy may be an invalid block whose contents did not match its hash, and that was discarded before
 * the real block was committed under the same hash. */
const struct retained_item *retained_index_find(const struct retained_index *x, const struct block_id *block,
                                                const struct retained_file **ret_file);

/* Returns the newest file that has not been scanned completely, or NULL if there is none. */
struct retained_file *retained_index_unscanned(const struct retained_index *x);
/* Returns the total size of the retained files, without the log's segments. */
uint64_t retained_index_bytes(const struct retained_index *x);
/* Returns the total size of the files that are retained only for their quarantined blocks. */
uint64_t retained_index_quarantine_bytes(const struct retained_index *x, const struct retention_policy *policy);
/* Returns the highest block number in this file that the retention policy still needs, or 0 if it needs none of the
 * file's blocks. */
uint64_t retained_file_highest_needed(const struct retained_file *f, const struct retention_policy *policy);
/* Returns the retained file whose highest needed block is lowest, or NULL if there is no retained file. */
struct retained_file *retained_index_least_valuable(const struct retained_index *x,
                                                    const struct retention_policy *policy);
/* Returns a file that the retention policy no longer needs. If there is none and the retention cap is exceeded, returns
 * the result of retained_index_least_valuable, unless that file holds part of the window. Returns NULL if all files
 * stay, or while the files are still being scanned after a start. */
struct retained_file *retained_index_next_to_delete(const struct retained_index *x,
                                                    const struct retention_policy *policy, uint64_t cap_bytes);

/* Returns the effective retention cap: half of the space that would be free without the retained files, after a reserve
 * for the log, but at most max_bytes. */
uint64_t retention_compute_cap(uint64_t max_bytes, uint64_t retained_bytes, uint64_t free_bytes,
                               uint64_t segment_bytes);

#endif
