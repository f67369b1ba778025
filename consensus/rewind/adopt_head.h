/* conductor_adoptHead: an operator chooses the unsafe head where the rules find none. Either the chain went on without
 * consensus and no majority reports the same head, or op-node left the chain in a way that the rules do not allow, or
 * there is no head yet and not all members have reported theirs.
 */
#ifndef OC_CONSENSUS_REWIND_ADOPT_HEAD_H
#define OC_CONSENSUS_REWIND_ADOPT_HEAD_H

#include "shared/ipc/chan.h"

struct core;
struct rewind;

/* Handles ADOPT_HEAD; answers with MEMBER_RESULT, now or later. Only on the leader, and one request at a time. A member
 * must report that block as its op-node's unsafe head. */
void adopt_head_request(struct core *core, struct rewind *rewind, const struct chan_msg *msg);
/* Cancels the reply to the request in progress, because rpcd has disconnected. */
void adopt_head_drop_caller(struct core *core, struct rewind *rewind);

#endif
