#include "consensus/raft/libraft_workarounds.h"

/* The default tracer formats several lines for each step, even if nothing prints them. */
void libraft_disable_tracing(struct raft *r)
{
    r->tracer = NULL;
}

/* If the server that is catching up dies, the library rejects every configuration change, including that server's
 * removal, until the round times out. A library that is built with assertions also requires the round to be cleared. */
void libraft_cancel_catch_up(struct raft *r)
{
    r->leader_state.promotee_id = 0;
    r->leader_state.round_number = 0;
    r->leader_state.round_index = 0;
    r->leader_state.round_start = 0;
}

/* The library runs a pre-vote only before a candidate's first election. A candidate that is partitioned after that
 * would increment its term at every timeout, and depose a healthy leader when it returns. The target of a failed
 * leadership transfer would also keep asking the voters to disregard their leader. */
void libraft_retry_with_pre_vote(struct raft *r, raft_time now)
{
    if (r->state != RAFT_CANDIDATE || now < raft_timeout(r))
        return;
    r->candidate_state.disrupt_leader = false;
    r->candidate_state.in_pre_vote = true;
}

/* The library aborts a transfer one election timeout after transfer_start. A target with a slow disk needs longer
 * to persist the last entry and its own vote. */
void libraft_apply_transfer_deadline(struct raft *r, raft_time now, raft_time deadline)
{
    if (raft_transferee(r) != 0)
        r->leader_state.transfer_start = now < deadline ? now : 0;
}

/* A leader whose heartbeats arrive but whose entries do not can neither commit nor transfer leadership, yet libraft has
 * no call to make it step down. libraft steps down only if no quorum has responded since election_timer_start, and an
 * election timeout has passed since that time. A time in the future satisfies both conditions, the second one by
 * unsigned wraparound. */
void libraft_force_step_down(struct raft *r, raft_time now)
{
    r->election_timer_start = now + 1;
}
