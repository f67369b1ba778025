/* The limits of a worker, tried from a child process. tests/sandbox tries more, in the real workers. */
#include "../testing.h"

#include "shared/sandbox/sandbox_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define HAS_NO_LANDLOCK 77
#define LANDLOCK_WITH_UNIX_SOCKETS 9

static void urls(void **state)
{
    static const struct {
        const char *url;
        bool needs_files;
        uint16_t port;
    } rows[] = {
        {"http://127.0.0.1:9545", false, 9545},  {"http://127.0.0.1", false, 80},
        {"http://127.0.0.1/path:1", false, 80},  {"http://user:password@10.0.0.1:8545/path", false, 8545},
        {"http://[::1]:9545", false, 9545},      {"http://[::1]/", false, 80},
        {"http://op-node:9545", true, 9545},     {"http://localhost", true, 80},
        {"https://127.0.0.1", true, 443}, /* certificates */
        {"https://op-node:1/?a=b@c:2", true, 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        uint16_t port;
        assert_int_equal(sandbox_url_needs_files(rows[i].url, &port), rows[i].needs_files);
        assert_int_equal(port, rows[i].port);
    }
}

static bool opens(const char *dir, const char *name, int flags)
{
    char path[256];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    return open(path, flags | O_CLOEXEC, 0600) >= 0;
}

/* Bits: what goes wrong in a process that may keep files in `dir`/own only. */
static int use_files(const char *dir)
{
    char own[128];
    char *const argv[] = {"false", NULL};
    snprintf(own, sizeof own, "%s/own", dir);
    const struct sandbox_limits limits = {.reads_system = true, .directory = own};
    (void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    int found = 0, rc = sandbox_limit_files_and_ports(&limits);
    if (rc == -ENOSYS || rc == -EOPNOTSUPP)
        return HAS_NO_LANDLOCK;
    found |= rc != 0 || !opens(own, "new", O_RDWR | O_CREAT) ? 1 : 0;
    found |= !opens("/etc", "passwd", O_RDONLY) ? 2 : 0;
    found |= opens("/etc", "passwd", O_RDWR) ? 4 : 0;
    found |= opens(dir, "other", O_RDONLY) ? 8 : 0;
    found |= opens(dir, "new", O_WRONLY | O_CREAT) ? 16 : 0;
    (void)execv("/bin/false", argv); /* would fail the test */
    return found;
}

static void only_its_own_files(void **state)
{
    char dir[] = "/tmp/sandbox_test.XXXXXX", command[64];
    int status = -1;
    (void)state;
    assert_non_null(mkdtemp(dir));
    assert_true(opens(dir, "other", O_RDWR | O_CREAT));
    snprintf(command, sizeof command, "%s/own", dir);
    assert_int_equal(mkdir(command, 0700), 0);
    pid_t pid = fork();
    if (pid == 0)
        _exit(use_files(dir));
    assert_int_equal(waitpid(pid, &status, 0), pid);
    snprintf(command, sizeof command, "rm -r %s", dir);
    assert_int_equal(system(command), 0);
    if (WEXITSTATUS(status) == HAS_NO_LANDLOCK) {
        print_message("skipped: this kernel has no Landlock\n");
        skip();
    }
    assert_int_equal(status, 0);
}

static struct sockaddr_un socket_in(const char *dir, const char *name)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "%s/%s", dir, name);
    return address;
}

static int listen_at(struct sockaddr_un address)
{
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(fd, 1), 0);
    return fd;
}

static bool connects_to(struct sockaddr_un address)
{
    return connect(socket(AF_UNIX, SOCK_STREAM, 0), (struct sockaddr *)&address, sizeof address) == 0;
}

static void run_in(const char *dir, const char *command)
{
    char line[128];
    snprintf(line, sizeof line, "cd %s && %s", dir, command);
    assert_int_equal(system(line), 0);
}

/* The server makes its directory anew after the sandbox was entered. */
static void only_sockets_near_its_own(void **state)
{
    char dir[] = "/tmp/sandbox_test.XXXXXX", byte = 0;
    int status = -1, pair[2];
    (void)state;
    if (syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION) < LANDLOCK_WITH_UNIX_SOCKETS)
        skip();
    assert_non_null(mkdtemp(dir));
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
    run_in(dir, "mkdir -p run/geth");
    const struct sockaddr_un own = socket_in(dir, "run/geth/geth.ipc"), other = socket_in(dir, "other.ipc");
    pid_t pid = fork();
    if (pid == 0) {
        (void)close(pair[0]);
        sandbox_enter(&(struct sandbox_needs){.urls = {own.sun_path}});
        if (write(pair[1], &byte, 1) != 1 || read(pair[1], &byte, 1) != 1)
            _exit(1);
        _exit((connects_to(own) ? 0 : 2) | (connects_to(other) ? 4 : 0) | (opens("/etc", "passwd", O_RDONLY) ? 8 : 0));
    }
    (void)close(pair[1]);
    assert_int_equal(read(pair[0], &byte, 1), 1);
    run_in(dir, "rmdir run/geth && mkdir run/geth");
    const int own_fd = listen_at(own), other_fd = listen_at(other);
    assert_int_equal(write(pair[0], &byte, 1), 1);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    (void)close(own_fd);
    (void)close(other_fd);
    (void)close(pair[0]);
    run_in(dir, "rm -r run other.ipc");
    assert_int_equal(rmdir(dir), 0);
    assert_int_equal(status, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(urls), cmocka_unit_test(only_its_own_files),
                                       cmocka_unit_test(only_sockets_near_its_own)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
