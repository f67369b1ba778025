/* What a member keeps, asks for, takes and gives, with a made-up disk and made-up peers. The chain has the blocks 1 to
 * 30, and the window four of them. */
#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "consensus/rewind/rewind.h"
#include "consensus/state/state_snapshot.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/state/make_record.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { SELF = 1, LEADER, FOLLOWER };
enum { HEAD = 30, NUMBERS = 64, LIMIT = 1000, STEP = 100 };

static struct {
    struct core core;
    struct backfill backfill;
    struct rewind rewind;
} node;
static uint64_t now_ms, next_index;
static struct entry *entry_in_memory;
static struct {
    bool has[NUMBERS], stores_nothing;
    struct retention_status state;
    struct retention_policy rule;
    unsigned stored, reads, snapshots;
} disk;
static struct {
    uint64_t id, number;
    unsigned wanted, given, denied;
    struct run_request run;
} sent;
static struct {
    struct payload_holdings holdings;
    bool is_old; /* It runs 0.6.0. */
} peer[FOLLOWER + 1];

/* ---- in place of the rest of the worker ---- */

struct driver_view core_view(const struct core *core)
{
    static const struct membership members = {.count = 3,
                                              .members = {{.id = SELF, .role = MEMBER_VOTER},
                                                          {.id = LEADER, .role = MEMBER_VOTER},
                                                          {.id = FOLLOWER, .role = MEMBER_VOTER}}};
    (void)core;
    return (struct driver_view){
        .membership = &members, .leader_id = LEADER, .applied_index = next_index, .durable_index = next_index};
}

struct entry *driver_entry_at(const struct driver *d, uint64_t index)
{
    (void)d, (void)index;
    return entry_in_memory;
}

void driver_log_damaged(struct driver *d, uint64_t at_ms)
{
    (void)d, (void)at_ms;
    disk.snapshots++;
}

void retention_set_policy(struct storage *s, const struct retention_policy *rule)
{
    (void)s;
    disk.rule = *rule;
}

struct retention_status retention_poll_status(struct storage *s)
{
    struct retention_status state = disk.state;
    (void)s;
    disk.state.lost_number = 0;
    return state;
}

uint64_t retention_block_bytes(struct storage *s, const struct block_id *block)
{
    const struct block_id ours = make_block(block->number, 1);
    (void)s;
    return block->number < NUMBERS && disk.has[block->number] && block_id_equal(block, &ours) ? ENTRY_ALIGN : 0;
}

int retention_read_block(struct storage *s, const struct block_id *block)
{
    (void)s, (void)block;
    disk.reads++;
    return 0;
}

int retention_store_block(struct storage *s, struct entry *e)
{
    struct block_id block;
    (void)s;
    assert_true(state_peek_block(entry_payload(e), entry_len(e), &block));
    disk.has[block.number] = !disk.stores_nothing;
    disk.stored++;
    disk.state.changes++;
    return 0;
}

bool peers_is_connected(const struct peers *p, uint64_t id)
{
    (void)p, (void)id;
    return true;
}

bool core_is_replica(const struct core *core, uint64_t id)
{
    (void)core, (void)id;
    return false;
}

void core_server_name(const struct core *core, uint64_t id, char ret_name[SERVER_ID_SIZE])
{
    (void)core, (void)id;
    ret_name[0] = '\0';
}

struct link_quality peers_link_quality(const struct peers *p, uint64_t id)
{
    (void)p, (void)id;
    return (struct link_quality){0};
}

bool peers_get_status_report(const struct peers *p, uint64_t id, uint64_t at_ms, struct msg_status_report *ret_report,
                             uint64_t *ret_age_ms)
{
    (void)p, (void)at_ms;
    *ret_report = (struct msg_status_report){.retained_from = payload_gaps_last(&peer[id].holdings.gaps) + 1};
    if (!peer[id].is_old)
        ret_report->payloads = peer[id].holdings;
    *ret_age_ms = 0;
    return true;
}

bool peers_serves_runs(const struct peers *p, uint64_t id)
{
    (void)p;
    return !peer[id].is_old;
}

void peers_request_run(struct peers *p, uint64_t id, const struct run_request *request)
{
    (void)p;
    sent.id = id;
    sent.number = request->blocks.first;
    sent.run = *request;
    sent.wanted++;
}

void peers_request_block(struct peers *p, uint64_t id, const struct block_id *block)
{
    (void)p;
    sent.id = id;
    sent.number = block->number;
    sent.wanted++;
}

void peers_send_block(struct peers *p, uint64_t id, uint64_t number, struct entry *e)
{
    (void)p, (void)id, (void)number;
    sent.given += e != NULL;
    sent.denied += e == NULL;
}

/* ---- the tests ---- */

static struct entry *make_entry(uint64_t number, uint64_t fork, uint64_t parent_fork)
{
    const struct block_id parent = make_block(number - 1, parent_fork);
    return make_proposal(PROPOSAL_EXTEND, number > 1 ? &parent : NULL, make_block(number, fork), parent.hash, 100);
}

static void apply(struct entry *e)
{
    assert_int_equal(state_apply(node.core.state, ++next_index, e), PROPOSAL_ACCEPTED);
    entry_unref(e);
}

