/* The invariants about the chain, and about what a conductor does to op-node. They go by the canonical L1 and by what
 * op-node really has, never by the product's evidence. */
#include "consensus/state/proposal.h"
#include "shared/base/err.h"
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>

#define DUPLICATE_MS 1000
/* How long a start lasts at most: the commands for it were given before. */
#define START_MS 3000
/* From healthd's last look at a client that answers at once, to the start. */
#define LOOK_MS 50
/* So long may a fact take from op-node's answer to a command that rests on it, with a supervisor that stands still. */
#define KNOWN_MS 4000
/* --l1.rpc is asked every 6 s, and a report lives for some seconds more. */
#define REPORT_MS 10000

/* From when on L1's state may have led to something that was decided at that time. A healthy source is half a block
 * late, and op-node polls it at least every block and a half. */
static uint64_t evidence_since_ms(const struct world *w, uint64_t decided_ms)
{
    uint64_t life_ms = REPORT_MS + 2 * w->l1.block_time_ms;
    return later(decided_ms, life_ms) - life_ms;
}

/* ---- the head of consensus ---- */

void check_appended(struct host *h, uint64_t index, struct entry *e)
{
    struct cluster *c = world_cluster_of(h);
    unsigned slot = index % PROPOSED_MAX;
    if (index < c->proposed[slot].index ||
        (index == c->proposed[slot].index && entry_term(e) <= c->proposed[slot].term))
        return;
    c->proposed[slot].index = index;
    c->proposed[slot].term = entry_term(e);
    c->proposed[slot].at_ms = h->world->now_ms;
}

/* An entry may be committed long after it was proposed. */
static uint64_t find_proposed_ms(struct host *h, uint64_t index)
{
    const struct cluster *c = world_cluster_of(h);
    return c->proposed[index % PROPOSED_MAX].index == index ? c->proposed[index % PROPOSED_MAX].at_ms
                                                            : h->world->now_ms;
}

/* A block that others may have seen goes only if L1 dropped what it was built on, or derives another one. */
static void check_discarded(struct host *h, const struct proposal *p, uint32_t block, uint64_t since_ms)
{
    struct world *w = h->world;
    struct sim_block *b = &w->blocks[block];
    bool is_acked = w->acked_at[b->id.number] == block;
    b->was_discarded = true;
    b->was_discarded_by_operator = p->reason == REWIND_OPERATOR;
    b->was_always_good = block_was_always_good(w, block, since_ms);
    if (b->was_fed && p->kind == PROPOSAL_REPLACE && b->was_always_good)
        world_fail(w, "%s replaces block %" PRIu64 ", which a follower was given", h->options.server_id, b->id.number);
    if (!is_acked)
        return;
    if (b->was_always_good)
        world_fail(w, "%s gives up block %" PRIu64 ", which was acknowledged and is still good (%s)",
                   h->options.server_id, b->id.number, p->kind == PROPOSAL_REPLACE ? "by a commit" : "by a move");
    w->acked_at[b->id.number] = 0;
    w->rewinds++;
}

/* Without an operator, a discarded block returns only if L1 had its origin when that was decided. The exception is the
 * undo of an operator's head that no op-node has. */
static void check_returned(struct host *h, const struct proposal *p, uint32_t block, uint64_t since_ms)
{
    struct world *w = h->world;
    const struct sim_block *b = &w->blocks[block];
    if (!b->was_discarded || b->was_discarded_by_operator || block_is_ancestor(w, block, w->chain_head) ||
        p->reason == REWIND_OPERATOR || p->evidence.kind == EVIDENCE_OPERATOR)
        return;
    for (uint32_t i = w->l1.moment_count; i-- > 0;) {
        if (l1_has(w, w->l1.moments[i].head, b->origin))
            return;
        if (w->l1.moments[i].at_ms <= since_ms)
            break;
    }
    world_fail(w, "%s returns to block %" PRIu64 ", which is still orphaned", h->options.server_id, b->id.number);
}

static void check_one_cluster(struct host *h)
{
    struct world *w = h->world;
    if (w->sequencing != NULL && w->sequencing != world_cluster_of(h))
        world_fail(w, "%s sequences in a second cluster", h->options.server_id);
    w->sequencing = world_cluster_of(h);
}

