/* Which commands the conductor sends to its workers, in which order, and which it never sends. */
#include "fixture.h"

#include "shared/base/err.h"
#include "shared/proto/wait_reason.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void test_a_healthy_leader_starts(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    assert_int_equal(f->page.starts_ok_total, 1);
    assert_int_equal(f->page.state_changes_total[7], 1);
    fake_run_ms(f, 500);
    assert_int_equal(f->sent_count, 0);
    assert_int_equal(f->record.sequencing, 1);
    assert_int_equal(f->record.reason, READY_OK);
}

static void test_status_reports_five_times_a_second(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_health(f, true, NODE_NO);
    unsigned before = f->records;
    fake_run_ms(f, 2000);
    assert_true(f->records - before >= 10);
    assert_true(f->records - before <= 40);
}

/* healthd is told when this machine's clock is wrong. A new healthd is told again. */
static void test_a_wrong_clock(void **state)
{
    (void)state;
    fake_workers_up(f);
    struct page_server *b = fake_add_server(f, "b", READY_OK), *c = fake_add_server(f, "c", READY_OK);
    b->report.wall_ms = c->report.wall_ms = f->now_ns / 1000000 + 1700000000000 - 3600000;
    fake_publish(f);
    fake_run_ms(f, 300);
    assert_int_equal(fake_take(f, MSG_CLOCK).body.clock.is_trusted, 0);
    fake_run_ms(f, 600);
    fake_expect_none(f, MSG_CLOCK);
    fake_worker(f, ROLE_HEALTHD, false);
    fake_worker(f, ROLE_HEALTHD, true);
    assert_int_equal(fake_take(f, MSG_CLOCK).body.clock.is_trusted, 0);
    /* A check that healthd made before it knew this does not count. */
    fake_health(f, true, NODE_NO);
    assert_int_equal(f->page.healthy, 1);
    fake_lag(f);
    assert_int_equal(f->page.healthy, 1);
    fake_run_ms(f, 600);
    fake_lag(f);
    assert_int_equal(f->page.healthy, 0);
    /* The clock does not become right when the peers fall silent. */
    b->report_age_ms = c->report_age_ms = 5000;
    fake_publish(f);
    fake_run_ms(f, 300);
    fake_expect_none(f, MSG_CLOCK);
    b->report_age_ms = c->report_age_ms = 0;
    b->report.wall_ms = c->report.wall_ms = f->now_ns / 1000000 + 1700000000000;
    fake_publish(f);
    fake_run_ms(f, 300);
    assert_int_equal(fake_take(f, MSG_CLOCK).body.clock.is_trusted, 1);
    fake_worker(f, ROLE_HEALTHD, false);
    fake_worker(f, ROLE_HEALTHD, true);
    fake_run_ms(f, 300);
    fake_expect_none(f, MSG_CLOCK);
}

/* Status reports are sent at multiples of 200 ms, like the pings to consensus, and not more often while nothing
 * changes. */
static void test_status_reports_go_with_the_pings(void **state)
{
    uint64_t interval_ns = UINT64_C(200000000);
    (void)state;
    fake_workers_up(f);
    fake_run_ms(f, 1000);
    for (int i = 0; i < 5; i++) {
        unsigned before = f->records;

        f->now_ns += interval_ns - f->now_ns % interval_ns;
        (void)conductor_tick(f->c, f->now_ns);
        assert_int_equal(f->records - before, 1);
        f->now_ns += interval_ns - 1;
        (void)conductor_tick(f->c, f->now_ns);
        assert_int_equal(f->records - before, 1);
    }
}

/* After the supervisor was suspended, it reads the messages of its workers before it treats anything as late. */
static void test_a_suspension_makes_nothing_late(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    fake_publish(f);
    fake_run_ms(f, 900);
    f->now_ns += UINT64_C(8000000000);
    (void)conductor_tick(f->c, f->now_ns);
    assert_int_equal(f->sent_count, 0);
    assert_int_equal(f->record.reason, READY_OK);
    fake_health(f, true, NODE_YES);
    fake_run_ms(f, 1000);
    assert_int_equal(f->sent_count, 0);
    /* The same is true for an operation that is under way. */
    fake_admin(f, 7, ADMIN_TRANSFER_TO, "b");
    end_block();
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    f->now_ns += UINT64_C(8000000000);
    (void)conductor_tick(f->c, f->now_ns);
    fake_expect_none(f, MSG_TRANSFER);
    fake_node_result(f, &s, NODE_OK, NODE_NO);
    s = fake_take(f, MSG_TRANSFER);
    fake_transfer_result(f, s.request_id, OC_EUNKNOWN);
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, OC_EUNKNOWN);
}

