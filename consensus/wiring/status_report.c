/* Completes the supervisor's status report with what only consensus knows, and sends it to the peers. The supervisor
 * reports several times a second, so each report also triggers periodic checks, such as whether to move the consensus
 * head. */
#include "consensus/core/leader_view.h"
#include "consensus/disk/retention/retention.h"
#include "consensus/election/election_preference.h"
#include "consensus/rewind/move_head.h"
#include "consensus/wiring/node.h"
#include "shared/base/clock.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

static void note_peer_disks(struct node *n, uint64_t now_ms)
{
    const struct membership *m = core_membership(&n->core);
    for (unsigned i = 0; i < m->count; i++) {
        const uint64_t id = m->members[i].id;
        struct msg_status_report report;
        uint64_t age_ms;
        if (id == n->core.raft_id)
            continue;
        /* A member sends no status report while it writes its vote to disk. The age limit for its report is therefore
         * extended by the duration of one write. */
        bool is_known = peers_get_status_report(n->core.peers, id, now_ms, &report, &age_ms) &&
                        age_ms < LIMIT_REPORT_AGE_MS + limit_write_ms(report.disk_ms);
        driver_set_peer_disk(n->core.driver, id, is_known ? report.disk_ms : 0);
    }
}

static void add_failed_commit(const struct node *n, struct msg_status_report *report)
{
    const struct block_id *head = state_head(n->core.state);
    const uint64_t index = head != NULL ? acknowledgements_find_failed(&n->commits.acknowledgements, head->hash) : 0;
    report->branch.failed_index = index;
    report->unacknowledged = index != 0 ? *head : (struct block_id){0};
}

/* A leader knows no match index until the member accepts something in its term. That may take minutes if the member
 * first needs a snapshot, so its own report stands in until then. But a member that has restarted applies nothing of
 * its stored log before it hears a leader. Until it answers, it is therefore only known to lack this term's commits. */
static uint64_t find_stored_index(const struct node *n, uint64_t id, uint64_t now_ms)
{
    const struct core *core = &n->core;
    const uint64_t match_index = driver_match_index(core->driver, id);
    struct msg_status_report report;
    uint64_t age_ms;
    if (match_index != 0 || !peers_get_status_report(core->peers, id, now_ms, &report, &age_ms))
        return match_index;
    return driver_is_followed_by(core->driver, id) ? report.applied_index
                                                   : max_u64(report.applied_index, n->commit_index_before_leading);
}

static void add_replication(struct node *n, uint64_t now_ms, struct msg_status_report *report)
{
    const struct driver_view view = core_view(&n->core);
    log_lag_note_commit(&n->commit_times, view.commit_index, now_ms);
    report->replication.slow_commits = slow_commits_report(&n->commits.slow, now_ms);
    if (view.state != RAFT_ROLE_LEADER) {
        n->commit_index_before_leading = view.commit_index;
        return;
    }
    for (unsigned i = 0; i < view.membership->count; i++) {
        const uint64_t id = view.membership->members[i].id;
        if (id == n->core.raft_id)
            continue;
        const uint64_t lag_ms = log_lag_find_ms(&n->commit_times, find_stored_index(n, id, now_ms), now_ms);
        report->replication.members[i] = (struct member_replication){
            .id = id, .lag_ms = (uint32_t)min_u64(lag_ms, UINT32_MAX), .link = peers_link_quality(n->core.peers, id)};
    }
}

static void add_disk_space(struct node *n, uint64_t now_ms, struct outlook_report *outlook)
{
    outlook->disk = retention_disk_space(n->core.storage);
    if (outlook->disk.capacity_bytes != 0)
        outlook->disk_fill_bytes = disk_fill_note(&n->disk_fill, outlook->disk.free_bytes, now_ms);
}

void node_on_status_report(struct node *n, const struct msg_status_report *report)
{
    struct leader_view view;
    struct msg_status_report completed = *report;
    completed.acknowledged = leader_view_find_acknowledged(&n->core, &n->commits.acknowledgements);
    completed.disk_ms = driver_disk_ms(n->core.driver, clock_mono_ms());
    add_failed_commit(n, &completed);
    add_replication(n, clock_mono_ms(), &completed);
    add_disk_space(n, clock_mono_ms(), &completed.outlook);
    completed.branch.rederived = n->rewind.rederivation.block;
    completed.retained_from = retained_first_to_report(&n->core, &n->backfill);
    copies_count(&n->core, &n->backfill, clock_mono_ms());
    completed.payloads = n->backfill.copies.own;
    completed.applied_index = core_view(&n->core).applied_index;
    completed.shadow = n->shadow.report;
    halt_superseded_on_status_report(&n->core, &n->superseded, &completed);
    outside_watch_on_status_report(&n->core, &n->halts.outside, &completed);
    peers_set_status_report(n->core.peers, &completed);
    note_peer_disks(n, clock_mono_ms());
    commit_on_status_report(&n->commits, report);
    core_note_status_report(&n->core, report);
    move_head_on_status_report(&n->rewind, report, clock_mono_ms());
    election_preference_update(&n->core, report);
    leader_view_build(&n->core, &view);
    move_head_review(&n->core, &n->rewind, &view, clock_mono_ms());
    outside_watch_review(&n->core, &n->halts.outside);
    orders_review_reports(&n->core, &n->halts);
}
