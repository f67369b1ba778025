/* What the supervisor remembers about where op-node stands, and what it tells consensus. */
#include "supervisor/conductor/observe/op_node_place.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define S UINT64_C(1000000000)
#define THEN (500 * S)

static struct place place;
static struct msg_health health;
static struct page_consensus page;

static struct block_id block(uint64_t number)
{
    return (struct block_id){.number = number, .hash = {(uint8_t)number}};
}

/* op-node went back from 10 to 7, and its L1 head is 50. Consensus has not heard of that yet. */
static int setup(void **state)
{
    (void)state;
    place = (struct place){0};
    health = (struct msg_health){.node_reachable = 1,
                                 .unsafe_head = block(7),
                                 .left_head = block(10),
                                 .left_for = block(7),
                                 .facts.node_l1.head = block(50)};
    page = (struct page_consensus){.placed_head = block(10)};
    place_note_back(&place, &health, THEN);
    return 0;
}

static struct msg_self_record report(void)
{
    struct msg_self_record record = {0};
    place_report(&place, &health, &record);
    return record;
}

static void test_a_placement_is_about_one_head(void **state)
{
    static const struct {
        uint64_t placement, placed, head;
        enum placement want;
    } rows[] = {
        {PLACED_ON_CHAIN, 10, 7, PLACED_IN_DOUBT}, /* it must not get the blocks back meanwhile */
        {PLACED_DOOMED, 10, 7, PLACED_IN_DOUBT},
        {PLACED_ON_CHAIN, 7, 7, PLACED_ON_CHAIN},
        {PLACED_LEFT, 7, 7, PLACED_LEFT},
        {PLACED_DOOMED, 10, 11, PLACED_DOOMED}, /* on top of it */
        {PLACED_DEAD, 10, 5, PLACED_ON_CHAIN},  /* no reset for a head that it has left */
        {PLACED_DEAD, 10, 0, PLACED_DEAD},      /* it resets, and has no head */
        {99, 10, 10, PLACED_ON_CHAIN},          /* the page may hold garbage */
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)setup(state);
        page.placement = rows[i].placement;
        page.placed_head = block(rows[i].placed);
        health.unsafe_head = block(rows[i].head);
        place_update(&place, &health, &page, THEN);
        if (place.placement != rows[i].want)
            fail_msg("row %zu: %d", i, (int)place.placement);
    }
}

static void test_that_it_went_back_expires(void **state)
{
    (void)state;
    place_update(&place, &health, &page, THEN + 60 * S);
    assert_int_equal(report().went_back.number, 7);
    assert_int_equal(report().went_back_from.number, 10);
    place_update(&place, &health, &page, THEN + 120 * S);
    assert_false(hash_is_known(report().went_back.hash));
    assert_int_equal(report().went_back_ns, 0);
}

static void test_a_silent_op_node_is_no_evidence(void **state)
{
    (void)state;
    health.facts.ancestor = block(5);
    health.facts.endpoint.head = block(51);
    assert_int_equal(report().facts.node_l1.head.number, 50);
    health.node_reachable = 0;
    assert_int_equal(report().facts.node_l1.head.number, 0);
    assert_int_equal(report().facts.ancestor.number, 0);
    assert_int_equal(report().went_back.number, 0);
    assert_int_equal(report().facts.endpoint.head.number, 51); /* --l1.rpc does not need it */
}

static void test_a_head_is_not_reported_with_the_chain_of_an_earlier_op_node(void **state)
{
    (void)state;
    health.facts.chain.l2_id = 7;
    health.is_identified = 1;
    assert_int_equal(report().facts.chain.l2_id, 7);
    health.is_identified = health.node_reachable = 0; /* its head is the old one, too */
    assert_int_equal(report().facts.chain.l2_id, 7);
    health.node_reachable = 1;
    assert_int_equal(report().facts.chain.l2_id, 0);
}

static void test_a_skip_ends_the_word_of_its_block_and_a_break_ends_all(void **state)
{
    (void)state;
    health.facts.node_l1.head = block(51);
    place_update(&place, &health, &page, THEN + S);
    assert_int_equal(report().went_back_ns, THEN);
    health.l1_jumps++;
    place_update(&place, &health, &page, THEN + S);
    assert_int_equal(report().went_back_ns, 0);
    assert_int_equal(report().went_back.number, 7);
    health.l1_breaks++;
    place_update(&place, &health, &page, THEN + S);
    assert_false(hash_is_known(report().went_back.hash));
    assert_int_equal(place.placement, PLACED_ON_CHAIN);
}

static void test_a_repeat_is_the_same_block_on_a_later_head_of_one_branch(void **state)
{
    static const struct {
        uint64_t left_for, l1_head, l1_breaks, passed_s;
        bool want;
    } rows[] = {
        {7, 51, 0, 12, true},  {7, 50, 0, 12, false},  {6, 51, 0, 12, false},
        {7, 51, 1, 12, false}, {7, 51, 0, 120, false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)setup(state);
        assert_false(report().went_back_again);
        place_update(&place, &health, &page, THEN + rows[i].passed_s * S);
        health.left_for = block(rows[i].left_for);
        health.facts.node_l1.head = block(rows[i].l1_head);
        health.l1_jumps = health.l1_breaks = rows[i].l1_breaks;
        for (unsigned k = 0; k < 2; k++) { /* once more on that L1 head changes nothing */
            place_note_back(&place, &health, THEN + rows[i].passed_s * S);
            if ((report().went_back_again != 0) != rows[i].want)
                fail_msg("row %zu, time %u", i, k);
        }
        health.l1_jumps++;
        assert_false(report().went_back_again);
    }
}

static void test_when_going_back_once_more_would_prove_more(void **state)
{
    static const struct {
        uint64_t l1_head, l1_jumps, broke_at;
        bool is_repeated, want;
    } rows[] = {
        {50, 0, 0, false, false},  {51, 0, 0, false, true}, {51, 0, 45, false, true}, /* an earlier reorg */
        {51, 0, 46, false, false}, {51, 0, 0, true, false}, {53, 1, 46, true, true},
    };
    (void)state;
    health.unsafe_origin = block(45);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        health.facts.node_l1.head = block(rows[i].l1_head);
        health.l1_jumps = rows[i].l1_jumps;
        health.facts.l1_broke_at = rows[i].broke_at;
        place.is_repeated = rows[i].is_repeated;
        if (place_is_outdated(&place, &health) != rows[i].want)
            fail_msg("row %zu", i);
    }
}

#define T(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_a_placement_is_about_one_head),
        T(test_that_it_went_back_expires),
        T(test_a_silent_op_node_is_no_evidence),
        T(test_a_head_is_not_reported_with_the_chain_of_an_earlier_op_node),
        T(test_a_skip_ends_the_word_of_its_block_and_a_break_ends_all),
        T(test_a_repeat_is_the_same_block_on_a_later_head_of_one_branch),
        T(test_when_going_back_once_more_would_prove_more),
    };
    return cmocka_run_group_tests_name("op-node's place", tests, NULL, NULL);
}
