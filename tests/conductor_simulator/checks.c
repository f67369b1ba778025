/* The invariants: what must hold in every run. Those about the chain and op-node are in check_chain.c. */
#include "consensus/entries/configuration.h"
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>
#include <string.h>

/* So long after it is in L1, an op-node has read a batch that it was told of. */
#define READ_L1_MS 5000

/* An applied entry must be on the disks of a majority of the voters, as the leader counts them. */
static void check_majority(struct host *h, uint64_t index, uint64_t term)
{
    struct world *w = h->world;
    struct driver_view v = core_view(&h->node->core);
    unsigned voters = 0, have = 0;
    for (unsigned i = 0; i < v.membership->count; i++) {
        const struct member *m = &v.membership->members[i];
        if (m->role != MEMBER_VOTER)
            continue;
        const struct host *who = world_find_id(w, m->id);
        voters++;
        /* A machine that was replaced since had what it acknowledged. */
        have += who != NULL && sim_disk_has(who->raft_id == m->id ? &who->storage.disk : &who->lost_disk, index, term);
    }
    if (have <= voters / 2)
        world_fail(w, "%s applied entry %" PRIu64 " of term %" PRIu64 " that only %u of %u voters have",
                   h->options.server_id, index, term, have, voters);
    struct cluster *c = world_cluster_of(h);
    if (term == v.term && index > c->committed_index)
        c->committed_index = index; /* and with an entry of its term a leader commits all before it */
}

void check_applied(struct host *h, uint64_t index, uint64_t term, struct entry *e)
{
    struct world *w = h->world;
    struct driver_view v = core_view(&h->node->core);
    if (index != h->last_applied + 1)
        world_fail(w, "%s applied %" PRIu64 " after %" PRIu64, h->options.server_id, index, h->last_applied);
    h->last_applied = index;
    struct cluster *c = world_cluster_of(h);
    bool is_first = index > c->agreement.max_applied;
    const char *wrong = agreement_note_applied(&c->agreement, index, term, e, h->node->core.state);
    if (wrong != NULL)
        world_fail(w, "%s, entry %" PRIu64 ": %s", h->options.server_id, index, wrong);
    if (is_first && entry_type(e) == ENTRY_COMMAND) {
        check_orders_applied(h, index, e);
        check_head_moved(h, index, e);
    }
    if (entry_type(e) == ENTRY_CHANGE && index > c->committed.index) {
        if (configuration_from_entry(e, &c->committed) != 0)
            world_fail(w, "%s applied a configuration that cannot be read", h->options.server_id);
        c->committed.index = index;
        if (w->replica_member.host != NULL && world_is_voter(w->replica_member.host))
            world_fail(w, "the replica is promoted");
    }
    if (v.state == RAFT_ROLE_LEADER && term == v.term) {
        check_majority(h, index, term);
        /* It may step down with the next of those that it found committed together. */
        const struct entry *newest = driver_entry_at(h->node->core.driver, v.commit_index);
        if (newest != NULL && v.commit_index > index)
            check_majority(h, v.commit_index, entry_term(newest));
    }
}

void check_restored(struct host *h, const struct snapshot *s)
{
    struct world *w = h->world;
    if (s->index < h->last_applied)
        world_fail(w, "%s goes back to %" PRIu64 " from %" PRIu64, h->options.server_id, s->index, h->last_applied);
    h->last_applied = s->index;
    const char *wrong = agreement_check_restored(&world_cluster_of(h)->agreement, s, h->node->core.state);
    if (wrong != NULL)
        world_fail(w, "%s, entry %" PRIu64 ": %s", h->options.server_id, s->index, wrong);
}

void check_view(struct host *h)
{
    struct driver_view v = core_view(&h->node->core);
    struct world *w = h->world;
    if (v.term > h->storage.disk.term)
        world_fail(w, "%s is in term %" PRIu64 " and its disk in %" PRIu64, h->options.server_id, v.term,
                   h->storage.disk.term);
    if (v.state != RAFT_ROLE_LEADER)
        return;
    struct cluster *c = world_cluster_of(h);
    uint64_t seen = c->agreement.leaders_seen;
    const char *wrong = agreement_note_leader(&c->agreement, v.term, h->raft_id);
    if (c->agreement.leaders_seen > seen) {
        world_log(w, h, "leads term %" PRIu64, v.term);
        w->leaders_seen++;
        check_rate_note(w, &w->election_rate, "elections");
        h->truth.elected_ms = w->now_ms;
        w->cluster = c;
    }
    if (wrong != NULL)
        world_fail(w, "%s leads term %" PRIu64 ": %s", h->options.server_id, v.term, wrong);
}

void check_members(struct host *h)
{
    const char *wrong =
        h->node->core.driver != NULL ? sim_disk_check_members(&h->storage.disk, h->node->core.driver) : NULL;
    if (wrong != NULL)
        world_fail(h->world, "%s: %s", h->options.server_id, wrong);
}

/* A late acknowledgement protects its block like any other. It is no progress, because the leader of an earlier term
 * built the block, so it extends no bound of check_progress.c. It may also follow acknowledgements of newer blocks. */
static void note_late_acknowledgement(struct world *w, uint32_t block)
{
    w->late_acked_count++;
    if (w->shown_job == w->blocks[block].job)
        w->shown_job = 0;
    if (!block_is_ancestor(w, block, w->last_acked))
        w->last_acked = w->last_sent = block;
}

