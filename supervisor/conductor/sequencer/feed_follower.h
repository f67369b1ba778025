/* Gives a follower's op-node the blocks that gossip does not bring, so that its node can lead at any time.
 *
 * op-node gets only blocks that the leader has acknowledged, as it would by gossip. A block that is merely committed
 * may still be replaced, and op-node would not leave it again. */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_FEED_FOLLOWER_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_FEED_FOLLOWER_H

#include "shared/ipc/chan.h"
#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

struct conductor;

struct feed {
    struct block_id awaited; /* an acknowledged block that op-node must reach next … */
    uint64_t awaited_ns;     /* … and since when */
    uint64_t try_gossip_ns;  /* gossip has failed: do not wait for it again before this time. 0: it works */
    uint64_t request_id;     /* of the newest export, and of the command that follows it */
    uint64_t not_before_ns;
    unsigned failures;            /* in a row */
    uint64_t posted_from;         /* the number of op-node's head before the newest command */
    struct block_id posted_above; /* op-node's head when it got the blocks above it … */
    uint64_t posted_ns;           /* … when it first did … */
    uint64_t posted_l1;           /* … and how far it had read L1 then */
};

/* Does what is due. Call it at least every 200 ms. */
void feed_on_time(struct conductor *c);
/* Takes the blocks that feed_on_time has requested. Returns false if the message is for somebody else. */
bool feed_on_export_result(struct conductor *c, const struct chan_msg *msg);
/* op-node's answer to these blocks. */
void feed_on_result(struct conductor *c, const struct msg_node_result *res);
/* Consensus has given blocks up: an export that is under way may have them. */
void feed_cancel(struct conductor *c);
/* Whether op-node has got the next block of consensus, and has not taken it although nothing else is wrong. An op-node
 * that stands still refuses nothing, so it must have read a new L1 block since. */
bool feed_is_refused(const struct conductor *c);

#endif
