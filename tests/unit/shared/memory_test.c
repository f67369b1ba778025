/* Checks, from child processes, who can read the memory of a process. */
#include "testing.h"

#include "shared/worker/memory_policy.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define NOBODY 65534

/* The exit code of fn(arg) in a child process. */
static int run(int (*fn)(const void *arg), const void *arg)
{
    int status = -1;
    pid_t pid = fork();
    if (pid == 0)
        _exit(fn(arg));
    assert_true(pid > 0);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* Bits: 1 memory through /proc, 2 by system call, 4 the list of files. */
static int inspect_process(const void *arg)
{
    pid_t pid = *(const pid_t *)arg;
    char path[64], byte;
    static char target;
    const struct iovec here = {&byte, 1}, there = {&target, 1};
    int found = 0;
    snprintf(path, sizeof path, "/proc/%d/mem", (int)pid);
    found |= open(path, O_RDWR) >= 0 ? 1 : 0;
    found |= process_vm_readv(pid, &here, 1, &there, 1, 0) == 1 ? 2 : 0;
    snprintf(path, sizeof path, "/proc/%d/fd/0", (int)pid);
    found |= access(path, R_OK) == 0 ? 4 : 0;
    return found;
}

/* As root everything is open, so this is somebody else, whose memory a change of user has closed for the moment. */
static int run_inspected_process(const void *arg)
{
    pid_t self = getpid();
    if (geteuid() == 0 && (setresgid(NOBODY, NOBODY, NOBODY) < 0 || setresuid(NOBODY, NOBODY, NOBODY) < 0))
        return 100;
    (void)prctl(PR_SET_DUMPABLE, 1, 0, 0, 0);
    (void)prctl(PR_SET_PTRACER, PR_SET_PTRACER_ANY, 0, 0, 0); /* where Yama would do our work */
    if (*(const bool *)arg)
        memory_forbid_dumps();
    return run(inspect_process, &self);
}

static void memory_is_closed_to_its_own_user(void **state)
{
    bool no = false, yes = true;
    (void)state;
    assert_true((run(run_inspected_process, &no) & 3) != 0); /* else this test proves nothing */
    assert_int_equal(run(run_inspected_process, &yes), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(memory_is_closed_to_its_own_user),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
