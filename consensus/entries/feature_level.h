/* Feature levels. A level names a set of log entries and peer messages. Each member announces a level in its hello: the
 * highest that it supports, or the lower --raft.max-level. A cluster uses only the features of its members' lowest
 * level. Members of different releases can therefore share a cluster, and a member can be downgraded.
 *
 * To add a kind of entry or message, raise LEVEL_HIGHEST, and use the new kind only from that level on
 * (docs/reference/releases.md).
 */
#ifndef OC_CONSENSUS_ENTRIES_FEATURE_LEVEL_H
#define OC_CONSENSUS_ENTRIES_FEATURE_LEVEL_H

#include <stdint.h>

#define LEVEL_HIGHEST 7
/* What a member counts as until it has announced its level. The storage of old releases starts out there, and a member
 * may be pinned to it. Do not raise it along with LEVEL_HIGHEST. */
#define LEVEL_COMMON 2
/* From this level on, payloads are retained on disk, and members fetch missing ones from each other. */
#define LEVEL_RETAINED_PAYLOADS 3
/* From this level on, the log stores halts and drains. */
#define LEVEL_ORDERS 4
/* From this level on, the safe and finalized marks are replicated, and the block index is kept when a descendant of the
 * consensus head is adopted. */
#define LEVEL_SAFE_MARKS 5
/* From this level on, one configuration entry may demote a voter and name the non-voter that replaces it. */
#define LEVEL_VOTER_SWAP 5
/* From this level on, a block may be a payload record of version 2, which holds unknown fields of any size. */
#define LEVEL_RECORD_V2 5
/* From this level on, the orders may record whether the Go op-conductor is in charge. Only a cluster that uses shadow
 * mode stores an entry of this level. */
#define LEVEL_SHADOW 6
/* From this level on, the orders may list the replicas. Only a cluster that has had a replica stores an entry of this
 * level. */
#define LEVEL_REPLICAS 7

/* Returns the level that this server announces. `max_level` is --raft.max-level, or 0 if that flag is not set. */
static inline unsigned level_announce(uint64_t max_level)
{
    return max_level != 0 && max_level < LEVEL_HIGHEST ? (unsigned)max_level : LEVEL_HIGHEST;
}

/* Returns the level that a cluster at `level` can use with one more member. `announced` is that member's level, or 0 if
 * it has not connected yet. Such a member counts as LEVEL_COMMON, because it may not have been upgraded. */
static inline unsigned level_with_member(unsigned level, unsigned announced)
{
    unsigned known = announced != 0 ? announced : LEVEL_COMMON;
    return known < level ? known : level;
}

#endif
