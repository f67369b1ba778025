#include "consensus/rewind/move_head.h"

#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "consensus/entries/feature_level.h"
#include "consensus/rewind/evidence_query.h"
#include "consensus/rewind/report_move.h"
#include "consensus/rewind/rewind.h"
#include "consensus/rewind/update_advice.h"
#include "consensus/rules/head_position.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <errno.h>

static int propose(struct core *core, const struct leader_view *v, struct proposal *p, uint64_t *ret_index,
                   uint64_t *ret_term)
{
    struct entry *e = proposal_entry_new_bare(p->kind);
    if (e == NULL)
        return -ENOMEM;
    p->expected_valid = v->chain.has_head;
    p->expected = v->chain.head;
    safe_marks_attach(&v->chain, &v->members, core_level(core), p);
    int rc = core_propose(core, e, p, ret_index, ret_term);
    if (rc != 0)
        entry_unref(e);
    return rc;
}

/* Whether the consensus head is known never to have been gossiped. The member that proposed the block must report that
 * its commit call failed. Even then, a later leader may have replayed the block, so it counts as gossiped if it is the
 * unsafe head of any op-node. */
static bool is_head_unpublished(const struct leader_view *v)
{
    bool is_reported = false;
    for (const struct member_report *m = v->members.of; m < v->members.of + v->members.count; m++) {
        if (block_id_equal(&m->head, &v->chain.head))
            return false;
        if (m->is_recent && block_id_equal(&m->unacknowledged, &v->chain.head))
            is_reported = true;
    }
    return is_reported && v->chain.has_head;
}

/* Counts the blocks at the end of the chain that op-node never gossiped. Such blocks exist because a commit call can
 * time out while its entry still reaches a quorum. */
static uint8_t count_unacknowledged(const struct core *core, const struct rewind *rewind, const struct leader_view *v)
{
    const struct pending_chain *chain = &v->chain;
    uint8_t count = is_head_unpublished(v) ? 1 : 0;
    for (; count < ACKNOWLEDGEMENTS_MAX; count++) {
        const uint8_t *hash = pending_chain_hash(chain, chain->head.number - count);
        if (hash == NULL || acknowledgements_get(rewind->acknowledgements, core_view(core).term, hash) != ACK_NEVER)
            break;
    }
    return count;
}

int move_head_propose(struct core *core, struct rewind *rewind, const struct leader_view *v,
                      const struct head_verdict *verdict, uint64_t *ret_index, uint64_t *ret_term)
{
    struct proposal p = {.kind = PROPOSAL_MOVE,
                         .block = verdict->head,
                         .reason = verdict->reason,
                         .evidence = verdict->evidence,
                         .keeps_history = verdict->keeps_history,
                         .unacknowledged = count_unacknowledged(core, rewind, v)};
    if (p.evidence.kind == EVIDENCE_FAILED_COMMIT) /* report_move_prepare() tells it from the other fields. */
        p.evidence.kind = EVIDENCE_NONE;
    bool is_rewind = v->chain.has_head && verdict->head.number <= v->chain.head.number;
    if (core_level(core) < proposal_kind_level(p.kind))
        p.kind = PROPOSAL_REWIND;
    if (p.kind == PROPOSAL_REWIND && (!is_rewind || core_level(core) < proposal_kind_level(p.kind)))
        p = (struct proposal){.kind = PROPOSAL_ADOPT, .block = verdict->head};
    if (verdict->evidence.kind == EVIDENCE_DERIVED) {
        rewind->derived_head = verdict->head;
        rewind->derived_ns = clock_mono_ns();
    }
    return propose(core, v, &p, ret_index, ret_term);
}

/* ---- assessment, on every member ---- */

