/* The replicated record of the chain: which chain it is, the hashes and L1 origins of its blocks, and the blocks that
 * were given up. It holds no payloads, so it reaches back to the finalized block whatever the limits on those are.
 * Every member applies the same entries to it. Only how much each has forgotten differs. Pure.
 *
 * Blocks that were adopted instead of committed leave a gap: their hashes, L1 origins and payloads are unknown. The
 * evidence rules need unbroken L1 origins, so most functions see only the blocks from the newest adopted head on. The
 * chain_history functions also see those below it, which retention still needs. */
#ifndef OC_CONSENSUS_STATE_BLOCK_INDEX_H
#define OC_CONSENSUS_STATE_BLOCK_INDEX_H

#include "consensus/state/proposal.h"

/* It never forgets the newest blocks, and has an end if nothing becomes final. L1 takes no batch that is older than 12
 * hours, which are 216,000 blocks of 200 ms. */
#define BLOCK_INDEX_BLOCKS_MIN 1024
#define BLOCK_INDEX_BLOCKS_MAX (1u << 18)
#define BLOCK_INDEX_DISCARDED_MAX 8192
#define BLOCK_INDEX_ADOPTED_RANGES_MAX 1024

/* The blocks that build on one L1 block. */
struct epoch {
    uint64_t first;          /* the number of its first block in the record */
    uint64_t is_start_known; /* that is its first block in the chain, too */
    struct block_id origin;  /* all zero: the blocks do not name one, or only their hashes are known */
};

struct block_index;

struct block_index *block_index_new(void);    /* NULL: out of memory */
void block_index_free(struct block_index *r); /* accepts NULL */

/* Takes a proposal that proposal_accept has accepted on this record's head, or orders for their level. Without memory,
 * old blocks are forgotten.
 */
void block_index_apply(struct block_index *r, uint64_t index, const struct proposal *p);
/* Marks only rise, except that a rewind takes them down to the new head. Entries of level 5 carry them. Below that
 * level, each member calls this with what it hears, and a restart forgets them. */
void block_index_raise_marks(struct block_index *r, struct safe_marks marks);
/* Nothing below this block is needed any more. */
void block_index_prune_below(struct block_index *r, uint64_t number);

/* All results are borrowed until the next change. */
const struct chain_id *block_index_chain_id(const struct block_index *r);
/* The highest level of any entry so far (level.h). No member can have a lower one. */
unsigned block_index_level(const struct block_index *r);
const struct block_id *block_index_head(const struct block_index *r);          /* NULL: there is none */
uint64_t block_index_first(const struct block_index *r);                       /* the oldest block that it has */
const uint8_t *block_index_hash(const struct block_index *r, uint64_t number); /* NULL: not in the record */
bool block_index_has(const struct block_index *r, const struct block_id *block);
/* The epoch of this block; NULL: not in the record. */
const struct epoch *block_index_epoch_of(const struct block_index *r, uint64_t number);
/* The newest epoch is number 0; NULL: there are not so many. */
const struct epoch *block_index_recent_epoch(const struct block_index *r, size_t back);
/* The epoch on this L1 block, if it is one of the newest ORIGINS_DEPTH_MAX. Else NULL. */
const struct epoch *block_index_epoch_by_origin(const struct block_index *r, const struct block_id *origin);
/* Why this block was given up. REWIND_NONE: it was not, or it has come back. */
enum rewind_reason block_index_discard_reason(const struct block_index *r, const struct block_id *block);
/* The same for a block that may have gone with a move below the record. Only the heights of those are known, so this
 * also fits a new block that this member has not heard of yet. */
enum rewind_reason block_index_discard_reason_by_height(const struct block_index *r, const struct block_id *block);

struct safe_marks block_index_marks(const struct block_index *r);
/* QUARANTINES_MAX slots, newest first. */
const struct quarantine *block_index_quarantines(const struct block_index *r);
/* The hash of the block that was last discarded at this height; NULL: none is known. */
const uint8_t *block_index_discarded_hash(const struct block_index *r, uint64_t number);

uint64_t block_index_history_first(const struct block_index *r);
const uint8_t *block_index_history_hash(const struct block_index *r, uint64_t number); /* NULL: not known */
bool block_index_history_has(const struct block_index *r, const struct block_id *block);
/* Whether the chain is known to have another block at that height. */
bool block_index_history_contradicts(const struct block_index *r, const struct block_id *block);
/* The ranges of adopted blocks. The newest is number 0; NULL: there are not so many. */
const struct block_range *block_index_recent_adopted_range(const struct block_index *r, size_t back);
/* The range that has this block; NULL: the block was not adopted. */
const struct block_range *block_index_adopted_range_of(const struct block_index *r, uint64_t number);

/* The record as one part of a snapshot. NULL: out of memory. */
struct entry *block_index_save(const struct block_index *r);
/* Checks every byte, because they may come from another member. Returns 0, OC_ECORRUPT, OC_EVERSION or -ENOMEM. */
int block_index_load(struct entry *part, struct block_index **ret_record);

#endif
