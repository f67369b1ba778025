#include "consensus/election/silent_supervisor.h"

#include "consensus/core/core.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"

/* Returns false if the member's supervisor has sent no status report recently. */
static bool get_current_report(const struct core *core, uint64_t id, uint64_t now_ms, struct msg_status_report *ret)
{
    uint64_t age_ms;
    return peers_get_status_report(core->peers, id, now_ms, ret, &age_ms) && age_ms < LIMIT_REPORT_AGE_MS;
}

/* Returns how well a voter could sequence, or ELIGIBILITY_UNREPORTED if it is no transfer target. Readiness would not
 * do, because in a long stall every head is stale, and every voter may have had its attempt. */
static uint32_t eligibility_of(const struct msg_status_report *r)
{
    /* A voter that cannot sequence helps only if it can pass leadership on. */
    if (r->rank_inputs.eligibility == ELIGIBILITY_NONE && r->failover.sequencers == 0)
        return ELIGIBILITY_UNREPORTED;
    return r->rank_inputs.eligibility;
}

/* Returns the most eligible voter that follows this leader, or 0 if there is none. The search starts at a different
 * member every second, so that a target whose transfers fail is not chosen forever. */
static uint64_t find_transfer_target(const struct core *core, uint64_t now_ms)
{
    const struct membership *m = core_membership(core);
    uint32_t best = ELIGIBILITY_UNREPORTED;
    uint64_t best_id = 0;

    for (unsigned i = 0; i < m->count; i++) {
        const uint64_t position = (now_ms / 1000 + i) % m->count;
        const struct member *voter = &m->members[position];
        struct msg_status_report report;
        if (voter->role != MEMBER_VOTER || voter->id == core->raft_id ||
            !driver_is_followed_by(core->driver, voter->id) || !get_current_report(core, voter->id, now_ms, &report))
            continue;
        if (eligibility_of(&report) > best) {
            best = eligibility_of(&report);
            best_id = voter->id;
        }
    }
    return best_id;
}

void silent_supervisor_tick(struct core *core, struct silent_supervisor *silent, uint64_t now_ms)
{
    struct driver_view view = core_view(core);
    struct msg_status_report own;
    uint64_t age_ms;
    if (!peers_get_status_report(core->peers, core->raft_id, now_ms, &own, &age_ms) || age_ms < LIMIT_REPORT_AGE_MS)
        return;
    driver_set_campaign_delay(core->driver, now_ms, CAMPAIGN_DELAY_LONG);
    if (!view.leader_ready || view.transferring)
        return;
    /* Only the supervisor can tell whether users get the blocks, so commits excuse only a short silence. */
    if (own.sequencing && now_ms < core->head_changed_ms + own.late_ms && age_ms < LIMIT_LASTING_FAULT_MS)
        return;
    const uint64_t target_id = find_transfer_target(core, now_ms);
    if (target_id == 0)
        return;
    /* A link can bring the target's reports and still lose what this leader sends, so every further transfer could fail
     * too. A step-down asks another voter to campaign if the target does not answer. */
    if (silent->transfer_term == view.term) {
        if (driver_step_down(core->driver, now_ms, target_id) == 0)
            LOG_WARN("The supervisor does not respond, and the transfer of leadership did not succeed: stepping down",
                     LOG_U("silent_ms", age_ms));
    } else if (driver_transfer(core->driver, now_ms, target_id, false) == 0) {
        silent->transfer_term = view.term;
        LOG_WARN("The supervisor does not respond: transferring leadership to another voter",
                 LOG_U("silent_ms", age_ms));
    }
}
