/* Splits a child's output into lines. */
#include "supervisor/output/child_output.h"

#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/redact.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The requested pipe size, which lets a child write a burst without blocking. If the kernel refuses, the pipe keeps its
 * default of 64 KiB. */
#define PIPE_BYTES (1 << 20)
/* child_output_close reads at most one full pipe, because descendants of the exited child may keep writing forever. */
#define CLOSE_BUDGET_BYTES ((size_t)PIPE_BYTES)

int child_output_open(struct child_output *p, struct output *out, const struct child_line_style *style,
                      int *ret_write_fd)
{
    int fds[2];
    p->fd = -1;
    p->out = out;
    p->style = style;
    p->used = 0;
    p->last_lines = (struct last_lines){.tail_len = 0};
    if (pipe2(fds, O_CLOEXEC) < 0)
        return -errno;
    (void)fcntl(fds[0], F_SETPIPE_SZ, PIPE_BYTES);
    (void)fd_set_nonblocking(fds[0]);
    p->fd = fds[0];
    *ret_write_fd = fds[1];
    return 0;
}

/* Redacts one line and passes it to the log and to the buffers of recent lines. `len` includes the newline. */
static void forward(struct child_output *p, char *line, size_t len)
{
    static char shown[REDACT_TEXT_SIZE(CHILD_LINE_MAX_BYTES)];
    if (p->style->secrets != NULL)
        known_secrets_redact(p->style->secrets, line, len);
    len = redact_text(line, len, shown, sizeof shown);
    line = shown;
    last_lines_add(&p->last_lines, line, len);
    if (p->style->node_log != NULL)
        node_log_add(p->style->node_log, clock_wall_ms(), NODE_LOG_LINE, line, len);
    child_line_write(p->out, p->style, line, len);
}

/* Returns where to split an overlong line. The split is between two words if possible, because redaction would not
 * recognize the halves of a secret. */
static size_t find_split(const struct child_output *p)
{
    for (size_t len = p->used; len > p->used / 2; len--)
        if (p->buf[len - 1] == ' ' || p->buf[len - 1] == '"')
            return len;
    /* Keep the last UTF-8 character for the next part, because its remaining bytes may not have arrived yet. */
    for (size_t len = p->used - 1; len + 4 > p->used && (p->buf[len] & 0x80) != 0; len--)
        if ((p->buf[len] & 0x40) != 0)
            return len;
    return p->used;
}

static void split(struct child_output *p)
{
    char *line = p->buf;
    char *end = p->buf + p->used;
    char *nl;
    while ((nl = memchr(line, '\n', (size_t)(end - line))) != NULL) {
        forward(p, line, (size_t)(nl + 1 - line));
        line = nl + 1;
    }
    p->used = (size_t)(end - line);
    memmove(p->buf, line, p->used);
    /* Split a line that fills the buffer. The buffer's last byte is reserved for the newline that ends the first
     * part. */
    if (p->used >= sizeof p->buf - 1) {
        const size_t len = find_split(p);
        const char first_left = p->buf[len];
        p->buf[len] = '\n';
        forward(p, p->buf, len + 1);
        p->buf[len] = first_left;
        p->used -= len;
        memmove(p->buf, p->buf + len, p->used);
    }
}

bool child_output_read(struct child_output *p, size_t budget_bytes)
{
    while (p->fd >= 0 && budget_bytes > 0) {
        size_t free_bytes = sizeof p->buf - 1 - p->used;
        ssize_t n = read(p->fd, p->buf + p->used, free_bytes < budget_bytes ? free_bytes : budget_bytes);

        if (n == 0)
            return false;
        if (n < 0) {
            if (errno == EINTR)
                continue;
            return errno == EAGAIN;
        }
        p->used += (size_t)n;
        budget_bytes -= (size_t)n;
        split(p);
    }
    return p->fd >= 0;
}

void child_output_close(struct child_output *p)
{
    if (p->fd < 0)
        return;
    (void)child_output_read(p, CLOSE_BUDGET_BYTES);
    if (p->used > 0) {
        p->buf[p->used] = '\n';
        forward(p, p->buf, p->used + 1);
        p->used = 0;
    }
    fd_close(&p->fd);
}
