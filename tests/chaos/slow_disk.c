/* A slow disk, preloaded into consensus: each durable write takes as many more milliseconds as the file
 * OC_DISK_DELAY_FILE says. That holds a uint32_t, and may change at any time. */
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile uint32_t *delay_ms;

/* Before the sandbox closes. */
__attribute__((constructor)) static void map_delay(void)
{
    const char *path = getenv("OC_DISK_DELAY_FILE");
    int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    void *map = fd < 0 ? MAP_FAILED : mmap(NULL, sizeof *delay_ms, PROT_READ, MAP_SHARED, fd, 0);
    if (map == MAP_FAILED)
        abort();
    (void)close(fd);
    delay_ms = map;
}

static void wait_for_disk(void)
{
    uint32_t ms = *delay_ms;
    struct timespec left = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};
    while (ms > 0 && nanosleep(&left, &left) != 0 && errno == EINTR)
        continue;
}

int fsync(int fd)
{
    wait_for_disk();
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fildes)
{
    wait_for_disk();
    return (int)syscall(SYS_fdatasync, fildes);
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    if (*delay_ms > 0 && (fcntl(fd, F_GETFL) & O_DSYNC) != 0)
        wait_for_disk();
    return syscall(SYS_pwrite64, fd, buf, n, offset);
}

/* Its name in programs that were built for large files. */
ssize_t pwrite64(int fd, const void *buf, size_t n, off64_t offset) __attribute__((alias("pwrite")));
