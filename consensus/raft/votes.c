/* Rules for elections that the core does not have: which servers to listen to, who may disrupt a leader, and when a
 * server votes although the core would not.
 */
#include "consensus/raft/driver_internal.h"

/* Removed servers, standbys and strangers may ask for votes or claim to lead. They are ignored while a leader is known.
 * If one of them is a new voter that this server does not know yet, the old leader will fall silent, and then this
 * server listens. */
bool driver_accepts_sender(const struct driver *d, uint64_t from, const struct wire_msg *m)
{
    if (d->latest.count == 0) /* about to join a cluster */
        return true;
    switch (m->kind) {
    case WIRE_VOTE_RESULT:
        return driver_is_voter(d, from);
    case WIRE_APPEND_RESULT:
        return driver_is_member(d, from);
    default: {
        uint64_t leader = driver_leader_id(d);
        return leader == 0 || leader == from || driver_is_voter(d, from);
    }
    }
}

/* Candidates may disrupt a leader only if it hands over to them. The leader knows its target. The other servers can
 * only check that the candidate is a voter. */
bool driver_may_disrupt(const struct driver *d, uint64_t candidate)
{
    return driver_is_leader(d) ? raft_transferee(&d->raft) == candidate : driver_is_voter(d, candidate);
}

/* If the newest configuration takes away this server's vote, and is not known to be committed: how many voters there
 * were before it. Else 0. */
static unsigned count_voters_before(const struct driver *d)
{
    const struct raft_configuration *before = &d->raft.configuration_committed;
    unsigned voters = 0;
    bool was_voter = false;
    for (unsigned i = 0; i < before->n; i++) {
        if (before->servers[i].role != RAFT_VOTER)
            continue;
        voters++;
        was_voter = was_voter || before->servers[i].id == d->options.self_id;
    }
    return was_voter && d->raft.configuration_uncommitted_index > 0 ? voters : 0;
}

/* Before a leader proposed this server's newest configuration, it had committed the one before and the first entry of
 * its own term. Returns the later of these. */
static uint64_t index_before_change(const struct driver *d)
{
    uint64_t first = d->raft.configuration_uncommitted_index, term = driver_term_of(d, first);
    while (first > 1 && driver_term_of(d, first - 1) == term)
        first--;
    return first > d->raft.configuration_committed_index ? first : d->raft.configuration_committed_index;
}

/* A leader that stepped down knows which of its own entries are committed, because only it could commit them. A later
 * leader commits them only together with an entry of its own, and this server counts for that only once it has that
 * entry. Until then it may vote as if it had never had the others. Else it would block the election of those that they
 * did not reach. A change of the members counts from the moment that it is in the log, so it is never left out. */
static bool may_ignore_own_tail(const struct driver *d)
{
    return d->step_down.term != 0 && driver_term_of(d, d->log.last) == d->step_down.term &&
           d->raft.configuration_uncommitted_index == 0;
}

/* A candidate must have this server's log up to this index to get a guest vote.
 *
 * Normally that is the whole log. But if the newest configuration takes away this server's vote, that entry may exist
 * only here, and the candidate may need this vote for a majority. The candidate may lack that entry and all after it:
 * this server does not count when they are committed. That takes a majority of the other voters, so each candidate must
 * ask at least one of them, which refuses if entries are missing. The entries before it may have been committed with
 * this server's help, so the candidate must have them.
 *
 * If there was an even number of voters before, any two majorities share another server besides this one. Then the
 * candidate needs only what is known to be committed. That includes the configuration before, because the argument
 * holds only for candidates that use exactly that one. */
static uint64_t needed_index(const struct driver *d)
{
    unsigned voters = count_voters_before(d);
    if (may_ignore_own_tail(d))
        return driver_last_needed_index(d, d->step_down.term);
    if (voters == 0)
        return d->log.last;
    if (voters % 2 == 1)
        return d->raft.configuration_uncommitted_index - 1;
    uint64_t committed = raft_commit_index(&d->raft), before = index_before_change(d);
    return before > committed ? before : committed;
}

/* The core votes only if this server is a voter in its own configuration. But the entry that makes it a voter may exist
 * only on the candidate, which could then never win. Or the entry that takes away its vote may exist only here. Nor
 * does the core know that a leader which stepped down needs less than its whole log.
 *
 * A guest vote is safe because it is given once per term, and only to a candidate whose log has everything that this
 * server helped to commit. The candidate counts it only if this server is a voter in its configuration. The core's
 * other checks are made here. */
bool driver_grants_relaxed_vote(const struct driver *d, const struct wire_msg *m)
{
    uint64_t term = raft_current_term(&d->raft), candidate = m->request_vote.candidate_id, needed = needed_index(d);
    if ((driver_is_voter(d, d->options.self_id) && !may_ignore_own_tail(d)) || m->term < term ||
        d->installing != NULL || (driver_leader_id(d) != 0 && !m->request_vote.disrupt_leader) ||
        log_is_behind(m->request_vote.last_log_term, m->request_vote.last_log_index, driver_term_of(d, needed), needed))
        return false;
    return m->request_vote.pre_vote || m->term > term || raft_voted_for(&d->raft) == 0 ||
           raft_voted_for(&d->raft) == candidate;
}
