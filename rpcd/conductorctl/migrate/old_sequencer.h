/* Calls the op-node that sequences without a conductor. Its conductor never commands it, so conductorctl does. */
#ifndef OC_RPCD_CONDUCTORCTL_MIGRATE_OLD_SEQUENCER_H
#define OC_RPCD_CONDUCTORCTL_MIGRATE_OLD_SEQUENCER_H

#include "rpcd/conductorctl/conductorctl.h"

#define OLD_HASH_SIZE 72
#define OLD_HASHES_MAX 64

struct old_sequencer {
    char name[CTL_NAME_SIZE]; /* The member beside it. */
    char rpc[CTL_RPC_SIZE];
    /* old_sequencer_poll writes the remaining fields. */
    bool is_running;
    uint64_t head_number;
    char head_hash[OLD_HASH_SIZE];
    char hashes[OLD_HASHES_MAX][OLD_HASH_SIZE]; /* The heads seen so far and their parents, by block number. */
};

/* Finds the op-node of the conductor whose status is `own`, and polls it once. Prints the reason if that fails. */
bool old_sequencer_open(const struct ctl_request *req, const struct conductor_status *own, struct old_sequencer *ret);
/* Reads op-node's state and head. Returns false if it does not answer, or has no head. */
bool old_sequencer_poll(struct old_sequencer *old);
/* Returns whether a poll has seen this block on op-node's chain. */
bool old_sequencer_has_block(const struct old_sequencer *old, const struct status_block *block);
/* These return whether op-node has confirmed the call, and otherwise print the reason. The start is on the head of the
 * last poll, and op-node refuses it if that has changed. */
bool old_sequencer_stop(struct old_sequencer *old);
bool old_sequencer_start(struct old_sequencer *old);

#endif
