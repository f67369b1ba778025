/* Operator requests: pause and resume, transfers, stops. */
#include "fixture.h"

#include "shared/base/err.h"
#include "supervisor/conductor/fence/fence.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void test_failed_transfer_resumes_here(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    fake_admin(f, 9, ADMIN_TRANSFER_TO, "b");
    end_block();
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_STOP);
    fake_expect_none(f, MSG_ADMIN_RESULT);
    /* A second operator is told that a transfer is under way. */
    fake_admin(f, 1, ADMIN_TRANSFER, "");
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, OC_ETRANSFER);
    fake_node_result(f, &s, NODE_OK, NODE_NO);
    s = fake_take(f, MSG_TRANSFER);
    fake_transfer_result(f, s.request_id, OC_EDEADLINE);
    s = fake_take(f, MSG_ADMIN_RESULT);
    assert_int_equal(s.request_id, 9);
    assert_int_equal(s.body.admin_result.rc, OC_EDEADLINE);
    assert_int_equal(f->page.requested_transfers_failed_total, 1);
    assert_int_equal(f->page.transfers_failed_total, 0);
    s = fake_take(f, MSG_EXPORT);
    fake_export_result(f, s.request_id, 0);
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_TAKEOVER);
}

static void test_transfer_answers(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_admin(f, 1, ADMIN_TRANSFER, "");
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, 0);
    fake_admin(f, 2, ADMIN_TRANSFER_TO, "b");
    assert_string_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.text, "node is not the leader");
    fake_admin(f, 3, ADMIN_TRANSFER_TO, "a");
    assert_string_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.text, "cannot transfer leadership to itself");
    fake_become_sequencing_leader(f);
    fake_admin(f, 4, ADMIN_TRANSFER, "");
    assert_string_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.text, "cannot find peer");
    /* The sequencer is not stopped for a server that cannot take over. */
    fake_add_server(f, "standby", READY_OK)->suffrage = 1;
    fake_publish(f);
    fake_admin(f, 5, ADMIN_TRANSFER_TO, "nobody");
    assert_string_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.text,
                        "cannot find replication state for nobody");
    fake_admin(f, 6, ADMIN_TRANSFER_TO, "standby");
    assert_string_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.text,
                        "cannot find replication state for standby");
    fake_expect_none(f, MSG_NODE_CMD);
}

static void test_stop_that_hangs_does_not_hold_a_transfer_up(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    fake_admin(f, 9, ADMIN_TRANSFER, "");
    end_block();
    (void)fake_take(f, MSG_NODE_CMD);
    fake_run_ms(f, 4000);
    struct fake_sent s = fake_take(f, MSG_TRANSFER);
    fake_transfer_result(f, s.request_id, 0);
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, 0);
    /* The sequencer is still to be stopped. */
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP);
}

static void test_op_node_found_silent_while_it_is_stopped(void **state)
{
    struct msg_health h = {.reason = HEALTH_NODE_UNREACHABLE, .sequencer_active = NODE_DONT_KNOW, .is_full_check = 1};
    (void)state;
    lead_beside(READY_OK);
    fake_admin(f, 9, ADMIN_TRANSFER, "");
    end_block();
    assert_int_equal(fake_take(f, MSG_NODE_CMD).body.node_cmd.verb, NODE_CMD_STOP);
    fake_run_ms(f, 100);
    fake_expect_none(f, MSG_TRANSFER);
    fake_deliver(f, MSG_HEALTH, &h);
    fake_transfer_result(f, fake_take(f, MSG_TRANSFER).request_id, 0);
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, 0);
}

