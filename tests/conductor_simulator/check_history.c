#include "rpcd/history/history_verdict.h"
#include "shared/events/history_record.h"
#include "supervisor/conductor/incident/stall_series.h"
#include "tests/conductor_simulator/inspect_conductor.h"
#include "tests/conductor_simulator/world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A member may take another's time of a commit only if it is this much earlier than its own. */
#define SLACK_MS (LIMIT_RESPONSE_MS + 100)
/* On the member that has built both blocks, only the way of the acknowledgement differs. */
#define EXACT_MS 100
/* The members need this long to find a fork point. */
#define SEARCH_MS 20000

static void *append(void *items, size_t *count, const void *item, size_t size)
{
    if ((*count & (*count - 1)) == 0) /* 0 or a power of 2 */
        items = reallocarray(items, *count != 0 ? 2 * *count : 1, size);
    if (items == NULL)
        abort();
    memcpy((char *)items + (*count)++ * size, item, size);
    return items;
}

void check_history_free(struct true_history *t)
{
    free(t->gaps);
    free(t->losses);
    free(t->records);
}

/* ---- what happens ---- */

void check_history_note_head(struct world *w, uint64_t index, uint32_t old_head, uint32_t head, bool is_commit)
{
    struct true_history *t = &w->history;
    struct true_loss loss = {.index = index, .at_ms = w->now_ms, .discarded.last = w->blocks[old_head].id.number};
    t->current.unacknowledged += is_commit && w->blocks[head].acked_ms == 0;
    t->current.has_adoption |= !is_commit && w->blocks[head].id.number > loss.discarded.last;
    for (uint32_t old = old_head; !block_is_ancestor(w, old, head); old = w->blocks[old].parent) {
        const uint64_t number = w->blocks[old].id.number;
        loss.discarded.first = number;
        if (w->acked_at[number] == old)
            loss.acknowledged = (struct block_range){number, later(loss.acknowledged.last, number)};
    }
    if (loss.discarded.first != 0)
        t->losses = append(t->losses, &t->loss_count, &loss, sizeof loss);
}

/* Timestamps have whole seconds, so it takes many of them to show a shorter block time. */
static uint64_t find_limit_ms(const struct host *h)
{
    return 2 * later(h->world->block_time_ms, earlier(inspect_block_time_ms(h->conductor), 1000));
}

void check_history_note_acknowledged(struct host *h, uint64_t number, uint64_t slot_ms, bool is_late)
{
    struct true_history *t = &h->world->history;
    if (is_late) { /* It is no progress: the sequencer that has built it belongs to an earlier term. */
        t->current.unacknowledged++;
        return;
    }
    t->current.end_ms = h->world->now_ms;
    t->current.number = number;
    t->current.builder = h;
    t->current.limit_ms = later(t->current.limit_ms, find_limit_ms(h));
    if (t->current.begin_ms != 0)
        t->gaps = append(t->gaps, &t->gap_count, &t->current, sizeof t->current);
    const uint64_t true_ms = world_true_ms(h->world);
    t->current = (struct true_gap){
        .begin_ms = h->world->now_ms, .limit_ms = find_limit_ms(h), .ahead_ms = later(slot_ms, true_ms) - true_ms};
}

void check_history_note_crash(struct host *h)
{
    struct true_history *t = &h->world->history;
    t->current.has_crash = true;
    if (h->conductor == NULL)
        return;
    const int64_t known_ms = inspect_newest_block_ms(h->conductor);
    for (size_t i = t->gap_count; i-- > 0 && (int64_t)t->gaps[i].end_ms > known_ms;)
        t->gaps[i].is_builder_lost |= t->gaps[i].builder == h;
}

/* ---- what is recorded ---- */

static bool is(const struct event_record *r, enum event_kind kind, const char *subject)
{
    return r->kind == kind && strcmp(r->subject, subject) == 0;
}

void check_history_record(void *ctx, uint64_t now_ns, struct event_record *r)
{
    struct host *h = ctx;
    struct world *w = h->world;
    (void)now_ns;
    if (!event_belongs_in_history(r))
        return;
    const uint64_t wall_ms = inspect_wall_ms(h->conductor, r);
    struct seen_record seen = {h, .end_ms = w->now_ms - (r->wall_ms != 0 ? wall_ms - r->wall_ms : 0), .record = *r};
    seen.begin_ms = seen.end_ms - earlier(r->duration_us / 1000, seen.end_ms);
    seen.record.wall_ms = r->wall_ms != 0 ? r->wall_ms : wall_ms;
    w->history.records = append(w->history.records, &w->history.record_count, &seen, sizeof seen);
    world_log(w, h,
              "records %s %s after block %" PRIu64 ", from %" PRIu64 " to %" PRIu64 " ms, blocks %" PRIu64
              " to %" PRIu64 ", code %d: %s",
              event_kind_name(r->kind), r->subject, r->head.number, seen.begin_ms, seen.end_ms, r->count,
              r->last_number, r->code, r->text);
}

