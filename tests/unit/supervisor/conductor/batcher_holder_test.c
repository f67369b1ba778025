#include "supervisor/conductor/batcher/holder.h"

#include "tests/unit/supervisor/conductor/batcher_fixture.h"

static struct holder h;
static struct batcher_assignment a;
static enum { SILENT, POLLS, LOADS } behaviour;

/* Returns after how many milliseconds the holder has taken `action`, or -1 if it has not within `most_s`. */
static int ms_until(enum holder_action action, int most_s)
{
    for (int ms = 0; ms <= most_s * 1000; ms += 50, f.now_ns += 50 * MS_NS) {
        if (behaviour != SILENT)
            holder_on_calls(&h, &f, &(struct msg_batcher_calls){.loaded_number = behaviour == LOADS ? HEAD : 0});
        const enum holder_action taken = holder_advance(&h, &f, &a).action;
        if (taken == action)
            return ms;
        assert_int_equal(taken, HOLDER_WAIT);
    }
    return -1;
}

static void wait_s(int seconds)
{
    assert_int_equal(ms_until(HOLDER_START, seconds), -1);
}

static int start_idle(void **state)
{
    (void)state;
    reset_facts();
    h = (struct holder){0};
    a = (struct batcher_assignment){1, 1, .reason = ASSIGNED_FIRST, .holder = "a"};
    behaviour = LOADS;
    return 0;
}

static int start_running(void **state)
{
    (void)start_idle(state);
    assert_int_equal(ms_until(HOLDER_START, 0), 0);
    wait_s(1);
    assert_int_equal(h.report.state, BATCHER_RUNNING);
    assert_int_equal(h.report.channel_duration, 1200);
    return 0;
}

static void it_outlasts_the_faults_of_others(void **state)
{
    (void)state;
    f.controls.orders.is_drained = 1;
    f.healthd_up = f.rpcd.is_up = f.node.is_checked = false;
    f.node.health = (struct msg_health){0};
    memset(view, 0, sizeof *view);
    behaviour = SILENT;
    wait_s(600);
    f.cluster.view_valid = false;
    assert_int_equal(ms_until(HOLDER_STOP, 60), 12000);
    holder_on_exit(&h, &f, "killed");
    const uint64_t now_ns = f.now_ns;
    reset_facts();
    f.now_ns = now_ns;
    view->leader_id[0] = '\0';
    wait_s(60);
    view->leader_id[0] = 'b';
    assert_int_equal(ms_until(HOLDER_START, 0), 0);
}

static void it_is_killed_when_unwanted_or_outdated(void **state)
{
    enum { MOVED, STOPPED, WITHHELD, SHUTDOWN, REMOVED, SUPERSEDED, DIVERGED, RESTARTED, DISCARD, FORK, COUNT };
    for (int i = 0; i < COUNT; i++) {
        (void)start_running(state);
        a.holder[0] = i == MOVED ? 'b' : 'a';
        view->is_batcher_stopped = i == STOPPED;
        view->withholds_blocks = i == WITHHELD;
        f.controls.is_shutting_down = i == SHUTDOWN;
        view->servers[0].id[0] = i == REMOVED ? 'x' : 'a';
        view->leader_id[0] = '\0';
        view->other_cluster.height = i == SUPERSEDED ? HEAD + 2 : HEAD + 1;
        f.position.kind = i == DIVERGED ? POSITION_DIVERGED : POSITION_ON_CHAIN;
        a.run = i == RESTARTED ? 2 : 1;
        h.has_discarded_blocks = i == DISCARD;
        f.node.health.outlook.rules.forks[0].time_s = i == FORK ? 7 : 0;
        if (ms_until(HOLDER_STOP, 0) != 0)
            fail_msg("case %d runs on", i);
        holder_on_exit(&h, &f, "killed");
        if (ms_until(HOLDER_START, 60) != (i >= RESTARTED ? 0 : -1) || h.failures != 0)
            fail_msg("case %d, after the kill", i);
    }
}

