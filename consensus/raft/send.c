/* Sends the messages that libraft produces. libraft supplies only log indexes, so this file attaches the snapshots and
 * the entries, one entry per message. Entries are pipelined (section 10.2.2 of the Raft dissertation), and no entry or
 * snapshot is resent while its first copy may still be in flight.
 *
 * A replica without a vote is sent an entry only once that entry is committed. Otherwise its copy would share the
 * leader's uplink with the voters' copies, and ten replicas would make each commit several times slower. To Raft, this
 * is only a delay on the way to a member that no quorum includes. */
#include "consensus/entries/identity.h"
#include "consensus/raft/driver_internal.h"
#include "shared/base/invariant.h"

#define SNAPSHOT_RESEND_MS 2000
#define RESEND_LOST_TIMEOUT_MS 10000
#define RESEND_LOST_ENTRIES_MAX 16
#define RESEND_LOST_BYTES_MAX ((size_t)4 << 20)

static void send_message(struct driver *d, uint64_t to, const struct wire_msg *m)
{
    d->io.send(d->io.ctx, to, m);
}

static bool is_recent(const struct driver *d, uint64_t sent_ms, uint64_t progress_ms, uint64_t limit_ms)
{
    uint64_t last = progress_ms > sent_ms ? progress_ms : sent_ms;
    return d->now_ms - last < limit_ms;
}

static bool is_entry_in_flight(const struct driver *d, const struct driver_peer *p, uint64_t term, uint64_t index)
{
    return p->sent_term == term && index <= p->sent_index && is_recent(d, p->sent_ms, p->progress_ms, ENTRY_RESEND_MS);
}

static bool is_snapshot_in_flight(const struct driver *d, const struct driver_peer *p, uint64_t term)
{
    return p->snapshot_term == term && p->snapshot_index == d->snapshot.index &&
           is_recent(d, p->snapshot_ms, p->progress_ms, SNAPSHOT_RESEND_MS);
}

static bool is_withheld(const struct driver_peer *p, uint64_t term, uint64_t index)
{
    return p->withheld.first != 0 && p->withheld.term == term && index >= p->withheld.first &&
           index <= p->withheld.last;
}

/* The role comes from the latest configuration, which also decides who counts for a commit. A replica that has been
 * forced to vote therefore never waits, nor does one that is being promoted. */
static bool must_await_commit(const struct driver *d, const struct driver_peer *p, uint64_t index)
{
    if (!p->is_replica || index <= raft_commit_index(&d->raft))
        return false;
    const struct member *m = identity_find_id(&d->latest, p->id);
    return m != NULL && m->role == MEMBER_NON_VOTER;
}

/* Withholds the entry if it must wait for its commit, or behind an earlier entry. Returns whether it must. */
static bool withhold(const struct driver *d, struct driver_peer *p, uint64_t term, uint64_t index)
{
    if (!is_withheld(p, term, index - 1)) {
        p->withheld.term = term;
        p->withheld.first = must_await_commit(d, p, index) ? index : 0;
    }
    p->withheld.last = index;
    return p->withheld.first != 0;
}

/* Sends a heartbeat. Heartbeats use a different connection than entries and snapshots, so a heartbeat can overtake the
 * data that its prev_log_index refers to, and the peer would reject it. While such data is in flight or withheld, the
 * heartbeat refers to the peer's match index instead. */
static void send_heartbeat(struct driver *d, const struct driver_peer *p, struct wire_msg *m)
{
    uint64_t prev = m->append.prev_log_index;
    raft_index match = 0;
    m->append.entry = NULL;
    bool overtakes = is_entry_in_flight(d, p, m->term, prev) || is_withheld(p, m->term, prev) ||
                     (is_snapshot_in_flight(d, p, m->term) && prev == p->snapshot_index);
    if (overtakes && raft_match_index(&d->raft, p->id, &match) == 0 && match < prev) {
        uint64_t term = match > 0 ? driver_term_of(d, match) : 0;
        if (match == 0 || term != 0) {
            m->append.prev_log_index = match;
            m->append.prev_log_term = term;
        }
    }
    send_message(d, p->id, m);
}

/* Sends the entry in `m`, unless it is in flight already. Returns whether it has sent the entry. */
static bool send_entry(struct driver *d, struct driver_peer *p, const struct wire_msg *m)
{
    const uint64_t index = m->append.prev_log_index + 1;
    if (is_entry_in_flight(d, p, m->term, index))
        return false;
    p->sent_term = m->term;
    p->sent_index = index;
    p->sent_ms = d->now_ms;
    send_message(d, p->id, m);
    return true;
}

