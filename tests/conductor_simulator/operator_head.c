/* An operator who chooses the head, and only where the conductors cannot. Anywhere else a run that needs a person
 * fails. */
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>

#define ANSWER_MS 5000
#define STRANDED_MS 10000
#define RETURNED_MS 20000
#define CHOICES_MAX 4 /* later ones buy no time, so that a run ends */

static bool can_sequence(const struct host *h)
{
    const struct opnode *o = &h->opnode;
    return world_is_voter(h) && !h->lost && o->up && o->hang_until_ms != NEVER && o->refuse_until_ms != NEVER;
}

bool operator_has_stayed_behind(const struct world *w, uint32_t block)
{
    while (block != 0 && !block_is_good(w, block))
        block = w->blocks[block].parent;
    return w->blocks[block].was_discarded && !block_is_ancestor(w, block, w->chain_head);
}

/* Most op-nodes never saw that fork, so their L1 did not break. And the canonical block came too late to be the origin
 * of a block in place of the first dead one. Then going back looks like a crash beside a slow endpoint. */
static bool leaves_no_trace(const struct world *w)
{
    uint32_t first = w->chain_head;
    while (!l1_has(w, w->l1.head, w->blocks[w->blocks[first].parent].origin))
        first = w->blocks[first].parent;
    uint32_t origin = w->blocks[first].origin;
    for (uint32_t i = 0; i < w->l1.moment_count; i++)
        if (l1_has(w, w->l1.moments[i].head, origin))
            return false;
    return w->l1.blocks[l1_at(w, w->l1.head, w->l1.blocks[origin].number)].time_ms > w->blocks[first].slot_ms;
}

/* That a block was derived, only op-nodes can know. That an origin is lost, they show only by sequencing on the chain.
 * Of blocks that were never committed, the conductors know too little. */
bool operator_could_prove(const struct world *w, unsigned op_nodes, unsigned endpoints, bool can_show)
{
    unsigned half = world_count_voters(w) / 2;
    uint64_t head_number = w->blocks[w->chain_head].id.number;
    bool is_origin_lost = !l1_has(w, w->l1.head, w->blocks[w->chain_head].origin);
    if (w->first_number > 0 && !block_is_good(w, block_at(w, w->chain_head, w->first_number - 1)))
        return false;
    /* An endpoint must confirm an earlier origin. */
    bool has_good_origin = block_is_good(w, block_at(w, w->chain_head, earlier(w->first_number, head_number)));
    if (w->like->keeps_lost_origins && w->like->takes != TAKES_ANY && is_origin_lost) /* No proof rewinds it. */
        return false;
    if (w->like->takes == TAKES_ANY)
        op_nodes = 0;
    can_show &= w->like->after_failed_commit == FAILED_SEALS_AGAIN; /* the others do not bear a refused commit */
    return (op_nodes > half && (!is_origin_lost || (can_show && !leaves_no_trace(w)))) ||
           (is_origin_lost && has_good_origin && endpoints > half);
}

bool operator_is_needless(const struct world *w)
{
    unsigned op_nodes = 0, endpoints = 0;
    bool can_show = false;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!world_is_voter(h) || h->lost)
            continue;
        op_nodes += !h->witness && h->opnode.hang_until_ms != NEVER;
        can_show |= can_sequence(h) && !operator_has_stayed_behind(w, h->opnode.head);
        endpoints += h->endpoint.source != NULL && h->endpoint.network == NETWORK_RIGHT;
    }
    return operator_could_prove(w, op_nodes, endpoints, can_show);
}

/* Unlike the conductors, the operator can look at the canonical L1: the block is good, and the next one is not. */
static bool is_unproven(const struct world *w, const struct block_id *named)
{
    uint32_t block = block_find(w, named->hash), first = w->chain_head;
    if (!hash_is_known(named->hash) || block == first)
        return false;
    if (block_is_ancestor(w, first, block)) /* L1 has returned to it */
        return block_is_good(w, block) && !operator_is_needless(w);
    while (!block_is_ancestor(w, w->blocks[first].parent, block))
        first = w->blocks[first].parent;
    return block_is_good(w, block) && !block_is_good(w, first) && !operator_is_needless(w);
}

