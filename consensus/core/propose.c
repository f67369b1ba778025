/* Implements core_propose(), through which all parts of the consensus worker append proposals to the Raft log. */
#include "consensus/core/core.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

int core_propose(struct core *core, struct entry *e, struct proposal *p, uint64_t *ret_index, uint64_t *ret_term)
{
    if (proposal_kind_level(p->kind) > core_level(core))
        return OC_EVERSION;
    p->proposer = core->raft_id;
    proposal_entry_seal(e, p);
    return driver_propose(core->driver, clock_mono_ms(), e, ret_index, ret_term);
}
