#include "consensus/backfill/fetch_payloads.h"

#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "consensus/rewind/rewind.h"
#include "shared/base/clock.h"
#include "shared/base/min_max.h"

#define RUN_MS 2000
#define RUN_MIN_BLOCKS 16
#define RUN_GROWTH_MAX 8    /* The next blocks may be far larger, so one fast run does not make the next endless. */
#define ARRIVAL_MAX_MS 5000 /* The longest wait for the next payload. */
#define MIXED_LOOKUPS_MAX 4096
#define BACKOFF_MIN_MS 250
#define BACKOFF_MAX_MS 30000
/* Nothing is acknowledged while this much waits for the disk. With the window, that bounds the memory of a fetch. */
#define UNWRITTEN_MAX_BYTES ((uint64_t)4 << 20)

/* ---- choosing a run ---- */

static bool is_source(const struct core *core, const struct fetch_backoff *backoff, uint64_t id, uint64_t now_ms)
{
    return id != core->raft_id && peers_is_connected(core->peers, id) &&
           (backoff->member_id != id || now_ms >= backoff->until_ms);
}

/* The leader comes after the followers, because its links carry the commits. The members that send only single payloads
 * come last. */
static uint64_t rank_source(const struct core *core, uint64_t id)
{
    uint64_t rank = peers_link_quality(core->peers, id).round_trip_ms;
    if (id == core_view(core).leader_id)
        rank += UINT64_C(1) << 16;
    if (!peers_serves_runs(core->peers, id))
        rank += UINT64_C(1) << 17;
    return rank;
}

/* Lists the members that may be asked, with the best first. */
static unsigned list_sources(const struct core *core, const struct payload_fetch *f, uint64_t now_ms,
                             uint64_t ret_ids[CLUSTER_SERVERS_MAX])
{
    const struct membership *all = core_view(core).membership;
    unsigned count = 0;
    for (unsigned i = 0; i < all->count; i++) {
        const uint64_t id = all->members[i].id;
        if (!is_source(core, &f->backoffs[i], id, now_ms))
            continue;
        unsigned at = count++;
        for (; at > 0 && rank_source(core, ret_ids[at - 1]) > rank_source(core, id); at--)
            ret_ids[at] = ret_ids[at - 1];
        ret_ids[at] = id;
    }
    return count;
}

/* Narrows the blocks of a mixed gap to the first ones that are really missing. Returns false if it finds none. */
static bool narrow_to_missing(const struct core *core, struct block_range *blocks)
{
    const uint64_t end = blocks->first + min_u64(blocks->last - blocks->first, MIXED_LOOKUPS_MAX);
    uint64_t first = blocks->first;
    while (first <= end && !retained_lacks(core, first))
        first++;
    if (first > end)
        return false;
    *blocks = (struct block_range){first, first};
    while (blocks->last < end && retained_lacks(core, blocks->last + 1))
        blocks->last++;
    return true;
}

static struct fetch_plan plan_from(const struct core *core, const struct backfill *backfill, uint64_t from,
                                   uint64_t now_ms)
{
    const struct payload_holdings own = retained_holdings(core, backfill);
    uint64_t ids[CLUSTER_SERVERS_MAX];
    if (payload_gaps_last(&own.gaps, UINT64_MAX) < max_u64(from, own.wanted_from))
        return (struct fetch_plan){0};
    const unsigned count = list_sources(core, &backfill->fetch, now_ms, ids);
    struct fetch_plan plan = payload_copies_plan_fetch(&backfill->copies.holders, &own, ids, count, from);
    while (plan.is_mixed && !narrow_to_missing(core, &plan.blocks))
        plan = payload_copies_plan_fetch(&backfill->copies.holders, &own, ids, count, plan.blocks.last + 1);
    return plan;
}

static struct fetch_plan plan_run(const struct core *core, const struct backfill *backfill, uint64_t now_ms)
{
    const uint64_t needed = backfill->rewind->op_node_head.number + 1;
    struct fetch_plan plan = plan_from(core, backfill, needed, now_ms);
    if (plan.blocks.first != needed)
        plan = plan_from(core, backfill, backfill->copies.holders.unsafe_from, now_ms);
    return plan.member_id != 0 ? plan : plan_from(core, backfill, 1, now_ms);
}

/* ---- a run ---- */

static void begin_run(struct payload_fetch *f, struct fetch_plan plan, uint64_t now_ns)
{
    const bool is_same_source =
        plan.member_id == f->run.member_id && !f->has_timed_out && now_ns / MS_NS < f->timeout_ms;
    fetch_window_begin(&f->window, is_same_source ? f->window.size_bytes : 0);
    const uint64_t blocks = max_u64(is_same_source ? f->run_blocks : 0, RUN_MIN_BLOCKS);
    plan.blocks.last = plan.blocks.first + min_u64(plan.blocks.last - plan.blocks.first, blocks - 1);
    f->state = FETCH_RECEIVING;
    f->run = plan;
    /* The clock makes the ID differ from those that this member has used before a restart. */
    f->run_id = max_u64(f->run_id + 1, now_ns);
    f->next = plan.blocks.first;
    f->acknowledged = 0;
    f->has_timed_out = false;
    f->began_ms = now_ns / MS_NS;
    f->timeout_ms = f->began_ms + ARRIVAL_MAX_MS;
}

static void acknowledge(struct core *core, struct payload_fetch *f, uint64_t now_ns)
{
    struct block_id block;
    const struct run_request request = {.id = f->run_id,
                                        .blocks = {f->next, f->run.blocks.last},
                                        .received_bytes = f->window.received_bytes,
                                        .window_bytes = fetch_window_grant(&f->window, now_ns / 1000)};
    f->acknowledged = f->next;
    if (peers_serves_runs(core->peers, f->run.member_id))
        peers_request_run(core->peers, f->run.member_id, &request);
    else if (retained_find_block_id(core, f->next, &block))
        peers_request_block(core->peers, f->run.member_id, &block);
}

