/* Exports of payloads that must be read from a made-up disk. The chain has the blocks 1 to HEAD. */
#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "consensus/export/export_payloads.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/time_limits.h"
#include "tests/unit/consensus/state/make_record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

enum { HEAD = 150, LARGE = 10, SMALL_BYTES = 100, LARGE_BYTES = 1500000, QUEUE_MAX = 64 };

static struct {
    struct core core;
    struct backfill backfill;
    struct exports exports;
} node;
static struct {
    struct entry *entries[HEAD + 1];
    struct block_id queue[QUEUE_MAX];
    unsigned queued, room, reads, waits;
    uint64_t damaged;
} disk;
static struct msg_export_result result;
static unsigned result_count;
static int result_fd;

/* ---- in place of the rest of the worker ---- */

struct driver_view core_view(const struct core *core)
{
    (void)core;
    return (struct driver_view){0};
}

int core_check_leader(const struct core *core)
{
    (void)core;
    return OC_ENOTLEADER;
}

bool fetch_is_expected(const struct core *core, const struct backfill *backfill, uint64_t number)
{
    (void)core, (void)backfill, (void)number;
    return false;
}

void retained_tick(struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    (void)core, (void)backfill, (void)now_ms;
}

uint64_t retained_first(const struct core *core, const struct backfill *backfill)
{
    (void)core, (void)backfill;
    return 1;
}

void retained_note_missing(struct retained_range *range, uint64_t number)
{
    range->first = number + 1;
}

bool retained_has_number(const struct core *core, uint64_t number)
{
    (void)core;
    return number <= HEAD;
}

bool retained_find_block_id(const struct core *core, uint64_t number, struct block_id *ret_block)
{
    *ret_block = make_block(number, 1);
    return retained_has_number(core, number);
}

int retained_read(struct core *core, const struct block_id *block, struct entry **ret_entry)
{
    (void)core, (void)ret_entry;
    if (disk.queued >= disk.room)
        return OC_EFULL;
    disk.queue[disk.queued++] = *block;
    disk.reads++;
    return 0;
}

static void send_supervisor(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)ctx, (void)type, (void)request_id;
    result = *(const struct msg_export_result *)body;
    result_fd = fd >= 0 ? dup(fd) : -1;
    result_count++;
}

/* ---- the tests ---- */

static struct entry *make_entry(enum proposal_kind kind, uint64_t number, uint64_t fork, size_t tx_bytes)
{
    const struct block_id parent = make_block(number - 1, 1);
    struct entry *e = make_proposal(kind, state_head(node.core.state), make_block(number, fork), parent.hash, tx_bytes);
    assert_int_equal(state_apply(node.core.state, number + fork, e), PROPOSAL_ACCEPTED);
    return e;
}

static int set_up_with(size_t large_bytes)
{
    memset(&node, 0, sizeof node);
    memset(&disk, 0, sizeof disk);
    disk.room = QUEUE_MAX;
    node.core.io = (struct core_io){.send_supervisor = send_supervisor};
    node.exports.backfill = &node.backfill;
    node.core.state = state_new(4, WINDOW_BYTES_DEFAULT);
    for (uint64_t number = 1; number <= HEAD; number++)
        disk.entries[number] = make_entry(PROPOSAL_EXTEND, number, 1, number == LARGE ? large_bytes : SMALL_BYTES);
    return 0;
}

static int setup(void **state)
{
    (void)state;
    return set_up_with(SMALL_BYTES);
}

static int setup_with_a_large_block(void **state)
{
    (void)state;
    return set_up_with(LARGE_BYTES);
}

static int teardown(void **state)
{
    (void)state;
    export_close(&node.exports);
    for (uint64_t number = 1; number <= HEAD; number++)
        entry_unref(disk.entries[number]);
    state_free(node.core.state);
    return 0;
}

static void request(uint64_t above, uint64_t up_to)
{
    const struct msg_export body = {
        .above_number = above, .up_to = make_block(up_to, 1), .deadline_mono_ns = UINT64_MAX, .is_local = 1};
    result_count = 0;
    export_request(&node.core, &node.exports, &(struct chan_msg){.body = &body});
    /* A slow machine must not cut the batch short. */
    node.exports.jobs[0].soft_deadline_ns = UINT64_MAX;
}

/* Lets the disk answer the reads that are queued now. */
static void answer_reads(void)
{
    disk.waits += disk.queued > 0 ? 1 : 0;
    for (unsigned left = disk.queued; left > 0; left--) {
        const struct block_id block = disk.queue[0];
        memmove(disk.queue, disk.queue + 1, --disk.queued * sizeof block);
        struct entry *e = block.number != disk.damaged ? disk.entries[block.number] : NULL;
        export_on_disk_read(&node.core, &node.exports, &block, e);
    }
}

static void run_turns(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        export_tick(&node.core, &node.exports, 0);
        answer_reads();
    }
}

static void run_until_result(void)
{
    for (unsigned i = 0; result_count == 0 && i < 2 * HEAD; i++)
        run_turns(1);
}

