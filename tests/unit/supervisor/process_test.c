/* The whole supervisor with workers and an op-node that misbehave: restart, watchdog, ordered stop, and
 * nothing left running. */
#include "rig.h"
#include "shared/base/err.h"
#include "testing.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Answers SIGTERM; its helper is left to the supervisor. */
#define GOOD_NODE                                                                                                      \
    "trap 'echo node term 0 $$ >>$J; exit 0' TERM; sleep 1000 & echo node helper 0 $! >>$J; echo node up 0 $$ >>$J; "  \
    "while :; do wait; done"
/* Ignores SIGTERM and SIGQUIT, and has a helper in a session of its own. It outlives that helper, but not for ever, in
 * case a broken guardian leaves it behind. */
#define STUBBORN_NODE                                                                                                  \
    "trap '' TERM QUIT; setsid sleep 1000 & echo node helper 0 $! >>$J; echo node up 0 $$ >>$J; wait; exec sleep 300"

/* Needs a second to stop, writes output meanwhile, and notes each SIGTERM. For a start script to run. */
#define SLOW_NODE                                                                                                      \
    "env J=$J sh -c 'trap \"echo node term 0 $$ >>$J; asked=1\" TERM; echo node up 0 $$ >>$J; "                        \
    "while [ -z \"$asked\" ]; do sleep 0.05; done; sleep 1; echo bye; echo node stopped 0 $$ >>$J'"

static int setup(void **state)
{
    static struct rig rig;
    rig_open(&rig);
    *state = &rig;
    return 0;
}

static int teardown(void **state)
{
    rig_close(*state);
    return 0;
}

static void wait_all_ready(struct rig *r)
{
    rig_wait_for(r, "journal", "consensus ready 1");
    rig_wait_for(r, "journal", "healthd ready 1");
    rig_wait_for(r, "journal", "rpcd ready 1");
}

static void stop(struct rig *r, int timeout_ms)
{
    assert_int_equal(kill(r->pid, SIGTERM), 0);
    assert_int_equal(rig_wait_exit(r, timeout_ms), 0);
    rig_check_nothing_left(r);
}

static void starts_and_stops_in_order(void **state)
{
    struct rig *r = *state;
    rig_start(r, GOOD_NODE, NULL, -1);
    wait_all_ready(r);
    rig_wait_for(r, "journal", "node up");
    rig_wait_for(r, "log", "OpConductor started");
    assert_true(rig_position(r, "node up") > rig_position(r, "healthd ready"));
    assert_true(rig_position(r, "node up") > rig_position(r, "rpcd ready"));
    stop(r, RIG_WAIT_MS);
    assert_true(rig_position(r, "node term") < rig_position(r, "rpcd drain"));
    assert_true(rig_position(r, "rpcd drain") < rig_position(r, "healthd drain"));
    assert_true(rig_position(r, "healthd drain") < rig_position(r, "consensus drain"));
}

static void a_killed_worker_comes_back(void **state)
{
    static const char *const roles[] = {"rpcd", "healthd", "consensus"};
    struct rig *r = *state;

    rig_start(r, NULL, NULL, -1);
    wait_all_ready(r);
    for (size_t i = 0; i < sizeof roles / sizeof roles[0]; i++) {
        char line[64];
        snprintf(line, sizeof line, "%s ready 1", roles[i]);
        assert_int_equal(kill(rig_pid(r, line), SIGKILL), 0);
        snprintf(line, sizeof line, "%s ready 2", roles[i]);
        rig_wait_for(r, "journal", line);
    }
    stop(r, RIG_WAIT_MS);
}

static void rpcd_is_given_pages_listeners_and_its_peer(void **state)
{
    struct rig *r = *state;
    rig_start(r, NULL, NULL, -1);
    wait_all_ready(r);
    rig_wait_for(r, "journal", "rpcd peer_up 1");
    rig_wait_for(r, "journal", "consensus peer_up 1");
    rig_wait_for(r, "journal", "rpcd listener 1");
    rig_wait_for(r, "journal", "rpcd page_supervisor_1");
    rig_wait_for(r, "journal", "rpcd page_consensus_1");
    rig_wait_for(r, "journal", "rpcd page_healthd_1");
    /* A new consensus: the old edge ends, a new page and a new edge follow. */
    assert_int_equal(kill(rig_pid(r, "consensus ready 1"), SIGKILL), 0);
    rig_wait_for(r, "journal", "rpcd peer_down 1");
    rig_wait_for(r, "journal", "rpcd page_consensus_2");
    rig_wait_for(r, "journal", "consensus peer_up 2");
    /* A new rpcd gets everything again. */
    assert_int_equal(kill(rig_pid(r, "rpcd ready 1"), SIGKILL), 0);
    rig_wait_for(r, "journal", "consensus peer_down 2");
    rig_wait_for(r, "journal", "rpcd listener 2");
    rig_wait_for(r, "journal", "rpcd page_healthd_1 2");
    rig_wait_for(r, "journal", "rpcd peer_up 2");
    stop(r, RIG_WAIT_MS);
}

