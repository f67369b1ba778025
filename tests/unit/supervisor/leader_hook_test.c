/* The leader-change hook with a real shell and a made-up clock. */
#include "supervisor/notify/leader_hook.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static struct leader_hook hook;
static struct msg_leadership leadership;
static uint64_t now_ns;
static bool is_stopping;
static int log_fds[2];

/* This node is "a". The command hangs if "hang" leads. */
static int setup(void **state)
{
    static const struct options opts = {
        .server_id = "a",
        .leader_hook = "echo $CONDUCTOR_PREVIOUS_LEADER-$CONDUCTOR_LEADER $CONDUCTOR_TERM $CONDUCTOR_IS_LEADER;"
                       "[ \"$CONDUCTOR_LEADER\" != hang ] || sleep 20"};
    char error[256];
    (void)state;
    is_stopping = false;
    assert_int_equal(pipe2(log_fds, O_NONBLOCK), 0);
    return leader_hook_init(&hook, &opts, (char *const[]){NULL}, loop_new(), output_new(log_fds[1], 65536), error,
                            sizeof error);
}

static int teardown(void **state)
{
    (void)state;
    loop_free(hook.loop);
    output_free(hook.out);
    return close(log_fds[0]) | close(log_fds[1]);
}

static void lead(const char *id, uint64_t term)
{
    leadership = (struct msg_leadership){.term = term, .leader_ready = strcmp(id, "a") == 0};
    snprintf(leadership.leader_id, sizeof leadership.leader_id, "%s", id);
    leader_hook_tick(&hook, &leadership, is_stopping, now_ns);
}

/* Turns the loop until no command runs, or one hangs. */
static void expect(const char *wanted)
{
    char got[256] = "";
    for (unsigned i = 0; i < 1000 && strstr(got, "-hang") == NULL && (i == 0 || hook.process.pid != 0); i++) {
        assert_int_equal(loop_turn(hook.loop, 0, 10 * MS_NS), 0);
        leader_hook_tick(&hook, &leadership, is_stopping, now_ns);
        (void)output_flush(hook.out);
        (void)!read(log_fds[0], got + strlen(got), sizeof got - 1 - strlen(got));
    }
    assert_string_equal(got, wanted);
}

static void a_hanging_command_is_killed_and_the_newest_leader_is_reported(void **state)
{
    (void)state;
    lead("hang", 1);
    expect("[hook] -hang 1 false\n");
    lead("b", 2);
    lead("a", 3);
    now_ns += HOOK_LIMIT_NS;
    expect("[hook] hang-a 3 true\n");
    lead("a", 5);
    expect("[hook] a-a 5 true\n");
}

static void after_an_unclean_end_the_hook_runs_without_a_leader(void **state)
{
    (void)state;
    lead("", 0);
    now_ns += HOOK_NO_LEADER_NS;
    expect("");
    leader_hook_note_unclean_end(&hook, now_ns);
    expect("");
    now_ns += HOOK_NO_LEADER_NS;
    expect("[hook] - 0 false\n");
    now_ns += HOOK_NO_LEADER_NS;
    expect("");
}

static void only_a_lasting_lack_of_a_leader_runs_the_hook(void **state)
{
    (void)state;
    lead("b", 1);
    expect("[hook] -b 1 false\n");
    lead("", 2);
    expect("");
    now_ns += HOOK_NO_LEADER_NS;
    expect("[hook] b- 1 false\n");
}

static void a_stop_waits_briefly_and_reports_the_newest_leader(void **state)
{
    (void)state;
    lead("hang", 1);
    expect("[hook] -hang 1 false\n");
    lead("b", 2);
    is_stopping = true;
    lead("", 0);
    now_ns += HOOK_STOP_LIMIT_NS;
    expect("[hook] hang-b 2 false\n");
}

static void a_stopping_leader_runs_the_hook(void **state)
{
    (void)state;
    lead("a", 1);
    expect("[hook] -a 1 true\n");
    is_stopping = true;
    expect("[hook] a- 1 false\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_hanging_command_is_killed_and_the_newest_leader_is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(only_a_lasting_lack_of_a_leader_runs_the_hook, setup, teardown),
        cmocka_unit_test_setup_teardown(a_stop_waits_briefly_and_reports_the_newest_leader, setup, teardown),
        cmocka_unit_test_setup_teardown(after_an_unclean_end_the_hook_runs_without_a_leader, setup, teardown),
        cmocka_unit_test_setup_teardown(a_stopping_leader_runs_the_hook, setup, teardown),
    };
    return cmocka_run_group_tests_name("leader_hook", tests, NULL, NULL);
}
