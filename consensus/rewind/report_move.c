#include "consensus/rewind/report_move.h"

#include "consensus/core/core.h"
#include "consensus/rewind/rewind.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

#include <stdio.h>

static void name_attesting_voters(const struct core *core, struct msg_head_event *event)
{
    char name[SERVER_ID_SIZE];
    size_t len = 0;
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX && event->evidence.attesting_voters[i] != 0 && len < TEXT_SIZE; i++) {
        core_server_name(core, event->evidence.attesting_voters[i], name);
        len += (size_t)snprintf(event->attesting_voters + len, TEXT_SIZE - len, "%s%s", i > 0 ? ", " : "",
                                name[0] != '\0' ? name : "a former member");
    }
}

/* Returns whether the proposal is a rewind or an adoption that discards blocks. Adopting a higher head does so only if
 * that head is on another branch, in which case the evidence names a lost block. */
static bool discards_blocks(const struct proposal *p, const struct block_id *head)
{
    if (p->kind < PROPOSAL_ADOPT || p->kind == PROPOSAL_SET_CHAIN_ID)
        return false;
    return p->block.number <= head->number || hash_is_known(p->evidence.lost.hash);
}

/* Returns the number of the lowest block that is certain to be discarded. */
static uint64_t find_first_discarded(const struct block_index *index, const struct proposal *p,
                                     const struct block_id *old_head)
{
    if (!discards_blocks(p, old_head))
        return old_head->number + 1;
    if (p->block.number > old_head->number)
        return old_head->number;
    if (block_index_history_contradicts(index, &p->block))
        return p->block.number;
    return p->block.number + 1;
}

/* Returns the number of the lowest block that may be discarded. Only derivation and an operator can move the head to
 * another branch, and only an operator to one that lacks a finalized block. */
static uint64_t find_first_in_doubt(const struct block_index *index, const struct proposal *p)
{
    const uint64_t first_unfinalized = block_index_marks(index).finalized + 1;
    if (p->evidence.kind == EVIDENCE_DERIVED)
        return first_unfinalized;
    if (p->evidence.kind != EVIDENCE_OPERATOR || p->keeps_history || block_index_history_has(index, &p->block) ||
        p->block.number < block_index_history_first(index))
        return UINT64_MAX;
    return max_u64(min_u64(first_unfinalized, block_index_history_first(index)), 1);
}

bool report_move_prepare(const struct core *core, struct entry *e, struct move_report *ret_report)
{
    const struct block_index *index = state_block_index(core->state);
    const struct block_id *head = block_index_head(index);
    struct msg_head_event *ret = &ret_report->event;
    struct proposal p;
    ret_report->is_move = head != NULL && proposal_accept(e, head, &p) == PROPOSAL_ACCEPTED &&
                          p.kind >= PROPOSAL_ADOPT && p.kind != PROPOSAL_SET_CHAIN_ID &&
                          !block_id_equal(&p.block, head);
    if (!ret_report->is_move)
        return false;
    *ret = (struct msg_head_event){.kind = discards_blocks(&p, head) ? HEAD_REWOUND : HEAD_ADVANCED,
                                   .reason = p.reason,
                                   .term = core_view(core).term,
                                   .from_number = find_first_discarded(index, &p, head),
                                   .head = *head,
                                   .block = p.block,
                                   .evidence = p.evidence};
    ret->uncertain_count = saturating_sub(ret->from_number, find_first_in_doubt(index, &p));
    ret_report->last_acknowledged = saturating_sub(head->number, p.unacknowledged);
    if (p.evidence.kind == EVIDENCE_NONE && hash_is_known(p.evidence.found.hash))
        ret->evidence.kind = EVIDENCE_FAILED_COMMIT;
    ret->acknowledged_count = saturating_sub(ret_report->last_acknowledged + 1, ret->from_number);
    name_attesting_voters(core, ret);
    const struct epoch *epoch = block_index_epoch_of(index, ret->from_number);
    if (epoch == NULL)
        return ret->kind == HEAD_REWOUND;
    ret->first.number = ret->from_number;
    memcpy(ret->first.hash, block_index_hash(index, ret->from_number), HASH_SIZE);
    ret->lost_l1 = epoch->origin;
    return true;
}

