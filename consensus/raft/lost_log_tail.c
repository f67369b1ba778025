/* Restricts a server whose log has lost its tail. Raft assumes that persisted entries survive a crash (section 3.8 of
 * the Raft dissertation), but a disk can lose its newest writes despite fsync. Storage recovery reports where the log
 * used to end. It can miss the loss of entries that were written just before a crash (disk/storage_recover.c), and this
 * file does not protect those.
 *
 * The server may have acknowledged the lost entries. Suppose that A and B store an entry, so that it is committed, and
 * C does not. A goes down and B loses the entry. B and C could now elect a leader that overwrites the committed entry.
 * The election restriction (section 3.6.1) is therefore applied to the log that the server used to have:
 *
 * 1. The server ignores vote requests from a candidate whose log is behind that former log end.
 * 2. The server does not become leader, because its own log is behind that end too. It ignores vote results and
 *    TimeoutNow. It still sends pre-vote requests, which tell the other voters where its log ends.
 *
 * The restriction is lifted when the durable log is no longer behind the former end, normally because a leader has
 * resent the entries (driver_resend_lost). But the entries may exist nowhere, for example if they were never committed.
 * Once all other voters have reported their log ends in vote or pre-vote requests, both rules therefore also accept a
 * log that is behind none of those ends. Such a log contains every committed entry that another voter still has. The
 * logs of non-voters are not considered, so a sole voter is never restricted.
 *
 * There is no timeout, because an absent voter may hold the only copy of a committed entry. If a voter does not return,
 * an operator must decide (driver_accept_lost_tail).
 */
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"

/* If this server is a non-voter without a leader, tells a peer where this server's log ends. A peer with a lost log
 * tail waits until every voter has reported its log end in a vote request. The peer's configuration may already list
 * this server as a voter, while this server still considers itself a non-voter and never campaigns. This server
 * therefore sends a pre-vote request only as a report, and ignores the result. */
static void send_log_end(struct driver *d, struct driver_peer *p)
{
    struct wire_msg m = {.kind = WIRE_REQUEST_VOTE, .term = raft_current_term(&d->raft) + 1, .version = 2};
    const bool was_sent_recently = p->end_sent_ms != 0 && d->now_ms - p->end_sent_ms < d->options.election_timeout_ms;
    if (driver_is_voter(d, d->options.self_id) || driver_leader_id(d) != 0 || d->snapshot.installing != NULL ||
        was_sent_recently)
        return;
    p->end_sent_ms = d->now_ms;
    m.request_vote.candidate_id = d->options.self_id;
    m.request_vote.last_log_index = d->log.last;
    m.request_vote.last_log_term = driver_term_of(d, d->log.last);
    m.request_vote.pre_vote = 1;
    d->io.send(d->io.ctx, p->id, &m);
}

void driver_note_log_end(struct driver *d, struct driver_peer *p, const struct wire_msg *m)
{
    p->is_end_known = true;
    p->end_term = m->request_vote.last_log_term;
    p->end_index = m->request_vote.last_log_index;
    if (m->request_vote.pre_vote)
        send_log_end(d, p);
}

static bool is_end_known(const struct driver *d, uint64_t id)
{
    const struct driver_peer *p = driver_find_peer(d, id);
    return p != NULL && p->is_end_known;
}

static bool is_other_voter(const struct driver *d, uint64_t id)
{
    return id != d->options.self_id && driver_is_voter(d, id);
}

bool driver_are_all_ends_known(const struct driver *d)
{
    for (unsigned i = 0; i < d->latest.count; i++)
        if (is_other_voter(d, d->latest.members[i].id) && !is_end_known(d, d->latest.members[i].id))
            return false;
    return true;
}

/* Returns whether another voter has reported a log that is more up to date than one ending at this term and index. */
static bool is_behind_any(const struct driver *d, uint64_t term, uint64_t index)
{
    for (unsigned i = 0; i < d->peer_count; i++) {
        const struct driver_peer *p = &d->peers[i];
        if (p->is_end_known && is_other_voter(d, p->id) && log_is_behind(term, index, p->end_term, p->end_index))
            return true;
    }
    return false;
}

bool driver_trusts_log(const struct driver *d, uint64_t term, uint64_t index)
{
    if (d->copy.state == COPY_UNCHECKED)
        return false;
    if (d->lost_tail_index == 0)
        return true;
    if (!log_is_behind(term, index, d->lost_tail_term, d->lost_tail_index))
        return true;
    return driver_are_all_ends_known(d) && !is_behind_any(d, term, index);
}

bool driver_lacks_log_tail(const struct driver *d)
{
    return !driver_trusts_log(d, driver_term_of(d, d->log.last), d->log.last);
}

void driver_note_lost_tail(struct driver *d, uint64_t term, uint64_t index)
{
    const uint64_t durable = d->raft.last_stored;
    if (!log_is_behind(driver_term_of(d, durable), durable, term, index))
        return;
    if (d->lost_tail_index == 0 || log_is_behind(d->lost_tail_term, d->lost_tail_index, term, index)) {
        d->lost_tail_term = term;
        d->lost_tail_index = index;
    }
}

void driver_note_durable(struct driver *d, uint64_t term, uint64_t index)
{
    if (!log_is_behind(term, index, d->lost_tail_term, d->lost_tail_index))
        d->lost_tail_index = 0;
}

bool driver_awaits_log_end_of(const struct driver *d, uint64_t peer_id)
{
    if (!is_other_voter(d, peer_id) || !driver_lacks_log_tail(d))
        return false;
    if (!driver_are_all_ends_known(d))
        return !is_end_known(d, peer_id);
    const struct driver_peer *p = driver_find_peer(d, peer_id);
    return log_is_behind(driver_term_of(d, d->log.last), d->log.last, p->end_term, p->end_index);
}

int driver_accept_lost_tail(struct driver *d)
{
    if (!driver_lacks_log_tail(d))
        return OC_EUNKNOWN;
    d->lost_tail_index = 0;
    driver_end_copy_check(d);
    driver_leave(d);
    return 0;
}
