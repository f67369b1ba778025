/* That no vote is given which a crash could make the node forget; the rig looks at every message for that. */
#include "consensus/entries/configuration.h"
#include "consensus/raft/driver.h"
#include "tests/unit/consensus/raft/driver_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Who asks first has too short a log. So the term is known already, and the vote is all that there is to save. */
static void a_vote_is_saved_and_given_once(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, vote(9, 2, 0, 0, false)), 0);
    assert_int_equal(w->saved_term, 9);
    assert_int_equal(w->saved_vote, 0);
    w->sent_count = 0;
    assert_int_equal(receive(w, 3, vote(9, 3, 1, 1, false)), 0);
    assert_int_equal(w->sent[0].msg.vote_result.granted, 1);
    assert_int_equal(w->saved_vote, 3);
    assert_int_equal(receive(w, 2, vote(9, 2, 1, 1, false)), 0);
    assert_int_equal(w->sent[1].msg.vote_result.granted, 0);
    end(w);
}

/* The request of who lost that election comes late, when its winner is not heard any more. */
static void a_non_voter_saves_its_vote_in_a_known_term(void **state)
{
    (void)state;
    struct world *w = start(0, 0);
    struct membership m = members(3);
    m.members[0].role = MEMBER_NON_VOTER;
    struct entry *first = configuration_to_entry(&m, 1);
    assert_int_equal(receive(w, 2, append(5, 0, 0, first)), 0);
    settle(w);
    assert_int_equal(w->saved_term, 5);
    advance(w, 2 * ET + 2);
    w->sent_count = 0;
    assert_int_equal(receive(w, 3, vote(5, 3, 7, 4, false)), 0);
    assert_int_equal(w->sent[0].msg.vote_result.granted, 1);
    assert_int_equal(w->saved_vote, 3);
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_vote_is_saved_and_given_once),
        cmocka_unit_test(a_non_voter_saves_its_vote_in_a_known_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
