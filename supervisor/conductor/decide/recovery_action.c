/* The choice between replaying blocks to op-node, resetting op-node, and waiting.
 *
 * If op-node lacks committed blocks, replay is normally the cure. After an L1 reorg, however, op-node rewinds on
 * purpose, and a replay would put it back on orphaned blocks. A reset makes op-node rewind from orphaned blocks, but it
 * restarts derivation, so it is used only once consensus has evidence of the reorg, and never to find out. The timeouts
 * below decide only when blocks are replayed and which node tries next. Only evidence from a quorum makes consensus
 * discard a block.
 *
 * Consensus reports the position of op-node's unsafe head (enum head_position). These are the cases:
 *
 * 1. On the chain. op-node is on the consensus head, below it, or on a block that is not committed yet. Any missing
 *    blocks are replayed.
 *
 * 2. Rewound without evidence. op-node has rewound as it would for an L1 reorg, but no quorum confirms one yet. Either
 *    this op-node noticed first, or its L1 endpoint is wrong. Replay is suspended, because it might restore orphaned
 *    blocks.
 *    - A follower waits.
 *    - A leader starts its sequencer on op-node's own head. Consensus rejects the resulting block, but the block's L1
 *      origin can be evidence. Below the block index, there is no origin to compare it with, so the leader only waits.
 *    - After LIMIT_AWAIT_REORG_MS, the leader reports that it has diverged, so that a ready voter takes over. While it
 *      still leads, it replays the committed blocks as a test if a second rewind would be better evidence than the
 *      first, as after a change of op-node's L1 head. If the blocks are orphaned, op-node rewinds again.
 *    - After LIMIT_L1_NOTICE_MS, every other op-node would have noticed a real reorg, so case 1 applies.
 *
 * 3. Below orphaned blocks. The reorg is confirmed, and op-node has already rewound. The node waits for consensus to
 *    commit the rewind, because the only blocks that it could replay are orphaned.
 *
 * 4. On orphaned blocks. The reorg is confirmed, but op-node has not noticed it, so op-node is reset. A follower
 *    replays nothing meanwhile. A leader proceeds as in case 1 and sequences, because its sequencer notices the reorg
 *    when it begins a block. A leader that is still on these blocks after LIMIT_L1_NOTICE_MS reports that it has
 *    diverged, and has failed its attempt.
 *
 * 5. On discarded blocks. Consensus has rewound, but op-node has not, so op-node is reset and the node is not ready. A
 *    leader also starts its sequencer on op-node's own head, which makes op-node check L1 even in follow mode, where a
 *    reset has no effect. After a rejected commit, a sequencer does not check L1 again until it is restarted, so the
 *    start is repeated for each new L1 head. An op-node that has derived its head anew is not reset.
 *
 * 6. Diverged. op-node is on another branch for a reason other than L1, so there is no reset. The node is not ready. A
 *    follower waits, and a leader tries a normal start, which replays the committed blocks.
 *
 * A client with QUIRK_ACCEPTS_ANY_BLOCK makes any posted block its head, even an old one. It never rewinds from
 * orphaned blocks by itself, so its rewinds are no evidence, and the conductor must rewind it by replay:
 *
 *   cases 1, 2  Missing blocks are replayed. A leader is also rewound from an uncommitted block that only it has. A
 *               client above the consensus head on another branch is treated as in case 6.
 *   case 3      The node waits, as above.
 *   case 4      A leader stops its sequencer, and is rewound to the last valid block. A follower waits for case 5.
 *   cases 5, 6  The sequencer is stopped, and the committed blocks are replayed.
 *
 * Any other client with QUIRK_KEEPS_ORPHANED cannot be rewound through its RPC at all. In cases 4 and 5, its sequencer
 * stays stopped until an operator has rewound its execution client.
 *
 * Finally, remove_harmful_steps() drops any step that would harm this particular client.
 */
#include "supervisor/conductor/decide/recovery_action.h"

#include "shared/base/min_max.h"

static bool has_elapsed(const struct recovery_action_input *in, uint64_t since_ns, uint64_t duration_ms)
{
    return in->now_ns >= since_ns + duration_ms * MS_NS;
}

/* ---- clients that rewind by themselves ---- */

/* Chooses whether to stop the sequencer before a replay. If op-node lacks the blocks because it has itself rewound from
 * them, they may be orphaned, and op-node may rewind again after the replay. With a running sequencer, that would
 * happen too quickly for a health check to see the rewind, which is needed as evidence. The sequencer is therefore
 * stopped first. */
static enum recovery_method replay_method(const struct recovery_action_input *in)
{
    return in->is_at_rewind_target ? RECOVER_BY_STOP_AND_REPLAY : RECOVER_BY_REPLAY;
}

static struct recovery_action when_on_chain(const struct recovery_action_input *in)
{
    return (struct recovery_action){.method = replay_method(in), .reason = READY_OK};
}

