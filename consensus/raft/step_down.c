/* Makes a leader step down when its entries do not reach the followers.
 *
 * A link can pass small heartbeats and still lose large entries. The leader then commits nothing, but no follower times
 * out. The quorum check of section 6.2 of the Raft dissertation passes, because the heartbeats are answered. A
 * leadership transfer (section 3.10) fails, because the target must first receive the leader's whole log. So the leader
 * ends its term as follows:
 *
 * 1. It becomes a follower in the same term, which releases its lease (lease.c).
 * 2. It picks a responding voter, preferably one that has all committed entries, and sends it TimeoutNow. Unlike in
 *    section 3.10, that message names the end of the target's log instead of the leader's. The target ignores it unless
 *    its log ends exactly there, so the message is repeated if the target acknowledges another entry.
 * 3. It delays its own campaign longer than any other voter (elections.c), because its longer log would win again.
 * 4. It votes as if it lacked the uncommitted entries of its own term, because the target may need that vote (votes.c).
 *    This does not apply while a configuration is uncommitted.
 *
 * Steps 1 to 3 are safe because they only start an ordinary election. votes.c has the argument for step 4. The entries
 * that may be lost were never committed, so op-node never got an acknowledgement for their blocks.
 *
 * There are two triggers: a call of driver_step_down, which the consensus worker makes when a transfer is overdue, and
 * a new leader whose first entry makes no replication progress. A leader that loses its quorum, or is demoted or
 * removed, is made a follower by libraft instead, and only announces that to the voters (driver_announce_step_down).
 */
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

uint64_t driver_last_needed_index(const struct driver *d, uint64_t term)
{
    uint64_t index = d->log.last;
    while (index > raft_commit_index(&d->raft) && driver_term_of(d, index) == term)
        index--;
    return index;
}

void driver_note_backlogs(struct driver *d)
{
    const uint64_t term = raft_current_term(&d->raft);
    for (unsigned i = 0; i < d->latest.count; i++) {
        const struct member *m = &d->latest.members[i];
        if (m->role != MEMBER_VOTER || m->id == d->options.self_id)
            continue;
        struct driver_peer *p = driver_peer(d, m->id);
        const uint64_t match = driver_match_index(d, m->id);
        if (p->backlog.term != term || p->backlog.match != match || !p->backlog.is_behind)
            p->backlog.since_ms = d->now_ms;
        p->backlog.term = term;
        p->backlog.match = match;
        p->backlog.is_behind = match < d->log.last;
    }
}

static bool is_responding(const struct driver *d, uint64_t id)
{
    return driver_is_followed_by(d, id) &&
           d->now_ms - driver_find_peer(d, id)->answered_ms < d->options.election_timeout_ms;
}

/* Returns the term in which the voter has led since the last commit that this server knows of, or 0 if it has not. */
static uint64_t find_vain_term(const struct driver *d, uint64_t id)
{
    const uint64_t term = driver_find_peer(d, id)->led_term;
    return term > driver_term_of(d, raft_commit_index(&d->raft)) ? term : 0;
}

static bool has_committed_entries(const struct driver *d, uint64_t id)
{
    return driver_match_index(d, id) >= raft_commit_index(&d->raft);
}

/* Returns whether voter `a` should campaign rather than `b`. Former leaders go last, because two voters with broken
 * links would otherwise always choose each other. A leader that has committed nothing does not know which voters have
 * the committed entries, so it first rules out those that have led in vain too. */
static bool is_better_target(const struct driver *d, uint64_t a, uint64_t b)
{
    const uint64_t a_led = driver_find_peer(d, a)->led_term, b_led = driver_find_peer(d, b)->led_term;
    if (find_vain_term(d, a) != find_vain_term(d, b))
        return find_vain_term(d, a) < find_vain_term(d, b);
    if (has_committed_entries(d, a) && has_committed_entries(d, b) && a_led != b_led)
        return a_led < b_led;
    return driver_match_index(d, a) > driver_match_index(d, b);
}

/* Selects the responding voter that should campaign, or returns 0 if there is none. That is wanted_id if it has all
 * committed entries and has not led in vain. */
static uint64_t find_target(const struct driver *d, uint64_t wanted_id)
{
    uint64_t best = 0;
    for (unsigned i = 0; i < d->latest.count; i++) {
        const uint64_t id = d->latest.members[i].id;
        if (!driver_is_voter(d, id) || !is_responding(d, id))
            continue;
        if (id == wanted_id && has_committed_entries(d, id) && find_vain_term(d, id) == 0)
            return id;
        if (best == 0 || is_better_target(d, id, best))
            best = id;
    }
    return best;
}

