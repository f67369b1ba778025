#include "supervisor/conductor/incident/stall.h"

#include "shared/base/time_limits.h"

#include <string.h>

/* Returns the time after which the gap is a stall. After a halt, the sequencer first has to be started, which is part
 * of the planned work. */
static int64_t find_due_ms(const struct gap *gap, const struct stall_input *in)
{
    return gap->since_ms + 2 * in->block_time_ms + (gap->follows_halt ? (int64_t)LIMIT_NO_BLOCK_MS : 0);
}

static bool is_stall_at(const struct gap *gap, const struct stall_input *in, int64_t at_ms)
{
    return gap->basis != STALL_BASIS_NONE && gap->head.number != 0 && at_ms > find_due_ms(gap, in);
}

bool stall_is_ongoing(const struct stall *s, const struct stall_input *in)
{
    return is_stall_at(&s->gap, in, in->now_ms - in->halt_notice_ms);
}

/* On a slow chain, every block ends a stall, and their events would push everything else out of the history. */
static bool is_repetition(const struct stall *s, const struct stall_input *in, int64_t length_ms)
{
    return in->term == s->reported_term && in->now_ms < s->reported_at_ms + (int64_t)LIMIT_STALL_REPORT_MS &&
           length_ms <= 2 * s->reported_length_ms;
}

static struct stall_result make_result(enum stall_news news, const struct gap *gap, int64_t at_ms)
{
    return (struct stall_result){news, at_ms - gap->since_ms, *gap};
}

static void begin_gap(struct stall *s, struct gap gap)
{
    s->gap = gap;
    s->is_blind = gap.basis != STALL_BASIS_SEEN;
    s->is_announced = false;
}

/* Dates a gap whose beginning no member has seen. `timestamp_ms` belongs to the block before it, and is 0 if unknown. A
 * block that seems to be newer than this node's knowledge of it shows that a clock is wrong. */
static void estimate(struct gap *gap, const struct stall *s, const struct stall_input *in, int64_t timestamp_ms)
{
    const int64_t age_ms = in->wall_ms - timestamp_ms;
    const bool is_plausible = timestamp_ms > 0 && age_ms < (int64_t)LIMIT_BLOCK_AGE_MS &&
                              in->now_ms - age_ms <= s->changed_ms + (int64_t)LIMIT_CLOCK_SKEW_MS;
    gap->basis = STALL_BASIS_TIMESTAMP;
    gap->is_unmeasured = !is_plausible || !in->is_wall_confirmed;
    gap->since_ms = is_plausible && in->now_ms - age_ms < s->changed_ms ? in->now_ms - age_ms : s->changed_ms;
}

/* Returns the timestamp of the last block in milliseconds, or 0. Consensus does not know that of an adopted block,
 * which then follows from another block with this `number` and `timestamp`. */
static int64_t find_timestamp_ms(const struct stall *s, const struct stall_input *in, uint64_t number,
                                 uint64_t timestamp)
{
    const uint64_t max_s = INT64_MAX / 4000;
    if (s->timestamp != 0)
        return s->timestamp < max_s ? (int64_t)s->timestamp * 1000 : 0;
    const int64_t blocks = (int64_t)(s->gap.head.number - number);
    if (timestamp == 0 || timestamp >= max_s || blocks > INT32_MAX || blocks < INT32_MIN)
        return 0;
    return (int64_t)timestamp * 1000 + blocks * in->block_time_ms;
}

/* ---- the cause ---- */

/* Returns whether the cause says more than that a block was overdue. */
static bool is_specific(const struct cause *cause)
{
    if (cause->state.reason == LEADER_REASON_NONE || cause->state.reason == LEADER_SLOW)
        return cause->election != ELECTION_UNKNOWN;
    return cause->state.reason != LEADER_LATE;
}