/* If healthd stays silent while the supervisor runs, op-node's health is unknown. */
static void test_a_silent_healthd_is_detected(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    fake_publish(f);
    f->now_ns += UINT64_C(8000000000);
    fake_run_ms(f, 2500);
    fake_expect_none(f, MSG_NODE_CMD);
    fake_run_ms(f, 1000);
    assert_int_equal(f->record.reason, READY_UNKNOWN);
    fake_run_ms(f, 800); /* now its block is late, too */
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP);
}

/* Consensus may export a head of the next term before it reports that term. */
static void test_a_head_of_another_term_is_not_started_on(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_health(f, true, NODE_NO);
    fake_set_head(f, 10);
    fake_leadership(f, 1, true, "a");
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    f->consensus.term = 2;
    fake_export_result(f, s.request_id, 0);
    fake_expect_none(f, MSG_NODE_CMD);
    fake_leadership(f, 2, true, "a");
    s = fake_take(f, MSG_EXPORT);
    fake_export_result(f, s.request_id, 0);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_TAKEOVER);
}

static void test_lost_leadership_stops_until_stopped(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    fake_leadership(f, 2, false, "b");
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_STOP);
    for (unsigned i = 0; i < 5; i++) {
        fake_node_result(f, &s, NODE_UNREACHABLE, NODE_DONT_KNOW);
        fake_expect_none(f, MSG_NODE_CMD);
        fake_run_ms(f, 2000);
        s = fake_take(f, MSG_NODE_CMD);
        assert_int_equal(s.body.node_cmd.verb, NODE_CMD_STOP);
    }
    fake_node_result(f, &s, NODE_OK, NODE_NO);
    fake_run_ms(f, 3000);
    fake_expect_none(f, MSG_NODE_CMD);
    assert_int_equal(f->page.active, NODE_NO);
    assert_int_equal(f->page.stops_ok_total, 1);
}

static void test_lost_during_a_start(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_health(f, true, NODE_NO);
    f->consensus.term = 1;
    fake_set_head(f, 10);
    fake_leadership(f, 1, true, "a");
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    /* During the export, there is nothing to stop. */
    fake_leadership(f, 2, false, "b");
    fake_expect_none(f, MSG_NODE_CMD);
    fake_export_result(f, s.request_id, 0);
    fake_expect_none(f, MSG_NODE_CMD);
    /* During the takeover, the sequencer is stopped at once. The late success of the start changes nothing. */
    f->consensus.term = 3;
    fake_publish(f);
    fake_leadership(f, 3, true, "a");
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    s = fake_take(f, MSG_NODE_CMD);
    fake_leadership(f, 4, false, "b");
    struct fake_sent stop = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(stop.body.node_cmd.verb, NODE_CMD_STOP);
    fake_node_result(f, &s, NODE_OK, NODE_YES);
    fake_expect_none(f, MSG_PERMIT);
    fake_node_result(f, &stop, NODE_OK, NODE_NO);
    fake_run_ms(f, 2000);
    fake_expect_none(f, MSG_NODE_CMD);
}

static void test_beside_a_live_sequencer(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_set_head(f, 10);
    fake_health(f, true, NODE_YES);
    fake_leadership(f, 1, false, "");
    fake_run_ms(f, 3000);
    fake_expect_none(f, MSG_NODE_CMD);
    /* This node leads: its running sequencer is adopted, not stopped. */
    f->consensus.term = 2;
    fake_publish(f);
    fake_leadership(f, 2, true, "a");
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    fake_export_result(f, s.request_id, 0);
    s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_ACCEPT_RUNNING);
    fake_node_result(f, &s, NODE_OK, NODE_YES);
    (void)fake_take(f, MSG_PERMIT);
    fake_expect_none(f, MSG_NODE_CMD);
    /* Another node leads: the sequencer is stopped. */
    fake_leadership(f, 3, false, "b");
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP);
}