static void test_paused_does_nothing_by_itself(void **state)
{
    struct fake_sent s;
    (void)state;
    lead_beside(READY_OK);
    fake_admin(f, 1, ADMIN_PAUSE, "");
    assert_int_equal(f->page.paused, 1);
    (void)fake_take(f, MSG_ADMIN_RESULT);
    fake_health(f, false, NODE_YES);
    fake_run_ms(f, 2000);
    assert_int_equal(f->sent_count, 0);
    /* An operator's transfer works, but does not stop the sequencer. */
    fake_admin(f, 2, ADMIN_TRANSFER, "");
    end_block();
    fake_expect_none(f, MSG_NODE_CMD);
    s = fake_take(f, MSG_TRANSFER);
    fake_transfer_result(f, s.request_id, 0);
    fake_leadership(f, 2, false, "b");
    fake_run_ms(f, 2000);
    fake_expect_none(f, MSG_NODE_CMD);
    fake_admin(f, 3, ADMIN_RESUME, "");
    s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_STOP);
    /* When an operator starts the sequencer of a paused leader, it gets its permit. */
    fake_admin(f, 4, ADMIN_PAUSE, "");
    fake_node_result(f, &s, NODE_OK, NODE_NO);
    f->sent_count = 0;
    f->consensus.servers[1].report.paused = 1; /* no other voter can take over */
    fake_publish(f);
    fake_leadership(f, 3, true, "a");
    fake_run_ms(f, 10);
    assert_int_equal(f->sent_count, 0);
    fake_health(f, true, NODE_YES);
    s = fake_take(f, MSG_PERMIT);
    assert_int_equal(s.body.permit.term, 3);
    fake_health(f, true, NODE_NO);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 0);
}

/* A paused leader whose sequencer does not run gives leadership to a node that can sequence. */
static void test_paused_it_keeps_no_leadership_for_nothing(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    fake_admin(f, 1, ADMIN_PAUSE, "");
    (void)fake_take(f, MSG_ADMIN_RESULT);
    fake_run_ms(f, 2000);
    assert_int_equal(f->sent_count, 0);
    fake_health(f, true, NODE_NO);
    struct fake_sent s = fake_take(f, MSG_TRANSFER);
    assert_string_equal(s.body.transfer.target_id, "b");
    fake_expect_none(f, MSG_NODE_CMD);
    /* If it wins leadership again, it gives it away again. */
    fake_transfer_result(f, s.request_id, 0);
    fake_leadership(f, 2, false, "b");
    fake_leadership(f, 3, true, "a");
    (void)fake_take(f, MSG_TRANSFER);
    fake_expect_none(f, MSG_NODE_CMD);
}

/* The same when the sequencer runs but builds no blocks. The sequencer is left to the operator. */
static void test_paused_it_keeps_no_leadership_without_blocks(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    fake_admin(f, 1, ADMIN_PAUSE, "");
    (void)fake_take(f, MSG_ADMIN_RESULT);
    for (uint64_t number = 11; number < 31; number++) {
        fake_set_head(f, number);
        fake_health(f, false, NODE_YES);
        fake_run_ms(f, 1000);
        fake_expect_none(f, MSG_TRANSFER);
    }
    /* The operator lets it sequence above the consensus head. */
    for (uint64_t number = 31; number < 51; number++) {
        fake_heads(f, number, number, NODE_YES);
        fake_health(f, false, NODE_YES);
        fake_run_ms(f, 1000);
        fake_expect_none(f, MSG_TRANSFER);
    }
    for (unsigned i = 0; i < 11; i++) {
        fake_expect_none(f, MSG_TRANSFER);
        fake_health(f, false, NODE_YES);
        fake_run_ms(f, 1000);
    }
    assert_string_equal(fake_take(f, MSG_TRANSFER).body.transfer.target_id, "b");
    fake_expect_none(f, MSG_NODE_CMD);
}

/* A pause between the export and the takeover cancels the start. */
static void test_pause_during_a_start(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_health(f, true, NODE_NO);
    fake_set_head(f, 10);
    f->consensus.term = 1;
    fake_leadership(f, 1, true, f->opts.server_id);
    struct fake_sent s = fake_take(f, MSG_EXPORT);
    fake_admin(f, 1, ADMIN_PAUSE, "");
    fake_export_result(f, s.request_id, 0);
    fake_run_ms(f, 2000);
    fake_expect_none(f, MSG_NODE_CMD);
    fake_admin(f, 2, ADMIN_RESUME, "");
    (void)fake_take(f, MSG_EXPORT);
}

