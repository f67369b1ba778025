/* Derives the input of the next decision (decide.h) from the situation and its assessment. */
#include "supervisor/conductor/decide/decide.h"

#include "supervisor/conductor/decide/wait.h"

/* Returns whether another node has taken over from this paused node. That happens if an operator pauses the leader, and
 * leadership then moves to an unpaused voter. Once that voter sequences, a sequencer that still runs here can only
 * build blocks that consensus rejects, so it is stopped despite the pause. A sequencer that is overridden or ahead of
 * the consensus head is exempt, because it bypasses consensus on purpose. */
static bool is_superseded(const struct facts *f)
{
    const struct page_server *leader = cluster_member_or_blank(&f->cluster, f->cluster.last.leader_id);
    const bool other_leader_sequences =
        f->cluster.leadership == LEADERSHIP_ELSEWHERE && leader->report.sequencing && !leader->report.paused;
    const bool bypasses_consensus =
        f->controls.overridden || f->node.health.unsafe_head.number > f->cluster.last.head.number;
    return other_leader_sequences && !bypasses_consensus;
}

static enum decide_mode find_mode(const struct facts *f, const struct assessment *a)
{
    if (f->controls.is_shutting_down)
        return MODE_SHUT_DOWN;
    if (facts_is_shadowing(f) || facts_has_found_sequencer(f))
        return MODE_MANUAL;
    if (assessment_has(a, COND(REPLICA)) && cluster_is_led_here(&f->cluster))
        return MODE_REPLICA;
    if (assessment_has(a, COND(COMMITS_HALTED)) && cluster_is_led_here(&f->cluster))
        return MODE_HALT;
    if (assessment_has(a, COND(MANUAL)) && !fence_is_stray_bootstrap(f) && !is_superseded(f))
        return MODE_MANUAL;
    return assessment_has(a, COND(DRAINED)) ? MODE_DRAIN : MODE_SEQUENCE;
}

/* Returns the leadership state on which the decision is based. This is the observed state, except in two cases in which
 * a running sequencer must be stopped sooner than usual. */
static enum leadership find_leadership(const struct facts *f)
{
    /* This node has bootstrapped a new cluster, for example after losing its disk, while its original cluster still
     * runs. Even if it leads the new cluster, it must stop its sequencer as a follower would. */
    if (fence_is_stray_bootstrap(f))
        return LEADERSHIP_ELSEWHERE;

    /* While no leader is known, a running sequencer is normally left alone indefinitely. That is unsafe for a client
     * that gossips blocks whose commit was rejected, whoever started it. Such a node is treated as
     * LEADERSHIP_ENDED_WITH_WORKER, in which a sequencer is stopped after a short grace period. */
    const bool is_harmful =
        op_node_has_quirk(&f->node, QUIRK_GOSSIPS_REFUSED) && f->cluster.has_had_head && !f->controls.overridden;
    if (f->cluster.leadership == LEADERSHIP_UNKNOWN && is_harmful)
        return LEADERSHIP_ENDED_WITH_WORKER;
    return f->cluster.leadership;
}

static enum recovery_method find_recovery_method(const struct situation *s, enum recovery_method method)
{
    const struct facts *f = s->facts;
    const struct msg_health *h = &f->node.health;

    /* Consensus has rejected a block of op-node that conflicts with the committed chain. Only a sync status from after
     * the rejection can show whether an L1 reorg was the cause, so the recovery waits for one. */
    if (h->status_ns < s->sequencer.first_rejection_ns)
        return RECOVER_BY_WAITING;
    /* Whether to start the sequencer on op-node's current head, without a replay, depends on where that head lies
     * relative to the committed chain. Consensus computes that position, so the start waits while consensus has
     * assessed only an earlier head of op-node. */
    if (method == RECOVER_BY_OWN_HEAD_START && !block_id_equal(&f->cluster.view.assessed_head, &h->unsafe_head))
        return RECOVER_BY_WAITING;
    return method;
}

/* Returns whether the sequencer must be stopped because of a client quirk. A client that does not drop a rejected block
 * either builds on that block or retries it forever. */
static bool must_stop(const struct situation *s, const struct assessment *a)
{
    const struct op_node *n = &s->facts->node;
    if (assessment_has(a, COND(CLIENT_CAN_FORK)))
        return true;
    if (s->sequencer.is_restoring_blocks) {
        if (op_node_has_quirk(n, QUIRK_GOSSIPS_REFUSED | QUIRK_REPEATS_REFUSED))
            return true;
        /* Consensus has rejected a commit. If op-node is ahead of the consensus head, and its client is not known to
         * commit each block before gossiping it, then op-node may be gossiping uncommitted blocks. */
        return !op_node_has_quirk(n, QUIRK_COMMITS_FIRST) && assessment_may_be_adopted(a);
    }
    /* Even if consensus has rejected no block, a client that gossips uncommitted blocks is stopped once it is over two
     * blocks above the consensus head. After a single failed commit, consensus would have rejected the next block, so a
     * client gets that far ahead only if all its commits are failing. */
    return op_node_has_quirk(n, QUIRK_GOSSIPS_REFUSED) && assessment_has(a, COND(AHEAD)) &&
           n->health.unsafe_head.number > s->facts->cluster.last.head.number + 2;
}

