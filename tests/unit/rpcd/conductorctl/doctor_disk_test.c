/* doctor and bench-disk assess a disk against the election timeout. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/doctor/bench_disk.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <string.h>

static void test_members(void **state)
{
    static const struct {
        unsigned election_ms, own_ms, other_ms, other_age_ms;
        const char *finding; /* how it begins; NULL: none */
    } cases[] = {
        {300, 150, 150, 0, NULL},  {300, 151, 2, 0, "a takes 151 ms"}, {300, 2, 400, 0, "b takes 400 ms"},
        {1000, 400, 400, 0, NULL}, {300, 2, 400, 60000, NULL},         {0, 400, 400, 0, NULL},
    };
    static struct doctor_report report;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char json[512];
        snprintf(
            json, sizeof json,
            "{\"node\":\"a\",\"election_timeout_ms\":%u,\"disk_ms\":%u,\"servers\":[{\"id\":\"a\",\"record\":null},"
            "{\"id\":\"b\",\"contact_age_ms\":1,\"record\":{\"disk_ms\":%u,\"age_ms\":%u}},{\"id\":\"c\",\"record\":"
            "null}]}",
            cases[i].election_ms, cases[i].own_ms, cases[i].other_ms, cases[i].other_age_ms);
        struct conductor_status *status = ctl_status_from_json(cJSON_Parse(json));
        assert_true(status->has_answered);
        report.count = 0;
        doctor_check_disks(&report, status);
        ctl_status_free(status);
        assert_int_equal(report.count, cases[i].finding != NULL);
        if (cases[i].finding == NULL)
            continue;
        assert_int_equal(report.findings[0].severity, DOCTOR_WARNING);
        assert_memory_equal(report.findings[0].text, cases[i].finding, strlen(cases[i].finding));
    }
}

static void test_measurement(void **state)
{
    const struct bench_result slow = {.p50_us = 300000, .p99_us = 310000}, uneven = {.p50_us = 900, .p99_us = 310000};
    (void)state;
    assert_int_equal(bench_assess(&slow, &(struct base_intervals){.block_ms = 2000, .election_ms = 300}),
                     DOCTOR_WARNING);
    assert_int_equal(bench_assess(&slow, &(struct base_intervals){.block_ms = 2000, .election_ms = 600}), DOCTOR_OK);
    assert_int_equal(bench_assess(&slow, &(struct base_intervals){.block_ms = 200, .election_ms = 300}), DOCTOR_ERROR);
    assert_int_equal(bench_assess(&uneven, &(struct base_intervals){.block_ms = 2000, .election_ms = 300}), DOCTOR_OK);
    assert_int_equal(bench_election_ms("700", 500), 700);
    assert_int_equal(bench_election_ms(NULL, 500), 500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_members), cmocka_unit_test(test_measurement)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
