/* Several conductors with one simulated consensus and a simulated clock. Leadership must reach a node that can
 * sequence, and must not move all the time when no node can. */
#include "fake_node.h"

#include "shared/base/err.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define MS UINT64_C(1000000)
#define NODES 3
#define STEP_MS 5
#define BLOCK_MS 200
#define NOBODY (-1)

struct sim_node {
    struct fake_node f;
    bool can_start; /* admin_startSequencer works */
    bool healthy;
    bool hangs;                  /* op-node answers no command */
    bool stalls_after_one_block; /* after each start, op-node builds one block and then no more */
    bool active;
    bool wants_last_block;
    uint64_t starts, started_head;
};

struct sim {
    struct sim_node nodes[NODES];
    int leader;
    uint64_t term, head, now_ms, transfers;
    bool transfers_fail;
};

static struct sim *sim;

static void send_leadership(int leader)
{
    sim->leader = leader;
    sim->term++;
    for (int i = 0; i < NODES; i++) {
        struct fake_node *f = &sim->nodes[i].f;

        f->consensus.term = sim->term;
        fake_publish(f);
        fake_leadership(f, sim->term, i == leader, leader != NOBODY ? sim->nodes[leader].f.opts.server_id : "");
    }
}

static int setup(void **state)
{
    (void)state;
    sim = calloc(1, sizeof *sim);
    sim->leader = NOBODY;
    sim->head = 10;
    sim->now_ms = 1000;
    for (int i = 0; i < NODES; i++) {
        const char id[2] = {(char)('a' + i), '\0'};
        struct sim_node *n = &sim->nodes[i];

        fake_open(&n->f, id, false);
        memset(n->f.consensus.servers, 0, sizeof n->f.consensus.servers);
        n->f.consensus.server_count = 0;
        for (int k = 0; k < NODES; k++) {
            const char other[2] = {(char)('a' + k), '\0'};

            fake_add_server(&n->f, other, READY_UNKNOWN);
        }
        fake_set_head(&n->f, sim->head);
        fake_workers_up(&n->f);
        n->can_start = n->healthy = true;
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (int i = 0; i < NODES; i++)
        fake_close(&sim->nodes[i].f);
    free(sim);
    return 0;
}

static void answer_node_cmd(struct sim_node *n, const struct fake_sent *s)
{
    enum node_rc rc = NODE_OK;
    if (n->hangs)
        return;
    switch (s->body.node_cmd.verb) {
    case NODE_CMD_TAKEOVER:
        rc = n->active ? NODE_ALREADY : n->can_start ? NODE_OK : NODE_REFUSED;
        n->starts += rc == NODE_OK;
        n->started_head = n->active ? n->started_head : sim->head;
        n->active = n->active || n->can_start;
        break;
    case NODE_CMD_STOP:
        rc = n->active ? NODE_OK : NODE_ALREADY;
        n->active = false;
        break;
    default:
        break;
    }
    fake_node_result(&n->f, s, rc, n->active ? NODE_YES : NODE_NO);
}

/* Answers what the conductor has sent. Returns its index if it asked for a transfer, which goes to *ret_transfer. */
static int serve(int index, struct fake_sent *ret_transfer)
{
    struct sim_node *n = &sim->nodes[index];
    int transferring = NOBODY;
    while (n->f.sent_count > 0) {
        struct fake_sent s = n->f.sent[0];

        memmove(&n->f.sent[0], &n->f.sent[1], (n->f.sent_count - 1) * sizeof s);
        n->f.sent_count--;
        if (s.type == MSG_EXPORT) {
            fake_export_result(&n->f, s.request_id, index == sim->leader ? 0 : OC_ENOTLEADER);
        } else if (s.type == MSG_NODE_CMD) {
            answer_node_cmd(n, &s);
        } else if (s.type == MSG_LAST_BLOCK) {
            n->wants_last_block = s.body.last_block.is_wanted;
        } else if (s.type == MSG_TRANSFER) {
            *ret_transfer = s;
            transferring = index;
        }
    }
    return transferring;
}

/* Gives the newest status reports and the head to all nodes. */
static void exchange_status_reports(void)
{
    for (int i = 0; i < NODES; i++) {
        for (int k = 0; k < NODES; k++)
            sim->nodes[i].f.consensus.servers[k].report = sim->nodes[k].f.record;
        fake_set_head(&sim->nodes[i].f, sim->head);
    }
}

static void transfer(int from, const struct fake_sent *s)
{
    int target = s->body.transfer.target_id[0] - 'a';
    if (from != sim->leader || sim->transfers_fail) {
        fake_transfer_result(&sim->nodes[from].f, s->request_id, OC_EDEADLINE);
        return;
    }
    assert_int_not_equal(target, from);
    sim->transfers++;
    exchange_status_reports();
    fake_transfer_result(&sim->nodes[from].f, s->request_id, 0);
    send_leadership(target);
}

static bool has_stalled(const struct sim_node *n)
{
    return n->stalls_after_one_block && n->active && sim->head > n->started_head;
}

/* Exchanges status reports like consensus, and checks the health of each node once a second. */
static void gossip(void)
{
    exchange_status_reports();
    for (int i = 0; i < NODES; i++) {
        struct sim_node *n = &sim->nodes[i];

        n->f.more.failing = n->healthy ? 0 : HEALTH_BIT(HEALTH_PEERS);
        n->f.more.unsafe_timestamp = (FAKE_WALL_MS + sim->head * BLOCK_MS) / 1000;
        if (sim->now_ms % 1000 == (uint64_t)i * 100)
            fake_heads(&n->f, sim->head, sim->head, n->active ? NODE_YES : NODE_NO);
    }
}

static void commit(struct sim_node *n)
{
    fake_set_head(&n->f, ++sim->head);
    if (n->wants_last_block)
        fake_deliver(&n->f, MSG_LAST_BLOCK_DONE, &(struct msg_last_block){.term = sim->term, .is_wanted = 1});
    n->wants_last_block = false;
}

static void run_ms(uint64_t ms)
{
    for (uint64_t end = sim->now_ms + ms; sim->now_ms < end; sim->now_ms += STEP_MS) {
        if (sim->now_ms % 50 == 0)
            gossip();
        for (int i = 0; i < NODES; i++) {
            struct fake_sent s = {0};
            int from = serve(i, &s);

            if (from != NOBODY)
                transfer(from, &s);
            fake_run_ms(&sim->nodes[i].f, STEP_MS);
        }
        /* Only the leader can commit blocks. */
        if (sim->now_ms % BLOCK_MS == 0 && sim->leader != NOBODY && sim->nodes[sim->leader].active &&
            !has_stalled(&sim->nodes[sim->leader]))
            commit(&sim->nodes[sim->leader]);
    }
}

static unsigned active_count(void)
{
    unsigned n = 0;
    for (int i = 0; i < NODES; i++)
        n += sim->nodes[i].active;
    return n;
}

static void expect_sequencing(int node)
{
    assert_int_equal(sim->leader, node);
    assert_true(sim->nodes[node].active);
    assert_int_equal(active_count(), 1);
}

static void break_node(int node)
{
    sim->nodes[node].can_start = false;
    sim->nodes[node].healthy = false;
    sim->nodes[node].active = false;
}

static void start_at(int node)
{
    run_ms(1500);
    send_leadership(node);
}

static void test_two_cannot_and_one_can(void **state)
{
    (void)state;
    break_node(0);
    break_node(1);
    start_at(0);
    run_ms(1000);
    expect_sequencing(2);
    assert_int_equal(sim->transfers, 1);
    run_ms(60000);
    expect_sequencing(2);
    assert_int_equal(sim->transfers, 1);
}

/* Nodes that tire are ready while they do not lead. */
static void test_two_that_stall_after_one_block_and_one_that_does_not(void **state)
{
    (void)state;
    sim->nodes[0].stalls_after_one_block = sim->nodes[1].stalls_after_one_block = true;
    start_at(0);
    run_ms(20000);
    assert_int_equal(sim->transfers, 2);
}

static void test_all_stall_after_one_block(void **state)
{
    (void)state;
    for (int i = 0; i < NODES; i++)
        sim->nodes[i].stalls_after_one_block = true;
    start_at(0);
    run_ms(120000);
    /* The backoffs are 5, 10, 20 and 40 s. In each round, the two that did not lead through the backoff start. */
    for (int i = 0; i < NODES; i++)
        assert_in_range(sim->nodes[i].starts, 3, 4);
}

/* No node is ready. The two that cannot sequence must not pass leadership back and forth. */
static void test_two_cannot_and_an_unhealthy_one_can(void **state)
{
    (void)state;
    break_node(0);
    break_node(1);
    sim->nodes[2].healthy = false;
    start_at(0);
    run_ms(15000);
    expect_sequencing(2);
}

static void test_all_unhealthy_but_eligible(void **state)
{
    (void)state;
    for (int i = 0; i < NODES; i++)
        sim->nodes[i].healthy = false;
    start_at(1);
    run_ms(5000);
    expect_sequencing(1);
    uint64_t head = sim->head;
    run_ms(60000);
    expect_sequencing(1);
    assert_int_equal(sim->transfers, 0);
    assert_true(sim->head >= head + 60000 / BLOCK_MS - 1);
}

/* After a stall, all nodes are unhealthy. When one starts, the others may become healthy before it. */
static void test_recovery_stays_where_it_began(void **state)
{
    (void)state;
    for (int i = 0; i < NODES; i++)
        sim->nodes[i].healthy = false;
    start_at(0);
    while (!sim->nodes[0].active)
        run_ms(STEP_MS);
    sim->nodes[1].healthy = sim->nodes[2].healthy = true;
    run_ms(800);
    sim->nodes[0].healthy = true;
    run_ms(10000);
    expect_sequencing(0);
    assert_int_equal(sim->transfers, 0);
}

static void test_none_can_until_one_can(void **state)
{
    (void)state;
    for (int i = 0; i < NODES; i++)
        break_node(i);
    start_at(0);
    run_ms(60000);
    assert_int_equal(active_count(), 0);
    /* Leadership moves, but slowly: each node waits longer after each try. */
    assert_in_range(sim->transfers, NODES, 5 * NODES);
    sim->nodes[2].can_start = true;
    sim->nodes[2].healthy = true;
    run_ms(12000);
    expect_sequencing(2);
}

static void test_alone_and_unhealthy(void **state)
{
    (void)state;
    start_at(0);
    run_ms(1000);
    for (int i = 1; i < NODES; i++) {
        for (int k = 0; k < NODES; k++)
            sim->nodes[k].f.consensus.servers[i].contact_age_ms = 60000;
    }
    sim->nodes[0].healthy = false;
    run_ms(30000);
    expect_sequencing(0);
    assert_int_equal(sim->transfers, 0);
}

static void test_health_that_flaps_everywhere(void **state)
{
    (void)state;
    start_at(0);
    for (int second = 0; second < 60; second++) {
        for (int i = 0; i < NODES; i++)
            sim->nodes[i].healthy = (second + i) % 2 == 0;
        run_ms(1000);
    }
    /* There is no difference that lasts. */
    assert_in_range(sim->transfers, 0, 1);
    assert_true(sim->head >= 10 + 60000 / BLOCK_MS - 1);
    for (int i = 0; i < NODES; i++)
        sim->nodes[i].healthy = true;
    run_ms(3000);
    assert_int_equal(active_count(), 1);
    assert_true(sim->nodes[sim->leader].active);
}

static void test_transfers_that_fail(void **state)
{
    (void)state;
    start_at(0);
    run_ms(1000);
    sim->transfers_fail = true;
    sim->nodes[0].healthy = false;
    uint64_t head = sim->head;
    run_ms(30000);
    expect_sequencing(0);
    assert_true(sim->head >= head + 30000 / BLOCK_MS - 1);
    sim->transfers_fail = false;
    run_ms(15000);
    assert_int_not_equal(sim->leader, 0);
    assert_int_equal(active_count(), 1);
}

static void test_old_leader_that_hangs(void **state)
{
    (void)state;
    start_at(0);
    run_ms(1000);
    expect_sequencing(0);
    sim->nodes[0].hangs = true;
    send_leadership(1);
    run_ms(2000);
    assert_true(sim->nodes[1].active);
    assert_int_equal(sim->leader, 1);
    /* It is stopped when it answers again. */
    sim->nodes[0].hangs = false;
    run_ms(6000);
    expect_sequencing(1);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_two_cannot_and_an_unhealthy_one_can),
        T(test_two_cannot_and_one_can),
        T(test_two_that_stall_after_one_block_and_one_that_does_not),
        T(test_all_stall_after_one_block),
        T(test_all_unhealthy_but_eligible),
        T(test_none_can_until_one_can),
        T(test_alone_and_unhealthy),
        T(test_health_that_flaps_everywhere),
        T(test_transfers_that_fail),
        T(test_old_leader_that_hangs),
        T(test_recovery_stays_where_it_began),
    };
    return cmocka_run_group_tests_name("cluster", tests, NULL, NULL);
}
