/* When a node is ready, and how soon a failure of op-node or rpcd counts. */
#include "fixture.h"

#include "shared/proto/ready_reason.h"
#include "supervisor/conductor/conductor_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define MS UINT64_C(1000000)

/* While blocks come, a slow op-node is tolerated for a while. If op-node is gone, the leader yields at once. */
static void test_an_op_node_dies_right_after_its_start(void **state)
{
    struct msg_health h = {.reason = HEALTH_NODE_UNREACHABLE,
                           .conductor_enabled = NODE_DONT_KNOW,
                           .sequencer_active = NODE_DONT_KNOW,
                           .is_full_check = 1};
    (void)state;
    lead_beside(READY_OK);
    build_blocks(1, 100);
    fake_deliver(f, MSG_HEALTH, &h);
    assert_int_equal(f->sent_count, 0);
    h.node_gone = 1;
    fake_deliver(f, MSG_HEALTH, &h);
    assert_string_equal(fake_take(f, MSG_TRANSFER).body.transfer.target_id, "b");
    fake_expect_none(f, MSG_NODE_CMD); /* op-node could not answer a stop */
}

/* The execution client hangs, so op-node cannot end its block. The transfer does not wait for that. */
static void test_the_execution_client_hangs(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    build_blocks(3, 1000);
    fake_run_ms(f, 2299);
    assert_int_equal(f->sent_count, 0);
    fake_run_ms(f, 1);
    struct fake_sent stop = expect_command(NODE_CMD_STOP);
    assert_true(stop.body.node_cmd.deadline_mono_ns < f->now_ns + 200 * MS);
    fake_node_result(f, &stop, NODE_TIMEOUT, NODE_DONT_KNOW);
    assert_string_equal(fake_take(f, MSG_TRANSFER).body.transfer.target_id, "b");
}

/* A reload cuts the interval while the last check is already older than the new one. */
static void test_a_shorter_interval_voids_no_check(void **state)
{
    struct options opts = {.server_id = "a", .health_interval_ms = 60000};
    struct facts *facts = calloc(1, sizeof *facts);
    const struct msg_health h = {.healthy = 1, .node_reachable = 1, .is_full_check = 1, .checked_mono_ns = 1000 * MS};
    (void)state;
    facts_init(facts, &opts, 1000 * MS);
    (void)facts_on_health(facts, &h);
    const uint64_t ends_ns = facts_health_expires_ns(facts);
    opts.health_interval_ms = 1000;
    assert_int_equal(facts_health_expires_ns(facts), ends_ns);
    (void)facts_on_health(facts, &h);
    assert_in_range(facts_health_expires_ns(facts), 1, ends_ns - 1);
    free(facts);
}

/* ---- reasons ---- */

static struct options opts = {.health_interval_ms = 1000, .window_payloads = 64, .window_bytes = 64 << 20};
static struct facts in;
static struct fence fence;
static struct tenure tenure;
static struct attempt attempt;
static struct round failover_round;
static const struct situation situation = {
    .facts = &in, .fence = &fence, .tenure = &tenure, .attempt = &attempt, .round = &failover_round};

static struct assessment assess_now(void)
{
    in.timing.intervals = facts_intervals(&in);
    return assess(&situation);
}

/* A healthy follower that is ten blocks behind. */
static int make_ready(void **state)
{
    (void)state;
    opts.raft_witness = false;
    memset(&in, 0, sizeof in);
    tenure = (struct tenure){0};
    attempt = (struct attempt){0};
    in.opts = &opts;
    in.cluster.self_id = opts.server_id;
    in.now_ns = 1000 * MS;
    in.cluster.is_up = true;
    in.node.sequencer = SEQUENCER_IDLE;
    in.node.is_checked = in.rpcd.is_up = true;
    in.cluster.leaderless_ns = UINT64_MAX;
    in.node.checked_ns = 900 * MS;
    in.node.health = (struct msg_health){
        .conductor_enabled = NODE_YES, .node_reachable = 1, .el_syncing = NODE_NO, .unsafe_head = {.number = 90}};
    in.cluster.last.head_valid = 1;
    in.cluster.last.head.number = 100;
    return 0;
}

