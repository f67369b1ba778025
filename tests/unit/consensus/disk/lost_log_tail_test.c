/* A log that has lost its end is noticed, whatever took it: the node starts carefully, or not at all. */
#include "shared/base/err.h"
#include "storage_support.h"

#include <endian.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

enum { ENTRIES = 60, BLOCK = 4096, SEGMENT_BYTES = 64 << 10, WAIT_MS = 20000 };

/* How the server ended: it stopped, or was killed when its disk had been idle, or in the middle of its work. */
enum ending { STOPPED, KILLED_IDLE, KILLED_BUSY };

static void take_snapshot(struct fixture *f, uint64_t index, uint64_t keep_from)
{
    struct snapshot *s = fixture_snapshot(index, 3, 300);
    storage_save_snapshot(f->storage, s, keep_from, false);
    snapshot_unref(fixture_wait(f).snapshot);
    snapshot_unref(s);
}

/* How far the log has come, as its note says. Every write of that file covers its second block. */
static uint64_t read_saved_end(const struct fixture *f)
{
    enum { AT_END_INDEX = 40 };
    uint64_t index;
    file_read(f, "end", BLOCK + AT_END_INDEX, &index, sizeof index);
    return le64toh(index);
}

static void wait_until_end_is_saved(const struct fixture *f, uint64_t index)
{
    for (unsigned ms = 0; read_saved_end(f) != index; ms++) {
        assert_true(ms < WAIT_MS);
        usleep(1000);
    }
}

/* Entries of two blocks each, the last of them in the middle of a file. */
static void write_log(struct fixture *f, bool has_snapshot, enum ending ending)
{
    fixture_run(f);
    assert_int_equal(storage_save_term_vote(f->storage, 3, 9), 0);
    for (uint64_t i = 2; i <= ENTRIES; i++) {
        fixture_append(f, i, 3, 5000);
        if (has_snapshot && (i == 20 || i == 50))
            take_snapshot(f, i, i - 5);
    }
    if (ending == KILLED_IDLE)
        wait_until_end_is_saved(f, ENTRIES);
    if (ending != STOPPED)
        files_save(f);
    fixture_close(f);
    if (ending == STOPPED)
        files_save(f);
    else
        files_restore(f);
}

static void run_in(const struct fixture *f, const char *command)
{
    char line[300];
    snprintf(line, sizeof line, "cd %s && %s", f->dir, command);
    assert_int_equal(system(line), 0);
}

static uint64_t last_index(const struct fixture *f)
{
    if (f->recovered.entry_count > 0)
        return f->recovered.first_index + f->recovered.entry_count - 1;
    return f->recovered.snapshot != NULL ? f->recovered.snapshot->index : 0;
}

/* Starts with the damaged files. Less than was there is refused, or known to be less. */
static void check_loss(struct fixture *f, const char *what, uint64_t lost_at_least)
{
    int rc = fixture_recover(f);
    if (rc != 0) {
        assert_int_equal(rc, OC_ECORRUPT);
        assert_non_null(strstr(f->text, f->dir));
    } else if (last_index(f) < ENTRIES) {
        if (f->recovered.lost_tail_index < lost_at_least)
            fail_msg("%s: ends with %" PRIu64 ", lost %" PRIu64, what, last_index(f), f->recovered.lost_tail_index);
        assert_int_equal(f->recovered.lost_tail_term, 3);
        assert_true(f->text[0] != 0);
        /* It is remembered, and said once. */
        fixture_close(f);
        assert_int_equal(fixture_recover(f), 0);
        assert_true(f->recovered.lost_tail_index >= lost_at_least);
        assert_string_equal(f->text, "");
    }
    fixture_close(f);
    files_restore(f);
}

static void files_go(struct fixture *f, bool has_snapshot, enum ending ending)
{
    static const char *const COMMANDS[] = {
        "rm ./*.log",
        "rm \"$(ls ./*.log | tail -1)\"",
        "for i in ./*.log; do : > $i; done",
        ": > \"$(ls ./*.log | tail -1)\"",
        "rm $(ls ./*.log | tail -2)",
    };
    write_log(f, has_snapshot, ending);
    assert_int_equal(fixture_recover(f), 0);
    assert_int_equal(last_index(f), ENTRIES);
    assert_int_equal(f->recovered.lost_tail_index, 0);
    fixture_close(f);
    files_restore(f);
    for (size_t i = 0; i < sizeof COMMANDS / sizeof COMMANDS[0]; i++) {
        run_in(f, COMMANDS[i]);
        check_loss(f, COMMANDS[i], ending == KILLED_BUSY ? 1 : ENTRIES);
    }
}

static void deleted_or_emptied(void **state)
{
    struct fixture *f = *state;
    for (unsigned i = 0; i < 6; i++) {
        files_go(f, i % 2 == 0, (enum ending)(i / 2));
        run_in(f, "rm -f ./*");
    }
}

static void shortened_at_every_block(void **state)
{
    struct fixture *f = *state;
    char command[100];
    for (unsigned ending = STOPPED; ending <= KILLED_BUSY; ending++) {
        write_log(f, ending == STOPPED, (enum ending)ending);
        for (unsigned size = 0; size < SEGMENT_BYTES; size += BLOCK) {
            snprintf(command, sizeof command, "truncate -s %u \"$(ls ./*.log | tail -1)\"", size);
            run_in(f, command);
            check_loss(f, command, ending == KILLED_BUSY ? 1 : ENTRIES);
        }
        run_in(f, "rm -f ./*");
    }
}

