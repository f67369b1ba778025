#include "consensus/recovery/recovery_advice.h"

#include "consensus/recovery/unproven_reorg.h"
#include "consensus/rules/undo_rewind.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

/* Returns the highest of the voters' unsafe heads that lie on the committed chain. A non-voter cannot sequence, so its
 * blocks do not end a stall. */
static struct block_id find_highest(const struct head_input *in)
{
    struct block_id highest = {0};
    for (const struct member_report *m = in->members->of; m < in->members->of + in->members->count; m++)
        if (m->is_voter && member_is_on_chain(m, in->block_index) && m->head.number >= highest.number)
            highest = m->head;
    return highest;
}

/* Returns the unsafe head that most voters' op-nodes share, and among those the highest. Returns all zeros if any of
 * these op-nodes may be able to continue the committed chain. */
static struct block_id find_other_branch(const struct head_input *in)
{
    const struct member_report *end = in->members->of + in->members->count;
    struct block_id best = {0};
    unsigned best_count = 0;
    for (const struct member_report *m = in->members->of; m < end; m++) {
        if (!m->counts_for_quorum || !member_has_live_node(m))
            continue;
        /* A higher head that may descend from orphaned blocks is adopted only on evidence (undo_rewind.h). */
        const bool needs_evidence = m->head.number > block_index_head(in->block_index)->number &&
                                    undo_rewind_may_be_orphaned(in->block_index, &m->head);
        if (member_is_on_chain(m, in->block_index) && !member_is_on_discarded(m, in->block_index) && !needs_evidence)
            return (struct block_id){0};
        unsigned count = 0;
        for (const struct member_report *other = in->members->of; other < end; other++)
            if (other->counts_for_quorum && block_id_equal(&other->head, &m->head))
                count++;
        if (count > best_count || (count == best_count && m->head.number > best.number)) {
            best = m->head;
            best_count = count;
        }
    }
    return best;
}

/* Returns the highest L1 block that an op-node on `head` is deriving from. If `head` is unknown, every op-node
 * counts. */
static uint64_t find_current_l1(const struct member_reports *members, const struct block_id *head)
{
    uint64_t current_l1 = 0;
    for (const struct member_report *m = members->of; m < members->of + members->count; m++) {
        const bool is_on_head = !hash_is_known(head->hash) || block_id_equal(&m->head, head);
        if (is_on_head && member_has_live_node(m) && m->facts.node_l1.head.number != 0)
            current_l1 = max_u64(current_l1, m->derivation.current_l1);
    }
    return current_l1;
}

static uint64_t find_l1_head(const struct member_reports *members, uint64_t *ret_timestamp)
{
    uint64_t number = 0;
    *ret_timestamp = 0;
    for (const struct member_report *m = members->of; m < members->of + members->count; m++) {
        if (member_has_live_node(m) && m->facts.node_l1.head.number > number) {
            number = m->facts.node_l1.head.number;
            *ret_timestamp = m->l1_timestamp;
        }
    }
    return number;
}

/* Returns how many blocks this L1 produces in the time that Ethereum needs for L1_FINALITY_BLOCKS. The block rate of
 * this L1 is measured since the stall began. The result is at least L1_FINALITY_BLOCKS, and at most
 * ORIGINS_DEPTH_MAX. */
static uint64_t find_l1_margin(const struct member_reports *members, const struct stall_watch *w)
{
    uint64_t timestamp;
    const uint64_t number = find_l1_head(members, &timestamp);
    if (number <= w->stall_l1 || timestamp <= w->stall_l1_s)
        return L1_FINALITY_BLOCKS;
    const uint64_t blocks = (number - w->stall_l1) * L1_FINALITY_BLOCKS * L1_SLOT_S / (timestamp - w->stall_l1_s);
    if (blocks < L1_FINALITY_BLOCKS)
        return L1_FINALITY_BLOCKS;
    return min_u64(blocks, ORIGINS_DEPTH_MAX);
}

