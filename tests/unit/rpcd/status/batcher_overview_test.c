/* What doctor and conductorctl make of the members' reports about op-batcher. The reports take the product's way
 * through the status JSON and its decoder. */
#include "healthd/rpc/rollup_config.h"
#include "rpcd/findings/findings.h"
#include "rpcd/status/batcher_json.h"
#include "rpcd/status/proxy_polls.h"
#include "rpcd/status_reader/batcher_words.h"
#include "rpcd/status_reader/phrase.h"
#include "shared/shm/page_members.h"
#include "tests/unit/shared/testing.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NOW_S 1800000000
#define GWEI_PER_ETH UINT64_C(1000000000)

enum { A, B, C };

static struct page_consensus page;
static char codes[256], texts[8192], line[BATCHER_LINE_SIZE];
static enum posting_state posting;

static struct batcher_report *report_of(unsigned member)
{
    return &page.servers[member].report.batcher;
}

static void set_fitness(enum batcher_fitness a, enum batcher_fitness b, enum batcher_fitness c)
{
    report_of(A)->fitness = a;
    report_of(B)->fitness = b;
    report_of(C)->fitness = c;
}

/* Only the leader knows the new assignment yet. */
static void assign(const char *holder, enum batcher_reason reason)
{
    struct batcher_assignment *a = &report_of(A)->assignment;
    a->serial++;
    a->reason = reason;
    snprintf(a->holder, sizeof a->holder, "%s", holder);
}

/* a leads and is asked. No member is a candidate, and blocks 8001 to 9000 are not safe. */
static void make_cluster(void)
{
    page = (struct page_consensus){.server_count = 3, .head_valid = 1, .head.number = 9000, .leader_id = "a"};
    for (unsigned i = 0; i < page.server_count; i++) {
        page.servers[i].id[0] = (char)('a' + i);
        page.servers[i].suffrage = SUFFRAGE_VOTER;
        page.servers[i].report = (struct msg_status_report){
            .wall_ms = NOW_S * UINT64_C(1000), .safe_head.number = 8000, .batcher.fitness = FITNESS_NO_COMMAND};
    }
}

/* All are candidates. b has run op-batcher for an hour, and it last loaded a block `idle_s` ago. */
static void make_managed(uint64_t idle_s)
{
    make_cluster();
    set_fitness(FITNESS_FULL, FITNESS_FULL, FITNESS_FULL);
    assign("b", ASSIGNED_FIRST);
    report_of(B)->assignment = report_of(C)->assignment = report_of(A)->assignment;
    report_of(B)->process = (struct batcher_process){
        .state = BATCHER_RUNNING, .started_s = NOW_S - 3600, .loaded_number = 8950, .loaded_s = NOW_S - idle_s};
}

static void silence(unsigned member, uint64_t seconds)
{
    page.servers[member].report_age_ms = seconds * 1000;
}

static cJSON *encode(void)
{
    struct text out = {0};
    size_t len = 0;
    text_put(&out, "{\"node\":\"a\",\"leader\":{\"id\":\"%s\"},\"servers\":[", page.leader_id);
    FOR_EACH_PAGE_SERVER (s, &page)
        text_put(&out, "%s{\"id\":\"%s\",\"contact_age_ms\":%" PRIu64 ",\"record\":{\"age_ms\":%" PRIu64 "}}",
                 s > page.servers ? "," : "", s->id, s->report_age_ms, s->report_age_ms);
    text_put(&out, "]");
    batcher_put_json(&out, &page, "a", NOW_S);
    text_put(&out, "}");
    char *text = text_finish(&out, &len);
    cJSON *json = cJSON_ParseWithLength(text, len);
    assert_non_null(json);
    free(text);
    return json;
}

static void examine(void)
{
    static struct conductor_status status;
    static struct doctor_report report;
    cJSON *json = encode();
    conductor_status_decode(json, &status);
    assert_null(status.invalid_key);
    report.count = 0;
    codes[0] = texts[0] = '\0';
    doctor_check_batcher(&report, &status);
    for (const struct doctor_finding *f = report.findings; f < report.findings + report.count; f++) {
        if (f->id == FINDING_NONE)
            continue;
        phrase_add(codes, sizeof codes, "%s%s %s", codes[0] != '\0' ? ", " : "", doctor_severity_name(f->severity),
                   f->code + strlen("batcher_"));
        phrase_add(texts, sizeof texts, "%s. %s%s\n", f->text, f->fix, f->advice);
    }
    posting = status.batcher.state;
    batcher_words_summarize(&status, line);
    cJSON_Delete(json);
}

