/* Writes one line of a child process's output to the supervisor's log. In the JSON log formats, every line must be a
 * JSON object: an object from the child gains a "role" field, and any other line becomes the message of a new object.
 * In the other formats, the line is given a prefix, and its control characters are escaped. */
#ifndef OC_SUPERVISOR_OUTPUT_CHILD_LINE_H
#define OC_SUPERVISOR_OUTPUT_CHILD_LINE_H

#include "shared/base/known_secrets.h"
#include "shared/base/log.h"
#include "supervisor/output/node_log.h"
#include "supervisor/output/standard_output.h"

#include <stdbool.h>
#include <stddef.h>

/* How a child's lines are logged. All pointers are borrowed. */
struct child_line_style {
    enum log_format format;
    const char *role;                    /* The child's name, for the "role" field of the JSON formats. */
    const char *prefix;                  /* The line prefix for the formats other than JSON. */
    enum log_level level;                /* In the JSON formats, the log level for a line that has none. */
    const struct known_secrets *secrets; /* Secrets to redact from the lines, or NULL. */
    struct node_log *node_log;           /* A buffer that also receives every line, or NULL. */
};

bool child_line_is_json(enum log_format format);

/* A child's output line that is longer than this is split. */
#define CHILD_LINE_MAX_BYTES 8192

/* Logs one line of a child. `len` includes the newline. The JSON formats drop blank lines. */
void child_line_write(struct output *out, const struct child_line_style *style, const char *line, size_t len);

#endif
