/* Snapshots with released payloads, and snapshots whose checksums are right although their parts contradict each other.
 */
#include "consensus/entries/feature_level.h"
#include "consensus/state/state_snapshot.h"
#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/state/make_history.h"

#include <endian.h>

#define SNAPSHOT_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

enum { WINDOW = 4, FIRST = 100, HEAD = 102 };

/* The first part of a snapshot, as docs/internals/formats.md defines it. */
struct stored_header {
    uint32_t magic;
    uint16_t version, zero;
    uint32_t count, crc;
    struct {
        uint64_t index;
        uint32_t bytes, crc;
    } items[WINDOW + 1];
};

static struct state_machine *sm;
static struct snapshot *snapshot;
static uint64_t last_index;

static void apply(struct entry *e)
{
    const enum proposal_result result = state_apply(sm, ++last_index, e);
    assert_true(result == PROPOSAL_ACCEPTED || result == PROPOSAL_ORDERS_ONLY);
    assert_true(state_is_consistent(sm));
    entry_unref(e);
}

static struct entry *commit(enum proposal_kind kind, struct block_id block, uint64_t parent_fork)
{
    const struct block_id parent = make_block(block.number - 1, parent_fork);
    return make_proposal(kind, kind == PROPOSAL_EXTEND ? &parent : &block, block, parent.hash, 8);
}

static struct entry *orders_entry(uint64_t serial)
{
    struct entry *e = proposal_entry_new_orders(&(struct orders){.serial = serial});
    proposal_entry_seal(e, &(struct proposal){.kind = PROPOSAL_ORDERS});
    return e;
}

static void extend(void)
{
    apply(commit(PROPOSAL_EXTEND, make_block(state_head(sm)->number + 1, 1), 1));
}

static void enter_level_3(void)
{
    const struct proposal p = {
        .kind = PROPOSAL_SET_CHAIN_ID, .expected_valid = true, .expected = *state_head(sm), .block = *state_head(sm)};
    struct entry *e = proposal_entry_new_bare(p.kind);
    proposal_entry_seal(e, &p);
    apply(e);
}

static int setup(void **state)
{
    (void)state;
    sm = state_new(WINDOW, 1 << 20);
    assert_true(state_is_consistent(sm));
    last_index = 0;
    apply(make_proposal(PROPOSAL_EXTEND, NULL, make_block(FIRST, 1), make_block(FIRST - 1, 1).hash, 8));
    while (state_head(sm)->number < HEAD)
        extend();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    state_free(sm);
    snapshot_unref(snapshot);
    snapshot = NULL;
    return 0;
}

/* Takes a new snapshot, and returns a copy of its header. */
static struct stored_header save(void)
{
    struct stored_header header = {0};
    snapshot_unref(snapshot);
    snapshot = snapshot_new();
    snapshot->index = last_index;
    assert_int_equal(state_snapshot_save(sm, snapshot), 0);
    assert_int_equal(state_snapshot_check(sm, snapshot), 0);
    memcpy(&header, entry_payload(snapshot->parts[0]), entry_len(snapshot->parts[0]));
    return header;
}

static void set_part(unsigned position, struct entry *e)
{
    entry_unref(snapshot->parts[position]);
    snapshot->parts[position] = e;
}

static void keep_parts(unsigned count)
{
    while (snapshot->part_count > count)
        entry_unref(snapshot->parts[--snapshot->part_count]);
}

/* Gives the snapshot this header, with a correct checksum, and returns the result of checking the snapshot. */
static int check_with(struct stored_header header)
{
    const size_t bytes = le32toh(header.count) * sizeof header.items[0];
    struct entry *e = entry_new(ENTRY_COMMAND, 0, offsetof(struct stored_header, items) + bytes);
    header.crc = htole32(crc32c(le32toh(header.count), header.items, bytes));
    memcpy(entry_payload(e), &header, entry_len(e));
    set_part(0, e);
    return state_snapshot_check(sm, snapshot);
}

/* Checks a new snapshot in which `e` is the entry of the newest block. */
static int check_with_newest(struct entry *e)
{
    struct stored_header header = save();
    header.items[le32toh(header.count) - 1].bytes = htole32((uint32_t)entry_len(e));
    header.items[le32toh(header.count) - 1].crc = htole32(entry_crc(e));
    set_part(snapshot->part_count - 1, e);
    return check_with(header);
}

static void payloads_stay_in_memory_while_snapshots_need_them(void **state)
{
    (void)state;
    assert_false(state_release_oldest(sm));
    enter_level_3();
    assert_true(state_release_oldest(sm) && state_release_oldest(sm));
    assert_false(state_release_oldest(sm));
    assert_int_equal(window_oldest_held(&sm->window)->block.number, HEAD);
}

static void released_blocks_survive_a_snapshot(void **state)
{
    (void)state;
    enter_level_3();
    assert_true(state_release_oldest(sm));
    const size_t bytes = window_bytes(&sm->window);
    (void)save();
    assert_int_equal(state_snapshot_restore(sm, snapshot), 0);
    assert_true(state_is_consistent(sm));
    assert_block(window_at(&sm->window, 0)->block, make_block(FIRST, 1));
    assert_int_equal(window_bytes(&sm->window), bytes);
    assert_int_equal(window_oldest_held(&sm->window)->block.number, FIRST + 1);
}

/* A payload that counted as released by mistake would be left out of the next snapshot before it is on disk. */
static void a_new_payload_is_never_taken_for_a_released_one(void **state)
{
    (void)state;
    enter_level_3();
    assert_true(state_release_oldest(sm) && state_release_oldest(sm));
    apply(make_rewind(state_head(sm), make_block(FIRST, 1), REWIND_L1_REORG));
    extend();
    assert_int_equal(window_oldest_held(&sm->window)->block.number, FIRST + 1);
    while (state_head(sm)->number < FIRST + WINDOW)
        extend();
    assert_int_equal(window_oldest_held(&sm->window)->block.number, FIRST + 1);
}

