/* The blocks that the storage retains. Entry N holds block N. A file has room for seven blocks. */
#include "consensus/disk/identity_file.h"
#include "consensus/disk/retention/eviction_note.h"
#include "consensus/disk/retention/retained_index.h"
#include "consensus/disk/retention/retained_record.h"
#include "consensus/state/state_machine.h"
#include "shared/base/err.h"
#include "storage_support.h"
#include "tests/unit/consensus/state/make_record.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#define TX_BYTES 5000
#define RECORD_BYTES 8192
#define FILE_BYTES (UINT64_C(64) << 10)
#define PLENTY (UINT64_C(1) << 30)
#define SECOND_FILE "00000000000000000002.kept" /* blocks 9 to 15 */

#define WAIT_FOR(condition)                                                                                            \
    for (unsigned waited = 0; !(condition); waited++, usleep(1000))                                                    \
    assert_true(waited < 20000)

static const struct fixture *_Atomic full_disk; /* is full while it has more than one retained file */

int posix_fallocate(int fd, off_t offset, off_t len)
{
    if (full_disk != NULL && files_count(full_disk, RETAINED_SUFFIX) > 1)
        return ENOSPC;
    return fallocate(fd, 0, offset, len) == 0 ? 0 : errno;
}

static _Atomic ino_t bad_sector_inode;
static _Atomic off_t bad_sector_offset;

ssize_t pread(int fd, void *data, size_t len, off_t offset)
{
    struct stat st;
    if (offset <= bad_sector_offset && bad_sector_offset < offset + (off_t)len && fstat(fd, &st) == 0 &&
        st.st_ino == bad_sector_inode) {
        errno = EIO;
        return -1;
    }
    return syscall(SYS_pread64, fd, data, len, offset);
}

static int open_with(struct fixture *f, uint64_t segment_bytes)
{
    const struct storage_options options = {.dir = f->dir,
                                            .name = "a",
                                            .segment_bytes = segment_bytes,
                                            .start_retention = retention_start,
                                            .peek = state_peek_block};
    fixture_close(f);
    assert_int_equal(storage_open(&options, &f->storage, f->text), 0);
    if (storage_is_pristine(f->storage))
        assert_int_equal(storage_bootstrap(f->storage, SELF_ID, SELF_ADDRESS), 0);
    int rc = storage_recover(f->storage, &f->recovered, f->text);
    if (rc != 0)
        return rc;
    assert_int_equal(storage_start(f->storage), 0);
    WAIT_FOR(!retention_poll_status(f->storage).is_loading);
    return 0;
}

static void restart(struct fixture *f)
{
    assert_int_equal(open_with(f, FILE_BYTES), 0);
}

static struct entry *make_entry(uint64_t number, uint64_t fork, size_t tx_bytes)
{
    const struct block_id parent = make_block(number - 1, 1);
    struct entry *e = make_proposal(PROPOSAL_EXTEND, &parent, make_block(number, fork), parent.hash, tx_bytes);
    entry_set_term(e, 1);
    return e;
}

static void append_entry(struct fixture *f, uint64_t index, struct entry *e)
{
    storage_append(f->storage, index, e);
    entry_unref(e);
    assert_int_equal(fixture_wait(f).kind, STORAGE_ENTRIES_DURABLE);
}

static void append(struct fixture *f, uint64_t from, uint64_t to)
{
    for (uint64_t i = from; i <= to; i++)
        append_entry(f, i, make_entry(i, 1, TX_BYTES));
}

static void save_snapshot(struct fixture *f, uint64_t index, bool install)
{
    struct snapshot *s = fixture_snapshot(index, 1, 10);
    storage_save_snapshot(f->storage, s, index + 1, install);
    snapshot_unref(s);
    struct storage_event event = fixture_wait(f);
    assert_int_equal(event.kind, STORAGE_SNAPSHOT_DURABLE);
    snapshot_unref(event.snapshot);
}

/* Five files are retained, with the blocks 2 to 36. The log has 37 to 40. */
static struct fixture *fill(void **state)
{
    struct fixture *f = *state;
    restart(f);
    assert_int_equal(storage_enter_level(f->storage, 3), 0);
    append(f, 2, 40);
    save_snapshot(f, 40, false);
    assert_int_equal(files_count(f, RETAINED_SUFFIX), 5);
    return f;
}

