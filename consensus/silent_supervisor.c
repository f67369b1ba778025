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
static uint32_t eligibility_of(const struct msg_status_report *r)
{
    if (r->rank_inputs.eligibility == ELIGIBILITY_UNREPORTED)
        return !r->paused && r->reason == READY_OK ? ELIGIBILITY_FULL : ELIGIBILITY_UNREPORTED;
    /* A voter that cannot sequence helps only if it can pass leadership on. */
    if (r->rank_inputs.eligibility == ELIGIBILITY_NONE && r->failover.sequencers == 0)
        return ELIGIBILITY_UNREPORTED;
    return r->rank_inputs.eligibility;
}

/* Returns the other members that this leader cannot transfer to directly, as bits by position in the membership. */
static uint32_t list_unreachable(const struct core *core, uint64_t now_ms)
{
    const struct membership *m = core_membership(core);
    uint32_t unreachable = 0;

    for (unsigned i = 0; i < m->count; i++) {
        const uint64_t id = m->members[i].id;
        struct msg_status_report report;
        if (id != core->raft_id &&
            !(get_current_report(core, id, now_ms, &report) && driver_is_followed_by(core->driver, id)))
            unreachable |= UINT32_C(1) << i;
    }
    return unreachable;
}

/* Returns whether the sender could publish blocks itself, or could pass leadership on to an untried voter with peers
 * that this leader does not reach. Suppose that this leader publishes nothing, and that only a witness reaches the one
 * healthy voter. Without the second case, the leader would stay until its supervisor returns. */
static bool offers_blocks(const struct msg_status_report *r, uint32_t unreachable)
{
    return (r->rank_inputs.eligibility == ELIGIBILITY_FULL && r->attempt.has_no_peers == 0) ||
           (r->attempt.untried_voters & unreachable) != 0;
}

/* Returns the members that have passed offers_blocks() for some time. A new offer proves little. If the voter's
 * supervisor has hung too, it has not had the time to confirm a block. And if a sequencer fails, an intermediary keeps
 * reporting it for a moment after this leader has noticed. */
static uint32_t list_lasting_offers(const struct core *core, struct silent_supervisor *silent, uint32_t unreachable,
                                    uint64_t now_ms)
{
    const struct membership *m = core_membership(core);
    uint32_t offers = 0;

    for (unsigned i = 0; i < m->count; i++) {
        struct msg_status_report report;
        if ((unreachable & UINT32_C(1) << i) != 0 || !get_current_report(core, m->members[i].id, now_ms, &report) ||
            !offers_blocks(&report, unreachable))
            silent->no_offer_ms[i] = now_ms;
        else if (now_ms >= silent->no_offer_ms[i] + LIMIT_RESPONSE_MS)
            offers |= UINT32_C(1) << i;
    }
    return offers;
}

/* Returns the most eligible voter among `candidates`, or 0 if there is none. The search starts at a different member
 * every second, so that a target whose transfers fail is not chosen forever. */
static uint64_t find_transfer_target(const struct core *core, uint32_t candidates, uint64_t now_ms)
{
    const struct membership *m = core_membership(core);
    uint32_t best = ELIGIBILITY_UNREPORTED;
    uint64_t best_id = 0;

    for (unsigned i = 0; i < m->count; i++) {
        const uint64_t position = (now_ms / 1000 + i) % m->count;
        const struct member *voter = &m->members[position];
        struct msg_status_report report;
        if (voter->role != MEMBER_VOTER || voter->id == core->raft_id || (candidates & UINT32_C(1) << position) == 0 ||
            !get_current_report(core, voter->id, now_ms, &report))
            continue;
        if (eligibility_of(&report) > best) {
            best = eligibility_of(&report);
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

/* Returns whether a follower's proof that the blocks are of no use justifies a transfer to the voter `id`. */
static bool is_objected_to(const struct core *core, uint64_t id, uint64_t silent_ms, uint64_t now_ms)
{
    struct msg_status_report report;
    if (get_current_report(core, id, now_ms, &report) && report.rank_inputs.eligibility == ELIGIBILITY_FULL &&
        report.attempt.objection_term != 0)
        return true;
    /* No voter is fully eligible as long as this leader builds on orphaned blocks that the others have noticed. */
    return silent_ms > LIMIT_L1_NOTICE_MS && does_any_follower_report(core, has_objection, now_ms);
}

/* Returns whether users may get so little from this leader that the voter `id` should take over. The leader's status
 * report `own` is `silent_ms` old. Followers replay nothing meanwhile, so they cannot find out that gossip is missing.
 * They only stop confirming it. */
static bool lacks_timely_blocks(const struct core *core, uint64_t id, const struct msg_status_report *own,
                                uint64_t silent_ms, uint64_t now_ms)
{
    struct msg_status_report report;
    if (!get_current_report(core, id, now_ms, &report))
        return false;
    /* Followers can keep confirming blocks that users get late, as when the leader loses its peers every few seconds
     * and their execution clients fill the gaps. Only its supervisor could notice that. */
    if (silent_ms > LIMIT_LASTING_FAULT_MS)
        return true;
    /* A voter that was behind even before the silence has a fault of its own. */
    const bool has_become_stale =
        status_report_has_stale_head(&report) && report.unsafe_head.number + 1 >= own->unsafe_head.number;
    const bool is_unconfirmed =
        has_become_stale || report.failover.gossip == GOSSIP_MISSING || silent_ms > LIMIT_GOSSIP_WORKS_MS;
    return is_unconfirmed && !does_any_follower_report(core, gets_timely_blocks, now_ms);
}

/* Returns the voter that should take over from this leader, or 0 if the leader stays. One whose sequencer still commits
 * blocks on time stays even without a supervisor, unless users do not get those blocks. */
static uint64_t find_successor(const struct core *core, struct silent_supervisor *silent,
                               const struct msg_status_report *own, uint64_t silent_ms, uint64_t now_ms)
{
    const uint32_t unreachable = list_unreachable(core, now_ms);
    const uint32_t offers = list_lasting_offers(core, silent, unreachable, now_ms);
    const uint64_t best_id = find_transfer_target(core, ~unreachable, now_ms);
    const uint64_t offering_id = find_transfer_target(core, offers, now_ms);
    const bool commits_blocks = own->sequencing && now_ms < core->head_changed_ms + own->late_ms;

    if (best_id == 0 || !commits_blocks || is_objected_to(core, best_id, silent_ms, now_ms))
        return best_id;
    return offering_id != 0 && lacks_timely_blocks(core, offering_id, own, silent_ms, now_ms) ? offering_id : 0;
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
    const uint64_t target_id = find_successor(core, silent, &own, age_ms, now_ms);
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
