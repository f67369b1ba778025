/* Converts the output lines of child processes into the supervisor's log format (see child_line.h). */
#include "supervisor/output/child_line.h"

#include "shared/base/clock.h"
#include "shared/base/control_char.h"
#include "shared/base/redact.h"
#include "shared/json/json_scan.h"

#include <stdio.h>
#include <string.h>

/* The largest size of a child's line after it has become the message of a JSON object. Escaping turns one byte into at
 * most six. */
#define WRAPPED_BYTES (CHILD_LINE_MAX_BYTES * 6 + 256)

bool child_line_is_json(enum log_format format)
{
    return format == LOG_FMT_JSON || format == LOG_FMT_JSONMS;
}

/* Returns the level of a logfmt line that starts with "t=… lvl=…", or `fallback` for any other line. */
static enum log_level find_level(const char *text, enum log_level fallback)
{
    const char *at = strstr(text, " lvl=");
    enum log_level level;
    char word[8];
    if (strncmp(text, "t=", 2) != 0 || at == NULL || at - text > 48)
        return fallback;
    at += strlen(" lvl=");
    size_t len = strcspn(at, " ");
    if (len >= sizeof word)
        return fallback;
    memcpy(word, at, len);
    word[len] = '\0';
    return log_parse_level(word, &level) == 0 ? level : fallback;
}

static void write_wrapped(struct output *out, const struct child_line_style *style, const char *line, size_t len)
{
    static char wrapped[WRAPPED_BYTES];
    static char text[CHILD_LINE_MAX_BYTES + 1];
    const struct log_options options = {.format = style->format, .role = style->role};
    if (len > CHILD_LINE_MAX_BYTES)
        len = CHILD_LINE_MAX_BYTES;
    for (size_t i = 0; i < len; i++)
        text[i] = line[i] != '\0' ? line[i] : ' ';
    text[len] = '\0';
    output_write(out, wrapped,
                 log_format_line(wrapped, sizeof wrapped, &options, clock_wall_ns(), find_level(text, style->level),
                                 text, NULL, 0));
}

static bool is_json_object(const char *text, size_t len)
{
    struct json_cursor c = {.at = text, .end = text + len};
    struct json_span whole;
    return json_consume_value(&c, &whole) && whole.at[0] == '{' && c.at == c.end;
}

static void write_json(struct output *out, const struct child_line_style *style, const char *line, size_t len)
{
    char role[96];
    while (len > 0 && strchr(" \t\r\n", line[len - 1]) != NULL && line[len - 1] != '\0')
        len--;
    if (len == 0)
        return;
    if (!is_json_object(line, len)) {
        write_wrapped(out, style, line, len);
    } else if (memmem(line, len, "\"role\":", strlen("\"role\":")) != NULL) {
        output_write_pieces(out, "", line, len, "\n"); /* A worker's line already has its role. */
    } else {
        bool is_empty = memchr(line, ':', len) == NULL;
        const char *members = (const char *)memchr(line, '{', len) + 1;

        snprintf(role, sizeof role, "{\"role\":\"%.64s\"%s", style->role, is_empty ? "" : ",");
        output_write_pieces(out, role, members, len - (size_t)(members - line), "\n");
    }
}

/* Writes a line after its prefix. Control characters other than tabs and colours are escaped, because op-node logs text
 * from untrusted peers, which could otherwise erase the prefix on a terminal and pose as a line of the conductor. */
static void write_text(struct output *out, const struct child_line_style *style, const char *line, size_t len)
{
    static char text[REDACT_TEXT_SIZE(CHILD_LINE_MAX_BYTES) * 4];
    size_t used = 0;
    while (len > 0 && (line[len - 1] == '\n' || line[len - 1] == '\r'))
        len--;
    for (size_t at = 0; at < len && used + sizeof "\\x00\\x00\\x00" <= sizeof text;) {
        const bool is_kept = line[at] == '\t' || control_char_colour_length(line + at, len - at) > 0;
        const size_t control = is_kept ? 0 : control_char_length(line + at, len - at);
        if (control == 0)
            text[used++] = line[at++];
        for (const size_t end = at + control; at < end; at++)
            used += (size_t)snprintf(text + used, sizeof text - used, "\\x%02x", (unsigned char)line[at]);
    }
    output_write_pieces(out, style->prefix, text, used, "\n");
}

void child_line_write(struct output *out, const struct child_line_style *style, const char *line, size_t len)
{
    if (child_line_is_json(style->format))
        write_json(out, style, line, len);
    else
        write_text(out, style, line, len);
}
