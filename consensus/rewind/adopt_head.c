#include "consensus/rewind/adopt_head.h"

#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "consensus/rewind/cost_request.h"
#include "consensus/rewind/move_head.h"
#include "consensus/rewind/rewind.h"
#include "consensus/rewind/update_advice.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"

#include <inttypes.h>
#include <stdio.h>

/* How long an adopt-head request waits for a member to report whether the requested block descends from the consensus
 * head. The wait is needed just after startup, when no member has asked its execution client yet. */
#define ANCESTRY_WAIT_NS UINT64_C(4000000000)
#define ANCESTRY_RETRY_NS UINT64_C(100000000)
#define CHANGED_TEXT "the unsafe head has changed meanwhile: check it again"

static void finish(struct core *core, struct log_wait *w, int rc)
{
    if (rc == OC_EDEADLINE)
        core_reply(core, w->request_id, OC_EUNCONFIRMED, NULL);
    else if (rc == 0 && w->result != PROPOSAL_ACCEPTED)
        core_reply(core, w->request_id, OC_ECONFLICT, CHANGED_TEXT);
    else
        core_reply(core, w->request_id, rc, NULL);
}

static void try_adopt(struct core *core, struct rewind *rewind, uint64_t request_id);

static void try_again(struct core *core, struct log_wait *w, int rc)
{
    struct rewind *rewind = w->ctx;
    if (rc == OC_EDEADLINE)
        try_adopt(core, rewind, w->request_id);
    else
        core_reply(core, w->request_id, rc, NULL);
}

/* Schedules another attempt at the adopt-head request, because no member has reported yet whether the requested block
 * descends from the consensus head. The timer is a struct log_wait that names no log entry, and so ends at its
 * deadline. Returns false if the request has waited long enough. */
static bool wait_for_ancestry(struct core *core, struct rewind *rewind, uint64_t request_id)
{
    uint64_t again_ns = clock_mono_ns() + ANCESTRY_RETRY_NS;
    if (again_ns >= rewind->adopt_request_ns + ANCESTRY_WAIT_NS || again_ns >= rewind->adopt_request.deadline_mono_ns)
        return false;
    rewind->adoption = (struct log_wait){.request_id = request_id,
                                         .term = core_view(core).term,
                                         .deadline_ns = again_ns,
                                         .done = try_again,
                                         .ctx = rewind};
    log_wait_start(core, &rewind->adoption);
    return true;
}

static void validate_request(struct core *core, struct rewind *rewind, const struct leader_view *leader,
                             struct msg_cost_result *estimate, struct head_verdict *verdict)
{
    const struct msg_adopt_head *req = &rewind->adopt_request;
    const struct recovery_advice *advice = &rewind->recovery.advice;
    const struct discard_cost *cost = &estimate->cost;
    /* Recompute the recovery advice, because a status report may have arrived since it was last computed. */
    move_head_assess(core, rewind, leader, clock_mono_ms());
    cost_find(core, rewind, &(struct msg_cost){.operation = DISCARD_ADOPT_HEAD, .head = req->head}, estimate);
    validate_head_move(
        &(struct head_input){.block_index = leader->chain.block_index,
                             .members = &leader->members,
                             .requested_head = &req->head,
                             .is_forced = req->is_forced != 0 || advice_recommends_head(rewind, &req->head)},
        verdict);
    const uint64_t state = block_id_equal(&advice->head, &req->head) ? advice->state : RECOVERY_NONE;
    if (state == RECOVERY_REFUSED)
        verdict->reason = REWIND_INVALID;
    /* The recovery advice suspects an L1 reorg, which the operator confirms by adopting this head. With REWIND_L1_REORG
     * as the reason, the other members reset their op-nodes, so that those op-nodes also rewind from the discarded
     * blocks. */
    if (state == RECOVERY_UNPROVEN)
        verdict->reason = REWIND_L1_REORG;
    const size_t len = strlen(verdict->text);
    if (verdict->rc == OC_ECONFLICT && req->head.number <= block_index_head(leader->chain.block_index)->number)
        snprintf(verdict->text + len, sizeof verdict->text - len,
                 ": %s%" PRIu64 " acknowledged blocks would be discarded (safe: %" PRIu64 ", finalized: %" PRIu64
                 ", recoverable: %" PRIu64 "). %sTo discard them, use --force",
                 cost->bound == COST_AT_LEAST ? "at least " : "", cost->count, cost->safe_count, cost->finalized_count,
                 cost->recoverable_count,
                 state == RECOVERY_CATCHING_UP || state == RECOVERY_STUCK ? "Waiting may recover them. " : "");
}

