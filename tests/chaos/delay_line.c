/* Carries IPv4 packets between network namespaces, and delays, drops and limits them. wan.py is its only user.
 *
 * Each host is a TUN device in a namespace. A packet passes the uplink of its sender, the bottleneck of its link, the
 * link's random loss and the link's delay, in that order. The kernel's netem could do the same, but many kernels of
 * virtual machines are built without it.
 *
 * Standard input takes one command per line, and the program exits when it ends. Each command is answered with a line
 * that starts with "ok" or "error". The next command must wait for that answer. Hosts are numbered from 0 in the order
 * in which they were attached, and a rate of 0 means no limit.
 *
 *   attach NAMESPACE_PATH DEVICE ADDRESS
 *   link FROM TO DELAY_MS JITTER_MS LOSS BYTES_PER_SECOND
 *   uplink HOST BYTES_PER_SECOND
 *   count FROM TO          answers with the packets and bytes delivered, the packets lost, and those that found no room
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <poll.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define HOSTS_MAX 32
#define PACKET_MAX_BYTES 1500
/* This is 24 MB per link, which is more than TCP's default send buffers can have in flight. */
#define QUEUE_MAX_PACKETS 16384
/* A bottleneck drops a packet that would have to wait longer than this, as a router with a full buffer does. */
#define BUFFER_MS 100.0
/* A burst on one link must not hold up the other links, so each gets this many packets per turn. */
#define TURN_MAX_PACKETS 64
/* Packets that are due within this time share one wake-up. That saves processor time on paced connections. */
#define WAIT_MIN_MS 0.25
#define WAIT_MAX_MS 1000.0
#define COMMAND_MAX_BYTES 512
#define COMMAND_MAX_WORDS 7

struct packet {
    struct packet *next;
    double due_ms;
    size_t length;
    unsigned char bytes[];
};

struct bottleneck {
    double bytes_per_second;
    double busy_until_ms;
};

/* One direction between two hosts. */
struct link {
    double delay_ms;
    double jitter_ms;
    double loss;
    struct bottleneck bottleneck;
    struct packet *oldest;
    struct packet *newest;
    size_t queued;
    uint64_t delivered_packets;
    uint64_t delivered_bytes;
    uint64_t lost_packets;
    uint64_t overflowed_packets;
};

struct host {
    int device_fd;
    struct in_addr address;
    struct bottleneck uplink;
    struct link links[HOSTS_MAX]; /* The index is the receiving host. */
};

struct network {
    struct host hosts[HOSTS_MAX];
    size_t host_count;
    unsigned short random_state[3];
};

static double clock_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

/* Advances *time_ms from the packet's arrival to its departure. Returns false if the buffer is full. */
static bool bottleneck_admit_packet(struct bottleneck *bottleneck, size_t length, double *time_ms)
{
    if (bottleneck->bytes_per_second == 0)
        return true;
    if (bottleneck->busy_until_ms > *time_ms + BUFFER_MS)
        return false;
    if (bottleneck->busy_until_ms < *time_ms)
        bottleneck->busy_until_ms = *time_ms;
    bottleneck->busy_until_ms += (double)length * 1e3 / bottleneck->bytes_per_second;
    *time_ms = bottleneck->busy_until_ms;
    return true;
}

/* A link delivers in the order of arrival, so jitter never reorders packets. TCP would take that for loss. */
static void link_append_packet(struct link *link, const unsigned char *bytes, size_t length, double due_ms)
{
    struct packet *packet = link->queued < QUEUE_MAX_PACKETS ? malloc(sizeof *packet + length) : NULL;
    if (!packet) {
        link->overflowed_packets++;
        return;
    }
    packet->next = NULL;
    packet->due_ms = due_ms;
    packet->length = length;
    memcpy(packet->bytes, bytes, length);
    if (link->oldest)
        link->newest->next = packet;
    else
        link->oldest = packet;
    link->newest = packet;
    link->queued++;
}

static void link_remove_oldest(struct link *link)
{
    struct packet *packet = link->oldest;
    link->oldest = packet->next;
    link->queued--;
    free(packet);
}

static void link_deliver_packets(struct link *link, int device_fd, double now_ms)
{
    for (int i = 0; i < TURN_MAX_PACKETS && link->oldest && link->oldest->due_ms <= now_ms; i++) {
        if (write(device_fd, link->oldest->bytes, link->oldest->length) < 0) {
            link->lost_packets++; /* The receiver's device is down. */
        } else {
            link->delivered_packets++;
            link->delivered_bytes += link->oldest->length;
        }
        link_remove_oldest(link);
    }
}