static void test_shutdown_of_a_leader(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    conductor_begin_shutdown(f->c, f->now_ns);
    end_block();
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_STOP);
    fake_node_result(f, &s, NODE_OK, NODE_NO);
    s = fake_take(f, MSG_TRANSFER);
    fake_transfer_result(f, s.request_id, 0);
    fake_leadership(f, 2, false, "b");
    fake_run_ms(f, 50);
    assert_int_equal(f->stop_finished, 0);
    f->consensus.servers[1].report.sequencing = 1;
    fake_publish(f);
    fake_run_ms(f, 50);
    assert_int_equal(f->stop_finished, 1);
    fake_run_ms(f, 5000);
    conductor_begin_shutdown(f->c, f->now_ns);
    assert_int_equal(f->stop_finished, 1);
    fake_expect_none(f, MSG_EXPORT);
    fake_expect_none(f, MSG_NODE_CMD);
}

static void test_shutdown_is_bounded(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    conductor_begin_shutdown(f->c, f->now_ns);
    fake_run_ms(f, 8000);
    assert_int_equal(f->stop_finished, 1);
}

static void test_shutdown_cut_short(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    conductor_begin_shutdown(f->c, f->now_ns);
    assert_int_equal(f->stop_finished, 0);
    conductor_begin_shutdown(f->c, f->now_ns);
    assert_int_equal(f->stop_finished, 1);
}

static void test_shutdown_of_a_follower(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_leadership(f, 1, false, "b");
    conductor_begin_shutdown(f->c, f->now_ns);
    assert_int_equal(f->stop_finished, 1);
    assert_int_equal(f->record.reason, READY_STOPPED);
}

static void test_conductor_stop(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    fake_admin(f, 7, ADMIN_STOP, "");
    end_block();
    struct fake_sent s = fake_take(f, MSG_NODE_CMD);
    fake_expect_none(f, MSG_ADMIN_RESULT);
    fake_node_result(f, &s, NODE_OK, NODE_NO);
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, 0);
    assert_int_equal(f->page.stopped, 1);
    assert_int_equal(fake_take(f, MSG_PERMIT).body.permit.is_granted, 0);
    fake_run_ms(f, 5000);
    assert_int_equal(f->sent_count, 0);
    assert_int_equal(f->record.reason, READY_STOPPED);
    fake_admin(f, 1, ADMIN_STOP, "");
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, 0);
    fake_admin(f, 1, ADMIN_RESUME, "");
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, OC_ESHUTDOWN);
    /* It stays stopped when workers restart, and leads only while no other voter is ready. */
    fake_worker(f, ROLE_CONSENSUS, false);
    fake_worker(f, ROLE_CONSENSUS, true);
    fake_leadership(f, 2, true, "a");
    fake_run_ms(f, 5000);
    assert_int_equal(f->sent_count, 0);
    assert_int_equal(f->record.reason, READY_STOPPED);
    fake_add_server(f, "b", READY_OK);
    fake_run_ms(f, 250);
    assert_string_equal(fake_take(f, MSG_TRANSFER).body.transfer.target_id, "b");
    assert_int_equal(f->sent_count, 0);
}

static void test_stopping_op_node_transfers_leadership_first(void **state)
{
    struct fake_sent s;
    (void)state;
    lead_beside(READY_OK);
    fake_admin(f, 3, ADMIN_NODE_RESTART, "");
    end_block();
    assert_int_equal(f->node_restarts, 0);
    fake_node_result(f, (s = fake_take(f, MSG_NODE_CMD), &s), NODE_OK, NODE_NO);
    fake_transfer_result(f, fake_take(f, MSG_TRANSFER).request_id, 0);
    assert_int_equal(f->node_restarts, 1);
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, 0);
}

static void test_other_requests(void **state)
{
    (void)state;
    fake_workers_up(f);
    fake_admin(f, 1, ADMIN_NODE_START, "");
    assert_true(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc != 0); /* op-node is not managed */
    fake_admin(f, 1, ADMIN_RESTART_WORKER, "healthd");
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, 0);
    assert_int_equal(f->worker_restarts, 1);
    fake_admin(f, 3, ADMIN_RESTART_WORKER, "nobody");
    assert_true(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc != 0);
    fake_admin(f, 4, (enum admin_verb)99, "");
    assert_true(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc != 0);
}

