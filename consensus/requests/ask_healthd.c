#include "consensus/requests/ask_healthd.h"

#include "consensus/dispatch_messages.h"
#include "consensus/node.h"
#include "consensus/requests/leader_view.h"
#include "shared/base/crc32c.h"

static void list_origins(const struct chain_record *record, struct msg_question *q)
{
    const struct epoch *newest = chain_record_epoch_back(record, 0), *e;
    while (q->origin_count < ORIGINS_ASKED_MAX && (e = chain_record_epoch_back(record, q->origin_count)) != NULL &&
           hash_is_known(e->origin.hash) && e->origin.number + q->origin_count == newest->origin.number) {
        q->first_origin = e->origin.number;
        q->origin_count++;
    }
    for (size_t i = 0; i < q->origin_count && (e = chain_record_epoch_back(record, i)) != NULL; i++)
        memcpy(q->origins[q->origin_count - 1 - i], e->origin.hash, HASH_SIZE);
}

static void list_older_origins(const struct chain_record *record, uint64_t confirmed, struct msg_question *q)
{
    const uint64_t newest = q->first_origin + q->origin_count - 1;
    const struct epoch *oldest = chain_record_epoch_of(record, chain_record_first(record));
    if (q->origin_count < ORIGINS_ASKED_MAX || oldest == NULL)
        return;
    uint64_t number = limit_longer(oldest->origin.number, newest - limit_shorter(newest, ORIGINS_DEPTH_MAX - 1));
    while (number < q->first_origin && q->older_count < ORIGINS_OLDER_MAX) {
        const struct epoch *e = chain_record_epoch_back(record, newest - number);
        const bool is_known = e != NULL && e->origin.number == number && hash_is_known(e->origin.hash);
        if (is_known)
            q->older[q->older_count++] = e->origin;
        const bool takes_next = !is_known || number / ORIGINS_STRIDE == confirmed / ORIGINS_STRIDE;
        number += takes_next ? 1 : ORIGINS_STRIDE - number % ORIGINS_STRIDE;
    }
}

/* Any sign of a reorg, and a stride of older origins that healthd has not searched yet. */
static uint64_t sum_up_news(const struct member_heads *members, uint64_t stride)
{
    uint32_t sum = crc32c(0, &stride, sizeof stride);
    for (const struct member_head *m = members->of; m < members->of + members->count; m++) {
        sum = crc32c(sum, &m->went_back_from, sizeof m->went_back_from);
        sum = crc32c(sum, &m->facts.l1_broke_at, sizeof m->facts.l1_broke_at);
        sum = crc32c(sum, m->facts.endpoint.instead, HASH_SIZE);
    }
    return sum;
}

/* A source that is stuck on an abandoned fork must not suspend every member's request budget for ever. */
static bool shows_reorg(const struct leader_view *v, const struct l1_view *view)
{
    return view->head.number + L1_FINALITY_BLOCKS >= v->members.l1_number &&
           chain_record_epoch_on(v->chain.record, &view->lost) != NULL;
}

/* Once the chain has moved on by many origins, an op-node that went back is merely behind, perhaps for days. */
static bool has_just_gone_back(const struct chain_record *record, const struct member_head *m)
{
    const struct epoch *old = chain_record_epoch_back(record, L1_FINALITY_BLOCKS);
    return member_head_is_live(m) && block_id_equal(&m->head, &m->went_back) &&
           (old == NULL || m->went_back_from.number >= old->first);
}

/* The evidence rules and the recovery advice ignore an endpoint that is two blocks behind, which on a fast L1 is
 * normal within the budget. These are the situations in which they need it. No block waits for them during a halt, so
 * only L1 itself can raise a suspicion then. */
static bool suspects_reorg(const struct leader_view *v, bool is_stalled)
{
    const struct block_id *head = chain_record_head(v->chain.record);
    member_set live = 0, on_head = 0;
    for (unsigned i = 0; i < v->members.count && head != NULL; i++) {
        const struct member_head *m = &v->members.of[i];
        if (!m->counts && !m->is_self)
            continue;
        const bool went_back = !v->is_halted && has_just_gone_back(v->chain.record, m);
        if (went_back || shows_reorg(v, &m->facts.endpoint) || shows_reorg(v, &m->facts.node_l1))
            return true;
        live |= (member_set)member_head_is_live(m) << i;
        on_head |= (member_set)(member_head_is_live(m) && block_id_equal(&m->head, head)) << i;
    }
    return is_stalled && !v->is_halted && live != on_head && !member_heads_are_majority(&v->members, on_head);
}

void ask_healthd(struct node *n, const struct leader_view *v, uint64_t now_ms)
{
    const struct block_id *head = chain_record_head(v->chain.record);
    const struct member_head *self = member_heads_self(&v->members);
    const uint64_t confirmed = self != NULL ? self->facts.endpoint.confirmed.number : 0;
    struct msg_question q = {.l1_id = v->members.chain.l1_id,
                             .l1_number = v->members.l1_number,
                             .suspects_reorg = suspects_reorg(v, now_ms >= n->head_changed_ms + LIMIT_WATCH_MS)};
    /* Gossip is often faster than the news of a commit. So only a head that stays ahead is worth a question. */
    if (head != NULL && n->self_head.number > head->number && now_ms >= n->head_changed_ms + PACE_ANSWER_MS)
        q.ancestor_number = head->number;
    const struct block_range *adopted = chain_history_adoption_of(v->chain.record, n->self_head.number);
    if (adopted != NULL && n->self_head.number < adopted->last)
        q.ancestor_number = adopted->first - 1;
    list_origins(v->chain.record, &q);
    list_older_origins(v->chain.record, confirmed, &q);
    q.l1_news = sum_up_news(&v->members, confirmed < q.first_origin ? confirmed / ORIGINS_STRIDE : 0);
    if (memcmp(&q, &n->head_watch.question, sizeof q) == 0)
        return;
    n->head_watch.question = q;
    channels_send_supervisor(n->channels, MSG_QUESTION, 0, &q, -1);
}
