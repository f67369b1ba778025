/* Replays the committed blocks that gossip does not deliver, so that a follower can take over at any time.
 * decide/plan.h sets the newest block that op-node may get. A replay has two steps: consensus exports the payloads
 * (MSG_EXPORT), and healthd posts them to op-node (NODE_CMD_FOLLOW). It runs outside the state table of
 * sequencer_states.h. */
#include "supervisor/conductor/sequencer/sequencer_internal.h"

#include "shared/base/log.h"
#include "shared/base/min_max.h"

/* Payloads double in JSON, and op-node's RPC accepts 5 MiB. */
#define LARGE_EXPORT_BYTES ((uint64_t)2 << 20)

void replay_watch_gossip(struct sequencer *q)
{
    const struct facts *f = q->facts;
    const uint64_t number = f->node.health.unsafe_head.number;
    if (!facts_judges_gossip(f))
        return;
    /* A head that op-node has derived from L1 says nothing about gossip. */
    const bool is_derived = number <= max_u64(f->node.health.safe_head.number, f->node.health.local_safe_head.number);
    if (q->gossip.term != f->cluster.last.term)
        gossip_reset(&q->gossip, &f->cluster);
    else if (!f->node.is_checked || !op_node_answers(&f->node))
        gossip_on_silence(&q->gossip, &f->cluster);
    else if (number > q->replay.target && !is_derived)
        gossip_on_head(&q->gossip, number, f->now_ns);
    else if (is_derived)
        gossip_on_derived_head(&q->gossip, number);
}

static bool is_overdue(const struct sequencer *q)
{
    const struct facts *f = q->facts;
    const struct replay *replay = &q->replay;
    if (f->node.health.unsafe_head.number >= replay->awaited.number)
        return false;
    /* A replica does not wait for gossip, because it must have a missing block before the next one arrives. The nodes
     * behind it then ask its execution client for the parent, and op-geth disconnects for 35 s from a peer that lacks
     * it. healthd posts nothing if op-node has the block by now. A block that is too large to post is the exception,
     * because its import through the Engine API restarts op-node. */
    if (!facts_judges_gossip(f) && !replay->awaits_large)
        return true;
    /* A block is replayed if gossip has not delivered it within gossip_wait_ns(). The last reported head of op-node may
     * be a second old, however, so op-node may already have the block. While gossip has been delivering every block,
     * the block therefore counts as missing only if a health check made after the wait shows that. Once gossip has
     * missed a block, the end of the wait is enough. */
    const uint64_t seen_ns = q->gossip.misses == 0 ? f->node.health.checked_mono_ns : f->now_ns;
    return seen_ns >= replay->awaited_ns + gossip_wait_ns(&q->gossip, f->progress.interval_ns, f->now_ns);
}

/* Returns the newest block that a replay should deliver. q->plan.replay_to is the newest block that op-node may be
 * sent. From it, this function also updates the block that gossip is expected to deliver (`awaited`), and the newest
 * block that consensus can export (`applied`). */
static const struct block_id *update_replay_target(struct sequencer *q)
{
    const struct facts *f = q->facts;
    struct replay *replay = &q->replay;
    const struct block_id *node_head = &f->node.health.unsafe_head, *planned = &q->plan.replay_to;

    /* `posted_above` is the head that op-node had when blocks were replayed to it. If the head has changed since,
     * op-node is not rejecting those blocks. */
    if (!block_id_equal(&replay->posted_above, node_head))
        replay->posted_above = (struct block_id){0};

    /* An election suspends replay. It does not restart the wait for a block that op-node still lacks. */
    const struct page_server *leader = cluster_member_or_blank(&f->cluster, f->cluster.last.leader_id);
    if (planned->number == 0 && leader->report.acknowledged.number == 0)
        return planned;
    const bool has_awaited_block = node_head->number >= replay->awaited.number;
    if (has_awaited_block || missing_blocks_head_is_unusable(q) || planned->number < replay->awaited.number) {
        replay->awaited = *planned;
        replay->awaited_ns = f->now_ns;
        replay->awaits_large = false;
    }
    /* Consensus can export only blocks that this node has applied. The leader's status report can name a block that is
     * not applied here yet, and always does so if this node's disk is slow. */
    if (f->cluster.view.head.number >= planned->number)
        replay->applied = *planned;
    return replay->applied.number > replay->awaited.number ? &replay->applied : &replay->awaited;
}

void replay_on_time(struct sequencer *q)
{
    const struct facts *f = q->facts;
    struct replay *replay = &q->replay;
    const struct block_id *newest = update_replay_target(q);

    if (newest->number == 0 || f->cluster.view.head.number < newest->number || f->now_ns < replay->not_before_ns)
        return;
    if (!missing_blocks_head_is_unusable(q) && !is_overdue(q))
        return;

    const struct msg_export body = {.above_number = missing_blocks_above(q, newest->number, replay->failures),
                                    .up_to = *newest,
                                    .deadline_mono_ns = sequencer_after(q, LIMIT_RESPONSE_MS),
                                    .is_local = 1};
    replay->request_id = ++q->request_count;
    /* If consensus does not answer by the request's deadline, the export is requested again. */
    replay->not_before_ns = body.deadline_mono_ns;
    (void)sequencer_send(q, ROLE_CONSENSUS, MSG_EXPORT, replay->request_id, &body, -1);
}

