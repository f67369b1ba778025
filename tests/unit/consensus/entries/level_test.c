/* Tests which feature level a cluster may use during an upgrade. */
#include "consensus/entries/feature_level.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void the_oldest_member_limits_the_level(void **state)
{
    (void)state;
    assert_int_equal(level_with_member(LEVEL_HIGHEST, LEVEL_ORDERS), LEVEL_ORDERS);
    assert_int_equal(level_with_member(LEVEL_ORDERS, LEVEL_HIGHEST), LEVEL_ORDERS);
}

/* A member that is down during the upgrade may return with its old release, and would stop at a newer entry. */
static void a_member_that_has_not_connected_counts_as_old(void **state)
{
    const unsigned nothing_announced = 0;
    (void)state;
    assert_int_equal(level_with_member(LEVEL_HIGHEST, nothing_announced), LEVEL_COMMON);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_oldest_member_limits_the_level),
        cmocka_unit_test(a_member_that_has_not_connected_counts_as_old),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
