/* op-node's lag is measured against the consensus head from when its status was requested. */
#include "shared/base/time_limits.h"
#include "supervisor/conductor/observe/facts.h"
#include "tests/unit/testing.h"

static void test_lag_on_a_fast_chain(void **state)
{
    static const struct {
        const char *what;
        uint64_t status_ms, number;
        bool is_reachable;
        uint64_t lag;
    } rows[] = {
        {"a status from a second ago is current", 19100, 95, true, 0},
        {"an old status can show a lag", 19100, 90, true, 5},
        {"a new status shows the whole lag", 20100, 95, true, 5},
        {"an op-node that no longer answers lacks all blocks since", 19100, 95, false, 5},
        {"a status from before the history still shows a lag", 1000, 5, true, 96 - HEAD_HISTORY_MAX},
    };
    static struct facts facts;
    (void)state;
    for (uint64_t number = 1; number <= 100; number++)
        head_history_note(&facts.heads, number, number * 200 * MS_NS);
    facts.cluster.last.head.number = 100;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        facts.node.health = (struct msg_health){.node_reachable = rows[i].is_reachable,
                                                .status_ns = rows[i].status_ms * MS_NS,
                                                .unsafe_head.number = rows[i].number};
        if (facts_measure_lag(&facts) != rows[i].lag)
            fail_msg("%s", rows[i].what);
    }
}

static void test_discarded_blocks_are_not_missed(void **state)
{
    struct head_history history = {0};
    (void)state;
    head_history_note(&history, 100, 1);
    head_history_note(&history, 80, 3);
    head_history_note(&history, 81, 4);
    assert_int_equal(head_history_find(&history, 2), 80);
    assert_int_equal(head_history_find(&history, 4), 81);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lag_on_a_fast_chain),
        cmocka_unit_test(test_discarded_blocks_are_not_missed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
