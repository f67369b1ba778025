#include "healthd/commands/replay_step.h"

#include "shared/base/min_max.h"
#include "shared/clients/client_kinds.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 3, 4))) static void fail(struct replay_step *s, enum node_rc rc, const char *format, ...)
{
    va_list args;
    s->action = REPLAY_FAIL;
    s->rc = rc;
    va_start(args, format);
    vsnprintf(s->text, sizeof s->text, format, args);
    va_end(args);
}

/* ---- selecting payloads ---- */

/* Finds the payload of block `number` by its position, because the payloads are consecutive. Returns NULL if the
 * command does not include that block. */
static const struct payload_record_header *find(const struct replay_input *c, uint64_t number, size_t *ret_index)
{
    size_t count = payloads_count(c->records);
    uint64_t first = count > 0 ? payloads_get(c->records, 0)->header.block_number : 0;
    if (number < first || number - first >= count)
        return NULL;
    *ret_index = (size_t)(number - first);
    return &payloads_get(c->records, *ret_index)->header;
}

static bool is_parent(const struct replay_input *c, const struct block_id *block)
{
    size_t index;
    const struct payload_record_header *child = find(c, block->number + 1, &index);
    return child != NULL && memcmp(child->parent_hash, block->hash, HASH_SIZE) == 0;
}

/* Makes the next step send the payloads from block `number` up to the consensus head. `action` says whether they go to
 * op-node or to the Engine API. The step fails if a payload is missing, or if the last one is not the consensus
 * head. */
static void send_from(const struct replay_input *c, enum replay_action action, uint64_t number, struct replay_step *s)
{
    const struct block_id *head = &c->cmd->head;
    size_t first = 0, last = 0;
    const struct payload_record_header *newest = find(c, head->number, &last);
    if (find(c, number, &first) == NULL || newest == NULL)
        fail(s, NODE_GAP,
             "op-node's unsafe head is %" PRIu64 " and the consensus head is %" PRIu64
             ", but payloads between them are missing",
             replay_own_head(c).number, head->number);
    else if (memcmp(newest->block_hash, head->hash, HASH_SIZE) != 0)
        fail(s, NODE_MISMATCH, "the payloads do not lead to the consensus head %" PRIu64, head->number);
    else
        *s = (struct replay_step){.action = action, .first_needed = first, .needed_end = last + 1};
}

/* Makes the next step send the payloads after block `at`. The step fails unless `at` is an ancestor of the consensus
 * head. */
static void replay_forwards(const struct replay_input *c, enum replay_action action, const struct block_id *at,
                            struct replay_step *s)
{
    const struct block_id *head = &c->cmd->head;
    if (at->number == head->number) {
        fail(s, NODE_MISMATCH, "op-node has a different block at the height of the consensus head %" PRIu64,
             head->number);
    } else if (at->number > head->number) {
        fail(s, NODE_AHEAD, "op-node's unsafe head %" PRIu64 " is above the consensus head %" PRIu64, at->number,
             head->number);
    } else {
        send_from(c, action, at->number + 1, s);
        if (s->action == action && !is_parent(c, at))
            fail(s, NODE_MISMATCH, "op-node's unsafe head %" PRIu64 " does not lead to the consensus head %" PRIu64,
                 at->number, head->number);
    }
}

/* ---- choosing the step ---- */

static bool has_quirk(const struct replay_input *c, enum client_quirk quirk)
{
    return client_has(c->cmd->client_kind, quirk);
}

struct block_id replay_own_head(const struct replay_input *c)
{
    return !hash_is_known(c->own.hash) && has_quirk(c, QUIRK_OMITS_HEAD) ? c->el.latest : c->own;
}

/* Returns true if the execution client lacks the block that op-node reports as its head. */
static bool el_lacks_blocks(const struct replay_input *c)
{
    const struct block_id *latest = &c->el.latest;
    if (!hash_is_known(latest->hash) || !hash_is_known(c->own.hash))
        return false;
    if (has_quirk(c, QUIRK_ACCEPTS_ANY_BLOCK))
        return latest->number <= c->own.number && !block_id_equal(latest, &c->own);
    if (c->cmd->needs_blocks != 0 && c->has_engine) /* The health checks have confirmed a loss. */
        return latest->number < c->own.number;
    /* op-node may report a block just before its execution client does, so a lead of one block is normal. Only a lead
     * of two or more shows that blocks are missing. */
    return latest->number + 1 < c->own.number;
}

