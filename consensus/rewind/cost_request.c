#include "consensus/rewind/cost_request.h"

#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "consensus/rewind/rewind.h"
#include "consensus/rewind/update_advice.h"
#include "shared/base/err.h"

#include <stdio.h>

static void fail(struct msg_cost_result *result, int rc, const char *text)
{
    result->rc = rc;
    snprintf(result->cost.text, sizeof result->cost.text, "%s", text);
}

static void check_head(const struct rewind *rewind, const struct discard_input *c, struct msg_cost_result *result)
{
    const struct block_id *current = block_index_head(c->block_index);
    struct head_verdict verdict;
    if (current != NULL && block_id_equal(current, &c->head))
        return;
    validate_head_move(
        &(struct head_input){.block_index = c->block_index, .members = c->members, .requested_head = &c->head},
        &verdict);
    if (verdict.rc == OC_EUNKNOWN)
        fail(result, verdict.rc, verdict.text);
    result->needs_force = verdict.rc == OC_ECONFLICT && !advice_recommends_head(rewind, &c->head);
}

void cost_find(const struct core *core, const struct rewind *rewind, const struct msg_cost *req,
               struct msg_cost_result *result)
{
    const struct driver_view view = core_view(core);
    const struct member *member = identity_find_name(view.membership, req->member);
    struct leader_view v;
    leader_view_build(core, &v);
    /* The number of lost entries is computed from the index at which the log used to end. That works only if this index
     * is above the log's current last index. It can be at or below that index if the lost entries were from a later
     * term than the current last entry. Nothing shows how many entries a copy has lost. */
    const bool is_counted =
        !view.is_unchecked_copy && view.lost_index > view.last_index && view.lost_index - view.last_index < UINT32_MAX;
    const struct discard_input c = {.operation = (enum discard_operation)req->operation,
                                    .block_index = v.chain.block_index,
                                    .members = &v.members,
                                    .is_l1_exhausted = rewind->recovery.watch.is_l1_exhausted,
                                    .head = req->operation == DISCARD_LOG_TAIL ? v.chain.head : req->head,
                                    .lost_entries = is_counted ? view.lost_index - view.last_index : UINT64_MAX,
                                    .member_id = member != NULL ? member->id : 0};
    memset(result, 0, sizeof *result);
    if (c.operation == DISCARD_ADOPT_HEAD)
        check_head(rewind, &c, result);
    else if (c.operation == DISCARD_MEMBER && member == NULL)
        fail(result, OC_EUNKNOWN, "no member has that name");
    else if (c.operation == DISCARD_LOG_TAIL && view.lost_index == 0)
        fail(result, OC_EUNKNOWN, "nothing is missing from the raft log of this node");
    if (result->rc == 0)
        discard_cost_find(&c, &result->cost);
}

void cost_request(struct core *core, struct rewind *rewind, const struct chan_msg *msg)
{
    struct msg_cost req = *(const struct msg_cost *)msg->body;
    struct msg_cost_result result;
    req.member[sizeof req.member - 1] = '\0';
    cost_find(core, rewind, &req, &result);
    core_send_rpcd(core, MSG_COST_RESULT, msg->request_id, &result, -1);
}
