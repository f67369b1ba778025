/* The measured time between L1 blocks. */
#include "healthd/l1/l1_block_time.h"
#include "tests/unit/shared/testing.h"

static void test_the_mean_follows_l1(void **state)
{
    struct l1_block_time pace = {0};
    uint64_t number = 5000, time_s = 1800000000;
    (void)state;
    l1_block_time_note(&pace, number, time_s);
    l1_block_time_note(&pace, 0, 0); /* op-node resets. */
    assert_int_equal(pace.block_ms, 0);
    for (unsigned i = 0; i < 3000; i++)
        l1_block_time_note(&pace, ++number, time_s += 12);
    assert_int_equal(pace.block_ms, 12000);
    for (unsigned i = 0; i < 3600; i++)
        l1_block_time_note(&pace, ++number, time_s += 6);
    assert_in_range(pace.block_ms, 6000, 6100);
    l1_block_time_note(&pace, 10, 1700000000); /* op-node gets an endpoint that is still syncing. */
    assert_in_range(pace.block_ms, 6000, 6100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_mean_follows_l1)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
