/* Reports this node's state: on the status page, and in the record that its peers get. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/log.h"

#include <stdio.h>
#include <string.h>

#define RECORD_INTERVAL_NS (200 * MS_NS)
/* So many blocks may be on their way to op-node. To catch up with more could cost a slot. */
#define PRIORITY_LAG_MAX_BLOCKS 2

/* The eight states of the Go op-conductor, and their names in its log. */
static unsigned find_state(const struct page_supervisor *s, char *ret_text, size_t size)
{
    const char *const word[] = {"false", "true"};
    bool is_active = s->active == NODE_YES;

    snprintf(ret_text, size, "leader: %s, healthy: %s, active: %s", word[s->leader], word[s->healthy], word[is_active]);
    return (unsigned)(s->leader * 4 + s->healthy * 2 + is_active);
}

static void note_state(struct conductor *c)
{
    char before_text[64], now_text[64];
    unsigned before = find_state(&c->report.last, before_text, sizeof before_text);
    unsigned now = find_state(&c->status, now_text, sizeof now_text);
    if (now == before)
        return;
    LOG_INFO("state changed", LOG_S("server", c->opts->server_id), LOG_S("prev_state", before_text),
             LOG_S("new_state", now_text));
    c->status.state_changes_total[now]++;
}

void report_page(struct conductor *c)
{
    struct page_supervisor *s = &c->status;
    s->paused = c->operators.pause != PAUSE_NONE;
    s->stopped = c->operators.stopped;
    s->overridden = c->operators.overridden;
    s->node_managed = conductor_manages_node(c);
    s->shutting_down = c->is_shutting_down;
    s->lets_go = (c->sequencer.work == WORK_STOP || c->sequencer.work == WORK_STOP_FIRST) && leadership_is_ours(c) &&
                 c->permit.state != PERMIT_HELD;
    s->leader = leadership_is_ours(c);
    /* Like in the Go op-conductor, op-node counts as healthy before its first check, but not after it has exited. */
    s->healthy =
        c->node.is_checked ? c->node.is_healthy : c->node.incarnation == 0 || c->sequencer.state != SEQUENCER_DOWN;
    s->active = sequencer_as_told(c->sequencer.state);
    s->ready_reason = readiness_for_people(c);
    if (memcmp(s, &c->report.last, sizeof *s) == 0)
        return;
    note_state(c);
    c->report.last = *s;
    c->io.publish(c->io.ctx, s);
}

void report_record(struct conductor *c)
{
    struct msg_self_record r = {
        .reason = readiness_for_peers(c),
        .paused = c->operators.pause != PAUSE_NONE,
        .sequencing = c->sequencer.state == SEQUENCER_RUNS,
        .health_unknown = c->now_ns >= readiness_expires_ns(c),
        .unsafe_head = c->node.health.unsafe_head,
        .wall_ms = c->report.record.wall_ms,
        .unsafe_origin = c->node.health.unsafe_origin,
        .safe_head = c->node.health.safe_head,
    };
    place_report(&c->place, &c->node.health, &r);
    if (r.reason == READY_OK && c->node.lag_blocks <= PRIORITY_LAG_MAX_BLOCKS)
        r.priority = c->opts->raft_priority;
    if (c->now_ns < c->report.record_due_ns && memcmp(&r, &c->report.record, sizeof r) == 0)
        return;
    /* Consensus is pinged at multiples of this interval, too, so it wakes up only once for both. */
    c->report.record_due_ns = c->now_ns - c->now_ns % RECORD_INTERVAL_NS + RECORD_INTERVAL_NS;
    if (!c->consensus_up)
        return;
    r.wall_ms = c->io.wall_ms(c->io.ctx);
    c->report.record = r;
    (void)conductor_send(c, ROLE_CONSENSUS, MSG_SELF_RECORD, 0, &r, -1);
}
