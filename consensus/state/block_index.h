/* The block index: the replicated record of the chain's ID, its block hashes and L1 origins, its safe and finalized
 * marks, and the blocks that were discarded. The index holds no payloads, so it reaches back to the finalized block
 * whatever the retention limits are. The rules in consensus/rules compare the members' reports with it.
 *
 * Every member applies the same entries, but each prunes its index at its own pace. Whether an entry takes effect
 * therefore never depends on the index (see proposal_accept()).
 *
 * An entry changes the index in one of three ways:
 *
 * 1. A committed block is appended to its parent, and replaces any blocks above the parent. A rewind to an indexed
 *    block truncates the index there.
 * 2. From feature level 5 on, adopting a descendant keeps the older blocks. The heights after the old head, up to the
 *    new head, form an adopted range. Only the last hash of the range is known, and none of its L1 origins.
 * 3. Any other new head restarts the index at that block, because nothing links the block to the indexed ones.
 *
 * The L1 evidence rules need an unbroken sequence of L1 origins. Most functions therefore see only the blocks from
 * the newest adopted head on, and "indexed" refers to those. The block_index_history_*() functions also see the
 * older blocks, which retention, the safe mark and recovery advice need.
 *
 * Discarded blocks are remembered with the reason. Otherwise an op-node that is slow to leave them would look as if
 * it were ahead of the consensus head, and the cluster would adopt the discarded blocks again.
 */
#ifndef OC_CONSENSUS_STATE_BLOCK_INDEX_H
#define OC_CONSENSUS_STATE_BLOCK_INDEX_H

#include "consensus/state/proposal.h"

/* Pruning always leaves the newest BLOCK_INDEX_BLOCKS_MIN blocks in the index. BLOCK_INDEX_BLOCKS_MAX bounds the index
 * while nothing is finalized. That size covers the 12 hours in which a batch must reach L1, which are 216,000 blocks of
 * 200 ms. */
#define BLOCK_INDEX_BLOCKS_MIN 1024
#define BLOCK_INDEX_BLOCKS_MAX (1u << 18)
#define BLOCK_INDEX_DISCARDED_MAX 8192
#define BLOCK_INDEX_ADOPTED_RANGES_MAX 1024

/* An epoch: the consecutive L2 blocks that have the same L1 origin. */
struct epoch {
    uint64_t first;          /* The number of the epoch's first block that was added to the index. */
    uint64_t is_start_known; /* 1 if the epoch is known to begin at `first`, and not earlier. */
    struct block_id origin;  /* The L1 origin. All zero if the payloads name none, or are unknown. */
};

struct block_index;

struct block_index *block_index_new(void);        /* Returns NULL if out of memory. */
void block_index_free(struct block_index *index); /* Accepts NULL. */

/* Applies a proposal to the index. proposal_accept() must have accepted the proposal for the index's current head. A
 * halt or drain (PROPOSAL_ORDERS) changes nothing in the index but its feature level. This function cannot fail: if
 * memory runs out, it drops the oldest blocks. */
void block_index_apply(struct block_index *index, uint64_t log_index, const struct proposal *p);
/* Forgets everything but the chain ID and the feature level. */
void block_index_drop_blocks(struct block_index *index);
/* Raises the safe and finalized marks to `marks`, and then caps them at the head. Only a rewind can therefore lower a
 * mark. From feature level 5 on, log entries carry the marks. Below that level, each member derives the marks from
 * status reports, and loses them at a restart. */
void block_index_raise_marks(struct block_index *index, struct safe_marks marks);
/* Allows the blocks below `number` to be dropped. They are dropped in batches, so some may remain. */
void block_index_prune_below(struct block_index *index, uint64_t number);

/* The pointers that the following functions return are valid until the index changes. */
const struct chain_id *block_index_chain_id(const struct block_index *index);
/* Returns the highest feature level of any applied entry (feature_level.h). Every member must support that level. */
unsigned block_index_level(const struct block_index *index);
const struct block_id *block_index_head(const struct block_index *index);          /* NULL if the index is empty. */
uint64_t block_index_first(const struct block_index *index);                       /* The oldest indexed block. */
const uint8_t *block_index_hash(const struct block_index *index, uint64_t number); /* NULL if not indexed. */
bool block_index_has(const struct block_index *index, const struct block_id *block);
/* Returns the epoch of block `number`, or NULL if that block is not indexed. */
const struct epoch *block_index_epoch_of(const struct block_index *index, uint64_t number);
/* Returns the epoch that lies `back` epochs before the newest one, or NULL if the index has too few epochs. */
const struct epoch *block_index_recent_epoch(const struct block_index *index, size_t back);
/* Returns the epoch with this L1 origin, or NULL if it is not among the newest ORIGINS_DEPTH_MAX epochs. */
const struct epoch *block_index_epoch_by_origin(const struct block_index *index, const struct block_id *origin);
/* Returns whether the two newest indexed blocks both lack an L1 origin, which means that the chain's L1 attributes
 * deposits are unreadable. One such block proves nothing, because an adopted head has no payload. */
bool block_index_lacks_origins(const struct block_index *index);
/* Returns why the block was discarded. Returns REWIND_NONE if the block is part of the chain, or if the index has no
 * record that it was discarded. */
enum rewind_reason block_index_discard_reason(const struct block_index *index, const struct block_id *block);
/* Returns the reason of a rewind that may have discarded `block`, or REWIND_NONE. A rewind to below the oldest indexed
 * block discards some blocks whose hashes the index does not have, and only BLOCK_INDEX_DISCARDED_MAX hashes are kept.
 * This function covers the other blocks, by comparing only the height. A new block at such a height therefore matches
 * too, until this node has applied it. */
enum rewind_reason block_index_discard_reason_by_height(const struct block_index *index, const struct block_id *block);

struct safe_marks block_index_marks(const struct block_index *index);
/* Returns the quarantined block ranges, as an array of QUARANTINES_MAX slots with the newest first. */
const struct quarantine *block_index_quarantines(const struct block_index *index);
/* Returns the hash of the block that was last discarded at this height, or NULL if none is known. */
const uint8_t *block_index_discarded_hash(const struct block_index *index, uint64_t number);

uint64_t block_index_history_first(const struct block_index *index);
/* Returns whether the index has at least as many blocks as it keeps when it has reached BLOCK_INDEX_BLOCKS_MAX. */
bool block_index_is_full(const struct block_index *index);
const uint8_t *block_index_history_hash(const struct block_index *index, uint64_t number); /* NULL if unknown. */
bool block_index_history_has(const struct block_index *index, const struct block_id *block);
/* Returns whether the chain is known to have a different block at the height of `block`. */
bool block_index_history_contradicts(const struct block_index *index, const struct block_id *block);
/* Returns the adopted range that lies `back` ranges before the newest one, or NULL if there are too few ranges. */
const struct block_range *block_index_recent_adopted_range(const struct block_index *index, size_t back);
/* Returns the adopted range that contains block `number`, or NULL if there is none. */
const struct block_range *block_index_adopted_range_of(const struct block_index *index, uint64_t number);

/* Encodes the index as one part of a snapshot. Returns NULL if out of memory. */
struct entry *block_index_save(const struct block_index *index);
/* Decodes and fully validates a snapshot part, which may come from another member. Returns 0, OC_ECORRUPT, OC_EVERSION
 * or -ENOMEM. */
int block_index_load(struct entry *part, struct block_index **ret_index);

#endif
