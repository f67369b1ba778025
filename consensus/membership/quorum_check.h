/* Checks that a cluster still has a live quorum after a membership change. The function is pure. */
#ifndef OC_CONSENSUS_MEMBERSHIP_QUORUM_CHECK_H
#define OC_CONSENSUS_MEMBERSHIP_QUORUM_CHECK_H

#include "shared/proto/messages_common.h"

#include <stdbool.h>
#include <stdint.h>

struct membership;

/* Checks a membership change of the member `id`. `votes_after` says whether that member is a voter afterwards, and bit
 * i of `alive` is set if m->members[i] is alive. Returns 0 if the live voters will be a quorum, or if the set of voters
 * does not change. Otherwise it returns OC_ERANGE and names the voters that are not alive in ret_text: after such a
 * change nothing could be committed, not even its reversal. */
int quorum_check_change(const struct membership *m, uint32_t alive, uint64_t id, bool votes_after,
                        char ret_text[TEXT_SIZE]);

#endif
