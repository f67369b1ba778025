/* The input for decisions about the consensus head: the chain as it will be once the whole log is applied, and the
 * members' status reports. Followers build it too, to assess their own op-node. */
#ifndef OC_CONSENSUS_CORE_LEADER_VIEW_H
#define OC_CONSENSUS_CORE_LEADER_VIEW_H

#include "consensus/rules/member_reports.h"
#include "consensus/state/acknowledgements.h"
#include "consensus/state/pending_chain.h"

struct core;

struct leader_view {
    struct pending_chain chain;
    struct member_reports members;
    bool is_halted; /* An operator's halt is in effect at the end of the log, even if it is uncommitted. */
};

void leader_view_build(const struct core *core, struct leader_view *ret);

/* Returns the newest committed block that counts as acknowledged, which the cluster can no longer replace. Returns
 * all zeros if there is none, if this node does not lead, or if it has not yet applied an entry of its own term. */
struct block_id leader_view_find_acknowledged(const struct core *core, const struct acknowledgements *acknowledgements);

#endif
