/* The replicated record of the chain: which chain it is, the hashes and L1 origins of its blocks, and the blocks that
 * were given up. It holds no payloads, so it reaches back to the finalized block whatever the limits on those are.
 * Every member applies the same entries to it. Only how much each has forgotten differs. Pure.
 *
 * Blocks that were adopted instead of committed leave a gap: their hashes, L1 origins and payloads are unknown. The
 * evidence rules need unbroken L1 origins, so most functions see only the blocks from the newest adopted head on. The
 * chain_history functions also see those below it, which retention still needs. */
#ifndef OC_CONSENSUS_HEAD_CHAIN_RECORD_H
#define OC_CONSENSUS_HEAD_CHAIN_RECORD_H

#include "consensus/head/proposal.h"

/* It never forgets the newest blocks, and has an end if nothing becomes final. L1 takes no batch that is older than 12
 * hours, which are 216,000 blocks of 200 ms. */
#define RECORD_BLOCKS_MIN 1024
#define RECORD_BLOCKS_MAX (1u << 18)
#define RECORD_GIVEN_UP_MAX 8192
#define RECORD_ADOPTIONS_MAX 1024

/* The blocks that build on one L1 block. */
struct epoch {
    uint64_t first;         /* the number of its first block in the record */
    uint64_t is_whole;      /* that is its first block in the chain, too */
    struct block_id origin; /* all zero: the blocks do not name one, or only their hashes are known */
};

struct chain_record;

struct chain_record *chain_record_new(void);    /* NULL: out of memory */
void chain_record_free(struct chain_record *r); /* accepts NULL */

/* Takes a proposal that proposal_accept has accepted on this record's head, or orders for their level. Without memory,
 * old blocks are forgotten.
 */
void chain_record_apply(struct chain_record *r, uint64_t index, const struct proposal *p);
/* Marks only rise, except that a rewind takes them down to the new head. Entries of level 5 carry them. Below that
 * level, each member calls this with what it hears, and a restart forgets them. */
void chain_record_raise_marks(struct chain_record *r, struct safe_marks marks);
/* Nothing below this block is needed any more. */
void chain_record_forget_below(struct chain_record *r, uint64_t number);

/* All results are borrowed until the next change. */
const struct chain_id *chain_record_id(const struct chain_record *r);
/* The highest level of any entry so far (level.h). No member can have a lower one. */
unsigned chain_record_level(const struct chain_record *r);
const struct block_id *chain_record_head(const struct chain_record *r);          /* NULL: there is none */
uint64_t chain_record_first(const struct chain_record *r);                       /* the oldest block that it has */
const uint8_t *chain_record_hash(const struct chain_record *r, uint64_t number); /* NULL: not in the record */
bool chain_record_has(const struct chain_record *r, const struct block_id *block);
/* The epoch of this block; NULL: not in the record. */
const struct epoch *chain_record_epoch_of(const struct chain_record *r, uint64_t number);
/* The newest epoch is number 0; NULL: there are not so many. */
const struct epoch *chain_record_epoch_back(const struct chain_record *r, size_t back);
/* The epoch on this L1 block, if it is one of the newest ORIGINS_DEPTH_MAX. Else NULL. */
const struct epoch *chain_record_epoch_on(const struct chain_record *r, const struct block_id *origin);
/* Why this block was given up. REWIND_NONE: it was not, or it has come back. */
enum rewind_reason chain_record_gave_up(const struct chain_record *r, const struct block_id *block);
/* The same for a block that may have gone with a move below the record. Only the heights of those are known, so this
 * also fits a new block that this member has not heard of yet. */
enum rewind_reason chain_record_gave_up_unseen(const struct chain_record *r, const struct block_id *block);

struct safe_marks chain_record_marks(const struct chain_record *r);
/* QUARANTINES_MAX slots, newest first. */
const struct quarantine *chain_record_quarantines(const struct chain_record *r);
/* The hash of the block that was last discarded at this height; NULL: none is known. */
const uint8_t *chain_record_discarded_hash(const struct chain_record *r, uint64_t number);

uint64_t chain_history_first(const struct chain_record *r);
const uint8_t *chain_history_hash(const struct chain_record *r, uint64_t number); /* NULL: not known */
bool chain_history_has(const struct chain_record *r, const struct block_id *block);
/* Whether the chain is known to have another block at that height. */
bool chain_history_contradicts(const struct chain_record *r, const struct block_id *block);
/* The ranges of adopted blocks. The newest is number 0; NULL: there are not so many. */
const struct block_range *chain_history_adoption_back(const struct chain_record *r, size_t back);
/* The range that has this block; NULL: the block was not adopted. */
const struct block_range *chain_history_adoption_of(const struct chain_record *r, uint64_t number);

/* The record as one part of a snapshot. NULL: out of memory. */
struct entry *chain_record_save(const struct chain_record *r);
/* Checks every byte, because they may come from another member. Returns 0, OC_ECORRUPT, OC_EVERSION or -ENOMEM. */
int chain_record_load(struct entry *part, struct chain_record **ret_record);

#endif