void move_head_on_status_report(struct rewind *rewind, const struct msg_status_report *report, uint64_t now_ms)
{
    /* `rebuilt` is the block that the sequencer built after op-node had rewound. Its commit was rejected, but its L1
     * origin can prove an L1 reorg. The block is forgotten once op-node advances past the block's parent. Otherwise a
     * later rewind to the same parent would reuse the block as proof, although L1 may have changed since the block was
     * built. */
    if (block_id_equal(&rewind->op_node_head, &rewind->rebuilt.parent) &&
        report->unsafe_head.number > rewind->op_node_head.number)
        rewind->rebuilt = (struct rebuilt_block){0};
    rewind->op_node_head = report->unsafe_head;
    rewind->op_node_status_ms = report->status_ns / MS_NS;
    rewind->rewound_ns = report->rewound_ns;
    rewind->rebuilt.is_repeated = report->is_rewind_repeated != 0;
    /* A rising unsafe head normally delays an adoption, because another sequencer may be producing the blocks. A head
     * that op-node derived from L1 is no sign of another sequencer, so it causes no delay. */
    bool is_derived = report->facts.node_l1.head.number != 0 &&
                      (block_id_equal(&report->unsafe_head, &report->safe_head) ||
                       block_id_equal(&report->unsafe_head, &report->derivation.local_safe));
    if (report->unsafe_head.number > rewind->op_node_highest_number)
        rewind->op_node_advanced_ms = now_ms;
    if (is_derived)
        rewind->op_node_advanced_ms = 0;
    rewind->op_node_highest_number = max_u64(rewind->op_node_highest_number, report->unsafe_head.number);
}

void move_head_assess(struct core *core, struct rewind *rewind, const struct leader_view *v, uint64_t now_ms)
{
    struct head_input c = {.block_index = v->chain.block_index,
                           .members = &v->members,
                           .ages = &rewind->ages,
                           .discarded_head = rewind->discarded_head,
                           .last_index = core_view(core).last_index};
    const struct member_report *self = member_reports_self(&v->members);
    /* watch.stall_l1 is the L1 head at the time when blocks stopped being committed. It is used only after the
     * consensus head has stood still for LIMIT_EVIDENCE_MS. Before that, the stored value may belong to an earlier
     * stall. */
    if (now_ms >= core->head_changed_ms + LIMIT_EVIDENCE_MS)
        c.stall_l1 = rewind->recovery.watch.stall_l1;
    /* Only a status from after the rejected block shows the L1 head on which op-node built it. In an older one, an
     * op-node that has just moved to a wrong fork still shares its L1 head with the other voters. */
    if (rewind->rewound_ns != 0 && rewind->rebuilt_ns >= rewind->rewound_ns &&
        rewind->op_node_status_ms >= rewind->first_rebuilt_ms)
        c.rebuilt = rewind->rebuilt;
    evidence_ages_update(&rewind->ages, c.block_index, c.members);
    validate_head_move(&c, &rewind->verdict);
    /* `rebuilt` is the last block whose commit was rejected. It counts as evidence for moving the consensus head only
     * if it arrived after op-node's rewind. To find the position of op-node's head, it is used whatever its age,
     * provided that its parent is that head. If the block has the same L1 origin as the committed block at its height,
     * it shows that L1 did not reorg. */
    if (self != NULL && block_id_equal(&rewind->rebuilt.parent, &self->head))
        c.rebuilt = rewind->rebuilt;
    else
        c.rebuilt = (struct rebuilt_block){0};
    c.is_leader = core_view(core).leader_ready;
    enum head_position position = self != NULL ? head_position_find(&c, &rewind->verdict, self) : POSITION_ON_CHAIN;
    if (position != rewind->head_position || (self != NULL && hash_is_known(self->rewound_to.hash)))
        core_mark_dirty(core);
    rewind->head_position = position;
    if (position == POSITION_ON_DISCARDED)
        rewind->discarded_head = self->head;
    /* After a restart, the block index is at first that of the snapshot. If a later entry replaced blocks, an op-node
     * on the replacements seems to be on discarded blocks, and would be reset. */
    rewind->assessed_head = core_has_applied_stored_log(core) ? rewind->op_node_head : (struct block_id){0};
    rewind->chain = v->members.chain;
    advice_update(core, rewind, &c, now_ms);
}

