#include "consensus/backfill/retained_payloads.h"

#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "consensus/entries/level.h"
#include "consensus/rewind/rewind.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

#define SCAN_STEPS_MAX 4096 /* The most payloads that scan_down looks up in one loop iteration. */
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

bool retained_has(const struct core *core, const struct block_id *block)
{
    return (retained_is_on_disk(core) && retention_has_block(core->storage, block)) ||
           find_in_memory(core, block) != NULL;
}

bool retained_has_number(const struct core *core, uint64_t number)
{
    struct block_id block;
    return retained_find_block_id(core, number, &block) && retained_has(core, &block);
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

uint64_t retained_first_to_report(const struct core *core, const struct backfill *backfill)
{
    if (retained_is_on_disk(core) && (backfill->retained.is_scanning || backfill->retained.disk.is_loading))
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

/* The oldest block in the block index is excluded, so that its payload is never fetched from other members. Usually
 * none of them ever had that payload. */
bool retained_should_have(const struct core *core, const struct backfill *backfill, uint64_t number)
{
    return retained_is_on_disk(core) && number >= backfill->retained.policy.from &&
           number <= backfill->retained.top.number &&
           number > block_index_history_first(state_block_index(core->state));
}

bool retained_has_room(const struct backfill *backfill, uint64_t number)
{
    const struct retention_status *disk = &backfill->retained.disk;
    /* Payloads are evicted a whole file at a time. A payload that the retention cap has evicted is therefore fetched
     * from other members again only when a whole file fits under the cap. Otherwise it would be fetched and evicted
     * forever. */
    uint64_t needed = number <= disk->evicted_number ? disk->step_bytes : 0;
    return number >= backfill->retained.policy.window_from ||
           disk->file_bytes - disk->quarantine_bytes + needed < disk->cap_bytes;
}

bool retained_is_capped(const struct core *core, const struct backfill *backfill)
{
    uint64_t missing = retained_first(core, backfill) - 1;
    return !backfill->retained.is_scanning && !backfill->retained.disk.is_loading &&
           missing > backfill->rewind->prune.highest_reported && retained_should_have(core, backfill, missing) &&
           !retained_has_room(backfill, missing);
}

bool retained_index_is_capped(const struct core *core, const struct backfill *backfill)
{
    const struct block_index *index = state_block_index(core->state);
    return retained_is_on_disk(core) && core->config.retention_cap_bytes > 0 && block_index_is_full(index) &&
           block_index_history_first(index) > backfill->rewind->prune.highest_reported + 1;
}

void retained_reset(struct retained_range *range)
{
    range->top = (struct block_id){0};
    range->first = UINT64_MAX;
    range->known_end = 0;
}

void retained_note_missing(struct retained_range *range, uint64_t number)
{
    uint64_t above = min_u64(number, range->top.number) + 1;
    if (above > range->first)
        range->first = above;
    if (above > range->known_first)
        range->known_first = above;
    range->is_scanning = true;
}

static void follow_head(struct retained_range *range, const struct block_index *index)
{
    const struct block_id *head = block_index_head(index);
    if (block_id_equal(head, &range->top))
        return;
    bool is_extended = range->first <= range->top.number && block_index_history_has(index, &range->top);
    range->known_first = range->first;
    range->known_end = is_extended ? range->top.number + 1 : 0;
    range->top = *head;
    range->first = head->number < UINT64_MAX ? head->number + 1 : UINT64_MAX;
    range->is_scanning = true;
}

static void scan_down(struct core *core, struct backfill *backfill)
{
    struct retained_range *range = &backfill->retained;
    for (unsigned step = 0; range->is_scanning && step < SCAN_STEPS_MAX; step++) {
        const struct block_range *adopted =
            block_index_adopted_range_of(state_block_index(core->state), range->first - 1);
        range->is_scanning = range->first > 0 && (adopted != NULL || retained_has_number(core, range->first - 1));
        if (!range->is_scanning)
            return;
        range->first = adopted != NULL ? adopted->first : range->first - 1;
        if (range->first == range->known_end && range->known_first < range->known_end)
            range->first = range->known_first;
    }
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
        range->is_scanning = true;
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
    if (item == NULL || item->index > core_view(core).durable_index || range->disk.is_loading || range->disk.is_writing)
        return;
    if (item->index == range->stored_index && now_ms - range->stored_ms < STORE_AGAIN_MS)
        return;
    range->stored_index = item->index;
    range->stored_ms = now_ms;
    range->disk.is_writing = retention_store_block(core->storage, item->entry) == 0;
}

void retained_tick(struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    if (!retained_is_on_disk(core))
        return;
    follow_head(&backfill->retained, state_block_index(core->state));
    update_policy(core, backfill);
    poll_disk_status(core, backfill, now_ms);
    release_window(core, backfill, now_ms);
    scan_down(core, backfill);
}
