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
    const bool is_fault = reason == LEADER_NOT_READY || reason == LEADER_FAILS_CHECK || reason == LEADER_REJECTED;
    return !is_ongoing || is_fault || election->election != ELECTION_TRANSFER;
}

/* The cause is the first thing that went wrong. Health checks take seconds to notice a fault, so for a while they may
 * still explain a leader that was merely late. What happens after that, such as an operator's restart of op-node, is
 * more likely a repair. */
static void find_cause(struct stall *s, const struct stall_input *in)
{
    struct cause *cause = &s->gap.cause;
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
 * restarted since, and its election has committed that block. The other member will take the block for a new one. */
static bool lacks_block_in_flight(const struct stall *s, const struct stall_input *in, const struct gap *other)
{
    return in->is_elected && in->commits == s->commits && s->gap.basis < other->basis && other->lacked_quorum &&
           other->head.number + 1 == in->head.number;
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

void stall_merge(struct stall *s, const struct stall_input *in, const struct gap *other)
{
    struct gap *gap = &s->gap;
    if (!in->is_halted && lacks_block_in_flight(s, in, other)) {
        *gap = *other;
        gap->head = in->head;
        s->is_blind = true;
        return;
    }
    if (in->is_halted || other->basis == STALL_BASIS_NONE || other->basis < gap->basis ||
        !block_id_equal(&other->head, &gap->head))
        return;
    /* Members normally learn of a commit within one heartbeat of each other. */
    if (other->basis > gap->basis || other->since_ms + (int64_t)LIMIT_RESPONSE_MS < gap->since_ms) {
        *gap = *other;
        s->is_blind = true;
    }
    if (is_earlier_cause(s, &other->cause))
        gap->cause = other->cause;
    if (!s->is_blind)
        return;
    if (is_specific(&other->cause) ? !is_specific(&gap->cause) : gap->cause.leader[0] == '\0')
        gap->cause = other->cause;
    gap->lacked_quorum = gap->lacked_quorum || other->lacked_quorum;
}

/* ---- the consensus head ---- */

static struct stall_result follow_head(struct stall *s, const struct stall_input *in)
{
    const struct gap before = s->gap;
    const bool was_announced = s->is_announced;
    const bool is_own = in->commits > s->commits || (in->is_leader && s->ready_term == in->term);
    /* A restarted consensus worker passes through old heads while it applies its log. */
    const bool has_applied_log =
        in->is_leader || (in->knows_leader && in->now_ms > s->leaderless_ms + (int64_t)LIMIT_RESPONSE_MS);
    const bool is_lower = in->head.number < before.head.number;
    if (block_id_equal(&in->head, &before.head) || (is_lower && !has_applied_log))
        return (struct stall_result){0};

    /* A rewind does not end a stall. Nor does the block that was in flight when the quorum was lost: the next leader
     * commits it, but its op-node may be far from building another. */
    const bool is_inherited = in->is_elected && !is_own;
    const bool was_overdue = is_stall_at(&before, in, in->now_ms - in->block_time_ms);
    const bool follows_failure = is_inherited && in->election.election != ELECTION_TRANSFER;
    const bool was_in_flight = follows_failure && (before.lacked_quorum || was_overdue);
    if (is_lower || was_in_flight) {
        s->gap.head = in->head;
        s->is_announced = false;
        return (struct stall_result){0};
    }

    const bool is_seen = is_own || before.basis == STALL_BASIS_SEEN || (has_applied_log && !is_inherited);
    /* A follower may learn of its leader's last commit only through its own election. That block most likely came on
     * time, so the gap is counted from then. */
    const int64_t expected_ms = before.since_ms + in->block_time_ms;
    const bool is_learned_late = follows_failure && before.basis == STALL_BASIS_SEEN && !before.follows_halt &&
                                 in->head.number == before.head.number + 1 && expected_ms < in->head_changed_ms;
    begin_gap(s, (struct gap){.head = in->head,
                              .since_ms = is_learned_late ? expected_ms : in->head_changed_ms,
                              .basis = is_seen ? STALL_BASIS_SEEN : STALL_BASIS_NONE});
    if (!is_inherited)
        s->block_term = in->term;
    memcpy(s->block_leader, in->leader.leader, sizeof s->block_leader);
    /* A sequencer that catches up commits several blocks between two inputs. Only the time of the last is known, and
     * the first came soon after the previous input. */
    const int64_t ended_ms = in->head.number > before.head.number + 1 ? s->updated_ms : in->head_changed_ms;
    s->ended = before;
    s->ended_length_ms = ended_ms - before.since_ms;
    s->has_continued = is_own && before.follows_halt && before.head.number != 0;
    s->whole_gap_ms = s->block_ms != 0 ? ended_ms - s->block_ms : 0;
    s->block_ms = is_own || (has_applied_log && !is_inherited) ? in->head_changed_ms : 0;
    if (!is_own || !is_stall_at(&before, in, ended_ms))
        return (struct stall_result){0};
    if (!was_announced && is_repetition(s, in, ended_ms - before.since_ms))
        return make_result(STALL_REPEATED, &before, ended_ms);
    s->reported_length_ms = ended_ms - before.since_ms;
    s->reported_at_ms = in->now_ms;
    s->reported_term = in->term;
    return make_result(STALL_ENDED_BY_BLOCK, &before, ended_ms);
}

/* ---- halts ---- */

static struct stall_result follow_halt(struct stall *s, const struct stall_input *in)
{
    struct stall_result result = {0};
    if (in->is_leader && stall_is_ongoing(s, in))
        result = make_result(STALL_ENDED_BY_HALT, &s->gap, in->now_ms);
    begin_gap(
        s, (struct gap){.head = s->gap.head, .since_ms = in->now_ms, .basis = STALL_BASIS_SEEN, .follows_halt = true});
    s->block_term = in->term; /* An election before or during the halt explains nothing that follows it. */
    memcpy(s->block_leader, in->leader.leader, sizeof s->block_leader);
    return result;
}

static struct stall_result follow_gap(struct stall *s, const struct stall_input *in)
{
    if (in->is_halted || (in->awaits_resume && !is_stall_at(&s->gap, in, in->now_ms)))
        return follow_halt(s, in);
    if (s->gap.basis == STALL_BASIS_NONE && in->is_leader && in->head_age_ms > 0) {
        s->gap.basis = STALL_BASIS_TIMESTAMP;
        s->gap.since_ms = in->now_ms - in->head_age_ms;
    }
    find_cause(s, in);
    /* This does not wait for a stall, because a witness does not know the block time. */
    if (in->lacks_quorum)
        s->gap.lacked_quorum = true;

    /* A follower leaves the report to its leader. The delay keeps an ordinary failover to one report, and is long
     * enough to tell whether a quorum is reachable. */
    const bool is_lasting = is_stall_at(&s->gap, in, in->now_ms - in->halt_notice_ms - (int64_t)LIMIT_UNREACHABLE_MS);
    const bool may_report = in->is_leader || !in->knows_leader;
    if (s->is_announced || !is_lasting || !may_report || is_repetition(s, in, in->now_ms - s->gap.since_ms))
        return (struct stall_result){0};
    s->is_announced = true;
    return make_result(STALL_CONTINUES, &s->gap, in->now_ms);
}

struct stall_result stall_update(struct stall *s, const struct stall_input *in)
{
    if (!in->is_consensus_up || in->now_ms > s->updated_ms + (int64_t)LIMIT_SUSPENSION_MS)
        s->is_blind = true;
    if (!in->knows_leader)
        s->leaderless_ms = in->now_ms;
    s->has_continued = false;
    /* A short stall can begin and end between two inputs, so it needs its cause before follow_head() ends it. */
    find_cause(s, in);
    struct stall_result result = follow_head(s, in);
    if (result.news == STALL_NO_NEWS)
        result = follow_gap(s, in);
    s->updated_ms = in->now_ms;
    s->commits = in->commits;
    s->ready_term = in->is_leader ? in->term : 0;
    return result;
}
