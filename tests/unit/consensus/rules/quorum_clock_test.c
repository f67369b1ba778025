#include "consensus/rules/quorum_clock.h"
#include "tests/unit/testing.h"

#define NOW UINT64_C(1700000000000)
#define FAST (NOW + 300000)
#define SLOW (NOW - 300000)

static void only_a_quorum_that_agrees_sets_the_time(void **state)
{
    static const struct {
        const char *name;
        unsigned count;
        struct voter_clock voters[5];
        uint64_t want_ms;
    } rows[] = {
        {"a sole voter", 1, {{NOW, 0, 0, false}}, NOW},
        {"one fast clock", 3, {{FAST, 0, 0, false}, {NOW, 0, 0, false}, {NOW, 0, 0, false}}, NOW},
        {"one slow clock", 3, {{NOW, 0, 0, false}, {SLOW, 0, 0, false}, {NOW, 0, 0, false}}, NOW},
        {"all differ", 3, {{FAST, 0, 0, false}, {NOW, 0, 0, false}, {SLOW, 0, 0, false}}, 0},
        {"the earlier of two quorums",
         3,
         {{NOW, 0, 0, false}, {NOW - 2000, 0, 0, false}, {NOW - 4000, 0, 0, false}},
         NOW - 2000},
        {"one clock a little fast", 3, {{NOW, 0, 0, false}, {NOW, 0, 0, false}, {NOW + 1100, 0, 0, false}}, NOW},
        {"a clock that a third confirms", 3, {{FAST, 0, 0, false}, {NOW, 0, 0, true}, {0, UINT64_MAX, 0, false}}, NOW},
        {"that is no quorum of five", 5, {{FAST, 0, 0, false}, {NOW, 0, 0, true}, {0, UINT64_MAX, 0, false}}, 0},
        {"the third is known to be slow", 3, {{NOW, 0, 0, false}, {SLOW, 0, 0, true}, {0, 5, 0, false}}, 0},
        {"a median that none agrees with", 3, {{FAST, 0, 0, false}, {NOW, 0, 0, true}, {SLOW, 0, 0, false}}, 0},
        {"just too far apart", 2, {{NOW, 0, 0, false}, {NOW - 2001, 0, 0, false}}, 0},
        {"half is no quorum", 4, {{FAST, 0, 0, false}, {FAST, 0, 0, false}, {NOW, 0, 0, false}, {NOW, 0, 0, false}}, 0},
        {"silent voters count as configured", 5, {{FAST, 0, 0, false}, {NOW, 0, 0, false}, {NOW, 0, 0, false}}, 0},
        {"the age is added", 3, {{FAST, 0, 0, false}, {NOW - 900, 900, 0, false}, {NOW - 2000, 2000, 0, false}}, NOW},
        {"stale reports", 3, {{NOW, 0, 0, false}, {SLOW, 2001, 0, false}, {SLOW, 2001, 0, false}}, 0},
        {"delayed reports", 3, {{NOW, 0, 0, false}, {NOW - 9000, 0, 9000, false}, {NOW - 9000, 0, 9000, false}}, 0},
        {"reports without a clock", 3, {{NOW, 0, 0, false}, {0, 5, 0, false}, {0, 5, 0, false}}, 0},
        {"clocks that would overflow",
         3,
         {{NOW, 0, 0, false}, {UINT64_MAX, 5, 0, false}, {UINT64_MAX, 5, 0, false}},
         0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (quorum_clock_find_ms(rows[i].voters, rows[i].count) != rows[i].want_ms)
            fail_msg("%s", rows[i].name);
}

static void a_block_may_be_five_seconds_ahead(void **state)
{
    (void)state;
    assert_false(quorum_clock_is_future(NOW, 0));
    assert_false(quorum_clock_is_future(NOW, NOW / 1000 + 5));
    assert_true(quorum_clock_is_future(NOW - 1, NOW / 1000 + 5));
    assert_true(quorum_clock_is_future(NOW, UINT64_C(1) << 63));
    assert_false(quorum_clock_is_future(0, UINT64_MAX));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_quorum_that_agrees_sets_the_time),
        cmocka_unit_test(a_block_may_be_five_seconds_ahead),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
