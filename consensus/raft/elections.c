/* Who asks for votes, and when: elections after the leader fell silent or its process ended, servers that let better
 * candidates go first, and leadership transfers. Also the leader's heartbeat.
 */
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <errno.h>

#define FAST_STAGGER_MS 6 /* between two servers' turns */
#define FAST_RETRY_MS 18
#define FAST_TRIES_MAX 8

static uint64_t at_least_1(uint64_t ms)
{
    return ms > 0 ? ms : 1;
}

/* The leader sends heartbeats at a fixed interval, not by the core's heartbeat timer. With that timer, one silent
 * follower brings the others out of step, and new entries wait for the next heartbeat. Each one wakes an idle
 * follower, so there are few. */
static uint64_t tick_interval_ms(const struct driver *d)
{
    return at_least_1(d->options.election_timeout_ms / 4);
}

/* How long this server lets others go first. They may notice the loss of the leader up to one election timeout later,
 * and their random timeouts last up to two. */
static uint64_t campaign_delay_ms(const struct driver *d)
{
    static const unsigned TIMEOUTS[] = {
        [CAMPAIGN_DELAY_NONE] = 0, [CAMPAIGN_DELAY_SHORT] = 2, [CAMPAIGN_DELAY_LONG] = 6};
    if (d->step_down.campaigns_last)
        return limit_campaign_last_ms(d->options.election_timeout_ms, driver_voters_disk_ms(d));
    return (uint64_t)TIMEOUTS[d->options.campaign_delay] * d->options.election_timeout_ms;
}

bool driver_suppresses_pre_votes(const struct driver *d)
{
    if (d->fast_election.leader_id != 0 && d->now_ms < d->fast_election.yields_until_ms)
        return true;
    return d->leaderless_ms > 0 && d->now_ms - d->leaderless_ms < campaign_delay_ms(d);
}

void driver_note_state(struct driver *d, bool became_leader)
{
    if (d->raft.state != RAFT_FOLLOWER && d->last_state == RAFT_FOLLOWER)
        d->elections++;
    d->last_state = d->raft.state;
    if (became_leader)
        d->next_tick_ms = d->now_ms + tick_interval_ms(d);
    if (driver_leader_id(d) != 0) {
        d->leaderless_ms = 0;
        d->has_suppressed_pre_votes = false;
        d->step_down.campaigns_last = false;
        d->yield.term = 0;
    } else if (d->leaderless_ms == 0) {
        d->leaderless_ms = d->now_ms;
    }
    if (d->fast_election.leader_id != 0 && driver_leader_id(d) != 0 &&
        driver_leader_id(d) != d->fast_election.leader_id)
        d->fast_election.leader_id = 0;
}

/* Whether this server has written a term whose leader it does not know yet, and has not given that election up. */
static bool awaits_result(const struct driver *d)
{
    const uint64_t term = raft_current_term(&d->raft);
    if (d->raft.state == RAFT_CANDIDATE)
        return !d->raft.candidate_state.in_pre_vote;
    return d->raft.state == RAFT_FOLLOWER && d->vote.term == term && d->leader_contact_term != term;
}

/* Stretches the core's random timeout, which lasts one to two election timeouts. So the servers' next tries lie further
 * apart, too. */
static uint64_t election_end_ms(const struct driver *d)
{
    const uint64_t drawn_ms = raft_timeout(&d->raft) - d->raft.election_timer_start;
    return d->vote.end_ms + drawn_ms * driver_election_ms(d) / d->options.election_timeout_ms;
}

static bool is_better_candidate(const struct driver *d, const struct driver_peer *p)
{
    const uint64_t slow_ms =
        limit_slow_disk_ms(&(struct base_intervals){.election_ms = d->options.election_timeout_ms});
    const bool is_slow = p->disk_ms > slow_ms;
    if (log_is_behind(driver_term_of(d, d->log.last), d->log.last, p->end_term, p->end_index))
        return true;
    return is_slow != (driver_disk_ms(d, d->now_ms) > slow_ms) ? !is_slow : p->id < d->options.self_id;
}

/* If a round trip or a write takes longer than a turn, two candidates grant each other's pre-vote, and then split the
 * vote. So the worse one gives way. Only once: the other may never win. */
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

bool driver_disturbs_election(const struct driver *d, const struct wire_msg *m)
{
    if (m->kind == WIRE_VOTE_RESULT)
        return m->vote_result.pre_vote && m->vote_result.granted && d->yield.term == raft_current_term(&d->raft) &&
               d->now_ms < d->yield.until_ms;
    /* The sender may not know how slow the voters are. They are still writing their votes. */
    return m->request_vote.pre_vote && awaits_result(d) &&
           d->now_ms < d->vote.end_ms + limit_write_ms(driver_voters_disk_ms(d));
}

/* With random timeouts, two followers sometimes ask for votes at the same time, and a split vote costs another timeout.
 * So a voter whose leader fell silent waits for a fixed time, the mean of the random one, and then for its turn. */