/* The node transfers leadership because it is unhealthy, and recovers. */
static void transfer_and_recover(void)
{
    lead_beside(READY_OK);
    f->more.failing = HEALTH_BIT(HEALTH_PEERS);
    build_blocks(3, 1000);
    end_block();
    const struct fake_sent transfer = stop_for_transfer();
    assert_int_equal(f->record.rank_inputs.eligibility, ELIGIBILITY_MAYBE); /* or the target could transfer back */
    fake_transfer_result(f, transfer.request_id, 0);
    fake_leadership(f, 2, false, "b");
    fake_set_head(f, f->consensus.head.number + 1);
    fake_health(f, true, NODE_NO);
    assert_int_equal(f->record.rank_inputs.failures, 1);
    f->sent_count = 0;
}

static void get_leadership(uint32_t asked)
{
    struct msg_leadership m = {.state = RAFT_ROLE_LEADER,
                               .leader_ready = 1,
                               .term = 3,
                               .leader_id = "a",
                               .head_valid = 1,
                               .is_operator_choice = asked,
                               .head = f->consensus.head};
    fake_deliver(f, MSG_LEADERSHIP, &m);
}

/* A past failure orders the candidates. It is no proof that another voter is better. */
static void test_held_down_it_starts_when_it_is_elected(void **state)
{
    (void)state;
    transfer_and_recover();
    get_leadership(0);
    (void)fake_take(f, MSG_EXPORT);
    fake_expect_none(f, MSG_TRANSFER);
}

static void test_held_down_it_keeps_what_an_operator_gave(void **state)
{
    (void)state;
    transfer_and_recover();
    get_leadership(1);
    (void)fake_take(f, MSG_EXPORT);
    fake_expect_none(f, MSG_TRANSFER);
    assert_int_equal(f->record.reason, READY_OK);
}

/* In a new cluster of one server, the sequencer starts only in its turn. */
static void wait_for_turn(void)
{
    fake_expect_none(f, MSG_EXPORT);
    assert_int_equal(f->page.wait_reason, WAIT_TURN);
    fake_run_ms(f, fence_turn_wait_ms("a", f->now_ns / 1000000 + FAKE_WALL_MS));
}

static void test_fresh_bootstrap_waits_for_resume(void **state)
{
    struct msg_leadership m = {
        .state = RAFT_ROLE_LEADER, .leader_ready = 1, .term = 1, .leader_id = "a", .fresh_bootstrap = 1};
    (void)state;
    fake_workers_up(f);
    fake_health(f, true, NODE_NO);
    f->consensus.term = 1;
    fake_deliver(f, MSG_LEADERSHIP, &m);
    fake_run_ms(f, 5000);
    assert_int_equal(f->page.paused, 1);
    assert_int_equal(f->record.reason, READY_PAUSED);
    assert_int_equal(f->sent_count, 0);
    /* After the resume, consensus is released, and the sequencer starts without a head. */
    fake_health(f, true, NODE_NO);
    fake_admin(f, 5, ADMIN_RESUME, "");
    struct fake_sent s = fake_take(f, MSG_ADMIN_RESULT);
    assert_int_equal(s.body.admin_result.rc, 0);
    assert_int_equal(f->page.paused, 0);
    (void)fake_take(f, MSG_RESUMED);
    wait_for_turn();
    s = fake_take(f, MSG_EXPORT);
    assert_int_equal(s.body.export.above_number, 0);
    fake_export_result(f, s.request_id, 0);
    s = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(s.body.node_cmd.verb, NODE_CMD_TAKEOVER);
    assert_int_equal(s.body.node_cmd.head_valid, 0);
    fake_node_result(f, &s, NODE_OK, NODE_YES);
    (void)fake_take(f, MSG_PERMIT);
    /* A message that consensus sent before it was released does not pause the node again. Consensus is released again.
     */
    fake_deliver(f, MSG_LEADERSHIP, &m);
    assert_int_equal(f->page.paused, 0);
    (void)fake_take(f, MSG_RESUMED);
}

/* healthd refuses some of many checks at a time. That says nothing about the sequencer. */
static void test_a_refused_check_tells_nothing(void **state)
{
    (void)state;
    lead_beside(READY_OK);
    fake_admin(f, 1, ADMIN_RESUME, "");
    struct fake_sent check = fake_take(f, MSG_NODE_CMD);
    assert_int_equal(check.body.node_cmd.verb, NODE_CMD_CHECK);
    fake_node_result(f, &check, NODE_REFUSED, NODE_DONT_KNOW);
    assert_int_equal(f->page.active, NODE_YES);
}

