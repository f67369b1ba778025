/* The choice of a transfer's target. */
#include "supervisor/conductor/decide/choose_target.h"
#include "supervisor/conductor/observe/clock_check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct page_consensus *page;
static struct choose_history history;

static int setup(void **state)
{
    (void)state;
    page = calloc(1, sizeof *page);
    memset(&history, 0, sizeof history);
    page->head_valid = 1;
    page->head.number = 100;
    return page == NULL;
}

static int teardown(void **state)
{
    (void)state;
    free(page);
    return 0;
}

static struct page_server *add(const char *id, enum ready_reason reason, uint64_t head)
{
    struct page_server *s = &page->servers[page->server_count++];
    snprintf(s->id, sizeof s->id, "%s", id);
    snprintf(s->addr, sizeof s->addr, "%s:1", id);
    s->record.reason = reason;
    s->record.unsafe_head.number = head;
    return s;
}

static void expect(enum choose_class want, const char *id)
{
    unsigned index = 0;
    assert_int_equal(choose_target(page, "self", &history, 1000, false, &index), want);
    if (id != NULL)
        assert_string_equal(page->servers[index].id, id);
}

static void test_nobody(void **state)
{
    (void)state;
    expect(CHOOSE_NONE, NULL);
    add("self", READY_OK, 100);
    expect(CHOOSE_NONE, NULL);
}

static void test_only_reachable_voters(void **state)
{
    (void)state;
    add("self", READY_OK, 100);
    add("nonvoter", READY_OK, 100)->suffrage = SUFFRAGE_NONVOTER;
    add("silent", READY_OK, 100)->contact_age_ms = 5000;
    add("old", READY_OK, 100)->record_age_ms = UINT64_MAX;
    add("paused", READY_OK, 100)->record.paused = 1;
    expect(CHOOSE_NONE, NULL);
    add("good", READY_OK, 90);
    expect(CHOOSE_READY, "good");
}

static void test_ready_before_near(void **state)
{
    (void)state;
    add("near", READY_UNHEALTHY, 100);
    expect(CHOOSE_FALLBACK, "near");
    add("ready", READY_OK, 40);
    expect(CHOOSE_READY, "ready");
}

static void test_classes(void **state)
{
    (void)state;
    for (unsigned r = 0; r < READY_REASON_COUNT; r++) {
        bool ready = r == READY_OK;
        bool fallback = r == READY_UNKNOWN || r == READY_UNHEALTHY || r == READY_LAGGING || r == READY_COMPARING ||
                        r == READY_HELD_DOWN;

        page->server_count = 0;
        memset(page->servers, 0, sizeof page->servers);
        add("x", (enum ready_reason)r, 100);
        bool last = r == READY_OTHER_BRANCH;
        expect(ready ? CHOOSE_READY : fallback ? CHOOSE_FALLBACK : last ? CHOOSE_LAST : CHOOSE_NONE, NULL);
    }
}

static void test_held_down_is_between(void **state)
{
    (void)state;
    add("a", READY_UNHEALTHY, 100);
    add("b", READY_HELD_DOWN, 50);
    expect(CHOOSE_FALLBACK, "b");
    add("c", READY_OK, 40);
    expect(CHOOSE_READY, "c");
}

static void test_order(void **state)
{
    (void)state;
    add("c", READY_OK, 100);
    add("b", READY_OK, 100);
    add("a", READY_OK, 98);
    expect(CHOOSE_READY, "b");
    choose_note(&history.failed, "b", 2000);
    expect(CHOOSE_READY, "c");
    choose_note(&history.failed, "c", 2000);
    expect(CHOOSE_READY, "a");
    choose_note(&history.failed, "a", 2000);
    expect(CHOOSE_READY, "b");
    choose_forget(&history.failed, "c");
    expect(CHOOSE_READY, "c");
}

/* Consensus refuses a first block below any node's head. So only the node with the highest head can begin. */
static void test_the_first_head(void **state)
{
    (void)state;
    add("high", READY_UNHEALTHY, 101);
    add("low", READY_UNHEALTHY, 100);
    choose_note(&history.bad_leaders, "high", 500);
    expect(CHOOSE_FALLBACK, "low");
    page->head_valid = 0;
    expect(CHOOSE_FALLBACK, "high");
}