/* Returns true if `own` is the consensus head, or if the cluster has no consensus head yet. */
static bool is_at_consensus_head(const struct replay_input *c, const struct block_id *own)
{
    return !c->cmd->head_valid || block_id_equal(own, &c->cmd->head);
}

/* Returns true if op-node may be on the consensus head although its status shows a lower one, and would refuse the
 * start otherwise. The newest op-node does not update its status while its derivation waits for L1. */
static bool may_start_unseen(const struct replay_input *c)
{
    return c->cmd->verb == NODE_CMD_TAKEOVER && has_quirk(c, QUIRK_CHECKS_START) && !c->is_start_refused &&
           c->cmd->head_valid && hash_is_known(c->own.hash) && c->own.number < c->cmd->head.number;
}

static bool must_query_el(const struct replay_input *c)
{
    bool starts = c->cmd->verb == NODE_CMD_TAKEOVER || c->cmd->verb == NODE_CMD_START;
    if (c->cmd->needs_blocks != 0 || c->too_large != 0 || has_quirk(c, QUIRK_ACCEPTS_ANY_BLOCK) || may_start_unseen(c))
        return true;
    /* Before the sequencer starts, check that the execution client really has op-node's head. */
    return starts && hash_is_known(c->own.hash) && is_at_consensus_head(c, &c->own);
}

/* Plans the replay for an op-node that reports no unsafe head. Such an op-node may be waiting for any block that its
 * execution client can execute. The step therefore sends it the blocks after the execution client's head, or the
 * consensus head itself if the execution client is already there. The step remains REPLAY_WAIT if op-node is not known
 * to need a block, or if the execution client's head is unknown. */
static void plan_first_head(const struct replay_input *c, struct replay_step *s)
{
    const struct block_id *latest = &c->el.latest;
    if (c->cmd->needs_blocks == 0 || !hash_is_known(latest->hash))
        return;
    if (c->cmd->head_valid && (block_id_equal(latest, &c->cmd->head) || is_parent(c, latest)))
        send_from(c, REPLAY_POST, min_u64(latest->number + 1, c->cmd->head.number), s);
    if (s->action != REPLAY_POST)
        fail(s, NODE_NO_HEAD,
             "op-node has no unsafe head, and consensus has no payload to replay on top of block %" PRIu64,
             latest->number);
}

/* Returns the execution client's highest block that may still be an ancestor of the consensus head. */
static const struct block_id *ancestor_candidate(const struct replay_input *c, const struct block_id *own)
{
    if (hash_is_known(c->el.lower.hash))
        return &c->el.lower;
    return el_lacks_blocks(c) ? &c->el.latest : own;
}

/* Returns true if the search for the last block that the execution client shares with the committed chain must continue
 * below block `at`. That is so if `at` is on another branch, and the command has a payload that could replace it. */
static bool must_search_lower(const struct replay_input *c, const struct block_id *at)
{
    size_t index;
    return !is_parent(c, at) && find(c, at->number, &index) != NULL && at->number > 0;
}

/* Plans the replay for a consensus client that makes any block that it receives its head. A replay can rewind such a
 * client or move it to another branch, but sending it an old block causes an unsafe reorg. The replay therefore starts
 * exactly where the execution client diverges from the committed chain. The client is made to discard blocks only if
 * the supervisor allows a rewind, or if the execution client lacks blocks. */
