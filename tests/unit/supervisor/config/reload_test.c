/* What a reload makes of a changed file. */
#include "shared/base/fd.h"
#include "supervisor/config/env.h"
#include "supervisor/config/flags_and_defaults.h"
#include "supervisor/config/show_settings.h"
#include "tests/unit/testing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define V "OP_CONDUCTOR_"
#define TOKENS V "RPC_JWT_SECRET=" JWT_SECRET_FILE "\n"
#define TLS V "RPC_TLS_CERT=/c\n" V "RPC_TLS_KEY=/k\n"
#define MANAGED V "NODE_COMMAND=op-node --l1 http://l1/sesame\n"
#define HEALTH(interval) V "HEALTHCHECK_INTERVAL=" interval "\n"
#define EL_PEERS V "HEALTHCHECK_EXECUTION_P2P_ENABLED=1\n" V "HEALTHCHECK_EXECUTION_P2P_MIN_PEER_COUNT=2\n"

static char path[] = "/tmp/reload-test-XXXXXX";
static struct config_file config;
static struct options opts;
static struct options_report report;

static void write_file(const char *text)
{
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

/* `environment` has lines like the file. `argument` may be NULL. */
static enum options_outcome start(const char *environment, const char *argument)
{
    static struct env_file variables;
    static char words[] = "op-conductor\0--healthcheck.min-peer-count=1", last[64];
    static char *argv[4] = {words, words + sizeof "op-conductor"};
    char text[2048];
    snprintf(text, sizeof text,
             V "CONSENSUS_ADDR=127.0.0.1\n" V "CONSENSUS_PORT=1\n" V "RAFT_SERVER_ID=a\n" V "RAFT_STORAGE_DIR=/a\n" V
               "NODE_RPC=http://n:1\n" V "HEALTHCHECK_UNSAFE_INTERVAL=9\n" V "RPC_ADDR=::1\n" V "CONFIG=%s\n%s",
             path, environment);
    snprintf(last, sizeof last, "%s", argument != NULL ? argument : "");
    argv[2] = argument != NULL ? last : NULL;
    options_free(&opts);
    options_report_free(&report);
    config_file_free(&config);
    env_file_free(&variables);
    assert_int_equal(env_file_parse(text, strlen(text), &variables), 0);
    return config_file_start(&config, argument != NULL ? 3 : 2, argv, variables.entries, false, &opts, &report);
}

/* Returns the summary, or the error. */
static const char *reload(void)
{
    static char text[TEXT_SIZE];
    static struct config_snapshot reading;
    static struct options wanted, next;
    struct changes changes;
    if (config_file_read_again(&config, &reading, &wanted, text, sizeof text) == 0) {
        changes_decide(&opts, &wanted, &next, &changes);
        free(settings_show_reload(&config, &reading, &wanted, &changes, text, sizeof text));
        opts = next;
    }
    options_free(&wanted);
    config_snapshot_free(&reading);
    return text;
}

static void write_with_required(const char *lines, char ret[1024])
{
    snprintf(ret, 1024, HEALTH("1") V "EXECUTION_RPC=http://e:1\n%s", lines);
    write_file(ret);
}

static void what_changes(void **state)
{
    static const struct {
        const char *before, *after, *want;
    } rows[] = {
        {"", V "LOG_LEVEL=debug", "changed: log.level"},
        {V "LOG_LEVEL=debug", "", "changed: log.level"},
        {"", HEALTH("1000ms") V "RAFT_HEARTBEAT_TIMEOUT=0.3s\n" V "PPROF_PORT=1", "nothing changed"},
        {"", V "RAFT_PRIORITY=1\n" V "RPC_PORT=1", "changed: raft.priority; needs a restart: rpc.port"},
        {"", V "EXECUTION_RPC=http://other:1", "nothing changed; needs a restart: execution.rpc"},
        {"", V "RPC_ADMIN_SOCKET=", "nothing changed; needs a restart: rpc.admin-socket"},
        {MANAGED, V "NODE_COMMAND=op-node", "nothing changed; needs a restart: node.command"},
        {"A=1\nB=1\nC=1", "A=1\nB=2\nD=1", "nothing changed; needs a restart: B, D, C"},
        {"", TOKENS, "changed: rpc.jwt-secret"},
        {MANAGED, MANAGED TOKENS, "nothing changed; needs a restart: rpc.jwt-secret"},
        {TOKENS, "", "nothing changed; needs a restart: rpc.jwt-secret"},
        {"", TLS, "changed: rpc.tls.cert, rpc.tls.key"},
        {TLS, V "RPC_TLS_ALLOW_PLAIN=1",
         "nothing changed; needs a restart: rpc.tls.cert, rpc.tls.key, rpc.tls.allow-plain"},
        {"", V "RAFT_WITNESS=1\n" HEALTH("0"), "nothing changed; needs a restart: raft.witness, healthcheck.interval"},
        {EL_PEERS, "",
         "nothing changed; needs a restart: healthcheck.execution-p2p-enabled, "
         "healthcheck.execution-p2p-min-peer-count"},
        {"", V "HEALTHCHECK_MIN_PEER_COUNT=2\n" V "TYPO=1", "nothing changed; lines without effect: 2"},
    };
    (void)state;
    /* Without systemd, and with it: it puts the file into the environment. */
    for (size_t i = 0; i < 2 * (sizeof rows / sizeof rows[0]); i++) {
        char before[1024], after[1024];
        write_with_required(rows[i / 2].before, before);
        assert_int_equal(start(i % 2 == 1 ? before : "", NULL), OPTIONS_RUN);
        write_with_required(rows[i / 2].after, after);
        assert_string_equal(reload(), rows[i / 2].want);
        const char *again = reload(), *rest = strchr(rows[i / 2].want, ';');
        assert_memory_equal(again, "nothing changed", strlen("nothing changed"));
        assert_string_equal(again + strlen("nothing changed"), rest != NULL ? rest : "");
    }
}

static void a_variable_that_was_set_on_purpose_keeps_winning(void **state)
{
    /* A drop-in of the service; and a shell, with the value that the file happens to have. */
    static const char *const environments[] = {HEALTH("1") V "EXECUTION_RPC=http://e:1\n" V "RAFT_PRIORITY=5",
                                               V "RAFT_PRIORITY=1"};
    char text[1024];
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        write_with_required(V "RAFT_PRIORITY=1", text);
        assert_int_equal(start(environments[i], NULL), OPTIONS_RUN);
        write_with_required(V "RAFT_PRIORITY=2", text);
        assert_string_equal(reload(), "nothing changed; lines without effect: 1");
        assert_int_equal(opts.raft_priority, i == 0 ? 5 : 1);
    }
}

