#include "rpcd/findings/response.h"

#include <string.h>

/* op-node stops including transactions at the maximum sequencer drift, which is twice as long. */
#define DRIFT_PAGES_S 900
/* The certificates of a cluster are usually issued together, so they also expire together. */
#define EXPIRY_PAGES_S (UINT64_C(6) * 3600)

#define IDS(...) ((const enum finding_id[]){__VA_ARGS__, FINDING_NONE})
/* What follows when a member's op-node cannot keep up with the chain, for whatever reason. */
#define UNREADY                                                                                                        \
    FINDING_UNHEALTHY, FINDING_OP_NODE_LAGGING, FINDING_MEMBER_LAGGING, FINDING_MEMBER_NOT_READY, FINDING_WAITING,     \
        FINDING_REPLICA_NOT_FOLLOWING, FINDING_HELD_DOWN
/* What also follows when its clients do not run. */
#define WITHOUT_CLIENTS                                                                                                \
    UNREADY, FINDING_GOSSIP_MISSING, FINDING_L1_STALE, FINDING_L1_BEHIND, FINDING_BELOW_SAFE_MARK,                     \
        FINDING_SAFE_HEAD_LAG, FINDING_ENGINE_UNUSABLE, FINDING_FLASHBLOCKS_MISSING, FINDING_MEMBER_UNPOLLED
#define FORKED FINDING_LEADER_FORKED, FINDING_MEMBER_FORKED, FINDING_ON_DISCARDED_BLOCKS
#define BATCHER_FAULTS FINDING_BATCHER_NOT_RUNNING, FINDING_BATCHER_NOT_LOADING, FINDING_BATCHER_NOT_LANDING

/* Each cause explains each symptom of its row, unless the two are about different members. */
static const struct explanation {
    const enum finding_id *causes, *symptoms;
} explanations[] = {
    {IDS(FINDING_DRAINED),
     IDS(WITHOUT_CLIENTS, FINDING_OP_NODE_UNREACHABLE, FINDING_CLIENT_STARTING, FINDING_CLIENT_STUCK,
         FINDING_EL_SYNCING, FINDING_PROCESS_DOWN, FINDING_MEMBER_UNREACHABLE)},
    {IDS(FINDING_PROCESS_DOWN), IDS(WITHOUT_CLIENTS, FINDING_OP_NODE_UNREACHABLE, FINDING_CLIENT_STARTING,
                                    FINDING_CLIENT_STUCK, FINDING_CONSENSUS_DOWN, FINDING_PROCESS_RESTARTS)},
    {IDS(FINDING_OP_NODE_UNREACHABLE, FINDING_CLIENT_STARTING, FINDING_CLIENT_STUCK, FINDING_EL_SYNCING,
         FINDING_OTHER_CHAIN, FINDING_NOT_A_MEMBER),
     IDS(WITHOUT_CLIENTS)},
    {IDS(FORKED, FINDING_BLOCK_TOO_LARGE, FINDING_DISK_HANGS, FINDING_LOG_LAGS, FINDING_AWAITING_REORG_EVIDENCE),
     IDS(UNREADY)},
    {IDS(FINDING_BLOCK_REJECTED), IDS(UNREADY, FORKED, FINDING_GOSSIP_MISSING)},
    {IDS(FINDING_UNHEALTHY), IDS(FINDING_OP_NODE_LAGGING, FINDING_MEMBER_LAGGING, FINDING_WAITING, FINDING_HELD_DOWN)},
    {IDS(FINDING_OP_NODE_LAGGING), IDS(FINDING_MEMBER_LAGGING)},
    {IDS(FINDING_L1_STALE), IDS(FINDING_L1_BEHIND, FINDING_BELOW_SAFE_MARK, FINDING_SAFE_HEAD_LAG)},
    {IDS(FINDING_L1_ENDPOINT_FAULTY), IDS(FINDING_WITNESS_WITHOUT_L1)},
    {IDS(FINDING_MEMBER_UNREACHABLE, FINDING_DISK_HANGS, FINDING_LOG_LAGS),
     IDS(FINDING_QUORUM_LOST, FINDING_QUORUM_AT_RISK, FINDING_NO_LEADER, FINDING_LEADER_UNCONFIRMED,
         FINDING_STANDBY_AVAILABLE, FINDING_STALE_VIEW, FINDING_FEATURE_LEVEL)},
    {IDS(FINDING_VOTER_COUNT, FINDING_NO_FAILOVER_TARGET), IDS(FINDING_STANDBY_AVAILABLE)},
    {IDS(FINDING_RELEASE_TOO_OLD), IDS(FINDING_MEMBER_UNREACHABLE, FINDING_VERSION_SKEW)},
    {IDS(FINDING_VERSION_SKEW), IDS(FINDING_FEATURE_LEVEL)},
    {IDS(FINDING_BATCHER_FUNDS_EMPTY, BATCHER_FAULTS, FINDING_SEQUENCING_WINDOW_EXPIRED), IDS(FINDING_SAFE_HEAD_LAG)},
    {IDS(FINDING_COMMITS_ELSEWHERE), IDS(FINDING_CONDUCTOR_DISABLED, FINDING_FIRST_BLOCK_WAITING)},
};

/* A stall makes every head old, whichever finding explains the stall. */
static const enum finding_id *const symptoms_of_outage = IDS(UNREADY, FINDING_LEADER_IDLE, FINDING_NO_FAILOVER_TARGET);
/* A member that is cut off sees neither op-batcher's holder nor the others' payloads. */
static const enum finding_id *const needing_all_members = IDS(BATCHER_FAULTS, FINDING_PAYLOADS_BELOW_QUORUM);