static void a_replacement_with_another_parent_leaves_a_valid_snapshot(void **state)
{
    (void)state;
    enter_level_3();
    apply(commit(PROPOSAL_REPLACE, make_block(HEAD, 1), 2));
    assert_int_equal(le32toh(save().count), 1);
}

static void the_payloads_must_form_one_chain(void **state)
{
    struct entry *corrupt = commit(PROPOSAL_EXTEND, make_block(HEAD, 1), 1);
    (void)state;
    entry_payload(corrupt)[0] ^= 1;
    assert_int_equal(check_with_newest(commit(PROPOSAL_REPLACE, make_block(HEAD, 2), 1)), 0);
    assert_int_equal(check_with_newest(commit(PROPOSAL_EXTEND, make_block(HEAD, 1), 2)), OC_ECORRUPT);
    assert_int_equal(check_with_newest(commit(PROPOSAL_EXTEND, make_block(HEAD + 1, 1), 1)), OC_ECORRUPT);
    assert_int_equal(check_with_newest(make_adopt(NULL, make_block(HEAD, 1))), OC_ECORRUPT);
    assert_int_equal(check_with_newest(orders_entry(1)), OC_ECORRUPT);
    enter_level_3();
    assert_int_equal(check_with_newest(corrupt), OC_ECORRUPT);
    assert_int_equal(check_with_newest(commit(PROPOSAL_REPLACE, make_block(HEAD, 2), 1)), OC_ECORRUPT);
}

static void the_items_must_fit_the_block_index(void **state)
{
    (void)state;
    enter_level_3();
    assert_true(state_release_oldest(sm));
    const struct stored_header good = save();
    struct stored_header header = good;
    header.items[0].bytes = htole32(PROPOSAL_HEADER_BYTES - 1);
    assert_int_equal(check_with(header), OC_ECORRUPT);
    header.items[0].bytes = htole32(ENTRY_PAYLOAD_MAX_BYTES + 1);
    assert_int_equal(check_with(header), OC_ECORRUPT);
    header = good;
    header.items[1].index = header.items[0].index;
    assert_int_equal(check_with(header), OC_ECORRUPT);
    header.count = htole32(WINDOW + 1); /* This is more than the index has. */
    assert_int_equal(check_with(header), OC_ECORRUPT);
    header.count = htole32(1); /* This leaves a part without an item. */
    assert_int_equal(check_with(header), OC_ECORRUPT);
    header.count = 0;
    keep_parts(2);
    assert_int_equal(check_with(header), OC_ECORRUPT);
    keep_parts(1);
    assert_int_equal(check_with(good), OC_ECORRUPT);
    keep_parts(0);
    assert_int_equal(state_snapshot_check(sm, snapshot), OC_ECORRUPT);
    assert_int_equal(state_snapshot_level(snapshot), LEVEL_COMMON);
}

static void the_leading_parts_must_fit_the_version(void **state)
{
    char text[TEXT_SIZE];
    (void)state;
    enter_level_3();
    apply(orders_entry(1));
    struct stored_header header = save();
    assert_false(state_is_too_new(snapshot->parts[0], text));
    header.version = htole16(STATE_SNAPSHOT_VERSION_WITHOUT_INDEX - 1);
    assert_int_equal(check_with(header), OC_EVERSION);
    header.version = htole16(LEVEL_SAFE_MARKS);
    assert_int_equal(check_with(header), OC_ECORRUPT);
    for (unsigned position = 1; position <= 2; position++) {
        header = save();
        set_part(position, make_adopt(NULL, make_block(HEAD, 1)));
        assert_int_equal(check_with(header), OC_ECORRUPT);
    }
}

static void a_snapshot_without_a_head_must_have_orders_and_no_items(void **state)
{
    (void)state;
    state_free(sm);
    sm = state_new(WINDOW, 1 << 20);
    apply(orders_entry(1));
    struct stored_header header = save();
    header.count = htole32(1);
    assert_int_equal(check_with(header), OC_ECORRUPT);

    block_index_free(sm->block_index);
    sm->block_index = block_index_new();
    block_index_apply(sm->block_index, 1, &(struct proposal){.kind = PROPOSAL_SET_CHAIN_ID});
    set_part(1, block_index_save(sm->block_index));
    keep_parts(2);
    header.version = htole16(LEVEL_RETAINED_PAYLOADS);
    header.count = 0;
    assert_int_equal(check_with(header), OC_ECORRUPT);
}

static void a_window_without_a_block_index_is_inconsistent(void **state)
{
    (void)state;
    block_index_free(sm->block_index);
    sm->block_index = block_index_new();
    assert_false(state_is_consistent(sm));
    state_free(sm);
    sm = NULL;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SNAPSHOT_TEST(payloads_stay_in_memory_while_snapshots_need_them),
        SNAPSHOT_TEST(released_blocks_survive_a_snapshot),
        SNAPSHOT_TEST(a_new_payload_is_never_taken_for_a_released_one),
        SNAPSHOT_TEST(a_replacement_with_another_parent_leaves_a_valid_snapshot),
        SNAPSHOT_TEST(the_payloads_must_form_one_chain),
        SNAPSHOT_TEST(the_items_must_fit_the_block_index),
        SNAPSHOT_TEST(the_leading_parts_must_fit_the_version),
        SNAPSHOT_TEST(a_snapshot_without_a_head_must_have_orders_and_no_items),
        SNAPSHOT_TEST(a_window_without_a_block_index_is_inconsistent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
