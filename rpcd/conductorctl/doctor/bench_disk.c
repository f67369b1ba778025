/* Implements `conductorctl bench-disk`, and the disk measurement that `conductorctl doctor` also uses. */
#include "rpcd/conductorctl/doctor/bench_disk.h"

#include "rpcd/conductorctl/conductorctl.h"
#include "shared/base/clock.h"
#include "shared/base/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WRITE_MAX_BYTES ((size_t)1 << 20)
#define FILE_BLOCKS 16
#define WRITES_MAX 200
#define LIMIT_MS 1500

/* Creates a scratch file for synchronous writes, and unlinks it immediately so that nothing is left behind. Returns the
 * fd, or -1 with errno set. */
static int open_file(const char *dir)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/.bench-disk.%ld", dir, (long)getpid());
    int fd = open(path, O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC | O_DSYNC, S_IRUSR | S_IWUSR);
    if (fd >= 0)
        (void)unlink(path);
    return fd;
}

/* Stores the duration of each write in `ret_us`, and returns the number of measured writes, or 0 with errno set. The
 * first pass over the file allocates its space and is not measured, because the Raft log preallocates its segments. */
static unsigned measure(int fd, size_t bytes, uint64_t *ret_us)
{
    static char block[WRITE_MAX_BYTES];
    uint64_t end_ms = clock_mono_ms() + LIMIT_MS;
    unsigned count = 0;
    memset(block, 'b', bytes);
    for (unsigned i = 0; i < FILE_BLOCKS + WRITES_MAX && (count == 0 || clock_mono_ms() < end_ms); i++) {
        uint64_t begin_ns = clock_mono_ns();
        errno = ENOSPC; /* A short write sets no errno, and is reported as a full disk. */
        if (pwrite(fd, block, bytes, (off_t)(i % FILE_BLOCKS * bytes)) != (ssize_t)bytes)
            return 0;
        if (i >= FILE_BLOCKS)
            ret_us[count++] = (clock_mono_ns() - begin_ns) / 1000;
    }
    return count;
}

static int compare(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    if (x == y)
        return 0;
    return x < y ? -1 : 1;
}

int bench_measure(const char *dir, size_t bytes, struct bench_result *ret)
{
    uint64_t times_us[WRITES_MAX];
    int fd = open_file(dir);
    unsigned count = fd >= 0 ? measure(fd, bytes, times_us) : 0;
    int rc = count == 0 ? -errno : 0;
    fd_close(&fd);
    *ret = (struct bench_result){.count = count};
    if (count == 0)
        return rc;
    qsort(times_us, count, sizeof *times_us, compare);
    ret->p50_us = times_us[(count - 1) / 2];
    ret->p90_us = times_us[(count - 1) * 9 / 10];
    ret->p99_us = times_us[(count - 1) * 99 / 100];
    ret->max_us = times_us[count - 1];
    return 0;
}

uint64_t bench_election_ms(const char *option, uint64_t of_node_ms)
{
    if (option != NULL)
        return strtoull(option, NULL, 10);
    return of_node_ms != 0 ? of_node_ms : BENCH_ELECTION_DEFAULT_MS;
}

static enum doctor_severity assess_for_block_time(const struct bench_result *r, uint64_t block_time_ms)
{
    const uint64_t p99_ms = r->p99_us / 1000, four_times_p99_ms = r->p99_us / 250;
    if (p99_ms >= block_time_ms)
        return DOCTOR_ERROR;
    if (four_times_p99_ms >= block_time_ms)
        return DOCTOR_WARNING;
    return DOCTOR_OK;
}

static bool delays_elections(const struct bench_result *r, const struct base_intervals *pace)
{
    return r->p50_us > limit_slow_disk_ms(pace) * 1000;
}

enum doctor_severity bench_assess(const struct bench_result *r, const struct base_intervals *pace)
{
    const enum doctor_severity severity = assess_for_block_time(r, pace->block_ms);
    return severity == DOCTOR_OK && delays_elections(r, pace) ? DOCTOR_WARNING : severity;
}

static void print_text(const char *dir, const struct bench_result *r, const struct base_intervals *pace)
{
    static const char *const assessments[] = {
        [DOCTOR_OK] = "good",
        [DOCTOR_WARNING] = "slow: one write in a hundred takes more than a quarter of a block time",
        [DOCTOR_ERROR] = "TOO SLOW: one write in a hundred takes longer than a block time"};
    printf("writing 128 KiB to %s takes %.2f ms (median) and %.2f ms (99th percentile)\n"
           "with a block every %" PRIu64 " ms: %s\n"
           "with an election timeout of %" PRIu64 " ms: %s\n",
           dir, (double)r->p50_us / 1e3, (double)r->p99_us / 1e3, pace->block_ms,
           assessments[assess_for_block_time(r, pace->block_ms)], pace->election_ms,
           delays_elections(r, pace) ? "slow: the two writes of a vote take longer, and so does each failover"
                                     : "good");
}

static void print_json(const size_t *sizes, const struct bench_result *r, size_t count)
{
    for (size_t i = 0; i < count; i++)
        printf("%s{\"bytes\":%zu,\"count\":%u,\"p50_us\":%" PRIu64 ",\"p90_us\":%" PRIu64 ",\"p99_us\":%" PRIu64
               ",\"max_us\":%" PRIu64 "}%s\n",
               i == 0 ? "[" : "", sizes[i], r[i].count, r[i].p50_us, r[i].p90_us, r[i].p99_us, r[i].max_us,
               i + 1 == count ? "]" : ",");
}

/* Runs `conductorctl bench-disk`. It measures writes of one size, or of three sizes with --json. */
int ctl_bench_disk(const struct ctl_request *req)
{
    static const size_t all_sizes[] = {4 << 10, BENCH_BLOCK_BYTES, WRITE_MAX_BYTES};
    const size_t *sizes = req->is_json ? all_sizes : &all_sizes[1], count = req->is_json ? 3 : 1;
    const struct base_intervals pace = {.block_ms = req->block_time != NULL ? strtoull(req->block_time, NULL, 10)
                                                                            : BENCH_BLOCK_TIME_DEFAULT_MS,
                                        .election_ms = bench_election_ms(req->heartbeat_timeout, 0)};
    const char *dir = req->words[0];
    struct bench_result results[3];
    enum doctor_severity worst = DOCTOR_OK;
    for (size_t i = 0; i < count; i++) {
        int rc = bench_measure(dir, sizes[i], &results[i]);
        if (rc != 0) {
            fprintf(stderr, "conductorctl: cannot write to %s: %s\n", dir, strerror(-rc));
            return CTL_REFUSED;
        }
        if (bench_assess(&results[i], &pace) > worst)
            worst = bench_assess(&results[i], &pace);
    }
    if (req->is_json)
        print_json(sizes, results, count);
    else
        print_text(dir, results, &pace);
    return doctor_exit_code(worst);
}