static bool is_among(enum finding_id id, const enum finding_id *ids)
{
    for (; *ids != FINDING_NONE; ids++)
        if (*ids == id)
            return true;
    return false;
}

static bool explains(const struct doctor_finding *cause, const struct doctor_finding *symptom)
{
    if (cause->severity == DOCTOR_OK)
        return false;
    if (cause->is_outage && is_among(symptom->id, symptoms_of_outage))
        return true;
    if (cause->member[0] != '\0' && symptom->member[0] != '\0' && strcmp(cause->member, symptom->member) != 0)
        return false;
    for (size_t i = 0; i < sizeof explanations / sizeof explanations[0]; i++)
        if (is_among(cause->id, explanations[i].causes) && is_among(symptom->id, explanations[i].symptoms))
            return true;
    return false;
}

static bool leaves_it_to_the_leader(const struct conductor_status *s, const struct doctor_finding *f)
{
    if (s->is_leader || !is_among(f->id, needing_all_members))
        return false;
    FOR_EACH_MEMBER (m, s)
        if (!m->is_reachable && !member_is_other_replica(m))
            return true;
    return false;
}

/* Returns whether op-node is the only process that is down, and no restart is due. */
static bool is_op_node_stopped(const struct conductor_status *s)
{
    for (const struct status_process *p = s->processes; p < s->processes + s->process_count; p++)
        if (p->state != (p == s->op_node ? LIFE_DOWN : LIFE_RUNNING))
            return false;
    return s->op_node != NULL;
}

static bool is_planned(const struct conductor_status *s, const struct doctor_finding *f)
{
    switch (f->id) {
    case FINDING_HALTED:
    case FINDING_DRAINED:
    case FINDING_PAUSED:
    case FINDING_CONDUCTOR_STOPPED:
    case FINDING_VOTER_COUNT:
    case FINDING_VERSION_SKEW:
    case FINDING_FEATURE_LEVEL:
    case FINDING_SHADOWING:
    case FINDING_CHAIN_CATCHING_UP:
    /* These two outlast a failure that has had its own alert. */
    case FINDING_HELD_DOWN:
    case FINDING_PROCESS_RESTARTS:
        return true;
    case FINDING_PROCESS_DOWN:
        return is_op_node_stopped(s);
    case FINDING_NOT_A_MEMBER:
        return s->non_member_reason == REASON_REMOVED;
    case FINDING_BATCHER_NOT_RUNNING:
        return s->batcher.state == POSTING_STOPPED;
    default:
        return false;
    }
}

/* The cause of a stall is only a ticket by default, because the rules for a stall page without any finding. */
static bool pages(const struct conductor_status *s, const struct doctor_finding *f, uint64_t now_s)
{
    const bool is_sequencing = s->sequencer_active == NODE_YES;
    switch (f->id) {
    case FINDING_SUPERSEDED:
    case FINDING_OTHER_CLUSTER:
    case FINDING_BLOCKS_NOT_PUBLISHED:
    case FINDING_BLOCK_REJECTED:
    case FINDING_UNPROVEN_REORG:
    case FINDING_SEQUENCING_WINDOW_EXPIRED:
    case FINDING_FLASHBLOCKS_MISSING:
        return f->severity == DOCTOR_ERROR;
    case FINDING_PROCESS_DOWN:
        return is_sequencing && s->flashblocks.is_down && s->shadow.mode == SHADOW_OFF;
    case FINDING_CLIENT_ON_ORPHANED_BLOCKS:
        return !s->is_replica;
    case FINDING_L1_STALE:
        return is_sequencing && s->l1_lag_s > DRIFT_PAGES_S;
    case FINDING_CERTIFICATE_EXPIRING:
        return s->certificate_expires_s < now_s + EXPIRY_PAGES_S;
    case FINDING_RPC_CERTIFICATE_EXPIRING:
        return s->rpc_certificate_expires_s < now_s + EXPIRY_PAGES_S;
    default:
        return f->severity == DOCTOR_ERROR && f->is_ahead;
    }
}

enum response response_choose(const struct conductor_status *s, const struct doctor_report *r,
                              const struct doctor_finding *f, uint64_t now_s)
{
    if (f->severity == DOCTOR_OK || leaves_it_to_the_leader(s, f))
        return RESPONSE_NONE;
    /* No cause hides a page, because the cause's own alert may be only a ticket. */
    if (pages(s, f, now_s))
        return RESPONSE_PAGE;
    for (const struct doctor_finding *cause = r->findings; cause < r->findings + r->count; cause++)
        if (explains(cause, f))
            return RESPONSE_NONE;
    if (f->id == FINDING_MEMBER_NOT_READY || f->id == FINDING_REPLICA_NOT_FOLLOWING)
        return RESPONSE_FALLBACK;
    return is_planned(s, f) ? RESPONSE_REMINDER : RESPONSE_TICKET;
}

const char *response_name(enum response response)
{
    static const char *const names[] = {[RESPONSE_NONE] = "none",
                                        [RESPONSE_REMINDER] = "reminder",
                                        [RESPONSE_FALLBACK] = "fallback",
                                        [RESPONSE_TICKET] = "ticket",
                                        [RESPONSE_PAGE] = "page"};
    return names[response];
}
