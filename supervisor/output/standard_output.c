/* A bounded line buffer in front of a standard output that may block. */
#include "supervisor/output/standard_output.h"

#include "shared/base/clock.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The size of each write. It is PIPE_BUF, the most that can be written without blocking after poll has reported a pipe
 * as writable. */
#define WRITE_STEP_BYTES 4096
/* The most bytes that one output_flush writes, so that a flood of log lines does not stall the event loop. */
#define FLUSH_BUDGET_BYTES ((size_t)256 << 10)
/* How long output_finish sleeps between writes while the disk is full. It cannot wait for POLLOUT instead, because poll
 * always reports a regular file as writable. */
#define FULL_RETRY_MS 10

struct output {
    int fd;
    bool broken;       /* A write failed permanently, usually because the reader is gone. */
    bool out_of_space; /* The last write failed because the disk is full. */
    size_t size;
    size_t start;
    size_t used;
    uint64_t dropped;
    char data[];
};

struct output *output_new(int fd, size_t buffer_bytes)
{
    struct output *o = calloc(1, sizeof *o + buffer_bytes);
    if (o == NULL)
        return NULL;
    o->fd = fd;
    o->size = buffer_bytes;
    return o;
}

void output_free(struct output *o)
{
    free(o);
}

static void append(struct output *o, const char *data, size_t len)
{
    size_t end = (o->start + o->used) % o->size;
    size_t first = len < o->size - end ? len : o->size - end;
    memcpy(o->data + end, data, first);
    memcpy(o->data, data + first, len - first);
    o->used += len;
}

void output_write_pieces(struct output *o, const char *before, const char *line, size_t len, const char *after)
{
    size_t before_len = strlen(before), after_len = strlen(after);
    if (o->broken || before_len + len + after_len > o->size - o->used) {
        o->dropped++;
        return;
    }
    append(o, before, before_len);
    append(o, line, len);
    append(o, after, after_len);
}

void output_write(struct output *o, const char *line, size_t len)
{
    output_write_pieces(o, "", line, len, "");
}

void output_sink(void *ctx, const char *line, size_t len)
{
    output_write(ctx, line, len);
}

/* Writes at most WRITE_STEP_BYTES from the buffer. Returns the number of bytes written, or 0 if the write would block
 * or has failed. */
static size_t write_step(struct output *o, int wait_ms)
{
    struct pollfd p = {.fd = o->fd, .events = POLLOUT};
    size_t len = o->used < o->size - o->start ? o->used : o->size - o->start;
    if (poll(&p, 1, wait_ms) <= 0 || !(p.revents & (POLLOUT | POLLERR | POLLHUP | POLLNVAL)))
        return 0;
    ssize_t n = write(o->fd, o->data + o->start, len < WRITE_STEP_BYTES ? len : WRITE_STEP_BYTES);
    o->out_of_space = n < 0 && errno == ENOSPC;
    if (n < 0) {
        if (errno == EAGAIN || errno == EINTR || errno == ENOSPC)
            return 0;
        o->broken = true;
        o->used = 0;
        return 0;
    }
    o->start = (o->start + (size_t)n) % o->size;
    o->used -= (size_t)n;
    return (size_t)n;
}

bool output_flush(struct output *o)
{
    size_t budget = FLUSH_BUDGET_BYTES;
    while (o->used > 0 && budget > 0) {
        size_t n = write_step(o, 0);
        if (n == 0)
            break;
        budget -= n < budget ? n : budget;
    }
    return o->used > 0;
}

void output_finish(struct output *o, int timeout_ms)
{
    uint64_t end_ms = clock_mono_ms() + (uint64_t)timeout_ms;
    while (o->used > 0) {
        uint64_t now_ms = clock_mono_ms();
        if (now_ms >= end_ms)
            break;
        if (write_step(o, (int)(end_ms - now_ms)) == 0 && o->out_of_space)
            (void)poll(NULL, 0, FULL_RETRY_MS);
    }
}

uint64_t output_dropped_count(const struct output *o)
{
    return o->dropped;
}

size_t output_queued_bytes(const struct output *o)
{
    return o->used;
}

bool output_is_out_of_space(const struct output *o)
{
    return o->out_of_space;
}
