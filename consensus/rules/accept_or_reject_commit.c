#include "consensus/rules/accept_or_reject_commit.h"
#include "shared/base/err.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 4, 5))) static void reject(struct payload_verdict *v, enum payload_action action, int rc,
                                                         const char *format, ...)
{
    va_list args;
    v->action = action;
    v->rc = rc;
    va_start(args, format);
    vsnprintf(v->text, sizeof v->text, format, args);
    va_end(args);
}

static void propose(const struct payload_input *in, struct payload_verdict *v, enum payload_action action)
{
    const struct block_id *head = pending_chain_head(in->chain);
    v->action = action;
    v->proposal.kind = action == PAYLOAD_EXTEND ? PROPOSAL_EXTEND : PROPOSAL_REPLACE;
    v->proposal.expected_valid = head != NULL;
    if (head != NULL)
        v->proposal.expected = *head;
    v->proposal.block = in->block;
}

/* Returns whether the supervisor has seen op-node on the consensus head in this term. */
static bool is_permitted(const struct payload_input *in)
{
    return in->permit.granted && in->permit.term == in->term;
}

/* Returns whether the supervisor saw op-node on the consensus head before this payload arrived, which shows that the
 * payload is not a delayed old request. Only such a payload may replace blocks, or restore a discarded block. The
 * latter is needed because op-node may build the same block again if L1 returns to its old branch. */
static bool may_replace(const struct payload_input *in)
{
    return is_permitted(in) && in->received_ns > in->permit.granted_ns;
}

/* Returns whether the blocks that a payload at height `number` would replace were acknowledged to op-node: ACK_YES if
 * any was, otherwise ACK_PENDING if the commit call of any is unanswered, otherwise ACK_NEVER. */
static enum acknowledgement summarize_displaced(const struct payload_input *in, uint64_t number)
{
    enum acknowledgement summary = ACK_NEVER;
    for (const uint8_t *hash; (hash = pending_chain_hash(in->chain, number)) != NULL; number++) {
        const enum acknowledgement state = acknowledgements_get(in->acknowledgements, in->term, hash);
        if (state == ACK_YES)
            return ACK_YES;
        if (state == ACK_PENDING)
            summary = ACK_PENDING;
    }
    return summary;
}

/* Returns whether the block was discarded because of a quorum's evidence. A block that an operator discarded does not
 * count, because the operator may want it back. */
static bool was_discarded_by_evidence(const struct payload_input *in, const struct block_id *block)
{
    const enum rewind_reason reason = block_index_discard_reason(in->chain->block_index, block);
    return reason != REWIND_NONE && reason != REWIND_OPERATOR;
}

/* Returns whether the payload is recent enough to be compared with the chain: it is at the head's height, or the chain
 * has a hash at its parent's height. A payload at the chain's oldest height is thus too old. The hash stored for that
 * height may merely be the next block's parent hash, so a match would not prove that the payload was ever committed. */
static bool is_comparable(const struct payload_input *in, const struct block_id *head)
{
    return in->block.number == head->number || pending_chain_hash(in->chain, in->block.number - 1) != NULL;
}

/* Handles a payload that is not above the head, and that the chain does not contain. */
static void validate_replacement(const struct payload_input *in, struct payload_verdict *v, const struct block_id *head)
{
    if (!is_comparable(in, head)) {
        reject(v, PAYLOAD_CONFLICT, OC_ECONFLICT,
               "payload %" PRIu64 " is older than all retained blocks (the unsafe head is %" PRIu64 ")",
               in->block.number, head->number);
        return;
    }
    if (!pending_chain_has(in->chain, in->block.number - 1, in->parent_hash)) {
        reject(v, PAYLOAD_CONFLICT, OC_ECONFLICT,
               "payload %" PRIu64 " is on another branch: the chain of the unsafe head %" PRIu64 " does not have its "
               "parent",
               in->block.number, head->number);
        return;
    }
    switch (summarize_displaced(in, in->block.number)) {
    case ACK_NEVER:
        if (may_replace(in))
            propose(in, v, PAYLOAD_REPLACE);
        else
            reject(v, PAYLOAD_CONFLICT, OC_ECONFLICT,
                   "payload %" PRIu64 " would replace an earlier one, but op-node has not been seen on the unsafe head "
                   "%" PRIu64 " yet",
                   in->block.number, head->number);
        return;
    case ACK_PENDING:
        reject(v, PAYLOAD_RETRY, OC_ENOTYET, "another payload in the place of %" PRIu64 " is still being committed",
               in->block.number);
        return;
    default:
        reject(v, PAYLOAD_CONFLICT, OC_ECONFLICT,
               "payload %" PRIu64 " conflicts with acknowledged blocks up to the unsafe head %" PRIu64,
               in->block.number, head->number);
        return;
    }
}

/* Accepts a child of the head, unless this node's last status report shows it as neither sequencing nor paused
 * (`is_idle`). With a commit permit, the block is accepted even then, because the permit proves that op-node sequences,
 * arrives sooner than a status report, and does not depend on healthd. */
static void validate_extension(const struct payload_input *in, struct payload_verdict *v)
{
    if (in->is_idle && !is_permitted(in))
        reject(v, PAYLOAD_RETRY, OC_ENOTYET,
               "payload %" PRIu64 " is refused: this node leads, but its op-node does not sequence", in->block.number);
    else if (in->derived_ns != 0 && !(is_permitted(in) && in->permit.granted_ns > in->derived_ns))
        reject(v, PAYLOAD_RETRY, OC_ENOTYET,
               "payload %" PRIu64
               " is refused: L1 has replaced blocks, and op-node has not been seen on the new head yet",
               in->block.number);
    else
        propose(in, v, PAYLOAD_EXTEND);
}