/* Returns whether the caller must retry once the log is applied, because the verdict and the recovery advice consider
 * only applied entries. An unapplied entry may add a block that the requested head does not descend from, or show that
 * blocks which seemed lost are back. While a quorum rejects a block, the leader keeps adding descendants of that block,
 * and those are meant to be discarded. */
static bool must_await_log(const struct rewind *rewind, const struct leader_view *leader,
                           const struct head_verdict *verdict)
{
    if (verdict->evidence.kind != EVIDENCE_DESCENDS && rewind->adopt_request.is_forced != 0)
        return false;
    return verdict->reason == REWIND_INVALID ? leader->chain.has_pending_move : leader->chain.count > 0;
}

/* Returns whether an unapplied entry moves the consensus head, which the operator cannot have seen. Suppose that the
 * leader has just proposed the same rewind by itself, and then a replacement block. A forced rewind behind those two
 * entries would discard the new block instead of the orphaned ones. */
static bool is_head_moving(const struct pending_chain *chain)
{
    const struct block_id *applied = block_index_head(chain->block_index);
    return chain->has_pending_move && applied != NULL && !pending_chain_has(chain, applied->number, applied->hash);
}

static void try_adopt(struct core *core, struct rewind *rewind, uint64_t request_id)
{
    const struct msg_adopt_head *req = &rewind->adopt_request;
    struct log_wait *w = &rewind->adoption;
    struct leader_view leader;
    struct head_verdict verdict = {0};
    struct msg_cost_result estimate;
    int rc = core_check_leader(core);
    if (rc == 0 && !core_view(core).leader_ready)
        rc = OC_ETRANSFER;
    if (rc != 0)
        goto out;
    leader_view_build(core, &leader);
    const struct block_id before =
        pending_chain_head(&leader.chain) != NULL ? *pending_chain_head(&leader.chain) : (struct block_id){0};
    if (block_id_equal(&before, &req->head))
        goto out; /* The requested block is already the consensus head. */
    if (req->is_forced != 0 && is_head_moving(&leader.chain)) {
        core_reply(core, request_id, OC_ECONFLICT, CHANGED_TEXT);
        return;
    }
    validate_request(core, rewind, &leader, &estimate, &verdict);
    rc = verdict.rc;
    if (verdict.must_wait && wait_for_ancestry(core, rewind, request_id))
        return;
    if (rc == 0 && must_await_log(rewind, &leader, &verdict))
        rc = OC_ETRANSFER;
    if (rc == 0)
        rc = move_head_propose(core, rewind, &leader, &verdict, &w->index, &w->term);
    if (rc != 0)
        goto out;
    LOG_ALWAYS(LOG_WARN, "Adopting the unsafe head that an operator has chosen", LOG_U("number", req->head.number),
               LOG_HASH("hash", req->head.hash), LOG_U("instead_of", before.number), LOG_HASH("its_hash", before.hash),
               LOG_S("cost", estimate.cost.text));
    w->request_id = request_id;
    w->deadline_ns = req->deadline_mono_ns;
    w->done = finish;
    w->ctx = rewind;
    log_wait_start(core, w);
    return;
out:
    core_reply(core, request_id, rc, verdict.text);
}

void adopt_head_request(struct core *core, struct rewind *rewind, const struct chan_msg *msg)
{
    if (rewind->adoption.is_waiting) {
        core_reply(core, msg->request_id, OC_EFULL, NULL);
        return;
    }
    rewind->adopt_request = *(const struct msg_adopt_head *)msg->body;
    rewind->adopt_request_ns = clock_mono_ns();
    try_adopt(core, rewind, msg->request_id);
}

void adopt_head_drop_caller(struct core *core, struct rewind *rewind)
{
    log_wait_cancel(core, &rewind->adoption);
}
