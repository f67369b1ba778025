/* The pure parts of conductorctl: what it asks before, what doctor finds, what is printed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/doctor/doctor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define MEMBER(id, suffrage, age, reason, sequencing, head, wall)                                                      \
    "{\"id\":\"" id "\",\"addr\":\"10.0.0.1:1\",\"suffrage\":" suffrage ",\"contact_age_ms\":" age                     \
    ",\"record\":{\"age_ms\":" age ",\"ready_reason\":\"" reason "\",\"paused\":false,\"sequencing\":" sequencing      \
    ",\"unsafe_head\":{\"number\":" head ",\"hash\":\"0x1\"},\"wall_ms\":" wall "}}"
#define WELL                                                                                                           \
    "\"node\":\"a\",\"version\":\"v1\",\"cluster_id\":\"c1\",\"membership_version\":3,\"health_reason\":\"ok\","       \
    "\"health_text\":\"\",\"ready_reason\":\"ready\",\"conductor_enabled\":true,\"sequencer_active\":true,"            \
    "\"role\":\"leader\",\"leader_ready\":true,\"leader\":{\"id\":\"a\"},\"children\":[{\"name\":\"op-node\","         \
    "\"state\":\"running\","                                                                                           \
    "\"restarts\":0}]"
/* What rpcd answers while consensus is down. */
#define NO_CONSENSUS                                                                                                   \
    "\"node\":\"a\",\"role\":\"unknown\",\"leader\":{\"id\":\"\"},\"servers\":[],\"ready_reason\":\"no_consensus\","   \
    "\"sequencer_active\":true"
#define THREE                                                                                                          \
    ",\"servers\":[" MEMBER("a", "0", "10", "ready", "true", "70", "5000") "," MEMBER(                                 \
        "b", "0", "20", "ready", "false", "70", "5000") "," MEMBER("c", "0", "30", "ready", "false", "70", "5000") "]"

static cJSON *parse(const char *text)
{
    cJSON *json = cJSON_Parse(text);
    if (json == NULL)
        fail_msg("no JSON: %s", text);
    return json;
}

/* ---- what is asked before ---- */

