/* What a member asks for, takes and gives. */
#include "backfill_rig.h"

/* Answers the requests as long as they come, and writes the numbers of the blocks to ret_order. Returns their count. */
static unsigned deliver_all(uint64_t ret_order[NUMBERS])
{
    unsigned count = 0;
    while (node.backfill.fetch.state == FETCH_RECEIVING) {
        assert_true(count < NUMBERS);
        ret_order[count++] = sent.number;
        assert_int_equal(answer(sent.id, sent.number, make_entry(sent.number, 1, 1)), 0);
    }
    return count;
}

static void the_leader_is_asked_last_and_retries_back_off(void **state)
{
    (void)state;
    enter_level_3();
    lose(1, 20);
    assert_true(sent.id == FOLLOWER && sent.number == 1 && fetch_is_expected(&node.core, &node.backfill, 5));
    assert_int_equal(answer(LEADER, 1, NULL), 0); /* it was not asked */
    tick(1);
    assert_int_equal(sent.wanted, 1);
    assert_int_equal(answer(FOLLOWER, 1, NULL), 0);
    assert_true(sent.id == LEADER && sent.wanted == 2);
    tick(fetch_deadline_ms(&node.backfill) - now_ms); /* no answer */
    assert_true(sent.id == FOLLOWER && sent.wanted == 3);
    for (unsigned ms = 0; ms < 60000; ms++) {
        tick(1);
        assert_int_equal(answer(sent.id, 1, NULL), 0);
    }
    assert_in_range(sent.wanted, 10, 20);
}

static void payloads_come_in_the_order_in_which_they_are_needed(void **state)
{
    static const uint64_t expected[] = {16, 17, 18, 19, 20, 11, 12, 13, 14, 15, 8, 9, 10};
    uint64_t order[NUMBERS];
    (void)state;
    node.rewind.prune.number = 7;
    node.rewind.op_node_head = make_block(15, 1);
    block_index_raise_marks(state_block_index(node.core.state), (struct safe_marks){.safe = 10});
    enter_level_3();
    lose(1, 20);
    assert_int_equal(node.backfill.copies.result.awaited.count, 10);
    assert_int_equal(deliver_all(order), sizeof expected / sizeof expected[0]);
    assert_memory_equal(order, expected, sizeof expected);
    assert_int_equal(retained_first(&node.core, &node.backfill), 8);
    assert_int_equal(node.backfill.copies.result.awaited.count, 0);
    assert_int_equal(fetch_deadline_ms(&node.backfill), UINT64_MAX);
}

static void a_payload_that_nobody_has_is_passed_over(void **state)
{
    uint64_t order[NUMBERS];
    (void)state;
    peer[LEADER].holdings.gaps.of[0] = peer[FOLLOWER].holdings.gaps.of[0] = (struct payload_gap){9, 9, 0};
    enter_level_3();
    lose(1, 20);
    assert_int_equal(deliver_all(order), 19);
    assert_false(fetch_is_expected(&node.core, &node.backfill, 9));
    assert_int_equal(node.backfill.copies.result.unavailable.first, 9);
    peer[LEADER].holdings.gaps.of[0] = (struct payload_gap){0};
    tick(1);
    assert_true(sent.id == LEADER && deliver_all(order) == 1);
    assert_int_equal(retained_count(&node.core, &node.backfill), HEAD);
}

static void too_many_lost_payloads_stop_no_fetch(void **state)
{
    uint64_t order[NUMBERS];
    (void)state;
    enter_level_3();
    for (uint64_t number = HEAD + 1; number < NUMBERS; number++) {
        disk.has[number] = true;
        apply(make_entry(number, 1, 1));
    }
    peer[LEADER].holdings.top = peer[FOLLOWER].holdings.top = NUMBERS - 1;
    for (uint64_t number = 2; number <= 40; number += 2) {
        disk.has[number] = false;
        payload_gaps_append(&peer[LEADER].holdings.gaps, (struct block_range){number, number});
    }
    peer[FOLLOWER].holdings = peer[LEADER].holdings;
    lose(45, 55);
    tick(1);
    assert_int_equal(node.backfill.copies.result.awaited.count, 11);
    assert_int_equal(deliver_all(order), 11);
    assert_int_equal(node.backfill.copies.result.awaited.count, 0);
    peer[FOLLOWER].holdings.gaps = (struct payload_gaps){0};
    tick(1);
    assert_int_equal(deliver_all(order), 20);
}

