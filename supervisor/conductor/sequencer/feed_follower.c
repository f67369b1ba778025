/* Gives a follower's op-node the blocks that gossip does not bring, so that its node can lead at any time.
 *
 * op-node gets only blocks that the leader has acknowledged, as it would by gossip. A block that is merely committed
 * may still be replaced, and op-node would not leave it again.
 *
 * A leader's op-node that cannot leave doomed blocks by itself gets the last good one in the same way. */
#include "supervisor/conductor/sequencer/sequencer_internal.h"

#include "shared/base/log.h"
#include "supervisor/conductor/decide/course.h"

static bool can_take_blocks(const struct sequencer *q)
{
    const struct facts *f = q->facts;
    const struct msg_health *h = &f->node.health;
    bool has_head = !block_id_equal(&h->unsafe_head, &(struct block_id){0}); /* it may be the genesis block */
    return f->node.sequencer == SEQUENCER_IDLE && q->step == WORK_NONE && f->node.is_checked &&
           op_node_answers(&f->node) && facts_ownership(f).reason == READY_OK && facts_may_command(f) &&
           (op_node_needs_blocks(&f->node) || (has_head && h->el_syncing != NODE_YES)) && facts_can_catch_up(f);
}

/* The newest block that op-node may get now; all zero: none. */
static struct block_id find_newest(const struct sequencer *q)
{
    const struct facts *f = q->facts;
    const struct page_server *leader = cluster_find_member(&f->cluster, f->cluster.last.leader_id);
    bool is_left_alone = facts_is_left_alone(f) || f->orders.is_shutting_down;
    if (is_left_alone || !can_take_blocks(q))
        return (struct block_id){0};
    if (sequencer_leads(q) && course_of(f).may_go_back)
        return f->cluster.view.last_good;
    if (!cluster_is_led_elsewhere(&f->cluster) || leader == NULL || leader->record_age_ms > RECORD_MAX_AGE_MS ||
        !course_gives_blocks(course_of(f).way) || leader->record.reason == READY_COMPARING)
        return (struct block_id){0};
    /* The leader's report is late. A client that takes any block would go back to it, and miss the next one again. */
    return op_node_has(&f->node, HABIT_TAKES_ANY) ? f->cluster.view.head : leader->record.acknowledged;
}

static bool has_gossip_failed(const struct sequencer *q)
{
    const struct facts *f = q->facts;
    const struct feed *feed = &q->feed;
    if (bring_is_needed(q)) /* gossip cannot mend that */
        return true;
    if (feed->try_gossip_ns == 0) /* op-node's known head may be a second old, so only a later check counts */
        return f->node.health.checked_mono_ns >= feed->awaited_ns + LIMIT_GOSSIP_MS * MS_NS;
    return f->now_ns < feed->try_gossip_ns || f->now_ns >= feed->awaited_ns + LIMIT_GOSSIP_MS * MS_NS;
}

void feed_on_time(struct sequencer *q)
{
    const struct facts *f = q->facts;
    struct feed *feed = &q->feed;
    const struct block_id *has = &f->node.health.unsafe_head, newest = find_newest(q);
    if (!block_id_equal(&feed->posted_above, has)) /* op-node has moved on */
        feed->posted_above = (struct block_id){0};
    bool has_awaited = !bring_is_needed(q) && has->number >= feed->awaited.number;
    if (feed->awaited.number != 0 && has_awaited)
        feed->failures = 0;
    if (has_awaited || bring_is_needed(q) || newest.number < feed->awaited.number) {
        feed->awaited = newest;
        feed->awaited_ns = f->now_ns;
    }
    if (feed->awaited.number == 0 || (!bring_is_needed(q) && has->number >= feed->awaited.number) ||
        f->cluster.view.head.number < feed->awaited.number || f->now_ns < feed->not_before_ns || !has_gossip_failed(q))
        return;
    const struct msg_export body = {.above_number = bring_above(q, feed->awaited.number, feed->failures),
                                    .up_to = op_node_has(&f->node, HABIT_TAKES_ANY) ? newest : feed->awaited,
                                    .deadline_mono_ns = sequencer_after(q, PACE_ANSWER_MS),
                                    .is_local = 1};
    feed->request_id = ++q->request_count;
    feed->not_before_ns = body.deadline_mono_ns; /* in case no answer comes */
    (void)sequencer_send(q, ROLE_CONSENSUS, MSG_EXPORT, feed->request_id, &body, -1);
}

