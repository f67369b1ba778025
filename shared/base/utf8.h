/* Decodes and validates UTF-8. */
#ifndef OC_SHARED_BASE_UTF8_H
#define OC_SHARED_BASE_UTF8_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Decodes the first UTF-8 character of a non-empty text into *ret_code, and returns its length in bytes. For an invalid
 * sequence, the length is 1 and the code point is -1. */
size_t utf8_decode(const char *text, size_t len, int32_t *ret_code);

bool utf8_is_valid(const char *text, size_t len);

#endif
