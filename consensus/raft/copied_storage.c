/* Restricts a server whose storage is a file copy (disk/inode_file.h). The original may have stored entries, terms and
 * votes after the copy was taken, and nothing in the copy says which. Suppose that B's files are copied, that A and B
 * then commit an entry while C is down, and that B is restored. B and C could elect a leader without that entry. B
 * could also vote twice in one term, or acknowledge the entries of a leader that it has helped to replace.
 *
 * The copy is therefore *unchecked* at first: it does not vote, lead or answer a leader. The check ends in one of two
 * ways. Each bounds the forgotten terms, and turns the forgotten entries into a lost log tail (lost_log_tail.c).
 *
 * 1. Every other voter has sent a vote or pre-vote request, as all do while there is no leader. A forgotten vote went
 * to one of them, or made this server their leader, so it belongs to no later term than theirs. This server moves to
 *    the term after theirs. Each entry that was committed with its help is in one of their logs, so the most up-to-date
 *    of those is taken for its own former log. A sole voter has nobody to wait for. If the storage of all members was
 *    moved, they all pass the check in this way.
 * 2. A leader has stayed in office without this server's answers for longer than it can without a quorum (section 6.2
 *    of the Raft dissertation). A quorum of other voters thus still follows it, so no later term has had a leader. This
 *    server records a vote for that leader, and so votes only in later terms. The leader's appends begin no earlier
 *    than the last entry that this server has acknowledged to it, which is taken for the end of the former log.
 *
 * Once the log has reached that former end, the storage is adopted, and is a copy no longer. A restart before that
 * repeats the check. As with a lost log tail, only an operator can end the wait for a voter that does not return.
 */
#include "consensus/raft/driver_internal.h"
#include "shared/base/min_max.h"

/* A leader sends one lease request with each round of heartbeats, four times per election timeout. It steps down at
 * most ten rounds after it has lost its quorum. Rounds are counted instead of time, because the leader may have another
 * election timeout than this server, and either process may be frozen for a while. */
#define ROUNDS_WITHOUT_ANSWER 16

/* Makes libraft adopt the term without casting a vote, by passing it a vote request of this server for an empty log. */
static void raise_term(struct driver *d, uint64_t term)
{
    struct raft_message m = {
        .type = RAFT_REQUEST_VOTE, .server_id = d->options.self_id, .server_address = d->options.self_address};
    struct raft_event event = {.type = RAFT_RECEIVE};
    if (term <= raft_current_term(&d->raft))
        return;
    m.request_vote = (struct raft_request_vote){
        .version = 2, .term = term, .candidate_id = d->options.self_id, .disrupt_leader = true};
    event.receive.message = &m;
    driver_step_or_fail(d, &event, "term of a copy");
}

void driver_end_copy_check(struct driver *d)
{
    if (d->copy.state != COPY_UNCHECKED)
        return;
    d->copy.state = COPY_CATCHING_UP;
    raise_term(d, d->copy.unused_term);
}

static void check_against_voters(struct driver *d)
{
    if (d->latest.count == 0 || !driver_are_all_ends_known(d))
        return;
    for (unsigned i = 0; i < d->peer_count; i++)
        if (d->peers[i].is_end_known && driver_is_voter(d, d->peers[i].id))
            driver_note_lost_tail(d, d->peers[i].end_term, d->peers[i].end_index);
    driver_end_copy_check(d);
}

static void note_vote_request(struct driver *d, const struct wire_msg *m)
{
    /* A pre-vote request carries the term after the sender's own. */
    d->copy.unused_term = max_u64(d->copy.unused_term, m->request_vote.pre_vote ? m->term : m->term + 1);
    /* A copy that was taken before the cluster formed knows no voters to wait for. It must still help to elect the
     * cluster's first leader. */
    if (d->latest.count == 0 && m->request_vote.last_log_term <= BOOTSTRAP_TERM)
        driver_end_copy_check(d);
    else
        check_against_voters(d);
}

static void note_append(struct driver *d, uint64_t from, const struct wire_msg *m)
{
    if (m->term < max_u64(raft_current_term(&d->raft), d->copy.leader_term))
        return;
    if (m->term > d->copy.leader_term) {
        d->copy.leader_term = m->term;
        d->copy.rounds = 0;
    }
    if (wire_msg_is_lease(m)) {
        /* A leader that is not ready yet waits longer for its quorum. */
        if (m->append.is_leader_ready != 0)
            d->copy.rounds++;
        return;
    }
    /* The heartbeats that accompany a snapshot have no commit index, and say nothing about the leader's log. */
    if (d->copy.rounds < ROUNDS_WITHOUT_ANSWER || m->append.leader_commit == 0)
        return;
    driver_note_lost_tail(d, m->term, max_u64(m->append.prev_log_index, m->append.leader_commit));
    driver_assume_vote(d, m->term, from);
    d->copy.state = COPY_CATCHING_UP;
}

void driver_start_copy_check(struct driver *d, bool is_copy)
{
    d->copy.state = is_copy ? COPY_UNCHECKED : COPY_NONE;
    if (is_copy)
        check_against_voters(d);
}

void driver_check_copy(struct driver *d, uint64_t from, const struct wire_msg *m)
{
    if (d->copy.state != COPY_UNCHECKED)
        return;
    if (m->kind == WIRE_REQUEST_VOTE)
        note_vote_request(d, m);
    else if (m->kind == WIRE_APPEND)
        note_append(d, from, m);
}

/* A copy of a former leader may end with entries that the original has since replaced. The current leader believes that
 * this server has its entries, so it resends them from the reported end, and never looks further back for a match
 * (driver_resend_lost). Only committed entries and those of the leader's own term are certain to match. */
uint64_t driver_reported_log_end(struct driver *d)
{
    const bool may_conflict =
        d->copy.state == COPY_CATCHING_UP && driver_term_of(d, d->log.last) != raft_current_term(&d->raft);
    return may_conflict ? raft_commit_index(&d->raft) : raft_last_index(&d->raft);
}

void driver_adopt_copy(struct driver *d)
{
    if (d->copy.state != COPY_CATCHING_UP || d->lost_tail_index != 0 || d->relaxed_vote.unsaved)
        return;
    d->copy.state = COPY_NONE;
    d->io.adopt_copy(d->io.ctx);
}
