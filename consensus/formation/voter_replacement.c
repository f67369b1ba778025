#include "consensus/formation/voter_replacement.h"

#include "consensus/formation/repair.h"
#include "shared/proto/health_reason.h"

/* Whether the member is ready, or unhealthy only because its heads are stale. During a stall or a halt, the heads are
 * stale on every node. */
static bool can_sequence(const struct msg_status_report *r)
{
    if (r->reason == READY_OK)
        return true;
    const bool has_other_failure = (r->rank_inputs.failing & ~HEALTH_BITS_OF_PROGRESS) != 0;
    return r->reason == READY_UNHEALTHY && r->rank_inputs.eligibility == ELIGIBILITY_FULL &&
           !r->rank_inputs.is_behind && !has_other_failure;
}

/* Whether `m` has failed to get its vote for as long as a promotion may take, and left an even number of voters. One
 * more voter then does not raise the quorum, so any vote is better than none. */
static bool is_seat_vacant(const struct replacement_input *in, const struct member_condition *m)
{
    unsigned voters = 0;
    for (unsigned i = 0; i < in->count; i++)
        if (in->members[i].role == MEMBER_VOTER)
            voters++;
    return m->role == MEMBER_SPARE && voters % 2 == 0 && m->out_of_sync_ms >= REPAIR_TIMEOUT_MS;
}

static bool can_replace(const struct replacement_input *in, const struct member_condition *failed,
                        const struct member_condition *candidate)
{
    unsigned voters = 1, optional = candidate->is_optional ? 1 : 0, sequencers = 0;
    if (candidate->role != MEMBER_NON_VOTER || candidate->out_of_sync_ms != 0 || candidate->is_drained ||
        candidate->is_replica)
        return false;
    for (const struct member_condition *m = in->members; m < in->members + in->count; m++) {
        if (m == failed || m->role == MEMBER_NON_VOTER)
            continue;
        voters++;
        if (m->is_optional)
            optional++;
        if (can_sequence(&m->report))
            sequencers++;
    }
    /* Optional members must stay a minority of the voters, because they may all be stopped at the same time, as when a
     * StatefulSet is scaled down. */
    if (candidate->is_optional && 2 * optional >= voters)
        return false;
    /* A witness is promoted only if two other voters can sequence. Otherwise the cluster would be left without a
     * failover target for good, because the failed voter stays a non-voter even when it returns. */
    if (candidate->report.reason == READY_WITNESS)
        return sequencers >= 2;
    return can_sequence(&candidate->report) || is_seat_vacant(in, failed);
}

static bool is_better(const struct msg_status_report *a, const struct msg_status_report *b)
{
    if (can_sequence(a) != can_sequence(b))
        return can_sequence(a);
    return a->priority > b->priority;
}

int replacement_choose(const struct replacement_input *in, unsigned position)
{
    const struct member_condition *failed = &in->members[position];
    int best = -1;
    /* A member that awaits promotion (MEMBER_SPARE) is replaced like a voter. It may have been chosen in an earlier
     * replacement, and then have failed before it got its vote. */
    const bool is_due = failed->out_of_sync_ms >= in->after_ms || is_seat_vacant(in, failed);
    if (in->after_ms == 0 || failed->role == MEMBER_NON_VOTER || !is_due)
        return -1;
    for (unsigned i = 0; i < in->count; i++)
        if (can_replace(in, failed, &in->members[i]) &&
            (best < 0 || is_better(&in->members[i].report, &in->members[best].report)))
            best = (int)i;
    return best;
}
