/* The worker's state, and one turn of its loop without the loop itself. */
#include "consensus/node.h"

#include "consensus/core/leader_view.h"
#include "consensus/entries/identity.h"
#include "consensus/entries/level.h"
#include "consensus/silent_supervisor.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"
#include "shared/shm/page_contents.h"

/* The loop writes the status page again when it is this old and the loop is awake anyway. */
#define PAGE_OLD_MS 50
#define FOLLOWER_PAGE_OLD_MS LIMIT_REPORT_INTERVAL_MS /* in between, only its heartbeat */

struct driver_view node_view(const struct node *n)
{
    return driver_view(n->driver);
}

const struct membership *node_membership(const struct node *n)
{
    return node_view(n).membership;
}

bool node_cluster_is_established(const struct node *n)
{
    return node_membership(n)->count > 1 || state_head(n->state) != NULL;
}

bool node_has_blocks(const struct node *n)
{
    return n->has_logged_block || state_head(n->state) != NULL;
}

/* A listed member that has never started announces no level. In an upgraded cluster it may still come with the old
 * release. A new cluster has no old release to stay compatible with, and needs retention and halts from the start. */
static unsigned find_announced_level(const struct node *n)
{
    const struct membership *all = node_membership(n);
    unsigned level = peers_announced_level(n->peers, n->raft_id);
    for (const struct member *m = all->members; m < all->members + all->count; m++) {
        const unsigned announced = peers_announced_level(n->peers, m->id);
        if (announced != 0 || !n->is_initial_member || !identity_is_placeholder(m))
            level = level_with_member(level, announced);
    }
    return level;
}

unsigned node_level(const struct node *n)
{
    unsigned announced = find_announced_level(n), used = block_index_level(state_block_index(n->state));
    return used > LEVEL_COMMON && used > announced ? used : announced;
}

void node_server_name(const struct node *n, uint64_t id, char ret_name[SERVER_ID_SIZE])
{
    const struct member *m = identity_find_id(node_membership(n), id);
    if (m == NULL || identity_parse_address(m->address, ret_name, NULL))
        ret_name[0] = '\0';
}

int node_check_leader(const struct node *n)
{
    struct driver_view view = node_view(n);
    if (view.state != RAFT_ROLE_LEADER)
        return OC_ENOTLEADER;
    return view.transferring ? OC_ETRANSFER : 0;
}

int node_propose(struct node *n, struct entry *e, struct proposal *p, uint64_t *ret_index, uint64_t *ret_term)
{
    if (proposal_kind_level(p->kind) > node_level(n))
        return OC_EVERSION;
    p->proposer = n->raft_id;
    proposal_entry_seal(e, p);
    return driver_propose(n->driver, clock_mono_ms(), e, ret_index, ret_term);
}

void node_on_disk_event(struct node *n, const struct storage_event *event)
{
    uint64_t now = clock_mono_ms();
    switch (event->kind) {
    case STORAGE_ENTRIES_DURABLE:
        commit_on_durable(n, event->index);
        driver_entries_durable(n->driver, now, event->index);
        break;
    case STORAGE_SNAPSHOT_DURABLE:
        driver_snapshot_durable(n->driver, now, event->snapshot);
        n->is_dirty = true; /* the status page shows where the log begins */
        break;
    case STORAGE_SNAPSHOT_FAILED:
        LOG_WARN("Cannot write a snapshot now. Consensus continues until the log fills the disk: check the disk",
                 LOG_S("dir", n->config.storage_dir), LOG_E(event->rc));
        driver_snapshot_failed(n->driver, now, event->snapshot);
        break;
    case STORAGE_DISK_FAILED:
        driver_fail(n->driver, event->rc, event->text);
        break;
    }
}

static enum campaign_delay turn_of(const struct msg_status_report *record)
{
    if (record->paused || record->reason == READY_STOPPED || record->reason == READY_DRAINED)
        return CAMPAIGN_DELAY_LONG;
    return record->campaigns_later != 0 ? CAMPAIGN_DELAY_SHORT : CAMPAIGN_DELAY_NONE;
}

/* The voter that should follow the present leader, if its priority is above `priority`. Else 0. */
static uint64_t find_preferred(const struct node *n, uint64_t priority, uint64_t now_ms)
{
    struct driver_view view = node_view(n);
    uint64_t id = 0, age_ms;
    for (unsigned i = 0; i < view.membership->count; i++) {
        const struct member *m = &view.membership->members[i];
        struct msg_status_report record;
        if (m->role == MEMBER_VOTER && m->id != view.leader_id &&
            peers_get_status_report(n->peers, m->id, now_ms, &record, &age_ms) && age_ms < LIMIT_PRIORITY_AGE_MS &&
            record.priority > priority) {
            id = m->id;
            priority = record.priority;
        }
    }
    return id;
}

static void note_peer_disks(struct node *n, uint64_t now_ms)
{
    const struct membership *m = node_membership(n);
    for (unsigned i = 0; i < m->count; i++) {
        const uint64_t id = m->members[i].id;
        struct msg_status_report record;
        uint64_t age_ms;
        if (id == n->raft_id)
            continue;
        /* A member reports nothing while it writes its vote. */
        bool is_known = peers_get_status_report(n->peers, id, now_ms, &record, &age_ms) &&
                        age_ms < LIMIT_REPORT_AGE_MS + limit_write_ms(record.disk_ms);
        driver_set_peer_disk(n->driver, id, is_known ? record.disk_ms : 0);
    }
}