/* ---- proposals, on the leader ---- */

static bool has_left_orphaned_blocks(const struct core *core, const struct rewind *rewind)
{
    const enum head_position position = rewind->head_position;
    /* In a status from before the last commit, op-node is below the newest blocks because it had not built them yet.
     * That status also lacks the L1 head on which it built them, which may refute the reorg. */
    if (rewind->op_node_status_ms <= core->head_changed_ms)
        return false;
    return position == POSITION_BELOW_ORPHANED || position == POSITION_ON_DISCARDED || position == POSITION_DIVERGED;
}

/* Whether to adopt the higher head that a quorum's op-nodes report. Another sequencer may still be producing those
 * blocks, so the leader normally waits until neither op-node's head nor the consensus head has advanced for a while.
 * `is_sequencing` is set if this node's own op-node has just submitted a block. */
static bool is_adoption_due(const struct core *core, const struct rewind *rewind, const struct leader_view *v,
                            bool is_sequencing, uint64_t now_ms)
{
    /* During a halt, the consensus head must not advance, even to blocks that the op-nodes have received by gossip. */
    if (v->is_halted)
        return false;
    if (v->chain.count > 0) /* The adoption would replace a block that is in the log but not applied yet. */
        return false;
    /* Adopt without delay if this node's own sequencer built the block, and gossiped it although its commit was
     * rejected. The usual delay only guards against another sequencer that is still producing blocks. */
    if (block_id_equal(&rewind->verdict.head, &rewind->rejected_block))
        return true;
    if (core->is_paused && !is_sequencing)
        return false;
    return now_ms >= rewind->op_node_advanced_ms + LIMIT_EVIDENCE_MS &&
           now_ms >= core->head_changed_ms + LIMIT_NO_BLOCK_MS;
}

/* Whether the leader should now propose the move that `rewind->verdict` permits. Orphaned blocks are discarded only
 * after the leader's own op-node has left them. Otherwise that op-node's next commit would be rejected, and it would
 * retry the commit forever without noticing the L1 reorg. If it never leaves the orphaned blocks, the supervisor
 * transfers leadership. */
static bool is_due(const struct core *core, const struct rewind *rewind, const struct leader_view *v,
                   bool is_sequencing, uint64_t now_ms)
{
    const struct head_verdict *verdict = &rewind->verdict;
    if (head_verdict_is_by_l1(verdict))
        return has_left_orphaned_blocks(core, rewind) && !verdict->must_wait;
    switch (verdict->evidence.kind) {
    /* A block whose hash the op-nodes reject is not discarded if it is safe. L1 has the block, so the fault lies in the
     * clients or in the retained payload. */
    case EVIDENCE_BAD_HASH:
        return verdict->head.number >= block_index_marks(v->chain.block_index).safe;
    case EVIDENCE_FAILED_COMMIT:
        return !verdict->must_wait;
    case EVIDENCE_REFUSED:
        return core->config.drop_refused != 0 && advice_recommends_head(rewind, &verdict->head) &&
               now_ms >= rewind->recovery.since_ms + LIMIT_EVIDENCE_MS;
    case EVIDENCE_DESCENDS:
        return is_adoption_due(core, rewind, v, is_sequencing, now_ms);
    default:
        return false;
    }
}

/* Whether the chain ID must be written to the log. Applying a PROPOSAL_SET_CHAIN_ID entry also raises the cluster to
 * feature level 3, so one is written even if no op-node has reported a chain ID. */
static bool must_store_chain_id(const struct core *core, const struct leader_view *v)
{
    unsigned level = proposal_kind_level(PROPOSAL_SET_CHAIN_ID);
    if (!v->chain.has_head || core_level(core) < level)
        return false;
    if (block_index_level(v->chain.block_index) < level)
        return true;
    return memcmp(&v->members.chain, block_index_chain_id(v->chain.block_index), sizeof v->members.chain) != 0;
}

