/* Rule 1 of the split-brain fence (see fence.h): a new cluster stays paused until an operator wants it to sequence and
 * no other sequencer is running. */
#include "supervisor/conductor/fence/fence.h"

bool fence_sequencer_may_be_foreign(const struct facts *f)
{
    bool is_new =
        f->cluster.last.fresh_bootstrap != 0 || (f->controls.pause != PAUSE_NONE && facts_consensus_head(f) == NULL);
    return is_new && !f->node.was_idle;
}

bool fence_is_stray_bootstrap(const struct facts *f)
{
    return f->cluster.last.fresh_bootstrap != 0 && f->cluster.last.other_cluster == OTHER_CLUSTER_NEWER;
}

static bool old_cluster_runs(const struct facts *f)
{
    return (f->cluster.last.fresh_bootstrap != 0 && f->cluster.last.other_cluster >= OTHER_CLUSTER_OLDER) ||
           fence_is_contested(f);
}

static bool has_ever_reported(const struct page_server *s)
{
    return s->report_age_ms != UINT64_MAX;
}

static bool is_all_safe(const struct block_id *unsafe_head, const struct block_id *safe_head)
{
    /* A starting op-node reports an all-zero head. */
    bool is_known = !block_id_equal(unsafe_head, &(struct block_id){0});
    return is_known && unsafe_head->number <= safe_head->number;
}

/* Returns whether the chain has never been sequenced, as far as the members can tell: no member's op-node has an unsafe
 * block. An initial member that has never started is assumed to have none. That assumption is not made if there are
 * optional members, because the missing member could be running an older cluster together with them. */
static bool is_new_chain(const struct facts *f)
{
    const struct known_cluster *k = &f->cluster;
    const struct msg_health *h = &f->node.health;
    const bool has_optional_members = f->opts->listed.count > f->opts->listed.initial_count;

    if (k->view.server_count == 0 || !op_node_is_reached(&f->node) || !is_all_safe(&h->unsafe_head, &h->safe_head))
        return false;
    for (const struct page_server *s = NULL; (s = cluster_next_other(k, s)) != NULL;) {
        if (s->report.reason == READY_WITNESS)
            continue;
        if (has_ever_reported(s)) {
            if (!is_all_safe(&s->report.unsafe_head, &s->report.safe_head))
                return false;
        } else if (!s->is_placeholder || has_optional_members) {
            return false;
        }
    }
    return true;
}

static bool is_any_listed_member_unpaused(const struct facts *f)
{
    for (const struct page_server *s = NULL; (s = cluster_next_other(&f->cluster, s)) != NULL;)
        if (has_ever_reported(s) && !s->report.paused && member_list_find(&f->opts->listed, s->id) != NULL)
            return true;
    return false;
}

/* An initial member starts paused. Returns whether that pause may end, for which the cluster must have a leader. In
 * addition, the cluster must have blocks, another initial or optional member must be unpaused, or --raft.start-active
 * must be set. Operators tend to leave that flag in their configuration, so it counts only while no member's op-node
 * has an unsafe block. */
static bool may_start_with_cluster(const struct facts *f)
{
    const struct msg_leadership *leadership = &f->cluster.last;

    if (leadership->leader_id[0] == '\0')
        return false;
    if (leadership->is_unstarted == 0 || is_any_listed_member_unpaused(f))
        return true;
    return f->opts->start_active && is_new_chain(f);
}

/* Returns whether this node's op-node has another conductor: it commits its blocks, but none of them to this cluster.
 * Even after a resume, this node must then start no sequencer, which could end a halt under that conductor. Only
 * blocks after the start count. The successor of a single sequencer has seen uncommitted blocks until just before. */
static bool commits_elsewhere(const struct fence *fence, const struct facts *f)
{
    return fence_sees_uncommitted_blocks(fence, f) && !f->cluster.has_had_head && f->node.sequencer == SEQUENCER_RUNS &&
           f->node.health.unsafe_head.number > f->node.started_number && f->node.health.conductor_enabled == NODE_YES &&
           f->progress.failed_ns == 0;
}

