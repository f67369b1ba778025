/* Measures the disk itself: writes blocks of one size like the Raft log does, each durable (O_DIRECT|O_DSYNC), and
 * prints how many microseconds each took.
 *
 *   disk_floor FILE BYTES COUNT fresh|rewrite [START_NS]
 *
 * `fresh` writes to allocated space that was never written, `rewrite` to space that was. With START_NS (monotonic
 * clock) several processes begin together.
 */
#include "tests/bench/floor_file.h"

static int fail(const char *what)
{
    fprintf(stderr, "disk_floor: %s: %s\n", what, strerror(errno));
    return 1;
}

int main(int argc, char **argv)
{
    if (argc < 5) {
        fprintf(stderr, "disk_floor FILE BYTES COUNT fresh|rewrite [START_NS]\n");
        return 2;
    }
    const size_t bytes = floor_file_round(strtoull(argv[2], NULL, 10));
    const unsigned long count = strtoul(argv[3], NULL, 10);
    const uint64_t start = argc > 5 ? strtoull(argv[5], NULL, 10) : 0;
    void *buffer = NULL;
    if (bytes == 0)
        return 2;
    const int fd = floor_file_open(argv[1], bytes, count, strcmp(argv[4], "rewrite") == 0, &buffer);
    int rc = fd < 0 ? fail(argv[1]) : 0;
    while (start != 0 && floor_now_ns() < start) {
        struct timespec pause = {.tv_nsec = 100000};
        nanosleep(&pause, NULL);
    }
    for (unsigned long i = 0; i < count && rc == 0; i++) {
        const uint64_t before = floor_now_ns();
        if (pwrite(fd, buffer, bytes, (off_t)(i * bytes)) != (ssize_t)bytes)
            rc = fail("write");
        else
            printf("%.1f\n", (double)(floor_now_ns() - before) / 1000);
    }
    free(buffer);
    return rc;
}