static void test_only_a_lost_leader_counts_as_a_failover(void **state)
{
    static const struct {
        const char *leader_at_end_of_term;
        enum suffrage suffrage;
        uint64_t total;
    } rows[] = {
        {"b", SUFFRAGE_VOTER, 0},   /* b transfers leadership */
        {"", SUFFRAGE_NONVOTER, 0}, /* b was demoted */
        {"", SUFFRAGE_VOTER, 1},    /* b has failed */
        {"b", SUFFRAGE_VOTER, 1},
    };
    (void)state;
    fake_workers_up(f);
    fake_add_server(f, "b", READY_OK);
    for (uint64_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        f->consensus.servers[1].suffrage = rows[i].suffrage;
        fake_publish(f);
        fake_leadership(f, 2 * i + 1, false, "b");
        fake_leadership(f, 2 * i + 1, false, rows[i].leader_at_end_of_term);
        fake_leadership(f, 2 * i + 2, false, "");
        fake_leadership(f, 2 * i + 2, true, f->opts.server_id);
        assert_int_equal(f->page.failovers_total, rows[i].total);
    }
}

static void test_unhealthy_leader_transfers_leadership(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    /* While no other voter is ready, the leader continues. */
    fake_add_server(f, "b", READY_UNHEALTHY);
    f->more.failing = HEALTH_BIT(HEALTH_PEERS);
    build_blocks(5, 1000);
    assert_int_equal(f->sent_count, 0);
    f->consensus.servers[1].report.reason = READY_OK;
    build_blocks(2, 1000);
    assert_int_equal(f->sent_count, 0);
    assert_int_equal(f->page.wait_reason, WAIT_FAILOVER_DELAY);
    fake_run_ms(f, 1100);
    end_block();
    struct fake_sent s = stop_for_transfer();
    assert_false(s.body.transfer.steps_down);
    assert_string_equal(s.body.transfer.target_id, "b");
    fake_transfer_result(f, s.request_id, 0);
    /* The sequencer is not started again before consensus reports the new leader. */
    assert_int_equal(f->page.leader, 0);
    assert_int_equal(f->page.transfers_ok_total, 1);
    assert_int_equal(f->page.failovers_total, 1);
    f->sent_count = 0;
    fake_leadership(f, 2, false, "b");
    fake_run_ms(f, 2000);
    assert_int_equal(f->sent_count, 0);
    fake_health(f, true, NODE_NO);
    assert_int_equal(f->record.rank_inputs.failures, 1); /* this only orders the candidates */
    assert_int_equal(f->record.reason, READY_OK);
}

static void test_a_transfer_cancels_a_start_that_op_node_has_not_answered(void **state)
{
    (void)state;
    fake_workers_up(f);
    (void)fake_add_server(f, "b", READY_OK);
    fake_set_head(f, 10);
    fake_health(f, true, NODE_NO);
    f->consensus.term = 1;
    fake_leadership(f, 1, true, "a");
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_TAKEOVER);
    fake_deliver(f, MSG_HEALTH, &(struct msg_health){.reason = HEALTH_NODE_UNREACHABLE, .is_full_check = 1});
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP);
    fake_run_ms(f, 500);
    assert_string_equal(fake_take(f, MSG_TRANSFER).body.transfer.target_id, "b");
}

static void test_a_hanging_op_node_is_not_waited_for(void **state)
{
    struct msg_health h = {.reason = HEALTH_NODE_UNREACHABLE,
                           .conductor_enabled = NODE_DONT_KNOW,
                           .sequencer_active = NODE_DONT_KNOW,
                           .is_full_check = 1};
    (void)state;
    lead_beside(READY_OK);
    fake_run_ms(f, 2500);
    fake_deliver(f, MSG_HEALTH, &h);
    fake_run_ms(f, 1799); /* its first block may still come */
    assert_int_equal(f->sent_count, 0);
    fake_run_ms(f, 1);
    struct fake_sent s = fake_take(f, MSG_TRANSFER);
    fake_expect_none(f, MSG_NODE_CMD);
    fake_transfer_result(f, s.request_id, 0);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP);
}

