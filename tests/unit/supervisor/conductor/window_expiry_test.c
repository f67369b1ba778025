/* When a sequencer needs op-node's recover mode. The window has 3,600 L1 blocks, and L1 is at block 10,000. */
#include "supervisor/conductor/observe/window_expiry.h"
#include "tests/unit/shared/testing.h"

#define SIZE 3600
#define L1_NUMBER 10000

enum need { OFF, STAYS, ON };

static void the_need_follows_the_window(void **state)
{
    static const struct {
        const char *what;
        struct sequencing_window window;
        uint64_t used_by_head;
        bool is_near_head;
        enum need need;
    } rows[] = {
        {"an open window", {.size = SIZE, .used = 100}, 4, true, OFF},
        {"an expired window", {.size = SIZE, .used = SIZE, .has_expired = true}, 4, true, ON},
        {"the same with a lagging op-node", {.size = SIZE, .used = SIZE, .has_expired = true}, 4, false, ON},
        {"op-nodes that cannot read the batches", {.size = SIZE, .used = SIZE}, 4, true, STAYS},
        {"an outage of a whole window", {.size = SIZE, .used = SIZE}, SIZE, true, ON},
        {"an op-node that is still syncing", {.size = SIZE, .used = 100}, SIZE, false, STAYS},
        {"a first batch while the sequencer catches up", {.size = SIZE, .used = SIZE - 1}, 2400, true, STAYS},
        {"a first batch after it has caught up", {.size = SIZE, .used = SIZE - 1}, 2399, true, OFF},
        {"an unknown window", {0}, 4, true, STAYS},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct msg_health h = {.l1_head.number = L1_NUMBER,
                                     .unsafe_origin = {L1_NUMBER - rows[i].used_by_head, {1}}};
        if (window_expiry_needs_recover_mode(false, &rows[i].window, &h, rows[i].is_near_head) != (rows[i].need == ON))
            fail_msg("%s, without the mode", rows[i].what);
        if (window_expiry_needs_recover_mode(true, &rows[i].window, &h, rows[i].is_near_head) != (rows[i].need != OFF))
            fail_msg("%s, with the mode", rows[i].what);
    }
}

static void an_op_node_in_a_reset_changes_nothing(void **state)
{
    const struct sequencing_window window = {.size = SIZE, .used = 100};
    const struct msg_health h = {.l1_head.number = L1_NUMBER};
    (void)state;
    assert_false(window_expiry_needs_recover_mode(false, &window, &h, true));
    assert_true(window_expiry_needs_recover_mode(true, &window, &h, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_need_follows_the_window),
                                       cmocka_unit_test(an_op_node_in_a_reset_changes_nothing)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
