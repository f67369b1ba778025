/* Decides when this server campaigns. It also runs the leader's heartbeat timer and leadership transfers.
 *
 * libraft campaigns after a random timeout (section 3.4 of the Raft dissertation), with Pre-Vote (section 9.6). That is
 * slow, sometimes splits the vote, and may elect a node that cannot sequence. The rules below therefore deviate from
 * section 3.4:
 *
 * 1. Fast election. A voter starts one as soon as it learns that the leader's process has exited or that the leader has
 *    stepped down. If the leader only falls silent, the voter first waits a fixed 1.5 election timeouts, and until its
 *    lease grant expires (lease.c). The voters then campaign staggered, normally in the order of their IDs. After a few
 *    unsuccessful tries, libraft's random timer takes over.
 * 2. Campaign delay. A server suppresses its pre-vote requests for a while if a better node should win. That applies if
 *    its node cannot or may not sequence immediately, or ranks below another voter (election_preference.c). It also
 *    applies to a leader that stepped down because its entries did not reach the followers or a transfer failed
 *    (step_down.c), and briefly if another voter is preferred as leader (driver_set_preferred). A delayed server still
 *    becomes a candidate within libraft, which makes it forget the old leader and grant others' pre-vote requests.
 * 3. Yielding. If two candidates grant each other's pre-vote, both would vote for themselves in the same term. A server
 *    that grants a pre-vote to a better candidate therefore ignores the pre-votes that it receives, for the length of
 *    one election and at most once per term.
 * 4. Slow disks. A vote is written to disk before it is sent, which can take longer than an election timeout. Every new
 *    term would then cancel the previous election. So a server that has written a new term waits for the result. It
 *    allows for the voters' write latency (disk_latency.c), and for an election timeout that doubles with each failed
 *    election, up to LIMIT_ELECTION_DOUBLINGS times. While the voters may still be writing, it also ignores pre-vote
 *    requests.
 *
 * These rules are safe because they only change timing or drop messages, and Raft's safety depends on neither (section
 * 3.9). Each delay is bounded, so a voter without a leader campaigns eventually. libraft, votes.c and lost_log_tail.c
 * decide who gets a vote.
 *
 * A leader sends heartbeats every quarter of an election timeout, and steps down if no quorum answers (section 6.2).
 * Leadership transfers follow section 3.10, but get more than one election timeout if the target's disk is slow.
 */
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <errno.h>

/* The interval between two voters' campaigns after the leader has exited or stepped down. */
#define FAST_STAGGER_MS 6
#define FAST_RETRY_MS 18
#define FAST_TRIES_MAX 8
/* To campaign early, step_fast_election sets libraft's election timeout to 1 ms. libraft's random timer then expires
 * within this time. */
#define TIMER_EXPIRY_MS 2

static uint64_t at_least_1(uint64_t ms)
{
    return ms > 0 ? ms : 1;
}

/* Returns the interval between heartbeats, which is kept long because each heartbeat wakes an idle follower. The driver
 * sends all heartbeats together and does not use libraft's heartbeat timer. With libraft's timer, one unresponsive
 * follower shifts the heartbeats of the other followers, and new entries then wait for the next heartbeat. */
static uint64_t tick_interval_ms(const struct driver *d)
{
    return at_least_1(d->options.election_timeout_ms / 4);
}

/* ---- campaign delay ---- */

/* Returns how long this server suppresses its pre-vote requests after it has lost the leader. The delays span several
 * election timeouts, because a better voter may notice the loss up to one election timeout later, and may then wait up
 * to two more before it campaigns. */
static uint64_t campaign_delay_ms(const struct driver *d)
{
    static const unsigned TIMEOUTS[] = {
        [CAMPAIGN_DELAY_NONE] = 0, [CAMPAIGN_DELAY_SHORT] = 2, [CAMPAIGN_DELAY_LONG] = 6};
    /* The latency is capped as in a transfer. A disk that hangs reports a latency that grows with the wait, and may be
     * the reason why the transfer failed. */
    if (d->election.campaigns_last)
        return limit_campaign_last_ms(d->options.election_timeout_ms,
                                      min_u64(driver_voters_disk_ms(d), LIMIT_TRANSFER_MS));
    return (uint64_t)TIMEOUTS[d->options.campaign_delay] * d->options.election_timeout_ms;
}

