/* Probes consensus addresses periodically to find out which server answers there. An address is probed only as long as
 * prober_poll is called for it. */
#ifndef OC_CONSENSUS_FORMATION_PROBER_H
#define OC_CONSENSUS_FORMATION_PROBER_H

#include "consensus/formation/probe_result.h"
#include "consensus/peers/peers.h"
#include "shared/config/member_list.h"

struct prober_slot {
    struct listed_member server;
    struct probe_result result;
    struct peer_probe *probe;
    uint64_t used_ms, begun_ms, answered_ms;
};

/* A prober starts as all zeros. It has enough slots for all servers in the settings and in the configuration, and
 * for the former members. */
struct prober {
    struct prober_slot slots[3 * CLUSTER_SERVERS_MAX];
};

/* Returns the result of the latest probe of `server`, and starts another probe if one is due. The result points into
 * the prober. */
const struct probe_result *prober_poll(struct prober *s, struct peers *p, const struct listed_member *server,
                                       uint64_t now_ms);
void prober_close(struct prober *s);

#endif
