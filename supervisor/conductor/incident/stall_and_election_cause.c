#include "supervisor/conductor/incident/stall_and_election_cause.h"

#include "shared/proto/health_reason.h"

#include <stdio.h>

/* The failed health checks that stop block production, most specific first. */
static const struct {
    enum health_reason check;
    const char *text;
} fatal_checks[] = {
    {HEALTH_NODE_HANGS, "op-node hangs"},
    {HEALTH_WEDGED, "op-node is stuck on a block"},
    {HEALTH_EL_GONE, "the execution client is down or does not answer"},
    {HEALTH_EL_LOST, "the execution client has lost blocks"},
};
#define FATAL_CHECK_COUNT (sizeof fatal_checks / sizeof fatal_checks[0])

struct leader_state cause_find_fault(const struct msg_status_report *report)
{
    for (size_t i = 0; i < FATAL_CHECK_COUNT; i++)
        if ((report->rank_inputs.failing & HEALTH_BIT(fatal_checks[i].check)) != 0)
            return (struct leader_state){LEADER_FAILS_CHECK, fatal_checks[i].check};
    switch (report->reason) {
    case READY_OK:
    case READY_UNKNOWN:
    case READY_UNHEALTHY:
    case READY_HELD_DOWN:
        return (struct leader_state){0};
    case READY_PAUSED: /* A pause leaves a running sequencer alone. */
        if (report->sequencing != 0)
            return (struct leader_state){0};
        break;
    default:
        break;
    }
    return (struct leader_state){LEADER_NOT_READY, report->reason};
}

bool cause_is_failure(const struct cause *cause)
{
    if (cause->election == ELECTION_SILENCE || cause->election == ELECTION_CLOSED)
        return true;
    return cause->state.reason == LEADER_FAILS_CHECK ||
           (cause->state.reason == LEADER_NOT_READY && cause->state.detail == READY_NODE_DOWN);
}

bool cause_is_planned(const struct cause *cause)
{
    switch (cause->state.reason) {
    case LEADER_REQUESTED:
    case LEADER_STOPS_OP_NODE:
    case LEADER_STOPS:
    case LEADER_OUTRANKED:
        return true;
    case LEADER_NOT_READY:
        return cause->state.detail == READY_DRAINED || cause->state.detail == READY_PAUSED;
    default:
        return cause->election == ELECTION_FIRST;
    }
}

enum leader_reason cause_of_attempt(enum attempt_result result)
{
    switch (result) {
    case ATTEMPT_SLOW:
        return LEADER_SLOW;
    case ATTEMPT_UNPUBLISHED:
        return LEADER_UNPUBLISHED;
    case ATTEMPT_STALLED:
        return LEADER_LATE;
    case ATTEMPT_REJECTED:
        return LEADER_REJECTED;
    default:
        return LEADER_REASON_NONE;
    }
}

static const char *describe_refusal(uint32_t refusal)
{
    static const char *const texts[COMMIT_REFUSAL_COUNT] = {
        [COMMIT_REFUSAL_NONE] = "its conductor refused the commits",
        [COMMIT_REFUSAL_UNREADABLE] = "its conductor refused the commits as unreadable",
        [COMMIT_REFUSAL_TOO_LARGE] = "its conductor refused the commits as too large (--rpc.max-body-size)",
        [COMMIT_REFUSAL_FORBIDDEN] = "its conductor refused the commits for a missing or wrong token",
        [COMMIT_REFUSAL_FUTURE] = "its conductor refused blocks whose timestamps were in the future",
        [COMMIT_REFUSAL_LEVEL] = "its conductor refused blocks whose format an older member cannot store",
        [COMMIT_REFUSAL_OVERLOAD] = "its conductor refused the commits, because too many were waiting",
    };
    return texts[refusal < COMMIT_REFUSAL_COUNT ? refusal : COMMIT_REFUSAL_NONE];
}

