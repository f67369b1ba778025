/* Halts and drains: their rules, their entries, and their way through snapshots. */
#include "consensus/entries/feature_level.h"
#include "consensus/state/state_snapshot.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/state/make_record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static enum order_effect apply_command(struct orders *o, enum order_verb verb, const char *text)
{
    struct order_command order = {.verb = verb, .by = "alice"};
    snprintf(order.text, sizeof order.text, "%s", text);
    return orders_apply(o, &order, 1000 + o->serial);
}

static void a_halt_only_gets_stronger(void **state)
{
    struct orders o = {0};
    (void)state;
    assert_int_equal(apply_command(&o, ORDER_VERB_END_HALT, ""), ORDER_REDUNDANT);
    assert_int_equal(apply_command(&o, ORDER_VERB_PREPARE_HALT, "pauses"), ORDER_APPLIED);
    o.unresumed_ids[3] = 7;
    assert_int_equal(apply_command(&o, ORDER_VERB_HALT_BY_PAUSING, "pauses"), ORDER_APPLIED);
    assert_true(o.halt.kind == HALT_PAUSED && o.halt.serial == 1);
    assert_true(orders_for_member(&o, 7, "a").was_unresumed && !orders_for_member(&o, 8, "b").was_unresumed);
    assert_int_equal(apply_command(&o, ORDER_VERB_HALT, "an exploit"), ORDER_APPLIED);
    assert_int_equal(apply_command(&o, ORDER_VERB_HALT, "something else"), ORDER_REDUNDANT);
    assert_int_equal(apply_command(&o, ORDER_VERB_HALT_BY_PAUSING, "pauses"), ORDER_REDUNDANT);
    assert_int_equal(apply_command(&o, ORDER_VERB_NOOP, ""), ORDER_REDUNDANT);
    assert_int_equal(apply_command(&o, ORDER_VERB_DRAIN, "a"), ORDER_APPLIED);
    assert_true(o.serial == 4 && o.halt.serial == 3 && o.halt.kind == HALT_ORDERED && o.halt.wall_ms == 1002);
    assert_string_equal(o.halt.reason, "an exploit");
    assert_string_equal(o.halt.by, "alice");
    assert_int_equal(apply_command(&o, ORDER_VERB_END_HALT, ""), ORDER_APPLIED);
    const struct halt_drain_state own = orders_for_member(&o, 7, "a");
    assert_true(own.halt == HALT_NONE && own.halt_serial == 0 && !own.was_unresumed && own.is_drained);
}

static void drains_go_by_name(void **state)
{
    struct orders o = {0};
    char name[HALT_REASON_SIZE] = "";
    (void)state;
    assert_int_equal(apply_command(&o, ORDER_VERB_DRAIN, ""), ORDER_INVALID);
    memset(name, 'x', SERVER_ID_SIZE);
    assert_int_equal(apply_command(&o, ORDER_VERB_DRAIN, name), ORDER_INVALID);
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++) {
        snprintf(name, sizeof name, "node-%u", i);
        assert_int_equal(apply_command(&o, ORDER_VERB_DRAIN, name), ORDER_APPLIED);
        assert_int_equal(apply_command(&o, ORDER_VERB_DRAIN, name), ORDER_REDUNDANT);
    }
    assert_int_equal(apply_command(&o, ORDER_VERB_DRAIN, "one more"), ORDER_INVALID);
    assert_int_equal(apply_command(&o, ORDER_VERB_UNDRAIN, "node-1"), ORDER_APPLIED);
    assert_int_equal(apply_command(&o, ORDER_VERB_UNDRAIN, "node-1"), ORDER_REDUNDANT);
    assert_true(!orders_is_drained(&o, "node-1") && orders_is_drained(&o, "node-10") && !orders_is_drained(&o, ""));
}

static struct entry *seal(const struct orders *o)
{
    struct entry *e = proposal_entry_new_orders(o);
    proposal_entry_seal(e, &(struct proposal){.kind = proposal_kind_of_orders(o)});
    return e;
}

