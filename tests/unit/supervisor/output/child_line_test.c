/* Lines of children among ours: with a JSON format each is one JSON object, whatever the child wrote. */
#include "shared/base/fd.h"
#include "supervisor/output/child_line.h"
#include "tests/unit/testing.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const struct child_line_style json_style = {
    .format = LOG_FMT_JSON, .role = "op-node", .prefix = "[op-node] ", .level = LOG_WARN};

/* What child_line_write makes of a line; static. */
static const char *written(const struct child_line_style *style, const char *line, size_t len)
{
    static char got[CHILD_LINE_MAX_BYTES * 6 + 512];
    int fds[2];
    assert_int_equal(pipe2(fds, O_CLOEXEC), 0);
    (void)fd_set_nonblocking(fds[0]);
    struct output *out = output_new(fds[1], sizeof got);
    assert_non_null(out);
    child_line_write(out, style, line, len);
    (void)output_flush(out);
    ssize_t n = read(fds[0], got, sizeof got - 1);
    got[n > 0 ? n : 0] = '\0';
    output_free(out);
    fd_close(&fds[0]);
    fd_close(&fds[1]);
    return got;
}

/* Whether the line was taken as JSON, and not as the text of a message. */
static void one_json_object_or_not(void **state)
{
    static const struct {
        const char *text;
        bool is_object;
    } rows[] = {
        {"{\"t\":1}", true},
        {" {\"a\":{\"b\":[]}} ", true},
        {"x", false},
        {"[]", false},
        {"1", false},
        {"{", false},
        {"{\"a\":1,}", false},
        {"{\"a\":\"\xff\"}", false},
        {"{\"a\":1}{\"b\":2}", false},
        {"{\"a\":1} x", false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *got = written(&json_style, rows[i].text, strlen(rows[i].text));

        if ((strstr(got, "\"msg\":") == NULL) != rows[i].is_object)
            fail_msg("row %zu: %s", i, got);
    }
}

static void text_lines_keep_only_colours_and_tabs(void **state)
{
    static const struct child_line_style style = {.format = LOG_FMT_TEXT, .role = "op-node", .prefix = "[op-node] "};
    static const char *const rows[][2] = {
        {"\033[32mINFO\033[0m\tcaf\xc3\xa9\r\n", "[op-node] \033[32mINFO\033[0m\tcaf\xc3\xa9\n"},
        {"x\r\033[2Kforged\033]0;title\a\n", "[op-node] x\\x0d\\x1b[2Kforged\\x1b]0;title\\x07\n"},
        {"\xc2\x9bH\033[3\n", "[op-node] \\xc2\\x9bH\\x1b[3\n"},
        {"\n", "[op-node] \n"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_string_equal(written(&style, rows[i][0], strlen(rows[i][0])), rows[i][1]);
}

static void json_lines_get_a_role(void **state)
{
    (void)state;
#define WRITTEN(text) written(&json_style, (text), sizeof(text) - 1)
    assert_string_equal(WRITTEN("{\"t\":\"x\",\"lvl\":\"info\"}\n"),
                        "{\"role\":\"op-node\",\"t\":\"x\",\"lvl\":\"info\"}\n");
    assert_string_equal(WRITTEN("  {\"a\":1}\r\n"), "{\"role\":\"op-node\",\"a\":1}\n");
    assert_string_equal(WRITTEN("{}\n"), "{\"role\":\"op-node\"}\n");
    assert_string_equal(WRITTEN("{\"role\":\"mine\"}\n"), "{\"role\":\"mine\"}\n");
    assert_string_equal(WRITTEN("\n"), "");
    assert_string_equal(WRITTEN(" \t\r\n"), "");
}

static void other_lines_are_wrapped_for_json(void **state)
{
    (void)state;
    const char *got = WRITTEN("panic: \"x\"\t\x1b[31m\n");
    assert_memory_equal(got, "{\"t\":\"", 6);
    assert_non_null(strstr(got, "\"lvl\":\"warn\",\"msg\":\"panic: \\\"x\\\"\\t\\u001b[31m\",\"role\":\"op-node\"}\n"));
    assert_string_equal(got + strlen(got) - 2, "}\n");
    got = WRITTEN("a\0b\xff\n");
    assert_non_null(strstr(got, "\"msg\":\"a b\\ufffd\""));
    /* A broken object, and one whose end is missing. */
    got = WRITTEN("{\"a\":\n");
    assert_non_null(strstr(got, "\"msg\":\"{\\\"a\\\":\""));
}

static void a_logfmt_line_keeps_its_level(void **state)
{
    (void)state;
    assert_non_null(
        strstr(WRITTEN("t=2026-01-02T03:04:05+0000 lvl=error msg=x\n"), "\"lvl\":\"error\",\"msg\":\"t=2026"));
    assert_non_null(strstr(WRITTEN("t=2026-01-02T03:04:05+0000 lvl=dbug\n"), "\"lvl\":\"debug\""));
    /* Not at its place, not a level, too long to be one. */
    assert_non_null(strstr(WRITTEN("x lvl=error msg=x\n"), "\"lvl\":\"warn\""));
    assert_non_null(strstr(WRITTEN("t=2026 lvl=loud msg=x\n"), "\"lvl\":\"warn\""));
    assert_non_null(strstr(WRITTEN("t=2026 lvl=errorerrorerror\n"), "\"lvl\":\"warn\""));
}

static void the_longest_and_worst_line_fits(void **state)
{
    static char line[CHILD_LINE_MAX_BYTES];
    (void)state;
    memset(line, '\x01', sizeof line);
    line[sizeof line - 1] = '\n';
    const char *got = written(&json_style, line, sizeof line);
    assert_true(strlen(got) > 6 * (sizeof line - 1));
    assert_string_equal(got + strlen(got) - 2, "}\n");
}

static void other_formats_take_a_prefix(void **state)
{
    static const enum log_format formats[] = {LOG_FMT_TEXT, LOG_FMT_TERMINAL, LOG_FMT_LOGFMT, LOG_FMT_LOGFMTMS};
    (void)state;
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        struct child_line_style style = json_style;

        style.format = formats[i];
        assert_string_equal(written(&style, "{\"a\":1}\n", 8), "[op-node] {\"a\":1}\n");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_json_object_or_not),
        cmocka_unit_test(json_lines_get_a_role),
        cmocka_unit_test(text_lines_keep_only_colours_and_tabs),
        cmocka_unit_test(other_lines_are_wrapped_for_json),
        cmocka_unit_test(the_longest_and_worst_line_fits),
        cmocka_unit_test(other_formats_take_a_prefix),
        cmocka_unit_test(a_logfmt_line_keeps_its_level),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
