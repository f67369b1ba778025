/* How conductorctl reads its command line, and where it asks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpcd/conductorctl/conductorctl.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void words_to_methods(void **state)
{
    static const struct {
        const char *words[8];
        const char *method, *params; /* NULL: wrong usage */
    } cases[] = {
        {{"status"}, "conductor_status", "[]"},
        {{"--rpc", "http://x", "leader"}, "conductor_leaderWithID", "[]"},
        {{"transfer"}, "conductor_transferLeader", "[]"},
        {{"transfer", "b", "h:1"}, "conductor_transferLeaderToServer", "[\"b\",\"h:1\"]"},
        {{"transfer", "b", "h:1", "--force"}, "conductor_transferLeaderToServer", "[\"b\",\"h:1\"]"},
        {{"transfer", "b"}, "conductor_transferLeaderToServer", "[\"b\",\"\"]"}, /* the address is looked up */
        {{"transfer", "b", "h:1", "7"}, NULL, NULL},
        {{"remove", "b", "--force"}, "conductor_removeServer", "[\"b\",0,true]"},
        {{"node", "restart", "--rolling", "--force"}, "conductor_restartNode", "[]"},
        {{"add-voter", "b", "h:1"}, "conductor_addServerAsVoter", "[\"b\",\"h:1\",0]"},
        {{"add-voter", "b", "h:1", "18446744073709551615"},
         "conductor_addServerAsVoter",
         "[\"b\",\"h:1\",18446744073709551615]"},
        {{"add-voter", "b", "h:1", "x"}, NULL, NULL},
        {{"adopt-head", "7", "0xab"}, "conductor_adoptHead", "[7,\"0xab\"]"},
        {{"adopt-head", "--yes", "7", "0xab"}, "conductor_adoptHead", "[7,\"0xab\"]"},
        {{"adopt-head", "7"}, NULL, NULL},
        {{"accept-loss", "--yes"}, "conductor_acceptLoss", "[]"},
        {{"accept-loss", "b"}, "conductor_acceptLoss", "[]"},
        {{"accept-loss", "b", "c"}, NULL, NULL},
        {{"remove", "a\"b"}, "conductor_removeServer", "[\"a\\\"b\",0]"},
        {{"demote", "--yes", "--", "-b"}, "conductor_demoteVoter", "[\"-b\",0]"},
        {{"demote", "b", "7"}, "conductor_demoteVoter", "[\"b\",7]"},
        {{"override", "true"}, "conductor_overrideLeader", "[true]"},
        {{"override", "maybe"}, NULL, NULL},
        {{"node", "stop"}, "conductor_stopNode", "[]"},
        {{"node"}, NULL, NULL},
        {{"node", "sleep"}, NULL, NULL},
        {{"restart", "healthd"}, "conductor_restartWorker", "[\"healthd\"]"},
        {{"call", "eth_x", "[1,12345678901234567890]"}, "eth_x", "[1,12345678901234567890]"},
        {{"call", "x", "{}"}, NULL, NULL},
        {{"call"}, NULL, NULL},
        {{"pause", "b", "now"}, NULL, NULL},
        {{"--bogus", "status"}, NULL, NULL},
        {{NULL}, NULL, NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char *argv[9] = {(char *)(uintptr_t) "conductorctl"};
        struct ctl_request req;
        int argc = 1;
        for (; argc < 9 && cases[i].words[argc - 1] != NULL; argc++)
            argv[argc] = (char *)(uintptr_t)cases[i].words[argc - 1];
        int rc = ctl_parse(argc, argv, "http://default", &req);
        if (cases[i].method == NULL) {
            assert_int_equal(rc, CTL_USAGE);
            assert_true(req.error[0] != '\0');
        } else {
            if (rc != CTL_OK)
                fail_msg("%s: %s", cases[i].words[0], req.error);
            assert_string_equal(req.method, cases[i].method);
            assert_string_equal(req.params, cases[i].params);
        }
        free(req.params);
    }
}