/* Makes the node leader of a new cluster of one server, which is not resumed yet. */
static void lead_a_new_cluster(enum node_tristate sequences)
{
    struct msg_leadership m = {
        .state = RAFT_ROLE_LEADER, .leader_ready = 1, .term = 1, .leader_id = "a", .fresh_bootstrap = 1};
    f->consensus.term = 1;
    fake_workers_up(f);
    fake_deliver(f, MSG_LEADERSHIP, &m);
    fake_heads(f, 100, 100, sequences);
}

/* Foreign blocks arrive, so another cluster is running. */
static void test_no_resume_beside_another_sequencer(void **state)
{
    (void)state;
    lead_a_new_cluster(NODE_NO);
    fake_admin(f, 5, ADMIN_RESUME, ""); /* too early to know */
    fake_run_ms(f, 1000);
    fake_expect_none(f, MSG_ADMIN_RESULT);
    fake_heads(f, 101, 101, NODE_NO); /* op-node may only have caught up */
    fake_run_ms(f, 2000);
    fake_expect_none(f, MSG_ADMIN_RESULT);
    fake_heads(f, 102, 102, NODE_NO);
    struct fake_sent s = fake_take(f, MSG_ADMIN_RESULT);
    assert_int_equal(s.request_id, 5);
    assert_int_equal(s.body.admin_result.rc, OC_ECONFLICT);
    assert_int_equal(f->page.paused, 1);
    assert_int_equal(f->record.reason, READY_SPLIT_BRAIN);
    fake_expect_none(f, MSG_RESUMED);
    fake_expect_none(f, MSG_EXPORT);
    /* When the other sequencer is gone, an operator can resume this cluster. */
    fake_run_ms(f, 11000);
    fake_heads(f, 102, 102, NODE_NO);
    assert_int_equal(f->page.paused, 1);
    fake_admin(f, 1, ADMIN_RESUME, "");
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc, 0);
    wait_for_turn();
    (void)fake_take(f, MSG_EXPORT);
}

/* Asks to resume while op-node sequences and its head rises every half second. Returns the answer. */
static int resume_a_running_sequencer(void)
{
    lead_a_new_cluster(NODE_YES);
    fake_admin(f, 5, ADMIN_RESUME, "");
    fake_expect_none(f, MSG_ADMIN_RESULT);
    for (uint64_t number = 101; number < 114; number++) {
        fake_run_ms(f, 500);
        fake_publish(f);
        fake_heads(f, number, number, NODE_YES);
    }
    return fake_take(f, MSG_ADMIN_RESULT).body.admin_result.rc;
}

/* The server lost its disk, and its old cluster still runs. op-node's own blocks are refused for most of each slot, and
 * a block of the old cluster arrives right after the slot begins. Asks to resume. Returns the answer. */
static int resume_beside_the_old_cluster(uint64_t block_ms, uint64_t phase_ms)
{
    uint64_t number = 100;
    lead_a_new_cluster(NODE_YES);
    fake_admin(f, 5, ADMIN_RESUME, "");
    for (uint64_t ms = 50; ms <= 20000; ms += 50) {
        fake_run_ms(f, 50);
        uint64_t in_slot_ms = (ms + block_ms - phase_ms) % block_ms;
        number += in_slot_ms == 0;
        f->consensus.commits_failed_total += in_slot_ms < 800;
        fake_publish(f);
        if (ms % 1000 == 0)
            fake_heads(f, number, number, NODE_YES);
        for (size_t i = 0; i < f->sent_count; i++)
            if (f->sent[i].type == MSG_ADMIN_RESULT)
                return f->sent[i].body.admin_result.rc;
        f->sent_count = 0;
    }
    return 0;
}

static void test_no_resume_beside_the_old_cluster(void **state)
{
    for (uint64_t block_ms = 1000; block_ms <= 2000; block_ms += 1000)
        for (uint64_t phase_ms = 0; phase_ms < block_ms; phase_ms += 50) {
            if (resume_beside_the_old_cluster(block_ms, phase_ms) != OC_ECONFLICT)
                fail_msg("resumed: blocks every %lu ms, the first after %lu ms", (unsigned long)block_ms,
                         (unsigned long)phase_ms);
            (void)teardown(state);
            (void)setup(state);
        }
}

