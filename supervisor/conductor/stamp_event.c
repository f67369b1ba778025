/* Adds to each event what the history needs to place it among the records of the other members. */
#include "supervisor/conductor/conductor_internal.h"

#include <stdlib.h>

void events_put(struct conductor *c, struct event_record *r)
{
    const struct facts *f = &c->facts;
    const uint64_t cluster_ms = clock_check_cluster_time_ms(&f->clock, f->now_ns);
    r->term = f->cluster.last.term;
    if (cluster_ms != 0 && event_belongs_in_history(r)) {
        r->wall_ms = r->wall_ms != 0 ? cluster_ms - (f->wall_ms - r->wall_ms) : cluster_ms;
        r->has_cluster_time = true;
    } else if (event_belongs_in_history(r) && c->events.assumed_lead_ms == 0) {
        c->events.assumed_lead_ms = (int64_t)(f->wall_ms - f->now_ns / MS_NS);
    }
    if (r->kind == RECORDED_SEQUENCER)
        r->change.predecessor_key = cluster_member_or_blank(&f->cluster, r->subject)->report.history_key;
    if (c->io.record != NULL)
        c->io.record(c->io.ctx, f->now_ns, r);
}

void events_correct_times(struct conductor *c)
{
    const int64_t assumed_ms = c->events.assumed_lead_ms, known_ms = c->facts.clock.cluster_time_lead_ms;
    if (assumed_ms == 0 || known_ms == 0)
        return;
    c->events.assumed_lead_ms = 0;
    if ((uint64_t)llabs(assumed_ms - known_ms) <= LIMIT_CLOCK_SKEW_MS)
        return;
    struct event_record r =
        event_record_make(RECORDED_MILESTONE, MILESTONE_CLOCK, "this machine's clock was wrong at the start");
    events_put(c, &r);
}
