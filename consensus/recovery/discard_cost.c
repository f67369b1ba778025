#include "consensus/recovery/discard_cost.h"

#include "consensus/rules/safe_mark.h"
#include "shared/base/min_max.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define NAME_SHOWN_BYTES 64
/* Expands to the two arguments that print a member's name with "%.*s". */
#define NAME_OF(member) (int)min_u64(strcspn((member)->address, "@"), NAME_SHOWN_BYTES), (member)->address

/* The block sources that the members report. */
struct sources {
    struct safe_marks marks;
    const struct member_report *holder;  /* The member with the highest unsafe head on the committed chain, or NULL. */
    const struct member_report *unknown; /* A member whose blocks are unknown, or NULL if all have reported. */
    const struct member_report *deriver; /* The member with the highest safe head on the committed chain, or NULL. */
    uint64_t retained_from;
    bool has_sequencer; /* At least one voter is not a witness. */
};

/* Returns whether the member's report settles which blocks it has. An op-node that is not deriving is resetting or
 * syncing, so its head may still jump. A release that reports no `retained_from` reports no derivation either. */
static bool has_reported(const struct member_report *m)
{
    const bool derives = m->derivation.current_l1 != 0 || m->retained_from == 0;
    return m->is_placeholder || (m->is_recent && (m->is_witness || m->is_on_other_chain)) ||
           (member_has_live_node(m) && derives);
}

static struct sources find_sources(const struct discard_input *c, uint64_t without_id)
{
    struct sources s = {.marks = block_index_marks(c->block_index), .retained_from = UINT64_MAX};
    if (c->members == NULL)
        return s;
    s.marks = safe_marks_find(c->block_index, c->members);
    for (const struct member_report *m = c->members->of; m < c->members->of + c->members->count; m++) {
        if (without_id != 0 && m->id == without_id)
            continue;
        s.has_sequencer |= m->is_voter && !m->is_witness;
        if (member_is_on_chain(m, c->block_index) && (s.holder == NULL || m->head.number > s.holder->head.number))
            s.holder = m;
        if (member_is_on_chain(m, c->block_index) &&
            (s.deriver == NULL || m->derived.number > s.deriver->derived.number))
            s.deriver = m;
        if (!has_reported(m))
            s.unknown = m;
        if (m->is_recent && m->retained_from != 0)
            s.retained_from = min_u64(s.retained_from, m->retained_from);
    }
    /* The stored marks cannot exceed the truncated log's head, so an op-node's own heads are used too. */
    if (c->operation == DISCARD_LOG_TAIL && s.holder != NULL) {
        s.marks.safe = max_u64(s.marks.safe, s.holder->safe_head.number);
        s.marks.finalized = max_u64(s.marks.finalized, s.holder->facts.finalized.number);
    }
    return s;
}

static uint64_t head_number(const struct discard_input *c)
{
    return block_index_head(c->block_index) != NULL ? block_index_head(c->block_index)->number : 0;
}

static uint64_t held_number(const struct sources *s)
{
    return s->holder != NULL ? s->holder->head.number : 0;
}

/* Returns the highest block that an op-node at block `number` can reach by a replay of retained payloads. A replay
 * stops before an adopted range, which has no payloads. */
static uint64_t replay_from(const struct discard_input *c, const struct sources *s, uint64_t number)
{
    uint64_t last = number + 1 >= s->retained_from ? head_number(c) : number;
    const struct block_range *a;
    for (size_t back = 0; (a = block_index_recent_adopted_range(c->block_index, back)) != NULL && a->last > number;
         back++)
        last = min_u64(last, a->first - 1);
    return max_u64(last, number);
}

/* ---- Discarded blocks ---- */

static void set_above(struct discard_cost *cost, enum cost_bound bound, uint64_t kept, uint64_t last)
{
    cost->bound = bound;
    cost->first = kept + 1;
    cost->count = last - min_u64(kept, last);
}

