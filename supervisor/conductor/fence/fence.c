/* Rules 2 and 3 of the split-brain fence (see fence.h): the quiet period, and staggered starts. */
#include "supervisor/conductor/fence/fence.h"

#include "shared/base/min_max.h"

#define TURN_COUNT UINT64_C(5)

/* Returns whether this node must check for a second cluster. That is so if its cluster has no blocks yet, is new, or
 * shares servers with another cluster (after force-new-cluster), unless this node is already sequencing for its own
 * cluster. */
static bool may_have_split_brain(const struct facts *f)
{
    const struct msg_leadership *l = &f->cluster.last;
    return (f->node.sequencer != SEQUENCER_RUNS || fence_sequencer_may_be_foreign(f)) &&
           (!l->head_valid || l->fresh_bootstrap != 0 || l->other_cluster != OTHER_CLUSTER_NONE);
}

static bool has_recent_report(const struct page_server *s)
{
    return s->report_age_ms < LIMIT_LAST_GOSSIP_MS;
}

static bool have_all_members_reported(const struct facts *f, uint64_t within_ms)
{
    for (const struct page_server *s = NULL; (s = cluster_next_other(&f->cluster, s)) != NULL;)
        if (s->report_age_ms >= within_ms)
            return false;
    return true;
}

/* ---- detection of foreign blocks ---- */

/* Whether a member may have built op-node's new blocks. A silent member may still be sequencing, unless servers of this
 * cluster live in another one. But while no other member leads, no member can commit blocks above the consensus head,
 * and op-node does not publish blocks before they are committed. */
static bool may_be_ours(const struct facts *f)
{
    const struct known_cluster *k = &f->cluster;
    /* While consensus refuses op-node's blocks, only foreign blocks can raise op-node's head. */
    bool is_refused = fence_sequencer_may_be_foreign(f) && f->progress.failed_ns != 0 &&
                      f->now_ns < f->progress.failed_ns + LIMIT_QUIET_MS * MS_NS;
    bool ours = f->node.sequencer > SEQUENCER_IDLE && !is_refused;
    bool is_beyond = facts_is_ahead(f) && !cluster_is_led_elsewhere(k);
    for (const struct page_server *s = NULL; (s = cluster_next_other(k, s)) != NULL;)
        ours |= has_recent_report(s) ? s->report.sequencing != 0
                                     : k->last.other_cluster == OTHER_CLUSTER_NONE && !is_beyond;
    return ours;
}

void fence_observe_node(struct fence *fence, const struct facts *f, bool is_replaying)
{
    const struct page_consensus *view = &f->cluster.view;
    const struct msg_health *h = &f->node.health;
    /* Without the membership, no block can be identified as foreign, so the observation starts over. */
    if (view->server_count == 0)
        fence->foreign = (struct foreign_blocks){0};
    else if (h->node_reachable)
        foreign_blocks_observe(&fence->foreign, f->now_ns, h->unsafe_head.number,
                               h->derived_l1 != 0 ? max_u64(h->safe_head.number, h->local_safe_head.number) : 0,
                               (is_replaying && h->unsafe_head.number < view->head.number) || may_be_ours(f));
}

/* A paused member sequences above the consensus head only if an operator has started it by hand, because the quorum was
 * lost or because the cluster is being formed beside a running sequencer. */
void fence_observe_members(struct fence *fence, const struct facts *f)
{
    const struct page_consensus *view = &f->cluster.view;
    uint64_t highest = 0;
    for (const struct page_server *s = NULL; (s = cluster_next_other(&f->cluster, s)) != NULL;) {
        uint64_t number = s->report.unsafe_head.number;

        if (has_recent_report(s) && s->report.paused && s->report.sequencing &&
            number > max_u64(highest, view->head.number))
            highest = number;
    }
    if (highest > fence->manual_number)
        fence->manual_ns = f->now_ns;
    fence->manual_number = highest;
}

bool fence_sees_split_brain(const struct fence *fence, const struct facts *f)
{
    return may_have_split_brain(f) && foreign_blocks_show_split_brain(&fence->foreign, f->now_ns);
}

bool fence_any_member_sees_split_brain(const struct fence *fence, const struct facts *f)
{
    bool is_told = false;
    for (const struct page_server *s = NULL; (s = cluster_next_other(&f->cluster, s)) != NULL;)
        is_told |= has_recent_report(s) && s->report.reason == READY_SPLIT_BRAIN;
    return fence_sees_split_brain(fence, f) || (is_told && may_have_split_brain(f));
}

