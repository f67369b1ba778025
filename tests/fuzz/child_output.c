/* What op-node and the workers print. The supervisor puts it into its own log, and keeps the last lines. The first byte
 * chooses the format of the log. */
#include "shared/json/json_scan.h"
#include "supervisor/output/child_line.h"
#include "supervisor/output/last_lines.h"
#include "supervisor/output/node_log.h"
#include "tests/fuzz/target.h"

static bool is_json;

/* Stand in for supervisor/output/standard_output.c. */
void output_write(struct output *o, const char *line, size_t len)
{
    struct json_cursor cursor = {.at = line, .end = line + len};
    (void)o;
    if (len == 0 || memchr(line, '\n', len) != line + len - 1)
        fail("not one line", len, 0);
    if (is_json && (line[0] != '{' || !json_consume_value(&cursor, NULL) || cursor.end - cursor.at > 1))
        fail("not a JSON object", len, 0);
}

void output_write_pieces(struct output *o, const char *before, const char *line, size_t len, const char *after)
{
    char *whole = malloc(strlen(before) + len + strlen(after));
    char *end = mempcpy(whole, before, strlen(before));
    end = mempcpy(end, line, len);
    end = mempcpy(end, after, strlen(after));
    output_write(o, whole, (size_t)(end - whole));
    free(whole);
}

static void check_text(const char *text, size_t size)
{
    if (strnlen(text, size) == size)
        fail("a text has no end", size, 0);
}

/* The log lives as long as the fuzzer, so that it wraps around. */
static void check_kept(const char *line, size_t len)
{
    static struct node_log kept;
    static struct msg_node_log_result newest;
    node_log_add(&kept, 0, NODE_LOG_LINE, line, len);
    node_log_answer(&kept, &(struct msg_node_log){.is_newest = 1, .line_limit = 1}, &newest);
    if (newest.line_count != 1 || newest.lines[0].len > len || memcmp(newest.text, line, newest.lines[0].len) != 0)
        fail("the newest line is not kept", len, 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct child_line_style STYLES[] = {{LOG_FMT_JSON, "op-node", "", LOG_INFO, NULL, NULL},
                                                     {LOG_FMT_JSONMS, "op-node", "", LOG_INFO, NULL, NULL},
                                                     {LOG_FMT_TEXT, "", "[op-node] ", LOG_INFO, NULL, NULL}};
    struct input in = {data, data + size};
    const struct child_line_style *style = &STYLES[take_byte(&in) % 3];
    struct last_lines words = {0};
    char text[300];
    is_json = child_line_is_json(style->format);
    while (in.at < in.end) {
        const uint8_t *newline = memchr(in.at, '\n', (size_t)(in.end - in.at));
        size_t len = (size_t)((newline != NULL ? newline : in.end) - in.at);
        char *line = malloc(len + 1);
        memcpy(line, in.at, len);
        line[len] = '\n';
        child_line_write(NULL, style, line, len + 1);
        last_lines_add(&words, line, len + 1);
        check_kept(line, len + 1);
        free(line);
        in.at = newline != NULL ? newline + 1 : in.end;
    }
    last_lines_copy(&words, text, sizeof text);
    check_text(text, sizeof text);
    last_lines_extract_message(words.last, text, 1 + size % sizeof text);
    check_text(text, 1 + size % sizeof text);
    return 0;
}