static enum permit_status find_permit(const struct situation *s, const struct assessment *a)
{
    const struct facts *f = s->facts;
    const struct msg_health *h = &f->node.health;
    const struct block_id *consensus_head = facts_consensus_head(f);

    if (s->sequencer.has_permit)
        return PERMIT_STATUS_HELD;

    const bool is_seen_sequencing_in_term = h->sequencer_active == NODE_YES &&
                                            h->checked_mono_ns >= f->cluster.since_ns &&
                                            !assessment_has(a, COND(UNCHECKED));
    const bool may_be_foreign = fence_sequencer_may_be_foreign(f) || assessment_has(a, COND(OTHER_CHAIN));
    const bool may_lack_blocks = s->sequencer.is_restoring_blocks || f->now_ns < f->node.el_rewound_until_ns;
    if (!is_seen_sequencing_in_term || may_be_foreign || may_lack_blocks)
        return PERMIT_STATUS_NONE;
    /* An op-node that reports its conductor as disabled gets the commit permit only while this conductor is paused or
     * stopped, which means that an operator controls the sequencer. */
    if (assessment_has(a, COND(CONDUCTOR_DISABLED)) && !assessment_has(a, COND(MANUAL)))
        return PERMIT_STATUS_NONE;
    if (consensus_head != NULL && !block_id_equal(&h->unsafe_head, consensus_head))
        return PERMIT_STATUS_NONE;
    return PERMIT_STATUS_GRANTABLE;
}

static struct wait find_start_wait(const struct situation *s, const struct assessment *a)
{
    const struct facts *f = s->facts;
    /* If the execution client has lost blocks, a sequencer that is already running is accepted (DECIDE_ACCEPT_RUNNING)
     * only once those blocks are back. A start of the sequencer need not wait, because it replays the lost blocks. The
     * same holds for the replay that follows a rejected commit. */
    const bool needs_el_head = f->node.sequencer == SEQUENCER_RUNS && !s->sequencer.is_restoring_blocks;
    const uint64_t unavailable =
        COND(NODE_EXITED) | COND(CONDUCTOR_DISABLED) | COND(CLIENT_CAN_FORK) | COND(FIRST_RESET);
    const struct wait waits[] = {
        {WAIT_OP_NODE, assessment_has(a, unavailable) ? DECIDE_NEVER : 0},
        {WAIT_HEALTH_CHECK, facts_first_check_due_ns(f)},
        a->fence_wait,
        {WAIT_CLIENT_HEAD, needs_el_head ? f->node.el_rewound_until_ns : 0},
        {assessment_may_be_adopted(a) ? WAIT_ADOPTION : WAIT_RETRY, s->sequencer.start_retry_ns},
    };
    return wait_find_first(waits, sizeof waits / sizeof waits[0], f->now_ns);
}

static struct wait find_block_wait(const struct facts *f, const struct assessment *a)
{
    struct wait wait = assessment_has(a, COND(LATE)) ? (struct wait){WAIT_BETTER_VOTER, a->hard_deadline_ns}
                                                     : (struct wait){WAIT_BLOCK, a->soft_deadline_ns};
    if (facts_is_building(f))
        wait.reason = WAIT_NONE;
    else if (facts_is_at_safe_lag(f))
        wait.reason = WAIT_SAFE_HEAD;
    else if (assessment_has(a, COND(MANUAL)))
        wait.reason = WAIT_OPERATOR;
    return wait;
}

struct decide_input decide_gather_input(const struct situation *s, const struct assessment *a)
{
    const struct facts *f = s->facts;
    struct decide_input in = {
        .now_ns = f->now_ns,
        .leadership = find_leadership(f),
        .leadership_since_ns = f->cluster.since_ns,
        .mode = find_mode(f, a),
        .sequencer = f->node.sequencer,
        .step = s->sequencer.step,
        .may_command = facts_may_command(f),
        .stop = {WAIT_RETRY, s->sequencer.stop_retry_ns},
    };
    if (in.leadership != LEADERSHIP_HERE)
        return in;
    in.recovery = find_recovery_method(s, a->recovery.method);
    in.must_stop = a->recovery.must_stop || must_stop(s, a);
    in.lacks_recover_mode = s->sequencer.lacks_recover_mode;
    in.permit = find_permit(s, a);
    in.start = find_start_wait(s, a);
    in.block = find_block_wait(f, a);
    in.failover = failover_decide(s, a);
    return in;
}
