/* What doctor makes of the members' rollup configs, safe heads and disks. The reports take the product's way through
 * the parser, the status JSON and its decoder. */
#include "healthd/rpc/rollup_config.h"
#include "rpcd/findings/findings.h"
#include "rpcd/status/outlook_json.h"
#include "shared/shm/sequencing_window.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NOW_S 1800000000
#define COMMON "\"block_time\":2,\"seq_window_size\":3600"
#define INBOX(digits) ",\"batch_inbox_address\":\"0x" digits "00000000000000000000000000000000000010\""

static struct page_consensus page;
static struct doctor_report report;

static void parse(const char *fields, struct rollup_rules *ret)
{
    char text[2048];
    snprintf(text, sizeof text, "{%s}", fields);
    cJSON *config = cJSON_Parse(text);
    assert_non_null(config);
    rollup_config_parse(config, ret);
    cJSON_Delete(config);
}

/* The members a, b and c are at block 9000, and have derived block 8000, whose L1 origin is 1000. */
static void make_cluster(uint64_t l1_number)
{
    page = (struct page_consensus){.server_count = 3, .head_valid = 1, .head.number = 9000};
    for (unsigned i = 0; i < page.server_count; i++) {
        struct msg_status_report *r = &page.servers[i].report;
        page.servers[i].id[0] = (char)('a' + i);
        *r = (struct msg_status_report){.wall_ms = NOW_S * UINT64_C(1000),
                                        .safe_head.number = 8000,
                                        .derivation.current_l1 = l1_number,
                                        .outlook.clients.l1_number = l1_number,
                                        .outlook.clients.l1_timestamp = NOW_S,
                                        .outlook.clients.derived_origin = {1000, {1}},
                                        .outlook.clients.execution.agree_before_s = FORK_NEVER};
        parse(COMMON, &r->outlook.clients.rules);
    }
}

/* Returns the most urgent warning or error, or NULL. */
static const struct doctor_finding *examine(void)
{
    static struct conductor_status status;
    struct text out = {0};
    size_t len = 0;
    text_put(&out, "{\"node\":\"a\",\"servers\":[");
    for (unsigned i = 0; i < page.server_count; i++) {
        text_put(&out, "%s{\"id\":\"%s\",\"contact_age_ms\":0,\"record\":{\"age_ms\":0", i > 0 ? "," : "",
                 page.servers[i].id);
        outlook_put_member(&out, &page.servers[i].report.outlook, NOW_S);
        text_put(&out, "}}");
    }
    text_put(&out, "]");
    outlook_put_cluster(&out, &page, NOW_S);
    text_put(&out, "}");
    char *text = text_finish(&out, &len);
    cJSON *json = cJSON_ParseWithLength(text, len);
    assert_non_null(json);
    conductor_status_decode(json, &status);
    assert_null(status.invalid_key);
    report.count = 0;
    doctor_check_forks(&report, &status);
    doctor_check_batches(&report, &status);
    doctor_check_disks(&report, &status);
    cJSON_Delete(json);
    free(text);
    return doctor_next_step(&report);
}

static void expect(enum doctor_severity severity, const char *words)
{
    const struct doctor_finding *found = examine();
    if (severity == DOCTOR_OK ? found != NULL
                              : found == NULL || found->severity != severity || strstr(found->text, words) == NULL)
        fail_msg("expected %s \"%s\", but found \"%s\"", doctor_severity_name(severity), words,
                 found != NULL ? found->text : "");
}

