/* How a new cluster notices another sequencer on its chain. */
#include "supervisor/conductor/fence/fence.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MS UINT64_C(1000000)

static void looks(void **state)
{
    /* Each letter is a check of op-node, half a second after the one before. s: the head is unchanged; f: it is one
     * block higher; d: it is one derived block higher; c: the safe head catches up. Capital letters: a member may be
     * sequencing. */
    static const struct {
        const char *looks;
        bool is_seen;
    } rows[] = {
        {"", false},
        {"s", false},
        {"f", false}, /* the first check only finds a head */
        {"ssssss", false},
        {"sf", false}, /* op-node caught up */
        {"sfff", true},
        {"sfsssf", true},
        {"sfssssssssssssf", false}, /* and again after a pause */
        {"SFFFF", false},
        {"SFFFsff", false}, /* a member's blocks that arrive late */
        {"SFFFssssfsf", true},
        {"FFFFssssssss", false},
        {"sfffssssssss", true},
        {"sfffssssssssssssssssssss", false}, /* the other sequencer has been gone for ten seconds */
        {"sdddddd", false},
        {"sfffc", false}, /* they were derived, too */
        {"sdddfff", true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct foreign_blocks r = {0};
        uint64_t now = 1000 * MS, number = 100, derived = 0;
        for (const char *look = rows[i].looks; *look != '\0'; look++, now += 500 * MS) {
            number += *look == 'f' || *look == 'F' || *look == 'd';
            derived = *look == 'd' || *look == 'c' ? number : derived;
            foreign_blocks_observe(&r, now, number, derived, *look < 'a');
        }
        if (foreign_blocks_show_split_brain(&r, now) != rows[i].is_seen)
            fail_msg("\"%s\": not %d", rows[i].looks, rows[i].is_seen);
    }
}

/* A restarted op-node returns to its old head. That does not prove a split brain. */
static void a_restart_is_no_split_brain(void **state)
{
    struct foreign_blocks r = {0};
    (void)state;
    foreign_blocks_observe(&r, 1000 * MS, 100, 0, false);
    foreign_blocks_observe(&r, 2000 * MS, 0, 0, false);
    foreign_blocks_observe(&r, 3000 * MS, 60, 0, false);
    foreign_blocks_observe(&r, 4000 * MS, 100, 0, false);
    assert_false(foreign_blocks_show_split_brain(&r, 4000 * MS));
    foreign_blocks_observe(&r, 5000 * MS, 101, 0, false);
    foreign_blocks_observe(&r, 6000 * MS, 102, 0, false);
    assert_true(foreign_blocks_show_split_brain(&r, 6000 * MS));
}

static void watching(void **state)
{
    struct foreign_blocks r = {0};
    (void)state;
    assert_int_equal(foreign_blocks_quiet_ns(&r, 5000 * MS), 5000 * MS + LIMIT_QUIET_MS * MS);
    foreign_blocks_observe(&r, 6000 * MS, 1, 0, false);
    assert_int_equal(foreign_blocks_quiet_ns(&r, 9000 * MS), 6000 * MS + LIMIT_QUIET_MS * MS);
    foreign_blocks_observe(&r, 8000 * MS, 2, 0, false); /* op-node may only have caught up */
    assert_int_equal(foreign_blocks_quiet_ns(&r, 9000 * MS), 8000 * MS + LIMIT_QUIET_MS * MS);
}

/* The turns are far enough apart for the other clusters to see a block. */
static void turns(void **state)
{
    static const char *const NAMES[] = {"sequencer-1", "sequencer-2", "sequencer-3", "sequencer-4", "sequencer-5"};
    uint64_t round_ms = 5 * LIMIT_QUIET_MS, begin_ms = 1700000000123;
    uint64_t last_ms = 0;
    unsigned last = 0, starts = 0;
    (void)state;
    for (uint64_t t = begin_ms; t < begin_ms + round_ms; t++)
        for (unsigned i = 0; i < 5; i++) {
            uint64_t wait_ms = fence_turn_wait_ms(NAMES[i], t);
            assert_int_equal(fence_turn_wait_ms(NAMES[i], t + wait_ms), 0);
            if (wait_ms > 0)
                continue;
            assert_true(starts == 0 || i == last || t - last_ms > LIMIT_QUIET_MS - LIMIT_TURN_OPEN_MS);
            starts += starts == 0 || i != last;
            last = i;
            last_ms = t;
        }
    assert_in_range(starts, 5, 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(looks), cmocka_unit_test(a_restart_is_no_split_brain),
                                       cmocka_unit_test(watching), cmocka_unit_test(turns)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
