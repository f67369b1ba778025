/* When the execution client counts as having lost blocks, also if the two heads are read at different times. */
#include "healthd/checks/lost_blocks.h"
#include "shared/base/time_limits.h"
#include "tests/unit/testing.h"

/* Adds a round that takes no time. Returns whether it confirms a loss. */
static bool look(struct lost_blocks *head, uint64_t node_number, uint64_t el_number, uint64_t now_ns)
{
    const struct heads_sample sample = {now_ns, now_ns, node_number, el_number, head->sample.is_exact};
    *head = lost_blocks_judge(head, &sample);
    return head->loss == LOSS_CONFIRMED;
}

/* Each row is one look: the heads of op-node and its client, and whether the client has lost blocks by then. */
static void test_an_execution_client_that_lost_blocks(void **state)
{
    static const struct {
        const char *what;
        uint64_t node, el;
        bool is_lost;
    } looks[] = {
        {"equal", 100, 100, false},
        {"a block is being inserted", 102, 100, false},
        {"the next one, too", 103, 101, false},
        {"one may take long", 102, 101, false},
        {"very long", 102, 101, false},
        {"two blocks are missing", 103, 101, false},
        {"and stay missing", 103, 101, true},
        {"inserted", 102, 102, false},
        {"a first look at the loss", 102, 90, false},
        {"a second look", 102, 90, true},
        {"some blocks are back", 103, 95, true},
        {"all blocks are back", 103, 102, false},
        {"an L1 reorg: op-node resets", 0, 90, false},
        {"and takes long", 0, 90, false},
        {"and has stepped back, too", 90, 90, false},
        {"a loss", 91, 80, false},
        {"no answer", 91, UINT64_MAX, false},
        {"a loss again", 91, 80, false},
        {"confirmed", 91, 80, true},
        {"op-node has reset", 80, 80, false},
        {"the client is empty", 81, 0, false},
        {"and stays so", 81, 0, true},
        {"it is filled", 81, 81, false},
        {"op-node takes a block whose parent is missing", 85, 81, false},
        {"and the next one", 86, 81, true},
        {"the client syncs", 87, 84, true},
        {"it has all but the newest", 88, 87, false},
        {"both catch up, and the client was asked first", 120, 100, false},
        {"and again", 140, 120, false},
        {"an L1 reorg reaches the client first", 140, 110, false},
        {"and then op-node", 110, 110, false},
    };
    struct lost_blocks head = {0};
    (void)state;
    for (size_t i = 0; i < sizeof looks / sizeof looks[0]; i++)
        if (look(&head, looks[i].node, looks[i].el, 0) != looks[i].is_lost)
            fail_msg("%s", looks[i].what);
}

static void test_one_block_counts_where_none_is_shown_early(void **state)
{
    struct lost_blocks head = {.sample.is_exact = true};
    (void)state;
    assert_false(look(&head, 101, 100, 0));
    assert_false(look(&head, 102, 101, 0)); /* the two were asked at other times */
    assert_true(look(&head, 102, 101, 0));
    assert_false(look(&head, 102, 102, 0));
}

static void test_one_block_counts_when_both_heads_stop_moving(void **state)
{
    const uint64_t second_ns = 1000000000;
    struct lost_blocks head = {0};
    (void)state;
    for (uint64_t s = 1; s <= 30; s++) /* each look falls between op-node's step and its client's */
        assert_false(look(&head, 101 + s, 100 + s, s * second_ns));
    assert_false(look(&head, 131, 130, 35 * second_ns));
    assert_true(look(&head, 131, 130, 37 * second_ns));
    assert_false(look(&head, 131, 131, 39 * second_ns));
    assert_false(look(&head, 131, 131, 99 * second_ns));
}

/* The chain has this head at that time. L1 reorgs after 10 s, which costs 20 blocks. */
static uint64_t head_at(uint64_t ms, uint64_t block_ms)
{
    return 1000 + ms / block_ms - (ms >= 10000 ? 20 : 0);
}

struct timing {
    uint64_t block_ms, node_ms, el_ms; /* Each client reads its head that long after it was asked. */
    uint64_t every_ms;
};

