/* Failover while some links between the voters are cut. */
#include "three_voters.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { D = C + 1, E };

static void follow_b_among_five(void)
{
    (void)fake_add_server(f, "d", READY_OK);
    (void)fake_add_server(f, "e", READY_OK);
    follow_b();
    for (unsigned i = D; i <= E; i++)
        report_of(i)->attempt.eligibility = report_of(i)->rank_inputs.eligibility = ELIGIBILITY_FULL;
}

static void wait_for_report(void)
{
    stay(500, f->consensus.head.number, NODE_NO);
}

static void a_follower_reports_whom_it_does_not_hear(void **state)
{
    (void)state;
    follow_b_among_five();
    f->consensus.servers[D].contact_age_ms = f->consensus.servers[E].contact_age_ms = UINT64_MAX;
    wait_for_report();
    assert_int_equal(f->record.attempt.unheard_members, 1U << D | 1U << E);
    assert_false(f->record.attempt.lacks_quorum);
    assert_int_equal(f->record.failover.sequencers, 1U << B | 1U << C);
}

static void a_link_counts_only_if_it_works_in_both_directions(void **state)
{
    (void)state;
    follow_b_among_five();
    report_of(D)->attempt.unheard_members = report_of(E)->attempt.unheard_members = 1U << A;
    wait_for_report();
    assert_false(f->record.attempt.lacks_quorum);
    assert_int_equal(f->record.failover.sequencers, 1U << B | 1U << C);

    f->consensus.servers[C].contact_age_ms = UINT64_MAX;
    wait_for_report();
    assert_true(f->record.attempt.lacks_quorum);
    assert_int_equal(f->record.failover.sequencers, 0);
}

/* Its consensus worker still votes. */
static void a_voter_whose_supervisor_hangs_still_counts(void **state)
{
    (void)state;
    follow_b();
    f->consensus.servers[C].contact_age_ms = UINT64_MAX;
    report_of(B)->attempt.unheard_members = 1U << A;
    f->consensus.servers[B].report_age_ms = 60000;
    wait_for_report();
    assert_false(f->record.attempt.lacks_quorum);
}

static void a_voter_that_reaches_no_quorum_gets_no_attempt(void **state)
{
    (void)state;
    report_of(B)->attempt.lacks_quorum = 1;
    report_of(C)->paused = 1;
    assert_int_equal(ms_until_transfer(0), NEVER_MS);
    report_of(B)->attempt.lacks_quorum = 0;
    assert_in_range(ms_until_transfer(0), 0, 500);
    expect_target("b");
}

static void nor_is_it_offered_to_the_leader(void **state)
{
    (void)state;
    follow_b();
    report_of(C)->attempt.lacks_quorum = 1;
    wait_for_report();
    assert_int_equal(f->record.failover.sequencers, 1U << B);
}

static void unless_it_judges_by_another_membership(void **state)
{
    (void)state;
    follow_b();
    f->consensus.membership_version = 36;
    report_of(C)->attempt.lacks_quorum = 1;
    report_of(C)->attempt.unheard_members = 1U << A;
    for (uint64_t version = 35; version <= 37; version++) {
        report_of(C)->attempt.membership_version = version;
        wait_for_report();
        assert_int_equal(f->record.failover.sequencers, version == 36 ? 1U << B : 1U << B | 1U << C);
    }
    assert_int_equal(f->record.attempt.membership_version, 36);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TR(a_follower_reports_whom_it_does_not_hear),
        TR(a_link_counts_only_if_it_works_in_both_directions),
        TR(a_voter_whose_supervisor_hangs_still_counts),
        TR(a_voter_that_reaches_no_quorum_gets_no_attempt),
        TR(nor_is_it_offered_to_the_leader),
        TR(unless_it_judges_by_another_membership),
    };
    return cmocka_run_group_tests_name("links", tests, NULL, NULL);
}
