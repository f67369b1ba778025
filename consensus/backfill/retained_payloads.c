#include "consensus/backfill/retained_payloads.h"

#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "consensus/entries/feature_level.h"
#include "consensus/rewind/rewind.h"
#include "consensus/rules/payload_copies.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

#define SCAN_STEPS_MAX 4096 /* The most payloads that a scan looks up in one loop iteration. */
#define STORE_AGAIN_MS 1000
#define DAMAGE_LOG_PERIOD_MS 10000

bool retained_is_on_disk(const struct core *core)
{
    return block_index_level(state_block_index(core->state)) >= LEVEL_RETAINED_PAYLOADS &&
           state_head(core->state) != NULL;
}

/* ---- single payloads ---- */

bool retained_find_block_id(const struct core *core, uint64_t number, struct block_id *ret_block)
{
    const uint8_t *hash = block_index_history_hash(state_block_index(core->state), number);
    ret_block->number = number;
    if (hash != NULL)
        memcpy(ret_block->hash, hash, HASH_SIZE);
    return hash != NULL;
}

static bool is_entry_of(struct entry *e, const struct block_id *block)
{
    struct block_id found;
    return e != NULL && entry_type(e) == ENTRY_COMMAND && state_peek_block(entry_payload(e), entry_len(e), &found) &&
           block_id_equal(&found, block);
}

/* Returns the block's entry from the window or from the Raft log in memory, as a borrowed reference. Returns NULL if it
 * is in neither. */
static struct entry *find_in_memory(const struct core *core, const struct block_id *block)
{
    const struct window_item *oldest = window_at(&core->state->window, 0), *item = NULL;
    if (oldest != NULL && block->number - oldest->block.number < window_count(&core->state->window))
        item = window_at(&core->state->window, (unsigned)(block->number - oldest->block.number));
    if (item != NULL && is_entry_of(item->entry, block))
        return item->entry;
    if (!retained_is_on_disk(core))
        return NULL;
    struct entry *e = item != NULL ? driver_entry_at(core->driver, item->index) : NULL;
    if (is_entry_of(e, block))
        return e;
    /* The other members can commit a block before this node's own disk write has finished. That entry is then only in
     * the Raft log in memory. */
    const struct driver_view view = core_view(core);
    for (uint64_t index = view.applied_index; index > view.durable_index; index--)
        if (is_entry_of(driver_entry_at(core->driver, index), block))
            return driver_entry_at(core->driver, index);
    return NULL;
}

uint64_t retained_bytes_of(struct entry *e)
{
    size_t bytes;
    (void)entry_buffer(e, &bytes);
    return bytes;
}

uint64_t retained_measure(const struct core *core, const struct block_id *block)
{
    const uint64_t bytes = retained_is_on_disk(core) ? retention_block_bytes(core->storage, block) : 0;
    struct entry *e = bytes == 0 ? find_in_memory(core, block) : NULL;
    return e != NULL ? retained_bytes_of(e) : bytes;
}

bool retained_has_number(const struct core *core, uint64_t number)
{
    struct block_id block;
    return retained_find_block_id(core, number, &block) && retained_measure(core, &block) != 0;
}

bool retained_lacks(const struct core *core, uint64_t number)
{
    return !retained_has_number(core, number) &&
           block_index_adopted_range_of(state_block_index(core->state), number) == NULL;
}

int retained_read(struct core *core, const struct block_id *block, struct entry **ret_entry)
{
    struct entry *e = find_in_memory(core, block);
    if (e != NULL) {
        *ret_entry = entry_ref(e);
        return 1;
    }
    if (retained_is_on_disk(core) && retention_has_block(core->storage, block))
        return retention_read_block(core->storage, block);
    return OC_EUNKNOWN;
}

/* ---- the retained range ---- */

uint64_t retained_first(const struct core *core, const struct backfill *backfill)
{
    const struct window_item *oldest = window_at(&core->state->window, 0);
    if (oldest == NULL)
        return UINT64_MAX;
    if (!retained_is_on_disk(core))
        return oldest->record != NULL ? oldest->block.number : oldest->block.number + 1;
    uint64_t indexed_first = block_index_history_first(state_block_index(core->state));
    return max_u64(backfill->retained.first, indexed_first);
}

