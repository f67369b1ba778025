/* The driver's table of peers, which records when each peer last sent a message and what was sent on its current
 * connection. */
#include "consensus/raft/driver_internal.h"

const struct driver_peer *driver_find_peer(const struct driver *d, uint64_t id)
{
    for (unsigned i = 0; i < d->peer_count; i++)
        if (d->peers[i].id == id)
            return &d->peers[i];
    return NULL;
}

/* If a new peer needs a record and the table is full, the non-member that has been silent longest is evicted. Members
 * are never evicted, because the table is larger than any configuration. */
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

uint64_t driver_match_index(const struct driver *d, uint64_t peer_id)
{
    raft_index match = 0;
    return raft_match_index(&d->raft, peer_id, &match) == 0 ? match : 0;
}

struct driver_peer *driver_forget_connection(struct driver *d, uint64_t peer_id)
{
    struct driver_peer *p = driver_peer(d, peer_id);
    p->sent_index = 0;
    p->withheld.first = 0;
    p->rejected_ms = 0;
    p->resent_index = 0;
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
    driver_cancel_fast_election(d, peer_id);
}

void driver_set_peer_replica(struct driver *d, uint64_t peer_id, bool is_replica)
{
    driver_peer(d, peer_id)->is_replica = is_replica;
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
