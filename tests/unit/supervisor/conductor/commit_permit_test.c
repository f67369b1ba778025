/* Checks rules that every cell of the permit's state table must follow. */
#include "supervisor/conductor/sequencer/commit_permit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void test_every_state(void **state)
{
    (void)state;
    for (enum permit_state before = 0; before < PERMIT_STATE_COUNT; before++) {
        for (enum permit_event event = 0; event < PERMIT_EVENT_COUNT; event++) {
            enum permit_state now = permit_next(before, event);

            /* The permit is granted only when op-node was seen on the consensus head. */
            assert_int_equal(now == PERMIT_HELD, event == PERMIT_ON_HEAD);
            /* Giving back ends when the permit is granted or ends, or when consensus gives the blocks up. */
            assert_int_equal(now == PERMIT_RESTORING, event == PERMIT_COMMIT_REJECTED ||
                                                          (before == PERMIT_RESTORING && event == PERMIT_NODE_REWOUND));
            assert_true((event != PERMIT_ENDED && event != PERMIT_NEW_TERM) || now == PERMIT_NONE);
            /* A permit that was not granted cannot be suspended. */
            assert_int_equal(now == PERMIT_SUSPENDED,
                             (event == PERMIT_NODE_REWOUND && (before == PERMIT_HELD || before == PERMIT_SUSPENDED)) ||
                                 (event == PERMIT_HEAD_REWOUND && before != PERMIT_NONE));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_every_state)};
    return cmocka_run_group_tests_name("permit", tests, NULL, NULL);
}
