/* What the leader writes into the log when members are paused. */
#include "consensus/rules/halt_by_pausing.h"

#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { SERIAL = 7 };

/* The leader first. p: paused by a call; s: set aside; a: active since its start; r: resumed; l: it lifts the halt;
 * o: it has lifted an earlier one. A capital: that was its last report, and it is silent. -: never reported. */
static struct pause_input describe(const char *members, bool sequences)
{
    static const enum pause_state states[] = {
        ['p'] = PAUSE_STATE_PAUSED,  ['s'] = PAUSE_STATE_INACTIVE, ['a'] = PAUSE_STATE_INITIAL,
        ['r'] = PAUSE_STATE_RESUMED, ['l'] = PAUSE_STATE_RESUMED,  ['o'] = PAUSE_STATE_RESUMED};
    struct pause_input c = {.term = 1,
                            .leader_id = 1,
                            .is_paused = members[0] == 'p',
                            .is_sequencing = sequences,
                            .has_head = true,
                            .head_number = 100};
    for (const char *m = members; *m != '\0'; m++)
        c.members[c.count++] = (struct pause_report){.id = (uint64_t)(m - members) + 1,
                                                     .is_voter = true,
                                                     .is_recent = islower(*m) != 0,
                                                     .pause_state = states[tolower(*m)],
                                                     .resumed_halt_serial = *m == 'l' ? SERIAL : *m == 'o'};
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
        {HALT_NONE, "ppp", true, ORDER_VERB_PREPARE_HALT},  {HALT_NONE, "pps", true, ORDER_VERB_PREPARE_HALT},
        {HALT_NONE, "ppA", true, ORDER_VERB_PREPARE_HALT},  {HALT_NONE, "pp-", true, ORDER_VERB_PREPARE_HALT},
        {HALT_NONE, "ppP", false, ORDER_VERB_PREPARE_HALT}, /* the last leader died before it could write it */
        {HALT_NONE, "ppA", false, ORDER_VERB_NOOP},         /* … or was never paused */
        {HALT_NONE, "pp-", false, ORDER_VERB_NOOP},         {HALT_NONE, "ppa", true, ORDER_VERB_NOOP},
        {HALT_NONE, "ppr", true, ORDER_VERB_NOOP},          {HALT_NONE, "app", true, ORDER_VERB_NOOP},
        {HALT_NONE, "spp", true, ORDER_VERB_NOOP},          {HALT_NONE, "pss", true, ORDER_VERB_NOOP},
        {HALT_NONE, "psA", true, ORDER_VERB_NOOP},          {HALT_NONE, "p", true, ORDER_VERB_NOOP},
        {HALT_PREPARED, "ppp", true, ORDER_VERB_NOOP},      {HALT_PREPARED, "ppa", true, ORDER_VERB_NOOP},
        {HALT_PREPARED, "ppl", true, ORDER_VERB_END_HALT},  {HALT_PREPARED, "aaa", false, ORDER_VERB_HALT_BY_PAUSING},
        {HALT_PAUSED, "aao", true, ORDER_VERB_NOOP},        {HALT_PAUSED, "aal", false, ORDER_VERB_END_HALT},
        {HALT_ORDERED, "lll", false, ORDER_VERB_NOOP},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct pause_input c = describe(rows[i].members, rows[i].sequences);
        const struct halt halt = {.kind = rows[i].kind, .serial = rows[i].kind != HALT_NONE ? SERIAL : 0};
        if (halt_by_pausing_decide(&c, &halt, &(struct pause_history){0}).verb != rows[i].verb)
            fail_msg("row %zu", i);
    }
}

