#include "consensus/requests/leader_view.h"

#include "consensus/dispatch_messages.h"
#include "consensus/node.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"

#include <errno.h>
#include <string.h>

/* How long a member's report of its head is valid. */
#define RECORD_TRUST_MS 5000
/* A reported head is adopted only if the consensus head has not changed for this time. Right after a replacement, other
 * op-nodes may still report the replaced head. */
#define ADOPT_QUIET_MS 10000
/* It is adopted only if this node's op-node has got no new block for this time. Otherwise another sequencer still
 * builds blocks. The adopted head would be out of date at once, and a second sequencer would start there. */
#define ADOPT_STILL_MS 5000

void leader_view_take(const struct node *n, struct leader_view *ret)
{
    static const uint8_t NONE[HASH_SIZE];
    struct driver_view view = node_view(n);
    uint64_t now = clock_mono_ms();
    chain_init(&ret->chain, n->window);
    for (uint64_t i = view.applied_index + 1; i <= view.last_index; i++) {
        struct entry *e = driver_entry_at(n->driver, i);
        if (e != NULL && entry_type(e) == ENTRY_COMMAND)
            (void)chain_apply(&ret->chain, e);
    }
    ret->members.count = view.membership->count;
    for (unsigned i = 0; i < ret->members.count; i++) {
        const struct member *m = &view.membership->members[i];
        struct member_head *head = &ret->members.of[i];
        struct msg_self_record record;
        uint64_t age;
        *head = (struct member_head){.is_self = m->id == n->raft_id,
                                     .voter = m->role == MEMBER_VOTER,
                                     .is_placeholder = identity_is_placeholder(m)};
        if (peers_get_record(n->peers, m->id, now, &record, &age)) {
            /* A zero hash: that node does not know its op-node's head. A witness has no op-node. */
            head->has_told = memcmp(record.unsafe_head.hash, NONE, HASH_SIZE) != 0 || record.reason == READY_WITNESS;
            head->reported = head->has_told && age <= RECORD_TRUST_MS;
            head->head = record.unsafe_head;
            if (block_history_may_have(&n->history, &record.went_back_from)) /* else it left another chain */
                head->went_back = record.went_back;
            head->safe_head = record.safe_head;
            head->is_down = record.reason == READY_NODE_DOWN;
            head->refuses = record.reason == READY_REFUSES;
        }
    }
}

struct block_id leader_view_find_acknowledged(const struct node *n)
{
    struct driver_view view = node_view(n);
    struct leader_view v;
    if (!view.leader_ready)
        return (struct block_id){0};
    leader_view_take(n, &v);
    for (unsigned i = v.chain.count; i-- > 0;) {
        const struct block_id *block = &v.chain.blocks[i].block;
        if (acknowledgements_get(&n->commits.acknowledgements, view.term, block->hash) == ACK_YES &&
            window_find_hash(n->window, block->hash) != NULL)
            return *block;
    }
    return (struct block_id){0};
}

void leader_view_report(struct node *n, const struct leader_view *v, enum head_event kind, const struct block_id *block)
{
    const struct block_id *head = chain_head(&v->chain);
    struct msg_head_event msg = {.term = node_view(n).term, .kind = kind, .head = *head, .block = *block};
    msg.from_number = block->number < head->number ? block->number : head->number;
    channels_send_supervisor(n->channels, MSG_HEAD_EVENT, 0, &msg, -1);
}

int leader_view_propose_head(struct node *n, const struct leader_view *v, const struct block_id *head,
                             enum rewind_reason reason, uint64_t *ret_index, uint64_t *ret_term)
{
    const struct block_id *expected = chain_head(&v->chain);
    struct proposal p = {.kind = PROPOSAL_ADOPT, .block = *head, .expected_valid = expected != NULL};
    if (expected != NULL && head->number <= expected->number &&
        peers_proposal_level(n->peers) >= proposal_kind_level(PROPOSAL_REWIND)) {
        p.kind = PROPOSAL_REWIND;
        p.reason = reason;
    }
    struct entry *e = proposal_entry_new(0);
    if (e == NULL)
        return -ENOMEM;
    if (expected != NULL)
        p.expected = *expected;
    int rc = node_propose(n, e, &p, ret_index, ret_term);
    if (rc != 0)
        entry_unref(e);
    return rc;
}

void leader_view_adopt_head(struct node *n, const struct leader_view *v)
{
    struct block_id head;
    uint64_t index, term, now = clock_mono_ms();
    if (!member_heads_find_adoptable(&v->members, &v->chain, &n->commits.given_up, &head) ||
        now - n->head_changed_ms < ADOPT_QUIET_MS || now - n->self_moved_ms < ADOPT_STILL_MS ||
        (n->is_set_back && member_heads_can_go_on(&v->members, &v->chain)) ||
        leader_view_propose_head(n, v, &head, REWIND_MAJORITY, &index, &term))
        return;
    LOG_WARN("The chain went on without consensus: adopting the head that a majority reports",
             LOG_U("number", head.number), LOG_HASH("hash", head.hash));
    leader_view_report(n, v, HEAD_ADOPTED, &head);
}
