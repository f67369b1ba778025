/* A file that is written like the Raft log, for the programs that measure the disk without a conductor. */
#ifndef OC_TESTS_BENCH_FLOOR_FILE_H
#define OC_TESTS_BENCH_FLOOR_FILE_H

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum { FLOOR_BLOCK = 4096, FLOOR_PIECE_BYTES = 1 << 20, FLOOR_HUGE_PAGE = 2 << 20 };

static inline uint64_t floor_now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static inline size_t floor_file_round(size_t bytes)
{
    return (bytes + FLOOR_BLOCK - 1) & ~(size_t)(FLOOR_BLOCK - 1);
}

/* Returns an unlinked file with room for `count` durable writes from *ret_buffer, or -1 with errno set. With
 * is_rewrite, that room has been written once. The caller frees the buffer in either case. */
static inline int floor_file_open(const char *path, size_t bytes, size_t count, bool is_rewrite, void **ret_buffer)
{
    const size_t area = (floor_file_round(bytes) * count + FLOOR_PIECE_BYTES - 1) & ~(size_t)(FLOOR_PIECE_BYTES - 1);
    const size_t room = (bytes + FLOOR_HUGE_PAGE - 1) & ~(size_t)(FLOOR_HUGE_PAGE - 1);
    errno = posix_memalign(ret_buffer, FLOOR_HUGE_PAGE, room);
    if (errno != 0)
        return -1;
    (void)madvise(*ret_buffer, room, MADV_HUGEPAGE);
    memset(*ret_buffer, 0x5a, room);
    const int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_DIRECT | O_DSYNC, 0600);
    if (fd < 0 || unlink(path) != 0)
        return -1;
    errno = posix_fallocate(fd, 0, (off_t)area);
    if (errno != 0)
        return -1;
    for (size_t at = 0; is_rewrite && at < area; at += FLOOR_PIECE_BYTES)
        if (pwrite(fd, *ret_buffer, FLOOR_PIECE_BYTES, (off_t)at) != FLOOR_PIECE_BYTES)
            return -1;
    return fsync(fd) == 0 ? fd : -1;
}

#endif
