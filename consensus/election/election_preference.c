#include "consensus/election/election_preference.h"

#include "consensus/core/core.h"
#include "shared/base/clock.h"
#include "shared/base/time_limits.h"

static enum campaign_delay choose_campaign_delay(const struct msg_status_report *report)
{
    if (report->paused || report->reason == READY_STOPPED || report->reason == READY_DRAINED)
        return CAMPAIGN_DELAY_LONG;
    /* Suppose that two voters cannot replicate a large entry, and that of the others only a witness has it. The two
     * would win one election after another, although only the witness can bring that entry to an untried voter. */
    if (attempt_is_stall((enum attempt_result)report->attempt.result) && report->attempt.untried_voters != 0)
        return CAMPAIGN_DELAY_LONG;
    return report->campaigns_later != 0 ? CAMPAIGN_DELAY_SHORT : CAMPAIGN_DELAY_NONE;
}

/* Returns the Raft ID of the voter that reports the highest --raft.priority, or 0 if no voter's exceeds `priority`. The
 * current leader is left out. */
static uint64_t find_preferred(const struct core *core, uint64_t priority, uint64_t now_ms)
{
    struct driver_view view = core_view(core);
    uint64_t id = 0, age_ms;
    for (unsigned i = 0; i < view.membership->count; i++) {
        const struct member *m = &view.membership->members[i];
        struct msg_status_report report;
        if (m->role == MEMBER_VOTER && m->id != view.leader_id &&
            peers_get_status_report(core->peers, m->id, now_ms, &report, &age_ms) && age_ms < LIMIT_PRIORITY_AGE_MS &&
            report.priority > priority) {
            id = m->id;
            priority = report.priority;
        }
    }
    return id;
}

void election_preference_update(struct core *core, const struct msg_status_report *report)
{
    driver_set_campaign_delay(core->driver, clock_mono_ms(), choose_campaign_delay(report));
    driver_set_preferred(core->driver, find_preferred(core, report->priority, clock_mono_ms()));
}
