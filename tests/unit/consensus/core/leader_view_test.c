/* Tests which block the leader reports as acknowledged. Followers replay only up to that block. */
#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "tests/unit/consensus/state/make_history.h"

enum { TERM = 5, FIRST = 100, HEAD = 102 };

/* Replaces the Raft driver with a leader that has applied its whole log. */
struct driver_view core_view(const struct core *core)
{
    static const struct membership NO_MEMBERS;
    (void)core;
    return (struct driver_view){.term = TERM, .leader_ready = true, .membership = &NO_MEMBERS};
}

bool core_is_replica(const struct core *core, uint64_t id)
{
    (void)core, (void)id;
    return false;
}

static void commit_blocks(struct state_machine *machine)
{
    for (uint64_t number = FIRST; number <= HEAD; number++) {
        const struct block_id parent = make_block(number - 1, 1);
        struct entry *e =
            make_proposal(PROPOSAL_EXTEND, number == FIRST ? NULL : &parent, make_block(number, 1), parent.hash, 10);
        assert_int_equal(state_apply(machine, number, e), PROPOSAL_ACCEPTED);
        entry_unref(e);
    }
}

/* A committed block whose commit call failed may still be replaced. If a follower had replayed that block, its op-node
 * could not take the replacement. */
static void a_block_that_may_be_replaced_is_not_reported(void **state)
{
    const struct block_id head = make_block(HEAD, 1), parent = make_block(HEAD - 1, 1);
    const struct core core = {.state = state_new(64, 1 << 20)};
    struct acknowledgements acknowledgements = {0};
    (void)state;
    commit_blocks(core.state);

    acknowledgements_add(&acknowledgements, TERM, head.hash);
    assert_block(leader_view_find_acknowledged(&core, &acknowledgements), parent);

    acknowledgements_answer(&acknowledgements, TERM, head.hash, false);
    assert_block(leader_view_find_acknowledged(&core, &acknowledgements), parent);

    acknowledgements_note_head(&acknowledgements, 7, TERM);
    struct acknowledgements of_earlier_term = acknowledgements;
    of_earlier_term.term--;
    assert_block(leader_view_find_acknowledged(&core, &of_earlier_term), parent);

    acknowledgements_add_caller(&acknowledgements, TERM, head.hash);
    acknowledgements_answer(&acknowledgements, TERM, head.hash, true);
    assert_block(leader_view_find_acknowledged(&core, &acknowledgements), head);
    state_free(core.state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_block_that_may_be_replaced_is_not_reported)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