static const char *reason_text(uint32_t reason)
{
    static const char *const texts[REWIND_REASON_COUNT] = {
        [REWIND_NONE] = "unknown",
        [REWIND_L1_REORG] = "L1 reorg",
        [REWIND_BAD_HASH] = "the hash of a block does not match its contents",
        [REWIND_INVALID] = "most execution clients reject a block",
        [REWIND_MAJORITY] = "most op-nodes have a different block",
        [REWIND_OPERATOR] = "an operator has chosen another head",
    };
    return texts[reason < REWIND_REASON_COUNT ? reason : REWIND_NONE];
}

static void count_rewind(struct rewind *rewind, const struct msg_head_event *event)
{
    uint64_t blocks = event->head.number + 1 - event->from_number;
    LOG_ALWAYS(LOG_WARN,
               event->acknowledged_count > 0
                   ? "Gave up blocks of the unsafe chain (unsafe reorg: committed blocks were discarded)"
                   : "Discarded blocks that were never acknowledged",
               LOG_S("reason", reason_text(event->reason)), LOG_U("blocks", blocks),
               LOG_U("new_head", event->block.number), LOG_HASH("hash", event->block.hash),
               LOG_U("old_head", event->head.number), LOG_HASH("old_hash", event->head.hash),
               LOG_U("l1_block", event->lost_l1.number), LOG_HASH("l1_hash", event->lost_l1.hash),
               LOG_S("witnesses", event->attesting_voters));
    rewind->rederivation.rewind_l1 = 0;
    if (event->acknowledged_count > 0)
        rewind->rewinds_total++;
    rewind->rewound_blocks_total += event->acknowledged_count;
}

void report_move_applied(struct core *core, struct rewind *rewind, const struct msg_head_event *event)
{
    if (event->kind == HEAD_REWOUND && !event->is_past)
        count_rewind(rewind, event);
    core_publish_page(core); /* The supervisor reads the shared page on MSG_HEAD_EVENT, so update it first. */
    core_send_supervisor(core, MSG_HEAD_EVENT, 0, event, -1);
}

void report_move_fork_point(struct core *core, struct rewind *rewind)
{
    struct msg_head_event event = rewind->fork_search.move;
    if (event.from_number > event.head.number) /* The adopted head has turned out to descend from the old one. */
        return;
    LOG_ALWAYS(LOG_WARN, "Found where the discarded blocks begin", LOG_U("first", event.from_number),
               LOG_U("last", event.head.number), LOG_U("acknowledged", event.acknowledged_count));
    if (!event.is_past) {
        if (rewind->fork_search.first_count == 0 && event.acknowledged_count > 0)
            rewind->rewinds_total++;
        rewind->rewound_blocks_total += event.acknowledged_count - rewind->fork_search.first_count;
    }
    event.kind = HEAD_REWOUND;
    event.is_past = true;
    report_move_applied(core, rewind, &event);
}

void report_move_adoption(struct core *core, const struct block_id *before, const struct head_verdict *verdict)
{
    struct msg_head_event event = {.kind = HEAD_ADOPTED,
                                   .term = core_view(core).term,
                                   .from_number = before->number,
                                   .head = *before,
                                   .block = verdict->head,
                                   .evidence = verdict->evidence};
    name_attesting_voters(core, &event);
    LOG_ALWAYS(LOG_WARN, "The chain advanced outside consensus: adopting the head that a quorum reports",
               LOG_U("number", event.block.number), LOG_HASH("hash", event.block.hash),
               LOG_S("witnesses", event.attesting_voters));
    core_send_supervisor(core, MSG_HEAD_EVENT, 0, &event, -1);
}
