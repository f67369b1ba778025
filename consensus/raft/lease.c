/* The leader lease, which lets a leader claim leadership without a round trip. Commits never depend on it.
 *
 * 1. With each round of heartbeats, the leader sends a lease request that carries its own clock. A follower echoes that
 *    timestamp and grants a duration. The follower counts it from the arrival of the request and the leader from the
 *    timestamp, so a grant never expires later for the leader than for the follower, however long the messages take.
 *    The lease lasts while a quorum's grants do.
 * 2. A new leader does not act as leader (driver_is_ready) until each voter of a quorum has confirmed that it has no
 *    unexpired grant to another server. That quorum intersects the quorum of every earlier lease, so all earlier leases
 *    have ended.
 * 3. A leader releases its grants when it steps down or sends TimeoutNow, so that its successor need not wait.
 *
 * Rule 1 is the lease of section 6.4.1 of the Raft dissertation, with explicit grants. Like that lease, it assumes a
 * bound on clock drift (CLOCK_DRIFT_PERCENT). Rule 3 is what that section demands before a leadership transfer. Rule 2
 * is our addition.
 *
 * A follower does not time out while its grant lasts, so rule 2 normally costs nothing. It covers the elections that
 * bypass that timeout. For example, a transfer is aborted, the leader renews its lease, and then the delayed TimeoutNow
 * arrives. Or a follower grants a lease, restarts, and votes immediately because it has forgotten its leader.
 *
 * The messages are Raft messages whose log index is LEASE_INDEX_BASE plus the timestamp. So rule 1 needs no
 * message of its own:
 *
 *   request  an empty AppendEntries. Any follower resets its election timer and rejects the index.
 *   grant    that rejection, which repeats the index. It never waits for a log write.
 *   release  a TimeoutNow. Any follower ignores it, because its log does not end there.
 */
#include "consensus/raft/driver_internal.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <stdlib.h>

/* A lease grant is made longer on a slow link, but only up to this round-trip time. On an even slower link op-node's
 * commits time out, so a longer grant would only delay the failover. */
#define ROUND_TRIP_MAX_MS LIMIT_RESPONSE_MS
#define CLOCK_DRIFT_PERCENT 1

bool wire_msg_is_lease(const struct wire_msg *m)
{
    return (m->kind == WIRE_APPEND && m->append.entry == NULL && m->append.prev_log_index >= LEASE_INDEX_BASE) ||
           (m->kind == WIRE_APPEND_RESULT && m->append_result.rejected >= LEASE_INDEX_BASE) ||
           (m->kind == WIRE_TIMEOUT_NOW && m->timeout_now.last_log_index >= LEASE_INDEX_BASE);
}

/* Returns the duration of a lease grant. The leader counts that duration from its request, so one round trip has
 * already elapsed when the grant arrives. A slow link therefore needs a longer grant, or the lease would lapse between
 * renewals and op-node would refuse to start sequencing. Fast links get no extension, so their failover is not
 * delayed. */
static uint64_t grant_duration_ms(uint64_t election_ms, uint64_t round_trip_ms)
{
    const uint64_t included_ms = election_ms / 4;
    const bool is_extended = round_trip_ms > included_ms && round_trip_ms <= ROUND_TRIP_MAX_MS;
    return limit_leader_silence_ms(election_ms) + (is_extended ? round_trip_ms - included_ms : 0);
}

void driver_end_grants(struct driver_peer *p)
{
    p->grant_from.end_ms = 0;
    p->grant_to.end_ms = 0;
}

/* ---- follower ---- */

void driver_start_lease(struct driver *d, uint64_t term)
{
    d->lease.released_ms = d->now_ms;
    if (term > BOOTSTRAP_TERM)
        d->lease.forgotten_end_ms = d->now_ms + limit_leader_silence_ms(d->options.election_timeout_ms);
}

