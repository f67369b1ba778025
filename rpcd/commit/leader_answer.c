#include "rpcd/commit/leader_answer.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

/* The lease is checked against the clock here, because a consensus process that was suspended takes a moment to notice
 * that it no longer leads.
 *
 * As a safety margin, the published lease_end_ms is half an election timeout before the grants expire. This function
 * adds that margin back (`spare_ms`), so that a leader on a busy machine does not deny that it leads. */
bool leader_answer_has_lease(const struct page_consensus *consensus, uint64_t now_ms)
{
    const uint64_t spare_ms = limit_leader_silence_ms(consensus->election_timeout_ms) - consensus->election_timeout_ms;
    return consensus->leader_ready != 0 && saturating_sub(now_ms, spare_ms) < consensus->lease_end_ms;
}

bool leader_answer_decide(const struct leader_facts *facts, uint64_t now_ms)
{
    const struct page_supervisor *supervisor = facts->supervisor;
    if (facts->shadow != SHADOW_OFF)
        return false;
    if (supervisor != NULL && (supervisor->shutting_down != 0 || supervisor->denies_leadership != 0))
        return false;
    if (supervisor != NULL && supervisor->overridden != 0)
        return true;
    return facts->consensus != NULL && leader_answer_has_lease(facts->consensus, now_ms);
}