static struct recovery_action when_rewound(const struct recovery_action_input *in)
{
    if (has_elapsed(in, in->rewound_ns, LIMIT_L1_NOTICE_MS))
        return when_on_chain(in);
    if (!in->leads)
        return (struct recovery_action){.method = RECOVER_BY_WAITING, .reason = READY_AWAITS_EVIDENCE};

    struct recovery_action action = {.method = RECOVER_BY_WAITING, .reason = READY_AWAITS_EVIDENCE};
    if (in->position != POSITION_REWOUND_BELOW_INDEX && !in->sequences)
        action.method = RECOVER_BY_OWN_HEAD_START;
    if (has_elapsed(in, in->rewound_ns, LIMIT_AWAIT_REORG_MS)) {
        action.reason = READY_OTHER_BRANCH;
        if (in->is_rewind_outdated)
            action.method = RECOVER_BY_STOP_AND_REPLAY;
    }
    return action;
}

static struct recovery_action when_below_orphaned(void)
{
    return (struct recovery_action){.method = RECOVER_BY_WAITING, .reason = READY_OK};
}

/* Returns the readiness reason of a node on orphaned blocks. A leader that has not left them in time counts as
 * diverged, so that another voter takes over. */
static enum ready_reason reason_on_orphaned(const struct recovery_action_input *in)
{
    if (in->leads && has_elapsed(in, in->orphaned_ns, LIMIT_L1_NOTICE_MS))
        return READY_OTHER_BRANCH;
    return READY_OK;
}

static struct recovery_action when_on_orphaned(const struct recovery_action_input *in)
{
    struct recovery_action action = {
        .method = RECOVER_BY_WAITING, .reason = reason_on_orphaned(in), .must_reset = true};
    if (in->leads)
        action.method = replay_method(in);
    return action;
}

static struct recovery_action when_on_discarded(const struct recovery_action_input *in)
{
    /* Suppose that L1 has returned to the discarded blocks. After a reset, the execution client would sync back to the
     * blocks that replaced them. The op-nodes would take turns on those, and the rewind would never be undone. */
    struct recovery_action action = {
        .method = RECOVER_BY_WAITING, .reason = READY_OTHER_BRANCH, .must_reset = !in->is_rederived};
    if (in->leads && (!in->sequences || in->has_new_l1_head))
        action.method = RECOVER_BY_OWN_HEAD_START;
    return action;
}

static struct recovery_action when_diverged(const struct recovery_action_input *in)
{
    struct recovery_action action = {.method = RECOVER_BY_WAITING, .reason = READY_OTHER_BRANCH};
    if (in->leads)
        action.method = replay_method(in);
    return action;
}

static struct recovery_action choose_for_self_rewinding_client(const struct recovery_action_input *in)
{
    switch (in->position) {
    case POSITION_ON_CHAIN:
        break;
    case POSITION_REWOUND:
    case POSITION_REWOUND_BELOW_INDEX:
        return when_rewound(in);
    case POSITION_BELOW_ORPHANED:
        return when_below_orphaned();
    case POSITION_ON_ORPHANED:
        return when_on_orphaned(in);
    case POSITION_ON_DISCARDED:
        return when_on_discarded(in);
    case POSITION_DIVERGED:
        return when_diverged(in);
    }
    return when_on_chain(in);
}

/* ---- clients that must be rewound by replay (QUIRK_ACCEPTS_ANY_BLOCK) ---- */

static struct recovery_action choose_for_client_rewound_by_replay(const struct recovery_action_input *in)
{
    static const struct recovery_action replace_branch = {
        .method = RECOVER_BY_STOP_AND_REPLAY, .reason = READY_OTHER_BRANCH, .may_rewind = true, .must_stop = true};

    switch (in->position) {
    case POSITION_ON_CHAIN:
        if (in->is_ahead_on_other_branch)
            return replace_branch;
        break;
    case POSITION_REWOUND:
    case POSITION_REWOUND_BELOW_INDEX:
        break;
    case POSITION_BELOW_ORPHANED:
        return when_below_orphaned();
    case POSITION_ON_ORPHANED:
        return (struct recovery_action){
            .method = RECOVER_BY_WAITING, .reason = reason_on_orphaned(in), .may_rewind = in->leads, .must_stop = true};
    case POSITION_ON_DISCARDED:
    case POSITION_DIVERGED:
        return replace_branch;
    }
    return (struct recovery_action){
        .method = RECOVER_BY_REPLAY, .reason = READY_OK, .may_rewind = in->leads && in->is_alone_ahead};
}

/* ---- clients that only an operator can rewind ---- */

static struct recovery_action choose_for_client_rewound_by_operator(const struct recovery_action_input *in)
{
    if (in->position == POSITION_ON_ORPHANED)
        return (struct recovery_action){
            .method = RECOVER_BY_WAITING, .reason = reason_on_orphaned(in), .must_stop = true};
    if (in->position == POSITION_ON_DISCARDED)
        return (struct recovery_action){.method = RECOVER_BY_WAITING, .reason = READY_OTHER_BRANCH, .must_stop = true};
    return choose_for_self_rewinding_client(in);
}

