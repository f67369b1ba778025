/* The voting rules that this driver adds to libraft's RequestVote (section 3.4 of the Raft dissertation) and Pre-Vote
 * (section 9.6).
 *
 * Disruptive servers (section 4.2.3). While a leader is known, requests from any other server that is not a voter are
 * ignored, so that a removed server cannot depose the leader. This deviates from section 4.1, in which a server accepts
 * requests from anyone. The flag disrupt_leader, which makes a server vote despite a known leader, is honoured only for
 * a plausible transfer target.
 *
 * Relaxed votes. libraft votes only if this server is a voter in its own latest configuration, and the candidate's log
 * is at least as up to date as this server's whole log (section 3.6.1). That can leave a live quorum without a leader,
 * so the driver grants a "relaxed vote" in three more cases. In each example, one of the voters A, B and C is down:
 *
 * 1. This server is a non-voter in its own configuration. A promotes C, the entry reaches only B, and A fails. B needs
 *    the vote of C, which has not learned of its promotion. Section 4.1 requires this vote.
 * 2. An uncommitted configuration takes away this server's vote. C is down, A appends its own demotion, and loses
 *    leadership before B has that entry. A cannot campaign any more, and B needs A's vote but has a shorter log.
 * 3. This server stepped down with uncommitted entries of its own term (step_down.c). C is down, and A's entries do not
 *    reach B. B needs A's vote but has a shorter log.
 *
 * Cases 2 and 3 deviate from section 3.6.1, because the candidate may lack the end of this server's log. They are safe
 * because each entry that the candidate may lack is either uncommitted, or stored by enough other voters that every
 * election quorum includes one of them, which rejects the candidate. The comments on needed_index and
 * may_ignore_own_tail give the details.
 *
 * A relaxed vote is written to disk before it is sent, like any other (section 3.8), and a server casts only one vote
 * of either kind per term. The candidate counts the vote only if this server is a voter in the candidate's
 * configuration.
 */
#include "consensus/raft/driver_internal.h"
#include "shared/base/invariant.h"

/* ---- disruptive servers ---- */

/* Returns whether a message is accepted, given its sender's role. While a leader is known, requests are ignored unless
 * they come from that leader or from a voter of this server's configuration. An ignored sender may really be a new
 * voter that has been elected. In that case the old leader falls silent, and this server then accepts the sender's
 * messages. */
