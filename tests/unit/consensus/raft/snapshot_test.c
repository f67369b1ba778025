/* A snapshot of the own state that cannot be written: it is put off, and the log goes on. */
#include "driver_rig.h"
#include "tests/unit/consensus/disk/storage_support.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

/* ---- the driver ---- */

enum { DUE_BYTES = 1 << 20 }; /* the rig's threshold */

/* One entry more. Returns whether a snapshot was begun with it. */
static bool snapshots_after(struct world *w, size_t len)
{
    uint64_t index, term;
    struct entry *e = entry_new(ENTRY_COMMAND, 0, len);
    memset(entry_payload(e), 1, len);
    snapshot_unref(w->written);
    w->written = NULL;
    assert_int_equal(driver_propose(w->driver, w->now, e, &index, &term), 0);
    settle(w);
    assert_int_equal(driver_view(w->driver).applied_index, index);
    return w->written != NULL;
}

/* How long no other one is begun, although it is due. */
static uint64_t put_off(struct world *w)
{
    uint64_t since = w->now;
    driver_snapshot_failed(w->driver, w->now, snapshot_ref(w->written));
    assert_false(snapshots_after(w, DUE_BYTES));
    for (advance(w, 500); !snapshots_after(w, 1); advance(w, 500))
        assert_true(w->now - since < 100000);
    return w->now - since;
}

static void it_is_tried_again_later(void **state)
{
    (void)state;
    struct world *w = start(1, 0);
    settle(w);
    assert_true(snapshots_after(w, DUE_BYTES));
    assert_in_range(put_off(w), 1000, 2000);
    uint64_t last = 0;
    for (unsigned i = 0; i < 8; i++) {
        uint64_t ms = put_off(w);
        assert_true(ms >= last && ms <= 60000);
        last = ms;
    }
    assert_int_equal(last, 60000);
    assert_int_equal(driver_view(w->driver).snapshot_index, 0);
    assert_int_equal(driver_view(w->driver).first_index, 1);

    uint64_t written = w->written->index;
    driver_snapshot_durable(w->driver, w->now, snapshot_ref(w->written));
    assert_int_equal(driver_view(w->driver).snapshot_index, written);
    assert_true(driver_view(w->driver).first_index > 1);
    assert_true(snapshots_after(w, DUE_BYTES)); /* as if nothing had been */
    assert_in_range(put_off(w), 1000, 2000);
    assert_int_equal(w->failures, 0);
    end(w);
}

/* It is tried again even if nothing new would make one due. */
static void a_quiet_log_gets_its_snapshot(void **state)
{
    (void)state;
    struct world *w = start(1, 0);
    settle(w);
    assert_true(snapshots_after(w, DUE_BYTES));
    driver_snapshot_failed(w->driver, w->now, w->written);
    w->written = NULL;
    advance(w, 3000);
    assert_non_null(w->written);
    end(w);
}

/* raft would not send that snapshot to a server with an empty log. */
static void the_first_entry_alone_gets_none(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    driver_limit_log(w->driver, 0, 0); /* so that one is always due */
    advance(w, 10);
    assert_int_equal(driver_view(w->driver).applied_index, 1);
    assert_null(w->written);

    advance(w, 2 * ET + 2);
    answer_votes(w, 2);
    uint64_t index, term;
    struct entry *e = entry_new(ENTRY_COMMAND, 0, 1);
    memset(entry_payload(e), 1, 1);
    assert_int_equal(driver_propose(w->driver, w->now, e, &index, &term), 0);
    settle(w);
    acknowledge(w, 2, index);
    assert_non_null(w->written);
    assert_int_equal(w->written->index, index);
    end(w);
}

static void finish_snapshot(struct world *w, uint64_t index)
{
    struct snapshot *s = w->written;
    assert_true(s != NULL && s->index == index);
    w->written = NULL;
    driver_snapshot_durable(w->driver, w->now, s);
}

static void damage_causes_snapshots_until_one_covers_the_log(void **state)
{
    (void)state;
    uint64_t index, term;
    struct world *w = start(1, 0);
    settle(w);
    assert_false(snapshots_after(w, 1));
    struct entry *e = entry_new(ENTRY_COMMAND, 0, 1);
    memset(entry_payload(e), 1, 1);
    assert_int_equal(driver_propose(w->driver, w->now, e, &index, &term), 0);
    driver_log_damaged(w->driver, w->now);
    settle(w);
    finish_snapshot(w, index - 1);
    finish_snapshot(w, index);
    driver_log_damaged(w->driver, w->now);
    assert_null(w->written);
    assert_false(snapshots_after(w, 1));
    end(w);
}

/* ---- the disk ---- */

static struct storage_event save(struct fixture *f, uint64_t index, size_t len)
{
    struct snapshot *s = fixture_snapshot(index, 1, len);
    storage_save_snapshot(f->storage, s, index, false);
    struct storage_event event = fixture_wait(f);
    assert_ptr_equal(event.snapshot, s);
    snapshot_unref(event.snapshot);
    snapshot_unref(s);
    return event;
}

