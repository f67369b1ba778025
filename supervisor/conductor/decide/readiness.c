#include "supervisor/conductor/decide/readiness.h"

#include "supervisor/conductor/decide/course.h"

/* Whether the age of op-node's head says nothing about this node. A follower may lack the last block, if the leader
 * failed before it could gossip it. */
static bool is_old_like_the_chain(const struct facts *f)
{
    if (f->place.placement == PLACED_LEFT)
        return true;
    if (cluster_is_led_here(&f->cluster) && !facts_is_halted_by_order(f))
        return facts_is_building(f) && !progress_falls_behind(&f->progress, f->now_ns);
    return facts_head(f) != NULL && f->node.health.unsafe_head.number + 1 >= facts_head(f)->number;
}

enum ready_reason readiness_of_node(const struct situation *s)
{
    const struct facts *f = s->facts;
    const struct msg_health *h = &f->node.health;
    if (f->opts->raft_witness)
        return READY_WITNESS;
    if (f->node.sequencer == SEQUENCER_DOWN)
        return READY_NODE_DOWN;
    if (!rpcd_health_serves(&f->rpcd, f->now_ns))
        return READY_NO_RPC;
    if (f->now_ns >= facts_verdict_ends_ns(f))
        return READY_UNKNOWN;
    enum ready_reason owner = facts_ownership(f).reason, course = course_of(f).reason;
    bool is_well = op_node_is_well_but_old(&f->node);
    if (owner != READY_OK)
        return owner;
    if (h->conductor_enabled == NODE_NO)
        return READY_CONDUCTOR_DISABLED;
    if (course != READY_OK && is_well)
        return course;
    if (s->doing.is_refused)
        return READY_REFUSES;
    if (!f->node.is_healthy && !(is_well && is_old_like_the_chain(f)))
        return h->node_reachable ? READY_UNHEALTHY : READY_NODE_DOWN;
    if (h->el_syncing == NODE_YES)
        return READY_EL_SYNCING;
    if (!facts_is_near(f) && f->place.placement != PLACED_LEFT)
        return READY_LAGGING;
    return !cluster_is_led_here(&f->cluster) && tenure_is_doubted(s->tenure, f->now_ns) ? READY_HELD_DOWN : READY_OK;
}

enum ready_reason readiness_for_peers(const struct situation *s)
{
    const struct orders *o = &s->facts->orders;
    if (o->stopped || o->is_shutting_down)
        return READY_STOPPED;
    if (fence_sees_rival(s->fence, s->facts))
        return READY_RIVAL;
    enum ready_reason own = readiness_of_node(s);
    if (own == READY_WITNESS && o->pause == PAUSE_UNSTARTED) /* the others must not wait for its head */
        return own;
    if (facts_is_paused(s->facts))
        return READY_PAUSED;
    return facts_is_drained(s->facts) && (own == READY_OK || own == READY_HELD_DOWN) ? READY_DRAINED : own;
}

enum ready_reason readiness_for_people(const struct situation *s)
{
    const struct known_cluster *k = &s->facts->cluster;
    const struct pace pace = facts_pace(s->facts);
    enum ready_reason own = readiness_for_peers(s);
    if (k->view.outside[0] != '\0' && own != READY_STOPPED && own != READY_RIVAL)
        return READY_NOT_MEMBER;
    if (own != READY_OK)
        return own;
    if (!k->is_up)
        return READY_NO_CONSENSUS;
    if (k->view_valid && cluster_find_member(k, k->self_id) == NULL)
        return READY_NOT_MEMBER;
    if (k->leaderless_ns != 0 && s->facts->now_ns - k->leaderless_ns > limit_no_leader_ms(&pace) * MS_NS)
        return READY_NO_LEADER;
    return READY_OK;
}
