#include "rpcd/history/merge.h"

#include "rpcd/status_reader/json_field.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <stdlib.h>
#include <string.h>

/* Trusted times that lie further apart than this outrank the terms, which begin again in a new cluster. */
#define CLEARLY_LATER_MS 60000

#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))
#define ENTRY_AT(pointer) (*(struct history_entry *const *)(pointer))

static void sort(struct history_entry **list, size_t count, int (*compare)(const void *, const void *))
{
    qsort((void *)list, count, sizeof(struct history_entry *), compare);
}

/* ---- keys and series ---- */

static int by_key(const void *a, const void *b)
{
    const struct history_entry *x = a, *y = b;
    return COMPARE(x->record->origin.key, y->record->origin.key);
}

static int has_key(const void *key, const void *entry)
{
    return COMPARE(*(const uint64_t *)key, ((const struct history_entry *)entry)->record->origin.key);
}

const struct history_entry *history_find(const struct merged_history *h, uint64_t key)
{
    return bsearch(&key, h->entries, h->count, sizeof *h->entries, has_key);
}

static void index_records(struct event_record *records, size_t count, struct merged_history *h)
{
    for (size_t i = 0; i < count; i++)
        h->entries[i].record = &records[i];
    qsort(h->entries, count, sizeof *h->entries, by_key);
    for (size_t i = 0; i < count; i++) {
        struct event_record *r = h->entries[i].record;
        struct event_origin *same = h->count > 0 ? &h->entries[h->count - 1].record->origin : NULL;
        /* A copy may still name the previous record, which its author has overwritten since. */
        if (same != NULL && same->key == r->origin.key) {
            same->previous_key = max_u64(same->previous_key, r->origin.previous_key);
            continue;
        }
        field_sanitize(r->subject, false);
        field_sanitize(r->text, false);
        field_sanitize(r->origin.note, false);
        field_sanitize(r->origin.author, false);
        h->entries[h->count] = (struct history_entry){.record = r,
                                                      .time_ms = r->wall_ms,
                                                      .term = r->term,
                                                      .block = r->kind != RECORDED_SAFE_STALL ? r->head.number : 0,
                                                      .is_time_trusted = r->has_cluster_time != 0,
                                                      .best = r};
        h->order[h->count] = &h->entries[h->count];
        h->count++;
    }
}

/* A crash can lose the last records of a run, and the next run then uses their numbers again. */
static int by_place_in_series(const void *a, const void *b)
{
    const struct history_entry *x = ENTRY_AT(a), *y = ENTRY_AT(b);
    const struct event_origin *p = &x->record->origin, *q = &y->record->origin;
    if (x->series != y->series)
        return COMPARE(x->series, y->series);
    return p->run != q->run ? COMPARE(p->run, q->run) : COMPARE(p->sequence, q->sequence);
}

static void find_series(struct merged_history *h)
{
    sort(h->order, h->count, by_place_in_series);
    for (size_t i = 0; i < h->count; i++) {
        struct history_entry *e = h->order[i];
        const struct history_entry *previous = history_find(h, e->record->origin.previous_key);
        e->series = previous != NULL ? previous->series : NULL;
        if (e->series == NULL) {
            e->series = &h->series[h->series_count++];
            e->series->first = e;
        }
        e->series->last_term = max_u64(e->series->last_term, e->term);
    }
    sort(h->order, h->count, by_place_in_series);
}

static void correct_early_times(const struct merged_history *h)
{
    const struct history_entry *clock = NULL;
    for (size_t i = h->count; i-- > 0;) {
        struct history_entry *e = h->order[i];
        const struct event_record *r = e->record;
        if (r->kind == RECORDED_MILESTONE && strcmp(r->subject, MILESTONE_CLOCK) == 0)
            clock = e;
        if (e->is_time_trusted || clock == NULL || clock->series != e->series ||
            clock->record->origin.run != r->origin.run)
            continue;
        e->time_ms = saturating_sub(clock->time_ms, saturating_sub(clock->record->mono_ns, r->mono_ns) / MS_NS);
        e->is_time_trusted = true;
    }
}

/* ---- what several members record ---- */

static bool is_shared(const struct event_record *r)
{
    return r->kind == RECORDED_HEAD || r->kind == RECORDED_ORDER || (r->kind == RECORDED_MILESTONE && r->count != 0);
}

static bool is_adoption(const struct event_record *r)
{
    return strcmp(r->subject, "adopted") == 0;
}

/* The members may know more or less about a rewind, so only its new head counts. */
static int compare_content(const struct event_record *a, const struct event_record *b)
{
    if (a->kind != b->kind)
        return COMPARE(a->kind, b->kind);
    const int by_head = a->kind != RECORDED_MILESTONE ? memcmp(a->head.hash, b->head.hash, HASH_SIZE) : 0;
    if (by_head != 0)
        return by_head;
    if (a->kind == RECORDED_HEAD)
        return COMPARE(is_adoption(a), is_adoption(b));
    if (a->count != b->count)
        return COMPARE(a->count, b->count);
    const int by_subject = strcmp(a->subject, b->subject);
    return by_subject != 0 ? by_subject : strcmp(a->text, b->text);
}