void check_acknowledged(struct host *h, uint32_t block, uint64_t index)
{
    struct world *w = h->world;
    struct sim_block *b = &w->blocks[block];
    uint32_t *at = &w->acked_at[b->id.number];
    struct driver_view v = core_view(&h->node->core);
    if (v.applied_index < index)
        world_fail(w, "%s acknowledges what it has not applied", h->options.server_id);
    const struct entry *e = driver_entry_at(h->node->core.driver, index);
    if (e == NULL)
        world_fail(w, "%s acknowledges entry %" PRIu64 ", which it does not have", h->options.server_id, index);
    /* One that was deposed meanwhile may hear of its success from the next leader, who counted by the voters of its own
     * log; what this one's log says may have been given up since. */
    if (v.state == RAFT_ROLE_LEADER)
        check_majority(h, index, entry_term(e));
    else if (index > world_cluster_of(h)->committed_index)
        world_fail(w, "%s acknowledges entry %" PRIu64 ", which no leader found on a majority", h->options.server_id,
                   index);
    if (!block_index_has(state_block_index(h->node->core.state), &b->id))
        world_fail(w, "%s acknowledges block %" PRIu64 ", which its record does not have", h->options.server_id,
                   b->id.number);
    /* It was committed, and the next leader gave it up before this one answered. That needs the same proof.
     * An entry that is only now being applied is not in chain_head yet, and may restore an unacknowledged block. */
    if (index <= world_cluster_of(h)->agreement.max_applied && b->was_discarded &&
        !block_is_ancestor(w, block, w->chain_head)) {
        if (b->was_always_good)
            world_fail(w, "%s acknowledges block %" PRIu64 ", which was given up although it was good",
                       h->options.server_id, b->id.number);
        return;
    }
    if (*at != 0 && *at != block)
        world_fail(w, "%s acknowledges another block %" PRIu64 " than was acknowledged before", h->options.server_id,
                   b->id.number);
    if (b->acked_ms != 0)
        return;
    const bool is_late = entry_term(e) != v.term;
    if (!is_late) {
        truth_note_block(h);
        builder_note_acknowledged(w, b);
    }
    check_history_note_acknowledged(h, b->id.number, b->slot_ms, is_late);
    *at = block;
    b->acked_ms = w->now_ms;
    world_log(w, h, "block %" PRIu64 " (%u) is acknowledged%s, on origin %" PRIu64 " (%u)", b->id.number, block,
              is_late ? " late" : "", w->l1.blocks[b->origin].number, b->origin);
    if (is_late) {
        note_late_acknowledgement(w, block);
        return;
    }
    w->acked_count++;
    if (w->last_acked_ms != 0 && w->now_ms - w->last_acked_ms > w->longest_gap_ms)
        w->longest_gap_ms = w->now_ms - w->last_acked_ms;
    w->last_acked_ms = w->now_ms;
    w->last_acked = w->last_sent = block;
}

/* The batch of the first block above it cannot have been read yet. */
static bool is_safe_head_new(const struct world *w, const struct opnode *o)
{
    uint32_t safe = o->safe, next = w->last_acked;
    uint64_t read_ms = READ_L1_MS + (o->follows_source ? 2 * w->block_time_ms : o->poll_period_ms);
    if (next == safe)
        return true;
    while (w->blocks[next].id.number > w->blocks[safe].id.number + 1)
        next = w->blocks[next].parent;
    return w->blocks[next].parent == safe && w->blocks[next].built_ms + l1_batch_ms(w) + read_ms > w->now_ms;
}

const char *check_settled(struct world *w)
{
    if (operator_is_busy(w))
        return "a change of the membership is not done";
    if (!block_is_good(w, w->last_acked))
        return "the chain grows on blocks that can never become safe";

    unsigned active = 0, leaders = 0;
    uint64_t chain = w->blocks[w->last_acked].id.number;
    for (unsigned i = 0; i < w->host_count; i++) {
        struct host *h = &w->hosts[i];
        if (world_member(h) == NULL)
            continue;
        if (h->lost && h->cons.up && core_view(&h->node->core).leader_ready)
            return "a node leads that nobody hears";
        if (h->lost)
            continue;
        if (!h->cons.up || h->node->core.driver == NULL || (!h->witness && !h->opnode.up))
            return "not everything is up";
        struct driver_view v = core_view(&h->node->core);
        leaders += v.leader_ready;
        if (h->witness || h->opnode.hang_until_ms == NEVER)
            continue;
        active += h->opnode.active;
        if (h->opnode.active && !v.leader_ready)
            return "a node sequences and does not lead";
        if (opnode_holds_refused(&h->opnode))
            return "an op-node holds on to a refused block";
        if (opnode_awaits_block(&h->opnode))
            return "an op-node has no head";
        if (earlier(w->blocks[h->opnode.head].id.number, w->blocks[h->opnode.client_head].id.number) + 3 < chain)
            return "an op-node is behind";
        if (!block_is_ancestor(w, h->opnode.head, w->last_acked) &&
            !block_is_ancestor(w, w->last_acked, h->opnode.head))
            return "an op-node is on another branch";
        if (!is_safe_head_new(w, &h->opnode))
            return "a safe head stands still";
    }
    if (w->now_ms > w->last_acked_ms + 2 * w->block_time_ms + 1000)
        return "the chain stands still";
    return leaders != 1 ? "not one leads" : active != 1 ? "not one sequences" : NULL;
}