/* The head is the operator's choice, and the conductors cannot give that block to an op-node. */
static bool is_choice_unkept(const struct world *w)
{
    const uint64_t chose_ms = w->operator.chose_ms;
    return chose_ms > w->last_acked_ms && w->acked_at[w->blocks[w->chain_head].id.number] == 0 &&
           !block_is_ancestor(w, w->chain_head, w->l1.blocks[w->l1.head].batched);
}

/* No op-node that can sequence has such a choice (any more). */
static bool is_head_gone(const struct world *w)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (can_sequence(h) && block_is_ancestor(w, w->chain_head, h->opnode.client_head))
            return false;
    return is_choice_unkept(w);
}

/* The leader takes only a head that it hears of. */
static bool is_in_status(const struct host *h)
{
    return world_member(h) != NULL && !h->lost && h->opnode.up && h->opnode.hang_until_ms != NEVER;
}

/* The leader names one op-node's head. If that is dead too, the operator looks at the others. If all are, it is a step
 * in the right direction. */
static struct block_id find_unproven(const struct world *w, struct block_id named)
{
    struct block_id best = {0};
    if (!hash_is_known(named.hash) || is_unproven(w, &named) || is_head_gone(w))
        return named;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        const struct block_id head = w->blocks[h->opnode.head].id;
        if (is_in_status(h) && is_unproven(w, &head) && (!hash_is_known(best.hash) || head.number > best.number))
            best = head;
    }
    if (!hash_is_known(best.hash) && !block_is_good(w, block_find(w, named.hash)) && !operator_is_needless(w))
        return named;
    return best;
}

/* In follow mode, only a restart makes op-node forget a next origin that L1 has lost. It matters if no other op-node
 * can sequence. Each voter needs a turn of 12 s to show that, so the operator waits only for the first two. */
static bool is_stranded(const struct world *w, const struct host *leader)
{
    const bool has_waited = w->now_ms > w->last_acked_ms + 2 * (uint64_t)STRANDED_MS;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        const struct opnode *o = &h->opnode;
        const bool keeps_origin = o->next_origin != L1_NONE && w->l1.blocks[o->next_origin].parent == o->origin;
        if (can_sequence(h) && !(o->follows_source && h->cons_page.body.head_position == POSITION_ON_DISCARDED &&
                                 (keeps_origin || (has_waited && h != leader)) && !block_is_good(w, o->head)))
            return false;
    }
    return leader->opnode.up && leader->cons_page.body.head_position == POSITION_ON_DISCARDED &&
           w->now_ms > w->last_acked_ms + STRANDED_MS;
}

/* The last step of the guide: the chain has not gone on from the chosen head, and op-nodes stay on the lost blocks. */
static void finish_choice(struct world *w)
{
    const uint64_t chose_ms = w->operator.chose_ms, restarted_ms = w->operator.restarted_ms;
    if (chose_ms <= later(w->last_acked_ms, restarted_ms) || w->now_ms < chose_ms + STRANDED_MS ||
        !block_is_good(w, w->chain_head))
        return;
    w->operator.restarted_ms = w->now_ms;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!can_sequence(h) || block_is_good(w, h->opnode.head))
            continue;
        world_log(w, h, "operator restarts op-node");
        opnode_kill(&h->opnode, 500, 0);
    }
}

static bool has_majority_on(const struct world *w, uint32_t block)
{
    unsigned count = 0;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        count += world_is_voter(h) && !h->lost && h->opnode.up && h->opnode.hang_until_ms != NEVER &&
                 h->opnode.head == block;
    return count > world_count_voters(w) / 2;
}

/* A quorum stands on an orphaned head without knowing it, because their op-nodes reject every start and so never look
 * at L1. No rewind may be advised against a quorum. The operator sees the rejected starts, and repairs those op-nodes.
 */
static void repair_rejected_starts(struct world *w)
{
    if (w->now_ms < w->last_acked_ms + 2 * (uint64_t)STRANDED_MS || block_is_good(w, w->chain_head) ||
        operator_is_needless(w) || !has_majority_on(w, w->chain_head))
        return;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h->opnode.up && h->opnode.refuse_until_ms == NEVER) {
            world_log(w, h, "operator repairs op-node");
            h->opnode.refuse_until_ms = 0;
            opnode_kill(&h->opnode, 500, 0);
            w->operator.chose_ms = w->now_ms;
        }
}

