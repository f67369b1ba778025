/* Limits the system calls of this process with seccomp. A call that is not on the allowlists fails with ENOSYS, as if
 * the kernel were too old to have it. The C library then falls back to an older system call where it can, whereas it
 * would treat EPERM as fatal. */
#include "shared/sandbox/sandbox_internal.h"

#include "shared/base/io_priority.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define CALL(name) SCMP_SYS(name)
#define SOCKET_TYPE_BITS 0xf /* The mask that removes SOCK_CLOEXEC and SOCK_NONBLOCK from a socket type. */

/* The calls that every worker may make: memory, threads, time, and I/O on open descriptors. The stat calls are
 * included, because reading a file's metadata is harmless. */
/* clang-format off */
static const int for_all[] = {
    CALL(brk), CALL(mmap), CALL(munmap), CALL(mprotect), CALL(mremap), CALL(madvise), CALL(memfd_create),
    CALL(ftruncate), CALL(fallocate),
    CALL(futex), CALL(set_robust_list), CALL(rseq), CALL(membarrier), CALL(sched_yield), CALL(sched_getaffinity),
    CALL(getcpu), CALL(setpriority), CALL(exit), CALL(exit_group),
    CALL(getpid), CALL(gettid), CALL(getppid), CALL(getuid), CALL(geteuid), CALL(getgid), CALL(getegid),
    CALL(uname), CALL(sysinfo), CALL(getrusage), CALL(getrandom),
    CALL(rt_sigaction), CALL(rt_sigprocmask), CALL(rt_sigreturn), CALL(sigaltstack), CALL(restart_syscall),
    CALL(clock_gettime), CALL(clock_getres), CALL(clock_nanosleep), CALL(nanosleep), CALL(gettimeofday),
    CALL(time),
    CALL(read), CALL(readv), CALL(pread64), CALL(preadv), CALL(write), CALL(writev), CALL(pwrite64), CALL(pwritev),
    CALL(lseek), CALL(close), CALL(dup), CALL(dup2), CALL(dup3), CALL(fcntl),
    CALL(fstat), CALL(stat), CALL(lstat), CALL(newfstatat), CALL(statx), CALL(getdents64), CALL(pipe), CALL(pipe2),
    CALL(eventfd2),
    CALL(poll), CALL(ppoll), CALL(select), CALL(pselect6), CALL(epoll_create1), CALL(epoll_ctl), CALL(epoll_wait),
    CALL(epoll_pwait), CALL(epoll_pwait2),
    CALL(recvfrom), CALL(recvmsg), CALL(recvmmsg), CALL(sendto), CALL(sendmsg), CALL(sendmmsg), CALL(getsockopt),
    CALL(getsockname), CALL(getpeername), CALL(shutdown),
};
/* clang-format on */
static const int to_serve[] = {CALL(listen), CALL(accept), CALL(accept4)};
static const int to_connect[] = {CALL(connect)};
/* The calls for reading files. bind is included because getaddrinfo binds a netlink socket to list the local
 * addresses. */
static const int to_open_files[] = {CALL(open),     CALL(openat),     CALL(access),  CALL(faccessat), CALL(faccessat2),
                                    CALL(readlink), CALL(readlinkat), CALL(fstatfs), CALL(statfs),    CALL(bind)};
static const int to_store_files[] = {CALL(mkdir),    CALL(mkdirat),   CALL(unlink), CALL(unlinkat),  CALL(rename),
                                     CALL(renameat), CALL(renameat2), CALL(fsync),  CALL(fdatasync), CALL(flock)};

/* A system call that is allowed only if argument `index`, masked with `mask`, equals `value`. */
struct checked_call {
    int number;
    unsigned index;
    uint64_t mask, value;
};

static int allow_calls(scmp_filter_ctx filter, const int *calls, size_t count)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < count; i++)
        if (calls[i] >= 0) /* A negative number means that this architecture has no such call. */
            rc = seccomp_rule_add(filter, SCMP_ACT_ALLOW, calls[i], 0);
    return rc;
}

static int allow_checked(scmp_filter_ctx filter, const struct checked_call *call)
{
    const struct scmp_arg_cmp check = {
        .arg = call->index, .op = SCMP_CMP_MASKED_EQ, .datum_a = call->mask, .datum_b = call->value};
    return seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, call->number, 1, &check);
}

/* Allows the system call `number`, which is socket or socketpair, for one address family and socket type. */
static int allow_socket(scmp_filter_ctx filter, int number, int family, int type)
{
    const struct scmp_arg_cmp checks[] = {
        {.arg = 0, .op = SCMP_CMP_MASKED_EQ, .datum_a = UINT32_MAX, .datum_b = (uint64_t)family},
        {.arg = 1, .op = SCMP_CMP_MASKED_EQ, .datum_a = SOCKET_TYPE_BITS, .datum_b = (uint64_t)type},
    };
    return seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, number, 2, checks);
}

/* Allows IPv4 and IPv6 sockets. UDP is allowed only for workers that resolve host names, because Landlock cannot limit
 * where datagrams go. */
