#include "consensus/state/state_machine.h"

#include "consensus/entries/feature_level.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

struct state_machine *state_new(unsigned payloads, size_t bytes)
{
    struct state_machine *sm = calloc(1, sizeof *sm);
    if (sm == NULL)
        return NULL;
    sm->block_index = block_index_new();
    if (!window_init(&sm->window, payloads, bytes) || sm->block_index == NULL) {
        state_free(sm);
        return NULL;
    }
    return sm;
}

void state_free(struct state_machine *sm)
{
    if (sm == NULL)
        return;
    window_destroy(&sm->window);
    block_index_free(sm->block_index);
    entry_unref(sm->orders_entry);
    free(sm);
}

bool state_set_orders(struct state_machine *sm, struct entry *e)
{
    if (!proposal_read_orders(e, &sm->orders))
        return false;
    entry_unref(sm->orders_entry);
    sm->orders_entry = entry_ref(e);
    return true;
}

static void apply_orders(struct state_machine *sm, uint64_t index, const struct proposal *p)
{
    block_index_apply(sm->block_index, index, p);
    if (sm->orders.control.phase != CONTROL_GO)
        return;
    block_index_drop_blocks(sm->block_index);
    while (sm->window.count > 0)
        window_drop_newest(&sm->window);
}

enum proposal_result state_apply(struct state_machine *sm, uint64_t index, struct entry *e)
{
    struct proposal p;
    enum proposal_result result = proposal_accept(e, state_head(sm), &p);
    if (result == PROPOSAL_ORDERS_ONLY && state_set_orders(sm, e))
        apply_orders(sm, index, &p);
    if (result != PROPOSAL_ACCEPTED)
        return result;
    block_index_apply(sm->block_index, index, &p);
    while (sm->window.count > 0 && proposal_displaces(&p, state_head(sm)))
        window_drop_newest(&sm->window);
    if (proposal_adds_block(&p, sm->window.count == 0))
        window_push(&sm->window, index, &p, e);
    return PROPOSAL_ACCEPTED;
}

struct block_index *state_block_index(const struct state_machine *sm)
{
    return sm->block_index;
}

const struct orders *state_orders(const struct state_machine *sm)
{
    return &sm->orders;
}

const struct block_id *state_head(const struct state_machine *sm)
{
    return sm->window.count > 0 ? &window_at(&sm->window, sm->window.count - 1)->block : NULL;
}

const struct window_item *state_head_payload(const struct state_machine *sm)
{
    const unsigned count = window_count(&sm->window);
    const struct window_item *newest = count > 0 ? window_at(&sm->window, count - 1) : NULL;
    return newest != NULL && newest->record != NULL ? newest : NULL;
}

bool state_is_consistent(const struct state_machine *sm)
{
    const struct block_id *newest = state_head(sm), *indexed = block_index_head(sm->block_index);
    if (newest == NULL || indexed == NULL)
        return newest == indexed;
    return block_id_equal(newest, indexed);
}

bool state_release_oldest(struct state_machine *sm)
{
    return block_index_level(sm->block_index) >= LEVEL_RETAINED_PAYLOADS && window_release_oldest(&sm->window);
}

bool state_peek_block(const uint8_t *start, size_t len, struct block_id *ret_block)
{
    struct payload_record_header h;
    if (len < PROPOSAL_HEADER_BYTES + sizeof h)
        return false;
    memcpy(&h, start + PROPOSAL_HEADER_BYTES, sizeof h);
    ret_block->number = le64toh(h.block_number);
    memcpy(ret_block->hash, h.block_hash, HASH_SIZE);
    return le32toh(h.magic) == PAYLOAD_RECORD_MAGIC;
}
