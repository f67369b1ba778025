/* Implements conductor_adoptHead, with which an operator chooses the consensus head when the automatic rules cannot:
 *
 * - The chain advanced outside consensus, and no quorum reports the same head.
 * - op-node left the committed chain without sufficient evidence for a rewind.
 * - The cluster has no head yet, and some members have not reported theirs.
 */
#ifndef OC_CONSENSUS_REWIND_ADOPT_HEAD_H
#define OC_CONSENSUS_REWIND_ADOPT_HEAD_H

#include "shared/ipc/chan.h"

struct core;
struct rewind;

/* Handles MSG_ADOPT_HEAD, and replies with MSG_MEMBER_RESULT now or later. Only the leader accepts the request, and
 * only one at a time. Some member must report the requested block as its op-node's unsafe head. */
void adopt_head_request(struct core *core, struct rewind *rewind, const struct chan_msg *msg);
/* Cancels the reply to the request in progress, because rpcd has disconnected. */
void adopt_head_drop_caller(struct core *core, struct rewind *rewind);

#endif