/* Tracks whether derivation has read all of L1 without finding the next block. Comparing derivation with the current L1
 * head would not work: op-node may always stay some blocks behind (--verifier.l1-confs), and a stuck L1 node makes
 * op-node look up to date. Instead, the L1 head is recorded as a target when the highest unsafe head stops moving, and
 * derivation must pass that target. LIMIT_EVIDENCE_MS must also elapse, so that all reports in use were sent after the
 * target was set. */
static void watch_derivation(const struct recovery_input *in, struct stall_watch *w, struct recovery_advice *a)
{
    const struct member_reports *members = in->head_input->members;
    const uint64_t margin = find_l1_margin(members, w);
    /* If an L1 height that was recorded for this stall is far above every current L1 head, it came from a member that
     * was connected to another L1 network. The observations then start over. */
    if (max_u64(w->stall_l1, w->target_l1) > members->l1_number + margin)
        *w = (struct stall_watch){0};
    if (w->stall_l1 == 0)
        w->stall_l1 = find_l1_head(members, &w->stall_l1_s);
    a->head = find_highest(in->head_input);
    if (a->head.number > w->peak.number)
        w->peak = (struct progress_sample){.number = a->head.number, .at_ms = in->now_ms};
    a->current_l1 = find_current_l1(members, &a->head);
    if (!block_id_equal(&a->head, &w->highest) || a->current_l1 == 0 || w->target_l1 == 0) {
        w->highest = a->head;
        w->highest_ms = in->now_ms;
        w->target_l1 = a->current_l1 != 0 ? max_u64(members->l1_number, a->current_l1) : 0;
    }
    a->target_l1 = w->target_l1;
    const bool has_passed_target = a->current_l1 > w->target_l1 && in->now_ms >= w->highest_ms + LIMIT_EVIDENCE_MS;
    /* Passing `target_l1` is not enough, because an L1 node that had just restarted may have reported too low a head
     * when the target was set. Derivation must also be near the current L1 head. */
    const bool is_near_l1_head = a->current_l1 + margin >= members->l1_number;
    w->is_l1_exhausted = has_passed_target && is_near_l1_head;
}

/* Returns the seconds until `number` reaches `goal` at its average rate since `first`, or 0 if unknown. Sets `first` on
 * the first call, and whenever `number` has fallen below it. */
static uint64_t estimate_s(struct progress_sample *first, uint64_t number, uint64_t goal, uint64_t now_ms)
{
    if (first->number == 0 || number < first->number)
        *first = (struct progress_sample){.number = number, .at_ms = now_ms};
    if (number == first->number || number >= goal)
        return 0;
    return min_u64(goal - number, UINT32_MAX) * (now_ms - first->at_ms) / (number - first->number) / 1000 + 1;
}

/* Estimates how long the op-nodes need to catch up. Batches yield L2 blocks in bursts, so derivation's progress through
 * L1 is the better predictor. Progress in L2 blocks is the fallback, which also covers a replay of retained
 * payloads. */
static void estimate_eta(const struct recovery_input *in, struct stall_watch *w, struct recovery_advice *a)
{
    const uint64_t head_number = block_index_head(in->head_input->block_index)->number;
    const uint64_t by_l1 = estimate_s(&w->first_l1, a->current_l1, a->target_l1, in->now_ms);
    const uint64_t by_blocks = estimate_s(&w->first_block, a->head.number, head_number, in->now_ms);
    if (w->is_l1_exhausted)
        a->eta_s = 0;
    else if (by_l1 != 0)
        a->eta_s = by_l1;
    else
        a->eta_s = by_blocks;
}

static void set_advice(const struct recovery_input *in, const struct stall_watch *w, enum recovery_state state,
                       struct block_id head, struct recovery_advice *a)
{
    a->state = state;
    a->head = head;
    discard_cost_find(&(struct discard_input){.operation = DISCARD_ADOPT_HEAD,
                                              .block_index = in->head_input->block_index,
                                              .members = in->head_input->members,
                                              .is_l1_exhausted = w->is_l1_exhausted,
                                              .head = head},
                      &a->cost);
    const struct epoch *epoch = block_index_epoch_of(in->head_input->block_index, a->cost.first);
    a->origin = epoch != NULL && a->cost.count > 0 ? epoch->origin : (struct block_id){0};
}

