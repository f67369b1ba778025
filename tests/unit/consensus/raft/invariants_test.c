/* The driver's invariants abort when its state is corrupt, but not when a peer asks it to violate them. */
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/raft/driver_rig.h"
#include "tests/unit/testing.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

static void expect_abort(struct world *w, uint64_t from, struct wire_msg m, const char *rule)
{
    char line[1024] = "";
    int fds[2], status;
    assert_int_equal(pipe(fds), 0);
    fflush(NULL);
    const pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        prctl(PR_SET_DUMPABLE, 0);
        dup2(fds[1], STDOUT_FILENO);
        receive(w, from, m);
        _exit(0);
    }
    close(fds[1]);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
    assert_true(read(fds[0], line, sizeof line - 1) > 0);
    assert_non_null(strstr(line, rule));
    close(fds[0]);
    end(w);
}

static struct world *start_with_vote(void)
{
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, 2, vote(5, 2, 1, 1, false)), 0);
    assert_int_equal(w->saved_vote, 2);
    return w;
}

static void the_commit_index_never_falls(void **state)
{
    struct world *w = start(3, 0);
    struct wire_msg commit = append(2, 1, 1, change_entry(2, 3)), stale = append(2, 1, 1, NULL);
    (void)state;
    commit.append.leader_commit = 2;
    stale.append.leader_commit = 3; /* the bare library would set its commit index to 1 */
    assert_int_equal(receive(w, 2, commit), 0);
    assert_int_equal(receive(w, 2, stale), 0);

    struct wire_msg conflict = {.kind = WIRE_INSTALL_SNAPSHOT, .term = 2, .install = {snapshot_new(), 1}};
    struct snapshot *s = conflict.install.snapshot;
    s->membership = members(3);
    s->index = s->membership.index = 1;
    s->term = 2;
    assert_int_equal(receive(w, 2, conflict), OC_EPROTO);
    assert_int_equal(driver_view(w->driver).commit_index, 2);

    w->driver->raft.commit_index = 1;
    expect_abort(w, 2, append(2, 2, 2, NULL), "the commit index never falls");
}

static void a_server_casts_one_vote_per_term(void **state)
{
    struct world *w = start_with_vote();
    (void)state;
    assert_int_equal(receive(w, 3, vote(5, 3, 1, 1, false)), 0);
    assert_int_equal(w->saved_vote, 2);

    w->driver->raft.voted_for = 0;
    expect_abort(w, 3, vote(5, 3, 1, 1, false), "one vote per term");
}

static void the_term_never_falls(void **state)
{
    struct world *w = start_with_vote();
    (void)state;
    assert_int_equal(receive(w, 3, vote(4, 3, 1, 1, false)), 0);
    assert_int_equal(w->saved_term, 5);

    w->driver->raft.current_term = 3;
    expect_abort(w, 3, vote(4, 3, 1, 1, false), "the term never falls");
}

static void a_vote_is_durable_before_it_is_sent(void **state)
{
    struct world *w = start_with_vote();
    (void)state;
    w->driver->relaxed_vote.granting = true;
    expect_abort(w, 3, vote(5, 3, 1, 1, false), "a vote is durable");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_commit_index_never_falls),
        cmocka_unit_test(a_server_casts_one_vote_per_term),
        cmocka_unit_test(the_term_never_falls),
        cmocka_unit_test(a_vote_is_durable_before_it_is_sent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
