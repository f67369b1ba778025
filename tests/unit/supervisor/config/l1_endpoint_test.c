/* What is taken from the managed op-node's settings, and that no message shows a key in a URL. */
#include "options_helper.h"
#include "shared/base/log.h"
#include "supervisor/config/worker_settings.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define KEY "5ec2e7"
#define WITNESS                                                                                                        \
    "--consensus.addr=127.0.0.1 --consensus.port 1 --raft.server.id w --raft.storage.dir /r --raft.witness "           \
    "--rpc.addr=::1 "
#define QUIET "--rpc.addr=127.0.0.1 "

static struct parsed parsed;

static void test_the_flag_or_else_the_url_of_op_node(void **state)
{
    static const struct {
        const char *line, *env, *url, *warning;
    } cases[] = {
        {"", "", "", NULL},
        {"", "OP_NODE_L1_ETH_RPC=http://not-managed", "", NULL},
        {"--l1.rpc=https://l1/v2/" KEY, "", "https://l1/v2/" KEY, NULL},
        {"", "OP_CONDUCTOR_L1_RPC=http://u:" KEY "@[::1]:8545", "http://u:" KEY "@[::1]:8545", NULL},
        {"", "OP_CONDUCTOR_L1_RPC=http://a\n", "http://a", NULL},
        {"--l1.rpc=http://own -- op-node --l1=http://a", "", "http://own", NULL},
        {"--l1.rpc=none -- op-node --l1=http://a", "", "", NULL},
        {"--l1.rpc=none -- op-node --l1=ws://a", "", "", NULL},
        {"-- op-node --l1=http://a", "OP_CONDUCTOR_L1_RPC=", "http://a", NULL},
        {"-- op-node --l1 http://a", "", "http://a", NULL},
        {"-- op-node -l1=http://a", "", "http://a", NULL},
        {"-- op-node -l1 http://a --l1.beacon=http://b --l1.trustrpc", "", "http://a", NULL},
        {"-- op-node --l1=http://a --l1 http://b", "OP_NODE_L1_ETH_RPC=http://c", "http://b", NULL},
        {"--node.command=op-node", "OP_NODE_L1_ETH_RPC=http://c?key=" KEY, "http://c?key=" KEY, NULL},
        {"", "OP_CONDUCTOR_NODE_COMMAND=op-node --l1 'http://a/b'", "http://a/b", NULL},
        {"-- op-node --l1=wss://a/" KEY, "OP_NODE_L1_ETH_RPC=http://c", "wss://a/" KEY, NULL},
        {"--l1.rpc=ws://a:8546", "", "ws://a:8546", NULL},
        {"-- op-node --l1=/run/" KEY "/geth.ipc", "", "", "does not start with http"},
        {"-- op-node --l1.beacon=http://b", "OP_NODE_L1_ETH_RPC=", "", "is not in its command"},
        {"-- op-node --l1", "", "", "is not in its command"},
    };
    static struct config_healthd config;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char line[1024];
        snprintf(line, sizeof line, REQUIRED QUIET "%s", cases[i].line);
        assert_int_equal(parse_line(&parsed, line, cases[i].env), OPTIONS_RUN);
        worker_settings_for_healthd(&parsed.opts, 1, &config);
        assert_string_equal(config.l1_rpc, cases[i].url);
        assert_false(config.is_witness);
        assert_int_equal(parsed.opts.warning_count, cases[i].warning != NULL);
        if (cases[i].warning != NULL) {
            assert_non_null(strstr(parsed.opts.warnings[0].message, cases[i].warning));
            assert_non_null(strstr(parsed.opts.warnings[0].message, "--l1.rpc"));
            assert_null(strstr(parsed.opts.warnings[0].message, KEY));
        }
        parsed_free(&parsed);
    }
    assert_int_equal(parse_line(&parsed, WITNESS "--l1.rpc=http://a", ""), OPTIONS_RUN);
    worker_settings_for_healthd(&parsed.opts, 1, &config);
    assert_string_equal(config.l1_rpc, "http://a");
    assert_true(config.is_witness);
    parsed_free(&parsed);
}

enum { LINE_SIZE = 1024 };

