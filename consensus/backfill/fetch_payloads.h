/* Gets the blocks that this member should keep and lacks from the other members, newest first. It asks for a few at a
 * time, and then rests for as long as they took, so that commits get the network and the disk. */
#ifndef OC_CONSENSUS_BACKFILL_FETCH_PAYLOADS_H
#define OC_CONSENSUS_BACKFILL_FETCH_PAYLOADS_H

#include "consensus/entries/entry.h"
#include "shared/proto/chain_facts.h"

#define FETCH_BLOCKS_MAX 8

struct core;
struct backfill;

struct payload_fetch {
    enum { FETCH_IDLE, FETCH_REQUESTING, FETCH_STORING } state;
    uint64_t began_ms, until_ms; /* of the round, and the end of the state */
    uint64_t number;             /* the newest block of the round */
    uint64_t member_id;
    unsigned failed_members; /* which member is asked: so many have not had the block */
    uint64_t backoff_ms;     /* 0: not all members have failed yet */
    size_t block_bytes;      /* of the last block that came; 0: none yet */
    unsigned pending_count;
    struct block_id pending[FETCH_BLOCKS_MAX];
};

/* Call it after retained_tick. */
void fetch_tick(struct core *core, struct backfill *backfill, uint64_t now_ms);
uint64_t fetch_deadline_ms(const struct core *core, const struct backfill *backfill); /* UINT64_MAX: none */
/* Takes a member's answer; e is borrowed, or NULL. Returns 0, or why no correct member sends that. */
int fetch_on_payload(struct core *core, struct backfill *backfill, uint64_t from_id, uint64_t number, struct entry *e);
/* Whether this block, which is below retained_first, may be there soon. */
bool fetch_is_expected(const struct core *core, const struct backfill *backfill, uint64_t number);

#endif