/* The same at the maximum safe lag. An op-node builds no block there, so it does not check its head's origin. Nor does
 * its derivation, if it is in follow mode or has passed the reorg before it got these blocks. No conductor without
 * --l1.rpc can tell that from a failed batcher. The operator sees that L1 drops the batches, and restarts the op-nodes.
 */
static void restart_at_safe_lag(struct world *w)
{
    unsigned endpoints = 0;
    if (w->now_ms < later(w->last_acked_ms, w->operator.chose_ms) + 6 * (uint64_t)STRANDED_MS ||
        block_is_good(w, w->chain_head) || !has_majority_on(w, w->chain_head))
        return;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (can_sequence(h) && !opnode_is_at_safe_lag(&h->opnode))
            return;
        endpoints += world_is_voter(h) && h->endpoint.source != NULL && h->endpoint.network == NETWORK_RIGHT;
    }
    if (operator_could_prove(w, 0, endpoints, false))
        return;
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (can_sequence(h)) {
            world_log(w, h, "operator restarts op-node");
            opnode_kill(&h->opnode, 500, 0);
            w->operator.chose_ms = w->now_ms;
        }
}

/* L1 has returned to blocks that were discarded, or has derived further ones, and no other op-node can go on. The
 * conductors take them if a majority stands on the same one. If they were discarded, that needs evidence, and no
 * op-node on the chain. */
static bool has_returned(const struct world *w, const struct host *leader)
{
    uint32_t head = leader->opnode.head;
    bool is_late = leader->cons_page.body.head_position == POSITION_ON_DISCARDED, is_contradicted = false;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        bool is_on_chain = world_is_voter(h) && !h->lost && !h->witness && h->opnode.up &&
                           h->opnode.hang_until_ms != NEVER && block_is_ancestor(w, h->opnode.head, w->chain_head);
        if (is_on_chain && can_sequence(h))
            return false;
        is_contradicted |= is_on_chain && is_late;
    }
    bool is_derived = head != w->chain_head && block_is_ancestor(w, head, w->l1.blocks[w->l1.head].batched);
    return leader->opnode.up && ((operator_has_stayed_behind(w, head) && block_is_good(w, head)) || is_derived) &&
           block_is_ancestor(w, w->chain_head, head) &&
           w->now_ms > w->last_acked_ms + (is_late ? RETURNED_MS : STRANDED_MS) &&
           (is_contradicted || !has_majority_on(w, head));
}

/* The same after replacement blocks were built. Doctor names no block while an op-node is on those, even if that
 * op-node cannot sequence. */
static bool has_returned_unnoticed(const struct world *w, const struct host *leader)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (can_sequence(h) && !operator_has_stayed_behind(w, h->opnode.head))
            return false;
    return w->now_ms > w->last_acked_ms + RETURNED_MS && leader->opnode.up && !block_is_good(w, w->chain_head) &&
           is_unproven(w, &w->blocks[leader->opnode.head].id);
}

/* Doctor says that all op-nodes are on other branches. The operator looks for one whose blocks L1 accepts, and adopts
 * them unless that discards a good acknowledged block. Returns all zeros if there is none. */
static struct block_id find_other_branch(const struct world *w, const struct recovery_advice *advice)
{
    struct block_id best = {0};
    if (advice->state != RECOVERY_DIVERGED || w->now_ms < w->last_acked_ms + RETURNED_MS)
        return best;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        const uint32_t head = h->opnode.head;
        bool is_harmless = can_sequence(h) && block_is_good(w, head) && !block_is_ancestor(w, head, w->chain_head);
        for (uint32_t old = w->chain_head; is_harmless && !block_is_ancestor(w, old, head); old = w->blocks[old].parent)
            is_harmless = w->acked_at[w->blocks[old].id.number] != old || !block_is_good(w, old);
        if (is_harmless && w->blocks[head].id.number > best.number)
            best = w->blocks[head].id;
    }
    return best;
}