static void find_adoption(const struct discard_input *c, struct discard_cost *cost)
{
    const struct block_id *head = block_index_head(c->block_index), *shared = &c->head;
    /* For a block above the consensus head, its ancestor at the head's height shows which branch it is on. */
    for (unsigned i = 0; head != NULL && c->head.number > head->number && i < c->members->count; i++) {
        const struct member_report *m = &c->members->of[i];
        if (block_id_equal(&m->head, &c->head) && m->facts.ancestor.number == head->number)
            shared = &m->facts.ancestor;
    }
    if (block_index_history_contradicts(c->block_index, shared))
        set_above(cost, COST_AT_LEAST, shared->number - (shared->number > 0), head_number(c));
    else if (head != NULL && shared->number > head->number)
        cost->bound = COST_UNKNOWN;
    else
        set_above(cost, COST_EXACT, shared->number, head_number(c));
}

static uint64_t find_reach(const struct discard_input *c, const struct sources *s)
{
    return min_u64(replay_from(c, s, max_u64(s->marks.safe, held_number(s))), head_number(c));
}

/* Finds the blocks that the cluster can recover with the member to be removed, but not without that member. */
static void find_removal(const struct discard_input *c, const struct sources *others, struct discard_cost *cost)
{
    const struct sources all = find_sources(c, 0);
    const uint64_t kept = find_reach(c, others);
    set_above(cost, COST_EXACT, kept, find_reach(c, &all));
    for (const struct member_report *m = c->members->of; m < c->members->of + c->members->count; m++)
        if (m->id == c->member_id && !has_reported(m) && kept < head_number(c))
            set_above(cost, COST_AT_MOST, kept, head_number(c));
}

static void find_blocks(const struct discard_input *c, const struct sources *s, struct discard_cost *cost)
{
    if (c->operation == DISCARD_ADOPT_HEAD)
        find_adoption(c, cost);
    else if (c->operation == DISCARD_MEMBER)
        find_removal(c, s, cost);
    else if (c->lost_entries < UINT64_MAX - c->head.number)
        set_above(cost, COST_AT_MOST, c->head.number, max_u64(c->head.number + c->lost_entries, held_number(s)));
    else
        set_above(cost, COST_UNKNOWN, c->head.number, held_number(s));
}

static uint64_t count_up_to(const struct discard_cost *cost, uint64_t number)
{
    return number >= cost->first ? min_u64(number - cost->first + 1, cost->count) : 0;
}

/* ---- The explanation for operators ---- */

__attribute__((format(printf, 2, 3))) static void say(struct discard_cost *cost, const char *format, ...)
{
    const size_t len = strlen(cost->text);
    va_list args;
    va_start(args, format);
    vsnprintf(cost->text + len, sizeof cost->text - len, format, args);
    va_end(args);
}

static void say_blocks(const struct discard_input *c, struct discard_cost *cost)
{
    if (cost->bound == COST_UNKNOWN && c->operation == DISCARD_ADOPT_HEAD)
        say(cost,
            "The cost is unknown: no execution client has shown yet whether block %" PRIu64
            " descends from the unsafe head, %" PRIu64 ".",
            c->head.number, head_number(c));
    else if (cost->bound == COST_UNKNOWN)
        say(cost, "The cost is unknown: this log ends at block %" PRIu64 ", and any later block would be discarded.",
            c->head.number);
    else if (cost->count == 0)
        say(cost, "No block would be discarded.");
    else
        say(cost,
            "%s%" PRIu64 " block%s (%" PRIu64 " to %" PRIu64 ") would be discarded. Known to be safe: %" PRIu64
            ", finalized: %" PRIu64 ", recoverable: %" PRIu64 ".",
            cost->bound == COST_AT_LEAST  ? "The new head is on another branch, so at least "
            : cost->bound == COST_AT_MOST ? "At most "
                                          : "",
            cost->count, cost->count == 1 ? "" : "s", cost->first, cost->first + cost->count - 1, cost->safe_count,
            cost->finalized_count, cost->recoverable_count);
}

