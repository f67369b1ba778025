/* Power fails after each thing that storage said to be durable: it must be there at the next start. */
#include "power_cut.h"
#include "storage_support.h"

#include "consensus/disk/was_member_file.h"

#include <errno.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { ENTRY_BYTES = 5000, TERM = 3 };

struct world {
    struct fixture *running, *after; /* the server, and what is left of it */
    /* What storage said. */
    uint64_t term, voted_for;
    uint64_t first_index, last_index; /* of entries as fixture_append writes them */
    uint64_t snapshot_index;
    bool is_resumed;
};

static struct fixture *new_fixture(void)
{
    void *made = NULL;
    fixture_setup(&made);
    return made;
}

static int setup(void **state)
{
    struct world *w = calloc(1, sizeof *w);
    *w = (struct world){.running = new_fixture(), .after = new_fixture(), .term = 1, .first_index = 2, .last_index = 1};
    power_cut_watch(w->running->dir);
    fixture_run(w->running);
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;
    void *fixtures[] = {w->running, w->after};
    fixture_teardown(&fixtures[0]);
    fixture_teardown(&fixtures[1]);
    power_cut_end();
    free(w);
    return 0;
}

static void cut_power(struct world *w)
{
    struct fixture *f = w->after;
    power_cut_copy_to(f->dir);
    if (fixture_recover(f) != 0 || f->text[0] != '\0')
        fail_msg("after entry %lu: %s", (unsigned long)w->last_index, f->text);
    assert_int_equal(f->recovered.term, w->term);
    assert_int_equal(f->recovered.voted_for, w->voted_for);
    assert_int_equal(storage_identity(f->storage)->fresh_bootstrap, !w->is_resumed);
    assert_int_equal(f->recovered.snapshot != NULL ? f->recovered.snapshot->index : 0, w->snapshot_index);
    for (uint64_t i = w->first_index; i <= w->last_index; i++)
        if (!fixture_has(f, i, ENTRY_BYTES))
            fail_msg("entry %lu of %lu is gone", (unsigned long)i, (unsigned long)w->last_index);
    fixture_close(f);
}

static void vote(struct world *w, uint64_t term, uint64_t voted_for)
{
    assert_int_equal(storage_save_term_vote(w->running->storage, term, voted_for), 0);
    w->term = term;
    w->voted_for = voted_for;
    cut_power(w);
}

static void append_until(struct world *w, uint64_t last_index)
{
    while (w->last_index < last_index) {
        fixture_append(w->running, w->last_index + 1, TERM, ENTRY_BYTES);
        w->last_index++;
        cut_power(w);
    }
}

static void save_snapshot(struct world *w, uint64_t index, bool install)
{
    struct snapshot *s = fixture_snapshot(index, TERM, 10000);
    storage_save_snapshot(w->running->storage, s, index + 1, install);
    snapshot_unref(s);
    struct storage_event event = fixture_wait(w->running);
    assert_int_equal(event.kind, STORAGE_SNAPSHOT_DURABLE);
    snapshot_unref(event.snapshot);
    w->snapshot_index = index;
    w->first_index = index + 1;
    if (install)
        w->last_index = index;
    cut_power(w);
}

static void a_cluster_formed_and_resumed(void **state)
{
    struct world *w = *state;
    cut_power(w);
    assert_int_equal(storage_note_resumed(w->running->storage), 0);
    w->is_resumed = true;
    cut_power(w);
}

static void votes_and_entries_over_several_files(void **state)
{
    struct world *w = *state;
    for (uint64_t term = 2; term <= TERM; term++) {
        vote(w, term, 0);
        vote(w, term, 7);
    }
    append_until(w, 30);
    assert_true(files_count(w->running, ".log") > 2);
}

static void snapshots_in_the_place_of_the_log(void **state)
{
    struct world *w = *state;
    vote(w, TERM, 0);
    append_until(w, 20);
    save_snapshot(w, 15, false);
    append_until(w, 25);
    save_snapshot(w, 100, true);
    save_snapshot(w, 200, true); /* there is no log any more whose removal would sync anything */
    append_until(w, 205);
}

