#include "shared/json/json_scan.h"

#include "shared/base/err.h"
#include "shared/base/utf8.h"

#include <stdint.h>
#include <string.h>
#include <strings.h>

bool json_span_is(struct json_span span, const char *text)
{
    return span.len == strlen(text) && memcmp(span.at, text, span.len) == 0;
}

bool json_name_is(struct json_span name, const char *text)
{
    return name.len == strlen(text) && strncasecmp(name.at, text, name.len) == 0;
}

static bool is_digit(char ch)
{
    return ch >= '0' && ch <= '9';
}

static bool is_hex(char ch)
{
    return is_digit(ch) || (ch >= 'a' && ch <= 'f') || (ch >= 'A' && ch <= 'F');
}

static bool is_at(const struct json_cursor *c, char ch)
{
    return c->at < c->end && *c->at == ch;
}

void json_skip_space(struct json_cursor *c)
{
    const char *p = c->at;
    while (p < c->end && (*p == ' ' || *p == '\t' || *p == '\n' || *p == '\r'))
        p++;
    c->at = p;
}

bool json_consume(struct json_cursor *c, char ch)
{
    json_skip_space(c);
    if (!is_at(c, ch))
        return false;
    c->at++;
    return true;
}

static bool consume_utf8(struct json_cursor *c)
{
    int32_t code;
    size_t len = utf8_decode(c->at, (size_t)(c->end - c->at), &code);
    if (code < 0 && !c->accepts_invalid_utf8)
        return false;
    c->at += len;
    return true;
}

static bool consume_escape(struct json_cursor *c)
{
    if (c->end - c->at < 2)
        return false;
    const char kind = c->at[1];
    c->at += 2;
    if (kind != 'u')
        return kind != '\0' && strchr("\"\\/bfnrt", kind) != NULL;
    if (c->end - c->at < 4)
        return false;
    for (int i = 0; i < 4; i++)
        if (!is_hex(c->at[i]))
            return false;
    c->at += 4;
    return true;
}

/* Returns whether the next eight bytes are all ASCII other than quotes, backslashes and control characters. It tests
 * them as one word, because a request may contain a string of many MiB, and rpcd serves no other client while it
 * scans. */
static bool are_plain(const char *p)
{
    uint64_t ones = UINT64_C(0x0101010101010101), tops = ones << 7;
    uint64_t v;
    memcpy(&v, p, sizeof v);
    uint64_t quote = v ^ ones * '"', backslash = v ^ ones * '\\';
    return (((quote - ones) | (backslash - ones) | (v - ones * 0x20) | v) & tops) == 0;
}

/* Consumes a string. *ret_span is the text between the quotes, with escapes not yet decoded. */
static bool consume_string(struct json_cursor *c, struct json_span *ret_span)
{
    if (!json_consume(c, '"'))
        return false;
    const char *const start = c->at;
    while (c->at < c->end) {
        while (c->end - c->at > 8 && are_plain(c->at))
            c->at += 8;
        const unsigned char ch = (unsigned char)*c->at;
        if (ch == '"') {
            if (ret_span != NULL)
                *ret_span = (struct json_span){start, (size_t)(c->at - start)};
            c->at++;
            return true;
        }
        if (ch < 0x20)
            return false;
        if (ch == '\\') {
            if (!consume_escape(c))
                return false;
        } else if (ch >= 0x80) {
            if (!consume_utf8(c))
                return false;
        } else {
            c->at++;
        }
    }
    return false;
}

bool json_consume_hex_string(struct json_cursor *c, struct json_span *ret_span)
{
    if (!json_consume(c, '"'))
        return false;
    const char *const quote = memchr(c->at, '"', (size_t)(c->end - c->at));
    if (quote == NULL)
        return false;
    *ret_span = (struct json_span){c->at, (size_t)(quote - c->at)};
    c->at = quote + 1;
    return true;
}

bool json_consume_name(struct json_cursor *c, struct json_span *ret_span)
{
    return consume_string(c, ret_span) && json_consume(c, ':');
}

