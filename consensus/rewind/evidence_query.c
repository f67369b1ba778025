#include "consensus/rewind/evidence_query.h"

#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "consensus/rewind/rewind.h"
#include "shared/base/crc32c.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

/* Lists the newest L1 origins of the chain, as far back as their numbers are consecutive and their hashes known. */
static void list_origins(const struct block_index *index, struct msg_evidence_query *q)
{
    const struct epoch *newest = block_index_recent_epoch(index, 0), *e;
    while (q->origin_count < ORIGINS_NEWEST_MAX && (e = block_index_recent_epoch(index, q->origin_count)) != NULL &&
           hash_is_known(e->origin.hash) && e->origin.number + q->origin_count == newest->origin.number) {
        q->first_origin = e->origin.number;
        q->origin_count++;
    }
    for (size_t i = 0; i < q->origin_count && (e = block_index_recent_epoch(index, i)) != NULL; i++)
        memcpy(q->origins[q->origin_count - 1 - i], e->origin.hash, HASH_SIZE);
}

/* Adds a sample of the chain's older L1 origins, below the newest ones that `q` already lists: one from each group of
 * ORIGINS_STRIDE consecutive L1 blocks. `confirmed` is the number of the newest listed origin that healthd has found on
 * L1. Its group is listed in full, so that healthd can find exactly where above that origin a deep reorg begins. */
static void list_older_origins(const struct block_index *index, uint64_t confirmed, struct msg_evidence_query *q)
{
    const uint64_t newest = q->first_origin + q->origin_count - 1;
    const struct epoch *oldest = block_index_epoch_of(index, block_index_first(index));
    if (q->origin_count < ORIGINS_NEWEST_MAX || oldest == NULL)
        return;
    const uint64_t deepest = saturating_sub(newest, ORIGINS_DEPTH_MAX - 1);
    uint64_t number = max_u64(oldest->origin.number, deepest);
    while (number < q->first_origin && q->older_count < ORIGINS_OLDER_MAX) {
        const struct epoch *e = block_index_recent_epoch(index, newest - number);
        const bool is_known = e != NULL && e->origin.number == number && hash_is_known(e->origin.hash);
        if (is_known)
            q->older[q->older_count++] = e->origin;
        const bool is_in_confirmed_stride = number / ORIGINS_STRIDE == confirmed / ORIGINS_STRIDE;
        if (!is_known || is_in_confirmed_stride)
            number++;
        else
            number += ORIGINS_STRIDE - number % ORIGINS_STRIDE;
    }
}

/* Adds the L1 origin of op-node's head as the newest one, if an L1 reorg may have orphaned that head and no block has
 * replaced it. Finding that origin on L1 shows that the head is not orphaned now (undo_rewind.h). The origin need
 * not follow the chain's newest one directly, so the chain's origins move to the list of older ones. */
static void list_discarded_origin(const struct block_index *index, const struct member_report *self,
                                  struct msg_evidence_query *q)
{
    if (self->origin.number < q->first_origin + q->origin_count ||
        !block_id_equal(&self->facts.ancestor, block_index_head(index)) ||
        !undo_rewind_may_be_orphaned(index, &self->head))
        return;
    q->older_count = min_u64(q->older_count, ORIGINS_OLDER_MAX - q->origin_count);
    for (size_t i = 0; i < q->origin_count; i++) {
        struct block_id *origin = &q->older[q->older_count++];
        origin->number = q->first_origin + i;
        memcpy(origin->hash, q->origins[i], HASH_SIZE);
    }
    q->first_origin = self->origin.number;
    q->origin_count = 1;
    memcpy(q->origins[0], self->origin.hash, HASH_SIZE);
}

/* Returns a checksum that changes whenever healthd should query --l1.rpc again: when a member reports a new sign of a
 * reorg, or when `stride` changes. `stride` identifies the group of older origins that list_older_origins() lists in
 * full. */
static uint64_t compute_reorg_fingerprint(const struct member_reports *members, uint64_t stride)
{
    uint32_t sum = crc32c(0, &stride, sizeof stride);
    for (const struct member_report *m = members->of; m < members->of + members->count; m++) {
        sum = crc32c(sum, &m->rewound_from, sizeof m->rewound_from);
        sum = crc32c(sum, &m->facts.l1_reorg_number, sizeof m->facts.l1_reorg_number);
        sum = crc32c(sum, m->facts.endpoint.replacement_hash, HASH_SIZE);
    }
    return sum;
}

/* Whether `view`, which is L1 as a member's --l1.rpc or op-node sees it, has another block in place of an L1 origin of
 * the committed chain. A view far behind the members' highest L1 head is ignored. Otherwise one endpoint that is stuck
 * on an abandoned fork would keep a reorg suspected forever, and all members would keep polling --l1.rpc without their
 * limit on requests. */
