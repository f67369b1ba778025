/* Backfill keeps every member supplied with the committed payloads that an op-node may need for a replay.
 *
 * Raft alone does not do that. From feature level 3 on, a snapshot holds the block index but few payloads, so a member
 * that installs one, such as a new member, lacks the older payloads. This differs from chapter 5 of the Raft
 * dissertation, where a snapshot carries the whole state. A member can also lose payloads to a damaged file.
 *
 * - retained_payloads.c tracks which payloads this node has, and which ones it wants.
 * - count_copies.c compares that with the other members' reports, and guards the copies against maintenance.
 * - fetch_payloads.c requests the missing ones from the other members, at a pace that leaves room for commits.
 * - serve_payloads.c answers such requests.
 *
 * Backfill bypasses the log and needs no leader. It is safe because the block index is replicated: a payload is stored
 * only if its block hash and parent hash match the index. Only the files of this folder write struct backfill.
 */
#ifndef OC_CONSENSUS_BACKFILL_BACKFILL_H
#define OC_CONSENSUS_BACKFILL_BACKFILL_H

#include "consensus/backfill/count_copies.h"
#include "consensus/backfill/fetch_payloads.h"
#include "consensus/backfill/retained_payloads.h"
#include "consensus/backfill/serve_payloads.h"

struct rewind;

struct backfill {
    /* Backfill reads two things from this state to tell which payloads are still needed: the block up to which payloads
     * may be deleted, and the op-nodes' heads. */
    const struct rewind *rewind;
    struct retained_range retained;
    struct copy_count copies;
    struct payload_fetch fetch;
    struct payload_streams streams;
};

#endif
