/* Finds out whether a sequencer must run in op-node's recover mode.
 *
 * Once the sequencing window has expired, every op-node derives empty blocks, and drops all unsafe blocks if one of
 * them differs. The sequencer then continues from a block that is a whole window old, so that no batch can be in time,
 * and its blocks are dropped again with the next L1 block. In recover mode, it builds the blocks that derivation will.
 *
 * Those blocks have no user transactions, so a safe head that is merely old is no reason for the mode: the batches may
 * be on L1, and the op-nodes unable to read them. The need begins with either of these facts:
 *
 *   - An op-node has read L1 to the end of the window of the oldest block that is not safe.
 *   - The window of the consensus head's own L1 origin is over, as after an outage of all hosts. No batch for the next
 *     block can be in time then, however far derivation has come.
 *
 * It ends when a batch has made blocks safe within their window, and the sequencer has caught up so far that op-batcher
 * has a third of the window for the next block. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_WINDOW_EXPIRY_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_WINDOW_EXPIRY_H

#include "shared/shm/sequencing_window.h"

/* Returns whether recover mode is needed now. `was_needed` is the previous result, which stays while the facts are
 * unknown. `w` is the members' view, and `h` this node's health. `is_near_head` says that its op-node lacks at most a
 * few committed blocks. */
bool window_expiry_needs_recover_mode(bool was_needed, const struct sequencing_window *w, const struct msg_health *h,
                                      bool is_near_head);

#endif
