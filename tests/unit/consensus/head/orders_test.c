/* Halts and drains: their rules, their entries, and their way through snapshots. */
#include "consensus/entries/level.h"
#include "consensus/head/state_snapshot.h"
#include "make_record.h"
#include "shared/base/err.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static enum order_effect give(struct standing_orders *o, enum order_verb verb, const char *text)
{
    struct order order = {.verb = verb, .by = "alice"};
    snprintf(order.text, sizeof order.text, "%s", text);
    return orders_take(o, &order, 1000 + o->serial);
}

static void a_halt_only_gets_stronger(void **state)
{
    struct standing_orders o = {0};
    (void)state;
    assert_int_equal(give(&o, VERB_END_HALT, ""), ORDER_IS_NEEDLESS);
    assert_int_equal(give(&o, VERB_PREPARE, "pauses"), ORDER_CHANGES);
    o.counted_on[3] = 7;
    assert_int_equal(give(&o, VERB_PAUSE_ALL, "pauses"), ORDER_CHANGES);
    assert_true(o.halt.kind == HALT_PAUSED && o.halt.serial == 1);
    assert_true(orders_for(&o, 7, "a").counts_on_it && !orders_for(&o, 8, "b").counts_on_it);
    assert_int_equal(give(&o, VERB_HALT, "an exploit"), ORDER_CHANGES);
    assert_int_equal(give(&o, VERB_HALT, "something else"), ORDER_IS_NEEDLESS);
    assert_int_equal(give(&o, VERB_PAUSE_ALL, "pauses"), ORDER_IS_NEEDLESS);
    assert_int_equal(give(&o, VERB_OPEN, ""), ORDER_IS_NEEDLESS);
    assert_int_equal(give(&o, VERB_DRAIN, "a"), ORDER_CHANGES);
    assert_true(o.serial == 4 && o.halt.serial == 3 && o.halt.kind == HALT_ORDERED && o.halt.wall_ms == 1002);
    assert_string_equal(o.halt.reason, "an exploit");
    assert_string_equal(o.halt.by, "alice");
    assert_int_equal(give(&o, VERB_END_HALT, ""), ORDER_CHANGES);
    const struct own_orders own = orders_for(&o, 7, "a");
    assert_true(own.halt == HALT_NONE && own.halt_serial == 0 && !own.counts_on_it && own.is_drained);
}

static void drains_go_by_name(void **state)
{
    struct standing_orders o = {0};
    char name[HALT_REASON_SIZE] = "";
    (void)state;
    assert_int_equal(give(&o, VERB_DRAIN, ""), ORDER_DOES_NOT_FIT);
    memset(name, 'x', SERVER_ID_SIZE);
    assert_int_equal(give(&o, VERB_DRAIN, name), ORDER_DOES_NOT_FIT);
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++) {
        snprintf(name, sizeof name, "node-%u", i);
        assert_int_equal(give(&o, VERB_DRAIN, name), ORDER_CHANGES);
        assert_int_equal(give(&o, VERB_DRAIN, name), ORDER_IS_NEEDLESS);
    }
    assert_int_equal(give(&o, VERB_DRAIN, "one more"), ORDER_DOES_NOT_FIT);
    assert_int_equal(give(&o, VERB_UNDRAIN, "node-1"), ORDER_CHANGES);
    assert_int_equal(give(&o, VERB_UNDRAIN, "node-1"), ORDER_IS_NEEDLESS);
    assert_true(!orders_drain(&o, "node-1") && orders_drain(&o, "node-10") && !orders_drain(&o, ""));
}

static struct entry *seal(const struct standing_orders *o)
{
    struct entry *e = proposal_entry_new_orders(o);
    proposal_entry_seal(e, &(struct proposal){.kind = PROPOSAL_ORDERS});
    return e;
}

static void faulty_entries_change_nothing(void **state)
{
    static const struct {
        size_t at;
        uint8_t value;
    } rows[] = {
        {offsetof(struct standing_orders, serial), 0},
        {offsetof(struct standing_orders, halt.kind), HALT_KIND_COUNT},
        {offsetof(struct standing_orders, halt.kind), HALT_NONE},
        {offsetof(struct standing_orders, halt.serial), 2},
        {offsetof(struct standing_orders, halt.by) + WHO_SIZE - 1, 'x'},
        {offsetof(struct standing_orders, halt.reason) + HALT_REASON_SIZE - 1, 'x'},
        {offsetof(struct standing_orders, last) - 1, 'x'},
        {offsetof(struct standing_orders, last.verb), VERB_COUNT},
        {offsetof(struct standing_orders, last.by) + WHO_SIZE - 1, 'x'},
        {sizeof(struct standing_orders) - 1, 'x'},
    };
    struct standing_orders o = {0};
    struct state_machine *w = state_new(4, 1 << 20);
    (void)state;
    (void)give(&o, VERB_HALT, "why");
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

static void snapshots_have_them(void **state)
{
    (void)state;
    for (unsigned blocks = 0; blocks < 3; blocks++) {
        struct state_machine *w = state_new(4, 1 << 20), *other = state_new(4, 1 << 20);
        struct standing_orders o = {0};
        for (unsigned i = 1; i <= blocks; i++)
            apply(w, i, make_proposal(PROPOSAL_EXTEND, state_head(w), make_block(i, 1), make_block(i - 1, 1).hash, 8),
                  PROPOSAL_ACCEPTED);
        struct snapshot *before = save(w);
        (void)give(&o, VERB_HALT, "why");
        struct entry *e = seal(&o);
        assert_true(proposal_entry_level(e) == LEVEL_ORDERS && !proposal_entry_is_of_chain(e));
        apply(w, 10, e, PROPOSAL_BESIDE);
        struct snapshot *s = save(w);
        assert_int_equal(state_snapshot_level(s), LEVEL_ORDERS);
        assert_int_equal(state_snapshot_check(other, s), 0);
        assert_int_equal(state_snapshot_restore(other, s), 0);
        assert_memory_equal(state_orders(other), &o, sizeof o);
        assert_int_equal(window_count(&other->window), blocks);
        assert_int_equal(chain_record_level(state_record(other)), LEVEL_ORDERS);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_halt_only_gets_stronger),
        cmocka_unit_test(drains_go_by_name),
        cmocka_unit_test(faulty_entries_change_nothing),
        cmocka_unit_test(snapshots_have_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
