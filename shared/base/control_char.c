#include "shared/base/control_char.h"

#include "shared/base/utf8.h"

static bool is_bidi_control(int32_t code)
{
    return code == 0x061c || code == 0x200e || code == 0x200f || (code >= 0x202a && code <= 0x202e) ||
           (code >= 0x2066 && code <= 0x2069);
}

size_t control_char_length(const char *text, size_t len)
{
    int32_t code;
    if (len == 0)
        return 0;
    const size_t n = utf8_decode(text, len, &code);
    const bool is_c0 = code >= 0 && code < 0x20;
    const bool is_del_or_c1 = code >= 0x7f && code <= 0x9f;
    const bool is_separator = code == 0x2028 || code == 0x2029;
    if (is_c0 || is_del_or_c1 || is_bidi_control(code) || is_separator)
        return n;
    return 0;
}

size_t control_char_colour_length(const char *text, size_t len)
{
    size_t at = 2;
    if (len <= at || text[0] != '\033' || text[1] != '[')
        return 0;
    while (at < len && text[at] >= '0' && text[at] <= ';')
        at++;
    return at < len && text[at] == 'm' ? at + 1 : 0;
}

size_t control_char_replace(char *text, size_t len, char substitute)
{
    size_t new_len = 0;
    for (size_t at = 0; at < len; new_len++) {
        const size_t n = control_char_length(text + at, len - at);
        if (n > 0) {
            text[new_len] = substitute;
            at += n;
        } else {
            text[new_len] = text[at];
            at++;
        }
    }
    return new_len;
}
