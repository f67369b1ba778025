/* What the driver knows about each peer: when it was last heard from, and what was sent on its present connection. */
#include "consensus/raft/driver_internal.h"

#include <stdlib.h>

const struct driver_peer *driver_find_peer(const struct driver *d, uint64_t id)
{
    for (unsigned i = 0; i < d->peer_count; i++)
        if (d->peers[i].id == id)
            return &d->peers[i];
    return NULL;
}

/* When the table is full, the peer that has been silent longest makes room. Members keep their place: there is one for
 * each. */
struct driver_peer *driver_peer(struct driver *d, uint64_t id)
{
    struct driver_peer *oldest = NULL;
    for (unsigned i = 0; i < d->peer_count; i++) {
        struct driver_peer *p = &d->peers[i];
        if (p->id == id)
            return p;
        if ((oldest == NULL || p->contact_ms < oldest->contact_ms) && !driver_is_member(d, p->id))
            oldest = p;
    }
    struct driver_peer *p = d->peer_count < DRIVER_PEERS_MAX ? &d->peers[d->peer_count++] : oldest;
    *p = (struct driver_peer){.id = id};
    return p;
}

uint64_t driver_match_of(const struct driver *d, uint64_t peer_id)
{
    raft_index match = 0;
    return raft_match_index(&d->raft, peer_id, &match) == 0 ? match : 0;
}

struct driver_peer *driver_forget_connection(struct driver *d, uint64_t peer_id)
{
    struct driver_peer *p = driver_peer(d, peer_id);
    p->sent_index = 0;
    p->rejected_ms = 0;
    p->refill_index = 0;
    p->snapshot_index = 0;
    p->follows_term = 0;
    return p;
}

void driver_peer_progress(struct driver *d, uint64_t now_ms, uint64_t peer_id)
{
    if (driver_enter(d, now_ms))
        driver_peer(d, peer_id)->progress_ms = d->now_ms;
}

void driver_peer_connected(struct driver *d, uint64_t now_ms, uint64_t peer_id)
{
    if (!driver_enter(d, now_ms))
        return;
    (void)driver_forget_connection(d, peer_id);
    if (d->early.leader_id == peer_id)
        d->early.leader_id = 0;
}

uint64_t driver_last_contact_ms(const struct driver *d, uint64_t peer_id)
{
    const struct driver_peer *p = driver_find_peer(d, peer_id);
    return p != NULL ? p->contact_ms : 0;
}

bool driver_is_followed_by(const struct driver *d, uint64_t peer_id)
{
    const struct driver_peer *p = driver_find_peer(d, peer_id);
    return p != NULL && !d->failed && driver_is_leader(d) && p->follows_term == raft_current_term(&d->raft);
}

/* Until when this member will vote for nobody else, as far as the leader can tell. */
static uint64_t support_end_ms(const struct driver *d, const struct member *m)
{
    const struct driver_peer *p = driver_find_peer(d, m->id);
    const uint64_t timeout_ms = d->options.election_timeout_ms;
    if (m->id == d->options.self_id)
        return UINT64_MAX;
    if (p == NULL)
        return 0;
    const uint64_t heard_ms = p->progress_ms > p->answered_ms ? p->progress_ms : p->answered_ms;
    /* What a leader reads right after it stood still may have waited all that time. */
    return heard_ms > d->woke_ms + timeout_ms / 10 ? heard_ms + timeout_ms : 0;
}

static int compare_latest_first(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    return (*x < *y) - (*x > *y);
}

uint64_t driver_lease_end_ms(const struct driver *d)
{
    uint64_t ends_ms[CLUSTER_SERVERS_MAX] = {0};
    size_t voters = 0;
    if (!driver_is_leader(d) || d->raft.leader_state.transferring) /* the target was told not to wait for a timeout */
        return 0;
    for (unsigned i = 0; i < d->latest.count; i++)
        if (d->latest.members[i].role == MEMBER_VOTER)
            ends_ms[voters++] = support_end_ms(d, &d->latest.members[i]);
    qsort(ends_ms, voters, sizeof *ends_ms, compare_latest_first);
    return ends_ms[voters / 2];
}