static bool explains_stall(const struct cause *election, bool is_ongoing)
{
    const uint32_t reason = election->state.reason;
    if (election->election == ELECTION_FIRST || election->election == ELECTION_STARTUP || !is_specific(election))
        return false;
    /* A transfer that an operator requests during a stall is a reaction to that stall. */
    const bool is_fault = reason == LEADER_NOT_READY || reason == LEADER_FAILS_CHECK || reason == LEADER_REJECTED ||
                          reason == LEADER_REFUSES_COMMITS;
    return !is_ongoing || is_fault || election->election != ELECTION_TRANSFER;
}

/* The cause is the first thing that went wrong. Health checks take seconds to notice a fault, so for a while they may
 * still explain a leader that was merely late. What happens after that, such as an operator's restart of op-node, is
 * more likely a repair. */
static void find_cause(struct stall *s, const struct stall_input *in)
{
    struct cause *cause = &s->gap.cause;
    if (!in->is_consensus_up || in->now_ms > s->updated_ms + (int64_t)LIMIT_SUSPENSION_MS)
        s->is_blind = true;
    s->updated_ms = in->now_ms;
    /* After a halt, several leaders can fail before the gap counts as a stall. The first of them is its cause. */
    const bool is_ongoing =
        is_stall_at(&s->gap, in, in->now_ms + (s->gap.follows_halt ? (int64_t)LIMIT_NO_BLOCK_MS : 0));
    if (s->is_blind || is_specific(cause) || (s->gap.follows_halt && !is_ongoing) ||
        in->now_ms > find_due_ms(&s->gap, in) + (int64_t)LIMIT_NO_BLOCK_MS)
        return;
    const bool has_changed_leader = !in->knows_leader || in->term != s->block_term;
    const struct cause *found = &in->leader;
    /* Once a new leader is established, in->election names that leader, and no longer its predecessor. */
    const bool is_outdated = in->knows_leader && strcmp(in->election.leader, in->leader.leader) == 0;
    if (has_changed_leader && !is_outdated && explains_stall(&in->election, is_ongoing))
        found = &in->election;

    const bool is_unknown = cause->state.reason == LEADER_REASON_NONE;
    if (is_specific(found) && (is_unknown || strcmp(found->leader, cause->leader) == 0)) {
        *cause = *found;
    } else if (is_unknown && !in->knows_leader && in->election.state.reason == LEADER_LATE) {
        /* The late leader can transfer before the gap counts as a stall on a member that learned of its block late. */
        *cause = in->election;
        cause->election = ELECTION_UNKNOWN;
    } else if (is_unknown && is_ongoing && in->knows_leader) {
        *cause = in->leader;
        if (cause->state.reason != LEADER_SLOW)
            cause->state.reason = LEADER_LATE;
    }
}

/* Returns whether the other member lacks only the block that was in flight when the quorum was lost. This node has
 * restarted since, and its election has committed that block. */
static bool lacks_block_in_flight(const struct stall *s, const struct stall_input *in, const struct gap *other)
{
    return in->is_elected && s->gap.basis < other->basis && other->basis == STALL_BASIS_SEEN && other->lacked_quorum &&
           other->head.number + 1 == s->gap.head.number;
}

/* Returns whether the other member knows what went wrong before the cause that this node has found. A leader's reason
 * for a transfer can arrive after its successor's first heartbeat, and this node then sees only the successor fail. */
static bool is_earlier_cause(const struct stall *s, const struct cause *other)
{
    const char *blamed = s->gap.cause.leader;
    const bool is_planned = other->election == ELECTION_TRANSFER && !explains_stall(other, true);
    return !is_planned && blamed[0] != '\0' && strcmp(blamed, s->block_leader) != 0 && other->leader[0] != '\0' &&
           strcmp(other->leader, s->block_leader) == 0;
}

static void take_gap(struct stall *s, const struct gap *other)
{
    const struct block_id head = s->gap.head;
    if (!s->gap.follows_halt)
        s->before_halt = s->gap;
    s->gap = *other;
    s->gap.head = head;
    s->is_blind = true;
}

