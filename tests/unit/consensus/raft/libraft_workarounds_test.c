/* Each test drives the bare library, first without a workaround and then with it. If the first half fails with another
 * version of libraft, that workaround may have become unnecessary. */
#include "consensus/raft/libraft_workarounds.h"
#include "tests/unit/testing.h"

#include <string.h>

enum { ET = 300, ROUND_MS = 10 * ET, SELF = 1, PEER = 2, SILENT = 3, STANDBY = 4 };

static struct raft r;
static struct raft_update update;
static raft_time now;

static int try_step(struct raft_event event)
{
    event.time = now;
    return raft_step(&r, &event, &update);
}

static void step(struct raft_event event)
{
    assert_int_equal(try_step(event), 0);
}

static void time_out(void)
{
    step((struct raft_event){.type = RAFT_TIMEOUT});
}

static void receive(struct raft_message m)
{
    m.server_id = PEER;
    m.server_address = "2";
    step((struct raft_event){.type = RAFT_RECEIVE, .receive.message = &m});
}

static int start_follower(void **state)
{
    static const char *const ADDRESSES[] = {"", "1", "2", "3", "4"};
    struct raft_snapshot_metadata snapshot = {.index = 1, .term = 1, .configuration_index = 1};
    (void)state;
    now = 1000;
    memset(&r, 0, sizeof r);
    assert_int_equal(raft_init(&r, NULL, NULL, SELF, ADDRESSES[SELF]), 0);
    raft_set_election_timeout(&r, ET);
    raft_set_pre_vote(&r, true);
    raft_set_max_catch_up_round_duration(&r, ROUND_MS);
    for (raft_id id = SELF; id <= STANDBY; id++) {
        const int role = id == STANDBY ? RAFT_STANDBY : RAFT_VOTER;
        assert_int_equal(raft_configuration_add(&snapshot.configuration, id, ADDRESSES[id], role), 0);
    }
    step((struct raft_event){.type = RAFT_START, .start = {.term = 1, .metadata = &snapshot, .start_index = 2}});
    return 0;
}

/* The server campaigns as the target of a leadership transfer. */
static int start_candidate(void **state)
{
    start_follower(state);
    receive((struct raft_message){.type = RAFT_APPEND_ENTRIES, .append_entries.term = 1});
    receive((struct raft_message){.type = RAFT_TIMEOUT_NOW,
                                  .timeout_now = {.term = 1, .last_log_index = 1, .last_log_term = 1}});
    assert_int_equal(raft_state(&r), RAFT_CANDIDATE);
    return 0;
}

static int start_leader(void **state)
{
    start_candidate(state);
    receive((struct raft_message){.type = RAFT_REQUEST_VOTE_RESULT,
                                  .request_vote_result = {.version = 2, .term = 2, .vote_granted = true}});
    assert_int_equal(raft_state(&r), RAFT_LEADER);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    raft_close(&r, NULL);
    return 0;
}

static void hear_quorum_after(raft_time ms)
{
    now += ms;
    receive((struct raft_message){.type = RAFT_APPEND_ENTRIES_RESULT,
                                  .append_entries_result = {.term = 2, .last_log_index = 1}});
}

static unsigned formatted_lines;

static void count_line(struct raft_tracer *tracer, int type, const void *data)
{
    const struct raft_tracer_info *info = data;
    (void)tracer;
    formatted_lines += type == RAFT_TRACER_DIAGNOSTIC && info->diagnostic.message[0] != '\0';
}

static void the_default_tracer_formats_lines(void **state)
{
    struct raft_tracer *tracer = r.tracer;
    const struct raft_tracer original = *tracer;
    (void)state;
    tracer->emit = count_line;
    time_out();
    assert_true(formatted_lines > 0);

    formatted_lines = 0;
    libraft_disable_tracing(&r);
    time_out();
    assert_int_equal(formatted_lines, 0);
    *tracer = original;
}

static struct raft_request_vote retry_election(bool has_workaround)
{
    now = raft_timeout(&r);
    if (has_workaround)
        libraft_retry_with_pre_vote(&r, now);
    time_out();
    assert_int_equal(update.messages.n, 2);
    assert_int_equal(update.messages.batch[0].type, RAFT_REQUEST_VOTE);
    return update.messages.batch[0].request_vote;
}

