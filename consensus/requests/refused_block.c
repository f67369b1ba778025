#include "consensus/requests/refused_block.h"

#include "consensus/node.h"
#include "consensus/requests/leader_view.h"
#include "shared/base/log.h"

#include <stdio.h>
#include <string.h>

#define LOG_PERIOD_MS 10000

static void log_refused(struct node *n, const struct leader_view *v)
{
    const struct refused_block *r = &n->refused;
    char names[TEXT_SIZE] = "", name[SERVER_ID_SIZE];
    size_t len = 0;
    for (unsigned i = 0; i < v->members.count; i++) {
        if (!v->members.of[i].refuses || len >= sizeof names)
            continue;
        node_server_name(n, node_membership(n)->members[i].id, name);
        len += (size_t)snprintf(names + len, sizeof names - len, "%s%s", len > 0 ? ", " : "", name);
    }
    LOG_ERROR("Most op-nodes refuse a block, so no other node can take over. To go back to the block before it, run "
              "conductorctl adopt-head majority",
              LOG_U("number", r->block.number), LOG_HASH("hash", r->block.hash), LOG_S("refused_by", names),
              LOG_U("head", chain_head(&v->chain)->number));
}

static void log_lost(const struct refused_block *r, const struct leader_view *v)
{
    LOG_ERROR(
        "No op-node has the newest blocks, and the conductors do not keep so many. Start an execution client that "
        "has them, or give them up with conductorctl adopt-head majority",
        LOG_U("highest", r->parent.number), LOG_HASH("hash", r->parent.hash),
        LOG_U("head", chain_head(&v->chain)->number));
}

/* While op-nodes adopt blocks, the reported heads only lag. While one resets, its head is not known for a moment. */
static bool have_lost_all(struct node *n, const struct leader_view *v, uint64_t now_ms)
{
    struct refused_block *r = &n->refused;
    const struct block_id *head = chain_record_head(v->chain.record);
    struct block_id highest;
    if (head == NULL || head->number < node_kept_count(n) ||
        !member_heads_find_all_below(&v->members, head->number - node_kept_count(n), &highest))
        return false;
    if (!block_id_equal(&highest, &r->highest))
        r->highest_ms = now_ms;
    r->highest = highest;
    return now_ms >= r->highest_ms + LIMIT_REFUSAL_MS;
}

void refused_block_look(struct node *n, const struct leader_view *v, uint64_t now_ms)
{
    struct refused_block *r = &n->refused;
    struct driver_view view = node_view(n);
    const struct head_verdict *verdict = &n->head_watch.verdict;
    struct block_id parent = verdict->head;
    bool is_refused = verdict->evidence.kind == EVIDENCE_REFUSED;
    if (!have_lost_all(n, v, now_ms) && !is_refused) {
        r->block = r->parent = (struct block_id){0};
        return;
    }
    if (!is_refused)
        parent = r->highest;
    if (!block_id_equal(&parent, &r->parent)) {
        r->block = is_refused ? verdict->evidence.lost : (struct block_id){0};
        r->parent = parent;
        r->since_ms = now_ms;
        r->logged_ms = 0;
    }
    if (!view.leader_ready || view.transferring)
        return;
    if (r->logged_ms == 0 || now_ms >= r->logged_ms + LOG_PERIOD_MS) {
        r->logged_ms = now_ms;
        if (is_refused)
            log_refused(n, v);
        else
            log_lost(r, v);
    }
}

bool refused_block_has_lasted(const struct node *n, const struct block_id *parent, uint64_t now_ms)
{
    return block_id_equal(&n->refused.parent, parent) && now_ms >= n->refused.since_ms + LIMIT_REFUSAL_MS;
}

bool refused_block_is_above(const struct node *n, const struct block_id *parent)
{
    return n->refused.parent.number != 0 && block_id_equal(&n->refused.parent, parent);
}
