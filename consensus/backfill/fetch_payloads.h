/* Fetches missing payloads from the other members, newest first. Each round requests a few payloads from one member. A
 * successful round is followed by a pause of the same length, which leaves the network and the disk to commits. */
#ifndef OC_CONSENSUS_BACKFILL_FETCH_PAYLOADS_H
#define OC_CONSENSUS_BACKFILL_FETCH_PAYLOADS_H

#include "consensus/entries/entry.h"
#include "shared/proto/chain_facts.h"

#define FETCH_BLOCKS_MAX 8

struct backfill;
struct core;

struct payload_fetch {
    enum { FETCH_IDLE, FETCH_REQUESTING, FETCH_STORING } state;
    uint64_t began_ms, until_ms; /* When the round began, and when the current request or pause ends. */
    uint64_t number;             /* The highest block number of the round. */
    uint64_t member_id;
    unsigned failed_members; /* The members that failed to deliver the payload, which choose_member skips. */
    uint64_t backoff_ms;     /* The current delay after all members have failed, or 0 if they have not. */
    size_t block_bytes;      /* The size of the last payload received, or 0 if there was none. */
    unsigned pending_count;
    struct block_id pending[FETCH_BLOCKS_MAX];
};

/* Starts and ends rounds. Call it after retained_tick. */
void fetch_tick(struct core *core, struct backfill *backfill, uint64_t now_ms);
/* Returns when fetch_tick is next due, or UINT64_MAX if there is nothing to fetch. */
uint64_t fetch_deadline_ms(const struct core *core, const struct backfill *backfill);
/* Handles a member's response. `e` is borrowed, and NULL if the member lacks the payload. Returns 0, or a negative code
 * if the entry is malformed. */
int fetch_on_payload(struct core *core, struct backfill *backfill, uint64_t from_id, uint64_t number, struct entry *e);
/* Whether the payload of this block, which lies below retained_first, is likely to become available soon. */
bool fetch_is_expected(const struct core *core, const struct backfill *backfill, uint64_t number);

#endif
