#include "supervisor/conductor/incident/gossip_holes.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

void holes_on_head(struct holes *h, uint64_t number)
{
    if (number <= h->seen)
        return;
    if (h->seen != 0) {
        if (h->report.last_received != h->seen)
            h->report.first_received = h->seen + 1;
        h->report.last_received = number;
    }
    h->seen = number;
}

void holes_on_own_blocks(struct holes *h, uint64_t number)
{
    h->seen = max_u64(h->seen, number);
}

void holes_on_unobserved(struct holes *h, uint64_t number)
{
    h->seen = max_u64(h->seen, number);
    h->unsure = max_u64(h->unsure, number);
}

void holes_on_replay(struct holes *h, uint64_t first, uint64_t last, bool is_conclusive)
{
    if (first > h->unsure) {
        holes_on_head(h, first - 1);
        if (is_conclusive)
            h->report.missed = first;
    }
    /* op-node queues the gossiped blocks behind a hole, and imports them with the replayed one. A health check can show
     * that jump before the result of the replay arrives. */
    if (h->report.last_received > last)
        h->report.first_received = max_u64(h->report.first_received, last + 1);
    else if (h->report.last_received >= first)
        h->report.first_received = h->report.last_received = 0;
    holes_on_unobserved(h, last);
    h->unsure = max_u64(h->unsure, last + 1); /* If the next block is missed too, it belongs to the same hole. */
}

void holes_on_takeover(struct holes *h, uint64_t first, uint64_t last, bool follows_failure)
{
    if (first < last)
        holes_on_unobserved(h, last - 1);
    holes_on_replay(h, last, last, follows_failure);
}

void holes_on_old_blocks(struct holes *h, uint64_t first, uint64_t last)
{
    if (h->too_old == 0 || first > h->too_old + 1)
        h->report.missed = first;
    h->too_old = last;
}

void holes_on_rewind(struct holes *h, uint64_t number)
{
    *h = (struct holes){.report.judged = number, .unsure = number + 1};
}

/* Returns the lowest block from `number` on that the reports show as received, or 0. `known` is an earlier result. */
static uint64_t find_received(const struct holes *h, const struct hole_report *others, unsigned count, uint64_t number,
                              uint64_t known)
{
    for (unsigned i = 0; i <= count; i++) {
        const struct hole_report *r = i < count ? &others[i] : &h->report;
        const uint64_t lowest = max_u64(r->first_received, number);
        if (r->last_received >= number && (known == 0 || lowest < known))
            known = lowest;
    }
    return known;
}

/* A number above the consensus head is ignored, because it comes from a member that has not yet applied a rewind. */
static void note_suspect(struct holes *h, uint64_t missed, uint64_t head, uint64_t now_ns)
{
    if (missed <= h->report.judged || missed > head || (h->suspect != 0 && h->suspect <= missed))
        return;
    h->suspect = missed;
    h->suspect_ns = now_ns;
    h->received = 0;
}

/* The member that has confirmed a hole also reports its end, even if it no longer leads. */
static struct hole follow_open_hole(struct holes *h, const struct hole_report *others, unsigned count)
{
    const uint64_t first = h->open;
    const uint64_t received = first != 0 ? find_received(h, others, count, first + 1, 0) : 0;
    if (received == 0)
        return (struct hole){0};
    h->open = 0;
    return (struct hole){first, received - 1};
}

struct hole_news holes_judge(struct holes *h, const struct hole_report *others, unsigned count, uint64_t head,
                             bool leads, uint64_t now_ns)
{
    struct hole_news news = {.ended = follow_open_hole(h, others, count)};
    for (const struct hole_report *r = others; r < others + count; r++)
        if (r->judged <= head)
            h->report.judged = max_u64(h->report.judged, r->judged);
    if (h->suspect <= h->report.judged)
        h->suspect = 0;
    note_suspect(h, h->report.missed, head, now_ns);
    for (const struct hole_report *r = others; r < others + count; r++)
        note_suspect(h, r->missed, head, now_ns);
    if (h->suspect == 0)
        return news;
    h->received = find_received(h, others, count, h->suspect, h->received);
    if (!leads || now_ns < h->suspect_ns + LIMIT_LAST_GOSSIP_MS * MS_NS)
        return news;

    h->report.judged = h->suspect;
    /* While a hole is open, nobody has received anything, so a further missed block belongs to it. */
    if (h->received == h->suspect || h->open != 0)
        return news;
    news.found = (struct hole){h->suspect, h->received != 0 ? h->received - 1 : 0};
    if (news.found.last == 0)
        h->open = h->suspect;
    else
        h->report.judged = news.found.last;
    return news;
}