static void restarts_back_off_and_recover(void **state)
{
    static const int delays_ms[] = {250, 500, 1000, 2000, 4000, 8000, 16000, 30000, 30000};
    (void)state;
    for (size_t i = 0; i < sizeof delays_ms / sizeof *delays_ms; i++) {
        holder_on_exit(&h, &f, "exit code 0");
        assert_int_equal(ms_until(HOLDER_START, 60), delays_ms[i]);
        assert_int_equal(h.report.state, i < 2 ? BATCHER_STARTING : BATCHER_FAILING);
        assert_string_equal(h.report.failure, "exit code 0");
    }
    wait_s(121);
    assert_int_equal(h.report.state, BATCHER_RUNNING);
    assert_string_equal(h.report.failure, "");
    holder_on_exit(&h, &f, "exit code 0");
    assert_int_equal(ms_until(HOLDER_START, 60), 250);
}

static void an_exit_without_a_source_is_no_fault(void **state)
{
    (void)state;
    f.node.health.node_reachable = 0;
    holder_on_exit(&h, &f, "exit code 1");
    wait_s(1000);
    assert_int_equal(h.report.state, BATCHER_WAITING);
    assert_int_equal(h.failures, 0);
}

static void it_does_not_post_what_op_node_is_still_deriving(void **state)
{
    view->marks.safe = SAFE + 1;
    f.node.health.derived_l1 = f.node.health.outlook.l1_number = L1_HEAD - 3600;
    assert_int_equal(holder_find_fitness(&f), FITNESS_SOURCE_BEHIND);
    assert_int_equal(ms_until(HOLDER_START, 1000), 600000);
    /* An L1 reorg has dropped the batch. */
    (void)start_idle(state);
    view->marks.safe = SAFE + 1;
    assert_int_equal(ms_until(HOLDER_START, 0), 0);
}

static void faults_are_told_apart(void **state)
{
    set_safe(SAFE, 1200);
    wait_s(3600);
    assert_int_equal(h.report.state, BATCHER_RUNNING);
    set_safe(SAFE, 1201);
    wait_s(239);
    assert_int_equal(h.report.state, BATCHER_RUNNING);
    wait_s(2);
    assert_int_equal(h.report.state, BATCHER_NOT_LANDING);
    set_safe(SAFE + 1, 1201);
    wait_s(0);
    assert_int_equal(h.report.state, BATCHER_RUNNING);

    (void)start_running(state);
    behaviour = POLLS;
    wait_s(600);
    assert_int_equal(h.report.state, BATCHER_RUNNING);
    set_head(HEAD + 1);
    wait_s(61);
    assert_int_equal(h.report.state, BATCHER_NOT_LOADING);
    behaviour = SILENT;
    assert_in_range(ms_until(HOLDER_STOP, 100), 59900, 60000);
    assert_int_equal(h.failures, 2);
}

static void a_flush_waits_for_its_block_and_ends(void **state)
{
    (void)state;
    set_head(HEAD + 1);
    a.flush_number = HEAD + 1;
    assert_int_equal(ms_until(HOLDER_FLUSH, 10), -1);
    a.flush_number = HEAD;
    assert_int_equal(ms_until(HOLDER_FLUSH, 0), 0);
    for (int i = 0; i < 4; i++)
        assert_int_equal(ms_until(HOLDER_FLUSH, 100), 48000);
    assert_int_equal(ms_until(HOLDER_FLUSH, 1000), -1);
    assert_int_equal(h.report.state, BATCHER_NOT_LANDING);
    /* A halted chain has the same head at the next request. */
    a.serial++;
    assert_int_equal(ms_until(HOLDER_FLUSH, 0), 0);
    a.flush_number = SAFE;
    a.serial++;
    memset(view, 0, sizeof *view);
    assert_int_equal(ms_until(HOLDER_FLUSH, 100), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(it_outlasts_the_faults_of_others, start_running),
        cmocka_unit_test(it_is_killed_when_unwanted_or_outdated),
        cmocka_unit_test_setup(restarts_back_off_and_recover, start_running),
        cmocka_unit_test_setup(an_exit_without_a_source_is_no_fault, start_running),
        cmocka_unit_test_setup(it_does_not_post_what_op_node_is_still_deriving, start_idle),
        cmocka_unit_test_setup(faults_are_told_apart, start_running),
        cmocka_unit_test_setup(a_flush_waits_for_its_block_and_ends, start_running),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
