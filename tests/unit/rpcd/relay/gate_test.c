/* When the relay forwards, and what operators are told about it. */
#include "rpcd/relay/flashblocks_gate.h"
#include "rpcd/status/flashblocks.h"
#include "tests/unit/testing.h"

static void the_gate_opens_only_for_fresh_flashblocks(void **state)
{
    static const struct {
        uint64_t now_ms, term;
        bool is_drained, is_open;
    } steps[] = {
        {1000, 0, true, false},  /* a follower */
        {1100, 2, false, true},  /* a new leader does not wait */
        {1900, 2, false, true},  /* held up as leader: all that waits is its own */
        {1901, 0, true, false},  /* a follower again */
        {2500, 4, false, false}, /* held up during the change */
        {2501, 4, true, true},   /* caught up */
        {3000, 6, false, false}, /* held up while another node led */
        {3999, 6, false, false}, /* the source never pauses … */
        {4000, 6, false, true},  /* … and is heard all the same */
    };
    struct gate g = {0};
    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        gate_on_term(&g, steps[i].term, steps[i].now_ms);
        if (steps[i].is_drained)
            gate_on_drained(&g, steps[i].now_ms);
        if (gate_on_flashblock(&g, steps[i].now_ms) != steps[i].is_open)
            fail_msg("step %zu", i);
    }
    gate_on_term(&g, 8, 5000);
    assert_false(gate_on_flashblock(&g, 9000)); /* the source hung in the middle of it */
}

static void silence_is_a_fault_only_while_sequencing(void **state)
{
    struct page_supervisor supervisor = {.active = NODE_YES, .children[CHILD_RELAY].state = LIFE_RUNNING};
    struct page_relay relay = {.is_connected = 1, .last_message_ms = 1};
    (void)state;
    assert_int_equal(flashblocks_assess(&supervisor, &relay, 60000), FLASHBLOCKS_STANDBY);
    relay.forwards_since_ms = 60000;
    assert_int_equal(flashblocks_assess(&supervisor, &relay, 61000), FLASHBLOCKS_FORWARDING);
    assert_int_equal(flashblocks_assess(&supervisor, &relay, 66000), FLASHBLOCKS_SILENT);
    supervisor.active = NODE_NO;
    assert_int_equal(flashblocks_assess(&supervisor, &relay, 66000), FLASHBLOCKS_FORWARDING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_gate_opens_only_for_fresh_flashblocks),
        cmocka_unit_test(silence_is_a_fault_only_while_sequencing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
