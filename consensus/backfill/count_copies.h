/* Applies rules/payload_copies.h to the members' status reports. */
#ifndef OC_CONSENSUS_BACKFILL_COUNT_COPIES_H
#define OC_CONSENSUS_BACKFILL_COUNT_COPIES_H

#include "consensus/rules/payload_copies.h"
#include "shared/proto/messages_common.h"

struct backfill;
struct core;

struct copy_count {
    struct payload_holders holders;
    struct payload_copies result;
    uint64_t serial;             /* It rises with each count. */
    struct payload_holdings own; /* What this node had at the last count. */
    uint64_t pending_ms;         /* When it last did not know that. */
};

/* Counts again. Call it with each of this node's status reports, which is as often as the others' arrive. */
void copies_count(const struct core *core, struct backfill *backfill, uint64_t now_ms);
/* Counts again if this node's own gaps have changed, so that its status never calls it complete too early. Call it
 * after retained_tick. */
void copies_tick(const struct core *core, struct backfill *backfill, uint64_t now_ms);
/* Returns 0 if the member may be removed or demoted. Otherwise returns OC_ERANGE, and ret_text names the payloads that
 * would be left with too few voters. */
int copies_check_departure(const struct core *core, const struct backfill *backfill, uint64_t id, bool is_demotion,
                           char ret_text[TEXT_SIZE]);

#endif