static bool can_read_as(struct fixture *f, uint64_t number, uint64_t fork, size_t tx_bytes)
{
    const struct block_id block = make_block(number, fork);
    struct retention_read read;
    assert_int_equal(retention_read_block(f->storage, &block), 0);
    WAIT_FOR(retention_poll_read(f->storage, &read));
    assert_true(block_id_equal(&read.block, &block));
    assert_int_equal(retention_has_block(f->storage, &block), read.entry != NULL);
    if (read.entry == NULL)
        return false;
    struct entry *e = make_entry(number, fork, tx_bytes);
    assert_int_equal(entry_len(read.entry), entry_len(e));
    assert_memory_equal(entry_payload(read.entry), entry_payload(e), entry_len(e));
    entry_unref(e);
    entry_unref(read.entry);
    return true;
}

/* Of the blocks 2 to 40, exactly these cannot be read. */
static void assert_lacks(struct fixture *f, uint64_t from, uint64_t to)
{
    for (uint64_t i = 2; i <= 40; i++)
        if (can_read_as(f, i, 1, TX_BYTES) == (i >= from && i <= to))
            fail_msg("block %u", (unsigned)i);
}

static void set_policy(struct fixture *f, struct retention_policy policy, unsigned files_left)
{
    retention_set_policy(f->storage, &policy);
    WAIT_FOR(files_count(f, RETAINED_SUFFIX) <= files_left);
}

static uint32_t stored_version(const struct fixture *f)
{
    uint32_t version;
    file_read(f, IDENTITY_FILE, 8, &version, sizeof version);
    return version;
}

static void blocks_outlive_the_log_and_a_restart(void **state)
{
    struct fixture *f = fill(state);
    assert_int_equal(stored_version(f), 3);
    assert_lacks(f, 0, 0);
    assert_false(can_read_as(f, 20, 2, TX_BYTES));
    restart(f);
    assert_lacks(f, 0, 0);
    assert_int_equal(retention_poll_status(f->storage).block_bytes, 39 * RECORD_BYTES);
    assert_true(storage_disk_bytes(f->storage) >= 6 * FILE_BYTES);
    append(f, 41, 50);
    save_snapshot(f, 50, false);
    assert_lacks(f, 0, 0);
}

static void below_level_3_nothing_is_retained(void **state)
{
    struct fixture *f = *state;
    struct entry *e = make_entry(3, 1, TX_BYTES);
    restart(f);
    append(f, 2, 40);
    save_snapshot(f, 40, false);
    assert_int_equal(retention_store_block(f->storage, e), OC_EVERSION);
    entry_unref(e);
    assert_int_equal(files_count(f, RETAINED_SUFFIX), 0);
    assert_int_equal(stored_version(f), 1);
    assert_lacks(f, 2, 36);
}

static void safe_blocks_are_deleted_without_an_alert(void **state)
{
    struct fixture *f = fill(state);
    set_policy(f, (struct retention_policy){.from = 22, .window_from = 38, .head = 40, .max_bytes = PLENTY}, 3);
    struct retention_status status = retention_poll_status(f->storage);
    assert_int_equal(status.lost_number, 15);
    assert_int_equal(status.evicted_number, 0);
    assert_lacks(f, 2, 15);
}

static void the_cap_evicts_the_oldest_but_not_the_window(void **state)
{
    struct fixture *f = fill(state);
    const int dir_fd = open(f->dir, O_RDONLY | O_DIRECTORY);
    uint64_t noted;
    set_policy(f, (struct retention_policy){.from = 1, .window_from = 25, .head = 40, .max_bytes = 4 * FILE_BYTES}, 4);
    assert_true(eviction_note_read(dir_fd, &noted) == 0 && noted == 8); /* It was written before the file went. */
    assert_int_equal(retention_poll_status(f->storage).evicted_number, 8);
    assert_lacks(f, 2, 8);
    set_policy(f, (struct retention_policy){.from = 1, .window_from = 25, .head = 40, .max_bytes = 1}, 2);
    assert_lacks(f, 2, 22);
    restart(f);
    assert_int_equal(retention_poll_status(f->storage).evicted_number, 22);
    file_change(f, EVICTION_NOTE_FILE, 8, "x", 1);
    assert_int_equal(eviction_note_read(dir_fd, &noted), OC_ECORRUPT);
    close(dir_fd);
}

