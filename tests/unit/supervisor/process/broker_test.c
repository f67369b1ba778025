/* What rpcd is given, and in which order. */
#include "shared/base/fd.h"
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
    unsigned pages; /* of consensus */
};

static int on_message(void *ctx, struct chan_msg *msg)
{
    struct seen *seen = ctx;
    const struct msg_page *page = msg->body;
    seen->is_connected |= msg->type == MSG_PEER_UP;
    if (msg->type == MSG_PAGE && page->owner_role == ROLE_CONSENSUS) {
        assert_true(seen->is_connected);
        seen->pages++;
    }
    return 0;
}

/* A client that hears of a leader adds a voter at once: rpcd has to reach consensus by then. */
static void rpcd_reaches_consensus_before_it_tells_of_a_leader(void **state)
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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(rpcd_reaches_consensus_before_it_tells_of_a_leader)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
