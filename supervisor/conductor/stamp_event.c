/* Adds to each event what the history needs to place it among the records of the other members. */
#include "supervisor/conductor/conductor_internal.h"

void events_put(struct conductor *c, struct event_record *r)
{
    const struct facts *f = &c->facts;
    const uint64_t cluster_ms = clock_check_cluster_time_ms(&f->clock, f->now_ns);
    r->term = f->cluster.last.term;
    if (cluster_ms != 0 && event_belongs_in_history(r)) {
        r->wall_ms = r->wall_ms != 0 ? cluster_ms - (f->wall_ms - r->wall_ms) : cluster_ms;
        r->has_cluster_time = true;
    }
    if (r->kind == RECORDED_SEQUENCER)
        r->change.predecessor_key = cluster_member_or_blank(&f->cluster, r->subject)->report.history_key;
    if (c->io.record != NULL)
        c->io.record(c->io.ctx, f->now_ns, r);
}