static void one_damaged_block_spoils_no_other_of_the_same_read(void **state)
{
    struct fixture *f = fill(state);
    file_change(f, SECOND_FILE, 2 * RECORD_BYTES + 5000, "payload", 7);
    for (uint64_t i = 2; i <= 40; i++)
        assert_int_equal(retention_read_block(f->storage, &(struct block_id[]){make_block(i, 1)}[0]), 0);
    for (uint64_t i = 2; i <= 40; i++) {
        struct retention_read read;
        WAIT_FOR(retention_poll_read(f->storage, &read));
        assert_int_equal(read.block.number, i);
        assert_int_equal(read.entry == NULL, i == 11);
        entry_unref(read.entry);
    }
    assert_int_equal(retention_poll_status(f->storage).damaged_total, 1);
}

static void fetched_blocks_fill_several_files_in_any_order(void **state)
{
    struct fixture *f = *state;
    restart(f);
    assert_int_equal(storage_enter_level(f->storage, 3), 0);
    for (uint64_t i = 0; i < 39; i++) {
        struct entry *e = make_entry(2 + i * 7 % 39, 1, TX_BYTES);
        assert_int_equal(retention_store_block(f->storage, e), 0);
        entry_unref(e);
    }
    WAIT_FOR(retention_poll_status(f->storage).unwritten_bytes == 0);
    assert_int_equal(files_count(f, RETAINED_SUFFIX), 5);
    assert_lacks(f, 0, 0);
    restart(f);
    assert_lacks(f, 0, 0);
}

static void files_above_the_head_are_deleted(void **state)
{
    struct fixture *f = fill(state);
    set_policy(f, (struct retention_policy){.from = 1, .window_from = 20, .head = 20, .max_bytes = PLENTY}, 3);
    assert_lacks(f, 23, 36);
}

static void a_full_disk_evicts_payloads_and_loses_no_entry(void **state)
{
    struct fixture *f = fill(state);
    restart(f); /* without a spare file */
    full_disk = f;
    append(f, 41, 60);
    full_disk = NULL;
    assert_lacks(f, 2, 29);
    assert_int_equal(retention_poll_status(f->storage).evicted_number, 0); /* no policy has wanted them */
}

static void the_cap_leaves_free_space(void **state)
{
    const uint64_t mib = 1 << 20, segment = 64 * mib;
    (void)state;
    assert_int_equal(retention_compute_cap(8192 * mib, 0, 100000 * mib, segment), 8192 * mib);
    assert_int_equal(retention_compute_cap(8192 * mib, 0, UINT64_MAX, segment), 8192 * mib);
    assert_int_equal(retention_compute_cap(8192 * mib, 0, 1256 * mib, segment), 500 * mib);
    assert_int_equal(retention_compute_cap(8192 * mib, 500 * mib, 756 * mib, segment), 500 * mib);
    assert_int_equal(retention_compute_cap(8192 * mib, 100 * mib, 100 * mib, segment), 0);
}

static void damage_costs_only_the_blocks_that_it_hits(void **state)
{
    struct fixture *f = fill(state);
    file_change(f, SECOND_FILE, RECORD_BYTES + 6, "header", 6);
    file_change(f, SECOND_FILE, 2 * RECORD_BYTES + 5000, "payload", 7);
    assert_lacks(f, 10, 11);
    assert_int_equal(retention_poll_status(f->storage).damaged_total, 2);
    restart(f);
    assert_lacks(f, 10, 11);
    assert_int_equal(truncate(file_path(f, SECOND_FILE), RECORD_BYTES + 100), 0);
    assert_lacks(f, 10, 15);
    restart(f);
    assert_lacks(f, 10, 15);
    assert_int_equal(unlink(file_path(f, SECOND_FILE)), 0);
    assert_lacks(f, 9, 15);
    append(f, 41, 42);
}

static void a_fetched_block_fills_the_gap_for_good(void **state)
{
    struct fixture *f = fill(state);
    file_change(f, SECOND_FILE, 5000, "payload", 7);
    assert_lacks(f, 9, 9);
    struct entry *e = make_entry(9, 1, TX_BYTES);
    assert_int_equal(retention_store_block(f->storage, e), 0);
    entry_unref(e);
    WAIT_FOR(retention_poll_status(f->storage).unwritten_bytes == 0);
    assert_lacks(f, 0, 0);
    restart(f); /* finds the damaged copy, too */
    assert_lacks(f, 0, 0);
}

