/* Estimates the distance and the loss of the link to one member from TCP's statistics. This module does no I/O. */
#ifndef OC_CONSENSUS_PEERS_LINK_ESTIMATE_H
#define OC_CONSENSUS_PEERS_LINK_ESTIMATE_H

#include "consensus/peers/tcp_socket.h"
#include "shared/proto/replication_report.h"

/* Initialize it with zeros. */
struct link_estimate {
    bool is_distant;
    uint32_t round_trip_us;
    uint64_t held_up_ms; /* When the link last held up data of the log connection, or 0 if it never has. */
    uint64_t counted_ms; /* When packets were last counted. */
    double sent, resent; /* Packet counts in which older packets weigh less. */
};

/* The round trip comes from the control connection, which is never
 * idle. The loss comes from the log connection, which has most of the packets. */
void link_estimate_note_round_trip(struct link_estimate *e, const struct tcp_sample *control);
void link_estimate_note_packets(struct link_estimate *e, const struct tcp_sample *before, const struct tcp_sample *now,
                                uint64_t now_ms);
struct link_quality link_estimate_quality(const struct link_estimate *e);

#endif
