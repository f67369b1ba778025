/* What the Go op-conductor takes without naming it: each kind of endpoint, and the overrides of later forks. */
#include "options_helper.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define QUIET "--rpc.addr=127.0.0.1 "
#define FIFTY "12345678901234567890123456789012345678901234567890"

static struct parsed parsed;

static void test_endpoints(void **state)
{
    static const struct {
        const char *flags, *stored, *error;
    } rows[] = {
        {"ws://geth:8546", "ws://geth:8546", NULL},
        {"wss://u:p@[::1]/a?b --rollup-boost.enabled", "wss://u:p@[::1]/a?b", NULL},
        {"/run/geth.ipc", "/run/geth.ipc", NULL},
        {"data/geth.ipc", "/usr/data/geth.ipc", NULL},
        {"./socket", "/usr/./socket", NULL},
        {"/" FIFTY FIFTY "123456", "/" FIFTY FIFTY "123456", NULL},
        {"/" FIFTY FIFTY "1234567", NULL, "at most 107 bytes"},
        {FIFTY FIFTY ".ipc", NULL, "at most 107 bytes"},
        {"geth", NULL, "or be the path of an IPC socket"},
        {"unix:///run/geth.ipc", NULL, "or be the path of an IPC socket"},
        {"ws://", NULL, "no valid host"},
        {"/run/geth.ipc --rollup-boost.enabled", NULL, "--rollup-boost.next-healthcheck-url"},
        {"ws://geth --rollup-boost.next-enabled --rollup-boost.next-healthcheck-url=ws://boost", NULL, "with http://"},
    };
    char line[1024], here[4096];
    (void)state;
    assert_non_null(getcwd(here, sizeof here));
    assert_int_equal(chdir("/usr"), 0);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        snprintf(line, sizeof line, REQUIRED "--execution.rpc=%s", rows[i].flags);
        assert_int_equal(parse_line(&parsed, line, ""), rows[i].error != NULL ? OPTIONS_CONFIG_ERROR : OPTIONS_RUN);
        if (rows[i].error != NULL) {
            assert_non_null(strstr(parsed.report.error, rows[i].error));
        } else {
            assert_string_equal(parsed.opts.execution_rpc, rows[i].stored);
            assert_string_equal(parsed.opts.el_p2p_rpc, rows[i].stored);
        }
        parsed_free(&parsed);
    }
    assert_int_equal(chdir(here), 0);
}

static void test_any_override(void **state)
{
    static const char *const rows[] = {
        "--override.lagoon=1 --paused",
        "-override.lagoon 1730000000 --paused",
        "--override.keep-karst-upgrade-gas --paused",
        "--override.keep-karst-upgrade-gas=false --paused",
        "--paused --override.keep-karst-upgrade-gas",
        "--paused --override.keep-karst-upgrade-gas -- op-node --l1=http://a",
    };
    char line[1024];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        snprintf(line, sizeof line, REQUIRED QUIET "%s", rows[i]);
        assert_int_equal(parse_line(&parsed, line, "OP_CONDUCTOR_OVERRIDE_LAGOON=1"), OPTIONS_RUN);
        assert_true(parsed.opts.paused);
        assert_int_equal(parsed.opts.warning_count, 0);
        assert_int_equal(parsed.opts.node_argv != NULL, strstr(rows[i], "op-node") != NULL);
        parsed_free(&parsed);
    }
    assert_int_equal(parse_line(&parsed, REQUIRED "--override.=1", ""), OPTIONS_USAGE_ERROR);
    parsed_free(&parsed);
    assert_int_equal(parse_line(&parsed, REQUIRED "--override.lagoon=1 2", ""), OPTIONS_USAGE_ERROR);
    parsed_free(&parsed);
}

const struct CMUnitTest go_flags_tests[] = {cmocka_unit_test(test_endpoints), cmocka_unit_test(test_any_override)};
const size_t go_flags_test_count = sizeof go_flags_tests / sizeof go_flags_tests[0];