static bool is_campaign_delayed(const struct driver *d)
{
    if (d->fast_election.leader_id != 0 && d->now_ms < d->fast_election.head_start_end_ms)
        return true;
    return d->election.leaderless_ms > 0 && d->now_ms - d->election.leaderless_ms < campaign_delay_ms(d);
}

bool driver_suppress_pre_vote(struct driver *d)
{
    if (!is_campaign_delayed(d))
        return false;
    d->election.has_suppressed_pre_votes = true;
    return true;
}

void driver_campaign_last(struct driver *d)
{
    d->election.campaigns_last = true;
}

/* ---- tracking the leader ---- */

void driver_note_election_cause(struct driver *d, enum election_cause cause)
{
    if (d->election.cause == ELECTION_UNKNOWN)
        d->election.cause = cause;
}

void driver_start_elections(struct driver *d, uint64_t term)
{
    /* The bootstrap configuration has term 1, in which nobody is elected. */
    d->election.cause = term <= 1 ? ELECTION_FIRST : ELECTION_STARTUP;
    d->election.leaderless_ms = d->now_ms;
    d->election.last_state = RAFT_FOLLOWER;
}

void driver_note_leader_contact(struct driver *d, uint64_t term)
{
    d->election.leader_contact_ms = d->now_ms;
    if (term == raft_current_term(&d->raft)) {
        d->election.leader_contact_term = term;
        d->election.cause = ELECTION_UNKNOWN;
    }
}

void driver_note_state(struct driver *d, bool became_leader)
{
    if (d->raft.state != RAFT_FOLLOWER && d->election.last_state == RAFT_FOLLOWER)
        d->election.count++;
    d->election.last_state = d->raft.state;
    if (became_leader) {
        d->next_tick_ms = d->now_ms + tick_interval_ms(d);
        d->election.won_term = raft_current_term(&d->raft);
        d->election.won_for = d->election.cause;
        d->election.cause = ELECTION_UNKNOWN;
    }
    if (driver_leader_id(d) != 0) {
        d->election.leaderless_ms = 0;
        d->election.has_suppressed_pre_votes = false;
        d->election.campaigns_last = false;
        d->yield.term = 0;
    } else if (d->election.leaderless_ms == 0) {
        d->election.leaderless_ms = d->now_ms;
    }
    if (driver_leader_id(d) != 0 && driver_leader_id(d) != d->fast_election.leader_id)
        d->fast_election.leader_id = 0;
}

/* ---- elections in progress ---- */

/* Returns whether this server is waiting for the result of an election: it is a candidate past the pre-vote, or a
 * follower that has written the current term, and has neither won it nor had a message from its leader. */
static bool awaits_result(const struct driver *d)
{
    const uint64_t term = raft_current_term(&d->raft);
    if (d->raft.state == RAFT_CANDIDATE)
        return !d->raft.candidate_state.in_pre_vote && d->election.abandoned_term != term;
    return d->raft.state == RAFT_FOLLOWER && d->vote.term == term && d->election.leader_contact_term != term &&
           d->election.won_term != term;
}

/* Returns when this server stops waiting for the result of the current election. libraft has drawn a random timeout,
 * which is the election timeout times a factor between one and two. This server applies the same factor to
 * driver_election_ms, which is longer with slow disks and after failed elections. The scaling also spreads the servers'
 * next attempts further apart. */
static uint64_t election_end_ms(const struct driver *d)
{
    const uint64_t drawn_ms = raft_timeout(&d->raft) - d->raft.election_timer_start;
    return d->vote.end_ms + drawn_ms * driver_election_ms(d) / d->options.election_timeout_ms;
}

/* Returns whether the peer should win instead of this server. A more up-to-date log decides first, then a disk that is
 * not slow, and then the lower ID. */
static bool is_better_candidate(const struct driver *d, const struct driver_peer *p)
{
    const uint64_t slow_ms =
        limit_slow_disk_ms(&(struct base_intervals){.election_ms = d->options.election_timeout_ms});
    if (log_is_behind(driver_term_of(d, d->log.last), d->log.last, p->end_term, p->end_index))
        return true;
    const bool is_peer_slow = p->disk_ms > slow_ms;
    const bool is_self_slow = driver_disk_ms(d, d->now_ms) > slow_ms;
    if (is_peer_slow != is_self_slow)
        return is_self_slow;
    return p->id < d->options.self_id;
}