/* When no voter is ready, they take turns. A voter that is held down does not get a second turn before the others. */
static void test_whose_turn_it_is(void **state)
{
    (void)state;
    add("a", READY_UNHEALTHY, 100);
    add("b", READY_UNHEALTHY, 100);
    add("c", READY_UNHEALTHY, 90);
    expect(CHOOSE_FALLBACK, "a");
    choose_note(&history.bad_leaders, "a", 500);
    expect(CHOOSE_FALLBACK, "b");
    choose_note(&history.bad_leaders, "b", 600);
    expect(CHOOSE_FALLBACK, "c");
    choose_note(&history.bad_leaders, "c", 700);
    expect(CHOOSE_FALLBACK, "a");
    choose_note(&history.bad_leaders, "a", 800);
    expect(CHOOSE_FALLBACK, "b");
    choose_forget(&history.bad_leaders, "c");
    expect(CHOOSE_FALLBACK, "c");
    page->servers[1].record.reason = READY_HELD_DOWN;
    expect(CHOOSE_FALLBACK, "c");
    /* A ready voter still comes first. */
    page->servers[0].record.reason = READY_OK;
    expect(CHOOSE_READY, "a");
    for (unsigned i = 0; i < 3 * CLUSTER_SERVERS_MAX; i++) {
        char id[16];

        snprintf(id, sizeof id, "n%u", i);
        choose_note(&history.bad_leaders, id, 900);
        assert_true(history.bad_leaders.count <= CLUSTER_SERVERS_MAX);
    }
}

/* An op-node above the consensus head cannot start on it. */
static void test_ahead_is_not_ready(void **state)
{
    (void)state;
    add("a", READY_OK, 101);
    expect(CHOOSE_FALLBACK, "a");
    add("b", READY_OK, 103);
    expect(CHOOSE_FALLBACK, "a");
    add("c", READY_OK, 40);
    expect(CHOOSE_READY, "c");
}

/* The first consensus head must not be below the head of any op-node. */
static void test_the_highest_without_a_head(void **state)
{
    (void)state;
    page->head_valid = 0;
    add("a", READY_OK, 50);
    add("b", READY_OK, 70);
    expect(CHOOSE_READY, "b");
}

static void test_failures_are_forgotten(void **state)
{
    (void)state;
    add("a", READY_OK, 100);
    add("b", READY_OK, 100);
    choose_note(&history.failed, "a", 1000); /* this has just expired */
    expect(CHOOSE_READY, "a");
    for (unsigned i = 0; i < 3 * CLUSTER_SERVERS_MAX; i++) {
        char id[16];

        snprintf(id, sizeof id, "n%u", i);
        choose_note(&history.failed, id, 5000);
        assert_true(history.failed.count <= CLUSTER_SERVERS_MAX);
    }
    choose_note(&history.failed, "a", 5000);
    expect(CHOOSE_READY, "b");
}

static void test_too_many_servers(void **state)
{
    (void)state;
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++)
        add("self", READY_OK, 100);
    page->server_count = UINT64_MAX;
    expect(CHOOSE_NONE, NULL);
}

/* ---- clocks ---- */

#define WALL UINT64_C(1700000000000)

static void add_clock(const char *id, int64_t ahead_ms, uint64_t age_ms)
{
    struct page_server *s = add(id, READY_OK, 100);
    s->record.wall_ms = (uint64_t)((int64_t)(WALL - age_ms) + ahead_ms);
    s->record_age_ms = age_ms;
}

static int64_t offset(void)
{
    int64_t offset_ms;
    (void)clock_compare(page, "self", WALL, &offset_ms);
    return offset_ms;
}

static void test_clock_offset(void **state)
{
    int64_t hour = 3600000;
    (void)state;
    assert_int_equal(offset(), 0);
    add_clock("self", 5 * hour, 0);
    assert_int_equal(offset(), 0);
    add_clock("silent", hour, 1600);
    add("old", READY_OK, 100)->record_age_ms = UINT64_MAX;
    add("without", READY_OK, 100);
    assert_int_equal(offset(), 0);
    /* two clocks: either may be wrong */
    add_clock("a", hour, 200);
    assert_int_equal(offset(), -hour);
    /* three clocks: the odd one is wrong */
    add_clock("b", 30, 100);
    assert_int_equal(offset(), -30);
    page->servers[page->server_count - 1].record.wall_ms += (uint64_t)hour;
    assert_int_equal(offset(), -hour);
    /* four clocks, two against two: either pair may be wrong */
    add_clock("c", -20, 0);
    assert_int_equal(offset(), -hour);
    add_clock("d", 0, 0);
    assert_in_range((uint64_t)(offset() + 100), 0, 200);
}

/* With three to five members and any set of wrong clocks, the majority decides, if there is one. */
static void test_clock_majority(void **state)
{
    (void)state;
    for (unsigned others = 2; others <= 4; others++) {
        for (unsigned wrong = 0; wrong < 1u << (others + 1); wrong++) {
            bool self_wrong = (wrong & 1) != 0;
            unsigned wrong_count = 0;

            page->server_count = 0;
            memset(page->servers, 0, sizeof page->servers);
            for (unsigned i = 0; i <= others; i++)
                wrong_count += wrong >> i & 1;
            for (unsigned i = 1; i <= others; i++) {
                bool is_wrong = (wrong >> i & 1) != 0;

                add_clock("x", is_wrong == self_wrong ? 0 : is_wrong ? 3600000 : -3600000, 150);
            }
            if (wrong_count * 2 < others + 1)
                assert_int_equal(clock_is_trusted(offset(), true), !self_wrong);
            if (wrong_count * 2 > others + 1)
                assert_int_equal(clock_is_trusted(offset(), true), self_wrong);
            if (wrong_count * 2 == others + 1)
                assert_false(clock_is_trusted(offset(), true));
        }
    }
}

