#include "supervisor/conductor/record_holes.h"

#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "supervisor/conductor/conductor_internal.h"

#include <string.h>

/* An op-node that is still importing a gossiped block looks as if it lacked that block. So a replay shows nothing if
 * its blocks took longer to import than gossip was given. Nor does it if op-node is working through many blocks. */
static bool shows_missed_gossip(const struct conductor *c, const struct msg_node_result *result)
{
    const struct replay *replay = &c->sequencer.replay;
    const bool is_imported = result->rc == NODE_OK || result->rc == NODE_AHEAD;
    const bool is_quick = result->duration_us / result->posted_count < LIMIT_GOSSIP_MS * 1000;
    const bool has_stood_still = c->facts.node.moved_ns <= replay->awaited_ns;
    /* After a halt, the sequencer builds the missed blocks faster than a busy op-node imports them. A block that is
     * older than op-node's standstill explains is one of those. */
    const uint64_t age_ms = incidents_find_block_age_ms(c, replay->target + 1 - result->posted_count);
    const bool is_catching_up = age_ms > (c->facts.now_ns - c->facts.node.moved_ns) / MS_NS + LIMIT_BURST_MS;
    return facts_judges_gossip(&c->facts) && is_imported && is_quick && !is_catching_up &&
           (replay->kind == REPLAY_CURRENT || has_stood_still);
}

void record_holes_on_replay(struct conductor *c, const struct msg_node_result *result)
{
    const struct replay *replay = &c->sequencer.replay;
    if (result->posted_count == 0 || result->posted_count > replay->target)
        return;
    holes_on_replay(&c->holes, replay->target + 1 - result->posted_count, replay->target,
                    shows_missed_gossip(c, result));
}

void record_holes_on_start(struct conductor *c, const struct msg_node_result *result)
{
    const uint64_t last = result->head.number;
    /* A new leader does not wait for gossip. After a planned transfer, its predecessor is still publishing the last
     * block. */
    if (result->posted_count != 0 && result->posted_count <= last)
        holes_on_takeover(&c->holes, last + 1 - result->posted_count, last, cause_is_failure(&c->incidents.elected));
}

static void watch_op_node(struct conductor *c)
{
    const struct facts *f = &c->facts;
    const struct msg_health *h = &f->node.health;
    const uint64_t number = h->unsafe_head.number, head = f->cluster.view.head.number;
    /* On a fast chain, op-node jumps past the replayed blocks with the gossiped ones that it has queued. Until the
     * replay's result says which blocks were posted, the hole would be reported to the leader as received. */
    const bool is_replaying = f->now_ns < c->sequencer.replay.not_before_ns;

    /* The commit of one more block can succeed after this node has lost leadership. */
    if (cluster_is_led_here(&f->cluster) && f->node.sequencer > SEQUENCER_IDLE)
        holes_on_own_blocks(&c->holes, head + 1);
    else if (!f->node.is_checked || !op_node_answers(&f->node) || facts_is_shadowing(f))
        holes_on_unobserved(&c->holes, head);
    else if (number <= max_u64(h->safe_head.number, h->local_safe_head.number))
        holes_on_unobserved(&c->holes, number);
    else if (number > c->sequencer.replay.target && !is_replaying && !cluster_is_led_here(&f->cluster))
        holes_on_head(&c->holes, number);
}

static void watch_own_blocks(struct conductor *c)
{
    const struct page_consensus *view = &c->facts.cluster.view;
    const uint64_t first = max_u64(c->holes.head + 1, view->built_first);
    const bool is_own = cluster_is_led_here(&c->facts.cluster) && view->built_term == view->term;
    if (!c->facts.cluster.view_valid)
        return;
    if (is_own && first <= view->head.number && incidents_find_block_age_ms(c, first) > LIMIT_GOSSIP_AGE_MS)
        holes_on_old_blocks(&c->holes, first, view->head.number);
    c->holes.head = view->head.number;
}

static void put_hole(struct conductor *c, enum event_kind kind, struct hole hole)
{
    struct event_record r = event_record_make(kind, "", "");
    r.count = hole.first;
    r.last_number = hole.last;
    events_put(c, &r);
}

void record_holes(struct conductor *c)
{
    const struct known_cluster *k = &c->facts.cluster;
    struct hole_report others[CLUSTER_SERVERS_MAX];
    unsigned count = 0;
    watch_op_node(c);
    watch_own_blocks(c);
    /* Replicas count here, because a block that gossip has brought to one of them is no hole. */
    for (const struct page_server *s = k->view.servers; s < k->view.servers + k->view.server_count; s++)
        if (strcmp(s->id, k->self_id) != 0 && s->report_age_ms <= LIMIT_REPORT_AGE_MS &&
            s->report.reason != READY_OTHER_CHAIN)
            others[count++] = s->report.holes;
    const struct hole_news news =
        holes_judge(&c->holes, others, count, k->view.head.number, cluster_is_led_here(k), c->facts.now_ns);
    if (news.ended.first != 0)
        put_hole(c, RECORDED_HOLE_END, news.ended);
    if (news.found.first == 0)
        return;

    put_hole(c, RECORDED_HOLE, news.found);
    c->status.holes_total++;
    LOG_WARN("No follower has received a committed block by gossip. Nodes without a conductor stall until they get it "
             "from an execution peer or from L1",
             LOG_U("number", news.found.first));
}
