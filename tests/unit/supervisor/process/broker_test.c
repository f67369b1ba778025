/* What rpcd is given, in which order, and when its channel to consensus is replaced. */
#include "shared/base/fd.h"
#include "shared/base/time_limits.h"
#include "supervisor/process/channel_broker.h"
#include "tests/unit/testing.h"

#include <unistd.h>

struct worker {
    struct child child;
    struct worker_channel link;
    struct chan *end; /* the worker's own */
};

static void start(struct worker *w, enum proc_role role, int page_fd)
{
    int fds[2];
    assert_int_equal(fd_make_socketpair(fds), 0);
    w->child = (struct child){.state = LIFE_STARTING, .incarnation = 1};
    w->link = (struct worker_channel){.role = role, .child = &w->child, .page_fd = page_fd};
    w->link.chan = chan_open(fds[0], ROLE_SUPERVISOR, 1, role, 1 << 16);
    w->end = chan_open(fds[1], role, 1, ROLE_SUPERVISOR, 1 << 16);
    assert_non_null(w->link.chan);
    assert_non_null(w->end);
    chan_set_phase(w->link.chan, PHASE_RUNNING);
    chan_set_phase(w->end, PHASE_RUNNING);
}

static void stop(struct worker *w)
{
    chan_close(w->link.chan);
    chan_close(w->end);
}

struct seen {
    bool is_connected;
    uint64_t serial; /* of the newest channel */
    unsigned pages;  /* of consensus */
};

static int on_message(void *ctx, struct chan_msg *msg)
{
    struct seen *seen = ctx;
    const struct msg_page *page = msg->body;
    seen->is_connected |= msg->type == MSG_PEER_UP;
    if (msg->type == MSG_PEER_UP)
        seen->serial = ((const struct msg_peer *)msg->body)->serial;
    if (msg->type == MSG_PAGE && page->owner_role == ROLE_CONSENSUS) {
        assert_true(seen->is_connected);
        seen->pages++;
    }
    return 0;
}

/* A client that hears of a leader adds a voter at once: rpcd has to reach consensus by then. */
static void rpcd_reaches_consensus_before_it_names_a_leader(void **state)
{
    (void)state;
    for (int consensus_is_first = 0; consensus_is_first < 2; consensus_is_first++) {
        struct worker consensus = {0}, healthd = {0}, rpcd = {0}, relay = {0};
        struct broker b = {
            .consensus = &consensus.link, .healthd = &healthd.link, .rpcd = &rpcd.link, .relay = &relay.link};
        struct seen seen = {0};
        struct worker *first = consensus_is_first ? &consensus : &rpcd,
                      *second = consensus_is_first ? &rpcd : &consensus;
        consensus.link.child = &consensus.child;
        rpcd.link.child = &rpcd.child;
        healthd.link.child = &healthd.child;
        relay.link.child = &relay.child;
        relay.link.page_fd = healthd.link.page_fd = consensus.link.page_fd = rpcd.link.page_fd = -1;
        b.page_fd = b.events_fd = b.rpc_fd = b.metrics_fd = b.admin_fd = -1;
        start(first, consensus_is_first ? ROLE_CONSENSUS : ROLE_RPCD, STDERR_FILENO);
        broker_on_started(&b, &first->link, 1);
        start(second, consensus_is_first ? ROLE_RPCD : ROLE_CONSENSUS, STDERR_FILENO);
        broker_on_started(&b, &second->link, 1);
        assert_int_equal(chan_step(rpcd.end, on_message, &seen), 0);
        assert_int_equal(seen.pages, 1);
        stop(&consensus);
        stop(&rpcd);
    }
}

/* Returns the serial of a channel that both workers have got at that time; 0: none. */
static uint64_t tick(struct broker *b, struct worker *consensus, struct worker *rpcd, uint64_t now_ms)
{
    struct seen by_consensus = {0}, by_rpcd = {0};
    (void)broker_tick(b, now_ms * MS_NS);
    assert_int_equal(chan_step(consensus->end, on_message, &by_consensus), 0);
    assert_int_equal(chan_step(rpcd->end, on_message, &by_rpcd), 0);
    assert_int_equal(by_consensus.serial, by_rpcd.serial);
    return by_rpcd.serial;
}

static void a_channel_that_ends_or_stays_silent_is_replaced(void **state)
{
    struct worker consensus, rpcd;
    struct broker b = {.consensus = &consensus.link, .rpcd = &rpcd.link};
    (void)state;
    start(&consensus, ROLE_CONSENSUS, -1);
    start(&rpcd, ROLE_RPCD, -1);
    consensus.child.state = rpcd.child.state = LIFE_RUNNING;
    const uint64_t first = tick(&b, &consensus, &rpcd, 1000);
    broker_on_peer_state(&b, &(struct msg_peer_state){first, true}, 1001 * MS_NS);
    assert_int_equal(tick(&b, &consensus, &rpcd, 9000), 0);

    broker_on_peer_state(&b, &(struct msg_peer_state){first, false}, 10000 * MS_NS);
    const uint64_t second = tick(&b, &consensus, &rpcd, 10000);
    assert_true(second > first);
    broker_on_peer_state(&b, &(struct msg_peer_state){first, false}, 10001 * MS_NS); /* a stale report */
    assert_int_equal(tick(&b, &consensus, &rpcd, 10500), 0);
    assert_false(broker_is_rpcd_cut_off(&b, 10500 * MS_NS));
    assert_true(broker_is_rpcd_cut_off(&b, 11500 * MS_NS));

    const uint64_t third = tick(&b, &consensus, &rpcd, 15000);
    assert_true(third > second && broker_is_rpcd_cut_off(&b, 15000 * MS_NS));
    broker_on_peer_state(&b, &(struct msg_peer_state){third, true}, 15001 * MS_NS);
    assert_false(broker_is_rpcd_cut_off(&b, 15001 * MS_NS));
    stop(&consensus);
    stop(&rpcd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(rpcd_reaches_consensus_before_it_names_a_leader),
                                       cmocka_unit_test(a_channel_that_ends_or_stays_silent_is_replaced)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
