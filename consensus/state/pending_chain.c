#include "consensus/state/pending_chain.h"

void pending_chain_init(struct pending_chain *c, const struct block_index *index)
{
    const struct block_id *head = block_index_head(index);
    c->block_index = index;
    c->index_end = UINT64_MAX;
    c->has_head = head != NULL;
    c->has_pending_move = false;
    c->head = head != NULL ? *head : (struct block_id){0};
    c->count = 0;
}

const struct block_id *pending_chain_head(const struct pending_chain *c)
{
    return c->has_head ? &c->head : NULL;
}

const uint8_t *pending_chain_hash(const struct pending_chain *c, uint64_t number)
{
    if (!c->has_head || number > c->head.number)
        return NULL;
    if (c->head.number - number < c->count)
        return c->pending[c->count - 1 - (c->head.number - number)];
    return number < c->index_end || c->index_end == UINT64_MAX ? block_index_hash(c->block_index, number) : NULL;
}

bool pending_chain_has(const struct pending_chain *c, uint64_t number, const uint8_t hash[HASH_SIZE])
{
    const uint8_t *known = pending_chain_hash(c, number);
    return known != NULL && memcmp(known, hash, HASH_SIZE) == 0;
}

static void push(struct pending_chain *c, uint64_t number, const uint8_t hash[HASH_SIZE])
{
    if (number < c->index_end)
        c->index_end = number;
    if (c->count == PENDING_CHAIN_BLOCKS_MAX)
        memmove(c->pending, c->pending + 1, --c->count * sizeof c->pending[0]);
    memcpy(c->pending[c->count++], hash, HASH_SIZE);
    memcpy(c->head.hash, hash, HASH_SIZE);
    c->head.number = number;
    c->has_head = true;
}

/* Makes the given block the head, and drops the blocks above it. If the chain does not contain the block, the chain
 * restarts at that block. */
static void truncate_or_restart_at(struct pending_chain *c, uint64_t number, const uint8_t hash[HASH_SIZE])
{
    if (!pending_chain_has(c, number, hash)) {
        c->index_end = 0;
        c->count = 0;
    } else if (c->head.number - number < c->count) {
        /* This also drops the given block itself, which the push() below restores. */
        c->count -= (unsigned)(c->head.number - number) + 1;
    } else {
        c->count = 0;
    }
    push(c, number, hash);
}

enum proposal_result pending_chain_apply(struct pending_chain *c, struct entry *e)
{
    struct proposal p;
    enum proposal_result result = proposal_accept(e, pending_chain_head(c), &p);
    if (result != PROPOSAL_ACCEPTED)
        return result;
    if (p.kind != PROPOSAL_EXTEND && p.kind != PROPOSAL_REPLACE)
        c->has_pending_move = true;
    if (p.record == NULL || p.block.number == 0) {
        truncate_or_restart_at(c, p.block.number, p.block.hash);
    } else {
        truncate_or_restart_at(c, p.block.number - 1, p.parent_hash);
        push(c, p.block.number, p.block.hash);
    }
    return PROPOSAL_ACCEPTED;
}
