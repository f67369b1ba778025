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

/* A new L1 block, and any sign of a reorg. */
static uint64_t sum_up_news(const struct member_heads *members)
{
    uint32_t sum = crc32c(0, &members->l1_number, sizeof members->l1_number);
    for (const struct member_head *m = members->of; m < members->of + members->count; m++) {
        sum = crc32c(sum, &m->went_back_from, sizeof m->went_back_from);
        sum = crc32c(sum, m->facts.endpoint.instead, HASH_SIZE);
    }
    return sum;
}

void ask_healthd(struct node *n, const struct leader_view *v, uint64_t now_ms)
{
    const struct block_id *head = chain_record_head(v->chain.record);
    struct msg_question q = {
        .l1_id = v->members.chain.l1_id, .l1_number = v->members.l1_number, .l1_news = sum_up_news(&v->members)};
    /* Gossip is often faster than the news of a commit. So only a head that stays ahead is worth a question. */
    if (head != NULL && n->self_head.number > head->number && now_ms >= n->head_changed_ms + PACE_ANSWER_MS)
        q.ancestor_number = head->number;
    const struct block_range *adopted = chain_history_adoption_of(v->chain.record, n->self_head.number);
    if (adopted != NULL && n->self_head.number < adopted->last)
        q.ancestor_number = adopted->first - 1;
    list_origins(v->chain.record, &q);
    if (memcmp(&q, &n->head_watch.question, sizeof q) == 0)
        return;
    n->head_watch.question = q;
    channels_send_supervisor(n->channels, MSG_QUESTION, 0, &q, -1);
}
