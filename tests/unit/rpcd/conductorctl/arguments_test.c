/* conductorctl's arguments and answers as people type and paste them. */
#include "rpcd/conductorctl/arguments.h"
#include "shared/base/fd.h"
#include "shared/base/prompt.h"
#include "tests/unit/testing.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WORDS 6

static struct ctl_request req;

static int parse(const char *const words[WORDS])
{
    char *argv[WORDS + 1] = {(char *)(uintptr_t) "conductorctl"};
    int argc = 1;
    for (; argc <= WORDS && words[argc - 1] != NULL; argc++)
        argv[argc] = (char *)(uintptr_t)words[argc - 1];
    free(req.params);
    return ctl_parse(argc, argv, "http://127.0.0.1:8547", &req);
}

static void addresses_that_work(void **state)
{
    static const char *const rows[][2] = {
        {"./admin.sock", "/tmp/admin.sock"},
        {"admin.sock", "/tmp/admin.sock"},
        {"unix:admin.sock", "/tmp/admin.sock"},
        {"../run/admin", "/tmp/../run/admin"},
        {"unix:/run/a", "/run/a"},
        {"HTTPS://Host/Key", "https://Host/Key"},
        {"host:8547", "host:8547"},
        {"unix:host:8547", "host:8547"},
        {"http:/host:1", "http:/host:1"},
        {"[::1]:8547", "[::1]:8547"},
        {"host", "host"},
    };
    (void)state;
    assert_int_equal(chdir("/tmp"), 0);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(parse((const char *[WORDS]){"--rpc", rows[i][0], "leader"}), CTL_OK);
        assert_string_equal(req.rpc, rows[i][1]);
        assert_null(req.suspect.problem);
    }
    /* A command that contacts no conductor works with any address. */
    assert_int_equal(parse((const char *[WORDS]){"--rpc", "$URL", "token", "read"}), CTL_OK);
    assert_int_equal(parse((const char *[WORDS]){"events", "--limit", "007"}), CTL_OK);
    assert_string_equal(req.limit, "7");
}

static void usage_errors_name_their_cause(void **state)
{
    static const struct {
        const char *words[WORDS], *cause;
    } rows[] = {
        {{"--rpc", "\"http://a:1\"", "leader"}, "quote"},
        {{"--rpc", "http://a:1\r", "leader"}, "carriage return"},
        {{"--rpc", "~/admin.sock", "leader"}, "not expanded"},
        {{"--rpc", "8547", "leader"}, "only a port"},
        {{"--rpc", "fd00::1:8547", "leader"}, "brackets"},
        {{"--rpc", "ws://a:1", "leader"}, "use http://"},
        {{"events", "--limit", "0"}, "1 to 1000"},
        {{"timeline", "--limit", "00"}, "1 to 1000"},
        {{"events", "--since", "18446744073709551616"}, "needs a number"},
        {{"restart", "RPCD"}, "no such worker"},
        {{"backup", "$DIR", "to"}, "not expanded"},
        {{"STATUS"}, "did you mean status?"},
        {{"status", "\xe2\x80\x94json"}, "argument 2 has a Unicode dash"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (parse(rows[i].words) != CTL_USAGE || strstr(req.error, rows[i].cause) == NULL)
            fail_msg("row %zu: %s", i, req.error);
}

static void suspect_values_run_and_explain_a_failure(void **state)
{
    static const struct {
        const char *words[WORDS], *label;
        int explained, other;
    } rows[] = {
        {{"remove", "$NAME"}, "NAME", CTL_REFUSED, CTL_UNREACHABLE},
        {{"status", "--node", "a,"}, "--node", CTL_REFUSED, CTL_UNREACHABLE},
        {{"add-voter", "b", "http://b:1"}, "HOST:PORT", CTL_REFUSED, CTL_UNREACHABLE},
        {{"bootstrap", "a=a:1", "b=10.0.1:1"}, "NAME=HOST:PORT", CTL_REFUSED, CTL_UNREACHABLE},
        {{"adopt-head", "7", "abc"}, "HASH", CTL_REFUSED, CTL_UNREACHABLE},
        {{"pki", "issue", "a", "~/no-such-keys"}, "DIR", CTL_REFUSED, CTL_UNREACHABLE},
        {{"--rpc", "010.0.0.1:8547", "leader"}, "--rpc", CTL_UNREACHABLE, CTL_REFUSED},
        {{"--rpc", "unix://admin.sock", "leader"}, "--rpc", CTL_UNREACHABLE, CTL_REFUSED},
        {{"--rpc", "https://a:1", "--ca", "~/no-such-ca", "leader"}, "--ca", CTL_UNREACHABLE, CTL_REFUSED},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(parse(rows[i].words), CTL_OK);
        assert_string_equal(req.suspect.label, rows[i].label);
        assert_true(arguments_explain_failure(&req, rows[i].explained));
        assert_false(arguments_explain_failure(&req, rows[i].other));
        assert_false(arguments_explain_failure(&req, CTL_OK));
    }
}

static void answers_at_a_prompt(void **state)
{
    static const char typed[] = "yes\ny\n YES \r\nno\n\nyess\nhalt \nHALT\n";
    int fds[2];
    (void)state;
    assert_int_equal(pipe2(fds, O_CLOEXEC), 0);
    assert_int_equal(fd_write_all(fds[1], typed, strlen(typed)), 0);
    assert_int_equal(dup2(fds[0], STDIN_FILENO), STDIN_FILENO);
    fd_close(&fds[0]);
    fd_close(&fds[1]);
    for (int i = 0; i < 6; i++)
        assert_int_equal(prompt_for_yes("Continue?"), i < 3);
    assert_true(prompt_for_word("Type it:", "halt"));
    assert_false(prompt_for_word("Type it:", "halt"));
    assert_false(prompt_for_yes("At the end of the input?"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_that_work),
        cmocka_unit_test(usage_errors_name_their_cause),
        cmocka_unit_test(suspect_values_run_and_explain_a_failure),
        cmocka_unit_test(answers_at_a_prompt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
