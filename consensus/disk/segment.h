/* The log on disk: preallocated files <first index>.log with one aligned record per entry. A record's header has
 * checksums of itself, the data and the previous header (the chain). A random number of this directory (the salt) keeps
 * payloads from looking like records. The loop uses this during recovery, the disk thread afterwards. */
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

/* A segment that was begun for a large record is larger than usual, but never this large. */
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
    uint64_t first;      /* index of its first record, also its name */
    uint64_t size;       /* of the file */
    uint64_t end;        /* offset of the next record */
    uint64_t zeroed_end; /* the space from `end` to here was written with zeros already */
    uint64_t count;
    struct segment_record *records;
};

struct segments {
    int dir_fd;
    uint64_t salt;
    uint64_t segment_bytes;
    struct segment *list; /* ascending, contiguous */
    unsigned count;
    int fd;                    /* of the last one; -1: not open */
    int spare_fd;              /* the preallocated next segment; -1: none */
    uint64_t spare_zeroed_end; /* the spare segment was written with zeros up to here */
    int old_fd;                /* a removed segment whose space is freed in pieces; -1: none */
    uint64_t old_size;
    uint64_t next;                    /* index of the next append */
    uint32_t chain;                   /* header checksum of the last record; 0: none before */
    struct retention_hooks retention; /* Notified of log changes; takes over compacted segments. */
    uint64_t skip_below;              /* segments_load need not read the entries below this one; 0: it reads all */
    uint8_t *batch; /* SEGMENT_BATCH_MAX_BYTES in which a batch is assembled; NULL: not allocated yet */
};

void segments_init(struct segments *s, int dir_fd, uint64_t salt, uint64_t segment_bytes);
void segments_close(struct segments *s);

/* What segments_load found besides entries. */
struct segments_loaded {
    uint64_t first, last;     /* first > last: no entries */
    uint64_t lost_tail_index; /* of the last known record of the torn batch; 0: nothing was dropped */
    uint64_t lost_tail_term;  /* of that record; 0: unknown */
    bool is_cut_short;        /* the file was cut short there */
    char torn_file[NUMBERED_NAME_SIZE];
};

/* Reads all segments, finishes an interrupted truncation, and drops a torn write at the end. take() gets every entry
 * and owns the reference. Returns 0 or a negative code, with file and index in ret_text. */
int segments_load(struct segments *s, int (*on_entry)(void *ctx, uint64_t index, struct entry *e), void *ctx,
                  struct segments_loaded *ret_loaded, char *ret_text, size_t text_size);

/* The following functions return 0 when the change is durable. After an error (-errno) nothing more may be written. */
/* index must be s->next, unless the log is empty. Fills in the record header in e's buffer. */
int segments_append(struct segments *s, uint64_t index, struct entry *e);
/* Appends as many of the entries as fit into one batch, and at least one. Returns their number or -errno. */
int segments_append_batch(struct segments *s, uint64_t index, struct entry *const *entries, unsigned count);
int segments_truncate(struct segments *s, uint64_t from_index);
/* These remove whole segments from the log: those below keep_from, or all. */
int segments_purge(struct segments *s, uint64_t keep_from);
int segments_drop_all(struct segments *s);
/* Call it when the disk is idle: prepares the next writes by one step, and returns whether there is more to do. It
 * writes zeros ahead of the log, because the first write to preallocated space costs twice as much. It frees old
 * segments in pieces, because a whole one takes many milliseconds. */
bool segments_prepare(struct segments *s);

/* Deletes the spare segment if that makes room for `bytes` and the newest segment will last for a while. */
bool segments_release_spare(struct segments *s, uint64_t bytes);

uint64_t segments_bytes(const struct segments *s);
/* Returns the entry's term, or 0 if it is not in the log. */
uint64_t segments_term_of(const struct segments *s, uint64_t index);

/* ---- shared by segment.c, segment_recovery.c and the keeper ---- */

#define SEGMENT_MAGIC 0x31474553u  /* "SEG1" */
enum { SEGMENT_RECORD_END = 255 }; /* record type of the end mark: another segment follows */
#define SEGMENT_TRUNCATE_FILE "truncate"
#define SEGMENT_SPARE_FILE "segment.tmp"
#define SEGMENT_OLD_FILE "old.tmp"

/* Little-endian on disk. */
struct segment_header {
    uint32_t magic;
    uint32_t header_crc; /* of the fields below */
    uint64_t index;
    uint64_t term;
    uint64_t salt;
    uint32_t len;
    uint32_t data_crc;
    uint32_t chain;
    uint8_t type;
    uint8_t batch_position; /* how many records precede this one in its batch; always 0 before format 5 */
    uint8_t zero[18];
};
_Static_assert(sizeof(struct segment_header) == ENTRY_HEADER_BYTES, "a record header must fill its place in an entry");

uint32_t segment_header_crc(const struct segment_header *h);
/* Whether the block has a valid record header with this salt. The data is not checked. */
bool segment_read_header(uint64_t salt, const uint8_t *block, struct segment_header *ret_header);
static inline uint64_t segment_record_bytes(uint64_t len)
{
    return (ENTRY_HEADER_BYTES + len + DISK_BLOCK - 1) & ~(uint64_t)(DISK_BLOCK - 1);
}
/* Adds an empty segment to the list. NULL: out of memory. */
struct segment *segments_add(struct segments *s, uint64_t first, uint64_t size);
/* Adds a record that is on disk already. Returns 0 or -ENOMEM. */
int segment_add_record(struct segment *g, uint64_t term, uint32_t header_crc, uint64_t bytes);
/* Clears the newest segment's file behind `end`. */
int segments_clear_end(struct segments *s);
/* Like segments_truncate, but the next start cannot finish it if it is interrupted between two files. */
int segments_truncate_now(struct segments *s, uint64_t from_index);

#endif