void stall_merge(struct stall *s, const struct stall_input *in, const struct gap *other)
{
    struct gap *gap = &s->gap;
    if (!in->is_halted && lacks_block_in_flight(s, in, other)) {
        take_gap(s, other);
        return;
    }
    if (in->is_halted || other->basis == STALL_BASIS_NONE || other->basis < gap->basis ||
        !block_id_equal(&other->head, &gap->head))
        return;
    /* Members normally learn of a commit within one heartbeat of each other. An estimate is not taken over twice,
     * because this node renews it by itself. */
    const bool is_older = other->since_ms + (int64_t)LIMIT_RESPONSE_MS < gap->since_ms;
    if (other->basis > gap->basis || (other->basis == STALL_BASIS_SEEN && is_older))
        take_gap(s, other);
    if (is_earlier_cause(s, &other->cause))
        gap->cause = other->cause;
    if (!s->is_blind)
        return;
    if (is_specific(&other->cause) ? !is_specific(&gap->cause) : gap->cause.leader[0] == '\0')
        gap->cause = other->cause;
    gap->lacked_quorum = gap->lacked_quorum || other->lacked_quorum;
}

/* ---- the consensus head ---- */

static bool is_later(const struct stall *s, uint64_t term, uint64_t index)
{
    return term != s->term ? term > s->term : index > s->index;
}

/* A restarted consensus worker passes through old heads while it applies its log. */
bool stall_is_news(const struct stall *s, const struct head_run *run)
{
    return run->source != HEAD_SOURCE_NONE && is_later(s, run->term, run->last_index);
}

static struct stall_result end_stall(struct stall *s, const struct stall_input *in, const struct gap *gap,
                                     int64_t ended_ms)
{
    if (!gap->is_unmeasured && !is_stall_at(gap, in, ended_ms))
        return (struct stall_result){0};
    if (!s->is_announced && is_repetition(s, in, ended_ms - gap->since_ms))
        return make_result(STALL_REPEATED, gap, ended_ms);
    s->reported_length_ms = ended_ms - gap->since_ms;
    s->reported_at_ms = in->now_ms;
    s->reported_term = in->term;
    return make_result(STALL_ENDED_BY_BLOCK, gap, ended_ms);
}

/* The cause stays, because the cluster is still waiting for a block of its own. */
static void skip_to(struct stall *s, const struct block_id *head, uint64_t at_ms)
{
    s->gap = (struct gap){.head = *head, .lacked_quorum = s->gap.lacked_quorum, .cause = s->gap.cause};
    s->gap.since_ms = s->changed_ms = (int64_t)at_ms;
    s->timestamp = 0;
}

static struct stall_result follow_move(struct stall *s, const struct stall_input *in, const struct head_run *run)
{
    struct stall_result result = {0};
    if (run->last.number <= s->gap.head.number) { /* A rewind does not end a stall. */
        s->gap.head = run->last;
        s->is_announced = false;
        return result;
    }
    if (in->is_leader && s->has_outside_blocks && s->gap.basis == STALL_BASIS_SEEN) {
        s->gap.basis = STALL_BASIS_TIMESTAMP; /* Its end is only as exact as the health checks. */
        result = end_stall(s, in, &s->gap, s->quiet_ms);
    }
    skip_to(s, &run->last, run->last_ms);
    return result;
}

static void note_blocks(struct stall *s, const struct stall_input *in, const struct head_run *run, struct gap gap)
{
    gap.head = run->last;
    begin_gap(s, gap);
    s->block_term = run->term;
    memcpy(s->block_leader, in->leader.leader, sizeof s->block_leader);
}

/* Follows blocks that this node has learned of at an unknown delay. Most often that is the last block of the previous
 * leader, which this node or another has committed through its election. */
