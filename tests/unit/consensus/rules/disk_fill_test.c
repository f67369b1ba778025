/* The rate at which a disk fills. */
#include "consensus/rules/disk_fill.h"
#include "tests/unit/shared/testing.h"

#define GB UINT64_C(1000000000)

/* Returns the estimate after `minutes`, for a disk that loses 3.6 GB an hour, and `copied` more after 40 minutes. */
static uint64_t estimate(uint64_t minutes, uint64_t copied)
{
    struct disk_fill fill = {0};
    uint64_t rate = 0;
    for (uint64_t s = 0; s <= 60 * minutes; s++)
        rate = disk_fill_note(&fill, 500 * GB - s * 1000000 - (s > 2400 ? copied : 0), 1000 + s * 1000);
    return rate;
}

static void test_only_a_steady_fall_counts(void **state)
{
    struct disk_fill growing = {0};
    (void)state;
    assert_int_equal(estimate(59, 0), 0);
    assert_int_equal(estimate(60, 0), 3600000000);
    assert_int_equal(estimate(60, 200 * GB), 3600000000);
    assert_int_equal(estimate(90, 200 * GB), 3600000000);
    for (uint64_t hour = 1; hour < 5; hour++)
        assert_int_equal(disk_fill_note(&growing, hour * GB, hour * 3600000), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_a_steady_fall_counts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