static void a_hanging_worker_is_replaced(void **state)
{
    struct rig *r = *state;
    rig_set_behaviour(r, "healthd", "hang");
    rig_start(r, NULL, NULL, -1);
    rig_wait_for(r, "journal", "healthd ready 1");
    rig_set_behaviour(r, "healthd", "");
    rig_wait_for(r, "journal", "healthd ready 2");
    rig_wait_for(r, "log", "it does not answer");
    stop(r, RIG_WAIT_MS);
}

static void a_worker_that_breaks_the_protocol_is_replaced(void **state)
{
    struct rig *r = *state;
    rig_set_behaviour(r, "consensus", "violate");
    rig_start(r, NULL, NULL, -1);
    rig_wait_for(r, "journal", "consensus ready 1");
    rig_set_behaviour(r, "consensus", "");
    rig_wait_for(r, "journal", "consensus ready 2");
    rig_wait_for(r, "log", "it broke the protocol");
    stop(r, RIG_WAIT_MS);
}

static void an_output_flood_blocks_no_process(void **state)
{
    struct rig *r = *state;
    int fds[2];
    /* 20 MB, and nobody reads our output. */
    assert_int_equal(pipe2(fds, O_CLOEXEC), 0);
    rig_set_behaviour(r, "rpcd", "flood");
    rig_start(r, NULL, NULL, fds[1]);
    (void)close(fds[1]);
    rig_wait_for(r, "journal", "rpcd flooded 1");
    rig_wait_for(r, "journal", "healthd ready 1");
    stop(r, RIG_WAIT_MS);
    (void)close(fds[0]);
}

static void a_permanent_exit_stops_everything(void **state)
{
    struct rig *r = *state;
    rig_set_behaviour(r, "consensus", "exit 78");
    rig_start(r, GOOD_NODE, NULL, -1);
    assert_int_equal(rig_wait_exit(r, RIG_WAIT_MS), 78);
    rig_check_nothing_left(r);
    assert_non_null(strstr(rig_read(r, "log"), "Application failed"));
    assert_non_null(strstr(rig_read(r, "log"), "consensus: exit code 78: error: the reason of the test"));
    assert_null(strstr(rig_read(r, "journal"), "consensus started 2"));
}

static void another_build_stops_everything(void **state)
{
    struct rig *r = *state;
    rig_set_behaviour(r, "rpcd", "wrong-build");
    rig_start(r, NULL, NULL, -1);
    assert_int_equal(rig_wait_exit(r, RIG_WAIT_MS), 75);
    rig_check_nothing_left(r);
    assert_non_null(strstr(rig_read(r, "log"), "another-build"));
}

static void a_worker_that_never_starts_is_not_restarted_forever(void **state)
{
    struct rig *r = *state;
    rig_set_behaviour(r, "rpcd", "exit 75");
    rig_start(r, NULL, NULL, -1);
    assert_int_equal(rig_wait_exit(r, RIG_WAIT_MS), 1);
    rig_check_nothing_left(r);
    assert_non_null(strstr(rig_read(r, "journal"), "rpcd started 5"));
    assert_null(strstr(rig_read(r, "journal"), "rpcd started 6"));
}

static void an_op_node_that_dies_is_restarted(void **state)
{
    struct rig *r = *state;
    rig_start(r, GOOD_NODE, NULL, -1);
    rig_wait_for(r, "journal", "node up");
    assert_int_equal(kill(rig_pid(r, "node up"), SIGKILL), 0);
    /* No worker is restarted here. */
    rig_wait_for(r, "log", "incarnation=2");
    stop(r, RIG_WAIT_MS);
}

