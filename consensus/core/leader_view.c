#include "consensus/core/leader_view.h"

#include "consensus/core/core.h"
#include "shared/base/clock.h"
#include "shared/base/time_limits.h"

static void copy_report(struct member_report *member, const struct msg_status_report *report, uint64_t age_ms)
{
    member->is_recent = age_ms <= LIMIT_EVIDENCE_MS;
    member->is_head_known = hash_is_known(report->unsafe_head.hash) || report->reason == READY_WITNESS;
    member->is_node_up = report->health_unknown == 0 && report->reason != READY_NODE_DOWN;
    member->has_client_fault =
        report->reason == READY_EL_SYNCING ||
        (report->rank_inputs.failing & (HEALTH_BIT(HEALTH_EL_GONE) | HEALTH_BIT(HEALTH_EL_LOST))) != 0;
    member->may_sequence_alone = report->split_brain.veto == VETO_SINGLE_SEQUENCER;
    member->is_witness = report->reason == READY_WITNESS;
    member->rejects_next_block = report->reason == READY_REJECTS_BLOCK;
    member->head = report->unsafe_head;
    member->origin = report->unsafe_origin;
    member->safe_head = report->safe_head;
    member->rewound_to = report->rewound_to;
    member->rewound_from = report->rewound_from;
    member->facts = report->facts;
    member->l1_timestamp = report->rank_inputs.l1_timestamp;
    member->endpoint_timestamp = report->endpoint.head_timestamp;
    member->branch = report->branch;
    member->derivation = report->derivation;
    member->retained_from = report->retained_from;
    member->applied_index = report->applied_index;
    member->unacknowledged = report->unacknowledged;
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
        struct member_report *member = &ret->members.of[i];
        struct msg_status_report report;
        uint64_t age_ms;
        *member = (struct member_report){.id = m->id,
                                         .address = m->address,
                                         .is_self = m->id == core->raft_id,
                                         .is_voter = m->role == MEMBER_VOTER,
                                         .is_replica = core_is_replica(core, m->id),
                                         .is_placeholder = identity_is_placeholder(m)};
        if (peers_get_status_report(core->peers, m->id, now, &report, &age_ms))
            copy_report(member, &report, age_ms);
    }
    member_reports_evaluate(&ret->members, ret->chain.block_index);
}

/* Returns whether the member that proposed the block in an earlier term knows that its commit has failed. */
static bool has_failed(const struct leader_view *v, const struct acknowledgements *own, const struct block_id *block)
{
    if (!block_id_equal(block, &v->chain.head))
        return false;
    for (const struct member_report *m = v->members.of; m < v->members.of + v->members.count; m++)
        if (m->is_recent && !m->is_self && block_id_equal(&m->unacknowledged, block))
            return true;
    return acknowledgements_find_failed(own, block->hash) != 0;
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
            !has_failed(&v, acknowledgements, &block) && block_index_has(v.chain.block_index, &block))
            return block;
    }
    return (struct block_id){0};
}
