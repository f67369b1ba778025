/* Formats a message and its attributes as a logfmt, JSON or terminal log line. */
#include "shared/base/log.h"

#include "shared/base/control_char.h"
#include "shared/base/err.h"
#include "shared/base/log_internal.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define TERMINAL_MSG_CHARS 40

enum style { STYLE_LOGFMT, STYLE_JSON, STYLE_TERMINAL };

struct line {
    struct log_buf out;
    enum style style;
    const char *color; /* The ANSI escape sequence for the level's colour, or NULL for no colour. */
};

static const char *const level_names[LOG_LEVEL_COUNT] = {"trace", "debug", "info", "warn", "error", "crit"};
static const char *const level_columns[LOG_LEVEL_COUNT] = {"TRACE", "DEBUG", "INFO ", "WARN ", "ERROR", "CRIT "};
static const char *const level_colors[LOG_LEVEL_COUNT] = {"\x1b[34m", "\x1b[36m", "\x1b[32m",
                                                          "\x1b[33m", "\x1b[31m", "\x1b[35m"};
#define COLOR_RESET "\x1b[0m"

static void put_time(struct line *l, const struct log_options *options, uint64_t wall_ns)
{
    time_t seconds = (time_t)(wall_ns / 1000000000);
    unsigned nanos = (unsigned)(wall_ns % 1000000000);
    char text[80], fraction[16] = "";
    struct tm tm;
    if (localtime_r(&seconds, &tm) == NULL)
        memset(&tm, 0, sizeof tm);
    long offset_min = tm.tm_gmtoff / 60;
    unsigned zone_hours = (unsigned)(offset_min < 0 ? -offset_min : offset_min) / 60 % 100;
    unsigned zone_minutes = (unsigned)(offset_min < 0 ? -offset_min : offset_min) % 60;

    if (l->style == STYLE_TERMINAL) {
        snprintf(text, sizeof text, "%02d-%02d|%02d:%02d:%02d.%03u", tm.tm_mon + 1, tm.tm_mday, tm.tm_hour, tm.tm_min,
                 tm.tm_sec, nanos / 1000000);
        log_puts(&l->out, text);
        return;
    }
    snprintf(text, sizeof text, "%04d-%02d-%02dT%02d:%02d:%02d", tm.tm_year + 1900, tm.tm_mon + 1, tm.tm_mday,
             tm.tm_hour, tm.tm_min, tm.tm_sec);
    log_puts(&l->out, text);
    if (l->style == STYLE_JSON) {
        /* As in Go's RFC3339Nano, the fraction has no trailing zeros. */
        if (nanos > 0) {
            size_t len = (size_t)snprintf(fraction, sizeof fraction, ".%09u", nanos);
            while (len > 1 && fraction[len - 1] == '0')
                fraction[--len] = '\0';
        }
        if (offset_min == 0)
            snprintf(text, sizeof text, "%sZ", fraction);
        else
            snprintf(text, sizeof text, "%s%c%02u:%02u", fraction, offset_min < 0 ? '-' : '+', zone_hours,
                     zone_minutes);
    } else {
        if (options->format == LOG_FMT_LOGFMTMS)
            snprintf(fraction, sizeof fraction, ".%03u", nanos / 1000000);
        snprintf(text, sizeof text, "%s%c%02u%02u", fraction, offset_min < 0 ? '-' : '+', zone_hours, zone_minutes);
    }
    log_puts(&l->out, text);
}

static void put_text(struct line *l, const char *text, size_t len)
{
    if (l->style == STYLE_JSON)
        log_put_json(&l->out, text, len);
    else if (l->style == STYLE_LOGFMT)
        log_put_logfmt(&l->out, text, len);
    else
        log_put_terminal(&l->out, text, len);
}

/* Appends the text. A text longer than `limit` bytes is truncated and ends with "...". */
static void put_text_limited(struct line *l, const char *text, size_t limit)
{
    char cut[LOG_LINE_MAX_BYTES + 4];
    size_t len = strnlen(text, limit + 1);
    if (len <= limit) {
        put_text(l, text, len);
        return;
    }
    /* Move the cut back to the start of a UTF-8 character. */
    while (limit > 0 && ((unsigned char)text[limit] & 0xc0) == 0x80)
        limit--;
    len = (size_t)snprintf(cut, sizeof cut, "%.*s...", (int)limit, text);
    put_text(l, cut, len);
}

static void put_u64(struct line *l, uint64_t value)
{
    log_put_u64(&l->out, value, l->style == STYLE_TERMINAL && value >= 100000);
}

static void put_value(struct line *l, const struct log_attr *attr, size_t limit)
{
    static const char digits[] = "0123456789abcdef";
    char hex[2 + 64];
    switch (attr->kind) {
    case LOG_KIND_STR:
        put_text_limited(l, attr->value.str != NULL ? attr->value.str : "", limit);
        break;
    case LOG_KIND_U64:
        put_u64(l, attr->value.u64);
        break;
    case LOG_KIND_I64:
        if (attr->value.i64 < 0)
            log_put(&l->out, "-", 1);
        put_u64(l, attr->value.i64 < 0 ? -(uint64_t)attr->value.i64 : (uint64_t)attr->value.i64);
        break;
    case LOG_KIND_BOOL:
        log_puts(&l->out, attr->value.b ? "true" : "false");
        break;
    case LOG_KIND_HEX:
        hex[0] = '0';
        hex[1] = 'x';
        for (size_t i = 0; i < 32; i++) {
            hex[2 + 2 * i] = digits[attr->value.hash[i] >> 4];
            hex[3 + 2 * i] = digits[attr->value.hash[i] & 15];
        }
        put_text(l, hex, sizeof hex);
        break;
    case LOG_KIND_ERR:
        put_text_limited(l, err_text((int)attr->value.i64), limit);
        break;
    }
}