static void test_clock_trust_does_not_flicker(void **state)
{
    (void)state;
    assert_true(clock_is_trusted(-CLOCK_DISTRUST_MS, true));
    assert_false(clock_is_trusted(-CLOCK_DISTRUST_MS - 1, true));
    assert_false(clock_is_trusted(CLOCK_TRUST_MS + 1, false));
    assert_true(clock_is_trusted(CLOCK_TRUST_MS, false));
}

/* "a" always reports that it is ready, but cannot sequence when it leads. */
static void test_an_idle_leader_does_not_go_by_words(void **state)
{
    unsigned index = 0;
    (void)state;
    add("a", READY_OK, 100);
    add("b", READY_UNHEALTHY, 90);
    choose_note(&history.bad_leaders, "a", 500);
    expect(CHOOSE_READY, "a");
    assert_int_equal(choose_target(page, "self", &history, 1000, true, &index), CHOOSE_FALLBACK);
    assert_string_equal(page->servers[index].id, "b");
}

static void expect_when_idle(enum choose_class want, const char *id)
{
    unsigned index = 0;
    assert_int_equal(choose_target(page, "self", &history, 1000, true, &index), want);
    assert_string_equal(page->servers[index].id, id);
}

static void test_a_voter_on_another_branch_gets_its_turn(void **state)
{
    (void)state;
    add("a", READY_OK, 100);
    add("b", READY_OTHER_BRANCH, 90);
    add("c", READY_UNHEALTHY, 100);
    choose_note(&history.bad_leaders, "a", 500);
    expect_when_idle(CHOOSE_FALLBACK, "c");
    choose_note(&history.bad_leaders, "c", 600);
    expect_when_idle(CHOOSE_LAST, "b");
    choose_note(&history.bad_leaders, "b", 700);
    expect_when_idle(CHOOSE_FALLBACK, "a");
    page->servers[0].record.paused = 1;
    choose_forget(&history.bad_leaders, "b");
    expect_when_idle(CHOOSE_LAST, "b");
    expect(CHOOSE_FALLBACK, "c"); /* a leader that sequences goes by the class alone */
}

static void test_a_failure_on_other_blocks_is_excused_once_it_has_left_them(void **state)
{
    (void)state;
    add("a", READY_OTHER_BRANCH, 100);
    add("b", READY_OTHER_BRANCH, 90);
    choose_note(&history.bad_leaders, "a", 500);
    choose_note(&history.astray, "a", 500);
    expect_when_idle(CHOOSE_LAST, "b");
    page->servers[0].record.reason = READY_OK;
    expect_when_idle(CHOOSE_READY, "a");
}

static void test_priority_counts_until_it_fails(void **state)
{
    (void)state;
    add("a", READY_OK, 100);
    add("b", READY_OK, 99)->record.priority = 1;
    add("c", READY_OK, 99)->record.priority = 2;
    expect(CHOOSE_READY, "c");
    choose_note(&history.bad_leaders, "c", 999);
    expect(CHOOSE_READY, "b");
    choose_note(&history.failed, "b", 2000);
    expect(CHOOSE_READY, "a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_nobody, setup, teardown),
        cmocka_unit_test_setup_teardown(test_only_reachable_voters, setup, teardown),
        cmocka_unit_test_setup_teardown(test_ready_before_near, setup, teardown),
        cmocka_unit_test_setup_teardown(test_classes, setup, teardown),
        cmocka_unit_test_setup_teardown(test_an_idle_leader_does_not_go_by_words, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_voter_on_another_branch_gets_its_turn, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_failure_on_other_blocks_is_excused_once_it_has_left_them, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_held_down_is_between, setup, teardown),
        cmocka_unit_test_setup_teardown(test_order, setup, teardown),
        cmocka_unit_test_setup_teardown(test_the_first_head, setup, teardown),
        cmocka_unit_test_setup_teardown(test_whose_turn_it_is, setup, teardown),
        cmocka_unit_test_setup_teardown(test_ahead_is_not_ready, setup, teardown),
        cmocka_unit_test_setup_teardown(test_the_highest_without_a_head, setup, teardown),
        cmocka_unit_test_setup_teardown(test_failures_are_forgotten, setup, teardown),
        cmocka_unit_test_setup_teardown(test_too_many_servers, setup, teardown),
        cmocka_unit_test_setup_teardown(test_clock_offset, setup, teardown),
        cmocka_unit_test_setup_teardown(test_clock_majority, setup, teardown),
        cmocka_unit_test(test_clock_trust_does_not_flicker),
        cmocka_unit_test_setup_teardown(test_priority_counts_until_it_fails, setup, teardown),
    };
    return cmocka_run_group_tests_name("choose", tests, NULL, NULL);
}
