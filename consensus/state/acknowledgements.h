/* Tracks which proposed blocks were never acknowledged to op-node. op-node gossips a block only after its commit call
 * has succeeded, so an unacknowledged block can be replaced without an unsafe reorg. Only the leader that proposed a
 * block has this information, and only during the same term. Every other block counts as acknowledged. */
#ifndef OC_CONSENSUS_STATE_ACKNOWLEDGEMENTS_H
#define OC_CONSENSUS_STATE_ACKNOWLEDGEMENTS_H

#include "shared/proto/chain_facts.h"

#define ACKNOWLEDGEMENTS_MAX 128

enum acknowledgement {
    ACK_YES = 0, /* A commit call succeeded, or the block is not tracked. */
    ACK_PENDING, /* A commit call for the block is still unanswered. */
    ACK_NEVER,   /* Every commit call for the block has failed, or its caller has disconnected. */
};

struct acknowledgements {
    uint64_t term;
    unsigned next;
    struct {
        uint8_t hash[HASH_SIZE];
        enum acknowledgement state;
        unsigned waiting; /* The number of unanswered commit calls. */
    } blocks[ACKNOWLEDGEMENTS_MAX];
};

/* Starts to track a block that was proposed in `term`, with one unanswered commit call. Blocks that were tracked in
 * another term are forgotten. */
void acknowledgements_add(struct acknowledgements *a, uint64_t term, const uint8_t hash[HASH_SIZE]);
/* Counts one more unanswered commit call for a block that is already tracked. */
void acknowledgements_add_caller(struct acknowledgements *a, uint64_t term, const uint8_t hash[HASH_SIZE]);
/* Records the result of one commit call. A caller that has disconnected counts as a failure. Call this function before
 * sending the answer to op-node, so that a block never counts as unacknowledged once op-node may gossip it. */
void acknowledgements_answer(struct acknowledgements *a, uint64_t term, const uint8_t hash[HASH_SIZE], bool success);
enum acknowledgement acknowledgements_get(const struct acknowledgements *a, uint64_t term,
                                          const uint8_t hash[HASH_SIZE]);

#endif
