#include "supervisor/config/env.h"
#include "supervisor/process/child_environment.h"
#include "supervisor/process/op_batcher.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct options opts;
static struct options_report report;
static char *envp[4];

/* `argument` and `variable` may be NULL. */
static enum options_outcome parse(const char *command, char *argument, char *variable)
{
    static char entry[512];
    char *argv[] = {"op-conductor",
                    "--consensus.addr=127.0.0.1",
                    "--consensus.port=50050",
                    "--raft.server.id=a",
                    "--raft.storage.dir=raft",
                    "--node.rpc=http://localhost:9545",
                    "--execution.rpc=http://127.0.0.1:8551",
                    "--healthcheck.interval=1",
                    "--healthcheck.unsafe-interval=60",
                    "--healthcheck.min-peer-count=1",
                    "--rpc.addr=127.0.0.1",
                    "--l1.rpc=http://l1",
                    argument,
                    NULL};
    snprintf(entry, sizeof entry, "OP_CONDUCTOR_BATCHER_COMMAND=%s", command);
    envp[0] = entry;
    envp[1] = "OP_NODE_P2P_SEQUENCER_KEY=n";
    envp[2] = variable;
    options_free(&opts);
    options_report_free(&report);
    return options_parse((int)(sizeof argv / sizeof *argv) - (argument != NULL ? 1 : 2), argv, envp, false, &opts,
                         &report);
}

static void what_op_batcher_gets(void **state)
{
    static const struct {
        char *command, *variable, *name, *value;
    } rows[] = {
        {"op-batcher --private-key=k", NULL, "OP_BATCHER_PRIVATE_KEY", "k"},
        {"/bin/op-batcher-v1.16 --mnemonic 'a b'", NULL, "OP_BATCHER_MNEMONIC", "a b"},
        {"op-batcher --signer.endpoint=https://s/key", NULL, "OP_BATCHER_SIGNER_ENDPOINT", "https://s/key"},
        {"start.sh", NULL, "OP_BATCHER_ROLLUP_RPC", "http://own"},
        {"start.sh", "OP_BATCHER_L2_ETH_RPC=", "OP_BATCHER_L2_ETH_RPC", "http://own"},
        {"start.sh", NULL, "OP_BATCHER_L1_ETH_RPC", "http://l1"},
        {"start.sh", "OP_BATCHER_L1_ETH_RPC=http://other", "OP_BATCHER_L1_ETH_RPC", "http://other"},
        {"start.sh", NULL, "OP_BATCHER_METRICS_ADDR", "127.0.0.1"},
        {"start.sh", "OP_BATCHER_MAX_CHANNEL_DURATION=", "OP_BATCHER_MAX_CHANNEL_DURATION", "1200"},
        {"start.sh", "OP_BATCHER_MAX_CHANNEL_DURATION=5", "OP_BATCHER_MAX_CHANNEL_DURATION", "5"},
    };
    static struct op_batcher b;
    char error[256];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        if (parse(rows[i].command, NULL, rows[i].variable) != OPTIONS_RUN)
            fail_msg("%s: %s", rows[i].command, report.error);
        memset(&b, 0, sizeof b);
        assert_int_equal(op_batcher_init(&b, &opts, envp, "http://own", error, sizeof error), 0);
        op_batcher_start(&b, 1200);
        assert_null(b.command.argv[1]);
        assert_string_equal(env_find(b.envp, rows[i].name), rows[i].value);
        assert_null(env_find(b.envp, "OP_NODE_P2P_SEQUENCER_KEY"));
        assert_null(env_find(b.envp, "OP_CONDUCTOR_BATCHER_COMMAND"));
        op_batcher_free(&b);
    }
}

static void op_node_does_not_get_the_key(void **state)
{
    char **env = child_environment_build_node((char *[]){"OP_BATCHER_PRIVATE_KEY=k", NULL}, NULL, false);
    (void)state;
    assert_null(env_find(env, "OP_BATCHER_PRIVATE_KEY"));
    free(env);
}

static void a_missing_program_is_reported_but_stops_nothing(void **state)
{
    (void)state;
    assert_int_equal(parse("/nonexistent/start.sh", NULL, NULL), OPTIONS_RUN);
    assert_int_equal(opts.mistakes.count, 1);
    assert_string_equal(opts.mistakes.items[0].setting, "--batcher.command");
    assert_int_equal(parse("/bin/sh", NULL, NULL), OPTIONS_RUN);
    assert_int_equal(opts.mistakes.count, 0);
}

static void what_is_refused(void **state)
{
    static char *const rows[][4] = {
        {"start.sh --private-key=5e5e", NULL, NULL, "set OP_BATCHER_PRIVATE_KEY"},
        {"", "--batcher.command=op-batcher --mnemonic=5e5e", NULL, "set OP_BATCHER_MNEMONIC"},
        {"OP_BATCHER_PRIVATE_KEY=5e5e op-batcher", NULL, NULL, "must begin with the program"},
        {"op-batcher", NULL, "OP_BATCHER_PRIVATE_KEY=", "has no key"},
        {"op-batcher --private-key=5e5e", "--l1.rpc=none", NULL, "has no L1 endpoint"},
        {"start.sh 'a", NULL, NULL, "open quote"},
        {"start.sh --rollup-rpc http://any:5e5e@a", NULL, NULL, "drop --rollup-rpc"},
        {"start.sh", NULL, "OP_BATCHER_L2_ETH_RPC=http://a", "drop --rollup-rpc"},
        {"start.sh --stopped", NULL, NULL, "drop --stopped"},
        {"start.sh --rpc.enable-admin=false", NULL, NULL, "admin API"},
        {"start.sh --rpc.addr=0.0.0.0", NULL, NULL, "must listen on 127.0.0.1"},
        {"start.sh --rpc.port=0", NULL, NULL, "fixed port"},
        {"start.sh --rpc.port=8545", NULL, NULL, "port 8545"},
        {"start.sh --rpc.port=9545", NULL, NULL, "port 9545"},
        {"start.sh --poll-interval=2m", NULL, NULL, "at most 30s"},
        {"start.sh --max-channel-duration=5h", NULL, NULL, "whole number"},
        {"start.sh", "--raft.witness", NULL, "--raft.witness"},
        {"", "--batcher.user=x", NULL, "there is no --batcher.command"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (parse(rows[i][0], rows[i][1], rows[i][2]) != OPTIONS_CONFIG_ERROR ||
            strstr(report.error, rows[i][3]) == NULL || strstr(report.error, "5e5e") != NULL)
            fail_msg("row %zu: %s", i, report.error);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_op_batcher_gets), cmocka_unit_test(op_node_does_not_get_the_key),
        cmocka_unit_test(a_missing_program_is_reported_but_stops_nothing), cmocka_unit_test(what_is_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