/* Makes this server yield if `candidate_id` is the better candidate. Voters start their campaigns only a short time
 * apart. If a round trip or a disk write takes longer than that, two candidates grant each other's pre-vote and then
 * split the vote. The worse candidate therefore yields: it ignores the pre-votes that are granted to it. It yields only
 * once per term, because the better candidate may be unable to win. */
void driver_note_pre_vote(struct driver *d, uint64_t candidate_id)
{
    const struct driver_peer *p = driver_find_peer(d, candidate_id);
    const uint64_t term = raft_current_term(&d->raft);
    if (p == NULL || d->yield.term == term || !driver_is_voter(d, candidate_id) || !is_better_candidate(d, p))
        return;
    d->yield.term = term;
    d->yield.until_ms = d->now_ms + limit_election_ms(d->options.election_timeout_ms, p->disk_ms, 0);
}

void driver_repeat_vote_request(struct driver *d, uint64_t peer_id, const struct wire_msg *request)
{
    struct wire_msg m = {.kind = WIRE_REQUEST_VOTE, .term = raft_current_term(&d->raft), .version = 2};
    if (d->raft.state != RAFT_CANDIDATE || !awaits_result(d) || !request->request_vote.pre_vote ||
        request->term > m.term)
        return;
    m.request_vote.candidate_id = d->options.self_id;
    m.request_vote.last_log_index = d->raft.last_stored;
    m.request_vote.last_log_term = driver_term_of(d, d->raft.last_stored);
    d->io.send(d->io.ctx, peer_id, &m);
}

/* libraft grants a pre-vote for a term in which it has already voted. Suppose that A and C reach only B, and that A
 * wins each term but cannot commit. C is one term behind, so it gets B's pre-vote, and is refused the vote. If C then
 * waited for the doubled timeout, A would win the next term meanwhile, forever. B's next pre-vote request shows that B
 * is done with the term. */
void driver_watch_election(struct driver *d, const struct wire_msg *m)
{
    const uint64_t term = raft_current_term(&d->raft);
    if (d->raft.state != RAFT_CANDIDATE || !awaits_result(d))
        return;
    if (m->kind == WIRE_VOTE_RESULT && m->term == term && !m->vote_result.pre_vote && !m->vote_result.granted)
        d->election.refused_term = term;
    if (m->kind == WIRE_REQUEST_VOTE && m->request_vote.pre_vote && m->term > term && d->election.refused_term == term)
        d->election.abandoned_term = term;
}

bool driver_disturbs_election(const struct driver *d, const struct wire_msg *m)
{
    if (m->kind == WIRE_VOTE_RESULT)
        return m->vote_result.pre_vote && m->vote_result.granted && d->yield.term == raft_current_term(&d->raft) &&
               d->now_ms < d->yield.until_ms;
    /* Drop pre-vote requests while the voters may still be writing their votes for the current term. The sender may
     * have timed out too early, because it does not know how slow their disks are. */
    return m->request_vote.pre_vote && awaits_result(d) &&
           d->now_ms < d->vote.end_ms + limit_write_ms(driver_voters_disk_ms(d));
}

/* ---- election timeout ---- */

/* Returns whether this server is a voter that follows a known leader. Such a voter does not use libraft's random
 * timeout, with which two followers sometimes campaign together and split the vote. Instead, the voter waits for a
 * fixed 1.5 election timeouts, and then starts a fast election. */
static bool is_voter_with_leader(const struct driver *d)
{
    return d->raft.state == RAFT_FOLLOWER && driver_leader_id(d) != 0 && driver_is_voter(d, d->options.self_id) &&
           !awaits_result(d);
}

/* Returns when the election timeout of this follower or candidate expires. */
static uint64_t timeout_end_ms(const struct driver *d)
{
    const struct driver_peer *leader = driver_find_peer(d, driver_leader_id(d));
    const uint64_t timeout_ms = d->options.election_timeout_ms;
    /* A large entry or snapshot may take longer to arrive than any timeout, so its progress counts as contact with the
     * leader. */
    const uint64_t progress_ms = leader != NULL ? leader->progress_ms : 0;

    if (is_voter_with_leader(d)) {
        const uint64_t contact_ms = max_u64(progress_ms, d->election.leader_contact_ms);
        /* This process cannot receive messages while it writes a new term to disk, so the leader's silence is counted
         * only from the end of that write. */
        const uint64_t silent_since_ms = max_u64(contact_ms, d->vote.end_ms);
        const uint64_t grant_end_ms = leader != NULL ? leader->grant_to.end_ms : 0;
        return max_u64(silent_since_ms + limit_leader_silence_ms(timeout_ms), grant_end_ms);
    }

    uint64_t end_ms = raft_timeout(&d->raft);
    if (awaits_result(d))
        end_ms = max_u64(end_ms, election_end_ms(d));
    if (progress_ms > 0)
        end_ms = max_u64(end_ms, progress_ms + timeout_ms);
    return end_ms;
}

