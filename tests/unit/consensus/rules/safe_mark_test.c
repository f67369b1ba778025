/* Up to which block payloads may go, and up to which the index may be pruned. */
#include "consensus/entries/feature_level.h"
#include "consensus/rules/safe_mark.h"
#include "tests/unit/consensus/rules/make_members.h"

#define LATER (L1_HEAD + SAFE_MARGIN_L1_BLOCKS)

static struct prune_mark mark;
static uint64_t l1_block_ms;

static int setup(void **state)
{
    mark = (struct prune_mark){0};
    l1_block_ms = 12000;
    return members_setup(state);
}

static uint64_t update(uint64_t l1_head)
{
    for (unsigned i = 0; i < members.count; i++) {
        members.of[i].facts.node_l1 = make_blind_view(l1_head, 1);
        members.of[i].l1_timestamp = l1_head * l1_block_ms / 1000;
    }
    member_reports_evaluate(&members, block_index);
    block_index_raise_marks(block_index, safe_marks_find(block_index, &members));
    prune_mark_update(&mark, block_index, &members);
    return mark.number;
}

static void report_safe(uint64_t number)
{
    for (unsigned i = 0; i < members.count; i++)
        members.of[i].safe_head = make_block(number, 1);
}

static void marks_need_a_quorum(void **state)
{
    static const struct {
        uint64_t heads[3];
        char last; /* s: silent; o: on another branch; f: another chain; t: shares the first one's op-node */
        uint64_t want;
    } rows[] = {
        {{110, 110, 110}, 0, 110},   {{115, 105, 110}, 0, 110},   {{115, 0, 0}, 0, 0},
        {{115, 105, 115}, 's', 105}, {{115, 105, 115}, 'o', 105}, {{115, 105, 115}, 'f', 105},
        {{115, 105, 115}, 't', 105}, {{115, 0, 115}, 's', 0},     {{500, 500, 500}, 0, 0},
    };
    for (size_t r = 0; r < 2 * (sizeof rows / sizeof rows[0]); r++) {
        bool is_final = r % 2 != 0;
        char last = rows[r / 2].last;
        (void)setup(state);
        for (unsigned i = 0; i < 3; i++)
            *(is_final ? &members.of[i].facts.finalized : &members.of[i].safe_head) =
                make_block(rows[r / 2].heads[i], i == 2 && last == 'o' ? 2 : 1);
        members.of[2].is_recent = last != 's';
        members.of[2].facts.chain = last == 'f' ? OTHER_CHAIN : OUR_CHAIN;
        if (last == 't')
            members.of[2].facts.node_id = members.of[0].facts.node_id;
        if (update(L1_HEAD) != (is_final ? rows[r / 2].want : 0) || update(LATER) != rows[r / 2].want ||
            block_index_marks(block_index).finalized != (is_final ? rows[r / 2].want : 0))
            fail_msg("row %zu: safe %u, final %u", r / 2, (unsigned)mark.number,
                     (unsigned)block_index_marks(block_index).finalized);
    }
}

static void each_block_waits_for_the_margin(void **state)
{
    (void)state;
    report_safe(105);
    (void)update(L1_HEAD);
    report_safe(115);
    assert_int_equal(update(LATER - 1), 0);
    assert_int_equal(update(LATER), 105);
    assert_int_equal(update(LATER + SAFE_MARGIN_L1_BLOCKS - 1), 105);
    assert_int_equal(update(LATER + SAFE_MARGIN_L1_BLOCKS), 115);
}

static void the_margin_holds_in_blocks_and_in_time(void **state)
{
    static const struct {
        uint64_t block_ms, blocks;
    } rows[] = {{250, 1536}, {2000, 192}, {60000, 32}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)setup(state);
        l1_block_ms = rows[i].block_ms;
        report_safe(105);
        (void)update(L1_HEAD);
        assert_int_equal(update(L1_HEAD + rows[i].blocks - 1), 0);
        assert_int_equal(update(L1_HEAD + rows[i].blocks), 105);
    }
}

static void one_member_cannot_cut_the_margin_short(void **state)
{
    (void)state;
    report_safe(115);
    (void)update(L1_HEAD);
    members.of[0].facts.node_l1 = make_blind_view(9000, 1);
    members.of[0].l1_timestamp = 9000 * L1_SLOT_S;
    member_reports_evaluate(&members, block_index);
    block_index_raise_marks(block_index, safe_marks_find(block_index, &members));
    prune_mark_update(&mark, block_index, &members);
    assert_int_equal(mark.number, 0);
}

static void a_reorg_removes_a_batch_again(void **state)
{
    (void)state;
    report_safe(115);
    (void)update(L1_HEAD);
    report_safe(105);
    (void)update(L1_HEAD + 2);
    report_safe(115);
    assert_int_equal(update(LATER), 105);
}

