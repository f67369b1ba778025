/* The findings that may lead to discarding blocks. Consensus decides what is advised and what it costs
 * (consensus/recovery/recovery_advice.h). Where the decision needs a fact that only the operator can get, the command
 * that is named is a dry run. */
#include "rpcd/fields/member.h"
#include "rpcd/findings/findings.h"
#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define RUNBOOK "\"All execution clients lost blocks\" in emergencies.md"

static uint64_t number_of(const cJSON *object, const char *block)
{
    return field_number(field_get(object, block), "number");
}

static const char *cost_of(const cJSON *status)
{
    const cJSON *cost = field_get(field_get(status, "recovery"), "cost");
    return cost != NULL ? field_text(cost, "text") : "This node's release cannot tell the cost.";
}

/* ---- op-nodes that lack blocks ---- */

static void describe_progress(const cJSON *recovery, char *ret, size_t size)
{
    const uint64_t current = field_number(recovery, "current_l1"), target = field_number(recovery, "target_l1");
    const uint64_t eta_s = field_number(recovery, "eta_s");
    const bool is_long = eta_s >= 120;
    char eta[64] = "There is no estimate yet";
    if (eta_s != 0)
        snprintf(eta, sizeof eta, "Estimated time left: %" PRIu64 " %s", is_long ? eta_s / 60 : eta_s,
                 is_long ? "minutes" : "s");
    if (current == 0)
        snprintf(ret, size, "It is resetting or syncing. %s", eta);
    else
        snprintf(ret, size, "It derives from L1 block %" PRIu64 " of %" PRIu64 ". %s", current,
                 limit_longer(current, target), eta);
}

static const char *explain_stuck(const cJSON *cost)
{
    if (field_is(cost, "from_l1"))
        return "wait, and do not rewind: these blocks were safe. If the head does not move, check that op-node's L1 "
               "and beacon endpoints serve old blocks and blobs, or restore a newer execution client snapshot. "
               "See " RUNBOOK;
    if (field_is(cost, "from_retention"))
        return "wait, and do not rewind: the payloads are retained. If the head does not move, check that the "
               "conductors are not paused and have the same --raft.keep-bytes, and read op-node's log. See " RUNBOOK;
    if (field_is(cost, "from_member"))
        return "do not rewind: a non-voter has the blocks. Promote it with conductorctl add-voter NAME, or sync a "
               "voter's execution client from it";
    if (cJSON_IsFalse(field_get(cost, "from_member")))
        return "check on a replica whether these blocks were safe: below feature level 5, a restart forgets that. "
               "See " RUNBOOK;
    return "wait for the member that may have the blocks, or start it. If it is lost for good, see " RUNBOOK;
}

static void judge_missing_blocks(struct doctor_report *r, const cJSON *status)
{
    const cJSON *recovery = field_get(status, "recovery");
    const char *state = field_text(recovery, "state");
    const uint64_t highest = number_of(recovery, "head"), head = number_of(status, "unsafe_head");
    char progress[160];
    describe_progress(recovery, progress, sizeof progress);
    if (strcmp(state, "catching_up") == 0)
        doctor_add(
            r, DOCTOR_ERROR, "catching-up",
            "wait: op-node derives the safe blocks from L1, and its conductor replays the newer ones unless it is "
            "paused. A restart of op-node repeats work. If neither number moves, check its L1 endpoint",
            "the chain is stalled while the op-nodes catch up. The highest has reached block %" PRIu64 " of %" PRIu64
            ". %s. If you rewind instead: %s",
            highest, head, progress, cost_of(status));
    else if (strcmp(state, "stuck") == 0)
        doctor_add(r, DOCTOR_ERROR, "catching-up", explain_stuck(field_get(recovery, "cost")),
                   "the chain is stalled. The most advanced op-node of a voter stays at block %" PRIu64 " of %" PRIu64
                   ", although it has read all of L1, so there is no estimate. If you rewind: %s",
                   highest, head, cost_of(status));
    else if (strcmp(state, "lost") == 0)
        doctor_add(r, DOCTOR_ERROR, "lost-blocks",
                   "if a replica outside the cluster has them, sync an execution client from it. Otherwise run "
                   "conductorctl adopt-head majority, which is an unsafe reorg",
                   "no op-node has the blocks from %" PRIu64 " to %" PRIu64
                   ", and waiting will not bring them back. %s",
                   highest + 1, head, cost_of(status));
    else if (cJSON_IsObject(field_get(status, "majority_head"))) /* earlier releases set it after a stall of 5 s */
        doctor_add(r, DOCTOR_ERROR, "lost-blocks",
                   "wait until op-node has derived all batches from L1: this node's release cannot tell whether it "
                   "has. See " RUNBOOK,
                   "no op-node has the blocks from %" PRIu64 " to %" PRIu64 ", and the conductors do not keep so many",
                   number_of(status, "majority_head") + 1, head);
}

