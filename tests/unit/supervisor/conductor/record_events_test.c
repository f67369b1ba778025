/* What the conductor writes as events, and what it logs about health. */
#include "fake_node.h"

#include "shared/base/err.h"
#include "shared/base/log.h"
#include "supervisor/conductor/record_events.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct fake_node f;

static int setup(void **state)
{
    (void)state;
    fake_open(&f, "a", true);
    fake_add_server(&f, "b", READY_OK);
    fake_workers_up(&f);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    log_set_sink(NULL, NULL);
    fake_close(&f);
    return 0;
}

static const struct event_record *last_event(enum event_kind kind)
{
    const struct event_record *r = fake_last_event(&f, kind);
    assert_non_null(r);
    return r;
}

static size_t position(const struct event_record *r)
{
    return (size_t)(r - f.events);
}

static void a_takeover_is_recorded_in_order(void **state)
{
    (void)state;
    fake_become_sequencing_leader(&f);
    const struct event_record *r = last_event(RECORDED_LEADERSHIP);
    assert_string_equal(r->subject, "a");
    assert_int_equal(r->code, 1);
    assert_int_equal(r->term, 1);
    r = last_event(RECORDED_DECISION);
    assert_string_equal(r->subject, "start");
    assert_string_equal(r->text, "this node leads");
    assert_string_equal(r->detail,
                        "leadership=leader order=sequence sequencer=idle ready=\"ready\" work=none permit=none "
                        "last-block-ms=0 start-failures=0");
    r = last_event(RECORDED_SEQ_START);
    assert_int_equal(r->code, 0);
    assert_int_equal(r->head.number, 10);
    assert_int_equal(last_event(RECORDED_PERMIT)->code, 1);
    assert_int_equal(last_event(RECORDED_SEQ_SEEN)->code, 1);
    assert_true(position(last_event(RECORDED_LEADERSHIP)) < position(last_event(RECORDED_DECISION)));
    assert_true(position(last_event(RECORDED_DECISION)) < position(last_event(RECORDED_SEQ_START)));
    assert_true(position(last_event(RECORDED_SEQ_START)) < position(last_event(RECORDED_PERMIT)));
}

static void a_starting_consensus_worker_is_not_called_down(void **state)
{
    (void)state;
    fake_worker(&f, ROLE_CONSENSUS, false);
    fake_leadership(&f, 2, false, "a");
    assert_string_equal(last_event(RECORDED_LEADERSHIP)->text, "elected, but not yet confirmed by a quorum");
    fake_worker(&f, ROLE_CONSENSUS, true);
    fake_worker(&f, ROLE_CONSENSUS, false);
    assert_string_equal(last_event(RECORDED_LEADERSHIP)->text, "consensus is down");
}

static void an_unchanged_state_is_not_recorded_again(void **state)
{
    (void)state;
    fake_become_sequencing_leader(&f);
    size_t before = f.event_count;
    for (unsigned i = 0; i < 20; i++) {
        fake_health(&f, true, NODE_YES);
        fake_set_head(&f, 11 + i);
        fake_leadership(&f, 1, true, "a");
        fake_run_ms(&f, 500);
    }
    assert_int_equal(f.event_count, before);
}

static void health_changes_are_recorded_with_their_reason(void **state)
{
    (void)state;
    fake_health(&f, true, NODE_NO);
    assert_string_equal(last_event(RECORDED_HEALTH)->subject, "healthy");
    assert_int_equal(last_event(RECORDED_READY)->code, READY_OK);
    fake_health(&f, false, NODE_NO);
    const struct event_record *r = last_event(RECORDED_HEALTH);
    assert_string_equal(r->subject, "unhealthy");
    assert_int_equal(r->code, HEALTH_PEERS);
    assert_int_equal(last_event(RECORDED_READY)->code, READY_UNHEALTHY);
    assert_string_equal(last_event(RECORDED_READY)->text, "unhealthy");
    /* Without healthd, the last health check expires. */
    fake_worker(&f, ROLE_HEALTHD, false);
    fake_run_ms(&f, 10000);
    assert_int_equal(last_event(RECORDED_READY)->code, READY_UNKNOWN);
}

