/* What the leader writes into the log when members are paused. */
#include "consensus/head/judge_pauses.h"

#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { SERIAL = 7 };

/* The leader first. p: paused by a call; s: set aside; a: active since its start; r: resumed; l: it lifts the halt;
 * o: it has lifted an earlier one. A capital: that was its last word, and it is silent. -: never heard. */
static struct pause_case describe(const char *members, bool sequences)
{
    static const enum pause_word words[] = {['p'] = WORD_PAUSE,  ['s'] = WORD_ASIDE,  ['a'] = WORD_NONE,
                                            ['r'] = WORD_RESUME, ['l'] = WORD_RESUME, ['o'] = WORD_RESUME};
    struct pause_case c = {.term = 1,
                           .leader_id = 1,
                           .is_paused = members[0] == 'p',
                           .sequences = sequences,
                           .has_head = true,
                           .head_number = 100};
    for (const char *m = members; *m != '\0'; m++)
        c.members[c.count++] = (struct pause_report){.id = (uint64_t)(m - members) + 1,
                                                     .is_voter = true,
                                                     .is_heard = islower(*m) != 0,
                                                     .word = words[tolower(*m)],
                                                     .lifts_halt = *m == 'l' ? SERIAL : *m == 'o'};
    return c;
}

static void test_the_table(void **state)
{
    static const struct {
        enum halt_kind kind;
        const char *members;
        bool sequences;
        enum order_verb verb;
    } rows[] = {
        {HALT_NONE, "ppp", true, VERB_PREPARE},      {HALT_NONE, "pps", true, VERB_PREPARE},
        {HALT_NONE, "ppA", true, VERB_PREPARE},      {HALT_NONE, "pp-", true, VERB_PREPARE},
        {HALT_NONE, "ppP", false, VERB_PREPARE}, /* the last leader died before it could write it */
        {HALT_NONE, "ppA", false, VERB_OPEN},    /* … or was never paused */
        {HALT_NONE, "pp-", false, VERB_OPEN},        {HALT_NONE, "ppa", true, VERB_OPEN},
        {HALT_NONE, "ppr", true, VERB_OPEN},         {HALT_NONE, "app", true, VERB_OPEN},
        {HALT_NONE, "spp", true, VERB_OPEN},         {HALT_NONE, "pss", true, VERB_OPEN},
        {HALT_NONE, "psA", true, VERB_OPEN},         {HALT_NONE, "p", true, VERB_OPEN},
        {HALT_PREPARED, "ppp", true, VERB_OPEN},     {HALT_PREPARED, "ppa", true, VERB_OPEN},
        {HALT_PREPARED, "ppl", true, VERB_END_HALT}, {HALT_PREPARED, "aaa", false, VERB_PAUSE_ALL},
        {HALT_PAUSED, "aao", true, VERB_OPEN},       {HALT_PAUSED, "aal", false, VERB_END_HALT},
        {HALT_ORDERED, "lll", false, VERB_OPEN},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct pause_case c = describe(rows[i].members, rows[i].sequences);
        const struct halt halt = {.kind = rows[i].kind, .serial = rows[i].kind != HALT_NONE ? SERIAL : 0};
        if (judge_pauses(&c, &halt, &(struct pause_memory){0}).verb != rows[i].verb)
            fail_msg("row %zu", i);
    }
}

/* Not so after the sequencer has stopped once: then an operator builds these blocks by hand. */
static void test_a_restart_ends_the_pauses_if_blocks_go_on(void **state)
{
    (void)state;
    for (enum halt_kind kind = HALT_PREPARED; kind <= HALT_PAUSED; kind++) {
        const struct halt halt = {.kind = kind, .serial = SERIAL};
        struct pause_memory memory = {0};
        struct pause_case c = describe("ppa", true);
        for (; c.head_number < 102; c.head_number++)
            assert_int_equal(judge_pauses(&c, &halt, &memory).verb, VERB_OPEN);
        assert_int_equal(judge_pauses(&c, &halt, &memory).verb, kind == HALT_PREPARED ? VERB_END_HALT : VERB_OPEN);
    }
}

static void test_a_member_is_missed_only_after_the_stop(void **state)
{
    const struct pause_case before = describe("ppa", true), stopped = describe("ppa", false),
                            missed = describe("ppA", false);
    const struct halt none = {0};
    struct pause_memory memory = {0};
    (void)state;
    assert_int_equal(judge_pauses(&before, &none, &memory).verb, VERB_OPEN);
    assert_int_equal(judge_pauses(&stopped, &none, &memory).verb, VERB_OPEN);
    assert_int_equal(judge_pauses(&missed, &none, &memory).verb, VERB_PREPARE);
}

