#include "rpcd/findings/verdict.h"

#include "rpcd/findings/describe_stall.h"
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/stale_view.h"
#include "rpcd/status_reader/phrase.h"
#include "rpcd/status_reader/status_words.h"
#include "shared/proto/ready_reason.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#define APPEND(v, ...) phrase_add((v)->text, sizeof(v)->text, __VA_ARGS__)

const char *verdict_level_name(enum verdict_level level)
{
    static const char *const names[] = {[VERDICT_GOOD] = "good", [VERDICT_WARN] = "warn", [VERDICT_BAD] = "bad"};
    return names[level];
}

/* Returns the member's readiness reason, corrected for an outdated status report and for a drain that the report does
 * not reflect yet. */
static enum ready_reason effective_readiness(const struct member_status *m)
{
    if (!m->is_current)
        return READY_UNKNOWN;
    if (m->readiness == READY_OK && m->is_drained)
        return READY_DRAINED;
    return m->readiness;
}

struct member_state verdict_member_state(const struct conductor_status *s, const struct member_status *m)
{
    const enum ready_reason own = effective_readiness(m);
    const bool looks_ready = own == READY_OK || own == READY_WITNESS || own == READY_REPLICA;
    if (!m->is_reachable)
        return (struct member_state){"unreachable", "unreachable", true};
    if (looks_ready && conductor_status_lacks_quorum(s))
        return (struct member_state){"no_quorum", "no quorum", true};
    if (looks_ready && !s->has_leader)
        return (struct member_state){"no_leader", "no leader", true};
    const struct ready_reason_texts *texts = ready_reason_texts(own);
    const bool is_as_reported = m->is_current && own == m->readiness;
    return (struct member_state){texts->name, is_as_reported ? words_describe_member(m) : texts->state, false};
}

static void append_first_sentence(struct verdict *v, const char *text)
{
    const char *end = strstr(text, ". ");
    APPEND(v, "%.*s", (int)(end != NULL ? (size_t)(end - text) : strlen(text)), text);
}

/* Appends what the outage means for users. A node without a leader or a quorum may be cut off from a chain that
 * continues, and one outside the cluster knows nothing about the chain, so these speak only for themselves. */
static void append_impact(const struct conductor_status *s, enum finding_id outage, struct verdict *v)
{
    switch (outage) {
    case FINDING_NOT_A_MEMBER:
        APPEND(v, "this node is not a member, and can neither vote nor lead");
        return;
    case FINDING_CONSENSUS_DOWN:
    case FINDING_NO_CLUSTER:
        APPEND(v, "this node can neither vote nor lead");
        return;
    case FINDING_SUPERSEDED:
        APPEND(v, "the chain continues in another cluster");
        return;
    case FINDING_STALE_VIEW:
        APPEND(v, "this node's view of the cluster is stale, so ask another member");
        return;
    case FINDING_COMMITS_ELSEWHERE:
    case FINDING_UNCOMMITTED_BLOCKS:
        APPEND(v, "consensus does not protect the chain");
        return;
    case FINDING_SEQUENCING_WINDOW_EXPIRED:
        APPEND(v, "the chain's new blocks are replaced by empty ones");
        return;
    case FINDING_BLOCKS_NOT_PUBLISHED:
        APPEND(v, "new blocks are not published");
        return;
    default:
        break;
    }
    if (s->halt.kind != HALT_NONE && expected_no_blocks(s))
        APPEND(v, "the chain is halted, and could not continue");
    else
        describe_stall_impact(s, v->text);
    if (outage == FINDING_QUORUM_LOST || outage == FINDING_NO_LEADER || outage == FINDING_LEADER_UNCONFIRMED)
        APPEND(v, ", as far as this node can tell");
}

static void append_cause(const struct conductor_status *s, const struct doctor_finding *outage, struct verdict *v)
{
    switch (outage->id) {
    case FINDING_NOT_A_MEMBER:
        append_first_sentence(v, s->non_member_text);
        break;
    case FINDING_CONSENSUS_DOWN:
        APPEND(v, "its consensus process is down");
        break;
    case FINDING_NO_CLUSTER:
        APPEND(v, "it is not in a cluster yet");
        break;
    case FINDING_STALE_VIEW:
        APPEND(v, "%s", stale_view_find_cause(s));
        break;
    case FINDING_QUORUM_LOST:
        APPEND(v, "it reaches %u of %u voters%s, and a quorum needs %u", s->working_voters, s->voters,
               conductor_status_qualify_working(s), s->quorum);
        break;
    case FINDING_NO_LEADER:
        APPEND(v, "it knows no leader");
        break;
    case FINDING_LEADER_UNCONFIRMED:
        APPEND(v, "no quorum confirms that it leads");
        break;
    case FINDING_DRAINED:
        APPEND(v, "every voter that could sequence is drained");
        break;
    case FINDING_OP_NODES_CATCHING_UP:
        APPEND(v, "the op-nodes are catching up, and have reached block %" PRIu64 " of %" PRIu64,
               s->recovery.head.number, s->consensus_head.number);
        break;
    case FINDING_OP_NODES_STUCK:
        APPEND(v, "the voters' op-nodes are stuck at block %" PRIu64 " of %" PRIu64, s->recovery.head.number,
               s->consensus_head.number);
        break;
    case FINDING_BLOCKS_LOST:
        APPEND(v, "no op-node has the newest committed blocks");
        break;
    case FINDING_UNPROVEN_REORG:
        APPEND(v, "an op-node rewound to block %" PRIu64 ", and no quorum can confirm an L1 reorg", s->unproven.number);
        break;
    case FINDING_OP_NODES_DIVERGED:
        APPEND(v, "the voters' op-nodes are on another branch than the committed chain");
        break;
    case FINDING_BLOCKS_NOT_PUBLISHED:
        APPEND(v, "%s commits them, but no follower receives them by gossip", s->leader_id);
        break;
    case FINDING_SAFE_LAG_LIMIT:
    case FINDING_LEADER_BLOCKED:
    case FINDING_CHAIN_STALLED:
        describe_stall_cause(s, v->text);
        break;
    default:
        append_first_sentence(v, outage->text);
    }
}