static void test_reasons_of_the_node(void **state)
{
    (void)state;
    assert_int_equal(assess_now().rank.readiness, READY_OK);
    in.cluster.last.head.number = 154;
    assert_int_equal(assess_now().rank.readiness, READY_OK);
    attempt.result = ATTEMPT_STALLED;
    assert_int_equal(assess_now().rank.readiness, READY_HELD_DOWN);
    /* From here on, each reason takes precedence over the ones before. */
    in.cluster.last.head.number = 155;
    assert_int_equal(assess_now().rank.readiness, READY_LAGGING);
    in.node.health.el_syncing = NODE_YES;
    assert_int_equal(assess_now().rank.readiness, READY_EL_SYNCING);
    in.node.failing = HEALTH_BIT(HEALTH_PEERS);
    assert_int_equal(assess_now().rank.readiness, READY_UNHEALTHY);
    in.node.health.node_reachable = 0;
    assert_int_equal(assess_now().rank.readiness, READY_NODE_DOWN);
    in.node.health.conductor_enabled = NODE_NO;
    assert_int_equal(assess_now().rank.readiness, READY_CONDUCTOR_DISABLED);
    in.node.is_checked = false;
    assert_int_equal(assess_now().rank.readiness, READY_UNKNOWN);
    in.node.sequencer = SEQUENCER_DOWN;
    assert_int_equal(assess_now().rank.readiness, READY_NODE_DOWN);
    opts.raft_witness = true;
    assert_int_equal(assess_now().rank.readiness, READY_WITNESS);
}

/* A health check counts for three seconds, or for two intervals if that is longer. */
static void test_a_health_check_expires(void **state)
{
    (void)state;
    in.now_ns = 3900 * MS - 1;
    assert_int_equal(assess_now().rank.readiness, READY_OK);
    in.now_ns = 3900 * MS;
    assert_int_equal(assess_now().rank.readiness, READY_UNKNOWN);
    opts.health_interval_ms = 5000;
    assert_int_equal(assess_now().rank.readiness, READY_OK);
    opts.health_interval_ms = 1000;
}

/* Only its retried commits show that base-consensus is stuck, and none arrives before rpcd serves. */
static void test_a_new_conductor_first_listens_for_retried_commits(void **state)
{
    static const struct {
        enum client_kind kind;
        bool is_managed, leads, is_rpcd_up;
        uint64_t served_ms;
        enum ready_reason readiness;
    } rows[] = {
        {CLIENT_BASE, false, false, false, 5000, READY_UNKNOWN}, {CLIENT_BASE, false, false, true, 1999, READY_UNKNOWN},
        {CLIENT_BASE, false, false, true, 2000, READY_OK},       {CLIENT_BASE, true, false, true, 0, READY_OK},
        {CLIENT_BASE, false, true, true, 0, READY_OK},           {CLIENT_OP_NODE, false, false, true, 0, READY_OK},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)make_ready(state);
        in.node.health.client.kind = rows[i].kind;
        in.node.is_managed = rows[i].is_managed;
        in.cluster.leadership = rows[i].leads ? LEADERSHIP_HERE : LEADERSHIP_UNKNOWN;
        rpcd_health_note(&in.rpcd, true, in.now_ns);
        in.node.checked_ns = in.now_ns += rows[i].served_ms * MS;
        if (!rows[i].is_rpcd_up)
            rpcd_health_note(&in.rpcd, false, in.now_ns);
        assert_int_equal(assess_now().readiness, rows[i].readiness);
    }
}

/* When the sequencer stalls, all heads get old. That must not keep other nodes from taking over. */
static void test_an_old_head_of_the_whole_chain(void **state)
{
    (void)state;
    in.node.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    in.node.health.unsafe_head.number = 100;
    assert_int_equal(assess_now().rank.readiness, READY_OK);
    in.cluster.last.head.number = 101;
    assert_int_equal(assess_now().rank.readiness, READY_OK);
    in.cluster.last.leader_id[0] = 'b';
    in.cluster.last.head.number = 102; /* the chain continues, but this op-node does not follow */
    assert_int_equal(assess_now().rank.readiness, READY_UNHEALTHY);
    in.cluster.last.head.number = 100;
    attempt.result = ATTEMPT_STALLED;
    assert_int_equal(assess_now().rank.readiness, READY_HELD_DOWN);
    in.node.failing |= HEALTH_BIT(HEALTH_PEERS);
    assert_int_equal(assess_now().rank.readiness, READY_UNHEALTHY);
    in.node.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    in.cluster.leadership = LEADERSHIP_HERE; /* it is this node that has stalled */
    assert_int_equal(assess_now().rank.readiness, READY_UNHEALTHY);
    in.cluster.leadership = LEADERSHIP_UNKNOWN;
    in.cluster.last.head_valid = 0;
    assert_int_equal(assess_now().rank.readiness, READY_UNHEALTHY);
}