static void send_append(struct driver *d, uint64_t to, const struct raft_append_entries *a)
{
    struct driver_peer *p = driver_peer(d, to);
    struct wire_msg m = {.kind = WIRE_APPEND, .term = a->term, .version = a->version};
    bool has_sent = false;
    m.append.leader_commit = a->leader_commit;
    for (unsigned i = 0; i < a->n_entries; i++) {
        uint64_t index = a->prev_log_index + 1 + i;
        struct entry *e = logcache_get(&d->log, index);
        if (e == NULL)
            break;
        m.append.prev_log_index = index - 1;
        m.append.prev_log_term = i == 0 ? a->prev_log_term : driver_term_of(d, index - 1);
        m.append.entry = e;
        if (!withhold(d, p, a->term, index) && send_entry(d, p, &m))
            has_sent = true;
    }
    if (!has_sent) {
        m.append.prev_log_index = a->prev_log_index;
        m.append.prev_log_term = a->prev_log_term;
        send_heartbeat(d, p, &m);
    }
}

static void send_withheld_to(struct driver *d, struct driver_peer *p)
{
    struct wire_msg m = {.kind = WIRE_APPEND, .term = raft_current_term(&d->raft)};
    m.append.leader_commit = raft_commit_index(&d->raft);
    while (is_withheld(p, m.term, p->withheld.first) && !must_await_commit(d, p, p->withheld.first)) {
        const uint64_t index = p->withheld.first++;
        m.append.prev_log_index = index - 1;
        m.append.prev_log_term = driver_term_of(d, index - 1);
        m.append.entry = logcache_get(&d->log, index);
        if (m.append.entry != NULL)
            (void)send_entry(d, p, &m);
    }
}

void driver_send_withheld(struct driver *d)
{
    if (d->failed || !driver_is_leader(d))
        return;
    for (unsigned i = 0; i < d->peer_count; i++)
        send_withheld_to(d, &d->peers[i]);
}

static void send_snapshot(struct driver *d, uint64_t to, const struct raft_install_snapshot *a)
{
    struct driver_peer *p = driver_peer(d, to);
    struct wire_msg m = {.kind = WIRE_INSTALL_SNAPSHOT, .term = a->term, .version = a->version};
    if (d->snapshot.index == 0 || d->snapshot.index < a->last_index)
        return;
    if (is_snapshot_in_flight(d, p, a->term)) {
        struct wire_msg heartbeat = {.kind = WIRE_APPEND, .term = a->term};
        send_heartbeat(d, p, &heartbeat);
        return;
    }
    /* Send a snapshot of the in-memory state instead of reading the one on disk. libraft accepts a newer snapshot than
     * it asked for. */
    struct snapshot *now = driver_snapshot_now(d);
    if (now == NULL)
        return;
    p->snapshot_term = a->term;
    p->snapshot_index = d->snapshot.index;
    p->snapshot_ms = d->now_ms;
    m.install.snapshot = now;
    m.install.conf_index = now->membership.index;
    send_message(d, to, &m);
    snapshot_unref(now);
}

/* libraft never resends entries that a member has acknowledged. Without this function, a member that has lost its log
 * tail would not get those entries back while this server leads. */
void driver_resend_lost(struct driver *d, struct driver_peer *p, uint64_t last_index, uint64_t match)
{
    struct raft_install_snapshot snapshot = {.term = raft_current_term(&d->raft)};
    struct wire_msg m = {.kind = WIRE_APPEND, .term = snapshot.term};
    size_t bytes = 0;
    /* Do not repeat a batch of resent entries that is still in flight. A batch counts as in flight while progress_ms is
     * recent, but any large message to or from the peer updates progress_ms, even one that is not part of the batch. A
     * batch is therefore repeated after RESEND_LOST_TIMEOUT_MS in any case. */
    if (p->resent_index > last_index && is_recent(d, p->resent_ms, p->progress_ms, ENTRY_RESEND_MS) &&
        d->now_ms - p->resent_ms < RESEND_LOST_TIMEOUT_MS)
        return;
    if (logcache_get(&d->log, last_index + 1) == NULL || (last_index > 0 && driver_term_of(d, last_index) == 0)) {
        /* The lost entries are no longer in the log, so the member needs a snapshot. If one is already in flight,
         * send_snapshot is skipped, because it would only send a needless heartbeat. */
        if (!is_snapshot_in_flight(d, p, snapshot.term))
            send_snapshot(d, p->id, &snapshot);
        return;
    }
    p->resent_ms = d->now_ms;
    p->resent_index = last_index;
    m.append.leader_commit = raft_commit_index(&d->raft);
    for (unsigned i = 0; i < RESEND_LOST_ENTRIES_MAX && p->resent_index < match && bytes < RESEND_LOST_BYTES_MAX; i++) {
        m.append.prev_log_index = p->resent_index;
        m.append.prev_log_term = p->resent_index > 0 ? driver_term_of(d, p->resent_index) : 0;
        m.append.entry = logcache_get(&d->log, ++p->resent_index);
        bytes += entry_len(m.append.entry);
        send_message(d, p->id, &m);
    }
}

