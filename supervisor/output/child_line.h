/* Writes one line of a child's output to our log. In the JSON formats, every line of the log must be a JSON object: an
 * object from the child gets a "role", any other line becomes the message of a new object. In the other formats, the
 * line gets a prefix. */
#ifndef OC_SUPERVISOR_OUTPUT_CHILD_LINE_H
#define OC_SUPERVISOR_OUTPUT_CHILD_LINE_H

#include "shared/base/known_secrets.h"
#include "shared/base/log.h"
#include "supervisor/output/node_log.h"
#include "supervisor/output/standard_output.h"

#include <stdbool.h>
#include <stddef.h>

/* All borrowed. */
struct child_line_style {
    enum log_format format;
    const char *role;                    /* for JSON formats: the child's name */
    const char *prefix;                  /* for other formats */
    enum log_level level;                /* for JSON formats: the level of a line that has none */
    const struct known_secrets *secrets; /* NULL: none */
    struct node_log *node_log;           /* gets every line, too; NULL: none */
};

bool child_line_is_json(enum log_format format);

/* Longer lines are split. */
#define CHILD_LINE_MAX_BYTES 8192

/* `len` includes the newline. The JSON formats drop blank lines. */
void child_line_write(struct output *out, const struct child_line_style *style, const char *line, size_t len);

#endif