/* Makes this server vote for itself in the next term, so that its next timeout makes it leader of that term. This is
 * needed when a follower has become the sole voter: libraft would make it leader in the current term, which may already
 * have had another leader. */
static void vote_for_self(struct driver *d)
{
    struct raft_message m = {
        .type = RAFT_REQUEST_VOTE, .server_id = d->options.self_id, .server_address = d->options.self_address};
    struct raft_event event = {.type = RAFT_RECEIVE};
    m.request_vote = (struct raft_request_vote){.version = 2,
                                                .term = raft_current_term(&d->raft) + 1,
                                                .candidate_id = d->options.self_id,
                                                .last_log_index = d->log.last,
                                                .last_log_term = driver_term_of(d, d->log.last),
                                                .disrupt_leader = true};
    event.receive.message = &m;
    driver_step_or_fail(d, &event, "own vote");
}

static void step_timeout(struct driver *d)
{
    struct raft_event event = {.type = RAFT_TIMEOUT};
    const bool is_follower_timeout = d->raft.state == RAFT_FOLLOWER && d->now_ms >= raft_timeout(&d->raft);
    const bool is_sole_voter = configuration_has_sole_voter(&d->latest, d->options.self_id);
    if (is_follower_timeout && is_sole_voter && raft_voted_for(&d->raft) != d->options.self_id)
        vote_for_self(d);
    libraft_retry_with_pre_vote(&d->raft, d->now_ms);
    if (!d->failed)
        driver_step_or_fail(d, &event, "timeout");
}

/* ---- fast elections ---- */

/* Returns whether this server should continue its fast election, the rapid series of campaigns that follows the loss of
 * a leader. The series ends when a leader is known again. It also ends when this server has voted and is waiting for
 * the result, because further campaigns would start new terms and cancel each other. */
static bool may_campaign_fast(const struct driver *d)
{
    if (d->fast_election.is_silence && is_voter_with_leader(d) && d->now_ms < timeout_end_ms(d))
        return false; /* The silent leader has sent a message again. */
    if (awaits_result(d) && d->now_ms < election_end_ms(d))
        return false;
    if (d->raft.state == RAFT_CANDIDATE)
        return d->raft.candidate_state.in_pre_vote;
    return d->raft.state == RAFT_FOLLOWER &&
           (driver_leader_id(d) == 0 || driver_leader_id(d) == d->fast_election.leader_id);
}

static uint64_t fast_retry_ms(const struct driver *d)
{
    if (d->now_ms < d->fast_election.head_start_end_ms)
        return d->fast_election.head_start_end_ms - d->now_ms;
    if (d->fast_election.is_silence)
        return at_least_1(d->options.election_timeout_ms / 4);
    return FAST_RETRY_MS;
}

static void step_fast_election(struct driver *d)
{
    /* If all campaigns after the leader's apparent exit have failed, probably only this server saw the leader's
     * connection close. The other voters reject pre-votes until their own timeouts expire, so continue at the slower
     * rate that is used for a silent leader. */
    if (d->fast_election.tries >= FAST_TRIES_MAX && !d->fast_election.is_silence &&
        d->fast_election.leader_id != d->options.self_id) {
        d->fast_election.is_silence = true;
        d->fast_election.tries = 0;
    }
    if (!may_campaign_fast(d) || d->fast_election.tries >= FAST_TRIES_MAX) {
        d->fast_election.leader_id = 0;
        return;
    }
    /* libraft campaigns only after its timer has expired, so make that timer as short as possible. */
    raft_set_election_timeout(&d->raft, 1);
    bool expired = d->now_ms >= raft_timeout(&d->raft);
    if (expired) {
        step_timeout(d);
        d->fast_election.tries++;
    }
    if (d->raft.state != RAFT_LEADER)
        d->fast_election.next_ms = d->now_ms + (expired ? fast_retry_ms(d) : TIMER_EXPIRY_MS);
    else
        d->fast_election.leader_id = 0;
    raft_set_election_timeout(&d->raft, d->options.election_timeout_ms);
}