static void send_vote_request(struct driver *d, uint64_t to, const struct raft_request_vote *v)
{
    struct wire_msg m = {.kind = WIRE_REQUEST_VOTE, .term = v->term, .version = v->version};
    if (v->pre_vote && driver_suppress_pre_vote(d))
        return;
    m.request_vote.candidate_id = v->candidate_id;
    m.request_vote.last_log_index = v->last_log_index;
    m.request_vote.last_log_term = v->last_log_term;
    m.request_vote.disrupt_leader = v->disrupt_leader;
    m.request_vote.pre_vote = v->pre_vote;
    send_message(d, to, &m);
}

/* Records that this follower acknowledges the log up to `index`, and returns the highest index that it has acknowledged
 * in this term. The caller sends that highest index, because an earlier acknowledgement may have been lost when a
 * connection broke. The leader's heartbeats then refer to an older entry, and libraft alone would acknowledge only that
 * older entry. */
static uint64_t acknowledge(struct driver *d, uint64_t term, uint64_t index)
{
    if (d->acknowledged.term != term || d->acknowledged.index < index) {
        d->acknowledged.term = term;
        d->acknowledged.index = index;
    }
    return d->acknowledged.index;
}

static void send_append_result(struct driver *d, uint64_t to, const struct raft_append_entries_result *r)
{
    struct wire_msg m = {.kind = WIRE_APPEND_RESULT, .term = r->term, .version = r->version};
    m.append_result.rejected = r->rejected;
    /* A lease request is an AppendEntries with an impossible log index, so libraft rejects it. Drop that rejection,
     * because driver_grant_lease sends the real answer. */
    if (wire_msg_is_lease(&m))
        return;
    /* libraft leaves last_log_index unset when it rejects a message from an old term. */
    m.append_result.last_log_index = r->rejected > 0 ? driver_reported_log_end(d) : r->last_log_index;
    m.append_result.features = r->features;
    m.append_result.capacity = r->capacity;
    if (d->covered_index > 0) {
        m.append_result.rejected = 0;
        m.append_result.last_log_index = d->covered_index;
    }
    if (m.append_result.rejected == 0)
        m.append_result.last_log_index = acknowledge(d, m.term, m.append_result.last_log_index);
    send_message(d, to, &m);
}

static void send_vote_result(struct driver *d, uint64_t to, const struct raft_request_vote_result *r)
{
    struct wire_msg m = {.kind = WIRE_VOTE_RESULT, .term = r->term, .version = r->version};
    m.vote_result.granted = r->vote_granted || d->relaxed_vote.granting;
    m.vote_result.pre_vote = r->pre_vote;
    /* libraft answers a pre-vote request with the candidate's term. If this server's term is higher, the rejection must
     * carry that term, or the candidate never learns of it and never wins. */
    if (r->pre_vote && !m.vote_result.granted && m.term < raft_current_term(&d->raft))
        m.term = raft_current_term(&d->raft);
    if (r->pre_vote && m.vote_result.granted)
        driver_note_pre_vote(d, to);
    INVARIANT(r->pre_vote || !m.vote_result.granted || (d->saved.term == m.term && d->saved.voted_for == to),
              "a vote is durable before it is sent", LOG_U("term", m.term), LOG_U("candidate", to));
    m.vote_result.features = r->features;
    m.vote_result.capacity = r->capacity;
    send_message(d, to, &m);
}

static void send_timeout_now(struct driver *d, uint64_t to, const struct raft_timeout_now *t)
{
    struct wire_msg m = {.kind = WIRE_TIMEOUT_NOW, .term = t->term, .version = t->version};
    m.timeout_now.by_operator = d->transfer.is_by_operator;
    m.timeout_now.last_log_index = t->last_log_index;
    m.timeout_now.last_log_term = t->last_log_term;
    send_message(d, to, &m);
}

void driver_send_messages(struct driver *d, const struct raft_message *messages, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        const struct raft_message *m = &messages[i];
        /* A sole voter votes for itself by passing a vote request to its own libraft (vote_for_self in elections.c).
         * Drop libraft's answer to that request. */
        if (m->server_id == d->options.self_id)
            continue;
        switch (m->type) {
        case RAFT_APPEND_ENTRIES:
            driver_request_lease(d, driver_peer(d, m->server_id));
            send_append(d, m->server_id, &m->append_entries);
            break;
        case RAFT_APPEND_ENTRIES_RESULT:
            send_append_result(d, m->server_id, &m->append_entries_result);
            break;
        case RAFT_REQUEST_VOTE:
            send_vote_request(d, m->server_id, &m->request_vote);
            break;
        case RAFT_REQUEST_VOTE_RESULT:
            send_vote_result(d, m->server_id, &m->request_vote_result);
            break;
        case RAFT_INSTALL_SNAPSHOT:
            driver_request_lease(d, driver_peer(d, m->server_id));
            send_snapshot(d, m->server_id, &m->install_snapshot);
            break;
        case RAFT_TIMEOUT_NOW:
            send_timeout_now(d, m->server_id, &m->timeout_now);
            break;
        default:
            break;
        }
    }
}