struct required_pause fence_required_pause(const struct fence *fence, const struct facts *f)
{
    const struct known_cluster *k = &f->cluster;
    bool is_new = k->last.fresh_bootstrap != 0, was_resumed = f->controls.resumed_ns != 0;
    if (facts_is_shadowing(f) && f->controls.pause != PAUSE_BY_OPERATOR)
        return (struct required_pause){PAUSE_NONE, "it shadows the Go op-conductor"};
    switch (f->controls.pause) {
    case PAUSE_NONE:
        if (k->last.is_unstarted != 0 && !was_resumed)
            return (struct required_pause){PAUSE_UNTIL_CLUSTER_STARTS, "not in a running cluster yet"};
        if (is_new && !was_resumed)
            return (struct required_pause){PAUSE_BY_FENCE, "new cluster"};
        /* A node that has just started has not applied its log. If it paused and then lost its link to the leader, it
         * would never learn of a block, and would get no turn. */
        if (facts_has_found_sequencer(f) && f->node.sequencer == SEQUENCER_RUNS && !was_resumed &&
            k->leadership == LEADERSHIP_ELSEWHERE && k->last.has_blocks == 0)
            return (struct required_pause){PAUSE_BESIDE_SEQUENCER, "its sequencer runs, but its cluster has no block"};
        if (commits_elsewhere(fence, f))
            return (struct required_pause){PAUSE_BESIDE_SEQUENCER, "its op-node commits to another conductor"};
        /* A leader pauses when any member sees a sequencer outside the cluster. Members report that only if the cluster
         * is at risk of a split brain: it is new, has no blocks yet, or shares servers with another cluster. The pause
         * does not end when that sequencer falls silent, because the sequencer may come back. An operator must decide
         * which cluster is right, or another member must become the leader. */
        if (cluster_is_led_here(k) && fence_any_member_sees_split_brain(fence, f))
            return (struct required_pause){PAUSE_BY_FENCE, NULL};
        break;
    case PAUSE_BY_FENCE:
        if (!is_new && cluster_is_led_elsewhere(k))
            return (struct required_pause){PAUSE_NONE, "member of another cluster"};
        break;
    case PAUSE_UNTIL_CLUSTER_STARTS:
        if (may_start_with_cluster(f) && !fence_any_member_sees_split_brain(fence, f) && !old_cluster_runs(f))
            return (struct required_pause){PAUSE_NONE, "its cluster starts"};
        break;
    case PAUSE_BESIDE_SEQUENCER:
        if (facts_consensus_head(f) != NULL)
            return (struct required_pause){PAUSE_NONE, "its cluster has a block"};
        break;
    case PAUSE_BY_OPERATOR:
        break;
    }
    return (struct required_pause){f->controls.pause, ""};
}

static const char *find_refusal(const struct facts *f)
{
    if (f->cluster.last.has_blocks == 0 && fence_is_contested(f))
        return "another cluster has this chain's blocks, and lists servers of this one as its former members. Stop "
               "all servers of this cluster, move their storage aside, and add them there (conductorctl add-voter)";
    if (old_cluster_runs(f))
        return "other servers of this server's old cluster are running: add this server there (conductorctl "
               "add-voter). Only if that cluster has lost its majority for good, stop them and move their storage "
               "aside";
    return NULL;
}

bool fence_resume_risks_blocks(const struct facts *f)
{
    const struct outside_head *outside = &f->cluster.view.outside_head;
    const struct accepted_loss *accepted = &f->controls.accepted_loss;
    const bool is_accepted =
        accepted->consensus_number == outside->consensus_number && accepted->number >= outside->block.number;
    return facts_is_paused(f) && !facts_is_halted_by_order(f) && outside_head_exists(outside) &&
           outside->has_quorum == 0 && !is_accepted;
}

struct resume_answer fence_answer_resume(const struct fence *fence, const struct facts *f, uint64_t asked_ns)
{
    /* A resume is not allowed while op-node receives the blocks of a sequencer outside the cluster. The operator may
     * have stopped that sequencer just before the request, and gossip can deliver its last blocks until
     * `gossip_end_ns`. If such a block arrives after that time, the request is refused immediately. Otherwise the
     * request stays pending until no member reports a split brain, and is refused if that takes longer than
     * LIMIT_SPLIT_BRAIN_MS. */
    const uint64_t gossip_end_ns = asked_ns + LIMIT_LAST_GOSSIP_MS * MS_NS;
    if (f->controls.pause == PAUSE_NONE)
        return (struct resume_answer){0};
    if (fence_any_member_sees_split_brain(fence, f))
        return (struct resume_answer){
            .is_pending =
                fence->foreign.last_ns < gossip_end_ns && f->now_ns < gossip_end_ns + LIMIT_SPLIT_BRAIN_MS * MS_NS,
            .refusal = "op-node receives blocks that no member of this cluster builds: another sequencer is running. "
                       "Add this server to that sequencer's cluster (run conductorctl add-voter there), or stop that "
                       "sequencer"};
    return (struct resume_answer){.is_pending = f->now_ns < fence_quiet_period_end_ns(fence, f, asked_ns),
                                  .refusal = find_refusal(f)};
}
