/* Entries that queue up behind a slow write share the next one. The test holds a write until it has queued them. */
#include "storage_support.h"

#include "consensus/disk/segment.h"
#include "consensus/disk/term_and_vote.h"
#include "shared/base/err.h"
#include "tests/unit/testing.h"

#include <endian.h>
#include <errno.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define LOG "00000000000000000001.log"
/* Entries 1 and 2 take one disk block each, and an entry of ENTRY_BYTES takes two. */
enum { ENTRY_BYTES = 5000, FIRST = 3, BATCH_OFFSET = 2 * DISK_BLOCK, SMALL_SEGMENT = 64 << 10 };

static const uint8_t ZEROS[DISK_BLOCK];
static sem_t held, released;
static atomic_uint writes; /* of entries from FIRST on */
static atomic_bool is_disk_broken, is_end_broken;
static atomic_bool holds_next_write, was_last_held, has_entry_followed_held;

static void wait_for(sem_t *semaphore)
{
    const struct timespec deadline = {.tv_sec = time(NULL) + 60};
    if (sem_timedwait(semaphore, &deadline) != 0)
        abort();
}

ssize_t pwrite(int fd, const void *data, size_t len, off_t offset)
{
    struct segment_header h = {0};
    memcpy(&h, data, len < sizeof h ? len : sizeof h);
    const uint64_t index = le32toh(h.magic) == SEGMENT_MAGIC && h.type != SEGMENT_RECORD_END ? le64toh(h.index) : 0;
    if (was_last_held)
        has_entry_followed_held = index != 0;
    was_last_held = atomic_exchange(&holds_next_write, false) || index == FIRST - 1;
    if (was_last_held) {
        sem_post(&held);
        wait_for(&released);
    }
    writes += index >= FIRST;
    if (index >= FIRST ? is_disk_broken : writes > 0 && is_end_broken) {
        errno = EIO;
        return -1;
    }
    return syscall(SYS_pwrite64, fd, data, len, offset);
}

static void queue(struct fixture *f, uint64_t from, uint64_t to, size_t bytes)
{
    for (uint64_t index = from; index <= to; index++) {
        struct entry *e = entry_new(ENTRY_COMMAND, 1, bytes);
        entry_fill(e, index);
        storage_append(f->storage, index, e);
        entry_unref(e);
    }
}

static void start_and_hold(struct fixture *f, unsigned level, uint64_t segment_bytes)
{
    const struct storage_options options = {.dir = f->dir, .name = "a", .segment_bytes = segment_bytes};
    writes = 0;
    is_disk_broken = is_end_broken = false;
    assert_int_equal(storage_open(&options, &f->storage, f->text), 0);
    assert_int_equal(storage_bootstrap(f->storage, SELF_ID, SELF_ADDRESS), 0);
    assert_int_equal(storage_recover(f->storage, &f->recovered, f->text), 0);
    assert_int_equal(storage_start(f->storage), 0);
    fixture_close(f); /* saves `end` */
    assert_int_equal(storage_open(&options, &f->storage, f->text), 0);
    assert_int_equal(storage_recover(f->storage, &f->recovered, f->text), 0);
    assert_int_equal(storage_start(f->storage), 0);
    assert_int_equal(storage_enter_level(f->storage, level), 0);
    queue(f, FIRST - 1, FIRST - 1, 1);
    wait_for(&held);
}

static void release_until(struct fixture *f, uint64_t last)
{
    struct storage_event event;
    sem_post(&released);
    do {
        event = fixture_wait(f);
        assert_int_equal(event.kind, STORAGE_ENTRIES_DURABLE);
    } while (event.index < last);
    assert_int_equal(event.index, last);
}

static void expect_log(struct fixture *f, uint64_t last, size_t bytes)
{
    fixture_close(f);
    assert_int_equal(fixture_recover(f), 0);
    assert_int_equal(f->recovered.entry_count, last);
    for (uint64_t index = FIRST; index <= last; index++)
        assert_true(fixture_has(f, index, bytes));
}

static void queued_entries_share_writes(void **state)
{
    static const struct {
        unsigned level, segment_bytes, entries, bytes, writes;
    } CASES[] = {
        {5, 1 << 20, 20, ENTRY_BYTES, 1},
        {4, 1 << 20, 20, ENTRY_BYTES, 20}, /* an earlier release may open this directory */
        {5, 1 << 20, SEGMENT_BATCH_ENTRIES_MAX + 1, 1, 2},
        {5, 16 << 20, 3, 3 << 20, 2},
        {5, 32 << 20, 2, SEGMENT_BATCH_MAX_BYTES, 2},
        {5, SMALL_SEGMENT, 7, ENTRY_BYTES, 2}, /* the last one would take the place of the end mark */
        {5, SMALL_SEGMENT, 3, 2 * SMALL_SEGMENT, 3},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        struct fixture *f = *state;
        const uint64_t last = FIRST + CASES[i].entries - 1;
        start_and_hold(f, CASES[i].level, CASES[i].segment_bytes);
        queue(f, FIRST, last, CASES[i].bytes);
        release_until(f, last);
        assert_int_equal(writes, CASES[i].writes);
        expect_log(f, last, CASES[i].bytes);
        assert_string_equal(f->text, "");
        fixture_teardown(state);
        fixture_setup(state);
    }
}

static void a_batch_ends_at_a_truncation(void **state)
{
    struct fixture *f = *state;
    start_and_hold(f, 5, SMALL_SEGMENT);
    queue(f, 3, 4, ENTRY_BYTES);
    queue(f, 5, 8, 1);
    storage_truncate(f->storage, 5);
    queue(f, 5, 6, ENTRY_BYTES);
    release_until(f, 6);
    assert_int_equal(writes, 2);
    expect_log(f, 6, ENTRY_BYTES);
}

