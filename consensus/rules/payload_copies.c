#include "consensus/rules/payload_copies.h"

#include "shared/base/min_max.h"

#include <string.h>

/* Merges the two neighbours among `count` gaps that span the fewest blocks. */
static void merge_closest(struct payload_gap *gaps, unsigned count)
{
    unsigned best = 0;
    for (unsigned i = 1; i + 1 < count; i++)
        if (gaps[i + 1].last - gaps[i].first < gaps[best + 1].last - gaps[best].first)
            best = i;
    gaps[best + 1].first = gaps[best].first;
    gaps[best + 1].is_mixed = 1;
    memmove(gaps + best, gaps + best + 1, (count - best - 1) * sizeof *gaps);
}

void payload_gaps_append(struct payload_gaps *gaps, struct block_range blocks)
{
    unsigned count = 0;
    while (count < PAYLOAD_GAPS_MAX && gaps->of[count].last != 0)
        count++;
    if (count > 0 && gaps->of[count - 1].last + 1 >= blocks.first) {
        gaps->of[count - 1].last = blocks.last;
        return;
    }
    /* The new gap is left out of the merging, because it may go on to grow. */
    if (count == PAYLOAD_GAPS_MAX)
        merge_closest(gaps->of, count--);
    gaps->of[count] = (struct payload_gap){.first = blocks.first, .last = blocks.last};
}

uint64_t payload_gaps_last(const struct payload_gaps *gaps, uint64_t limit)
{
    uint64_t last = 0;
    for (const struct payload_gap *gap = gaps->of; gap < gaps->of + PAYLOAD_GAPS_MAX; gap++)
        if (gap->first <= limit)
            last = max_u64(last, min_u64(gap->last, limit));
    return last;
}

/* ---- runs of blocks that are alike ---- */

enum stance {
    STANCE_HAS,
    STANCE_WANTS,
    STANCE_MIXED,    /* The member wants the payload if it lacks it, which its report does not tell. */
    STANCE_DECLINES, /* The member lacks the payload, and will not fetch it. */
    STANCE_TRAILS,   /* The block is above the member's consensus head. */
    STANCE_PENDING,
};

/* Returns the member's stance on block `number`, and lowers *last to a block up to which that stance holds. Reports
 * come from other members, so this relies on no order in them. */
static enum stance find_stance(const struct payload_holdings *h, uint64_t number, uint64_t *last)
{
    bool lacks = false, is_mixed = false;
    if (h->state == HOLDINGS_PENDING)
        return STANCE_PENDING;
    if (number > h->top)
        return STANCE_TRAILS;
    *last = min_u64(*last, h->top);
    for (const struct payload_gap *gap = h->gaps.of; gap < h->gaps.of + PAYLOAD_GAPS_MAX; gap++) {
        if (gap->first > number) {
            *last = min_u64(*last, gap->first - 1);
        } else if (gap->last >= number) {
            *last = min_u64(*last, gap->last);
            lacks = true;
            is_mixed = gap->is_mixed != 0;
        }
    }
    if (!lacks)
        return STANCE_HAS;
    if (number >= h->wanted_from)
        return is_mixed ? STANCE_MIXED : STANCE_WANTS;
    *last = min_u64(*last, h->wanted_from - 1);
    return STANCE_DECLINES;
}

/* Consecutive blocks on which no member's stance changes. */
struct run {
    struct block_range blocks;
    enum stance stances[CLUSTER_SERVERS_MAX];
    unsigned voter_copies, pending_voters;
    bool is_offered;     /* A member has the payloads. */
    bool may_be_offered; /* A member has them, or does not know yet. */
    bool is_excused;     /* If nobody has them, that is no loss. */
};

/* Returns the block up to which at least half of the voters have evicted the payloads. One member with a
 * small cap must not hide that the others have lost them. */
static uint64_t find_commonly_evicted(const struct payload_holders *holders)
{
    uint64_t best = 0;
    for (const struct payload_holder *m = holders->of; m < holders->of + holders->count; m++) {
        unsigned evicting = 0;
        for (const struct payload_holder *other = holders->of; other < holders->of + holders->count; other++)
            if (other->is_voter && other->holdings.evicted_to >= m->holdings.evicted_to)
                evicting++;
        if (evicting > 0 && 2 * evicting >= holders->voters)
            best = max_u64(best, m->holdings.evicted_to);
    }
    return best;
}

/* Advances to the next run of unsafe blocks, and returns false if there is none. Begin with a run of zeros. */
static bool next_run(const struct payload_holders *holders, struct run *run)
{
    const uint64_t excused_to = max_u64(holders->indexed_from, find_commonly_evicted(holders));
    uint64_t top = 0;
    for (const struct payload_holder *m = holders->of; m < holders->of + holders->count; m++)
        top = max_u64(top, m->holdings.top);
    if (run->blocks.last >= top || holders->unsafe_from > top)
        return false;
    const uint64_t first = max_u64(run->blocks.last + 1, holders->unsafe_from);
    *run = (struct run){.blocks = {first, top}, .is_excused = first <= excused_to};
    if (run->is_excused)
        run->blocks.last = min_u64(top, excused_to);
    for (unsigned i = 0; i < holders->count; i++) {
        const enum stance stance = find_stance(&holders->of[i].holdings, first, &run->blocks.last);
        run->stances[i] = stance;
        run->is_offered |= stance == STANCE_HAS;
        run->may_be_offered |= stance == STANCE_HAS || stance == STANCE_PENDING;
        if (holders->of[i].is_voter && (stance == STANCE_HAS || stance == STANCE_TRAILS))
            run->voter_copies++;
        if (holders->of[i].is_voter && stance == STANCE_PENDING)
            run->pending_voters++;
    }
    return true;
}