static bool has_other_grant(const struct driver *d, uint64_t leader_id)
{
    for (unsigned i = 0; i < d->peer_count; i++)
        if (d->peers[i].id != leader_id && d->now_ms < d->peers[i].grant_to.end_ms)
            return true;
    return d->now_ms < d->lease.forgotten_end_ms;
}

void driver_grant_lease(struct driver *d, struct driver_peer *p, const struct wire_msg *request)
{
    struct wire_msg m = {.kind = WIRE_APPEND_RESULT, .term = request->term};
    const uint64_t index = request->append.prev_log_index;
    const uint64_t duration_ms = grant_duration_ms(d->options.election_timeout_ms, request->append.round_trip_ms);
    /* A lease request may wait in a socket buffer until its sender has exited or stepped down. Granting it then would
     * only make the next leader wait. */
    const bool is_sender_gone = d->fast_election.leader_id == p->id && !d->fast_election.is_silence;
    if (d->failed || m.term != raft_current_term(&d->raft) || is_sender_gone)
        return;
    p->grant_to.index = p->grant_to.term == m.term ? max_u64(p->grant_to.index, index) : index;
    p->grant_to.term = m.term;
    p->grant_to.end_ms = max_u64(p->grant_to.end_ms, d->now_ms + duration_ms);
    /* This server may have given a grant before its restart, and no longer knows to whom. A leader sets is_leader_ready
     * only after all earlier leaders' leases have ended. If the request has that flag, only its sender can still be
     * using the forgotten grant, and the new grant replaces that one. */
    if (request->append.is_leader_ready != 0)
        d->lease.forgotten_end_ms = 0;
    m.append_result.rejected = index;
    m.append_result.last_log_index = d->log.last;
    m.append_result.grant_ms = duration_ms;
    m.append_result.has_other_grant = has_other_grant(d, p->id);
    d->io.send(d->io.ctx, p->id, &m);
}

/* Ends this server's grant when the leader releases its lease. A release that is older than the newest request is
 * ignored, because it may arrive late, after the leader has aborted its transfer and renewed the lease. */
static void receive_release(struct driver_peer *p, const struct wire_msg *m)
{
    if (m->term == p->grant_to.term && m->timeout_now.last_log_index >= p->grant_to.index)
        p->grant_to.end_ms = 0;
}

/* ---- leader ---- */

void driver_request_lease(struct driver *d, struct driver_peer *p)
{
    struct wire_msg m = {.kind = WIRE_APPEND, .term = d->lease.term};
    if (d->lease.term == 0 || p->grant_from.round == d->next_tick_ms)
        return;
    p->grant_from.round = d->next_tick_ms;
    m.append.prev_log_index = LEASE_INDEX_BASE + d->now_ms;
    m.append.prev_log_term = m.term;
    m.append.is_leader_ready = driver_is_ready(d);
    /* Use the shorter of the last two round trips, because a single late reply indicates a process pause rather than a
     * slow link. */
    m.append.round_trip_ms = min_u64(p->grant_from.round_trips_ms[0], p->grant_from.round_trips_ms[1]);
    d->io.send(d->io.ctx, p->id, &m);
}

static void receive_grant(const struct driver *d, struct driver_peer *p, const struct wire_msg *m)
{
    const uint64_t sent_ms = m->append_result.rejected - LEASE_INDEX_BASE;
    /* A grant counts only if its request was sent after this server last released its lease. Checking the term is not
     * enough, because older versions of op-conductor answer a request from a past term with their current term. */
    if (m->term != d->lease.term || sent_ms <= d->lease.released_ms || sent_ms > d->now_ms)
        return;
    const uint64_t duration_ms =
        min_u64(m->append_result.grant_ms, grant_duration_ms(d->options.election_timeout_ms, ROUND_TRIP_MAX_MS));
    const uint64_t end_ms = sent_ms + duration_ms * (100 - CLOCK_DRIFT_PERCENT) / 100;
    p->grant_from.end_ms = max_u64(p->grant_from.end_ms, end_ms);
    p->grant_from.requested_ms = max_u64(p->grant_from.requested_ms, sent_ms);
    if (m->append_result.has_other_grant == 0)
        p->grant_from.is_exclusive = true;
    p->grant_from.round_trips_ms[1] = p->grant_from.round_trips_ms[0];
    p->grant_from.round_trips_ms[0] = d->now_ms - sent_ms;
}