/* ---- all clients ---- */

static void remove_harmful_steps(const struct recovery_action_input *in, struct recovery_action *action)
{
    if (client_has(in->client_kind, QUIRK_RESET_HARMS))
        action->must_reset = false;
    /* The execution client would never accept a rewind below its safe head. */
    if (in->would_rewind_safe_head)
        action->may_rewind = false;
    /* A sequencer start on op-node's own head ends in a rejected commit. A client with one of these quirks would gossip
     * the rejected block, or retry its commit forever. */
    if (action->method == RECOVER_BY_OWN_HEAD_START &&
        client_has(in->client_kind, QUIRK_GOSSIPS_REFUSED | QUIRK_REPEATS_REFUSED))
        action->method = RECOVER_BY_WAITING;
}

struct recovery_action recovery_action_choose(const struct recovery_action_input *in)
{
    struct recovery_action action;
    if (client_has(in->client_kind, QUIRK_ACCEPTS_ANY_BLOCK))
        action = choose_for_client_rewound_by_replay(in);
    else if (client_needs_manual_rewind(in->client_kind))
        action = choose_for_client_rewound_by_operator(in);
    else
        action = choose_for_self_rewinding_client(in);
    remove_harmful_steps(in, &action);
    return action;
}

/* ---- the input, from the facts ---- */

static bool is_at_rewind_target(const struct facts *f)
{
    const struct block_id *head = &f->node.health.unsafe_head;
    return hash_is_known(head->hash) && block_id_equal(head, &f->position.rewound_to) &&
           head->number < f->cluster.last.head.number;
}

/* Returns whether op-node is one uncommitted block above the consensus head, and no other node has seen that block.
 * Only with a managed op-node is that certain, because the conductor kills it before it can gossip a block whose commit
 * failed. */
static bool is_alone_ahead(const struct facts *f)
{
    const struct op_node *n = &f->node;
    const struct block_id *consensus_head = facts_consensus_head(f);

    if (consensus_head == NULL || n->health.unsafe_head.number != consensus_head->number + 1)
        return false;
    if (!n->is_managed || n->sequencer != SEQUENCER_IDLE)
        return false;
    if (f->now_ns < n->moved_ns + LIMIT_LAST_GOSSIP_MS * MS_NS) /* Gossip could still be delivering the block. */
        return false;
    for (const struct page_server *s = NULL; (s = cluster_next_other(&f->cluster, s)) != NULL;)
        if (block_id_equal(&s->report.unsafe_head, &n->health.unsafe_head))
            return false;
    return true;
}

static bool is_ahead_on_other_branch(const struct facts *f)
{
    const struct block_id *ancestor = &f->node.health.facts.ancestor, *consensus_head = &f->cluster.view.head;
    const bool has_ancestor_at_head = hash_is_known(ancestor->hash) && ancestor->number == consensus_head->number;
    return facts_is_ahead(f) && has_ancestor_at_head && !block_id_equal(ancestor, consensus_head);
}

static bool would_rewind_safe_head(const struct facts *f)
{
    const struct page_consensus *view = &f->cluster.view;
    const struct block_id *target = hash_is_known(view->last_good.hash) ? &view->last_good : &view->head;
    return f->node.health.safe_head.number > target->number;
}

static bool is_rederived(const struct facts *f)
{
    const struct msg_status_report *own = &cluster_member_or_blank(&f->cluster, f->cluster.self_id)->report;
    return hash_is_known(own->branch.rederived.hash) &&
           block_id_equal(&own->branch.rederived, &f->node.health.unsafe_head);
}

struct recovery_action recovery_action_of(const struct facts *f)
{
    const struct msg_health *h = &f->node.health;
    const struct recovery_action_input in = {
        .now_ns = f->now_ns,
        .position = f->position.kind,
        .orphaned_ns = max_u64(f->position.orphaned_ns, f->cluster.since_ns),
        .rewound_ns = f->position.rewound_ns,
        .leads = cluster_is_led_here(&f->cluster),
        .sequences = f->node.sequencer == SEQUENCER_RUNS,
        .is_at_rewind_target = is_at_rewind_target(f),
        .is_rewind_outdated = position_is_rewind_outdated(&f->position, h),
        .has_new_l1_head = !block_id_equal(&f->position.own_head_start_l1, &h->facts.node_l1.head),
        .is_alone_ahead = is_alone_ahead(f),
        .is_ahead_on_other_branch = is_ahead_on_other_branch(f),
        .is_rederived = is_rederived(f),
        .would_rewind_safe_head = would_rewind_safe_head(f),
        .client_kind = h->client.kind,
    };
    return recovery_action_choose(&in);
}