static void tick(uint64_t later_ms)
{
    now_ms += later_ms;
    retained_tick(&node.core, &node.backfill, now_ms);
    copies_count(&node.core, &node.backfill, now_ms);
    fetch_tick(&node.core, &node.backfill, now_ms * 1000000);
    serve_tick(&node.core, &node.backfill);
}

static void lose(uint64_t from, uint64_t to)
{
    for (uint64_t i = from; i <= to; i++)
        disk.has[i] = false;
    disk.state.lost_number = to;
    disk.state.changes++;
    tick(1);
}

static int answer(uint64_t from_id, uint64_t number, struct entry *e)
{
    int rc = fetch_on_payload(&node.core, &node.backfill, from_id, number, e, now_ms * 1000000);
    entry_unref(e);
    tick(0);
    return rc;
}

static void enter_level_3(void)
{
    const struct block_id head = make_block(HEAD, 1);
    struct entry *e = proposal_entry_new_bare(PROPOSAL_SET_CHAIN_ID);
    proposal_entry_seal(
        e, &(struct proposal){.kind = PROPOSAL_SET_CHAIN_ID, .expected_valid = true, .expected = head, .block = head});
    apply(e);
    tick(1);
}

static int setup(void **state)
{
    (void)state;
    memset(&node, 0, sizeof node);
    node.backfill.rewind = &node.rewind;
    node.core = (struct core){.raft_id = SELF, .state = state_new(4, 1 << 20), .config.retention_cap_bytes = LIMIT};
    memset(&disk, 0, sizeof disk);
    memset(&sent, 0, sizeof sent);
    memset(peer, 0, sizeof peer);
    peer[LEADER].holdings = peer[FOLLOWER].holdings = (struct payload_holdings){.state = HOLDINGS_KNOWN, .top = HEAD};
    disk.state = (struct retention_status){.cap_bytes = LIMIT, .step_bytes = STEP};
    for (uint64_t number = 1; number <= HEAD; number++) {
        apply(make_entry(number, 1, 1));
        disk.has[number] = true;
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    state_free(node.core.state);
    return 0;
}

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
    peer[LEADER].holdings.gaps.of[0] = peer[FOLLOWER].holdings.gaps.of[0] = (struct block_range){1, 20};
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
    peer[LEADER].holdings.gaps.of[0] = peer[FOLLOWER].holdings.gaps.of[0] = (struct block_range){9, 9};
    enter_level_3();
    lose(1, 20);
    assert_int_equal(deliver_all(order), 19);
    assert_false(fetch_is_expected(&node.core, &node.backfill, 9));
    assert_int_equal(node.backfill.copies.result.unavailable.first, 9);
    peer[LEADER].holdings.gaps.of[0] = (struct block_range){0};
    tick(1);
    assert_true(sent.id == LEADER && deliver_all(order) == 1);
    assert_int_equal(retained_count(&node.core, &node.backfill), HEAD);
}

static void a_member_of_0_6_0_is_asked_for_single_payloads(void **state)
{
    uint64_t order[NUMBERS];
    (void)state;
    peer[LEADER].is_old = peer[FOLLOWER].is_old = true;
    peer[LEADER].holdings.gaps.of[0] = peer[FOLLOWER].holdings.gaps.of[0] = (struct block_range){1, 5};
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
    assert_true(sent.number == 1 && disk.rule.evicted_to == 0);
}

static void at_the_cap_the_oldest_gap_counts_as_evicted(void **state)
{
    (void)state;
    disk.state.file_bytes = LIMIT - STEP / 2;
    memset(disk.has, 0, 10 * sizeof disk.has[0]);
    enter_level_3();
    tick(1);
    assert_true(disk.rule.evicted_to == 9 && sent.wanted == 0 && node.backfill.copies.result.awaited.count == 0);
    disk.state.file_bytes = 0;
    tick(1);
    assert_int_equal(sent.number, 1);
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(below_level_3_there_is_only_the_window),
        TEST(the_policy_follows_the_safe_block_and_the_window),
        TEST(the_window_holds_what_the_disk_lacks_until_it_is_stored),
        TEST(the_count_follows_the_head),
        TEST(a_reached_cap_is_an_alert_and_fetches_nothing),
        TEST(a_full_block_index_caps_the_retention),
        TEST(the_leader_is_asked_last_and_retries_back_off),
        TEST(payloads_come_in_the_order_in_which_they_are_needed),
        TEST(a_payload_that_nobody_has_is_passed_over),
        TEST(a_member_of_0_6_0_is_asked_for_single_payloads),
        TEST(a_slow_disk_stops_the_acknowledgements),
        TEST(a_disk_that_stores_nothing_causes_no_endless_fetch),
        TEST(a_cap_below_one_file_still_admits_payloads),
        TEST(at_the_cap_the_oldest_gap_counts_as_evicted),
        TEST(a_run_is_served_in_order_and_within_the_window),
        TEST(serving_leaves_room_for_the_reads_of_a_replay),
        TEST(only_a_block_of_the_block_index_is_stored),
        TEST(only_blocks_of_the_chain_are_served),
        TEST(from_level_3_on_a_snapshot_has_the_block_index_and_the_head),
        TEST(the_parts_of_a_snapshot_must_match),
        TEST(an_adoption_leaves_the_payloads_below_it),
        TEST(log_damage_causes_a_snapshot_and_a_new_copy),
    };
    return cmocka_run_group_tests_name("kept_blocks", tests, NULL, NULL);
}
