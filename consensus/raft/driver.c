/* Opens, starts and closes the driver, and answers queries about its state. */
#include "consensus/entries/identity.h"
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* The time after which libraft resends a snapshot to a follower. It must exceed SNAPSHOT_RESEND_MS in send.c, which
 * drops any earlier resend as a duplicate. */
#define SNAPSHOT_TIMEOUT_MS 3000

int driver_open(const struct driver_options *options, const struct driver_io *io, struct driver **ret_driver)
{
    struct driver *d = calloc(1, sizeof *d);
    if (d == NULL)
        return -ENOMEM;
    d->options = *options;
    d->io = *io;
    if (raft_init(&d->raft, NULL, NULL, options->self_id, d->options.self_address) != 0) {
        free(d);
        return -ENOMEM;
    }
    libraft_disable_tracing(&d->raft);
    raft_seed(&d->raft, (unsigned)(options->random_seed ^ options->random_seed >> 32));
    raft_set_election_timeout(&d->raft, options->election_timeout_ms);
    raft_set_heartbeat_timeout(&d->raft, 0); /* driver_tick schedules the heartbeats instead. */
    raft_set_pre_vote(&d->raft, true);
    raft_set_install_snapshot_timeout(&d->raft, SNAPSHOT_TIMEOUT_MS);
    raft_set_max_inflight_entries(&d->raft, 32);
    raft_set_max_catch_up_round_duration(&d->raft, 30000);
    raft_set_capacity_threshold(&d->raft, 0);
    logcache_init(&d->log, 1);
    *ret_driver = d;
    return 0;
}

void driver_close(struct driver *d)
{
    if (d == NULL)
        return;
    raft_close(&d->raft, NULL);
    logcache_close(&d->log);
    driver_close_snapshots(d);
    free(d);
}

bool driver_enter(struct driver *d, uint64_t now_ms)
{
    if (now_ms > d->now_ms)
        d->now_ms = now_ms;
    return d->started && !d->failed;
}

void driver_fail(struct driver *d, int rc, const char *why)
{
    if (d->failed)
        return;
    d->failed = true;
    d->io.failed(d->io.ctx, rc, why);
}

void driver_leave(struct driver *d)
{
    if (d->failed)
        return;
    driver_adopt_copy(d);
    driver_maybe_snapshot(d);
    if (driver_is_leader(d))
        driver_note_backlogs(d);
    driver_check_earlier_leases(d);
    struct driver_view v = driver_view(d);
    const uint64_t now[DRIVER_NOTIFIED_COUNT] = {v.state,
                                                 v.term,
                                                 v.leader_id,
                                                 v.leader_ready,
                                                 v.transferring,
                                                 d->membership_revision,
                                                 v.committed_membership->index};
    if (memcmp(d->notified, now, sizeof now) == 0)
        return;
    memcpy(d->notified, now, sizeof now);
    d->io.changed(d->io.ctx);
}

/* Passes the recovered state to libraft, which reads only the entries' terms and configurations. The entries stay in
 * the driver's log cache, and `batch` is a dummy allocation that libraft may free in place of their memory. */
static int start_libraft(struct driver *d, const struct driver_recovered *r, struct raft_entry *entries, void *batch)
{
    struct raft_snapshot_metadata metadata;
    struct raft_event event = {.type = RAFT_START};
    for (unsigned i = 0; i < r->entry_count; i++) {
        struct entry *e = r->entries[i];
        entries[i] = (struct raft_entry){.term = entry_term(e),
                                         .type = (enum raft_entry_type)entry_type(e),
                                         .buf = {entry_payload(e), entry_len(e)},
                                         .batch = batch};
    }
    event.start.term = r->term;
    event.start.voted_for = r->voted_for;
    event.start.start_index = r->first_index;
    event.start.entries = entries;
    event.start.n_entries = r->entry_count;
    if (r->snapshot != NULL) {
        if (!driver_describe_snapshot(d, r->snapshot, &metadata)) {
            raft_free(batch);
            return -ENOMEM;
        }
        event.start.metadata = &metadata;
    }
    driver_start_votes(d, r->term, r->voted_for);
    int rv = driver_step(d, &event);
    if (rv != 0)
        return r->entry_count > 0 ? OC_ECORRUPT : -ENOMEM; /* A failed start has already freed `batch`. */
    raft_free(batch);
    return 0;
}

