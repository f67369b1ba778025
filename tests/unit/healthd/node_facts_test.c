/* What follows from op-node's statuses: its view of L1 (l1_heads.h), and its rewinds. The chain has the origins
 * 25 to 29 of fork 1. */
#include "healthd/checks/reorg_evidence.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct node_facts facts;
static struct msg_health health;
static struct node_status status;

static struct block_id block(uint64_t number, uint8_t fork)
{
    return (struct block_id){.number = number, .hash = {fork, (uint8_t)number, (uint8_t)(number >> 8)}};
}

static void ask(uint64_t first, uint64_t count)
{
    struct msg_evidence_query q = {.first_origin = first, .origin_count = count};
    for (uint64_t i = 0; i < count && i < ORIGINS_NEWEST_MAX; i++)
        memcpy(q.origins[i], block(first + i, 1).hash, HASH_SIZE);
    node_facts_set_query(&facts, &q, &health);
}

static void see_l1(uint64_t number, uint8_t fork, uint8_t parent_fork)
{
    status.l1_head = number != 0 ? block(number, fork) : (struct block_id){0};
    memset(status.l1_parent_hash, 0, HASH_SIZE);
    if (parent_fork != 0)
        memcpy(status.l1_parent_hash, block(number - 1, parent_fork).hash, HASH_SIZE);
    node_facts_note_status(&facts, &status, &health);
}

/* 0: it resets, and has no head. */
static void see_head(uint64_t number)
{
    status.unsafe_head = number != 0 ? block(number, 1) : (struct block_id){0};
    node_facts_note_status(&facts, &status, &health);
}

/* op-node is on block 119, and has seen the L1 heads 26 to 28. */
static int setup(void **state)
{
    (void)state;
    memset(&facts, 0, sizeof facts);
    health = (struct msg_health){0};
    status = (struct node_status){.unsafe_head = block(119, 1)};
    ask(25, 5);
    for (uint64_t number = 26; number <= 28; number++)
        see_l1(number, 1, 1);
    return 0;
}

static void test_the_next_l1_head(void **state)
{
    static const struct {
        const char *what;
        uint64_t number;
        uint8_t fork, parent_fork; /* 0: it does not name its parent */
        bool breaks;
        uint64_t head, confirmed, lost;
    } rows[] = {
        {"the next one", 29, 1, 1, false, 29, 29, 0},
        {"the same again", 28, 1, 1, false, 28, 28, 0},
        {"a late answer", 27, 1, 1, false, 28, 28, 0},
        {"none", 0, 0, 0, false, 28, 28, 0},
        {"a skip to the child of an origin", 30, 1, 1, false, 30, 29, 0},
        {"a skip past all origins", 31, 1, 1, false, 31, 0, 0},
        {"a skip to another branch", 31, 2, 2, false, 31, 0, 0},
        {"another block at the same height", 28, 2, 1, true, 28, 27, 28},
        {"another block further down", 27, 2, 1, true, 27, 26, 27},
        {"another next one than the chain has", 29, 2, 1, false, 29, 28, 29},
        {"another parent, so the depth is not known", 29, 2, 2, true, 29, 0, 0},
        {"no parent", 29, 2, 0, false, 29, 0, 0},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct l1_view *v = &health.facts.node_l1;
        (void)setup(state);
        see_l1(rows[i].number, rows[i].fork, rows[i].parent_fork);
        if (health.facts.l1_reorg_number != (rows[i].breaks ? rows[i].number : 0) || v->head.number != rows[i].head ||
            v->confirmed.number != rows[i].confirmed || v->replaced.number != rows[i].lost)
            fail_msg("%s: confirmed %u, lost %u", rows[i].what, (unsigned)v->confirmed.number,
                     (unsigned)v->replaced.number);
        if (rows[i].lost == 0)
            continue;
        assert_memory_equal(v->replaced.hash, block(rows[i].lost, 1).hash, HASH_SIZE);
        assert_memory_equal(v->replacement_hash, block(rows[i].lost, 2).hash, HASH_SIZE);
    }
}

static void test_l1_returns_to_its_old_branch(void **state)
{
    (void)state;
    see_l1(28, 2, 1);
    see_l1(29, 2, 2);
    assert_int_equal(health.facts.node_l1.replaced.number, 28);
    assert_memory_equal(health.facts.node_l1.parent_hash, block(28, 2).hash, HASH_SIZE);
    see_l1(30, 1, 1);
    assert_int_equal(health.facts.node_l1.replaced.number, 0);
    assert_int_equal(health.facts.node_l1.confirmed.number, 29);
}

static void test_old_heads_are_forgotten_and_not_mixed_up(void **state)
{
    (void)state;
    for (uint64_t number = 29; number <= 172 + L1_HEADS_MAX; number++)
        see_l1(number, 1, 1);
    assert_int_equal(health.facts.node_l1.confirmed.number, 0);
    assert_int_equal(health.facts.node_l1.replaced.number, 0);
    ask(170, 10);
    assert_int_equal(health.facts.node_l1.confirmed.number, 179);
    ask(170, UINT64_MAX); /* more than a query can hold */
    assert_int_equal(health.facts.node_l1.confirmed.number, 170 + ORIGINS_NEWEST_MAX - 1);
    ask(0, 0);
    assert_int_equal(health.facts.node_l1.confirmed.number, 0);
}