static void assert_exported(uint64_t first, uint64_t last)
{
    off_t at = 0;
    assert_int_equal(result_count, 1);
    assert_int_equal(result.rc, 0);
    assert_int_equal(result.head.number, last);
    assert_int_equal(result.record_count, last - first + 1);
    for (uint64_t number = first; number <= last; number++) {
        const size_t len = proposal_entry_record_len(disk.entries[number]);
        uint8_t *record = malloc(len);
        assert_int_equal(pread(result_fd, record, len, at + 8), len);
        assert_memory_equal(record, proposal_entry_record(disk.entries[number]), len);
        at += (off_t)(8 + len);
        free(record);
    }
    assert_int_equal(lseek(result_fd, 0, SEEK_END), at);
    assert_int_equal(result.total_bytes, at);
    close(result_fd);
}

static void the_disk_gets_several_reads_at_once(void **state)
{
    (void)state;
    request(0, HEAD);
    run_until_result();
    assert_exported(1, EXPORT_BLOCKS_MAX);
    assert_int_equal(disk.reads, EXPORT_BLOCKS_MAX);
    assert_in_range(disk.waits, 1, EXPORT_BLOCKS_MAX / 8);
}

static void the_next_batch_is_ready_when_it_is_requested(void **state)
{
    (void)state;
    request(0, HEAD - 1);
    run_turns(HEAD);
    assert_exported(1, 64);
    assert_int_equal(disk.reads, 128);
    request(64, HEAD - 1);
    assert_exported(65, 128);
    /* The chain has grown meanwhile. */
    run_turns(HEAD);
    request(128, HEAD);
    run_turns(HEAD);
    assert_exported(129, HEAD);
    assert_false(result.is_partial);
    assert_int_equal(disk.reads, HEAD);
    assert_int_equal(export_deadline_ns(&node.exports), UINT64_MAX);
}

static void a_request_continues_a_half_read_batch(void **state)
{
    (void)state;
    request(0, HEAD);
    run_until_result();
    assert_exported(1, 64);
    run_turns(2);
    request(64, HEAD);
    run_until_result();
    assert_exported(65, 128);
    assert_int_equal(disk.reads, 128);
}

static void a_request_for_other_blocks_gets_those(void **state)
{
    static const struct {
        uint64_t above, up_to;
    } requests[] = {{63, 100}, {65, 100}, {64, 70}};
    (void)state;
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        request(0, HEAD);
        run_turns(HEAD);
        assert_exported(1, 64);
        request(requests[i].above, requests[i].up_to);
        run_until_result();
        assert_exported(requests[i].above + 1, requests[i].up_to);
    }
}

static void a_prepared_block_that_was_replaced_is_not_exported(void **state)
{
    (void)state;
    request(64, HEAD);
    run_turns(HEAD);
    assert_exported(65, 128);
    entry_unref(make_entry(PROPOSAL_REPLACE, HEAD, 2, SMALL_BYTES));
    const struct msg_export body = {.above_number = 128, .deadline_mono_ns = UINT64_MAX, .is_local = 1};
    result_count = 0;
    export_request(&node.core, &node.exports, &(struct chan_msg){.body = &body});
    assert_int_equal(result_count, 0);
    assert_int_equal(disk.queue[0].number, 129);
}

static void an_unwanted_batch_is_dropped_silently(void **state)
{
    (void)state;
    request(0, HEAD);
    run_turns(HEAD);
    assert_exported(1, 64);
    const uint64_t deadline_ns = export_deadline_ns(&node.exports);
    assert_true(deadline_ns <= clock_mono_ns() + LIMIT_NO_BLOCK_MS * MS_NS);
    export_tick(&node.core, &node.exports, deadline_ns);
    assert_int_equal(export_deadline_ns(&node.exports), UINT64_MAX);
    assert_int_equal(result_count, 1);
}

static void damage_in_the_next_batch_ends_that_batch(void **state)
{
    (void)state;
    disk.damaged = 70;
    request(0, HEAD);
    run_turns(HEAD);
    assert_exported(1, 64);
    assert_int_equal(node.backfill.retained.first, 71);
    request(64, HEAD);
    run_until_result();
    assert_exported(65, 69);
}

static void payloads_that_arrive_during_a_long_copy_are_read_again(void **state)
{
    (void)state;
    request(0, 60);
    run_until_result();
    assert_exported(1, 60);
    assert_in_range(disk.reads, 61, 60 + 16);
}

static void a_full_queue_of_reads_only_delays_the_export(void **state)
{
    (void)state;
    disk.room = 0;
    request(0, 30);
    run_turns(3);
    assert_int_equal(result_count, 0);
    disk.room = 3;
    run_until_result();
    assert_exported(1, 30);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_disk_gets_several_reads_at_once, setup, teardown),
        cmocka_unit_test_setup_teardown(the_next_batch_is_ready_when_it_is_requested, setup, teardown),
        cmocka_unit_test_setup_teardown(a_request_continues_a_half_read_batch, setup, teardown),
        cmocka_unit_test_setup_teardown(a_request_for_other_blocks_gets_those, setup, teardown),
        cmocka_unit_test_setup_teardown(a_prepared_block_that_was_replaced_is_not_exported, setup, teardown),
        cmocka_unit_test_setup_teardown(an_unwanted_batch_is_dropped_silently, setup, teardown),
        cmocka_unit_test_setup_teardown(damage_in_the_next_batch_ends_that_batch, setup, teardown),
        cmocka_unit_test_setup_teardown(payloads_that_arrive_during_a_long_copy_are_read_again,
                                        setup_with_a_large_block, teardown),
        cmocka_unit_test_setup_teardown(a_full_queue_of_reads_only_delays_the_export, setup, teardown),
    };
    return cmocka_run_group_tests_name("export from disk", tests, NULL, NULL);
}
