/* The Raft log on disk: its format, and the writes to it. segment_recovery.c reads the log back.
 *
 * The log is a series of preallocated segment files, named <first index>.log. Each entry is one record: a 64-byte
 * header and the entry's data, zero-padded to a multiple of DISK_BLOCK. No two records share a disk block, so a torn
 * write cannot damage an earlier entry. The header holds checksums of itself, of the data and of the previous header
 * (the chain), so a stale record cannot pass as the successor of a different entry. The header also holds the
 * directory's random salt, so that no payload can imitate a record.
 *
 * Segments are opened with O_DSYNC, and every change is durable when its function returns. Each change is ordered so
 * that a power failure at any point leaves a state that recovery can recognize:
 *
 *   append    Writes one batch of records with a single write, and starts the next only after that has returned. Only
 *             the last batch can thus be torn. Each header holds its position in the batch, so that recovery can tell
 *             which records shared a write.
 *   rotate    Renames the preallocated spare file to be the next segment, and then writes an end mark into the old
 *             segment. An end mark without a following segment therefore proves that a file was lost.
 *   truncate  Clears the rest of the last segment. If whole segments must be deleted, the index is first saved in the
 *             file `truncate`, so that the next start can finish the work.
 *   purge     Removes the oldest segments once a snapshot covers them, by renaming or deleting each as a whole.
 *             Retention may take them over (retention_hooks.h).
 *
 * This module has no locks. The event loop's thread uses it until storage_start, and only the disk thread
 * afterwards. */
#ifndef OC_CONSENSUS_DISK_SEGMENT_H
#define OC_CONSENSUS_DISK_SEGMENT_H

#include "consensus/disk/disk_file.h"
#include "consensus/disk/retention_hooks.h"
#include "consensus/entries/entry.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SEGMENT_DEFAULT_BYTES ((uint64_t)64 << 20)
#define SEGMENT_MIN_BYTES ((uint64_t)64 << 10)

/* An upper bound for the size of any segment. A segment that is created for a large record exceeds the usual size. */
#define SEGMENT_FILE_MAX_BYTES ((uint64_t)1 << 32)

/* Limits of a batch, which is a run of records that share one write. A single record may be larger. */
#define SEGMENT_BATCH_ENTRIES_MAX 64
#define SEGMENT_BATCH_MAX_BYTES ((uint64_t)8 << 20)

struct segment_record {
    uint64_t offset;
    uint64_t term;
    uint32_t header_crc;
};

struct segment {
    uint64_t first;      /* The log index of the first record, which is also the file's name. */
    uint64_t size;       /* The file's size in bytes. */
    uint64_t end;        /* The offset at which the next record will be written. */
    uint64_t zeroed_end; /* The space from `end` to this offset has been overwritten with zeros. */
    uint64_t count;
    struct segment_record *records;
};

struct segments {
    int dir_fd;
    uint64_t salt;
    uint64_t segment_bytes;
    struct segment *list; /* The segments, oldest first, without gaps between their log indexes. */
    unsigned count;
    int fd;                    /* The descriptor of the last segment, or -1 if it is not open. */
    int spare_fd;              /* The preallocated file for the next segment, or -1. */
    uint64_t spare_zeroed_end; /* The file spare_fd has been overwritten with zeros up to this offset. */
    int old_fd;                /* A removed segment whose space is being freed in pieces, or -1. */
    uint64_t old_size;
    uint64_t next;                    /* The log index of the next append. */
    uint32_t chain;                   /* The header checksum of the last record, or 0 if there is no record. */
    struct retention_hooks retention; /* Callbacks to the module that keeps old segments for their payloads. */
    uint64_t skip_below;              /* segments_load may skip entries below this index. With 0, it reads all. */
    uint64_t covered;                 /* The snapshot's index at startup, or 0. segments_load skips damage up to it. */
    uint8_t *batch;                   /* The buffer in which a batch is assembled, or NULL before the first write. */
};

void segments_init(struct segments *s, int dir_fd, uint64_t salt, uint64_t segment_bytes);
void segments_close(struct segments *s);

/* The extent of the log that segments_load has read, and any records that it dropped from the end. */
struct segments_loaded {
    uint64_t first, last;     /* The indexes of the loaded entries. first > last if there are none. */
    uint64_t lost_tail_index; /* The highest known index among the dropped records, or 0 if none was dropped. */
    uint64_t lost_tail_term;  /* The term of the record at lost_tail_index, or 0 if unknown. */
    bool is_cut_short;        /* The last segment is shorter than expected, which no torn write explains. */
    char torn_file[NUMBERED_NAME_SIZE];
};