/* Whether the safe and finalized marks need a log entry of their own. The entries of new blocks normally carry the
 * marks, but the marks also rise during a halt or a stall, as batches reach L1. One such entry is also needed to raise
 * the cluster to feature level 5. */
static bool must_store_marks(const struct core *core, const struct leader_view *v, uint64_t now_ms)
{
    const struct safe_marks stored = block_index_marks(v->chain.block_index);
    struct proposal p = {.kind = PROPOSAL_SET_CHAIN_ID, .block = v->chain.head};
    safe_marks_attach(&v->chain, &v->members, core_level(core), &p);
    const bool have_risen = p.marks.safe > stored.safe || p.marks.finalized > stored.finalized;
    if (!v->chain.has_head || !p.has_marks)
        return false;
    if (block_index_level(v->chain.block_index) < LEVEL_SAFE_MARKS)
        return true;
    return have_risen && now_ms >= core->head_changed_ms + LIMIT_EVIDENCE_MS;
}

static void propose_if_due(struct core *core, struct rewind *rewind, const struct leader_view *v, bool is_sequencing,
                           uint64_t now_ms)
{
    const struct head_verdict *verdict = &rewind->verdict;
    struct proposal metadata = {.kind = PROPOSAL_SET_CHAIN_ID, .block = v->chain.head, .chain = v->members.chain};
    uint64_t index, term;
    if (core_check_leader(core) != 0 || !core_view(core).leader_ready || v->chain.has_pending_move)
        return;
    if (is_due(core, rewind, v, is_sequencing, now_ms)) {
        /* If this node is the only voter, it may apply the entry inside move_head_propose(), which overwrites
         * `rewind->verdict`. */
        const struct head_verdict copy = *verdict;
        if (move_head_propose(core, rewind, v, &copy, &index, &term) == 0 && copy.evidence.kind == EVIDENCE_DESCENDS)
            report_move_adoption(core, &v->chain.head, &copy);
    } else if (must_store_chain_id(core, v) || must_store_marks(core, v, now_ms)) {
        (void)propose(core, v, &metadata, &index, &term);
    }
}

void move_head_review(struct core *core, struct rewind *rewind, const struct leader_view *v, uint64_t now_ms)
{
    struct block_index *index = state_block_index(core->state);
    if (block_index_level(index) < LEVEL_SAFE_MARKS)
        block_index_raise_marks(index, safe_marks_find(index, &v->members));
    rederivation_update(&rewind->rederivation, v->chain.block_index, &v->members);
    move_head_assess(core, rewind, v, now_ms);
    prune_mark_update(&rewind->prune, index, &v->members);
    block_index_prune_below(index, block_index_marks(index).finalized);
    if (fork_search_update(&rewind->fork_search, index, member_reports_self(&v->members), now_ms))
        report_move_fork_point(core, rewind);
    evidence_query_send(core, rewind, v, now_ms);
    propose_if_due(core, rewind, v, false, now_ms);
}

void move_head_on_rejected_block(struct core *core, struct rewind *rewind, const struct leader_view *v,
                                 const struct block_id *rejected, const struct rebuilt_block *block,
                                 uint64_t received_ns)
{
    uint64_t now_ms = clock_mono_ms();
    if (!block_id_equal(&rewind->rebuilt.parent, &block->parent) ||
        !block_id_equal(&rewind->rebuilt.origin, &block->origin))
        rewind->first_rebuilt_ms = received_ns / MS_NS;
    rewind->rejected_block = *rejected;
    rewind->rebuilt.parent = block->parent;
    rewind->rebuilt.origin = block->origin;
    rewind->rebuilt_ns = received_ns;
    move_head_assess(core, rewind, v, now_ms);
    propose_if_due(core, rewind, v, true, now_ms);
}
