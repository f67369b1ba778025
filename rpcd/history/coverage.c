#include "rpcd/history/coverage.h"

#include "shared/base/min_max.h"

#include <string.h>

struct search {
    const struct merged_history *history;
    const struct history_present *present;
    struct history_period period;
    struct coverage *found;
};

static const struct history_member *find_member(const struct history_present *p, const char *name)
{
    for (const struct history_member *m = p->members; m < p->members + p->member_count; m++)
        if (strcmp(m->name, name) == 0)
            return m;
    return NULL;
}

static void add_missing(const struct search *s, const char *node, const char *why, uint64_t before_ms)
{
    struct coverage *c = s->found;
    const struct history_member *member = find_member(s->present, node);
    /* A replica never leads, so it records nothing that the voters lack. */
    if (member == NULL || !member->is_replica)
        c->lacks_records = true;
    for (unsigned i = 0; i < c->missing_count; i++)
        if (strcmp(c->missing[i].node, node) == 0)
            return;
    if (c->missing_count < COVERAGE_MISSING_MAX)
        c->missing[c->missing_count++] = (struct missing_records){node, why, before_ms};
}

static bool overlaps(const struct search *s, uint64_t begin_ms, uint64_t end_ms)
{
    return end_ms >= s->period.since_ms && begin_ms <= s->period.until_ms;
}

static const struct history_series *find_series(const struct search *s, uint64_t key)
{
    const struct history_entry *e = history_find(s->history, key);
    return e != NULL ? e->series : NULL;
}

static void check_members(const struct search *s)
{
    const struct history_present *p = s->present;
    for (const struct history_member *m = p->members; m < p->members + p->member_count; m++) {
        const bool has_newest = find_series(s, m->key) != NULL;
        if (m->silent_ms != 0 && (!has_newest || s->period.until_ms > saturating_sub(p->now_ms, m->silent_ms)))
            add_missing(s, m->name, "could not be reached", 0);
        else if (m->key == HISTORY_KEY_NONE)
            add_missing(s, m->name, "runs an earlier release, which does not share its history", 0);
        else if (!has_newest)
            add_missing(s, m->name, "has not sent its newest records", 0);
    }
}

/* Returns whether the author had recorded nothing before this series, as opposed to having lost those records. */
static bool is_whole(const struct history_series *series)
{
    const struct event_record *r = series->first->record;
    return r->origin.previous_key == HISTORY_KEY_NONE && (r->kind != RECORDED_STARTED || r->code == 1);
}

static void check_beginnings(const struct search *s)
{
    const struct merged_history *h = s->history;
    for (const struct history_series *series = h->series; series < h->series + h->series_count; series++)
        if (!is_whole(series) && series->first->time_ms > s->period.since_ms)
            add_missing(s, series->first->record->origin.author, "has no older records", series->first->time_ms);
}

/* Returns whether the series has all that its author recorded before the change `next`, or until now if that is NULL.
 */
static bool reaches(const struct search *s, const struct history_series *series, const struct history_entry *next)
{
    const struct history_member *member = find_member(s->present, series->first->record->origin.author);
    if (member != NULL && member->silent_ms == 0 && find_series(s, member->key) == series)
        return true;
    return next != NULL &&
           (series->last_term >= next->record->term || find_series(s, next->record->origin.predecessor_key) == series);
}

/* Returns the series of a sequencer whose first block lies before its oldest record, or NULL. */
static const struct history_series *find_older_sequencer(const struct search *s, const struct history_entry *next)
{
    const struct history_member *member = find_member(s->present, next->record->subject);
    const struct history_series *series = find_series(s, next->record->origin.predecessor_key);
    if (series == NULL && member != NULL)
        series = find_series(s, member->key);
    return series != NULL && !is_whole(series) ? series : NULL;
}

/* Checks the time between two changes of sequencer. `change` is NULL before the first, and `next` after the last. */
static void check_tenure(const struct search *s, const struct history_entry *change, const struct history_entry *next)
{
    if (!overlaps(s, change != NULL ? change->time_ms : 0, next != NULL ? next->time_ms : UINT64_MAX))
        return;
    const char *named = next != NULL ? next->record->subject : "";
    if (change != NULL && !reaches(s, change->series, next))
        add_missing(s, change->record->origin.author, "has sequenced in this period, but its last records are not here",
                    0);
    if (*named != '\0' && (change == NULL || strcmp(named, change->record->origin.author) != 0)) {
        const struct history_series *series = find_older_sequencer(s, next);
        if (series == NULL || !reaches(s, series, next))
            add_missing(s, named, "has sequenced in this period, but its records are lost", 0);
    }
    /* Terms begin again in a new cluster, and nobody knows who built the blocks before it. */
    if (change != NULL && next != NULL && next->record->term <= change->record->term &&
        overlaps(s, saturating_sub(next->time_ms, next->record->duration_us / 1000), next->time_ms))
        s->found->has_run_unseen = true;
}