static void failures_are_recorded_with_what_op_node_said(void **state)
{
    (void)state;
    fake_set_head(&f, 10);
    fake_health(&f, true, NODE_NO);
    f.consensus.term = 1;
    fake_leadership(&f, 1, true, "a");
    struct fake_sent s = fake_take(&f, MSG_EXPORT);
    fake_export_result(&f, s.request_id, OC_EDEADLINE);
    const struct event_record *r = last_event(RECORDED_SEQ_START);
    assert_int_equal(r->code, -1); /* op-node was not asked */
    assert_string_equal(r->text, err_text(OC_EDEADLINE));
    assert_string_equal(r->detail, "");
    fake_run_ms(&f, 200);
    s = fake_take(&f, MSG_EXPORT);
    fake_export_result(&f, s.request_id, 0);
    s = fake_take(&f, MSG_NODE_CMD);
    f.now_ns += 5000000;
    fake_node_result(&f, &s, NODE_REFUSED, NODE_NO);
    r = last_event(RECORDED_SEQ_START);
    assert_int_equal(r->code, NODE_REFUSED);
    assert_string_equal(r->text, "op-node refused");
    assert_true(r->duration_us >= 5000);
    assert_non_null(strstr(r->detail, "op-node answered after"));
}

static void an_operators_transfer_is_recorded_from_request_to_result(void **state)
{
    (void)state;
    fake_become_sequencing_leader(&f);
    fake_admin(&f, 7, ADMIN_TRANSFER_TO, "b");
    const struct event_record *r = last_event(RECORDED_OPERATOR);
    assert_string_equal(r->subject, "transfer leadership");
    assert_string_equal(r->text, "b");
    fake_end_block(&f);
    struct fake_sent s = fake_take(&f, MSG_NODE_CMD);
    fake_node_result(&f, &s, NODE_OK, NODE_NO);
    assert_int_equal(last_event(RECORDED_SEQ_STOP)->code, 0);
    s = fake_take(&f, MSG_TRANSFER);
    f.now_ns += 3000000;
    fake_transfer_result(&f, s.request_id, 0);
    r = last_event(RECORDED_TRANSFER);
    assert_string_equal(r->subject, "b");
    assert_string_equal(r->detail, "requested by an operator");
    assert_int_equal(r->code, 0);
    assert_int_equal(r->duration_us, 3000);
    assert_int_equal(last_event(RECORDED_PERMIT)->code, 0);
    fake_leadership(&f, 2, false, "b");
    r = last_event(RECORDED_LEADERSHIP);
    assert_string_equal(r->subject, "b");
    assert_int_equal(r->code, 0);
    assert_int_equal(r->term, 2);
}

static void refusals_and_failed_transfers_are_recorded(void **state)
{
    (void)state;
    fake_admin(&f, 1, ADMIN_TRANSFER_TO, "a");
    assert_int_not_equal(last_event(RECORDED_OPERATOR)->code, 0);
    assert_string_equal(last_event(RECORDED_OPERATOR)->text, "cannot transfer leadership to itself");
    fake_become_sequencing_leader(&f);
    fake_admin(&f, 2, ADMIN_TRANSFER, "");
    fake_end_block(&f);
    struct fake_sent s = fake_take(&f, MSG_NODE_CMD);
    fake_node_result(&f, &s, NODE_UNREACHABLE, NODE_DONT_KNOW);
    assert_int_equal(last_event(RECORDED_SEQ_STOP)->code, NODE_UNREACHABLE);
    s = fake_take(&f, MSG_TRANSFER);
    fake_transfer_result(&f, s.request_id, OC_EDEADLINE);
    assert_int_equal(last_event(RECORDED_TRANSFER)->code, OC_EDEADLINE);
    assert_string_equal(last_event(RECORDED_TRANSFER)->text, err_text(OC_EDEADLINE));
}

