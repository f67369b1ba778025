/* Tests when an error of miner_setMaxDASize stops being reported. */
#include "supervisor/conductor/observe/miner_answers.h"
#include "tests/unit/shared/testing.h"

#define ERROR_AT_S UINT64_C(1800000000)
#define METHOD_NOT_FOUND (-32601)

static void an_error_stays_while_the_safe_head_stands(void **state)
{
    (void)state;
    struct miner_answers m = {0};
    miner_answers_note(&m, METHOD_NOT_FOUND, ERROR_AT_S * 1000);
    miner_answers_on_health(&m, ERROR_AT_S - 30);
    assert_true(m.error == METHOD_NOT_FOUND);
}

static void an_ended_error_does_not_return_when_op_node_resets(void **state)
{
    (void)state;
    struct miner_answers m = {0};
    miner_answers_note(&m, METHOD_NOT_FOUND, ERROR_AT_S * 1000);
    miner_answers_on_health(&m, ERROR_AT_S + 3600);
    assert_true(m.error == 0);
    miner_answers_on_health(&m, 0);
    assert_true(m.error == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_error_stays_while_the_safe_head_stands),
        cmocka_unit_test(an_ended_error_does_not_return_when_op_node_resets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
