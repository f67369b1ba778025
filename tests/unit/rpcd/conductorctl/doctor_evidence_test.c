/* What doctor makes of the members' facts. Each case goes from the page of consensus through conductor_status. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/doctor/doctor.h"
#include "rpcd/findings/verdict.h"
#include "rpcd/metrics/node_metrics.h"
#include "rpcd/status/status.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ZEROS "00000000000000000000000000000000000000000000000000000000000000" /* 31 bytes */

static struct page_consensus page;
static struct page_server *const a = &page.servers[0], *const b = &page.servers[1], *const c = &page.servers[2];
static struct doctor_report report;
static struct verdict verdict;
static char *metrics, *printed;

/* Three sequencers with endpoints, as "a" sees them. */
static int make_cluster(void **state)
{
    (void)state;
    page = (struct page_consensus){.server_count = 3,
                                   .head_valid = 1,
                                   .head = {90, {1}},
                                   .leader_id = "a",
                                   .chain = {1, 10, {0xab}},
                                   .retained_count = 70,
                                   .retained_bytes = 7000000,
                                   .retained_limit_bytes = 8000000};
    for (unsigned i = 0; i < 3; i++) {
        page.servers[i].id[0] = (char)('a' + i);
        page.servers[i].level = 3;
        page.servers[i].is_connected = 1;
        page.servers[i].report.facts = (struct chain_facts){.chain = page.chain,
                                                            .node_id = 1 + i,
                                                            .endpoint_state = L1_ENDPOINT_OK,
                                                            .endpoint_id = 1,
                                                            .endpoint.head = {500, {5}}};
    }
    return 0;
}

static int free_texts(void **state)
{
    (void)state;
    free(metrics);
    free(printed);
    metrics = printed = NULL;
    return 0;
}

static char *finish(struct text *out)
{
    size_t len;
    text_add(out, "", 1);
    return text_finish(out, &len);
}

static void look(void)
{
    static const struct config_common config = {.server_id = "a"};
    struct status s = {.config = &config};
    struct metrics_cpu cpu = {0};
    struct text json = {0}, numbers = {0};
    struct page_writer *shared = page_create(ROLE_CONSENSUS, 1, sizeof page);
    size_t len;
    (void)free_texts(NULL);
    assert_int_equal(
        status_set_page(&s, &(struct msg_page){.owner_role = ROLE_CONSENSUS, .incarnation = 1}, page_fd(shared)), 0);
    page_publish(shared, &page, UINT64_MAX / 2); /* so that it never gets stale */
    status_put_json(&s, &json);
    metrics_put_pages(&s, &cpu, &numbers);
    metrics = finish(&numbers);
    char *text = finish(&json);
    struct conductor_status *status = ctl_status_from_json(cJSON_Parse(text));
    assert_true(status->has_answered);
    report.count = 0;
    doctor_check_evidence(&report, status);
    doctor_check_recovery(&report, status);
    doctor_check_retention(&report, status);
    verdict_summarize(status, &report, &verdict);
    FILE *out = open_memstream(&printed, &len);
    ctl_print_status(out, TERMINAL_NONE, status);
    fclose(out);
    ctl_status_free(status);
    free(text);
    page_close(s.pages[ROLE_CONSENSUS]);
    page_free(shared);
}

static void expect_part(const char *text, const char *part)
{
    if (strstr(text, part) == NULL)
        fail_msg("\"%s\" is not in: %s", part, text);
}

static void expect_findings(unsigned count)
{
    look();
    if (report.count != count)
        fail_msg("%u findings, not %u: %s", report.count, count, report.findings[0].text);
}

static void expect_one(const char *check, enum doctor_severity severity, const char *part)
{
    expect_findings(1);
    assert_string_equal(report.findings[0].check, check);
    assert_int_equal(report.findings[0].severity, severity);
    expect_part(report.findings[0].text, part);
}

static void a_healthy_cluster_has_no_finding(void **state)
{
    (void)state;
    expect_findings(0);
    expect_part(printed, "10 on L1 1, genesis 0xab00");
    expect_part(printed, "70 payloads, 7.0 of 8 MB\n");
    expect_part(printed, "b: answers, at block 500\n");
    expect_part(metrics, "\nop_conductor_l1_endpoint{state=\"answers\"} 1\n");
    expect_part(metrics, "\nop_conductor_l1_endpoint{state=\"silent\"} 0\n");
    expect_part(metrics, "\nop_conductor_kept_blocks 70\n");
    expect_part(metrics, "\nop_conductor_kept_capped 0\n");
    expect_part(metrics, "\nop_conductor_unproven_reorg 0\n");
}