static void check(int at, enum posting_state state, const char *wanted_codes, const char *words)
{
    examine();
    if (posting != state || strcmp(codes, wanted_codes) != 0 || strstr(texts, words) == NULL)
        fail_msg("line %d: state %d, \"%s\": %s", at, posting, codes, texts);
}

#define EXPECT(state, codes, words) check(__LINE__, POSTING_##state, codes, words)
#define EXPECT_QUIET(state) EXPECT(state, "", "")

static void test_a_cluster_without_op_batcher_is_quiet(void **state)
{
    (void)state;
    make_cluster();
    EXPECT_QUIET(UNKNOWN);
    assert_string_equal(line, "");
}

static void test_planned_gaps_are_quiet(void **state)
{
    (void)state;
    make_managed(600);
    EXPECT_QUIET(RUNNING);
    report_of(B)->process.state = BATCHER_STARTING;
    EXPECT_QUIET(STARTING);
    report_of(B)->process.state = BATCHER_RUNNING;
    assign("c", ASSIGNED_BY_OPERATOR);
    EXPECT_QUIET(STARTING);

    /* The only fit candidate restarts. */
    make_managed(10);
    set_fitness(FITNESS_NO_SOURCE, FITNESS_NO_SOURCE, FITNESS_NO_SOURCE);
    report_of(B)->process.state = BATCHER_WAITING;
    EXPECT_QUIET(STARTING);
    report_of(B)->process.loaded_s = 0;
    page.withholds_blocks = 1;
    EXPECT_QUIET(WITHHELD);
    page.withholds_blocks = page.head_valid = 0;
    EXPECT_QUIET(IDLE);
}

static void test_a_lost_holder_is_a_fault_unless_it_is_being_replaced(void **state)
{
    (void)state;
    make_managed(600);
    silence(B, 10);
    EXPECT_QUIET(STARTING);
    silence(B, 61);
    EXPECT(NOT_RUNNING, "error not_running", "its holder b is unreachable");
    silence(B, 10);
    set_fitness(FITNESS_LEAVING, FITNESS_FULL, FITNESS_NO_SOURCE);
    EXPECT(NOT_RUNNING, "error not_running", "no other candidate is fit (a: drained or shutting down; b: unreachable;");
    set_fitness(FITNESS_UNREPORTED, FITNESS_FULL, FITNESS_FULL);
    EXPECT(NOT_RUNNING, "error not_running", "finish the upgrade");
    set_fitness(FITNESS_FULL, FITNESS_FULL, FITNESS_FULL);
    page.leader_id[0] = '\0';
    EXPECT(NOT_RUNNING, "error not_running", "batcher start --here");

    make_managed(600);
    set_fitness(FITNESS_FULL, FITNESS_NO_SOURCE, FITNESS_NO_COMMAND);
    EXPECT_QUIET(RUNNING);
    report_of(A)->fitness = FITNESS_NO_COMMAND;
    EXPECT(NOT_LOADING, "error not_loading, warning lacks_spare", "its holder b cannot supply them");

    /* The only candidate was removed. */
    make_cluster();
    assign("", VACANT_NO_CANDIDATE);
    EXPECT(NOT_RUNNING, "error not_running", "no candidate is fit");
}

static void test_failures_are_quoted(void **state)
{
    (void)state;
    make_managed(1);
    report_of(B)->process.state = BATCHER_FAILING;
    for (unsigned i = A; i <= B; i++)
        snprintf(report_of(i)->process.failure, BATCHER_FAILURE_SIZE, "exit 1: t=%u \"bad key\"", i);
    report_of(A)->assignment = (struct batcher_assignment){.serial = 9, .failed_moves = 2, .holder = "b"};
    EXPECT(NOT_RUNNING, "error not_running", "failing on b. Its last failure: exit 1: t=1 \"bad key\"");
    strcpy(report_of(C)->process.failure, "exit 1");
    EXPECT(NOT_RUNNING, "error not_running", "on every candidate");

    /* The next move has cured nothing yet. */
    report_of(B)->process.loaded_s = NOW_S - 100;
    report_of(B)->process.state = BATCHER_OFF;
    assign("c", ASSIGNED_FAILING);
    EXPECT(NOT_RUNNING, "error not_running",
           "on every candidate, and is now starting on c. Its last failure on a: exit");
    report_of(C)->process.state = BATCHER_STARTING;
    EXPECT(NOT_RUNNING, "error not_running", "starting on c");
    report_of(C)->process.state = BATCHER_RUNNING;
    EXPECT_QUIET(RUNNING);
}

