/* The channel duration of a managed op-batcher fits the limits for the safe head, unless the operator has set it. */
#include "supervisor/config/time_settings.h"
#include "tests/unit/shared/testing.h"

static void the_default_channel_ends_in_time(void **state)
{
    static char *const argv[] = {NULL};
    static struct options o = {.batcher_argv = argv, .safe_interval_ms = 1200000};
    (void)state;
    assert_int_equal(options_find_times(&o, 2000, 12000, 3600).channel_blocks, 1200);
    o.safe_enabled = true;
    assert_int_equal(options_find_times(&o, 2000, 12000, 3600).channel_blocks, 80);
    assert_int_equal(options_find_times(&o, 2000, 0, 3600).channel_blocks, 80);
    o.max_safe_lag = 300;
    assert_int_equal(options_find_times(&o, 2000, 12000, 3600).channel_blocks, 30);
    o.max_safe_lag = 10;
    assert_int_equal(options_find_times(&o, 2000, 12000, 3600).channel_blocks, 1);
    o.has_batcher_duration = true;
    assert_int_equal(options_find_times(&o, 2000, 12000, 3600).channel_blocks, 3600);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_default_channel_ends_in_time)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
