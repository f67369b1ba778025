/* The state of an open storage directory, which storage*.c, migrate.c, disk_writer.c and retention share. */
#ifndef OC_CONSENSUS_DISK_STORAGE_INTERNAL_H
#define OC_CONSENSUS_DISK_STORAGE_INTERNAL_H

#include "consensus/disk/identity_file.h"
#include "consensus/disk/segment.h"
#include "consensus/disk/term_and_vote.h"

struct storage {
    char dir[1024];
    int dir_fd, lock_fd;
    struct identity_file identity;
    struct former_members former;
    struct meta meta;
    /* The `end` file, which holds the position of the last log entry so that the next start can detect a lost log tail.
     * It is saved after a write of several entries, when the disk is idle, every second under load, before entries are
     * removed, and at shutdown. Once the disk thread runs, only that thread may use `end` and `segments`. */
    struct meta end;
    struct segments segments;
    struct disk *disk;
    bool is_pristine;
    bool holds_log; /* Recovery found entries or a snapshot. */
    bool is_failed; /* The identity file could not be written, and storage_poll has reported the error. */
    char *text;     /* The caller's buffer into which storage_report writes. */
    storage_retention_fn start_retention;
    storage_peek_fn peek;
    /* Only storage_recover uses the fields below. */
    storage_too_new_fn is_too_new;
    struct entry **entries;
    size_t entry_count;
    uint64_t first_index, keep_from;
    const struct snapshot *snapshot; /* The snapshot while the log is being read (not owned), or NULL. */
};

/* Formats a message for the operator into s->text. Returns rc. */
int storage_report(const struct storage *s, int rc, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Writes a message into s->text that a later release has written this storage. `where` names the place, and `format`
 * describes the data that this release does not understand. Returns OC_EVERSION. */
int storage_report_too_new(const struct storage *s, const char *where, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Records in the identity file that this server has a log, so that an empty log means data loss from now on. Call this
 * after the first entry or snapshot is durable, but before that write is reported to Raft. If it were called earlier, a
 * crash before the write would look like data loss. If it were called later, the loss of an entry that the leader
 * counts on could go unnoticed. */
int storage_note_log(struct storage *s);

/* ---- migrate.c ---- */
/* Migrates a directory of format 1 to format 2. The directory must be locked, and its identity loaded. */
int storage_migrate(struct storage *s);

/* ---- disk_writer.c ---- */
int disk_start(struct storage *s);
/* Runs the queued jobs, then ends the thread. Accepts NULL. */
void disk_stop(struct disk *d);

#endif