static void test_an_unconfirmed_rewind_explains_a_stale_head_but_no_other_fault(void **state)
{
    (void)state;
    in.position.kind = POSITION_REWOUND;
    assert_int_equal(assess_now().rank.readiness, READY_AWAITS_EVIDENCE);
    in.node.failing = HEALTH_BIT(HEALTH_PEERS);
    assert_int_equal(assess_now().rank.readiness, READY_UNHEALTHY);
    in.node.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    assert_int_equal(assess_now().rank.readiness, READY_AWAITS_EVIDENCE);
    in.cluster.leadership = LEADERSHIP_HERE;
    in.node.failing |= HEALTH_BIT(HEALTH_EL_LOST);
    in.now_ns = in.node.checked_ns = in.position.rewound_ns = 4000 * MS;
    assert_int_equal(assess_now().rank.readiness, READY_UNHEALTHY);
}

/* The window may be unlimited. */
static void test_a_window_without_limit(void **state)
{
    (void)state;
    opts.window_payloads = UINT64_MAX;
    in.cluster.last.head.number = UINT64_MAX;
    assert_int_equal(assess_now().rank.readiness, READY_OK);
    opts.window_payloads = 64;
    assert_int_equal(assess_now().rank.readiness, READY_LAGGING);
}

static void test_reasons_of_the_cluster(void **state)
{
    static const struct {
        bool consensus_up, is_member;
        uint64_t leaderless_ms, election_ms;
        enum ready_reason want;
    } rows[] = {
        {true, true, 0, 0, READY_OK},
        {false, true, 0, 0, READY_NO_CONSENSUS},
        {false, false, 900, 0, READY_NO_CONSENSUS},
        {true, false, 0, 0, READY_NOT_MEMBER},
        {true, false, 9000, 0, READY_NOT_MEMBER},
        /* An election does not count: it may take one second, or three election timeouts. */
        {true, true, 1000, 300, READY_OK},
        {true, true, 1001, 300, READY_NO_LEADER},
        {true, true, 1001, 0, READY_NO_LEADER},
        {true, true, 3000, 1000, READY_OK},
        {true, true, 3001, 1000, READY_NO_LEADER},
    };

    (void)state;
    in.cluster.view_valid = true;
    in.now_ns = in.node.checked_ns = 10000 * MS;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        in.cluster.is_up = rows[i].consensus_up;
        in.cluster.view.server_count = rows[i].is_member; /* both names are empty */
        in.cluster.leaderless_ns = rows[i].leaderless_ms != 0 ? in.now_ns - rows[i].leaderless_ms * MS : UINT64_MAX;
        opts.election_timeout_ms = rows[i].election_ms;
        if (assess_now().readiness != rows[i].want)
            fail_msg("row %zu: %s", i, ready_reason_texts(assess_now().readiness)->sentence);
    }
}

/* ---- what is reported ---- */

/* The status page of a node that is cut off does not say "ready". Its status report does not change. */
static void test_a_node_that_is_cut_off(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_health(f, true, NODE_NO);
    assert_int_equal(f->page.ready_reason, READY_OK); /* the conductor has just started */
    fake_leadership(f, 1, false, "b");
    for (int i = 0; i < 5; i++) {
        fake_run_ms(f, 500);
        fake_health(f, true, NODE_NO);
        assert_int_equal(f->page.ready_reason, READY_OK);
    }
    fake_leadership(f, 2, false, "");
    fake_run_ms(f, 800);
    assert_int_equal(f->page.ready_reason, READY_OK);
    fake_leadership(f, 3, false, "");
    fake_run_ms(f, 500);
    fake_health(f, true, NODE_NO);
    assert_int_equal(f->page.ready_reason, READY_NO_LEADER);
    assert_int_equal(fake_last_event(f, RECORDED_READY)->code, READY_NO_LEADER);
    assert_int_equal(f->record.reason, READY_OK);
    fake_leadership(f, 4, false, "b");
    assert_int_equal(f->page.ready_reason, READY_OK);
    /* Problems of the node itself take precedence. */
    fake_leadership(f, 5, false, "");
    fake_run_ms(f, 1500);
    fake_health(f, false, NODE_NO);
    assert_int_equal(f->page.ready_reason, READY_UNHEALTHY);
}