/* Returns NULL for a packet that is not addressed to a host, such as IPv6's router solicitations. */
static struct link *network_find_link(struct network *network, struct host *sender, const unsigned char *bytes,
                                      size_t length)
{
    struct iphdr header;
    if (length < sizeof header)
        return NULL;
    memcpy(&header, bytes, sizeof header);
    for (size_t i = 0; header.version == IPVERSION && i < network->host_count; i++) {
        if (network->hosts[i].address.s_addr == header.daddr)
            return &sender->links[i];
    }
    return NULL;
}

static void network_route_packet(struct network *network, struct host *sender, const unsigned char *bytes,
                                 size_t length, double time_ms)
{
    struct link *link = network_find_link(network, sender, bytes, length);
    if (!link)
        return;
    if (!bottleneck_admit_packet(&sender->uplink, length, &time_ms) ||
        !bottleneck_admit_packet(&link->bottleneck, length, &time_ms)) {
        link->overflowed_packets++;
        return;
    }
    if (erand48(network->random_state) < link->loss) {
        link->lost_packets++;
        return;
    }
    double jitter_ms = link->jitter_ms * (2 * erand48(network->random_state) - 1);
    link_append_packet(link, bytes, length, time_ms + link->delay_ms + jitter_ms);
}

static void network_receive_packets(struct network *network, struct host *sender)
{
    unsigned char bytes[PACKET_MAX_BYTES];
    for (int i = 0; i < TURN_MAX_PACKETS; i++) {
        ssize_t length = read(sender->device_fd, bytes, sizeof bytes);
        if (length <= 0)
            return;
        network_route_packet(network, sender, bytes, (size_t)length, clock_now_ms());
    }
}

/* Returns how long to wait for the next packet that is due. */
static double network_deliver_packets(struct network *network)
{
    double now_ms = clock_now_ms();
    double next_ms = now_ms + WAIT_MAX_MS;
    for (size_t from = 0; from < network->host_count; from++) {
        for (size_t to = 0; to < network->host_count; to++) {
            struct link *link = &network->hosts[from].links[to];
            link_deliver_packets(link, network->hosts[to].device_fd, now_ms);
            if (link->oldest && link->oldest->due_ms < next_ms)
                next_ms = link->oldest->due_ms;
        }
    }
    if (next_ms <= now_ms)
        return 0;
    double wait_ms = next_ms - clock_now_ms();
    return wait_ms < WAIT_MIN_MS ? WAIT_MIN_MS : wait_ms;
}

/* A TUN device belongs to the namespace in which it was opened. This program has no sockets, so it can stay there. */
static int network_attach_host(struct network *network, const char *namespace_path, const char *device,
                               const char *address)
{
    if (network->host_count == HOSTS_MAX)
        return -ENOSPC;
    struct host *host = &network->hosts[network->host_count];
    struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    if (strlen(device) >= sizeof request.ifr_name || inet_pton(AF_INET, address, &host->address) != 1)
        return -EINVAL;
    memcpy(request.ifr_name, device, strlen(device) + 1);

    int result = 0;
    int device_fd = -1;
    int namespace_fd = open(namespace_path, O_RDONLY | O_CLOEXEC);
    if (namespace_fd < 0 || setns(namespace_fd, CLONE_NEWNET) != 0) {
        result = -errno;
        goto out;
    }
    device_fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (device_fd < 0 || ioctl(device_fd, TUNSETIFF, &request) != 0) {
        result = -errno;
        goto out;
    }
    host->device_fd = device_fd;
    device_fd = -1;
    network->host_count++;
out:
    if (device_fd >= 0)
        close(device_fd);
    if (namespace_fd >= 0)
        close(namespace_fd);
    return result;
}

static bool command_parse_number(const char *word, double maximum, double *number)
{
    char *end;
    *number = strtod(word, &end);
    return *end == '\0' && *number >= 0 && *number <= maximum;
}

static struct host *command_parse_host(struct network *network, const char *word)
{
    char *end;
    unsigned long index = strtoul(word, &end, 10);
    return *end == '\0' && index < network->host_count ? &network->hosts[index] : NULL;
}

