/* Shared by storage*.c and disk_writer.c. */
#ifndef OC_CONSENSUS_DISK_STORAGE_INTERNAL_H
#define OC_CONSENSUS_DISK_STORAGE_INTERNAL_H

#include "consensus/disk/identity_file.h"
#include "consensus/disk/segment.h"
#include "consensus/disk/term_and_vote.h"

struct storage {
    char dir[1024];
    int dir_fd, lock_fd;
    struct identity_file identity;
    struct meta meta;
    /* Once the disk thread runs, `end` and `segments` belong to it. `end` is the last log position, which lets a start
     * notice missing entries. It is saved when the disk is idle, before entries are removed, and at the stop. */
    struct meta end;
    struct segments segments;
    struct disk *disk;
    bool is_pristine;
    bool holds_log; /* recovery found entries or a snapshot */
    bool is_failed; /* the identity could not be written, and storage_poll has reported it */
    char *text;     /* where storage_report writes */
    storage_retention_fn start_retention;
    storage_peek_fn peek;
    /* during recovery: */
    storage_too_new_fn is_too_new;
    struct entry **entries;
    size_t entry_count;
    uint64_t first_index, keep_from;
    const struct snapshot *snapshot; /* borrowed; NULL: none */
};

/* Writes a text for people. Returns rc. */
int storage_report(const struct storage *s, int rc, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* The same for something that only a later release understands. Returns OC_EVERSION. */
int storage_report_too_new(const struct storage *s, const char *where, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Records that this server has a log: from now on an empty directory means data loss. Call it after the first entry or
 * snapshot was written, because a crash in between must not look like a loss, but before the write is reported. */
int storage_note_log(struct storage *s);

/* ---- migrate.c ---- */
/* Brings the directory of an earlier release to today's format. Needs the lock and the identity. */
int storage_migrate(struct storage *s);

/* ---- disk_writer.c ---- */
int disk_start(struct storage *s);
/* Runs the queued jobs, then ends the thread. Accepts NULL. */
void disk_stop(struct disk *d);

#endif