/* With the same size and zeros instead, the files look as if no more had ever been written. */
static void zeroed_behind_a_record(void **state)
{
    struct fixture *f = *state;
    char command[200];
    write_log(f, true, STOPPED);
    for (unsigned size = 0; size < SEGMENT_BYTES; size += 2 * BLOCK) {
        snprintf(command, sizeof command, "f=\"$(ls ./*.log | tail -1)\" && truncate -s %u $f && truncate -s %u $f",
                 size, SEGMENT_BYTES);
        run_in(f, command);
        check_loss(f, command, ENTRIES);
    }
}

/* A segment is shorter than usual if the disk was nearly full when it was created. Entry 3 is torn, and the `end` file
 * has not recorded it. Only a file that lacks room for that entry and an end mark can have been cut short. */
static void a_torn_write_in_a_small_segment_is_no_loss(void **state)
{
    enum { TORN_AT = 3 * BLOCK, TORN_END = 5 * BLOCK };
    struct fixture *f = *state;
    char command[100];
    fixture_run(f);
    assert_int_equal(storage_save_term_vote(f->storage, 3, 9), 0);
    fixture_append(f, 2, 3, 5000);
    fixture_close(f);
    run_in(f, "cp end end.before");
    fixture_run(f);
    fixture_append(f, 3, 3, 5000);
    fixture_close(f);
    run_in(f, "mv end.before end");
    files_save(f);
    for (unsigned torn = TORN_AT; torn < TORN_END; torn += BLOCK) {
        for (unsigned size = TORN_END - BLOCK; size <= TORN_END + 2 * BLOCK; size += BLOCK) {
            static const char zeros[BLOCK / 8];
            file_change(f, "00000000000000000001.log", torn, zeros, sizeof zeros);
            snprintf(command, sizeof command, "truncate -s %u ./*.log", size);
            run_in(f, command);
            assert_int_equal(fixture_recover(f), 0);
            assert_int_equal(last_index(f), 2);
            assert_int_equal(f->recovered.lost_tail_index, size > TORN_END ? 0 : 3);
            fixture_close(f);
            files_restore(f);
        }
    }
}

static void the_end_file_must_exist(void **state)
{
    struct fixture *f = *state;
    write_log(f, true, STOPPED);
    run_in(f, "rm end ./*.log");
    assert_int_equal(fixture_recover(f), OC_ECORRUPT);
    assert_non_null(strstr(f->text, "end (last log position) is missing"));
}

/* What a leader has cut off or replaced is no loss. */
static void truncated_and_replaced(void **state)
{
    struct fixture *f = *state;
    write_log(f, false, STOPPED);
    fixture_run(f);
    storage_truncate(f->storage, 58);
    fixture_append(f, 58, 3, 10);
    storage_truncate(f->storage, 58);
    wait_until_end_is_saved(f, 57);
    storage_truncate(f->storage, 30);
    fixture_append(f, 30, 3, 10);
    assert_in_range(read_saved_end(f), 29, 30); /* the disk has not been idle since */
    files_save(f);
    fixture_close(f);
    files_restore(f);
    assert_int_equal(fixture_recover(f), 0);
    assert_int_equal(last_index(f), 30);
    assert_int_equal(f->recovered.lost_tail_index, 0);
    fixture_close(f);
    fixture_run(f);
    fixture_append(f, 31, 3, 10);
    struct snapshot *s = fixture_snapshot(40, 3, 100);
    storage_save_snapshot(f->storage, s, 41, true);
    snapshot_unref(fixture_wait(f).snapshot);
    snapshot_unref(s);
    fixture_close(f);
    assert_int_equal(fixture_recover(f), 0);
    assert_int_equal(last_index(f), 40);
    assert_int_equal(f->recovered.lost_tail_index, 0);
    fixture_close(f);
    /* That snapshot is the end of the log now. */
    run_in(f, "rm ./*40.snap");
    assert_int_not_equal(fixture_recover(f), 0);
}

/* Whoever forgot who the others are might lead alone, beside them. */
static void without_its_newest_configuration_it_does_not_start(void **state)
{
    struct fixture *f = *state;
    fixture_run(f);
    assert_int_equal(storage_save_term_vote(f->storage, 3, 9), 0);
    fixture_append(f, 2, 3, 100);
    struct entry *change = entry_new(ENTRY_CHANGE, 3, 100);
    entry_fill(change, 3);
    storage_append(f->storage, 3, change);
    entry_unref(change);
    assert_int_equal(fixture_wait(f).index, 3);
    fixture_append(f, 4, 3, 100);
    fixture_close(f);
    files_save(f);
    run_in(f, "truncate -s 12288 ./*.log"); /* without the last entry */
    assert_int_equal(fixture_recover(f), 0);
    assert_int_equal(f->recovered.lost_tail_index, 4);
    fixture_close(f);
    files_restore(f);
    run_in(f, "truncate -s 8192 ./*.log"); /* without the configuration */
    for (unsigned i = 0; i < 2; i++) {     /* nor the next time */
        assert_int_equal(fixture_recover(f), OC_ECORRUPT);
        assert_non_null(strstr(f->text, "newest configuration"));
        fixture_close(f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
        T(deleted_or_emptied),
        T(shortened_at_every_block),
        T(zeroed_behind_a_record),
        T(truncated_and_replaced),
        T(the_end_file_must_exist),
        T(without_its_newest_configuration_it_does_not_start),
        T(a_torn_write_in_a_small_segment_is_no_loss),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
