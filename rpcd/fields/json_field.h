/* Reads fields of JSON objects. A missing field or one of another type gives a default value. */
#ifndef OC_RPCD_FIELDS_JSON_FIELD_H
#define OC_RPCD_FIELDS_JSON_FIELD_H

#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>

/* NULL if there is no such field. In all functions, `object` may be NULL. */
const cJSON *field_get(const cJSON *object, const char *key);
/* "" by default. Replaces control characters by "?" in the object itself: texts from other machines must not control
 * the terminal or fake a line of output. */
const char *field_text(const cJSON *object, const char *key);
/* Like field_text, but keeps line breaks. */
const char *field_lines(const cJSON *object, const char *key);
/* 0 by default, and for negative numbers. */
uint64_t field_number(const cJSON *object, const char *key);
bool field_is(const cJSON *object, const char *key);

/* Replaces control characters by "?" in place; has_lines: except line breaks. */
void field_sanitize(char *text, bool has_lines);

#endif
