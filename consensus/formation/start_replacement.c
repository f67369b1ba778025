/* Tracks which members are in sync, and starts the replacement of a failed voter that voter_replacement.h chooses. */
#include "consensus/core/core.h"
#include "consensus/entries/feature_level.h"
#include "consensus/formation/formation.h"
#include "consensus/formation/repair.h"
#include "consensus/formation/voter_replacement.h"
#include "consensus/membership/member_changes.h"
#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <stdio.h>

/* A voter that trails the commit index by more than this is lagging. Some lag is normal, because an entry is committed
 * as soon as the fastest quorum has stored it. */
#define LAG_MAX_ENTRIES 16

/* Whether the member is reachable and has enough of the log for its role. A member without a vote must be caught up, as
 * for its promotion. A voter only must not be lagging, because a slow voter is no reason to change the membership.
 *
 * Only the leader knows how much of the log a member has, so a follower checks reachability alone. Followers track this
 * too, so that a change of leader does not restart the --raft.replace-voter-after wait for a failed voter. */
static bool is_in_sync(const struct core *core, const struct member *m, uint64_t now_ms)
{
    const uint64_t id = m->id;
    const struct driver_view view = core_view(core);
    if (id == core->raft_id)
        return true;
    if (!peers_is_connected(core->peers, id) || now_ms > peers_contact_ms(core->peers, id) + LIMIT_REPORT_AGE_MS)
        return false;
    if (view.state != RAFT_ROLE_LEADER)
        return true;
    if (m->role != MEMBER_VOTER)
        return driver_is_caught_up(core->driver, now_ms, id);
    return driver_match_index(core->driver, id) + LAG_MAX_ENTRIES >= view.commit_index;
}

void formation_track_members(struct core *core, struct formation *formation, uint64_t now_ms)
{
    const struct membership *all = core_membership(core);
    struct member_sync next[CLUSTER_SERVERS_MAX] = {0};
    for (unsigned i = 0; i < all->count; i++) {
        const struct member *m = &all->members[i];
        next[i] = (struct member_sync){.id = m->id, .is_voter = m->role == MEMBER_VOTER, .in_sync_ms = now_ms};
        if (is_in_sync(core, m, now_ms))
            continue;
        /* Search by ID, because a removal shifts the positions. The wait restarts for a member that has become a voter,
         * so that an undone replacement is not repeated at once. */
        for (const struct member_sync *old = formation->sync; old < formation->sync + CLUSTER_SERVERS_MAX; old++)
            if (old->id == m->id && (old->is_voter || !next[i].is_voter))
                next[i].in_sync_ms = old->in_sync_ms;
    }
    memcpy(formation->sync, next, sizeof next);
}

static void describe_member(const struct core *core, const struct formation *formation, unsigned position,
                            uint64_t now_ms, struct member_condition *ret)
{
    const struct member *m = &core_membership(core)->members[position];
    char name[SERVER_ID_SIZE];
    uint64_t age_ms;
    core_server_name(core, m->id, name);
    *ret = (struct member_condition){.role = m->role,
                                     .is_optional = member_list_is_optional(&core->config.listed, name),
                                     .is_drained = orders_is_drained(state_orders(core->state), name),
                                     .is_replica = core_is_replica(core, m->id),
                                     .out_of_sync_ms = now_ms - formation->sync[position].in_sync_ms};
    if (!peers_get_status_report(core->peers, m->id, now_ms, &ret->report, &age_ms) || age_ms > LIMIT_REPORT_AGE_MS)
        ret->report.reason = READY_UNKNOWN;
}

bool formation_start_replacement(struct core *core, struct formation *formation, const struct member *failed,
                                 uint64_t now_ms)
{
    const struct membership *all = core_membership(core);
    const unsigned position = (unsigned)(failed - all->members);
    /* A new leader waits before it replaces anyone, because after a network-wide outage it can be elected before every
     * voter has reconnected. */
    if (formation->sync[position].in_sync_ms == now_ms || now_ms < formation->last_not_leader_ms + LIMIT_EVIDENCE_MS)
        return false;
    struct replacement_input in = {.after_ms = core->config.replace_voter_after_ms, .count = all->count};
    for (unsigned i = 0; i < all->count; i++)
        describe_member(core, formation, i, now_ms, &in.members[i]);
    const int chosen = replacement_choose(&in, position);
    if (chosen < 0 || core_level(core) < LEVEL_VOTER_SWAP)
        return false;
    struct msg_member_op op = {
        .verb = MEMBER_ADD_VOTER, .version = all->index, .deadline_mono_ns = (now_ms + REPAIR_TIMEOUT_MS) * MS_NS};
    char name[SERVER_ID_SIZE], text[TEXT_SIZE];
    (void)identity_parse_address(all->members[chosen].address, op.id, op.addr);
    core_server_name(core, failed->id, name);
    snprintf(text, sizeof text, "has been unreachable or lagging for %" PRIu64 " s: replacing it with standby %.128s",
             in.members[position].out_of_sync_ms / 1000, op.id);
    formation_report(core, name, text);
    member_changes_start_repair(formation->changes, &op, all->members[chosen].id, failed->id);
    return true;
}