void check_head_moved(struct host *h, uint64_t index, struct entry *e)
{
    struct world *w = h->world;
    const struct block_id *id = state_head(h->node->core.state);
    struct proposal p;
    if (id == NULL || proposal_decode(entry_payload(e), entry_len(e), &p) != 0)
        return;
    uint32_t head = block_find(w, id->hash), before = w->chain_head;
    if (!block_id_equal(id, &w->blocks[head].id))
        world_fail(w, "%s adopts a block that was never sealed", h->options.server_id);
    check_one_cluster(h);
    if (p.kind == PROPOSAL_SET_CHAIN_ID && chain_id_is_known(&p.chain) && w->named_ms == 0) {
        w->named_ms = w->now_ms;
        w->named_index = index;
    }
    if (w->has_chain && head == before)
        return;
    bool is_commit = p.kind == PROPOSAL_EXTEND || p.kind == PROPOSAL_REPLACE;
    if (p.kind == PROPOSAL_REPLACE)
        world_log(w, h, "entry %" PRIu64 " replaces block (%u) with (%u)", index, before, head);
    if (!is_commit) {
        w->adoptions++;
        if (p.evidence.kind == EVIDENCE_DERIVED)
            w->derived_move_ms = w->now_ms;
        world_log(w, h, "the head moves from %" PRIu64 " to %" PRIu64 " (%u), reason %u, evidence %u",
                  w->blocks[before].id.number, id->number, head, (unsigned)p.reason, p.evidence.kind);
    }
    if (is_commit && w->has_chain && !block_is_ancestor(w, w->blocks[head].parent, before))
        world_fail(w, "%s commits block %" PRIu64 ", whose parent is not in the chain", h->options.server_id,
                   id->number);
    if (is_commit && w->has_chain && w->blocks[head].is_off_consensus_chain && w->blocks[head].parent != before &&
        !(w->blocks[before].is_off_consensus_chain && w->blocks[before].parent == w->blocks[head].parent))
        world_fail(w, "%s commits block %" PRIu64 " of a sequencer that was started on another head",
                   h->options.server_id, id->number);
    uint64_t since_ms = evidence_since_ms(w, find_proposed_ms(h, index));
    if (!is_commit)
        check_returned(h, &p, head, since_ms);
    check_history_note_head(w, index, before, head, is_commit);
    for (uint32_t old = before; !block_is_ancestor(w, old, head); old = w->blocks[old].parent)
        check_discarded(h, &p, old, since_ms);
    w->chain_head = head;
    if (is_commit) {
        check_orders_block(h);
        deadline_note_commit(h);
        check_transfer_note_commit(w);
    }
    if (is_commit && w->last_sent == 0) /* op-batcher has read the older blocks from the first sequencer */
        w->last_sent = w->blocks[head].parent;
    if (!w->has_chain || (!is_commit && (!block_is_ancestor(w, head, before) || id->number < w->first_number)))
        w->first_number = id->number + !is_commit;
    w->has_chain = true;
}

/* ---- commands to op-node ---- */

/* It has told healthd so for long enough, and nothing else since. */
static bool is_known_to_have(const struct opnode *o, uint64_t number)
{
    for (unsigned back = 1; back <= o->told_count && back <= OPNODE_TOLD_MAX; back++) {
        unsigned i = (o->told_count - back) % OPNODE_TOLD_MAX;
        if (o->told[i].number < number)
            return false;
        if (o->told[i].at_ms + KNOWN_MS <= o->host->world->now_ms)
            return true;
    }
    return false;
}

static bool is_beyond_doubt(const struct world *w, uint32_t block)
{
    return block_is_ancestor(w, block, w->chain_head) && !w->blocks[block].was_discarded &&
           block_was_always_good(w, block, evidence_since_ms(w, w->now_ms));
}

/* A client that takes any block needs an old one to leave a branch, or if its execution client lacks blocks. */
static bool may_need_old_block(const struct opnode *o)
{
    const struct world *w = o->host->world;
    return w->like->takes == TAKES_ANY && (!is_beyond_doubt(w, o->head) || !opnode_is_executed(o) ||
                                           later(o->diverged_ms, o->lacked_ms) + KNOWN_MS > w->now_ms);
}

void check_posted(struct opnode *o, uint32_t block)
{
    struct host *h = o->host;
    struct world *w = h->world;
    uint64_t number = w->blocks[block].id.number;
    world_log(w, h, "op-node is given block %" PRIu64 " (%u)", number, block);
    if (number <= w->blocks[o->client_head].id.number && is_known_to_have(o, number) && !may_need_old_block(o))
        world_fail(w, "%s posts block %" PRIu64 ", and knows that op-node's head is not below it", h->options.server_id,
                   number);
    if (h->last_verb != NODE_CMD_FOLLOW)
        return;
    w->blocks[block].was_fed = true;
    w->fed_count += !h->options.raft_replica; /* A replica does not wait for gossip. */
}

void check_leaving(struct opnode *o)
{
    if (!is_beyond_doubt(o->host->world, o->head))
        o->diverged_ms = o->host->world->now_ms;
}

