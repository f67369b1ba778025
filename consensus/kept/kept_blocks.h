/* The blocks that this member can give: the newest ones of the chain, with gaps only where blocks were adopted instead
 * of committed. Below level 3 those are the window. From then on the storage keeps every block until it is safe on L1.
 * The storage does not know the chain, so a block is always asked for by the hash that the record has for it. */
#ifndef OC_CONSENSUS_KEPT_KEPT_BLOCKS_H
#define OC_CONSENSUS_KEPT_KEPT_BLOCKS_H

#include "consensus/disk/keeper.h"

struct node;

struct kept_blocks {
    /* This member has the blocks from `first` to `top`. top is the head, as of the last tick. */
    struct block_id top;
    uint64_t first;
    /* While `first` walks down: it had the blocks from joined_first up to below joined_end before. 0: none. */
    uint64_t joined_first, joined_end;
    bool is_walking; /* it may have the block below `first`, too */
    struct kept_state disk;
    struct keep_rule rule;
    uint64_t stored_index, stored_ms; /* the last entry of the window that was given to the storage, and when */
    uint64_t damage_logged_ms;
};

/* Follows the head and the disk. Call it in every turn of the loop. */
void kept_tick(struct node *n, uint64_t now_ms);
/* A snapshot has replaced the state. */
void kept_begin_anew(struct kept_blocks *k);
/* The storage could not read this block. */
void kept_note_missing(struct kept_blocks *k, uint64_t number);

bool kept_is_on_disk(const struct node *n); /* the cluster has reached level 3 */
/* The oldest block that this member can give. Above the head: none. */
uint64_t kept_first(const struct node *n);
uint64_t kept_count(const struct node *n);
/* How far behind the head this member's op-node may be for a replay to help it. */
uint64_t kept_replay_depth(const struct node *n);
/* What the other members are told: the oldest payload that this one has, or may find once it has read its files. */
uint64_t kept_report(const struct node *n);
/* Whether a block below kept_first should be kept, and whether the limit leaves room for it. */
bool kept_wants(const struct node *n, uint64_t number);
bool kept_has_room(const struct node *n, uint64_t number);
/* Whether the limit has cost blocks that are not safe yet. */
bool kept_is_capped(const struct node *n);

/* Gets the chain's block of this number. False: the record does not have it. */
bool kept_name_block(const struct node *n, uint64_t number, struct block_id *ret_block);
bool kept_has(const struct node *n, const struct block_id *block);
bool kept_has_number(const struct node *n, uint64_t number);
/* Returns 1 with a new reference to the block's entry, 0 if storage_take_block will bring the answer, OC_EUNKNOWN if
 * this member lacks the block, or OC_EFULL. */
int kept_read(struct node *n, const struct block_id *block, struct entry **ret_entry);

#endif
