#include "consensus/backfill/fetch_payloads.h"

#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "consensus/entries/level.h"
#include "consensus/rewind/rewind.h"
#include "shared/base/min_max.h"

#define ROUND_BYTES ((size_t)1 << 20)
#define ROUND_MAX_MS 5000
#define LOOK_AHEAD_BLOCKS 256
/* If no member could deliver a payload, all are asked again after a delay within these bounds. One of them may have
 * been starting, or may have fetched the payload meanwhile. */
#define BACKOFF_MIN_MS 250
#define BACKOFF_MAX_MS 30000

static bool should_fetch(const struct core *core, const struct backfill *backfill, uint64_t number)
{
    return retained_should_have(core, backfill, number) && retained_has_room(backfill, number);
}

/* Returns the number of the next payload to fetch. Normally that is the newest missing one, so fetching proceeds
 * downwards, and cannot get past a payload that every member has lost. If the op-nodes are stuck below the consensus
 * head and can derive no more blocks from L1, the payloads just above the highest op-node head are therefore fetched
 * first. Each one that is fetched lets the op-nodes advance, so that a rewind would discard one block fewer. */
static uint64_t find_missing(const struct core *core, const struct backfill *backfill)
{
    const uint64_t newest = retained_first(core, backfill) - 1,
                   next = backfill->rewind->recovery.watch.highest.number + 1;
    const bool is_l1_exhausted = backfill->rewind->recovery.watch.is_l1_exhausted;
    for (uint64_t number = next; is_l1_exhausted && number < newest && number - next < LOOK_AHEAD_BLOCKS; number++)
        if (!retained_has_number(core, number))
            return should_fetch(core, backfill, number) ? number : newest;
    return newest;
}

static bool is_due(const struct core *core, const struct backfill *backfill)
{
    return !backfill->retained.is_scanning && !backfill->retained.disk.is_loading &&
           should_fetch(core, backfill, find_missing(core, backfill));
}

static bool can_answer(const struct core *core, uint64_t id)
{
    return id != core->raft_id && peers_is_connected(core->peers, id) &&
           peers_announced_level(core->peers, id) >= LEVEL_RETAINED_PAYLOADS;
}

/* Returns the member to ask for payloads, after skipping the first `skip` members that could be asked. Returns 0 if
 * none is left. The leader comes last, because its connections carry the commits. */
static uint64_t choose_member(const struct core *core, unsigned skip)
{
    const struct driver_view view = core_view(core);
    for (unsigned i = 0; i < view.membership->count; i++) {
        uint64_t id = view.membership->members[i].id;
        if (id == view.leader_id || !can_answer(core, id))
            continue;
        if (skip == 0)
            return id;
        skip--;
    }
    return skip == 0 && can_answer(core, view.leader_id) ? view.leader_id : 0;
}

static void back_off(struct payload_fetch *f, uint64_t now_ms)
{
    /* The delay grows only if some member was actually asked. */
    f->backoff_ms = f->backoff_ms == 0 || f->failed_members == 0 ? BACKOFF_MIN_MS : 2 * f->backoff_ms;
    if (f->backoff_ms > BACKOFF_MAX_MS)
        f->backoff_ms = BACKOFF_MAX_MS;
    f->until_ms = now_ms + f->backoff_ms;
    f->failed_members = 0;
}

/* Returns how many payloads to request together. They should total about ROUND_BYTES, as estimated from the size of the
 * last payload received. The leader is asked for only one, because its answers share a connection with new entries, and
 * a commit may have to wait for them. */
static size_t find_round_size(const struct core *core, const struct payload_fetch *f)
{
    if (f->member_id == core_view(core).leader_id || f->block_bytes == 0 || f->block_bytes > ROUND_BYTES)
        return 1;
    return min_u64(ROUND_BYTES / f->block_bytes, FETCH_BLOCKS_MAX);
}