/* Moves the recovered entries into the log cache, and finds the newest configuration among them and the snapshot. */
static int load_log(struct driver *d, const struct driver_recovered *r, struct membership *ret_newest)
{
    int rc = 0;
    *ret_newest = r->snapshot != NULL ? r->snapshot->membership : (struct membership){0};
    d->lost_tail_term = r->lost_tail_term;
    d->lost_tail_index = r->lost_tail_index;
    logcache_reset(&d->log, r->first_index);
    for (unsigned i = 0; i < r->entry_count; i++) {
        struct entry *e = r->entries[i];
        if (rc == 0 && entry_type(e) == ENTRY_CHANGE && configuration_from_entry(e, ret_newest) != 0)
            rc = OC_ECORRUPT;
        if (rc == 0)
            rc = logcache_append(&d->log, e);
        if (rc != 0)
            entry_unref(e);
    }
    return rc;
}

/* If this server is the only voter, advances its term at startup. libraft would make the server leader immediately, in
 * its old term. But in that term the server may have sent entries to non-voters, and crashed before its own disk had
 * them. The server would then create different entries with the same term and index, which violates Log Matching
 * (section 3.5 of the Raft dissertation). */
static int begin_term_of_sole_voter(struct driver *d, struct driver_recovered *r, const struct membership *m)
{
    if (r->term == 0 || !configuration_has_sole_voter(m, d->options.self_id))
        return 0;
    r->term++;
    r->voted_for = d->options.self_id;
    return d->io.save_term_vote(d->io.ctx, r->term, r->voted_for);
}

/* Returns whether the recovered term, snapshot and log fit together. Call it after load_log. */
static bool is_consistent(const struct driver *d, const struct driver_recovered *r)
{
    const bool is_empty = r->entry_count == 0 && r->snapshot == NULL && r->voted_for == 0;
    const uint64_t snapshot_index = r->snapshot != NULL ? r->snapshot->index : 0;
    if (r->term == 0 && !is_empty)
        return false;
    if (snapshot_index > 0)
        return r->first_index <= snapshot_index + 1 && d->log.last >= snapshot_index;
    return r->first_index == 1 && (r->entry_count == 0 || entry_type(r->entries[0]) == ENTRY_CHANGE);
}

static int start(struct driver *d, struct driver_recovered *r)
{
    struct membership newest;
    int rc = load_log(d, r, &newest);
    if (rc != 0)
        return rc;
    if (!is_consistent(d, r))
        return OC_ECORRUPT;
    if (r->snapshot != NULL) {
        rc = driver_restore_recovered_snapshot(d, r->snapshot);
        if (rc != 0)
            return rc;
    }
    rc = begin_term_of_sole_voter(d, r, &newest);
    if (rc != 0)
        return rc;
    struct raft_entry *entries = calloc(r->entry_count + 1, sizeof *entries);
    void *batch = raft_malloc(8);
    if (entries == NULL || batch == NULL) {
        free(entries);
        raft_free(batch);
        return -ENOMEM;
    }
    d->started = true;
    rc = start_libraft(d, r, entries, batch);
    free(entries);
    if (rc != 0) {
        d->started = false;
        return rc;
    }
    driver_start_copy_check(d, r->is_copy);
    driver_leave(d);
    return d->failed ? OC_EDISK : 0;
}