static bool is_voter_with_leader(const struct driver *d)
{
    return d->raft.state == RAFT_FOLLOWER && driver_leader_id(d) != 0 && driver_is_voter(d, d->options.self_id) &&
           !awaits_result(d);
}

/* When a follower or candidate stops waiting for a leader. */
static uint64_t timeout_end_ms(const struct driver *d)
{
    const struct driver_peer *leader = driver_find_peer(d, driver_leader_id(d));
    uint64_t et = d->options.election_timeout_ms;
    /* A payload that is still arriving shows that the leader is alive. It may take longer than any timeout. */
    uint64_t progress = leader != NULL ? leader->progress_ms : 0;
    if (is_voter_with_leader(d)) { /* it hears nothing while it writes a term */
        const uint64_t contact_ms = max_u64(max_u64(progress, d->leader_contact_ms), d->vote.end_ms);
        return max_u64(contact_ms + limit_leader_silence_ms(et), leader != NULL ? leader->grant_to.end_ms : 0);
    }
    uint64_t end = max_u64(raft_timeout(&d->raft), awaits_result(d) ? election_end_ms(d) : 0);
    return progress > 0 && progress + et > end ? progress + et : end;
}

/* The core makes a sole voter leader without a new term. But the present term may have had another leader, and no term
 * may have two. So this server first votes for itself in the next term. The timeout then elects it. */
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
    if (d->raft.state == RAFT_FOLLOWER && d->now_ms >= raft_timeout(&d->raft) &&
        configuration_has_sole_voter(&d->latest, d->options.self_id) && raft_voted_for(&d->raft) != d->options.self_id)
        vote_for_self(d);
    libraft_retry_with_pre_vote(&d->raft, d->now_ms);
    if (!d->failed)
        driver_step_or_fail(d, &event, "timeout");
}

/* A server that has voted, for itself or another, waits for the result. Otherwise the candidates would start one term
 * after the other. */
static bool may_campaign_fast(const struct driver *d)
{
    if (d->fast_election.is_silence && is_voter_with_leader(d) && d->now_ms < timeout_end_ms(d))
        return false; /* the leader is back */
    if (awaits_result(d) && d->now_ms < election_end_ms(d))
        return false;
    if (d->raft.state == RAFT_CANDIDATE)
        return d->raft.candidate_state.in_pre_vote;
    return d->raft.state == RAFT_FOLLOWER &&
           (driver_leader_id(d) == 0 || driver_leader_id(d) == d->fast_election.leader_id);
}

static void step_fast_election(struct driver *d)
{
    /* Only this voter saw the leader's connection close. The others reject its pre-votes until their own timeout, so
     * it keeps asking at their pace. */
    if (d->fast_election.tries >= FAST_TRIES_MAX && !d->fast_election.is_silence &&
        d->fast_election.leader_id != d->options.self_id) {
        d->fast_election.is_silence = true;
        d->fast_election.tries = 0;
    }
    if (!may_campaign_fast(d) || d->fast_election.tries >= FAST_TRIES_MAX) {
        d->fast_election.leader_id = 0;
        return;
    }
    raft_set_election_timeout(&d->raft, 1); /* draws the core's timer anew, as short as possible */
    bool expired = d->now_ms >= raft_timeout(&d->raft);
    if (expired) {
        step_timeout(d);
        d->fast_election.tries++;
    }
    uint64_t retry_ms = d->fast_election.is_silence ? at_least_1(d->options.election_timeout_ms / 4) : FAST_RETRY_MS;
    if (d->now_ms < d->fast_election.yields_until_ms)
        retry_ms = d->fast_election.yields_until_ms - d->now_ms;
    if (d->raft.state != RAFT_LEADER)
        d->fast_election.next_ms = d->now_ms + (expired ? retry_ms : 2);
    else
        d->fast_election.leader_id = 0;
    raft_set_election_timeout(&d->raft, d->options.election_timeout_ms);
}

/* The voters that are left ask one after the other. The first one is refused, because the next one still follows the
 * old leader. Then the next one asks, and wins. */
static void begin_fast_election(struct driver *d, uint64_t leader_id, uint64_t step_ms, bool is_silence)
{
    unsigned rank = 0;
    for (unsigned i = 0; i < d->latest.count; i++) {
        const struct member *m = &d->latest.members[i];
        if (m->role == MEMBER_VOTER && m->id != leader_id && m->id < d->options.self_id)
            rank++;
    }
    /* After a silence it does not wait longer: it votes for others only once its own timeout is over. Its own requests
     * are held back anyway. */
    if (d->options.campaign_delay != CAMPAIGN_DELAY_NONE && !is_silence)
        rank += d->latest.count;
    d->fast_election.leader_id = leader_id;
    d->fast_election.tries = 0;
    d->fast_election.is_silence = is_silence;
    d->fast_election.next_ms = d->now_ms + 1 + step_ms * rank;
    d->fast_election.yields_until_ms = 0;
    /* It forgets the leader at once, so that the preferred voter gets its vote. It asks only when that voter has had
     * two tries: its log may be too short to win. */
    if (d->preferred_id != 0 && d->preferred_id != leader_id && driver_leader_id(d) != 0) {
        d->fast_election.yields_until_ms =
            d->fast_election.next_ms + d->options.election_timeout_ms / (is_silence ? 2 : 4);
        d->fast_election.next_ms = d->now_ms + 1;
    }
}

