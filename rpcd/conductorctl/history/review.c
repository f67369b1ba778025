#include "rpcd/conductorctl/history/review.h"

#include "rpcd/status_reader/phrase.h"
#include "shared/base/min_max.h"

#include <inttypes.h>
#include <string.h>

/* ---- missing records ---- */

static void add_missing(struct review *r, struct missing_records missing)
{
    for (unsigned i = 0; i < r->missing_count; i++)
        if (strcmp(r->missing[i].node, missing.node) == 0)
            return;
    if (r->missing_count < REVIEW_MISSING_MAX)
        r->missing[r->missing_count++] = missing;
}

static void check_members(const struct review_input *in, struct review *r)
{
    uint64_t oldest_ms = UINT64_MAX;
    for (const struct member_records *m = in->members; m < in->members + in->member_count; m++) {
        const bool begins_late = m->problem == NULL && !m->is_first_start && m->begin_ms > in->since_ms;
        if (m->problem != NULL)
            add_missing(r, (struct missing_records){m->node, m->problem, 0});
        else
            oldest_ms = min_u64(oldest_ms, m->begin_ms);
        if (begins_late)
            add_missing(r, (struct missing_records){m->node, "has no older records", m->begin_ms});
        /* A replica never leads, so it records nothing that the voters lack. */
        if ((m->problem != NULL || begins_late) && !m->is_replica)
            r->is_complete = false;
    }
    r->begin_ms = oldest_ms == UINT64_MAX ? in->since_ms : max_u64(in->since_ms, oldest_ms);
}

static const struct member_records *find_member(const struct review_input *in, const char *node)
{
    for (const struct member_records *m = in->members; m < in->members + in->member_count; m++)
        if (strcmp(m->node, node) == 0)
            return m;
    return NULL;
}

/* Each change names the previous sequencer, whose records must reach to that time. This finds a member that was removed
 * or has lost its disk, and records that a crash or a downgrade has lost. */
static void check_sequencers(const struct review_input *in, struct review *r)
{
    const struct history_line *previous = NULL;
    for (const struct history_line *l = in->lines->at; l < in->lines->at + in->lines->count; l++) {
        if (l->kind != LINE_CHANGE)
            continue;
        const struct member_records *m = find_member(in, l->from);
        struct missing_records missing = {.node = l->from};
        if (m == NULL)
            missing.why = "has sequenced in this period, but is no longer a member";
        else if (m->begin_ms > l->end_ms)
            missing = (struct missing_records){l->from, "has sequenced earlier, but has lost its records", m->begin_ms};
        else if (previous != NULL && previous->end_ms >= in->since_ms && strcmp(previous->node, l->from) != 0)
            missing.why = "has sequenced in this period, but has no record of when it began";
        if (l->end_ms >= in->since_ms && l->from[0] != '\0' && missing.why != NULL) {
            add_missing(r, missing);
            r->is_complete = false;
        }
        previous = l;
    }
}

/* ---- the verdict ---- */

struct totals {
    uint64_t lines[LINE_KIND_COUNT];
    uint64_t changes, stalls, longest_stall_ms, halted_ms, lost_blocks;
    const char *ongoing; /* A sentence about the present, or NULL. */
};

static struct totals add_up(const struct review_input *in)
{
    struct totals t = {0};
    for (const struct history_line *l = in->lines->at; l < in->lines->at + in->lines->count; l++) {
        if (l->end_ms < in->since_ms)
            continue;
        t.lines[l->kind]++;
        t.stalls += l->stall_count;
        if (l->stall_count > 0)
            t.longest_stall_ms = max_u64(t.longest_stall_ms, l->gap_ms);
        if (l->kind == LINE_CHANGE && (l->from[0] != '\0' || l->gap_ms != 0))
            t.changes++;
        if (l->kind == LINE_HALT)
            t.halted_ms += l->gap_ms;
        if (l->was_acknowledged)
            t.lost_blocks += saturating_sub(l->last + 1, l->first);
        if (l->is_ongoing)
            t.ongoing =
                l->kind == LINE_HALT ? "THE CHAIN IS HALTED NOW. " : "THE MEMBER THAT WAS ASKED SEES NO NEW BLOCKS. ";
    }
    return t;
}

