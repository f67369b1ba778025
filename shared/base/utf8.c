#include "shared/base/utf8.h"

#include <string.h>

/* Returns the length of the UTF-8 sequence that starts with this byte, or 0 if no sequence can start with it. */
static size_t sequence_length(unsigned char first)
{
    if (first < 0x80)
        return 1;
    if (first >> 5 == 0x6)
        return 2;
    if (first >> 4 == 0xe)
        return 3;
    if (first >> 3 == 0x1e)
        return 4;
    return 0;
}

size_t utf8_decode(const char *text, size_t len, int32_t *ret_code)
{
    const unsigned char *p = (const unsigned char *)text;
    static const int32_t smallest[] = {0, 0, 0x80, 0x800, 0x10000};
    const size_t need = sequence_length(p[0]);
    *ret_code = -1;
    if (need == 0 || need > len)
        return 1;
    if (need == 1) {
        *ret_code = p[0];
        return 1;
    }
    int32_t code = p[0] & (0x7f >> need);
    for (size_t i = 1; i < need; i++) {
        if (p[i] >> 6 != 2)
            return 1;
        code = code << 6 | (p[i] & 0x3f);
    }
    if (code < smallest[need] || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
        return 1;
    *ret_code = code;
    return need;
}

/* Returns the length of the text's ASCII prefix, rounded down to a multiple of eight bytes. This is the fast path for
 * long texts, which are mostly ASCII. */
static size_t skip_ascii(const char *text, size_t len)
{
    size_t at = 0;
    for (uint64_t word; len - at >= sizeof word; at += sizeof word) {
        memcpy(&word, text + at, sizeof word);
        if ((word & UINT64_C(0x8080808080808080)) != 0)
            break;
    }
    return at;
}

bool utf8_is_valid(const char *text, size_t len)
{
    int32_t code = 0;
    for (size_t at = skip_ascii(text, len); at < len && code >= 0; at += skip_ascii(text + at, len - at))
        at += utf8_decode(text + at, len - at, &code);
    return code >= 0;
}
