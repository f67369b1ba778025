/* Keeps op-node on the chain of consensus, so that its node can lead at any time.
 *
 * After an L1 reorg, op-node may be on blocks that consensus gave up. It leaves them only if it compares them with L1.
 * It also compares while the leader asks for that (READY_COMPARING), and when its newest L1 block does not build on the
 * one before. */
#ifndef OC_SUPERVISOR_CONDUCTOR_SEQUENCER_GUIDE_FOLLOWER_H
#define OC_SUPERVISOR_CONDUCTOR_SEQUENCER_GUIDE_FOLLOWER_H

#include "shared/ipc/chan.h"
#include "shared/proto/message_bodies.h"

#include <stdbool.h>
#include <stdint.h>

struct conductor;

struct guide {
    uint64_t export_id;          /* of the request for blocks; 0: none is under way */
    uint64_t l1_breaks, l1_gaps; /* for which op-node has compared: see msg_health */
    uint64_t next_gap_ns;
    uint64_t next_ns, pause_ns;
};

/* Does what is due. Call it at least every 200 ms. */
void guide_on_time(struct conductor *c);
/* Takes the blocks that guide_on_time has requested. Returns false if the message is for somebody else. */
bool guide_on_export_result(struct conductor *c, const struct chan_msg *msg);

#endif