static void no_entry_of_a_failed_batch_is_reported(void **state)
{
    struct fixture *f = *state;
    start_and_hold(f, 5, SMALL_SEGMENT);
    queue(f, 3, 5, ENTRY_BYTES);
    is_disk_broken = true;
    release_until(f, 2);
    assert_int_equal(fixture_wait(f).kind, STORAGE_DISK_FAILED);
    expect_log(f, 2, 0);
    assert_int_equal(writes, 1);
}

static void an_entry_waits_for_one_idle_write_at_most(void **state)
{
    struct fixture *f = *state;
    start_and_hold(f, 5, SEGMENT_DEFAULT_BYTES);
    holds_next_write = true; /* that of `end`, after which an idle disk writes zeros ahead of the log */
    release_until(f, 2);
    wait_for(&held);
    queue(f, 3, 3, ENTRY_BYTES);
    release_until(f, 3);
    assert_true(has_entry_followed_held);
}

static void a_batch_is_reported_only_when_the_end_covers_it(void **state)
{
    struct fixture *f = *state;
    start_and_hold(f, 5, SMALL_SEGMENT);
    queue(f, 3, 5, ENTRY_BYTES);
    is_end_broken = true;
    release_until(f, 2);
    assert_int_equal(fixture_wait(f).kind, STORAGE_DISK_FAILED);
    assert_int_equal(writes, 1);
}

/* Tries every subset of the six disk blocks of a batch. */
static void lose_blocks(struct fixture *f, bool is_end_saved)
{
    uint8_t end[4 * DISK_BLOCK];
    start_and_hold(f, 5, SMALL_SEGMENT);
    file_read(f, END_FILE, 0, end, sizeof end);
    queue(f, 3, 5, ENTRY_BYTES);
    release_until(f, 5);
    fixture_close(f);
    if (!is_end_saved)
        file_change(f, END_FILE, 0, end, sizeof end);
    files_save(f);
    for (unsigned lost = 1; lost < 1U << 6; lost++) {
        const uint64_t first_bad = FIRST + (unsigned)__builtin_ctz(lost) / 2;
        files_restore(f);
        for (size_t block = 0; block < 6; block++)
            if ((lost >> block & 1) != 0)
                file_change(f, LOG, BATCH_OFFSET + block * DISK_BLOCK, ZEROS, DISK_BLOCK);
        expect_log(f, first_bad - 1, ENTRY_BYTES);
        assert_int_equal(f->recovered.lost_tail_index, is_end_saved ? 5 : 0);
        if (lost == 1)
            assert_non_null(strstr(f->text, "entries 3 to 5 were not written completely"));
        /* The intact records behind the gap must not return when the gap is filled. */
        assert_int_equal(storage_start(f->storage), 0);
        fixture_append(f, first_bad, 1, ENTRY_BYTES);
        expect_log(f, first_bad, ENTRY_BYTES);
        fixture_close(f);
    }
}

static void a_torn_batch_is_dropped_from_its_first_gap(void **state)
{
    lose_blocks(*state, false);
}

static void damage_to_a_completed_last_batch_is_a_lost_tail(void **state)
{
    lose_blocks(*state, true);
}

static void damage_to_an_earlier_batch_is_corruption(void **state)
{
    struct fixture *f = *state;
    start_and_hold(f, 5, SMALL_SEGMENT);
    queue(f, 3, 5, ENTRY_BYTES);
    storage_truncate(f->storage, 6); /* removes nothing, but separates the batches */
    queue(f, 6, 7, ENTRY_BYTES);
    release_until(f, 7);
    fixture_close(f);
    file_forget_end(f);
    file_change(f, LOG, BATCH_OFFSET + 6 * DISK_BLOCK, ZEROS, DISK_BLOCK); /* only entry 7 shows the later batch */
    files_save(f);
    for (size_t block = 0; block < 6; block++) {
        files_restore(f);
        file_change(f, LOG, BATCH_OFFSET + block * DISK_BLOCK, ZEROS, DISK_BLOCK);
        assert_int_equal(fixture_recover(f), OC_ECORRUPT);
        fixture_close(f);
    }
}

static void the_loss_of_a_configuration_inside_a_batch_is_noticed(void **state)
{
    struct fixture *f = *state;
    start_and_hold(f, 5, SMALL_SEGMENT);
    queue(f, 3, 3, ENTRY_BYTES);
    storage_append(f->storage, 4, f->recovered.entries[0]);
    queue(f, 5, 5, ENTRY_BYTES);
    release_until(f, 5);
    fixture_close(f);
    file_change(f, LOG, BATCH_OFFSET + 2 * DISK_BLOCK, ZEROS, DISK_BLOCK);
    assert_int_equal(fixture_recover(f), OC_ECORRUPT);
    assert_non_null(strstr(f->text, "configuration of the cluster (entry 4)"));
}

#define T(f) cmocka_unit_test_setup_teardown(f, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(queued_entries_share_writes),
        T(a_batch_ends_at_a_truncation),
        T(no_entry_of_a_failed_batch_is_reported),
        T(an_entry_waits_for_one_idle_write_at_most),
        T(a_batch_is_reported_only_when_the_end_covers_it),
        T(a_torn_batch_is_dropped_from_its_first_gap),
        T(damage_to_a_completed_last_batch_is_a_lost_tail),
        T(damage_to_an_earlier_batch_is_corruption),
        T(the_loss_of_a_configuration_inside_a_batch_is_noticed),
    };
    sem_init(&held, 0, 0);
    sem_init(&released, 0, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
