#include "shared/json/json_text.h"

#include "shared/base/err.h"
#include "shared/base/utf8.h"

#include <stdio.h>
#include <string.h>

static unsigned hex4(const char *p)
{
    unsigned v = 0;
    for (int i = 0; i < 4; i++) {
        const char c = p[i];
        int digit = c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10;
        v = v << 4 | (unsigned)digit;
    }
    return v;
}

static size_t put_utf8(unsigned code, char *out)
{
    if (code < 0x80) {
        out[0] = (char)code;
        return 1;
    }
    if (code < 0x800) {
        out[0] = (char)(0xc0 | code >> 6);
        out[1] = (char)(0x80 | (code & 0x3f));
        return 2;
    }
    if (code < 0x10000) {
        out[0] = (char)(0xe0 | code >> 12);
        out[1] = (char)(0x80 | (code >> 6 & 0x3f));
        out[2] = (char)(0x80 | (code & 0x3f));
        return 3;
    }
    out[0] = (char)(0xf0 | code >> 18);
    out[1] = (char)(0x80 | (code >> 12 & 0x3f));
    out[2] = (char)(0x80 | (code >> 6 & 0x3f));
    out[3] = (char)(0x80 | (code & 0x3f));
    return 4;
}

/* Consumes a \uXXXX escape, or two that form a surrogate pair, and returns the code point. *at points at the 'u'. An
 * unpaired surrogate becomes U+FFFD. */
static unsigned consume_unicode(const char **at, const char *end)
{
    unsigned code = hex4(*at + 1);
    *at += 5;
    if (code >= 0xd800 && code < 0xdc00 && end - *at >= 6 && (*at)[0] == '\\' && (*at)[1] == 'u') {
        unsigned low = hex4(*at + 2);
        if (low >= 0xdc00 && low < 0xe000) {
            *at += 6;
            return 0x10000 + ((code - 0xd800) << 10 | (low - 0xdc00));
        }
    }
    return code >= 0xd800 && code < 0xe000 ? 0xfffd : code;
}

#define UTF8_MAX_BYTES 4

int json_string_decode(struct json_span value, char *buf, size_t size)
{
    static const char escapes[] = "\"\"\\\\//b\bf\fn\nr\rt\t";
    if (value.len < 2 || value.at[0] != '"')
        return OC_ESYNTAX;
    size_t len = 0;
    const char *p = value.at + 1, *end = value.at + value.len - 1;
    while (p < end) {
        bool is_unicode = *p == '\\' && p[1] == 'u';
        if (len + (is_unicode ? UTF8_MAX_BYTES : 1) >= size)
            return OC_ERANGE;
        if (*p != '\\') {
            buf[len++] = *p++;
            continue;
        }
        p++;
        if (*p == 'u') {
            unsigned code = consume_unicode(&p, end);
            if (code == 0)
                return OC_ESYNTAX;
            len += put_utf8(code, buf + len);
            continue;
        }
        for (size_t i = 0; escapes[i] != '\0'; i += 2)
            if (escapes[i] == *p)
                buf[len++] = escapes[i + 1];
        p++;
    }
    buf[len] = '\0';
    return (int)len;
}

int json_u64_decode(struct json_span value, uint64_t *ret)
{
    uint64_t v = 0;
    if (value.len == 0)
        return OC_ERANGE;
    for (size_t i = 0; i < value.len; i++) {
        if (value.at[i] < '0' || value.at[i] > '9')
            return OC_ERANGE;
        uint64_t digit = (uint64_t)(value.at[i] - '0');
        if (v > (UINT64_MAX - digit) / 10)
            return OC_ERANGE;
        v = v * 10 + digit;
    }
    *ret = v;
    return 0;
}

size_t json_string_encode(const char *text, char *buf, size_t size)
{
    static const char replacement[] = "\xef\xbf\xbd";
    const char *const end = text + strlen(text);
    size_t len = 0;
    buf[len++] = '"';
    while (text < end && len + 8 < size) {
        int32_t code;
        size_t n = utf8_decode(text, (size_t)(end - text), &code);
        if (code >= 0 && code < 0x20 && code != '\n') {
            len += (size_t)snprintf(buf + len, size - len, "\\u%04x", (unsigned)code);
        } else if (code < 0) {
            memcpy(buf + len, replacement, sizeof replacement - 1);
            len += sizeof replacement - 1;
        } else {
            if (code == '"' || code == '\\' || code == '\n')
                buf[len++] = '\\';
            memcpy(buf + len, code == '\n' ? "n" : text, n);
            len += n;
        }
        text += n;
    }
    buf[len++] = '"';
    return len;
}
