/* Runs a command as if the kernel were older: older-kernel LACK[,LACK...] COMMAND...
 *
 * A lack is NAME=ERRNO for a system call that fails, subreaper, ipv6, or landlock=VERSION. */
#include <errno.h>
#include <linux/landlock.h>
#include <pthread.h>
#include <seccomp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define CANNOT_PRETEND 77

static long landlock_version;
static pid_t command;

static int lack_prctl(scmp_filter_ctx filter, scmp_datum_t option)
{
    return seccomp_rule_add(filter, SCMP_ACT_ERRNO(EINVAL), SCMP_SYS(prctl), 1, SCMP_A0(SCMP_CMP_EQ, option));
}

static int add_lack(scmp_filter_ctx filter, char *lack)
{
    const char *name = strsep(&lack, "=");
    const long number = lack != NULL ? strtol(lack, NULL, 10) : ENOSYS;
    if (strcmp(name, "landlock") == 0) {
        landlock_version = number;
        return seccomp_rule_add(filter, SCMP_ACT_NOTIFY, SCMP_SYS(landlock_create_ruleset), 1,
                                SCMP_A2(SCMP_CMP_EQ, LANDLOCK_CREATE_RULESET_VERSION));
    }
    if (strcmp(name, "ipv6") == 0)
        return seccomp_rule_add(filter, SCMP_ACT_ERRNO(EAFNOSUPPORT), SCMP_SYS(socket), 1,
                                SCMP_A0(SCMP_CMP_EQ, AF_INET6));
    if (strcmp(name, "subreaper") == 0)
        return lack_prctl(filter, PR_SET_CHILD_SUBREAPER);
    int rc = seccomp_rule_add(filter, SCMP_ACT_ERRNO((uint32_t)number), seccomp_syscall_resolve_name(name), 0);
    if (rc == 0 && strcmp(name, "seccomp") == 0) /* the older way to set a filter */
        rc = lack_prctl(filter, PR_SET_SECCOMP);
    return rc;
}

/* A filter alone can only make a call fail. */
static void *tell_version(void *filter)
{
    struct seccomp_notif *question;
    struct seccomp_notif_resp *answer;
    if (seccomp_notify_alloc(&question, &answer) != 0)
        _exit(CANNOT_PRETEND);
    for (;;) {
        memset(question, 0, sizeof *question);
        if (seccomp_notify_receive(seccomp_notify_fd(filter), question) != 0)
            continue;
        *answer = (struct seccomp_notif_resp){.id = question->id, .val = landlock_version};
        (void)seccomp_notify_respond(seccomp_notify_fd(filter), answer);
    }
    return NULL;
}

static void pass_on(int sig)
{
    (void)kill(command, sig);
}

int main(int argc, char *argv[])
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    pthread_t thread;
    int status = 0, rc = argc > 2 && filter != NULL ? 0 : -EINVAL;
    for (char *lack; rc == 0 && (lack = strsep(&argv[1], ",")) != NULL;)
        rc = add_lack(filter, lack);
    if (rc != 0) {
        fprintf(stderr, "usage: older-kernel LACK[,LACK...] COMMAND...\n");
        return 2;
    }
    if (seccomp_load(filter) != 0)
        return CANNOT_PRETEND;
    command = fork();
    if (command == 0) {
        (void)execvp(argv[2], argv + 2);
        _exit(127);
    }
    if (command < 0 || (landlock_version > 0 && pthread_create(&thread, NULL, tell_version, filter) != 0))
        return 2;
    (void)signal(SIGTERM, pass_on);
    (void)waitpid(command, &status, 0);
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}
