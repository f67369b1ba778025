/* Tracks which payloads this node can supply and which ones it wants, and tells the storage which ones to retain.
 *
 * The retained range is the unbroken run of payloads that ends at the consensus head. Adopted ranges, which never had
 * payloads, do not break it. Below feature level 3, the range is the window. From that level on, the storage retains
 * payloads, within the retention cap, until their blocks are finalized or have been safe for long enough. The storage
 * may also hold discarded blocks, so a payload is always looked up by the hash that the block index has for its number.
 */
#ifndef OC_CONSENSUS_BACKFILL_RETAINED_PAYLOADS_H
#define OC_CONSENSUS_BACKFILL_RETAINED_PAYLOADS_H

#include "consensus/disk/retention/retention.h"
#include "shared/proto/payload_report.h"

struct backfill;
struct core;

struct retained_range {
    /* This node has the payloads from block `first` to `top`, the consensus head as of the last retained_tick. */
    struct block_id top;
    uint64_t first;
    struct payload_gaps gaps; /* The result of the last complete scan. */
    bool has_gaps;            /* A scan of this chain is complete. */
    /* A scan looks up the payloads from the oldest indexed block to the head. It goes on from there as the head rises,
     * and begins again after any other change. */
    struct {
        struct payload_gaps gaps;
        uint64_t next;
        uint64_t lost_to; /* The highest payload that may have been lost since this scan began. */
    } scan;
    bool is_scanning;
    bool is_outdated; /* The storage has gained or lost payloads since the scan began. */
    struct retention_status disk;
    struct retention_policy policy;
    /* The log index of the last payload that was passed from the window to the storage for retention, and when that
     * happened. */
    uint64_t stored_index, stored_ms;
    uint64_t damage_logged_ms;
};

/* Updates the range of payloads that this node has, and tells the storage which ones to retain, after changes of the
 * head or the disk. Call it in every loop iteration. */
void retained_tick(struct core *core, struct backfill *backfill, uint64_t now_ms);
/* Whether retained_tick has more to do, so that the loop must not sleep. */
bool retained_is_busy(const struct core *core, const struct backfill *backfill);
/* Forgets which payloads this node has. Call it when a snapshot replaces the state machine. */
void retained_reset(struct retained_range *range);
/* Shrinks the range to the blocks above `number`, whose payload the storage could not read. */
void retained_note_missing(struct retained_range *range, uint64_t number);
/* Notes that the missing payloads up to block `number` are explained by a retention cap. */
void retained_note_evicted(const struct core *core, struct retained_range *range, uint64_t number);
/* Whether a whole file, the unit of eviction, still fits under the retention cap. */
bool retained_has_room(const struct retained_range *range);
/* Whether the gaps are up to date, and no payload is about to be found or written. */
bool retained_is_settled(const struct retained_range *range);

/* Whether the cluster has a head and uses feature level 3 or higher, so that payloads are retained on disk. */
bool retained_is_on_disk(const struct core *core);
/* Returns the oldest block from which this node has all payloads up to the consensus head. A result above the head
 * means that it lacks even the head's payload. */
uint64_t retained_first(const struct core *core, const struct backfill *backfill);
uint64_t retained_count(const struct core *core, const struct backfill *backfill);
/* Returns how many blocks this node's op-node may be behind the consensus head and still be helped by a replay. */
uint64_t retained_replay_depth(const struct core *core, const struct backfill *backfill);
/* Returns the number of the oldest retained payload, for this node's status report. While the storage is still loading
 * its payload files, or the first scan is unfinished, this is the oldest payload that might be found. */
uint64_t retained_first_to_report(const struct core *core, const struct backfill *backfill);
struct payload_holdings retained_holdings(const struct core *core, const struct backfill *backfill);
/* Whether the retention cap has evicted payloads that no op-node has reported as safe. */
bool retained_is_capped(const struct core *core, const struct backfill *backfill);
/* Whether the full block index has dropped such blocks. A payload that the index does not list is deleted. */
bool retained_index_is_capped(const struct core *core, const struct backfill *backfill);

/* Looks up the chain's block with this number. Returns false if the block index lacks it. */
bool retained_find_block_id(const struct core *core, uint64_t number, struct block_id *ret_block);
bool retained_has_number(const struct core *core, uint64_t number);
/* Whether the chain's block with this number has a payload, but not on this node. */
bool retained_lacks(const struct core *core, uint64_t number);
/* Return the size that a payload takes on disk, in which a fetch counts. The first returns 0 if this node lacks it. */
uint64_t retained_measure(const struct core *core, const struct block_id *block);
uint64_t retained_bytes_of(struct entry *e);
/* Gets a block's payload. Returns 1 with a new reference to its entry if that is in memory, or 0 if a disk read has
 * started, whose result retention_poll_read delivers. Fails with OC_EUNKNOWN if this node lacks the payload, or with
 * OC_EFULL if too many reads are queued. */
int retained_read(struct core *core, const struct block_id *block, struct entry **ret_entry);

#endif