static struct link *command_parse_link(struct network *network, const char *from, const char *to)
{
    struct host *sender = command_parse_host(network, from);
    struct host *receiver = command_parse_host(network, to);
    return sender && receiver ? &sender->links[receiver - network->hosts] : NULL;
}

static int command_set_link(struct network *network, char **words)
{
    struct link *link = command_parse_link(network, words[1], words[2]);
    double delay_ms, jitter_ms, loss, bytes_per_second;
    if (!link || !command_parse_number(words[3], 60e3, &delay_ms) ||
        !command_parse_number(words[4], delay_ms, &jitter_ms) || !command_parse_number(words[5], 1, &loss) ||
        !command_parse_number(words[6], 1e12, &bytes_per_second))
        return -EINVAL;
    link->delay_ms = delay_ms;
    link->jitter_ms = jitter_ms;
    link->loss = loss;
    link->bottleneck.bytes_per_second = bytes_per_second;
    return 0;
}

static int command_set_uplink(struct network *network, char **words)
{
    struct host *host = command_parse_host(network, words[1]);
    double bytes_per_second;
    if (!host || !command_parse_number(words[2], 1e12, &bytes_per_second))
        return -EINVAL;
    host->uplink.bytes_per_second = bytes_per_second;
    return 0;
}

static int command_count_packets(struct network *network, char **words, char *answer, size_t answer_size)
{
    const struct link *link = command_parse_link(network, words[1], words[2]);
    if (!link)
        return -EINVAL;
    snprintf(answer, answer_size, " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64, link->delivered_packets,
             link->delivered_bytes, link->lost_packets, link->overflowed_packets);
    return 0;
}

static int command_run(struct network *network, char *line, char *answer, size_t answer_size)
{
    char *words[COMMAND_MAX_WORDS];
    size_t count = 0;
    char *rest;
    for (char *word = strtok_r(line, " \n", &rest); word; word = strtok_r(NULL, " \n", &rest)) {
        if (count == COMMAND_MAX_WORDS)
            return -E2BIG;
        words[count++] = word;
    }
    if (count == 4 && strcmp(words[0], "attach") == 0)
        return network_attach_host(network, words[1], words[2], words[3]);
    if (count == 7 && strcmp(words[0], "link") == 0)
        return command_set_link(network, words);
    if (count == 3 && strcmp(words[0], "uplink") == 0)
        return command_set_uplink(network, words);
    if (count == 3 && strcmp(words[0], "count") == 0)
        return command_count_packets(network, words, answer, answer_size);
    return -EINVAL;
}

/* Returns false when standard input has ended. */
static bool command_answer_next(struct network *network)
{
    char line[COMMAND_MAX_BYTES];
    char answer[COMMAND_MAX_BYTES] = "";
    if (!fgets(line, sizeof line, stdin))
        return false;
    int result = command_run(network, line, answer, sizeof answer);
    if (result == 0)
        printf("ok%s\n", answer);
    else
        printf("error %s\n", strerror(-result));
    return fflush(stdout) == 0;
}

static int network_run(struct network *network)
{
    for (;;) {
        size_t count = network->host_count;
        struct pollfd inputs[HOSTS_MAX + 1];
        for (size_t i = 0; i < count; i++)
            inputs[i] = (struct pollfd){.fd = network->hosts[i].device_fd, .events = POLLIN};
        inputs[count] = (struct pollfd){.fd = STDIN_FILENO, .events = POLLIN};

        int64_t wait_ns = (int64_t)(network_deliver_packets(network) * 1e6);
        struct timespec wait = {.tv_sec = wait_ns / 1000000000, .tv_nsec = wait_ns % 1000000000};
        if (ppoll(inputs, count + 1, &wait, NULL) < 0 && errno != EINTR)
            return -errno;
        for (size_t i = 0; i < count; i++) {
            /* A deleted device reports an error forever, and this loop may run at real-time priority. */
            if (inputs[i].revents & POLLERR)
                return -ENODEV;
            if (inputs[i].revents)
                network_receive_packets(network, &network->hosts[i]);
        }
        if (inputs[count].revents && !command_answer_next(network))
            return 0;
    }
}

int main(void)
{
    static struct network network = {.random_state = {1, 2, 3}};
    int result = network_run(&network);
    if (result != 0)
        fprintf(stderr, "delay-line: %s\n", strerror(-result));
    return result == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
