/* Tells whether op-node is making headway with the batches on L1. The functions change only struct derivation.
 *
 * op-node has one event loop, which serves the sequencer's timer only when no event is left. Each block of a batch
 * raises the event for the next, so no block is built until the whole batch has been compared with the chain. After an
 * outage of op-batcher, that takes many progress deadlines. Every op-node reads the same batch, so a successor would be
 * just as busy. Headway therefore counts as a leader's progress (progress_note_derivation()).
 *
 * Two statuses in a row must show it. A batch that is over by the second has delayed no block, and must neither prolong
 * a hang nor hide how long a heavy block takes.
 *
 * A leader that needs replacing makes no headway for long:
 * - It hangs. Its derived head then stands.
 * - It resets again and again. Only blocks that it has never derived count.
 * - Its sequencer alone is stuck, while small batches keep arriving. Headway must be over twice the chain's own pace,
 *   and only committed blocks count, so they run out.
 * - It is much slower than another voter, or has more to read. It must reach within LIMIT_RECOVERY_MS what any fully
 *   eligible voter has derived. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_DERIVATION_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_DERIVATION_H

#include "shared/proto/messages_supervisor_healthd.h"
#include "supervisor/conductor/observe/cluster.h"

struct derivation {
    uint64_t status_ns;          /* When the last status was requested. */
    bool was_fast;               /* That status showed derivation at over twice the chain's pace. */
    uint64_t highest;            /* The highest committed block that op-node has ever derived. */
    uint64_t goal, goal_seen_ns; /* A block that another voter has derived, and when that was seen. */
};

/* Notes op-node's status. Returns whether op-node has made headway since the previous one. */
bool derivation_on_health(struct derivation *d, const struct msg_health *h, const struct known_cluster *k,
                          uint64_t block_ms, uint64_t now_ns);

#endif