static void an_op_node_that_ignores_sigterm_is_killed_with_its_helpers(void **state)
{
    struct rig *r = *state;
    rig_start(r, STUBBORN_NODE, "--node.stop-timeout=100ms", -1);
    rig_wait_for(r, "journal", "node up");
    stop(r, RIG_WAIT_MS);
    assert_non_null(strstr(rig_read(r, "log"), "requesting a stack dump"));
}

static void a_second_signal_skips_the_wait(void **state)
{
    struct rig *r = *state;
    /* By itself the stop would take ten minutes. */
    rig_start(r, STUBBORN_NODE, "--node.stop-timeout=10m", -1);
    rig_wait_for(r, "journal", "node up");
    assert_int_equal(kill(r->pid, SIGTERM), 0);
    rig_wait_for(r, "log", "terminating");
    assert_int_equal(kill(r->pid, SIGTERM), 0);
    assert_int_equal(rig_wait_exit(r, RIG_WAIT_MS), 0);
    rig_check_nothing_left(r);
}

static void a_worker_that_ignores_drain_is_killed(void **state)
{
    struct rig *r = *state;
    rig_set_behaviour(r, "rpcd", "stubborn");
    rig_start(r, NULL, NULL, -1);
    wait_all_ready(r);
    stop(r, RIG_WAIT_MS);
    (void)rig_position(r, "rpcd drain");
}

static void nobody_outlives_a_killed_supervisor(void **state)
{
    struct rig *r = *state;
    rig_start(r, GOOD_NODE, NULL, -1);
    wait_all_ready(r);
    rig_wait_for(r, "journal", "node up");
    assert_int_equal(kill(r->pid, SIGKILL), 0);
    assert_int_equal(rig_wait_exit(r, RIG_WAIT_MS), 128 + SIGKILL);
    rig_wait_for(r, "journal", "healthd orphaned"); /* it has a sequencer to stop; the kernel ends the others */
    rig_wait_for(r, "journal", "node term");
    rig_check_nothing_left(r);
}

static void check_one_graceful_stop(struct rig *r)
{
    rig_wait_for(r, "journal", "node stopped");
    const char *term = strstr(rig_read(r, "journal"), "node term");
    assert_non_null(term);
    assert_null(strstr(term + 1, "node term"));
}

#define READER(name) "{ echo " name " reading 0 0 >>$J; exec cat; }"

static void op_node_behind_a_script_gets_one_sigterm_and_its_time(void **state)
{
    static const char *const scripts[] = {
        SLOW_NODE "; exit $?",
        "setsid " SLOW_NODE " & wait",
        "trap : TERM; " SLOW_NODE,
        SLOW_NODE " 2>&1 | " READER("first") " | " READER("second"),
        "trap 'kill $!' TERM; " SLOW_NODE " & wait; wait",
        "trap 'sleep 1; kill $!' TERM; " SLOW_NODE " & wait; wait",
        "(trap 'kill $!' TERM; " SLOW_NODE " & wait; wait); exit $?",
        "mkfifo $J.pipe; " READER("first") " <$J.pipe & exec " SLOW_NODE " >$J.pipe",
    };
    for (size_t i = 0; i < sizeof scripts / sizeof scripts[0]; i++) {
        (void)teardown(state);
        (void)setup(state);
        struct rig *r = *state;
        rig_start(r, scripts[i], NULL, -1);
        rig_wait_for(r, "journal", "node up");
        /* op-node can be up before the shell has started the readers of its output. A stop would then end the shell,
         * and op-node would die of SIGPIPE. */
        if (strstr(scripts[i], "first reading") != NULL)
            rig_wait_for(r, "journal", "first reading");
        if (strstr(scripts[i], "second reading") != NULL)
            rig_wait_for(r, "journal", "second reading");
        stop(r, RIG_WAIT_MS);
        assert_true(rig_position(r, "node stopped") < rig_position(r, "rpcd drain"));
        check_one_graceful_stop(r);
    }
}

