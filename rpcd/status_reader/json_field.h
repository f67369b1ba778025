/* Reads fields of JSON objects. A missing field, a field of another type and a NULL `object` all yield a default
 * value. */
#ifndef OC_RPCD_STATUS_READER_JSON_FIELD_H
#define OC_RPCD_STATUS_READER_JSON_FIELD_H

#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>

/* Returns the field, or NULL if it does not exist. */
const cJSON *field_get(const cJSON *object, const char *key);
/* Returns a string field, or "" if there is none. Control characters in the string are replaced by "?", which modifies
 * `object`. Text from other machines must not control the terminal or fake a line of output. */
const char *field_text(const cJSON *object, const char *key);
/* Returns a string field, or "" if there is none. Control characters other than tabs and line breaks are replaced by
 * "?", which modifies `object`. */
const char *field_lines(const cJSON *object, const char *key);
/* Returns a number field, or 0 if the field is missing or negative. */
uint64_t field_number(const cJSON *object, const char *key);
bool field_is_true(const cJSON *object, const char *key);

/* Replaces control characters other than tabs by "?" in place. With `has_lines`, line breaks are preserved too. */
void field_sanitize(char *text, bool has_lines);

#endif
