#include "healthd/commands/catch_up.h"

#include "shared/clients/client_kinds.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 3, 4))) static void fail(struct catch_up_step *s, enum node_rc rc, const char *format,
                                                       ...)
{
    va_list args;
    s->act = CATCH_UP_FAIL;
    s->rc = rc;
    va_start(args, format);
    vsnprintf(s->text, sizeof s->text, format, args);
    va_end(args);
}

/* ---- the records ---- */

/* NULL: the records do not have that block. They are without a gap. */
static const struct payload_record_header *find(const struct catch_up_case *c, uint64_t number, size_t *ret_index)
{
    size_t count = payloads_count(c->records);
    uint64_t first = count > 0 ? payloads_get(c->records, 0)->header.block_number : 0;
    if (number < first || number - first >= count)
        return NULL;
    *ret_index = (size_t)(number - first);
    return &payloads_get(c->records, *ret_index)->header;
}

static bool is_parent(const struct catch_up_case *c, const struct block_id *block)
{
    size_t index;
    const struct payload_record_header *child = find(c, block->number + 1, &index);
    return child != NULL && memcmp(child->parent_hash, block->hash, HASH_SIZE) == 0;
}

/* Brings the blocks from that number to the head. */
static void bring(const struct catch_up_case *c, enum catch_up_act act, uint64_t number, struct catch_up_step *s)
{
    const struct block_id *head = &c->cmd->head;
    size_t first = 0, last = 0;
    const struct payload_record_header *newest = find(c, head->number, &last);
    if (find(c, number, &first) == NULL || newest == NULL)
        fail(s, NODE_GAP,
             "op-node's unsafe head is %" PRIu64 " and the consensus head is %" PRIu64
             ", but payloads between them are missing",
             catch_up_own_head(c).number, head->number);
    else if (memcmp(newest->block_hash, head->hash, HASH_SIZE) != 0)
        fail(s, NODE_MISMATCH, "the payloads do not lead to the consensus head %" PRIu64, head->number);
    else
        *s = (struct catch_up_step){.act = act, .first_needed = first, .needed_end = last + 1};
}

/* The way from `at` to the head, for a client that only goes forwards. */
static void go_forwards(const struct catch_up_case *c, enum catch_up_act act, const struct block_id *at,
                        struct catch_up_step *s)
{
    const struct block_id *head = &c->cmd->head;
    if (at->number == head->number) {
        fail(s, NODE_MISMATCH, "op-node has a different block at the height of the consensus head %" PRIu64,
             head->number);
    } else if (at->number > head->number) {
        fail(s, NODE_AHEAD, "op-node's unsafe head %" PRIu64 " is above the consensus head %" PRIu64, at->number,
             head->number);
    } else {
        bring(c, act, at->number + 1, s);
        if (s->act == act && !is_parent(c, at))
            fail(s, NODE_MISMATCH, "op-node's unsafe head %" PRIu64 " does not lead to the consensus head %" PRIu64,
                 at->number, head->number);
    }
}

/* ---- where op-node stands ---- */

static bool has(const struct catch_up_case *c, enum client_habit habit)
{
    return client_has(c->cmd->client_kind, habit);
}

struct block_id catch_up_own_head(const struct catch_up_case *c)
{
    return !hash_is_known(c->own.hash) && has(c, HABIT_HIDES_HEAD) ? c->el.latest : c->own;
}

/* Whether op-node's head is a block that its execution client could not execute. */
static bool lacks_blocks(const struct catch_up_case *c)
{
    const struct block_id *latest = &c->el.latest;
    if (!hash_is_known(latest->hash) || !hash_is_known(c->own.hash))
        return false;
    if (has(c, HABIT_TAKES_ANY))
        return latest->number <= c->own.number && !block_id_equal(latest, &c->own);
    /* op-node may show a block a moment before its client does. One that lacks a parent is at least two ahead. */
    return latest->number + 1 < c->own.number;
}

static bool must_look(const struct catch_up_case *c)
{
    bool starts = c->cmd->verb == NODE_CMD_TAKEOVER || c->cmd->verb == NODE_CMD_START;
    if (c->cmd->needs_blocks != 0 || c->too_large != 0 || has(c, HABIT_TAKES_ANY))
        return true;
    return starts && hash_is_known(c->own.hash) && (!c->cmd->head_valid || block_id_equal(&c->own, &c->cmd->head));
}