static void say_sources(const struct discard_input *c, const struct sources *s, struct discard_cost *cost)
{
    if (cost->safe_count > 0)
        say(cost, " L1 has batches up to block %" PRIu64 ".", s->marks.safe);
    else if (s->deriver != NULL && cost->from_l1 == NODE_YES)
        say(cost, " %.*s reports block %" PRIu64 " as safe.", NAME_OF(s->deriver), s->deriver->derived.number);
    else
        say(cost, cost->from_l1 == NODE_NO ? " L1 has no further batch." : " L1 may have batches for them.");
    if (s->holder != NULL && cost->from_member == NODE_YES)
        say(cost, " The op-node of %.*s is at block %" PRIu64 ".", NAME_OF(s->holder), s->holder->head.number);
    if (s->unknown != NULL)
        say(cost, " %.*s is down, starting or syncing, and may have them.", NAME_OF(s->unknown));
    else if (c->members == NULL)
        say(cost, " Other members and execution clients may have them.");
    else if (cost->from_member == NODE_NO)
        say(cost, " No %sop-node in the cluster has them.", c->operation == DISCARD_MEMBER ? "other " : "");
    if (cost->from_retention == NODE_YES)
        say(cost, " The conductors retain payloads from block %" PRIu64 ".", s->retained_from);
    else if (cost->from_retention == NODE_NO && cost->recoverable_count < cost->count)
        say(cost, " No conductor retains block %" PRIu64 ".", cost->first + cost->recoverable_count);
}

void discard_cost_find(const struct discard_input *c, struct discard_cost *cost)
{
    const struct sources s = find_sources(c, c->operation == DISCARD_MEMBER ? c->member_id : 0);
    memset(cost, 0, sizeof *cost);
    find_blocks(c, &s, cost);
    const enum node_tristate otherwise = c->members == NULL || s.unknown != NULL ? NODE_DONT_KNOW : NODE_NO;
    /* A retained payload can be replayed only to an op-node that has its parent, so the replay starts at the highest
     * block that the other sources provide. */
    const uint64_t reached = max_u64(max_u64(cost->first - 1, s.marks.safe), held_number(&s));
    const uint64_t replayed = replay_from(c, &s, reached);
    const bool is_retained = replayed > reached || replay_from(c, &s, cost->first - 1) >= cost->first;
    cost->safe_count = count_up_to(cost, s.marks.safe);
    cost->finalized_count = count_up_to(cost, s.marks.finalized);
    cost->recoverable_count = count_up_to(cost, replayed);
    /* The safe mark cannot rise while a quorum is stuck. One op-node's safe head therefore suffices to count L1 as a
     * source, which prevents the advice to rewind. */
    const bool is_on_l1 =
        cost->safe_count > 0 || (s.deriver != NULL && count_up_to(cost, s.deriver->derived.number) > 0);
    cost->from_l1 = is_on_l1 ? NODE_YES : c->is_l1_exhausted ? NODE_NO : NODE_DONT_KNOW;
    cost->from_member = count_up_to(cost, held_number(&s)) > 0 ? NODE_YES : otherwise;
    cost->from_retention = c->operation == DISCARD_LOG_TAIL ? NODE_DONT_KNOW
                           : cost->count > 0 && is_retained ? NODE_YES
                                                            : otherwise;
    say_blocks(c, cost);
    if (cost->count > 0 || c->operation == DISCARD_LOG_TAIL)
        say_sources(c, &s, cost);
    if (c->operation == DISCARD_MEMBER && !s.has_sequencer)
        say(cost,
            " This is the last sequencer: the chain stalls until another one is added, and %" PRIu64
            " blocks are not known to be safe.",
            head_number(c) - s.marks.safe);
}
