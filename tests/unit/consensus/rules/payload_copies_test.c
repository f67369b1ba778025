/* The chain has the blocks 1 to 100, of which 10 are safe. The members 1 to 3 are voters, and the first is this one. */
#include "consensus/rules/payload_copies.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct payload_holders all;

static struct payload_holdings *of(uint64_t id)
{
    return &all.of[id - 1].holdings;
}

static void lack(uint64_t id, uint64_t first, uint64_t last)
{
    payload_gaps_append(&of(id)->gaps, (struct block_range){first, last});
}

static void add_member(bool is_voter)
{
    all.of[all.count] = (struct payload_holder){.id = all.count + 1,
                                                .is_self = all.count == 0,
                                                .is_voter = is_voter,
                                                .holdings = {.state = HOLDINGS_KNOWN, .top = 100, .wanted_from = 1}};
    all.count++;
    if (is_voter)
        all.voters++;
}

static int setup(void **state)
{
    (void)state;
    all = (struct payload_holders){.unsafe_from = 11, .indexed_from = 1};
    for (unsigned i = 0; i < 3; i++)
        add_member(true);
    return 0;
}

#define assert_tally(tally, n, from, to)                                                                               \
    do {                                                                                                               \
        const struct block_tally found = (tally);                                                                      \
        assert_int_equal(found.count, n);                                                                              \
        assert_int_equal(found.first, from);                                                                           \
        assert_int_equal(found.last, to);                                                                              \
    } while (0)

static struct block_tally needed_of(uint64_t id)
{
    uint64_t fetcher_id;
    return payload_copies_find_needed(&all, id, false, &fetcher_id);
}

static void assert_nothing_waits(void)
{
    assert_int_equal(payload_copies_count(&all).awaited.count, 0);
    for (uint64_t id = 1; id <= all.count; id++)
        assert_int_equal(needed_of(id).count, 0);
}

static void safe_blocks_and_those_that_the_log_delivers_do_not_count(void **state)
{
    (void)state;
    lack(2, 1, 10);
    lack(3, 1, 10);
    of(2)->top = of(3)->top = 50;
    assert_nothing_waits();
    assert_int_equal(payload_copies_count(&all).scarce.count, 0);
}

static void one_new_voter_holds_up_the_others_but_not_its_own_removal(void **state)
{
    uint64_t fetcher_id;
    (void)state;
    lack(3, 1, 80);
    const struct payload_copies copies = payload_copies_count(&all);
    assert_tally(copies.awaited, 70, 11, 80);
    assert_int_equal(copies.awaited_id, 3);
    assert_int_equal(copies.scarce.count, 0);
    assert_tally(payload_copies_find_needed(&all, 2, true, &fetcher_id), 70, 11, 80);
    assert_int_equal(fetcher_id, 3);
    assert_int_equal(needed_of(3).count, 0);
}

static void two_new_voters_make_payloads_scarce(void **state)
{
    (void)state;
    lack(2, 20, 30);
    lack(2, 50, 90);
    lack(3, 1, 60);
    const struct payload_copies copies = payload_copies_count(&all);
    assert_tally(copies.scarce, 22, 20, 60);
    assert_int_equal(copies.fewest_voters, 1);
    assert_int_equal(copies.unavailable.count, 0);
}

static void a_lost_payload_is_reported_and_holds_nothing_up(void **state)
{
    (void)state;
    for (uint64_t id = 1; id <= 3; id++)
        lack(id, 40, 45);
    assert_tally(payload_copies_count(&all).unavailable, 6, 40, 45);
    assert_nothing_waits();
    add_member(false);
    of(4)->state = HOLDINGS_PENDING;
    assert_int_equal(payload_copies_count(&all).unavailable.count, 0);
    assert_tally(payload_copies_count(&all).awaited, 6, 40, 45);
}

static void evicted_payloads_are_no_loss_and_a_new_member_learns_that(void **state)
{
    (void)state;
    lack(1, 1, 90);
    for (uint64_t id = 2; id <= 3; id++) {
        lack(id, 1, 10 + 10 * id);
        of(id)->evicted_to = 10 + 10 * id;
        of(id)->wanted_from = of(id)->evicted_to + 1;
    }
    assert_int_equal(payload_copies_find_evicted(&all, false), 30);
    assert_tally(payload_copies_count(&all).awaited, 60, 31, 90);
    of(1)->gaps.of[0].last = 30;
    assert_nothing_waits();
    assert_int_equal(payload_copies_count(&all).scarce.count, 0);
    of(1)->gaps.of[0].last = 0;
    assert_int_equal(payload_copies_find_evicted(&all, false), 0);
}

static void one_small_cap_hides_no_loss(void **state)
{
    (void)state;
    for (uint64_t id = 1; id <= 3; id++)
        lack(id, 1, 60);
    of(3)->evicted_to = 60;
    of(3)->wanted_from = 61;
    assert_tally(payload_copies_count(&all).unavailable, 50, 11, 60);
    assert_int_equal(payload_copies_find_evicted(&all, false), 0);
    assert_int_equal(payload_copies_find_evicted(&all, true), 60);
    all.of[1] = all.of[--all.count]; /* The second voter is down. */
    assert_tally(payload_copies_count(&all).unavailable, 50, 11, 60);
}

