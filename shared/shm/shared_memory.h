/* Shared memory that one process writes and others read. File seals prevent any change of its size, and all writes
 * except through the creator's mapping. */
#ifndef OC_SHARED_SHM_SHARED_MEMORY_H
#define OC_SHARED_SHM_SHARED_MEMORY_H

#include <stddef.h>

/* Creates zeroed memory. All pages are allocated now, so that later writes cannot fail or block. The caller owns the
 * mapping and *ret_fd, which is for the readers. Returns NULL on failure, with errno set. */
void *shared_memory_create(const char *name, size_t bytes, int *ret_fd);
/* The same, but allocates only the first `allocated` bytes. Nobody may touch the rest before the owner has allocated it
 * with posix_fallocate(). */
void *shared_memory_create_sparse(const char *name, size_t bytes, size_t allocated, int *ret_fd);

/* Maps another process's shared memory read-only, after checking its seals and that its size is `bytes`. `fd` is
 * borrowed. Returns NULL on failure, with errno set. */
const void *shared_memory_open(int fd, size_t bytes);

/* Unmaps memory from shared_memory_create or shared_memory_open. Accepts NULL. */
void shared_memory_unmap(const void *at, size_t bytes);

#endif