static void a_truncated_entry_is_gone(void **state)
{
    struct fixture *f = fill(state);
    append(f, 41, 50);
    storage_truncate(f->storage, 42);
    append_entry(f, 42, make_entry(42, 2, TX_BYTES));
    assert_true(can_read_as(f, 41, 1, TX_BYTES));
    assert_true(can_read_as(f, 42, 2, TX_BYTES));
    for (uint64_t i = 42; i <= 50; i++)
        assert_false(can_read_as(f, i, 1, TX_BYTES));
    assert_int_equal(retention_poll_status(f->storage).damaged_total, 0);
}

static void of_two_blocks_with_one_hash_the_later_one_counts(void **state)
{
    struct fixture *f = fill(state);
    append_entry(f, 41, make_entry(20, 1, 100));
    append_entry(f, 42, make_entry(40, 1, 100));
    for (unsigned i = 0; i < 2; i++, restart(f))
        assert_true(can_read_as(f, 20, 1, 100) && can_read_as(f, 40, 1, 100));
}

static void a_snapshot_from_the_leader_costs_no_block(void **state)
{
    struct fixture *f = fill(state);
    save_snapshot(f, 100, true);
    assert_int_equal(files_count(f, SEGMENT_SUFFIX), 0);
    append(f, 101, 102);
    assert_lacks(f, 0, 0);
    restart(f);
    assert_int_equal(f->recovered.first_index, 101);
    assert_lacks(f, 0, 0);
}

static void a_start_reads_only_the_end_of_the_log(void **state)
{
    static const char LOG[] = "00000000000000000001.log";
    const uint64_t file_bytes = 8 << 20;
    struct fixture *f = *state;
    assert_int_equal(open_with(f, file_bytes), 0);
    assert_int_equal(storage_enter_level(f->storage, 3), 0);
    append(f, 2, 100);
    for (uint64_t i = 101; i <= 110; i++)
        append_entry(f, i, make_entry(i, 1, 300000));
    append(f, 111, 130);
    save_snapshot(f, 115, false);
    file_change(f, LOG, DISK_BLOCK + 18 * RECORD_BYTES + 5000, "payload", 7);
    file_change(f, LOG, DISK_BLOCK + 19 * RECORD_BYTES + 6, "header", 6);
    assert_int_equal(open_with(f, file_bytes), 0);
    assert_int_equal(f->recovered.first_index, 107);
    assert_int_equal(f->recovered.entry_count, 24);
    assert_lacks(f, 20, 21);
    storage_truncate(f->storage, 120);
    append(f, 120, 121);
    assert_int_equal(open_with(f, file_bytes), 0);
    assert_int_equal(f->recovered.entry_count, 15);
    /* Entries that the snapshot does not replace are checked as before. */
    file_change(f, LOG, DISK_BLOCK + 106 * RECORD_BYTES + 10 * segment_record_bytes(301000) + 5000, "payload", 7);
    assert_int_equal(open_with(f, file_bytes), OC_ECORRUPT);
}

/* The chain has grown over the discarded heights again, so numbers alone would evict the oldest live file first. */
static void quarantined_files_stay_and_are_evicted_first(void **state)
{
    struct fixture *f = fill(state);
    struct retention_policy policy = {.from = 9,
                                      .window_from = 22,
                                      .head = 22,
                                      .max_bytes = PLENTY,
                                      .quarantines = {{.blocks = {23, 40}, .index = 41}}};
    restart(f);
    set_policy(f, policy, 4);
    assert_lacks(f, 2, 8);
    assert_int_equal(retention_poll_status(f->storage).quarantine_bytes, 2 * FILE_BYTES);
    policy.head = policy.window_from = 90;
    policy.max_bytes = 2 * FILE_BYTES;
    set_policy(f, policy, 2);
    for (uint64_t number = 9; number <= 36; number++)
        assert_int_equal(can_read_as(f, number, 1, TX_BYTES), number <= 22);
    assert_int_equal(retention_poll_status(f->storage).evicted_number, 0);
}

static bool is_indexed(struct fixture *f, uint64_t number)
{
    const struct block_id block = make_block(number, 1);
    return retention_has_block(f->storage, &block);
}

