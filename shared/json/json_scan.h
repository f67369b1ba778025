/* A JSON scanner. It checks the syntax and returns pieces of the text, without copying them. */
#ifndef OC_SHARED_JSON_JSON_SCAN_H
#define OC_SHARED_JSON_JSON_SCAN_H

#include <stdbool.h>
#include <stddef.h>

/* The deepest nesting allowed. */
#define JSON_DEPTH_DEFAULT 64
#define JSON_DEPTH_MAX 128

struct json_span {
    const char *at; /* NULL: no text */
    size_t len;
};

bool json_span_is(struct json_span span, const char *text);
/* Ignores case in the name of an object's member, as Go's JSON decoder does. */
bool json_name_is(struct json_span name, const char *text);

/* A position in a text. When a function below returns false, `at` is near the error. */
struct json_cursor {
    const char *at, *end;
    unsigned depth_max;        /* at most JSON_DEPTH_MAX; 0: JSON_DEPTH_DEFAULT */
    bool accepts_invalid_utf8; /* accept strings that are not valid UTF-8, as Go's JSON decoder does */
};

void json_skip_space(struct json_cursor *c);

/* The functions below skip white space, then move past what they take. They return false if something else is there. */

bool json_consume(struct json_cursor *c, char ch);
/* Takes a string up to the next quote, and returns the text between the quotes. The caller must check that it has only
 * hex digits. Fast for strings of many MiB. */
bool json_consume_hex_string(struct json_cursor *c, struct json_span *ret_span);
/* Takes the name of an object's member and the colon. ret_span may be NULL. */
bool json_consume_name(struct json_cursor *c, struct json_span *ret_span);
/* Takes any value. ret_span may be NULL. */
bool json_consume_value(struct json_cursor *c, struct json_span *ret_span);

/* Whether the text is empty or a list of members: "name":value,… */
bool json_is_member_list(const char *text, size_t len);

/* At least as many values as a parser would find in the text before its end or its first error. */
size_t json_count_values(const char *text, size_t len);

/* Iterates over the members of an object or the elements of an array:
 *   while ((rc = json_next(&walk)) > 0) { use walk.name and walk.value }
 * At the end, rc is 0 and the cursor is behind the closing bracket. If the JSON is malformed, rc is negative. */
struct json_walk {
    struct json_cursor cursor;
    char closer; /* '}' or ']' */
    bool has_started;
    struct json_span name, value;
};
/* Returns false if there is no object or array at the cursor. */
bool json_walk_start(struct json_walk *walk, struct json_cursor cursor);
int json_next(struct json_walk *walk);

#endif
