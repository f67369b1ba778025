/* Appends strings to log lines, and quotes them as Go's log handlers do. Unlike Go, this code escapes every control
 * character (see control_char.h) in every format. */
#include "shared/base/control_char.h"
#include "shared/base/log_internal.h"
#include "shared/base/utf8.h"

#include <stdio.h>
#include <string.h>

void log_put(struct log_buf *b, const char *text, size_t len)
{
    if (b->full || len > b->cap - b->len) {
        b->full = true;
        return;
    }
    memcpy(b->data + b->len, text, len);
    b->len += len;
}

void log_puts(struct log_buf *b, const char *text)
{
    log_put(b, text, strlen(text));
}

void log_put_u64(struct log_buf *b, uint64_t value, bool has_commas)
{
    char digits[32];
    size_t at = sizeof digits, count = 0;
    do {
        if (has_commas && count > 0 && count % 3 == 0)
            digits[--at] = ',';
        digits[--at] = (char)('0' + value % 10);
        value /= 10;
        count++;
    } while (value > 0);
    log_put(b, digits + at, sizeof digits - at);
}

/* Returns whether a code point may appear unescaped. Outside ASCII, that excludes control characters, spaces, invisible
 * marks and private-use characters. */
static bool is_printable(int32_t code)
{
    if (code < 0x80)
        return code >= 0x20 && code < 0x7f;
    return !((code <= 0xa0) || code == 0xad || code == 0x1680 || (code >= 0x2000 && code <= 0x200f) ||
             (code >= 0x2028 && code <= 0x202f) || (code >= 0x205f && code <= 0x206f) || code == 0x3000 ||
             (code >= 0xe000 && code <= 0xf8ff) || code == 0xfeff || (code >= 0xfff0 && code <= 0xfffb) ||
             (code & 0xfffe) == 0xfffe || code >= 0xe0000);
}

/* Appends the text in double quotes, with the same escapes as Go's strconv.Quote. */
static void put_quoted(struct log_buf *b, const char *text, size_t len)
{
    static const char shorts[] = "abtnvfr"; /* The escape letters for the code points 7 (\a) to 13 (\r). */
    char escape[16];
    log_put(b, "\"", 1);
    for (size_t i = 0; i < len;) {
        int32_t code;
        size_t n = utf8_decode(text + i, len - i, &code);

        if (code == '"' || code == '\\') {
            log_put(b, "\\", 1);
            log_put(b, text + i, 1);
        } else if (code >= 7 && code <= 13) {
            log_put(b, "\\", 1);
            log_put(b, &shorts[code - 7], 1);
        } else if (code < 0x20 || code == 0x7f) {
            snprintf(escape, sizeof escape, "\\x%02x", (unsigned char)text[i]);
            log_puts(b, escape);
        } else if (!is_printable(code) || control_char_length(text + i, n) > 0) {
            snprintf(escape, sizeof escape, code < 0x10000 ? "\\u%04x" : "\\U%08x", (unsigned)code);
            log_puts(b, escape);
        } else {
            log_put(b, text + i, n);
        }
        i += n;
    }
    log_put(b, "\"", 1);
}

/* Returns whether a string that contains this character must be quoted in logfmt. `code` is -1 for invalid UTF-8. */
static bool needs_logfmt_quotes(const char *character, size_t len, int32_t code)
{
    if (code < 0 || control_char_length(character, len) > 0)
        return true;
    if (code < 0x80)
        return code == ' ' || code == '=' || code == '"';
    return code == 0xfffd || !is_printable(code);
}

void log_put_logfmt(struct log_buf *b, const char *text, size_t len)
{
    bool quote = len == 0;
    for (size_t i = 0; i < len && !quote;) {
        int32_t code;
        size_t n = utf8_decode(text + i, len - i, &code);
        quote = needs_logfmt_quotes(text + i, n, code);
        i += n;
    }
    if (quote)
        put_quoted(b, text, len);
    else
        log_put(b, text, len);
}

void log_put_terminal(struct log_buf *b, const char *text, size_t len)
{
    bool escape = false, quote = false;
    for (size_t i = 0; i < len && !escape; i++) {
        unsigned char c = (unsigned char)text[i];
        if (c == ' ' || c == '=')
            quote = true;
        else
            escape = c <= '"' || c > '~';
    }
    if (escape) {
        put_quoted(b, text, len);
        return;
    }
    if (quote)
        log_put(b, "\"", 1);
    log_put(b, text, len);
    if (quote)
        log_put(b, "\"", 1);
}

void log_put_terminal_msg(struct log_buf *b, const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)text[i];
        /* Unlike Go's terminal handler, this also quotes line breaks, so that every log record stays on one line. */
        if (c < ' ' || c > '~' || c == '=') {
            put_quoted(b, text, len);
            return;
        }
    }
    log_put(b, text, len);
}

void log_put_json(struct log_buf *b, const char *text, size_t len)
{
    char escape[8];
    log_put(b, "\"", 1);
    for (size_t i = 0; i < len;) {
        int32_t code;
        size_t n = utf8_decode(text + i, len - i, &code);

        if (code < 0) {
            log_puts(b, "\\ufffd");
        } else if (code == '"' || code == '\\') {
            log_put(b, "\\", 1);
            log_put(b, text + i, 1);
        } else if (code == '\n') {
            log_puts(b, "\\n");
        } else if (code == '\r') {
            log_puts(b, "\\r");
        } else if (code == '\t') {
            log_puts(b, "\\t");
        } else if (control_char_length(text + i, n) > 0) {
            snprintf(escape, sizeof escape, "\\u%04x", (unsigned)code & 0xffff);
            log_puts(b, escape);
        } else {
            log_put(b, text + i, n);
        }
        i += n;
    }
    log_put(b, "\"", 1);
}