/* Without the mark, --raft.bootstrap could form a second cluster in an emptied storage directory. */
static void the_mark_of_a_member(void **state)
{
    struct world *w = *state;
    char storage_dir[sizeof w->running->dir + 8];
    snprintf(storage_dir, sizeof storage_dir, "%s/seq-1", w->running->dir);
    struct rlimit before = limit_files(0); /* a full disk has no room for the text */
    assert_int_equal(member_mark_create(storage_dir), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    power_cut_copy_to(w->after->dir);
    snprintf(storage_dir, sizeof storage_dir, "%s/seq-1", w->after->dir);
    assert_true(member_mark_exists(storage_dir));
}

/* ---- a failed sync, a restart, and then a power failure ---- */

static bool try_append(struct fixture *f, uint64_t from, uint64_t to)
{
    for (uint64_t index = from; index <= to; index++) {
        struct entry *e = entry_new(ENTRY_COMMAND, TERM, ENTRY_BYTES);
        entry_fill(e, index);
        storage_append(f->storage, index, e);
        entry_unref(e);
        if (fixture_wait(f).kind != STORAGE_ENTRIES_DURABLE)
            return false;
    }
    return true;
}

static bool try_overwrite(struct fixture *f, uint64_t index)
{
    storage_truncate(f->storage, index);
    return try_append(f, index, index);
}

static bool try_snapshot(struct fixture *f, uint64_t index, bool install)
{
    struct snapshot *s = fixture_snapshot(index, TERM, 10000);
    storage_save_snapshot(f->storage, s, index + 1, install);
    snapshot_unref(s);
    const struct storage_event event = fixture_wait(f);
    snapshot_unref(event.snapshot);
    return event.kind == STORAGE_SNAPSHOT_DURABLE;
}

/* The second segment begins at entry 9, so the first truncation stays within it, and the second one removes it. */
static bool try_every_change(struct fixture *f)
{
    return storage_save_term_vote(f->storage, TERM + 1, 7) == 0 && storage_note_resumed(f->storage) == 0 &&
           try_append(f, 2, 13) && try_overwrite(f, 10) && try_overwrite(f, 6) && try_append(f, 7, 11) &&
           try_snapshot(f, 10, false) && try_snapshot(f, 100, true) && try_append(f, 101, 101);
}

/* Raft takes everything that a start has read for durable, and acknowledges it without another write. This stops short
 * of storage_start(), whose renewal of the inode file also syncs the directory, but is allowed to fail. */
static void restart(struct world *w)
{
    const struct driver_recovered *r = &w->running->recovered;
    fixture_close(w->running);
    power_cut_fail_syncs_after(UINT_MAX);
    assert_int_equal(fixture_recover(w->running), 0);
    w->term = r->term;
    w->voted_for = r->voted_for;
    w->is_resumed = !storage_identity(w->running->storage)->fresh_bootstrap;
    w->snapshot_index = r->snapshot != NULL ? r->snapshot->index : 0;
    w->first_index = r->snapshot != NULL ? r->snapshot->index + 1 : 2;
    w->last_index = r->first_index + r->entry_count - 1;
}

static void a_restart_after_any_failed_sync(void **state)
{
    bool has_failed = true;
    for (unsigned syncs = 0; has_failed; syncs++) {
        teardown(state);
        setup(state);
        struct world *w = *state;
        vote(w, TERM, 0);
        power_cut_fail_syncs_after(syncs);
        has_failed = !try_every_change(w->running);
        restart(w);
        cut_power(w);
        assert_int_equal(storage_start(w->running->storage), 0);
        append_until(w, w->last_index + 1);
        assert_true(syncs < 1000);
    }
}

static void no_start_while_syncs_fail(void **state)
{
    struct world *w = *state;
    fixture_close(w->running);
    power_cut_fail_syncs_after(0);
    assert_int_equal(fixture_recover(w->running), -EIO);
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_cluster_formed_and_resumed), T(votes_and_entries_over_several_files), T(snapshots_in_the_place_of_the_log),
        T(the_mark_of_a_member),         T(a_restart_after_any_failed_sync),      T(no_start_while_syncs_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
