#include "supervisor/conductor/observe/clock_check.h"

#include "shared/base/time_limits.h"
#include "shared/shm/page_members.h"

#include <stdlib.h>
#include <string.h>

static void insert_sorted(int64_t *values, unsigned count, int64_t v)
{
    unsigned at = count;
    for (; at > 0 && values[at - 1] > v; at--)
        values[at] = values[at - 1];
    values[at] = v;
}

bool clock_compare(const struct page_consensus *page, const char *self_id, uint64_t wall_ms, int64_t *ret_offset_ms)
{
    int64_t offsets[CLUSTER_SERVERS_MAX + 1] = {0}; /* The first offset, 0, is this machine's own. */
    unsigned count = 1;
    for (unsigned i = 0; i < page->server_count && i < CLUSTER_SERVERS_MAX; i++) {
        const struct page_server *s = &page->servers[i];

        if (strcmp(s->id, self_id) == 0 || s->report_age_ms > LIMIT_REPORT_AGE_MS || s->report.wall_ms == 0 ||
            s->report.wall_ms > INT64_MAX / 2)
            continue;
        insert_sorted(offsets, count++, (int64_t)wall_ms - (int64_t)(s->report.wall_ms + s->report_age_ms));
    }
    int64_t low = offsets[(count - 1) / 2], high = offsets[count / 2];

    *ret_offset_ms = llabs(low) > llabs(high) ? low : high;
    return count > 1;
}

bool clock_is_trusted(int64_t offset_ms, bool was_trusted)
{
    return (uint64_t)llabs(offset_ms) <= (was_trusted ? LIMIT_CLOCK_SKEW_MS : LIMIT_REPORT_AGE_MS);
}

uint64_t clock_choose_by_l1(const struct page_consensus *page, uint64_t a_ms, uint64_t b_ms)
{
    uint64_t l1_ms = 0;
    FOR_EACH_PAGE_SERVER (s, page)
        if (heads_are_usable(page, s))
            l1_ms = max_u64(l1_ms, s->report.rank_inputs.l1_timestamp * 1000);
    const uint64_t from_a_ms = max_u64(a_ms, l1_ms) - min_u64(a_ms, l1_ms);
    const uint64_t from_b_ms = max_u64(b_ms, l1_ms) - min_u64(b_ms, l1_ms);
    if (min_u64(from_a_ms, from_b_ms) > LIMIT_HISTORY_MS)
        return 0;
    return from_a_ms <= from_b_ms ? a_ms : b_ms;
}

void clock_check_on_page(struct clock_check *clock, const struct known_cluster *k, uint64_t wall_ms, uint64_t now_ns)
{
    if (!k->view_valid)
        return;
    unsigned peers = 0;
    clock->has_confirmed_peer = false;
    for (const struct page_server *s = NULL; (s = cluster_next_reporting(k, s)) != NULL;) {
        peers++;
        clock->has_confirmed_peer = clock->has_confirmed_peer || s->report.attempt.has_confirmed_clock != 0;
    }
    clock->has_two_peers = peers >= 2;
    if (clock_compare(&k->view, k->self_id, wall_ms, &clock->offset_ms)) {
        const bool is_wrong = !clock_is_trusted(clock->offset_ms, !clock->is_wrong);
        if (is_wrong != clock->is_wrong) {
            clock->is_wrong = is_wrong;
            clock->healthd_is_informed = false;
            clock->changed_ns = now_ns;
        }
    } else {
        /* There is no other clock to compare with, so nothing confirms is_wrong. Restart the period for which is_wrong
         * must be stable before it is copied to stays_wrong. */
        clock->changed_ns = now_ns;
    }
    if (now_ns >= clock->changed_ns + LIMIT_UNREACHABLE_MS * MS_NS)
        clock->stays_wrong = clock->is_wrong;
    if (peers == 0 || (clock->is_wrong && !clock->stays_wrong))
        return;
    const uint64_t others_ms = wall_ms - (uint64_t)clock->offset_ms;
    uint64_t time_ms = wall_ms;
    if (clock->is_wrong && clock_check_knows_time(clock))
        time_ms = others_ms;
    else if (clock->is_wrong)
        time_ms = clock->cluster_time_lead_ms == 0 ? clock_choose_by_l1(&k->view, wall_ms, others_ms) : 0;
    if (time_ms != 0)
        clock->cluster_time_lead_ms = (int64_t)(time_ms - now_ns / MS_NS);
}

void clock_check_on_healthd(struct clock_check *clock)
{
    clock->healthd_is_informed = !clock->is_wrong;
}

void clock_check_note_informed(struct clock_check *clock, uint64_t now_ns)
{
    clock->healthd_is_informed = true;
    clock->informed_ns = now_ns;
}

bool clock_check_taints_health(const struct clock_check *clock, uint64_t now_ns)
{
    /* MSG_CLOCK tells healthd that the clock is wrong, and makes it repeat its health check. A result that arrives
     * right afterwards may still be from an earlier check, which trusted the clock. */
    return clock->is_wrong &&
           (!clock->healthd_is_informed || now_ns < clock->informed_ns + LIMIT_WORKER_MARGIN_MS * MS_NS);
}
