#include "consensus/commit/feed_replicas.h"

#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "shared/base/clock.h"

static bool has_replica(const struct core *core)
{
    const struct membership *m = core_membership(core);
    for (unsigned i = 0; i < m->count; i++)
        if (peers_announced_replica(core->peers, m->members[i].id))
            return true;
    return false;
}

static void announce_acknowledgement(struct core *core, const struct commits *commits, struct replica_feed *feed)
{
    if (feed->commits_total == commits->ok_total)
        return;
    feed->commits_total = commits->ok_total;
    if (!has_replica(core))
        return;
    const struct block_id acknowledged = leader_view_find_acknowledged(core, &commits->acknowledgements);
    peers_report_to_replicas(core->peers, &acknowledged);
}

/* The status report and the log entry use different connections, so either can arrive first. */
static void wake_supervisor(struct core *core, struct replica_feed *feed)
{
    const struct block_id *head = state_head(core->state);
    struct msg_status_report report;
    uint64_t age_ms;
    if (head == NULL ||
        !peers_get_status_report(core->peers, core_view(core).leader_id, clock_mono_ms(), &report, &age_ms))
        return;
    const struct block_id *replayable = head->number < report.acknowledged.number ? head : &report.acknowledged;
    if (block_id_equal(replayable, &feed->replayable))
        return;
    feed->replayable = *replayable;
    core_publish_page(core);
    core_send_supervisor(core, MSG_REPLAYABLE, 0, &(struct msg_empty){0}, -1);
}

void replica_feed_update(struct core *core, const struct commits *commits, struct replica_feed *feed)
{
    announce_acknowledgement(core, commits, feed);
    if (peers_announced_replica(core->peers, core->raft_id))
        wake_supervisor(core, feed);
}
