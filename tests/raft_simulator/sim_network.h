/* The simulated network between consensus drivers: cut links, loss, delay, duplicates, reordering. As with the
 * product's two connections, entries and snapshots keep their order, and so does all else, unless a run wants it
 * harder. */
#ifndef OC_TESTS_SIMULATION_NETWORK_H
#define OC_TESTS_SIMULATION_NETWORK_H

#include "consensus/raft/driver.h"
#include "tests/raft_simulator/dice.h"

#define NETWORK_NODES_MAX 7
/* From one node to another, within one second: more than any work explains, so answers beget answers. */
#define NETWORK_RATE_MAX 20000

struct packet {
    struct packet *next;
    uint64_t at_ms;
    unsigned from, to; /* node numbers */
    struct wire_msg msg;
};

struct network {
    struct dice *dice;
    bool cut[NETWORK_NODES_MAX][NETWORK_NODES_MAX]; /* each direction by itself */
    bool loses_large[NETWORK_NODES_MAX];            /* no entry or snapshot from this node arrives */
    unsigned delay_ms;                              /* each message takes this much longer */
    unsigned queue_ms[NETWORK_NODES_MAX];           /* a further delay for each message to this node */
    unsigned loss_percent, slow_percent, duplicate_percent;
    unsigned late_permille; /* arrives seconds later */
    bool reorders;
    uint64_t frozen_until_ms[NETWORK_NODES_MAX];                 /* A frozen node reads nothing. */
    struct packet *packets;                                      /* in the order in which they were sent */
    uint64_t newest_ms[NETWORK_NODES_MAX][NETWORK_NODES_MAX][2]; /* of each connection: when the last one arrives */
    uint64_t second;
    unsigned sent[NETWORK_NODES_MAX][NETWORK_NODES_MAX], most_sent; /* within this second */
};

/* Takes what it needs of msg, which stays the caller's. */
void network_send(struct network *n, uint64_t now_ms, unsigned from, unsigned to, const struct wire_msg *msg);
/* The most messages from one node to another within this second. */
unsigned network_rate(const struct network *n, uint64_t now_ms);
/* A packet that has arrived; NULL: none. The caller frees it, and its
 * entry or snapshot goes to driver_receive or is released by packet_free. */
struct packet *network_next_arrived(struct network *n, uint64_t now_ms);
void packet_free(struct packet *p);
void network_drop_all(struct network *n);
/* All that is under way from or to that node. */
void network_drop_of(struct network *n, unsigned node);

#endif