static void test_a_node_that_is_no_member(void **state)
{
    (void)state;
    memset(f->consensus.servers, 0, sizeof f->consensus.servers);
    f->consensus.server_count = 0;
    fake_workers_up(f);
    fake_health(f, true, NODE_NO);
    assert_int_equal(f->page.ready_reason, READY_NOT_MEMBER);
    fake_add_server(f, "a", READY_OK);
    fake_leadership(f, 1, false, "b");
    assert_int_equal(f->page.ready_reason, READY_OK);
    fake_worker(f, ROLE_CONSENSUS, false);
    assert_int_equal(f->page.ready_reason, READY_NO_CONSENSUS);
    fake_worker(f, ROLE_CONSENSUS, true);
    fake_run_ms(f, 300);
    assert_int_equal(f->page.ready_reason, READY_OK); /* consensus has just restarted */
    fake_leadership(f, 2, true, "a");
    fake_run_ms(f, 1500);
    fake_health(f, true, NODE_NO);
    assert_int_equal(f->page.ready_reason, READY_OK); /* it leads */
}

/* Strings in consensus's page that are not terminated are cut. */
static void test_names_without_an_end(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    struct page_server *b = fake_add_server(f, "b", READY_OK);
    memset(b->id, 'b', sizeof b->id);
    memset(b->addr, 'b', sizeof b->addr);
    fake_publish(f);
    fake_admin(f, 1, ADMIN_TRANSFER, "");
    end_block();
    const struct fake_sent s = stop_for_transfer();
    assert_int_equal(strnlen(s.body.transfer.target_id, SERVER_ID_SIZE), SERVER_ID_SIZE - 1);
    assert_int_equal(strnlen(s.body.transfer.target_addr, SERVER_ADDR_SIZE), SERVER_ADDR_SIZE - 1);
}

/* When blocks are large, consensus keeps fewer of them than configured. op-node cannot catch up if it needs more. */
static void test_a_window_of_large_payloads(void **state)
{
    static const struct {
        uint64_t count, bytes, lag;
        enum ready_reason want;
    } rows[] = {
        {64, 64 << 20, 64, READY_OK},      {64, 64 << 20, 65, READY_LAGGING},
        {30, 62 << 20, 30, READY_OK},      {30, 62 << 20, 31, READY_LAGGING},
        {30, 32 << 20, 31, READY_LAGGING}, {3, 3 << 20, 5, READY_OK}, /* a new window */
    };

    (void)state;
    fake_set_head(f, 1000);
    fake_workers_up(f);
    fake_leadership(f, 1, false, "b");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        f->consensus.replay_depth = rows[i].count;
        f->consensus.retained_bytes = rows[i].bytes;
        fake_publish(f);
        fake_heads(f, 1000 - rows[i].lag, 1000 - rows[i].lag, NODE_NO);
        if (f->record.reason != rows[i].want)
            fail_msg("row %zu: %s", i, ready_reason_texts(f->record.reason)->sentence);
    }
}

