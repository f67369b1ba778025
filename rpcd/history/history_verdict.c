#include "rpcd/history/history_verdict.h"

#include "rpcd/status_reader/phrase.h"
#include "shared/base/min_max.h"

#include <inttypes.h>

struct totals {
    uint64_t lines[LINE_KIND_COUNT];
    uint64_t changes, stalls, longest_stall_ms, halted_ms, longest_safe_stall_ms, lost_blocks;
    bool is_upper_bound;
    const char *ongoing; /* A sentence about the present, or NULL. */
};

static struct totals add_up(const struct history_lines *lines)
{
    struct totals t = {0};
    for (const struct history_line *l = lines->at; l < lines->at + lines->count; l++) {
        t.lines[l->kind]++;
        t.stalls += l->stall_count;
        if (l->stall_count > 0)
            t.longest_stall_ms = max_u64(t.longest_stall_ms, l->gap_ms);
        if (l->kind == LINE_CHANGE && (l->from[0] != '\0' || l->gap_ms != 0))
            t.changes++;
        if (l->kind == LINE_HALT)
            t.halted_ms += l->gap_ms;
        if (l->kind == LINE_SAFE_STALL)
            t.longest_safe_stall_ms = max_u64(t.longest_safe_stall_ms, l->gap_ms);
        if (l->was_acknowledged) {
            t.lost_blocks += saturating_sub(l->last + 1, l->first);
            t.is_upper_bound = t.is_upper_bound || l->is_upper_bound;
        }
        if (l->is_ongoing && l->kind == LINE_SAFE_STALL)
            t.ongoing = t.ongoing != NULL ? t.ongoing : "THE SAFE HEAD STANDS STILL NOW. ";
        else if (l->is_ongoing)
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
    if (r->verdict == REVIEW_BLOCKS_LOST) {
        phrase_add(text, REVIEW_TEXT_SIZE, "NOT HARMLESS. The chain lost %s",
                   r->is_complete || t->is_upper_bound ? "" : "at least ");
        add_count(text, t->is_upper_bound ? "up to " : "", t->lost_blocks, "block that users may have seen.",
                  "blocks that users may have seen.");
    } else if (r->verdict == REVIEW_INTERRUPTED && !r->is_complete) {
        phrase_add(text, REVIEW_TEXT_SIZE,
                   "Users had to wait. No lost block is recorded, but the records are incomplete.");
    } else {
        phrase_add(text, REVIEW_TEXT_SIZE, "%s", openings[r->verdict]);
    }
    add_count(text, " The records show ", t->changes, "change of sequencer", "changes of sequencer");
    add_count(text, ", ", t->stalls, "stall", "stalls");
    add_length(text, t->stalls > 1 ? " at most" : "", t->longest_stall_ms);
    add_count(text, ", ", t->lines[LINE_HALT], "halt", "halts");
    add_length(text, t->lines[LINE_HALT] > 1 ? " in all" : "", t->halted_ms);
    if (t->lines[LINE_HOLE] > 0)
        add_count(text, " and probably ", t->lines[LINE_HOLE], "hole.", "holes.");
    else
        phrase_add(text, REVIEW_TEXT_SIZE, " and no sign of a hole.");
    if (t->lines[LINE_SAFE_STALL] == 0)
        return;
    add_count(text, " The safe head stood still ", t->lines[LINE_SAFE_STALL], "time", "times");
    add_length(text, t->lines[LINE_SAFE_STALL] > 1 ? " at most" : "", t->longest_safe_stall_ms);
    phrase_add(text, REVIEW_TEXT_SIZE, ".");
}

static void judge(const struct history_present *present, struct review *r)
{
    const struct totals t = add_up(&r->lines);
    const struct coverage *c = &r->coverage;
    r->is_complete = present->member_count > 0 && !present->has_doubtful_clock && !c->lacks_records &&
                     !c->has_run_unseen && !c->has_had_go && !c->has_had_old_release && t.lines[LINE_MANUAL] == 0;
    if (t.lost_blocks > 0)
        r->verdict = REVIEW_BLOCKS_LOST;
    else if (t.stalls + t.lines[LINE_HALT] + t.lines[LINE_HOLE] + t.lines[LINE_SAFE_STALL] > 0)
        r->verdict = REVIEW_INTERRUPTED;
    else
        r->verdict = r->is_complete ? REVIEW_HARMLESS : REVIEW_UNKNOWN;
    describe(&t, r);
    if (t.lines[LINE_MANUAL] > 0)
        phrase_add(r->text, REVIEW_TEXT_SIZE, " A manual recovery can lose blocks without a record.");
    if (c->has_had_go)
        phrase_add(r->text, REVIEW_TEXT_SIZE, " Nothing is recorded while the Go op-conductor is in charge.");
    else if (c->has_run_unseen)
        phrase_add(r->text, REVIEW_TEXT_SIZE,
                   " The chain is older than this cluster, which has not seen the earlier part of the period.");
    if (c->has_had_old_release)
        phrase_add(r->text, REVIEW_TEXT_SIZE,
                   " Before the upgrade from 0.6.0, no stall of the safe head was recorded.");
    if (present->has_doubtful_clock)
        phrase_add(r->text, REVIEW_TEXT_SIZE, " No other member has confirmed the clock of the one that was asked.");
    if (present->member_count == 0)
        phrase_add(r->text, REVIEW_TEXT_SIZE, " The node that was asked knows no other member, so ask another.");
}

static void keep_period(struct history_lines *lines, struct history_period period)
{
    size_t kept = 0;
    for (const struct history_line *l = lines->at; l < lines->at + lines->count; l++)
        if (l->end_ms >= period.since_ms && l->begin_ms <= period.until_ms)
            lines->at[kept++] = *l;
    lines->count = kept;
}

bool review_make(struct event_record *records, size_t count, const struct history_present *present,
                 struct history_period period, struct review *ret)
{
    struct merged_history h;
    *ret = (struct review){.period = period};
    const bool has_memory =
        history_merge(records, count, present->now_ms, &h) && history_make_lines(&h, present, &ret->lines);
    if (has_memory) {
        keep_period(&ret->lines, period);
        coverage_find(&h, present, period, &ret->coverage);
        judge(present, ret);
    }
    history_merge_free(&h);
    return has_memory;
}

const char *review_verdict_name(enum review_verdict verdict)
{
    static const char *const names[] = {[REVIEW_HARMLESS] = "harmless",
                                        [REVIEW_UNKNOWN] = "unknown",
                                        [REVIEW_INTERRUPTED] = "interrupted",
                                        [REVIEW_BLOCKS_LOST] = "blocks_lost"};
    return names[verdict];
}