/* Returns whether this node has recent reports from a quorum, and no other member has applied more of the log. Without
 * this check, a node that is partitioned, or whose disk hangs, could give wrong advice. Such a node can miss a rewind,
 * while its op-node follows the new branch by gossip. That op-node then contradicts the node's outdated block index,
 * which looks like a reason to rewind. An operator might follow that advice with adopt-head --force, and the leader
 * would not refuse the request. */
static bool is_up_to_date(const struct recovery_input *in)
{
    const struct member_reports *members = in->head_input->members;
    unsigned recent = 0;
    for (const struct member_report *m = members->of; m < members->of + members->count; m++) {
        if (m->applied_index > in->applied_index && m->is_recent)
            return false;
        if (m->is_voter && m->is_recent)
            recent++;
    }
    return recent > members->voters / 2;
}

static void advise_in_stall(const struct recovery_input *in, struct stall_watch *w, struct recovery_advice *a)
{
    const bool is_behind = a->head.number < block_index_head(in->head_input->block_index)->number;
    if (is_behind && hash_is_known(a->head.hash)) {
        set_advice(in, w, w->is_l1_exhausted ? RECOVERY_STUCK : RECOVERY_CATCHING_UP, a->head, a);
        estimate_eta(in, w, a);
        const bool has_no_source =
            a->cost.from_l1 == NODE_NO && a->cost.from_member == NODE_NO && a->cost.from_retention == NODE_NO;
        a->is_advised = has_no_source && in->are_marks_known && is_up_to_date(in);
    }
    if (a->is_advised) {
        a->state = RECOVERY_LOST;
    } else if (in->now_ms >= in->head_changed_ms + LIMIT_NO_BLOCK_MS && is_up_to_date(in)) {
        /* After an L1 reorg, op-node rewinds to the last block of an epoch. An op-node that is catching up passes the
         * last block of every epoch, and looks the same there. While the highest unsafe head still advances, being
         * behind therefore raises no suspicion of a reorg. Passing 0 as the stall's L1 head limits the search to
         * op-nodes that have seen L1 contradict the committed chain. */
        const bool is_advancing = in->now_ms < w->peak.at_ms + LIMIT_EVIDENCE_MS;
        const struct block_id suspect =
            unproven_reorg_find(in->head_input, in->verdict, is_advancing ? 0 : w->stall_l1);
        const struct block_id other_branch = find_other_branch(in->head_input);
        if (hash_is_known(suspect.hash))
            set_advice(in, w, RECOVERY_UNPROVEN, suspect, a);
        else if (hash_is_known(other_branch.hash) && in->verdict->evidence.kind == EVIDENCE_NONE)
            set_advice(in, w, RECOVERY_DIVERGED, other_branch, a);
    }
}

void recovery_advise(const struct recovery_input *in, struct stall_watch *w, struct recovery_advice *a)
{
    const bool has_head = block_index_head(in->head_input->block_index) != NULL;
    const bool is_stalled = has_head && in->now_ms >= in->head_changed_ms + LIMIT_EVIDENCE_MS;
    memset(a, 0, sizeof *a);
    if (is_stalled)
        watch_derivation(in, w, a);
    else
        *w = (struct stall_watch){.highest = has_head ? find_highest(in->head_input) : (struct block_id){0}};
    if (in->verdict->evidence.kind == EVIDENCE_REFUSED) {
        set_advice(in, w, RECOVERY_REFUSED, in->verdict->head, a);
        a->is_advised = a->cost.from_l1 != NODE_YES && in->are_marks_known;
    } else if (is_stalled && !head_verdict_is_by_l1(in->verdict)) {
        advise_in_stall(in, w, a);
    }
}