static void damage_is_found_without_a_reader(void **state)
{
    struct fixture *f = fill(state);
    append_entry(f, 41, make_entry(41, 1, 300000)); /* an intact one that is verified in several pieces */
    file_change(f, SECOND_FILE, RECORD_BYTES + 4500, "rot", 3);
    WAIT_FOR(!is_indexed(f, 10));
    assert_int_equal(unlink(file_path(f, "00000000000000000003.kept")), 0);
    WAIT_FOR(!is_indexed(f, 16));
    file_change(f, "00000000000000000037.log", 4500, "rot", 3); /* no ctime gives this one away */
    WAIT_FOR(!is_indexed(f, 37));
    for (uint64_t number = 2; number <= 41; number++)
        assert_int_equal(is_indexed(f, number), number != 10 && number != 37 && (number < 16 || number > 22));
    assert_int_equal(retention_poll_status(f->storage).damaged_total, 3);
    assert_int_equal(retention_poll_status(f->storage).log_damaged_total, 1);
}

/* ---- damage in the log ---- */

enum { IN_HEADER = 10, IN_BODY = 4500 };

/* The log has the entries 1 to 40, in segments that begin at 1, 9, 16, 23, 30 and 37. */
static struct fixture *fill_log(void **state, uint64_t snapshot_index, uint64_t snapshot_term)
{
    struct fixture *f = *state;
    struct snapshot *s = fixture_snapshot(snapshot_index, snapshot_term, 10);
    restart(f);
    assert_int_equal(storage_enter_level(f->storage, 3), 0);
    assert_int_equal(storage_save_term_vote(f->storage, 5, 0), 0);
    append(f, 2, 40);
    storage_save_snapshot(f->storage, s, 1, false);
    snapshot_unref(fixture_wait(f).snapshot);
    snapshot_unref(s);
    fixture_close(f);
    files_save(f);
    return f;
}

static void undo_damage(struct fixture *f)
{
    fixture_close(f);
    files_restore(f);
}

/* The entry must not be in the first segment, whose first record has another size. */
static void damage(const struct fixture *f, uint64_t index, size_t at)
{
    char name[NUMBERED_NAME_SIZE];
    const uint64_t position = (index - 2) % 7;
    disk_file_name(index - position, SEGMENT_SUFFIX, name);
    file_change(f, name, position * RECORD_BYTES + at, "rot", 3);
}

/* A start loses only the blocks `from` to `to`, and the log can be truncated and continued after the snapshot. */
static void assert_starts_without(struct fixture *f, uint64_t from, uint64_t to)
{
    const struct driver_recovered *r = &f->recovered;
    for (uint64_t last = 40; last <= 41; last++) {
        restart(f);
        assert_string_equal(f->text, "");
        assert_int_equal(r->lost_tail_index, 0);
        assert_in_range(r->first_index, to + 1, r->snapshot->index + 1);
        assert_int_equal(r->first_index + r->entry_count - 1, last);
        assert_lacks(f, from, to);
        storage_truncate(f->storage, r->snapshot->index + 1);
        append(f, r->snapshot->index + 1, 41);
    }
    undo_damage(f);
}

static void only_damage_that_the_snapshot_covers_is_tolerated(void **state)
{
    static const uint64_t INDEXES[] = {15, 30, 36, 37, 38, 39};
    struct fixture *f = fill_log(state, 38, 1);
    for (size_t i = 0; i < 2 * sizeof INDEXES / sizeof INDEXES[0]; i++) {
        const uint64_t index = INDEXES[i / 2];
        damage(f, index, i % 2 == 0 ? IN_HEADER : IN_BODY);
        if (index <= 38) {
            assert_starts_without(f, index, index);
            continue;
        }
        assert_int_equal(open_with(f, FILE_BYTES), OC_ECORRUPT);
        damage(f, 38, IN_HEADER);
        assert_int_equal(open_with(f, FILE_BYTES), OC_ECORRUPT);
        undo_damage(f);
    }
}

static void a_log_that_ends_before_the_snapshot_keeps_its_payloads(void **state)
{
    struct fixture *f = fill_log(state, 40, 1);
    damage(f, 40, IN_HEADER);
    assert_starts_without(f, 40, 40);
    restart(f);
    save_snapshot(f, 40, false); /* This leaves retained files, whose names the start must not take. */
    damage(f, 39, IN_HEADER);
    damage(f, 40, IN_BODY);
    assert_starts_without(f, 39, 40);
}

