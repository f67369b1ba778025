#include "shared/shm/sequencing_window.h"

#include "shared/base/min_max.h"
#include "shared/shm/page_members.h"

/* What the members' reports say together. */
struct survey {
    uint64_t safe_number;   /* The highest derived block. */
    struct block_id origin; /* Its L1 origin, or all zero if it is unknown. */
    uint64_t unsafe_number;
    uint64_t current_l1;      /* How far the op-nodes that have that block have read L1. */
    uint64_t l1_number, l1_s; /* The highest L1 head, and its timestamp. */
    uint64_t l1_block_ms;
    uint64_t wall_s; /* The slowest clock, so that one clock which runs ahead raises no warning. */
};

static uint64_t size_of(const struct page_consensus *c, const struct page_server *member)
{
    if (!heads_are_usable(c, member) || member->is_replica != 0)
        return 0;
    return rollup_rules_get_number(&member->report.outlook.clients.rules, ROLLUP_WINDOW_SIZE);
}

/* Returns the size that most sequencers have, and the larger one in a tie. One op-node with too small a window would
 * otherwise put a healthy chain into recover mode. */
static uint64_t find_size(const struct page_consensus *c)
{
    uint64_t best = 0;
    unsigned best_count = 0;
    FOR_EACH_PAGE_SERVER (member, c) {
        const uint64_t size = size_of(c, member);
        unsigned count = 0;
        FOR_EACH_PAGE_SERVER (other, c)
            if (size != 0 && size_of(c, other) == size)
                count++;
        if (count > best_count || (count == best_count && size > best)) {
            best = size;
            best_count = count;
        }
    }
    return best;
}

static void note_l1_head(struct survey *s, uint64_t number, uint64_t timestamp_s)
{
    if (number <= s->l1_number)
        return;
    s->l1_number = number;
    s->l1_s = timestamp_s;
}

static void note_derivation(struct survey *s, const struct msg_status_report *r)
{
    const uint64_t number = heads_derived_number(r);
    if (number < s->safe_number)
        return;
    if (number > s->safe_number) {
        s->origin = (struct block_id){0};
        s->current_l1 = 0;
    }
    s->safe_number = number;
    s->current_l1 = max_u64(s->current_l1, r->derivation.current_l1);
    if (hash_is_known(r->outlook.clients.derived_origin.hash))
        s->origin = r->outlook.clients.derived_origin;
}

static struct survey survey_members(const struct page_consensus *c, uint64_t size)
{
    struct survey s = {.wall_s = UINT64_MAX};
    FOR_EACH_PAGE_SERVER (member, c) {
        const struct msg_status_report *r = &member->report;
        if (!heads_are_usable(c, member) || page_server_only_follows(member))
            continue;
        if (r->wall_ms != 0)
            s.wall_s = min_u64(s.wall_s, r->wall_ms / 1000);
        if (r->outlook.clients.l1_block_ms != 0 &&
            (s.l1_block_ms == 0 || r->outlook.clients.l1_block_ms < s.l1_block_ms))
            s.l1_block_ms = r->outlook.clients.l1_block_ms;
        s.unsafe_number = max_u64(s.unsafe_number, r->unsafe_head.number);
        /* An op-node with too small a window derives empty blocks early, which would pass for posted ones. */
        if (size_of(c, member) == 0 || size_of(c, member) >= size)
            note_derivation(&s, r);
        note_l1_head(&s, r->outlook.clients.l1_number, r->outlook.clients.l1_timestamp);
        if (r->facts.endpoint_state == L1_ENDPOINT_OK && r->facts.endpoint_id == r->facts.chain.l1_id)
            note_l1_head(&s, r->facts.endpoint.head.number, r->endpoint.head_timestamp);
    }
    if (s.l1_block_ms == 0)
        s.l1_block_ms = L1_SLOT_S * 1000;
    return s;
}

/* If no member has had a new L1 head for long, their endpoints are more likely to have stopped than L1. The window then
 * passes all the same. */
static uint64_t estimate_l1_number(const struct survey *s)
{
    const uint64_t age_s = s->l1_s != 0 && s->wall_s != UINT64_MAX ? saturating_sub(s->wall_s, s->l1_s) : 0;
    return s->l1_number + (age_s > L1_LAG_MAX_S ? age_s * 1000 / s->l1_block_ms : 0);
}

struct sequencing_window sequencing_window_find(const struct page_consensus *c)
{
    const uint64_t size = find_size(c);
    struct survey s = survey_members(c, size);
    if (c->marks.safe > s.safe_number) {
        s.safe_number = c->marks.safe;
        s.origin = c->safe_mark_origin;
        s.current_l1 = 0;
    }
    if (size == 0 || !hash_is_known(s.origin.hash) || s.l1_number == 0)
        return (struct sequencing_window){0};
    const uint64_t used = saturating_sub(estimate_l1_number(&s), s.origin.number);
    const uint64_t head = c->head_valid != 0 ? c->head.number : s.unsafe_number;
    return (struct sequencing_window){.size = size,
                                      .used = used,
                                      .left_s = saturating_sub(size, used) * s.l1_block_ms / 1000,
                                      .has_expired = saturating_sub(s.current_l1, s.origin.number) >= size,
                                      .safe_number = s.safe_number,
                                      .unsafe_blocks = saturating_sub(head, s.safe_number)};
}
