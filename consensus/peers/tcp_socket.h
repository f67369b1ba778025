/* Reads TCP's statistics of a socket, and sets its congestion control. This is a file of its own, because the C
 * library's TCP header lacks the newer statistics, and libuv includes it, whereas the kernel's conflicts with it. */
#ifndef OC_CONSENSUS_PEERS_TCP_SOCKET_H
#define OC_CONSENSUS_PEERS_TCP_SOCKET_H

#include <stdbool.h>
#include <stdint.h>

#define CONGESTION_NAME_SIZE 16

struct tcp_sample {
    uint32_t round_trip_us, deviation_us; /* The smoothed round trip, and its mean deviation. */
    uint32_t sent, resent;                /* Packets with data since the connection began. Both wrap around. */
    /* TCP has data that it may not send yet, or is resending data. A receiver that does not read is not the cause. */
    bool is_held_up;
};

/* Each function returns whether it has succeeded. */
bool tcp_socket_sample(int fd, struct tcp_sample *ret_sample);
bool tcp_socket_get_congestion(int fd, char ret_name[CONGESTION_NAME_SIZE]);
bool tcp_socket_set_congestion(int fd, const char *name);

#endif
