/* Helpers for files in the storage directory. File names are relative to the directory descriptor dir_fd. */
#ifndef OC_CONSENSUS_DISK_DISK_FILE_H
#define OC_CONSENSUS_DISK_DISK_FILE_H

#include "shared/proto/outlook_report.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#define DISK_BLOCK 4096

/* Opens a file with O_DSYNC, so that each write is durable when it returns. Also uses O_DIRECT, unless the file system
 * rejects that flag (as tmpfs does). Returns the descriptor or -errno. */
int disk_file_open_direct(int dir_fd, const char *name, int flags);
/* Allocates a buffer for direct I/O, in huge pages if the kernel has any. The caller frees it. Returns NULL if out of
 * memory. Huge pages are faster, because each physically contiguous piece of a buffer takes one slot in the device's
 * request queue, and a megabyte of ordinary pages can fill a virtual disk's queue. */
uint8_t *disk_file_alloc_buffer(size_t bytes);
int disk_file_write_at(int fd, const void *data, size_t len, uint64_t offset);
/* Replaces a small file atomically. Returns 0 when the new contents are durable, else -errno. */
int disk_file_replace(int dir_fd, const char *name, const void *data, size_t len);
/* Reads a whole file that must have exactly `len` bytes. Returns 0, OC_ECORRUPT for any other size, or -errno. */
int disk_file_read(int dir_fd, const char *name, void *ret_data, size_t len);
/* Reads up to `len` bytes from the start of a file, and gets the file's size. Returns 0 or -errno. */
int disk_file_read_start(int dir_fd, const char *name, void *ret_data, size_t len, uint64_t *ret_file_bytes);
/* Makes the current contents of a file or directory durable. Returns 0 or -errno. */
int disk_file_sync(int dir_fd, const char *name);
/* Removes a file durably. A missing file is no error. */
int disk_file_remove(int dir_fd, const char *name);

/* Returns true for a name that ends in ".tmp". Such files are never needed after a restart. */
bool disk_file_is_temporary(const char *name);
/* Removes all ".tmp" files from the directory. Returns 0 or -errno. */
int disk_file_remove_temporary(int dir_fd);

/* Returns the free space of the file system, or UINT64_MAX if it cannot be determined. */
uint64_t disk_file_free_bytes(int dir_fd);
/* Returns all zeros if the file system does not tell its size. */
struct disk_space disk_file_measure_space(int dir_fd);

bool disk_file_is_zero(const uint8_t *data, size_t len);

/* Grows an array of `count` items so that one more fits. The capacity is implicit: it doubles whenever `count` is a
 * power of two. Returns the array, which may have moved, or NULL if out of memory. */
static inline void *array_grow(void *items, size_t count, size_t item_bytes)
{
    const bool is_full = (count & (count - 1)) == 0;
    if (!is_full)
        return items;
    return reallocarray(items, count > 0 ? 2 * count : 1, item_bytes);
}

/* ---- numbered files: log segments, snapshots and retained files ---- */

#define SEGMENT_SUFFIX ".log"
#define SNAPSHOT_SUFFIX ".snap"
#define RETAINED_SUFFIX ".kept"
#define NUMBERED_NAME_SIZE 32

void disk_file_name(uint64_t number, const char *suffix, char ret_name[NUMBERED_NAME_SIZE]);
/* Returns the number in a name that disk_file_name made with this suffix, or 0 for any other name. */
uint64_t disk_file_number(const char *name, const char *suffix);
/* Lists the numbers of all files with this suffix, in ascending order. The caller frees the array. Returns 0 or
 * -errno. */
int disk_file_list(int dir_fd, const char *suffix, uint64_t **ret_numbers, size_t *ret_count);
/* Removes the numbered files with this suffix, except for the `keep` highest. Returns 0 or -errno. */
int disk_file_remove_old(int dir_fd, const char *suffix, size_t keep);

#endif
