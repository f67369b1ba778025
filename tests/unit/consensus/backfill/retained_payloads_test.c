/* What a member keeps, and what its snapshots hold. */
#include "backfill_rig.h"
#include "consensus/state/state_snapshot.h"

static void below_level_3_there_is_only_the_window(void **state)
{
    (void)state;
    lose(1, 20);
    assert_int_equal(retained_count(&node.core, &node.backfill), 4);
    assert_int_equal(sent.wanted + disk.rule.head, 0);
    assert_non_null(window_at(&node.core.state->window, 0)->record);
}

static void the_policy_follows_the_safe_block_and_the_window(void **state)
{
    (void)state;
    node.rewind.prune.number = 10;
    enter_level_3();
    assert_int_equal(retained_count(&node.core, &node.backfill), HEAD);
    assert_memory_equal(&disk.rule,
                        (&(struct retention_policy){.from = 11, .head = HEAD, .window_from = 27, .max_bytes = LIMIT}),
                        sizeof disk.rule);
    lose(1, 10);
    assert_int_equal(retained_count(&node.core, &node.backfill), 20);
    assert_int_equal(sent.wanted, 0);
    node.rewind.prune.number = HEAD;
    tick(1);
    assert_int_equal(disk.rule.from, 27);
    node.rewind.prune.number = node.core.config.retention_cap_bytes = 0;
    tick(1);
    assert_int_equal(disk.rule.from, 27);
    assert_false(retained_is_capped(&node.core, &node.backfill));
}

static void the_window_holds_what_the_disk_lacks_until_it_is_stored(void **state)
{
    (void)state;
    disk.has[28] = false;
    enter_level_3();
    assert_int_equal(window_oldest_held(&node.core.state->window)->block.number, 28);
    assert_int_equal(disk.stored, 1);
    tick(1);
    assert_int_equal(window_oldest_held(&node.core.state->window)->block.number, HEAD);
    assert_int_equal(retained_count(&node.core, &node.backfill), HEAD);
}

static void the_count_follows_the_head(void **state)
{
    (void)state;
    enter_level_3();
    apply(make_entry(HEAD + 1, 1, 1));
    tick(1);
    assert_int_equal(retained_count(&node.core, &node.backfill), HEAD + 1);
    apply(make_rewind(state_head(node.core.state), make_block(12, 1), REWIND_L1_REORG));
    tick(1);
    assert_int_equal(retained_count(&node.core, &node.backfill), 12);
    apply(make_adopt(state_head(node.core.state), make_block(20, 2)));
    peer[LEADER].holdings.gaps.of[0] = peer[FOLLOWER].holdings.gaps.of[0] = (struct payload_gap){1, 20, 0};
    tick(1);
    assert_int_equal(retained_count(&node.core, &node.backfill), 0);
    assert_int_equal(sent.wanted, 0);
}

static void a_reached_cap_is_an_alert_and_fetches_nothing(void **state)
{
    (void)state;
    enter_level_3();
    disk.state.evicted_number = 9;
    disk.state.file_bytes = LIMIT - STEP / 2;
    lose(1, 9);
    assert_true(retained_is_capped(&node.core, &node.backfill));
    assert_int_equal(sent.wanted, 0);
    node.rewind.prune.number = 9;
    tick(1);
    assert_false(retained_is_capped(&node.core, &node.backfill));
    disk.state.file_bytes = LIMIT;
    lose(27, 27); /* the floor has no cap */
    assert_int_equal(sent.wanted, 1);
}

static void a_full_block_index_caps_the_retention(void **state)
{
    (void)state;
    enter_level_3();
    const uint64_t first = block_index_history_first(state_block_index(node.core.state));
    node.rewind.prune.highest_reported = first;
    for (uint64_t number = HEAD + 1; number < first + BLOCK_INDEX_BLOCKS_MAX; number++)
        apply(make_entry(number, 1, 1));
    assert_false(retained_index_is_capped(&node.core, &node.backfill));
    apply(make_entry(first + BLOCK_INDEX_BLOCKS_MAX, 1, 1));
    assert_true(retained_index_is_capped(&node.core, &node.backfill));
    node.rewind.prune.highest_reported = BLOCK_INDEX_BLOCKS_MAX / 2;
    assert_false(retained_index_is_capped(&node.core, &node.backfill));
}

/* ---- snapshots ---- */

static struct snapshot *save(void)
{
    struct snapshot *s = snapshot_new();
    assert_int_equal(state_snapshot_save(node.core.state, s), 0);
    s->index = next_index;
    return s;
}

