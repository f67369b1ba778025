/* Checks that a cluster still has a live quorum after a membership change. The function is pure. */
#ifndef OC_CONSENSUS_MEMBERSHIP_QUORUM_CHECK_H
#define OC_CONSENSUS_MEMBERSHIP_QUORUM_CHECK_H

#include "shared/proto/messages_common.h"

#include <stdbool.h>
#include <stdint.h>

struct membership;

/* Checks a change after which the member `id` does or does not vote. Bit i of `alive` stands for m->members[i]. Returns
 * 0 if the live voters will be a quorum, or if the member's vote does not change. Otherwise it returns OC_ERANGE and
 * names the silent voters in ret_text: after such a change nothing could be committed, not even its reversal. */
int quorum_check_change(const struct membership *m, uint32_t alive, uint64_t id, bool votes_after,
                        char ret_text[TEXT_SIZE]);

#endif
