#include "consensus/disk/disk_file.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define HUGE_PAGE_BYTES ((size_t)2 << 20)

int disk_file_open_direct(int dir_fd, const char *name, int flags)
{
    int fd = openat(dir_fd, name, flags | O_DSYNC | O_CLOEXEC | O_DIRECT, 0600);
    if (fd < 0 && errno == EINVAL)
        fd = openat(dir_fd, name, flags | O_DSYNC | O_CLOEXEC, 0600);
    return fd < 0 ? -errno : fd;
}

uint8_t *disk_file_alloc_buffer(size_t bytes)
{
    void *buffer = NULL;
    if (posix_memalign(&buffer, HUGE_PAGE_BYTES, bytes) != 0)
        return NULL;
    (void)madvise(buffer, bytes, MADV_HUGEPAGE);
    return buffer;
}

int disk_file_write_at(int fd, const void *data, size_t len, uint64_t offset)
{
    const uint8_t *p = data;
    while (len > 0) {
        ssize_t n = pwrite(fd, p, len, (off_t)offset);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return -errno;
        if (n == 0)
            return -EIO;
        p += n;
        len -= (size_t)n;
        offset += (uint64_t)n;
    }
    return 0;
}

int disk_file_replace(int dir_fd, const char *name, const void *data, size_t len)
{
    char temporary[NAME_MAX + 1];
    snprintf(temporary, sizeof temporary, "%s.tmp", name);
    int fd = openat(dir_fd, temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0)
        return -errno;
    int rc = disk_file_write_at(fd, data, len, 0);
    if (rc == 0 && fsync(fd) != 0)
        rc = -errno;
    if (close(fd) != 0 && rc == 0)
        rc = -errno;
    if (rc == 0 && (renameat(dir_fd, temporary, dir_fd, name) != 0 || fsync(dir_fd) != 0))
        rc = -errno;
    return rc;
}

int disk_file_read_start(int dir_fd, const char *name, void *ret_data, size_t len, uint64_t *ret_file_bytes)
{
    struct stat st;
    *ret_file_bytes = 0;
    int fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    int rc = fstat(fd, &st) != 0 ? -errno : 0;
    if (rc == 0) {
        *ret_file_bytes = (uint64_t)st.st_size;
        rc = fd_pread_all(fd, ret_data, *ret_file_bytes < len ? *ret_file_bytes : len, 0);
    }
    fd_close(&fd);
    return rc;
}

int disk_file_read(int dir_fd, const char *name, void *ret_data, size_t len)
{
    uint64_t file_bytes;
    int rc = disk_file_read_start(dir_fd, name, ret_data, len, &file_bytes);
    return rc == 0 && file_bytes != len ? OC_ECORRUPT : rc;
}

int disk_file_sync(int dir_fd, const char *name)
{
    int fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC);
    const int rc = fd < 0 || fsync(fd) != 0 ? -errno : 0;
    fd_close(&fd);
    return rc;
}

int disk_file_remove(int dir_fd, const char *name)
{
    if (unlinkat(dir_fd, name, 0) != 0)
        return errno == ENOENT ? 0 : -errno;
    return fsync(dir_fd) != 0 ? -errno : 0;
}

bool disk_file_is_temporary(const char *name)
{
    return fnmatch("?*.tmp", name, 0) == 0;
}

int disk_file_remove_temporary(int dir_fd)
{
    struct dirent **names;
    int n = scandirat(dir_fd, ".", &names, NULL, NULL), rc = 0;
    if (n < 0)
        return -errno;
    for (int i = 0; i < n; i++) {
        if (rc == 0 && disk_file_is_temporary(names[i]->d_name) && unlinkat(dir_fd, names[i]->d_name, 0) != 0)
            rc = -errno;
        free(names[i]);
    }
    free(names);
    return rc;
}

uint64_t disk_file_free_bytes(int dir_fd)
{
    struct statvfs room;
    return fstatvfs(dir_fd, &room) == 0 ? (uint64_t)room.f_bavail * room.f_frsize : UINT64_MAX;
}

struct disk_space disk_file_measure_space(int dir_fd)
{
    struct statvfs room;
    if (fstatvfs(dir_fd, &room) != 0 || room.f_bfree > room.f_blocks)
        return (struct disk_space){0};
    return (struct disk_space){.free_bytes = (uint64_t)room.f_bavail * room.f_frsize,
                               .capacity_bytes =
                                   (uint64_t)(room.f_blocks - room.f_bfree + room.f_bavail) * room.f_frsize};
}

bool disk_file_is_zero(const uint8_t *data, size_t len)
{
    return len == 0 || (data[0] == 0 && memcmp(data, data + 1, len - 1) == 0);
}

void disk_file_name(uint64_t number, const char *suffix, char ret_name[NUMBERED_NAME_SIZE])
{
    snprintf(ret_name, NUMBERED_NAME_SIZE, "%020" PRIu64 "%s", number, suffix);
}

uint64_t disk_file_number(const char *name, const char *suffix)
{
    char again[NUMBERED_NAME_SIZE];
    errno = 0;
    uint64_t number = strtoull(name, NULL, 10);
    disk_file_name(number, suffix, again);
    return errno == 0 && strcmp(name, again) == 0 ? number : 0;
}

int disk_file_list(int dir_fd, const char *suffix, uint64_t **ret_numbers, size_t *ret_count)
{
    struct dirent **names;
    *ret_numbers = NULL;
    *ret_count = 0;
    /* The numbers are zero-padded, so alphabetical order is numeric order. */
    int n = scandirat(dir_fd, ".", &names, NULL, alphasort);
    if (n < 0)
        return -errno;
    uint64_t number, *numbers = *ret_numbers = calloc((size_t)n + 1, sizeof *numbers);
    for (int i = 0; i < n; i++) {
        if (numbers != NULL && (number = disk_file_number(names[i]->d_name, suffix)) != 0)
            numbers[(*ret_count)++] = number;
        free(names[i]);
    }
    free(names);
    return numbers != NULL ? 0 : -ENOMEM;
}

int disk_file_remove_old(int dir_fd, const char *suffix, size_t keep)
{
    char name[NUMBERED_NAME_SIZE];
    uint64_t *numbers;
    size_t count;
    int rc = disk_file_list(dir_fd, suffix, &numbers, &count);
    if (rc != 0)
        return rc;
    for (size_t i = 0; i + keep < count && rc == 0; i++) {
        disk_file_name(numbers[i], suffix, name);
        rc = unlinkat(dir_fd, name, 0) != 0 ? -errno : 0;
    }
    free(numbers);
    return rc;
}