static uint64_t count_from(const struct core *core, uint64_t first)
{
    const struct block_id *head = state_head(core->state);
    return head != NULL && first <= head->number ? head->number - first + 1 : 0;
}

uint64_t retained_count(const struct core *core, const struct backfill *backfill)
{
    const uint64_t first = retained_first(core, backfill);
    uint64_t count = count_from(core, first);
    const struct block_range *a;
    for (size_t i = 0;
         (a = block_index_recent_adopted_range(state_block_index(core->state), i)) != NULL && a->last >= first; i++)
        count -= a->last - max_u64(a->first, first) + 1;
    return count;
}

/* Returns the first block that may be replayed to this node's op-node. An adopted range has no payloads, so a replay
 * cannot cross it. An op-node whose head is below such a range may get the payloads below the range. An op-node whose
 * head is inside or above the range must not get them, because kona-node would rewind to them and then be stuck below
 * the range. */
static uint64_t find_replay_first(const struct core *core, const struct backfill *backfill)
{
    const uint64_t first = retained_first(core, backfill), next = backfill->rewind->op_node_head.number + 1;
    const struct block_range *a;
    if (next < first)
        return retained_has_number(core, next) ? next : first;
    for (size_t i = 0; (a = block_index_recent_adopted_range(state_block_index(core->state), i)) != NULL; i++)
        if (a->first <= next)
            return max_u64(first, a->last + 1);
    return first;
}

uint64_t retained_replay_depth(const struct core *core, const struct backfill *backfill)
{
    return count_from(core, find_replay_first(core, backfill));
}

static bool is_pending(const struct retained_range *range)
{
    return !range->has_gaps || range->disk.is_loading;
}

uint64_t retained_first_to_report(const struct core *core, const struct backfill *backfill)
{
    if (retained_is_on_disk(core) && is_pending(&backfill->retained))
        return block_index_history_first(state_block_index(core->state)) + 1;
    /* A damaged file can leave a gap in the retained payloads, and normally only those above the gap are reported. If
     * the block that the op-nodes need next is retained below the gap, report it as the oldest payload instead, so that
     * the leader knows that this block has a source. */
    const uint64_t needed = backfill->rewind->recovery.watch.highest.number + 1;
    if (hash_is_known(backfill->rewind->recovery.watch.highest.hash) && needed < retained_first(core, backfill) &&
        retained_has_number(core, needed))
        return needed;
    return max_u64(retained_first(core, backfill), 1);
}

bool retained_has_room(const struct retained_range *range)
{
    return range->disk.file_bytes - range->disk.quarantine_bytes + range->disk.step_bytes < range->disk.cap_bytes;
}

/* An evicted payload is fetched again only if there is room. Otherwise it would be fetched and evicted forever. Newer
 * payloads are fetched even at the cap, and displace older ones. */
static uint64_t find_wanted_from(const struct retained_range *range)
{
    if (retained_has_room(range))
        return range->policy.from;
    return max_u64(range->policy.from, min_u64(range->disk.evicted_number + 1, range->policy.window_from));
}

struct payload_holdings retained_holdings(const struct core *core, const struct backfill *backfill)
{
    const struct retained_range *range = &backfill->retained;
    if (state_head(core->state) != NULL && !retained_is_on_disk(core))
        return (struct payload_holdings){.state = HOLDINGS_UNREPORTED};
    if (state_head(core->state) == NULL || is_pending(range))
        return (struct payload_holdings){.state = HOLDINGS_PENDING};
    return (struct payload_holdings){.state = HOLDINGS_KNOWN,
                                     .top = range->top.number,
                                     .wanted_from = find_wanted_from(range),
                                     .evicted_to = range->disk.evicted_number,
                                     .gaps = range->gaps};
}

/* The oldest block in the block index does not count, because it often had no payload. */
bool retained_is_capped(const struct core *core, const struct backfill *backfill)
{
    const struct retained_range *range = &backfill->retained;
    const uint64_t missing = payload_gaps_last(&range->gaps, UINT64_MAX);
    return retained_is_on_disk(core) && !is_pending(range) && missing > backfill->rewind->prune.highest_reported &&
           missing > block_index_history_first(state_block_index(core->state)) && missing >= range->policy.from &&
           missing < find_wanted_from(range);
}

