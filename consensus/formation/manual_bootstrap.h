/* Implements --raft.bootstrap, which forms a cluster with this server as its only voter. Deployments often leave the
 * flag set, so two rules keep it from forming a second cluster for a chain that already has one:
 *
 * - A server that has been in a cluster with blocks never bootstraps again. A file beside its storage directory, the
 *   member mark, records this.
 * - A server that is still alone and has no blocks discards its cluster when another cluster adds it.
 */
#ifndef OC_CONSENSUS_FORMATION_MANUAL_BOOTSTRAP_H
#define OC_CONSENSUS_FORMATION_MANUAL_BOOTSTRAP_H

#include "consensus/core/core.h"

struct manual_bootstrap {
    /* A server discards its newly bootstrapped cluster if another cluster starts to add it. This is when it stops
     * waiting to be added, and bootstraps again. It is 0 if the server is not waiting. */
    uint64_t again_ms;
    bool has_member_mark; /* This process has tried to create the NAME.joined file (was_member_file.h). */
};

/* Bootstraps a cluster if --raft.bootstrap is set and the storage is empty, unless this server was once a member or is
 * waiting to be added to another cluster. `address` is this server's address in the Raft configuration. Returns 0, also
 * if the bootstrap is skipped, or an exit code. */
int manual_bootstrap_start(struct core *core, struct manual_bootstrap *b, const char *address);
void manual_bootstrap_mark_member(struct core *core, struct manual_bootstrap *b);
/* Discards this server's cluster, which must have neither a block nor a second member, and restarts the worker. Call it
 * when a peer claims to be adding this server to another cluster. */
void manual_bootstrap_discard_cluster(struct core *core);
/* Restarts the worker to bootstrap again, if this server discarded its cluster and no other cluster has added it. Call
 * it at b->again_ms. An earlier call does nothing. */
void manual_bootstrap_tick(struct core *core, struct manual_bootstrap *b);

#endif