static enum replay_kind classify_replay(const struct sequencer *q, const struct msg_export_result *res)
{
    const struct facts *f = q->facts;
    const uint64_t waited_ms = (f->now_ns - q->replay.awaited_ns) / MS_NS;
    const uint64_t chain_ms = saturating_sub(res->record_count, 1) * f->timing.intervals.block_ms;

    /* A partial export counts as a backlog only if it holds the maximum number of blocks. A few large blocks can also
     * fill an export, and those must still count as missed by gossip. */
    if (res->is_partial != 0 && res->record_count >= EXPORT_BLOCKS_MAX)
        return REPLAY_BACKLOG;
    return chain_ms > 2 * waited_ms + LIMIT_BURST_MS ? REPLAY_BURST : REPLAY_CURRENT;
}

void replay_on_export_result(struct sequencer *q, const struct chan_msg *msg)
{
    const struct facts *f = q->facts;
    struct replay *replay = &q->replay;
    const struct msg_export_result *res = msg->body;
    struct msg_node_cmd cmd = sequencer_make_command(q, NODE_CMD_FOLLOW, LIMIT_CLIENT_MS);
    cmd.head_valid = res->head_valid;
    cmd.head = res->head;
    cmd.record_count = res->record_count;
    if (res->rc != 0 || msg->fd < 0) {
        replay->awaited = (struct block_id){0};
        return;
    }
    replay->awaits_large = res->total_bytes > LARGE_EXPORT_BYTES;
    const bool is_early =
        !facts_judges_gossip(f) && replay->awaits_large && !missing_blocks_head_is_unusable(q) && !is_overdue(q);
    /* The plan may also have changed during the export, as in an election. The blocks are still overdue once it allows
     * them. */
    if (is_early || q->plan.replay_to.number < res->head.number) {
        replay->not_before_ns = 0;
        return;
    }
    if (!block_id_equal(&replay->posted_above, &f->node.health.unsafe_head)) {
        replay->posted_above = f->node.health.unsafe_head;
        replay->posted_ns = f->now_ns;
        replay->posted_l1 = f->node.health.derived_l1;
    }
    replay->target = res->head.number;
    replay->kind = classify_replay(q, res);
    replay->posted_from = f->node.health.unsafe_head.number;
    replay->not_before_ns = cmd.deadline_mono_ns + LIMIT_RESPONSE_MS * MS_NS;
    (void)sequencer_send(q, ROLE_HEALTHD, MSG_NODE_CMD, replay->request_id, &cmd, msg->fd);
}

static void note_gossip(struct sequencer *q, const struct msg_node_result *res)
{
    const struct facts *f = q->facts;
    const uint64_t now_s = facts_cluster_wall_ms(f) / 1000, probe_ns = q->gossip.probe_ns;
    const bool is_fresh = now_s <= f->node.health.unsafe_timestamp + LIMIT_FRESH_MS / 1000;
    gossip_on_replay(&q->gossip, res, q->replay.target, is_fresh ? q->replay.kind : REPLAY_BACKLOG, f->now_ns);
    if (probe_ns <= f->now_ns && q->gossip.probe_ns > f->now_ns)
        LOG_WARN("op-node is not receiving blocks over P2P in time; replaying them from consensus. If this repeats, "
                 "check its peers and the leader's signer",
                 LOG_U("number", res->head.number));
}

void replay_on_result(struct sequencer *q, const struct msg_node_result *res)
{
    struct replay *replay = &q->replay;
    /* A rise of op-node's head resets the backoff even if the replay has failed, because a replay of many blocks may
     * time out although op-node imports them. */
    bool has_moved = res->head.number > replay->posted_from;
    if (facts_judges_gossip(q->facts))
        note_gossip(q, res);
    if (has_moved && res->rc != NODE_BAD_HASH && !missing_blocks_head_is_unusable(q))
        replay->failures = 0;
    /* While `posted_above` is set, op-node is suspected of rejecting the replayed blocks. Only NODE_TIMEOUT and
     * NODE_STUCK suggest that. With any other result, op-node imported the blocks or never examined them. */
    if (res->rc != NODE_TIMEOUT && res->rc != NODE_STUCK)
        replay->posted_above = (struct block_id){0};
    if (res->rc != NODE_OK && res->rc != NODE_AHEAD) {
        replay->not_before_ns =
            sequencer_after(q, limit_backoff_ms(++replay->failures, LIMIT_RETRY_MS, LIMIT_CLIENT_MS));
        return;
    }
    /* If op-node had no usable head before this replay, it appears to have none until healthd and consensus have seen
     * its new head. The next replay is delayed by one report interval to give them that time. */
    replay->not_before_ns = missing_blocks_head_is_unusable(q) ? sequencer_after(q, LIMIT_REPORT_INTERVAL_MS) : 0;
    q->replayed_total += res->posted_count;
}

void replay_cancel(struct sequencer *q)
{
    q->replay = (struct replay){0};
    gossip_reset(&q->gossip, &q->facts->cluster);
}

bool replay_is_rejected(const struct sequencer *q)
{
    const struct facts *f = q->facts;
    const struct msg_health *h = &f->node.health;
    const bool has_not_moved = h->unsafe_head.number != 0 && block_id_equal(&h->unsafe_head, &q->replay.posted_above);
    const bool has_had_time = h->checked_mono_ns >= q->replay.posted_ns + LIMIT_IMPORT_MS * MS_NS;
    const bool is_deriving = h->derived_l1 > q->replay.posted_l1;
    return has_not_moved && has_had_time && is_deriving && f->cluster.last.head.number > h->unsafe_head.number;
}
