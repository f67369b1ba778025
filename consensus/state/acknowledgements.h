/* Tracks which proposed blocks were never acknowledged to op-node. op-node gossips a block only after its commit call
 * has succeeded, so an unacknowledged block can be replaced without an unsafe reorg. Only the leader that proposed a
 * block has this information, which a restart erases. Every other block counts as acknowledged.
 *
 * The proposer itself answers every commit call that arrives during the block's term. The call that proposed the block
 * may outlast the term, and the block stays ACK_PENDING until that call is answered. This happens at the latest when
 * the proposer applies the entry, and so before it can report anything about the block or propose in a later term.
 *
 * After the term, any later leader can acknowledge the block when an op-node retries its commit. That leader must first
 * commit a barrier (driver_commit_barrier()), which the proposer applies like any other entry. The proposer therefore
 * knows that the consensus head is still unacknowledged for as long as its own entry set that head, and it has applied
 * no such barrier of another term since. The knowledge covers only the entries that the proposer has applied.
 * tests/model/failed_commit.pml checks this. */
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
    /* The entry of `term` that set the consensus head, or 0 if another did, or if a later leader may have acknowledged
     * the head. */
    uint64_t head_index;
    uint64_t applied_term; /* The term of the last applied entry. */
    struct {
        uint8_t hash[HASH_SIZE];
        enum acknowledgement state;
        unsigned waiting;     /* The number of unanswered commit calls. */
        bool may_be_gossiped; /* The client may gossip the block even if its commit fails. */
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

/* Records that the client which submitted a tracked block may gossip it whatever the result, as kona-node does. */
void acknowledgements_note_gossip(struct acknowledgements *a, const uint8_t hash[HASH_SIZE]);
/* Records that the applied entry with this index and term has changed the consensus head. For a snapshot, pass 0. */
void acknowledgements_note_head(struct acknowledgements *a, uint64_t index, uint64_t term);
/* Call this function for each applied entry. `is_commit_barrier` is the result of driver_is_commit_barrier(). */
void acknowledgements_note_entry(struct acknowledgements *a, uint64_t term, bool is_commit_barrier);
/* Returns the index of the entry that holds the consensus head `hash`, if it is certain that the block's commit has
 * failed and that it was not gossiped. Otherwise returns 0. */
uint64_t acknowledgements_find_failed(const struct acknowledgements *a, const uint8_t hash[HASH_SIZE]);

#endif