static void keep_line(void *ctx, const char *line, size_t len)
{
    snprintf(ctx, LINE_SIZE, "%.*s", (int)len, line);
}

static void test_the_log_names_the_endpoint_without_the_key(void **state)
{
    static const char *const cases[][2] = {
        {"", "No L1 endpoint"},
        {"--l1.rpc=http://u:" KEY "@10.0.0.9:8545/" KEY, "host=10.0.0.9 port=8545"},
        {"--l1.rpc=ws://geth?key=" KEY, "scheme=ws host=geth port=80"},
        {"--l1.rpc=https://eth." KEY ".example.com", "(hidden).example.com"},
        {"--l1.rpc=https://" KEY ".example", "from --l1.rpc"},
        {"--l1.rpc=https://" KEY ":12/x@l1", "(hidden)"},
        {"-- op-node --l1=wss://a/" KEY, "op-node's L1 endpoint"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char line[LINE_SIZE], logged[LINE_SIZE] = "";
        snprintf(line, sizeof line, REQUIRED QUIET "%s", cases[i][0]);
        assert_int_equal(parse_line(&parsed, line, ""), OPTIONS_RUN);
        log_set_sink(keep_line, logged);
        options_log_l1(&parsed.opts);
        log_set_sink(NULL, NULL);
        assert_non_null(strstr(logged, cases[i][1]));
        assert_null(strstr(logged, KEY));
        parsed_free(&parsed);
    }
}

static void expect_refused(const char *env, const char *why)
{
    assert_int_equal(parse_line(&parsed, REQUIRED, env), OPTIONS_CONFIG_ERROR);
    assert_non_null(strstr(parsed.report.error, why));
    assert_null(strstr(parsed.report.error, KEY));
    parsed_free(&parsed);
}

static void test_a_mistake_is_named_without_the_key(void **state)
{
    char env[CONFIG_URL_SIZE + 64];
    (void)state;
    expect_refused("OP_CONDUCTOR_L1_RPC=wss:///" KEY, "--l1.rpc has no valid host");
    expect_refused("OP_CONDUCTOR_L1_RPC=l1/" KEY, "--l1.rpc does not start with");
    expect_refused("OP_CONDUCTOR_L1_RPC=https://l1/" KEY " ", "--l1.rpc contains whitespace");
    expect_refused("OP_CONDUCTOR_L1_RPC=https:///" KEY, "--l1.rpc has no valid host");
    expect_refused("OP_CONDUCTOR_L1_RPC=https://u:" KEY "/x@l1", "--l1.rpc has no valid host");
    snprintf(env, sizeof env, "OP_CONDUCTOR_L1_RPC=https://l1/" KEY "%0*d", CONFIG_URL_SIZE, 0);
    expect_refused(env, "--l1.rpc is too long");
    expect_refused("OP_CONDUCTOR_NODE_COMMAND=op-node --l1 'https://l1/" KEY, "--node.command has an open quote");
    expect_refused("OP_CONDUCTOR_NODE_COMMAND=OP_NODE_L1_ETH_RPC=https://l1/" KEY " op-node", "begin with the program");

    assert_int_equal(parse_line(&parsed, REQUIRED QUIET, "OP_CONDUCTOR_L1_URL=https://l1/" KEY), OPTIONS_RUN);
    assert_string_equal(parsed.opts.warnings[0].env_var, "OP_CONDUCTOR_L1_URL=(hidden)");
    parsed_free(&parsed);
}

static void test_a_url_in_the_wrong_place_is_not_repeated(void **state)
{
    static const struct {
        const char *line, *message;
    } cases[] = {
        {"--l1.rpc= https://l1/" KEY, "unexpected argument \"(hidden)\": flags start"},
        {"--l1.rpc= l1.example/v2/" KEY, "unexpected argument \"(hidden)\""},
        {"/bin/op-node --l1=https://l1/" KEY, "unexpected argument \"/bin/op-node\""},
        {"---l1.rpc=https://l1/" KEY, "bad flag syntax: ---l1.rpc=https://(hidden)"},
        {"--l1.rpc:https://l1/" KEY, "not defined: -l1.rpc:https://(hidden)"},
        {"--rpc.port --l1.rpc=https://l1?key=" KEY, "\"--l1.rpc=https://(hidden)\" for flag -rpc.port"},
        {"--rpc.admin-socket --l1.rpc=https://u:" KEY "@l1", "(hidden)\"; give a path"},
        {"--node.rpc=wss://u:" KEY, "\"wss://(hidden)\" of --node.rpc has no valid host and port"},
        {"--node.rpc=tcp://[::1]:1", "\"tcp://[::1]:1\" of --node.rpc"},
        {"--node.rpc=", "such as http://127.0.0.1:8547"},
        {"--rollupboost.ws-url=x", "for example ws://127.0.0.1:1112. In a password"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char line[1024];
        snprintf(line, sizeof line, REQUIRED "%s", cases[i].line);
        assert_int_not_equal(parse_line(&parsed, line, ""), OPTIONS_RUN);
        if (strstr(parsed.report.error, cases[i].message) == NULL || strstr(parsed.report.error, KEY) != NULL)
            fail_msg("%s: %s", cases[i].line, parsed.report.error);
        assert_true(parsed.report.out == NULL || strstr(parsed.report.out, KEY) == NULL);
        parsed_free(&parsed);
    }
    expect_refused("OP_CONDUCTOR_SUPERVISOR_RPC=http://a /" KEY, "\"http://(hidden)\" of --supervisor.rpc");
}

#define LAG "sequencer.max-safe-lag"
#define NODE_LAG "OP_NODE_SEQUENCER_MAX_SAFE_LAG"

static void test_the_limit_on_the_safe_lag(void **state)
{
    static const struct {
        const char *line, *env;
        uint64_t lag;
        const char *warning;
    } cases[] = {
        {"", "", 0, NULL},
        {"", NODE_LAG "=40", 0, NULL}, /* op-node is not managed */
        {"--" LAG "=40", "", 40, NULL},
        {"", "OP_CONDUCTOR_SEQUENCER_MAX_SAFE_LAG=40", 40, NULL},
        {"-- op-node", "", 0, NULL},
        {"-- op-node", NODE_LAG "=", 0, NULL},
        {"-- op-node", NODE_LAG "=0x28", 40, NULL},
        {"-- op-node --" LAG "=40", "OP_CONDUCTOR_SEQUENCER_MAX_SAFE_LAG=", 40, NULL},
        {"-- op-node -" LAG " 050", NODE_LAG "=7", 40, NULL},
        {"-- op-node --" LAG "=7 --" LAG " 1_000 --" LAG "-more=9", "", 1000, NULL},
        {"-- op-node --" LAG "=0", NODE_LAG "=7", 0, NULL},
        {"--" LAG "=40 -- op-node", "", 40, NULL},
        {"--" LAG "=40 -- op-node --" LAG "=0x28", "", 40, NULL},
        {"--" LAG "=0 -- op-node", NODE_LAG "=40", 0, "is 0 for the conductor but 40 for op-node"},
        {"--" LAG "=40 -- op-node --" LAG "=7", "", 40, "is 40 for the conductor but 7 for op-node"},
        {"-- op-node --" LAG "=many", "", 0, "is not a whole number"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char line[1024];
        snprintf(line, sizeof line, REQUIRED QUIET "--l1.rpc=none %s", cases[i].line);
        assert_int_equal(parse_line(&parsed, line, cases[i].env), OPTIONS_RUN);
        assert_int_equal(parsed.opts.max_safe_lag, cases[i].lag);
        assert_int_equal(parsed.opts.warning_count, cases[i].warning != NULL);
        if (cases[i].warning != NULL)
            assert_non_null(strstr(parsed.opts.warnings[0].message, cases[i].warning));
        parsed_free(&parsed);
    }
}

const struct CMUnitTest l1_endpoint_tests[] = {
    cmocka_unit_test(test_the_flag_or_else_the_url_of_op_node),
    cmocka_unit_test(test_the_log_names_the_endpoint_without_the_key),
    cmocka_unit_test(test_a_mistake_is_named_without_the_key),
    cmocka_unit_test(test_a_url_in_the_wrong_place_is_not_repeated),
    cmocka_unit_test(test_the_limit_on_the_safe_lag),
};
const size_t l1_endpoint_test_count = sizeof l1_endpoint_tests / sizeof l1_endpoint_tests[0];
