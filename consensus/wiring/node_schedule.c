/* The work of one loop iteration: disk events, timers and publishing. It is separate from the event loop in
 * event_loop.c, so that the conductor simulator can run it in virtual time. */
#include "consensus/wiring/node.h"

#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "shared/shm/page_contents.h"

/* Even without a change, the shared page is rewritten when it is this old. No timer is set for that, so it happens only
 * when something else wakes the event loop. */
#define PAGE_OLD_MS 50
/* A follower rewrites an unchanged shared page only when it is this old. In between, it updates just the page's
 * heartbeat. */
#define FOLLOWER_PAGE_OLD_MS LIMIT_REPORT_INTERVAL_MS
#define BACKFILL_STEP_BYTES ((uint64_t)256 << 10)

void node_on_disk_event(struct node *n, const struct storage_event *event)
{
    uint64_t now = clock_mono_ms();
    switch (event->kind) {
    case STORAGE_ENTRIES_DURABLE:
        commit_on_durable(&n->commits, event->index);
        driver_entries_durable(n->core.driver, now, event->index);
        break;
    case STORAGE_SNAPSHOT_DURABLE:
        driver_snapshot_durable(n->core.driver, now, event->snapshot);
        core_mark_dirty(&n->core); /* The shared page shows the first log index, which has just changed. */
        break;
    case STORAGE_SNAPSHOT_FAILED:
        LOG_WARN("Cannot write a snapshot now. Consensus continues until the log fills the disk: check the disk",
                 LOG_S("dir", n->core.config.storage_dir), LOG_E(event->rc));
        driver_snapshot_failed(n->core.driver, now, event->snapshot);
        break;
    case STORAGE_DISK_FAILED:
        driver_fail(n->core.driver, event->rc, event->text);
        break;
    }
}

void node_tick(struct node *n)
{
    uint64_t now = clock_mono_ns();
    driver_tick(n->core.driver, now / 1000000);
    log_wait_tick(&n->core, now);
    member_changes_tick(&n->core, &n->member_changes, now);
    transfer_tick(&n->core, &n->transfer, now);
    export_tick(&n->core, &n->exports, now);
}

/* An unfinished scan of the retained payloads continues in the next loop iteration, without a delay. */
static uint64_t backfill_deadline_ms(const struct node *n)
{
    return retained_is_busy(&n->core, &n->backfill) ? clock_mono_ms() : fetch_deadline_ms(&n->backfill);
}

uint64_t node_deadline_ms(const struct node *n)
{
    uint64_t ns = min_u64(log_wait_deadline_ns(&n->core), member_changes_deadline_ns(&n->member_changes));
    ns = min_u64(ns, transfer_deadline_ns(&n->transfer));
    ns = min_u64(ns, export_deadline_ns(&n->exports));
    ns = min_u64(ns, n->publisher.beat_ns + PAGE_BEAT_MS * UINT64_C(1000000));
    const uint64_t backfill_ms = backfill_deadline_ms(n);
    uint64_t ms = min_u64(driver_deadline_ms(n->core.driver), backfill_ms);
    return min_u64(ms, (ns + 999999) / 1000000);
}

static void publish_changes(struct node *n)
{
    struct driver_view view = core_view(&n->core);
    /* The supervisor of a new leader starts the sequencer as soon as it has read this page. */
    if (view.leader_ready && (n->core.built_term != view.term || outside_head_exists(&n->halts.outside.head)))
        outside_watch_review(&n->core, &n->halts.outside);
    core_clear_dirty(&n->core);
    core_note_membership(&n->core, view.membership);
    peers_set_cluster_id(n->core.peers, storage_identity(n->core.storage)->cluster_id,
                         core_cluster_is_established(&n->core));
    peers_sync(n->core.peers, view.membership, view.committed_membership->index != view.membership->index);
    publish_page(n);
    publish_leadership(n);
    log_wait_on_view(&n->core, &view);
    member_changes_on_view(&n->core, &n->member_changes);
    transfer_on_view(&n->core, &n->transfer, &view);
}