static bool shows_reorg(const struct leader_view *v, const struct l1_view *view)
{
    return view->head.number + L1_FINALITY_BLOCKS >= v->members.l1_number &&
           block_index_epoch_by_origin(v->chain.block_index, &view->replaced) != NULL;
}

/* Whether the member's op-node rewound recently and has not advanced since. A rewind is no longer recent once the
 * committed chain is L1_FINALITY_BLOCKS epochs past the head from which op-node rewound. An op-node whose rewind is
 * that old is merely behind, and may stay so for days. */
static bool has_just_rewound(const struct block_index *index, const struct member_report *m)
{
    const struct epoch *old = block_index_recent_epoch(index, L1_FINALITY_BLOCKS);
    return member_has_live_node(m) && block_id_equal(&m->head, &m->rewound_to) &&
           (old == NULL || m->rewound_from.number >= old->first);
}

/* Whether an L1 reorg is suspected, in which case healthd polls --l1.rpc without its usual limit on requests. On a fast
 * L1, that limit can leave the L1 head that healthd knows two blocks behind, which is too old to be accepted as
 * evidence.
 *
 * A reorg is suspected if a member's --l1.rpc or op-node has another block in place of an L1 origin of the chain, if an
 * op-node has just rewound, or if the chain has stalled and no quorum of op-nodes is on the consensus head. During a
 * halt, only the first case counts, because no sequencer is then waiting for the cluster to rewind. */
static bool suspects_reorg(const struct leader_view *v, bool is_stalled)
{
    const struct block_id *head = block_index_head(v->chain.block_index);
    member_set live = 0, on_head = 0;
    for (unsigned i = 0; i < v->members.count && head != NULL; i++) {
        const struct member_report *m = &v->members.of[i];
        if (!m->counts_for_quorum && !m->is_self)
            continue;
        const bool has_rewound = !v->is_halted && has_just_rewound(v->chain.block_index, m);
        if (has_rewound || shows_reorg(v, &m->facts.endpoint) || shows_reorg(v, &m->facts.node_l1))
            return true;
        if (!member_has_live_node(m))
            continue;
        live |= (member_set)1 << i;
        if (block_id_equal(&m->head, head))
            on_head |= (member_set)1 << i;
    }
    return is_stalled && !v->is_halted && live != on_head && !member_reports_have_quorum(&v->members, on_head);
}

void evidence_query_send(struct core *core, struct rewind *rewind, const struct leader_view *v, uint64_t now_ms)
{
    const struct block_id *head = block_index_head(v->chain.block_index);
    const struct member_report *self = member_reports_self(&v->members);
    const uint64_t confirmed = self != NULL ? self->facts.endpoint.confirmed.number : 0;
    struct msg_evidence_query q = {.l1_id = v->members.chain.l1_id,
                                   .l1_number = v->members.l1_number,
                                   .suspects_reorg =
                                       suspects_reorg(v, now_ms >= core->head_changed_ms + LIMIT_QUIET_MS)};
    /* If op-node is ahead of or beside the consensus head, its ancestor at the consensus head's height shows whether
     * its head can be adopted. Gossip often delivers a block just before this node applies its commit, so the ancestor
     * is requested only after the consensus head has stood still for a moment. */
    if (head != NULL && rewind->op_node_head.number >= head->number && !block_id_equal(&rewind->op_node_head, head) &&
        now_ms >= core->head_changed_ms + LIMIT_RESPONSE_MS)
        q.ancestor_number = head->number;
    const struct block_range *adopted = block_index_adopted_range_of(v->chain.block_index, rewind->op_node_head.number);
    if (adopted != NULL && rewind->op_node_head.number < adopted->last)
        q.ancestor_number = adopted->first - 1;
    /* The search for a fork point delays no decision. During a halt, op-node can stay ahead for good, and none is due.
     */
    const uint64_t fork_number = fork_search_next(&rewind->fork_search);
    const bool is_search_first = v->is_halted && now_ms < rewind->fork_search.progress_ms + LIMIT_EVIDENCE_MS;
    if (fork_number != 0 && (q.ancestor_number == 0 || is_search_first))
        q.ancestor_number = fork_number;
    list_origins(v->chain.block_index, &q);
    list_older_origins(v->chain.block_index, confirmed, &q);
    q.reorg_fingerprint =
        compute_reorg_fingerprint(&v->members, confirmed < q.first_origin ? confirmed / ORIGINS_STRIDE : 0);
    if (self != NULL && head != NULL)
        list_discarded_origin(v->chain.block_index, self, &q);
    if (memcmp(&q, &rewind->query, sizeof q) == 0)
        return;
    rewind->query = q;
    core_send_supervisor(core, MSG_EVIDENCE_QUERY, 0, &q, -1);
}

void evidence_query_forget(struct rewind *rewind)
{
    rewind->query = (struct msg_evidence_query){0};
}
