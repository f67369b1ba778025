#include "rpcd/history/lines.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <stdlib.h>
#include <string.h>

/* The present can add a line for a stall and one for a halt. */
#define LINES_FROM_PRESENT 2
/* A shorter rest of a gap is only the error of an estimate, because timestamps have whole seconds. */
#define REMAINDER_MIN_MS 1000

/* What a later record may continue or explain. Each is the newest of its kind, or NULL. */
struct writer {
    struct history_lines lines;
    struct history_line *change, *stall, *halt, *hole, *safe_stall;
    struct history_line *repeating; /* The first stall of a sum that is still to come. */
    uint64_t now_ms;
    const struct history_entry *unended;  /* A stall whose beginning the sequencer has recorded. */
    const struct event_record *explained; /* A lasting stall whose cause some member knows. */
    const struct event_record *transfer, *order;
};

static bool is(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static struct history_line *add_blank_line(struct writer *w, enum line_kind kind, const char *node, uint64_t time_ms)
{
    struct history_line *line = &w->lines.at[w->lines.count];
    *line = (struct history_line){
        .kind = kind, .position = w->lines.count++, .begin_ms = time_ms, .end_ms = time_ms, .node = node};
    line->from = line->why = line->by = line->reason = line->ended_by = line->cause = "";
    return line;
}

static struct history_line *add_line(struct writer *w, enum line_kind kind, const struct history_entry *e)
{
    struct history_line *line = add_blank_line(w, kind, e->best->origin.author, e->time_ms);
    line->why = e->best->text;
    return line;
}

static struct history_line *add_gap(struct writer *w, enum line_kind kind, const struct history_entry *e)
{
    struct history_line *line = add_line(w, kind, e);
    line->gap_ms = e->best->duration_us / 1000;
    line->begin_ms = saturating_sub(line->end_ms, line->gap_ms);
    line->cause = e->best->origin.note;
    line->first = e->best->head.number + 1;
    line->is_estimated = e->best->code != 0;
    return line;
}

/* ---- stalls and changes of sequencer ---- */

static bool is_specific(const char *cause)
{
    return *cause != '\0' && !is(cause, "unknown") && !is(cause, "leader_late");
}

/* A leader that was suspended with another voter can commit its next block before it hears from the third, which is the
 * only one to have seen the cause. One block may have been in flight. */
static void borrow_cause(const struct writer *w, struct history_line *line)
{
    const struct event_record *r = w->explained;
    if (r == NULL || is_specific(line->cause) || r->head.number >= line->first || r->head.number + 2 < line->first)
        return;
    line->why = r->text;
    line->cause = r->origin.note;
}

/* Call this when the chain is known to have reached `head`. If that is beyond a stall whose end nobody has recorded,
 * the sequencer has crashed right after that stall. */
static void settle_unended(struct writer *w, uint64_t head)
{
    if (w->unended != NULL && head > w->unended->best->head.number + 1) {
        struct history_line *line = add_gap(w, LINE_STALL, w->unended);
        line->stall_count = 1;
        line->is_estimated = true;
        borrow_cause(w, line);
    }
    w->unended = NULL;
}

/* Most such records come from a member that was merely cut off, so only the sequencer's own shows a stall. */
static void note_lasting_stall(struct writer *w, const struct history_entry *e)
{
    const struct event_record *r = e->best;
    if (is_specific(r->origin.note) && (w->explained == NULL || w->explained->head.number != r->head.number))
        w->explained = r;
    if (w->change == NULL || !is(w->change->node, r->origin.author))
        return;
    settle_unended(w, r->head.number);
    w->unended = e;
}

static bool is_gap(const struct history_line *l)
{
    return l->kind == LINE_CHANGE || l->kind == LINE_STALL || l->kind == LINE_HALT;
}

/* Takes a line for the whole time between two blocks, which is the newest line, and leaves it only the part that the
 * other lines before the same block do not have. If one of those is a halt, the halt gets that part. */
static void keep_remainder(struct writer *w)
{
    struct history_line *whole = &w->lines.at[w->lines.count - 1], *halt = NULL;
    for (struct history_line *l = whole; l-- > w->lines.at && (!is_gap(l) || l->first == whole->first);) {
        if (!is_gap(l) || l->end_ms < whole->begin_ms)
            continue;
        if (l->kind == LINE_HALT && halt == NULL)
            halt = l;
        whole->gap_ms = saturating_sub(whole->gap_ms, l->gap_ms);
    }
    if (halt != NULL && !whole->is_ongoing) {
        halt->gap_ms += whole->gap_ms;
        halt->is_estimated = whole->is_estimated;
    }
    if ((halt != NULL && !whole->is_ongoing) || whole->gap_ms < REMAINDER_MIN_MS)
        w->lines.count--;
}

static void add_stall(struct writer *w, const struct history_entry *e)
{
    const struct event_record *r = e->best;
    settle_unended(w, r->head.number);
    struct history_line *line = add_gap(w, LINE_STALL, e);
    line->stall_count = 1;
    borrow_cause(w, line);
    if (is(r->subject, "repeating")) {
        line->end_ms = min_u64(line->end_ms + LIMIT_STALL_REPORT_MS, w->now_ms);
        line->may_have_more = true;
        w->repeating = line;
    }
    if (is(r->subject, "paused"))
        keep_remainder(w);
    else
        w->stall = line;
}

static void add_sum_of_stalls(struct writer *w, const struct history_entry *e)
{
    const struct event_record *r = e->best;
    struct history_line *line = w->repeating;
    if (line == NULL || line->first != r->count + 1) {
        line = add_gap(w, LINE_STALL, e);
        line->begin_ms = saturating_sub(line->begin_ms, LIMIT_STALL_REPORT_MS);
    }
    line->end_ms = max_u64(e->time_ms, line->begin_ms);
    line->gap_ms = r->duration_us / 1000;
    line->stall_count = r->repeats;
    line->first = r->count + 1;
    line->last = r->last_number + 1;
    line->may_have_more = false;
    w->repeating = NULL;
}

static void add_change(struct writer *w, const struct history_entry *e)
{
    const struct event_record *r = e->best, *transfer = w->transfer;
    settle_unended(w, r->head.number);
    w->transfer = NULL;
    /* A sequencer that has restarted does not know who built the previous block. */
    const char *from = r->subject[0] == '\0' && w->change != NULL ? w->change->node : r->subject;
    if (is(from, r->origin.author))
        return;
    /* The new sequencer records the stall that it ends, and then the change with the same gap. */
    struct history_line *line = w->stall;
    if (line == NULL || line->kind != LINE_STALL || !is(line->node, r->origin.author) ||
        line->first != r->head.number + 1 || line->gap_ms != r->duration_us / 1000)
        line = add_gap(w, LINE_CHANGE, e);
    if (is(line->cause, "unknown")) {
        line->why = r->text;
        line->cause = r->origin.note;
    }
    line->kind = LINE_CHANGE;
    line->from = from;
    line->first = r->count;
    /* A requested transfer can fail, and the leader can be lost later for another reason. */
    if (transfer != NULL && transfer->term + 1 == r->term && is(r->origin.note, "transfer")) {
        line->by = transfer->origin.note;
        line->reason = transfer->text;
    }
    w->change = line;
}

/* ---- holes, and stalls of the safe head ---- */

static void add_hole(struct writer *w, const struct history_entry *e)
{
    const struct event_record *r = e->best;
    if (r->kind == RECORDED_HOLE || w->hole == NULL || w->hole->first != r->count)
        w->hole = add_line(w, LINE_HOLE, e);
    w->hole->first = r->count;
    w->hole->last = r->last_number;
    w->hole->end_ms = e->time_ms;
}

/* Every member records these, and one that was suspended notices the end late. */
static void add_safe_stall(struct writer *w, const struct history_entry *e)
{
    const struct event_record *r = e->best;
    struct history_line *line = w->safe_stall;
    const bool has_ended = is(r->subject, "ended");
    const bool is_same =
        line != NULL &&
        (line->first == r->head.number + 1 ||
         (line->first > r->head.number && saturating_sub(e->time_ms, r->duration_us / 1000) < line->end_ms));
    if (!is_same) {
        if (line != NULL)
            line->is_ongoing = false;
        w->safe_stall = line = add_gap(w, LINE_SAFE_STALL, e);
    } else if (!line->is_ongoing) {
        return;
    }
    line->end_ms = max_u64(line->end_ms, e->time_ms);
    line->gap_ms = line->end_ms - line->begin_ms;
    line->is_ongoing = line->is_estimated = !has_ended;
}

/* ---- log entries and requests ---- */

static const char *describe_evidence(int32_t kind)
{
    static const char *const texts[EVIDENCE_KIND_COUNT] = {
        [EVIDENCE_L1_HASH] = "L1 reorged",
        [EVIDENCE_NEW_ORIGIN] = "L1 reorged",
        [EVIDENCE_REWOUND] = "L1 reorged",
        [EVIDENCE_DERIVED] = "L1 has other blocks at those heights",
        [EVIDENCE_BAD_HASH] = "the hash of a block did not match its contents",
        [EVIDENCE_REFUSED] = "the op-nodes rejected a block",
        [EVIDENCE_OPERATOR] = "an operator chose an earlier head",
        [EVIDENCE_FAILED_COMMIT] = "a commit had failed, and op-node built another block instead",
    };
    return kind >= 0 && kind < EVIDENCE_KIND_COUNT && texts[kind] != NULL ? texts[kind] : "";
}

static void add_head_move(struct writer *w, const struct history_entry *e)
{
    const struct event_record *r = e->best;
    const bool is_adoption = is(r->subject, "adopted");
    struct history_line *line = add_line(w, is_adoption ? LINE_MANUAL : LINE_REWIND, e);
    if (r->code == EVIDENCE_OPERATOR && w->order != NULL && w->order->head.number == r->head.number)
        line->by = w->order->origin.note;
    if (is_adoption) {
        line->cause = "adoption";
        line->why = "the cluster adopted blocks that were built without it";
        w->unended = NULL; /* Users may have got those blocks on time. */
        return;
    }
    line->cause = event_has_evidence(r) ? event_evidence_name(r) : "";
    line->why = describe_evidence(r->code);
    line->first = r->count;
    line->last = r->last_number;
    line->was_acknowledged = is(r->subject, "rewound");
    line->is_upper_bound = r->origin.is_upper_bound != 0;
}

static void add_order(struct writer *w, const struct history_entry *e)
{
    const struct event_record *r = e->best;
    const bool is_halted = w->halt != NULL && w->halt->is_ongoing;
    if (is(r->subject, "in_charge") || is(r->subject, "go_in_charge")) {
        struct history_line *line = add_line(w, LINE_CONTROL, e);
        line->cause = r->subject;
        line->why = is(r->subject, "in_charge") ? "this cluster is in charge" : "the Go op-conductor is in charge";
        line->reason = r->text;
    } else if (is(r->subject, "resume")) {
        if (!is_halted) {
            w->halt = add_line(w, LINE_HALT, e);
            w->halt->why = "it ended at this time, and no member has a record of its beginning";
            w->halt->first = r->head.number + 1;
        }
        w->halt->is_ongoing = false;
        w->halt->ended_by = r->origin.note;
        w->halt->end_ms = max_u64(e->time_ms, w->halt->begin_ms);
        w->halt->gap_ms = w->halt->end_ms - w->halt->begin_ms;
    } else if (!is_halted || w->halt->first != r->head.number + 1) {
        if (is_halted)
            w->halt->is_ongoing = false;
        w->halt = add_line(w, LINE_HALT, e);
        w->halt->cause = r->subject;
        w->halt->by = r->origin.note;
        w->halt->first = r->head.number + 1;
        w->halt->is_ongoing = true;
    }
}

static void add_request(struct writer *w, const struct history_entry *e)
{
    static const struct {
        const char *subject, *cause, *why;
    } known[] = {
        {EVENT_FORCE_NEW_CLUSTER, "force_new_cluster", "a new cluster was forced"},
        {EVENT_OVERRIDE, "override", "the leader was overridden"},
        {EVENT_ACCEPT_LOSS, "accept_loss", "the loss of log entries was accepted"},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (!is(e->best->subject, known[i].subject))
            continue;
        struct history_line *line = add_line(w, LINE_MANUAL, e);
        line->cause = known[i].cause;
        line->why = is(e->best->text, "off") ? "the override of the leader was ended" : known[i].why;
        line->by = e->best->origin.note;
    }
}

static void add_milestone(struct writer *w, const struct history_entry *e)
{
    const struct event_record *r = e->best;
    if (is(r->subject, MILESTONE_TRANSFER)) {
        w->transfer = r;
    } else if (!is(r->subject, MILESTONE_FIRST_VERSION) && !is(r->subject, MILESTONE_CLOCK)) {
        struct history_line *line = add_line(w, LINE_MILESTONE, e);
        line->cause = r->subject;
        line->by = r->origin.note;
    }
    if (is(r->subject, MILESTONE_ORDER))
        w->order = r;
}

static void add_entry(struct writer *w, const struct history_entry *e)
{
    switch (e->best->kind) {
    case RECORDED_STALL:
        if (is(e->best->subject, "ongoing"))
            note_lasting_stall(w, e);
        else if (e->best->last_number != 0)
            add_sum_of_stalls(w, e);
        else
            add_stall(w, e);
        break;
    case RECORDED_SEQUENCER:
        add_change(w, e);
        break;
    case RECORDED_HOLE:
    case RECORDED_HOLE_END:
        add_hole(w, e);
        break;
    case RECORDED_SAFE_STALL:
        add_safe_stall(w, e);
        break;
    case RECORDED_HEAD:
        add_head_move(w, e);
        break;
    case RECORDED_ORDER:
        add_order(w, e);
        break;
    case RECORDED_OPERATOR:
        add_request(w, e);
        break;
    case RECORDED_MILESTONE:
        add_milestone(w, e);
        break;
    default:
        break;
    }
}

/* ---- what is still going on ---- */

static void extend_to_present(struct history_line *line, bool is_ongoing, uint64_t now_ms)
{
    line->is_ongoing = is_ongoing;
    if (!is_ongoing)
        return;
    line->begin_ms = min_u64(line->begin_ms, now_ms);
    line->end_ms = now_ms;
    line->gap_ms = now_ms - line->begin_ms;
    line->is_estimated = false;
}

static void add_present(struct writer *w, const struct history_present *p)
{
    const bool is_halted = p->halt.kind != HALT_NONE;
    settle_unended(w, p->stall_ms != 0 ? p->head : UINT64_MAX);
    if (is_halted && (w->halt == NULL || !w->halt->is_ongoing)) {
        w->halt = add_blank_line(w, LINE_HALT, p->node, p->halt.wall_ms);
        w->halt->why = p->halt.reason;
        w->halt->by = p->halt.by;
        w->halt->first = p->head + 1;
    }
    if (w->halt != NULL)
        extend_to_present(w->halt, is_halted, p->now_ms);
    if (w->safe_stall != NULL && w->safe_stall->is_ongoing)
        extend_to_present(w->safe_stall, p->safe_head < w->safe_stall->first, p->now_ms);
    if (p->stall_ms == 0)
        return;
    struct history_line *stall = add_blank_line(w, LINE_STALL, p->node, saturating_sub(p->now_ms, p->stall_ms));
    stall->first = p->head + 1;
    stall->stall_count = 1;
    extend_to_present(stall, true, p->now_ms);
    borrow_cause(w, stall);
    if (p->is_paused_gap)
        keep_remainder(w);
}

/* A gap is recorded at its end, but listed at its beginning. */
static int by_beginning(const void *a, const void *b)
{
    const struct history_line *x = a, *y = b;
    if (x->begin_ms != y->begin_ms)
        return x->begin_ms < y->begin_ms ? -1 : 1;
    return (x->position > y->position) - (x->position < y->position);
}

bool history_make_lines(const struct merged_history *h, const struct history_present *present,
                        struct history_lines *ret)
{
    struct writer w = {.lines.at = calloc(h->count + LINES_FROM_PRESENT, sizeof *ret->at), .now_ms = present->now_ms};
    if (w.lines.at != NULL) {
        for (size_t i = 0; i < h->count; i++)
            if (h->order[i]->best != NULL)
                add_entry(&w, h->order[i]);
        add_present(&w, present);
        qsort(w.lines.at, w.lines.count, sizeof *w.lines.at, by_beginning);
    }
    *ret = w.lines;
    return ret->at != NULL;
}
