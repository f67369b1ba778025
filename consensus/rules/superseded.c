#include "consensus/rules/superseded.h"

#include "shared/base/min_max.h"

/* ---- absence ---- */

static bool begin_asking(struct superseded *s, const struct presence_input *in)
{
    s->presence = PRESENCE_ASKING;
    s->committing_until_ms = 0;
    s->old_height = in->height + 1;
    return true;
}

bool superseded_advance(struct superseded *s, const struct presence_input *in)
{
    const bool is_frozen = s->presence != PRESENCE_ABSENT && in->now_ms >= s->ran_ms + LIMIT_ABSENCE_MS;
    const bool has_returned = is_frozen || s->presence == PRESENCE_ABSENT;
    s->was_frozen = s->was_frozen || is_frozen;
    s->ran_ms = in->now_ms;
    if (has_returned || in->has_leader)
        s->led_ms = in->now_ms;
    if (has_returned || (s->presence == PRESENCE_LEADERLESS && in->has_leader))
        return begin_asking(s, in);
    if (in->now_ms >= s->led_ms + LIMIT_ABSENCE_MS) {
        s->presence = PRESENCE_LEADERLESS;
        s->committing_until_ms = 0;
    } else if (s->presence == PRESENCE_ASKING && superseded_committing_ms(s, in->now_ms) > 0) {
        s->presence = PRESENCE_CURRENT;
    } else if (s->presence == PRESENCE_ASKING && !in->awaits_answer) {
        s->presence = in->has_leader ? PRESENCE_CURRENT : PRESENCE_LEADERLESS;
    }
    return false;
}

uint64_t superseded_doubt_from_ms(const struct superseded *s)
{
    return s->presence == PRESENCE_CURRENT ? s->ran_ms + LIMIT_ABSENCE_MS : s->ran_ms;
}

/* ---- commits ---- */

uint64_t superseded_commit_span_ms(uint64_t block_ms, uint64_t late_ms)
{
    /* Beside another cluster, the successor of a late leader waits for up to two quiet periods before it starts. */
    return max_u64(3 * block_ms, late_ms) + 2 * LIMIT_QUIET_MS + 2 * LIMIT_RESPONSE_MS;
}

uint64_t superseded_committing_ms(const struct superseded *s, uint64_t now_ms)
{
    return saturating_sub(s->committing_until_ms, now_ms);
}

void superseded_note_answer(struct superseded *s, uint64_t height, uint64_t committing_ms, uint64_t now_ms)
{
    /* The operands come from a peer, so they are capped. */
    s->old_height = max_u64(s->old_height, min_u64(height, UINT64_MAX - 1) + 1);
    s->committing_until_ms = max_u64(s->committing_until_ms, now_ms + min_u64(committing_ms, LIMIT_CHOSEN_CLUSTER_MS));
}

static bool is_recent(uint64_t heard_ms, uint64_t now_ms)
{
    return heard_ms != 0 && now_ms < heard_ms + LIMIT_EVIDENCE_MS;
}

static void forget_silent_clusters(struct superseded *s, uint64_t now_ms)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < s->heard_count; i++)
        if (is_recent(s->heard[i].heard_ms, now_ms))
            s->heard[kept++] = s->heard[i];
    s->heard_count = kept;
}

void superseded_note_block(struct superseded *s, uint64_t height, uint64_t span_ms, uint64_t now_ms)
{
    /* The loop may not have noticed a freeze yet. */
    if (now_ms < superseded_doubt_from_ms(s) && height > s->old_height) {
        s->committing_until_ms = now_ms + span_ms;
        forget_silent_clusters(s, now_ms);
    }
    /* Any block uses up the longer time of an operator's choice. */
    s->committing_until_ms = min_u64(s->committing_until_ms, now_ms + span_ms);
}

void superseded_note_rewind(struct superseded *s, uint64_t height)
{
    s->old_height = min_u64(s->old_height, height + 1);
}

void superseded_note_stop(struct superseded *s)
{
    s->committing_until_ms = 0;
}

void superseded_note_choice(struct superseded *s, uint64_t now_ms)
{
    /* The choice may be from before the absence. If it still holds, a member answers so. */
    if (now_ms >= superseded_doubt_from_ms(s))
        return;
    s->committing_until_ms = now_ms + LIMIT_CHOSEN_CLUSTER_MS;
    s->heard_count = 0;
}

/* ---- other clusters ---- */

static struct heard_cluster *find_slot(struct superseded *s, uint64_t id)
{
    struct heard_cluster *slot = s->heard;
    for (struct heard_cluster *h = s->heard; h < s->heard + s->heard_count; h++) {
        if (h->report.id == id)
            return h;
        if (h->heard_ms < slot->heard_ms)
            slot = h;
    }
    if (s->heard_count < CLUSTER_SERVERS_MAX)
        slot = &s->heard[s->heard_count++];
    *slot = (struct heard_cluster){0};
    return slot;
}

void superseded_note_cluster(struct superseded *s, const struct other_cluster_report *report, bool is_first_hand,
                             uint64_t now_ms)
{
    struct heard_cluster *h = find_slot(s, report->id);
    /* A member of that cluster that has just started can announce a lower head. */
    if (report->height >= h->report.height)
        h->report = *report;
    h->heard_ms = now_ms;
    if (is_first_hand)
        h->first_hand_ms = now_ms;
}

static bool supersedes(const struct superseded *s, const struct heard_cluster *h, uint64_t height, uint64_t now_ms)
{
    return h->report.height > height && superseded_committing_ms(s, now_ms) == 0;
}

const struct other_cluster_report *superseded_find(const struct superseded *s, uint64_t height, uint64_t now_ms)
{
    for (const struct heard_cluster *h = s->heard; h < s->heard + s->heard_count; h++)
        if (supersedes(s, h, height, now_ms))
            return &h->report;
    return NULL;
}

const struct other_cluster_report *superseded_find_to_show(const struct superseded *s, uint64_t height, uint64_t now_ms)
{
    const struct other_cluster_report *found = superseded_find(s, height, now_ms);
    for (const struct heard_cluster *h = s->heard; h < s->heard + s->heard_count && found == NULL; h++)
        if (h->report.height != 0 && is_recent(h->heard_ms, now_ms))
            found = &h->report;
    return found;
}

const struct other_cluster_report *superseded_find_to_report(const struct superseded *s, uint64_t height,
                                                             uint64_t now_ms)
{
    const struct other_cluster_report *found = NULL;
    for (const struct heard_cluster *h = s->heard; h < s->heard + s->heard_count; h++) {
        if (h->first_hand_ms != 0 && supersedes(s, h, height, now_ms))
            return &h->report;
        if (h->report.height != 0 && is_recent(h->first_hand_ms, now_ms))
            found = &h->report;
    }
    return found;
}