/* op-node builds these blocks itself, without consensus. */
static void test_resume_of_a_sequencer_without_consensus(void **state)
{
    (void)state;
    assert_int_equal(resume_a_running_sequencer(), 0);
}

/* Commits failed earlier. If consensus's page cannot be read for a moment, that must not look like new failures. */
static void test_resume_after_the_page_was_stale(void **state)
{
    (void)state;
    f->consensus.commits_failed_total = 5;
    lead_a_new_cluster(NODE_YES);
    fake_run_ms(f, 5000);
    conductor_set_page(f->c, ROLE_CONSENSUS, NULL);
    fake_heads(f, 100, 100, NODE_YES);
    conductor_set_page(f->c, ROLE_CONSENSUS, f->reader);
    assert_int_equal(resume_a_running_sequencer(), 0);
}

/* The server left its own new cluster and joined another one, so the pause for the new cluster ends. */
static void test_the_automatic_pause_ends_with_its_cluster(void **state)
{
    (void)state;
    lead_a_new_cluster(NODE_NO);
    assert_int_equal(f->page.paused, 1);
    fake_worker(f, ROLE_CONSENSUS, false);
    fake_worker(f, ROLE_CONSENSUS, true);
    fake_leadership(f, 0, false, "");
    assert_int_equal(f->page.paused, 1);
    fake_leadership(f, 7, false, "b");
    assert_int_equal(f->page.paused, 0);
}

static void test_start_active_needs_a_new_chain(void **state)
{
    const struct msg_leadership formed = {.term = 2, .leader_id = "b", .is_unstarted = 1};
    const struct block_id genesis = {.hash = {1}};
    struct msg_health health = {.healthy = 1, .node_reachable = 1, .is_full_check = 1, .unsafe_head = genesis};
    const struct {
        uint64_t age_ms;
        struct block_id head;
        bool stays_paused;
    } reports[] = {{UINT64_MAX, {0}, true}, {0, {0}, true}, {0, {.number = 5}, true}, {0, genesis, false}};
    (void)state;
    f->opts.start_active = true;
    fake_workers_up(f);
    struct page_server *b = fake_add_server(f, "b", READY_PAUSED);
    for (size_t i = 0; i < sizeof reports / sizeof *reports; i++) {
        b->report_age_ms = reports[i].age_ms;
        b->report.unsafe_head = reports[i].head;
        fake_publish(f);
        fake_deliver(f, MSG_LEADERSHIP, &formed);
        health.checked_mono_ns = f->now_ns;
        fake_deliver(f, MSG_HEALTH, &health);
        assert_int_equal(f->page.paused, reports[i].stays_paused);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_failed_transfer_resumes_here),
        T(test_transfer_answers),
        T(test_start_active_needs_a_new_chain),
        T(test_stop_that_hangs_does_not_hold_a_transfer_up),
        T(test_op_node_found_silent_while_it_is_stopped),
        T(test_paused_does_nothing_by_itself),
        T(test_paused_it_keeps_no_leadership_for_nothing),
        T(test_paused_it_keeps_no_leadership_without_blocks),
        T(test_pause_during_a_start),
        T(test_shutdown_of_a_leader),
        T(test_shutdown_is_bounded),
        T(test_shutdown_cut_short),
        T(test_shutdown_of_a_follower),
        T(test_conductor_stop),
        TM(test_stopping_op_node_transfers_leadership_first),
        T(test_other_requests),
        T(test_held_down_it_starts_when_it_is_elected),
        T(test_held_down_it_keeps_what_an_operator_gave),
        T(test_fresh_bootstrap_waits_for_resume),
        T(test_a_refused_check_tells_nothing),
        T(test_no_resume_beside_another_sequencer),
        T(test_no_resume_beside_the_old_cluster),
        T(test_resume_of_a_sequencer_without_consensus),
        T(test_resume_after_the_page_was_stale),
        T(test_the_automatic_pause_ends_with_its_cluster),
    };
    return cmocka_run_group_tests_name("operators", tests, NULL, NULL);
}