/* Replay, exports and the requests of peers all read in this way. */
static void a_read_reports_damage_in_the_log(void **state)
{
    struct fixture *f = fill(state);
    damage(f, 38, IN_HEADER);
    damage(f, 39, IN_BODY);
    assert_lacks(f, 38, 39);
    assert_int_equal(retention_poll_status(f->storage).log_damaged_total, 2);
}

static void covered_damage_hides_no_lost_log_tail(void **state)
{
    struct fixture *f = fill_log(state, 39, 1);
    for (unsigned i = 0; i < 2; i++, undo_damage(f)) {
        damage(f, 39, IN_HEADER);
        damage(f, 40, i == 0 ? IN_HEADER : IN_BODY);
        restart(f);
        assert_int_equal(f->recovered.lost_tail_index, 40);
        assert_string_not_equal(f->text, "");
    }
}

static void a_segment_that_the_snapshot_covers_may_be_short_or_missing(void **state)
{
    static const char LOG[] = "00000000000000000030.log";
    struct fixture *f = fill_log(state, 36, 1);
    assert_int_equal(truncate(file_path(f, LOG), 2 * RECORD_BYTES + DISK_BLOCK), 0);
    assert_starts_without(f, 32, 36);
    assert_int_equal(unlink(file_path(f, LOG)), 0);
    assert_starts_without(f, 30, 36);
}

static void a_segment_with_a_later_entry_must_exist(void **state)
{
    struct fixture *f = fill_log(state, 35, 1);
    assert_int_equal(unlink(file_path(f, "00000000000000000030.log")), 0);
    assert_int_equal(open_with(f, FILE_BYTES), OC_ECORRUPT);
}

static void a_bad_sector_is_damage_too(void **state)
{
    struct fixture *f = fill_log(state, 38, 1);
    struct stat st;
    assert_int_equal(stat(file_path(f, "00000000000000000037.log"), &st), 0);
    bad_sector_inode = st.st_ino;
    bad_sector_offset = (off_t)2 * RECORD_BYTES;
    assert_int_equal(open_with(f, FILE_BYTES), -EIO);
    bad_sector_offset = RECORD_BYTES;
    restart(f);
    bad_sector_inode = 0;
    assert_int_equal(f->recovered.first_index, 39);
    assert_int_equal(f->recovered.entry_count, 2);
    /* If the sector becomes readable again, the entries that were written meanwhile must still follow it. */
    storage_truncate(f->storage, 39);
    append(f, 39, 40);
    assert_starts_without(f, 0, 0);
}

/* The server stopped while it was installing the leader's snapshot, and the entry at that index is unreadable. */
static void damage_does_not_hide_an_outdated_log(void **state)
{
    struct fixture *f = fill_log(state, 38, 2);
    damage(f, 38, IN_HEADER);
    restart(f);
    assert_int_equal(f->recovered.entry_count, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(blocks_outlive_the_log_and_a_restart),
        TEST(below_level_3_nothing_is_retained),
        TEST(safe_blocks_are_deleted_without_an_alert),
        TEST(the_cap_evicts_the_oldest_but_not_the_window),
        TEST(one_damaged_block_spoils_no_other_of_the_same_read),
        TEST(fetched_blocks_fill_several_files_in_any_order),
        TEST(files_above_the_head_are_deleted),
        TEST(a_full_disk_evicts_payloads_and_loses_no_entry),
        TEST(the_cap_leaves_free_space),
        TEST(damage_costs_only_the_blocks_that_it_hits),
        TEST(a_fetched_block_fills_the_gap_for_good),
        TEST(a_truncated_entry_is_gone),
        TEST(of_two_blocks_with_one_hash_the_later_one_counts),
        TEST(a_snapshot_from_the_leader_costs_no_block),
        TEST(a_start_reads_only_the_end_of_the_log),
        TEST(quarantined_files_stay_and_are_evicted_first),
        TEST(damage_is_found_without_a_reader),
        TEST(only_damage_that_the_snapshot_covers_is_tolerated),
        TEST(a_log_that_ends_before_the_snapshot_keeps_its_payloads),
        TEST(a_read_reports_damage_in_the_log),
        TEST(covered_damage_hides_no_lost_log_tail),
        TEST(a_segment_that_the_snapshot_covers_may_be_short_or_missing),
        TEST(a_segment_with_a_later_entry_must_exist),
        TEST(a_bad_sector_is_damage_too),
        TEST(damage_does_not_hide_an_outdated_log),
    };
    return cmocka_run_group_tests_name("retention", tests, NULL, NULL);
}