static void from_level_3_on_a_snapshot_has_the_block_index_and_the_head(void **state)
{
    struct state_machine *other = state_new(4, 1 << 20);
    struct snapshot *s = save();
    (void)state;
    assert_true(state_snapshot_level(s) == 2 && s->part_count == 5);
    assert_int_equal(entry_payload(s->parts[0])[4], 2);
    snapshot_unref(s);
    enter_level_3();
    s = save();
    assert_true(state_snapshot_level(s) == 3 && s->part_count == 3);
    assert_int_equal(state_snapshot_check(other, s), 0);
    assert_int_equal(state_snapshot_restore(other, s), 0);
    assert_true(block_index_has(state_block_index(other), &(struct block_id[]){make_block(1, 1)}[0]));
    assert_int_equal(block_index_level(state_block_index(other)), 3);
    assert_int_equal(window_count(&other->window), 4);
    assert_int_equal(window_bytes(&other->window), window_bytes(&node.core.state->window));
    assert_int_equal(window_oldest_held(&other->window)->block.number, HEAD);
    snapshot_unref(s);
    state_free(other);
}

static void the_parts_of_a_snapshot_must_match(void **state)
{
    (void)state;
    enter_level_3();
    struct snapshot *s = save();
    apply(make_entry(HEAD + 1, 1, 1));
    disk.has[HEAD + 1] = true;
    tick(1);
    struct snapshot *later = save();
    for (unsigned i = 0; i < 3; i++) {
        struct entry *own = s->parts[i];
        s->parts[i] = later->parts[i];
        assert_int_equal(state_snapshot_check(node.core.state, s), OC_ECORRUPT);
        s->parts[i] = own;
    }
    s->part_count = 1;
    assert_int_equal(state_snapshot_check(node.core.state, s), OC_ECORRUPT);
    s->part_count = 3;
    snapshot_unref(s);
    snapshot_unref(later);
}

static void an_adoption_leaves_the_payloads_below_it(void **state)
{
    static const struct {
        uint64_t op_node, depth;
    } rows[] = {{5, 36}, {HEAD - 1, 36}, {HEAD, 1}, {33, 1}, {35, 1}, {36, 1}};
    struct entry *e = proposal_entry_new_bare(PROPOSAL_MOVE);
    (void)state;
    enter_level_3();
    block_index_apply(state_block_index(node.core.state), 1, &(struct proposal){.kind = PROPOSAL_ORDERS});
    proposal_entry_seal(e, &(struct proposal){.kind = PROPOSAL_MOVE,
                                              .expected_valid = true,
                                              .expected = make_block(HEAD, 1),
                                              .block = make_block(35, 1),
                                              .reason = REWIND_MAJORITY,
                                              .has_marks = true,
                                              .keeps_history = true});
    apply(e);
    apply(make_entry(36, 1, 1));
    tick(1);
    assert_int_equal(retained_count(&node.core, &node.backfill), HEAD + 1);
    assert_int_equal(disk.rule.from, 1);
    assert_int_equal(sent.wanted, 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        node.rewind.op_node_head = make_block(rows[i].op_node, 1);
        assert_int_equal(retained_replay_depth(&node.core, &node.backfill), rows[i].depth);
    }
    lose(20, 20);
    assert_int_equal(sent.wanted, 1);
    node.rewind.op_node_head = make_block(5, 1); /* it can still get the blocks up to the damaged one */
    assert_int_equal(retained_replay_depth(&node.core, &node.backfill), 31);
    node.rewind.recovery.watch.highest = make_block(19, 1); /* the report is about the cluster's highest op-node */
    assert_int_equal(retained_first_to_report(&node.core, &node.backfill), 21);
    node.rewind.recovery.watch.highest = node.rewind.op_node_head;
    assert_int_equal(retained_first_to_report(&node.core, &node.backfill), 6);
}

static void log_damage_causes_a_snapshot_and_a_new_copy(void **state)
{
    (void)state;
    enter_level_3();
    disk.state.damaged_total++;
    lose(5, 5);
    assert_int_equal(disk.snapshots, 0);
    entry_in_memory = make_entry(28, 1, 1);
    disk.state.log_damaged_total++;
    lose(28, 28);
    tick(1);
    entry_unref(entry_in_memory);
    entry_in_memory = NULL;
    assert_int_equal(disk.snapshots, 1);
    assert_int_equal(disk.stored, 1);
    assert_true(disk.has[28]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(below_level_3_there_is_only_the_window),
        TEST(the_policy_follows_the_safe_block_and_the_window),
        TEST(the_window_holds_what_the_disk_lacks_until_it_is_stored),
        TEST(the_count_follows_the_head),
        TEST(a_reached_cap_is_an_alert_and_fetches_nothing),
        TEST(a_full_block_index_caps_the_retention),
        TEST(from_level_3_on_a_snapshot_has_the_block_index_and_the_head),
        TEST(the_parts_of_a_snapshot_must_match),
        TEST(an_adoption_leaves_the_payloads_below_it),
        TEST(log_damage_causes_a_snapshot_and_a_new_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
