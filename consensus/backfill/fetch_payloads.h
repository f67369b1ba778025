/* Fetches missing payloads from the other members, newest first. It works in rounds, each of which requests a few
 * payloads from one member. After a successful round, it pauses for as long as that round took, which leaves the
 * network and the disk to commits. */
#ifndef OC_CONSENSUS_BACKFILL_FETCH_PAYLOADS_H
#define OC_CONSENSUS_BACKFILL_FETCH_PAYLOADS_H

#include "consensus/entries/entry.h"
#include "shared/proto/chain_facts.h"

#define FETCH_BLOCKS_MAX 8

struct backfill;
struct core;

struct payload_fetch {
    enum { FETCH_IDLE, FETCH_REQUESTING, FETCH_STORING } state;
    uint64_t began_ms, until_ms; /* When the last requests were sent, and when their timeout or the next pause ends. */
    uint64_t number;             /* The highest block number in the last requests. */
    uint64_t member_id;
    /* How many members have failed to deliver the payload. The next round skips that many members. */
    unsigned failed_members;
    uint64_t failed_ms;  /* When the last of them failed. */
    bool has_delivered;  /* The last round has succeeded. */
    uint64_t backoff_ms; /* The current delay after all members have failed, or 0 if they have not. */
    size_t block_bytes;  /* The size of the last payload received, or 0 if there was none. */
    unsigned pending_count;
    struct block_id pending[FETCH_BLOCKS_MAX];
};

/* Requests the next few missing payloads from a member when that is due, and handles timeouts. Call it after
 * retained_tick. */
void fetch_tick(struct core *core, struct backfill *backfill, uint64_t now_ms);
/* Returns when fetch_tick is next due, or UINT64_MAX if there is nothing to fetch. */
uint64_t fetch_deadline_ms(const struct core *core, const struct backfill *backfill);
/* Handles a member's response. `e` is borrowed, and NULL if the member lacks the payload. Returns 0, or a negative code
 * if the entry is malformed. */
int fetch_on_payload(struct core *core, struct backfill *backfill, uint64_t from_id, uint64_t number, struct entry *e);
/* Whether this node is likely to have the payload of block `number` soon, by finding it on disk or by fetching it.
 * `number` must be below the gapless range of payloads that this node has up to the consensus head (retained_first). */
bool fetch_is_expected(const struct core *core, const struct backfill *backfill, uint64_t number);

#endif
