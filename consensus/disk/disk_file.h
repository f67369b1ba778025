/* Helpers for files in the storage directory. Names are relative to a directory fd. */
#ifndef OC_CONSENSUS_DISK_DISK_FILE_H
#define OC_CONSENSUS_DISK_DISK_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#define DISK_BLOCK 4096

/* Opens a file for durable writes. They bypass the page cache, unless the file system refuses O_DIRECT (tmpfs). Returns
 * the fd or -errno. */
int disk_file_open_direct(int dir_fd, const char *name, int flags);
/* Allocates a buffer for direct I/O, in huge pages if the kernel has any. The device gets one descriptor for each
 * physically contiguous piece, so a megabyte of ordinary pages can fill a virtual disk's queue. The caller frees it.
 * NULL: out of memory. */
uint8_t *disk_file_alloc_buffer(size_t bytes);
int disk_file_write_at(int fd, const void *data, size_t len, uint64_t offset);
/* Replaces a small file atomically. Returns 0 when the new contents are durable, else -errno. */
int disk_file_replace(int dir_fd, const char *name, const void *data, size_t len);
/* Reads a whole file of len bytes. Returns 0, OC_ECORRUPT if its size differs, or -errno. */
int disk_file_read(int dir_fd, const char *name, void *ret_data, size_t len);
/* Reads the first len bytes of a file, or all if it is shorter. Returns 0 or -errno. */
int disk_file_read_start(int dir_fd, const char *name, void *ret_data, size_t len, uint64_t *ret_file_bytes);
/* Removes a file durably. A missing file is no error. */
int disk_file_remove(int dir_fd, const char *name);

/* Whether the name is that of a temporary file, which nothing needs after a restart. */
bool disk_file_is_temporary(const char *name);
/* Returns 0 or -errno. */
int disk_file_remove_temporary(int dir_fd);

/* The free space of the file system; UINT64_MAX: not known. */
uint64_t disk_file_free_bytes(int dir_fd);

bool disk_file_is_zero(const uint8_t *data, size_t len);

/* Makes room for one item behind `count`. The capacity doubles at each power of two. NULL: out of memory. */
static inline void *array_grow(void *items, size_t count, size_t item_bytes)
{
    return (count & (count - 1)) != 0 ? items : reallocarray(items, count > 0 ? 2 * count : 1, item_bytes);
}

/* ---- numbered files: log segments and snapshots, named by an index ---- */

#define SEGMENT_SUFFIX ".log"
#define SNAPSHOT_SUFFIX ".snap"
#define RETAINED_SUFFIX ".kept"
#define NUMBERED_NAME_SIZE 32

void disk_file_name(uint64_t number, const char *suffix, char ret_name[NUMBERED_NAME_SIZE]);
/* Returns the number in such a name, or 0 for any other name. */
uint64_t disk_file_number(const char *name, const char *suffix);
/* Gets the numbers of all such files, ascending. The caller frees the array. Returns 0 or -errno. */
int disk_file_list(int dir_fd, const char *suffix, uint64_t **ret_numbers, size_t *ret_count);
/* Removes all files with that suffix but the newest `keep`. Returns 0 or -errno. */
int disk_file_remove_old(int dir_fd, const char *suffix, size_t keep);

#endif
