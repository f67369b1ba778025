/* Forms a cluster and keeps it whole, without an operator. A server without a leader or a block looks for the listed
 * ones (auto_bootstrap.h). A leader takes in the servers that belong to its cluster (repair.h). Both believe only what
 * they hear at an address from their own list or configuration (prober.h). */
#ifndef OC_CONSENSUS_FORMATION_FORMATION_H
#define OC_CONSENSUS_FORMATION_FORMATION_H

#include "consensus/formation/prober.h"
#include "shared/proto/reason_codes.h"

struct core;
struct member;
struct member_changes;
struct membership;

struct member_sync {
    uint64_t id;
    uint64_t in_sync_ms; /* when it was last reachable and caught up, or joined */
};

struct formation {
    /* Restarts Raft on this empty server, with `m` as its first configuration. The worker exits if that fails. */
    void (*restart_raft)(void *ctx, const struct membership *m);
    void *ctx;
    struct member_changes *changes; /* Executes the repairs. */

    struct prober prober;
    struct frame_formation announced; /* in this server's hello */
    bool was_member;                  /* of a cluster with blocks: this server never helps to form another one */
    uint64_t next_ms;
    uint64_t leader_seen_ms;                 /* when a leader was last known, or the start */
    uint64_t last_not_leader_ms;             /* when this server last did not lead */
    uint64_t chosen_ms;                      /* when told.founder_id last changed */
    uint64_t probed_ms[CLUSTER_SERVERS_MAX]; /* when each listed server last probed this one; 0: never */
    uint64_t repaired_ms, repaired_version;  /* when the last repair began, and in which configuration */
    unsigned next_repair;                    /* one repair that keeps failing must not hold up the others */
    struct member_sync sync[CLUSTER_SERVERS_MAX];
    struct reason non_member_reason; /* see page_consensus */
};

void formation_start(struct core *core, struct formation *formation, uint64_t now_ms);
/* Call it before node_publish_changes. The loop wakes up often enough for the status page. */
void formation_tick(struct core *core, struct formation *formation, uint64_t now_ms);
/* For peers_events. */
void formation_on_probed(struct core *core, struct formation *formation, const struct frame_hello *hello);
/* Tells the log and the event record what happens to a server. The text continues a sentence after its name. */
void formation_report(struct core *core, const char *name, const char *text);
/* On a leader: begins the next repair, if one is needed (start_repairs.c). */
void formation_start_repair(struct core *core, struct formation *formation, uint64_t now_ms);
/* Updates `sync` (start_replacement.c). */
void formation_track_members(struct core *core, struct formation *formation, uint64_t now_ms);
/* On a leader, after formation_track_members: replaces this member with a standby if that is due, and returns true. */
bool formation_start_replacement(struct core *core, struct formation *formation, const struct member *failed,
                                 uint64_t now_ms);

#endif