static void a_partitioned_candidate_inflates_its_term(void **state)
{
    (void)state;
    assert_false(retry_election(false).pre_vote);
    assert_int_equal(raft_current_term(&r), 3);

    assert_true(retry_election(true).pre_vote);
    assert_int_equal(raft_current_term(&r), 3);
}

static void a_failed_transfer_target_keeps_disrupting(void **state)
{
    (void)state;
    assert_true(retry_election(false).disrupt_leader);
    assert_false(retry_election(true).disrupt_leader);
}

static void a_transfer_gets_only_one_election_timeout(void **state)
{
    const struct raft_event transfer = {.type = RAFT_TRANSFER, .transfer.server_id = SILENT};
    (void)state;
    step(transfer);
    hear_quorum_after(ET);
    time_out();
    assert_int_equal(raft_transferee(&r), 0);

    step(transfer);
    for (const raft_time deadline = now + 3 * ET; now < deadline;) {
        hear_quorum_after(ET / 4);
        libraft_apply_transfer_deadline(&r, now, deadline);
        time_out();
        assert_int_equal(raft_transferee(&r), now < deadline ? SILENT : 0);
    }
    assert_int_equal(raft_state(&r), RAFT_LEADER);
}

static void a_leader_that_hears_a_quorum_cannot_step_down(void **state)
{
    (void)state;
    raft_set_election_timeout(&r, 0); /* the most that the public API can do */
    hear_quorum_after(ET);
    time_out();
    assert_int_equal(raft_state(&r), RAFT_LEADER);

    raft_set_election_timeout(&r, ET);
    hear_quorum_after(1);
    libraft_force_step_down(&r, now);
    time_out();
    assert_int_equal(raft_state(&r), RAFT_FOLLOWER);
    assert_int_equal(raft_current_term(&r), 2);
}

static int remove_standby(void)
{
    const struct raft_configuration voters = {.servers = r.configuration.servers, .n = 3};
    struct raft_entry entry = {.term = 2, .type = RAFT_CHANGE};
    assert_int_equal(raft_configuration_encode(&voters, &entry.buf), 0);
    entry.batch = entry.buf.base;
    const int rv = try_step((struct raft_event){.type = RAFT_SUBMIT, .submit = {.entries = &entry, .n = 1}});
    raft_free(entry.batch);
    return rv;
}

static void a_stalled_catch_up_blocks_configuration_changes(void **state)
{
    (void)state;
    step((struct raft_event){.type = RAFT_CATCH_UP, .catch_up.server_id = STANDBY});
    hear_quorum_after(ROUND_MS);
    time_out();
    assert_int_equal(remove_standby(), RAFT_CANTCHANGE);

    libraft_cancel_catch_up(&r);
    assert_int_equal(remove_standby(), 0);
}

static void expect_round(bool is_open)
{
    assert_int_equal(r.leader_state.round_number != 0, is_open);
    assert_int_equal(r.leader_state.round_index != 0, is_open);
    assert_int_equal(r.leader_state.round_start != 0, is_open);
}

/* Only the library's assertions read a stale round, and Debian compiles them out. This test therefore compares the
 * fields with what the library's own timeout leaves behind. */
static void a_cancelled_catch_up_looks_like_one_that_timed_out(void **state)
{
    const struct raft_event catch_up = {.type = RAFT_CATCH_UP, .catch_up.server_id = STANDBY};
    (void)state;
    step(catch_up);
    hear_quorum_after(ROUND_MS + 1);
    time_out();
    expect_round(false);

    step(catch_up);
    expect_round(true);
    libraft_cancel_catch_up(&r);
    expect_round(false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_default_tracer_formats_lines, start_follower, stop),
        cmocka_unit_test_setup_teardown(a_partitioned_candidate_inflates_its_term, start_candidate, stop),
        cmocka_unit_test_setup_teardown(a_failed_transfer_target_keeps_disrupting, start_candidate, stop),
        cmocka_unit_test_setup_teardown(a_transfer_gets_only_one_election_timeout, start_leader, stop),
        cmocka_unit_test_setup_teardown(a_leader_that_hears_a_quorum_cannot_step_down, start_leader, stop),
        cmocka_unit_test_setup_teardown(a_stalled_catch_up_blocks_configuration_changes, start_leader, stop),
        cmocka_unit_test_setup_teardown(a_cancelled_catch_up_looks_like_one_that_timed_out, start_leader, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