/* Not so after the sequencer has stopped once: then an operator builds these blocks by hand. */
static void test_a_restart_ends_the_pauses_if_blocks_go_on(void **state)
{
    (void)state;
    for (enum halt_kind kind = HALT_PREPARED; kind <= HALT_PAUSED; kind++) {
        const struct halt halt = {.kind = kind, .serial = SERIAL};
        struct pause_history memory = {0};
        struct pause_input c = describe("ppa", true);
        for (; c.head_number < 102; c.head_number++)
            assert_int_equal(halt_by_pausing_decide(&c, &halt, &memory).verb, ORDER_VERB_NOOP);
        assert_int_equal(halt_by_pausing_decide(&c, &halt, &memory).verb,
                         kind == HALT_PREPARED ? ORDER_VERB_END_HALT : ORDER_VERB_NOOP);
    }
}

static void test_a_member_is_missed_only_after_the_stop(void **state)
{
    const struct pause_input before = describe("ppa", true), stopped = describe("ppa", false),
                             missed = describe("ppA", false);
    const struct halt none = {0};
    struct pause_history memory = {0};
    (void)state;
    assert_int_equal(halt_by_pausing_decide(&before, &none, &memory).verb, ORDER_VERB_NOOP);
    assert_int_equal(halt_by_pausing_decide(&stopped, &none, &memory).verb, ORDER_VERB_NOOP);
    assert_int_equal(halt_by_pausing_decide(&missed, &none, &memory).verb, ORDER_VERB_PREPARE_HALT);
}

/* The leader's supervisor has seen both steps. Consensus learns of a resume before the supervisor does. */
static void test_an_outdated_report_does_not_undo_a_resume(void **state)
{
    struct pause_input c = describe("ppp", false);
    const struct halt none = {0}, paused = {.kind = HALT_PAUSED, .serial = SERIAL};
    struct pause_history memory = {0};
    (void)state;
    c.saw_both_steps = true;
    assert_int_equal(halt_by_pausing_decide(&c, &none, &memory).verb, ORDER_VERB_HALT_BY_PAUSING);
    c = describe("ppl", false);
    c.saw_both_steps = true;
    assert_int_equal(halt_by_pausing_decide(&c, &paused, &memory).verb, ORDER_VERB_END_HALT);
    assert_int_equal(halt_by_pausing_decide(&c, &none, &memory).verb, ORDER_VERB_NOOP);
}

/* Member 1 follows in term 1, and leads later. Member 3 is silent by then. */
static void test_a_new_leader_knows_who_sequenced_last(void **state)
{
    static const struct {
        uint64_t old_leader, term;
        bool sequenced;
        enum order_verb verb;
    } rows[] = {
        {2, 2, true, ORDER_VERB_PREPARE_HALT},
        {3, 2, true, ORDER_VERB_NOOP},
        {2, 3, true, ORDER_VERB_NOOP}, /* member 3 may have led in term 2 */
        {2, 2, false, ORDER_VERB_NOOP},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct pause_input before = describe("aaa", rows[i].sequenced), after = describe("ppA", false);
        struct pause_history memory = {0};
        before.leader_id = rows[i].old_leader;
        halt_by_pausing_observe(&before, &memory);
        before.is_sequencing = false;
        halt_by_pausing_observe(&before, &memory);
        after.term = rows[i].term;
        if (halt_by_pausing_decide(&after, &(struct halt){0}, &memory).verb != rows[i].verb)
            fail_msg("row %zu", i);
    }
}

static void test_leadership_passes_through_a_paused_member(void **state)
{
    struct pause_input first = describe("ppa", true), second = describe("ppa", false), third = describe("ppA", false);
    struct pause_history memory = {0};
    (void)state;
    second.leader_id = second.term = 2;
    third.term = 3;
    assert_int_equal(halt_by_pausing_decide(&first, &(struct halt){0}, &memory).verb, ORDER_VERB_NOOP);
    halt_by_pausing_observe(&second, &memory);
    assert_int_equal(halt_by_pausing_decide(&third, &(struct halt){0}, &memory).verb, ORDER_VERB_PREPARE_HALT);
}

