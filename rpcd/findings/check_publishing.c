/* Checks that committed blocks are published by gossip, and that they include transactions. */
#include "rpcd/findings/findings.h"

#include <inttypes.h>
#include <stdio.h>

static void check_member(struct doctor_report *r, const struct member_status *m)
{
    char fix[DOCTOR_FIX_SIZE];
    snprintf(fix, sizeof fix,
             "check the signer, the sequencer key and the peers of its op-node. After the repair, run conductorctl "
             "transfer %.128s. This finding ends when that node publishes a block, or when its op-node restarts",
             m->id);
    if (m->has_published_nothing)
        doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_PUBLISHING_SUSPECTED, fix,
                         "%s is suspected of not publishing blocks: while it led, no follower received them by gossip",
                         m->id);
    if (!m->is_leader && m->gossip == GOSSIP_MISSING)
        doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_GOSSIP_MISSING,
                         "check the peers and the --p2p flags of its op-node, the firewall and the clock",
                         "op-node on %s receives no blocks by gossip, so its conductor replays them", m->id);
}

void doctor_check_publishing(struct doctor_report *r, const struct conductor_status *s)
{
    const struct member_status *leader = s->leader;
    const bool is_sequencing = leader->is_current && leader->is_sequencing;
    if (is_sequencing && leader->empty_blocks > 0)
        doctor_add(r, DOCTOR_WARNING, FINDING_EMPTY_BLOCKS,
                   "check its builder, its L1 endpoint, op-batcher's throttling and the fees of the pending "
                   "transactions. This causes no failover. To try another node, run conductorctl transfer",
                   "%s has built about %" PRIu64 " consecutive empty blocks while its transaction pool grew",
                   leader->id, leader->empty_blocks);
    if (is_sequencing && leader->gossip == GOSSIP_MISSING) {
        doctor_add(r, DOCTOR_ERROR, FINDING_BLOCKS_NOT_PUBLISHED,
                   "check the signer, the sequencer key and the peers of its op-node. Each other sequencer gets an "
                   "attempt, so if this persists, look for a shared cause. If only one follower can tell, check its "
                   "peers too. It gets a single attempt, so after a repair, restart its op-node or run conductorctl "
                   "transfer NAME",
                   "%s commits blocks, but they are not published. No follower receives them by gossip, so its signer "
                   "or the P2P network has probably failed",
                   leader->id);
        return; /* The followers' missing gossip is only a symptom of the leader's fault, so it is not reported. */
    }
    FOR_EACH_MEMBER (m, s)
        if (m->is_current)
            check_member(r, m);
}
