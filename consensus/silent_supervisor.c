#include "consensus/silent_supervisor.h"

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
static uint32_t eligibility_of(const struct core *core, uint64_t id, uint64_t now_ms)
{
    struct msg_status_report report;
    if (!get_current_report(core, id, now_ms, &report) || !driver_is_followed_by(core->driver, id))
        return ELIGIBILITY_UNREPORTED;
    if (report.rank_inputs.eligibility == ELIGIBILITY_UNREPORTED)
        return !report.paused && report.reason == READY_OK ? ELIGIBILITY_FULL : ELIGIBILITY_UNREPORTED;
    /* A voter that cannot sequence helps only if it can pass leadership on. */
    if (report.rank_inputs.eligibility == ELIGIBILITY_NONE && report.failover.sequencers == 0)
        return ELIGIBILITY_UNREPORTED;
    return report.rank_inputs.eligibility;
}

/* Returns the most eligible voter whose supervisor works, or 0 if there is none. The search starts at a different
 * member every second, so that a target whose transfers fail is not chosen forever. */
static uint64_t find_transfer_target(const struct core *core, uint64_t now_ms)
{
    const struct membership *m = core_membership(core);
    uint32_t best = ELIGIBILITY_UNREPORTED;
    uint64_t best_id = 0;

    for (unsigned i = 0; i < m->count; i++) {
        const struct member *voter = &m->members[(now_ms / 1000 + i) % m->count];
        if (voter->role != MEMBER_VOTER || voter->id == core->raft_id)
            continue;
        const uint32_t eligibility = eligibility_of(core, voter->id, now_ms);
        if (eligibility > best) {
            best = eligibility;
            best_id = voter->id;
        }
    }
    return best_id;
}

static bool does_any_follower_report(const struct core *core, bool (*holds)(const struct msg_status_report *),
                                     uint64_t now_ms)
{
    const struct membership *m = core_membership(core);
    for (unsigned i = 0; i < m->count; i++) {
        struct msg_status_report report;
        if (get_current_report(core, m->members[i].id, now_ms, &report) && holds(&report))
            return true;
    }
    return false;
}

static bool gets_timely_blocks(const struct msg_status_report *r)
{
    return r->failover.gossip == GOSSIP_RECEIVED && !status_report_has_stale_head(r);
}

static bool has_objection(const struct msg_status_report *r)
{
    return r->attempt.objection_term != 0 && !status_report_has_slow_clock(r);
}

/* Returns whether users get so little from this leader that the voter `id` should take over. The leader's status report
 * `own` is `silent_ms` old. Followers replay nothing meanwhile, so they cannot find out that gossip is missing. They
 * only stop confirming it. */
static bool lacks_timely_blocks(const struct core *core, const struct silent_supervisor *silent, uint64_t id,
                                const struct msg_status_report *own, uint64_t silent_ms, uint64_t now_ms)
{
    /* No voter is fully eligible as long as this leader builds on orphaned blocks that the others have noticed. */
    if (silent_ms > LIMIT_L1_NOTICE_MS && does_any_follower_report(core, has_objection, now_ms))
        return true;

    struct msg_status_report report;
    if (!get_current_report(core, id, now_ms, &report) || report.rank_inputs.eligibility != ELIGIBILITY_FULL)
        return false;
    if (report.attempt.objection_term != 0)
        return true;
    if (report.attempt.has_no_peers != 0) /* It would publish nothing itself. */
        return false;
    /* Followers can keep confirming blocks that users get late, as when the leader loses its peers every few seconds
     * and their execution clients fill the gaps. Only its supervisor could notice that. */
    if (silent_ms > LIMIT_LASTING_FAULT_MS)
        return true;
    /* A voter that was behind even before the silence has a fault of its own. */
    const bool has_become_stale =
        status_report_has_stale_head(&report) && report.unsafe_head.number + 1 >= own->unsafe_head.number;
    /* If the voter's supervisor has hung too, its first report confirms nothing, because it has not seen a block yet.
     */
    const bool is_overdue = silent_ms > LIMIT_GOSSIP_WORKS_MS && now_ms >= silent->unwatched_ms + LIMIT_RESPONSE_MS;
    const bool is_unconfirmed = has_become_stale || report.failover.gossip == GOSSIP_MISSING || is_overdue;
    return is_unconfirmed && !does_any_follower_report(core, gets_timely_blocks, now_ms);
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
    const uint64_t target_id = find_transfer_target(core, now_ms);
    if (target_id == 0 || eligibility_of(core, target_id, now_ms) != ELIGIBILITY_FULL)
        silent->unwatched_ms = now_ms;
    /* A leader whose sequencer still commits blocks on time keeps its leadership, even without a supervisor, unless
     * users do not get those blocks. */
    const bool commits_blocks = own.sequencing && now_ms < core->head_changed_ms + own.late_ms;
    if (target_id == 0 || (commits_blocks && !lacks_timely_blocks(core, silent, target_id, &own, age_ms, now_ms)))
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
