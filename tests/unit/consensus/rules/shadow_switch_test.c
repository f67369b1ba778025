/* Takeovers and hand-backs, as the leader and a follower see them. Member 1 leads. */
#include "consensus/rules/shadow_switch.h"
#include "shared/base/time_limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { MEMBERS = 3, DEADLINE_MS = 1500 };

static struct orders orders;
static struct switch_input in;
static struct block_id head;

static int setup(void **state)
{
    (void)state;
    orders = (struct orders){0};
    in = (struct switch_input){
        .orders = &orders, .is_applied = true, .has_go = true, .block_deadline_ms = DEADLINE_MS, .count = MEMBERS};
    for (unsigned i = 0; i < MEMBERS; i++)
        in.members[i] = (struct switch_member){.id = i + 1, .is_self = i == 0, .report = {.go_state = GO_ACTIVE}};
    return 0;
}

static uint64_t mode(void)
{
    return shadow_switch_find_state(&in).mode;
}

static bool step(void)
{
    struct orders next = orders;
    const bool has_step = shadow_switch_continue(&in, &next);
    orders = next;
    return has_step;
}

static enum order_effect order(enum order_verb verb)
{
    struct orders next = orders;
    const char *problem = NULL;
    const enum order_effect effect = shadow_switch_begin(&in, &(struct order_command){.verb = verb}, &next, &problem);
    assert_true((effect == ORDER_INVALID) == (problem != NULL));
    orders = next;
    if (effect == ORDER_APPLIED) {
        in.is_own_switch = true;
        in.switch_ms = 0;
    }
    return effect;
}

static void confirm(unsigned member)
{
    in.members[member].report.done_step = shadow_switch_find_state(&in).step;
}

static void commit(uint64_t number)
{
    head.number = number;
    in.head = &head;
    in.has_had_blocks = true;
}

static void begin_takeover(void)
{
    (void)setup(NULL);
    assert_true(step());
    assert_int_equal(order(ORDER_VERB_TAKE_OVER), ORDER_APPLIED);
}

static void begin_hand_back(void)
{
    begin_takeover();
    commit(100);
    assert_true(step());
    assert_int_equal(order(ORDER_VERB_HAND_BACK), ORDER_APPLIED);
    for (unsigned i = 1; i < MEMBERS; i++)
        in.members[i].report.done_step = orders.control.serial;
}

static void assert_cancelled(uint64_t next_mode, const char *why)
{
    assert_true(step());
    assert_int_equal(mode(), next_mode);
    assert_non_null(strstr(orders.last.text, why));
}

static void shadowing_begins_only_beside_an_unpaused_go_and_without_blocks(void **state)
{
    (void)state;
    assert_int_equal(mode(), SHADOW_UNCONFIRMED);
    assert_int_equal(order(ORDER_VERB_TAKE_OVER), ORDER_INVALID);
    for (unsigned i = 0; i < MEMBERS; i++)
        in.members[i].report.go_state = i == 0 ? GO_UNREACHABLE : GO_PAUSED;
    assert_false(step());
    in.members[2].report.go_state = GO_ACTIVE;
    in.has_had_blocks = true;
    assert_true(!step() && mode() == SHADOW_OFF);
    in.has_had_blocks = false;
    assert_true(step() && mode() == SHADOW_ON);
    in.has_go = false;
    assert_int_equal(mode(), SHADOW_ON);
    assert_int_equal(order(ORDER_VERB_HAND_BACK), ORDER_REDUNDANT);
}

static void the_first_block_waits_until_no_member_forwards(void **state)
{
    (void)state;
    begin_takeover();
    in.is_applied = false;
    assert_true(mode() == SHADOW_TAKING_OVER && shadow_switch_find_state(&in).step == 0);
    in.is_applied = true;
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_true(mode() == SHADOW_TAKING_OVER && !step());
        confirm(i);
    }
    assert_int_equal(mode(), SHADOW_FIRST_BLOCK);
    in.is_own_switch = false;
    assert_int_equal(mode(), SHADOW_TAKING_OVER);
}

static void the_confirmation_of_a_cancelled_takeover_does_not_count_again(void **state)
{
    (void)state;
    begin_takeover();
    for (unsigned i = 0; i < MEMBERS; i++)
        confirm(i);
    in.is_own_switch = false;
    assert_cancelled(SHADOW_ON, "leader changed");
    assert_int_equal(order(ORDER_VERB_TAKE_OVER), ORDER_APPLIED);
    assert_int_equal(mode(), SHADOW_TAKING_OVER);
}

static void every_takeover_ends_by_itself(void **state)
{
    (void)state;
    begin_takeover();
    in.switch_ms = LIMIT_SWITCH_MS;
    assert_cancelled(SHADOW_ON, "did not confirm");

    begin_takeover();
    in.members[1].report.failed_step = shadow_switch_find_state(&in).step;
    assert_cancelled(SHADOW_ON, "another op-node");

    begin_takeover();
    in.members[2].is_witness = true;
    confirm(0);
    confirm(1);
    in.switch_ms = LIMIT_SWITCH_MS + DEADLINE_MS - 1;
    assert_false(step());
    in.switch_ms++;
    assert_cancelled(SHADOW_ON, "no block");
}