static struct block_id find_unacknowledged(const struct node *n)
{
    const struct acknowledgements *a = &n->commits.acknowledgements;
    const struct block_id *head = state_head(n->state);
    return head != NULL && acknowledgements_get(a, a->term, head->hash) == ACK_NEVER ? *head : (struct block_id){0};
}

void node_on_status_report(struct node *n, const struct msg_status_report *record)
{
    struct leader_view view;
    struct msg_status_report told = *record;
    told.acknowledged = leader_view_find_acknowledged(n);
    told.disk_ms = driver_disk_ms(n->driver, clock_mono_ms());
    told.unacknowledged = find_unacknowledged(n);
    told.retained_from = retained_first_to_report(n);
    told.applied_index = node_view(n).applied_index;
    peers_set_status_report(n->peers, &told);
    note_peer_disks(n, clock_mono_ms());
    n->commits.is_idle = !record->paused && !record->sequencing;
    n->commits.is_paused = record->paused != 0;
    n->is_stopped = record->reason == READY_STOPPED;
    move_head_on_status_report(n, record, clock_mono_ms());
    driver_set_campaign_delay(n->driver, clock_mono_ms(), turn_of(record));
    driver_set_preferred(n->driver, find_preferred(n, record->priority, clock_mono_ms()));
    leader_view_build(n, &view);
    move_head_review(n, &view, clock_mono_ms());
    orders_review_reports(n);
}

void node_tick(struct node *n)
{
    uint64_t now = clock_mono_ns();
    driver_tick(n->driver, now / 1000000);
    log_wait_tick(&n->waits, now);
    member_changes_tick(n, now);
    transfer_tick(n, now);
    export_tick(n, now);
}

static uint64_t earliest(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

uint64_t node_deadline_ms(const struct node *n)
{
    uint64_t ns = earliest(log_wait_deadline_ns(n->waits), member_changes_deadline_ns(n));
    ns = earliest(ns, transfer_deadline_ns(&n->transfer));
    ns = earliest(ns, export_deadline_ns(n));
    ns = earliest(ns, n->publisher.beat_ns + PAGE_BEAT_MS * UINT64_C(1000000));
    uint64_t kept_ms = n->retained.is_scanning && retained_is_on_disk(n) ? clock_mono_ms() : fetch_deadline_ms(n);
    return earliest(earliest(driver_deadline_ms(n->driver), kept_ms), (ns + 999999) / 1000000);
}

static void publish_changes(struct node *n)
{
    struct driver_view view = node_view(n);
    n->is_dirty = false;
    n->is_initial_member |= !node_has_blocks(n) && identity_find_id(view.membership, n->raft_id) != NULL;
    peers_set_cluster_id(n->peers, storage_identity(n->storage)->cluster_id, node_cluster_is_established(n));
    peers_sync(n->peers, view.membership, view.committed_membership->index != view.membership->index);
    publish_page(n);
    publish_leadership(n);
    log_wait_on_view(&n->waits, &view);
    member_changes_on_view(n);
    transfer_on_view(n, &view);
}

/* One block in each turn, because a commit may be waiting. The storage wakes the loop for each. */
static void look_after_blocks(struct node *n, uint64_t now_ms)
{
    struct retention_read read;
    if (retention_poll_read(n->storage, &read)) {
        serve_on_disk_read(n, &read);
        export_on_disk_read(n, &read.block, read.entry);
        entry_unref(read.entry);
    }
    retained_tick(n, now_ms);
    fetch_tick(n, now_ms);
}

static void keep_page_fresh(struct node *n, uint64_t now_ns)
{
    /* A leader's lease on the page must not run out. In an election, the others' records decide who goes first. */
    const bool follows = node_view(n).state == RAFT_ROLE_FOLLOWER && node_view(n).leader_id != 0;
    const uint64_t old_ms = follows ? FOLLOWER_PAGE_OLD_MS : earliest(PAGE_OLD_MS, n->config.election_timeout_ms / 6);
    if (now_ns >= n->publisher.page_ns + old_ms * MS_NS || driver_lease_end_ms(n->driver) != n->publisher.lease_end_ms)
        publish_page(n);
    else if (follows)
        publish_beat(n, now_ns);
}

void node_publish_changes(struct node *n)
{
    uint64_t now_ms = clock_mono_ms();
    look_after_blocks(n, now_ms);
    silent_supervisor_tick(n, now_ms); /* here, because the next timer may be far away */
    if (n->commits.is_paused)          /* the last member may have been paused, and a restart may follow at once */
        orders_review_reports(n);
    enum other_cluster other_cluster = peers_other_cluster(n->peers, now_ms);
    n->is_dirty = n->is_dirty || other_cluster != n->other_cluster;
    n->other_cluster = other_cluster;
    if (n->is_dirty)
        publish_changes(n);
    keep_page_fresh(n, clock_mono_ns());
}
