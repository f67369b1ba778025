#include "consensus/formation/manual_bootstrap.h"

#include "consensus/disk/storage_errors.h"
#include "consensus/disk/was_member_file.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/worker/worker.h"

/* A newly bootstrapped server discards its cluster when another cluster is adding it. The server then waits this long
 * to be added before it bootstraps again. The other cluster's leader normally connects within two seconds. */
#define OTHER_CLUSTER_WAIT_MS 15000

int manual_bootstrap_start(struct core *core, struct manual_bootstrap *b, const char *address)
{
    if (!core->config.bootstrap)
        return 0;
    if (!storage_is_pristine(core->storage)) {
        LOG_WARN("Raft cluster already exists, skipping bootstrap");
        return 0;
    }
    if (member_mark_exists(core->config.storage_dir)) {
        char path[MEMBER_MARK_PATH_SIZE];
        member_mark_path(core->config.storage_dir, path);
        LOG_WARN("Skipping bootstrap: this server was a member of a cluster, and its storage is empty. The leader will "
                 "add it again. If that cluster is permanently lost, delete the file and restart",
                 LOG_S("file", path));
        return 0;
    }
    if (storage_identity(core->storage)->discarded_cluster) {
        LOG_INFO("Delaying bootstrap, because an existing cluster may add this server",
                 LOG_U("seconds", OTHER_CLUSTER_WAIT_MS / 1000));
        b->again_ms = clock_mono_ms() + OTHER_CLUSTER_WAIT_MS;
        return 0;
    }
    int rc = storage_bootstrap(core->storage, core->raft_id, address);
    if (rc != 0)
        return storage_error_report(core->config.storage_dir, "Cannot bootstrap the raft cluster", rc, "");
    LOG_INFO("Raft cluster bootstrapped, pausing conductor.");
    return 0;
}

/* Writes the member mark, a file beside the storage directory, as soon as the cluster has a block. If the storage is
 * lost later, the mark keeps --raft.bootstrap from forming a second cluster for the same chain. */
void manual_bootstrap_mark_member(struct core *core, struct manual_bootstrap *b)
{
    if (b->has_member_mark || state_head(core->state) == NULL)
        return;
    b->has_member_mark = true;
    int rc = member_mark_create(core->config.storage_dir);
    if (rc != 0)
        LOG_WARN("Cannot write the file that marks this server as a member of a cluster",
                 LOG_S("dir", core->config.storage_dir), LOG_E(rc));
}

void manual_bootstrap_discard_cluster(struct core *core)
{
    if (core->is_exiting)
        return;
    LOG_WARN("Another cluster is adding this server: discarding the empty cluster that --raft.bootstrap formed");
    int rc = storage_discard_cluster(core->storage);
    if (rc != 0)
        LOG_ERROR("Cannot discard the newly bootstrapped cluster", LOG_S("dir", core->config.storage_dir), LOG_E(rc));
    core_exit(core, WORKER_EXIT_TRY_LATER);
}

/* A newly bootstrapped server discards its cluster when a peer claims to be adding it to another one, and then waits to
 * be added. If the wait expires while no cluster has added or is dialing this server, this function restarts the worker
 * so that it bootstraps again. */
void manual_bootstrap_tick(struct core *core, struct manual_bootstrap *b)
{
    uint64_t now = clock_mono_ms();
    if (b->again_ms == 0 || now < b->again_ms || core->is_exiting)
        return;
    b->again_ms = core_membership(core)->count > 0 ? 0 : now + OTHER_CLUSTER_WAIT_MS;
    if (b->again_ms == 0 || peers_is_dialed(core->peers))
        return;
    LOG_WARN("No other cluster has added this server: forming its own again, because --raft.bootstrap is set");
    int rc = storage_allow_bootstrap(core->storage);
    if (rc != 0)
        LOG_ERROR("Cannot form a cluster again", LOG_S("dir", core->config.storage_dir), LOG_E(rc));
    core_exit(core, WORKER_EXIT_TRY_LATER);
}
