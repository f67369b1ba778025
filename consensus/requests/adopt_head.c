#include "consensus/requests/adopt_head.h"

#include "consensus/node.h"
#include "consensus/requests/leader_view.h"
#include "consensus/requests/members.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"

/* Just after a start, no member has asked its execution client yet what a higher block builds on. */
#define ANCESTRY_NS UINT64_C(4000000000)
#define ANCESTRY_LOOK_NS UINT64_C(100000000)

static void finish(void *ctx, struct log_wait *w, int rc)
{
    struct node *n = ctx;
    if (rc == OC_EDEADLINE)
        members_answer(n, w->request_id, rc, "timed out waiting for a majority to store it; it may still take effect");
    else if (rc == 0 && w->result != PROPOSAL_ACCEPTED)
        members_answer(n, w->request_id, OC_ECONFLICT, "the unsafe head has changed meanwhile: check it again");
    else
        members_answer(n, w->request_id, rc, NULL);
}

static void try_order(struct node *n, uint64_t request_id);

static void try_again(void *ctx, struct log_wait *w, int rc)
{
    if (rc == OC_EDEADLINE)
        try_order(ctx, w->request_id);
    else
        members_answer(ctx, w->request_id, rc, NULL);
}

/* Returns false if the order has waited long enough. */
static bool wait_for_ancestry(struct node *n, uint64_t request_id)
{
    uint64_t again_ns = clock_mono_ns() + ANCESTRY_LOOK_NS;
    if (again_ns >= n->head_watch.order_ns + ANCESTRY_NS || again_ns >= n->head_watch.order.deadline_mono_ns)
        return false;
    n->adoption = (struct log_wait){
        .request_id = request_id, .term = node_view(n).term, .deadline_ns = again_ns, .done = try_again, .ctx = n};
    log_wait_start(&n->waits, &n->adoption);
    return true;
}

static void try_order(struct node *n, uint64_t request_id)
{
    const struct msg_adopt_head *req = &n->head_watch.order;
    struct log_wait *w = &n->adoption;
    struct leader_view leader;
    struct head_verdict verdict = {0};
    int rc = node_check_leader(n);
    if (rc == 0 && !node_view(n).leader_ready)
        rc = OC_ETRANSFER;
    if (rc != 0)
        goto out;
    leader_view_take(n, &leader);
    const struct block_id before =
        chain_head(&leader.chain) != NULL ? *chain_head(&leader.chain) : (struct block_id){0};
    if (block_id_equal(&before, &req->head))
        goto out; /* it is the head already */
    /* Blocks that no op-node can use need no --force. */
    bool is_useless = refused_block_is_above(n, &req->head);
    judge_head(&(struct head_case){.record = leader.chain.record,
                                   .members = &leader.members,
                                   .ordered = &req->head,
                                   .is_forced = req->is_forced != 0 || is_useless},
               &verdict);
    if (is_useless && n->refused.block.number != 0)
        verdict.reason = REWIND_INVALID;
    else if (block_id_equal(&n->head_watch.unproven,
                            &req->head)) /* then the other op-nodes must leave the blocks, too */
        verdict.reason = REWIND_L1_REORG;
    rc = verdict.rc;
    if (verdict.must_wait && wait_for_ancestry(n, request_id))
        return;
    /* The judge has not seen pending entries. They may put blocks in the way. */
    if (rc == 0 && verdict.evidence.kind == EVIDENCE_DESCENDS && leader.chain.count > 0)
        rc = OC_ETRANSFER;
    if (rc == 0)
        rc = move_head_propose(n, &leader, &verdict, &w->index, &w->term);
    if (rc != 0)
        goto out;
    LOG_WARN("Adopting the unsafe head that an operator has chosen", LOG_U("number", req->head.number),
             LOG_HASH("hash", req->head.hash), LOG_U("instead_of", before.number), LOG_HASH("its_hash", before.hash));
    w->request_id = request_id;
    w->deadline_ns = req->deadline_mono_ns;
    w->done = finish;
    w->ctx = n;
    log_wait_start(&n->waits, w);
    return;
out:
    members_answer(n, request_id, rc, verdict.text);
}

void adopt_head_request(struct node *n, const struct chan_msg *msg)
{
    if (n->adoption.is_waiting) {
        members_answer(n, msg->request_id, OC_EFULL, NULL);
        return;
    }
    n->head_watch.order = *(const struct msg_adopt_head *)msg->body;
    n->head_watch.order_ns = clock_mono_ns();
    try_order(n, msg->request_id);
}
