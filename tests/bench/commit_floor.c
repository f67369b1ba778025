/* Moves a block along the path of a commit without looking at it, and prints how many microseconds each one took. This
 * is the lower bound for our process layout: there is no parsing, checksum, Raft or event loop.
 *
 *   commit_floor DIRECTORY BYTES COUNT GAP_MS fresh|rewrite
 *
 * A client sends twice BYTES, as hex would take, to a stand-in for rpcd, which wakes the leader. The leader sends BYTES
 * to two followers. All three have a disk thread write BYTES durably, and the second finished write answers the client.
 */
#include "tests/bench/floor_file.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>

enum { VOTERS = 3, QUORUM = 2 };

/* The two ends of a connection. */
struct link {
    int caller, server;
};

/* Receives a request, passes one byte on, waits for one byte, and answers with one byte. */
struct relay {
    int from, to;
    size_t request_bytes;
};

struct disk {
    int from, file;
    void *buffer;
};

static size_t block_bytes;
static struct link to_leader, to_voter[VOTERS]; /* voter 0 is the leader's own disk thread */

static void require(bool condition, const char *what)
{
    if (condition)
        return;
    perror(what);
    _exit(1);
}

static void *allocate(size_t bytes)
{
    void *memory = malloc(bytes);
    require(memory != NULL, "malloc");
    return memset(memory, 0x5a, bytes);
}

static void put(int fd, const void *data, size_t len)
{
    require(send(fd, data, len, MSG_NOSIGNAL) == (ssize_t)len, "send");
}

static void get(int fd, void *data, size_t len)
{
    require(recv(fd, data, len, MSG_WAITALL) == (ssize_t)len, "recv");
}

static struct link link_locally(void)
{
    int fds[2];
    require(socketpair(AF_UNIX, SOCK_STREAM, 0, fds) == 0, "socketpair");
    return (struct link){fds[0], fds[1]};
}

static struct link link_over_tcp(void)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof a;
    const int one = 1, listener = socket(AF_INET, SOCK_STREAM, 0);
    struct link l = {.caller = socket(AF_INET, SOCK_STREAM, 0)};
    require(listener >= 0 && l.caller >= 0 && bind(listener, (struct sockaddr *)&a, len) == 0 &&
                listen(listener, 1) == 0 && getsockname(listener, (struct sockaddr *)&a, &len) == 0 &&
                connect(l.caller, (struct sockaddr *)&a, len) == 0,
            "connect");
    l.server = accept(listener, NULL, NULL);
    require(l.server >= 0 && setsockopt(l.caller, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one) == 0 &&
                setsockopt(l.server, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one) == 0,
            "accept");
    close(listener);
    return l;
}

static void *run_relay(void *arg)
{
    const struct relay *r = arg;
    for (char *buffer = allocate(r->request_bytes);;) {
        get(r->from, buffer, r->request_bytes);
        put(r->to, buffer, 1);
        get(r->to, buffer, 1);
        put(r->from, buffer, 1);
    }
    return NULL;
}

static void *run_disk(void *arg)
{
    const struct disk *d = arg;
    const size_t bytes = floor_file_round(block_bytes);
    char byte;
    for (off_t at = 0;; at += (off_t)bytes) {
        get(d->from, &byte, 1);
        require(pwrite(d->file, d->buffer, bytes, at) == (ssize_t)bytes, "write");
        put(d->from, &byte, 1);
    }
    return NULL;
}

static void *run_leader(void *buffer)
{
    struct pollfd voters[VOTERS];
    unsigned long written[VOTERS] = {0};
    for (int i = 0; i < VOTERS; i++)
        voters[i] = (struct pollfd){.fd = to_voter[i].caller, .events = POLLIN};
    for (unsigned long index = 1;; index++) {
        get(to_leader.server, buffer, 1);
        for (int i = 0; i < VOTERS; i++)
            put(voters[i].fd, buffer, i == 0 ? 1 : block_bytes);
        for (int acknowledged = 0; acknowledged < QUORUM;) {
            require(poll(voters, VOTERS, -1) > 0, "poll");
            for (int i = 0; i < VOTERS; i++)
                if (voters[i].revents != 0) {
                    get(voters[i].fd, buffer, 1);
                    acknowledged += ++written[i] == index;
                }
        }
        put(to_leader.server, buffer, 1);
    }
    return NULL;
}

static void start(void *(*run)(void *), void *arg)
{
    pthread_t thread;
    errno = pthread_create(&thread, NULL, run, arg);
    require(errno == 0, "pthread_create");
}

int main(int argc, char **argv)
{
    static struct disk disks[VOTERS];
    static struct relay relays[VOTERS]; /* rpcd, then the followers */
    block_bytes = argc == 6 ? strtoull(argv[2], NULL, 10) : 0;
    if (block_bytes == 0) {
        fprintf(stderr, "commit_floor DIRECTORY BYTES COUNT GAP_MS fresh|rewrite\n");
        return 2;
    }
    const unsigned long count = strtoul(argv[3], NULL, 10), gap_ms = strtoul(argv[4], NULL, 10);
    const struct link to_rpcd = link_over_tcp();
    to_leader = link_locally();
    for (int i = 0; i < VOTERS; i++) {
        char path[4096];
        snprintf(path, sizeof path, "%s/floor-%d", argv[1], i);
        const struct link to_disk = link_locally();
        disks[i].from = to_disk.server;
        disks[i].file = floor_file_open(path, block_bytes, count, strcmp(argv[5], "rewrite") == 0, &disks[i].buffer);
        require(disks[i].file >= 0, path);
        to_voter[i] = i == 0 ? to_disk : link_over_tcp();
        relays[i] = i == 0 ? (struct relay){to_rpcd.server, to_leader.caller, 2 * block_bytes}
                           : (struct relay){to_voter[i].server, to_disk.caller, block_bytes};
        start(run_disk, &disks[i]);
        start(run_relay, &relays[i]);
    }
    start(run_leader, allocate(block_bytes));
    char *request = allocate(2 * block_bytes);
    for (unsigned long i = 0; i < count; i++) {
        usleep((useconds_t)(gap_ms * 1000));
        const uint64_t before_ns = floor_now_ns();
        put(to_rpcd.caller, request, 2 * block_bytes);
        get(to_rpcd.caller, request, 1);
        printf("%.1f\n", (double)(floor_now_ns() - before_ns) / 1000);
    }
    free(request);
    return 0;
}