/* ---- stalls ---- */

static bool is_finished_stall(const struct event_record *r)
{
    return r->kind == RECORDED_STALL && strcmp(r->subject, "ongoing") != 0;
}

static uint64_t overlap_ms(const struct true_gap *gap, const struct seen_record *s)
{
    const uint64_t begin_ms = later(gap->begin_ms, s->begin_ms), end_ms = earlier(gap->end_ms, s->end_ms);
    return end_ms > begin_ms ? end_ms - begin_ms : 0;
}

static bool has_line_for(const struct review *review, const struct true_gap *gap)
{
    for (const struct history_line *l = review->lines.at; l < review->lines.at + review->lines.count; l++)
        if ((l->stall_count > 0 || l->kind == LINE_HALT) && l->first <= gap->number + 1 &&
            later(l->first, l->last) + gap->unacknowledged + 1 >= gap->number)
            return true;
    return false;
}

static void check_gap_is_shown(struct world *w, const struct review *review, const struct true_gap *gap)
{
    const struct true_history *t = &w->history;
    const uint64_t length_ms = gap->end_ms - gap->begin_ms;
    const bool is_same_builder = gap > t->gaps && gap[-1].builder == gap->builder && !gap->has_crash;
    /* Nobody knows whether users saw a block that was committed without an acknowledgement, so it may divide a gap. */
    uint64_t slack_ms = gap->unacknowledged * gap->limit_ms + (is_same_builder ? EXACT_MS : SLACK_MS), shown_ms = 0;
    unsigned repeated = 0;
    if (length_ms <= gap->limit_ms + slack_ms || gap->is_builder_lost)
        return;
    if (review->verdict == REVIEW_HARMLESS)
        world_fail(w, "the history calls the stall from %" PRIu64 " ms harmless", gap->begin_ms);
    for (const struct seen_record *s = t->records; s < t->records + t->record_count; s++) {
        const struct event_record *r = &s->record;
        /* The rest of a long series of stalls is only summed up, and adopted blocks make the verdict "unknown". */
        repeated += is(r, RECORDED_STALL, "repeated") && s->host == gap->builder && s->end_ms < gap->end_ms;
        if (repeated >= STALL_SERIES_LISTED ||
            (gap->has_adoption && r->kind == RECORDED_HEAD && s->end_ms >= gap->begin_ms))
            return;
        if (!is_finished_stall(r) || overlap_ms(gap, s) == 0)
            continue;
        if (r->code == STALL_LENGTH_UNKNOWN)
            return;
        shown_ms += overlap_ms(gap, s);
        if (r->code == STALL_LENGTH_ESTIMATED) /* No member has seen the block, so only its timestamp dates it. */
            slack_ms += later(LIMIT_CLOCK_SKEW_MS, gap->ahead_ms);
    }
    if (shown_ms == 0 || shown_ms + slack_ms < length_ms)
        world_fail(w, "the history shows %" PRIu64 " ms of the stall from %" PRIu64 " to %" PRIu64 " ms", shown_ms,
                   gap->begin_ms, gap->end_ms);
    if (!has_line_for(review, gap))
        world_fail(w, "no line has the stall from %" PRIu64 " to %" PRIu64 " ms", gap->begin_ms, gap->end_ms);
}

static void check_stall_is_real(struct world *w, const struct seen_record *s)
{
    const struct true_history *t = &w->history;
    struct true_gap last = t->current;
    last.end_ms = w->now_ms;
    uint64_t real_ms = overlap_ms(&last, s);
    for (const struct true_gap *gap = t->gaps; gap < t->gaps + t->gap_count; gap++)
        if (gap->end_ms - gap->begin_ms > w->block_time_ms + EXACT_MS)
            real_ms += overlap_ms(gap, s); /* An acknowledgement that comes long after its commit divides a stall. */
    /* An estimate includes how far the chain was behind the clock. After a failover, the last block counts as on time.
     */
    const uint64_t length_ms = s->end_ms - s->begin_ms;
    const bool is_too_long = s->record.code == STALL_LENGTH_SEEN && length_ms > real_ms + w->block_time_ms + SLACK_MS;
    if (t->gap_count > 0 && s->begin_ms >= t->gaps[0].begin_ms &&
        (real_ms < earlier(w->block_time_ms, length_ms) || is_too_long))
        world_fail(w, "%s records a stall from %" PRIu64 " to %" PRIu64 " ms, of which %" PRIu64 " ms are real",
                   s->host->options.server_id, s->begin_ms, s->end_ms, real_ms);
}

/* ---- lost blocks ---- */

static bool is_rewind(const struct event_record *r)
{
    return is(r, RECORDED_HEAD, "rewound") || is(r, RECORDED_HEAD, "withdrawn");
}