static void follow_old_blocks(struct stall *s, const struct stall_input *in, const struct head_run *run)
{
    const struct gap before = s->gap;
    const int64_t at_ms = (int64_t)run->last_ms, expected_ms = before.since_ms + in->block_time_ms;
    const bool was_seen = before.basis == STALL_BASIS_SEEN;
    /* The gap before the last block of a leader that has transferred leadership is that leader's to report. */
    const bool follows_transfer =
        in->is_elected && in->election.election == ELECTION_TRANSFER && run->term + 1 == in->term;
    const bool is_next = run->last.number <= before.head.number + 1;
    const bool may_be_in_flight = in->is_elected && !follows_transfer && is_next;
    const bool was_overdue = is_stall_at(&before, in, at_ms - in->block_time_ms);
    /* The block that was in flight when the quorum was lost does not end a stall: the next leader commits it, but its
     * op-node may be far from building another. */
    if (may_be_in_flight && was_seen && (before.lacked_quorum || was_overdue || before.follows_halt)) {
        s->gap.head = run->last;
        s->is_announced = false;
        return;
    }
    /* Otherwise such a block most likely came on time. */
    const bool is_timely = !before.follows_halt && at_ms >= before.since_ms && !is_stall_at(&before, in, at_ms);
    const bool is_seen = was_seen && (may_be_in_flight || is_timely || (follows_transfer && !in->is_halted));
    s->ended = before;
    s->ended_length_ms = at_ms - before.since_ms;
    note_blocks(
        s, in, run,
        (struct gap){.since_ms = is_seen && is_next && !follows_transfer && expected_ms < at_ms ? expected_ms : at_ms,
                     .basis = is_seen ? STALL_BASIS_SEEN : STALL_BASIS_NONE});
}

/* Measures the gap before the first block of a run that this node has built. */
static struct stall_result follow_own_block(struct stall *s, const struct stall_input *in, const struct head_run *run)
{
    const int64_t at_ms = (int64_t)run->first_ms;
    /* A consensus worker that has hung can still commit one block, while op-node has long followed a successor. */
    const bool was_replaced = s->has_outside_blocks && in->node_number > run->last.number + 1;
    if (s->gap.head.number == 0 || was_replaced)
        return (struct stall_result){0};
    /* The log drops its blocks while the Go op-conductor is in charge, and then continues with any block. */
    if (run->first_number > s->gap.head.number + 1)
        skip_to(s, &(struct block_id){.number = run->first_number - 1}, run->first_ms);
    const int64_t timestamp_ms = find_timestamp_ms(s, in, run->first_number, run->first_timestamp);
    if (s->gap.basis != STALL_BASIS_SEEN)
        estimate(&s->gap, s, in, timestamp_ms);
    if (s->gap.follows_halt) {
        s->whole = s->before_halt;
        s->whole.head = s->gap.head;
        if (s->whole.basis != STALL_BASIS_SEEN)
            estimate(&s->whole, s, in, timestamp_ms);
        if (s->whole.is_unmeasured || is_stall_at(&s->whole, in, at_ms))
            s->whole_length_ms = at_ms - s->whole.since_ms;
    }
    return end_stall(s, in, &s->gap, at_ms);
}

struct stall_result stall_follow_run(struct stall *s, const struct stall_input *in, const struct head_run *run)
{
    const bool is_new_run = is_later(s, run->term, run->first_index);
    struct stall_result result = {0};
    s->term = run->term;
    s->index = run->last_index;
    s->whole_length_ms = 0;
    /* A short stall can begin and end between two inputs, so it needs its cause before it ends. */
    find_cause(s, in);
    if (block_id_equal(&run->last, &s->gap.head)) /* A snapshot has replaced the log. */
        return result;
    if (run->source == HEAD_SOURCE_MOVE) {
        result = follow_move(s, in, run);
    } else if (run->source == HEAD_SOURCE_OLD) {
        /* This node's successor cannot tell that only it has committed the block, and reports nothing. */
        if (s->has_transferred && run->term == s->led_term && run->term + 1 == in->term)
            result = end_stall(s, in, &s->gap, (int64_t)run->first_ms);
        follow_old_blocks(s, in, run);
    } else {
        if (is_new_run && run->source == HEAD_SOURCE_OWN)
            result = follow_own_block(s, in, run);
        s->ended = s->gap;
        s->ended_length_ms = (int64_t)run->first_ms - s->gap.since_ms;
        note_blocks(s, in, run, (struct gap){.since_ms = (int64_t)run->last_ms, .basis = STALL_BASIS_SEEN});
    }
    if (run->source != HEAD_SOURCE_MOVE) {
        s->changed_ms = (int64_t)run->last_ms;
        s->timestamp = run->last_timestamp;
    }
    s->has_outside_blocks = false;
    return result;
}

