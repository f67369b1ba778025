/* The checks of conductorctl doctor that concern the members' evidence: whose op-node and whose L1 endpoint count, and
 * whether they are enough to prove a reorg of L1. */
#include "rpcd/fields/member.h"
#include "rpcd/findings/findings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A minute of Ethereum. Providers often differ by a block or two. */
#define ENDPOINT_LAG_MAX_BLOCKS 5
/* Below this level, members do not tell each other about their endpoints. */
#define LEVEL_OF_FACTS 3

struct names {
    char text[160];
    unsigned count;
};

static void add_name(struct names *n, const cJSON *server)
{
    const size_t len = strlen(n->text);
    snprintf(n->text + len, sizeof n->text - len, "%s%s", n->count++ > 0 ? ", " : "", field_text(server, "id"));
}

/* NULL if it is old: the check of the contact reports that. */
static const cJSON *find_record(const cJSON *server)
{
    const cJSON *record = field_get(server, "record");
    return field_number(record, "age_ms") <= DOCTOR_RECORD_MAX_MS ? record : NULL;
}

/* NULL if nothing is known of it. */
static const cJSON *find_endpoint(const cJSON *status, const cJSON *server)
{
    const bool tells = member_is_self(status, server) || field_number(server, "level") >= LEVEL_OF_FACTS;
    return tells ? field_get(find_record(server), "l1_endpoint") : NULL;
}

static bool has_state(const cJSON *endpoint, const char *state)
{
    return strcmp(field_text(endpoint, "state"), state) == 0;
}

/* ---- op-nodes ---- */

static void judge_chain(struct doctor_report *r, const cJSON *status, const cJSON *server)
{
    const cJSON *ours = field_get(status, "chain"), *theirs = field_get(find_record(server), "chain");
    const bool are_known = cJSON_IsObject(ours) && cJSON_IsObject(theirs);
    static const char fix[] = "correct --node.rpc of that conductor, or op-node's --network or --rollup.config. Until "
                              "then, that op-node gets no commands and has no say";
    if (are_known && !cJSON_Compare(ours, theirs, true))
        doctor_add(r, DOCTOR_ERROR, "other-chain", fix,
                   "op-node of %s follows another chain: id %" PRIu64 " on L1 %" PRIu64 ", genesis %.18s. The "
                   "cluster's has id %" PRIu64 " on L1 %" PRIu64 ", genesis %.18s",
                   field_text(server, "id"), field_number(theirs, "l2_id"), field_number(theirs, "l1_id"),
                   field_text(theirs, "genesis"), field_number(ours, "l2_id"), field_number(ours, "l1_id"),
                   field_text(ours, "genesis"));
    else if (strcmp(field_text(find_record(server), "ready_reason"), "other_chain") == 0)
        doctor_add(r, DOCTOR_ERROR, "other-chain", fix, "op-node of %s follows another chain",
                   field_text(server, "id"));
}

/* Reports each group once, at its first member. */
static void judge_shared_node(struct doctor_report *r, const cJSON *status, const cJSON *server)
{
    const char *id = field_text(find_record(server), "node_id");
    const cJSON *other;
    struct names sharing = {0};
    cJSON_ArrayForEach(other, field_get(status, "servers"))
    {
        if (other != server && (id[0] == '\0' || strcmp(field_text(find_record(other), "node_id"), id) != 0))
            continue;
        if (sharing.count == 0 && other != server)
            return;
        add_name(&sharing, other);
    }
    if (sharing.count > 1 || strcmp(field_text(find_record(server), "ready_reason"), "shared_node") == 0)
        doctor_add(r, DOCTOR_ERROR, "shared-node",
                   "give each conductor an op-node of its own (--node.rpc). Two op-nodes with the same p2p key look "
                   "like one: give each its own key (--p2p.priv.path)",
                   "%s%s share one op-node, which counts only once", sharing.text,
                   sharing.count > 1 ? "" : " and another member");
}

/* ---- L1 endpoints ---- */

static void judge_endpoint(struct doctor_report *r, const cJSON *status, const cJSON *server)
{
    const cJSON *endpoint = find_endpoint(status, server);
    const char *id = field_text(server, "id");
    const uint64_t theirs = field_number(endpoint, "chain_id"),
                   ours = field_number(field_get(status, "chain"), "l1_id");
    if (has_state(endpoint, "silent"))
        doctor_add(r, DOCTOR_WARNING, "l1-endpoint",
                   "check --l1.rpc on that node, its key and its quota. Without that flag, it asks the --l1 of its "
                   "managed op-node",
                   "the L1 endpoint of %s does not answer", id);
    else if (has_state(endpoint, "other_chain") && ours != 0 && theirs != ours)
        doctor_add(r, DOCTOR_WARNING, "l1-endpoint", "set --l1.rpc on that node to an endpoint of this chain's L1",
                   "the L1 endpoint of %s serves another network: its chain id is %" PRIu64 ", not %" PRIu64, id,
                   theirs, ours);
    else if (has_state(endpoint, "other_chain"))
        doctor_add(r, DOCTOR_WARNING, "l1-endpoint",
                   "wait if it still syncs. Otherwise set --l1.rpc on that node to an endpoint of this chain's L1",
                   "the L1 endpoint of %s has none of the L1 blocks that the chain builds on", id);
    else if (field_number(endpoint, "lag") > ENDPOINT_LAG_MAX_BLOCKS)
        doctor_add(r, DOCTOR_WARNING, "l1-endpoint",
                   "repair that L1 node, or set --l1.rpc to another one. While it is behind, it proves nothing",
                   "the L1 endpoint of %s is stuck at block %" PRIu64 ", %" PRIu64 " behind the others", id,
                   field_number(field_get(endpoint, "head"), "number"), field_number(endpoint, "lag"));
}

/* A voter knows L1 through its op-node or through its endpoint, so only a witness can be blind. */
static void judge_endpoints(struct doctor_report *r, const cJSON *status)
{
    const cJSON *server;
    struct names without = {0}, blind = {0};
    unsigned voters = 0;
    char text[sizeof r->findings[0].text];
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        const cJSON *endpoint = find_endpoint(status, server);
        if (!member_is_voter(server))
            continue;
        voters++;
        if (has_state(endpoint, "none"))
            add_name(&without, server);
        if (endpoint != NULL && !has_state(endpoint, "answers") && strcmp(member_reason(server), "witness") == 0)
            add_name(&blind, server);
    }
    if (blind.count > 0 && voters - blind.count <= voters / 2 + 1)
        doctor_add(r, DOCTOR_WARNING, "l1-majority", "give each witness an L1 endpoint that answers, with --l1.rpc",
                   "if a sequencer fails, no majority can prove a reorg of L1, and the chain would wait for an "
                   "operator. These witnesses do not see L1: %s",
                   blind.text);
    snprintf(text, sizeof text, "a reorg of L1 is easier to prove if every voter asks L1. These do not: %s",
             without.text);
    if (without.count > 0)
        doctor_advise(r, "l1-rpc",
                      "set --l1.rpc there to an http:// or https:// URL of L1. A managed op-node's --l1 is the "
                      "default, but not if it is a WebSocket URL or an IPC path",
                      text);
}

void doctor_judge_evidence(struct doctor_report *r, const cJSON *status)
{
    const cJSON *server;
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        judge_chain(r, status, server);
        judge_shared_node(r, status, server);
        judge_endpoint(r, status, server);
    }
    judge_endpoints(r, status);
}
