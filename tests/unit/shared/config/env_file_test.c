/* Files of variables, as people write them and as systemd reads them. */
#include "shared/base/err.h"
#include "shared/config/env_file.h"
#include "tests/unit/testing.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct env_file file;

static void forms_of_lines(void **state)
{
    static const struct {
        const char *text, *want; /* each entry with its line, then '|' */
        unsigned bad_line;
    } rows[] = {
        {"", "", 0},
        {"A=", "1:A=|", 0},
        {"A=1\nB=2", "1:A=1|2:B=2|", 0},
        {"A=1\r\n\r\nB=\"2\"\r\n", "1:A=1|3:B=2|", 0},
        {" \tA = 1 2 \t\n", "1:A=1 2|", 0},
        {"A=1\nB=2\nA=3\n", "3:A=3|2:B=2|", 0},
        {"#A=1\n ; B=2\nC=3 # stays\n", "3:C=3 # stays|", 0},
        {"# goes on \\\nA=1\nB=2", "3:B=2|", 1},
        {"# op-node \\\n  --l1=x \\\n#A=1\nB=2", "4:B=2|", 0},
        {"# ends \\\r\nA=1", "2:A=1|", 0},
        {"A=x\\\r\nB=2", "1:A=x|2:B=2|", 0},
        {"export = 1", "1:export=1|", 0},
        {"A=' x \\\" $y '\n", "1:A= x \\\" $y |", 0},
        {"A=\"\\\"\\\\\\$\\`\\n\"\n", "1:A=\"\\$`\\n|", 0},
        {"A=\"x\" 'y' z\n", "1:A=xyz|", 0},
        {"A=x \"y\" 'z\n", "1:A=x \"y\" 'z|", 0},
        {"A=x \\\n  y\nB=\"x\\\ny\nz\"\nC=", "1:A=x   y|3:B=xy\nz|6:C=|", 0},
        {"A=x\\ \nB=\\\"\nC=x\\", "1:A=x |2:B=\"|3:C=x|", 0},
        {"A=b=c", "1:A=b=c|", 0},
        {"A=1\nno sign\nB=2\nagain", "1:A=1|3:B=2|", 2},
        {"export A=1\nB=2", "2:B=2|", 1},
        {"\n1A=1\n=2\n==3", "", 2},
        {"A=1\nB=\"open\nC=3\n", "1:A=1|2:B=open\nC=3\n|", 2},
        {"A=\"\\", "1:A=|", 1},
        {"A=\xff", "1:A=\xff|", 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char got[256] = "";
        assert_int_equal(env_file_parse(rows[i].text, strlen(rows[i].text), &file), 0);
        for (size_t k = 0; file.entries[k] != NULL; k++)
            snprintf(got + strlen(got), sizeof got - strlen(got), "%u:%s|", file.lines[k], file.entries[k]);
        assert_string_equal(got, rows[i].want);
        assert_int_equal(file.bad_line, rows[i].bad_line);
        env_file_free(&file);
    }
}

static void causes_are_named(void **state)
{
    static const struct {
        const char *text, *cause;
        unsigned line;
    } rows[] = {
        {"A=1\n  export B=2", "\"export\"", 2},
        {"\xef\xbb\xbf"
         "A=1",
         "BOM", 1},
        {"\xef\xbb\xbf# a comment", "BOM", 1},
        {"# a \\\nb \\\n  A = 1", "254", 2},
        {"A=op-node \\\r\n  --l1=x", "CRLF", 1},
        {"A=op-node \\\n --a \\ \t\n  --b", "blanks follow", 2},
        {"A=x \\ \nB=1\n--b", "looks like a flag", 3},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(env_file_parse(rows[i].text, strlen(rows[i].text), &file), 0);
        assert_int_equal(file.bad_line, rows[i].line);
        assert_non_null(strstr(file.problem, rows[i].cause));
        env_file_free(&file);
    }
}

/* The sanitizers watch the ends of both buffers. */
static void every_short_text_stays_in_its_buffer(void **state)
{
    static const char alphabet[8] = {'A', '=', '"', '\'', '\\', '\n', ' ', '\0'};
    (void)state;
    for (unsigned number = 0; number < 1U << 15; number++) {
        char text[5];
        for (unsigned i = 0; i < sizeof text; i++)
            text[i] = alphabet[(number >> (3 * i)) & 7];
        assert_int_equal(env_file_parse(text, sizeof text, &file), 0);
        assert_true(file.bad_line != 0 || memchr(text, '\0', sizeof text) == NULL);
        env_file_free(&file);
    }
}

static void limits(void **state)
{
    static char text[ENV_FILE_MAX_BYTES + 1];
    size_t len = 0;
    (void)state;
    for (unsigned i = 0; i <= ENV_FILE_ENTRIES_MAX; i++)
        len += (size_t)snprintf(text + len, sizeof text - len, "A%u=\n", i);
    assert_int_equal(env_file_parse(text, len, &file), OC_ERANGE);
    assert_int_equal(file.count, 0);
    memset(text, '\n', sizeof text);
    assert_int_equal(env_file_parse(text, sizeof text, &file), OC_ERANGE);
    assert_int_equal(env_file_read("/dev/zero", &file), -EINVAL);
    assert_int_equal(env_file_read("/no/such/file", &file), -ENOENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forms_of_lines),
        cmocka_unit_test(every_short_text_stays_in_its_buffer),
        cmocka_unit_test(causes_are_named),
        cmocka_unit_test(limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
