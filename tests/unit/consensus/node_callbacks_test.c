/* Tests the callback with which the Raft driver applies a committed entry. */
#include "consensus/formation/manual_bootstrap.h"
#include "consensus/wiring/node.h"
#include "shared/base/err.h"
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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_entry_of_a_newer_release_stops_the_driver)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