static void test_an_l1_reorg_is_remembered_across_a_reset(void **state)
{
    (void)state;
    see_l1(28, 2, 1);
    see_l1(29, 2, 2);
    see_head(0);
    see_head(111);
    assert_int_equal(health.facts.l1_reorg_number, 28);
}

static void test_an_l1_reorg_is_forgotten_after_two_further_origins(void **state)
{
    (void)state;
    status.unsafe_origin = block(25, 1);
    see_l1(28, 2, 1);
    status.unsafe_origin = block(26, 1);
    see_head(120);
    assert_int_equal(health.facts.l1_reorg_number, 28);
    status.unsafe_origin = block(27, 1);
    see_head(121);
    assert_int_equal(health.facts.l1_reorg_number, 0);
    see_l1(28, 3, 1);
    assert_int_equal(health.facts.l1_reorg_number, 28);
}

static void test_a_rewind_is_reported(void **state)
{
    (void)state;
    see_head(0);
    see_head(119); /* a reset that kept the head */
    assert_int_equal(health.rewind_count, 0);
    see_head(0);
    see_head(111);
    see_head(111);
    assert_int_equal(health.rewind_count, 1);
    assert_int_equal(health.rewound_from.number, 119);
    assert_int_equal(health.rewound_to.number, 111);
}

static void test_a_possible_loss_of_blocks_is_no_rewind(void **state)
{
    (void)state;
    facts.may_have_lost_blocks = true;
    see_head(119);
    see_head(111);
    see_head(107);
    assert_int_equal(health.rewind_count, 0);
    see_head(115);
    see_head(111);
    assert_int_equal(health.rewind_count, 1);
}

static void test_the_ancestor_is_that_of_one_head(void **state)
{
    (void)state;
    health.facts.ancestor = block(110, 1);
    see_head(119);
    assert_int_equal(health.facts.ancestor.number, 110);
    status.unsafe_head = block(119, 2);
    node_facts_note_status(&facts, &status, &health);
    assert_int_equal(health.facts.ancestor.number, 0);
}

static void test_l1_reorgs_and_skips_are_counted(void **state)
{
    static const struct {
        uint64_t number;
        uint8_t fork, parent_fork;
        uint64_t breaks, jumps;
    } rows[] = {
        {29, 1, 1, 0, 0}, {28, 1, 1, 0, 0}, {27, 1, 1, 0, 0}, {0, 0, 0, 0, 0}, /* on one branch */
        {30, 1, 1, 0, 1}, {31, 2, 2, 0, 1},                                    /* skips */
        {28, 2, 1, 1, 1}, {29, 2, 2, 1, 1},                                    /* breaks */
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)setup(state);
        uint64_t jumps = health.l1_discontinuity_count;
        for (unsigned k = 0; k < 2; k++) /* each status repeats the head */
            see_l1(rows[i].number, rows[i].fork, rows[i].parent_fork);
        if (health.l1_reorg_count != rows[i].breaks || health.l1_discontinuity_count - jumps != rows[i].jumps)
            fail_msg("row %zu", i);
    }
}

static void test_a_loss_of_blocks_explains_one_rewind_from_a_replayed_block(void **state)
{
    const struct block_id next = block(120, 1);
    (void)state;
    see_head(119);
    facts.may_have_lost_blocks = true;
    for (uint64_t rewinds = 0; rewinds < 3; rewinds++) {
        node_facts_note_posted(&facts, &next);
        see_head(0);
        see_head(119);
        assert_int_equal(health.rewind_count, rewinds);
    }
}

static void test_a_rewind_from_a_block_that_no_status_has_shown(void **state)
{
    const struct block_id none = {0}, next = block(120, 1);
    (void)state;
    node_facts_note_posted(&facts, &none);
    see_head(119);
    assert_int_equal(health.rewind_count, 0);
    node_facts_note_posted(&facts, &next);
    node_facts_note_posted(&facts, &none);
    see_head(0);
    see_head(119);
    assert_int_equal(health.rewind_count, 1);
    assert_int_equal(health.rewound_from.number, 120);
    assert_int_equal(health.rewound_to.number, 119);
}

#define T(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_the_next_l1_head),
        T(test_l1_returns_to_its_old_branch),
        T(test_old_heads_are_forgotten_and_not_mixed_up),
        T(test_an_l1_reorg_is_remembered_across_a_reset),
        T(test_an_l1_reorg_is_forgotten_after_two_further_origins),
        T(test_a_rewind_is_reported),
        T(test_a_possible_loss_of_blocks_is_no_rewind),
        T(test_the_ancestor_is_that_of_one_head),
        T(test_l1_reorgs_and_skips_are_counted),
        T(test_a_loss_of_blocks_explains_one_rewind_from_a_replayed_block),
        T(test_a_rewind_from_a_block_that_no_status_has_shown),
    };
    return cmocka_run_group_tests_name("node facts", tests, NULL, NULL);
}
