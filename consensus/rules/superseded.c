#include "consensus/rules/superseded.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

bool superseded_is_head_fresh(uint64_t timestamp_s, uint64_t wall_ms, uint64_t block_ms)
{
    /* Timestamps are whole seconds, so several blocks share one if the block time is shorter. */
    const uint64_t rounding_ms = block_ms % 1000 != 0 ? 1000 : 0;
    const uint64_t oldest_ms = saturating_sub(wall_ms, FRESH_HEAD_BLOCK_TIMES * block_ms + rounding_ms);
    return timestamp_s != 0 && timestamp_s >= (oldest_ms + 999) / 1000;
}

static struct heard_cluster *find_slot(struct other_clusters *c, uint64_t id)
{
    struct heard_cluster *slot = c->of;
    for (struct heard_cluster *h = c->of; h < c->of + c->count; h++) {
        if (h->report.id == id)
            return h;
        if (h->heard_ms < slot->heard_ms)
            slot = h;
    }
    if (c->count < CLUSTER_SERVERS_MAX)
        slot = &c->of[c->count++];
    *slot = (struct heard_cluster){0};
    return slot;
}

void superseded_note(struct other_clusters *c, const struct other_cluster_report *report, bool is_first_hand,
                     uint64_t now_ms)
{
    struct heard_cluster *h = find_slot(c, report->id);
    /* A member of that cluster that has just started can announce a lower head. */
    if (report->height >= h->report.height)
        h->report = *report;
    h->heard_ms = now_ms;
    if (is_first_hand)
        h->first_hand_ms = now_ms;
}

void superseded_dismiss_all(struct other_clusters *c)
{
    for (unsigned i = 0; i < c->count; i++)
        c->of[i].is_dismissed = true;
}

bool superseded_mark_stored(struct other_clusters *c)
{
    bool has_changed = false;
    for (struct heard_cluster *h = c->of; h < c->of + c->count; h++)
        if (h->is_dismissed && !h->is_stored && h->report.is_forced == 0)
            has_changed = h->is_stored = true;
    return has_changed;
}

void superseded_list_stored(const struct other_clusters *c, uint64_t ret_ids[CLUSTER_SERVERS_MAX])
{
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++)
        ret_ids[i] = c->of[i].is_stored ? c->of[i].report.id : 0;
}

void superseded_restore(struct other_clusters *c, const uint64_t ids[CLUSTER_SERVERS_MAX])
{
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++)
        if (ids[i] != 0)
            *find_slot(c, ids[i]) =
                (struct heard_cluster){.report.id = ids[i], .is_dismissed = true, .is_stored = true};
}

static bool supersedes(const struct heard_cluster *h, uint64_t height)
{
    return !h->is_dismissed && h->report.height > height;
}

static bool still_answers(const struct heard_cluster *h, uint64_t heard_ms, uint64_t now_ms)
{
    return h->report.height != 0 && heard_ms != 0 && now_ms < heard_ms + LIMIT_EVIDENCE_MS;
}

const struct other_cluster_report *superseded_find(const struct other_clusters *c, uint64_t height)
{
    for (const struct heard_cluster *h = c->of; h < c->of + c->count; h++)
        if (supersedes(h, height))
            return &h->report;
    return NULL;
}

const struct other_cluster_report *superseded_find_to_show(const struct other_clusters *c, uint64_t height,
                                                           uint64_t now_ms)
{
    const struct other_cluster_report *found = superseded_find(c, height);
    for (const struct heard_cluster *h = c->of; h < c->of + c->count && found == NULL; h++)
        if (still_answers(h, h->heard_ms, now_ms))
            found = &h->report;
    return found;
}

const struct other_cluster_report *superseded_find_to_report(const struct other_clusters *c, uint64_t height,
                                                             uint64_t now_ms)
{
    const struct other_cluster_report *found = NULL;
    for (const struct heard_cluster *h = c->of; h < c->of + c->count; h++) {
        if (h->first_hand_ms != 0 && supersedes(h, height))
            return &h->report;
        if (still_answers(h, h->first_hand_ms, now_ms))
            found = &h->report;
    }
    return found;
}
