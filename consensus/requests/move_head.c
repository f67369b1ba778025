#include "consensus/requests/move_head.h"

#include "consensus/head/l1_evidence.h"
#include "consensus/head/placement.h"
#include "consensus/node.h"
#include "consensus/requests/ask_healthd.h"
#include "consensus/requests/leader_view.h"
#include "consensus/requests/report_move.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"

#include <errno.h>

static int propose(struct node *n, const struct leader_view *v, struct proposal *p, uint64_t *ret_index,
                   uint64_t *ret_term)
{
    struct entry *e = proposal_entry_new_bare(p->kind);
    if (e == NULL)
        return -ENOMEM;
    p->expected_valid = v->chain.has_head;
    p->expected = v->chain.head;
    int rc = node_propose(n, e, p, ret_index, ret_term);
    if (rc != 0)
        entry_unref(e);
    return rc;
}

int move_head_propose(struct node *n, const struct leader_view *v, const struct head_verdict *verdict,
                      uint64_t *ret_index, uint64_t *ret_term)
{
    struct proposal p = {
        .kind = PROPOSAL_MOVE, .block = verdict->head, .reason = verdict->reason, .evidence = verdict->evidence};
    bool is_back = v->chain.has_head && verdict->head.number <= v->chain.head.number;
    if (node_level(n) < proposal_kind_level(p.kind))
        p.kind = PROPOSAL_REWIND;
    if (p.kind == PROPOSAL_REWIND && (!is_back || node_level(n) < proposal_kind_level(p.kind)))
        p = (struct proposal){.kind = PROPOSAL_ADOPT, .block = verdict->head};
    return propose(n, v, &p, ret_index, ret_term);
}

/* ---- every member ---- */

static bool has_derived_another(const struct head_case *c, const struct member_head *m)
{
    const struct block_id *head = chain_record_head(c->record);
    const struct block_id *theirs =
        head != NULL && m->safe_head.number > head->number ? &m->facts.ancestor : &m->safe_head;
    return theirs->number != 0 && chain_record_hash(c->record, theirs->number) != NULL &&
           !chain_record_has(c->record, theirs);
}

/* Whether a reorg that nobody saw can be why this op-node is not on the head. It may as well be syncing, or stuck. */
static bool may_be_right(const struct head_case *c, const struct member_head *m, enum placement placement)
{
    if (chain_record_gave_up(c->record, &m->head) != REWIND_NONE) /* L1 may have returned to it */
        return placement == PLACED_DEAD && c->has_stood_still;
    return placement == PLACED_ELSEWHERE || m->head.number < chain_record_first(c->record) ||
           l1_evidence_lacks_next_origin(c, m);
}

/* The head of an op-node that contradicts the chain, where no majority says so. One that only may be right is named if
 * nobody confirms the chain. */
static struct block_id find_unproven(const struct head_case *c, const struct head_verdict *verdict)
{
    struct block_id behind = {0};
    bool is_confirmed = false;
    for (const struct member_head *m = c->members->of; m < c->members->of + c->members->count; m++) {
        if (!m->counts || !m->answers || !hash_is_known(m->head.hash) || head_verdict_is_by_l1(verdict))
            continue;
        enum placement placement = placement_find(c, verdict, m);
        bool has_returned = c->has_stood_still && chain_record_gave_up(c->record, &m->safe_head) == REWIND_L1_REORG;
        if (placement == PLACED_IN_DOUBT || placement == PLACED_TOO_DEEP || has_derived_another(c, m) || has_returned)
            return m->head;
        is_confirmed |= l1_evidence_confirms_head(c, m);
        if (m->head.number >= behind.number && may_be_right(c, m, placement))
            behind = m->head;
    }
    if (is_confirmed)
        return (struct block_id){0};
    return behind;
}

void move_head_take_own_report(struct node *n, const struct msg_self_record *record, uint64_t now_ms)
{
    /* op-node has gone on from there. If it comes back, L1 may have changed, and its block must show that anew. */
    if (block_id_equal(&n->self_head, &n->head_watch.rebuilt.parent) &&
        record->unsafe_head.number > n->self_head.number)
        n->head_watch.rebuilt = (struct rebuilt_block){0};
    n->self_head = record->unsafe_head;
    n->head_watch.went_back_ns = record->went_back_ns;
    n->head_watch.rebuilt.is_repeated = record->went_back_again != 0;
    /* Blocks that op-node derives from L1 are no sign of a sequencer. */
    bool is_derived =
        record->facts.node_l1.head.number != 0 && block_id_equal(&record->unsafe_head, &record->safe_head);
    if (record->unsafe_head.number > n->self_high)
        n->self_moved_ms = now_ms;
    if (is_derived)
        n->self_moved_ms = 0;
    n->self_high = limit_longer(n->self_high, record->unsafe_head.number);
}