static int by_content_and_place(const void *a, const void *b)
{
    const int order = compare_content(ENTRY_AT(a)->record, ENTRY_AT(b)->record);
    return order != 0 ? order : by_place_in_series(a, b);
}

static int by_content_and_index(const void *a, const void *b)
{
    const struct event_record *x = ENTRY_AT(a)->record, *y = ENTRY_AT(b)->record;
    const int order = compare_content(x, y);
    return order != 0 ? order : COMPARE(x->origin.log_index, y->origin.log_index);
}

static int by_content_and_occurrence(const void *a, const void *b)
{
    const struct history_entry *x = ENTRY_AT(a), *y = ENTRY_AT(b);
    const int order = compare_content(x->record, y->record);
    if (order != 0 || x->occurrence != y->occurrence)
        return order != 0 ? order : COMPARE(x->occurrence, y->occurrence);
    return COMPARE(y->record->origin.log_index, x->record->origin.log_index);
}

static int by_group_and_time(const void *a, const void *b)
{
    const struct history_entry *x = ENTRY_AT(a), *y = ENTRY_AT(b);
    return x->group != y->group ? COMPARE(x->group, y->group) : COMPARE(x->time_ms, y->time_ms);
}

static bool lacks_index(const struct history_entry *e)
{
    return e->record->kind == RECORDED_HEAD && e->record->origin.log_index == 0;
}

/* The chain can return to one head twice, and the records that 0.6.0 has stored lack the log index that tells the two
 * apart. A member's second such record is therefore grouped with the second of the others. */
static void find_groups(struct history_entry **list, size_t count)
{
    sort(list, count, by_content_and_place);
    for (size_t i = 1; i < count; i++) {
        const struct history_entry *before = list[i - 1];
        struct history_entry *e = list[i];
        if (before->series == e->series && compare_content(before->record, e->record) == 0)
            e->occurrence = before->occurrence + (lacks_index(e) || by_content_and_index(&list[i - 1], &list[i]) != 0);
    }
    sort(list, count, by_content_and_index);
    for (size_t i = 0; i < count; i++) {
        const bool is_same = i > 0 && !lacks_index(list[i]) && by_content_and_index(&list[i - 1], &list[i]) == 0;
        list[i]->group = is_same ? list[i - 1]->group : list[i];
    }
    sort(list, count, by_content_and_occurrence);
    for (size_t i = 1; i < count; i++)
        if (lacks_index(list[i]) && list[i - 1]->occurrence == list[i]->occurrence &&
            compare_content(list[i - 1]->record, list[i]->record) == 0)
            list[i]->group = list[i - 1]->group;
}

static bool says_more(const struct event_record *a, const struct event_record *b)
{
    if (a->kind != RECORDED_HEAD)
        return a->origin.note[0] != '\0' && b->origin.note[0] == '\0';
    /* The records without an index can name too few blocks. Every other one names at least those that were lost. */
    if ((a->origin.log_index != 0) != (b->origin.log_index != 0))
        return a->origin.log_index != 0;
    if (a->origin.is_upper_bound != b->origin.is_upper_bound)
        return b->origin.is_upper_bound != 0;
    if (a->origin.is_upper_bound != 0 && a->count != b->count)
        return a->count > b->count;
    /* Only some members may know that a block was acknowledged. */
    const bool is_loss = strcmp(a->subject, "rewound") == 0;
    if (is_loss != (strcmp(b->subject, "rewound") == 0))
        return is_loss;
    return a->last_number - a->count > b->last_number - b->count;
}

/* A member that was down records a log entry when it catches up, so the earliest trusted time counts. Without enough of
 * those, the median leaves out a wrong clock. `group` is sorted by time. */
static void agree_within_group(struct history_entry **group, size_t count)
{
    const struct event_record *best = group[0]->record;
    size_t trusted = 0;
    uint64_t time_ms = 0, term = UINT64_MAX;
    for (size_t i = 0; i < count; i++) {
        if (group[i]->is_time_trusted && trusted++ == 0)
            time_ms = group[i]->time_ms;
        if (group[i]->term != 0)
            term = min_u64(term, group[i]->term);
        if (says_more(group[i]->record, best))
            best = group[i]->record;
    }
    if (2 * trusted < count)
        time_ms = group[count / 2]->time_ms;
    for (size_t i = 0; i < count; i++) {
        group[i]->best = best;
        group[i]->time_ms = time_ms;
        group[i]->term = term != UINT64_MAX ? term : 0;
        group[i]->is_time_trusted = 2 * trusted >= count || count >= 3;
    }
}

static void reconcile_shared(const struct merged_history *h, struct history_entry **list)
{
    size_t count = 0;
    for (size_t i = 0; i < h->count; i++)
        if (is_shared(h->order[i]->record))
            list[count++] = h->order[i];
    find_groups(list, count);
    sort(list, count, by_group_and_time);
    for (size_t from = 0, to = 0; from < count; from = to) {
        while (to < count && list[to]->group == list[from]->group)
            to++;
        agree_within_group(list + from, to - from);
    }
}