static void add_count(char *text, const char *before, uint64_t count, const char *one, const char *many)
{
    if (count == 0)
        phrase_add(text, REVIEW_TEXT_SIZE, "%sno %s", before, one);
    else
        phrase_add(text, REVIEW_TEXT_SIZE, "%s%" PRIu64 " %s", before, count, count == 1 ? one : many);
}

static void add_length(char *text, const char *what, uint64_t ms)
{
    if (ms == 0)
        return;
    phrase_add(text, REVIEW_TEXT_SIZE, " (");
    phrase_add_gap(text, REVIEW_TEXT_SIZE, ms, false);
    phrase_add(text, REVIEW_TEXT_SIZE, "%s)", what);
}

static void describe(const struct totals *t, struct review *r)
{
    static const char *const openings[] = {
        [REVIEW_HARMLESS] = "Harmless. No block was lost.",
        [REVIEW_UNKNOWN] = "Unknown. No harm is recorded, but the records are incomplete.",
        [REVIEW_INTERRUPTED] = "Users had to wait, but no block was lost.",
    };
    char *text = r->text;
    phrase_add(text, REVIEW_TEXT_SIZE, "%s", t->ongoing != NULL ? t->ongoing : "");
    if (r->verdict == REVIEW_BLOCKS_LOST)
        add_count(text, r->is_complete ? "NOT HARMLESS. The chain lost " : "NOT HARMLESS. The chain lost at least ",
                  t->lost_blocks, "block that users may have seen.", "blocks that users may have seen.");
    else if (r->verdict == REVIEW_INTERRUPTED && !r->is_complete)
        phrase_add(text, REVIEW_TEXT_SIZE,
                   "Users had to wait. No lost block is recorded, but the records are incomplete.");
    else
        phrase_add(text, REVIEW_TEXT_SIZE, "%s", openings[r->verdict]);
    add_count(text, " The records show ", t->changes, "change of sequencer", "changes of sequencer");
    add_count(text, ", ", t->stalls, "stall", "stalls");
    add_length(text, t->stalls > 1 ? " at most" : "", t->longest_stall_ms);
    add_count(text, ", ", t->lines[LINE_HALT], "halt", "halts");
    add_length(text, t->lines[LINE_HALT] > 1 ? " in all" : "", t->halted_ms);
    if (t->lines[LINE_HOLE] > 0)
        add_count(text, " and probably ", t->lines[LINE_HOLE], "hole.", "holes.");
    else
        phrase_add(text, REVIEW_TEXT_SIZE, " and no sign of a hole.");
}

void review_make(const struct review_input *in, struct review *ret)
{
    const struct totals t = add_up(in);
    const bool has_had_go = in->is_shadowing || t.lines[LINE_CONTROL] > 0;
    *ret = (struct review){.is_complete = in->knows_members && !has_had_go && t.lines[LINE_MANUAL] == 0};
    check_members(in, ret);
    check_sequencers(in, ret);
    if (t.lost_blocks > 0)
        ret->verdict = REVIEW_BLOCKS_LOST;
    else if (t.stalls + t.lines[LINE_HALT] + t.lines[LINE_HOLE] > 0)
        ret->verdict = REVIEW_INTERRUPTED;
    else
        ret->verdict = ret->is_complete ? REVIEW_HARMLESS : REVIEW_UNKNOWN;
    describe(&t, ret);
    if (t.lines[LINE_MANUAL] > 0)
        phrase_add(ret->text, REVIEW_TEXT_SIZE, " A manual recovery can lose blocks without a record.");
    if (has_had_go)
        phrase_add(ret->text, REVIEW_TEXT_SIZE, " Nothing is recorded while the Go op-conductor is in charge.");
    if (!in->knows_members)
        phrase_add(ret->text, REVIEW_TEXT_SIZE, " The node that was asked knows no other member, so ask another.");
}

const char *review_verdict_name(enum review_verdict verdict)
{
    static const char *const names[] = {[REVIEW_HARMLESS] = "harmless",
                                        [REVIEW_UNKNOWN] = "unknown",
                                        [REVIEW_INTERRUPTED] = "interrupted",
                                        [REVIEW_BLOCKS_LOST] = "blocks_lost"};
    return names[verdict];
}
