/* What the hellos of other servers show about a second cluster. */
#include "consensus/peers/peers_internal.h"

#include <string.h>

bool peers_is_other_cluster(const struct peers *p, const struct frame_hello *h)
{
    return identity_has_cluster(p->self.cluster_id) && identity_has_cluster(h->cluster_id) &&
           !identity_is_same_cluster(p->self.cluster_id, h->cluster_id);
}

static bool is_forced(const struct frame_hello *h)
{
    return (h->features & FEATURE_FORCED) != 0;
}

static bool is_newer(const struct peers *p, const struct frame_hello *h)
{
    if (h->membership_index != p->membership.index)
        return h->membership_index > p->membership.index;
    return memcmp(h->cluster_id, p->self.cluster_id, CLUSTER_NAME_BYTES) > 0;
}

/* Anyone can connect and claim a cluster ID, so a hello normally counts only on a connection that this server dialed.
 * But a sole member dials nobody, and a forced cluster may not reach the former members that still dial it. */
static bool is_credible(const struct conn *c)
{
    return c->dialed || c->peers->membership.count == 1 || is_forced(&c->peers->self);
}

void conn_note_cluster(const struct conn *c)
{
    struct peers *p = c->peers;
    const struct frame_hello *h = &c->hello;
    if (!identity_has_cluster(h->cluster_id) || identity_is_same_cluster(p->cluster_id, h->cluster_id))
        return;
    if (!c->dialed && c->purpose == PURPOSE_LOG)
        p->dialed_by_other_cluster_ms = c->received_ms;
    if (!c->dialed && c->purpose == PURPOSE_PROBE && is_forced(h) && h->formation.height > 0)
        p->sought_ms = c->received_ms;
    if (!identity_has_cluster(p->cluster_id) || !is_credible(c))
        return;
    if (c->dialed && (c->dialed_peer != NULL || is_forced(&p->self)) && p->events.other_cluster != NULL)
        p->events.other_cluster(p->events.ctx, h);
    /* If two survivors were both forced by mistake, each would wait for the other. Only the older one does. */
    if (is_forced(&p->self) && is_forced(h) && !is_newer(p, h))
        return;
    p->other_cluster_ms = c->received_ms;
    p->is_other_cluster_newer = is_newer(p, h);
}

bool peers_is_sought_by_forced_cluster(const struct peers *p, uint64_t now_ms)
{
    return p->sought_ms != 0 && now_ms < p->sought_ms + LIMIT_EVIDENCE_MS;
}

bool peers_is_dialed_by_other_cluster(const struct peers *p, uint64_t now_ms)
{
    return (p->dialed_by_other_cluster_ms != 0 && now_ms < p->dialed_by_other_cluster_ms + LIMIT_EVIDENCE_MS) ||
           peers_is_sought_by_forced_cluster(p, now_ms);
}

enum other_cluster peers_other_cluster(const struct peers *p, uint64_t now_ms)
{
    if (p->other_cluster_ms == 0 || now_ms - p->other_cluster_ms > LIMIT_EVIDENCE_MS)
        return OTHER_CLUSTER_NONE;
    return p->is_other_cluster_newer ? OTHER_CLUSTER_NEWER : OTHER_CLUSTER_OLDER;
}
