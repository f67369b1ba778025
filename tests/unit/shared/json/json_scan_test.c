/* Reading JSON in place, and its strings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shared/json/json_text.h"

#include <stdlib.h>
#include <string.h>

static void test_skip_value(void **state)
{
    static const struct {
        const char *text;
        int used; /* -1: malformed */
    } cases[] = {
        {"1 x", 1},         {"-0.5e+10,", 8},
        {"01", -1},         {"1.", -1},
        {"-", -1},          {"1e", -1},
        {"true]", 4},       {"tru", -1},
        {"nul", -1},        {"\"a\\\"b\"", 6},
        {"\"\\u00e9\"", 8}, {"\"\\u00g9\"", -1},
        {"\"\\x\"", -1},    {"\"a", -1},
        {"\"a\nb\"", -1},   {"\"\\", -1},
        {"{}", 2},          {"[]", 2},
        {"[1,]", -1},       {"[,1]", -1},
        {"{\"a\":1,}", -1}, {"{\"a\" : [ {\"b\":{}} , 2 ] }z", 25},
        {"{\"a\"}", -1},    {"{a:1}", -1},
        {"[1}", -1},        {"{\"a\":1]", -1},
        {"[[[[", -1},       {"", -1},
        {"[1 2]", -1},      {"}", -1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        /* On the heap without a terminator, so that a read beyond the end is seen. */
        size_t len = strlen(cases[i].text);
        char *copy = malloc(len + 1);
        memcpy(copy, cases[i].text, len);
        char *exact = len > 0 ? realloc(copy, len) : copy;
        struct json_cursor c = {.at = exact, .end = exact + len};
        struct json_span span;
        int used = json_consume_value(&c, &span) ? (int)(c.at - exact) : -1;
        if (used != cases[i].used)
            fail_msg("%s: used %d, expected %d", cases[i].text, used, cases[i].used);
        free(exact);
    }
}

/* Eight bytes are looked at together: every byte value at every place of every short string. */
static void test_every_byte_of_a_string_counts(void **state)
{
    (void)state;
    for (size_t len = 1; len <= 24; len++)
        for (size_t place = 0; place < len; place++)
            for (unsigned byte = 0; byte < 256; byte++) {
                char *text = malloc(len + 2); /* of exact size, for the address sanitizer */
                memset(text, 'a', len + 2);
                text[0] = text[len + 1] = '"';
                text[1 + place] = (char)byte;
                for (int is_strict = 0; is_strict < 2; is_strict++) {
                    struct json_cursor c = {.at = text, .end = text + len + 2, .accepts_invalid_utf8 = !is_strict};
                    /* An escape needs one of its letters behind it, not an a. */
                    bool is_good = byte >= 0x20 && byte != '\\' && (byte < 0x80 || !is_strict);
                    assert_int_equal(json_consume_value(&c, NULL), is_good);
                    if (is_good)
                        assert_int_equal(c.at - text, byte == '"' ? place + 2 : len + 2);
                }
                free(text);
            }
}

static void test_depth_is_limited(void **state)
{
    static const unsigned limits[][2] = {{0, JSON_DEPTH_DEFAULT}, {7, 7}, {JSON_DEPTH_MAX, JSON_DEPTH_MAX}};
    char text[2 * JSON_DEPTH_MAX + 8];
    (void)state;
    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++) {
        for (size_t depth = limits[i][1]; depth <= limits[i][1] + 1; depth++) {
            memset(text, '[', depth);
            text[depth] = '1';
            memset(text + depth + 1, ']', depth);
            struct json_cursor c = {.at = text, .end = text + 2 * depth + 1, .depth_max = limits[i][0]};
            assert_int_equal(json_consume_value(&c, NULL), depth == limits[i][1]);
        }
    }
}

static void test_utf8(void **state)
{
    static const struct {
        const char *text;
        bool is_good;
    } rows[] = {
        {"\"\xc3\xa9 \xe2\x82\xac \xf0\x9f\x98\x80\"", true},
        {"\"\xc0\xaf\"", false},         /* overlong */
        {"\"\xed\xa0\x80\"", false},     /* half of a pair */
        {"\"\xf4\x90\x80\x80\"", false}, /* beyond the last character */
        {"\"\xe2\x82\"", false},         /* cut off */
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (int is_strict = 0; is_strict < 2; is_strict++) {
            struct json_cursor c = {
                .at = rows[i].text, .end = rows[i].text + strlen(rows[i].text), .accepts_invalid_utf8 = !is_strict};
            assert_int_equal(json_consume_value(&c, NULL), rows[i].is_good || !is_strict);
        }
    }
}

static void test_strings(void **state)
{
    static const struct {
        const char *json, *text; /* NULL: refused */
    } cases[] = {
        {"\"abc\"", "abc"},
        {"\"\\\"\\\\\\/\\b\\f\\n\\r\\t\"", "\"\\/\b\f\n\r\t"},
        {"\"\\u00e9\\u20ac\"", "\xc3\xa9\xe2\x82\xac"},
        {"\"\\ud83d\\ude00\"", "\xf0\x9f\x98\x80"},
        {"\"\\ud83d\"", "\xef\xbf\xbd"},
        {"\"a\\u0000b\"", NULL},
        {"\"a text that is longer than the buffer it goes to\"", NULL},
        {"\"it fits to the last of its bytes\"", NULL},
        {"\"it fits to the last of the byte\"", "it fits to the last of the byte"},
        {"7", NULL},
    };
    char buf[32], json[64];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int n = json_string_decode((struct json_span){cases[i].json, strlen(cases[i].json)}, buf, sizeof buf);
        if (cases[i].text == NULL)
            assert_true(n < 0);
        else if (n < 0 || strcmp(buf, cases[i].text) != 0)
            fail_msg("%s: %d", cases[i].json, n);
    }
    size_t len = json_string_encode("a\"\\\n\x01\xff\xc3\xa9", json, sizeof json);
    json[len] = '\0';
    assert_string_equal(json, "\"a\\\"\\\\\\n\\u0001\xef\xbf\xbd\xc3\xa9\"");
    len = json_string_encode("a text that is longer than the buffer it goes to", json, 16);
    assert_true(len <= 16 && json[len - 1] == '"');
}

static void test_count_values(void **state)
{
    static const struct {
        const char *text;
        size_t count;
    } rows[] = {{"1", 1}, {"[1,2,3]", 4}, {"{\"a\":[1],\"b\":2}", 4}, {"[\"[,,\\\",{\",1]", 3}, {"[\"\\\\\",1]", 3}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_int_equal(json_count_values(rows[i].text, strlen(rows[i].text), SIZE_MAX), rows[i].count);
    assert_int_equal(json_count_values("[1,2,3]", SIZE_MAX, 3), 3); /* It does not read on past the text. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_skip_value),       cmocka_unit_test(test_every_byte_of_a_string_counts),
        cmocka_unit_test(test_depth_is_limited), cmocka_unit_test(test_utf8),
        cmocka_unit_test(test_count_values),     cmocka_unit_test(test_strings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
