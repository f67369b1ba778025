/* Reads and writes single records in the files that hold kept blocks. They are records of the log (segment.h), but each
 * stands alone: damage costs only the blocks that it hits. */
#ifndef OC_CONSENSUS_DISK_KEPT_RECORDS_H
#define OC_CONSENSUS_DISK_KEPT_RECORDS_H

#include "consensus/disk/segment.h"

#define KEPT_SUFFIX ".kept"

/* Gets a record's header and its first DISK_BLOCK bytes. The data is not checked. Returns whether to go on. */
typedef bool (*kept_record_fn)(void *ctx, uint64_t offset, const struct segment_header *h, const uint8_t *start);
/* Visits the records that begin in [from, to), and skips what is none. Of large records it reads only the start.
 * Returns the offset at which to go on, which is `to` or more if the rest cannot be read. */
uint64_t kept_records_visit(int fd, uint64_t salt, uint64_t from, uint64_t to, kept_record_fn visit, void *ctx);

/* Finds the last record of a log file with at most this index, or an earlier one, without reading all before it.
 * Returns its offset and sets *ret_index, or returns 0. */
uint64_t kept_records_seek(int fd, uint64_t salt, uint64_t size, uint64_t index, uint64_t *ret_index);

/* Reads and checks a record of `bytes` bytes. Returns 0, OC_ECORRUPT, -ENOMEM, or why the file cannot be read. */
int kept_records_read(int fd, uint64_t salt, uint64_t offset, uint64_t bytes, struct entry **ret_entry);
/* Only checks it, in small pieces. Returns the same codes. */
int kept_records_verify(int fd, uint64_t salt, uint64_t offset, uint64_t bytes);
/* Writes a record with the index 0, and fills in its header in e's buffer. Returns 0 or -errno. */
int kept_records_write(int fd, uint64_t salt, uint64_t offset, struct entry *e);

#endif
