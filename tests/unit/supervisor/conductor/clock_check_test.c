/* Whether this machine's clock is trusted, by those of its peers. */
#include "supervisor/conductor/observe/clock_check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct page_consensus page;

static struct page_server *add(const char *id)
{
    struct page_server *s = &page.servers[page.server_count++];
    snprintf(s->id, sizeof s->id, "%s", id);
    return s;
}

#define WALL UINT64_C(1700000000000)

static void add_clock(const char *id, int64_t ahead_ms, uint64_t age_ms)
{
    struct page_server *s = add(id);
    s->report.wall_ms = (uint64_t)((int64_t)(WALL - age_ms) + ahead_ms);
    s->report_age_ms = age_ms;
}

static int64_t offset(void)
{
    int64_t offset_ms;
    (void)clock_compare(&page, "self", WALL, &offset_ms);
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
    add("old")->report_age_ms = UINT64_MAX;
    add("without");
    assert_int_equal(offset(), 0);
    /* two clocks: either may be wrong */
    add_clock("a", hour, 200);
    assert_int_equal(offset(), -hour);
    /* three clocks: the odd one is wrong */
    add_clock("b", 30, 100);
    assert_int_equal(offset(), -30);
    page.servers[page.server_count - 1].report.wall_ms += (uint64_t)hour;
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

            page.server_count = 0;
            memset(page.servers, 0, sizeof page.servers);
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
    assert_true(clock_is_trusted(-2000, true));
    assert_false(clock_is_trusted(-2000 - 1, true));
    assert_false(clock_is_trusted(1500 + 1, false));
    assert_true(clock_is_trusted(1500, false));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_clock_offset),
        cmocka_unit_test(test_clock_majority),
        cmocka_unit_test(test_clock_trust_does_not_flicker),
    };
    return cmocka_run_group_tests_name("clock", tests, NULL, NULL);
}
