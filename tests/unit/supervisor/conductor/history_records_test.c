/* Which changes of sequencer and which stalls the history gets (incident/sequencer_change.h and
 * incident/stall_series.h). */
#include "supervisor/conductor/incident/sequencer_change.h"
#include "supervisor/conductor/incident/stall_series.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void only_the_first_block_of_another_member_is_a_change(void **state)
{
    static const struct {
        uint64_t term;
        const char *leader;
        uint64_t built_term;
        const char *from; /* NULL if "me" records no change. */
    } steps[] = {
        {2, "a", 2, NULL},  {3, "b", 2, NULL}, /* "b" leads without building a block. */
        {4, "me", 2, NULL}, {4, "me", 4, "a"},  {4, "me", 4, NULL},
        {0, "", 0, NULL},   {4, "", 2, NULL},   {4, "", 4, NULL},   /* Consensus restarts, and applies its log. */
        {5, "me", 5, NULL}, {6, "a", 5, NULL},  {7, "me", 6, NULL}, /* "me" commits the only block of "a". */
        {7, "me", 7, "a"},  {9, "me", 8, NULL}, {9, "me", 9, ""},   /* "me" has missed term 8. */
    };
    struct builder b = {0};
    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        builder_note_leader(&b, steps[i].term, steps[i].leader);
        const bool is_change = builder_note_block(&b, steps[i].built_term, false, "me");
        assert_int_equal(is_change, steps[i].from != NULL);
        if (is_change)
            assert_string_equal(b.previous.name, steps[i].from);
    }
}

static void an_hour_of_stalls_is_counted_in_few_records(void **state)
{
    struct stall_series series = {0};
    uint64_t records = 0, counted = 0, announced = 0, longest_us = 0;
    (void)state;
    for (uint64_t second = 1; second <= 4000; second++) {
        struct event_record r = {.head.number = second, .duration_us = second == 999 ? 5000000 : 3000000}, sum;
        if (stall_series_take_sum(&series, second * 1000, &sum)) {
            records++;
            counted += sum.repeats;
            assert_int_equal(sum.last_number - sum.count, 3 * (sum.repeats - 1));
            longest_us = sum.duration_us > longest_us ? sum.duration_us : longest_us;
        }
        if (second <= 3600 && second % 3 == 0 && stall_series_add(&series, &r, second * 1000)) {
            const bool begins_sum = strcmp(r.subject, "repeating") == 0;
            records += !begins_sum;
            counted += !begins_sum;
            announced += begins_sum;
        }
    }
    assert_int_equal(counted, 1200);
    assert_int_equal(longest_us, 5000000);
    assert_in_range(records, 60, 90);
    assert_int_equal(announced, records - STALL_SERIES_LISTED);
    assert_true(stall_series_add(&series, &(struct event_record){0}, 4000000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_first_block_of_another_member_is_a_change),
        cmocka_unit_test(an_hour_of_stalls_is_counted_in_few_records),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