/* Returns whether an operator commits op-node's head, to give a new cluster its first block. The head of a running
 * sequencer does not count, because kona-node makes a block its head before it commits it. */
static bool is_own_head(const struct payload_input *in)
{
    const struct member_report *self = member_reports_self(in->members);
    return self != NULL && !in->is_sequencing && hash_is_known(self->head.hash) &&
           block_id_equal(&self->head, &in->block);
}

/* Handles the first block of a cluster, which must lie above every member's unsafe head. For an unreachable member, its
 * last report is used. An initial member that has never started has no report, and is ignored only for block 1, which
 * begins a new chain. A replica builds no blocks, so the cluster does not wait for its report. */
static void validate_first_block(const struct payload_input *in, struct payload_verdict *v)
{
    for (unsigned i = 0; i < in->members->count; i++) {
        const struct member_report *m = &in->members->of[i];
        if (m->is_on_other_chain)
            continue;
        const bool needs_no_report = m->is_replica || (m->is_placeholder && in->block.number == 1);
        if (!m->is_head_known && !needs_no_report) {
            reject(v, PAYLOAD_RETRY, OC_ENOTYET,
                   "there is no unsafe head yet, and not all members have reported theirs. To decide without them, use "
                   "conductorctl adopt-head");
            return;
        }
        /* The leader's sequencer may have been started before this member's op-node came up and began to sequence. */
        if (m->may_sequence_alone && !m->is_self) {
            reject(v, PAYLOAD_RETRY, OC_ENOTYET,
                   "there is no unsafe head yet, and a member's op-node may be sequencing without a conductor: see "
                   "conductorctl doctor");
            return;
        }
        const bool has_same_head = is_own_head(in) && block_id_equal(&m->head, &in->block);
        if (m->head.number > 0 && in->block.number <= m->head.number && !has_same_head) {
            reject(v, PAYLOAD_REJECT, OC_ECONFLICT,
                   "there is no unsafe head yet, and payload %" PRIu64 " is not above the head of a member, %" PRIu64,
                   in->block.number, m->head.number);
            return;
        }
    }
    validate_extension(in, v);
}

/* Rejects a payload that is more than one block above the head. The error is normally OC_EGAP, after which op-node may
 * still gossip the block, and the cluster may adopt it. If the block's parent was discarded, adopting the block would
 * restore that parent too, so the error is OC_ECONFLICT instead. */
static void reject_gap(const struct payload_input *in, struct payload_verdict *v, const struct block_id *head)
{
    struct block_id parent = {.number = in->block.number - 1};
    memcpy(parent.hash, in->parent_hash, HASH_SIZE);
    if (was_discarded_by_evidence(in, &parent))
        reject(v, PAYLOAD_GAP, OC_ECONFLICT, "payload %" PRIu64 " builds on a block that was discarded",
               in->block.number);
    else
        reject(v, PAYLOAD_GAP, OC_EGAP, "payload %" PRIu64 " leaves a gap after the unsafe head %" PRIu64,
               in->block.number, head->number);
}

static bool needs_resume(const struct payload_input *in)
{
    return in->is_new_cluster && !is_permitted(in) && in->shadow != SHADOW_FIRST_BLOCK && !is_own_head(in);
}

void validate_payload(const struct payload_input *in, struct payload_verdict *v)
{
    const struct block_id *head = pending_chain_head(in->chain);
    const bool is_duplicate =
        head != NULL && is_comparable(in, head) && pending_chain_has(in->chain, in->block.number, in->block.hash);
    memset(v, 0, sizeof *v);
    if (in->transferring)
        reject(v, PAYLOAD_RETRY, OC_ETRANSFER, "%s", err_text(OC_ETRANSFER));
    else if (!in->leader_ready)
        reject(v, PAYLOAD_RETRY, OC_ENOTLEADER, "%s", err_text(OC_ENOTLEADER));
    else if (in->is_halted && !is_duplicate)
        reject(v, PAYLOAD_REJECT, OC_EHALTED, "%s: see conductorctl status", err_text(OC_EHALTED));
    else if (!shadow_accepts_commits(in->shadow))
        reject(v, PAYLOAD_REJECT, OC_ECONFLICT, "the Go op-conductor is in charge: see conductorctl status");
    else if (in->shadow == SHADOW_FIRST_BLOCK && in->block.number <= in->go_number)
        reject(v, PAYLOAD_REJECT, OC_ECONFLICT, "Go has acknowledged block %" PRIu64 " to another op-node",
               in->go_number);
    else if (needs_resume(in))
        reject(v, PAYLOAD_RETRY, OC_ENOTYET,
               "this cluster is new, and its op-node may sequence for another one. If not, use conductorctl unpause");
    else if (was_discarded_by_evidence(in, &in->block) && !may_replace(in))
        reject(v, PAYLOAD_REJECT, OC_ECONFLICT, "payload %" PRIu64 " was discarded", in->block.number);
    else if (head == NULL)
        validate_first_block(in, v);
    else if (is_duplicate)
        v->action = PAYLOAD_DUPLICATE;
    else if (in->block.number <= head->number)
        validate_replacement(in, v, head);
    else if (in->block.number - 1 > head->number)
        reject_gap(in, v, head);
    else if (memcmp(in->parent_hash, head->hash, HASH_SIZE) == 0)
        validate_extension(in, v);
    else
        reject(v, PAYLOAD_CONFLICT, OC_ECONFLICT, "payload %" PRIu64 " does not build on the unsafe head %" PRIu64,
               in->block.number, head->number);
}