/* Schedules a fast election, in which the voters other than the lost leader campaign step_ms apart, in the order of
 * their IDs. The first voter's pre-vote request is usually rejected, because the others still follow the old leader
 * (section 4.2.3 of the Raft dissertation). But campaigning makes the first voter forget that leader, so it grants the
 * second voter's request. */
static void begin_fast_election(struct driver *d, uint64_t leader_id, uint64_t step_ms, bool is_silence)
{
    unsigned position = 0;
    for (unsigned i = 0; i < d->latest.count; i++) {
        const struct member *m = &d->latest.members[i];
        if (m->role == MEMBER_VOTER && m->id != leader_id && m->id < d->options.self_id)
            position++;
    }
    /* A server that should not win has a campaign delay, which suppresses its pre-vote requests. Such a server takes
     * its turn after all other voters, unless the leader has only fallen silent. In that case it keeps its normal turn:
     * until its turn it follows the old leader and grants no pre-vote, so a late turn would hold up the other
     * voters. */
    if (d->options.campaign_delay != CAMPAIGN_DELAY_NONE && !is_silence)
        position += d->latest.count;
    d->fast_election.leader_id = leader_id;
    d->fast_election.tries = 0;
    d->fast_election.is_silence = is_silence;
    d->fast_election.next_ms = d->now_ms + 1 + step_ms * position;
    d->fast_election.head_start_end_ms = 0;
    /* Give the preferred voter (driver_set_preferred) a head start. This server times out immediately, which makes it
     * forget the old leader and grant that voter's pre-vote. It sends no pre-vote requests of its own during the head
     * start. The head start is short, because the preferred voter may lack entries and be unable to win. */
    if (d->election.preferred_id != 0 && d->election.preferred_id != leader_id && driver_leader_id(d) != 0) {
        d->fast_election.head_start_end_ms =
            d->fast_election.next_ms + d->options.election_timeout_ms / (is_silence ? 2 : 4);
        d->fast_election.next_ms = d->now_ms + 1;
    }
}

void driver_set_preferred(struct driver *d, uint64_t id)
{
    d->election.preferred_id = id;
}

void driver_set_campaign_delay(struct driver *d, uint64_t now_ms, enum campaign_delay campaign_delay)
{
    const bool is_shorter = campaign_delay < d->options.campaign_delay;
    d->options.campaign_delay = campaign_delay;
    if (!driver_enter(d, now_ms))
        return;
    const bool is_campaign_due = is_shorter && d->election.has_suppressed_pre_votes && !is_campaign_delayed(d);
    if (!is_campaign_due || d->fast_election.leader_id != 0)
        return;
    /* The campaign delay was shortened and has already elapsed. Start the campaign that it had suppressed, as a fast
     * election with two tries. This server's own ID is passed in place of a lost leader's, so the fast election ends as
     * soon as any other server is known to lead. */
    begin_fast_election(d, d->options.self_id, FAST_STAGGER_MS, false);
    d->fast_election.tries = FAST_TRIES_MAX - 2;
}

void driver_note_leader_lost(struct driver *d, uint64_t id, enum election_cause cause)
{
    if (driver_leader_id(d) == id)
        driver_note_election_cause(d, cause);
    if (is_voter_with_leader(d) && driver_leader_id(d) == id &&
        (d->fast_election.leader_id == 0 || d->fast_election.is_silence))
        begin_fast_election(d, id, FAST_STAGGER_MS, false);
}

void driver_cancel_fast_election(struct driver *d, uint64_t leader_id)
{
    if (d->fast_election.leader_id == leader_id)
        d->fast_election.leader_id = 0;
}

void driver_peer_gone(struct driver *d, uint64_t now_ms, uint64_t peer_id)
{
    if (!driver_enter(d, now_ms))
        return;
    struct driver_peer *p = driver_forget_connection(d, peer_id);
    p->progress_ms = p->answered_ms = 0;
    driver_end_grants(p);
    if (driver_is_leader(d) && raft_transferee(&d->raft) == peer_id)
        d->transfer.end_ms = d->now_ms;
    driver_note_leader_lost(d, peer_id, ELECTION_CLOSED);
}

/* ---- timers ---- */