bool driver_is_replication_overdue(const struct driver *d, uint64_t now_ms, uint64_t peer_id)
{
    const struct driver_peer *p = driver_find_peer(d, peer_id != 0 ? peer_id : find_target(d, 0));
    return p != NULL && driver_is_leader(d) && p->backlog.is_behind &&
           now_ms >= p->backlog.since_ms + limit_entry_ms(d->options.election_timeout_ms, p->disk_ms);
}

/* Asks the successor that was chosen at the step-down to campaign. That voter ignores the message unless its log ends
 * exactly at `index`. */
static void send_timeout_now(struct driver *d, uint64_t index)
{
    struct wire_msg m = {.kind = WIRE_TIMEOUT_NOW, .term = d->step_down.term};
    m.timeout_now.last_log_index = index;
    m.timeout_now.last_log_term = driver_term_of(d, index);
    d->step_down.target_index = index;
    d->io.send(d->io.ctx, d->step_down.target_id, &m);
}

void driver_repeat_timeout_now(struct driver *d, uint64_t from, const struct wire_msg *result)
{
    const uint64_t index = result->append_result.last_log_index;
    if (from == d->step_down.target_id && result->term == d->step_down.term &&
        result->term == raft_current_term(&d->raft) && result->append_result.rejected == 0 &&
        index > d->step_down.target_index && index <= d->log.last)
        send_timeout_now(d, index);
}

/* Sends each voter a TimeoutNow with log index 0, which announces that this server has stepped down. Heartbeats that a
 * broken link has delayed may still arrive, and would make the voters wait for this former leader again. The
 * announcement follows those heartbeats on the same connection, and so still starts the election. */
void driver_announce_step_down(struct driver *d)
{
    const struct wire_msg m = {.kind = WIRE_TIMEOUT_NOW, .term = raft_current_term(&d->raft)};
    for (unsigned i = 0; i < d->latest.count; i++)
        if (d->latest.members[i].role == MEMBER_VOTER && d->latest.members[i].id != d->options.self_id)
            d->io.send(d->io.ctx, d->latest.members[i].id, &m);
}

static void end_term(struct driver *d, uint64_t wanted_id)
{
    struct raft_event event = {.type = RAFT_TIMEOUT};
    d->step_down.term = raft_current_term(&d->raft);
    /* A transfer target that has already been sent TimeoutNow may be writing its vote. Keep that target, because a
     * second candidate would split the vote. */
    d->step_down.target_id = d->raft.leader_state.transferring ? raft_transferee(&d->raft) : find_target(d, wanted_id);
    driver_campaign_last(d);
    driver_note_election_cause(d, ELECTION_STEP_DOWN);
    /* TimeoutNow must name the end of the target's log, which is normally its match index. Before its first commit, a
     * leader may not know that index yet. The best guess is then that the target's log ends where the leader's did
     * before this term. */
    const uint64_t index =
        max_u64(driver_match_index(d, d->step_down.target_id), driver_last_needed_index(d, d->step_down.term));
    libraft_force_step_down(&d->raft, d->now_ms);
    driver_step_or_fail(d, &event, "step down");
    if (d->step_down.target_id != 0 && !d->failed)
        send_timeout_now(d, index);
}

int driver_step_down(struct driver *d, uint64_t now_ms, uint64_t target_id)
{
    if (!driver_enter(d, now_ms))
        return OC_ESHUTDOWN;
    if (!driver_is_leader(d))
        return OC_ENOTLEADER;
    if (configuration_count_voters(&d->latest) < 2)
        return OC_EUNKNOWN;
    end_term(d, target_id);
    driver_leave(d);
    return 0;
}

/* Returns the last time that a lagging voter stored an entry, received part of one, or began to lag. Returns 0 if no
 * voter lags. */
static uint64_t last_progress_ms(const struct driver *d)
{
    uint64_t last_ms = 0;
    for (unsigned i = 0; i < d->peer_count; i++) {
        const struct driver_peer *p = &d->peers[i];
        if (driver_is_voter(d, p->id) && p->backlog.is_behind)
            last_ms = max_u64(last_ms, max_u64(p->backlog.since_ms, p->progress_ms));
    }
    return last_ms;
}

bool driver_step_down_if_uncommitted(struct driver *d)
{
    const uint64_t progress_ms = last_progress_ms(d);
    if (d->ready_term == raft_current_term(&d->raft) || configuration_count_voters(&d->latest) < 2 ||
        progress_ms == 0 || d->now_ms < progress_ms + limit_first_entry_ms(driver_election_ms(d)))
        return false;
    end_term(d, d->election.preferred_id);
    return true;
}
