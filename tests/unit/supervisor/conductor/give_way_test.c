/* When a leader that is outranked hands over. */
#include "supervisor/conductor/decide/give_way.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define THEN (1000000 * MS_NS)
#define ON(ground) GROUND_BIT(GROUND_##ground)

static void test_the_table(void **state)
{
    static const struct {
        struct give_way_input in;
        uint64_t after_ms;
        enum wait_reason reason; /* until then */
        bool is_urgent;
    } rows[] = {
        {{.ability = ABILITY_NONE, .grounds = ON(ABILITY)}, 0, WAIT_NONE, true},
        {{.ability = ABILITY_TRIED, .grounds = ON(ABILITY)}, 0, WAIT_NONE, true},
        {{.ability = ABILITY_MAYBE, .grounds = ON(ABILITY)}, 0, WAIT_NONE, true},
        {{.ability = ABILITY_SHAKY, .grounds = ON(ABILITY), .is_lost = true}, 0, WAIT_NONE, true},
        {{.ability = ABILITY_FULL, .grounds = ON(L1), .is_about_to_start = true}, 0, WAIT_NONE, false},
        {{.ability = ABILITY_FULL, .grounds = ON(SAFE), .is_about_to_start = true}, 30000, WAIT_LASTING_FAULT, false},
        {{.ability = ABILITY_FULL, .grounds = ON(DISK), .is_about_to_start = true}, 30000, WAIT_LASTING_FAULT, false},
        {{.ability = ABILITY_NONE, .grounds = ON(ABILITY), .is_drained = true}, 0, WAIT_NONE, true},
        /* It commits blocks. */
        {{.ability = ABILITY_MAYBE, .grounds = ON(ABILITY), .is_drained = true}, 0, WAIT_NONE, false},
        {{.ability = ABILITY_SHAKY, .grounds = ON(ABILITY)}, 2000, WAIT_LASTING_FAULT, false},
        {{.ability = ABILITY_FULL, .grounds = ON(CHECKS)}, 2000, WAIT_LASTING_FAULT, false},
        {{.ability = ABILITY_FULL, .grounds = ON(HEAD)}, 2000, WAIT_LASTING_FAULT, false},
        {{.ability = ABILITY_FULL, .grounds = ON(BUILDER) | ON(L1)}, 2000, WAIT_LASTING_FAULT, false},
        {{.ability = ABILITY_FULL, .grounds = ON(L1)}, 30000, WAIT_LASTING_FAULT, false},
        {{.ability = ABILITY_FULL, .grounds = ON(DISK)}, 30000, WAIT_LASTING_FAULT, false},
        /* Transfers have failed. */
        {{.ability = ABILITY_TRIED, .grounds = ON(ABILITY), .transfers = 1}, 100, WAIT_RETRY, true},
        {{.ability = ABILITY_TRIED, .grounds = ON(ABILITY), .transfers = 255}, 1000, WAIT_RETRY, true},
        {{.ability = ABILITY_FULL, .grounds = ON(CHECKS), .transfers = 2}, 10000, WAIT_RETRY, false},
        {{.ability = ABILITY_FULL, .grounds = ON(CHECKS), .transfers = 255}, 1800000, WAIT_RETRY, false},
        /* It has a reason to stay. */
        {{.ability = ABILITY_TRIED, .grounds = ON(ABILITY), .kept = {WAIT_EVIDENCE, THEN + MS_NS}},
         1,
         WAIT_EVIDENCE,
         true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct give_way_input in = rows[i].in;
        in.pace = (struct pace){.block_ms = 1000, .election_ms = 300, .check_ms = 1000};
        in.transfer_ns = THEN;
        for (unsigned g = 0; g < GROUND_COUNT; g++)
            in.outranked_ns[g] = THEN;
        in.now_ns = THEN + rows[i].after_ms * MS_NS;
        struct give_way v = give_way_judge(&in);
        if (!v.is_due || v.is_urgent != rows[i].is_urgent || *v.why == '\0')
            fail_msg("row %zu: due %d, urgent %d", i, v.is_due, v.is_urgent);
        in.now_ns--;
        v = give_way_judge(&in);
        if (rows[i].after_ms > 0 && (v.is_due || v.wait.reason != rows[i].reason || v.wait.until_ns != in.now_ns + 1))
            fail_msg("row %zu, just before: due %d, waits for %d", i, v.is_due, (int)v.wait.reason);
        in.now_ns *= 2;
        in.grounds = 0; /* nobody is better */
        assert_false(give_way_judge(&in).is_due);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_table),
    };
    return cmocka_run_group_tests_name("give way", tests, NULL, NULL);
}
