/* What a leader bases its decisions on: the chain as it will be when the whole log is applied, and what the members
 * report. */
#ifndef OC_CONSENSUS_CORE_LEADER_VIEW_H
#define OC_CONSENSUS_CORE_LEADER_VIEW_H

#include "consensus/rules/member_reports.h"
#include "consensus/state/acknowledgements.h"
#include "consensus/state/pending_chain.h"

struct core;

struct leader_view {
    struct pending_chain chain;
    struct member_reports members;
    bool is_halted; /* the log has a HALT_ORDERED. It need not be committed yet */
};

void leader_view_build(const struct core *core, struct leader_view *ret);

/* The newest committed block that the sequencer can no longer replace. All zero: there is none, or this node does not
 * lead, and so cannot know. */
struct block_id leader_view_find_acknowledged(const struct core *core, const struct acknowledgements *acknowledgements);

#endif