static void begin_round(struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    struct payload_fetch *f = &backfill->fetch;
    /* Without a new start, one failed round could leave the rest of a long fetch to the leader. */
    if (f->has_delivered && now_ms >= f->failed_ms + BACKOFF_MAX_MS)
        f->failed_members = 0;
    f->number = find_missing(core, backfill);
    f->member_id = choose_member(core, f->failed_members);
    if (f->member_id == 0) {
        back_off(f, now_ms);
        return;
    }
    const size_t max_count = find_round_size(core, f);
    f->state = FETCH_REQUESTING;
    f->began_ms = now_ms;
    f->until_ms = now_ms + ROUND_MAX_MS;
    f->pending_count = 0;
    for (size_t i = 0; i < max_count && should_fetch(core, backfill, f->number - i); i++) {
        struct block_id *block = &f->pending[f->pending_count];
        if (retained_find_block_id(core, f->number - i, block) && !retained_has(core, block)) {
            f->pending_count++;
            peers_request_block(core->peers, f->member_id, block);
        }
    }
}

static void end_round(struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    struct payload_fetch *f = &backfill->fetch;
    bool has_arrived = retained_first(core, backfill) <= f->number || retained_has_number(core, f->number);
    f->state = FETCH_IDLE;
    f->until_ms = now_ms + 1;
    f->has_delivered = has_arrived;
    if (has_arrived) {
        f->until_ms += now_ms - f->began_ms;
        f->backoff_ms = 0;
    } else {
        f->failed_members++;
        f->failed_ms = now_ms;
    }
}

void fetch_tick(struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    struct payload_fetch *f = &backfill->fetch;
    if (f->state == FETCH_REQUESTING &&
        (f->pending_count == 0 || now_ms >= f->until_ms || !peers_is_connected(core->peers, f->member_id))) {
        f->state = FETCH_STORING;
        f->pending_count = 0;
    }
    if (f->state == FETCH_STORING && !backfill->retained.disk.is_writing && !backfill->retained.is_scanning)
        end_round(core, backfill, now_ms);
    if (f->state != FETCH_IDLE || !is_due(core, backfill))
        return;
    /* The backoff applies to the block that could not be fetched. Clear it if the next block to fetch is now a
     * different one. */
    if (f->backoff_ms != 0 && f->number != find_missing(core, backfill)) {
        f->backoff_ms = 0;
        f->until_ms = 0;
        f->failed_members = 0;
    }
    if (now_ms >= f->until_ms)
        begin_round(core, backfill, now_ms);
}

uint64_t fetch_deadline_ms(const struct core *core, const struct backfill *backfill)
{
    const struct payload_fetch *f = &backfill->fetch;
    if (f->state == FETCH_REQUESTING || (f->state == FETCH_IDLE && is_due(core, backfill)))
        return f->until_ms;
    return UINT64_MAX;
}

static bool is_in_chain(const struct block_index *index, const struct proposal *p)
{
    const uint8_t *parent_hash = block_index_history_hash(index, p->block.number - 1);
    return p->record != NULL && block_index_history_has(index, &p->block) && parent_hash != NULL &&
           memcmp(parent_hash, p->parent_hash, HASH_SIZE) == 0;
}

int fetch_on_payload(struct core *core, struct backfill *backfill, uint64_t from_id, uint64_t number, struct entry *e)
{
    struct payload_fetch *f = &backfill->fetch;
    struct proposal p;
    unsigned i = 0;
    while (i < f->pending_count && f->pending[i].number != number)
        i++;
    /* A payload is also accepted from a member that was asked earlier, because a large one may arrive after its request
     * has timed out. The answer that a member lacks the payload (e is NULL) counts only from the member being asked
     * now. */
    if (i == f->pending_count || (e == NULL && from_id != f->member_id))
        return 0;
    f->pending[i] = f->pending[--f->pending_count];
    if (e == NULL)
        return 0;
    int rc = proposal_check(entry_payload(e), entry_len(e));
    if (rc == 0)
        rc = proposal_decode(entry_payload(e), entry_len(e), &p);
    if (rc == 0 && p.block.number == number && is_in_chain(state_block_index(core->state), &p) &&
        retention_store_block(core->storage, e) == 0)
        f->block_bytes = entry_len(e);
    return rc;
}

bool fetch_is_expected(const struct core *core, const struct backfill *backfill, uint64_t number)
{
    if (!retained_is_on_disk(core) || number < block_index_history_first(state_block_index(core->state)))
        return false;
    bool is_backing_off = backfill->fetch.backoff_ms != 0 && backfill->fetch.number == find_missing(core, backfill);
    return backfill->retained.is_scanning || backfill->retained.disk.is_loading ||
           (should_fetch(core, backfill, number) && !is_backing_off);
}