uint64_t driver_round_trip_age_ms(const struct driver *d, uint64_t now_ms, uint64_t id)
{
    const struct driver_peer *p = driver_find_peer(d, id);
    return p != NULL && p->grant_from.requested_ms != 0 ? now_ms - p->grant_from.requested_ms : UINT64_MAX;
}

void driver_receive_lease(struct driver *d, uint64_t from, const struct wire_msg *m)
{
    if (driver_find_peer(d, from) == NULL)
        return;
    if (m->kind == WIRE_TIMEOUT_NOW)
        receive_release(driver_peer(d, from), m);
    else
        receive_grant(d, driver_peer(d, from), m);
}

void driver_update_lease(struct driver *d)
{
    struct wire_msg release = {.kind = WIRE_TIMEOUT_NOW, .term = d->lease.term};
    d->lease.term = driver_is_leader(d) && !d->raft.leader_state.transferring ? raft_current_term(&d->raft) : 0;
    if (release.term == 0 || release.term == d->lease.term)
        return;
    d->lease.released_ms = d->now_ms;
    /* Tell the other processes of this conductor that the lease has ended before sending the release to the peers.
     * Otherwise, if this process froze right after sending, they would keep claiming leadership while a successor
     * leads. */
    d->io.changed(d->io.ctx);
    release.timeout_now.last_log_index = LEASE_INDEX_BASE + d->now_ms;
    for (struct driver_peer *p = d->peers; p < d->peers + d->peer_count; p++) {
        if (p->grant_from.round != 0)
            d->io.send(d->io.ctx, p->id, &release);
        p->grant_from.round = p->grant_from.end_ms = 0;
        p->grant_from.is_exclusive = false;
    }
}

/* Returns whether this leader knows of a quorum in which no voter has an unexpired grant to another server. */
static bool has_exclusive_quorum(const struct driver *d)
{
    const uint64_t self_id = d->options.self_id;
    unsigned count = 0;
    if (driver_is_voter(d, self_id) && !has_other_grant(d, self_id))
        count++;
    for (unsigned i = 0; i < d->peer_count; i++)
        if (d->peers[i].grant_from.is_exclusive && driver_is_voter(d, d->peers[i].id))
            count++;
    return count > configuration_count_voters(&d->latest) / 2 || configuration_has_sole_voter(&d->latest, self_id);
}

void driver_check_earlier_leases(struct driver *d)
{
    if (d->lease.term > d->lease.exclusive_term && has_exclusive_quorum(d))
        d->lease.exclusive_term = d->lease.term;
}

static int compare_latest_first(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    if (*x == *y)
        return 0;
    return *x > *y ? -1 : 1;
}

uint64_t driver_lease_end_ms(const struct driver *d)
{
    const uint64_t spare_ms = limit_leader_silence_ms(d->options.election_timeout_ms) - d->options.election_timeout_ms;
    uint64_t ends_ms[CLUSTER_SERVERS_MAX] = {0};
    size_t voters = 0;
    if (d->lease.term == 0)
        return 0;
    for (const struct member *m = d->latest.members; m < d->latest.members + d->latest.count; m++) {
        const struct driver_peer *p = driver_find_peer(d, m->id);
        const uint64_t end_ms = p != NULL && p->grant_from.end_ms > spare_ms ? p->grant_from.end_ms - spare_ms : 0;
        if (m->role == MEMBER_VOTER)
            ends_ms[voters++] = m->id == d->options.self_id ? UINT64_MAX : end_ms;
    }
    qsort(ends_ms, voters, sizeof *ends_ms, compare_latest_first);
    return ends_ms[voters / 2];
}
