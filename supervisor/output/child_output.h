/* Reads a child's output from a pipe and forwards whole lines. The pipe is read even when the lines must be dropped, so
 * that the child never blocks on its log. */
#ifndef OC_SUPERVISOR_OUTPUT_CHILD_OUTPUT_H
#define OC_SUPERVISOR_OUTPUT_CHILD_OUTPUT_H

#include "supervisor/output/child_line.h"
#include "supervisor/output/last_lines.h"

#include <stdbool.h>
#include <stddef.h>

struct child_output {
    int fd; /* The read end of the pipe, or -1 when closed. */
    struct output *out;
    const struct child_line_style *style;
    size_t used;
    char buf[CHILD_LINE_MAX_BYTES];
    struct last_lines last_lines;
};

/* Creates the pipe for a child's output. `out` and `style` are borrowed. The caller passes *ret_write_fd to the child
 * and closes it after the spawn. Returns 0 or -errno. */
int child_output_open(struct child_output *p, struct output *out, const struct child_line_style *style,
                      int *ret_write_fd);

/* Reads and forwards at most `budget_bytes` without blocking. Returns false at end of file or on an error, after which
 * the caller calls child_output_close. */
bool child_output_read(struct child_output *p, size_t budget_bytes);

/* Forwards what is left in the pipe, including an unfinished line, and closes the pipe. Does nothing if the pipe is
 * already closed. */
void child_output_close(struct child_output *p);

#endif
