#include "consensus/core/leader_view.h"

#include "consensus/core/core.h"
#include "shared/base/clock.h"

static void take_report(struct member_report *head, const struct msg_status_report *record, uint64_t age_ms)
{
    head->is_recent = age_ms <= LIMIT_EVIDENCE_MS;
    head->is_head_known = hash_is_known(record->unsafe_head.hash) || record->reason == READY_WITNESS;
    head->is_node_up = record->health_unknown == 0 && record->reason != READY_NODE_DOWN;
    head->is_witness = record->reason == READY_WITNESS;
    head->rejects_next_block = record->reason == READY_REJECTS_BLOCK;
    head->head = record->unsafe_head;
    head->origin = record->unsafe_origin;
    head->safe_head = record->safe_head;
    head->rewound_to = record->rewound_to;
    head->rewound_from = record->rewound_from;
    head->facts = record->facts;
    head->l1_timestamp = record->rank_inputs.l1_timestamp;
    head->endpoint_timestamp = record->endpoint.head_timestamp;
    head->derivation = record->derivation;
    head->retained_from = record->retained_from;
    head->applied_index = record->applied_index;
    head->unacknowledged = record->unacknowledged;
}

void leader_view_build(const struct core *core, struct leader_view *ret)
{
    struct driver_view view = core_view(core);
    uint64_t now = clock_mono_ms();
    pending_chain_init(&ret->chain, state_block_index(core->state));
    ret->is_halted = state_orders(core->state)->halt.kind == HALT_ORDERED;
    for (uint64_t i = view.applied_index + 1; i <= view.last_index; i++) {
        struct entry *e = driver_entry_at(core->driver, i);
        struct orders orders;
        if (e != NULL && entry_type(e) == ENTRY_COMMAND &&
            pending_chain_apply(&ret->chain, e) == PROPOSAL_ORDERS_ONLY && proposal_read_orders(e, &orders))
            ret->is_halted = orders.halt.kind == HALT_ORDERED;
    }
    ret->members.count = view.membership->count;
    for (unsigned i = 0; i < ret->members.count; i++) {
        const struct member *m = &view.membership->members[i];
        struct member_report *head = &ret->members.of[i];
        struct msg_status_report record;
        uint64_t age_ms;
        *head = (struct member_report){.id = m->id,
                                       .address = m->address,
                                       .is_self = m->id == core->raft_id,
                                       .is_voter = m->role == MEMBER_VOTER,
                                       .is_placeholder = identity_is_placeholder(m)};
        if (peers_get_status_report(core->peers, m->id, now, &record, &age_ms))
            take_report(head, &record, age_ms);
    }
    member_reports_evaluate(&ret->members, ret->chain.block_index);
}

struct block_id leader_view_find_acknowledged(const struct core *core, const struct acknowledgements *acknowledgements)
{
    struct driver_view view = core_view(core);
    struct leader_view v;
    struct block_id block = {0};
    if (!view.leader_ready)
        return block;
    leader_view_build(core, &v);
    const uint8_t *hash;
    for (block.number = v.chain.head.number; (hash = pending_chain_hash(&v.chain, block.number)) != NULL;
         block.number--) {
        memcpy(block.hash, hash, HASH_SIZE);
        if (acknowledgements_get(acknowledgements, view.term, hash) == ACK_YES &&
            block_index_has(v.chain.block_index, &block))
            return block;
    }
    return (struct block_id){0};
}
