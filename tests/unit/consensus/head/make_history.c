#include "make_history.h"

struct block_id make_l1_block(uint64_t number, uint64_t fork)
{
    return make_block(number, 1000 + fork);
}

struct chain_record *make_history(uint64_t first, unsigned count)
{
    struct chain_record *r = chain_record_new();
    assert_non_null(r);
    history_extend(r, first, first + count - 1, 1);
    return r;
}

void history_extend(struct chain_record *r, uint64_t first, uint64_t last, uint64_t fork)
{
    static const uint8_t UNREAD[1];
    for (uint64_t number = first; number <= last; number++) {
        const struct block_id *head = chain_record_head(r);
        struct proposal p = {
            .kind = PROPOSAL_EXTEND,
            .block = make_block(number, fork),
            .origin = {.is_known = true, .is_epoch_start = number % EPOCH_BLOCKS == 0, .number = number / EPOCH_BLOCKS},
            .record = UNREAD};
        memcpy(p.parent_hash, head != NULL ? head->hash : make_block(number - 1, fork).hash, HASH_SIZE);
        memcpy(p.origin.hash, make_l1_block(p.origin.number, fork).hash, HASH_SIZE);
        chain_record_apply(r, 1, &p);
    }
}

void history_move(struct chain_record *r, struct block_id head, enum rewind_reason reason)
{
    struct proposal p = {.kind = PROPOSAL_MOVE, .block = head, .reason = reason};
    p.evidence.kind = reason == REWIND_OPERATOR ? EVIDENCE_OPERATOR : EVIDENCE_L1_HASH;
    chain_record_apply(r, 1, &p);
}

void history_name(struct chain_record *r, const struct chain_id *id)
{
    chain_record_apply(r, 1,
                       &(struct proposal){.kind = PROPOSAL_NAME_CHAIN, .block = *chain_record_head(r), .chain = *id});
}

void history_enter_level_5(struct chain_record *r)
{
    chain_record_apply(r, 1, &(struct proposal){.kind = PROPOSAL_ORDERS});
    chain_record_apply(
        r, 1, &(struct proposal){.kind = PROPOSAL_NAME_CHAIN, .chain = *chain_record_id(r), .has_marks = true});
}

void history_adopt(struct chain_record *r, uint64_t number)
{
    chain_record_apply(r, 1,
                       &(struct proposal){.kind = PROPOSAL_MOVE,
                                          .block = make_block(number, 1),
                                          .reason = REWIND_MAJORITY,
                                          .evidence.kind = EVIDENCE_DESCENDS,
                                          .has_marks = true,
                                          .keeps_history = true});
}