static void put_attr(struct line *l, const struct log_attr *attr, size_t limit)
{
    bool is_json = l->style == STYLE_JSON;
    log_puts(&l->out, is_json ? "," : " ");
    if (l->color != NULL)
        log_puts(&l->out, l->color);
    put_text(l, attr->key, strlen(attr->key));
    if (l->color != NULL)
        log_puts(&l->out, COLOR_RESET);
    log_puts(&l->out, is_json ? ":" : "=");
    put_value(l, attr, limit);
}

/* Appends an attribute, and shortens its string value if the line is too full for it. If the attribute still does not
 * fit, appends nothing and returns false, so that the line stays well-formed. */
static bool fit_attr(struct line *l, const struct log_attr *attr)
{
    size_t mark = l->out.len;
    for (size_t limit = LOG_LINE_MAX_BYTES; limit >= 32; limit /= 2) {
        put_attr(l, attr, limit);
        if (!l->out.full)
            return true;
        l->out.len = mark;
        l->out.full = false;
        if (attr->kind != LOG_KIND_STR)
            break;
    }
    return false;
}

const char *log_level_name(enum log_level level)
{
    return level_names[level];
}

static void put_prefix(struct line *l, const struct log_options *options, uint64_t wall_ns, enum log_level level)
{
    bool is_json = l->style == STYLE_JSON;
    if (l->style == STYLE_TERMINAL) {
        if (l->color != NULL)
            log_puts(&l->out, l->color);
        log_puts(&l->out, level_columns[level]);
        if (l->color != NULL)
            log_puts(&l->out, COLOR_RESET);
        log_puts(&l->out, "[");
        put_time(l, options, wall_ns);
        log_puts(&l->out, "] ");
        return;
    }
    log_puts(&l->out, is_json ? "{\"t\":\"" : "t=");
    put_time(l, options, wall_ns);
    log_puts(&l->out, is_json ? "\",\"lvl\":\"" : " lvl=");
    log_puts(&l->out, level_names[level]);
    log_puts(&l->out, is_json ? "\",\"msg\":" : " msg=");
}

static void put_msg(struct line *l, const char *msg, bool has_attrs)
{
    size_t mark = l->out.len, len = strlen(msg);
    for (;;) {
        if (l->style == STYLE_TERMINAL)
            log_put_terminal_msg(&l->out, msg, len);
        else
            put_text(l, msg, len);
        if (!l->out.full || len == 0)
            break;
        l->out.len = mark;
        l->out.full = false;
        len /= 2;
    }
    if (l->style == STYLE_TERMINAL && has_attrs)
        for (size_t width = l->out.len - mark; width < TERMINAL_MSG_CHARS; width++)
            log_put(&l->out, " ", 1);
}

size_t log_format_line(char *buf, size_t buf_size, const struct log_options *options, uint64_t wall_ns,
                       enum log_level level, const char *msg, const struct log_attr *attrs, size_t n_attrs)
{
    const struct log_attr pid = LOG_I("pid", options->with_pid ? getpid() : 0);
    const struct log_attr role = LOG_S("role", options->role);
    struct line l = {.out = {.data = buf}, .style = STYLE_LOGFMT};
    bool fits = true;
    if (buf_size < 2)
        return 0;
    l.out.cap = buf_size - 2; /* Two bytes are reserved for the closing brace and the newline. */
    if (options->format == LOG_FMT_JSON || options->format == LOG_FMT_JSONMS)
        l.style = STYLE_JSON;
    else if (options->format == LOG_FMT_TERMINAL || (options->format == LOG_FMT_TEXT && options->color))
        l.style = STYLE_TERMINAL;
    if (l.style == STYLE_TERMINAL && options->color)
        l.color = level_colors[level];

    put_prefix(&l, options, wall_ns, level);
    put_msg(&l, msg, n_attrs > 0 || options->with_pid || options->role != NULL);
    if (options->with_pid)
        fits = fit_attr(&l, &pid);
    if (options->role != NULL && fits)
        fits = fit_attr(&l, &role);
    for (size_t i = 0; i < n_attrs && fits; i++)
        fits = fit_attr(&l, &attrs[i]);

    if (l.style == STYLE_JSON)
        buf[l.out.len++] = '}';
    buf[l.out.len++] = '\n';
    return l.out.len;
}

size_t log_format_plain(char *buf, size_t buf_size, enum log_level level, const char *msg, const struct log_attr *attrs,
                        size_t n_attrs)
{
    struct line l = {.out = {.data = buf, .cap = buf_size - 1}, .style = STYLE_LOGFMT};
    log_puts(&l.out, level == LOG_CRIT ? "op-conductor: " : "op-conductor: warning: ");
    log_puts(&l.out, msg);
    for (size_t i = 0; i < n_attrs; i++) {
        if (attrs[i].kind == LOG_KIND_STR && strcmp(attrs[i].key, "reason") == 0) {
            log_puts(&l.out, ": ");
            log_puts(&l.out, attrs[i].value.str);
        } else {
            (void)fit_attr(&l, &attrs[i]);
        }
    }
    l.out.len = control_char_replace(buf, l.out.len, ' ');
    buf[l.out.len++] = '\n';
    return l.out.len;
}