int driver_start(struct driver *d, uint64_t now_ms, const struct driver_recovered *recovered)
{
    struct driver_recovered r = *recovered;
    d->now_ms = now_ms;
    driver_start_elections(d, r.term);
    driver_start_snapshots(d);
    driver_start_lease(d, r.term);
    int rc = start(d, &r);
    snapshot_unref(r.snapshot);
    return rc;
}

bool driver_is_member(const struct driver *d, uint64_t id)
{
    return identity_find_id(&d->latest, id) != NULL;
}

bool driver_is_leader(const struct driver *d)
{
    return d->raft.state == RAFT_LEADER;
}

bool driver_is_ready(const struct driver *d)
{
    const uint64_t term = raft_current_term(&d->raft);
    return driver_is_leader(d) && d->ready_term == term && d->lease.exclusive_term == term;
}

/* On a non-voter, libraft never clears the current leader, because a non-voter never campaigns. The driver therefore
 * treats the leader as unknown after two election timeouts without contact. */
static bool leader_is_forgotten(const struct driver *d)
{
    return !driver_is_voter(d, d->options.self_id) &&
           d->now_ms - d->election.leader_contact_ms > UINT64_C(2) * d->options.election_timeout_ms;
}

uint64_t driver_leader_id(const struct driver *d)
{
    if (d->raft.state == RAFT_LEADER)
        return d->options.self_id;
    if (d->raft.state != RAFT_FOLLOWER || leader_is_forgotten(d))
        return 0;
    return d->raft.follower_state.current_leader.id;
}

bool driver_is_voter(const struct driver *d, uint64_t id)
{
    return configuration_has_voter(&d->latest, id);
}

uint64_t driver_term_of(const struct driver *d, uint64_t index)
{
    const struct entry *e = logcache_get(&d->log, index);
    if (e != NULL)
        return entry_term(e);
    return index == d->snapshot.index ? d->snapshot.term : 0;
}

struct driver_view driver_view(const struct driver *d)
{
    static const enum raft_role roles[] = {
        [RAFT_FOLLOWER] = RAFT_ROLE_FOLLOWER, [RAFT_CANDIDATE] = RAFT_ROLE_CANDIDATE, [RAFT_LEADER] = RAFT_ROLE_LEADER};
    const bool is_running = d->started && !d->failed, leads = is_running && driver_is_leader(d);
    const uint64_t term = raft_current_term(&d->raft);
    const bool is_unchecked_copy = d->copy.state == COPY_UNCHECKED;
    const uint64_t lost_index =
        d->lost_tail_index == LOG_END_UNKNOWN || is_unchecked_copy ? d->log.last + 1 : d->lost_tail_index;
    /* After a follower has voted in a new term, libraft still reports the leader of the old term. */
    const bool knows_leader = leads || (is_running && d->election.leader_contact_term == term);
    const uint64_t leader_id = knows_leader ? driver_leader_id(d) : 0;
    const enum election_cause cause = leader_id == 0 ? d->election.cause : ELECTION_UNKNOWN;
    return (struct driver_view){.state = is_running ? roles[d->raft.state] : RAFT_ROLE_STOPPED,
                                .term = term,
                                .leader_id = leader_id,
                                .election_cause = leads ? d->election.won_for : cause,
                                .leader_ready = is_running && driver_is_ready(d),
                                .transferring = leads && raft_transferee(&d->raft) != 0,
                                .by_operator = leads && d->transfer.by_operator_term == term,
                                .commit_index = raft_commit_index(&d->raft),
                                .applied_index = d->applied,
                                .last_index = d->log.last,
                                .durable_index = d->raft.last_stored,
                                .first_index = d->log.first,
                                .snapshot_index = d->snapshot.index,
                                .lost_index = driver_lacks_log_tail(d) ? lost_index : 0,
                                .is_unchecked_copy = is_unchecked_copy,
                                .elections = d->election.count,
                                .membership = &d->latest,
                                .committed_membership = &d->committed};
}

struct entry *driver_entry_at(const struct driver *d, uint64_t index)
{
    return logcache_get(&d->log, index);
}
