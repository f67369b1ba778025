#include "tests/unit/consensus/state/make_history.h"

struct block_id make_l1_block(uint64_t number, uint64_t fork)
{
    return make_block(number, 1000 + fork);
}

struct block_index *make_history(uint64_t first, unsigned count)
{
    struct block_index *r = block_index_new();
    assert_non_null(r);
    history_extend(r, first, first + count - 1, 1);
    return r;
}

void history_extend(struct block_index *r, uint64_t first, uint64_t last, uint64_t fork)
{
    static const uint8_t UNREAD[1];
    for (uint64_t number = first; number <= last; number++) {
        const struct block_id *head = block_index_head(r);
        struct proposal p = {
            .kind = PROPOSAL_EXTEND,
            .block = make_block(number, fork),
            .origin = {.is_known = true, .is_epoch_start = number % EPOCH_BLOCKS == 0, .number = number / EPOCH_BLOCKS},
            .record = UNREAD};
        memcpy(p.parent_hash, head != NULL ? head->hash : make_block(number - 1, fork).hash, HASH_SIZE);
        memcpy(p.origin.hash, make_l1_block(p.origin.number, fork).hash, HASH_SIZE);
        block_index_apply(r, 1, &p);
    }
}

void history_move(struct block_index *r, struct block_id head, enum rewind_reason reason)
{
    struct proposal p = {.kind = PROPOSAL_MOVE, .block = head, .reason = reason};
    p.evidence.kind = reason == REWIND_OPERATOR ? EVIDENCE_OPERATOR : EVIDENCE_L1_HASH;
    block_index_apply(r, 1, &p);
}

void history_name(struct block_index *r, const struct chain_id *id)
{
    block_index_apply(r, 1,
                      &(struct proposal){.kind = PROPOSAL_SET_CHAIN_ID, .block = *block_index_head(r), .chain = *id});
}

void history_enter_level_5(struct block_index *r)
{
    block_index_apply(r, 1, &(struct proposal){.kind = PROPOSAL_ORDERS});
    block_index_apply(
        r, 1, &(struct proposal){.kind = PROPOSAL_SET_CHAIN_ID, .chain = *block_index_chain_id(r), .has_marks = true});
}

void history_adopt(struct block_index *r, uint64_t number)
{
    block_index_apply(r, 1,
                      &(struct proposal){.kind = PROPOSAL_MOVE,
                                         .block = make_block(number, 1),
                                         .reason = REWIND_MAJORITY,
                                         .evidence.kind = EVIDENCE_DESCENDS,
                                         .has_marks = true,
                                         .keeps_history = true});
}