static void a_missing_endpoint_is_only_advice(void **state)
{
    (void)state;
    a->report.facts.endpoint_state = c->report.facts.endpoint_state = L1_ENDPOINT_NONE;
    expect_one("l1-rpc", DOCTOR_OK, "These do not: a, c");
    expect_part(report.findings[0].advice, "--l1.rpc");
    assert_string_equal(report.findings[0].fix, "");
    assert_int_equal(doctor_exit_code(doctor_worst(&report)), CTL_OK);
}

static void a_useless_endpoint_is_named(void **state)
{
    (void)state;
    a->report.facts.endpoint_state = L1_ENDPOINT_UNREACHABLE;
    expect_one("l1-endpoint", DOCTOR_WARNING, "of a does not answer");
    expect_part(metrics, "\nop_conductor_l1_endpoint{state=\"silent\"} 1\n");
    a->report.facts.endpoint_state = L1_ENDPOINT_OTHER_CHAIN;
    expect_one("l1-endpoint", DOCTOR_WARNING, "of a has none of the L1 blocks");
    a->report.facts.endpoint_id = 11155111;
    expect_one("l1-endpoint", DOCTOR_WARNING, "its chain id is 11155111, not 1");
    expect_part(metrics, "\nop_conductor_l1_endpoint{state=\"other_chain\"} 1\n");
    a->report.endpoint.quota_code = -32005;
    expect_one("l1-endpoint", DOCTOR_WARNING, "of a reports an exceeded rate limit or quota (code -32005)");
}

static void an_endpoint_is_stuck_behind_fresh_reports_of_this_chain(void **state)
{
    (void)state;
    b->report.endpoint.head_timestamp = c->report.endpoint.head_timestamp = 1000;
    a->report.facts.endpoint.head.number = 498;
    a->report.endpoint.head_timestamp = 1000 - 2 * L1_SLOT_S;
    expect_findings(0);
    a->report.facts.endpoint.head.number = 494;
    a->report.endpoint.head_timestamp = 1000 - 6 * L1_SLOT_S;
    expect_one("l1-endpoint", DOCTOR_WARNING, "of a is stuck at block 494, 6 behind");
    expect_part(metrics, "\nop_conductor_l1_endpoint_lag_blocks 6\n");
    b->report_age_ms = c->report_age_ms = 4000;
    expect_findings(0);
    a->report.facts.node_l1.head.number = 500;
    a->report.rank_inputs.l1_timestamp = 1000;
    expect_one("l1-endpoint", DOCTOR_WARNING, "6 behind");
    a->report.endpoint.head_timestamp = 1000; /* a fast L1 */
    a->report.rank_inputs.l1_timestamp = 1006;
    expect_findings(0);
    expect_part(metrics, "\nop_conductor_l1_endpoint_lag_blocks 0\n");
    a->report.rank_inputs.l1_timestamp = 1030;
    expect_findings(0);
    a->report.rank_inputs.l1_timestamp++;
    expect_one("l1-endpoint", DOCTOR_WARNING, "6 behind");
    expect_part(metrics, "\nop_conductor_l1_endpoint_lag_seconds 31\n");
}

static void a_foreign_op_node_is_named(void **state)
{
    (void)state;
    b->report.facts.chain = (struct chain_id){0};
    expect_findings(0);
    b->report.reason = READY_OTHER_CHAIN;
    expect_one("other-chain", DOCTOR_ERROR, "op-node of b follows another chain");
    b->report.reason = READY_UNHEALTHY;
    b->report.facts.chain = (struct chain_id){5, 420, {0xcd}};
    b->report.facts.node_l1.head.number = 9000; /* makes no endpoint look stuck */
    b->report.facts.endpoint_state = L1_ENDPOINT_NONE;
    b->suffrage = SUFFRAGE_NONVOTER;
    expect_one("other-chain", DOCTOR_ERROR, "id 420 on L1 5, genesis 0xcd00");
}

static void a_shared_op_node_is_named_once(void **state)
{
    (void)state;
    a->report.facts.node_id = c->report.facts.node_id = 0;
    expect_findings(0);
    c->report.reason = READY_SHARED_NODE;
    expect_one("shared-node", DOCTOR_ERROR, "c and another member share");
    a->report.facts.node_id = c->report.facts.node_id = 7;
    expect_one("shared-node", DOCTOR_ERROR, "a, c share one op-node");
    expect_part(report.findings[0].fix, "p2p key");
}