/* Runs backfill, which fetches missing retained payloads from peers. It also gives the payloads that the storage has
 * read from disk to the peers' requests and the exports that wait for them. Only BACKFILL_STEP_BYTES are handled in
 * each loop iteration, because a commit may be waiting. The storage wakes the loop again for the rest. */
static void run_backfill(struct node *n, uint64_t now_ms)
{
    struct retention_read read;
    for (uint64_t bytes = 0; bytes < BACKFILL_STEP_BYTES && retention_poll_read(n->core.storage, &read);) {
        bytes += read.entry != NULL ? retained_bytes_of(read.entry) : ENTRY_ALIGN;
        serve_on_disk_read(&n->core, &n->backfill, &read);
        export_on_disk_read(&n->core, &n->exports, &read.block, read.entry);
        entry_unref(read.entry);
    }
    retained_tick(&n->core, &n->backfill, now_ms);
    copies_tick(&n->core, &n->backfill, now_ms);
    fetch_tick(&n->core, &n->backfill, clock_mono_ns());
    serve_tick(&n->core, &n->backfill);
}

static void keep_page_fresh(struct node *n, uint64_t now_ns)
{
    /* Only a follower of a known leader can afford to rewrite its page rarely. A leader must renew the lease on the
     * page before the lease expires. During an election, the supervisor needs the other members' current status reports
     * from the page to rank this node. */
    const bool follows = core_view(&n->core).state == RAFT_ROLE_FOLLOWER && core_view(&n->core).leader_id != 0;
    const uint64_t old_ms =
        follows ? FOLLOWER_PAGE_OLD_MS : min_u64(PAGE_OLD_MS, n->core.config.election_timeout_ms / 6);
    if (now_ns >= n->publisher.page_ns + old_ms * MS_NS ||
        driver_lease_end_ms(n->core.driver) != n->publisher.lease_end_ms)
        publish_page(n);
    else if (follows)
        publish_beat(n, now_ns);
}

/* A cluster is contested if it has committed no block of its own, and is in contact with one that has blocks. Either it
 * was forced and hears the old cluster, or empty replacements have formed it before a forced cluster could add them. */
static void watch_other_clusters(struct node *n, uint64_t now_ms)
{
    const struct core *core = &n->core;
    const enum other_cluster other_cluster = peers_other_cluster(core->peers, now_ms);
    const bool hears_old_cluster = storage_former_members(core->storage) != NULL && other_cluster != OTHER_CLUSTER_NONE;
    const bool is_redundant = !core_has_blocks(core) && core_cluster_is_established(core) &&
                              peers_is_sought_by_forced_cluster(core->peers, now_ms);
    const bool is_contested = hears_old_cluster || is_redundant;
    if (other_cluster != n->other_cluster || is_contested != n->is_contested)
        core_mark_dirty(&n->core);
    n->other_cluster = other_cluster;
    n->is_contested = is_contested;
}

void node_publish_changes(struct node *n)
{
    uint64_t now_ms = clock_mono_ms();
    run_backfill(n, now_ms);
    /* The check for a hung supervisor runs here and not in node_tick, whose next call may be far away. */
    silent_supervisor_tick(&n->core, &n->silent_supervisor, now_ms);
    /* While this node is paused, every iteration checks whether all members are paused (a halt by pausing). The halt
     * must reach the log as soon as the last member is paused, because a member may be restarted right afterwards,
     * which would end its pause. */
    if (n->core.is_paused)
        orders_review_reports(&n->core, &n->halts);
    halt_superseded_review(&n->core, &n->superseded);
    watch_other_clusters(n, now_ms);
    const bool has_shadow_changed = shadow_review(&n->core, &n->shadow);
    if (n->core.is_dirty || has_shadow_changed)
        publish_changes(n);
    if (has_shadow_changed)
        core_send_rpcd(&n->core, MSG_SHADOW_CHANGED, 0, &(struct msg_empty){0}, -1);
    replica_feed_update(&n->core, &n->commits, &n->replica_feed);
    keep_page_fresh(n, clock_mono_ns());
}
