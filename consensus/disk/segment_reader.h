/* A buffered reader for a segment file. Most of a segment is preallocated space that was never written. The reader
 * skips such space where the file system reports it as a hole or an unwritten extent, both of which read as zeros. */
#ifndef OC_CONSENSUS_DISK_SEGMENT_READER_H
#define OC_CONSENSUS_DISK_SEGMENT_READER_H

#include <stddef.h>
#include <stdint.h>

struct segment_reader {
    int fd;
    uint64_t size;               /* The file's size in bytes, rounded down to a multiple of DISK_BLOCK. */
    uint64_t allocated;          /* The disk space that the file occupies, in bytes. */
    uint64_t data_from, data_to; /* The last byte range that lseek reported as data and not as a hole. */
    uint8_t *buffer;             /* Aligned to DISK_BLOCK. */
    size_t capacity, filled;
    uint64_t from;      /* The file offset of the buffer's first byte. */
    uint64_t failed_to; /* The end of the last read that failed. Nothing is read ahead below this offset. */
};

/* Opens the segment file `name`. Returns 0, -EFBIG if the file is larger than max_bytes, or -errno. Call
 * segment_reader_close even after an error. */
int segment_reader_open(struct segment_reader *r, int dir_fd, const char *name, uint64_t max_bytes);
void segment_reader_close(struct segment_reader *r);

/* Gets the file's bytes [at, at + bytes), valid until the next call. `at` and `bytes` must be multiples of DISK_BLOCK
 * and lie within the file. Returns 0 or a negative code. */
int segment_reader_view(struct segment_reader *r, uint64_t at, size_t bytes, const uint8_t **ret_bytes);
/* Returns the offset of the first disk block at or after `at` that may be nonzero, or the file's size if there is
 * none. */
uint64_t segment_reader_next_data(struct segment_reader *r, uint64_t at);

#endif
