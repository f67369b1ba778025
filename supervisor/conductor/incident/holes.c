#include "supervisor/conductor/incident/holes.h"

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

void holes_on_rewind(struct holes *h, uint64_t number)
{
    *h = (struct holes){.report.judged = number, .unsure = number + 1};
}

static bool has_received(const struct hole_report *r, uint64_t number)
{
    return r->first_received <= number && number <= r->last_received;
}

/* A number above the consensus head is ignored, because it comes from a member that has not yet applied a rewind. */
static void note_suspect(struct holes *h, uint64_t missed, uint64_t head, uint64_t now_ns)
{
    if (missed <= h->report.judged || missed > head || (h->suspect != 0 && h->suspect <= missed))
        return;
    h->suspect = missed;
    h->suspect_ns = now_ns;
}

uint64_t holes_judge(struct holes *h, const struct hole_report *others, unsigned count, uint64_t head, bool leads,
                     uint64_t now_ns)
{
    for (const struct hole_report *r = others; r < others + count; r++)
        if (r->judged <= head)
            h->report.judged = max_u64(h->report.judged, r->judged);
    if (h->suspect <= h->report.judged)
        h->suspect = 0;
    note_suspect(h, h->report.missed, head, now_ns);
    for (const struct hole_report *r = others; r < others + count; r++)
        note_suspect(h, r->missed, head, now_ns);
    if (!leads || h->suspect == 0 || now_ns < h->suspect_ns + LIMIT_LAST_GOSSIP_MS * MS_NS)
        return 0;

    bool is_received = has_received(&h->report, h->suspect);
    for (const struct hole_report *r = others; r < others + count; r++)
        is_received = is_received || has_received(r, h->suspect);
    h->report.judged = h->suspect;
    return is_received ? 0 : h->suspect;
}