static void a_new_member_is_not_complete_before_it_has_connected(void **state)
{
    (void)state;
    peer[LEADER].is_disconnected = peer[FOLLOWER].is_disconnected = true;
    memset(disk.has, 0, 21 * sizeof disk.has[0]);
    enter_level_3();
    tick(LIMIT_UNREACHABLE_MS - 1);
    assert_int_equal(node.backfill.copies.result.awaited.count, 20);
    tick(1);
    assert_int_equal(node.backfill.copies.result.awaited.count, 0);
}

static void a_member_of_0_6_0_is_asked_for_single_payloads(void **state)
{
    uint64_t order[NUMBERS];
    (void)state;
    peer[LEADER].is_old = peer[FOLLOWER].is_old = true;
    peer[LEADER].holdings.gaps.of[0] = peer[FOLLOWER].holdings.gaps.of[0] = (struct payload_gap){1, 5, 0};
    enter_level_3();
    lose(1, 20);
    assert_int_equal(deliver_all(order), 15);
    assert_true(order[0] == 6 && sent.wanted == 15 && sent.run.id == 0);
}

static void a_slow_disk_stops_the_acknowledgements(void **state)
{
    (void)state;
    enter_level_3();
    lose(1, 20);
    disk.state.unwritten_bytes = UINT64_C(5) << 20;
    assert_int_equal(answer(FOLLOWER, 1, make_entry(1, 1, 1)), 0);
    assert_int_equal(sent.wanted, 1);
    disk.state.unwritten_bytes = 0;
    tick(1);
    assert_true(sent.wanted == 2 && sent.run.blocks.first == 2 && sent.run.received_bytes == ENTRY_ALIGN);
}

static void a_disk_that_stores_nothing_causes_no_endless_fetch(void **state)
{
    uint64_t order[NUMBERS];
    (void)state;
    enter_level_3();
    disk.stores_nothing = true;
    lose(5, 5);
    for (unsigned ms = 0; ms < 60000; ms += 10, tick(10))
        (void)deliver_all(order);
    assert_in_range(disk.stored, 10, 20);
}

static void a_cap_below_one_file_still_admits_payloads(void **state)
{
    (void)state;
    disk.state.cap_bytes = STEP / 2;
    disk.state.file_bytes = 1;
    enter_level_3();
    lose(1, 9);
    assert_true(sent.number == 1 && disk.state.evicted_number == 0);
}

static void at_the_cap_the_oldest_gap_counts_as_evicted(void **state)
{
    uint64_t order[NUMBERS];
    (void)state;
    disk.state.file_bytes = LIMIT - STEP / 2;
    memset(disk.has, 0, 10 * sizeof disk.has[0]);
    enter_level_3();
    tick(1);
    assert_true(disk.state.evicted_number == 9 && sent.wanted == 0 && node.backfill.copies.result.awaited.count == 0);
    disk.state.file_bytes = 0;
    tick(1);
    assert_int_equal(deliver_all(order), 9);
    assert_int_equal(disk.state.evicted_number, 0);
}

static void only_a_block_of_the_block_index_is_stored(void **state)
{
    const struct block_id parent = make_block(19, 1);
    struct entry *broken = make_entry(20, 1, 1);
    (void)state;
    entry_payload(broken)[entry_len(broken) - 104] ^= 0x40; /* where its transaction begins */
    const struct {
        uint64_t number;
        struct entry *entry;
        int rc;
    } rows[] = {{19, make_entry(19, 1, 1), 0}, /* not asked for */
                {20, make_entry(19, 1, 1), 0}, {20, make_entry(20, 2, 1), 0},
                {20, make_entry(20, 1, 2), 0}, {20, make_adopt(&parent, make_block(20, 1)), 0},
                {20, broken, OC_ECORRUPT}};
    enter_level_3();
    lose(20, 20);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        while (node.backfill.fetch.state != FETCH_RECEIVING)
            tick(100);
        assert_int_equal(answer(sent.id, rows[i].number, rows[i].entry), rows[i].rc);
        assert_int_equal(disk.stored, 0);
    }
}

