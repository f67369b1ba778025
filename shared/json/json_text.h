/* Converts between C values and the text of JSON strings and numbers. */
#ifndef OC_SHARED_JSON_JSON_TEXT_H
#define OC_SHARED_JSON_JSON_TEXT_H

#include "shared/json/json_scan.h"

#include <stdint.h>

/* Decodes a JSON string, given with its quotes, into `buf`, and appends a NUL. `value` must have been validated by the
 * scanner of json_scan.h. Returns the decoded length, OC_ERANGE if the result does not fit, or OC_ESYNTAX if the value
 * is not a string or contains \u0000. */
int json_string_decode(struct json_span value, char *buf, size_t size);
/* Decodes a JSON number. Returns 0, or OC_ERANGE if the value is not an unsigned 64-bit integer. */
int json_u64_decode(struct json_span value, uint64_t *ret);
/* Writes `text` as a quoted JSON string without a terminating NUL, and returns the length written. Invalid UTF-8
 * becomes U+FFFD. A text that does not fit is truncated. */
size_t json_string_encode(const char *text, char *buf, size_t size);

#endif
