#include "consensus/recovery/recovery_advice.h"

#include "consensus/recovery/unproven_reorg.h"

/* Only a voter can sequence, so the blocks of a non-voter do not end a stall. */
static struct block_id find_highest(const struct head_case *c)
{
    struct block_id highest = {0};
    for (const struct member_head *m = c->members->of; m < c->members->of + c->members->count; m++)
        if (m->voter && member_head_is_on_chain(m, c->record) && m->head.number >= highest.number)
            highest = m->head;
    return highest;
}

/* How far the op-nodes on that head have read L1. Without such a head, any op-node counts. */
static uint64_t find_current_l1(const struct member_heads *members, const struct block_id *head)
{
    uint64_t current_l1 = 0;
    for (const struct member_head *m = members->of; m < members->of + members->count; m++)
        if (member_head_is_live(m) && m->facts.node_l1.head.number != 0 &&
            (!hash_is_known(head->hash) || block_id_equal(&m->head, head)))
            current_l1 = limit_longer(current_l1, m->derivation.current_l1);
    return current_l1;
}

static uint64_t find_l1_head(const struct member_heads *members, uint64_t *ret_timestamp)
{
    uint64_t number = 0;
    *ret_timestamp = 0;
    for (const struct member_head *m = members->of; m < members->of + members->count; m++) {
        if (member_head_is_live(m) && m->facts.node_l1.head.number > number) {
            number = m->facts.node_l1.head.number;
            *ret_timestamp = m->l1_timestamp;
        }
    }
    return number;
}

/* The L1 blocks that take as long as L1_FINALITY_BLOCKS on Ethereum, at L1's speed since the stall began. */
static uint64_t find_l1_margin(const struct member_heads *members, const struct stall_watch *w)
{
    uint64_t timestamp;
    const uint64_t number = find_l1_head(members, &timestamp);
    if (number <= w->stall_l1 || timestamp <= w->stall_l1_s)
        return L1_FINALITY_BLOCKS;
    const uint64_t blocks = (number - w->stall_l1) * L1_FINALITY_BLOCKS * L1_SLOT_S / (timestamp - w->stall_l1_s);
    return limit_shorter(limit_longer(blocks, L1_FINALITY_BLOCKS), ORIGINS_DEPTH_MAX);
}

/* op-node may stay some blocks below L1's head for ever (--verifier.l1-confs), and a stuck endpoint makes it look as
 * if it had arrived. So the target is fixed when the L2 head stops moving, and derivation has to pass it. The last
 * reports of all members must be newer than that moment, too. */
static void watch_derivation(const struct recovery_case *c, struct stall_watch *w, struct recovery_advice *a)
{
    const uint64_t margin = find_l1_margin(c->heads->members, w);
    if (limit_longer(w->stall_l1, w->target_l1) > c->heads->members->l1_number + margin)
        *w = (struct stall_watch){0}; /* the target came from a member that was connected to another network */
    if (w->stall_l1 == 0)
        w->stall_l1 = find_l1_head(c->heads->members, &w->stall_l1_s);
    a->head = find_highest(c->heads);
    if (a->head.number > w->peak.number)
        w->peak = (struct progress_sample){.number = a->head.number, .at_ms = c->now_ms};
    a->current_l1 = find_current_l1(c->heads->members, &a->head);
    if (!block_id_equal(&a->head, &w->highest) || a->current_l1 == 0 || w->target_l1 == 0) {
        w->highest = a->head;
        w->highest_ms = c->now_ms;
        w->target_l1 = a->current_l1 != 0 ? limit_longer(c->heads->members->l1_number, a->current_l1) : 0;
    }
    a->target_l1 = w->target_l1;
    /* An L1 node that restarted as well reports a low head at first. */
    w->is_l1_exhausted = a->current_l1 > w->target_l1 && c->now_ms >= w->highest_ms + LIMIT_EVIDENCE_MS &&
                         a->current_l1 + margin >= c->heads->members->l1_number;
}

/* Seconds until `number` reaches `goal` at its average speed so far; 0: unknown. */
static uint64_t estimate_s(struct progress_sample *first, uint64_t number, uint64_t goal, uint64_t now_ms)
{
    if (first->number == 0 || number < first->number)
        *first = (struct progress_sample){.number = number, .at_ms = now_ms};
    if (number == first->number || number >= goal)
        return 0;
    return limit_shorter(goal - number, UINT32_MAX) * (now_ms - first->at_ms) / (number - first->number) / 1000 + 1;
}

