#include "shared/payload/json_value.h"

#include "shared/base/err.h"
#include "shared/payload/hex.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int reader_fail(struct payload_reader *r, int rc, const char *fmt, ...)
{
    int n = snprintf(r->text, r->text_size, "invalid argument 0: ");
    va_list args;
    va_start(args, fmt);
    if ((size_t)n < r->text_size)
        vsnprintf(r->text + n, r->text_size - (size_t)n, fmt, args);
    va_end(args);
    return rc;
}

int reader_fail_syntax(struct payload_reader *r)
{
    return reader_fail(r, OC_ESYNTAX, "malformed JSON at byte %zu", (size_t)(r->c.at - r->start));
}

static bool has_prefix(struct json_span value)
{
    return value.len >= 2 && value.at[0] == '0' && (value.at[1] | 0x20) == 'x';
}

const char *hex_find_problem(struct json_span value)
{
    if (!has_prefix(value))
        return "is a hex string without 0x prefix";
    return value.len % 2 != 0 ? "is a hex string of odd length" : NULL;
}

static int decode_quantity(struct payload_reader *r, const struct field_spec *spec, struct json_span digits,
                           uint8_t *dst)
{
    char padded[64];
    uint8_t big_endian[32];
    size_t max_digits = 2 * (size_t)spec->bytes;
    if (digits.len == 0)
        return reader_fail(r, OC_ESYNTAX, "%s is an empty hex number (\"0x\")", spec->path);
    if (digits.len > 1 && digits.at[0] == '0')
        return reader_fail(r, OC_ESYNTAX, "%s is a hex number with leading zero digits", spec->path);
    if (digits.len > max_digits)
        return reader_fail(r, OC_ERANGE, "%s is a hex number of more than %u bits", spec->path, 8u * spec->bytes);
    memset(padded, '0', max_digits - digits.len);
    memcpy(padded + max_digits - digits.len, digits.at, digits.len);
    if (hex_decode(padded, max_digits, big_endian) != 0)
        return reader_fail(r, OC_ESYNTAX, "%s is an invalid hex number", spec->path);
    for (size_t i = 0; i < spec->bytes; i++)
        dst[i] = big_endian[spec->bytes - 1 - i];
    return 0;
}

int reader_decode(struct payload_reader *r, const struct field_spec *spec, struct json_span value, uint8_t *dst)
{
    const char *problem = hex_find_problem(value);
    const struct json_span digits = {value.at + 2, value.len - 2};
    if (spec->kind == FIELD_QUANTITY && has_prefix(value))
        return decode_quantity(r, spec, digits, dst);
    if (problem != NULL)
        return reader_fail(r, OC_ESYNTAX, "%s %s", spec->path, problem);
    if (digits.len != 2 * (size_t)spec->bytes)
        return reader_fail(r, OC_ESYNTAX, "%s is a hex string of length %zu, want %u", spec->path, digits.len,
                           2u * spec->bytes);
    if (hex_decode(digits.at, digits.len, dst) != 0)
        return reader_fail(r, OC_ESYNTAX, "%s is an invalid hex string", spec->path);
    return 0;
}
