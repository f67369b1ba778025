#include "shared/proto/batcher_report.h"

const char *batcher_reason_text(uint32_t reason)
{
    static const char *const texts[BATCHER_REASON_COUNT] = {
        [ASSIGNED_NEVER] = "no member is a candidate",
        [ASSIGNED_FIRST] = "it had no holder",
        [ASSIGNED_HOLDER_GONE] = "its former holder is gone",
        [ASSIGNED_HOLDER_LEFT] = "its former holder was drained or shut down",
        [ASSIGNED_NO_SOURCE] = "the clients of its former holder could not supply the blocks",
        [ASSIGNED_FAILING] = "it kept failing on its former holder",
        [ASSIGNED_BY_OPERATOR] = "an operator has moved or restarted it",
        [ASSIGNED_BY_HAND] = "an operator has started it without a quorum",
        [VACANT_STOPPED] = "an operator has stopped it",
        [VACANT_WITHHELD] = "a halt withholds the blocks",
        [VACANT_UNMANAGED] = "an unmanaged op-batcher is working",
        [VACANT_NO_CANDIDATE] = "no candidate can run it",
    };
    return reason < BATCHER_REASON_COUNT ? texts[reason] : "unknown";
}
