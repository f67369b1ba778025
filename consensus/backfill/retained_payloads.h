/* The blocks that this member can give: the newest ones of the chain, with gaps only where blocks were adopted instead
 * of committed. Below level 3 those are the window. From then on the storage keeps every block until it is safe on L1.
 * The storage does not know the chain, so a block is always asked for by the hash that the record has for it. */
#ifndef OC_CONSENSUS_BACKFILL_RETAINED_PAYLOADS_H
#define OC_CONSENSUS_BACKFILL_RETAINED_PAYLOADS_H

#include "consensus/disk/retention/retention.h"

struct core;
struct backfill;

struct retained_range {
    /* This member has the blocks from `first` to `top`. top is the head, as of the last tick. */
    struct block_id top;
    uint64_t first;
    /* While `first` walks down: it had the blocks from known_first up to below known_end before. 0: none. */
    uint64_t known_first, known_end;
    bool is_scanning; /* it may have the block below `first`, too */
    struct retention_status disk;
    struct retention_policy policy;
    uint64_t stored_index, stored_ms; /* the last entry of the window that was given to the storage, and when */
    uint64_t damage_logged_ms;
};

/* Follows the head and the disk. Call it in every turn of the loop. */
void retained_tick(struct core *core, struct backfill *backfill, uint64_t now_ms);
/* A snapshot has replaced the state. */
void retained_reset(struct retained_range *range);
/* The storage could not read this block. */
void retained_note_missing(struct retained_range *range, uint64_t number);

bool retained_is_on_disk(const struct core *core); /* the cluster has reached level 3 */
/* The oldest block that this member can give. Above the head: none. */
uint64_t retained_first(const struct core *core, const struct backfill *backfill);
uint64_t retained_count(const struct core *core, const struct backfill *backfill);
/* How far behind the head this member's op-node may be for a replay to help it. */
uint64_t retained_replay_depth(const struct core *core, const struct backfill *backfill);
/* What the other members are told: the oldest payload that this one has, or may find once it has read its files. */
uint64_t retained_first_to_report(const struct core *core, const struct backfill *backfill);
/* Whether a block below retained_first should be kept, and whether the limit leaves room for it. */
bool retained_should_have(const struct core *core, const struct backfill *backfill, uint64_t number);
bool retained_has_room(const struct backfill *backfill, uint64_t number);
/* Whether the limit has cost blocks that are not safe yet. */
bool retained_is_capped(const struct core *core, const struct backfill *backfill);

/* Gets the chain's block of this number. False: the record does not have it. */
bool retained_find_block_id(const struct core *core, uint64_t number, struct block_id *ret_block);
bool retained_has(const struct core *core, const struct block_id *block);
bool retained_has_number(const struct core *core, uint64_t number);
/* Returns 1 with a new reference to the block's entry, 0 if retention_poll_read will bring the answer, OC_EUNKNOWN if
 * this member lacks the block, or OC_EFULL. */
int retained_read(struct core *core, const struct block_id *block, struct entry **ret_entry);

#endif
