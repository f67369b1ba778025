/* Copies a storage directory while its server writes. The linker sends lseek here, which the copy calls before each of
 * its reads, so the server acts between any two of them. */
#include "../disk/storage_support.h"
#include "consensus/offline/copy_storage.h"
#include "consensus/offline/offline.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

enum { TERMS_MAX = 256, ENTRIES_MAX = 2048 };

static struct server {
    struct fixture *f;
    void (*act)(void); /* Set only during a copy. */
    unsigned seed;
    uint64_t term, last, committed, snapshot;
    uint64_t terms[ENTRIES_MAX];                    /* The present log. */
    uint8_t previous_terms[TERMS_MAX][ENTRIES_MAX]; /* For each entry ever written, the term of the one before it. */
} server;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */
off_t __real_lseek(int fd, off_t offset, int whence);
off_t __wrap_lseek(int fd, off_t offset, int whence);

off_t __wrap_lseek(int fd, off_t offset, int whence)
{
    if (server.act != NULL)
        server.act();
    return __real_lseek(fd, offset, whence);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */

static void start_server(struct fixture *f, uint64_t segment_bytes)
{
    const struct storage_options options = {.dir = f->dir, .name = "a", .segment_bytes = segment_bytes};
    server = (struct server){.f = f, .seed = 1, .term = 1, .last = 1, .committed = 1, .terms = {0, 1}};
    assert_int_equal(storage_open(&options, &f->storage, f->text), 0);
    assert_int_equal(storage_bootstrap(f->storage, SELF_ID, SELF_ADDRESS), 0);
    assert_int_equal(storage_recover(f->storage, &f->recovered, f->text), 0);
    assert_int_equal(storage_start(f->storage), 0);
}

static void append(size_t len)
{
    assert_true(server.last + 1 < ENTRIES_MAX && server.term < TERMS_MAX);
    server.previous_terms[server.term][server.last + 1] = (uint8_t)server.terms[server.last];
    server.terms[++server.last] = server.term;
    fixture_append(server.f, server.last, server.term, len);
}

static void take_snapshot(void)
{
    if (server.committed == server.snapshot)
        return;
    server.snapshot = server.committed;
    struct snapshot *s = fixture_snapshot(server.snapshot, server.terms[server.snapshot], 5000);
    storage_save_snapshot(server.f->storage, s, server.snapshot, false);
    snapshot_unref(s);
    const struct storage_event event = fixture_wait(server.f);
    assert_int_equal(event.kind, STORAGE_SNAPSHOT_DURABLE);
    snapshot_unref(event.snapshot);
}

/* Returns whether recovery accepts the copy without a loss. Such a copy must be a log that the server has had. */
static bool copy_and_recover(void (*act)(void), uint64_t must_reach)
{
    void *state;
    fixture_setup(&state);
    struct fixture *copy = state;
    const int from = open(server.f->dir, O_RDONLY | O_CLOEXEC), to = open(copy->dir, O_RDONLY | O_CLOEXEC);
    server.act = act;
    assert_int_equal(copy_storage(from, to, true), EXIT_DONE);
    server.act = NULL;
    close(from);
    close(to);
    const struct driver_recovered *r = &copy->recovered;
    const bool is_accepted = fixture_recover(copy) == 0 && r->lost_tail_index == 0;
    if (is_accepted)
        assert_true(r->first_index + r->entry_count > must_reach);
    for (unsigned i = 0; is_accepted && i < r->entry_count; i++) {
        const uint64_t index = r->first_index + i, term = entry_term(r->entries[i]);
        assert_true(index == 1 || fixture_has(copy, index, entry_len(r->entries[i])));
        if (i > 0)
            assert_int_equal(entry_term(r->entries[i - 1]), server.previous_terms[term][index]);
        if (r->snapshot != NULL && index == r->snapshot->index + 1)
            assert_int_equal(r->snapshot->term, server.previous_terms[term][index]);
    }
    fixture_teardown(&state);
    return is_accepted;
}

static void append_several(void)
{
    for (unsigned i = 0; i < 6; i++)
        append(150000);
}

/* The appends cross the copy's reads, and fill segments that did not exist when it began. */
static void appends_never_spoil_a_copy(void **state)
{
    start_server(*state, 5 << 20);
    for (unsigned i = 0; i < 5; i++) {
        server.committed = server.last;
        take_snapshot();
        assert_true(copy_and_recover(append_several, server.last));
    }
    assert_true(server.last * 150000 > UINT64_C(15) << 20);
}

static void act_at_random(void)
{
    const int choice = rand_r(&server.seed) % 12;
    if (choice == 0 && server.last > server.committed) {
        assert_int_equal(storage_save_term_vote(server.f->storage, ++server.term, 0), 0);
        storage_truncate(server.f->storage, server.committed + 1);
        server.last = server.committed;
    } else if (choice == 1) {
        take_snapshot();
    } else if (choice == 2) {
        server.committed = server.last;
    }
    if (choice < 8)
        append(9000);
}

static void an_accepted_copy_is_one_history(void **state)
{
    unsigned accepted = 0;
    start_server(*state, 64 << 10);
    for (unsigned i = 0; i < 40; i++)
        if (copy_and_recover(act_at_random, server.snapshot))
            accepted++;
    print_message("%u of 40 copies were accepted, in %u terms\n", accepted, (unsigned)server.term);
    assert_true(accepted >= 10 && server.term > 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(appends_never_spoil_a_copy, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(an_accepted_copy_is_one_history, fixture_setup, fixture_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