static void hide_repeats(const struct merged_history *h)
{
    for (size_t i = 0; i < h->count; i++) {
        struct history_entry *e = h->order[i];
        if (e->group == NULL)
            continue;
        if (e->group->is_group_shown)
            e->best = NULL;
        e->group->is_group_shown = true;
    }
}

/* ---- the order ---- */

/* Without this, a record that has only a time would hold back its whole series if that time is wrong. */
static void borrow_positions(const struct merged_history *h)
{
    for (size_t i = 1; i < h->count; i++)
        if (h->order[i]->series == h->order[i - 1]->series && h->order[i]->term == 0 && h->order[i]->block == 0)
            h->order[i]->term = h->order[i - 1]->term;
}

static bool is_earlier(const struct history_entry *a, const struct history_entry *b)
{
    const uint64_t index_a = a->record->origin.log_index, index_b = b->record->origin.log_index;
    const bool has_times = a->is_time_trusted && b->is_time_trusted;
    const int by_term = COMPARE(a->term, b->term);
    const int by_block = a->block != 0 && b->block != 0 ? COMPARE(a->block, b->block) : 0;
    if (has_times && max_u64(a->time_ms, b->time_ms) - min_u64(a->time_ms, b->time_ms) > CLEARLY_LATER_MS)
        return a->time_ms < b->time_ms;
    /* The block contradicts the term after a rewind, and in a new cluster on an old chain. */
    if (by_term != 0)
        return by_term != -by_block ? by_term < 0 : a->time_ms < b->time_ms;
    if (index_a != 0 && index_b != 0 && index_a != index_b)
        return index_a < index_b;
    return !has_times && by_block != 0 ? by_block < 0 : a->time_ms < b->time_ms;
}

/* Merges neighbouring runs until one is left. Unlike a sort, this keeps the order within each series, and does not need
 * is_earlier() to be transitive. `ends` has room for the end of each series. */
static void merge_series(struct merged_history *h, struct history_entry **spare, size_t *ends)
{
    size_t runs = 0;
    for (size_t i = 1; i <= h->count; i++)
        if (i == h->count || h->order[i]->series != h->order[i - 1]->series)
            ends[runs++] = i;
    for (; runs > 1; runs = (runs + 1) / 2) {
        size_t out = 0;
        for (size_t run = 0; run < runs; run += 2) {
            const size_t middle = ends[run], end = ends[min_u64(run + 1, runs - 1)];
            for (size_t left = out, right = middle; out < end; out++) {
                const bool takes_right = left == middle || (right < end && is_earlier(h->order[right], h->order[left]));
                spare[out] = h->order[takes_right ? right++ : left++];
            }
            ends[run / 2] = end;
        }
        memcpy((void *)h->order, (const void *)spare, h->count * sizeof(struct history_entry *));
    }
}

/* The term of any other record shows only what its author knew, which is little after a start. */
static bool has_place_in_chain(const struct history_entry *e)
{
    return e->record->term != 0 && e->block != 0;
}

static void confine_times(const struct merged_history *h, uint64_t now_ms)
{
    uint64_t floor_ms = 0, ceiling_ms = now_ms;
    for (size_t i = 0; i < h->count; i++) {
        struct history_entry *e = h->order[i];
        if (has_place_in_chain(e) && !e->is_time_trusted)
            e->time_ms = max_u64(e->time_ms, floor_ms);
        e->time_ms = min_u64(e->time_ms, now_ms);
        if (has_place_in_chain(e) && e->is_time_trusted)
            floor_ms = e->time_ms;
    }
    for (size_t i = h->count; i-- > 0;) {
        struct history_entry *e = h->order[i];
        if (has_place_in_chain(e) && e->is_time_trusted)
            ceiling_ms = e->time_ms;
        else if (has_place_in_chain(e))
            e->time_ms = min_u64(e->time_ms, ceiling_ms);
    }
}

bool history_merge(struct event_record *records, size_t count, uint64_t now_ms, struct merged_history *ret)
{
    struct history_entry **spare = (struct history_entry **)calloc(count + 1, sizeof(struct history_entry *));
    size_t *ends = calloc(count + 1, sizeof *ends);
    *ret = (struct merged_history){.order = (struct history_entry **)calloc(count + 1, sizeof(struct history_entry *)),
                                   .series = calloc(count + 1, sizeof *ret->series),
                                   .entries = calloc(count + 1, sizeof *ret->entries)};
    const bool has_memory =
        spare != NULL && ends != NULL && ret->order != NULL && ret->series != NULL && ret->entries != NULL;
    if (has_memory) {
        index_records(records, count, ret);
        find_series(ret);
        correct_early_times(ret);
        reconcile_shared(ret, spare);
        borrow_positions(ret);
        merge_series(ret, spare, ends);
        confine_times(ret, now_ms);
        hide_repeats(ret);
    }
    free((void *)spare);
    free(ends);
    return has_memory;
}

void history_merge_free(struct merged_history *h)
{
    free((void *)h->order);
    free(h->series);
    free(h->entries);
}