/* Member 1 follows in term 1, and leads later. Member 3 is silent by then. */
static void test_a_new_leader_knows_who_sequenced_last(void **state)
{
    static const struct {
        uint64_t old_leader, term;
        bool sequenced;
        enum order_verb verb;
    } rows[] = {
        {2, 2, true, VERB_PREPARE},
        {3, 2, true, VERB_OPEN},
        {2, 3, true, VERB_OPEN}, /* member 3 may have led in term 2 */
        {2, 2, false, VERB_OPEN},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct pause_case before = describe("aaa", rows[i].sequenced), after = describe("ppA", false);
        struct pause_memory memory = {0};
        before.leader_id = rows[i].old_leader;
        follow_pauses(&before, &memory);
        before.sequences = false;
        follow_pauses(&before, &memory);
        after.term = rows[i].term;
        if (judge_pauses(&after, &(struct halt){0}, &memory).verb != rows[i].verb)
            fail_msg("row %zu", i);
    }
}

static void test_leadership_passes_through_a_paused_member(void **state)
{
    struct pause_case first = describe("ppa", true), second = describe("ppa", false), third = describe("ppA", false);
    struct pause_memory memory = {0};
    (void)state;
    second.leader_id = second.term = 2;
    third.term = 3;
    assert_int_equal(judge_pauses(&first, &(struct halt){0}, &memory).verb, VERB_OPEN);
    follow_pauses(&second, &memory);
    assert_int_equal(judge_pauses(&third, &(struct halt){0}, &memory).verb, VERB_PREPARE);
}

static enum order_verb judge_at(const char *members, enum halt_kind kind, uint64_t head_number,
                                struct pause_memory *memory)
{
    struct pause_case c = describe(members, true);
    c.head_number = head_number;
    return judge_pauses(&c, &(struct halt){.kind = kind, .serial = SERIAL}, memory).verb;
}

static void test_an_unpaused_voter_cancels_only_a_prepared_halt(void **state)
{
    static const struct {
        const char *members;
        bool cancels;
    } rows[] = {{"ppr", true},  {"ppo", true},  {"pppRr", true}, {"pppsr", true},
                {"ppR", false}, {"pps", false}, {"pp-", false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct pause_memory prepared = {0}, completed = {0};
        for (uint64_t number = 100; number <= 102; number++) {
            assert_int_equal(judge_at(rows[i].members, HALT_PREPARED, number, &prepared),
                             rows[i].cancels && number == 102 ? VERB_END_HALT : VERB_OPEN);
            assert_int_equal(judge_at(rows[i].members, HALT_PAUSED, number, &completed), VERB_OPEN);
        }
    }
}

static void test_a_rewind_does_not_delay_the_cancellation(void **state)
{
    struct pause_memory memory = {0};
    (void)state;
    assert_int_equal(judge_at("ppr", HALT_PREPARED, 100, &memory), VERB_OPEN);
    assert_int_equal(judge_at("ppr", HALT_PREPARED, 50, &memory), VERB_OPEN);
    assert_int_equal(judge_at("ppr", HALT_PREPARED, 52, &memory), VERB_END_HALT);
}

/* The pauses are seen at 1000 ms, when this member does not lead yet. */
static void test_silence_after_the_pauses_prepares_no_halt(void **state)
{
    static const struct {
        uint64_t heard_ms;
        bool saw_both_steps;
        enum order_verb verb;
    } rows[] = {{900, false, VERB_PREPARE}, {1100, false, VERB_OPEN}, {1100, true, VERB_PAUSE_ALL}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct pause_case before = describe("ppa", true), after = describe("ppA", true);
        struct pause_memory memory = {0};
        before.now_ms = 1000;
        follow_pauses(&before, &memory);
        after.now_ms = 5000;
        after.members[2].heard_ms = rows[i].heard_ms;
        after.saw_both_steps = rows[i].saw_both_steps;
        assert_int_equal(judge_pauses(&after, &(struct halt){0}, &memory).verb, rows[i].verb);
        assert_true(memory.are_all_paused); /* so that admin_stopSequencer still halts the chain */
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_table),
                                       cmocka_unit_test(test_leadership_passes_through_a_paused_member),
                                       cmocka_unit_test(test_an_unpaused_voter_cancels_only_a_prepared_halt),
                                       cmocka_unit_test(test_a_rewind_does_not_delay_the_cancellation),
                                       cmocka_unit_test(test_silence_after_the_pauses_prepares_no_halt),
                                       cmocka_unit_test(test_a_member_is_missed_only_after_the_stop),
                                       cmocka_unit_test(test_a_new_leader_knows_who_sequenced_last),
                                       cmocka_unit_test(test_a_restart_ends_the_pauses_if_blocks_go_on)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