static bool consume_digits(struct json_cursor *c)
{
    const char *const start = c->at;
    while (c->at < c->end && is_digit(*c->at))
        c->at++;
    return c->at > start;
}

static bool consume_number(struct json_cursor *c)
{
    if (is_at(c, '-'))
        c->at++;
    if (is_at(c, '0')) {
        c->at++;
        if (c->at < c->end && is_digit(*c->at))
            return false;
    } else if (!consume_digits(c)) {
        return false;
    }
    if (is_at(c, '.')) {
        c->at++;
        if (!consume_digits(c))
            return false;
    }
    if (!is_at(c, 'e') && !is_at(c, 'E'))
        return true;
    c->at++;
    if (is_at(c, '+') || is_at(c, '-'))
        c->at++;
    return consume_digits(c);
}

static bool consume_scalar(struct json_cursor *c)
{
    static const char *const words[] = {"true", "false", "null"};
    if (is_at(c, '"'))
        return consume_string(c, NULL);
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        size_t len = strlen(words[i]);
        if ((size_t)(c->end - c->at) >= len && memcmp(c->at, words[i], len) == 0) {
            c->at += len;
            return true;
        }
    }
    return consume_number(c);
}

bool json_consume_value(struct json_cursor *c, struct json_span *ret_span)
{
    char closers[JSON_DEPTH_MAX]; /* The closing bracket of each open object or array. */
    unsigned depth_max = c->depth_max != 0 ? c->depth_max : JSON_DEPTH_DEFAULT;
    unsigned depth = 0;
    json_skip_space(c);
    const char *const start = c->at;
    for (;;) {
        json_skip_space(c);
        bool is_complete = true;
        if (is_at(c, '{') || is_at(c, '[')) {
            const char closer = *c->at++ == '{' ? '}' : ']';
            if (!json_consume(c, closer)) {
                if (depth == depth_max)
                    return false;
                closers[depth++] = closer;
                is_complete = false;
            }
        } else if (!consume_scalar(c)) {
            return false;
        }
        /* After a complete value, close every object and array that ends here. If one remains open, a comma must
         * follow. */
        while (is_complete && depth > 0 && json_consume(c, closers[depth - 1]))
            depth--;
        if (depth == 0)
            break;
        if (is_complete && !json_consume(c, ','))
            return false;
        if (closers[depth - 1] == '}' && !json_consume_name(c, NULL))
            return false;
    }
    if (ret_span != NULL)
        *ret_span = (struct json_span){start, (size_t)(c->at - start)};
    return true;
}

bool json_walk_start(struct json_walk *walk, struct json_cursor cursor)
{
    *walk = (struct json_walk){.cursor = cursor};
    if (json_consume(&walk->cursor, '{'))
        walk->closer = '}';
    else if (json_consume(&walk->cursor, '['))
        walk->closer = ']';
    return walk->closer != '\0';
}

int json_next(struct json_walk *walk)
{
    struct json_cursor *c = &walk->cursor;
    if (json_consume(c, walk->closer))
        return 0;
    if (walk->has_started && !json_consume(c, ','))
        return OC_ESYNTAX;
    walk->has_started = true;
    if (walk->closer == '}' && !json_consume_name(c, &walk->name))
        return OC_ESYNTAX;
    return json_consume_value(c, &walk->value) ? 1 : OC_ESYNTAX;
}

bool json_is_member_list(const char *text, size_t len)
{
    struct json_cursor c = {.at = text, .end = text + len};
    if (len == 0)
        return true;
    do {
        if (!json_consume_name(&c, NULL) || !json_consume_value(&c, NULL))
            return false;
    } while (json_consume(&c, ','));
    return c.at == c.end;
}

size_t json_count_values(const char *text, size_t len, size_t max)
{
    size_t count = 1;
    bool is_in_string = false;
    for (size_t i = 0; i < len && count < max; i++) {
        if (text[i] == '"')
            is_in_string = !is_in_string;
        else if (is_in_string && text[i] == '\\')
            i++; /* The escaped character is skipped, because it may be a quote. */
        else if (!is_in_string && (text[i] == ',' || text[i] == '[' || text[i] == '{'))
            count++;
    }
    return count;
}
