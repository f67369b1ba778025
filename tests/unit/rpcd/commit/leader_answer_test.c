/* Tests the result of conductor_leader. */
#include "rpcd/commit/leader_answer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* With an election timeout of 300 ms, the grants expire 150 ms after the published end of the lease. */
enum { ELECTION_MS = 300, LEASE_END_MS = 10000, GRANTS_END_MS = 10150 };

static void only_a_lease_or_an_override_makes_a_leader(void **state)
{
    static const struct page_supervisor usual = {0};
    static const struct page_supervisor overridden = {.overridden = 1};
    static const struct page_supervisor stopping = {.overridden = 1, .denies_leadership = 1};
    static const struct page_supervisor leaving = {.overridden = 1, .shutting_down = 1};
    static const struct page_consensus leader = {
        .leader_ready = 1, .lease_end_ms = LEASE_END_MS, .election_timeout_ms = ELECTION_MS};
    static const struct page_consensus elected = {.lease_end_ms = LEASE_END_MS, .election_timeout_ms = ELECTION_MS};
    static const struct page_consensus released = {.leader_ready = 1, .election_timeout_ms = ELECTION_MS};
    static const struct {
        const char *name;
        struct leader_facts facts;
        uint64_t now_ms;
        bool result;
    } cases[] = {
        {"the grants are about to expire", {&usual, &leader, SHADOW_OFF}, GRANTS_END_MS - 1, true},
        {"the grants have expired", {&usual, &leader, SHADOW_OFF}, GRANTS_END_MS, false},
        {"the lease was released just after boot", {&usual, &released, SHADOW_OFF}, 1, false},
        {"the leader has committed no entry yet", {&usual, &elected, SHADOW_OFF}, 1000, false},
        {"consensus hangs", {&usual, NULL, SHADOW_OFF}, 1000, false},
        {"the supervisor's page is unreadable", {NULL, &leader, SHADOW_OFF}, 1000, true},
        {"an override needs no consensus", {&overridden, NULL, SHADOW_OFF}, 1000, true},
        {"the sequencer is being stopped", {&stopping, &leader, SHADOW_OFF}, 1000, false},
        {"the conductor is shutting down", {&leaving, &leader, SHADOW_OFF}, 1000, false},
        {"Go is in charge", {&usual, &leader, SHADOW_ON}, 1000, false},
        {"Go is in charge despite an override", {&overridden, NULL, SHADOW_ON}, 1000, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        if (leader_answer_decide(&cases[i].facts, cases[i].now_ms) != cases[i].result)
            fail_msg("%s", cases[i].name);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_lease_or_an_override_makes_a_leader)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
