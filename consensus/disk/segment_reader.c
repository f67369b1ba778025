#include "consensus/disk/segment_reader.h"
#include "consensus/disk/disk_file.h"
#include "shared/base/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/mman.h> /* glibc 2.34 does not define MADV_POPULATE_WRITE, but the kernel's header does. */
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* The size of one read, unless a record is larger. */
#define PIECE_BYTES ((size_t)2 << 20)
#define BLOCK_MASK ((uint64_t)DISK_BLOCK - 1)

int segment_reader_open(struct segment_reader *r, int dir_fd, const char *name, uint64_t max_bytes)
{
    struct stat st;
    /* Read with O_DIRECT. The log was written that way, so the page cache has none of it and would only add a copy. */
    *r = (struct segment_reader){.fd = disk_file_open_direct(dir_fd, name, O_RDONLY)};
    if (r->fd < 0)
        return r->fd;
    if (fstat(r->fd, &st) != 0)
        return -errno;
    if ((uint64_t)st.st_size > max_bytes)
        return -EFBIG;
    r->size = (uint64_t)st.st_size & ~BLOCK_MASK;
    r->allocated = (uint64_t)st.st_blocks * 512;
    return 0;
}

void segment_reader_close(struct segment_reader *r)
{
    free(r->buffer);
    r->buffer = NULL;
    fd_close(&r->fd);
}

/* Finds the next range of written data at or after `at`. If the file system cannot report holes, the rest of the file
 * counts as data. */
static void find_data(struct segment_reader *r, uint64_t at)
{
    off_t from = lseek(r->fd, (off_t)at, SEEK_DATA);
    if (from < 0) {
        r->data_from = errno == ENXIO ? r->size : at;
        r->data_to = r->size;
        return;
    }
    off_t to = lseek(r->fd, from, SEEK_HOLE);
    r->data_from = (uint64_t)from & ~BLOCK_MASK;
    r->data_to = to < 0 ? r->size : ((uint64_t)to + BLOCK_MASK) & ~BLOCK_MASK;
    if (r->data_from > r->size)
        r->data_from = r->size;
    if (r->data_to > r->size)
        r->data_to = r->size;
}

uint64_t segment_reader_next_data(struct segment_reader *r, uint64_t at)
{
    if (at >= r->size)
        return r->size;
    if (at < r->data_from || at >= r->data_to)
        find_data(r, at);
    return r->data_from > at ? r->data_from : at;
}

/* Grows the buffer to at least `bytes`, and preserves its contents. */
static int reserve(struct segment_reader *r, size_t bytes)
{
    if (bytes <= r->capacity)
        return 0;
    uint8_t *buffer = disk_file_alloc_buffer(bytes);
    if (buffer == NULL)
        return -ENOMEM;
    (void)madvise(buffer, bytes, MADV_POPULATE_WRITE); /* One system call is cheaper than a fault for each page. */
    if (r->filled > 0)
        memcpy(buffer, r->buffer, r->filled);
    free(r->buffer);
    r->buffer = buffer;
    r->capacity = bytes;
    return 0;
}

int segment_reader_view(struct segment_reader *r, uint64_t at, size_t bytes, const uint8_t **ret_bytes)
{
    if (at >= r->from && at + bytes <= r->from + r->filled) {
        *ret_bytes = r->buffer + (at - r->from);
        return 0;
    }
    /* If the buffer already holds the start of the requested range, move that part to the front. */
    if (at >= r->from && at < r->from + r->filled) {
        size_t gone = (size_t)(at - r->from);
        memmove(r->buffer, r->buffer + gone, r->filled - gone);
        r->filled -= gone;
    } else {
        r->filled = 0;
    }
    r->from = at;
    int rc = reserve(r, bytes > PIECE_BYTES ? bytes : PIECE_BYTES);
    if (rc != 0)
        return rc;
    /* Read ahead as far as the buffer allows, but not into a hole. */
    uint64_t to = at + bytes;
    if (to >= r->failed_to && segment_reader_next_data(r, to) == to && to < r->size)
        to = r->data_to < at + r->capacity ? r->data_to : at + r->capacity;
    rc = fd_pread_all(r->fd, r->buffer + r->filled, to - at - r->filled, at + r->filled);
    if (rc == -EIO && to > at + bytes) {
        /* The bad sector may lie beyond the bytes that the caller needs. */
        r->failed_to = to;
        to = at + bytes;
        rc = fd_pread_all(r->fd, r->buffer + r->filled, bytes - r->filled, at + r->filled);
    }
    r->filled = rc == 0 ? to - at : 0;
    *ret_bytes = r->buffer;
    return rc;
}
