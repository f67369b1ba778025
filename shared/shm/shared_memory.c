#include "shared/shm/shared_memory.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>

void *shared_memory_create(const char *name, size_t bytes, int *ret_fd)
{
    return shared_memory_create_sparse(name, bytes, bytes, ret_fd);
}

void *shared_memory_create_sparse(const char *name, size_t bytes, size_t allocated, int *ret_fd)
{
    int fd = fd_make_memfd(name, bytes);
    void *at = MAP_FAILED;
    int rc = fd < 0 ? fd : 0;
    if (rc == 0) {
        /* Map the file before allocating its pages, because mmap fails immediately if the machine does not have that
         * much memory. */
        at = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        rc = at == MAP_FAILED ? -errno : -posix_fallocate(fd, 0, (off_t)allocated);
    }
    if (rc == 0) {
        memset(at, 0, allocated);
        rc = fd_seal(fd, FD_SEALS_LIVE);
    }
    if (rc < 0) {
        if (at != MAP_FAILED)
            shared_memory_unmap(at, bytes);
        fd_close(&fd);
        errno = -rc;
        at = NULL;
    }
    *ret_fd = fd;
    return at;
}

const void *shared_memory_open(int fd, size_t bytes)
{
    uint64_t file_bytes;
    int rc = fd_check_sealed(fd, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_FUTURE_WRITE, &file_bytes);
    if (rc == OC_EPROTO || (rc == 0 && file_bytes != bytes))
        rc = -EPROTO;
    if (rc < 0) {
        errno = -rc;
        return NULL;
    }
    const void *at = mmap(NULL, bytes, PROT_READ, MAP_SHARED, fd, 0);
    return at != MAP_FAILED ? at : NULL;
}

void shared_memory_unmap(const void *at, size_t bytes)
{
    if (at != NULL)
        (void)munmap((void *)(uintptr_t)at, bytes);
}
