/* Tests the callbacks with which the Raft driver stores entries and applies them. */
#include "consensus/formation/manual_bootstrap.h"
#include "consensus/wiring/node.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/disk/storage_support.h"
#include "tests/unit/consensus/state/make_history.h"

#define VERSION_AT 4 /* The offset of the version in a proposal's header. */

static void fail_on_exit(void *ctx, int code)
{
    (void)ctx;
    fail_msg("unexpected exit with code %d", code);
}

void manual_bootstrap_discard_cluster(struct core *core)
{
    (void)core;
    fail_msg("the cluster was discarded");
}

void publish_page(struct node *n)
{
    (void)n;
}

/* The storage rejects such an entry at startup, but a leader of a newer release can also send one to a running node. */
static void an_entry_of_a_newer_release_stops_the_driver(void **state)
{
    static struct node node;
    (void)state;
    node.core.io.exit = fail_on_exit;
    node.core.state = state_new(64, 1 << 20);
    struct entry *e = make_adopt(NULL, make_block(100, 1));
    entry_payload(e)[VERSION_AT] = PROPOSAL_VERSION + 1;

    const struct driver_io io = node_driver_io(&node);
    assert_int_equal(io.apply(io.ctx, 2, 1, e), OC_EVERSION);
    assert_null(state_head(node.core.state));
    entry_unref(e);
    state_free(node.core.state);
}

static void note_exit(void *ctx, int code)
{
    *(int *)ctx = code;
}

/* One message can bring several entries, and the worker exits only after it has handled all of them. */
static void no_entry_is_stored_behind_one_that_a_full_disk_has_dropped(void **state)
{
    static struct node node;
    struct fixture *f = *state;
    int exit_code = 0;
    fixture_run(f);
    node.core.storage = f->storage;
    node.core.io = (struct core_io){.exit = note_exit, .ctx = &exit_code};
    struct entry *needs_migration = make_adopt(NULL, make_block(100, 1));
    struct entry *next = make_adopt(NULL, make_block(101, 1));
    entry_payload(needs_migration)[VERSION_AT] = PROPOSAL_VERSION;

    const struct driver_io io = node_driver_io(&node);
    const struct rlimit limit = limit_files(0);
    io.append(io.ctx, 2, needs_migration);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    io.append(io.ctx, 3, next);
    assert_int_equal(exit_code, WORKER_EXIT_TRY_LATER);
    entry_unref(needs_migration);
    entry_unref(next);

    fixture_append(f, 2, 1, 100); /* The disk thread has then finished all earlier writes too. */
    fixture_close(f);
    assert_int_equal(fixture_recover(f), 0);
    assert_true(fixture_has(f, 2, 100));
    assert_int_equal(f->recovered.entry_count, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_entry_of_a_newer_release_stops_the_driver),
        cmocka_unit_test_setup_teardown(no_entry_is_stored_behind_one_that_a_full_disk_has_dropped, fixture_setup,
                                        fixture_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