/* The op-nodes that can sequence are only above or below the operator's choice. The leader asks for adopt-head. */
static bool is_beyond_choice(const struct world *w, const struct host *leader)
{
    uint32_t head = leader->opnode.head;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (can_sequence(h) && h->opnode.head == w->chain_head)
            return false;
    return is_choice_unkept(w) && w->now_ms > w->operator.chose_ms + STRANDED_MS && can_sequence(leader) &&
           block_is_ancestor(w, w->chain_head, head) && !has_majority_on(w, head);
}

/* A client that is not managed may have gossiped its refused blocks, so the conductor does not lead it off them. The
 * leader asks for adopt-head. */
static bool has_kept_refused(const struct world *w, const struct host *leader)
{
    uint32_t head = leader->opnode.head;
    return w->like->after_failed_commit == FAILED_GOES_ON && !leader->managed && can_sequence(leader) && w->has_chain &&
           head != w->chain_head && block_is_ancestor(w, w->chain_head, head) && block_is_good(w, head) &&
           !leader->opnode.active && !has_majority_on(w, head) &&
           w->now_ms > later(w->last_acked_ms, leader->truth.since_ms[FLAW_DIVERGED]) + STRANDED_MS;
}

/* A new cluster does not begin below the newest block of all members. Only a standby has it, and cannot lead. */
static bool is_non_voter_ahead(const struct world *w)
{
    uint64_t voters = 0, non_voters = 0;
    for (unsigned i = 0; i < w->host_count; i++) {
        const struct host *h = &w->hosts[i];
        uint64_t *highest = world_is_voter(h) ? &voters : &non_voters, number = w->blocks[h->opnode.head].id.number;
        if (h->opnode.up && world_member(h) != NULL && number > *highest)
            *highest = number;
    }
    return non_voters > voters;
}

void operator_adopt_head(struct host *leader, const struct block_id *head, bool is_forced)
{
    struct world *w = leader->world;
    const struct msg_adopt_head m = {
        .head = *head, .is_forced = is_forced, .deadline_mono_ns = (w->now_ms + ANSWER_MS) * UINT64_C(1000000)};
    world_log(w, leader, "operator chooses block %" PRIu64 " as the head", head->number);
    w->forced_heads++;
    w->was_resumed |= !w->has_chain; /* a first head ends the pause of a new cluster */
    if (w->forced_heads <= CHOICES_MAX)
        w->operator.chose_ms = w->now_ms;
    w->operator.look_ms = w->now_ms + ANSWER_MS;
    channel_send(leader, RPC_TO_CONS, MSG_ADOPT_HEAD, ++leader->next_request_id, &m, sizeof m, -1);
}

void operator_choose_head(struct world *w)
{
    struct host *leader = world_find_leader(w);
    if (leader == NULL || !leader->rpc.up || w->operator.move != MOVE_NONE) /* one thing at a time */
        return;
    finish_choice(w);
    repair_rejected_starts(w);
    restart_at_safe_lag(w);
    if (is_stranded(w, leader)) {
        world_log(w, leader, "operator restarts op-node");
        opnode_kill(&leader->opnode, 500, 0);
        return;
    }
    const struct recovery_advice *advice = &leader->cons_page.body.recovery;
    const struct block_id checked = find_unproven(w, advice->head), other_branch = find_other_branch(w, advice);
    /* The op-nodes can be stuck because their own head is orphaned too. It is still a step in the right direction. */
    const bool is_orphaned =
        hash_is_known(checked.hash) && !block_is_good(w, block_find(w, checked.hash)) && !operator_is_needless(w);
    if ((advice->state == RECOVERY_UNPROVEN && hash_is_known(checked.hash)) ||
        (advice->state == RECOVERY_STUCK && (is_unproven(w, &checked) || is_orphaned)))
        operator_adopt_head(leader, &checked, true);
    else if (hash_is_known(other_branch.hash))
        operator_adopt_head(leader, &other_branch, true);
    else if (has_returned(w, leader) || has_returned_unnoticed(w, leader) || is_beyond_choice(w, leader) ||
             has_kept_refused(w, leader) || (!w->has_chain && leader->opnode.up && is_non_voter_ahead(w)))
        operator_adopt_head(leader, &w->blocks[leader->opnode.head].id, true);
}