static void tally_add(struct block_tally *tally, struct block_range blocks)
{
    if (tally->count == 0)
        tally->first = blocks.first;
    tally->last = blocks.last;
    tally->count += blocks.last - blocks.first + 1;
}

/* Returns whether waiting may give the member at position `i` the run's payloads. */
static bool may_gain(const struct run *run, unsigned i)
{
    if (run->stances[i] == STANCE_PENDING)
        return run->is_offered;
    return run->stances[i] == STANCE_WANTS && run->may_be_offered;
}

/* Returns a voter other than `except_id` to which waiting may give the run's payloads, or NULL. */
static const struct payload_holder *find_gaining_voter(const struct payload_holders *holders, const struct run *run,
                                                       uint64_t except_id)
{
    for (unsigned i = 0; i < holders->count; i++)
        if (holders->of[i].is_voter && holders->of[i].id != except_id && may_gain(run, i))
            return &holders->of[i];
    return NULL;
}

/* ---- the count ---- */

/* A shortage that only dead voters and retention caps cause has findings of its own. */
static bool is_scarce(const struct payload_holders *holders, const struct run *run)
{
    bool is_wanted = false;
    for (unsigned i = 0; i < holders->count; i++)
        is_wanted |= holders->of[i].is_voter && run->stances[i] == STANCE_WANTS;
    return is_wanted && run->voter_copies + run->pending_voters <= holders->voters / 2 &&
           (run->is_offered || !run->is_excused);
}

/* Returns the member for which maintenance must wait. That is this member itself, which may be about to get a vote or
 * to be backed up, or a voter without which the loss of one more voter would leave less than a quorum of copies. */
static const struct payload_holder *find_awaited(const struct payload_holders *holders, const struct run *run)
{
    for (unsigned i = 0; i < holders->count; i++)
        if (holders->of[i].is_self && may_gain(run, i))
            return &holders->of[i];
    return run->voter_copies <= holders->voters / 2 + 1 ? find_gaining_voter(holders, run, 0) : NULL;
}

struct payload_copies payload_copies_count(const struct payload_holders *holders)
{
    struct payload_copies copies = {0};
    for (struct run run = {0}; next_run(holders, &run);) {
        const struct payload_holder *awaited = find_awaited(holders, &run);
        if (awaited != NULL && (copies.awaited_id == 0 || copies.awaited_id == awaited->id)) {
            copies.awaited_id = awaited->id;
            tally_add(&copies.awaited, run.blocks);
        }
        if (!is_scarce(holders, &run))
            continue;
        if (copies.scarce.count == 0 || run.voter_copies < copies.fewest_voters)
            copies.fewest_voters = run.voter_copies;
        tally_add(&copies.scarce, run.blocks);
        if (!run.may_be_offered)
            tally_add(&copies.unavailable, run.blocks);
    }
    return copies;
}

static const struct payload_holder *find_holder(const struct payload_holders *holders, uint64_t id)
{
    for (const struct payload_holder *m = holders->of; m < holders->of + holders->count; m++)
        if (m->id == id)
            return m;
    return NULL;
}

/* A non-voter's copy counts only as the source from which the voters fetch. */
static bool is_copy_needed(const struct payload_holders *holders, const struct run *run,
                           const struct payload_holder *leaving)
{
    const enum stance stance = run->stances[leaving - holders->of];
    if (stance != STANCE_HAS && stance != STANCE_PENDING)
        return false;
    if (!leaving->is_voter)
        return run->voter_copies == 0;
    const unsigned other_copies = stance == STANCE_HAS ? run->voter_copies - 1 : run->voter_copies;
    return other_copies <= (holders->voters - 1) / 2;
}

struct block_tally payload_copies_find_needed(const struct payload_holders *holders, uint64_t id, bool is_demotion,
                                              uint64_t *ret_fetcher_id)
{
    const struct payload_holder *leaving = find_holder(holders, id);
    struct block_tally needed = {0};
    *ret_fetcher_id = 0;
    if (leaving == NULL || (is_demotion && !leaving->is_voter))
        return needed;
    for (struct run run = {0}; next_run(holders, &run);) {
        const struct payload_holder *fetcher = find_gaining_voter(holders, &run, id);
        if (fetcher == NULL || !is_copy_needed(holders, &run, leaving))
            continue;
        if (needed.count == 0)
            *ret_fetcher_id = fetcher->id;
        tally_add(&needed, run.blocks);
    }
    return needed;
}

uint64_t payload_copies_find_evicted(const struct payload_holders *holders, bool is_at_cap)
{
    uint64_t evicted_to = 0;
    for (struct run run = {0}; next_run(holders, &run) && (run.is_excused || is_at_cap) && !run.may_be_offered;)
        evicted_to = run.blocks.last;
    return evicted_to > holders->indexed_from ? evicted_to : 0;
}

/* ---- the source of a fetch ---- */

struct fetch_plan payload_copies_plan_fetch(const struct payload_holders *holders, const struct payload_holdings *own,
                                            const uint64_t *source_ids, unsigned source_count, uint64_t from)
{
    for (uint64_t number = from, last = 0; number <= own->top && last < own->top; number = last + 1) {
        last = own->top;
        const enum stance stance = find_stance(own, number, &last);
        if (stance != STANCE_WANTS && stance != STANCE_MIXED)
            continue;
        const uint64_t gap_last = last;
        for (unsigned i = 0; i < source_count; i++) {
            const struct payload_holder *source = find_holder(holders, source_ids[i]);
            uint64_t source_last = gap_last;
            if (source != NULL && find_stance(&source->holdings, number, &source_last) == STANCE_HAS)
                return (struct fetch_plan){source->id, {number, source_last}, stance == STANCE_MIXED};
            last = min_u64(last, source_last);
        }
    }
    return (struct fetch_plan){0};
}