static void test_healthd_restarts_during_a_takeover(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_health(f, true, NODE_NO);
    fake_set_head(f, 10);
    f->consensus.term = 1;
    fake_publish(f);
    fake_leadership(f, 1, true, "a");
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    (void)fake_take(f, MSG_NODE_CMD);
    fake_worker(f, ROLE_HEALTHD, false);
    fake_run_ms(f, 200);
    assert_int_equal(f->sent_count, 0);
    fake_worker(f, ROLE_HEALTHD, true);
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    fake_export_result(f, s.request_id, 0);
    s = fake_take(f, MSG_NODE_CMD);
    /* The first try had succeeded. */
    fake_node_result(f, &s, NODE_ALREADY, NODE_YES);
    (void)fake_take(f, MSG_PERMIT);
    assert_int_equal(f->page.starts_already_total, 1);
}

static void test_healthd_restarts_under_a_sequencing_leader(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    fake_worker(f, ROLE_HEALTHD, false);
    fake_run_ms(f, 1000);
    fake_worker(f, ROLE_HEALTHD, true);
    fake_run_ms(f, 500);
    fake_health(f, true, NODE_YES);
    assert_int_equal(f->sent_count, 0);
    /* If healthd stays down, its last check expires. When that has lasted, another node takes over. */
    fake_worker(f, ROLE_HEALTHD, false);
    for (uint64_t number = 11; number < 16; number++) {
        assert_int_equal(f->sent_count, 0);
        fake_set_head(f, number);
        fake_run_ms(f, 1100);
    }
    end_block();
    (void)fake_take(f, MSG_TRANSFER);
}

static void test_consensus_restarts_under_a_sequencing_leader(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    fake_worker(f, ROLE_CONSENSUS, false);
    assert_int_equal(f->page.leader, 0);
    fake_run_ms(f, 100);
    fake_worker(f, ROLE_CONSENSUS, true);
    fake_leadership(f, 1, false, "");
    fake_run_ms(f, 400);
    assert_int_equal(f->sent_count, 0);
    f->consensus.term = 2;
    fake_set_head(f, 11);
    fake_leadership(f, 2, true, "a");
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_ACCEPT_RUNNING);
    fake_node_result(f, &s, NODE_OK, NODE_YES);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.term, 2);
    /* If another node won the election, the sequencer is stopped. */
    fake_worker(f, ROLE_CONSENSUS, false);
    fake_worker(f, ROLE_CONSENSUS, true);
    fake_leadership(f, 3, false, "b");
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP);
}

static void test_op_node_exits(void **state)
{
    (void)state;
    fake_workers_up(f);
    assert_int_equal(fake_take(f, MSG_NODE_EVENT).body.node_event.up, 1);
    fake_become_sequencing_leader(f);
    fake_add_server(f, "b", READY_OK);
    conductor_on_node(f->c, f->now_ns, false, 1);
    /* Leadership moves at once, without a stop command that op-node could not answer. */
    struct fake_sent s = fake_take(f, MSG_TRANSFER);
    assert_string_equal(s.body.transfer.target_id, "b");
    fake_expect_none(f, MSG_NODE_CMD);
    assert_int_equal(fake_take(f, MSG_NODE_EVENT).body.node_event.up, 0);
    assert_int_equal(f->record.reason, READY_NODE_DOWN);
    assert_int_equal(f->record.sequencing, 0);
    fake_transfer_result(f, s.request_id, 0);
    fake_leadership(f, 2, false, "b");
    /* A health report about the old process no longer counts. */
    fake_health(f, true, NODE_YES);
    assert_int_equal(f->page.active, NODE_NO);
    assert_int_equal(f->page.healthy, 0);
    conductor_on_node(f->c, f->now_ns, true, 2);
    fake_health(f, true, NODE_YES);
    assert_int_equal(f->record.reason, READY_UNKNOWN);
}

static void test_op_node_exits_alone(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    conductor_on_node(f->c, f->now_ns, false, 1);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 0);
    fake_run_ms(f, 1000);
    fake_expect_none(f, MSG_TRANSFER);
    fake_expect_none(f, MSG_EXPORT);
    /* When op-node is back, its sequencer is started again. */
    conductor_on_node(f->c, f->now_ns, true, 1);
    fake_health(f, true, NODE_NO);
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    fake_export_result(f, s.request_id, 0);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_TAKEOVER);
}