/* ---- waits before a start ---- */

uint64_t fence_quiet_period_end_ns(const struct fence *fence, const struct facts *f, uint64_t from_ns)
{
    const struct known_cluster *k = &f->cluster;
    const uint64_t quiet_ns = LIMIT_QUIET_MS * MS_NS, last_ns = fence->foreign.last_ns;
    if (!may_have_split_brain(f) || f->opts->raft_witness)
        return 0;
    /* Of two clusters in contact, the newer one starts first. The older one waits twice as long, and so sees the newer
     * one's blocks. */
    if (k->last.other_cluster != OTHER_CLUSTER_NONE)
        return max_u64(last_ns, k->since_ns) + quiet_ns * (k->last.other_cluster == OTHER_CLUSTER_NEWER ? 2 : 1);
    /* A single-node cluster waits longer if its op-node may be sequencing, because the first blocks observed may be
     * op-node's own. */
    if (k->view.server_count <= 1)
        return foreign_blocks_quiet_ns(&fence->foreign, from_ns) +
               (f->node.sequencer > SEQUENCER_IDLE ? LIMIT_LAST_GOSSIP_MS * MS_NS : 0);
    if (!have_all_members_reported(f, UINT64_MAX))
        return k->since_ns + quiet_ns;
    return last_ns != 0 ? last_ns + quiet_ns : 0;
}

/* Returns the end of the quiet period that a cluster without a consensus head always needs. If a member has no recent
 * status report, that member may have built the last block and may still be sequencing, so the period restarts with
 * every block, foreign or not. */
static uint64_t first_quiet_period_end_ns(const struct fence *fence, const struct facts *f)
{
    uint64_t ends_ns = foreign_blocks_quiet_ns(&fence->foreign, f->now_ns);
    bool is_quiet = have_all_members_reported(f, LIMIT_LAST_GOSSIP_MS);
    return is_quiet ? ends_ns : max_u64(ends_ns, fence->foreign.moved_ns + LIMIT_QUIET_MS * MS_NS);
}

uint64_t fence_turn_wait_ms(const char *server_id, uint64_t wall_ms)
{
    uint64_t round_ms = TURN_COUNT * LIMIT_QUIET_MS;
    uint64_t sum = 0;
    for (const char *p = server_id; *p != '\0'; p++)
        sum += (unsigned char)*p;
    uint64_t since_ms = (wall_ms % round_ms + round_ms - sum % TURN_COUNT * LIMIT_QUIET_MS) % round_ms;
    return since_ms < LIMIT_TURN_OPEN_MS ? 0 : round_ms - since_ms;
}

struct wait fence_start_wait(const struct fence *fence, const struct facts *f, bool needs_turn)
{
    const uint64_t split_brain_ns = LIMIT_SPLIT_BRAIN_MS * MS_NS;
    bool runs = f->node.sequencer == SEQUENCER_RUNS;
    if (fence->manual_number > 0 && f->now_ns < fence->manual_ns + split_brain_ns)
        return (struct wait){WAIT_OTHER_SEQUENCER, fence->manual_ns + split_brain_ns};
    /* An established cluster needs no quiet period, and waits only while foreign blocks keep raising op-node's head
     * above the consensus head. Such blocks come from an operator who sequences by hand, or from a new cluster that was
     * resumed while this one had no quorum. */
    if (!may_have_split_brain(f))
        return facts_is_ahead(f) && !runs && foreign_blocks_show_split_brain(&fence->foreign, f->now_ns)
                   ? (struct wait){WAIT_OTHER_SEQUENCER, fence->foreign.last_ns + split_brain_ns}
                   : (struct wait){0};
    uint64_t ends_ns = fence_quiet_period_end_ns(fence, f, f->now_ns);
    if (facts_consensus_head(f) == NULL)
        ends_ns = max_u64(ends_ns, first_quiet_period_end_ns(fence, f));
    if (ends_ns > f->now_ns)
        return (struct wait){WAIT_QUIET, ends_ns};
    if (!needs_turn || runs || f->cluster.view.server_count > 1)
        return (struct wait){0};
    return (struct wait){WAIT_TURN, f->now_ns + fence_turn_wait_ms(f->opts->server_id, f->wall_ms) * MS_NS};
}
