/* Stores the last output lines of a child process, so that the report of its exit can quote them. */
#ifndef OC_SUPERVISOR_OUTPUT_LAST_LINES_H
#define OC_SUPERVISOR_OUTPUT_LAST_LINES_H

#include <stddef.h>

#define LAST_LINE_BYTES 1024

struct last_lines {
    char last[LAST_LINE_BYTES]; /* The newest non-empty line, or "" if there is none. */
    size_t tail_len;
    char tail[310];       /* The newest lines, each truncated and followed by a newline. */
    char crash_line[200]; /* The newest line that announces a crash, such as "panic: …", or "". */
};

void last_lines_add(struct last_lines *w, const char *line, size_t len);
/* Copies the stored lines to `ret`, or "" if there are none. A line that announces a crash is always included, because
 * the goroutine dump after a Go panic would otherwise displace it. */
void last_lines_copy(const struct last_lines *w, char *ret, size_t size);

/* Shortens a log line for quoting in another message. If the line is in one of op-conductor's log formats, `ret`
 * receives its message, followed by ": " and its reason or error field, if any. Otherwise `ret` receives the whole
 * line. The result has no newline. `size` must not be 0. */
void last_lines_extract_message(const char *line, char *ret, size_t size);

#endif
