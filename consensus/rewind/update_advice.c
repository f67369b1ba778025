#include "consensus/rewind/update_advice.h"

#include "consensus/core/core.h"
#include "consensus/entries/feature_level.h"
#include "consensus/rewind/rewind.h"
#include "shared/base/log.h"
#include "shared/base/log_repeat.h"

#include <stdio.h>

static void log_rejected_block(const struct core *core, const struct rewind *rewind, const struct head_input *c)
{
    const struct recovery_advice *a = &rewind->recovery.advice;
    const struct block_id *rejected = &rewind->verdict.evidence.lost;
    char names[TEXT_SIZE] = "", name[SERVER_ID_SIZE];
    size_t len = 0;
    for (const struct member_report *m = c->members->of; m < c->members->of + c->members->count; m++) {
        if (!m->rejects_next_block || len >= sizeof names)
            continue;
        core_server_name(core, m->id, name);
        len += (size_t)snprintf(names + len, sizeof names - len, "%s%s", len > 0 ? ", " : "", name);
    }
    LOG_ERROR(a->is_advised ? "Most op-nodes reject a committed block, so failover is not possible. If their logs "
                              "report it as invalid, see conductorctl adopt-head majority --dry-run"
                            : "Most op-nodes reject a block that may already be on L1: wait until they derive it, or "
                              "repair their execution clients",
              LOG_U("number", rejected->number), LOG_HASH("hash", rejected->hash), LOG_S("refused_by", names),
              LOG_U("head", block_index_head(c->block_index)->number), LOG_S("cost", a->cost.text));
}

static void log_advice(const struct core *core, const struct rewind *rewind, const struct head_input *c)
{
    const struct recovery_advice *a = &rewind->recovery.advice;
    const struct log_attr head = LOG_U("head", block_index_head(c->block_index)->number),
                          cost = LOG_S("cost", a->cost.text);
    if (a->state == RECOVERY_REFUSED)
        log_rejected_block(core, rewind, c);
    else if (a->state == RECOVERY_CATCHING_UP)
        LOG_WARN("The chain is stalled while the op-nodes catch up: wait", LOG_U("highest", a->head.number), head,
                 LOG_U("current_l1", a->current_l1), LOG_U("target_l1", a->target_l1), LOG_U("eta_s", a->eta_s));
    else if (a->state == RECOVERY_UNPROVEN)
        LOG_ERROR("An op-node rewound its unsafe head, but no quorum can confirm an L1 reorg. conductorctl doctor "
                  "shows how to check L1. Setting --l1.rpc avoids this",
                  LOG_U("number", a->head.number), LOG_HASH("hash", a->head.hash), head, cost);
    else if (a->state == RECOVERY_DIVERGED)
        LOG_ERROR("The chain is stalled because no voter's op-node is on the committed chain: run conductorctl doctor",
                  LOG_U("number", a->head.number), LOG_HASH("hash", a->head.hash), head, cost);
    else
        LOG_ERROR(a->is_advised ? "No op-node has the newest blocks, and neither L1 nor a conductor has the next one. "
                                  "Unless a replica has them, discard them with conductorctl adopt-head majority"
                                : "The op-nodes do not catch up, although the missing blocks may still exist: run "
                                  "conductorctl doctor",
                  LOG_U("highest", a->head.number), LOG_HASH("hash", a->head.hash), head, cost);
}

void advice_update(struct core *core, struct rewind *rewind, const struct head_input *heads, uint64_t now_ms)
{
    struct advice_state *r = &rewind->recovery;
    const uint64_t state = r->advice.state;
    const bool was_advised = r->advice.is_advised;
    const struct block_id head = r->advice.head;
    const struct recovery_input c = {.head_input = heads,
                                     .verdict = &rewind->verdict,
                                     .now_ms = now_ms,
                                     .head_changed_ms = core->head_changed_ms,
                                     .applied_index = core_view(core).applied_index,
                                     .are_marks_known = r->has_seen_commit_in_sync ||
                                                        block_index_level(heads->block_index) >= LEVEL_SAFE_MARKS};
    recovery_advise(&c, &r->watch, &r->advice);
    if (r->advice.state != state || !block_id_equal(&r->advice.head, &head))
        r->since_ms = now_ms;
    if (r->advice.state != state || (bool)r->advice.is_advised != was_advised)
        r->logged_ms = 0;
    if (r->advice.state == RECOVERY_NONE || !core_view(core).leader_ready)
        return;
    if (r->logged_ms != 0 && now_ms < r->logged_ms + LOG_REPEAT_REMINDER_MS)
        return;
    r->logged_ms = now_ms;
    log_advice(core, rewind, heads);
}

bool advice_recommends_head(const struct rewind *rewind, const struct block_id *head)
{
    return rewind->recovery.advice.is_advised && block_id_equal(&rewind->recovery.advice.head, head);
}

void advice_note_new_head(struct rewind *rewind, uint64_t previous_head_number)
{
    if (rewind->op_node_head.number + 1 >= previous_head_number)
        rewind->recovery.has_seen_commit_in_sync = true;
}