static enum order_verb validate_at(const char *members, enum halt_kind kind, uint64_t head_number,
                                   struct pause_history *memory)
{
    struct pause_input c = describe(members, true);
    c.head_number = head_number;
    return halt_by_pausing_decide(&c, &(struct halt){.kind = kind, .serial = SERIAL}, memory).verb;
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
        struct pause_history prepared = {0}, completed = {0};
        for (uint64_t number = 100; number <= 102; number++) {
            assert_int_equal(validate_at(rows[i].members, HALT_PREPARED, number, &prepared),
                             rows[i].cancels && number == 102 ? ORDER_VERB_END_HALT : ORDER_VERB_NOOP);
            assert_int_equal(validate_at(rows[i].members, HALT_PAUSED, number, &completed), ORDER_VERB_NOOP);
        }
    }
}

static void test_a_rewind_does_not_delay_the_cancellation(void **state)
{
    struct pause_history memory = {0};
    (void)state;
    assert_int_equal(validate_at("ppr", HALT_PREPARED, 100, &memory), ORDER_VERB_NOOP);
    assert_int_equal(validate_at("ppr", HALT_PREPARED, 50, &memory), ORDER_VERB_NOOP);
    assert_int_equal(validate_at("ppr", HALT_PREPARED, 52, &memory), ORDER_VERB_END_HALT);
}

/* The pauses are seen at 1000 ms, when this member does not lead yet. */
static void test_silence_after_the_pauses_prepares_no_halt(void **state)
{
    static const struct {
        uint64_t received_ms;
        bool saw_both_steps;
        enum order_verb verb;
    } rows[] = {{900, false, ORDER_VERB_PREPARE_HALT},
                {1100, false, ORDER_VERB_NOOP},
                {1100, true, ORDER_VERB_HALT_BY_PAUSING}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct pause_input before = describe("ppa", true), after = describe("ppA", true);
        struct pause_history memory = {0};
        before.now_ms = 1000;
        halt_by_pausing_observe(&before, &memory);
        after.now_ms = 5000;
        after.members[2].received_ms = rows[i].received_ms;
        after.saw_both_steps = rows[i].saw_both_steps;
        assert_int_equal(halt_by_pausing_decide(&after, &(struct halt){0}, &memory).verb, rows[i].verb);
        assert_true(memory.are_all_paused); /* so that admin_stopSequencer still halts the chain */
    }
}

static void test_a_non_voter_neither_blocks_nor_completes_a_halt(void **state)
{
    struct pause_input unpaused = describe("pppa", true), paused = describe("pp", true);
    (void)state;
    unpaused.members[3].is_voter = paused.members[1].is_voter = false;
    assert_int_equal(halt_by_pausing_decide(&unpaused, &(struct halt){0}, &(struct pause_history){0}).verb,
                     ORDER_VERB_PREPARE_HALT);
    assert_int_equal(halt_by_pausing_decide(&paused, &(struct halt){0}, &(struct pause_history){0}).verb,
                     ORDER_VERB_NOOP);
}

static void test_no_halt_is_prepared_before_the_first_block(void **state)
{
    struct pause_input in = describe("ppp", true);
    (void)state;
    in.has_head = false;
    assert_int_equal(halt_by_pausing_decide(&in, &(struct halt){0}, &(struct pause_history){0}).verb, ORDER_VERB_NOOP);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_table),
        cmocka_unit_test(test_an_outdated_report_does_not_undo_a_resume),
        cmocka_unit_test(test_leadership_passes_through_a_paused_member),
        cmocka_unit_test(test_an_unpaused_voter_cancels_only_a_prepared_halt),
        cmocka_unit_test(test_a_rewind_does_not_delay_the_cancellation),
        cmocka_unit_test(test_silence_after_the_pauses_prepares_no_halt),
        cmocka_unit_test(test_a_member_is_missed_only_after_the_stop),
        cmocka_unit_test(test_a_new_leader_knows_who_sequenced_last),
        cmocka_unit_test(test_a_restart_ends_the_pauses_if_blocks_go_on),
        cmocka_unit_test(test_a_non_voter_neither_blocks_nor_completes_a_halt),
        cmocka_unit_test(test_no_halt_is_prepared_before_the_first_block),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
