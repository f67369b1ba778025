#include "consensus/rules/fetch_window.h"

#include "shared/base/min_max.h"

#include <string.h>

#define SECOND_US UINT64_C(1000000)
/* On a short link, the source's disk and both event loops need this much to work without pauses. */
#define SLACK_MIN_US UINT64_C(8000)

static void set_size(struct fetch_window *w, uint64_t bytes)
{
    w->size_bytes = min_u64(max_u64(bytes, FETCH_WINDOW_MIN_BYTES), FETCH_WINDOW_MAX_BYTES);
}

void fetch_window_begin(struct fetch_window *w, uint64_t size_bytes)
{
    *w = (struct fetch_window){.link_delay_us = UINT64_MAX, .round.shortest_us = UINT64_MAX};
    set_size(w, size_bytes);
    w->round.end_bytes = w->size_bytes;
}

uint64_t fetch_window_grant(struct fetch_window *w, uint64_t now_us)
{
    /* Only so many are recorded that they span two windows. The others would add little to the precision. */
    const uint64_t spacing_bytes = 2 * w->size_bytes / FETCH_GRANTS_MAX;
    if (w->grant_count == 0 || (w->grant_count < FETCH_GRANTS_MAX &&
                                w->received_bytes >= w->grants[w->grant_count - 1].received_bytes + spacing_bytes))
        w->grants[w->grant_count++] = (struct fetch_grant){w->limit_bytes, w->received_bytes, now_us};
    w->limit_bytes = max_u64(w->limit_bytes, w->received_bytes + w->size_bytes);
    return w->limit_bytes - w->received_bytes;
}

static void end_round(struct fetch_window *w)
{
    const uint64_t slack_us = max_u64(w->link_delay_us / 8, SLACK_MIN_US);
    if (w->round.shortest_us < w->link_delay_us + slack_us / 2)
        set_size(w, w->size_bytes + w->size_bytes / 4);
    else
        set_size(w, w->round.best_bytes_per_s * (w->link_delay_us + slack_us) / SECOND_US);
    w->round.end_bytes = w->received_bytes + w->size_bytes;
    w->round.shortest_us = UINT64_MAX;
    w->round.best_bytes_per_s = 0;
}

void fetch_window_note_payload(struct fetch_window *w, uint64_t bytes, uint64_t now_us)
{
    unsigned used = 0;
    w->received_bytes += bytes;
    /* The source had to wait for the last grant before which the payload did not fit. */
    while (used + 1 < w->grant_count && w->grants[used + 1].above_bytes < w->received_bytes)
        used++;
    w->grant_count -= used;
    memmove(w->grants, w->grants + used, w->grant_count * sizeof w->grants[0]);
    const uint64_t delay_us = max_u64(now_us - w->grants[0].sent_us, 1);
    const uint64_t bytes_per_s = (w->received_bytes - w->grants[0].received_bytes) * SECOND_US / delay_us;
    w->link_delay_us = min_u64(w->link_delay_us, delay_us);
    w->round.shortest_us = min_u64(w->round.shortest_us, delay_us);
    w->round.best_bytes_per_s = max_u64(w->round.best_bytes_per_s, bytes_per_s);
    if (w->received_bytes >= w->round.end_bytes)
        end_round(w);
}
