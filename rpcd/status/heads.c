#include "rpcd/status/heads.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <string.h>

bool heads_is_known(const struct block_id *block)
{
    static const struct block_id none;
    return !block_id_equal(block, &none);
}

static uint64_t lag_s(const struct msg_health *h, uint64_t now_s, uint64_t timestamp)
{
    return h->node_reachable != 0 && timestamp != 0 && now_s > timestamp ? now_s - timestamp : 0;
}

uint64_t heads_safe_lag_s(const struct msg_health *h)
{
    return lag_s(h, h->unsafe_timestamp, h->safe_timestamp);
}

uint64_t heads_l1_lag_s(const struct msg_health *h, uint64_t wall_s)
{
    return lag_s(h, wall_s, h->l1_timestamp);
}

static bool are_conflicting(const struct block_id *a, const struct block_id *b)
{
    return heads_is_known(a) && heads_is_known(b) && a->number == b->number && !block_id_equal(a, b);
}

/* Returns whether the member's op-node is on another branch than the leader's. The result is false if the status report
 * of either node is older than LIMIT_UNREACHABLE_MS, because that report may predate a reorg. */
bool heads_are_forked(const struct page_consensus *c, const struct page_server *member)
{
    const struct page_server *leader = NULL;
    for (uint64_t i = 0; i < c->server_count; i++)
        if (strcmp(c->servers[i].id, c->leader_id) == 0)
            leader = &c->servers[i];
    if (leader == NULL || leader->report_age_ms > LIMIT_UNREACHABLE_MS || member->report_age_ms > LIMIT_UNREACHABLE_MS)
        return false;
    return member->report.reason == READY_OTHER_BRANCH ||
           are_conflicting(&member->report.safe_head, &leader->report.safe_head) ||
           are_conflicting(&member->report.unsafe_origin, &leader->report.unsafe_origin);
}

struct endpoint_lag heads_endpoint_lag(const struct page_consensus *c, const struct page_server *member)
{
    const uint64_t own = member->report.facts.endpoint.head.number, own_s = member->report.endpoint.head_timestamp;
    uint64_t highest = own, newest_s = own_s;
    if (member->report_age_ms > LIMIT_UNREACHABLE_MS || member->report.facts.endpoint_state != L1_ENDPOINT_OK)
        return (struct endpoint_lag){0};
    for (uint64_t i = 0; i < c->server_count; i++) {
        const struct msg_status_report *r = &c->servers[i].report;
        if (!heads_are_usable(c, &c->servers[i]))
            continue;
        if (r->facts.endpoint_state == L1_ENDPOINT_OK) {
            highest = max_u64(highest, r->facts.endpoint.head.number);
            newest_s = max_u64(newest_s, r->endpoint.head_timestamp);
        }
        highest = max_u64(highest, r->facts.node_l1.head.number);
        newest_s = max_u64(newest_s, r->rank_inputs.l1_timestamp);
    }
    const uint64_t seconds = newest_s - own_s;
    /* A short lag is reported as 0 blocks, so that alerts do not fire merely because a fast L1 has advanced since the
     * last check. */
    return (struct endpoint_lag){.blocks = seconds > LIMIT_L1_CHECK_LAG_S ? highest - own : 0, .seconds = seconds};
}

enum gossip_state heads_gossip(const struct page_consensus *c, const struct page_server *member)
{
    const struct failover_report *f = &member->report.failover;
    return f->gossip_term == c->term ? (enum gossip_state)f->gossip : GOSSIP_UNKNOWN;
}

uint64_t heads_timeouts(const struct page_consensus *c, const struct page_server *member)
{
    const struct deadline_state *d = &member->report.failover.deadline;
    return block_id_equal(&d->head, &c->head) ? d->timeouts : 0;
}

enum attempt_result heads_attempt(const struct page_consensus *c, const struct page_server *member)
{
    uint64_t round = 0;
    for (unsigned i = 0; i < min_u64(c->server_count, CLUSTER_SERVERS_MAX); i++)
        round = max_u64(round, c->servers[i].report.attempt.round.number);
    return attempt_report_result(&member->report.attempt, round);
}

uint64_t heads_block_age_ms(const struct page_consensus *p, const struct msg_health *h, uint64_t mono_ms,
                            uint64_t wall_ms)
{
    const uint64_t age_ms = mono_ms - min_u64(p->head_changed_ms, mono_ms);
    if (!block_id_equal(&h->unsafe_head, &p->head) || h->unsafe_timestamp == 0 || h->unsafe_timestamp >= wall_ms / 1000)
        return age_ms;
    /* Block timestamps are whole seconds, so the age counts from the end of the second that the timestamp names. */
    return max_u64(age_ms, wall_ms - (h->unsafe_timestamp + 1) * 1000);
}

bool heads_reread_l1(const struct page_consensus *c, const struct msg_health *h, uint64_t uptime_ms)
{
    if (uptime_ms >= LIMIT_REREAD_L1_MS || c->marks.safe == 0)
        return false;
    FOR_EACH_PAGE_SERVER (s, c)
        if (heads_are_usable(c, s) && s->report.derivation.current_l1 > h->derived_l1 + 2)
            return true;
    return false;
}
