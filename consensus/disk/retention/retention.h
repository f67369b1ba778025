/* The keeper holds the blocks that the log no longer needs. No block is written twice: a file that the log lets go is
 * renamed to <serial>.kept. Blocks from other members go into files of the same kind. Its own thread finds the blocks
 * after a start, reads them, and deletes files, so that neither the loop nor the log waits for that. No error here
 * stops anything: the block is then not kept.
 *
 * The log reaches the keeper through retention_hooks.h. The loop calls the functions below after storage_start. None
 * waits for the disk, and storage_fd becomes readable when they have a result. */
#ifndef OC_CONSENSUS_DISK_RETENTION_RETENTION_H
#define OC_CONSENSUS_DISK_RETENTION_RETENTION_H

#include "consensus/disk/storage.h"

/* The value for storage_options.start_retention. */
int retention_start(const struct storage *s, int wake_fd, struct retention_hooks *ret_hooks);

/* Which blocks to keep, by their numbers. Files go as a whole, so some more stay. */
struct retention_policy {
    uint64_t from, head;
    uint64_t window_from; /* the blocks from this one on stay whatever the limit is, unless the disk is full */
    uint64_t max_bytes;   /* of the files that the log has let go */
    struct quarantine quarantines[QUARANTINES_MAX]; /* these stay too, but are evicted first */
};
/* Nothing is deleted before the first call. */
void retention_set_policy(struct storage *s, const struct retention_policy *policy);

struct retention_status {
    uint64_t changes;          /* rises when blocks come or go */
    uint64_t lost_number;      /* the highest block that has gone since the last call; 0: none */
    uint64_t evicted_number;   /* the highest that has gone for lack of room, since the start */
    uint64_t damaged_total;    /* reads that have failed */
    uint64_t block_bytes;      /* of all blocks on disk */
    uint64_t file_bytes;       /* of the files that count for the limit */
    uint64_t quarantine_bytes; /* of those among them that stay only for quarantined blocks */
    uint64_t cap_bytes;        /* by the rule, or by the free space if that allows less */
    uint64_t step_bytes;       /* how much goes at a time */
    bool is_loading;           /* after a start: not all blocks are found yet */
    bool is_writing;           /* retention_store_block is at work */
};
struct retention_status retention_poll_status(struct storage *s);

/* Damage shows when the block is read, or when the background verification reaches it. */
bool retention_has_block(struct storage *s, const struct block_id *block);
/* Begins to read a block. retention_poll_read gets the answers in order. OC_EFULL: too many are asked for. */
int retention_read_block(struct storage *s, const struct block_id *block);
struct retention_read {
    struct block_id block;
    struct entry *entry; /* the receiver owns the reference; NULL: the block cannot be read */
};
bool retention_poll_read(struct storage *s, struct retention_read *ret_block);
/* Begins to store a block that is not on its way into the log. Takes its own reference. Errors: OC_EFULL, and
 * OC_EVERSION below level 3. */
int retention_store_block(struct storage *s, struct entry *e);

#endif
