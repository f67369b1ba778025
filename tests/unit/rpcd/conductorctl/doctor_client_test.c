/* What doctor says about the client. Each case goes from the pages through conductor_status. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/doctor/doctor.h"
#include "rpcd/status/status.h"
#include "shared/clients/client_kinds.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct doctor_report report;

static struct page_writer *share(struct status *s, enum proc_role role, const void *page, size_t bytes)
{
    struct page_writer *shared = page_create(role, 1, bytes);
    assert_int_equal(status_set_page(s, &(struct msg_page){.owner_role = role, .incarnation = 1}, page_fd(shared)), 0);
    page_publish(shared, page, UINT64_MAX / 2); /* so that it never gets stale */
    return shared;
}

/* op-node is at block 70. */
static void look(const struct client_report *client, bool is_managed, uint64_t last_good)
{
    static const struct config_common config = {.server_id = "a"};
    static const enum proc_role roles[] = {ROLE_SUPERVISOR, ROLE_HEALTHD, ROLE_CONSENSUS};
    static struct page_consensus consensus;
    const struct page_supervisor supervisor = {.node_managed = is_managed};
    const struct page_health health = {.last = {.node_reachable = 1, .unsafe_head = {70, {0xab}}, .client = *client}};
    struct status s = {.config = &config};
    struct text json = {0};
    size_t len;
    consensus.last_good = (struct block_id){last_good, {last_good != 0}};
    struct page_writer *shared[] = {share(&s, roles[0], &supervisor, sizeof supervisor),
                                    share(&s, roles[1], &health, sizeof health),
                                    share(&s, roles[2], &consensus, sizeof consensus)};
    status_put_json(&s, &json);
    char *text = text_finish(&json, &len);
    struct conductor_status *status = ctl_status_from_json(cJSON_ParseWithLength(text, len));
    assert_true(status->has_answered);
    report.count = 0;
    doctor_check_client(&report, status);
    ctl_status_free(status);
    free(text);
    for (size_t i = 0; i < 3; i++) {
        page_close(s.pages[roles[i]]);
        page_free(shared[i]);
    }
}

/* remedy: a part of the fix or of the advice; NULL: there is neither. */
static void expect_last(unsigned count, enum doctor_severity severity, const char *text, const char *remedy)
{
    assert_int_equal(report.count, count);
    const struct doctor_finding *found = &report.findings[count - 1];
    const char *said = severity == DOCTOR_OK ? found->advice : found->fix;
    if (found->severity != severity || strstr(found->text, text) == NULL ||
        (remedy != NULL ? strstr(said, remedy) == NULL : *said != '\0'))
        fail_msg("wanted '%s', found %d: %s: %s", text, (int)found->severity, found->text, said);
}

