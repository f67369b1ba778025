/* Parses numbers, durations and booleans in Go's syntax, and sizes. */
#include "supervisor/config/parse_values.h"

#include "shared/base/err.h"

#include <stddef.h>
#include <string.h>
#include <strings.h>

static const struct {
    const char *name;
    uint64_t ns;
} units[] = {
    {"ns", 1},       {"us", 1000},         {"\xc2\xb5s", 1000},   {"\xce\xbcs", 1000},
    {"ms", 1000000}, {"s", 1000000000ull}, {"m", 60000000000ull}, {"h", 3600000000000ull},
};

/* Finds the unit at the start of `text`. Returns its length in bytes, 0 if there is none. */
static size_t unit_find(const char *text, uint64_t *ret_ns)
{
    size_t len = 0;
    while (text[len] != '\0' && text[len] != '.' && (text[len] < '0' || text[len] > '9'))
        len++;
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strlen(units[i].name) == len && memcmp(units[i].name, text, len) == 0) {
            *ret_ns = units[i].ns;
            return len;
        }
    }
    return 0;
}

/* The number whole + fraction / scale. */
struct decimal {
    uint64_t whole, fraction, scale;
};

/* Parses a number such as "1.5", and advances *text. */
static int parse_decimal(const char **text, struct decimal *ret)
{
    const char *p = *text;
    uint64_t whole = 0, fraction = 0, scale = 1;
    bool digits = false;
    for (; *p >= '0' && *p <= '9'; p++) {
        digits = true;
        if (__builtin_mul_overflow(whole, 10, &whole) || __builtin_add_overflow(whole, (uint64_t)(*p - '0'), &whole))
            return OC_ERANGE;
    }
    if (*p == '.') {
        for (p++; *p >= '0' && *p <= '9'; p++) {
            digits = true;
            /* Digits after the 15th are ignored: even in the largest unit, hours, they amount to less than a
             * nanosecond. */
            if (scale < 1000000000000000ull) {
                fraction = fraction * 10 + (uint64_t)(*p - '0');
                scale *= 10;
            }
        }
    }
    if (!digits)
        return OC_ESYNTAX;
    *text = p;
    *ret = (struct decimal){whole, fraction, scale};
    return 0;
}

static int multiply(struct decimal number, uint64_t unit, uint64_t *ret)
{
    const uint64_t rest = (uint64_t)((double)number.fraction * ((double)unit / (double)number.scale) + 1e-6);
    uint64_t product;
    if (__builtin_mul_overflow(number.whole, unit, &product) || __builtin_add_overflow(product, rest, &product))
        return OC_ERANGE;
    *ret = product;
    return 0;
}

/* Parses one part of a duration, such as "1.5h", and advances *text. */
static int parse_part(const char **text, uint64_t *ret_ns)
{
    struct decimal number;
    uint64_t unit;
    int rc = parse_decimal(text, &number);
    if (rc != 0)
        return rc;
    size_t len = unit_find(*text, &unit);
    if (len == 0)
        return OC_ESYNTAX;
    *text += len;
    return multiply(number, unit, ret_ns);
}

int go_parse_duration(const char *text, uint64_t *ret_ns)
{
    uint64_t total = 0, part;
    if (*text == '+')
        text++;
    if (strcmp(text, "0") == 0) {
        *ret_ns = 0;
        return 0;
    }
    if (*text == '\0')
        return OC_ESYNTAX;
    while (*text != '\0') {
        int rc = parse_part(&text, &part);

        if (rc != 0)
            return rc;
        if (__builtin_add_overflow(total, part, &total))
            return OC_ERANGE;
    }
    if (total > (uint64_t)INT64_MAX)
        return OC_ERANGE;
    *ret_ns = total;
    return 0;
}

static int digit_value(char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'a' && c <= 'f')
        return c - 'a' + 10;
    if (c >= 'A' && c <= 'F')
        return c - 'A' + 10;
    return 99;
}

/* Returns the base that the letter after a leading 0 selects, or 0 if the character is not such a letter. */
static int base_of_prefix(char letter)
{
    switch (letter) {
    case 'x':
    case 'X':
        return 16;
    case 'o':
    case 'O':
        return 8;
    case 'b':
    case 'B':
        return 2;
    default:
        return 0;
    }
}

int go_parse_u64(const char *text, uint64_t *ret_value)
{
    uint64_t value = 0;
    int base = 10;
    bool digits = false, after_underscore = false, prefixed = false;
    if (text[0] == '0' && text[1] != '\0') {
        base = base_of_prefix(text[1]);
        if (base != 0) {
            text += 2;
        } else {
            base = 8;
            text += 1;
        }
        prefixed = true;
    }
    for (; *text != '\0'; text++) {
        int digit;

        if (*text == '_') {
            /* An underscore is allowed only between digits, or between the base prefix and a digit. */
            if (after_underscore || (!digits && !prefixed))
                return OC_ESYNTAX;
            after_underscore = true;
            continue;
        }
        digit = digit_value(*text);
        if (digit >= base)
            return OC_ESYNTAX;
        digits = true;
        after_underscore = false;
        if (__builtin_mul_overflow(value, (uint64_t)base, &value) ||
            __builtin_add_overflow(value, (uint64_t)digit, &value))
            return OC_ERANGE;
    }
    if (!digits || after_underscore)
        return OC_ESYNTAX;
    *ret_value = value;
    return 0;
}

int parse_size(const char *text, uint64_t *ret_bytes)
{
    static const struct {
        const char *name;
        uint64_t bytes;
    } size_units[] = {
        {"B", 1},
        {"KB", 1000},
        {"MB", 1000000},
        {"GB", 1000000000},
        {"TB", 1000000000000},
        {"KiB", 1ull << 10},
        {"MiB", 1ull << 20},
        {"GiB", 1ull << 30},
        {"TiB", 1ull << 40},
        {"Ki", 1ull << 10},
        {"Mi", 1ull << 20},
        {"Gi", 1ull << 30},
        {"Ti", 1ull << 40},
    };
    struct decimal number;
    int rc = go_parse_u64(text, ret_bytes);
    if (rc != OC_ESYNTAX)
        return rc;
    rc = parse_decimal(&text, &number);
    if (rc != 0)
        return rc;
    if (*text == ' ')
        text++;
    for (size_t i = 0; i < sizeof size_units / sizeof size_units[0]; i++)
        if (strcasecmp(text, size_units[i].name) == 0)
            return multiply(number, size_units[i].bytes, ret_bytes);
    return OC_ESYNTAX;
}

int go_parse_bool(const char *text, bool *ret_value)
{
    static const char *const yes[] = {"1", "t", "T", "TRUE", "true", "True"};
    static const char *const no[] = {"0", "f", "F", "FALSE", "false", "False"};

    for (size_t i = 0; i < sizeof yes / sizeof yes[0]; i++) {
        if (strcmp(text, yes[i]) == 0 || strcmp(text, no[i]) == 0) {
            *ret_value = strcmp(text, yes[i]) == 0;
            return 0;
        }
    }
    return OC_ESYNTAX;
}
