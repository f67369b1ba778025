/* Adds to each event what the history needs to place it among the records of the other members. */
#include "shared/base/min_max.h"
#include "supervisor/conductor/conductor_internal.h"

#include <stdlib.h>

/* The previous sequencer may have ended a stall after its last status report. That report vouches for its records only
 * if its remaining blocks have left no time for one. */
static uint64_t find_predecessor_key(const struct facts *f, const struct event_record *change)
{
    const struct page_server *m = cluster_member_or_blank(&f->cluster, change->subject);
    const struct incident_report *seen = &m->report.incident;
    if (seen->head.number >= change->head.number)
        return m->report.history_key;
    if (change->duration_us == 0 || m->report_age_ms > LIMIT_BLOCK_AGE_MS || seen->age_ms > LIMIT_BLOCK_AGE_MS)
        return 0;
    const uint64_t last_block_age_ms = saturating_sub(f->wall_ms, change->wall_ms) + change->duration_us / 1000;
    const uint64_t unreported_ms = saturating_sub(m->report_age_ms + seen->age_ms, last_block_age_ms);
    return unreported_ms <= 2 * facts_intervals(f).block_ms ? m->report.history_key : 0;
}

void events_put(struct conductor *c, struct event_record *r)
{
    const struct facts *f = &c->facts;
    const uint64_t cluster_ms = clock_check_cluster_time_ms(&f->clock, f->now_ns);
    r->term = f->cluster.last.term;
    if (r->kind == RECORDED_SEQUENCER)
        r->change.predecessor_key = find_predecessor_key(f, r);
    if (cluster_ms != 0 && event_belongs_in_history(r)) {
        r->wall_ms = r->wall_ms != 0 ? cluster_ms - (f->wall_ms - r->wall_ms) : cluster_ms;
        r->has_cluster_time = true;
    } else if (event_belongs_in_history(r) && c->events.assumed_lead_ms == 0) {
        c->events.assumed_lead_ms = (int64_t)(f->wall_ms - f->now_ns / MS_NS);
    }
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