static void stop_receiving(struct payload_fetch *f, uint64_t now_ms)
{
    const uint64_t blocks = f->next - f->run.blocks.first;
    f->state = FETCH_STORING;
    f->run_blocks = min_u64(blocks * RUN_MS / max_u64(now_ms - f->began_ms, 1), blocks * RUN_GROWTH_MAX);
}

/* A run has succeeded only if its first payload is on disk, so that a disk that stores nothing causes no endless fetch.
 */
static void end_run(const struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    struct payload_fetch *f = &backfill->fetch;
    const struct membership *all = core_view(core).membership;
    const bool is_still_wanted = retained_lacks(core, f->run.blocks.first) &&
                                 f->run.blocks.first >= retained_holdings(core, backfill).wanted_from;
    f->state = FETCH_IDLE;
    for (unsigned i = 0; i < all->count; i++) {
        struct fetch_backoff *backoff = &f->backoffs[i];
        if (all->members[i].id != f->run.member_id)
            continue;
        const uint64_t last_ms = backoff->member_id == f->run.member_id ? backoff->delay_ms : 0;
        uint64_t delay_ms = 0;
        if (is_still_wanted || f->has_timed_out)
            delay_ms = min_u64(max_u64(2 * last_ms, BACKOFF_MIN_MS), BACKOFF_MAX_MS);
        *backoff = (struct fetch_backoff){f->run.member_id, delay_ms, now_ms + delay_ms};
    }
}

void fetch_tick(struct core *core, struct backfill *backfill, uint64_t now_ns)
{
    struct payload_fetch *f = &backfill->fetch;
    const uint64_t now_ms = now_ns / MS_NS;
    if (f->state == FETCH_RECEIVING &&
        (now_ms >= f->timeout_ms || !peers_is_connected(core->peers, f->run.member_id))) {
        f->has_timed_out = true;
        stop_receiving(f, now_ms);
    }
    if (f->state == FETCH_STORING && retained_is_settled(&backfill->retained))
        end_run(core, backfill, now_ms);
    if (f->state == FETCH_IDLE && f->fruitless_serial != backfill->copies.serial &&
        retained_is_settled(&backfill->retained)) {
        const struct fetch_plan plan = plan_run(core, backfill, now_ms);
        if (plan.member_id != 0)
            begin_run(f, plan, now_ns);
        else
            f->fruitless_serial = backfill->copies.serial;
    }
    if (f->state == FETCH_RECEIVING && f->acknowledged != f->next &&
        backfill->retained.disk.unwritten_bytes <= UNWRITTEN_MAX_BYTES)
        acknowledge(core, f, now_ns);
}

uint64_t fetch_deadline_ms(const struct backfill *backfill)
{
    return backfill->fetch.state == FETCH_RECEIVING ? backfill->fetch.timeout_ms : UINT64_MAX;
}

/* ---- arrivals ---- */

/* The block index does not have the parent of its oldest block. */
static bool is_in_chain(const struct block_index *index, const struct proposal *p)
{
    const uint8_t *parent_hash = block_index_history_hash(index, p->block.number - 1);
    if (p->record == NULL || !block_index_history_has(index, &p->block))
        return false;
    if (parent_hash == NULL)
        return p->block.number == block_index_history_first(index);
    return memcmp(parent_hash, p->parent_hash, HASH_SIZE) == 0;
}

/* Returns 1 if the payload is queued for the disk, 0 if it is not, or a negative code if it is malformed. */
static int store(struct core *core, uint64_t number, struct entry *e)
{
    struct proposal p;
    int rc = proposal_check(entry_payload(e), entry_len(e));
    if (rc == 0)
        rc = proposal_decode(entry_payload(e), entry_len(e), &p);
    if (rc == 0 && p.block.number == number && is_in_chain(state_block_index(core->state), &p) &&
        retention_store_block(core->storage, e) == 0)
        return 1;
    return rc;
}

int fetch_on_payload(struct core *core, struct backfill *backfill, uint64_t from_id, uint64_t number, struct entry *e,
                     uint64_t now_ns)
{
    struct payload_fetch *f = &backfill->fetch;
    /* The next payload is also accepted from a member that was asked earlier, because a large one may arrive after its
     * run has timed out. */
    if (f->next == 0 || number != f->next || number > f->run.blocks.last)
        return 0;
    const int rc = e != NULL ? store(core, number, e) : 0;
    if (rc > 0)
        f->next++;
    if (f->state == FETCH_RECEIVING && rc > 0) {
        fetch_window_note_payload(&f->window, retained_bytes_of(e), now_ns / 1000);
        f->timeout_ms = now_ns / MS_NS + ARRIVAL_MAX_MS;
    }
    if (f->state == FETCH_RECEIVING && (rc > 0 ? f->next > f->run.blocks.last : from_id == f->run.member_id))
        stop_receiving(f, now_ns / MS_NS);
    return rc < 0 ? rc : 0;
}

bool fetch_is_expected(const struct core *core, const struct backfill *backfill, uint64_t number)
{
    if (!retained_is_on_disk(core) || number < block_index_history_first(state_block_index(core->state)))
        return false;
    return retained_holdings(core, backfill).state == HOLDINGS_PENDING ||
           (backfill->retained.is_scanning && retained_lacks(core, number)) ||
           plan_from(core, backfill, number, clock_mono_ms()).blocks.first == number;
}
