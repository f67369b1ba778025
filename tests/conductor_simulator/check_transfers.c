/* No transfer goes to a node that is no better. This is about the transfers that a conductor decides itself. */
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>

/* So long after an order, the transfer begins at the latest: op-node ends its block, and stops. */
#define ORDER_MS 10000
/* So long after its reason has gone, a transfer may still begin: a health check counts for 3 s, and a stop may take as
 * long. */
#define STALE_MS 6000
/* The conductor distrusts a worker that keeps ending, and a report from L1 stays evidence, for longer. */
#define MEMORY_MS 15000
#define FLAWS_REMEMBERED (FLAW(WORKER) | FLAW(L1) | FLAW(RESET) | FLAW(DIVERGED))
/* Nobody can overlook these for long. */
#define FLAWS_PLAIN (FLAW(FORBIDDEN) | FLAW(GONE) | FLAW(CONSENSUS))
/* The conductor only knows the block time that it has measured. */
#define LATE_SLACK_MS 50
/* The shortest backoff between two rounds. */
#define BACKOFF_MS 10000

static bool is_recent(const struct world *w, uint64_t at_ms, uint64_t life_ms)
{
    return at_ms != 0 && at_ms + life_ms >= w->now_ms;
}

/* The target has had that flaw for as long as the leader, give or take the moment by which a shared fault reaches one
 * before the other. */
static bool is_shared(const struct host *from, const struct host *to, enum flaw flaw, uint64_t moment_ms)
{
    const struct host_truth *ours = &from->truth, *theirs = &to->truth;
    uint64_t begin_ms =
        later(ours->since_ms[flaw], later(from->world->now_ms, STALE_MS + moment_ms) - STALE_MS - moment_ms);
    return theirs->last_ms[flaw] != 0 && theirs->since_ms[flaw] <= begin_ms + moment_ms &&
           theirs->last_ms[flaw] + moment_ms >= ours->last_ms[flaw];
}

/* The target has only just lost the flaw, but another voter shows that it is not shared. */
static bool has_recovered_from(const struct host *from, const struct host *to, enum flaw flaw, uint64_t moment_ms)
{
    const struct world *w = from->world;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h != from && h->truth.chance_ms != 0 && !is_shared(from, h, flaw, moment_ms))
            return (to->truth.flaws & 1U << flaw) == 0;
    return false;
}

/* The leader has had a flaw lately that the target lacked. While blocks come, a moment's difference is not enough. */
static bool is_worse(const struct host *from, const struct host *to, bool commits)
{
    const struct world *w = from->world;
    for (unsigned flaw = 0; flaw < FLAW_COUNT; flaw++) {
        uint64_t life_ms = (FLAWS_REMEMBERED & 1U << flaw) != 0 ? MEMORY_MS : STALE_MS;
        bool is_health = (FLAWS_UNABLE & 1U << flaw) == 0;
        if (flaw == FLAW_HELD || !is_recent(w, from->truth.last_ms[flaw], life_ms))
            continue;
        uint64_t moment_ms = commits ? from->options.health_interval_ms : 0;
        if (!is_health || (to != NULL && (!is_shared(from, to, (enum flaw)flaw, moment_ms) ||
                                          has_recovered_from(from, to, (enum flaw)flaw, moment_ms))))
            return true;
    }
    return false;
}

/* Its blocks take so long that the head is stale. Only a transfer can show whether another node is faster. */
static bool falls_behind(const struct host *h)
{
    const struct world *w = h->world;
    uint64_t timestamp_ms = w->blocks[h->opnode.head].slot_ms / 1000 * 1000;
    uint64_t slow_ms = truth_last_ms(h, FLAW(SLOW_BLOCKS));
    for (const struct host *other = w->hosts; other < w->hosts + w->host_count; other++)
        slow_ms = later(slow_ms, truth_last_ms(other, FLAW(SLOW_DISK))); /* the quorum may need it */
    if (w->truth.slow_block.from_ms > h->truth.elected_ms)
        slow_ms = later(slow_ms, w->truth.slow_block.to_ms);
    return is_recent(w, slow_ms, STALE_MS) &&
           !is_recent(w, h->truth.elected_ms, earlier(12000, 4 * w->block_time_ms)) &&
           (timestamp_ms + h->options.unsafe_interval_ms < world_true_ms(w) ||
            is_recent(w, w->truth.stale_ms, STALE_MS));
}

/* Two members notice at different times that a third has failed or returned. */
static bool has_just_changed(const struct host *h)
{
    const struct host_truth *t = &h->truth;
    const bool is_down = (t->flaws & FLAW(CONSENSUS)) != 0;
    return is_recent(h->world, is_down ? t->since_ms[FLAW_CONSENSUS] : t->last_ms[FLAW_CONSENSUS], STALE_MS);
}

/* The target reaches a possible sequencer that the leader does not, so it need not be able to sequence itself. */
static bool is_intermediary(const struct host *from, const struct host *to)
{
    const struct world *w = from->world;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (h != to && !h->witness && (is_recent(w, from->truth.cut_ms[h->index], STALE_MS) || has_just_changed(h)) &&
            (world_is_connected(w, to->index, h->index) || is_recent(w, w->truth.fault_ms, STALE_MS)))
            return true;
    return false;
}

/* Its blocks may be on time, but users gain nothing from them, as in a stall. */
static bool builds_orphaned_blocks(const struct host *h)
{
    const struct world *w = h->world;
    return !block_is_good(w, w->chain_head) && !is_recent(w, h->truth.elected_ms, STALE_MS - LATE_SLACK_MS);
}