static void an_unknown_command(void **state)
{
    static const struct {
        const char *word, *error;
    } rows[] = {
        {"node", "unknown command 'node': did you mean node start, node stop, node restart, node logs? (see "
                 "conductorctl --help)"},
        {"trans", "unknown command 'trans': did you mean transfer? (see conductorctl --help)"},
        {"x", "unknown command 'x' (see conductorctl --help)"},
        {"", "unknown command '' (see conductorctl --help)"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char *argv[] = {(char *)(uintptr_t) "conductorctl", (char *)(uintptr_t)rows[i].word};
        struct ctl_request req;
        assert_int_equal(ctl_parse(2, argv, "http://default", &req), CTL_USAGE);
        assert_string_equal(req.error, rows[i].error);
    }
}

static void options_belong_to_commands(void **state)
{
    static const struct {
        const char *words[6];
        int code;
        const char *rpc;
    } rows[] = {
        {{"--rpc", "unix:/run/x.sock", "status"}, CTL_OK, "/run/x.sock"},
        {{"--rpc=/run/x.sock", "status"}, CTL_OK, "/run/x.sock"},
        {{"leader", "--follow"}, CTL_USAGE, NULL},
        {{"events", "--following"}, CTL_USAGE, NULL},
        {{"events", "--follow=1"}, CTL_USAGE, NULL},
        {{"wait-ready", "--timeout", "5", "--leading"}, CTL_OK, "http://default"},
        {{"wait-ready", "--timeout", "soon"}, CTL_USAGE, NULL},
        {{"events", "--limit=3"}, CTL_OK, "http://default"},
        {{"node", "start", "-f"}, CTL_USAGE, NULL},
        {{"events", "-f"}, CTL_OK, "http://default"},
        {{"events", "-n", "5"}, CTL_USAGE, NULL},
        {{"bench-disk"}, CTL_USAGE, NULL},
        {{"bench-disk", "/x", "--block-time=500"}, CTL_OK, "http://default"},
        {{"bootstrap"}, CTL_USAGE, NULL},
        {{"--node", "b", "node", "restart"}, CTL_OK, "http://default"},
        {{"--node=b", "restart", "rpcd"}, CTL_OK, "http://default"},
        {{"--node", "b", "halt"}, CTL_USAGE, NULL},
        {{"pause", "--all", "--node", "b"}, CTL_USAGE, NULL},
        {{"stop", "--all"}, CTL_USAGE, NULL},
        {{"node", "restart", "--rolling", "--grace=5", "--timeout=9"}, CTL_OK, "http://default"},
        {{"node", "restart", "--grace=5"}, CTL_USAGE, NULL},
        {{"node", "restart", "--rolling", "--node=b"}, CTL_USAGE, NULL},
        {{"restart", "rpcd", "--rolling"}, CTL_USAGE, NULL}, /* only the end of "node restart" */
        {{"halt", "--reason", "an exploit", "--ca=/x"}, CTL_OK, "http://default"},
        {{"halt", "--reason", ""}, CTL_OK, "http://default"},
        {{"status", "--node", ""}, CTL_USAGE, NULL},
        {{"halt", "--reason"}, CTL_USAGE, NULL},
        {{"drain"}, CTL_USAGE, NULL},
        {{"status", "--rpc"}, CTL_USAGE, NULL},
        {{"--rpc", "--json", "status"}, CTL_USAGE, NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char *argv[7] = {(char *)(uintptr_t) "conductorctl"};
        struct ctl_request req;
        int argc = 1;
        for (; argc < 7 && rows[i].words[argc - 1] != NULL; argc++)
            argv[argc] = (char *)(uintptr_t)rows[i].words[argc - 1];
        assert_int_equal(ctl_parse(argc, argv, "http://default", &req), rows[i].code);
        assert_int_equal(req.error[0] != '\0', rows[i].code != CTL_OK);
        if (rows[i].code == CTL_OK)
            assert_string_equal(req.rpc, rows[i].rpc);
        free(req.params);
    }
}

static void the_command_line_takes_its_options(void **state)
{
    static const struct {
        const char *argv[6];
        int code;
        const char *limit;
        bool is_follow, is_json;
    } rows[] = {
        {{"conductorctl", "events"}, CTL_OK, NULL, false, false},
        {{"conductorctl", "events", "--limit", "12", "--json"}, CTL_OK, "12", false, true},
        {{"conductorctl", "--limit=5", "events", "--follow"}, CTL_OK, "5", true, false},
        {{"conductorctl", "events", "--limit"}, CTL_USAGE, NULL, false, false},
        {{"conductorctl", "events", "--limit", "many"}, CTL_USAGE, NULL, false, false},
        {{"conductorctl", "events", "--limit=-1"}, CTL_USAGE, NULL, false, false},
        {{"conductorctl", "events", "b", "12"}, CTL_USAGE, NULL, false, false},
        {{"conductorctl", "status", "--follow"}, CTL_USAGE, NULL, false, false},
        {{"conductorctl", "events", "--limitre"}, CTL_USAGE, NULL, false, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct ctl_request req;
        char *argv[6];
        int argc = 0;

        while (argc < 6 && rows[i].argv[argc] != NULL) {
            argv[argc] = (char *)(uintptr_t)rows[i].argv[argc];
            argc++;
        }
        assert_int_equal(ctl_parse(argc, argv, "http://127.0.0.1:1", &req), rows[i].code);
        if (rows[i].code == CTL_OK) {
            assert_string_equal(req.method, "conductor_events");
            assert_int_equal(req.is_follow, rows[i].is_follow);
            assert_int_equal(req.is_json, rows[i].is_json);
            assert_true((req.limit == NULL) == (rows[i].limit == NULL));
            if (rows[i].limit != NULL)
                assert_string_equal(req.limit, rows[i].limit);
        } else {
            assert_true(req.error[0] != '\0');
        }
        free(req.params);
    }
}

static void where_to_ask(void **state)
{
    static const char *const names[] = {"CONDUCTORCTL_RPC", "OP_CONDUCTOR_RPC_ADMIN_SOCKET", "OP_CONDUCTOR_RPC_PORT"};
    char dir[] = "/tmp/ctl-test-XXXXXX", path[64];
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/admin.sock", dir);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fclose(file), 0);
    const struct {
        const char *values[3];
        const char *want;
    } rows[] = {
        {{NULL, "", NULL}, "http://127.0.0.1:8545"},
        {{"", "", ""}, "http://127.0.0.1:8545"},
        {{NULL, "", "8547"}, "http://127.0.0.1:8547"},
        {{NULL, "/nonexistent/admin.sock", "8547"}, "http://127.0.0.1:8547"},
        {{NULL, path, "8547"}, path},
        {{"http://10.0.0.1:8547", path, "1"}, "http://10.0.0.1:8547"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char got[CTL_RPC_SIZE];
        for (size_t n = 0; n < 3; n++)
            assert_int_equal(rows[i].values[n] != NULL ? setenv(names[n], rows[i].values[n], 1) : unsetenv(names[n]),
                             0);
        ctl_default_rpc(got, sizeof got);
        assert_string_equal(got, rows[i].want);
    }
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(words_to_methods),
        cmocka_unit_test(an_unknown_command),
        cmocka_unit_test(options_belong_to_commands),
        cmocka_unit_test(the_command_line_takes_its_options),
        cmocka_unit_test(where_to_ask),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
