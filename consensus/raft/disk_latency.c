/* Measures the latency of durable writes on this server, and records the latency that the other voters report. A vote
 * is written to disk before it is sent, so these latencies determine how long an election must be allowed to take. */
#include "consensus/raft/driver_internal.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <stdlib.h>
#include <string.h>

static int compare_shortest_first(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    if (*x == *y)
        return 0;
    return *x < *y ? -1 : 1;
}

static void add_write(struct driver *d, uint64_t took_ms)
{
    if (d->now_ms > d->disk.measured_ms + LIMIT_DISK_SAMPLE_AGE_MS)
        memset(d->disk.took_ms, 0, sizeof d->disk.took_ms);
    d->disk.took_ms[d->disk.count++ % DISK_WRITE_SAMPLES] = took_ms;
    d->disk.measured_ms = d->now_ms;
}

void driver_note_vote_written(struct driver *d, uint64_t took_ms)
{
    add_write(d, took_ms);
    d->disk.vote_write_ms = took_ms;
}

/* Starts timing the write of the queued entries, unless an earlier entry is still being written. If this server has
 * just written a vote, which blocks the process, the timing starts at the end of that write. */
void driver_note_entries_queued(struct driver *d, uint64_t first_index)
{
    if (d->raft.last_stored + 1 >= first_index)
        d->disk.began_ms = max_u64(d->now_ms, d->vote.end_ms);
    d->disk.has_pending_entries = true;
}

/* A follower whose disk hangs falls behind until the leader sends it a snapshot. That must not restart the timing. */
void driver_note_install_queued(struct driver *d)
{
    if (!d->disk.has_pending_entries && d->snapshot.installing == NULL)
        d->disk.began_ms = d->now_ms;
    d->disk.has_pending_entries = false;
}

/* Entries that become durable together were written as one batch. The batch counts as one write, because the leader
 * waited that long for each of its entries. */
void driver_note_entries_written(struct driver *d, uint64_t last_index)
{
    d->disk.has_pending_entries = last_index < d->log.last;
    add_write(d, d->now_ms > d->disk.began_ms ? d->now_ms - d->disk.began_ms : 0);
    d->disk.began_ms = d->now_ms; /* The next write begins when the previous one ends. */
}

uint64_t driver_disk_ms(const struct driver *d, uint64_t now_ms)
{
    uint64_t sorted_ms[DISK_WRITE_SAMPLES];
    memcpy(sorted_ms, d->disk.took_ms, sizeof sorted_ms);
    qsort(sorted_ms, DISK_WRITE_SAMPLES, sizeof *sorted_ms, compare_shortest_first);
    const bool has_recent_write = now_ms <= d->disk.measured_ms + LIMIT_DISK_SAMPLE_AGE_MS;
    const uint64_t median_ms = has_recent_write ? sorted_ms[DISK_WRITE_SAMPLES / 2] : 0;
    const uint64_t pending_ms = saturating_sub(now_ms, d->disk.began_ms);
    /* A snapshot is much larger than a vote, so its write counts only once it hangs. */
    const bool counts =
        d->snapshot.installing != NULL ? pending_ms > LIMIT_DISK_HANG_MS : d->raft.last_stored < d->log.last;
    return counts ? max_u64(median_ms, pending_ms) : median_ms;
}

void driver_set_peer_disk(struct driver *d, uint64_t peer_id, uint64_t disk_ms)
{
    driver_peer(d, peer_id)->disk_ms = disk_ms;
}

/* Returns the latency that an election allows the peer. A disk that has hung for longer than any wait for a write is
 * not expected to vote. Otherwise, one lost message between the other two of three voters would cost up to half a
 * minute. If elections keep failing, its vote may be needed after all. */
static uint64_t awaited_disk_ms(const struct driver *d, const struct driver_peer *p)
{
    if (p == NULL || (p->disk_ms > LIMIT_NO_BLOCK_MS && d->vote.terms_in_a_row <= LIMIT_ELECTION_DOUBLINGS))
        return 0;
    return p->disk_ms;
}

uint64_t driver_voters_disk_ms(const struct driver *d)
{
    uint64_t disks_ms[CLUSTER_SERVERS_MAX] = {0};
    size_t others = 0;
    for (unsigned i = 0; i < d->latest.count; i++) {
        const struct member *m = &d->latest.members[i];
        const struct driver_peer *p = driver_find_peer(d, m->id);
        if (m->role == MEMBER_VOTER && m->id != d->options.self_id)
            disks_ms[others++] = awaited_disk_ms(d, p);
    }
    qsort(disks_ms, others, sizeof *disks_ms, compare_shortest_first);
    /* A candidate needs votes from the faster half of the other voters. One of those may be the failed leader, so the
     * latency of the next slower voter is used. A voter reports no latency if it has not written recently.
     * The duration of this server's own last vote write therefore serves as a lower bound. */
    const size_t needed = others > 0 ? min_u64((others + 1) / 2, others - 1) : 0;
    return max_u64(disks_ms[needed], d->disk.vote_write_ms);
}

uint64_t driver_election_ms(const struct driver *d)
{
    const unsigned failed = d->vote.terms_in_a_row > 0 ? d->vote.terms_in_a_row - 1 : 0;
    return limit_election_ms(d->options.election_timeout_ms, driver_voters_disk_ms(d), failed);
}
