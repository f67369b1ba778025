#include "supervisor/check/check_kernel.h"

#include "shared/base/log.h"
#include "shared/worker/kernel_support.h"
#include "supervisor/process/pid_fd.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>

static const char *landlock_advice(int rc)
{
    if (rc == -EOPNOTSUPP)
        return "add landlock to the kernel's boot parameter lsm=";
    return "Landlock requires Linux 5.13 with CONFIG_SECURITY_LANDLOCK, and no container or emulator that blocks its "
           "system calls";
}

/* Logs the Landlock features that this kernel lacks. The level is only INFO, because most kernels in use lack at least
 * one. */
static void log_older_landlock(int version, const char *kernel)
{
    static const struct {
        int version;
        const char *text;
    } parts[] = {
        {KERNEL_LANDLOCK_TRUNCATE, "truncating files (Linux 6.2)"},
        {KERNEL_LANDLOCK_PORTS, "TCP ports (Linux 6.7)"},
        {KERNEL_LANDLOCK_SCOPES, "signals and abstract sockets (Linux 6.12)"},
        {KERNEL_LANDLOCK_UNIX_SOCKETS, "Unix sockets (Linux 7.1)"},
    };
    char missing[256] = "";
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        const size_t at = strlen(missing);
        if (version < parts[i].version)
            snprintf(missing + at, sizeof missing - at, "%s%s", at > 0 ? ", " : "", parts[i].text);
    }
    if (missing[0] != '\0')
        LOG_INFO("This kernel's Landlock lacks some limits for the workers' sandbox", LOG_S("missing", missing),
                 LOG_S("kernel", kernel));
}

int kernel_check(char *error, size_t error_size)
{
    struct utsname name = {.release = "?"};
    (void)uname(&name);
    int rc = pid_fd_check_kernel();
    if (rc < 0) {
        snprintf(error, error_size,
                 "cannot watch processes with pidfds: op-conductor needs Linux 5.4 or later, and a container must "
                 "allow pidfd_open and pidfd_send_signal. This is Linux %s",
                 name.release);
        return rc;
    }
    rc = kernel_find_landlock();
    if (rc < 0)
        LOG_WARN("Workers can open all files of their users and connect to all ports, because Landlock is missing",
                 LOG_S("advice", landlock_advice(rc)), LOG_S("kernel", name.release), LOG_E(rc));
    else
        log_older_landlock(rc, name.release);
    rc = kernel_find_seccomp();
    if (rc < 0)
        LOG_WARN("Workers can make all system calls, because seccomp is missing",
                 LOG_S("advice", "seccomp requires a kernel with CONFIG_SECCOMP_FILTER, and no emulator"),
                 LOG_S("kernel", name.release), LOG_E(rc));
    return 0;
}