/* op-node has no head until it gets a block that its execution client can execute. */
static void wake(const struct catch_up_case *c, struct catch_up_step *s)
{
    const struct block_id *latest = &c->el.latest;
    if (c->cmd->needs_blocks == 0 || !hash_is_known(latest->hash))
        return;
    if (c->cmd->head_valid && (block_id_equal(latest, &c->cmd->head) || is_parent(c, latest)))
        bring(c, CATCH_UP_POST, limit_shorter(latest->number + 1, c->cmd->head.number), s);
    if (s->act != CATCH_UP_POST)
        fail(s, NODE_NO_HEAD,
             "op-node has no unsafe head, and consensus has no payload to replay on top of block %" PRIu64,
             latest->number);
}

/* Such a client can also be led back, and off a branch. But an old block is a reorg to it. So it gets the blocks from
 * exactly where its execution client leaves the chain, and leaves blocks only if they are known to be astray. */
static void lead(const struct catch_up_case *c, const struct block_id *own, struct catch_up_step *s)
{
    const struct block_id *head = &c->cmd->head;
    const struct block_id *at = hash_is_known(c->el.lower.hash) ? &c->el.lower : lacks_blocks(c) ? &c->el.latest : own;
    bool has_gap = lacks_blocks(c) || (c->cmd->needs_blocks != 0 && own->number < head->number);
    /* Then the next command brings more. */
    bool is_gossip_ahead = own->number > head->number && (at->number > head->number || block_id_equal(at, head));
    size_t index;
    if (c->cmd->verb == NODE_CMD_ADOPT && own->number <= head->number)
        fail(s, NODE_MISMATCH, "op-node sequences, but not on the consensus head %" PRIu64, head->number);
    else if (c->cmd->verb == NODE_CMD_ADOPT || (c->cmd->may_go_back == 0 && (!has_gap || is_gossip_ahead)))
        go_forwards(c, CATCH_UP_POST, own, s);
    else if (at->number > head->number)
        *s = (struct catch_up_step){.act = CATCH_UP_LOOK, .number = head->number};
    else if (block_id_equal(at, head))
        bring(c, CATCH_UP_POST, head->number, s);
    else if (!is_parent(c, at) && find(c, at->number, &index) != NULL && at->number > 0)
        *s = (struct catch_up_step){.act = CATCH_UP_LOOK, .number = at->number - 1};
    else
        go_forwards(c, CATCH_UP_POST, at, s);
}

static void give_large(const struct catch_up_case *c, struct catch_up_step *s)
{
    const struct block_id *latest = &c->el.latest;
    bool is_there = c->has_given || block_id_equal(latest, &c->cmd->head);
    if (!is_there && !c->has_engine)
        fail(s, NODE_TOO_LARGE, "block %" PRIu64 " is too large for op-node's RPC, and there is no --engine.rpc",
             c->too_large);
    else if (!is_there)
        bring(c, CATCH_UP_GIVE, is_parent(c, latest) ? limit_longer(latest->number + 1, c->too_large) : c->too_large,
              s);
    else
        fail(s, NODE_UNAWARE,
             "the execution client imported the large block %" PRIu64 ", but op-node has not seen it yet",
             c->too_large);
}

static void fill_client(const struct catch_up_case *c, struct catch_up_step *s)
{
    if (!c->has_engine || !c->cmd->head_valid)
        fail(s, NODE_GAP, "op-node's unsafe head is %" PRIu64 ", but its execution client has only block %" PRIu64,
             c->own.number, c->el.latest.number);
    else
        go_forwards(c, CATCH_UP_GIVE, c->el.latest.number < c->cmd->head.number ? &c->el.latest : &c->own, s);
}

void catch_up_decide(const struct catch_up_case *c, struct catch_up_step *s)
{
    const struct block_id own = catch_up_own_head(c);
    *s = (struct catch_up_step){.act = CATCH_UP_WAIT};
    if (!c->el.is_asked && must_look(c))
        *s = (struct catch_up_step){.act = CATCH_UP_LOOK, .number = CATCH_UP_LATEST};
    else if (!hash_is_known(own.hash))
        wake(c, s);
    else if (!lacks_blocks(c) && (!c->cmd->head_valid || block_id_equal(&own, &c->cmd->head)))
        s->act = CATCH_UP_ADOPTED;
    else if (has(c, HABIT_TAKES_ANY) && c->cmd->head_valid)
        lead(c, &own, s);
    else if (lacks_blocks(c))
        fill_client(c, s);
    else
        go_forwards(c, CATCH_UP_POST, &own, s);
    if (s->act == CATCH_UP_POST && payloads_get(c->records, s->first_needed)->header.block_number == c->too_large)
        give_large(c, s);
    /* It would derive the blocks that are not kept, but only after a restart. */
    if (s->act == CATCH_UP_FAIL && s->rc == NODE_GAP && c->cmd->needs_blocks != 0 && lacks_blocks(c) &&
        has(c, HABIT_STICKS))
        s->rc = NODE_STUCK;
}
