/* Implements core_propose(), through which all parts of the consensus worker append proposals to the Raft log. */
#include "consensus/core/core.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <errno.h>

int core_propose(struct core *core, struct entry *e, struct proposal *p, uint64_t *ret_index, uint64_t *ret_term)
{
    struct orders scratch;
    if (proposal_kind_level(p->kind) > core_level(core))
        return OC_EVERSION;
    /* A hand-back gives Go the consensus head as of its log entry, so nothing may change that head afterwards. */
    if (!proposal_is_orders(p->kind)) {
        const uint64_t phase = core_find_newest_orders(core, &scratch)->control.phase;
        if (phase == CONTROL_GO || phase == CONTROL_HANDING_BACK)
            return OC_ECONFLICT;
    }
    p->proposer = core->raft_id;
    proposal_entry_seal(e, p);
    return driver_propose(core->driver, clock_mono_ms(), e, ret_index, ret_term);
}

int core_propose_orders(struct core *core, const struct orders *orders, uint64_t *ret_index, uint64_t *ret_term)
{
    struct proposal p = {.kind = proposal_kind_of_orders(orders)};
    struct entry *e = proposal_entry_new_orders(orders);
    int rc = e != NULL ? core_propose(core, e, &p, ret_index, ret_term) : -ENOMEM;
    if (rc != 0)
        entry_unref(e);
    return rc;
}
