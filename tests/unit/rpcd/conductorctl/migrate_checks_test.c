/* The checks that stand between a failed switch and a second sequencer. */
#include "rpcd/conductorctl/migrate/checks.h"
#include "tests/unit/testing.h"

static void a_voter_counts_as_stopped_only_on_its_own_word(void **state)
{
    static const struct {
        bool has_answered, is_paused;
        enum node_tristate active;
        enum wait_reason wait;
        bool is_stopped;
    } rows[] = {
        {true, true, NODE_NO, WAIT_OPERATOR, true},         {false, true, NODE_NO, WAIT_OPERATOR, false},
        {true, false, NODE_NO, WAIT_NONE, false},           {true, true, NODE_YES, WAIT_OPERATOR, false},
        {true, true, NODE_DONT_KNOW, WAIT_OPERATOR, false}, {true, true, NODE_NO, WAIT_START, false},
    };
    char why[MIGRATE_WHY_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct conductor_status own = {.has_answered = rows[i].has_answered,
                                             .is_paused = rows[i].is_paused,
                                             .sequencer_active = rows[i].active,
                                             .wait = rows[i].wait};
        assert_int_equal(migrate_check_stopped(&own, "b", why), rows[i].is_stopped);
    }
}

static void only_a_leader_with_a_quorum_and_an_applied_log_knows_of_no_block(void **state)
{
    static const struct {
        uint64_t applied_index;
        bool is_leader, has_lease, has_head, has_no_block;
    } rows[] = {{7, true, true, false, true},
                {7, true, true, true, false},
                {6, true, true, false, false},
                {7, true, false, false, false},
                {7, false, false, false, false}};
    char why[MIGRATE_WHY_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct conductor_status leader = {.is_leader = rows[i].is_leader,
                                                .has_lease = rows[i].has_lease,
                                                .consensus_head.is_known = rows[i].has_head,
                                                .applied_index = rows[i].applied_index,
                                                .last_index = 7};
        assert_int_equal(migrate_check_no_block(&leader, why), rows[i].has_no_block);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_voter_counts_as_stopped_only_on_its_own_word),
        cmocka_unit_test(only_a_leader_with_a_quorum_and_an_applied_log_knows_of_no_block),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
