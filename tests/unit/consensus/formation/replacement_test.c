/* Tests which non-voter replaces a failed voter. */
#include "consensus/formation/voter_replacement.h"
#include "shared/proto/health_reason.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define AFTER_MS 60000

/* A member is a role (V: voter, S: non-voter, P: spare) followed by a condition. */
static struct member_condition parse_member(char role, char condition)
{
    struct member_condition m = {.role = role == 'V'   ? MEMBER_VOTER
                                         : role == 'S' ? MEMBER_NON_VOTER
                                                       : MEMBER_SPARE,
                                 .is_optional = condition == 'o',
                                 .is_drained = condition == 'd',
                                 .is_replica = condition == 'r',
                                 .out_of_sync_ms = condition == 'x'   ? AFTER_MS
                                                   : condition == 'l' ? AFTER_MS - 1
                                                                      : 0,
                                 .report = {.priority = condition == '+', .rank_inputs.eligibility = ELIGIBILITY_FULL}};
    m.report.rank_inputs.failing = condition == 'a'   ? HEALTH_BIT(HEALTH_UNSAFE_LAG)
                                   : condition == 'u' ? HEALTH_BIT(HEALTH_PEERS)
                                                      : 0;
    m.report.reason = m.report.rank_inputs.failing != 0 ? READY_UNHEALTHY
                      : condition == 'w'                ? READY_WITNESS
                      : condition == 'p'                ? READY_PAUSED
                                                        : READY_OK;
    return m;
}

static void the_best_eligible_non_voter_replaces_the_first_member(void **state)
{
    static const struct {
        const char *members;
        int chosen;
        const char *why;
    } cases[] = {
        {"Vx V. V. S.", 3, "a dead voter"},
        {"Px V. V. S.", 3, "a spare that died before its promotion"},
        {"Pl V. V. S.", 3, "a vacant seat is filled before the delay has passed"},
        {"Pl V. V. Su", 3, "a standby that cannot sequence fills a vacant seat"},
        {"Pl V. V. Su S.", 4, "a sequencer is preferred for a vacant seat"},
        {"Pl V. V. Sl Sd", -1, "lagging and drained standbys fill no vacant seat"},
        {"Pl V. V. Sr", -1, "a replica fills no vacant seat"},
        {"Pl V. Vw Sw", -1, "a witness in the vacant seat would leave one sequencer"},
        {"Pl V. V. V. S.", -1, "a fourth voter would raise the quorum"},
        {"P. V. V. S.", -1, "a spare that has caught up keeps its seat"},
        {"Sx V. V. S.", -1, "a dead standby has no vote"},
        {"Vl V. V. S.", -1, "the delay has not passed"},
        {"Vx V. V. P.", -1, "a spare gets a vote of its own"},
        {"Vx V. V. Sl Sd Sp Su", -1, "lagging, drained, paused and unhealthy standbys"},
        {"Vx Va Va Sa", 3, "all heads age during a halt"},
        {"Vx V. V. Sw S. S+ S.", 5, "sequencers go first, by priority"},
        {"Vx V. V. Sw", 3, "a witness beside two sequencers"},
        {"Vx V. Vw Sw", -1, "a witness would leave one sequencer"},
        {"Vx V. V. So", 3, "an optional member"},
        {"Vx V. Vo So", -1, "optional members would be the majority"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct replacement_input in = {.after_ms = AFTER_MS};
        for (size_t at = 0; at < strlen(cases[i].members); at += 3)
            in.members[in.count++] = parse_member(cases[i].members[at], cases[i].members[at + 1]);
        if (replacement_choose(&in, 0) != cases[i].chosen)
            fail_msg("%s", cases[i].why);
        in.after_ms = 0;
        assert_int_equal(replacement_choose(&in, 0), -1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_best_eligible_non_voter_replaces_the_first_member)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