bool feed_on_export_result(struct sequencer *q, const struct chan_msg *msg)
{
    const struct facts *f = q->facts;
    struct feed *feed = &q->feed;
    const struct msg_export_result *res = msg->body;
    struct msg_node_cmd cmd = bring_command(q, NODE_CMD_FOLLOW, LIMIT_FOLLOW_MS);
    cmd.head_valid = res->head_valid;
    cmd.head = res->head;
    cmd.record_count = res->record_count;
    if (feed->request_id == 0 || msg->request_id != feed->request_id)
        return false;
    if (res->rc != 0 || msg->fd < 0 || find_newest(q).number < res->head.number) {
        feed->awaited = (struct block_id){0};
        return true;
    }
    if (!block_id_equal(&feed->posted_above, &f->node.health.unsafe_head)) {
        feed->posted_above = f->node.health.unsafe_head;
        feed->posted_ns = f->now_ns;
        feed->posted_l1 = f->node.health.derived_l1;
    }
    feed->posted_from = f->node.health.unsafe_head.number;
    feed->not_before_ns = cmd.deadline_mono_ns + PACE_ANSWER_MS * MS_NS;
    (void)sequencer_send(q, ROLE_HEALTHD, MSG_NODE_CMD, feed->request_id, &cmd, msg->fd);
    return true;
}

void feed_on_result(struct sequencer *q, const struct msg_node_result *res)
{
    struct feed *feed = &q->feed;
    bool has_moved = res->head.number > feed->posted_from; /* a client may need longer for many blocks */
    if (has_moved && res->rc != NODE_BAD_HASH && !bring_is_needed(q))
        feed->failures = 0;
    if (res->rc != NODE_TIMEOUT && res->rc != NODE_STUCK) /* it took them, or did not even look at them */
        feed->posted_above = (struct block_id){0};
    if (res->rc != NODE_OK && res->rc != NODE_AHEAD) {
        feed->not_before_ns = sequencer_after(q, limit_backoff_ms(++feed->failures, LIMIT_RETRY_MS, LIMIT_FOLLOW_MS));
        return;
    }
    /* Until healthd and consensus have looked again, the need seems to remain. */
    feed->not_before_ns = bring_is_needed(q) ? sequencer_after(q, PACE_REPORT_MS) : 0;
    if (res->posted_count == 0 || res->rc == NODE_AHEAD) {
        feed->try_gossip_ns = 0;
    } else if (q->facts->now_ns >= feed->try_gossip_ns) {
        /* If the conductor were always faster, it would never learn that gossip works again. */
        feed->try_gossip_ns = sequencer_after(q, LIMIT_NOTICE_MS);
        LOG_WARN("op-node is not receiving blocks over P2P in time; replaying them from consensus. If this repeats, "
                 "check its peers",
                 LOG_U("number", res->head.number));
    }
}

void feed_cancel(struct sequencer *q)
{
    q->feed = (struct feed){.try_gossip_ns = q->feed.try_gossip_ns};
}

bool feed_is_refused(const struct sequencer *q)
{
    const struct facts *f = q->facts;
    const struct msg_health *h = &f->node.health;
    return h->unsafe_head.number != 0 && block_id_equal(&h->unsafe_head, &q->feed.posted_above) &&
           h->checked_mono_ns >= q->feed.posted_ns + LIMIT_TAKE_MS * MS_NS && h->derived_l1 > q->feed.posted_l1 &&
           f->cluster.last.head.number > h->unsafe_head.number && h->el_syncing != NODE_YES &&
           op_node_answers(&f->node) && op_node_is_well_but_old(&f->node);
}