static void the_log_goes_on_without_it(void **state)
{
    struct fixture *f = *state;
    fixture_run(f);
    for (uint64_t i = 2; i <= 10; i++)
        fixture_append(f, i, 1, 5000);
    assert_int_equal(save(f, 10, 1000).kind, STORAGE_SNAPSHOT_DURABLE);
    for (uint64_t i = 11; i <= 30; i++)
        fixture_append(f, i, 1, 5000);
    unsigned logs = files_count(f, ".log");
    struct rlimit before = limit_files(512 << 10); /* room for the log's files, not for this snapshot */
    for (uint64_t i = 31; i <= 60; i++) {
        if (i % 10 == 1) {
            struct storage_event event = save(f, i - 1, 1 << 20);
            assert_int_equal(event.kind, STORAGE_SNAPSHOT_FAILED);
            assert_int_equal(event.rc, -EFBIG);
            assert_int_equal(files_count(f, "snapshot.tmp"), 0);
            assert_int_equal(files_count(f, ".snap"), 1);
        }
        fixture_append(f, i, 1, 5000);
    }
    assert_true(files_count(f, ".log") > logs);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    fixture_close(f);
    fixture_run(f);
    assert_int_equal(f->recovered.snapshot->index, 10);
    for (uint64_t i = 11; i <= 60; i++)
        assert_true(fixture_has(f, i, 5000));

    assert_int_equal(save(f, 60, 1 << 20).kind, STORAGE_SNAPSHOT_DURABLE);
    assert_true(files_count(f, ".log") <= 2);
    fixture_close(f);
    assert_int_equal(fixture_recover(f), 0);
    assert_int_equal(f->recovered.snapshot->index, 60);
}

/* When there is no room for the log's next file, what is not needed any more makes some. */
static void an_old_log_file_frees_space_for_the_next(void **state)
{
    struct fixture *f = *state;
    fixture_run(f);
    fixture_append(f, 2, 1, 100);
    for (int i = 0; i < 500 && files_count(f, "segment.tmp") == 0; i++)
        usleep(10000);
    usleep(100000); /* the next file is made ready */
    assert_int_equal(files_count(f, "segment.tmp"), 1);
    struct rlimit before = limit_files(60 << 10); /* too little for another whole one */
    for (uint64_t i = 3; i <= 10; i++)
        fixture_append(f, i, 1, 5000);
    assert_int_equal(files_count(f, ".log"), 2);
    assert_int_equal(save(f, 10, 1000).kind, STORAGE_SNAPSHOT_DURABLE);
    /* The old log file becomes old.tmp before it goes. */
    for (int i = 0; i < 500 && files_count(f, ".log") + files_count(f, ".tmp") > 1; i++)
        usleep(10000);
    assert_int_equal(files_count(f, ".log"), 1);
    assert_int_equal(files_count(f, "old.tmp"), 0);
    assert_int_equal(files_count(f, "segment.tmp"), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    fixture_append(f, 11, 1, 5000);
}

/* Leaves so many bytes free on the file system of the directory. */
static void fill_disk(const struct fixture *f, off_t leave)
{
    static const char BLOCK[4096];
    int fd = open(file_path(f, "fill"), O_CREAT | O_WRONLY | O_APPEND, 0600);
    assert_true(fd >= 0);
    while (write(fd, BLOCK, sizeof BLOCK) == (ssize_t)sizeof BLOCK)
        ;
    assert_int_equal(errno, ENOSPC);
    assert_int_equal(ftruncate(fd, lseek(fd, 0, SEEK_END) - leave), 0);
    close(fd);
}

/* Little room is better used for a snapshot than for the log's next file, but only if it is enough. */
static void the_next_log_file_frees_space_for_a_snapshot(void **state)
{
    struct fixture *f = *state;
    if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("none", f->dir, "tmpfs", 0, "size=1m") != 0)
        skip(); /* only root has disks of any size */
    fixture_run(f);
    fixture_append(f, 2, 1, 100);
    usleep(100000); /* the next file is made ready */
    fill_disk(f, 40 << 10);
    assert_int_equal(save(f, 2, 120 << 10).kind, STORAGE_SNAPSHOT_FAILED);
    assert_int_equal(files_count(f, "segment.tmp"), 1);
    assert_int_equal(save(f, 2, 50 << 10).kind, STORAGE_SNAPSHOT_DURABLE);
    for (uint64_t i = 3; i <= 18; i++) /* the last ones are in smaller files */
        fixture_append(f, i, 1, 100);
    fixture_close(f);
    assert_int_equal(fixture_recover(f), 0);
    assert_true(fixture_has(f, 18, 100));
    fixture_close(f);
    assert_int_equal(umount2(f->dir, MNT_DETACH), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
        cmocka_unit_test(it_is_tried_again_later),
        cmocka_unit_test(a_quiet_log_gets_its_snapshot),
        cmocka_unit_test(the_first_entry_alone_gets_none),
        T(the_log_goes_on_without_it),
        T(an_old_log_file_frees_space_for_the_next),
        T(the_next_log_file_frees_space_for_a_snapshot),
        cmocka_unit_test(damage_causes_snapshots_until_one_covers_the_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
