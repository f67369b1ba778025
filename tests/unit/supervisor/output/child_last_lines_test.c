/* What is kept of a process's output for the report of its exit. */
#include "shared/base/fd.h"
#include "shared/base/utf8.h"
#include "supervisor/output/child_output.h"
#include "supervisor/output/standard_output.h"
#include "tests/unit/testing.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const struct known_secrets secrets = {1, {{"T0KEN", 5}}};
static const struct child_line_style style = {
    .format = LOG_FMT_LOGFMT, .role = "op-node", .prefix = "", .secrets = &secrets};

/* Copies the last lines of a process that wrote `text` and exited. */
static void capture_last_lines(const char *text, char *ret, size_t size)
{
    int null_fd = open("/dev/null", O_WRONLY | O_CLOEXEC), fd = -1;
    struct output *out = output_new(null_fd, 1 << 20);
    struct child_output pipe;
    assert_non_null(out);
    assert_int_equal(child_output_open(&pipe, out, &style, &fd), 0);
    assert_int_equal(fd_write_all(fd, text, strlen(text)), 0);
    fd_close(&fd);
    child_output_close(&pipe);
    last_lines_copy(&pipe.last_lines, ret, size);
    output_free(out);
    fd_close(&null_fd);
}

static void a_long_line_is_split_between_characters(void **state)
{
    static const char emoji[] = "\xf0\x9f\x98\x80";
    static char text[CHILD_LINE_MAX_BYTES + 64];
    char got[512];
    (void)state;
    for (size_t at = CHILD_LINE_MAX_BYTES - 8; at < CHILD_LINE_MAX_BYTES; at++) {
        memset(text, 'x', at);
        snprintf(text + at, sizeof text - at, "%s%s%s\n", emoji, emoji, emoji);
        capture_last_lines(text, got, sizeof got);
        const char *second_part = strrchr(got, '\n') != NULL ? strrchr(got, '\n') + 1 : got;
        assert_non_null(strstr(second_part, emoji));
        assert_true(utf8_is_valid(second_part, strlen(second_part)));
        assert_int_equal(strlen(second_part + strspn(second_part, "x")) % strlen(emoji), 0);
    }
}

static void short_outputs_are_kept_whole(void **state)
{
    static const struct {
        const char *said, *want;
    } rows[] = {
        {"", ""},
        {"\n\n\r\n", ""},
        {"one\n", "one"},
        {"one\ntwo\n\nthree", "one\ntwo\nthree"}, /* the last line was not ended */
        {"windows\r\nline\r\n", "windows\nline"},
        {"http://a:T0KEN@b, T0KENT0KEN T0KE\nN", "http://b, xxxxxxxxxx T0KE\nN"},
        {"panic: it is in the last lines anyway\nmain.go:1\n", "panic: it is in the last lines anyway\nmain.go:1"},
    };
    char got[512];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        capture_last_lines(rows[i].said, got, sizeof got);
        assert_string_equal(got, rows[i].want);
    }
}

static void a_long_line_is_not_split_inside_a_secret(void **state)
{
    static char text[CHILD_LINE_MAX_BYTES + 64];
    char got[512];
    (void)state;
    snprintf(text, sizeof text, "%0*d https://l1/sesame T0KEN", CHILD_LINE_MAX_BYTES - 12, 0);
    capture_last_lines(text, got, sizeof got);
    assert_string_equal(strchr(got, '\n'), "\nhttps://l1/(hidden) xxxxx");
}

static char *numbered_lines(const char *first, unsigned count)
{
    char *text = calloc(1, 200 + (size_t)count * 20);
    assert_non_null(text);
    size_t used = (size_t)sprintf(text, "%s", first);
    for (unsigned i = 0; i < count; i++)
        used += (size_t)sprintf(text + used, "line %04u\n", i);
    return text;
}

static void long_output_keeps_its_newest_lines(void **state)
{
    char *text = numbered_lines("", 1000);
    char got[512];
    (void)state;
    capture_last_lines(text, got, sizeof got);
    /* Whole lines, as many as there is room for. */
    assert_int_equal(strlen(got), sizeof((struct last_lines *)NULL)->tail / 10 * 10 - 1);
    assert_int_equal(strncmp(got, "line 0969\nline 0970\n", 20), 0);
    assert_string_equal(got + strlen(got) - 9, "line 0999");
    free(text);
}

static void the_crash_line_survives_later_output(void **state)
{
    static const char *const headlines[] = {
        "panic: runtime error: index out of range\n",
        "fatal error: all goroutines are asleep - deadlock!\n",
        "unexpected fault address 0x7f\n",
        "crashed: signal 11 at address 0x0, build v1, frames 0x1\n",
    };
    char got[512];

    (void)state;
    for (size_t i = 0; i < sizeof headlines / sizeof headlines[0]; i++) {
        char *text = numbered_lines(headlines[i], 500);

        capture_last_lines(text, got, sizeof got);
        assert_int_equal(strncmp(got, headlines[i], strlen(headlines[i])), 0);
        assert_string_equal(got + strlen(got) - 9, "line 0499");
        free(text);
    }
    capture_last_lines("a line about panic: is none\n", got, sizeof got);
    assert_string_equal(got, "a line about panic: is none");
}

static void long_lines_are_cut_and_leave_room(void **state)
{
    char *text = malloc(30000);
    char got[512], small[8];
    (void)state;
    assert_non_null(text);
    memset(text, 'x', 20000);
    snprintf(text + 20000, 10000, "\nthe end\n");
    capture_last_lines(text, got, sizeof got);
    assert_string_equal(got + strlen(got) - 8, "\nthe end");
    assert_int_equal(got[0], 'x');
    capture_last_lines(text, small, sizeof small);
    assert_string_equal(small, "xxxxxxx");
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(short_outputs_are_kept_whole),
        cmocka_unit_test(a_long_line_is_split_between_characters),
        cmocka_unit_test(a_long_line_is_not_split_inside_a_secret),
        cmocka_unit_test(long_output_keeps_its_newest_lines),
        cmocka_unit_test(the_crash_line_survives_later_output),
        cmocka_unit_test(long_lines_are_cut_and_leave_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