/* Reads all segments, finishes an interrupted truncation, and drops a torn write at the end. on_entry receives every
 * entry and owns the reference. Entries up to s->covered may be left out. Returns 0, or a negative code with a message
 * in ret_text. */
int segments_load(struct segments *s, int (*on_entry)(void *ctx, uint64_t index, struct entry *e), void *ctx,
                  struct segments_loaded *ret_loaded, char *ret_text, size_t text_size);

/* Unless noted otherwise, the functions that change the log return 0 once the change is durable. After they have
 * returned an error (-errno), nothing more may be written. */
/* Appends one entry, and writes the record header into the entry's buffer. `index` must be s->next, unless the log is
 * empty. */
int segments_append(struct segments *s, uint64_t index, struct entry *e);
/* Appends as many of the entries as fit into one write, and at least one. Returns their number or -errno. */
int segments_append_batch(struct segments *s, uint64_t index, struct entry *const *entries, unsigned count);
int segments_truncate(struct segments *s, uint64_t from_index);
/* Removes the segments whose entries are all below keep_from, but never the last segment. */
int segments_purge(struct segments *s, uint64_t keep_from);
/* Removes the whole log, because a snapshot replaces it. With keeps_payloads, the segments become retained files. */
int segments_drop_all(struct segments *s, bool keeps_payloads);
/* Runs one small step of background work while the disk is idle, and returns true if more remains. The steps are:
 * - Preallocate the file for the next segment (the spare).
 * - Write zeros ahead of the log, because the first write to preallocated space takes twice as long as later ones.
 * - Free a removed segment in pieces, because freeing a whole one takes many milliseconds.
 */
bool segments_prepare(struct segments *s);

/* Deletes the preallocated file for the next segment, if that makes room for `bytes` and at least a quarter of the last
 * segment is still free. Returns true if the file was deleted. */
bool segments_release_spare(struct segments *s, uint64_t bytes);

uint64_t segments_bytes(const struct segments *s);
/* Returns the term of entry `index`, or 0 if that entry is not in the log or was skipped at startup. */
uint64_t segments_term_of(const struct segments *s, uint64_t index);

/* ---- record format and helpers for recovery and retention ---- */

#define SEGMENT_MAGIC 0x31474553u  /* The ASCII bytes "SEG1". */
enum { SEGMENT_RECORD_END = 255 }; /* The record type of the end mark, which means that another segment follows. */
#define SEGMENT_TRUNCATE_FILE "truncate"
#define SEGMENT_SPARE_FILE "segment.tmp"
#define SEGMENT_OLD_FILE "old.tmp"

/* The header of a log record. Numbers are little-endian. */
struct segment_header {
    uint32_t magic;
    uint32_t header_crc; /* The CRC-32C of all following fields. */
    uint64_t index;
    uint64_t term;
    uint64_t salt;
    uint32_t len;
    uint32_t data_crc;
    uint32_t chain;
    uint8_t type;
    uint8_t batch_position; /* The number of earlier records in the same write. Always 0 before storage format 5. */
    uint8_t zero[18];
};
_Static_assert(sizeof(struct segment_header) == ENTRY_HEADER_BYTES, "a record header must fill its place in an entry");

uint32_t segment_header_crc(const struct segment_header *h);
/* Returns true if the disk block starts with an intact record header that has this salt. The data is not checked. */
bool segment_read_header(uint64_t salt, const uint8_t *block, struct segment_header *ret_header);
static inline uint64_t segment_record_bytes(uint64_t len)
{
    return (ENTRY_HEADER_BYTES + len + DISK_BLOCK - 1) & ~(uint64_t)(DISK_BLOCK - 1);
}
/* Adds an empty segment to the list in memory. Returns NULL if out of memory. */
struct segment *segments_add(struct segments *s, uint64_t first, uint64_t size);
/* Adds a record that is already on disk to the segment's list in memory. Returns 0 or -ENOMEM. */
int segment_add_record(struct segment *g, uint64_t term, uint32_t header_crc, uint64_t bytes);
/* Durably zeroes the last segment's file after its last record, and restores the file's full size. */
int segments_clear_end(struct segments *s);
/* Saves a truncation's index before several files are changed, so that the next start can finish the truncation. */
int segments_note_truncation(int dir_fd, uint64_t from_index);
/* Removes the entries from from_index on. Unlike segments_truncate, it never writes the `truncate` file that lets the
 * next start finish an interrupted truncation. */
int segments_truncate_now(struct segments *s, uint64_t from_index);

#endif