static void faulty_entries_change_nothing(void **state)
{
    static const struct {
        size_t at;
        uint8_t value;
    } rows[] = {
        {offsetof(struct orders, serial), 0},
        {offsetof(struct orders, halt.kind), HALT_KIND_COUNT},
        {offsetof(struct orders, halt.kind), HALT_NONE},
        {offsetof(struct orders, halt.serial), 2},
        {offsetof(struct orders, halt.by) + WHO_SIZE - 1, 'x'},
        {offsetof(struct orders, halt.reason) + HALT_REASON_SIZE - 1, 'x'},
        {offsetof(struct orders, last) - 1, 'x'},
        {offsetof(struct orders, last.verb), ORDER_VERB_COUNT},
        {offsetof(struct orders, last.by) + WHO_SIZE - 1, 'x'},
        {offsetof(struct orders, control) - 1, 'x'},
    };
    struct orders o = {0};
    struct state_machine *w = state_new(4, 1 << 20);
    (void)state;
    (void)apply_command(&o, ORDER_VERB_HALT, "why");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct entry *e = seal(&o);
        proposal_entry_record(e)[rows[i].at] = rows[i].value;
        assert_int_equal(proposal_check(entry_payload(e), entry_len(e)), OC_ECORRUPT);
        assert_int_equal(state_apply(w, 1, e), PROPOSAL_INVALID);
        entry_unref(e);
    }
    assert_int_equal(state_orders(w)->serial, 0);
    state_free(w);
}

static void apply(struct state_machine *w, uint64_t index, struct entry *e, enum proposal_result result)
{
    assert_int_equal(state_apply(w, index, e), result);
    entry_unref(e);
}

static struct snapshot *save(const struct state_machine *w)
{
    struct snapshot *s = snapshot_new();
    s->index = 100;
    assert_int_equal(state_snapshot_save(w, s), 0);
    return s;
}

static void snapshots_have_the_orders(void **state)
{
    (void)state;
    for (unsigned blocks = 0; blocks < 3; blocks++) {
        struct state_machine *w = state_new(4, 1 << 20), *other = state_new(4, 1 << 20);
        struct orders o = {0};
        for (unsigned i = 1; i <= blocks; i++)
            apply(w, i, make_proposal(PROPOSAL_EXTEND, state_head(w), make_block(i, 1), make_block(i - 1, 1).hash, 8),
                  PROPOSAL_ACCEPTED);
        struct snapshot *before = save(w);
        (void)apply_command(&o, ORDER_VERB_HALT, "why");
        struct entry *e = seal(&o);
        assert_true(proposal_entry_level(e) == LEVEL_ORDERS && !proposal_entry_may_change_head(e));
        apply(w, 10, e, PROPOSAL_ORDERS_ONLY);
        struct snapshot *s = save(w);
        assert_int_equal(state_snapshot_level(s), LEVEL_ORDERS);
        assert_int_equal(state_snapshot_check(other, s), 0);
        assert_int_equal(state_snapshot_restore(other, s), 0);
        assert_memory_equal(state_orders(other), &o, sizeof o);
        assert_int_equal(window_count(&other->window), blocks);
        assert_int_equal(block_index_level(state_block_index(other)), LEVEL_ORDERS);
        /* A faulty member must not end a halt with a snapshot that lacks it. */
        assert_int_equal(state_snapshot_check(other, before), OC_ECORRUPT);
        struct entry *orders = s->parts[2];
        s->parts[2] = s->parts[1];
        assert_int_equal(state_snapshot_restore(other, s), OC_ECORRUPT);
        s->parts[2] = orders;
        snapshot_unref(s);
        snapshot_unref(before);
        state_free(w);
        state_free(other);
    }
}

static void enter_phase(struct state_machine *w, uint64_t index, struct orders *o, enum control_phase phase)
{
    orders_enter_phase(o, phase, &(struct order_command){.verb = ORDER_VERB_NOOP});
    apply(w, index, seal(o), PROPOSAL_ORDERS_ONLY);
}

/* A follower that missed a hand-back still has the old blocks, and must accept a snapshot without them. */
static void a_hand_back_discards_the_blocks(void **state)
{
    struct state_machine *w = state_new(4, 1 << 20), *follower = state_new(4, 1 << 20);
    const enum control_phase phases[] = {CONTROL_OWN, CONTROL_GO, CONTROL_OWN};
    struct orders o = {0};
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        const uint64_t number = 100 * (uint64_t)(i + 1);
        enter_phase(w, 10 * (uint64_t)i + 1, &o, phases[i]);
        assert_null(state_head(w));
        if (phases[i] == CONTROL_OWN)
            apply(w, 10 * (uint64_t)i + 2,
                  make_proposal(PROPOSAL_EXTEND, NULL, make_block(number, 1), make_block(number - 1, 1).hash, 8),
                  PROPOSAL_ACCEPTED);
        struct snapshot *s = save(w);
        assert_int_equal(state_snapshot_level(s), LEVEL_SHADOW);
        assert_int_equal(state_snapshot_check(follower, s), 0);
        assert_int_equal(state_snapshot_restore(follower, s), 0);
        assert_memory_equal(state_orders(follower), &o, sizeof o);
        assert_int_equal(window_count(&follower->window), phases[i] == CONTROL_OWN);
        snapshot_unref(s);
    }
    assert_int_equal(state_head(follower)->number, 300);
    state_free(w);
    state_free(follower);
}

