/* Keeps the last lines that a process wrote, for the report of its end. */
#ifndef OC_SUPERVISOR_OUTPUT_LAST_LINES_H
#define OC_SUPERVISOR_OUTPUT_LAST_LINES_H

#include <stddef.h>

#define LAST_LINE_BYTES 1024

struct last_lines {
    char last[LAST_LINE_BYTES]; /* the newest line that is not empty; "": none */
    size_t tail_len;
    char tail[310];       /* the newest lines, each cut to its limit, with newlines */
    char crash_line[200]; /* the newest line that announces a crash; "": none */
};

void last_lines_add(struct last_lines *w, const char *line, size_t len);
/* Copies the last lines of a process, "" if there were none. A line that announces a crash comes first, because after a
 * Go panic many lines about goroutines follow. */
void last_lines_copy(const struct last_lines *w, char *ret, size_t size);

/* Writes "message: reason" to `ret` if the line is in one of our log formats, else the whole line, so that it fits into
 * one of our messages. Never writes more than one line. `size` must not be 0. */
void last_lines_extract_message(const char *line, char *ret, size_t size);

#endif