static int allow_internet(scmp_filter_ctx filter, bool has_datagrams)
{
    static const int families[] = {AF_INET, AF_INET6};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < 2; i++) {
        rc = allow_socket(filter, CALL(socket), families[i], SOCK_STREAM);
        if (rc == 0 && has_datagrams)
            rc = allow_socket(filter, CALL(socket), families[i], SOCK_DGRAM);
    }
    return rc;
}

/* Allows setsockopt for every option except SO_LINGER. With that option, a compromised worker could pass the supervisor
 * a socket whose close() blocks indefinitely. The filter allows an option number that differs from SO_LINGER in any of
 * its low eight bits, which takes one rule per bit. TCP_CONGESTION has the same number at another level, so it needs a
 * rule of its own. No rule looks at the upper half of an argument, because the kernel ignores it. */
static int allow_socket_options(scmp_filter_ctx filter)
{
    const struct scmp_arg_cmp congestion[] = {
        {.arg = 1, .op = SCMP_CMP_MASKED_EQ, .datum_a = UINT32_MAX, .datum_b = IPPROTO_TCP},
        {.arg = 2, .op = SCMP_CMP_MASKED_EQ, .datum_a = UINT32_MAX, .datum_b = TCP_CONGESTION},
    };
    int rc = seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, CALL(setsockopt), 2, congestion);
    for (uint64_t bit = 1; rc == 0 && bit <= UINT8_MAX; bit <<= 1)
        rc = allow_checked(filter, &(struct checked_call){CALL(setsockopt), 2, bit, (SO_LINGER & bit) ^ bit});
    return rc;
}

/* Allows a thread to give up its own I/O priority, but not to raise it or to change that of another process. */
static int allow_io_priority_reset(scmp_filter_ctx filter)
{
    const struct scmp_arg_cmp checks[] = {
        {.arg = 0, .op = SCMP_CMP_MASKED_EQ, .datum_a = UINT32_MAX, .datum_b = IO_PRIORITY_OF_THREAD},
        {.arg = 1, .op = SCMP_CMP_MASKED_EQ, .datum_a = UINT32_MAX, .datum_b = 0},
        {.arg = 2, .op = SCMP_CMP_MASKED_EQ, .datum_a = UINT32_MAX, .datum_b = IO_PRIORITY_DEFAULT},
    };
    return seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, CALL(ioprio_set), 3, checks);
}

static int add_rules(scmp_filter_ctx filter, const struct sandbox_limits *limits)
{
    const uint64_t exactly = UINT32_MAX;
    const struct checked_call checked[] = {
        {CALL(clone), 0, CLONE_THREAD, CLONE_THREAD}, /* Threads may be created, but processes may not. */
        {CALL(tgkill), 0, exactly, (uint64_t)getpid()},
        {CALL(prlimit64), 2, UINT64_MAX, 0}, /* Resource limits may be read, but not changed. */
        {CALL(ioctl), 1, exactly, FIONBIO},
        {CALL(ioctl), 1, exactly, FIONREAD},
        {CALL(prctl), 0, exactly, PR_SET_NAME},
    };
    const struct checked_call netlink = {CALL(socket), 0, exactly, AF_NETLINK};
    int rc = allow_calls(filter, for_all, sizeof for_all / sizeof *for_all);
    for (size_t i = 0; rc == 0 && i < sizeof checked / sizeof *checked; i++)
        rc = allow_checked(filter, &checked[i]);
    if (rc == 0)
        rc = allow_socket_options(filter);
    if (rc == 0) /* Allow only SOCK_STREAM pairs, because a datagram socket could send to any local server. */
        rc = allow_socket(filter, CALL(socketpair), AF_UNIX, SOCK_STREAM);
    if (rc == 0 && limits->connects)
        rc = allow_internet(filter, limits->reads_system);
    if (rc == 0 && limits->serves)
        rc = allow_calls(filter, to_serve, sizeof to_serve / sizeof *to_serve);
    if (rc == 0 && limits->socket_count > 0)
        rc = allow_socket(filter, CALL(socket), AF_UNIX, SOCK_STREAM);
    if (rc == 0 && (limits->connects || limits->socket_count > 0))
        rc = allow_calls(filter, to_connect, sizeof to_connect / sizeof *to_connect);
    if (rc == 0 && limits->reads_system)
        rc = allow_checked(filter, &netlink);
    if (rc == 0 && (limits->reads_system || limits->directory != NULL))
        rc = allow_calls(filter, to_open_files, sizeof to_open_files / sizeof *to_open_files);
    if (rc == 0 && limits->directory != NULL)
        rc = allow_calls(filter, to_store_files, sizeof to_store_files / sizeof *to_store_files);
    if (rc == 0 && limits->directory != NULL)
        rc = allow_io_priority_reset(filter);
    return rc;
}

int sandbox_limit_system_calls(const struct sandbox_limits *limits)
{
#ifdef __SANITIZE_ADDRESS__
    (void)limits; /* Sanitizer builds skip seccomp, because the calls that they need vary with the compiler. */
    return 0;
#endif
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(ENOSYS));
    if (filter == NULL)
        return -ENOMEM;
    int rc = add_rules(filter, limits);
    if (rc == 0)
        rc = seccomp_load(filter);
    seccomp_release(filter);
    return rc;
}