static const char *describe_state(struct leader_state state)
{
    switch (state.reason) {
    case LEADER_REQUESTED:
        return "an operator requested it";
    case LEADER_STOPS_OP_NODE:
        return "an operator stopped or restarted its op-node";
    case LEADER_STOPS:
        return "its conductor was stopping";
    case LEADER_OUTRANKED:
        return "another voter ranked higher";
    case LEADER_UNPUBLISHED:
        return "no follower received its blocks over P2P";
    case LEADER_LATE:
        return "its next block was overdue, and no health check had shown why";
    case LEADER_SLOW:
        return "its blocks were so slow that the chain fell behind";
    case LEADER_REJECTED:
        return "op-node rejected its starts, or consensus rejected the timestamps of its blocks";
    case LEADER_NOT_READY:
        return ready_reason_texts(state.detail)->sentence;
    case LEADER_FAILS_CHECK:
        for (size_t i = 0; i < FATAL_CHECK_COUNT; i++)
            if (fatal_checks[i].check == state.detail)
                return fatal_checks[i].text;
        return "a health check failed";
    case LEADER_REFUSES_COMMITS:
        return describe_refusal(state.detail);
    case LEADER_AT_SAFE_LAG:
        return "op-node had reached --sequencer.max-safe-lag";
    case LEADER_DERIVING:
        return "op-node was deriving a large batch from L1";
    default:
        return "";
    }
}

static bool is_merely_late(struct leader_state state)
{
    return state.reason == LEADER_LATE || state.reason == LEADER_SLOW || state.reason == LEADER_DERIVING;
}

const char *cause_name(const struct cause *cause)
{
    static const char *const names[ELECTION_CAUSE_COUNT] = {
        [ELECTION_UNKNOWN] = "unknown",       [ELECTION_FIRST] = "first_election",
        [ELECTION_STARTUP] = "startup",       [ELECTION_TRANSFER] = "transfer",
        [ELECTION_SILENCE] = "leader_silent", [ELECTION_CLOSED] = "connection_closed",
        [ELECTION_STEP_DOWN] = "step_down",   [ELECTION_NO_QUORUM] = "quorum_lost",
    };
    if (cause->election != ELECTION_UNKNOWN || cause->state.reason == LEADER_REASON_NONE)
        return names[cause->election];
    if (cause->state.reason == LEADER_AT_SAFE_LAG)
        return "safe_lag";
    return is_merely_late(cause->state) ? "leader_late" : "leader_fault";
}

void cause_describe(const struct cause *cause, char ret[CAUSE_TEXT_SIZE])
{
    const char *leader = cause->leader[0] != '\0' ? cause->leader : "the leader";
    const char *why = describe_state(cause->state), *colon = *why != '\0' ? ": " : "";
    switch (cause->election) {
    case ELECTION_FIRST:
        snprintf(ret, CAUSE_TEXT_SIZE, "the cluster's first election");
        return;
    case ELECTION_STARTUP:
        snprintf(ret, CAUSE_TEXT_SIZE, "it had just started, and found no leader");
        return;
    case ELECTION_TRANSFER:
        snprintf(ret, CAUSE_TEXT_SIZE, "%.64s transferred leadership%s%s", leader, colon, why);
        return;
    case ELECTION_SILENCE:
        snprintf(ret, CAUSE_TEXT_SIZE, "%.64s went silent", leader);
        return;
    case ELECTION_CLOSED:
        snprintf(ret, CAUSE_TEXT_SIZE, "the connection to %.64s closed", leader);
        return;
    case ELECTION_STEP_DOWN:
        snprintf(ret, CAUSE_TEXT_SIZE, "%.64s stepped down%s%s", leader, colon, why);
        return;
    case ELECTION_NO_QUORUM:
        snprintf(ret, CAUSE_TEXT_SIZE, "%.64s stepped down: no quorum answered it", leader);
        return;
    default:
        break;
    }
    if (is_merely_late(cause->state))
        snprintf(ret, CAUSE_TEXT_SIZE, "%.64s was late: %s", leader, why);
    else if (*why != '\0')
        snprintf(ret, CAUSE_TEXT_SIZE, "%.64s stopped committing blocks: %s", leader, why);
    else
        snprintf(ret, CAUSE_TEXT_SIZE, "no running member saw the cause");
}