void driver_set_preferred(struct driver *d, uint64_t id)
{
    d->preferred_id = id;
}

void driver_set_campaign_delay(struct driver *d, uint64_t now_ms, enum campaign_delay campaign_delay)
{
    bool is_earlier = campaign_delay < d->options.campaign_delay;
    d->options.campaign_delay = campaign_delay;
    if (!driver_enter(d, now_ms) || !is_earlier || !d->has_suppressed_pre_votes || driver_suppresses_pre_votes(d) ||
        d->fast_election.leader_id != 0)
        return;
    /* The own id stands for "no lost leader": as soon as any leader is known, this ends. */
    begin_fast_election(d, d->options.self_id, FAST_STAGGER_MS, false);
    d->fast_election.tries = FAST_TRIES_MAX - 2;
}

void driver_note_leader_lost(struct driver *d, uint64_t id)
{
    if (is_voter_with_leader(d) && driver_leader_id(d) == id &&
        (d->fast_election.leader_id == 0 || d->fast_election.is_silence))
        begin_fast_election(d, id, FAST_STAGGER_MS, false);
}

void driver_peer_gone(struct driver *d, uint64_t now_ms, uint64_t peer_id)
{
    if (!driver_enter(d, now_ms))
        return;
    struct driver_peer *p = driver_forget_connection(d, peer_id);
    p->progress_ms = p->answered_ms = 0;
    p->grant_from.end_ms = p->grant_to.end_ms = 0; /* a process that has ended neither keeps a grant nor uses one */
    if (driver_is_leader(d) && raft_transferee(&d->raft) == peer_id)
        d->transfer_end_ms = d->now_ms;
    driver_note_leader_lost(d, peer_id);
}

uint64_t driver_deadline_ms(const struct driver *d)
{
    if (d->failed || !d->started)
        return UINT64_MAX;
    if (driver_is_leader(d))
        return d->next_tick_ms;
    uint64_t end = timeout_end_ms(d);
    return d->fast_election.leader_id != 0 && (d->fast_election.is_silence || d->fast_election.next_ms < end)
               ? d->fast_election.next_ms
               : end;
}

/* The core gives a transfer, and the first answers to a new leader, one election timeout. Both may need longer. */
static void tick_as_leader(struct driver *d)
{
    d->next_tick_ms = d->now_ms + tick_interval_ms(d);
    if (driver_step_down_if_uncommitted(d))
        return;
    libraft_apply_transfer_deadline(&d->raft, d->now_ms, d->transfer_end_ms);
    /* A voter that was not needed for the election may still be writing its vote, and be needed now. */
    if (d->ready_term != raft_current_term(&d->raft) ||
        d->now_ms < d->vote.end_ms + limit_first_entry_ms(driver_election_ms(d)))
        raft_set_election_timeout(&d->raft, (unsigned)driver_election_ms(d));
    step_timeout(d);
    raft_set_election_timeout(&d->raft, d->options.election_timeout_ms);
    if (d->raft.state == RAFT_FOLLOWER && !d->failed) /* no majority has answered */
        driver_announce_step_down(d);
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
        begin_fast_election(d, driver_leader_id(d), at_least_1(d->options.election_timeout_ms / 10), true);
    } else {
        step_timeout(d);
    }
    driver_leave(d);
}

int driver_transfer(struct driver *d, uint64_t now_ms, uint64_t id, bool by_operator)
{
    struct raft_event event = {.type = RAFT_TRANSFER, .transfer.server_id = id};
    int rc = driver_enter_as_leader(d, now_ms);
    if (rc != 0)
        return rc;
    d->is_transfer_by_operator = by_operator && id != 0; /* before the step: it may send the message to the target */
    int rv = driver_step(d, &event);
    const struct driver_peer *target = driver_find_peer(d, raft_transferee(&d->raft));
    /* Nothing is committed meanwhile. A disk that has just hung for seconds must not stretch that without limit. */
    const uint64_t disk_ms = target != NULL ? min_u64(target->disk_ms, LIMIT_TRANSFER_MS) : 0;
    d->transfer_end_ms = d->now_ms + limit_campaign_ms(d->options.election_timeout_ms, disk_ms);
    driver_leave(d);
    if (rv == 0)
        return 0;
    return rv == RAFT_NOTLEADER ? OC_ENOTLEADER : rv == RAFT_NOMEM ? -ENOMEM : OC_EUNKNOWN;
}