static void test_only_different_rules_are_reported(void **state)
{
    static const struct {
        const char *most, *odd;
        enum doctor_severity severity;
        const char *words;
    } rows[] = {
        {COMMON INBOX("ff"), "\"seq_window_size\":3.6e3" INBOX("FF") ",\"block_time\":2", DOCTOR_OK, ""},
        {COMMON, COMMON ",\"jovian_time\":null,\"alt_da\":null,\"karst_time\":18446744073709551615", DOCTOR_OK, ""},
        {COMMON,
         COMMON ",\"protocol_versions_address\":\"0x01\",\"flashblock_time\":250,\"pectra_blob_schedule_time\":0",
         DOCTOR_OK, ""},
        {COMMON, COMMON ",\"chain_op_config\":{\"eip1559Elasticity\":6}", DOCTOR_OK, ""},
        {COMMON ",\"lagoon_time\":1900000000", COMMON ",\"interop_time\":1900000000", DOCTOR_OK, ""},
        {COMMON ",\"canyon_time\":0", COMMON ",\"canyon_time\":1700000000,\"genesis\":{\"l2_time\":1700000000}",
         DOCTOR_OK, ""},
        {COMMON ",\"fjord_time\":0,\"max_sequencer_drift\":600",
         COMMON ",\"fjord_time\":0,\"max_sequencer_drift\":1800", DOCTOR_OK, ""},
        {COMMON ",\"alt_da\":{\"da_challenge_contract_address\":\"0x01\"}",
         COMMON ",\"alt_da\":{\"da_challenge_address\":\"0x01\"}", DOCTOR_OK, ""},
        {COMMON ",\"jovian_time\":1900000000", "", DOCTOR_OK, ""}, /* An earlier release reports nothing. */
        {COMMON ",\"max_sequencer_drift\":600", COMMON ",\"max_sequencer_drift\":1800", DOCTOR_WARNING,
         "max_sequencer_drift: 600 on a, c; 1800 on b"},
        {COMMON INBOX("ff"), COMMON INBOX("fe"), DOCTOR_WARNING, "; 0xfe00000000000000000000000000000000000010 on b"},
        {COMMON, COMMON ",\"alt_da\":{\"da_commitment_type\":\"GenericCommitment\"}", DOCTOR_WARNING,
         "none on a, c; GenericCommitment on b"},
        {COMMON ",\"jovian_time\":1800086401", COMMON, DOCTOR_WARNING,
         "(1800086401) on a, c; not scheduled on b. In 1 d 0 h,"},
        {COMMON ",\"jovian_time\":1900000000", COMMON ",\"jovian_time\":1800086400", DOCTOR_ERROR,
         "(1800086400) on b. In 1 d 0 h,"},
        {COMMON, COMMON ",\"newer_time\":1900000000", DOCTOR_WARNING, "the hard fork newer: not scheduled on a, c"},
        {COMMON ",\"jovian_time\":0", COMMON, DOCTOR_ERROR,
         "active from genesis on a, c; not scheduled on b. That time has come"},
        {COMMON ",\"jovian_time\":1700000000", COMMON ",\"jovian_time\":1700000002", DOCTOR_WARNING,
         "(1700000002) on b"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        make_cluster(1010);
        for (unsigned m = 0; m < page.server_count; m++)
            parse(m == 1 ? rows[i].odd : rows[i].most, &page.servers[m].report.outlook.clients.rules);
        expect(rows[i].severity, rows[i].words);
        page.servers[1].report_age_ms = 60000;
        expect(DOCTOR_OK, "");
    }
}

static void test_more_forks_than_fit_raise_nothing(void **state)
{
    (void)state;
    make_cluster(1010);
    for (unsigned m = 0; m < page.server_count; m++)
        for (unsigned i = 0; i < 40; i++) {
            const unsigned number = m == 1 ? 39 - i : i;
            struct hard_fork fork = {.time_s = number < 38 ? 1700000000 : 1900000000};
            snprintf(fork.name, sizeof fork.name, "fork%u", number);
            forks_add(page.servers[m].report.outlook.clients.rules.forks, &fork);
        }
    expect(DOCTOR_OK, "");
    page.servers[1].report.outlook.clients.rules.forks[0].time_s++;
    expect(DOCTOR_WARNING, "fork39");
}

static void test_the_window_closes(void **state)
{
    static const struct {
        uint64_t used;
        enum doctor_severity severity;
        const char *words;
    } rows[] = {
        {1510, DOCTOR_OK, ""}, /* A batch is posted every five hours. */
        {2399, DOCTOR_OK, ""},
        {2400, DOCTOR_WARNING,
         "1000 blocks (8001 to 9000) are not on L1 yet, and op-node replaces them with empty ones in about 4 h 0 min"},
        {2999, DOCTOR_WARNING, "2 h 0 min"},
        {3000, DOCTOR_ERROR, "2 h 0 min"},
        {3599, DOCTOR_ERROR, "in about 12 s"},
        {3600, DOCTOR_ERROR, "has expired"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        make_cluster(1000 + rows[i].used);
        expect(rows[i].severity, rows[i].words);
    }
    make_cluster(3400);
    page.servers[2].report.outlook.clients.l1_block_ms = 2000;
    expect(DOCTOR_WARNING, "in about 40 min");
    page.head.number = 8000; /* The chain is halted, and all its blocks are posted. */
    expect(DOCTOR_OK, "");
}

static void test_one_wrong_member_is_no_emergency(void **state)
{
    (void)state;
    make_cluster(1010);
    parse("\"block_time\":2,\"seq_window_size\":2", &page.servers[1].report.outlook.clients.rules);
    expect(DOCTOR_WARNING, "seq_window_size: 3600 on a, c; 2 on b");
    page.server_count = 2;
    expect(DOCTOR_WARNING, "seq_window_size: 3600 on a; 2 on b");
    /* The empty blocks that b has derived early do not hide the expiry. */
    make_cluster(4600);
    parse("\"block_time\":2,\"seq_window_size\":2", &page.servers[1].report.outlook.clients.rules);
    page.servers[1].report.safe_head.number = 8990;
    page.servers[1].report.outlook.clients.derived_origin.number = 4598;
    assert_true(sequencing_window_find(&page).has_expired);
    make_cluster(1010);
    parse(COMMON ",\"jovian_time\":1800000060", &page.servers[1].report.outlook.clients.rules);
    expect(DOCTOR_ERROR, "committed blocks can be lost");
    page.servers[1].is_replica = 1;
    expect(DOCTOR_WARNING, "(1800000060) on b");
}

static void reset_op_node(unsigned member)
{
    struct msg_status_report *r = &page.servers[member].report;
    r->safe_head.number = 100;
    r->outlook.clients.derived_origin.number = 10;
}

static void test_a_reset_is_no_expiry(void **state)
{
    (void)state;
    make_cluster(3399);
    reset_op_node(0);
    reset_op_node(2);
    expect(DOCTOR_OK, "");
    page.servers[1].report.outlook = (struct outlook_report){0}; /* It has an earlier release. */
    expect(DOCTOR_OK, "");
    page.servers[1].report.safe_head.number = 100;
    page.marks.safe = 8000;
    expect(DOCTOR_OK, "");
    page.safe_mark_origin = (struct block_id){1000, {1}};
    expect(DOCTOR_OK, "");
    page.servers[0].report.outlook.clients.l1_number = 9000; /* They never get back to the safe mark. */
    expect(DOCTOR_ERROR, "at any moment");
}

static void test_the_window_passes_without_l1_heads(void **state)
{
    (void)state;
    make_cluster(1010);
    page.servers[0].report.wall_ms += 9 * UINT64_C(3600000);
    expect(DOCTOR_OK, "");
    page.servers[1].report.wall_ms = page.servers[2].report.wall_ms = page.servers[0].report.wall_ms;
    expect(DOCTOR_WARNING, "in about 2 h 58 min");
}

static void test_disk_space(void **state)
{
    static const struct {
        uint64_t free_gb, capacity_gb, fill_gb;
        enum doctor_severity severity;
        const char *words;
    } rows[] = {
        {0, 0, 0, DOCTOR_OK, ""},
        {10, 100, 36, DOCTOR_OK, ""},
        {150, 4000, 0, DOCTOR_OK, ""},
        {9, 100, 0, DOCTOR_WARNING, "the disk of c has only 9.00 of 100.00 GB free"},
        {99, 4000, 1, DOCTOR_WARNING, "full in 4 d 3 h"},
        {9, 100, 1, DOCTOR_ERROR, "full in 9 h 0 min"},
        {2, 100, 0, DOCTOR_ERROR, "only 2.00 of"},
    };
    const uint64_t gb = 1000000000;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        make_cluster(1010);
        page.servers[2].report.outlook.disk = (struct disk_space){rows[i].free_gb * gb, rows[i].capacity_gb * gb};
        page.servers[2].report.outlook.disk_fill_bytes = rows[i].fill_gb * gb;
        expect(rows[i].severity, rows[i].words);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_different_rules_are_reported),
                                       cmocka_unit_test(test_more_forks_than_fit_raise_nothing),
                                       cmocka_unit_test(test_the_window_closes),
                                       cmocka_unit_test(test_one_wrong_member_is_no_emergency),
                                       cmocka_unit_test(test_a_reset_is_no_expiry),
                                       cmocka_unit_test(test_the_window_passes_without_l1_heads),
                                       cmocka_unit_test(test_disk_space)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