/* op-node exits and comes back, and its sequencer is started after another 50 ms. */
static void restart_op_node(void)
{
    conductor_on_node(f->c, f->now_ns, false, 1);
    conductor_on_node(f->c, f->now_ns, true, 1);
    fake_health(f, true, NODE_NO);
    fake_run_ms(f, 50);
    fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    fake_node_result(f, &s, NODE_OK, NODE_YES);
}

static void test_only_the_first_start_is_a_takeover(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    uint64_t first_us = f->page.last_takeover_us;
    fake_run_ms(f, 5000);
    restart_op_node();
    assert_int_equal(f->page.starts_ok_total, 2);
    assert_int_equal(f->page.last_takeover_us, first_us);

    /* A resume that finds the sequencer running does not count as a takeover. */
    fake_admin(f, 1, ADMIN_PAUSE, "");
    fake_admin(f, 2, ADMIN_RESUME, "");
    fake_run_ms(f, 5000);
    restart_op_node();
    assert_int_equal(f->page.last_takeover_us, first_us);

    /* A resume that has to start the sequencer begins one. */
    fake_admin(f, 3, ADMIN_PAUSE, "");
    fake_health(f, true, NODE_NO);
    fake_run_ms(f, 5000);
    fake_admin(f, 4, ADMIN_RESUME, "");
    restart_op_node();
    assert_int_equal(f->page.last_takeover_us, 50000);
    assert_int_equal(f->page.takeovers.sum_us, first_us + 50000);
}

static void test_a_start_that_fails_causes_a_transfer(void **state)
{
    struct fake_sent s;
    unsigned tries = 0;
    (void)state;
    fake_workers_up(f);
    fake_add_server(f, "b", READY_UNHEALTHY);
    fake_health(f, true, NODE_NO);
    fake_set_head(f, 10);
    f->consensus.term = 1;
    fake_publish(f);
    fake_leadership(f, 1, true, "a");
    for (; tries < 5; tries++) {
        s = fake_take(f, MSG_EXPORT);
        fake_export_result(f, s.request_id, 0);
        s = fake_take(f, MSG_NODE_CMD);
        fake_node_result(f, &s, NODE_UNREACHABLE, NODE_NO);
        fake_expect_none(f, MSG_EXPORT);
        fake_expect_none(f, MSG_TRANSFER);
        fake_health(f, true, NODE_NO);
        fake_run_ms(f, 1000);
    }
    assert_string_equal(fake_take(f, MSG_TRANSFER).body.transfer.target_id, "b");
}

static void test_nothing_answers(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_health(f, true, NODE_NO);
    fake_set_head(f, 10);
    f->consensus.term = 1;
    fake_publish(f);
    fake_leadership(f, 1, true, "a");
    for (unsigned i = 0; i < 3; i++) {

        (void)fake_take(f, MSG_EXPORT);
        fake_expect_none(f, MSG_EXPORT);
        fake_run_ms(f, 4000); /* consensus does not answer the export */
        struct fake_sent s = fake_take(f, MSG_EXPORT);
        fake_export_result(f, s.request_id, 0);
        (void)fake_take(f, MSG_NODE_CMD);
        fake_run_ms(f, 3800); /* healthd does not answer the takeover */
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_a_healthy_leader_starts),
        T(test_status_reports_five_times_a_second),
        T(test_a_wrong_clock),
        T(test_lost_leadership_stops_until_stopped),
        T(test_a_suspension_makes_nothing_late),
        T(test_a_silent_healthd_is_detected),
        T(test_a_head_of_another_term_is_not_started_on),
        T(test_lost_during_a_start),
        T(test_beside_a_live_sequencer),
        T(test_only_a_lost_leader_counts_as_a_failover),
        T(test_unhealthy_leader_transfers_leadership),
        T(test_a_transfer_cancels_a_start_that_op_node_has_not_answered),
        T(test_a_hanging_op_node_is_not_waited_for),
        T(test_status_reports_go_with_the_pings),
        T(test_healthd_restarts_during_a_takeover),
        T(test_healthd_restarts_under_a_sequencing_leader),
        T(test_consensus_restarts_under_a_sequencing_leader),
        TM(test_op_node_exits),
        TM(test_op_node_exits_alone),
        TM(test_only_the_first_start_is_a_takeover),
        T(test_a_start_that_fails_causes_a_transfer),
        T(test_nothing_answers),
    };
    return cmocka_run_group_tests_name("conductor", tests, NULL, NULL);
}