static void finish_read(uint64_t number)
{
    const struct retention_read read = {.block = make_block(number, 1), .entry = make_entry(number, 1, 1)};
    serve_on_disk_read(&node.core, &node.backfill, &read);
    entry_unref(read.entry);
    tick(0);
}

static void request_run(uint64_t first, uint64_t received_blocks, uint64_t window_bytes)
{
    const struct run_request request = {.id = 7,
                                        .blocks = {first, HEAD},
                                        .received_bytes = received_blocks * ENTRY_ALIGN,
                                        .window_bytes = window_bytes};
    serve_on_run_request(&node.core, &node.backfill, FOLLOWER, &request);
    tick(0);
}

static void a_run_is_served_in_order_and_within_the_window(void **state)
{
    (void)state;
    enter_level_3();
    request_run(10, 0, UINT64_C(3) * ENTRY_ALIGN);
    assert_int_equal(disk.reads, 3);
    finish_read(11); /* a replay has read it */
    assert_int_equal(sent.given, 0);
    for (uint64_t number = 10; number <= 12; number++)
        finish_read(number);
    assert_true(sent.given == 3 && disk.reads == 3);
    request_run(11, 1, UINT64_C(3) * ENTRY_ALIGN);
    assert_int_equal(disk.reads, 4);
    finish_read(13);
    request_run(14, 4, 1); /* a payload that exceeds the window goes alone */
    assert_int_equal(disk.reads, 5);
    disk.has[15] = false;
    request_run(14, 4, UINT64_MAX);
    assert_int_equal(sent.denied, 0);
    finish_read(14);
    assert_true(sent.given == 5 && sent.denied == 1 && disk.reads == 5);
}

static void serving_leaves_room_for_the_reads_of_a_replay(void **state)
{
    (void)state;
    enter_level_3();
    disk.state.queued_reads = RETENTION_READS_MAX / 2 - 2;
    request_run(1, 0, UINT64_MAX);
    assert_int_equal(disk.reads, 2);
}

static void only_blocks_of_the_chain_are_served(void **state)
{
    const struct block_id head = make_block(HEAD, 1), old = make_block(15, 1);
    (void)state;
    enter_level_3();
    serve_on_block_request(&node.core, &node.backfill, FOLLOWER, &head);
    tick(0);
    assert_int_equal(sent.given, 1);
    for (unsigned i = 0; i < 100; i++, tick(0))
        serve_on_block_request(&node.core, &node.backfill, FOLLOWER, &old);
    assert_true(disk.reads == 1 && sent.denied == 99);
    apply(make_rewind(&head, make_block(12, 1), REWIND_L1_REORG));
    finish_read(15);
    serve_on_block_request(&node.core, &node.backfill, LEADER, &old);
    assert_true(sent.given == 1 && sent.denied == 101);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_leader_is_asked_last_and_retries_back_off), TEST(payloads_come_in_the_order_in_which_they_are_needed),
        TEST(a_payload_that_nobody_has_is_passed_over),      TEST(a_member_of_0_6_0_is_asked_for_single_payloads),
        TEST(a_slow_disk_stops_the_acknowledgements),        TEST(a_disk_that_stores_nothing_causes_no_endless_fetch),
        TEST(a_cap_below_one_file_still_admits_payloads),    TEST(at_the_cap_the_oldest_gap_counts_as_evicted),
        TEST(only_a_block_of_the_block_index_is_stored),     TEST(a_run_is_served_in_order_and_within_the_window),
        TEST(serving_leaves_room_for_the_reads_of_a_replay), TEST(only_blocks_of_the_chain_are_served),
        TEST(too_many_lost_payloads_stop_no_fetch),          TEST(a_new_member_is_not_complete_before_it_has_connected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