void check_reset(struct opnode *o)
{
    struct world *w = o->host->world;
    world_log(w, o->host, "op-node is asked to reset");
    if (w->like->keeps_lost_origins)
        world_fail(w, "%s resets a client that a reset can ruin", o->host->options.server_id);
    /* A reset is the documented remedy if the execution client has lost op-node's head. */
    const uint64_t diverged_ms = later(o->diverged_ms, o->host->truth.last_ms[FLAW_DIVERGED]);
    if (opnode_is_executed(o) && is_beyond_doubt(w, o->head) && diverged_ms + KNOWN_MS <= w->now_ms)
        world_fail(w, "%s resets an op-node whose head is good and in the chain", o->host->options.server_id);
}

/* It would gossip that block. After a gap, the block before it is out already. */
void check_refused(struct opnode *o, int rc)
{
    struct host *h = o->host;
    if (h->world->like->after_failed_commit == FAILED_GOES_ON && h->managed && o->kill_ms == 0 && rc != OC_EGAP)
        world_fail(h->world, "%s lets its managed client gossip a refused block", h->options.server_id);
}

static bool is_deposed(const struct host *h)
{
    const struct world *w = h->world;
    for (const struct host *other = w->hosts; other < w->hosts + w->host_count; other++)
        if (other != h && other->node != NULL && core_view(&other->node->core).leader_ready &&
            core_view(&other->node->core).term > core_view(&h->node->core).term)
            return true;
    return false;
}

/* A sequencer may run elsewhere to leave blocks that are orphaned or discarded, or to show its origin after it rewound
 * to the end of an epoch, or from a chain that is dead. */
static bool may_start_off_head(const struct world *w, uint32_t block, uint32_t ours)
{
    const struct sim_block *b = &w->blocks[block];
    if (block_is_ancestor(w, block, ours) && w->blocks[block_at(w, ours, b->id.number + 1)].origin != b->origin)
        return true;
    for (uint32_t own = block; !block_is_ancestor(w, own, ours); own = w->blocks[own].parent)
        if (w->blocks[own].was_discarded)
            return true;
    uint64_t since_ms = evidence_since_ms(w, w->now_ms);
    return !block_was_always_good(w, block, since_ms) || !block_was_always_good(w, ours, since_ms);
}

/* A refused block may come by gossip between the conductor's look and a start that checks nothing. */
static bool is_overtaken(const struct opnode *o)
{
    const struct world *w = o->host->world;
    return w->like->starts_unchecked && w->blocks[o->head].acked_ms == 0 && w->leaked_ms + START_MS > w->now_ms &&
           o->inserted_ms + LOOK_MS + progress_statuses_ms(w) > w->now_ms;
}

/* On the consensus head, unless leadership has moved on without this node knowing. */
void check_started(struct opnode *o, struct host *caller)
{
    struct host *h = o->host;
    struct world *w = h->world;
    o->is_started_off_head = false;
    /* A leader with a wrong --node.rpc can start the kona-node of a host that has lost its disk and is in no cluster.
     * The start belongs to the caller's cluster. check_head_moved() checks the cluster that commits the blocks. */
    if (caller->cons.up)
        check_one_cluster(caller);
    if (!h->cons.up) /* only a client that asks nobody starts then */
        return;
    const struct block_id *head = state_head(h->node->core.state);
    if (is_deposed(h) || !core_view(&h->node->core).leader_ready || head == NULL ||
        block_id_equal(head, &w->blocks[o->head].id))
        return;
    /* A late duplicate of a commit may be accepted while the start is under way; what it adds is posted then. */
    uint32_t ours = block_find(w, head->hash);
    bool is_moved = block_is_ancestor(w, o->head, ours) && w->blocks[ours].acked_ms + DUPLICATE_MS > w->now_ms;
    /* Consensus may give the newest blocks up at that moment, too. Then the sequencer's next block is refused. */
    bool is_rewound = block_is_ancestor(w, ours, o->head) && h->node->core.head_changed_ms + START_MS > w->now_ms;
    /* Or it takes back the blocks that this start was meant to leave. */
    bool is_taken_back = w->blocks[o->head].was_discarded && h->node->core.head_changed_ms + START_MS > w->now_ms;
    /* An op-node that hung answers a start from an earlier term. No conductor can take that request back. */
    bool is_late = h->takeover_ms < h->truth.elected_ms && h->truth.last_ms[FLAW_GONE] >= h->truth.elected_ms;
    if ((w->late_duplicates && is_moved) || is_rewound || is_taken_back || is_late)
        return;
    if (!may_start_off_head(w, o->head, ours) && !is_overtaken(o))
        world_fail(w, "%s starts to sequence on %" PRIu64 ", the consensus head is %" PRIu64, h->options.server_id,
                   w->blocks[o->head].id.number, head->number);
    o->is_started_off_head = true;
}
