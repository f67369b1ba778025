#include "consensus/head/chain.h"

#include <string.h>

static void push(struct chain *t, const struct chain_block *block)
{
    if (t->count == CHAIN_BLOCKS_MAX)
        memmove(t->blocks, t->blocks + 1, --t->count * sizeof t->blocks[0]);
    t->blocks[t->count++] = *block;
}

void chain_init(struct chain *t, const struct window *w)
{
    unsigned n = window_count(w);
    t->count = 0;
    for (unsigned i = n > CHAIN_BLOCKS_MAX ? n - CHAIN_BLOCKS_MAX : 0; i < n; i++) {
        const struct window_item *item = window_at(w, i);
        struct chain_block block = {.block = item->block, .parent_known = item->record != NULL, .origin = item->origin};
        memcpy(block.parent_hash, item->parent_hash, HASH_SIZE);
        push(t, &block);
    }
}

enum proposal_result chain_apply(struct chain *t, struct entry *e)
{
    struct proposal p;
    enum proposal_result result = proposal_accept(e, chain_head(t), &p);
    if (result != PROPOSAL_ACCEPTED)
        return result;
    while (t->count > 0 && proposal_displaces(&p, chain_head(t)))
        t->count--;
    if (proposal_adds_block(&p, t->count == 0)) {
        struct chain_block block = {.block = p.block, .parent_known = p.record != NULL, .origin = p.origin};
        memcpy(block.parent_hash, p.parent_hash, HASH_SIZE);
        push(t, &block);
    }
    return PROPOSAL_ACCEPTED;
}

const struct block_id *chain_head(const struct chain *t)
{
    return t->count > 0 ? &t->blocks[t->count - 1].block : NULL;
}

const struct chain_block *chain_find_number(const struct chain *t, uint64_t number)
{
    for (unsigned i = t->count; i-- > 0;)
        if (t->blocks[i].block.number == number)
            return &t->blocks[i];
    return NULL;
}
