#include "rpcd/findings/describe_stall.h"

#include "rpcd/findings/check_links.h"
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/status_reader/phrase.h"
#include "rpcd/status_reader/status_words.h"

#include <inttypes.h>

#define APPEND(...) phrase_add(ret, DOCTOR_TEXT_SIZE, __VA_ARGS__)

void describe_stall_impact(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE])
{
    /* The age of the head is only a fallback, because it includes halts. */
    uint64_t length_ms = s->stall_ms;
    if (length_ms == 0 && expected_block_is_overdue(s))
        length_ms = s->head_unchanged_ms;
    if (length_ms >= 1000)
        APPEND("the chain is stalled for %" PRIu64 " s", length_ms / 1000);
    else
        APPEND("no block is being committed");
}

/* Returns the failing health checks of a member. The readiness reason can show that op-node is down before a check
 * does, and one failing call can fail that check although op-node is up, so the reason decides. */
static uint32_t find_faults(const struct member_status *m)
{
    const uint32_t silent = HEALTH_BIT(HEALTH_NODE_UNREACHABLE);
    return expected_outdated_heads(m) ? m->failing | silent : m->failing & ~silent;
}

/* Appends a fault that stops block production, if the leader has one. A fault that all other sequencers share is
 * described as such, because no failover can help then. Returns whether it has appended anything. */
static bool describe_fault(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE])
{
    static const struct {
        enum health_reason check;
        const char *of_all, *part, *of_leader;
    } faults[] = {
        {HEALTH_NODE_UNREACHABLE, "no op-node responds", "op-node", "does not respond"},
        {HEALTH_EL_GONE, "no execution client responds", "execution client", "does not respond"},
        {HEALTH_EL_LOST, "every execution client has lost blocks", "execution client", "has lost blocks"},
        {HEALTH_WEDGED, "every op-node is stuck on a block", "op-node", "is stuck on a block"},
    };
    uint32_t shared = UINT32_MAX;
    FOR_EACH_MEMBER (m, s)
        if (m->is_voter && m->readiness != READY_WITNESS)
            shared &= m->is_current ? find_faults(m) : 0;
    const uint32_t own = s->leader->is_current ? find_faults(s->leader) : 0;
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        const uint32_t bit = HEALTH_BIT(faults[i].check);
        if ((own & bit) == 0)
            continue;
        if ((shared & bit) != 0)
            APPEND("%s", faults[i].of_all);
        else
            APPEND("%s leads, but its %s %s", s->leader_id, faults[i].part, faults[i].of_leader);
        return true;
    }
    return false;
}

void describe_stall_cause(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE])
{
    const struct member_status *leader = s->leader;
    /* Only the leader knows its wait reason. Waiting for a block or for a failover is a result of the stall. */
    const enum wait_reason wait = s->is_leader ? s->wait : WAIT_NONE;
    const bool wait_is_cause =
        wait != WAIT_NONE && wait != WAIT_BLOCK && wait != WAIT_BETTER_VOTER && wait != WAIT_FAILOVER_DELAY;
    /* Any stall makes the leader unhealthy, because its head becomes stale, and may put it in hold-down. */
    const bool readiness_is_cause =
        leader->readiness != READY_OK && leader->readiness != READY_UNHEALTHY && leader->readiness != READY_HELD_DOWN;
    if (describe_fault(s, ret))
        return;
    if (wait == WAIT_SAFE_HEAD)
        APPEND("op-node has reached --sequencer.max-safe-lag, and waits for the safe head to advance");
    else if (wait_is_cause)
        APPEND("%s leads, and waits for %s", s->leader_id, s->wait_text);
    else if (!leader->is_current)
        APPEND("%s leads, but %s", s->leader_id, leader->exists ? "does not report its status" : "is not a member");
    else if (links_delay_commits(s))
        links_describe_delay(s, ret);
    else if (readiness_is_cause)
        APPEND("%s leads, but is not ready (%s)", s->leader_id, words_describe_member(leader));
    else if (!leader->is_sequencing)
        APPEND("%s leads, but its sequencer is not running", s->leader_id);
    else if ((leader->failing & HEALTH_BIT(HEALTH_SAFE_LAG)) != 0)
        APPEND("%s leads, but its sequencer delivers no blocks, and its safe head is stale", s->leader_id);
    else
        APPEND("%s leads, but its sequencer delivers no blocks", s->leader_id);
}

void describe_stall(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE])
{
    describe_stall_impact(s, ret);
    APPEND(": ");
    describe_stall_cause(s, ret);
}