static void test_a_stop_warns_while_blocks_are_not_safe(void **state)
{
    (void)state;
    make_managed(1);
    assign("", VACANT_STOPPED);
    report_of(B)->process.state = BATCHER_OFF;
    page.is_batcher_stopped = 1;
    EXPECT(STOPPED, "warning not_running", "conductorctl batcher start");
    page.marks.safe = 9000;
    EXPECT_QUIET(STOPPED);
}

static void test_empty_funds_replace_not_landing(void **state)
{
    (void)state;
    make_managed(1);
    report_of(B)->process.state = BATCHER_NOT_LANDING;
    EXPECT(NOT_LANDING, "error not_landing", "stands at block 8000");
    report_of(C)->account = (struct batcher_account){.address = {0xab}, .funds = FUNDS_EMPTY};
    EXPECT(NO_FUNDS, "error funds_empty", "account 0xab00");
    report_of(B)->process.state = BATCHER_FAILING;
    EXPECT(NOT_RUNNING, "error not_running, error funds_empty", "");
}

static void test_a_move_does_not_end_not_landing(void **state)
{
    (void)state;
    make_managed(1);
    struct client_outlook *clients = &page.servers[B].report.outlook.clients;
    cJSON *config = cJSON_Parse("{\"block_time\":2,\"seq_window_size\":3600}");
    rollup_config_parse(config, &clients->rules);
    cJSON_Delete(config);
    clients->derived_origin = (struct block_id){1000, {1}};
    clients->l1_number = 1030;
    report_of(B)->process.channel_duration = 10;
    report_of(B)->posted_s = NOW_S - 300;
    EXPECT_QUIET(RUNNING);
    assign("b", ASSIGNED_FAILING);
    report_of(A)->assignment.failed_moves = 1;
    EXPECT(NOT_LANDING, "error not_landing", "");
    report_of(B)->process.channel_duration = 1200;
    EXPECT_QUIET(RUNNING);
    report_of(B)->process.channel_duration = 10;
    report_of(B)->posted_s = NOW_S - 60;
    EXPECT_QUIET(RUNNING);
}

static void test_the_longest_observation_tells_the_funds(void **state)
{
    (void)state;
    make_managed(1);
    report_of(A)->account = (struct batcher_account){.funds = FUNDS_ENOUGH, .observed_s = 60};
    report_of(B)->account = (struct batcher_account){
        .funds = FUNDS_LOW, .balance_gwei = GWEI_PER_ETH / 2, .left_s = 180000, .observed_s = 7200};
    report_of(C)->account = (struct batcher_account){.funds = FUNDS_EMPTY, .observed_s = 86400};
    silence(C, 10);
    /* The clock of b is an hour ahead. */
    page.servers[B].report.wall_ms += 3600000;
    report_of(B)->posted_s = NOW_S + 3600 - 14;
    EXPECT(RUNNING, "warning funds_low", "0.500 ETH");
    assert_string_equal(line, "running on b; last batch 14 s ago; 0.500 ETH, enough for about 2 d 2 h");
}

static void test_an_unmanaged_op_batcher_is_watched(void **state)
{
    (void)state;
    make_cluster();
    report_of(A)->unmanaged = (struct unmanaged_batcher){.state = UNMANAGED_WORKING, .loaded_s = NOW_S - 5};
    EXPECT_QUIET(RUNNING);
    assert_string_equal(line, "running (unmanaged)");
    report_of(A)->unmanaged.state = UNMANAGED_SILENT;
    EXPECT(NOT_RUNNING, "error not_running", "has stopped calling the conductors");
    report_of(A)->unmanaged.state = UNMANAGED_NOT_LOADING;
    EXPECT(NOT_LOADING, "error not_loading", "loads no new blocks. It last");

    struct rollup_rules *rules = &page.servers[C].report.outlook.clients.rules;
    cJSON *config = cJSON_Parse("{\"block_time\":2,\"isthmus_time\":0,\"jovian_time\":1799999000}");
    rollup_config_parse(config, rules);
    cJSON_Delete(config);
    EXPECT(NOT_LOADING, "error not_loading", "not restarted before the hard fork jovian");

    report_of(A)->unmanaged.state = UNMANAGED_WORKING;
    set_fitness(FITNESS_FULL, FITNESS_NO_COMMAND, FITNESS_NO_COMMAND);
    assign("", VACANT_UNMANAGED);
    EXPECT(RUNNING, "ok awaits_unmanaged", "stop your own op-batcher");
    report_of(A)->unmanaged.state = UNMANAGED_SILENT;
    report_of(B)->fitness = FITNESS_FULL;
    EXPECT_QUIET(STARTING);
}