/* `changes`: when rpcd goes down, up, down …, in ms. `serves`: whether it is stable at that time. */
static void test_the_stability_of_rpcd(void **state)
{
    static const struct {
        uint64_t changes[8], at;
        bool serves;
    } rows[] = {
        {{0}, 5000, true},
        {{100}, 150, true}, /* a restart */
        {{100}, 1099, true},
        {{100}, 1100, false},
        {{100, 2100}, 2100, true},
        {{100, 150, 3100}, 3100, true}, /* two restarts with enough time between them */
        {{100, 150, 3099}, 3099, false},
        {{100, 150, 1200, 1250}, 11199, false},
        {{100, 150, 1200, 1250}, 11200, true},
        {{100, 150, 1200, 1250, 9000, 9050}, 18999, false}, /* it ended again too soon */
        {{100, 150, 1200, 1250, 9000, 9050}, 19000, true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct rpcd_health life = {.is_up = true};

        for (unsigned k = 0; k < 8 && rows[i].changes[k] != 0; k++)
            rpcd_health_note(&life, k % 2 == 1, rows[i].changes[k] * MS);
        if (rpcd_health_is_stable(&life, rows[i].at * MS) != rows[i].serves)
            fail_msg("row %zu", i);
    }
}

/* Without rpcd, op-node cannot commit blocks, so another node must sequence. */
static void test_a_leader_whose_rpcd_keeps_exiting(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    fake_worker(f, ROLE_RPCD, false);
    fake_run_ms(f, 50);
    fake_worker(f, ROLE_RPCD, true);
    fake_run_ms(f, 900);
    assert_int_equal(f->sent_count, 0);
    assert_int_equal(f->record.reason, READY_OK);
    fake_worker(f, ROLE_RPCD, false);
    assert_int_equal(f->record.reason, READY_NO_RPC);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP);
}

static void test_a_leader_whose_rpcd_cannot_reach_consensus(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    conductor_set_rpcd_cut_off(f->c, f->now_ns, true);
    assert_int_equal(f->record.reason, READY_NO_RPC);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP);
    conductor_set_rpcd_cut_off(f->c, f->now_ns, false);
    assert_int_not_equal(f->record.reason, READY_NO_RPC);
}

/* A peer's status report was delayed, and no other one follows: its clock and ours are still the same. */
static void test_one_late_status_report_is_no_wrong_clock(void **state)
{
    (void)state;
    fake_workers_up(f);
    struct page_server *b = fake_add_server(f, "b", READY_OK);
    b->report.wall_ms = FAKE_WALL_MS + f->now_ns / MS - 3400;
    for (b->report_age_ms = 0; b->report_age_ms < 6000; b->report_age_ms += 250) {
        fake_publish(f);
        fake_run_ms(f, 250);
        assert_false(f->c->facts.clock.stays_wrong);
    }
}

static void test_priority_needs_a_ready_node_at_the_head(void **state)
{
    (void)state;
    f->opts.raft_priority = 7;
    fake_workers_up(f);
    fake_set_head(f, 10);
    fake_heads(f, 7, 7, NODE_NO);
    assert_int_equal(f->record.reason, READY_OK);
    assert_int_equal(f->record.priority, 0);
    fake_heads(f, 9, 9, NODE_NO);
    assert_int_equal(f->record.priority, 7);
    fake_add_server(f, "b", READY_OK);
    fake_health(f, false, NODE_NO);
    assert_int_equal(f->record.priority, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_an_op_node_dies_right_after_its_start),
        T(test_the_execution_client_hangs),
        cmocka_unit_test_setup(test_reasons_of_the_node, make_ready),
        cmocka_unit_test_setup(test_a_health_check_expires, make_ready),
        cmocka_unit_test(test_a_new_conductor_first_listens_for_retried_commits),
        cmocka_unit_test_setup(test_an_old_head_of_the_whole_chain, make_ready),
        cmocka_unit_test_setup(test_a_window_without_limit, make_ready),
        cmocka_unit_test_setup(test_reasons_of_the_cluster, make_ready),
        T(test_a_node_that_is_cut_off),
        T(test_a_node_that_is_no_member),
        T(test_names_without_an_end),
        T(test_a_window_of_large_payloads),
        cmocka_unit_test(test_the_stability_of_rpcd),
        T(test_a_leader_whose_rpcd_keeps_exiting),
        T(test_a_leader_whose_rpcd_cannot_reach_consensus),
        cmocka_unit_test(test_a_shorter_interval_voids_no_check),
        T(test_one_late_status_report_is_no_wrong_clock),
        T(test_priority_needs_a_ready_node_at_the_head),
        cmocka_unit_test_setup(test_an_unconfirmed_rewind_explains_a_stale_head_but_no_other_fault, make_ready),
    };
    return cmocka_run_group_tests_name("readiness", tests, NULL, NULL);
}