static void requests_to_consensus_are_recorded_with_their_result(void **state)
{
    struct msg_note note = {.rc = 0, .request = "conductor_removeServer", .params = "[\"b\",0]"};
    struct chan_msg msg = {.type = MSG_NOTE, .body = &note, .body_len = sizeof note, .fd = -1};
    (void)state;
    assert_int_equal(conductor_on_message(f.c, f.now_ns, &msg), 0);
    assert_string_equal(last_event(RECORDED_OPERATOR)->subject, "conductor_removeServer");
    assert_string_equal(last_event(RECORDED_OPERATOR)->text, "[\"b\",0]");
    assert_int_equal(last_event(RECORDED_OPERATOR)->code, 0);
    /* Strings that are not terminated are cut. */
    note.rc = OC_EUNKNOWN;
    memset(note.request, 'r', sizeof note.request);
    memset(note.params, 'p', sizeof note.params);
    memset(note.text, 't', sizeof note.text);
    memset(note.who, 'w', sizeof note.who);
    assert_int_equal(conductor_on_message(f.c, f.now_ns, &msg), 0);
    assert_int_equal(strspn(last_event(RECORDED_OPERATOR)->subject, "r"), SERVER_ID_SIZE - 1);
    assert_int_equal(strspn(last_event(RECORDED_OPERATOR)->text, "t"), TEXT_SIZE - 1);
    assert_int_equal(strspn(last_event(RECORDED_OPERATOR)->detail, "p"), TEXT_SIZE - 1);
    assert_int_equal(strspn(last_event(RECORDED_OPERATOR)->request.by, "w"), WHO_SIZE - 1);
    assert_int_equal(last_event(RECORDED_OPERATOR)->code, OC_EUNKNOWN);
    /* The conductor refuses messages that it does not handle. */
    msg.type = MSG_PERMIT;
    assert_int_equal(conductor_on_message(f.c, f.now_ns, &msg), OC_EPROTO);
}

static void a_stale_head_changes_readiness_only_if_it_lasts(void **state)
{
    (void)state;
    f.more.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG);
    fake_set_head(&f, 10);
    fake_leadership(&f, 1, false, "b");
    fake_heads(&f, 10, 10, NODE_NO);
    fake_set_head(&f, 12);
    fake_heads(&f, 10, 10, NODE_NO);
    assert_int_equal(f.record.reason, READY_UNHEALTHY);
    assert_int_equal(last_event(RECORDED_READY)->code, READY_OK);
    for (unsigned i = 0; i < 11; i++) {
        fake_run_ms(&f, 1000);
        fake_heads(&f, 10, 10, NODE_NO);
    }
    assert_int_equal(last_event(RECORDED_READY)->code, READY_UNHEALTHY);
}

static void membership_changes_are_recorded_once(void **state)
{
    (void)state;
    f.consensus.membership_version = 9;
    f.consensus.servers[1].suffrage = SUFFRAGE_NONVOTER;
    fake_publish(&f);
    fake_run_ms(&f, 300);
    const struct event_record *r = last_event(RECORDED_MEMBERSHIP);
    assert_int_equal(r->count, 9);
    assert_string_equal(r->detail, "a voter, b standby");
    size_t before = f.event_count;
    fake_run_ms(&f, 1000);
    assert_int_equal(f.event_count, before);
}

static void set_silence_ms(uint64_t ms)
{
    f.consensus.servers[1].contact_age_ms = ms;
    fake_publish(&f);
    fake_run_ms(&f, 300);
}