static void test_two_instances(void **state)
{
    (void)state;
    make_managed(1);
    report_of(C)->process.state = BATCHER_RUNNING;
    EXPECT(RUNNING, "warning duplicated", "runs on b and c");
    silence(C, 10);
    EXPECT_QUIET(RUNNING);

    /* The unmanaged one has ended before the managed one started. */
    report_of(A)->unmanaged = (struct unmanaged_batcher){.state = UNMANAGED_WORKING, .loaded_s = NOW_S - 3601};
    EXPECT_QUIET(RUNNING);
    report_of(A)->unmanaged.loaded_s = NOW_S;
    EXPECT(RUNNING, "warning duplicated", "beside the managed one on b");

    make_cluster();
    report_of(A)->unmanaged.state = UNMANAGED_WORKING;
    report_of(B)->unmanaged.has_twins = 1;
    EXPECT(RUNNING, "warning duplicated", "two unmanaged ones");
}

static void test_refused_calls_need_no_known_op_batcher(void **state)
{
    (void)state;
    make_cluster();
    for (uint32_t refusal = BATCHER_REFUSED_TOKEN; refusal < BATCHER_REFUSAL_COUNT; refusal++) {
        report_of(C)->refusal = refusal;
        EXPECT(UNKNOWN, "warning refused", "c refuses calls");
    }
    silence(C, 10);
    EXPECT_QUIET(UNKNOWN);
}

static void test_one_candidate(void **state)
{
    (void)state;
    make_managed(1);
    set_fitness(FITNESS_NO_COMMAND, FITNESS_FULL, FITNESS_UNREPORTED);
    EXPECT_QUIET(RUNNING);
    report_of(C)->fitness = FITNESS_NO_COMMAND;
    EXPECT(RUNNING, "warning lacks_spare", "only b can run");
    page.servers[A].report.reason = page.servers[C].report.reason = READY_WITNESS;
    EXPECT_QUIET(RUNNING);
}

static void test_only_a_forgotten_sequencer_is_unpolled(void **state)
{
    (void)state;
    make_cluster();
    struct page_server *c = &page.servers[C];
    page.servers[A].report.proxy_polls = c->report.proxy_polls = PROXY_POLLS_ABSENT;
    assert_false(proxy_polls_omit(&page, c));
    page.servers[A].report.proxy_polls = PROXY_POLLS_ARRIVE;
    assert_true(proxy_polls_omit(&page, c));
    assert_false(proxy_polls_omit(&page, &page.servers[B])); /* It does not know yet. */
    c->is_drained = 1;
    assert_false(proxy_polls_omit(&page, c));
    c->is_drained = 0;
    c->report.reason = READY_WITNESS;
    assert_false(proxy_polls_omit(&page, c));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_cluster_without_op_batcher_is_quiet),
        cmocka_unit_test(test_planned_gaps_are_quiet),
        cmocka_unit_test(test_a_lost_holder_is_a_fault_unless_it_is_being_replaced),
        cmocka_unit_test(test_failures_are_quoted),
        cmocka_unit_test(test_a_stop_warns_while_blocks_are_not_safe),
        cmocka_unit_test(test_empty_funds_replace_not_landing),
        cmocka_unit_test(test_a_move_does_not_end_not_landing),
        cmocka_unit_test(test_the_longest_observation_tells_the_funds),
        cmocka_unit_test(test_an_unmanaged_op_batcher_is_watched),
        cmocka_unit_test(test_two_instances),
        cmocka_unit_test(test_refused_calls_need_no_known_op_batcher),
        cmocka_unit_test(test_one_candidate),
        cmocka_unit_test(test_only_a_forgotten_sequencer_is_unpolled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
