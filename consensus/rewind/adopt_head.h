/* conductor_adoptHead: an operator chooses the unsafe head where the rules find none. Either the chain went on without
 * consensus and no majority reports the same head, or op-node left the chain in a way that the rules do not allow, or
 * there is no head yet and not all members have reported theirs.
 */
#ifndef OC_CONSENSUS_REWIND_ADOPT_HEAD_H
#define OC_CONSENSUS_REWIND_ADOPT_HEAD_H

#include "shared/ipc/chan.h"

struct node;

/* Handles ADOPT_HEAD; answers with MEMBER_RESULT, now or later. Only on the leader, and one request at a time. A member
 * must report that block as its op-node's unsafe head. */
void adopt_head_request(struct node *n, const struct chan_msg *msg);

#endif
