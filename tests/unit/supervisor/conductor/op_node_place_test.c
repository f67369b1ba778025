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
    assert_int_equal(report().builds_anew_ns, 0);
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

/* A sequencer whose commit is refused sends the same block again. That says nothing about a newer L1 head. */
static void test_a_block_speaks_only_for_the_l1_head_that_it_began_on(void **state)
{
    (void)state;
    assert_int_equal(report().builds_anew_ns, THEN);
    health.facts.node_l1.head = block(51);
    assert_false(place_builds_anew(&place, &health));
    assert_int_equal(report().builds_anew_ns, 0);
    place_note_start(&place, &health.facts.node_l1.head, THEN + S);
    assert_int_equal(report().builds_anew_ns, THEN + S);
}

/* op-node may meet another branch of L1 up to 12 s before it asks for L1's head again. */
static void test_the_l1_head_may_be_older_than_the_reason_to_go_back(void **state)
{
    (void)state;
    assert_false(report().is_l1_head_news);
    health.facts.node_l1.head = block(51);
    assert_true(report().is_l1_head_news);
}

#define T(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_a_placement_is_about_one_head),
        T(test_that_it_went_back_expires),
        T(test_a_silent_op_node_is_no_evidence),
        T(test_a_block_speaks_only_for_the_l1_head_that_it_began_on),
        T(test_the_l1_head_may_be_older_than_the_reason_to_go_back),
    };
    return cmocka_run_group_tests_name("op-node's place", tests, NULL, NULL);
}