static bool is_order(const struct event_record *r, const char *subject)
{
    return r->kind == RECORDED_ORDER && strcmp(r->subject, subject) == 0;
}

static void check_go(const struct search *s)
{
    uint64_t go_since_ms = 0;
    for (size_t i = 0; i < s->history->count; i++) {
        const struct history_entry *e = s->history->order[i];
        if (e->best != NULL && is_order(e->best, "go_in_charge") && go_since_ms == 0)
            go_since_ms = e->time_ms;
        if (e->best == NULL || !is_order(e->best, "in_charge"))
            continue;
        s->found->has_had_go = s->found->has_had_go || overlaps(s, go_since_ms, e->time_ms);
        go_since_ms = 0;
    }
    if (s->present->is_shadowing || go_since_ms != 0)
        s->found->has_had_go = s->found->has_had_go || overlaps(s, go_since_ms, UINT64_MAX);
}

/* The cluster has seen the chain since its first change of sequencer, or since the oldest records that remain. */
static uint64_t find_seen_ms(const struct merged_history *h, const struct history_entry *first_change)
{
    uint64_t seen_ms = first_change != NULL ? first_change->time_ms : UINT64_MAX;
    for (const struct history_series *series = h->series; series < h->series + h->series_count; series++)
        if (!is_whole(series))
            seen_ms = min_u64(seen_ms, series->first->time_ms);
    return seen_ms;
}

/* A chain that began with the first change of sequencer had no earlier time. */
static void check_first_block(const struct search *s, const struct history_entry *first_change, uint64_t seen_ms)
{
    const bool is_new_chain = first_change != NULL ? first_change->record->count <= 1 : s->present->head == 0;
    if (!is_new_chain && seen_ms > s->period.since_ms && !s->found->lacks_records)
        s->found->has_run_unseen = true;
}

/* 0.6.0 has recorded neither milestones nor the cluster's time. An upgrade from it is therefore the oldest such record,
 * and a change of the conductor's version. A restored member also begins with that, but has seen nothing before. */
static void check_release(const struct search *s, uint64_t seen_ms)
{
    const struct history_entry *oldest = NULL;
    for (size_t i = 0; i < s->history->count; i++) {
        const struct history_entry *e = s->history->order[i];
        if ((e->record->kind == RECORDED_MILESTONE || e->record->has_cluster_time != 0) &&
            (oldest == NULL || e->time_ms < oldest->time_ms))
            oldest = e;
    }
    s->found->has_had_old_release = oldest != NULL && strcmp(oldest->record->subject, MILESTONE_VERSION) == 0 &&
                                    oldest->time_ms > max_u64(s->period.since_ms, seen_ms);
}

void coverage_find(const struct merged_history *h, const struct history_present *present, struct history_period period,
                   struct coverage *ret)
{
    const struct search s = {h, present, period, ret};
    const struct history_entry *first_change = NULL, *change = NULL;
    uint64_t oldest_ms = present->now_ms;
    *ret = (struct coverage){0};
    check_members(&s);
    check_beginnings(&s);
    for (size_t i = 0; i < h->count; i++) {
        const struct history_entry *e = h->order[i];
        if (e->record->term != 0)
            oldest_ms = min_u64(oldest_ms, saturating_sub(e->time_ms, e->record->duration_us / 1000));
        if (e->record->kind != RECORDED_SEQUENCER)
            continue;
        check_tenure(&s, change, e);
        change = e;
        if (first_change == NULL)
            first_change = e;
    }
    check_tenure(&s, change, NULL);
    check_go(&s);
    const uint64_t seen_ms = find_seen_ms(h, first_change);
    check_release(&s, seen_ms);
    check_first_block(&s, first_change, seen_ms);
    ret->begin_ms = max_u64(period.since_ms, min_u64(oldest_ms, period.until_ms));
}