/* The previous leader may have acknowledged that block, and Go does not have it. */
static void a_takeover_with_a_block_in_the_log_is_never_cancelled(void **state)
{
    (void)state;
    begin_takeover();
    in.is_own_switch = false;
    in.switch_ms = 10 * LIMIT_SWITCH_MS;
    in.has_pending_head = true;
    assert_false(step());
    commit(100);
    assert_true(step() && orders.control.phase == CONTROL_OWN && mode() == SHADOW_OFF);
    assert_int_equal(order(ORDER_VERB_TAKE_OVER), ORDER_REDUNDANT);
}

static void go_is_not_offered_a_head_that_it_would_ignore(void **state)
{
    (void)state;
    begin_takeover();
    in.members[0].report.last_number = 100; /* Go stored this block, but its answer was lost. */
    commit(100);
    assert_true(step());
    assert_int_equal(order(ORDER_VERB_HAND_BACK), ORDER_INVALID);
    commit(101);
    assert_int_equal(order(ORDER_VERB_HAND_BACK), ORDER_APPLIED);
}

static void nobody_forwards_before_a_hand_back_is_committed(void **state)
{
    (void)state;
    begin_hand_back();
    assert_true(mode() == SHADOW_GIVING_HEAD && !step());
    assert_int_equal(order(ORDER_VERB_TAKE_OVER), ORDER_INVALID);
    confirm(0);
    assert_true(step() && orders.control.phase == CONTROL_GO);
    in.is_applied = false;
    assert_int_equal(mode(), SHADOW_HANDING_BACK);
    in.is_applied = true;
    assert_int_equal(mode(), SHADOW_RESUMING);
    confirm(0);
    assert_true(step() && mode() == SHADOW_ON && !step());
    in.members[0].is_self = false;
    in.members[1].is_self = true;
    assert_int_equal(mode(), SHADOW_RESUMING);
}

static void every_hand_back_ends_by_itself(void **state)
{
    (void)state;
    begin_hand_back();
    in.is_own_switch = false;
    assert_cancelled(SHADOW_OFF, "leader changed");

    begin_hand_back();
    in.members[0].report.failed_step = shadow_switch_find_state(&in).step;
    assert_cancelled(SHADOW_OFF, "did not accept");

    begin_hand_back();
    in.switch_ms = LIMIT_SWITCH_MS;
    assert_cancelled(SHADOW_OFF, "did not answer");
    assert_int_equal(order(ORDER_VERB_HAND_BACK), ORDER_APPLIED);
}

/* Go would not know the halt, and would start the sequencer. */
static void a_halted_chain_is_not_handed_back(void **state)
{
    (void)state;
    begin_hand_back();
    confirm(0);
    assert_int_equal(orders_apply(&orders, &(struct order_command){.verb = ORDER_VERB_HALT}, 1), ORDER_APPLIED);
    assert_cancelled(SHADOW_OFF, "halted");
    assert_int_equal(order(ORDER_VERB_HAND_BACK), ORDER_INVALID);
}

static void a_hand_back_waits_for_members_and_blocks(void **state)
{
    (void)state;
    begin_hand_back();
    in.missing_blocks = 1;
    assert_int_equal(mode(), SHADOW_GIVING_HEAD);
    in.missing_blocks = 2;
    confirm(0);
    assert_true(mode() == SHADOW_HANDING_BACK && !step());
    in.is_forced = true;
    assert_true(mode() == SHADOW_GIVING_HEAD && !step());
    in.is_forced = false;
    in.switch_ms = LIMIT_SWITCH_MS;
    assert_cancelled(SHADOW_OFF, "lack the newest blocks");

    begin_hand_back();
    in.is_forced = true;
    in.members[2].report.done_step = 0;
    assert_int_equal(mode(), SHADOW_HANDING_BACK);
    in.members[2].has_reported_since = true;
    assert_int_equal(mode(), SHADOW_GIVING_HEAD);
    in.members[2].report.go_state = GO_UNREACHABLE;
    in.switch_ms = LIMIT_SWITCH_MS;
    assert_cancelled(SHADOW_OFF, "did not confirm");

    begin_hand_back();
    in.members[1].is_drained = true;
    assert_cancelled(SHADOW_OFF, "drained");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(shadowing_begins_only_beside_an_unpaused_go_and_without_blocks, setup),
        cmocka_unit_test(the_first_block_waits_until_no_member_forwards),
        cmocka_unit_test(the_confirmation_of_a_cancelled_takeover_does_not_count_again),
        cmocka_unit_test(every_takeover_ends_by_itself),
        cmocka_unit_test(a_takeover_with_a_block_in_the_log_is_never_cancelled),
        cmocka_unit_test(go_is_not_offered_a_head_that_it_would_ignore),
        cmocka_unit_test(nobody_forwards_before_a_hand_back_is_committed),
        cmocka_unit_test(every_hand_back_ends_by_itself),
        cmocka_unit_test(a_hand_back_waits_for_members_and_blocks),
        cmocka_unit_test(a_halted_chain_is_not_handed_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
