/* Asks addresses again and again which server is there, for as long as somebody looks at the answers. */
#ifndef OC_CONSENSUS_FORMATION_PROBER_H
#define OC_CONSENSUS_FORMATION_PROBER_H

#include "consensus/formation/probe_result.h"
#include "consensus/peers/peers.h"
#include "shared/config/member_list.h"

struct prober_slot {
    struct listed_member server;
    struct probe_result result;
    struct peer_probe *probe;
    uint64_t used_ms, answered_ms;
};

/* Starts as all zero. Has room for the listed servers and the members. */
struct prober {
    struct prober_slot slots[2 * CLUSTER_SERVERS_MAX];
};

/* Returns what is known of that server, and asks again when that is due. Borrowed. */
const struct probe_result *prober_poll(struct prober *s, struct peers *p, const struct listed_member *server,
                                       uint64_t now_ms);
void prober_close(struct prober *s);

#endif
