/* Settings that look like mistakes: they keep their meaning and get a warning, or explain an error. */
#include "supervisor/config/flags_and_defaults.h"
#include "tests/unit/testing.h"

#include <stdio.h>
#include <string.h>

static struct options opts;
static struct options_report report;

/* Parses valid settings with one more argument and one more variable, each of which may be NULL. */
static enum options_outcome parse(const char *argument, const char *variable)
{
    const char *argv[] = {"op-conductor",
                          "--consensus.addr=127.0.0.1",
                          "--consensus.port=50050",
                          "--raft.server.id=seq-1",
                          "--raft.storage.dir=raft",
                          "--node.rpc=http://127.0.0.1:9545",
                          "--execution.rpc=http://127.0.0.1:8551",
                          "--healthcheck.interval=1",
                          "--healthcheck.unsafe-interval=60",
                          "--healthcheck.min-peer-count=1",
                          "--rpc.addr=127.0.0.1",
                          argument,
                          NULL};
    const char *envp[] = {variable, NULL};
    const int argc = (int)(sizeof argv / sizeof *argv) - (argument != NULL ? 1 : 2);
    options_free(&opts);
    options_report_free(&report);
    return options_parse(argc, (char *const *)(uintptr_t)argv, (char *const *)(uintptr_t)envp, false, &opts, &report);
}

static void every_flag_is_checked(void **state)
{
    (void)state;
    for (const struct flag *flag = flag_table; flag < flag_table + flag_count; flag++) {
        char argument[256];
        if ((flag->traits & FLAG_UNUSED) != 0 || strcmp(flag->name, "hook.leader-change") == 0)
            continue;
        snprintf(argument, sizeof argument, "--%s=${VALUE}", flag->name);
        (void)parse(argument, NULL);
        const struct options_mistake *m = opts.mistakes.items;
        if (opts.mistakes.count != 1 || strcmp(m->setting + 2, flag->name) != 0 || m->kind != MISTAKE_IN_VALUE)
            fail_msg("%s has %u mistakes", argument, opts.mistakes.count);
    }
}

static void accepted_values_only_get_a_warning(void **state)
{
    static const char *const rows[][3] = {
        {"--raft.storage.dir=~/raft", NULL, "no longer leads to its storage"},
        {"--consensus.port=050050", NULL, "--consensus.port has a leading zero"},
        {"--raft.initial-members=seq-1=127.0.0.1:50050,b=10.0.0.256:1", NULL, "IPv4"},
        {"--l1.rpc=https://l1.example/<key>", NULL, "--l1.rpc seems to have a placeholder"},
        {"--l1.rpc=https://l1.example/key\n", NULL, NULL},
        {"--node.command=op-node --l2.jwt-secret=~/jwt", NULL, "--node.command begins with ~"},
        {"--node.command=sh -ec 'op-node $FLAGS'", NULL, NULL},
        {"--hook.leader-change=echo $CONDUCTOR_LEADER", NULL, NULL},
        {"--node.command=op-node", "OP_NODE_L1_ETH_RPC=$L1", "OP_NODE_L1_ETH_RPC has a shell variable"},
        {"--node.command=op-node", "op_node_l1_eth_rpc=a", "upper case"},
        {NULL, "OP_NODE_L1_ETH_RPC=$L1", NULL},
        {NULL, "OPCONDUCTOR_PAUSED=true", "OPCONDUCTOR_PAUSED sets nothing"},
        {NULL, "SSL_CERT_FILE=~/ca.crt", "SSL_CERT_FILE begins with ~"},
        {NULL, "OPCONDUCTOR_SERVICE_HOST=10.0.0.1", NULL},
        {NULL, "PS1=$PWD", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char text[OPTIONS_MISTAKE_TEXT_SIZE];
        assert_int_equal(parse(rows[i][0], rows[i][1]), OPTIONS_RUN);
        assert_int_equal(opts.mistakes.count, rows[i][2] != NULL ? 1 : 0);
        if (rows[i][2] == NULL)
            continue;
        assert_int_equal(opts.mistakes.items[0].kind, MISTAKE_IN_VALUE);
        options_describe_mistake(opts.mistakes.items, text);
        if (strstr(text, rows[i][2]) == NULL)
            fail_msg("row %zu: %s", i, text);
    }
    assert_int_equal(parse("--raft.storage.dir=~/raft", "HOME=/home/a"), OPTIONS_RUN);
    assert_string_equal(opts.storage_dir, "~/raft");
}

static void errors_name_their_cause(void **state)
{
    static const char *const rows[][2] = {
        {"--rpc.port=8547\r", "carriage return"},
        {"--node.rpc=\xe2\x80\x9chttp://a\xe2\x80\x9d", "typographic quote"},
        {"--rpc.jwt-secret=~/jwt.hex", "not expanded"},
        {"--", "command is empty"},
        {"--RPC_PORT=1", "did you mean --rpc.port?"},
        {"\xe2\x80\x94paused", "Unicode dash"},
        {"--node.rpc=127.0.0.1:9545", "must start with http://"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_not_equal(parse(rows[i][0], NULL), OPTIONS_RUN);
        if (strstr(report.error, rows[i][1]) == NULL || strstr(report.error, "missing") != NULL)
            fail_msg("row %zu: %s", i, report.error);
    }
}

static void a_scheme_may_be_in_upper_case(void **state)
{
    (void)state;
    assert_int_equal(parse("--node.rpc=HTTP://Node/Key", "OP_CONDUCTOR_L1_RPC=Wss://L1/Key"), OPTIONS_RUN);
    assert_string_equal(opts.node_rpc, "http://Node/Key");
    assert_string_equal(opts.l1_rpc, "wss://L1/Key");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_flag_is_checked),
        cmocka_unit_test(accepted_values_only_get_a_warning),
        cmocka_unit_test(errors_name_their_cause),
        cmocka_unit_test(a_scheme_may_be_in_upper_case),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
