#include "supervisor/conductor/sequencer/feed_follower.h"

#include "shared/base/log.h"
#include "supervisor/conductor/conductor_internal.h"

/* How long gossip has to bring a block, and op-node to execute it. */
#define GOSSIP_NS (700 * MS_NS)
/* If the conductor is always faster, it never learns that gossip works again. So it lets gossip go first this often. */
#define TRY_GOSSIP_NS (30000 * MS_NS)
#define EXPORT_TIMEOUT_NS (1000 * MS_NS)
#define FOLLOW_TIMEOUT_NS (3000 * MS_NS)
#define BACKOFF_MAX_MS 4000
/* How long op-node has to take a block. Generous, because consensus may give up a block that most op-nodes refuse. */
#define TAKE_NS (6000 * MS_NS)

static bool can_take_blocks(const struct conductor *c)
{
    const struct msg_health *h = &c->node.health;
    bool has_head = !block_id_equal(&h->unsafe_head, &(struct block_id){0}); /* it may be the genesis block */
    return c->sequencer.state == SEQUENCER_IDLE && c->sequencer.work == WORK_NONE && c->node.is_checked &&
           op_node_answers(c) && op_node_ownership(c).reason == READY_OK && op_node_takes_commands(c) && has_head &&
           h->el_syncing != NODE_YES && readiness_can_catch_up(c);
}

/* The newest block that op-node may get now; all zero: none. */
static struct block_id find_newest(const struct conductor *c)
{
    const struct page_server *leader = conductor_find_member(c, c->lead.last.leader_id);
    bool is_left_alone = c->operators.pause != PAUSE_NONE || c->operators.stopped || c->is_shutting_down;
    if (is_left_alone || !leadership_is_elsewhere(c) || leader == NULL || leader->record_age_ms > RECORD_MAX_AGE_MS ||
        !can_take_blocks(c) || decide_course(c).way != WAY_JOIN || leader->record.reason == READY_COMPARING)
        return (struct block_id){0};
    return leader->record.acknowledged;
}

static bool has_gossip_failed(const struct conductor *c)
{
    const struct feed *f = &c->feed;
    if (f->try_gossip_ns == 0) /* op-node's known head may be a second old, so only a later check counts */
        return c->node.health.checked_mono_ns >= f->awaited_ns + GOSSIP_NS;
    return c->now_ns < f->try_gossip_ns || c->now_ns >= f->awaited_ns + GOSSIP_NS;
}

void feed_on_time(struct conductor *c)
{
    struct feed *f = &c->feed;
    const struct block_id *has = &c->node.health.unsafe_head, newest = find_newest(c);
    if (!block_id_equal(&f->posted_above, has)) /* op-node has moved on */
        f->posted_above = (struct block_id){0};
    if (f->awaited.number != 0 && has->number >= f->awaited.number)
        f->failures = 0;
    if (has->number >= f->awaited.number || newest.number < f->awaited.number) {
        f->awaited = newest;
        f->awaited_ns = c->now_ns;
    }
    if (has->number >= f->awaited.number || c->view.head.number < f->awaited.number || c->now_ns < f->not_before_ns ||
        !has_gossip_failed(c))
        return;
    const struct msg_export body = {.above_number = has->number,
                                    .up_to = f->awaited,
                                    .deadline_mono_ns = c->now_ns + EXPORT_TIMEOUT_NS,
                                    .is_local = 1};
    f->request_id = c->next_request_id++;
    f->not_before_ns = body.deadline_mono_ns; /* in case no answer comes */
    (void)conductor_send(c, ROLE_CONSENSUS, MSG_EXPORT, f->request_id, &body, -1);
}

bool feed_on_export_result(struct conductor *c, const struct chan_msg *msg)
{
    struct feed *f = &c->feed;
    const struct msg_export_result *res = msg->body;
    const struct msg_node_cmd cmd = {.verb = NODE_CMD_FOLLOW,
                                     .head_valid = res->head_valid,
                                     .head = res->head,
                                     .deadline_mono_ns = c->now_ns + FOLLOW_TIMEOUT_NS,
                                     .record_count = res->record_count,
                                     .left_count = c->node.health.left_count};
    if (f->request_id == 0 || msg->request_id != f->request_id)
        return false;
    if (res->rc != 0 || msg->fd < 0 || find_newest(c).number < res->head.number) {
        f->awaited = (struct block_id){0};
        return true;
    }
    if (!block_id_equal(&f->posted_above, &c->node.health.unsafe_head)) {
        f->posted_above = c->node.health.unsafe_head;
        f->posted_ns = c->now_ns;
        f->posted_l1 = c->node.health.derived_l1;
    }
    f->posted_from = c->node.health.unsafe_head.number;
    f->not_before_ns = cmd.deadline_mono_ns + EXPORT_TIMEOUT_NS;
    (void)conductor_send(c, ROLE_HEALTHD, MSG_NODE_CMD, f->request_id, &cmd, msg->fd);
    return true;
}

void feed_on_result(struct conductor *c, const struct msg_node_result *res)
{
    struct feed *f = &c->feed;
    bool has_moved = res->head.number > f->posted_from; /* a client may need longer for many blocks */
    if (has_moved && res->rc != NODE_BAD_HASH)
        f->failures = 0;
    if (res->rc != NODE_TIMEOUT) /* it took them, or did not even look at them */
        f->posted_above = (struct block_id){0};
    if (res->rc != NODE_OK && res->rc != NODE_AHEAD) {
        f->not_before_ns = c->now_ns + decide_backoff_ms(++f->failures, BACKOFF_MAX_MS) * MS_NS;
        return;
    }
    f->not_before_ns = 0;
    if (res->posted_count == 0 || res->rc == NODE_AHEAD) {
        f->try_gossip_ns = 0;
    } else if (c->now_ns >= f->try_gossip_ns) {
        f->try_gossip_ns = c->now_ns + TRY_GOSSIP_NS;
        LOG_WARN(
            "op-node does not get blocks in time, so it gets them from consensus. If this repeats, check its peers",
            LOG_U("number", res->head.number));
    }
}

void feed_cancel(struct conductor *c)
{
    c->feed = (struct feed){.try_gossip_ns = c->feed.try_gossip_ns};
}

bool feed_is_refused(const struct conductor *c)
{
    const struct msg_health *h = &c->node.health;
    return h->unsafe_head.number != 0 && block_id_equal(&h->unsafe_head, &c->feed.posted_above) &&
           h->checked_mono_ns >= c->feed.posted_ns + TAKE_NS && h->derived_l1 > c->feed.posted_l1 &&
           c->lead.last.head.number > h->unsafe_head.number && h->el_syncing != NODE_YES && op_node_answers(c) &&
           (c->node.is_healthy || h->only_old_head);
}