uint64_t driver_deadline_ms(const struct driver *d)
{
    if (d->failed || !d->started)
        return UINT64_MAX;
    if (driver_is_leader(d))
        return d->next_tick_ms;
    if (d->fast_election.leader_id == 0)
        return timeout_end_ms(d);
    /* A fast election is in progress. If the leader's silence caused it, the election timeout has already expired, so
     * only the fast election's timer counts. */
    if (d->fast_election.is_silence)
        return d->fast_election.next_ms;
    return min_u64(d->fast_election.next_ms, timeout_end_ms(d));
}

/* Sends heartbeats and checks the leader's two deadlines: one for a leadership transfer, and one for a quorum's first
 * answers to a new leader. libraft allows one election timeout for each, which this function extends for slow disks. */
static void tick_as_leader(struct driver *d)
{
    d->next_tick_ms = d->now_ms + tick_interval_ms(d);
    if (driver_step_down_if_uncommitted(d))
        return;
    libraft_apply_transfer_deadline(&d->raft, d->now_ms, d->transfer.end_ms);
    /* Shortly after the election, a voter may still be writing its vote and be unable to answer. The leader must not
     * step down for lack of that answer, so the quorum check gets a longer timeout. */
    if (d->ready_term != raft_current_term(&d->raft) ||
        d->now_ms < d->vote.end_ms + limit_first_entry_ms(driver_election_ms(d)))
        raft_set_election_timeout(&d->raft, (unsigned)driver_election_ms(d));
    step_timeout(d);
    raft_set_election_timeout(&d->raft, d->options.election_timeout_ms);
    if (d->raft.state == RAFT_FOLLOWER && !d->failed) { /* libraft has stepped down, because no quorum has answered. */
        driver_note_election_cause(d, ELECTION_NO_QUORUM);
        driver_announce_step_down(d);
    }
}

void driver_tick(struct driver *d, uint64_t now_ms)
{
    if (!driver_enter(d, now_ms) || d->now_ms < driver_deadline_ms(d))
        return;
    if (driver_is_leader(d)) {
        tick_as_leader(d);
    } else if (d->fast_election.leader_id != 0 && d->now_ms >= d->fast_election.next_ms) {
        step_fast_election(d);
    } else if (is_voter_with_leader(d)) {
        driver_note_election_cause(d, ELECTION_SILENCE);
        begin_fast_election(d, driver_leader_id(d), at_least_1(d->options.election_timeout_ms / 10), true);
    } else {
        if (driver_leader_id(d) != 0)
            driver_note_election_cause(d, ELECTION_SILENCE);
        step_timeout(d);
    }
    driver_leave(d);
}

/* ---- leadership transfer ---- */

void driver_note_timeout_now(struct driver *d, const struct wire_msg *m)
{
    if (m->term == raft_current_term(&d->raft))
        driver_note_election_cause(d, ELECTION_TRANSFER);
    if (m->timeout_now.by_operator && m->term == raft_current_term(&d->raft))
        d->transfer.by_operator_term = m->term + 1;
}

int driver_transfer(struct driver *d, uint64_t now_ms, uint64_t id, bool by_operator)
{
    struct raft_event event = {.type = RAFT_TRANSFER, .transfer.server_id = id};
    int rc = driver_enter_as_leader(d, now_ms);
    if (rc != 0)
        return rc;
    /* Set is_by_operator before the step, which may already send the TimeoutNow that carries this flag. */
    d->transfer.is_by_operator = by_operator && id != 0;
    int rv = driver_step(d, &event);
    const struct driver_peer *target = driver_find_peer(d, raft_transferee(&d->raft));
    /* The transfer's deadline grows with the target's write latency, and no entries are accepted until the transfer
     * ends. The latency is therefore capped. Otherwise, a disk that has just hung for seconds would stall the chain for
     * a multiple of that time. */
    const uint64_t disk_ms = target != NULL ? min_u64(target->disk_ms, LIMIT_TRANSFER_MS) : 0;
    d->transfer.end_ms = d->now_ms + limit_campaign_ms(d->options.election_timeout_ms, disk_ms);
    driver_leave(d);
    switch (rv) {
    case 0:
        return 0;
    case RAFT_NOTLEADER:
        return OC_ENOTLEADER;
    case RAFT_NOMEM:
        return -ENOMEM;
    default:
        return OC_EUNKNOWN;
    }
}
