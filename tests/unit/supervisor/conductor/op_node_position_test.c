/* What the supervisor remembers about the position of op-node's head, and what it tells consensus. */
#include "supervisor/conductor/observe/op_node_position.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define S UINT64_C(1000000000)
#define THEN (500 * S)

static struct op_node_position tracked;
static struct msg_health health;
static struct page_consensus page;

static struct block_id block(uint64_t number)
{
    return (struct block_id){.number = number, .hash = {(uint8_t)number}};
}

/* op-node rewound from 10 to 7, and its L1 head is 50. Consensus has not assessed that yet. */
static int setup(void **state)
{
    (void)state;
    tracked = (struct op_node_position){0};
    health = (struct msg_health){.node_reachable = 1,
                                 .unsafe_head = block(7),
                                 .rewound_from = block(10),
                                 .rewound_to = block(7),
                                 .facts.node_l1.head = block(50)};
    page = (struct page_consensus){.assessed_head = block(10)};
    position_note_rewind(&tracked, &health, THEN);
    return 0;
}

static struct msg_status_report report(void)
{
    struct msg_status_report record = {0};
    position_fill_report(&tracked, &health, &record);
    return record;
}

static uint64_t orphaned_since(enum head_position kind, uint64_t now_ns)
{
    page = (struct page_consensus){.assessed_head = block(7), .head_position = kind};
    position_update(&tracked, &health, &page, now_ns);
    return tracked.orphaned_ns;
}

static void test_a_lapse_of_the_evidence_does_not_restart_the_time_on_orphaned_blocks(void **state)
{
    (void)state;
    assert_int_equal(orphaned_since(POSITION_ON_ORPHANED, THEN), THEN);
    (void)orphaned_since(POSITION_ON_CHAIN, THEN + S);
    assert_int_equal(orphaned_since(POSITION_ON_ORPHANED, THEN + (2 * S)), THEN);
    assert_int_equal(orphaned_since(POSITION_REWOUND, THEN + (3 * S)), 0);
}

static void test_a_position_is_about_one_head(void **state)
{
    static const struct {
        uint64_t position, assessed, head;
        enum head_position want;
    } rows[] = {
        {POSITION_ON_CHAIN, 10, 7, POSITION_REWOUND}, /* it must not get the blocks back meanwhile */
        {POSITION_ON_ORPHANED, 10, 7, POSITION_REWOUND},
        {POSITION_ON_CHAIN, 7, 7, POSITION_ON_CHAIN},
        {POSITION_BELOW_ORPHANED, 7, 7, POSITION_BELOW_ORPHANED},
        {POSITION_ON_ORPHANED, 10, 11, POSITION_ON_ORPHANED},  /* on top of it */
        {POSITION_ON_DISCARDED, 10, 5, POSITION_ON_CHAIN},     /* no reset for a head that op-node has abandoned */
        {POSITION_ON_DISCARDED, 10, 0, POSITION_ON_DISCARDED}, /* it resets, and has no head */
        {99, 10, 10, POSITION_ON_CHAIN},                       /* the page may hold garbage */
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)setup(state);
        page.head_position = rows[i].position;
        page.assessed_head = block(rows[i].assessed);
        health.unsafe_head = block(rows[i].head);
        position_update(&tracked, &health, &page, THEN);
        if (tracked.kind != rows[i].want)
            fail_msg("row %zu: %d", i, (int)tracked.kind);
    }
}

static void test_a_rewind_expires_as_evidence(void **state)
{
    (void)state;
    position_update(&tracked, &health, &page, THEN + 60 * S);
    assert_int_equal(report().rewound_to.number, 7);
    assert_int_equal(report().rewound_from.number, 10);
    position_update(&tracked, &health, &page, THEN + 120 * S);
    assert_false(hash_is_known(report().rewound_to.hash));
    assert_int_equal(report().rewound_ns, 0);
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
    assert_int_equal(report().rewound_to.number, 0);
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

static void test_an_l1_skip_weakens_a_rewind_and_an_l1_reorg_voids_it(void **state)
{
    (void)state;
    health.facts.node_l1.head = block(51);
    position_update(&tracked, &health, &page, THEN + S);
    assert_int_equal(report().rewound_ns, THEN);
    health.l1_discontinuity_count++;
    position_update(&tracked, &health, &page, THEN + S);
    assert_int_equal(report().rewound_ns, 0);
    assert_int_equal(report().rewound_to.number, 7);
    health.l1_reorg_count++;
    position_update(&tracked, &health, &page, THEN + S);
    assert_false(hash_is_known(report().rewound_to.hash));
    assert_int_equal(tracked.kind, POSITION_ON_CHAIN);
}

static void test_a_repeat_is_the_same_block_on_a_later_head_of_one_branch(void **state)
{
    static const struct {
        uint64_t left_for, l1_head, l1_reorg_count, passed_s;
        bool want;
    } rows[] = {
        {7, 51, 0, 12, true},  {7, 50, 0, 12, false},  {6, 51, 0, 12, false},
        {7, 51, 1, 12, false}, {7, 51, 0, 120, false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)setup(state);
        assert_false(report().is_rewind_repeated);
        position_update(&tracked, &health, &page, THEN + rows[i].passed_s * S);
        health.rewound_to = block(rows[i].left_for);
        health.facts.node_l1.head = block(rows[i].l1_head);
        health.l1_discontinuity_count = health.l1_reorg_count = rows[i].l1_reorg_count;
        for (unsigned k = 0; k < 2; k++) { /* once more on that L1 head changes nothing */
            position_note_rewind(&tracked, &health, THEN + rows[i].passed_s * S);
            if ((report().is_rewind_repeated != 0) != rows[i].want)
                fail_msg("row %zu, time %u", i, k);
        }
        health.l1_discontinuity_count++;
        assert_false(report().is_rewind_repeated);
    }
}

static void test_when_another_rewind_would_prove_more(void **state)
{
    static const struct {
        uint64_t l1_head, l1_discontinuity_count, broke_at;
        bool is_repeated, want;
    } rows[] = {
        {50, 0, 0, false, false}, {51, 0, 0, false, true},
        {51, 0, 46, false, true}, /* The other voters may not have seen this reorg. */
        {51, 0, 0, true, false},  {53, 1, 46, true, true},
    };
    (void)state;
    health.unsafe_origin = block(45);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        health.facts.node_l1.head = block(rows[i].l1_head);
        health.l1_discontinuity_count = rows[i].l1_discontinuity_count;
        health.facts.l1_reorg_number = rows[i].broke_at;
        tracked.is_repeated = rows[i].is_repeated;
        if (position_is_rewind_outdated(&tracked, &health) != rows[i].want)
            fail_msg("row %zu", i);
    }
}

#define T(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_a_position_is_about_one_head),
        T(test_a_lapse_of_the_evidence_does_not_restart_the_time_on_orphaned_blocks),
        T(test_a_rewind_expires_as_evidence),
        T(test_a_silent_op_node_is_no_evidence),
        T(test_a_head_is_not_reported_with_the_chain_of_an_earlier_op_node),
        T(test_an_l1_skip_weakens_a_rewind_and_an_l1_reorg_voids_it),
        T(test_a_repeat_is_the_same_block_on_a_later_head_of_one_branch),
        T(test_when_another_rewind_would_prove_more),
    };
    return cmocka_run_group_tests_name("op-node's place", tests, NULL, NULL);
}
