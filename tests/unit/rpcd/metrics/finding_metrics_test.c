/* Which findings page, raise a ticket, remind, or are only symptoms, and how they are exported. */
#include "rpcd/findings/response.h"
#include "rpcd/metrics/finding_metrics.h"
#include "tests/unit/rpcd/conductorctl/status_texts.h"

#include <stdio.h>

static const enum finding_id all_ids[] = {
#define FINDING(id, ...) FINDING_##id,
#include "rpcd/findings/findings.def"
#undef FINDING
};

static struct doctor_report report;

/* Removing the findings that raise an alert must, round by round, reach every finding. One that is left over would be
 * hidden by a cycle of symptoms, or by nothing at all. */
static void every_finding_alerts_once_its_causes_are_gone(void **)
{
    static const struct conductor_status status = {.node = "a"};
    for (enum doctor_severity severity = DOCTOR_WARNING; severity <= DOCTOR_ERROR; severity++) {
        report.count = 0;
        for (size_t i = 0; i < COUNT(all_ids); i++)
            doctor_add(&report, severity, all_ids[i], "", "text");
        while (report.count > 0) {
            unsigned i = 0;
            while (i < report.count && response_choose(&status, &report, &report.findings[i], 0) == RESPONSE_NONE)
                i++;
            if (i == report.count)
                fail_msg("%u findings raise no alert, among them %s", report.count, report.findings[0].code);
            report.findings[i] = report.findings[--report.count];
        }
    }
}

/* Writes "CODE/MEMBER=RESPONSE " for each finding that raises an alert. */
static void list_alerts(const char *text, uint64_t now_s, char *ret, size_t size)
{
    struct conductor_status *s = ctl_status_from_json(parse(text));
    struct doctor_report *r = doctor_check_status(s);
    ret[0] = '\0';
    for (const struct doctor_finding *f = r->findings; f < r->findings + r->count; f++) {
        const enum response response = response_choose(s, r, f, now_s);
        const size_t len = strlen(ret);
        if (response != RESPONSE_NONE)
            snprintf(ret + len, size - len, "%s/%s=%s ", f->code, f->member, response_name(response));
    }
    free(r);
    ctl_status_free(s);
}

#define WELL "'health_reason':'ok','node_head':{'number':7},'unsafe_head':{'number':7}"
#define LEADS LED_BY("a") ",'role':'leader','leader_ready':true,'sequencer_active':true," WELL
#define FOLLOWS "'node':'b','role':'follower','leader':{'id':'a'}," WELL
#define A SERVER("a", "", "10", "'ready_reason':'ready','sequencing':true")
#define WITH_SPARES(head) CLUSTER(head, A, READY("b"), READY("c"))
#define NODE_DOWN(state) "'health_reason':'node_unreachable'," OP_NODE(state, "1") ","
#define NO_BATCHER "'batcher':{'state':'not_running'},"

static void one_fault_has_one_response(void **)
{
    static const struct {
        const char *status, *alerts;
    } rows[] = {
        {WITH_SPARES(LEADS), ""},
        {CLUSTER(LEADS, A, READY("b"), SILENT("c")), "member_unreachable/c=ticket "},
        {CLUSTER("'node':'b'," WELL, SILENT("a"), READY("b"), SILENT("c")),
         "member_unreachable/a=ticket member_unreachable/c=ticket "},
        {CLUSTER(LEADS, A, READY("b"), SERVER("c", "'drained':true,", "9000", "'ready_reason':'drained'")),
         "drained/c=reminder "},
        {CLUSTER(LEADS, A, SERVER("b", "'drained':true,", "10", "'ready_reason':'drained'"), SILENT("c")),
         "drained/b=reminder no_failover_target/=ticket member_unreachable/c=ticket "},
        {CLUSTER(LEADS, A, READY("b"), IS("c", "paused")), "member_not_ready/c=fallback "},
        {WITH_SPARES(NODE_DOWN("backoff") FOLLOWS), "process_down/b=ticket "},
        {WITH_SPARES(NODE_DOWN("down") FOLLOWS), "process_down/b=reminder "},
        {WITH_SPARES("'l1_lag_s':901," FOLLOWS), "l1_stale/b=ticket "},
        {WITH_SPARES("'l1_lag_s':900," LEADS), "l1_stale/a=ticket "},
        {WITH_SPARES("'l1_lag_s':901," LEADS), "l1_stale/a=page "},
        {WITH_SPARES(NO_BATCHER FOLLOWS), "batcher_not_running/=page "},
        {CLUSTER(NO_BATCHER FOLLOWS, A, READY("b"), SILENT("c")), "member_unreachable/c=ticket "},
        {CLUSTER(NO_BATCHER LEADS, A, READY("b"), SILENT("c")),
         "member_unreachable/c=ticket batcher_not_running/=page "},
        {WITH_SPARES("'batcher':{'state':'stopped','unsafe_blocks':3}," LEADS), "batcher_not_running/=reminder "},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        char alerts[512];
        list_alerts(rows[i].status, 0, alerts, sizeof alerts);
        if (strcmp(alerts, rows[i].alerts) != 0)
            fail_msg("row %zu: %s", i, alerts);
    }
}

static void a_certificate_pages_in_its_last_six_hours(void **)
{
    const struct conductor_status status = {.certificate_expires_s = 100000, .rpc_certificate_expires_s = 200000};
    report.count = 0;
    doctor_add(&report, DOCTOR_WARNING, FINDING_CERTIFICATE_EXPIRING, "", "text");
    doctor_add(&report, DOCTOR_WARNING, FINDING_RPC_CERTIFICATE_EXPIRING, "", "text");
    assert_int_equal(response_choose(&status, &report, &report.findings[0], 78400), RESPONSE_TICKET);
    assert_int_equal(response_choose(&status, &report, &report.findings[0], 78401), RESPONSE_PAGE);
    assert_int_equal(response_choose(&status, &report, &report.findings[1], 178400), RESPONSE_TICKET);
    assert_int_equal(response_choose(&status, &report, &report.findings[1], 178401), RESPONSE_PAGE);
}

/* Prometheus rejects a scrape that has a series twice. */
static void each_code_and_member_has_one_series(void **)
{
    static const struct conductor_status status = {.node = "a"};
    struct text out = {0};
    report.count = 0;
    doctor_advise(&report, FINDING_L1_RPC_MISSING, "advice", "text");
    doctor_add_about(&report, "a", DOCTOR_WARNING, FINDING_CLOCK_SKEW, "", "text");
    doctor_add_about(&report, "a", DOCTOR_ERROR, FINDING_CLOCK_SKEW, "", "text");
    doctor_add_about(&report, "a", DOCTOR_ERROR, FINDING_CLOCK_SKEW, "", "text");
    doctor_add_about(&report, "b\"", DOCTOR_WARNING, FINDING_CLOCK_SKEW, "", "text");
    metrics_put_report(&status, &report, 0, &out);
    assert_string_equal(
        strstr(out.at, "gauge\n"),
        "gauge\n"
        "op_conductor_finding{code=\"clock_skew\",member=\"a\",own=\"true\",response=\"ticket\",severity=\"error\"} 1\n"
        "op_conductor_finding{code=\"clock_skew\",member=\"b\\\"\",own=\"false\",response=\"ticket\","
        "severity=\"warning\"} 1\n");
    free(out.at);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_finding_alerts_once_its_causes_are_gone),
        cmocka_unit_test(one_fault_has_one_response),
        cmocka_unit_test(a_certificate_pages_in_its_last_six_hours),
        cmocka_unit_test(each_code_and_member_has_one_series),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
