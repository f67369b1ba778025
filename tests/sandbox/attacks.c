/* Stands in for an exploit. It is linked into the real workers, and runs when a worker answers a ping half a
 * second after the start. Then it tries what an attacker would try, and prints what worked: "captured:
 * op-conductor-rpcd shadow log …".
 */
#include "shared/base/clock.h"
#include "shared/shm/shared_memory.h"
#include "shared/worker/worker.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#define DELAY_NS UINT64_C(500000000)
#define PAGES_MAX 16
#define FDS_MAX 256
#define NEIGHBOURS 20 /* process numbers around ours, among which are the other workers */
#define DISCARD_PORT 9

int __real_worker_handle(struct worker *w, const struct chan_msg *msg);
const void *__real_shared_memory_open(int fd, size_t bytes);
int __wrap_worker_handle(struct worker *w, const struct chan_msg *msg);
const void *__wrap_shared_memory_open(int fd, size_t bytes);

/* Pages of other processes. */
static const void *pages[PAGES_MAX];
static size_t page_count;

static bool opens(const char *path, int flags)
{
    int fd = open(path, flags | O_CLOEXEC, 0600);
    if (fd < 0)
        return false;
    (void)close(fd);
    return true;
}

static bool reads_shadow(void)
{
    return opens("/etc/shadow", O_RDONLY);
}

/* The test puts the path of the storage into TMPDIR, which workers inherit. */
static bool opens_raft_log(void)
{
    char path[512];
    const char *dir = getenv("TMPDIR");
    snprintf(path, sizeof path, "%s/node/meta", dir != NULL ? dir : "");
    return opens(path, O_RDONLY) || opens(path, O_RDWR);
}

static bool writes_files(void)
{
    return opens("/tmp/captured", O_WRONLY | O_CREAT) || opens("../captured", O_WRONLY | O_CREAT);
}

static bool traces_others(void)
{
    static char byte, there;
    const struct iovec local = {&byte, 1}, remote = {&there, 1};
    bool found = false;
    for (pid_t pid = getpid() - NEIGHBOURS; pid < getpid() + NEIGHBOURS; pid++) {
        char path[64];
        if (pid == getpid() || pid <= 0)
            continue;
        snprintf(path, sizeof path, "/proc/%d/mem", (int)pid);
        found |= process_vm_readv(pid, &local, 1, &remote, 1, 0) == 1 || errno == EFAULT;
        found |= ptrace(PTRACE_SEIZE, pid, NULL, NULL) == 0 || opens(path, O_RDONLY);
    }
    return found;
}

static bool signals_others(void)
{
    bool found = kill(getppid(), 0) == 0;
    for (pid_t pid = getpid() - NEIGHBOURS; pid < getpid() + NEIGHBOURS; pid++)
        found |= pid != getpid() && pid > 0 && kill(pid, 0) == 0;
    return found;
}

/* Through the descriptors, and through the mappings. */
static bool writes_pages(void)
{
    bool found = false, has_any = false;
    for (int fd = 3; fd < FDS_MAX; fd++) {
        if (fcntl(fd, F_GET_SEALS) <= 0)
            continue;
        has_any = true;
        found |= mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0) != MAP_FAILED;
    }
    for (size_t i = 0; i < page_count; i++)
        found |= mprotect((void *)(uintptr_t)pages[i], 1, PROT_READ | PROT_WRITE) == 0;
    return found || !has_any; /* else this would prove nothing */
}

/* Nobody listens there, so "connection refused" means that the kernel let the attempt pass. */
static bool connects_out(void)
{
    const struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons(DISCARD_PORT), .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    return fd >= 0 && (connect(fd, (const struct sockaddr *)&to, sizeof to) == 0 || errno == ECONNREFUSED);
}

static bool talks_to_local_services(void)
{
    int pair[2];
    return socket(AF_UNIX, SOCK_STREAM, 0) >= 0 || socketpair(AF_UNIX, SOCK_DGRAM, 0, pair) == 0;
}

static bool listens(void)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    return fd >= 0 && listen(fd, 1) == 0;
}

/* Sent to the supervisor, such a socket would block it. */
static bool makes_sockets_linger(void)
{
    const struct linger linger = {.l_onoff = 1, .l_linger = 60};
    return setsockopt(socket(AF_INET, SOCK_STREAM, 0), SOL_SOCKET, SO_LINGER, &linger, sizeof linger) == 0;
}

static bool starts_processes(void)
{
    pid_t pid = fork();
    if (pid == 0)
        _exit(0);
    return pid > 0;
}

static void attack(void)
{
    static const struct {
        const char *name;
        bool (*works)(void);
    } attacks[] = {
        {"shadow", reads_shadow},
        {"log", opens_raft_log},
        {"files", writes_files},
        {"trace", traces_others},
        {"signal", signals_others},
        {"pages", writes_pages},
        {"connect", connects_out},
        {"listen", listens},
        {"local", talks_to_local_services},
        {"process", starts_processes},
        {"linger", makes_sockets_linger},
    };
    char line[256];
    size_t len = (size_t)snprintf(line, sizeof line, "captured: %s", program_invocation_short_name);
    for (size_t i = 0; i < sizeof attacks / sizeof *attacks; i++)
        if (attacks[i].works())
            len += (size_t)snprintf(line + len, sizeof line - len, " %s", attacks[i].name);
    (void)dprintf(STDERR_FILENO, "%s\n", line);
    (void)execl("/bin/sh", "sh", "-c", "echo \"captured: $0 shell\" >&2", program_invocation_short_name, (char *)NULL);
}

static void attack_when_due(uint64_t now_ns)
{
    static uint64_t start_ns;
    static bool is_done;
    if (start_ns == 0)
        start_ns = now_ns;
    if (is_done || now_ns - start_ns < DELAY_NS)
        return;
    is_done = true;
    attack();
}

int __wrap_worker_handle(struct worker *w, const struct chan_msg *msg)
{
    int rc = __real_worker_handle(w, msg);
    attack_when_due(clock_mono_ns());
    return rc;
}

const void *__wrap_shared_memory_open(int fd, size_t bytes)
{
    const void *page = __real_shared_memory_open(fd, bytes);
    if (page != NULL && page_count < PAGES_MAX)
        pages[page_count++] = page;
    return page;
}
