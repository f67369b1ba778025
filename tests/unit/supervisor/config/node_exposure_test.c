#include "supervisor/config/env.h"
#include "supervisor/config/node_exposure.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct options opts;
static struct options_report report;
static char *envp[3];

/* Parses valid settings, with op-node's command in a variable. `argument` and `variable` may be NULL. */
static enum options_outcome parse(const char *command, const char *argument, const char *variable)
{
    static char entry[512];
    const char *argv[] = {"op-conductor",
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
                          argument,
                          NULL};
    snprintf(entry, sizeof entry, "OP_CONDUCTOR_NODE_COMMAND=%s", command);
    envp[0] = entry;
    envp[1] = (char *)(uintptr_t)variable;
    const int argc = (int)(sizeof argv / sizeof *argv) - (argument != NULL ? 1 : 2);
    options_free(&opts);
    options_report_free(&report);
    return options_parse(argc, (char *const *)(uintptr_t)argv, envp, false, &opts, &report);
}

static void what_op_node_gets(void **state)
{
    static const struct {
        const char *command, *argument, *variable, *left, *name, *value;
    } rows[] = {
        {"op-node --p2p.sequencer.key=k -a", NULL, NULL, "op-node -a", "OP_NODE_P2P_SEQUENCER_KEY", "k"},
        {"/bin/op-node-v1.16.2 -p2p.sequencer.key j --p2p.sequencer.key k", NULL, "OP_NODE_P2P_SEQUENCER_KEY=i",
         "/bin/op-node-v1.16.2", "OP_NODE_P2P_SEQUENCER_KEY", "k"},
        {"op-node --signer.header a=1 --signer.header=b=2", NULL, NULL, "op-node", "OP_NODE_SIGNER_HEADER", "a=1,b=2"},
        {"kona-node node --p2p.priv.raw k", NULL, NULL, "kona-node node", "KONA_NODE_P2P_PRIV_RAW", "k"},
        {"base-consensus --l2-engine-jwt-encoded=k", NULL, NULL, "base-consensus", "BASE_NODE_L2_ENGINE_AUTH_ENCODED",
         "k"},
        {"op-node --l1=https://a/k --l1.beacon=http://b:1", NULL, NULL, "op-node --l1.beacon=http://b:1",
         "OP_NODE_L1_ETH_RPC", "https://a/k"},
        {"kona-node --p2p.sequencer.key.path=f", NULL, NULL, "kona-node --p2p.sequencer.key.path=f",
         "KONA_NODE_RPC_ADDR", "127.0.0.1"},
        {"start.sh --l1=https://a/k", NULL, NULL, "start.sh --l1=https://a/k", "BASE_NODE_RPC_ADDR", "127.0.0.1"},
        {"sh -c 'OP_NODE_P2P_PRIV_RAW=\"$(cat f)\" op-node'", NULL, NULL,
         "sh -c OP_NODE_P2P_PRIV_RAW=\"$(cat f)\" op-node", "OP_NODE_RPC_ADDR", "127.0.0.1"},
        {"op-node", "--node.rpc=ws://[::1]:9545", "OP_NODE_RPC_ADDR=", "op-node", "OP_NODE_RPC_ADDR", "::1"},
        {"op-node --rpc.enable-admin", "--node.rpc=http://10.0.0.1:9545", "OP_NODE_RPC_ADDR=10.0.0.1",
         "op-node --rpc.enable-admin", "OP_NODE_RPC_ADDR", "10.0.0.1"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct private_command made;
        char left[256] = "";
        if (parse(rows[i].command, rows[i].argument, rows[i].variable) != OPTIONS_RUN)
            fail_msg("%s: %s", rows[i].command, report.error);
        assert_int_equal(private_command_make(&opts, envp, &made), 0);
        for (char **word = made.argv; *word != NULL; word++)
            snprintf(left + strlen(left), sizeof left - strlen(left), "%s%s", word != made.argv ? " " : "", *word);
        assert_string_equal(left, rows[i].left);
        assert_string_equal(env_find(made.envp, rows[i].name), rows[i].value);
        private_command_free(&made);
    }
}

static void what_is_refused(void **state)
{
    static const char *const rows[][3] = {
        {"start.sh --p2p.sequencer.key=5e5e", NULL, "set OP_NODE_P2P_SEQUENCER_KEY"},
        {"sh -c 'op-node --p2p.sequencer.key $KEY'", NULL, "--p2p.sequencer.key"},
        {"env OP_NODE_P2P_SEQUENCER_KEY=5e5e op-node", NULL, "--p2p.sequencer.key"},
        {"kona-node --p2p.signer.header=a=5e5e --p2p.signer.header=b=1", NULL, "set KONA_NODE_P2P_SIGNER_HEADER"},
        {"", "--node.command=base-consensus --p2p.sequencer.key=5e5e", "set BASE_NODE_P2P_SEQUENCER_KEY"},
        {"op-node --rpc.enable-admin", "--node.rpc=http://10.0.0.1:9545", "add --rpc.addr"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (parse(rows[i][0], rows[i][1], NULL) != OPTIONS_CONFIG_ERROR || strstr(report.error, rows[i][2]) == NULL ||
            strstr(report.error, "5e5e") != NULL)
            fail_msg("row %zu: %s", i, report.error);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(what_op_node_gets), cmocka_unit_test(what_is_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