void move_head_judge(struct node *n, const struct leader_view *v, uint64_t now_ms)
{
    struct head_watch *w = &n->head_watch;
    struct head_case c = {.record = v->chain.record,
                          .members = &v->members,
                          .has_stood_still = now_ms >= n->head_changed_ms + LIMIT_RETURN_MS};
    const struct member_head *self = member_heads_self(&v->members);
    if (w->went_back_ns != 0 && w->rebuilt_ns >= w->went_back_ns)
        c.rebuilt = w->rebuilt;
    judge_head(&c, &w->verdict);
    /* A block on the origin in question speaks against a reorg, whenever op-node has built it. */
    c.rebuilt =
        self != NULL && block_id_equal(&w->rebuilt.parent, &self->head) ? w->rebuilt : (struct rebuilt_block){0};
    enum placement placement = self != NULL ? placement_find(&c, &w->verdict, self) : PLACED_ON_CHAIN;
    n->is_dirty |= placement != w->placement || (self != NULL && hash_is_known(self->went_back.hash));
    w->placement = placement;
    w->placed_head = n->self_head;
    w->unproven =
        now_ms >= n->head_changed_ms + LIMIT_NO_BLOCK_MS ? find_unproven(&c, &w->verdict) : (struct block_id){0};
    w->chain = v->members.chain;
}

/* ---- the leader ---- */

/* A sequencer whose commit is refused seals the same block again, and does not look at L1. So blocks that L1 has no
 * place for go only when the leader's op-node has left them. If it never does, another node takes over. */
static bool is_due(const struct node *n, const struct leader_view *v, bool is_sequencing, uint64_t now_ms)
{
    const struct head_verdict *verdict = &n->head_watch.verdict;
    enum placement placement = n->head_watch.placement;
    if (head_verdict_is_by_l1(verdict))
        return (placement == PLACED_LEFT || placement == PLACED_DEAD || placement == PLACED_ELSEWHERE) &&
               !verdict->must_wait;
    switch (verdict->evidence.kind) {
    case EVIDENCE_BAD_HASH:
        return true;
    case EVIDENCE_REFUSED:
        return n->config.drop_refused != 0 && refused_block_has_lasted(n, &verdict->head, now_ms);
    case EVIDENCE_DESCENDS:
        if (v->is_halted) /* else a halted chain would grow by gossip */
            return false;
        /* This node's own sequencer has built it, and gossiped it without our word. So there is no other to wait for.
         */
        if (block_id_equal(&verdict->head, &n->head_watch.refused) && v->chain.count == 0)
            return true;
        return (is_sequencing || !n->commits.is_paused) && v->chain.count == 0 &&
               now_ms >= n->self_moved_ms + LIMIT_ADOPT_MS && now_ms >= n->head_changed_ms + LIMIT_NO_BLOCK_MS;
    default:
        return false;
    }
}

static void log_unproven(struct node *n, uint64_t now_ms)
{
    struct head_watch *w = &n->head_watch;
    if (!hash_is_known(w->unproven.hash) || now_ms < w->unproven_logged_ms + LIMIT_NO_BLOCK_MS)
        return;
    w->unproven_logged_ms = now_ms;
    LOG_ERROR("An op-node went back, but no majority can tell whether L1 has reorganised. If it has, give the newer "
              "blocks up with conductorctl adopt-head NUMBER HASH --force. Setting --l1.rpc avoids this",
              LOG_U("number", w->unproven.number), LOG_HASH("hash", w->unproven.hash));
}

/* This is also the first entry of level 3, so it is written even if no op-node says which chain it follows. */
static bool must_name_chain(const struct node *n, const struct leader_view *v)
{
    unsigned level = proposal_kind_level(PROPOSAL_NAME_CHAIN);
    return v->chain.has_head && node_level(n) >= level &&
           (chain_record_level(v->chain.record) < level ||
            memcmp(&v->members.chain, chain_record_id(v->chain.record), sizeof v->members.chain) != 0);
}

static void lead(struct node *n, const struct leader_view *v, bool is_sequencing, uint64_t now_ms)
{
    const struct head_verdict *verdict = &n->head_watch.verdict;
    struct proposal name = {.kind = PROPOSAL_NAME_CHAIN, .block = v->chain.head, .chain = v->members.chain};
    uint64_t index, term;
    if (node_check_leader(n) != 0 || !node_view(n).leader_ready || v->chain.is_moving)
        return;
    log_unproven(n, now_ms);
    if (is_due(n, v, is_sequencing, now_ms)) {
        const struct head_verdict copy = *verdict; /* a cluster of one may apply the entry, and judge again, at once */
        if (move_head_propose(n, v, &copy, &index, &term) == 0 && copy.evidence.kind == EVIDENCE_DESCENDS)
            report_move_adoption(n, &v->chain.head, &copy);
    } else if (must_name_chain(n, v)) {
        (void)propose(n, v, &name, &index, &term);
    }
}

void move_head_look(struct node *n, const struct leader_view *v, uint64_t now_ms)
{
    struct head_watch *w = &n->head_watch;
    move_head_judge(n, v, now_ms);
    refused_block_look(n, v, now_ms);
    safe_mark_update(&w->safe, v->chain.record, &v->members);
    n->safe_number = w->safe.safe;
    chain_record_forget_below(window_record(n->window), w->safe.final);
    ask_healthd(n, v, now_ms);
    lead(n, v, false, now_ms);
}

void move_head_on_refused(struct node *n, const struct leader_view *v, const struct block_id *refused,
                          const struct rebuilt_block *block, uint64_t received_ns)
{
    uint64_t now_ms = clock_mono_ms();
    n->head_watch.refused = *refused;
    n->head_watch.rebuilt.parent = block->parent;
    n->head_watch.rebuilt.origin = block->origin;
    n->head_watch.rebuilt_ns = received_ns;
    move_head_judge(n, v, now_ms);
    lead(n, v, true, now_ms);
}