/* The level stays when the last replica has gone, although the newest orders then have an older layout again. */
static void replicas_outlast_a_snapshot_and_need_level_7(void **state)
{
    struct state_machine *w = state_new(4, 1 << 20), *follower = state_new(4, 1 << 20);
    const struct orders lists[] = {{.replicas = {"a", "b"}}, {.serial = 0}};
    struct orders o = {0};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        assert_true(orders_set_replicas(&o, &lists[i]));
        assert_false(orders_set_replicas(&o, &lists[i]));
        struct entry *e = seal(&o);
        assert_int_equal(proposal_entry_level(e), i == 0 ? 7 : 4);
        assert_int_equal(proposal_entry_record_len(e), i == 0 ? 2984 + 152 + 2048 : 2984);
        apply(w, i + 1, e, PROPOSAL_ORDERS_ONLY);
        struct snapshot *s = save(w);
        assert_int_equal(state_snapshot_level(s), 7);
        assert_int_equal(state_snapshot_restore(follower, s), 0);
        assert_int_equal(orders_list_replica(state_orders(follower), "b"), i == 0);
        assert_false(orders_list_replica(state_orders(follower), ""));
        snapshot_unref(s);
    }
    state_free(w);
    state_free(follower);
}

static void an_ordered_halt_does_not_inherit_the_serial_of_a_prepared_one(void **state)
{
    struct orders o = {0};
    (void)state;
    assert_int_equal(orders_apply(&o, &(struct order_command){.verb = ORDER_VERB_PREPARE_HALT}, 1), ORDER_APPLIED);
    const uint64_t prepared = o.halt.serial;
    assert_int_equal(orders_apply(&o, &(struct order_command){.verb = ORDER_VERB_HALT}, 2), ORDER_APPLIED);
    assert_int_not_equal(o.halt.serial, prepared);
    assert_int_equal(orders_apply(&o, &(struct order_command){.verb = ORDER_VERB_COUNT}, 3), ORDER_INVALID);
    assert_int_equal(o.halt.kind, HALT_ORDERED);
}

static bool is_readable(struct orders o)
{
    uint8_t bytes[sizeof o];
    orders_write(&o, bytes);
    return orders_read(bytes, orders_find_layout(&o), &o);
}

/* A halt with serial 0 would be ended by every member's report, and the last serial would wrap around. */
static void unusable_serials_are_rejected(void **state)
{
    (void)state;
    assert_true(is_readable((struct orders){.serial = 1, .halt = {.kind = HALT_PAUSED, .serial = 1}}));
    assert_false(is_readable((struct orders){.serial = 1, .halt = {.kind = HALT_PAUSED}}));
    assert_false(is_readable((struct orders){.serial = UINT64_MAX}));
}

static void an_impossible_phase_is_rejected(void **state)
{
    (void)state;
    assert_true(is_readable((struct orders){.serial = 2, .control = {.phase = CONTROL_GO, .serial = 2}}));
    assert_false(is_readable((struct orders){.serial = 2, .control = {.phase = CONTROL_PHASE_COUNT, .serial = 2}}));
    assert_false(is_readable((struct orders){.serial = 2, .control = {.phase = CONTROL_GO}}));
    assert_false(is_readable((struct orders){.serial = 2, .control = {.phase = CONTROL_GO, .serial = 3}}));
    assert_false(is_readable((struct orders){.serial = 2, .last = {.verb = ORDER_VERB_TAKE_OVER}}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_halt_only_gets_stronger),
        cmocka_unit_test(drains_go_by_name),
        cmocka_unit_test(faulty_entries_change_nothing),
        cmocka_unit_test(snapshots_have_the_orders),
        cmocka_unit_test(a_hand_back_discards_the_blocks),
        cmocka_unit_test(replicas_outlast_a_snapshot_and_need_level_7),
        cmocka_unit_test(an_ordered_halt_does_not_inherit_the_serial_of_a_prepared_one),
        cmocka_unit_test(unusable_serials_are_rejected),
        cmocka_unit_test(an_impossible_phase_is_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