/* Returns what it means for users that the leader waits while its sequencer runs. */
static const char *describe_wait_impact(enum wait_reason wait)
{
    if (wait == WAIT_FAILOVER_DELAY)
        return "leadership may move";
    return wait == WAIT_OPERATOR ? "there is no automatic failover" : "the next block may be late";
}

/* Writes the headline if something keeps blocks from users, or this node from its work. Returns whether it has. */
static bool describe_trouble(const struct conductor_status *s, const struct doctor_report *r, struct verdict *v)
{
    const struct doctor_finding *outage = doctor_find_outage(r);
    const bool is_outside = s->is_consensus_down || s->non_member_reason != REASON_NONE || s->voters == 0;
    /* An override comes before an outage, because it is the operator's response to the outage. */
    if (s->is_overridden) {
        APPEND(v, "this node claims to be the leader regardless of Raft: the leader override is on");
    } else if (s->is_stopped && (outage == NULL || is_outside)) {
        APPEND(v, "this node does not sequence until it is restarted: it was stopped by an operator");
    } else if (outage != NULL) {
        v->level = VERDICT_BAD;
        append_impact(s, outage->id, v);
        APPEND(v, ": ");
        append_cause(s, outage, v);
    } else if (s->halt.kind == HALT_ORDERED) {
        APPEND(v, "the chain is halted: an operator has ordered the halt");
    } else if (s->halt.kind == HALT_PAUSED && !s->leader->is_sequencing) {
        APPEND(v, "the chain is halted: all conductors are paused, and the leader does not sequence");
    } else if (s->is_transferring && s->stall_ms == 0) {
        APPEND(v, "the next block may be late: a leadership transfer is in progress");
    } else if (!s->leader->is_sequencing || (s->stall_ms > 0 && !expected_no_blocks(s))) {
        describe_stall(s, v->text); /* doctor reports a stall only once a failover has had time to end it. */
    } else if (s->is_leader && s->wait != WAIT_NONE) { /* A follower's status lacks the leader's wait reason. */
        APPEND(v, "%s: %s leads, and waits for %s", describe_wait_impact(s->wait), s->leader_id, s->wait_text);
    } else {
        return false;
    }
    APPEND(v, ".");
    v->text[0] = (char)toupper((unsigned char)v->text[0]);
    return true;
}

static void append_failover_targets(const struct conductor_status *s, struct verdict *v)
{
    char others[512] = "";
    unsigned ready = 0;
    FOR_EACH_MEMBER (m, s) {
        const bool is_witness = m->is_current && m->readiness == READY_WITNESS;
        if (!m->is_voter || m->is_leader || is_witness)
            continue;
        char faults[128] = "";
        if (!member_is_ready(m))
            phrase_list(faults, sizeof faults, ", ", verdict_member_state(s, m).text);
        if (m->is_current && m->has_published_nothing)
            phrase_list(faults, sizeof faults, ", ", "did not publish its blocks when it last led");
        if (faults[0] == '\0')
            ready++;
        else
            phrase_add(others, sizeof others, "%s%s (%s)", others[0] != '\0' ? ", " : "", m->id, faults);
    }
    if (s->voters == 1)
        APPEND(v, "; it is the only voter.");
    else if (ready == 0)
        APPEND(v, ", but no other node could take over: %s.",
               others[0] != '\0' ? others : "the other voters are witnesses");
    else
        APPEND(v, "; %u other%s could take over%s%s.", ready, ready == 1 ? "" : "s",
               others[0] != '\0' ? ", but not " : "", others);
    if (ready == 0 || others[0] != '\0')
        v->level = VERDICT_WARN;
}

void verdict_summarize(const struct conductor_status *s, const struct doctor_report *r, struct verdict *ret)
{
    *ret = (struct verdict){.level = VERDICT_WARN};
    if (s->shadow.mode != SHADOW_OFF) {
        char text[DOCTOR_TEXT_SIZE];
        doctor_describe_shadowing(s, text);
        ret->level = doctor_worst(r) == DOCTOR_OK ? VERDICT_GOOD : VERDICT_WARN;
        APPEND(ret, "%s", text);
    } else if (!describe_trouble(s, r, ret)) {
        ret->level = doctor_worst(r) == DOCTOR_OK ? VERDICT_GOOD : VERDICT_WARN;
        APPEND(ret, "%s leads and sequences", s->leader_id);
        append_failover_targets(s, ret);
    }
}