static void a_witness_without_l1_leaves_no_quorum_after_a_failure(void **state)
{
    (void)state;
    c->report.reason = READY_WITNESS;
    expect_findings(0);
    c->report.facts.endpoint_state = L1_ENDPOINT_NONE;
    expect_findings(2);
    assert_string_equal(report.findings[0].check, "l1-majority");
    assert_int_equal(report.findings[0].severity, DOCTOR_WARNING);
    page.servers[3] = page.servers[4] = *a;
    page.servers[3].report.facts.node_id = page.servers[4].report.facts.node_id = 0;
    page.server_count = 5;
    expect_one("l1-rpc", DOCTOR_OK, "These do not: c");
}

static void a_reached_cap_is_named(void **state)
{
    (void)state;
    page.retained_is_capped = 1;
    expect_one("kept-blocks", DOCTOR_WARNING, "only the newest 70 blocks, because its limit is 8 MB");
    expect_part(metrics, "\nop_conductor_kept_capped 1\n");
    expect_part(printed, "at the limit");
}

static void another_branch_gets_its_command_and_its_cost(void **state)
{
    (void)state;
    page.recovery = (struct recovery_advice){.state = RECOVERY_DIVERGED, .head = {80, {0x77}}, .cost.text = "1 block"};
    expect_one("diverged", DOCTOR_ERROR, "If you adopt that block: 1 block");
    expect_part(report.findings[0].fix, "conductorctl adopt-head 80 0x77" ZEROS " --force --dry-run");
}

static void an_unproven_reorg_gets_its_check_and_its_command(void **state)
{
    (void)state;
    page.recovery = (struct recovery_advice){.state = RECOVERY_UNPROVEN, .head = {80, {0x77}}};
    expect_one("unproven", DOCTOR_ERROR, "rewound to block 80");
    assert_null(strstr(report.findings[0].fix, "adopt-head")); /* there is no origin to check */
    expect_part(metrics, "\nop_conductor_unproven_reorg 1\n");
    page.recovery.origin = (struct block_id){498, {0xee}};
    look();
    expect_part(report.findings[0].fix, "block 498 (0x1f2). If its hash is 0xee" ZEROS ",");
    expect_part(report.findings[0].fix, "conductorctl adopt-head 80 0x77" ZEROS " --force --dry-run");
    assert_int_equal(verdict.level, VERDICT_BAD);
    expect_part(verdict.text, "no quorum can confirm an L1 reorg");
}

static void a_known_cause_gets_no_advice_for_another(void **state)
{
    struct conductor_status *status = ctl_status_from_json(
        cJSON_Parse("{\"node\":\"a\",\"role\":\"leader\",\"leader_ready\":true,\"leader\":{\"id\":\"a\"},\"unsafe_"
                    "head\":{\"number\":14},\"servers\":["
                    "{\"id\":\"a\",\"record\":{\"sequencing\":true,\"ready_reason\":\"other_branch\","
                    "\"unsafe_head\":{\"number\":24}}},"
                    "{\"id\":\"b\",\"forked\":true,\"record\":{\"ready_reason\":\"other_chain\"}}]}"));
    bool has_leader = false;
    (void)state;
    report.count = 0;
    doctor_check_cluster(&report, status);
    doctor_check_l1(&report, status);
    for (unsigned i = 0; i < report.count; i++) {
        has_leader |= strcmp(report.findings[i].check, "leader") == 0 && report.findings[i].severity == DOCTOR_OK;
        assert_string_not_equal(report.findings[i].check, "uncommitted");
        assert_string_not_equal(report.findings[i].check, "branch");
    }
    assert_true(has_leader);
    ctl_status_free(status);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, make_cluster, free_texts)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_healthy_cluster_has_no_finding),
        CASE(a_missing_endpoint_is_only_advice),
        CASE(a_useless_endpoint_is_named),
        CASE(an_endpoint_is_stuck_behind_fresh_reports_of_this_chain),
        CASE(a_foreign_op_node_is_named),
        CASE(a_shared_op_node_is_named_once),
        CASE(a_witness_without_l1_leaves_no_quorum_after_a_failure),
        CASE(a_known_cause_gets_no_advice_for_another),
        CASE(a_reached_cap_is_named),
        CASE(an_unproven_reorg_gets_its_check_and_its_command),
        CASE(another_branch_gets_its_command_and_its_cost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
