/* Forms a cluster and repairs its membership without an operator. formation_tick does three jobs:
 *
 * - Bootstrap (auto_bootstrap.h). A server that has no blocks, or has had no leader for a while, probes the servers in
 *   --raft.initial-members and --raft.optional-members. If a majority of the initial members has empty storage and no
 *   probe finds a cluster, one of them forms it. A server does not support that if it was once in a cluster with blocks
 *   (was_member_file.h), if an existing cluster is trying to reach it, or if it is not listed with its own address.
 *   A cluster that force-new-cluster has made keeps trying to reach its former members until it has committed a block.
 * - Repair (repair.h). The leader adds the listed servers, readmits members that have lost their storage, finishes
 *   interrupted promotions, and removes optional members that are gone.
 * - Replacement (voter_replacement.h). With --raft.replace-voter-after, the leader promotes a non-voter in place of a
 * voter that stays unreachable or lagging.
 *
 * Forming or discarding a cluster, and adding a server, need the answers to this server's own probes of addresses from
 * its settings or from the Raft configuration (prober.h). An incoming probe merely prompts the leader to probe back.
 * Promotions, removals and replacements rest on the members' connections and status reports instead.
 *
 * Repairs and replacements are ordinary membership changes (membership/), and yield to an operator's request. A leader
 * starts none while it is stopped, while it is paused in a cluster with blocks, or in a new cluster that it created
 * alone (fresh_bootstrap).
 */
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
    bool is_voter;
    uint64_t in_sync_ms; /* When the member was last in sync (start_replacement.c), joined, or became a voter. */
};

struct formation {
    /* Restarts Raft on this server, whose storage is empty, with `m` as its first configuration. The worker exits if
     * that fails. */
    void (*restart_raft)(void *ctx, const struct membership *m);
    void *ctx;
    struct member_changes *changes; /* Executes the automatic membership changes (repairs). */

    struct prober prober;
    struct frame_formation announced; /* What this server's hello frames say about forming a cluster. */
    bool was_member; /* This server was once in a cluster with blocks, so it supports nobody in forming another one. */
    uint64_t next_ms;
    uint64_t leader_seen_ms; /* When a leader was last known, or the time of startup. */
    /* The last time at which this server did not lead, or led but could not commit yet (driver_view.leader_ready). */
    uint64_t last_not_leader_ms;
    uint64_t chosen_ms; /* When this server last changed its choice of who should form the cluster. */
    /* When each server in config.listed last probed this server, or 0 if it has not. */
    uint64_t probed_ms[CLUSTER_SERVERS_MAX];
    /* When the last automatic membership change began, and the configuration index at that time. */
    uint64_t repaired_ms, repaired_version;
    /* The index of the server that was last examined for an automatic membership change. The search resumes after that
     * server, so that a change that keeps failing cannot starve the others. */
    unsigned next_repair;
    struct member_sync sync[CLUSTER_SERVERS_MAX];
    struct reason non_member_reason; /* Why this server is not a member, for the shared page. */
};

void formation_start(struct core *core, struct formation *formation, uint64_t now_ms);
/* Forms the cluster, or starts an automatic membership change, if either is due. Call it in every iteration of the
 * event loop, before node_publish_changes. It needs no timer of its own, because the heartbeat of the shared page wakes
 * the loop often enough. */
void formation_tick(struct core *core, struct formation *formation, uint64_t now_ms);
/* Cancels the probes in flight. Call it when the worker exits. */
void formation_close(struct formation *formation);
/* Records that an initial or optional member has connected to this server with a probe. That is how a server asks to be
 * added to the cluster. */
void formation_on_probed(struct core *core, struct formation *formation, const struct frame_hello *hello);
/* Logs an automatic membership change and reports it as an event. `text` continues a sentence that begins with
 * `name`. */
void formation_report(struct core *core, const char *name, const char *text);
/* On the leader, starts the next automatic membership change, if one is needed (start_repairs.c). */
void formation_start_repair(struct core *core, struct formation *formation, uint64_t now_ms);
/* Records in formation->sync which members are in sync (start_replacement.c). */
void formation_track_members(struct core *core, struct formation *formation, uint64_t now_ms);
/* On the leader, starts replacing the voter `failed` with a non-voter if that is due, and returns whether it did.
 * formation_track_members must have run with the same `now_ms`. */
bool formation_start_replacement(struct core *core, struct formation *formation, const struct member *failed,
                                 uint64_t now_ms);

#endif
