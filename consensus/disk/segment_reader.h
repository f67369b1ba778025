/* Reads a log file in pieces. Most of a segment is preallocated space that was never written. Where the file system
 * reports that (a hole, or an unwritten extent, which reads as zeros by definition), the reader skips it. */
#ifndef OC_CONSENSUS_DISK_SEGMENT_READER_H
#define OC_CONSENSUS_DISK_SEGMENT_READER_H

#include <stddef.h>
#include <stdint.h>

struct segment_reader {
    int fd;
    uint64_t size;               /* of the file, in whole blocks of DISK_BLOCK */
    uint64_t allocated;          /* disk space that the file occupies */
    uint64_t data_from, data_to; /* a range that may hold data; nothing is known about the rest */
    uint8_t *buffer;             /* aligned to DISK_BLOCK */
    size_t capacity, filled;
    uint64_t from; /* the file offset of the `filled` bytes in the buffer */
};

/* Returns 0, -EFBIG if the file is larger than max_bytes, or -errno. Call segment_reader_close in any case. */
int segment_reader_open(struct segment_reader *r, int dir_fd, const char *name, uint64_t max_bytes);
void segment_reader_close(struct segment_reader *r);

/* Gets the file's bytes [at, at + bytes), valid until the next call. `at` and `bytes` must be multiples of DISK_BLOCK
 * and lie within the file. Returns 0 or a negative code. */
int segment_reader_view(struct segment_reader *r, uint64_t at, size_t bytes, const uint8_t **ret_bytes);
/* Returns the offset of the first block from `at` on that may hold anything but zeros, or the file's size. */
uint64_t segment_reader_next_data(struct segment_reader *r, uint64_t at);

#endif
