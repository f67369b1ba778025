/* Checks that the reports of the members' op-nodes and L1 endpoints can be used as evidence, and that a quorum could
 * confirm an L1 reorg. */
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/phrase.h"
#include "shared/base/manual.h"

#include <inttypes.h>
#include <string.h>

/* An L1 endpoint counts as stuck only if it is behind the newest known L1 head by more than both of these limits.
 * Providers often differ by a block or two, and a fast L1 adds many blocks between two checks. */
#define ENDPOINT_LAG_MAX_BLOCKS 5
#define ENDPOINT_LAG_MAX_S 30
#define NAMES_SIZE 160

static bool is_same_chain(const struct status_chain *a, const struct status_chain *b)
{
    return a->l1_id == b->l1_id && a->l2_id == b->l2_id && strcmp(a->genesis, b->genesis) == 0;
}

static const char *find_chain_fix(const struct conductor_status *s, const struct member_status *m)
{
    FOR_EACH_MEMBER (other, s)
        if (other->chain.is_known && !is_same_chain(&other->chain, &m->chain))
            return "correct --node.rpc of that conductor, or op-node's --network or --rollup.config. Until then, the "
                   "cluster ignores that op-node";
    return "no op-node is known to follow the chain in the Raft storage. Only if you have given that chain up for a "
           "new "
           "genesis, see 'Reuse hosts from an old cluster' in " MANUAL_DIR "reference/deployment.md. Otherwise correct "
           "--node.rpc, or op-node's --network or --rollup.config";
}

static void check_chain(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    const char *fix = find_chain_fix(s, m);
    const struct status_chain *ours = &s->chain, *theirs = &m->chain;
    if (ours->is_known && theirs->is_known && !is_same_chain(ours, theirs))
        doctor_add_about(r, m->id, DOCTOR_ERROR, FINDING_OTHER_CHAIN, fix,
                         "op-node of %s follows another chain: id %" PRIu64 " on L1 %" PRIu64
                         ", genesis %.18s. The cluster's chain has id %" PRIu64 " on L1 %" PRIu64 ", genesis %.18s",
                         m->id, theirs->l2_id, theirs->l1_id, theirs->genesis, ours->l2_id, ours->l1_id, ours->genesis);
    else if (m->readiness == READY_OTHER_CHAIN)
        doctor_add_about(r, m->id, DOCTOR_ERROR, FINDING_OTHER_CHAIN, fix, "op-node of %s follows another chain",
                         m->id);
}

/* Reports the members that share one op-node with `m`. So that each such group is reported only once, nothing is
 * reported unless `m` is the group's first member. */
static void check_shared_op_node(struct doctor_report *r, const struct conductor_status *s,
                                 const struct member_status *m)
{
    char others[NAMES_SIZE] = "";
    FOR_EACH_MEMBER (other, s) {
        if (other == m || !other->is_current || member_is_other_replica(other) || m->op_node_id[0] == '\0' ||
            strcmp(other->op_node_id, m->op_node_id) != 0)
            continue;
        if (other < m)
            return;
        phrase_add(others, sizeof others, ", %s", other->id);
    }
    if (others[0] != '\0' || m->readiness == READY_SHARED_NODE)
        doctor_add_about(
            r, m->id, DOCTOR_ERROR, FINDING_SHARED_OP_NODE,
            "give each conductor its own op-node (--node.rpc). Two op-nodes with the same p2p key look like "
            "one: give each its own key (--p2p.priv.path)",
            "%s%s share one op-node, which counts only once", m->id,
            others[0] != '\0' ? others : " and another member");
}