static void an_unreachable_member_is_recorded_once_and_its_return_too(void **state)
{
    (void)state;
    set_silence_ms(100);
    fake_run_ms(&f, 3000);
    set_silence_ms(1900);
    assert_null(fake_last_event(&f, RECORDED_CONTACT));
    set_silence_ms(2600);
    const struct event_record *r = last_event(RECORDED_CONTACT);
    assert_string_equal(r->subject, "b");
    assert_int_equal(r->code, 0);
    size_t before = f.event_count;
    set_silence_ms(UINT64_MAX);
    assert_int_equal(f.event_count, before);
    fake_run_ms(&f, 5000);
    set_silence_ms(10);
    r = last_event(RECORDED_CONTACT);
    assert_int_equal(r->code, 1);
    assert_in_range(r->duration_us, 7000000, 9000000);
}

/* A member counts as silent only after the full time. This starts anew after a suspension or a restart of consensus. */
static void own_outages_make_no_member_unreachable(void **state)
{
    (void)state;
    set_silence_ms(UINT64_MAX);
    assert_null(fake_last_event(&f, RECORDED_CONTACT));
    set_silence_ms(10);
    f.consensus.servers[1].contact_age_ms = 20000;
    fake_publish(&f);
    f.now_ns += UINT64_C(20000000000); /* without a tick */
    fake_run_ms(&f, 300);
    assert_null(fake_last_event(&f, RECORDED_CONTACT));
    set_silence_ms(10);
    fake_worker(&f, ROLE_CONSENSUS, false);
    fake_run_ms(&f, 4000);
    fake_worker(&f, ROLE_CONSENSUS, true);
    set_silence_ms(UINT64_MAX);
    assert_null(fake_last_event(&f, RECORDED_CONTACT));
}

static void a_shutdown_waits_for_its_successor_and_records_it(void **state)
{
    (void)state;
    fake_become_sequencing_leader(&f);
    conductor_begin_shutdown(f.c, f.now_ns);
    fake_end_block(&f);
    struct fake_sent s = fake_take(&f, MSG_NODE_CMD);
    fake_node_result(&f, &s, NODE_OK, NODE_NO);
    s = fake_take(&f, MSG_TRANSFER);
    fake_transfer_result(&f, s.request_id, 0);
    assert_string_equal(last_event(RECORDED_TRANSFER)->detail, "op-conductor is shutting down");
    f.consensus.servers[1].report.sequencing = 1;
    fake_publish(&f);
    fake_run_ms(&f, 100);
    assert_int_equal(last_event(RECORDED_TAKEN_OVER)->code, 0);
    assert_int_equal(f.stop_finished, 1);
}

static void a_conflicting_block_is_recorded(void **state)
{
    (void)state;
    fake_become_sequencing_leader(&f);
    fake_conflict(&f, 8, false);
    const struct event_record *r = last_event(RECORDED_HEAD);
    assert_string_equal(r->subject, "left");
    assert_string_equal(r->text, "consensus head 10, from 8");
    assert_int_equal(last_event(RECORDED_PERMIT)->code, 0);
    fake_conflict(&f, 8, true);
    assert_string_equal(last_event(RECORDED_HEAD)->subject, "ahead");
}

static void a_rewind_is_recorded_with_its_evidence(void **state)
{
    struct msg_head_event m = {.kind = HEAD_REWOUND, .evidence = {EVIDENCE_L1_HASH, 3, {55, {1}}, {55, {2}}, {11, 12}}};
    (void)state;
    memset(m.attesting_voters, 'w', sizeof m.attesting_voters);
    events_note_head(f.c, &m);
    const struct event_record *r = last_event(RECORDED_HEAD);
    assert_string_equal(event_evidence_name(r), "l1_hash");
    assert_true(block_id_equal(&r->evidence.lost, &m.evidence.lost));
    assert_true(block_id_equal(&r->evidence.found, &m.evidence.found));
    assert_int_equal(r->evidence.attesting_count, 2);
    assert_int_equal(r->evidence.voters, 3);
    assert_int_equal(strlen(r->detail), sizeof m.attesting_voters - 1);
    m.evidence.kind = EVIDENCE_NONE;
    m.log_index = 77;
    events_note_head(f.c, &m);
    assert_int_equal(last_event(RECORDED_HEAD)->evidence.log_index, 77);
    assert_false(event_has_evidence(last_event(RECORDED_HEAD)));
}