bool driver_accepts_sender(const struct driver *d, uint64_t from, const struct wire_msg *m)
{
    /* A server without a configuration is about to join a cluster, and must accept any leader. */
    if (d->latest.count == 0)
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

/* Returns whether a candidate may get votes although a leader is known. Only the target of a leadership transfer
 * should. The leader knows its target and checks the ID. Other servers can only check that the candidate is a voter. */
bool driver_may_disrupt(const struct driver *d, uint64_t candidate)
{
    return driver_is_leader(d) ? raft_transferee(&d->raft) == candidate : driver_is_voter(d, candidate);
}

/* ---- relaxed votes ---- */

/* If this server is a voter in the committed configuration and a newer one is uncommitted, returns the number of voters
 * in the committed configuration. Returns 0 otherwise. */
static unsigned count_voters_before(const struct driver *d)
{
    const struct raft_configuration *before = &d->raft.configuration_committed;
    unsigned voters = 0;
    bool was_voter = false;
    for (unsigned i = 0; i < before->n; i++) {
        if (before->servers[i].role != RAFT_VOTER)
            continue;
        voters++;
        if (before->servers[i].id == d->options.self_id)
            was_voter = true;
    }
    return was_voter && d->raft.configuration_uncommitted_index > 0 ? voters : 0;
}

/* Returns a log index that must be committed, given that the log contains an uncommitted configuration. Before a leader
 * proposes a configuration, it has committed both the previous configuration and the first entry of its own term. The
 * result is the later of those two entries. */
static uint64_t index_before_change(const struct driver *d)
{
    uint64_t first = d->raft.configuration_uncommitted_index, term = driver_term_of(d, first);
    while (first > 1 && driver_term_of(d, first - 1) == term)
        first--;
    return first > d->raft.configuration_committed_index ? first : d->raft.configuration_committed_index;
}

/* Returns whether this server may vote as if it lacked the uncommitted entries of the term in which it stepped down. As
 * that term's leader, it was the only server that could commit those entries, and it did not. A later leader commits
 * them only together with an entry of its own term (section 3.6.2 of the Raft dissertation). This server counts towards
 * such a commit only after storing that entry, and this function then returns false. An uncommitted configuration is
 * never ignored, because it takes effect as soon as it is in the log. */
static bool may_ignore_own_tail(const struct driver *d)
{
    return d->step_down.term != 0 && driver_term_of(d, d->log.last) == d->step_down.term &&
           d->raft.configuration_uncommitted_index == 0;
}

/* Returns the index up to which a candidate must have this server's log to get a relaxed vote, which is a vote that
 * libraft would refuse. Normally that is the whole log.
 *
 * If an uncommitted configuration takes away this server's vote, the candidate may lack that entry and all later ones.
 * Committing those entries takes a majority of the other voters. Every election quorum contains a voter of that
 * majority, and that voter rejects a candidate that lacks committed entries. Earlier entries may have been committed
 * with this server's acknowledgement, so the candidate must have them.
 *
 * The candidate needs even less if the previous configuration has an even number of voters. Any two of its quorums then
 * share at least two servers, so one shared server is not this one. That server rejects a candidate that lacks
 * committed earlier entries. This server then demands only the entries that it knows to be committed. They include the
 * previous configuration, because the argument holds only for candidates that use that configuration. */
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

/* Returns whether to grant a relaxed vote, which is a vote that libraft would refuse because this server is a non-voter
 * or has a longer log than the candidate. Since the result overrides libraft, this function repeats libraft's other
 * conditions: a current term, no known leader unless the request is part of a transfer, and no vote for another
 * candidate in the same term. After a relaxed vote, receive.c drops the requests of other candidates in that term. No
 * relaxed vote is granted while a snapshot is being installed, because the log is then empty and cannot be compared. */
static bool grants_relaxed_vote(const struct driver *d, const struct wire_msg *m)
{
    const uint64_t term = raft_current_term(&d->raft), needed = needed_index(d);
    if (driver_is_voter(d, d->options.self_id) && !may_ignore_own_tail(d))
        return false;
    if (m->term < term || d->snapshot.installing != NULL)
        return false;
    if (driver_leader_id(d) != 0 && !m->request_vote.disrupt_leader)
        return false;
    if (log_is_behind(m->request_vote.last_log_term, m->request_vote.last_log_index, driver_term_of(d, needed), needed))
        return false;
    if (m->request_vote.pre_vote || m->term > term)
        return true;
    return raft_voted_for(&d->raft) == 0 || raft_voted_for(&d->raft) == m->request_vote.candidate_id;
}

void driver_assume_vote(struct driver *d, uint64_t term, uint64_t candidate)
{
    d->relaxed_vote.unsaved = true;
    d->relaxed_vote.term = term;
    d->relaxed_vote.candidate = candidate;
}

bool driver_begin_relaxed_vote(struct driver *d, const struct wire_msg *request)
{
    if (!grants_relaxed_vote(d, request))
        return false;
    d->relaxed_vote.granting = true;
    if (!request->request_vote.pre_vote)
        driver_assume_vote(d, request->term, request->request_vote.candidate_id);
    return true;
}

void driver_end_relaxed_vote(struct driver *d)
{
    d->relaxed_vote.granting = false;
}

/* ---- persisting the term and vote ---- */

void driver_start_votes(struct driver *d, uint64_t term, uint64_t voted_for)
{
    d->saved.term = term;
    d->saved.voted_for = voted_for;
}

int driver_save_term_vote(struct driver *d)
{
    uint64_t term = raft_current_term(&d->raft), voted_for = raft_voted_for(&d->raft);
    if (voted_for == 0 && d->relaxed_vote.term == term)
        voted_for = d->relaxed_vote.candidate;
    d->relaxed_vote.unsaved = false;
    /* A candidate has repeated its request, and the vote is already on disk. */
    if (term == d->vote.term && voted_for == d->vote.voted_for)
        return 0;
    INVARIANT(term >= d->saved.term, "the term never falls", LOG_U("before", d->saved.term), LOG_U("term", term));
    INVARIANT(term > d->saved.term || d->saved.voted_for == 0 || voted_for == d->saved.voted_for,
              "a server casts one vote per term", LOG_U("term", term), LOG_U("first", d->saved.voted_for),
              LOG_U("second", voted_for));
    d->saved.term = term;
    d->saved.voted_for = voted_for;
    d->vote.voted_for = voted_for;
    if (term != d->vote.term)
        d->vote.terms_in_a_row++;
    d->vote.term = term;
    int rc = d->io.save_term_vote(d->io.ctx, term, voted_for);
    d->vote.end_ms = d->now_ms + d->disk.vote_write_ms;
    return rc;
}

void driver_note_term_committed(struct driver *d)
{
    d->vote.terms_in_a_row = 0;
}