static void before_something_dangerous(void **state)
{
    static const char one_ready[] =
        "{" WELL ",\"servers\":[" MEMBER("a", "0", "1", "ready", "true", "7", "1") "," MEMBER(
            "b", "0", "1", "lagging", "false", "7", "1") "," MEMBER("s", "1", "1", "ready", "false", "7", "1") "]}";
    static const char one_dead[] =
        "{" WELL ",\"unsafe_head\":{\"number\":70}"
        ",\"servers\":[" MEMBER("a", "0", "1", "ready", "true", "7", "1") "," MEMBER(
            "b", "0", "1", "ready", "false", "7", "1") "," MEMBER("c", "0", "9000", "ready", "false", "7", "1") "]}";
    static const char follower[] = "{\"node\":\"b\",\"leader\":{\"id\":\"a\"},\"sequencer_active\":false" THREE "}";
    static const struct {
        const char *status;
        const char *words[4];
        bool is_asked;
        const char *says[3];
    } rows[] = {
        {"{" WELL THREE "}", {"stop"}, true, {"continues on b or c", "keeps its vote"}},
        {one_ready, {"stop"}, true, {"SEQUENCING STOPS"}},
        {follower, {"stop"}, true, {"the chain is not affected"}},
        {"{" WELL THREE "}", {"node", "stop"}, true, {"stops op-node of a until", "b or c"}},
        {"{" WELL THREE "}", {"node", "restart"}, true, {"restarts op-node of a."}},
        {follower, {"node", "stop"}, false, {NULL}}, /* its op-node is not managed, so it will be refused */
        {"{" WELL THREE "}", {"remove", "a"}, true, {"It is the leader.", "b or c", "2 voters remain"}},
        {"{" WELL THREE "}", {"remove", "b"}, true, {"b loses its vote and leaves"}},
        {one_ready, {"demote", "b"}, true, {"b loses its vote.", "1 voter remains"}},
        {one_ready, {"remove", "s"}, false, {NULL}}, /* it has no vote */
        {one_dead, {"remove", "b"}, true, {"2 voters remain, but these are unreachable: c. NO BLOCK CAN BE COMMITTED"}},
        {one_dead, {"remove", "c"}, true, {"2 voters remain. The chain stops if one more fails"}},
        {one_dead, {"stop"}, true, {"Sequencing continues on b.", "It keeps its vote"}},
        {"{" NO_CONSENSUS "}", {"stop"}, true, {"unknown who takes over"}},
        {one_dead, {"adopt-head", "71", "0x1"}, true, {"If it does not build on"}},
        {one_dead, {"adopt-head", "60", "0x1"}, false, {NULL}}, /* it will be refused */
        {one_dead, {"adopt-head", "60", "0x1", "--force"}, true, {"from block 70 to block 60", "UNSAFE REORG"}},
        {"{" WELL ",\"unsafe_head\":{\"number\":70},\"majority_head\":{\"number\":60}" THREE "}",
         {"adopt-head", "60", "0x1"},
         true,
         {"UNSAFE REORG"}},
        {"{" WELL THREE "}", {"restart", "consensus"}, true, {"a leads"}},
        {follower, {"restart", "consensus"}, false, {NULL}},
        {"{" WELL THREE "}", {"restart", "rpcd"}, false, {NULL}},
        {follower, {"halt"}, true, {"STOPS THE CHAIN"}},
        {"{" WELL THREE "}", {"override", "true"}, true, {"forks"}},
        {"{" WELL THREE "}", {"override", "false"}, false, {NULL}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char *argv[5] = {(char *)(uintptr_t) "conductorctl"}, text[1024];
        struct ctl_request req;
        int argc = 1;
        for (; argc < 5 && rows[i].words[argc - 1] != NULL; argc++)
            argv[argc] = (char *)(uintptr_t)rows[i].words[argc - 1];
        struct conductor_status *status = ctl_status_from_json(parse(rows[i].status));
        assert_int_equal(ctl_parse(argc, argv, "http://x", &req), CTL_OK);
        assert_true(req.is_dangerous);
        assert_int_equal(ctl_describe_impact(&req, status, text, sizeof text), rows[i].is_asked);
        for (unsigned k = 0; k < 3 && rows[i].says[k] != NULL; k++)
            if (strstr(text, rows[i].says[k]) == NULL)
                fail_msg("%s %s: \"%s\" is not in: %s", rows[i].words[0], rows[i].words[1], rows[i].says[k], text);
        /* However long the names: no overrun. */
        char tiny[16];
        (void)ctl_describe_impact(&req, status, tiny, sizeof tiny);
        assert_true(strlen(tiny) < sizeof tiny);
        ctl_status_free(status);
        free(req.params);
    }
}

static void a_higher_head_of_a_fork(void **state)
{
    static const char leads[] = "{" WELL ",\"unsafe_head\":{\"number\":70,\"hash\":\"0xa\"}" THREE "}";
    static const char follows[] = "{\"node\":\"b\",\"leader\":{\"id\":\"a\"},\"unsafe_head\":{\"number\":70}" THREE "}";
    static const struct {
        const char *status, *number, *hash, *at_wanted, *at_head, *says;
    } rows[] = {
        {leads, "75", "0x1", "0x1", "0xA", NULL}, /* members report a block 0x1 */
        {leads, "75", "0x1", "0x1", "0xb", "does not build"},
        {leads, "75", "0x1", "0x2", "0xa", "cannot confirm"},
        {leads, "75", "0x1", "", "", "cannot confirm"},
        {leads, "70", "0x1", "", "", NULL}, /* Consensus validates these itself. */
        {leads, "75", "0x2", "", "", NULL},
        {follows, "75", "0x1", "", "", NULL},
        {"{" WELL THREE "}", "75", "0x1", "", "", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct ctl_request req = {.words = {(char *)(uintptr_t)rows[i].number, (char *)(uintptr_t)rows[i].hash}};
        struct conductor_status *status = ctl_status_from_json(parse(rows[i].status));
        const char *why = ctl_check_ancestry(&req, status, rows[i].at_wanted, rows[i].at_head);
        if ((why == NULL) != (rows[i].says == NULL) || (why != NULL && strstr(why, rows[i].says) == NULL))
            fail_msg("row %zu: %s", i, why != NULL ? why : "no objection");
        ctl_status_free(status);
    }
}

/* ---- doctor ---- */

static const struct doctor_finding *find(const struct doctor_report *r, const char *check,
                                         enum doctor_severity severity)
{
    for (unsigned i = 0; i < r->count; i++)
        if (r->findings[i].severity == severity && strcmp(r->findings[i].check, check) == 0)
            return &r->findings[i];
    return NULL;
}

static void doctor_finds(void **state)
{
    static const struct {
        const char *status, *check;
        enum doctor_severity severity;
        const char *text;
    } rows[] = {
        {"{" WELL ",\"unsafe_head\":{\"number\":65}" THREE "}", "quorum", DOCTOR_OK, "survives the loss of 1"},
        {"{" WELL ",\"servers\":[" MEMBER("a", "0", "1", "ready", "true", "7", "1") "," MEMBER(
             "b", "0", "9000", "ready", "false", "7", "1") "," MEMBER("c", "0", "1", "ready", "false", "7", "1") "]}",
         "quorum", DOCTOR_WARNING, "only 2 of 3 voters are reachable"},
        {"{" WELL ",\"servers\":[" MEMBER("a", "0", "1", "ready", "true", "7",
                                          "1") "," MEMBER("b", "0", "9000", "ready", "false", "7", "1") "]}",
         "quorum", DOCTOR_ERROR, "no block can be committed"},
        {"{" WELL ",\"servers\":[" MEMBER("a", "0", "1", "ready", "true", "7",
                                          "1") "," MEMBER("b", "0", "9000", "ready", "false", "7", "1") "]}",
         "contact", DOCTOR_ERROR, "unreachable for 9 s"},
        {"{" WELL ",\"servers\":[" MEMBER("a", "0", "1", "ready", "true", "7", "1") "," MEMBER("b", "0", "1", "ready",
                                                                                               "false", "7", "1") "]}",
         "quorum", DOCTOR_WARNING, "2 voters: the chain stalls if one fails"},
        {"{" WELL ",\"servers\":[" MEMBER("a", "0", "1", "ready", "true", "7", "1") "," MEMBER(
             "b", "0", "1", "lagging", "false", "7", "1") "," MEMBER("c", "0", "1", "paused", "false", "7", "1") "]}",
         "successor", DOCTOR_WARNING, "no other voter is ready"},
        {"{" WELL ",\"servers\":[" MEMBER("a", "0", "100", "ready", "true", "7", "50000") "," MEMBER(
             "b", "0", "300", "ready", "false", "7", "52800") "," MEMBER("c", "0", "1", "ready", "false", "7",
                                                                         "50099") "]}",
         "clock", DOCTOR_ERROR, "of b is 3.0 s ahead"},
        {"{" WELL ",\"servers\":[" MEMBER("a", "0", "1", "ready", "true", "70",
                                          "1") "," MEMBER("b", "0", "1", "ready", "false", "40", "1") "]}",
         "lag", DOCTOR_WARNING, "b is 30 blocks behind"},
        {"{" WELL ",\"servers\":[" MEMBER(
             "a", "0", "1", "ready", "true", "70",
             "1") ",{\"id\":\"b\",\"suffrage\":0,\"contact_age_ms\":1,"
                  "\"record\":{\"age_ms\":1,\"ready_reason\":\"unhealthy\",\"unsafe_head\":null}}]}",
         "lag", DOCTOR_WARNING, "b has no unsafe head yet"},
        {"{" WELL ",\"safe_head\":{\"number\":5},\"safe_lag_s\":1201,\"safe_interval_s\":1200" THREE "}", "safe-head",
         DOCTOR_WARNING, "the safe head is 1201 s behind the unsafe head"},
        {"{" WELL ",\"safe_head\":{\"number\":5},\"safe_lag_s\":1200,\"safe_interval_s\":1200,\"l1_lag_s\":181" THREE
         "}",
         "safe-head", DOCTOR_OK, "1200 s behind"},
        {"{" WELL ",\"l1_lag_s\":181" THREE "}", "l1", DOCTOR_WARNING, "181 s old"},
        {"{" WELL ",\"servers\":[{\"id\":\"b\",\"forked\":true}]}", "branch", DOCTOR_ERROR,
         "b is on another branch of the chain than the leader, a"},
        {"{" WELL ",\"servers\":[{\"id\":\"a\",\"forked\":true}]}", "branch", DOCTOR_ERROR,
         "a leads, but its op-node is on another branch"},
        {"{" WELL ",\"refused_block\":{\"number\":7,\"hash\":\"0xab\"},\"servers\":[{\"id\":\"a\",\"suffrage\":0},"
         "{\"id\":\"b\",\"record\":{\"ready_reason\":\"refuses_block\"}}]}",
         "refused-block", DOCTOR_ERROR, "most op-nodes reject block 7 (0xab), so they cannot take over: b"},
        {"{" WELL ",\"recovery\":{\"state\":\"lost\",\"head\":{\"number\":7}},\"unsafe_head\":{\"number\":99}" THREE
         "}",
         "lost-blocks", DOCTOR_ERROR, "no op-node has the blocks from 8 to 99"},
        {"{" WELL ",\"recovery\":{\"state\":\"catching_up\",\"head\":{\"number\":7},\"current_l1\":20,\"target_l1\":90,"
         "\"eta_s\":600},\"unsafe_head\":{\"number\":99}" THREE "}",
         "catching-up", DOCTOR_ERROR,
         "reached block 7 of 99. It derives from L1 block 20 of 90. Estimated time left: 10 minutes"},
        {"{" WELL ",\"state_mismatches\":2" THREE "}", "state-mismatch", DOCTOR_WARNING, "inconsistent: 2"},
        {"{" WELL ",\"servers\":[{\"id\":\"b\",\"suffrage\":0,\"contact_age_ms\":1,\"version\":\"v2\","
         "\"record\":{\"age_ms\":1,\"ready_reason\":\"ready\"}}]}",
         "version", DOCTOR_WARNING, "b runs v2, this node v1"},
        {"{" WELL ",\"servers\":[{\"id\":\"b\",\"suffrage\":0,\"contact_age_ms\":1}]}", "contact", DOCTOR_ERROR,
         "not reporting"},
        {"{" WELL ",\"servers\":[{\"id\":\"b\",\"suffrage\":0,\"contact_age_ms\":null}]}", "contact", DOCTOR_ERROR,
         "never seen"},
        {"{" WELL ",\"servers\":[]}", "cluster", DOCTOR_ERROR, "not in a cluster"},
        {"{" NO_CONSENSUS "}", "cluster", DOCTOR_ERROR, "its consensus process is down"},
        {"{\"node\":\"a\",\"leader\":{\"id\":\"\"}" THREE "}", "leader", DOCTOR_ERROR, "no leader"},
        {"{\"node\":\"a\",\"leader\":{\"id\":\"\"},\"lost_index\":77,\"servers\":[{\"id\":\"a\",\"suffrage\":0},"
         "{\"id\":\"b\",\"suffrage\":0,\"awaited\":true},{\"id\":\"c\",\"suffrage\":0,\"awaited\":true}]}",
         "lost-end", DOCTOR_ERROR,
         "up to entry 77. It votes only for a candidate that has those entries until it reaches these nodes: b, c"},
        {"{\"node\":\"a\",\"leader\":{\"id\":\"\"},\"lost_index\":77,\"unchecked_copy\":true" THREE "}", "lost-end",
         DOCTOR_ERROR, "storage is a file copy"},
        {"{\"node\":\"b\",\"health_reason\":\"ok\",\"role\":\"follower\",\"sequencer_active\":true" THREE "}",
         "two-sequencers", DOCTOR_ERROR, "is not the leader"},
        {"{" WELL ",\"unsafe_head\":{\"number\":64}" THREE "}", "uncommitted", DOCTOR_ERROR,
         "a sequences without the cluster. Its op-node is at block 70, but the consensus head is 64"},
        {"{\"health_reason\":\"ok\",\"conductor_enabled\":false}", "conductor-enabled", DOCTOR_ERROR, "without its"},
        {"{\"health_reason\":\"node_unreachable\",\"health_text\":\"boom\"}", "op-node", DOCTOR_ERROR, "boom"},
        {"{\"health_reason\":\"peers\",\"health_text\":\"1 peer\"}", "health", DOCTOR_ERROR, "1 peer"},
        {"{\"health_reason\":\"ok\",\"el_syncing\":true}", "syncing", DOCTOR_WARNING, "syncing"},
        {"{\"health_reason\":\"ok\",\"paused\":true}", "paused", DOCTOR_WARNING, "paused"},
        {"{\"health_reason\":\"ok\",\"paused\":true,\"ready_reason\":\"another_sequencer\"}", "readiness", DOCTOR_ERROR,
         "no member of this cluster builds"},
        {"{\"health_reason\":\"ok\",\"ready_reason\":\"held_down\"}", "readiness", DOCTOR_WARNING,
         "gave up leadership"},
        {"{\"health_reason\":\"ok\",\"overridden\":true}", "overridden", DOCTOR_ERROR, "override"},
        {"{\"children\":[{\"name\":\"healthd\",\"state\":\"backoff\",\"restarts\":1}]}", "process", DOCTOR_ERROR,
         "healthd has exited and will be restarted after a backoff"},
        {"{\"children\":[{\"name\":\"op-node\",\"state\":\"down\"}]}", "process", DOCTOR_ERROR, "op-node is down"},
        {"{\"children\":[{\"name\":\"op-node\",\"state\":\"running\",\"restarts\":9,\"failures\":2}]}", "process",
         DOCTOR_OK, "all processes are running"},
        {"{\"children\":[{\"name\":\"op-node\",\"state\":\"running\",\"restarts\":9,\"failures\":3}]}", "process",
         DOCTOR_WARNING, "restarted 3 times"},
        {"{\"certificate_expires_s\":86400}", "certificate", DOCTOR_ERROR, "conductors expired on 1970-01-02"},
        {"{\"rpc_certificate_expires_s\":86400}", "rpc-certificate", DOCTOR_ERROR, "RPC port expired on 1970-01-02"},
        {"{\"certificate_expires_s\":9000000000,\"certificate_renewal_s\":1,\"certificate_ca_due_first\":true}",
         "certificate", DOCTOR_WARNING, "the CA of the certificate"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct doctor_report *r = calloc(1, sizeof *r);
        struct conductor_status *status = ctl_status_from_json(parse(rows[i].status));
        doctor_check_node(r, status);
        doctor_check_cluster(r, status);
        doctor_check_l1(r, status);
        const struct doctor_finding *f = find(r, rows[i].check, rows[i].severity);
        if (f == NULL)
            fail_msg("row %zu: no such finding: %s", i, rows[i].check);
        else if (strstr(f->text, rows[i].text) == NULL || (f->severity != DOCTOR_OK) != (f->fix[0] != '\0'))
            fail_msg("row %zu: %s; fix: %s", i, f->text, f->fix);
        assert_int_equal(doctor_worst(r) == DOCTOR_OK, i == 0);
        ctl_status_free(status);
        free(r);
    }
}

/* ---- what others wrote ---- */

#define HOSTILE "\\u001b]0;x\\u0007\\u009b31m\\u007f\\u202e\\u2066\\n2026-01-01 forged"

static char *read_all(FILE *f)
{
    char text[4096];
    rewind(f);
    size_t len = fread(text, 1, sizeof text - 1, f);
    text[len] = '\0';
    assert_int_equal(fclose(f), 0);
    return strdup(text);
}

/* What is printed of an answer; req NULL: of an event. */
static char *print(const struct ctl_request *req, const cJSON *result)
{
    FILE *f = tmpfile();
    assert_non_null(f);
    assert_int_equal(fflush(stdout), 0);
    int before = dup(STDOUT_FILENO);
    assert_true(dup2(fileno(f), STDOUT_FILENO) >= 0);
    if (req != NULL)
        ctl_print(req, result);
    else
        ctl_print_event(stdout, result);
    assert_int_equal(ctl_flush(), CTL_OK);
    assert_true(dup2(before, STDOUT_FILENO) >= 0);
    assert_int_equal(close(before), 0);
    return read_all(f);
}

static void assert_harmless(const char *text)
{
    assert_null(strchr(text, 0xe2)); /* the first byte of both bidirectional controls */
    for (const unsigned char *c = (const unsigned char *)text; *c != '\0'; c++)
        if ((*c < 0x20 && *c != '\n' && *c != '\t') || *c == 0x7f || (*c == 0xc2 && c[1] >= 0x80 && c[1] <= 0x9f))
            fail_msg("a control character, 0x%02x, goes to the terminal: %s", *c, text);
}

static void control_characters_do_not_reach_the_terminal(void **state)
{
    static const char status[] =
        "{\"node\":\"" HOSTILE "\",\"version\":\"" HOSTILE "\",\"role\":\"" HOSTILE "\",\"health_text\":\"" HOSTILE
        "\",\"ready_reason\":\"" HOSTILE "\",\"leader\":{\"id\":\"" HOSTILE "\",\"addr\":\"" HOSTILE
        "\"},\"children\":[{\"name\":\"" HOSTILE "\",\"state\":\"" HOSTILE "\"}],\"servers\":[{\"id\":\"" HOSTILE
        "\",\"addr\":\"" HOSTILE "\",\"suffrage\":0,\"version\":\"" HOSTILE "\",\"record\":{\"ready_reason\":\"" HOSTILE
        "\"}}]}";
    static const char event[] = "{\"kind\":\"process_down\",\"what\":\"" HOSTILE "\",\"detail\":\"" HOSTILE "\"}";
    static const struct ctl_request requests[] = {{.command = "status"}, {.command = "members"}, {.command = "call"}};
    (void)state;
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        cJSON *result = parse(status);
        char *text = print(&requests[i], result);
        assert_harmless(text);
        assert_null(strstr(text, "\n2026-01-01 forged"));
        if (strcmp(requests[i].command, "call") == 0)
            assert_non_null(strstr(text, "\\u009b31m\\u007f\\u202e\\u2066"));
        free(text);
        cJSON_Delete(result);
    }
    cJSON *result = parse(event);
    char *text = print(NULL, result);
    assert_harmless(text);
    assert_null(strstr(text, "\n2026-01-01 forged"));
    assert_non_null(strstr(text, "\n    | 2026-01-01 forged\n")); /* a process's last lines stay lines */
    free(text);
    cJSON_Delete(result);
}

static void events_tell_how_long(void **state)
{
    static const struct {
        uint64_t us;
        const char *want;
    } rows[] = {
        {0, "what\n"},
        {1, "what  [1 us]\n"},
        {999, "what  [999 us]\n"},
        {1000, "what  [1.0 ms]\n"},
        {12345, "what  [12.3 ms]\n"},
        {1234567, "what  [1.23 s]\n"},
        {119000000, "what  [119.00 s]\n"},
        {120000000, "what  [2 min]\n"},
        {UINT64_C(7200000000), "what  [2.0 h]\n"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        cJSON *event = parse("{\"what\":\"what\"}");
        (void)cJSON_AddNumberToObject(event, "duration_us", (double)rows[i].us);
        char *got = print(NULL, event);
        assert_non_null(strstr(got, rows[i].want));
        free(got);
        cJSON_Delete(event);
    }
}

static void lines_tell_time_what_and_how_long(void **state)
{
    static const struct {
        const char *json, *want;
    } rows[] = {
        {"{\"time_ms\":1700000000123,\"kind\":\"leadership\",\"what\":\"b leads in term 2\",\"duration_us\":0}",
         "2023-11-14 22:13:20.123  leadership       b leads in term 2\n"},
        {"{\"time_ms\":1700000000009,\"kind\":\"sequencer_stop\",\"what\":\"the sequencer was stopped\","
         "\"duration_us\":2500,\"repeats\":8}",
         "2023-11-14 22:13:20.009  sequencer_stop   the sequencer was stopped  [2.5 ms]\n"},
        {"{\"time_ms\":1700000000000,\"kind\":\"process_down\",\"what\":\"op-node (process 7): exit code 2\","
         "\"duration_us\":0,\"detail\":\"panic: no\\n\\nmain.go\",\"repeats\":16}",
         "2023-11-14 22:13:20.000  process_down     op-node (process 7): exit code 2  "
         "(16 times so far, not all are listed)\n"
         "    | panic: no\n    | \n    | main.go\n"},
        {"{\"time_ms\":1700000000000,\"kind\":\"decision\",\"what\":\"decided to stop: not the leader\","
         "\"detail\":\"not-leader active=yes\"}",
         "2023-11-14 22:13:20.000  decision         decided to stop: not the leader\n"},
        {"{\"kind\":\"permit\",\"what\":\"op-node may replace unacknowledged blocks\"}", ""},
        {"{\"kind\":\"decision\",\"subject\":\"permit\",\"what\":\"decided to permit\"}", ""},
        {"{}", "1970-01-01 00:00:00.000                   \n"},
    };

    (void)state;
    assert_int_equal(setenv("TZ", "UTC0", 1), 0);
    tzset();
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        cJSON *event = parse(rows[i].json);
        char *got = print(NULL, event);
        assert_string_equal(got, rows[i].want);
        free(got);
        cJSON_Delete(event);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(before_something_dangerous),
        cmocka_unit_test(a_higher_head_of_a_fork),
        cmocka_unit_test(doctor_finds),
        cmocka_unit_test(control_characters_do_not_reach_the_terminal),
        cmocka_unit_test(events_tell_how_long),
        cmocka_unit_test(lines_tell_time_what_and_how_long),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