static void check_target(const struct host *from, const struct host *to)
{
    struct world *w = from->world;
    if (is_recent(w, truth_last_ms(from, FLAW(WORKER) | FLAW(CONSENSUS)), STALE_MS))
        return; /* it may have stood still since it chose */
    /* A new healthd must find out anew that op-node does not answer. */
    bool is_unchecked = !to->witness && is_recent(w, to->truth.last_ms[FLAW_WORKER], STALE_MS);
    unsigned plain = is_unchecked ? FLAWS_PLAIN & ~FLAW(GONE) : FLAWS_PLAIN;
    if (is_intermediary(from, to))
        plain &= FLAW(CONSENSUS);
    /* And a new consensus worker, that its disk hangs. */
    if (to->cons.up && is_recent(w, to->truth.consensus_start_ms, STALE_MS))
        plain &= ~FLAW(CONSENSUS);
    for (unsigned flaw = 0; flaw < FLAW_COUNT; flaw++)
        if ((to->truth.flaws & plain & 1U << flaw) != 0 && !is_recent(w, to->truth.since_ms[flaw], STALE_MS))
            world_fail(w, "%s hands over to %s, which has had %s for %" PRIu64 " ms", from->options.server_id,
                       to->options.server_id, truth_name_flaw((enum flaw)flaw), w->now_ms - to->truth.since_ms[flaw]);
}

/* Nobody can know who is better in a stall, so each voter gets one attempt in each round. */
static void check_rate(const struct host *from)
{
    struct world *w = from->world;
    struct truth *t = &w->truth;
    const uint64_t lasted_ms = w->now_ms - later(t->trouble_ms, t->fault_ms), rounds = 1 + lasted_ms / BACKOFF_MS;
    if (t->transfer_ms < t->fault_ms)
        t->trouble_transfers = 0;
    t->transfer_ms = w->now_ms;
    /* A round ends with the return of the best voter. Raft may also elect a voter that only passes leadership on.
     * Each voter's repair may become visible after the last fault, and earns an attempt, which ends with a transfer. */
    if (++t->trouble_transfers > rounds * (world_count_voters(w) + 1) + UINT64_C(2) * world_count_voters(w))
        world_fail(w, "%" PRIu64 " handovers within %" PRIu64 " ms, and none has helped: %s", t->trouble_transfers,
                   lasted_ms, w->playing);
}

/* A leader counts from its last commit. op-node may hear of that much later. */
static bool is_overdue(const struct world *w)
{
    return w->now_ms + LATE_SLACK_MS >= earlier(w->truth.committed_ms, w->last_acked_ms) + deadline_normal_ms(w);
}

void check_transfer_note_commit(struct world *w)
{
    if (is_overdue(w))
        w->truth.overdue_ms = w->now_ms;
    if (w->blocks[w->last_acked].slot_ms / 1000 * 1000 + w->hosts[0].options.unsafe_interval_ms < world_true_ms(w))
        w->truth.stale_ms = w->now_ms;
    if (w->now_ms > w->truth.committed_ms + w->block_time_ms + LATE_SLACK_MS) {
        w->truth.slow_block.from_ms = w->truth.committed_ms;
        w->truth.slow_block.to_ms = w->now_ms;
    }
    w->truth.committed_ms = w->now_ms;
}

void check_transfer(struct host *from, const struct host *to)
{
    struct world *w = from->world;
    const struct truth *t = &w->truth;
    if (!from->cons.up || from->leaving || is_recent(w, from->truth.asked_ms, ORDER_MS) ||
        core_view(&from->node->core).state != RAFT_ROLE_LEADER)
        return;
    truth_look(w);
    uint64_t term = core_view(&from->node->core).term;
    bool has_committed = t->sequencer == from && t->sequencer_term == term;
    /* A late block may still come while op-node is being stopped. */
    uint64_t late_ms = is_overdue(w) ? w->now_ms : later(t->late_ms, t->overdue_ms);
    bool is_late = is_recent(w, late_ms, late_ms > t->sequencer_since_ms ? STALE_MS : LATE_SLACK_MS);
    bool is_held = (from->truth.flaws & FLAW(HELD)) != 0 && (to == NULL || (to->truth.flaws & FLAW(HELD)) != 0);
    bool is_preferred = !has_committed && to != NULL && to->options.raft_priority > from->options.raft_priority;
    bool is_suspected =
        from->truth.suspected_until_ms > w->now_ms || falls_behind(from) || builds_orphaned_blocks(from);
    if (to != NULL)
        check_target(from, to);
    if (!is_worse(from, to, has_committed) && !is_preferred && !is_suspected && (!is_late || is_held))
        world_fail(w, "%s %s, and hands over to a node that is no better: %s", from->options.server_id,
                   is_held         ? "is at its limit on the safe lag"
                   : has_committed ? "commits blocks on time"
                                   : "has not tried",
                   w->playing);
    /* The only follower drops gossip because of its own hidden fault. Trying it costs one more failover. */
    if (from->truth.suspected_until_ms > w->now_ms && to != NULL && (to->truth.flaws & FLAW(CLOCK)) != 0)
        truth_note_accident(w);
    if (from->truth.suspected_until_ms > w->now_ms)
        w->truth.is_trying_publishers = true;
    if (from->truth.handed_term != term) {
        check_rate(from);
        deadline_note_transfer(from);
    }
    from->truth.handed_term = term;
}
