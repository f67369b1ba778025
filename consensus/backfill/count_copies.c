#include "consensus/backfill/count_copies.h"

#include "consensus/backfill/backfill.h"
#include "consensus/core/core.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"

#include <inttypes.h>
#include <stdio.h>

/* A member of 0.6.0 reports only its oldest payload. It does not say what it has room for, so nothing waits for it. */
static struct payload_holdings read_holdings(const struct msg_status_report *report, uint64_t own_top)
{
    if (report->payloads.state != HOLDINGS_UNREPORTED)
        return report->payloads;
    return (struct payload_holdings){
        .top = own_top, .wanted_from = UINT64_MAX, .gaps.of[0] = {.first = 1, .last = report->retained_from - 1}};
}

/* A member that has just started, or has just learned the others from a snapshot, has no connection yet. It would find
 * that nobody has its missing payloads, and pass for complete. Until the others have had the time to answer, each
 * therefore counts as a possible source, though not as a voter that may gain a copy. */
static bool may_connect(const struct core *core, const struct copy_count *c, uint64_t id, uint64_t now_ms)
{
    return now_ms < max_u64(c->pending_ms, peers_contact_ms(core->peers, id)) + LIMIT_UNREACHABLE_MS;
}

/* What a member has is taken as pending if it has not applied the log up to `min_applied_index`. */
static void collect(const struct core *core, const struct copy_count *c, const struct payload_holdings *own,
                    uint64_t min_applied_index, uint64_t now_ms, struct payload_holders *ret)
{
    const struct membership *all = core_view(core).membership;
    const struct block_index *index = state_block_index(core->state);
    ret->voters = ret->count = 0;
    ret->indexed_from = state_head(core->state) != NULL ? block_index_history_first(index) : 0;
    ret->unsafe_from = max_u64(block_index_marks(index).safe + 1, ret->indexed_from);
    for (const struct member *m = all->members; m < all->members + all->count; m++) {
        struct payload_holder holder = {.id = m->id,
                                        .is_self = m->id == core->raft_id,
                                        .is_voter = m->role == MEMBER_VOTER,
                                        .holdings.state = HOLDINGS_PENDING};
        struct msg_status_report report;
        uint64_t age_ms = 0;
        if (holder.is_voter)
            ret->voters++;
        if (holder.is_self)
            holder.holdings = *own;
        else if (!peers_is_connected(core->peers, m->id) && may_connect(core, c, m->id, now_ms))
            holder.is_voter = false;
        else if (!peers_is_connected(core->peers, m->id))
            continue;
        else if (peers_get_status_report(core->peers, m->id, now_ms, &report, &age_ms) &&
                 report.applied_index >= min_applied_index)
            holder.holdings = read_holdings(&report, own->top);
        if (age_ms <= LIMIT_UNREACHABLE_MS)
            ret->of[ret->count++] = holder;
    }
}

void copies_count(const struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    struct copy_count *c = &backfill->copies;
    if (c->own.state != HOLDINGS_KNOWN)
        c->pending_ms = now_ms;
    c->own = retained_holdings(core, backfill);
    collect(core, c, &c->own, 0, now_ms, &c->holders);
    c->serial++;
    c->result = payload_copies_count(&c->holders);
    if (c->own.state == HOLDINGS_KNOWN)
        retained_note_evicted(core, &backfill->retained,
                              payload_copies_find_evicted(&c->holders, !retained_has_room(&backfill->retained)));
}

void copies_tick(const struct core *core, struct backfill *backfill, uint64_t now_ms)
{
    const struct payload_holdings own = retained_holdings(core, backfill), *before = &backfill->copies.own;
    if (own.state != before->state || memcmp(&own.gaps, &before->gaps, sizeof own.gaps) != 0)
        copies_count(core, backfill, now_ms);
}

int copies_check_departure(const struct core *core, const struct backfill *backfill, uint64_t id, bool is_demotion,
                           char ret_text[TEXT_SIZE])
{
    const struct payload_holdings own = retained_holdings(core, backfill);
    struct payload_holders holders;
    char fetcher[SERVER_ID_SIZE];
    uint64_t fetcher_id;
    if (!retained_is_on_disk(core))
        return 0;
    /* A member whose last report precedes the leader's log may have installed a snapshot since. Its log is then
     * complete, but that report does not show the new gap. */
    collect(core, &backfill->copies, &own, saturating_sub(core_view(core).first_index, 1), clock_mono_ms(), &holders);
    const struct block_tally needed = payload_copies_find_needed(&holders, id, is_demotion, &fetcher_id);
    if (needed.count == 0)
        return 0;
    core_server_name(core, fetcher_id, fetcher);
    snprintf(ret_text, TEXT_SIZE,
             "too few voters would have the unsafe blocks %" PRIu64 " to %" PRIu64 ", because %.48s is still fetching "
             "them. Run conductorctl wait-ready first. To go on anyway, use --force",
             needed.first, needed.last, fetcher);
    return OC_ERANGE;
}
