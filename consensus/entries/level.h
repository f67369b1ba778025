/* A level names a set of entries and messages. Each member announces its level in its hello: the highest that it knows,
 * or a lower one if an operator holds it back. A cluster uses only what belongs to the lowest level of its members. So
 * members of different releases understand each other, and an earlier release can come back.
 *
 * If you add a kind of entry or message, raise LEVEL_HIGHEST, and use the kind only from that level on
 * (docs/formats.md). Pure. */
#ifndef OC_CONSENSUS_ENTRIES_LEVEL_H
#define OC_CONSENSUS_ENTRIES_LEVEL_H

#include <stdint.h>

#define LEVEL_HIGHEST 5
/* Every release that can share a cluster with this one knows this level. Never raise it with LEVEL_HIGHEST. */
#define LEVEL_COMMON 2
/* From this level on, blocks are kept on disk and members ask each other for them. */
#define LEVEL_RETAINED_PAYLOADS 3
/* From this level on, the log has the orders of operators. */
#define LEVEL_ORDERS 4
/* From this level on, the safe and finalized marks are replicated, and the block index survives an adopted head. */
#define LEVEL_SAFE_MARKS 5
/* From this level on, one configuration entry may demote a voter and name the standby that replaces it. */
#define LEVEL_VOTER_SWAP 5
/* From this level on, a block may be a payload record of version 2, which holds unknown fields of any size. */
#define LEVEL_RECORD_V2 5

/* What this server announces. max_level: --raft.max-level; 0: not set. */
static inline unsigned level_announce(uint64_t max_level)
{
    return max_level != 0 && max_level < LEVEL_HIGHEST ? (unsigned)max_level : LEVEL_HIGHEST;
}

/* The level that is left for a cluster with one more member. announced: 0 if that member was not heard yet. Silence is
 * no sign that it was upgraded. */
static inline unsigned level_with_member(unsigned level, unsigned announced)
{
    unsigned known = announced != 0 ? announced : LEVEL_COMMON;
    return known < level ? known : level;
}

#endif