static void every_action_has_a_name(void **state)
{
    (void)state;
    for (unsigned action = 0; action < DECIDE_ACTION_COUNT; action++) {
        const struct decide_output out = {.action = (enum decide_action)action, .why = "why"};
        events_note_decision(f.c, &(struct decide_input){.failover.target = &f.consensus.servers[1]}, &out);
        assert_string_not_equal(last_event(RECORDED_DECISION)->subject, "");
    }
}

/* ---- health in the log ---- */

#define STALE HEALTH_BIT(HEALTH_UNSAFE_LAG)

static char logged[1 << 17];

static void keep_line(void *ctx, const char *line, size_t len)
{
    (void)ctx;
    const size_t used = strlen(logged);
    assert_true(used + len < sizeof logged);
    memcpy(logged + used, line, len);
    logged[used + len] = '\0';
}

static unsigned count_logged(const char *part)
{
    unsigned count = 0;
    for (const char *at = strstr(logged, part); at != NULL; at = strstr(at + 1, part))
        count++;
    return count;
}

/* The node follows b, and the consensus head is block 10. */
static void set_halt(enum halt_kind kind)
{
    f.opts.unsafe_interval_ms = 10000;
    fake_set_head(&f, 10);
    fake_deliver(&f, MSG_LEADERSHIP,
                 &(struct msg_leadership){
                     .term = 1, .leader_id = "b", .halt_drain = {.halt = kind, .halt_serial = 1, .was_unresumed = 1}});
}

/* Clears the log, and reports one health check per second. */
static void run_checks(unsigned count, uint32_t failing, uint64_t unsafe, uint64_t safe)
{
    const struct msg_health h = {.is_full_check = 1,
                                 .node_reachable = 1,
                                 .node_incarnation = 1,
                                 .healthy = failing == 0,
                                 .reason = failing == 0 ? HEALTH_OK : HEALTH_UNSAFE_LAG,
                                 .failing = failing,
                                 .unsafe_head = fake_block(unsafe),
                                 .unsafe_timestamp = FAKE_WALL_MS / 1000 - 100 + unsafe,
                                 .safe_head = fake_block(safe)};
    logged[0] = '\0';
    log_set_level(LOG_INFO);
    log_set_sink(keep_line, NULL);
    for (unsigned i = 0; i < count; i++) {
        fake_run_ms(&f, 1000);
        fake_publish(&f);
        fake_deliver(&f, MSG_HEALTH, &h);
        f.sent_count = 0;
    }
}

static void a_persistent_fault_is_logged_at_every_check(void **state)
{
    (void)state;
    set_halt(HALT_NONE);
    run_checks(130, STALE, 10, 10);
    assert_int_equal(count_logged("Sequencer is unhealthy"), 130);
    assert_int_equal(count_logged("unsafe head is falling behind"), 130);
    run_checks(1, 0, 10, 10);
    assert_int_equal(count_logged("lvl=error"), 0);
    run_checks(1, STALE, 10, 10);
    assert_int_equal(count_logged("Sequencer is unhealthy"), 1);
}

static void a_halt_logs_no_errors(void **state)
{
    const uint32_t failing = STALE | HEALTH_BIT(HEALTH_SAFE_LAG) | HEALTH_BIT(HEALTH_BOOST_UNHEALTHY);
    (void)state;
    set_halt(HALT_ORDERED);
    run_checks(130, failing, 10, 10);
    assert_int_equal(count_logged("lvl=error"), 0);
    assert_int_equal(count_logged("because the chain is halted"), 1);
    set_halt(HALT_NONE);
    for (uint64_t i = 1; i <= 30; i++) {
        run_checks(1, failing, 10 + 3 * i, 10);
        assert_int_equal(count_logged("lvl=error"), 0);
        assert_int_equal(count_logged("catches up after a halt"), i == 1);
    }
}