static void check_loss_is_shown(struct world *w, const struct review *review, const struct true_loss *loss)
{
    const struct true_history *t = &w->history;
    uint64_t narrowest = 0;
    for (const struct seen_record *s = t->records; s < t->records + t->record_count; s++) {
        const struct event_record *r = &s->record;
        if (!is_rewind(r) || r->evidence.log_index != loss->index)
            continue;
        narrowest = later(narrowest, r->count);
        if (!is(r, RECORDED_HEAD, "rewound") || r->count > loss->acknowledged.first ||
            r->last_number < loss->acknowledged.last)
            world_fail(w,
                       "%s records blocks %" PRIu64 " to %" PRIu64 " as %s, and %" PRIu64 " to %" PRIu64 " were lost",
                       s->host->options.server_id, r->count, r->last_number, r->subject, loss->acknowledged.first,
                       loss->acknowledged.last);
    }
    if (narrowest == 0)
        world_fail(w, "nobody records that entry %" PRIu64 " has discarded blocks", loss->index);
    for (const struct history_line *l = review->lines.at; l < review->lines.at + review->lines.count; l++)
        if (l->was_acknowledged && l->first == narrowest && l->last >= loss->acknowledged.last &&
            review->verdict == REVIEW_BLOCKS_LOST)
            return;
    world_fail(w, "no line has the blocks that entry %" PRIu64 " has discarded", loss->index);
}

static void check_rewind_is_real(struct world *w, const struct event_record *r)
{
    const struct true_history *t = &w->history;
    const struct true_loss *loss = t->losses;
    uint64_t narrowest = 0;
    while (loss < t->losses + t->loss_count && loss->index != r->evidence.log_index)
        loss++;
    if (loss == t->losses + t->loss_count || r->last_number > loss->discarded.last)
        world_fail(w, "entry %" PRIu64 " has not discarded block %" PRIu64, r->evidence.log_index, r->last_number);
    for (const struct seen_record *s = t->records; s < t->records + t->record_count; s++)
        if (is_rewind(&s->record) && s->record.evidence.log_index == loss->index)
            narrowest = later(narrowest, s->record.count);
    const bool is_bound = r->count < narrowest || r->evidence.is_upper_bound != 0;
    if (!is_bound && r->count < loss->discarded.first)
        world_fail(w, "entry %" PRIu64 " has not discarded block %" PRIu64, loss->index, r->count);
    if (narrowest < loss->discarded.first && w->now_ms > loss->at_ms + SEARCH_MS)
        world_fail(w, "nobody has found that entry %" PRIu64 " has discarded only the blocks from %" PRIu64 " on",
                   loss->index, loss->discarded.first);
}

/* Judges the whole run as a member that has all records. The result points into `records` and `present`. */
static void review_run(const struct world *w, struct event_record *records, struct history_present *present,
                       struct review *ret)
{
    const struct true_history *t = &w->history;
    *present = (struct history_present){.now_ms = world_true_ms(w), .head = w->blocks[w->chain_head].id.number};
    present->member_count = w->machine_count;
    for (unsigned i = 0; i < w->machine_count; i++)
        snprintf(present->members[i].name, SERVER_ID_SIZE, "%s", w->hosts[i].options.server_id);
    memcpy(present->node, present->members[0].name, SERVER_ID_SIZE);
    uint64_t sequences[HOSTS_MAX] = {0};
    for (size_t i = 0; i < t->record_count; i++) {
        struct history_member *author = &present->members[t->records[i].host->index];
        struct event_record event = t->records[i].record;
        event.sequence = ++sequences[t->records[i].host->index];
        event_record_seal(&event);
        records[i] = history_record_make(&event, author->name, author->key);
        author->key = history_key_of(&event);
    }
    if (!review_make(records, t->record_count, present, (struct history_period){0, UINT64_MAX}, ret))
        abort();
}

void check_history(struct world *w)
{
    const struct true_history *t = &w->history;
    struct history_present present;
    struct review review;
    run_ms(w, LIMIT_RESPONSE_MS);
    struct event_record *records = calloc(t->record_count + 1, sizeof *records);
    if (records == NULL)
        abort();
    review_run(w, records, &present, &review);
    for (const struct true_gap *gap = t->gaps; gap < t->gaps + t->gap_count; gap++)
        if (gap->end_ms + LIMIT_RESPONSE_MS / 2 < w->now_ms)
            check_gap_is_shown(w, &review, gap);
    for (const struct true_loss *loss = t->losses; loss < t->losses + t->loss_count; loss++)
        if (loss->acknowledged.first != 0)
            check_loss_is_shown(w, &review, loss);
    for (const struct seen_record *s = t->records; s < t->records + t->record_count; s++) {
        if (is_finished_stall(&s->record))
            check_stall_is_real(w, s);
        if (is_rewind(&s->record))
            check_rewind_is_real(w, &s->record);
    }
    free(review.lines.at);
    free(records);
}