static void only_startup_tolerates_a_bad_or_missing_file(void **state)
{
    char text[1024];
    (void)state;
    write_with_required("export A=1", text);
    assert_int_equal(start("", NULL), OPTIONS_RUN);
    assert_non_null(strstr(reload(), "line 3 of"));

    assert_int_equal(unlink(path), 0);
    assert_int_equal(start(text, "--config=/no/such/file"), OPTIONS_CONFIG_ERROR);
    assert_non_null(strstr(report.error, "cannot read /no/such/file of --config"));
    assert_int_equal(start(text, NULL), OPTIONS_RUN);
    assert_non_null(strstr(reload(), "cannot read"));
    write_with_required("", text);
    assert_non_null(strstr(reload(), "restart once"));

    assert_int_equal(start(text, "--config="), OPTIONS_RUN);
    assert_string_equal(reload(), "nothing changed; there is no --config");
}

static void settings_show_no_secret(void **state)
{
    char text[1024];
    (void)state;
    write_with_required(MANAGED V "SUPERVISOR_RPC=ws://u:sesame@s:1\n" V "HOOK_LEADER_CHANGE=x sesame\n" V
                                  "ROLLUP_BOOST_NEXT_HEALTHCHECK_URL=sesame://b:1\n" V
                                  "HEALTHCHECK_EXECUTION_P2P_RPC_URL=https://p?sesame\n" V "EXECUTION_WS_URL=sesame\n",
                        text);
    assert_int_equal(start("", NULL), OPTIONS_RUN);
    char *json = settings_show(&opts);
    assert_null(strstr(json, "sesame"));
    assert_non_null(strstr(json, "\"node.rpc\",\"value\":\"http://n:1\",\"should_match\":false,\"reloads\":false"));
    assert_non_null(strstr(json, "\"raft.heartbeat-timeout\",\"value\":\"300ms\",\"should_match\":true"));
    free(json);
}

#define KEY "5e5a3e5e5a3e5e5a3e5e5a3e5e5a3e5e5a3e5e5a3e5e5a3e5e5a3e5e5a3eabcd"

static void expect_no_secret(const char *lines, const char *said)
{
    if (strstr(said, "sesame") != NULL || strstr(said, "5e5a3e") != NULL)
        fail_msg("%s\ngives: %s", lines, said);
}

static void no_flag_shows_a_secret(void **state)
{
    static const char *const values[] = {KEY,
                                         "0x" KEY,
                                         "http://u:sesame@h:1 ",
                                         "wss://h/v3/sesame",
                                         "u:sesame@h:1",
                                         "op-node --key=sesame",
                                         "1\nA=sesame",
                                         "-----BEGIN PRIVATE KEY-----\nsesame"};
    (void)state;
    for (size_t i = 0; i < flag_count * (sizeof values / sizeof values[0]); i++) {
        char name[ENV_NAME_SIZE], line[512], text[1024];
        env_name_from_flag(flag_table[i % flag_count].name, name);
        snprintf(line, sizeof line, "%s='%s'\n", name, values[i / flag_count]);
        snprintf(text, sizeof text, HEALTH("1") V "EXECUTION_RPC=http://e:1\n" V "CONFIG=\n%s", line);
        char *settings = start(text, NULL) == OPTIONS_RUN ? settings_show(&opts) : NULL;
        expect_no_secret(line, settings != NULL ? settings : report.error);
        free(settings);
        for (unsigned k = 0; k < opts.warning_count; k++)
            expect_no_secret(line, opts.warnings[k].message);
    }
}

static void every_url_and_command_is_marked(void **state)
{
    (void)state;
    for (const struct flag *flag = flag_table; flag < flag_table + flag_count; flag++) {
        const char *kind = flag->value_name != NULL ? flag->value_name : "";
        if (strcmp(kind, "URL") == 0 || strcmp(kind, "COMMAND") == 0 || strstr(flag->name, "secret") != NULL ||
            strstr(flag->name, "key") != NULL)
            assert_int_not_equal(flag_secrecy(flag), SECRET_BY_MISTAKE);
    }
}

static int make_file(void **state)
{
    int fd = mkstemp(path);
    (void)state;
    fd_close(&fd);
    return 0;
}

static int remove_file(void **state)
{
    (void)state;
    return unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_changes),
        cmocka_unit_test(a_variable_that_was_set_on_purpose_keeps_winning),
        cmocka_unit_test(only_startup_tolerates_a_bad_or_missing_file),
        cmocka_unit_test(settings_show_no_secret),
        cmocka_unit_test(no_flag_shows_a_secret),
        cmocka_unit_test(every_url_and_command_is_marked),
    };
    return cmocka_run_group_tests(tests, make_file, remove_file);
}
