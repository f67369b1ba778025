/* Whether a cluster still has a quorum after a change of its members. Pure. */
#ifndef OC_CONSENSUS_MEMBERSHIP_QUORUM_CHECK_H
#define OC_CONSENSUS_MEMBERSHIP_QUORUM_CHECK_H

#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

struct membership;

/* One member gets a vote, or loses it by demotion or removal. `alive` has one bit for each member, by its position.
 * Returns 0 if the voters that are alive will be a majority, or if the member's vote does not change. Else OC_ERANGE:
 * nothing could be committed any more, not even the reverse change. Then ret_text names the silent voters. */
int quorum_check_change(const struct membership *m, uint32_t alive, uint64_t id, bool votes_after,
                        char ret_text[TEXT_SIZE]);

#endif
