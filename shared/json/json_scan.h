/* A JSON scanner that validates the syntax and returns spans of the input, without copying or allocating. */
#ifndef OC_SHARED_JSON_JSON_SCAN_H
#define OC_SHARED_JSON_JSON_SCAN_H

#include <stdbool.h>
#include <stddef.h>

/* The default and the highest possible limit on the nesting depth of objects and arrays. */
#define JSON_DEPTH_DEFAULT 64
#define JSON_DEPTH_MAX 128

struct json_span {
    const char *at; /* NULL if the span is absent. */
    size_t len;
};

bool json_span_is(struct json_span span, const char *text);
/* Compares the name of an object member with `text`, ignoring case as Go's JSON decoder does. */
bool json_name_is(struct json_span name, const char *text);

/* A read position in a JSON text. After a json_consume function has returned false, `at` is near the error. */
struct json_cursor {
    const char *at, *end;
    unsigned depth_max;        /* The nesting limit, at most JSON_DEPTH_MAX. 0 means JSON_DEPTH_DEFAULT. */
    bool accepts_invalid_utf8; /* Strings may contain invalid UTF-8, as for Go's JSON decoder. */
};

void json_skip_space(struct json_cursor *c);

/* Each json_consume function skips white space, and then advances the cursor past the expected token. It returns false
 * if a different token is there. */

bool json_consume(struct json_cursor *c, char ch);
/* Consumes a string without handling escapes, and stores the text between the quotes in *ret_span. The caller must
 * check that the text contains only hex digits. This is fast even for strings of many MiB. */
bool json_consume_hex_string(struct json_cursor *c, struct json_span *ret_span);
/* Consumes the name of an object member and the following colon. `ret_span` may be NULL. */
bool json_consume_name(struct json_cursor *c, struct json_span *ret_span);
/* Consumes one JSON value of any type. `ret_span` may be NULL. */
bool json_consume_value(struct json_cursor *c, struct json_span *ret_span);

/* Returns whether the text is empty or a list of object members without braces: "name":value,… */
bool json_is_member_list(const char *text, size_t len);

/* Returns an upper bound on the number of values that a JSON parser would create for this text, even if the text is
 * malformed. It stops reading once the count reaches `max`. */
size_t json_count_values(const char *text, size_t len, size_t max);

/* Iterates over the members of an object or the elements of an array:
 *
 *   while ((rc = json_next(&walk)) > 0) { use walk.name and walk.value }
 *
 * After the last item, rc is 0 and the cursor is past the closing bracket. For malformed JSON, rc is negative. */
struct json_walk {
    struct json_cursor cursor;
    char closer; /* The closing bracket: '}' for an object, ']' for an array. */
    bool has_started;
    struct json_span name, value;
};
/* Starts an iteration over the object or array at the cursor. Returns false if neither is there. */
bool json_walk_start(struct json_walk *walk, struct json_cursor cursor);
int json_next(struct json_walk *walk);

#endif