/* ---- halts ---- */

/* A member that was away gets old blocks as if they were new, and the others' reports then correct its time. In a halt,
 * they no longer report on that gap. */
static bool may_have_seen_block_late(const struct stall *s, const struct stall_input *in)
{
    const int64_t seen_age_ms = in->now_ms - s->gap.since_ms, timestamp_ms = find_timestamp_ms(s, in, 0, 0);
    return seen_age_ms < (int64_t)LIMIT_RESPONSE_MS && timestamp_ms != 0 &&
           in->wall_ms - timestamp_ms > seen_age_ms + (int64_t)LIMIT_CLOCK_SKEW_MS;
}

static struct stall_result follow_halt(struct stall *s, const struct stall_input *in)
{
    struct stall_result result = {0};
    if (in->is_leader && stall_is_ongoing(s, in))
        result = make_result(STALL_ENDED_BY_HALT, &s->gap, in->now_ms);
    if (!s->gap.follows_halt) {
        s->before_halt = s->gap;
        if (may_have_seen_block_late(s, in))
            s->before_halt.basis = STALL_BASIS_NONE;
    }
    begin_gap(
        s, (struct gap){.head = s->gap.head, .since_ms = in->now_ms, .basis = STALL_BASIS_SEEN, .follows_halt = true});
    s->block_term = in->term; /* An election before or during the halt explains nothing that follows it. */
    memcpy(s->block_leader, in->leader.leader, sizeof s->block_leader);
    return result;
}

struct stall_result stall_update(struct stall *s, const struct stall_input *in)
{
    /* A leader that steps down also asks a voter to campaign, which that voter cannot tell from a transfer. */
    const bool has_chosen_successor =
        in->election.election == ELECTION_TRANSFER || in->election.election == ELECTION_STEP_DOWN;
    if (in->is_leader) {
        s->led_term = in->term;
        s->has_transferred = false;
    } else if (has_chosen_successor && in->term <= s->led_term + 1) {
        s->has_transferred = true;
    }
    if (in->node_number == s->gap.head.number)
        s->quiet_ms = in->node_ms;
    if (in->node_number != 0)
        s->has_outside_blocks = in->node_number > s->gap.head.number;
    find_cause(s, in);
    if (in->is_halted || (in->awaits_resume && !is_stall_at(&s->gap, in, in->now_ms)))
        return follow_halt(s, in);
    /* A follower may be far behind, so it waits for its leader's estimate. The estimate is renewed, because the other
     * members' clocks become known only one by one. */
    const int64_t timestamp_ms = find_timestamp_ms(s, in, in->node_number, in->node_timestamp);
    if (timestamp_ms != 0 && (s->gap.basis == STALL_BASIS_NONE ? in->is_leader : s->gap.basis != STALL_BASIS_SEEN))
        estimate(&s->gap, s, in, timestamp_ms);
    /* This does not wait for a stall, because a witness does not know the block time. */
    if (in->lacks_quorum)
        s->gap.lacked_quorum = true;

    /* A follower leaves the report to its leader. The delay keeps an ordinary failover to one report, and is long
     * enough to tell whether a quorum is reachable. */
    const bool is_lasting = is_stall_at(&s->gap, in, in->now_ms - in->halt_notice_ms - (int64_t)LIMIT_UNREACHABLE_MS);
    /* If op-node keeps getting blocks, this node is cut off, or a sequencer runs under an override. */
    const bool may_report = (in->is_leader || !in->knows_leader) && in->node_number <= s->gap.head.number + 1;
    if (s->is_announced || !is_lasting || !may_report || is_repetition(s, in, in->now_ms - s->gap.since_ms))
        return (struct stall_result){0};
    s->is_announced = true;
    return make_result(STALL_CONTINUES, &s->gap, in->now_ms);
}