static void judge_refused_block(struct doctor_report *r, const cJSON *status)
{
    const cJSON *refused = field_get(status, "refused_block"), *server;
    char names[200] = "";
    size_t len = 0;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        if (strcmp(member_reason(server), "refuses_block") == 0 && len < sizeof names)
            len += (size_t)snprintf(names + len, sizeof names - len, "%s%s", len > 0 ? ", " : "",
                                    field_text(server, "id"));
    }
    doctor_add(r, DOCTOR_ERROR, "refused-block",
               cJSON_IsObject(field_get(status, "majority_head"))
                   ? "read their logs. If they are only slow, wait. If they call the block invalid, compare the "
                     "clients' versions. Only if the leader's are wrong, look at "
                     "conductorctl adopt-head majority --dry-run, and repeat it without the last option"
                   : "wait until they derive the block, or repair their execution clients: its batch is already on L1",
               "most op-nodes refuse block %" PRIu64 " (%s), and nobody can take over: %s. If you rewind: %s",
               field_number(refused, "number"), field_text(refused, "hash"), names, cost_of(status));
}

/* ---- an L1 reorg that no quorum can confirm ---- */

static void judge_unproven(struct doctor_report *r, const cJSON *status)
{
    const cJSON *block = field_get(status, "unproven"), *origin = field_get(field_get(status, "recovery"), "l1_origin");
    char fix[sizeof r->findings[0].fix] =
        "start the voters that are down, or give them --l1.rpc. If that is impossible, "
        "see \"A reorg that nobody can prove\" in emergencies.md";
    if (cJSON_IsObject(origin))
        snprintf(
            fix, sizeof fix,
            "start the voters that are down, or give them --l1.rpc. Or ask an L1 node that you trust for block %" PRIu64
            " (0x%" PRIx64
            "). If its hash is %.66s, do not rewind: repair op-node's L1 endpoint. Only if L1 has another "
            "hash, look at conductorctl adopt-head %" PRIu64
            " %.66s --force --dry-run, and repeat it without the last option",
            field_number(origin, "number"), field_number(origin, "number"), field_text(origin, "hash"),
            field_number(block, "number"), field_text(block, "hash"));
    doctor_add(r, DOCTOR_ERROR, "unproven", fix,
               "the chain is stalled at block %" PRIu64 ": an op-node went back to block %" PRIu64
               ", and no majority can tell whether L1 has reorganised. If you rewind: %s",
               number_of(status, "unsafe_head"), field_number(block, "number"), cost_of(status));
}

void doctor_judge_recovery(struct doctor_report *r, const cJSON *status)
{
    if (cJSON_IsObject(field_get(status, "unproven")))
        judge_unproven(r, status);
    if (cJSON_IsObject(field_get(status, "refused_block")))
        judge_refused_block(r, status);
    else
        judge_missing_blocks(r, status);
}