static void nothing_waits_for_a_voter_without_room(void **state)
{
    (void)state;
    lack(3, 1, 80);
    of(3)->wanted_from = 81;
    assert_nothing_waits();
}

static void an_adopted_first_block_is_no_loss(void **state)
{
    (void)state;
    all.unsafe_from = all.indexed_from = 20;
    for (uint64_t id = 1; id <= 3; id++)
        lack(id, 1, 20);
    assert_int_equal(payload_copies_count(&all).scarce.count, 0);
    assert_int_equal(payload_copies_find_evicted(&all, false), 0);
}

static void a_dead_voter_has_no_copy_and_can_be_removed(void **state)
{
    (void)state;
    all.count = 2;
    assert_nothing_waits();
    assert_int_equal(payload_copies_count(&all).scarce.count, 0);
    lack(2, 1, 80);
    assert_tally(payload_copies_count(&all).scarce, 70, 11, 80);
    assert_int_equal(needed_of(3).count, 0);
}

static void spare_copies_let_maintenance_go_on(void **state)
{
    (void)state;
    add_member(true);
    lack(4, 1, 80);
    assert_int_equal(needed_of(2).count, 0);
    add_member(true);
    assert_nothing_waits();
    lack(1, 1, 50);
    assert_int_equal(payload_copies_count(&all).awaited_id, 1);
}

static void a_non_voter_is_needed_only_as_the_last_source(void **state)
{
    uint64_t fetcher_id;
    (void)state;
    add_member(false);
    lack(2, 1, 80);
    lack(3, 1, 80);
    assert_int_equal(needed_of(4).count, 0);
    lack(1, 1, 20);
    assert_tally(needed_of(4), 10, 11, 20);
    assert_int_equal(payload_copies_find_needed(&all, 4, true, &fetcher_id).count, 0);
}

static void only_a_non_voter_itself_waits_for_its_payloads(void **state)
{
    (void)state;
    add_member(false);
    all.of[0].is_self = false;
    all.of[3].is_self = true;
    lack(4, 1, 80);
    assert_int_equal(payload_copies_count(&all).awaited_id, 4);
    all.of[3].is_self = false;
    assert_nothing_waits();
}

static void a_fetch_takes_the_oldest_run_from_the_first_source_that_has_it(void **state)
{
    static const uint64_t sources[] = {2, 3};
    static const struct {
        uint64_t from, member_id, first, last;
    } rows[] = {{1, 3, 21, 60}, {31, 2, 31, 50}, {51, 3, 51, 60}, {61, 2, 70, 70}, {71, 0, 0, 0}};
    (void)state;
    lack(1, 1, 60);
    lack(1, 70, 70);
    lack(2, 1, 30);
    lack(2, 51, 60);
    lack(3, 1, 20);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct fetch_plan plan = payload_copies_plan_fetch(&all, of(1), sources, 2, rows[i].from);
        assert_int_equal(plan.member_id, rows[i].member_id);
        assert_int_equal(plan.blocks.first, rows[i].first);
        assert_int_equal(plan.blocks.last, rows[i].last);
    }
}

static void the_smallest_of_too_many_gaps_are_merged(void **state)
{
    (void)state;
    for (uint64_t number = 12; number <= 50; number += 2)
        lack(1, number, number);
    for (uint64_t number = 52; number <= 90; number++)
        lack(1, number, number);
    lack(1, 92, 92);
    assert_memory_equal(&of(1)->gaps.of[0], (&(struct payload_gap){12, 14, 1}), sizeof(struct payload_gap));
    assert_memory_equal(&of(1)->gaps.of[14], (&(struct payload_gap){52, 90, 0}), sizeof(struct payload_gap));
    assert_int_equal(payload_gaps_last(&of(1)->gaps, 91), 90);
    assert_int_equal(payload_copies_count(&all).awaited.count, 48); /* The six mixed gaps are left out. */
}

static void a_senseless_report_ends_the_count_all_the_same(void **state)
{
    (void)state;
    *of(2) = (struct payload_holdings){.state = HOLDINGS_KNOWN,
                                       .top = UINT64_MAX,
                                       .gaps.of = {{UINT64_MAX, 5, 0}, {90, UINT64_MAX, 0}, {0, 30, 0}, {50, 40, 0}}};
    assert_tally(payload_copies_count(&all).awaited, 31, 11, 100);
}

#define TEST(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(safe_blocks_and_those_that_the_log_delivers_do_not_count),
        TEST(one_new_voter_holds_up_the_others_but_not_its_own_removal),
        TEST(two_new_voters_make_payloads_scarce),
        TEST(a_lost_payload_is_reported_and_holds_nothing_up),
        TEST(evicted_payloads_are_no_loss_and_a_new_member_learns_that),
        TEST(one_small_cap_hides_no_loss),
        TEST(nothing_waits_for_a_voter_without_room),
        TEST(an_adopted_first_block_is_no_loss),
        TEST(a_dead_voter_has_no_copy_and_can_be_removed),
        TEST(spare_copies_let_maintenance_go_on),
        TEST(a_non_voter_is_needed_only_as_the_last_source),
        TEST(only_a_non_voter_itself_waits_for_its_payloads),
        TEST(a_fetch_takes_the_oldest_run_from_the_first_source_that_has_it),
        TEST(the_smallest_of_too_many_gaps_are_merged),
        TEST(a_senseless_report_ends_the_count_all_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