static void plan_for_any_block_client(const struct replay_input *c, const struct block_id *own, struct replay_step *s)
{
    const struct block_id *head = &c->cmd->head;
    const struct block_id *at = ancestor_candidate(c, own);
    bool has_gap = el_lacks_blocks(c) || (c->cmd->needs_blocks != 0 && own->number < head->number);
    /* The consensus head in this command may be out of date, and op-node may have received newer blocks by gossip. That
     * is no reason to rewind op-node. The next command will have a newer consensus head. */
    bool is_gossip_ahead = own->number > head->number && (at->number > head->number || block_id_equal(at, head));
    const bool must_keep_blocks = c->cmd->may_rewind == 0 && (!has_gap || is_gossip_ahead);
    if (c->cmd->verb == NODE_CMD_ACCEPT_RUNNING && own->number <= head->number)
        fail(s, NODE_MISMATCH, "op-node sequences, but not on the consensus head %" PRIu64, head->number);
    else if (c->cmd->verb == NODE_CMD_ACCEPT_RUNNING || must_keep_blocks)
        replay_forwards(c, REPLAY_POST, own, s);
    else if (at->number > head->number)
        *s = (struct replay_step){.action = REPLAY_QUERY_EL, .number = head->number};
    else if (block_id_equal(at, head))
        send_from(c, REPLAY_POST, head->number, s);
    else if (must_search_lower(c, at))
        *s = (struct replay_step){.action = REPLAY_QUERY_EL, .number = at->number - 1};
    else
        replay_forwards(c, REPLAY_POST, at, s);
}

/* Handles a replay whose next block is too large for op-node's RPC. */
static void plan_large_block(const struct replay_input *c, struct replay_step *s)
{
    const struct block_id *latest = &c->el.latest;
    bool is_in_el = c->has_imported || block_id_equal(latest, &c->cmd->head);
    if (!is_in_el && !c->has_engine)
        fail(s, NODE_TOO_LARGE, "block %" PRIu64 " is too large for op-node's RPC, and there is no --engine.rpc",
             c->too_large);
    else if (!is_in_el)
        send_from(c, REPLAY_IMPORT, is_parent(c, latest) ? max_u64(latest->number + 1, c->too_large) : c->too_large, s);
    else
        fail(s, NODE_BLOCK_UNSEEN,
             "the execution client imported the large block %" PRIu64 ", but op-node has not seen it yet",
             c->too_large);
}

/* Handles an execution client that has lost blocks below op-node's head. */
static void plan_el_import(const struct replay_input *c, struct replay_step *s)
{
    if (!c->has_engine || !c->cmd->head_valid)
        fail(s, NODE_GAP, "op-node's unsafe head is %" PRIu64 ", but its execution client has only block %" PRIu64,
             c->own.number, c->el.latest.number);
    else
        replay_forwards(c, REPLAY_IMPORT, c->el.latest.number < c->cmd->head.number ? &c->el.latest : &c->own, s);
}

void replay_decide(const struct replay_input *c, struct replay_step *s)
{
    const struct block_id own = replay_own_head(c);
    *s = (struct replay_step){.action = REPLAY_WAIT};
    if (!c->el.is_asked && must_query_el(c))
        *s = (struct replay_step){.action = REPLAY_QUERY_EL, .number = REPLAY_LATEST_BLOCK};
    else if (!hash_is_known(own.hash))
        plan_first_head(c, s);
    else if ((!el_lacks_blocks(c) && is_at_consensus_head(c, &own)) ||
             (may_start_unseen(c) && block_id_equal(&c->el.latest, &c->cmd->head)))
        s->action = REPLAY_AT_HEAD;
    else if (has_quirk(c, QUIRK_ACCEPTS_ANY_BLOCK) && c->cmd->head_valid)
        plan_for_any_block_client(c, &own, s);
    else if (el_lacks_blocks(c))
        plan_el_import(c, s);
    else
        replay_forwards(c, REPLAY_POST, &own, s);
    if (s->action == REPLAY_POST && payloads_get(c->records, s->first_needed)->header.block_number == c->too_large)
        plan_large_block(c, s);
    /* The execution client may lack blocks whose payloads are no longer retained, so that they must be derived from L1.
     * A consensus client with QUIRK_RETRIES_FOREVER keeps retrying a failing block, and derives the missing ones only
     * after a restart, so report it as stuck. */
    const bool lacks_payloads = s->action == REPLAY_FAIL && s->rc == NODE_GAP;
    if (lacks_payloads && c->cmd->needs_blocks != 0 && el_lacks_blocks(c) && has_quirk(c, QUIRK_RETRIES_FOREVER))
        s->rc = NODE_STUCK;
}