bool retained_index_is_capped(const struct core *core, const struct backfill *backfill)
{
    const struct block_index *index = state_block_index(core->state);
    return retained_is_on_disk(core) && core->config.retention_cap_bytes > 0 && block_index_is_full(index) &&
           block_index_history_first(index) > backfill->rewind->prune.highest_reported + 1;
}

/* ---- scanning for gaps ---- */

void retained_reset(struct retained_range *range)
{
    range->top = (struct block_id){0};
    range->first = UINT64_MAX;
    range->has_gaps = false;
}

void retained_note_missing(struct retained_range *range, uint64_t number)
{
    range->scan.lost_to = max_u64(range->scan.lost_to, min_u64(number, range->top.number));
    range->first = max_u64(range->first, range->scan.lost_to + 1);
    range->is_outdated = true;
}

static void revise_evicted(const struct core *core, struct retained_range *range, uint64_t number)
{
    if (number == range->disk.evicted_number)
        return;
    retention_revise_evicted(core->storage, range->disk.changes, number);
    range->disk.evicted_number = number;
}

void retained_note_evicted(const struct core *core, struct retained_range *range, uint64_t number)
{
    revise_evicted(core, range, max_u64(range->disk.evicted_number, payload_gaps_last(&range->gaps, number)));
}

bool retained_is_settled(const struct retained_range *range)
{
    return !is_pending(range) && !range->is_scanning && !range->is_outdated && range->disk.unwritten_bytes == 0;
}

static void begin_scan(struct retained_range *range, const struct block_index *index)
{
    memset(&range->scan, 0, sizeof range->scan);
    range->scan.next = max_u64(block_index_history_first(index), 1);
    if (range->scan.next > 1)
        payload_gaps_append(&range->scan.gaps, (struct block_range){1, range->scan.next - 1});
    range->is_scanning = true;
    range->is_outdated = false;
}

static void follow_head(struct retained_range *range, const struct block_index *index)
{
    const struct block_id *head = block_index_head(index);
    if (block_id_equal(head, &range->top))
        return;
    if (!block_index_history_has(index, &range->top)) {
        retained_reset(range);
        begin_scan(range, index);
    }
    range->top = *head;
    range->is_scanning = true;
}

/* A payload that has been fetched again is no longer evicted, so that a later loss of it counts. And near the cap, a
 * gap below all retained payloads is not worth fetching, because it would be evicted first. */
static void review_evictions(const struct core *core, struct retained_range *range)
{
    const struct retention_status *disk = &range->disk;
    const struct payload_gap *oldest = &range->gaps.of[0];
    const uint64_t margin_bytes = min_u64(disk->step_bytes, disk->cap_bytes / 2);
    if (disk->is_loading || range->is_outdated)
        return;
    uint64_t number = payload_gaps_last(&range->gaps, disk->evicted_number);
    if (disk->file_bytes - disk->quarantine_bytes + margin_bytes >= disk->cap_bytes && oldest->first == 1)
        number = max_u64(number, min_u64(oldest->last, saturating_sub(range->policy.window_from, 1)));
    revise_evicted(core, range, number);
}

static void continue_scan(const struct core *core, struct retained_range *range)
{
    for (unsigned step = 0; range->is_scanning && step < SCAN_STEPS_MAX; step++) {
        const uint64_t number = range->scan.next;
        if (number <= range->top.number && number != 0) {
            if (retained_lacks(core, number))
                payload_gaps_append(&range->scan.gaps, (struct block_range){number, number});
            range->scan.next++;
            continue;
        }
        range->gaps = range->scan.gaps;
        range->first = max_u64(payload_gaps_last(&range->gaps, UINT64_MAX), range->scan.lost_to) + 1;
        range->has_gaps = true;
        range->is_scanning = false;
        review_evictions(core, range);
    }
}

/* A new scan for each payload that a fetch adds would cost more than the fetch, so it waits for the end of the run. */
static bool is_rescan_due(const struct backfill *backfill)
{
    const struct retained_range *range = &backfill->retained;
    const bool is_filling = backfill->fetch.state == FETCH_RECEIVING || range->disk.unwritten_bytes > 0;
    return range->is_outdated && !range->is_scanning && (!is_filling || range->scan.lost_to != 0);
}

