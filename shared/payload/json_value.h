/* Decodes individual hex values in a payload's JSON, and formats the error messages. Private to shared/payload. */
#ifndef OC_SHARED_PAYLOAD_JSON_VALUE_H
#define OC_SHARED_PAYLOAD_JSON_VALUE_H

#include "shared/json/json_scan.h"
#include "shared/payload/json_fields.h"

struct payload_reader {
    struct json_cursor c;
    const char *start;
    char *text; /* The buffer that receives the error message. */
    size_t text_size;
};

/* Writes an error message to r->text, and returns `rc`. */
__attribute__((format(printf, 3, 4))) int reader_fail(struct payload_reader *r, int rc, const char *fmt, ...);
/* Reports malformed JSON at the cursor. Returns OC_ESYNTAX. */
int reader_fail_syntax(struct payload_reader *r);

/* Checks that a hex string has a 0x prefix and an even length. Returns NULL if so, and otherwise the problem as a
 * phrase that starts with "is". */
const char *hex_find_problem(struct json_span value);

/* Decodes the value of a FIELD_BYTES or FIELD_QUANTITY field into spec->bytes bytes at `dst`. Returns 0 or a negative
 * error code. */
int reader_decode(struct payload_reader *r, const struct field_spec *spec, struct json_span value, uint8_t *dst);

#endif
