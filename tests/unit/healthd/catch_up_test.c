/* What is done on the way to the consensus head, for every place where op-node may be. Posting itself is tested with a
 * fake op-node (commands_test.c). */
#include "healthd/catch_up.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct block_id block(uint64_t number, uint8_t fork)
{
    return (struct block_id){.number = number, .hash = {fork, (uint8_t)number}};
}

static void only_the_very_head_is_good_enough(void **state)
{
    const struct block_id head = block(100, 1);
    const struct {
        const char *what;
        struct block_id own;
        enum catch_up_act act;
        enum node_rc rc;
    } rows[] = {
        {"there", block(100, 1), CATCH_UP_ADOPTED, NODE_OK},
        {"one behind, and nothing to post", block(99, 1), CATCH_UP_FAIL, NODE_GAP},
        {"another block of that height", block(100, 2), CATCH_UP_FAIL, NODE_MISMATCH},
        {"ahead", block(101, 1), CATCH_UP_FAIL, NODE_AHEAD},
        {"no head yet", {0}, CATCH_UP_WAIT, NODE_OK},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct msg_node_cmd cmd = {.verb = NODE_CMD_FOLLOW, .head_valid = 1, .head = head};
        struct catch_up_step step;
        catch_up_decide(&(struct catch_up_case){.cmd = &cmd, .own = rows[i].own}, &step);
        if (step.act != rows[i].act || (step.act == CATCH_UP_FAIL && step.rc != rows[i].rc))
            fail_msg("%s: act %d, code %d (%s)", rows[i].what, (int)step.act, (int)step.rc, step.text);
    }
}

static void without_a_consensus_head_its_own_will_do(void **state)
{
    const struct msg_node_cmd cmd = {.verb = NODE_CMD_FOLLOW};
    struct catch_up_step step;
    (void)state;
    catch_up_decide(&(struct catch_up_case){.cmd = &cmd, .own = block(7, 1)}, &step);
    assert_int_equal(step.act, CATCH_UP_ADOPTED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_very_head_is_good_enough),
        cmocka_unit_test(without_a_consensus_head_its_own_will_do),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