bool retained_is_busy(const struct core *core, const struct backfill *backfill)
{
    return retained_is_on_disk(core) && (backfill->retained.is_scanning || is_rescan_due(backfill));
}

/* ---- synchronizing with the storage ---- */

static void update_policy(struct core *core, struct backfill *backfill)
{
    uint64_t indexed_first = block_index_history_first(state_block_index(core->state));
    struct retention_policy policy = {.head = backfill->retained.top.number,
                                      .window_from = window_at(&core->state->window, 0)->block.number,
                                      .max_bytes = core->config.retention_cap_bytes};
    const uint64_t prunable = backfill->rewind->prune.number;
    policy.from = policy.window_from;
    if (policy.max_bytes > 0 && prunable < policy.window_from)
        policy.from = prunable + 1;
    if (policy.from < indexed_first)
        policy.from = indexed_first;
    memcpy(policy.quarantines, block_index_quarantines(state_block_index(core->state)), sizeof policy.quarantines);
    if (memcmp(&policy, &backfill->retained.policy, sizeof policy) != 0)
        retention_set_policy(core->storage, &policy);
    backfill->retained.policy = policy;
}

/* Writes those of the window's payloads again that the disk has lost, but that the Raft log in memory still has. They
 * count as present, so they would not be fetched from other members, and would be gone after a restart. */
static void rewrite_window(struct core *core)
{
    const uint64_t durable_index = core_view(core).durable_index;
    for (unsigned i = 0; i < core->state->window.released; i++) {
        const struct window_item *item = window_at(&core->state->window, i);
        struct entry *e = item->index <= durable_index ? driver_entry_at(core->driver, item->index) : NULL;
        if (is_entry_of(e, &item->block) && !retention_has_block(core->storage, &item->block))
            (void)retention_store_block(core->storage, e);
    }
}

static void poll_disk_status(struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    struct retained_range *range = &backfill->retained;
    const struct retention_status status = retention_poll_status(core->storage);
    if (status.lost_number != 0)
        retained_note_missing(range, status.lost_number);
    if (status.changes != range->disk.changes)
        range->is_outdated = true;
    if (status.damaged_total > range->disk.damaged_total &&
        (range->damage_logged_ms == 0 || now_ms - range->damage_logged_ms >= DAMAGE_LOG_PERIOD_MS)) {
        range->damage_logged_ms = now_ms;
        LOG_WARN("Cannot read a retained payload; fetching it from the other members. Check the disk",
                 LOG_S("dir", core->config.storage_dir), LOG_U("number", status.lost_number));
    }
    if (status.log_damaged_total > range->disk.log_damaged_total) {
        rewrite_window(core);
        driver_log_damaged(core->driver, now_ms);
    }
    range->disk = status;
}

/* Frees the window's in-memory payloads once they are on disk. A committed payload is on disk as part of the log. A
 * payload that arrived in a snapshot is not in the log, so it is first written to a file of retained payloads. */
static void release_window(struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    struct retained_range *range = &backfill->retained;
    const struct window_item *item;
    while ((item = window_oldest_held(&core->state->window)) != NULL &&
           (item->record == NULL || retention_has_block(core->storage, &item->block)))
        if (!state_release_oldest(core->state))
            return;
    if (item == NULL || item->index > core_view(core).durable_index || range->disk.is_loading ||
        range->disk.unwritten_bytes > 0)
        return;
    if (item->index == range->stored_index && now_ms - range->stored_ms < STORE_AGAIN_MS)
        return;
    range->stored_index = item->index;
    range->stored_ms = now_ms;
    if (retention_store_block(core->storage, item->entry) == 0)
        range->disk.unwritten_bytes = retained_bytes_of(item->entry);
}

void retained_tick(struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    if (!retained_is_on_disk(core))
        return;
    follow_head(&backfill->retained, state_block_index(core->state));
    update_policy(core, backfill);
    poll_disk_status(core, backfill, now_ms);
    release_window(core, backfill, now_ms);
    if (is_rescan_due(backfill))
        begin_scan(&backfill->retained, state_block_index(core->state));
    continue_scan(core, &backfill->retained);
}