static void new_blocks_in_place_of_safe_ones_are_not_safe(void **state)
{
    (void)state;
    report_safe(115);
    members.of[0].facts.finalized = members.of[1].facts.finalized = make_block(113, 1);
    (void)update(L1_HEAD);
    assert_int_equal(update(LATER), 115);
    history_move(block_index, make_block(107, 1), REWIND_OPERATOR);
    (void)update(LATER);
    history_extend(block_index, 108, 120, 2);
    assert_int_equal(update(LATER + 100), 107);
    assert_int_equal(block_index_marks(block_index).finalized, 107);
}

static void one_op_node_silences_the_alarm_and_prunes_nothing(void **state)
{
    (void)state;
    members.of[0].safe_head = members.of[0].facts.finalized = make_block(115, 1);
    (void)update(L1_HEAD);
    assert_int_equal(update(LATER), 0);
    assert_int_equal(block_index_marks(block_index).safe, 0);
    assert_int_equal(mark.highest_reported, 115);
}

static void nothing_is_pruned_before_its_mark_is_replicated(void **state)
{
    (void)state;
    members.of[0].facts.finalized = members.of[1].facts.finalized = make_block(113, 1);
    member_reports_evaluate(&members, block_index);
    prune_mark_update(&mark, block_index, &members);
    assert_int_equal(mark.number, 0);
}

static void safe_blocks_from_before_the_first_commit_count(void **state)
{
    (void)state;
    report_safe(50);
    (void)update(L1_HEAD);
    assert_int_equal(block_index_marks(block_index).safe, 50);
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, members_teardown)

static struct proposal attach_marks(enum proposal_kind kind, unsigned level, bool has_pending_move)
{
    struct proposal p = {.kind = kind, .block = make_block(HEAD_BLOCK, 1)};
    struct pending_chain chain;
    for (unsigned i = 0; i < members.count; i++)
        members.of[i].safe_head = make_block(110, 1);
    member_reports_evaluate(&members, block_index);
    pending_chain_init(&chain, block_index);
    chain.has_pending_move = has_pending_move;
    safe_marks_attach(&chain, &members, level, &p);
    return p;
}

static void marks_are_attached_only_if_every_member_can_read_them(void **state)
{
    (void)state;
    assert_false(attach_marks(PROPOSAL_EXTEND, LEVEL_SAFE_MARKS, false).has_marks); /* The log has no orders yet. */
    block_index_apply(block_index, 1, &(struct proposal){.kind = PROPOSAL_ORDERS});
    assert_false(attach_marks(PROPOSAL_EXTEND, LEVEL_ORDERS, false).has_marks);
    assert_int_equal(attach_marks(PROPOSAL_EXTEND, LEVEL_SAFE_MARKS, false).marks.safe, 110);
}

/* Otherwise the mark would cover new blocks that are not on L1, and their payloads would be pruned. */
static void a_change_of_branch_raises_no_mark(void **state)
{
    (void)state;
    history_enter_level_5(block_index);
    assert_int_equal(attach_marks(PROPOSAL_MOVE, LEVEL_SAFE_MARKS, false).marks.safe, 0);
    assert_int_equal(attach_marks(PROPOSAL_REPLACE, LEVEL_SAFE_MARKS, false).marks.safe, 0);
    assert_int_equal(attach_marks(PROPOSAL_EXTEND, LEVEL_SAFE_MARKS, true).marks.safe, 0);
}

static void the_margin_starts_only_when_a_quorum_reports_l1(void **state)
{
    struct prune_mark m = {0};
    (void)state;
    block_index_raise_marks(block_index, (struct safe_marks){.safe = 110});
    for (unsigned i = 0; i < members.count; i++)
        members.of[i].safe_head = make_block(110, 1);
    member_reports_evaluate(&members, block_index);
    prune_mark_update(&m, block_index, &members);
    for (unsigned i = 0; i < 2; i++) {
        members.of[i].facts.node_l1 = make_blind_view(5000, 1);
        members.of[i].l1_timestamp = 60000;
    }
    prune_mark_update(&m, block_index, &members);
    assert_int_equal(m.number, 0);
    assert_int_equal(m.candidate, 110);
}

static void nothing_is_pruned_without_a_head(void **state)
{
    struct prune_mark m = {0};
    (void)state;
    block_index_free(block_index);
    block_index = block_index_new();
    prune_mark_update(&m, block_index, &members);
    assert_int_equal(m.number, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(marks_need_a_quorum),
        T(each_block_waits_for_the_margin),
        T(the_margin_holds_in_blocks_and_in_time),
        T(one_member_cannot_cut_the_margin_short),
        T(a_reorg_removes_a_batch_again),
        T(new_blocks_in_place_of_safe_ones_are_not_safe),
        T(one_op_node_silences_the_alarm_and_prunes_nothing),
        T(nothing_is_pruned_before_its_mark_is_replicated),
        T(safe_blocks_from_before_the_first_commit_count),
        T(marks_are_attached_only_if_every_member_can_read_them),
        T(a_change_of_branch_raises_no_mark),
        T(the_margin_starts_only_when_a_quorum_reports_l1),
        T(nothing_is_pruned_without_a_head),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