static void check_endpoint(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    if (m->l1.quota_code != 0)
        doctor_add_about(
            r, m->id, DOCTOR_WARNING, FINDING_L1_ENDPOINT_FAULTY,
            "raise the quota, or set --l1.rpc on that node to another endpoint. The default is the --l1 of its "
            "managed op-node, which then has the same problem",
            "the L1 endpoint of %s reports an exceeded rate limit or quota (code %d)", m->id, m->l1.quota_code);
    else if (m->l1.state == L1_ENDPOINT_UNREACHABLE)
        doctor_add_about(
            r, m->id, DOCTOR_WARNING, FINDING_L1_ENDPOINT_FAULTY,
            "check --l1.rpc on that node, its API key and its quota. The default is the --l1 of its managed op-node",
            "the L1 endpoint of %s does not answer", m->id);
    else if (m->l1.state == L1_ENDPOINT_OTHER_CHAIN && s->chain.l1_id != 0 && m->l1.chain_id != s->chain.l1_id)
        doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_L1_ENDPOINT_FAULTY,
                         "set --l1.rpc on that node to an endpoint of this chain's L1",
                         "the L1 endpoint of %s serves another network: its chain id is %" PRIu64 ", not %" PRIu64,
                         m->id, m->l1.chain_id, s->chain.l1_id);
    else if (m->l1.state == L1_ENDPOINT_OTHER_CHAIN)
        doctor_add_about(
            r, m->id, DOCTOR_WARNING, FINDING_L1_ENDPOINT_FAULTY,
            "wait if it is still syncing. Otherwise set --l1.rpc on that node to an endpoint of this chain's L1",
            "the L1 endpoint of %s has none of the L1 blocks that the chain builds on", m->id);
    else if (m->l1.lag > ENDPOINT_LAG_MAX_BLOCKS && m->l1.lag_s > ENDPOINT_LAG_MAX_S)
        doctor_add_about(
            r, m->id, DOCTOR_WARNING, FINDING_L1_ENDPOINT_FAULTY,
            "repair that L1 node, or set --l1.rpc to another one. While it is behind, it cannot confirm an L1 reorg",
            "the L1 endpoint of %s is stuck at block %" PRIu64 ", %" PRIu64 " behind the others", m->id,
            m->l1.head.number, m->l1.lag);
}

/* Checks that a quorum could still attest an L1 reorg after a sequencer fails. A voter gets its view of L1 from its
 * op-node or from --l1.rpc, so only a witness can lack one. */
static void check_attesting_voters(struct doctor_report *r, const struct conductor_status *s)
{
    char without_endpoint[NAMES_SIZE] = "", without_view[NAMES_SIZE] = "";
    unsigned attesting = s->voters;
    FOR_EACH_MEMBER (m, s) {
        if (!m->is_voter || !m->is_current || m->l1.state == L1_ENDPOINT_COUNT)
            continue;
        if (m->l1.state == L1_ENDPOINT_NONE)
            phrase_list(without_endpoint, sizeof without_endpoint, ", ", m->id);
        if (m->l1.state != L1_ENDPOINT_OK && m->readiness == READY_WITNESS) {
            phrase_list(without_view, sizeof without_view, ", ", m->id);
            attesting--;
        }
    }
    if (attesting < s->voters && attesting <= s->quorum)
        doctor_add(r, DOCTOR_WARNING, FINDING_WITNESS_WITHOUT_L1,
                   "set --l1.rpc on each witness to a working L1 endpoint",
                   "if a sequencer fails, no quorum can confirm an L1 reorg, which would stall the chain until an "
                   "operator acts. These witnesses do not see L1: %s",
                   without_view);
    if (without_endpoint[0] != '\0')
        doctor_advise(r, FINDING_L1_RPC_MISSING,
                      "set --l1.rpc there to an HTTP(S) or WebSocket URL of L1. A managed op-node's --l1 is the "
                      "default, unless it is an IPC path",
                      "an L1 reorg is easier to confirm if every voter queries L1. These do not: %s", without_endpoint);
}

void doctor_check_evidence(struct doctor_report *r, const struct conductor_status *s)
{
    FOR_EACH_MEMBER (m, s) {
        if (!m->is_current || member_is_other_replica(m))
            continue;
        check_chain(r, s, m);
        check_shared_op_node(r, s, m);
        check_endpoint(r, s, m);
    }
    check_attesting_voters(r, s);
    if (s->lacks_origins)
        doctor_add(r, DOCTOR_WARNING, FINDING_L1_ORIGINS_UNREADABLE,
                   "upgrade to a release that reads this chain's L1 attributes deposit. Until then, raise op-node's "
                   "--sequencer.l1-confs, so that L1 reorgs rarely reach the chain",
                   "the L1 origin of this chain's blocks cannot be read. The cluster cannot confirm an L1 reorg, which "
                   "would stall the chain until an operator acts");
}
