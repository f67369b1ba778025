/* The checks of conductorctl doctor that concern L1: whether batches arrive there, and what the op-nodes see of it. */
#include "rpcd/fields/json_field.h"
#include "rpcd/fields/member.h"
#include "rpcd/findings/findings.h"
#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <string.h>

/* 15 blocks of Ethereum. So many in a row are never missed. */
#define L1_LAG_MAX_S 180

static void judge_safe_head(struct doctor_report *r, const cJSON *status)
{
    uint64_t lag_s = field_number(status, "safe_lag_s"), limit_s = field_number(status, "safe_interval_s");
    if (!cJSON_IsObject(field_get(status, "safe_head")))
        return;
    if (lag_s > limit_s)
        doctor_add(
            r, DOCTOR_WARNING, "safe-head",
            "check that op-batcher runs and can pay, then op-node's L1 endpoint. If both are well, the chain may "
            "build on L1 blocks that a reorg removed: call admin_resetDerivationPipeline on the leader's op-node. "
            "If batches are rarer than the limit, raise it",
            "no batches arrive: the safe head is %" PRIu64
            " s behind the unsafe head, more than --healthcheck.safe-interval (%" PRIu64 " s)",
            lag_s, limit_s);
    else
        doctor_add(r, DOCTOR_OK, "safe-head", "", "the safe head is %" PRIu64 " s behind the unsafe head", lag_s);
}

/* The time of the L1 head of a member's op-node. 0: it is unknown, or says nothing about this chain. */
static uint64_t find_l1_time_s(const cJSON *server)
{
    const cJSON *record = field_get(server, "record");
    if (field_number(record, "age_ms") > DOCTOR_RECORD_MAX_MS || strcmp(member_reason(server), "other_chain") == 0)
        return 0;
    return field_number(field_get(record, "fitness"), "l1_timestamp");
}

static void judge_l1_heads(struct doctor_report *r, const cJSON *status)
{
    const cJSON *server, *best = NULL;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        if (member_is_voter(server) && find_l1_time_s(server) > find_l1_time_s(best))
            best = server;
    }
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        const uint64_t own_s = find_l1_time_s(server), best_s = find_l1_time_s(best);
        if (own_s != 0 && best_s > own_s && best_s - own_s > LIMIT_NOTICE_MS / 1000)
            doctor_add(r, DOCTOR_WARNING, "l1-behind",
                       "check the L1 endpoint of that op-node (--l1), or give it another one. Until then, voters that "
                       "see L1 are preferred as leaders",
                       "the L1 head of op-node on %s is %" PRIu64 " s behind that on %s", field_text(server, "id"),
                       best_s - own_s, field_text(best, "id"));
    }
}

void doctor_judge_l1(struct doctor_report *r, const cJSON *status)
{
    const cJSON *server;
    uint64_t l1_lag_s = field_number(status, "l1_lag_s");
    judge_safe_head(r, status);
    if (l1_lag_s > L1_LAG_MAX_S)
        doctor_add(r, DOCTOR_WARNING, "l1", "check the L1 endpoint of op-node (--l1), or give it another one",
                   "the newest L1 block that op-node knows is %" PRIu64 " s old", l1_lag_s);
    judge_l1_heads(r, status);
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        const bool leads = strcmp(field_text(server, "id"), field_text(field_get(status, "leader"), "id")) == 0;
        if (strcmp(member_reason(server), "other_chain") == 0) /* that has its own finding, and L1 is not to blame */
            continue;
        if (field_is(server, "forked") && leads)
            doctor_add(r, DOCTOR_ERROR, "branch",
                       "if this lasts, compare the L1 endpoints of the op-nodes: L1 may have had a reorg",
                       "op-node of the leader, %s, has left the cluster's blocks", field_text(server, "id"));
        else if (field_is(server, "forked"))
            doctor_add(r, DOCTOR_ERROR, "branch",
                       "if this lasts, compare the L1 endpoints of both op-nodes: one of them shows L1 blocks that a "
                       "reorg removed. Repair it, then restart its op-node",
                       "%s is on another branch of the chain than the leader, %s", field_text(server, "id"),
                       field_text(field_get(status, "leader"), "id"));
    }
}
