/* Retention stores committed blocks after the Raft log has been compacted, so that they can be replayed to an op-node
 * whose execution client has lost them. Raft itself never needs these files. In chapter 5 of the Raft dissertation,
 * compaction simply discards the entries that a snapshot covers.
 *
 * What is retained. From storage format 3 on, a segment with blocks that compaction removes from the log is renamed to
 * <serial>.kept, so its blocks are not written again. Blocks that did not come through this server's log (fetched from
 * a peer, or received in a snapshot) are appended to files of the same kind. An in-memory index (retained_index.h)
 * covers these files and the log's segments. The files may also hold uncommitted or discarded blocks, so every lookup
 * is by number and hash.
 *
 * Until when. The caller states the range of blocks that it needs in a retention_policy. The range ends at the
 * consensus head, and starts after the blocks that are finalized or have been safe for long enough, but always includes
 * the window. With a retention cap of 0, it is only the window. A file is deleted once its block numbers lie outside
 * that range, unless it has quarantined blocks. The policy lags behind the log, so a file's blocks above the policy's
 * head count as needed until the next policy arrives.
 *
 * The cap. The retained files may use at most policy.max_bytes, and at most half of the space that would be free
 * without them after a reserve for the log. Above the cap, files are evicted: first those with only quarantined blocks,
 * then those with the oldest blocks. The cap never evicts the window, which can therefore exceed it. If a write of the
 * log or of a snapshot finds the disk full, any retained file may be deleted, because the log matters more. The highest
 * evicted block is stored (eviction_note.h).
 *
 * Crash safety. The index is never stored. After a start, the files' record headers are scanned, newest file first,
 * while the server already votes and commits. Until that scan has ended and a policy has arrived, only a full disk
 * deletes a file. A rename is atomic, so a crash leaves a segment either in the log or retained. A deletion that a
 * crash undoes is repeated. Each record has its own checksums, so a torn or damaged record loses only its own block,
 * although a read error during the scan can also hide its neighbours. Once retention has started, no error in it is
 * fatal: an unreadable block leaves the index, and the caller can fetch it from a peer.
 *
 * Three threads share one mutex, which none of them holds during disk I/O:
 *   - The event loop calls the functions below. All but retention_start are called after storage_start and never wait
 *     for the disk. storage_fd becomes readable when a result is ready.
 *   - The disk thread reports log changes, hands over segments, and deletes files on a full disk (retention_hooks.h).
 *   - The retention thread scans, reads, writes and deletes files (retention_thread.c), and verifies them (scrub.c).
 */
#ifndef OC_CONSENSUS_DISK_RETENTION_RETENTION_H
#define OC_CONSENSUS_DISK_RETENTION_RETENTION_H

#include "consensus/disk/storage.h"
#include "shared/proto/outlook_report.h"

/* Starts retention. Pass this function to storage_open as storage_options.start_retention. */
int retention_start(const struct storage *s, int wake_fd, struct retention_hooks *ret_hooks);

/* The retention policy. The blocks to retain are those numbered `from` to `head`. Only whole files are deleted, so some
 * other blocks stay too. */
struct retention_policy {
    uint64_t from, head;
    uint64_t window_from; /* The first block of the window. The cap evicts no block from this number on. */
    uint64_t max_bytes;   /* The configured retention cap, which excludes the log's segments. */
    struct quarantine quarantines[QUARANTINES_MAX]; /* Discarded blocks that stay until the cap is reached. */
};
/* Sets which blocks to retain. Before the first call, files are deleted only if the disk is full. */
void retention_set_policy(struct storage *s, const struct retention_policy *policy);

struct retention_status {
    uint64_t changes; /* A counter that increases when blocks are stored, found or lost, but not as the log grows. */
    /* The highest block number that was lost since the last poll, through deletion, truncation or a failed read. It is
     * 0 if none was. */
    uint64_t lost_number;
    uint64_t evicted_number;    /* The highest needed block evicted for lack of space, or 0. */
    uint64_t damaged_total;     /* The number of reads and verifications that found damage. */
    uint64_t log_damaged_total; /* How many of those found it in a segment that is still part of the log. */
    uint64_t block_bytes;       /* The size of all indexed blocks, including those in the log. */
    uint64_t file_bytes;        /* The size of the retained files, which the cap limits. */
    uint64_t quarantine_bytes;  /* The size of the files that are retained only for quarantined blocks. */
    uint64_t cap_bytes;         /* The effective cap: policy.max_bytes, or less if free space is short. */
    uint64_t step_bytes;        /* The usual size of a file, and thus of one eviction. */
    uint64_t unwritten_bytes;   /* The size of the blocks from retention_store_block that wait to be written. */
    unsigned queued_reads;
    bool is_loading; /* The files are still being scanned for blocks after a start. */
};
struct retention_status retention_poll_status(struct storage *s);
/* Replaces evicted_number, because the caller has given up on more payloads or has fetched some again. This has no
 * effect if the storage has changed since it reported `changes`, because that change may have been an eviction. */
void retention_revise_evicted(struct storage *s, uint64_t changes, uint64_t number);
/* Returns what the retention thread has last measured, which it does at every feature level. */
struct disk_space retention_disk_space(struct storage *s);

/* Returns the size of the block's record in a log segment or a retained file, or 0 if there is none. Only the in-memory
 * index is consulted, so a damaged block counts as present until a read or the background verification reaches it. */
uint64_t retention_block_bytes(struct storage *s, const struct block_id *block);

static inline bool retention_has_block(struct storage *s, const struct block_id *block)
{
    return retention_block_bytes(s, block) != 0;
}

#define RETENTION_READS_MAX 512
/* Queues the read of a block. Queued blocks that are adjacent on disk are read together. retention_poll_read returns
 * the results in the order of the requests. Returns 0, or OC_EFULL if RETENTION_READS_MAX reads are pending. */
int retention_read_block(struct storage *s, const struct block_id *block);
struct retention_read {
    struct block_id block;
    struct entry *entry; /* The receiver owns this reference. NULL if the block could not be read. */
};
bool retention_poll_read(struct storage *s, struct retention_read *ret_block);
/* Queues the write of a block that does not come through the log, and adds a reference to `e`. Returns 0, OC_EFULL if
 * too many writes are pending, or OC_EVERSION below feature level 3. */
int retention_store_block(struct storage *s, struct entry *e);

#endif
