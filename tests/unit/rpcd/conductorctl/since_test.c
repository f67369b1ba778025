/* The times that --since and --until take. */
#include "rpcd/conductorctl/since.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

static void since_takes_ages_and_dates(void **state)
{
    const uint64_t noon_s = 1799150400; /* 2027-01-05 12:00 UTC */
    static const struct {
        const char *text;
        uint64_t age_s;
    } good[] = {
        {"90s", 90},
        {"12h", 43200},
        {"1h30m", 5400},
        {"2w1d", 1296000},
        {"2027-01-05", 50400},
        {"2027-01-05 13:30", 1800},
        {"2027-01-05 13:59:58.123", 2},
        {"2027-01-05T11:00:00Z", 3600},
        {"2027-01-05T06:00-05:00", 3600},
        {"2027-01-05 11:00:00 UTC", 3600},
        {"2027-01-05 13:00:00 EET", 3600},
    };
    static const char *const bad[] = {"",        "20",         "h",          "12 h",        "-1h",
                                      "1m1h",    "1.5h",       "27-01-05",   "2026-02-30",  "2027-01-05 25:00",
                                      "2027-01", "2027-01-06", "1969-01-01", "2027-01-05x", "99999999999999999999d"};
    uint64_t since_ms;
    (void)state;
    assert_int_equal(setenv("TZ", "EET-2", 1), 0);
    tzset();
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        assert_null(since_parse(good[i].text, noon_s * 1000, &since_ms));
        assert_int_equal(since_ms, (noon_s - good[i].age_s) * 1000);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        if (since_parse(bad[i], noon_s * 1000, &since_ms) == NULL)
            fail_msg("'%s' was accepted", bad[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(since_takes_ages_and_dates)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
