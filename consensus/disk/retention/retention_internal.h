/* The state that retention.c, retention_thread.c and scrub.c share. */
#ifndef OC_CONSENSUS_DISK_RETENTION_RETENTION_INTERNAL_H
#define OC_CONSENSUS_DISK_RETENTION_RETENTION_INTERNAL_H

#include "consensus/disk/disk_thread.h"
#include "consensus/disk/retention/retained_index.h"
#include "consensus/disk/retention/retention.h"
#include "consensus/disk/segment.h"

/* A fetch limits its unwritten bytes, and this many of the smallest records exceed that limit. */
enum { RETENTION_WRITES_MAX = 4096 };

struct retention {
    int dir_fd, wake_fd;
    uint64_t salt, segment_bytes;
    storage_peek_fn peek;
    _Atomic bool is_enabled;
    pthread_t thread;
    pthread_cond_t wake;
    pthread_mutex_t mutex; /* The event loop locks this mutex, so no thread may hold it during disk I/O. */
    /* The mutex guards the fields below. */
    struct retained_index index;
    struct retention_policy policy;
    bool has_policy, is_stopping;
    uint64_t free_bytes;
    struct disk_space space; /* The last measurement. Unlike free_bytes, it does not anticipate a deletion. */
    /* The counters that retention_poll_status reports. See struct retention_status. */
    uint64_t lost_number, evicted_number, changes, damaged_total, log_damaged_total;
    struct retention_read reads[RETENTION_READS_MAX]; /* Queued reads. The first reads_done of them are complete. */
    unsigned read_count, reads_done;
    struct entry *writes[RETENTION_WRITES_MAX];
    unsigned write_count;
    uint64_t done_bytes, write_bytes; /* The size of the complete reads, and of the queued writes. */
    /* What the file `evicted` says, or UINT64_MAX if it has yet to be written, and when a write has last failed. */
    uint64_t noted_evicted_number, note_failed_ms;
    /* Only the retention thread uses the fields below. */
    uint64_t scan_serial, scan_at; /* The file that is being scanned, and the offset reached. */
    uint64_t write_serial;         /* The file that retention_store_block appends to, or 0 if there is none. */
    int old_fd;                    /* An unlinked file whose space is being freed in pieces, or -1. */
    uint64_t old_bytes;
    uint8_t *batch;       /* The buffer for reading or writing several records, or NULL while none is needed. */
    uint64_t measured_ms; /* When free_bytes was last measured. */
    uint64_t scrubbed_ms; /* When the last one-second round of checksum verification (scrub.c) began. */
    /* The bytes verified in the current one-second round. Bytes above the round's limit count against the next
     * round. */
    uint64_t scrub_spent_bytes;
};

void *retention_run(void *retention);
/* Opens a segment or retained file for reading. Returns the descriptor or -errno. */
int retention_open_file(const struct retention *r, const struct retained_file *f);
/* Returns a retained file's ctime in nanoseconds, or UINT64_MAX if the file is missing or inaccessible. */
uint64_t retention_read_ctime(const struct retention *r, uint64_t serial);

/* ---- functions that need the mutex ---- */
uint64_t retention_current_cap(const struct retention *r);
/* Returns the next file to delete, or NULL if all files should stay. */
struct retained_file *retention_next_to_delete(const struct retention *r);
/* Removes a retained file from the index, and gets the name under which the caller must delete it. */
void retention_forget_file(struct retention *r, struct retained_file *f, char ret_name[NUMBERED_NAME_SIZE]);
/* Records that payloads up to block `number` may have been lost. The next retention_poll_status reports the loss. */
void retention_note_loss(struct retention *r, uint64_t number);
/* Removes an item from the index if `rc`, the result of reading it, shows damage. If the file is missing, all of its
 * items are removed. Returns true if the index has changed. */
bool retention_note_damage(struct retention *r, uint64_t serial, const struct retained_item *item, int rc);
/* Runs one step of the background verification of the payloads' checksums, and releases the mutex during I/O. Returns
 * false if no step is due. */
bool retention_scrub(struct retention *r);

#endif