static void test_each_kind_says_what_cannot_hold(void **state)
{
    static const struct {
        enum client_kind kind;
        bool is_managed;
        enum doctor_severity severity;
        const char *text, *remedy;
    } rows[] = {
        {CLIENT_OP_NODE, false, DOCTOR_OK, "the client is op-node", NULL},
        {CLIENT_UNKNOWN, true, DOCTOR_OK, "not known", "--node.kind"},
        {CLIENT_KONA, false, DOCTOR_WARNING, "committed blocks can be reorged", "-- COMMAND"},
        {CLIENT_KONA, true, DOCTOR_OK, "kona-node: it gossips", "/usr/share/doc/op-conductor/clients.md"},
        {CLIENT_BASE, false, DOCTOR_WARNING, "can drop out", "-- COMMAND"},
        {CLIENT_BASE, true, DOCTOR_OK, "base-consensus: after a refused commit",
         "/usr/share/doc/op-conductor/clients.md"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        look(&(struct client_report){.kind = rows[i].kind, .has_engine = 1}, rows[i].is_managed, 0);
        expect_last(1, rows[i].severity, rows[i].text, rows[i].remedy);
    }
    look(&(struct client_report){.kind = CLIENT_OP_NODE, .has_engine = 1, .is_supernode = 1}, true, 0);
    expect_last(1, DOCTOR_WARNING, "not supported as a sequencer", "--l2.follow.source");
    look(&(struct client_report){.kind = CLIENT_AUTO}, true, 0);
    assert_int_equal(report.count, 0);
}

static void test_large_blocks_are_mentioned_where_gas_allows_them(void **state)
{
    static const struct {
        enum client_kind kind;
        uint64_t gas_limit, has_engine;
        const char *text; /* NULL: no finding */
    } rows[] = {
        {CLIENT_OP_NODE, 30000000, 0, "2.6 MB"}, {CLIENT_OP_NODE, 30000000, 1, NULL},
        {CLIENT_OP_NODE, 20000000, 0, NULL},     {CLIENT_OP_NODE, 0, 0, "2.6 MB"},
        {CLIENT_KONA, 30000000, 0, NULL},        {CLIENT_KONA, 60000000, 0, "5.2 MB"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        look(&(struct client_report){.kind = rows[i].kind,
                                     .gas_limit = rows[i].gas_limit,
                                     .has_engine = rows[i].has_engine != 0},
             true, 0);
        assert_int_equal(report.count, 1 + (rows[i].text != NULL));
        if (rows[i].text != NULL)
            expect_last(2, DOCTOR_OK, rows[i].text, "--engine.rpc");
    }
}

static void test_a_missing_txpool_api_is_only_advice(void **state)
{
    struct client_report client = {.kind = CLIENT_OP_NODE, .has_engine = 1, .txpool = TXPOOL_OK};
    (void)state;
    look(&client, true, 0);
    assert_int_equal(report.count, 1);
    client.txpool = TXPOOL_REJECTED;
    look(&client, true, 0);
    expect_last(2, DOCTOR_OK, "empty blocks is off, because the execution client does not serve", "--http.api");
    client.txpool = TXPOOL_UNREACHABLE;
    look(&client, true, 0);
    expect_last(2, DOCTOR_OK, "txpool_status failed", "--healthcheck.execution-p2p-rpc-url");
}

static void test_each_problem_has_a_fix(void **state)
{
    static const struct {
        enum client_fault trouble;
        bool is_managed, has_engine;
        enum doctor_severity severity;
        const char *text, *remedy;
    } rows[] = {
        {CLIENT_FAULT_WEDGED, false, false, DOCTOR_ERROR, "rejected or failing block", "restart op-node"},
        {CLIENT_FAULT_WEDGED, true, false, DOCTOR_ERROR, "rejected or failing block", "conductorctl node restart"},
        {CLIENT_FAULT_STUCK, false, false, DOCTOR_ERROR, "does not import it", "restart op-node"},
        {CLIENT_FAULT_NO_HEAD, false, false, DOCTOR_ERROR, "no head", "--syncmode=consensus-layer"},
        {CLIENT_FAULT_TOO_LARGE, false, false, DOCTOR_ERROR, "block 71,", "--engine.jwt-secret"},
        {CLIENT_FAULT_TOO_LARGE, false, false, DOCTOR_ERROR, "block 71,", "op-conductor-supervisor"},
        {CLIENT_FAULT_TOO_LARGE, false, false, DOCTOR_ERROR, "2900000 bytes", "and restart them"},
        {CLIENT_FAULT_TOO_LARGE, false, true, DOCTOR_ERROR, "block 71,", "why --engine.rpc"},
        {CLIENT_FAULT_BLOCK_UNSEEN, false, true, DOCTOR_WARNING, "block 71,", "restart op-node"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct client_report client = {.kind = CLIENT_OP_NODE,
                                             .fault = rows[i].trouble,
                                             .block = {71, {1}},
                                             .block_bytes = 2900000,
                                             .has_engine = rows[i].has_engine};
        look(&client, rows[i].is_managed, 0);
        expect_last(2, rows[i].severity, rows[i].text, rows[i].remedy);
    }
}

static void test_a_missing_head_is_explained_by_its_cause(void **state)
{
    static const struct {
        const char *health;
        unsigned uptime_ms;
        enum doctor_severity severity;
        const char *text, *remedy;
    } rows[] = {
        {"ok", 59999, DOCTOR_WARNING, "has just started", "wait-ready"},
        {"ok", 60000, DOCTOR_ERROR, "no block to replay", "--syncmode=consensus-layer"},
        {"el_gone", 1000, DOCTOR_ERROR, "does not answer", "restart the execution client"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char json[256];
        snprintf(json, sizeof json,
                 "{\"health_reason\":\"%s\",\"client\":{\"kind\":\"op-node\",\"trouble\":\"no_head\"},"
                 "\"children\":[{\"name\":\"op-node\",\"state\":\"running\",\"uptime_ms\":%u}]}",
                 rows[i].health, rows[i].uptime_ms);
        struct conductor_status *status = ctl_status_from_json(cJSON_Parse(json));
        report.count = 0;
        doctor_check_client(&report, status);
        ctl_status_free(status);
        expect_last(2, rows[i].severity, rows[i].text, rows[i].remedy);
    }
}

static bool spares_op_node(const char *json)
{
    struct conductor_status *status = ctl_status_from_json(cJSON_Parse(json));
    report.count = 0;
    doctor_check_node(&report, status);
    ctl_status_free(status);
    for (unsigned i = 0; i < report.count; i++)
        if (strstr(report.findings[i].fix, "leave it running") != NULL)
            return true;
    return false;
}

static void test_a_single_sequencer_is_not_to_be_restarted(void **state)
{
    (void)state;
    assert_true(spares_op_node("{\"conductor_enabled\":false,\"sequencer_active\":true}"));
    assert_false(spares_op_node("{\"conductor_enabled\":false,\"sequencer_active\":false}"));
    assert_false(
        spares_op_node("{\"conductor_enabled\":false,\"sequencer_active\":true,\"unsafe_head\":{\"number\":7}}"));
}

static void test_a_lost_origin_is_named_where_the_client_stays_on_it(void **state)
{
    (void)state;
    look(&(struct client_report){.kind = CLIENT_KONA, .has_engine = 1}, true, 64);
    expect_last(2, DOCTOR_ERROR, "above 64", "block 64");
    look(&(struct client_report){.kind = CLIENT_BASE, .has_engine = 1}, true, 64);
    expect_last(2, DOCTOR_ERROR, "above 64", "rewind its execution client to block 64 (0x40)");
    look(&(struct client_report){.kind = CLIENT_OP_NODE, .has_engine = 1}, true, 64);
    assert_int_equal(report.count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_kind_says_what_cannot_hold),
        cmocka_unit_test(test_large_blocks_are_mentioned_where_gas_allows_them),
        cmocka_unit_test(test_a_missing_txpool_api_is_only_advice),
        cmocka_unit_test(test_each_problem_has_a_fix),
        cmocka_unit_test(test_a_missing_head_is_explained_by_its_cause),
        cmocka_unit_test(test_a_single_sequencer_is_not_to_be_restarted),
        cmocka_unit_test(test_a_lost_origin_is_named_where_the_client_stays_on_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
