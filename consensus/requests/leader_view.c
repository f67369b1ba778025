#include "consensus/requests/leader_view.h"

#include "consensus/node.h"
#include "shared/base/clock.h"

static void take_report(struct member_head *head, const struct msg_self_record *record, uint64_t age_ms)
{
    head->is_heard = age_ms <= LIMIT_EVIDENCE_MS;
    head->has_told = hash_is_known(record->unsafe_head.hash) || record->reason == READY_WITNESS;
    head->answers = record->health_unknown == 0 && record->reason != READY_NODE_DOWN;
    head->is_witness = record->reason == READY_WITNESS;
    head->refuses = record->reason == READY_REFUSES;
    head->head = record->unsafe_head;
    head->origin = record->unsafe_origin;
    head->safe_head = record->safe_head;
    head->went_back = record->went_back;
    head->went_back_from = record->went_back_from;
    head->facts = record->facts;
    head->l1_timestamp = record->fitness.l1_timestamp;
    head->endpoint_timestamp = record->endpoint.head_timestamp;
    head->derivation = record->derivation;
    head->retained_from = record->retained_from;
    head->applied_index = record->applied_index;
    head->unacknowledged = record->unacknowledged;
}

void leader_view_take(const struct node *n, struct leader_view *ret)
{
    struct driver_view view = node_view(n);
    uint64_t now = clock_mono_ms();
    chain_init(&ret->chain, state_record(n->state));
    ret->is_halted = state_orders(n->state)->halt.kind == HALT_ORDERED;
    for (uint64_t i = view.applied_index + 1; i <= view.last_index; i++) {
        struct entry *e = driver_entry_at(n->driver, i);
        struct standing_orders orders;
        if (e != NULL && entry_type(e) == ENTRY_COMMAND && chain_apply(&ret->chain, e) == PROPOSAL_BESIDE &&
            proposal_read_orders(e, &orders))
            ret->is_halted = orders.halt.kind == HALT_ORDERED;
    }
    ret->members.count = view.membership->count;
    for (unsigned i = 0; i < ret->members.count; i++) {
        const struct member *m = &view.membership->members[i];
        struct member_head *head = &ret->members.of[i];
        struct msg_self_record record;
        uint64_t age_ms;
        *head = (struct member_head){.id = m->id,
                                     .address = m->address,
                                     .is_self = m->id == n->raft_id,
                                     .voter = m->role == MEMBER_VOTER,
                                     .is_placeholder = identity_is_placeholder(m)};
        if (peers_get_record(n->peers, m->id, now, &record, &age_ms))
            take_report(head, &record, age_ms);
    }
    member_heads_weigh(&ret->members, ret->chain.record);
}

struct block_id leader_view_find_acknowledged(const struct node *n)
{
    struct driver_view view = node_view(n);
    struct leader_view v;
    struct block_id block = {0};
    if (!view.leader_ready)
        return block;
    leader_view_take(n, &v);
    const uint8_t *hash;
    for (block.number = v.chain.head.number; (hash = chain_hash(&v.chain, block.number)) != NULL; block.number--) {
        memcpy(block.hash, hash, HASH_SIZE);
        if (acknowledgements_get(&n->commits.acknowledgements, view.term, hash) == ACK_YES &&
            chain_record_has(v.chain.record, &block))
            return block;
    }
    return (struct block_id){0};
}