static void a_new_supervisor_waits_for_the_op_node_of_a_killed_one(void **state)
{
    struct rig *r = *state;
    rig_start(r, SLOW_NODE "; exit $?", NULL, -1);
    rig_wait_for(r, "journal", "node up");
    assert_int_equal(kill(r->pid, SIGKILL), 0);
    assert_int_equal(rig_wait_exit(r, RIG_WAIT_MS), 128 + SIGKILL);
    rig_start(r, "echo node next 0 $$ >>$J; exec sleep 1000", NULL, -1);
    rig_wait_for(r, "journal", "node next");
    assert_true(rig_position(r, "node stopped") < rig_position(r, "node next"));
    check_one_graceful_stop(r);
    stop(r, RIG_WAIT_MS);
}

static void the_stop_timeout_applies_without_the_supervisor(void **state)
{
    struct rig *r = *state;
    rig_start(r, STUBBORN_NODE, "--node.stop-timeout=100ms", -1);
    rig_wait_for(r, "journal", "node up");
    const pid_t helper = rig_pid(r, "node helper");
    assert_int_equal(kill(r->pid, SIGKILL), 0);
    assert_int_equal(rig_wait_exit(r, RIG_WAIT_MS), 128 + SIGKILL);
    for (int waited_ms = 0; waited_ms < RIG_WAIT_MS && kill(helper, 0) == 0; waited_ms += 10)
        usleep(10000);
    rig_check_nothing_left(r);
}

static void op_node_is_replaced_with_its_guardian(void **state)
{
    struct rig *r = *state;
    rig_start(r, "echo guardian up 0 $PPID >>$J; " STUBBORN_NODE, "--node.stop-timeout=100ms", -1);
    rig_wait_for(r, "journal", "node up");
    assert_int_equal(kill(rig_pid(r, "guardian up"), SIGKILL), 0);
    rig_wait_for(r, "log", "its guardian process was killed");
    rig_wait_for(r, "log", "incarnation=2");
    stop(r, RIG_WAIT_MS);
}

static void a_suspended_guardian_is_resumed(void **state)
{
    struct rig *r = *state;
    rig_start(r, "echo guardian up 0 $PPID >>$J; " GOOD_NODE, NULL, -1);
    rig_wait_for(r, "journal", "node up");
    assert_int_equal(kill(rig_pid(r, "guardian up"), SIGSTOP), 0);
    assert_int_equal(kill(rig_pid(r, "node up"), SIGKILL), 0);
    rig_wait_for(r, "log", "incarnation=2");
    stop(r, RIG_WAIT_MS);
}

static void a_missing_worker_is_named(void **state)
{
    struct rig *r = *state;
    char path[128];
    snprintf(path, sizeof path, "%s/op-conductor-healthd", r->dir);
    assert_int_equal(unlink(path), 0);
    rig_start(r, NULL, NULL, -1);
    assert_int_equal(rig_wait_exit(r, RIG_WAIT_MS), 1);
    assert_non_null(strstr(rig_read(r, "log"), "op-conductor-healthd"));
    assert_non_null(strstr(rig_read(r, "log"), "install all executables together"));
}

static void a_missing_op_node_is_named_before_anything_starts(void **state)
{
    struct rig *r = *state;
    rig_start_program(r, "no-such-op-node");
    assert_int_equal(rig_wait_exit(r, RIG_WAIT_MS), 1);
    assert_non_null(strstr(rig_read(r, "log"), "no-such-op-node"));
    assert_string_equal(rig_read(r, "journal"), "");
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(starts_and_stops_in_order),
        T(a_killed_worker_comes_back),
        T(rpcd_is_given_pages_listeners_and_its_peer),
        T(a_hanging_worker_is_replaced),
        T(a_worker_that_breaks_the_protocol_is_replaced),
        T(an_output_flood_blocks_no_process),
        T(a_permanent_exit_stops_everything),
        T(another_build_stops_everything),
        T(a_worker_that_never_starts_is_not_restarted_forever),
        T(an_op_node_that_dies_is_restarted),
        T(an_op_node_that_ignores_sigterm_is_killed_with_its_helpers),
        T(a_second_signal_skips_the_wait),
        T(a_worker_that_ignores_drain_is_killed),
        T(nobody_outlives_a_killed_supervisor),
        T(op_node_behind_a_script_gets_one_sigterm_and_its_time),
        T(a_new_supervisor_waits_for_the_op_node_of_a_killed_one),
        T(the_stop_timeout_applies_without_the_supervisor),
        T(op_node_is_replaced_with_its_guardian),
        T(a_suspended_guardian_is_resumed),
        T(a_missing_worker_is_named),
        T(a_missing_op_node_is_named_before_anything_starts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