/* Batches arrive in bursts, so progress on L1 predicts better. It does not cover a replay of retained payloads. */
static void estimate(const struct recovery_case *c, struct stall_watch *w, struct recovery_advice *a)
{
    const uint64_t head_number = chain_record_head(c->heads->record)->number;
    const uint64_t by_l1 = estimate_s(&w->first_l1, a->current_l1, a->target_l1, c->now_ms);
    const uint64_t by_blocks = estimate_s(&w->first_block, a->head.number, head_number, c->now_ms);
    a->eta_s = w->is_l1_exhausted ? 0 : by_l1 != 0 ? by_l1 : by_blocks;
}

static void propose(const struct recovery_case *c, const struct stall_watch *w, enum recovery_state state,
                    struct block_id head, struct recovery_advice *a)
{
    a->state = state;
    a->head = head;
    discard_cost_find(&(struct discard_case){.operation = DISCARD_ADOPT_HEAD,
                                             .record = c->heads->record,
                                             .members = c->heads->members,
                                             .is_l1_exhausted = w->is_l1_exhausted,
                                             .head = head},
                      &a->cost);
    const struct epoch *epoch = chain_record_epoch_of(c->heads->record, a->cost.first);
    a->origin = epoch != NULL && a->cost.count > 0 ? epoch->origin : (struct block_id){0};
}

/* A member that is partitioned, or whose disk hangs, misses a rewind. Its op-node follows the new branch by gossip and
 * contradicts the stale index. The leader cannot correct advice that includes --force, so this member gives none. */
static bool is_up_to_date(const struct recovery_case *c)
{
    const struct member_heads *members = c->heads->members;
    unsigned heard = 0;
    for (const struct member_head *m = members->of; m < members->of + members->count; m++) {
        if (m->applied_index > c->applied_index && m->is_heard)
            return false;
        heard += m->voter && m->is_heard;
    }
    return heard > members->voters / 2;
}

static void advise_in_stall(const struct recovery_case *c, struct stall_watch *w, struct recovery_advice *a)
{
    const bool is_behind = a->head.number < chain_record_head(c->heads->record)->number;
    if (is_behind && hash_is_known(a->head.hash)) {
        propose(c, w, w->is_l1_exhausted ? RECOVERY_STUCK : RECOVERY_CATCHING_UP, a->head, a);
        estimate(c, w, a);
        a->is_advised = c->knows_marks && is_up_to_date(c) && a->cost.from_l1 == NODE_NO &&
                        a->cost.from_member == NODE_NO && a->cost.from_retention == NODE_NO;
    }
    if (a->is_advised) {
        a->state = RECOVERY_LOST;
    } else if (c->now_ms >= c->head_changed_ms + LIMIT_NO_BLOCK_MS && is_up_to_date(c)) {
        /* A replay passes the end of every epoch, where an op-node would also stand after a reorg. */
        const bool is_advancing = c->now_ms < w->peak.at_ms + LIMIT_EVIDENCE_MS;
        const struct block_id suspect = unproven_reorg_find(c->heads, c->verdict, is_advancing ? 0 : w->stall_l1);
        if (hash_is_known(suspect.hash))
            propose(c, w, RECOVERY_UNPROVEN, suspect, a);
    }
}

void recovery_advise(const struct recovery_case *c, struct stall_watch *w, struct recovery_advice *a)
{
    const bool is_stalled =
        chain_record_head(c->heads->record) != NULL && c->now_ms >= c->head_changed_ms + LIMIT_EVIDENCE_MS;
    memset(a, 0, sizeof *a);
    if (is_stalled)
        watch_derivation(c, w, a);
    else
        *w = (struct stall_watch){0};
    if (c->verdict->evidence.kind == EVIDENCE_REFUSED) {
        propose(c, w, RECOVERY_REFUSED, c->verdict->head, a);
        a->is_advised = a->cost.from_l1 != NODE_YES;
    } else if (is_stalled && !head_verdict_is_by_l1(c->verdict)) {
        advise_in_stall(c, w, a);
    }
}