/* Runs two overlapping series of rounds, like the full and the liveness rounds, and returns when the first round that
 * confirms a loss ends, or 0. From `loss_ms` on, the execution client stands 5 blocks below its head at that time. */
static uint64_t find_confirmation_ms(const struct timing *t, uint64_t loss_ms)
{
    const uint64_t round_ms = max_u64(t->node_ms, t->el_ms) + 1;
    struct lost_blocks newest = {0}, earlier[2] = {0};
    uint64_t begun_ms[2] = {0}, due_ms[2] = {1, 50};
    for (uint64_t ms = 1; ms < 20000; ms++)
        for (unsigned i = 0; i < 2; i++) {
            if (ms == due_ms[i]) {
                begun_ms[i] = ms;
                earlier[i] = newest;
            }
            if (begun_ms[i] == 0 || ms != begun_ms[i] + round_ms)
                continue;
            const uint64_t el_ms = begun_ms[i] + t->el_ms;
            const struct heads_sample sample = {
                .begun_ns = begun_ms[i] * MS_NS,
                .ended_ns = ms * MS_NS,
                .node_number = head_at(min_u64(begun_ms[i] + t->node_ms, loss_ms), t->block_ms),
                .el_number = el_ms < loss_ms ? head_at(el_ms, t->block_ms) : head_at(loss_ms, t->block_ms) - 5};
            const struct lost_blocks result = lost_blocks_judge(&earlier[i], &sample);
            lost_blocks_keep_newest(&newest, &result);
            if (result.loss == LOSS_CONFIRMED)
                return ms;
            due_ms[i] = ms + (result.is_new_suspicion ? 1 : t->every_ms * (i + 1));
        }
    return 0;
}

static void test_slow_calls_are_no_loss_and_hide_none(void **state)
{
    static const uint64_t block_ms[] = {50, 200, 1000, 12000}, delay_ms[] = {0, 400, 600, 1500};
    (void)state;
    for (unsigned i = 0; i < 4 * 4 * 4; i++) {
        const struct timing t = {block_ms[i % 4], delay_ms[i / 4 % 4], delay_ms[i / 16], .every_ms = 330};
        const uint64_t round_ms = max_u64(t.node_ms, t.el_ms) + 2;
        const uint64_t false_ms = find_confirmation_ms(&t, UINT64_MAX), true_ms = find_confirmation_ms(&t, 5000);
        if (false_ms != 0 || true_ms < 5000 || true_ms > 5000 + t.every_ms + 3 * round_ms)
            fail_msg("blocks of %lu ms, calls of %lu and %lu ms: a false loss at %lu ms, and the true one at %lu ms",
                     t.block_ms, t.node_ms, t.el_ms, false_ms, true_ms);
    }
}

static void test_only_a_new_suspicion_asks_for_another_round(void **state)
{
    struct lost_blocks head = {0};
    (void)state;
    assert_false(look(&head, 100, 100, 0));
    assert_false(look(&head, 108, 105, 0));
    assert_true(head.is_new_suspicion);
    assert_false(look(&head, 111, 108, 0));
    assert_false(head.is_new_suspicion);
    assert_false(look(&head, 112, 90, 0));
    assert_true(head.is_new_suspicion);
    assert_true(look(&head, 112, 90, 0));
}

static void test_an_overtaken_round_ends_no_suspicion(void **state)
{
    const struct lost_blocks slow = {.sample.begun_ns = 1};
    struct lost_blocks newest = {.sample.begun_ns = 2, .loss = LOSS_SUSPECTED};
    (void)state;
    lost_blocks_keep_newest(&newest, &slow);
    assert_int_equal(newest.loss, LOSS_SUSPECTED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_execution_client_that_lost_blocks),
        cmocka_unit_test(test_one_block_counts_where_none_is_shown_early),
        cmocka_unit_test(test_one_block_counts_when_both_heads_stop_moving),
        cmocka_unit_test(test_slow_calls_are_no_loss_and_hide_none),
        cmocka_unit_test(test_only_a_new_suspicion_asks_for_another_round),
        cmocka_unit_test(test_an_overtaken_round_ends_no_suspicion),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
