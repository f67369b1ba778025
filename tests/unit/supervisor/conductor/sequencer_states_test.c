/* Checks rules that every cell of the sequencer's state tables must follow. */
#include "supervisor/conductor/observe/op_node.h"
#include "supervisor/conductor/sequencer/sequencer_states.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void test_what_is_known(void **state)
{
    (void)state;
    for (enum sequencer_state s = 0; s < SEQUENCER_STATE_COUNT; s++) {
        enum sequencer_state idle = sequencer_state_next(s, OBSERVED_IDLE),
                             runs = sequencer_state_next(s, OBSERVED_RUNNING);

        /* op-node's answer counts, unless its process is gone. */
        assert_int_equal(idle, s == SEQUENCER_DOWN ? SEQUENCER_DOWN : SEQUENCER_IDLE);
        assert_int_equal(runs, s == SEQUENCER_DOWN ? SEQUENCER_DOWN : SEQUENCER_RUNS);
        assert_int_equal(sequencer_state_next(s, OBSERVED_NODE_DOWN), SEQUENCER_DOWN);
        assert_int_equal(sequencer_state_next(s, OBSERVED_NODE_UP), SEQUENCER_UNKNOWN);
        for (enum sequencer_observation n = OBSERVED_NO_ANSWER; n < OBSERVED_COUNT; n++) {
            enum sequencer_state next = sequencer_state_next(s, n);

            /* Without an answer, the sequencer is not known to run or to be idle. If it may run, that stays so. */
            assert_true(next != SEQUENCER_RUNS && next != SEQUENCER_IDLE);
            assert_int_equal(next == SEQUENCER_DOWN, s == SEQUENCER_DOWN);
            assert_true(s < SEQUENCER_MAY_RUN || next == SEQUENCER_MAY_RUN);
            /* After a command without a clear answer, the sequencer may run. */
            assert_true(n == OBSERVED_NO_ANSWER || s == SEQUENCER_DOWN || next == SEQUENCER_MAY_RUN);
        }
    }
}

/* Whether the work needs the process that ended. */
static bool waits_for(enum sequencer_step step, enum sequencer_event down)
{
    bool is_op_node = step == STEP_START || step == STEP_STOP || step == STEP_STOP_FIRST;
    if (down == EVENT_CONSENSUS_DOWN)
        return step == STEP_EXPORT || step == STEP_LAST_BLOCK || step == STEP_TRANSFER;
    return (down == EVENT_HEALTHD_DOWN || down == EVENT_NODE_DOWN) && is_op_node;
}

static void check_cell(enum sequencer_step step, enum sequencer_event event)
{
    const struct sequencer_transition transition = sequencer_find_transition(step, event);
    enum sequencer_action action = transition.action;
    bool is_wish = event <= EVENT_WANT_TRANSFER;
    assert_in_range(action, DO_NEVER, DO_COUNT - 1);
    if (action == DO_NEVER || action == DO_STAY)
        assert_int_equal(transition.next, step);
    if (action >= DO_FINISH)
        assert_int_equal(transition.next, STEP_NONE);
    /* Work begins only with a WANT event. It replaces other work only to stop a sequencer that is being started. */
    if (step == STEP_NONE)
        assert_int_equal(transition.next != STEP_NONE, is_wish);
    else if (is_wish && action != DO_NEVER)
        assert_true(event == EVENT_WANT_STOP && sequencer_is_starting(step));
    /* Work ends at its deadline, and when the process that should answer has ended. */
    if (step != STEP_NONE && (event == EVENT_TIMEOUT || waits_for(step, event)))
        assert_true(transition.next != step);
    if (event == EVENT_CANCEL)
        assert_int_equal(transition.next, STEP_NONE);
    /* A sequencer starts only on an exported head or as a restart, and is stopped before a transfer. */
    if (action == DO_START)
        assert_true((step == STEP_EXPORT && event == EVENT_DONE) || (step == STEP_NONE && event == EVENT_WANT_RESTART));
    if (action == DO_TRANSFER)
        assert_true(step == STEP_STOP_FIRST);
    /* The wait for the last block never drops a transfer, unless it is told to. */
    if (step == STEP_LAST_BLOCK && event != EVENT_CANCEL && event != EVENT_NOT_NEEDED)
        assert_true(transition.next == STEP_LAST_BLOCK || transition.next == STEP_STOP_FIRST);
    /* A start whose result is not known may still succeed. */
    assert_int_equal(transition.is_result_unknown, step == STEP_START && transition.next != STEP_START &&
                                                       event != EVENT_DONE && event != EVENT_FAILED);
}

static void test_every_cell_of_the_step_table(void **state)
{
    (void)state;
    for (enum sequencer_step step = 0; step < STEP_COUNT; step++)
        for (enum sequencer_event event = 0; event < EVENT_COUNT; event++)
            check_cell(step, event);
}

static void test_the_paths_through_the_step_table(void **state)
{
    static const struct {
        enum sequencer_event want;
        enum sequencer_action actions[5]; /* the first action, and the one after each success */
    } rows[] = {
        {EVENT_WANT_START, {DO_EXPORT, DO_START, DO_FINISH}},
        {EVENT_WANT_RESTART, {DO_START, DO_FINISH}},
        {EVENT_WANT_STOP, {DO_STOP, DO_FINISH}},
        {EVENT_WANT_TRANSFER, {DO_STOP_FIRST, DO_TRANSFER, DO_SUCCESSOR, DO_FINISH}},
        {EVENT_WANT_PLANNED, {DO_LAST_BLOCK, DO_STOP_FIRST, DO_TRANSFER, DO_SUCCESSOR, DO_FINISH}},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct sequencer_transition transition = sequencer_find_transition(STEP_NONE, rows[i].want);

        assert_int_equal(transition.action, rows[i].actions[0]);
        for (unsigned k = 1; rows[i].actions[k - 1] != DO_FINISH; k++) {
            transition = sequencer_find_transition(transition.next, EVENT_DONE);
            assert_int_equal(transition.action, rows[i].actions[k]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_known),
        cmocka_unit_test(test_every_cell_of_the_step_table),
        cmocka_unit_test(test_the_paths_through_the_step_table),
    };
    return cmocka_run_group_tests_name("sequencer", tests, NULL, NULL);
}
