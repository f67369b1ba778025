/* The cluster's progress deadline: how long a leader may take for one block. Like the view timeout of PBFT, it doubles
 * with each leader that misses it. Members share its state through their status reports. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_PROGRESS_DEADLINE_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_PROGRESS_DEADLINE_H

#include "shared/base/time_limits.h"
#include "shared/proto/failover_report.h"

struct deadline_settings {
    struct base_intervals intervals;
    uint64_t disk_ms;        /* one write on the fastest other voter: no leader could commit sooner */
    uint64_t start_ms;       /* what a slow status adds to each start of the sequencer */
    uint64_t min_ms, max_ms; /* --failover.min-deadline and --failover.max-deadline */
};

/* The deadline if no recent block was slow. */
uint64_t deadline_base_ms(const struct deadline_settings *s);
/* The deadline for the first attempt at a block. Shift it left by d->timeouts for the current attempt. */
uint64_t deadline_first_ms(const struct deadline_state *d, const struct deadline_settings *s);

/* build_ms: how long this node worked on the new head without an outage; 0 if it did not build it. */
void deadline_on_head(struct deadline_state *d, const struct deadline_settings *s, const struct block_id *head,
                      uint64_t build_ms);
void deadline_merge(struct deadline_state *d, const struct deadline_settings *s, const struct deadline_state *other);

#endif