static void real_faults_are_logged_during_a_halt(void **state)
{
    static const struct {
        enum health_reason reason;
        uint64_t unsafe, safe;
        const char *text;
    } rows[] = {
        {HEALTH_PEERS, 10, 10, "peer count is below minimum"},
        {HEALTH_EL_PEERS, 10, 10, "the execution client has too few peers"},
        {HEALTH_BOOST_UNREACHABLE, 10, 10, "cannot connect to rollup boost"},
        {HEALTH_SAFE_LAG, 10, 4, "falling behind the safe interval"},
        {HEALTH_UNSAFE_LAG, 4, 4, "falling behind the unsafe interval"},
    };
    (void)state;
    set_halt(HALT_ORDERED);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        run_checks(5, STALE | HEALTH_BIT(rows[i].reason), rows[i].unsafe, rows[i].safe);
        assert_non_null(strstr(logged, rows[i].text));
        assert_int_equal(count_logged("Sequencer is unhealthy"), 5);
    }
}

static void a_stall_after_a_halt_is_an_error(void **state)
{
    (void)state;
    set_halt(HALT_PAUSED);
    run_checks(20, STALE, 10, 10);
    assert_int_equal(count_logged("lvl=error"), 0);
    set_halt(HALT_NONE);
    run_checks(20, STALE, 10, 10);
    assert_int_equal(count_logged("Sequencer is unhealthy"),
                     10); /* after --healthcheck.unsafe-interval without progress */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_takeover_is_recorded_in_order, setup, teardown),
        cmocka_unit_test_setup_teardown(a_starting_consensus_worker_is_not_called_down, setup, teardown),
        cmocka_unit_test_setup_teardown(an_unchanged_state_is_not_recorded_again, setup, teardown),
        cmocka_unit_test_setup_teardown(health_changes_are_recorded_with_their_reason, setup, teardown),
        cmocka_unit_test_setup_teardown(failures_are_recorded_with_what_op_node_said, setup, teardown),
        cmocka_unit_test_setup_teardown(an_operators_transfer_is_recorded_from_request_to_result, setup, teardown),
        cmocka_unit_test_setup_teardown(refusals_and_failed_transfers_are_recorded, setup, teardown),
        cmocka_unit_test_setup_teardown(requests_to_consensus_are_recorded_with_their_result, setup, teardown),
        cmocka_unit_test_setup_teardown(a_stale_head_changes_readiness_only_if_it_lasts, setup, teardown),
        cmocka_unit_test_setup_teardown(membership_changes_are_recorded_once, setup, teardown),
        cmocka_unit_test_setup_teardown(an_unreachable_member_is_recorded_once_and_its_return_too, setup, teardown),
        cmocka_unit_test_setup_teardown(own_outages_make_no_member_unreachable, setup, teardown),
        cmocka_unit_test_setup_teardown(a_conflicting_block_is_recorded, setup, teardown),
        cmocka_unit_test_setup_teardown(a_rewind_is_recorded_with_its_evidence, setup, teardown),
        cmocka_unit_test_setup_teardown(every_action_has_a_name, setup, teardown),
        cmocka_unit_test_setup_teardown(a_shutdown_waits_for_its_successor_and_records_it, setup, teardown),
        cmocka_unit_test_setup_teardown(a_persistent_fault_is_logged_at_every_check, setup, teardown),
        cmocka_unit_test_setup_teardown(a_halt_logs_no_errors, setup, teardown),
        cmocka_unit_test_setup_teardown(real_faults_are_logged_during_a_halt, setup, teardown),
        cmocka_unit_test_setup_teardown(a_stall_after_a_halt_is_an_error, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
