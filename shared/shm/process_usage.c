#include "shared/shm/process_usage.h"

#include "shared/base/clock.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Returns the number of this process's open fds. /proc/self/fd stays open between calls, because a sandboxed process
 * cannot open it again. */
static uint64_t count_own_fds(void)
{
    static DIR *dir;
    uint64_t count = 0;
    struct stat st;
    if (dir == NULL)
        dir = opendir("/proc/self/fd");
    if (dir == NULL)
        return 0;
    if (fstat(dirfd(dir), &st) == 0 && st.st_size > 0) /* Since Linux 6.2, the directory's size is the number of fds. */
        return (uint64_t)st.st_size;
    rewinddir(dir);
    for (const struct dirent *e; (e = readdir(dir)) != NULL;)
        if (e->d_name[0] != '.')
            count++;
    return count;
}

/* Reads /proc/PID/stat, or /proc/self/stat if `pid` is 0. The latter stays open between calls, because a sandboxed
 * process cannot open it again. */
static ssize_t read_stat(pid_t pid, char *ret, size_t size)
{
    static int own_fd = -1;
    char path[64] = "/proc/self/stat";
    if (pid != 0)
        snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    int fd = pid == 0 && own_fd >= 0 ? own_fd : open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    ssize_t n = pread(fd, ret, size, 0);
    if (pid == 0)
        own_fd = fd;
    else
        (void)close(fd);
    return n > 0 ? n : -EIO;
}

/* Returns the n-th field after the process name in a line of /proc/PID/stat, or 0 if the line has fewer fields. */
static uint64_t field_u64(const char *fields, unsigned n)
{
    for (; n > 0 && fields != NULL; n--)
        fields = strchr(fields + 1, ' ');
    return fields != NULL ? strtoull(fields + 1, NULL, 10) : 0;
}

/* Returns the machine's boot time in Unix seconds. The value is cached, so that the start times derived from it do not
 * vary between calls. */
static uint64_t boot_seconds(void)
{
    static uint64_t cached;
    struct timespec up;
    if (cached == 0 && clock_gettime(CLOCK_BOOTTIME, &up) == 0)
        cached = (clock_wall_ns() - (uint64_t)up.tv_sec * UINT64_C(1000000000) - (uint64_t)up.tv_nsec) / 1000000000;
    return cached;
}

int process_usage_read(pid_t pid, struct process_usage *ret)
{
    char line[1024];
    struct rlimit limit;
    memset(ret, 0, sizeof *ret);
    ssize_t n = read_stat(pid, line, sizeof line - 1);
    if (n < 0)
        return (int)n;
    line[n] = '\0';
    /* The process name is in parentheses and may contain any character, even a parenthesis. */
    const char *fields = strrchr(line, ')');
    if (fields == NULL)
        return -EIO;
    uint64_t ticks_per_second = (uint64_t)sysconf(_SC_CLK_TCK);
    ret->cpu_us = (field_u64(fields, 12) + field_u64(fields, 13)) * 1000000 / ticks_per_second;
    ret->start_ms = boot_seconds() * 1000 + field_u64(fields, 20) * 1000 / ticks_per_second;
    ret->virtual_bytes = field_u64(fields, 21);
    ret->resident_bytes = field_u64(fields, 22) * (uint64_t)sysconf(_SC_PAGESIZE);
    if (pid == 0) {
        ret->open_fds = count_own_fds();
        ret->max_fds = getrlimit(RLIMIT_NOFILE, &limit) == 0 ? (uint64_t)limit.rlim_cur : 0;
    }
    return 0;
}
