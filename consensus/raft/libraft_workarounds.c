#include "consensus/raft/libraft_workarounds.h"

/* The default tracer formats several lines for each step, even if nothing prints them. */
void libraft_disable_tracing(struct raft *r)
{
    r->tracer = NULL;
}

/* If a non-voter dies during its catch-up, libraft rejects every configuration change, including that server's removal,
 * until the catch-up round times out. Clearing promotee_id ends the catch-up. The round_* fields are cleared too,
 * because libraft's assertions require that. */
void libraft_cancel_catch_up(struct raft *r)
{
    r->leader_state.promotee_id = 0;
    r->leader_state.round_number = 0;
    r->leader_state.round_index = 0;
    r->leader_state.round_start = 0;
}

/* Makes every retry of a candidate start with a pre-vote. libraft runs a pre-vote only before the first attempt. A
 * candidate that is partitioned after that would increment its term at every timeout, and depose a healthy leader when
 * it returns. disrupt_leader is cleared too, or the target of a failed leadership transfer would keep asking the voters
 * to disregard their leader. */
void libraft_retry_with_pre_vote(struct raft *r, raft_time now)
{
    if (r->state != RAFT_CANDIDATE || now < raft_timeout(r))
        return;
    r->candidate_state.disrupt_leader = false;
    r->candidate_state.in_pre_vote = true;
}

/* libraft aborts a leadership transfer one election timeout after its field transfer_start, but a target with a slow
 * disk needs longer to persist the last entry and its own vote. Setting that field to `now` keeps the transfer alive,
 * and setting it to 0 aborts the transfer. */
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
