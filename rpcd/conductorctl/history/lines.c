#include "rpcd/conductorctl/history/lines.h"

#include "rpcd/conductorctl/cluster/merge_events.h"
#include "rpcd/status_reader/json_field.h"
#include "shared/base/min_max.h"
#include "shared/events/event_record.h"

#include <stdlib.h>
#include <string.h>

/* The status can add a line for a stall and one for a halt. */
#define LINES_FROM_STATUS 2
/* A shorter rest of a gap is only the error of an estimate, because timestamps have whole seconds. */
#define REMAINDER_MIN_MS 1000

static bool has_text(const cJSON *event, const char *key, const char *text)
{
    return strcmp(field_text(event, key), text) == 0;
}

static uint64_t head_of(const cJSON *event)
{
    return field_number(field_get(event, "head"), "number");
}

static struct history_line *add_line(struct history_lines *lines, enum line_kind kind, const cJSON *event)
{
    struct history_line *line = &lines->at[lines->count++];
    *line = (struct history_line){.kind = kind,
                                  .begin_ms = field_number(event, "time_ms"),
                                  .end_ms = field_number(event, "time_ms"),
                                  .node = field_text(event, "node"),
                                  .from = "",
                                  .why = field_text(event, "why"),
                                  .by = field_text(event, "by"),
                                  .cause = "",
                                  .first = field_number(field_get(event, "blocks"), "first"),
                                  .last = field_number(field_get(event, "blocks"), "last")};
    return line;
}

/* Returns the newest line of this kind, and of the member `node` unless that is NULL. */
static struct history_line *find_last(const struct history_lines *lines, enum line_kind kind, const char *node)
{
    for (size_t i = lines->count; i-- > 0;)
        if (lines->at[i].kind == kind && (node == NULL || strcmp(lines->at[i].node, node) == 0))
            return &lines->at[i];
    return NULL;
}

/* ---- stalls and changes of sequencer ---- */

static struct history_line *add_gap(struct history_lines *lines, enum line_kind kind, const cJSON *event)
{
    struct history_line *line = add_line(lines, kind, event);
    line->gap_ms = field_number(event, "duration_us") / 1000;
    line->begin_ms = saturating_sub(line->end_ms, line->gap_ms);
    line->cause = field_text(event, "detail");
    line->is_estimated = field_number(event, "code") != 0;
    return line;
}

/* Takes a line for the whole time between two blocks, which is the newest line, and leaves it only the part that the
 * other lines before the same block do not have. If one of those is a halt, the halt gets that part. */
static void keep_remainder(struct history_lines *lines)
{
    struct history_line *whole = &lines->at[lines->count - 1], *halt = NULL;
    for (struct history_line *l = lines->at; l < whole; l++) {
        if (l->first != whole->first || l->end_ms < whole->begin_ms)
            continue;
        if (l->kind == LINE_HALT)
            halt = l;
        whole->gap_ms = saturating_sub(whole->gap_ms, l->gap_ms);
    }
    if (halt != NULL && !whole->is_ongoing) {
        halt->gap_ms += whole->gap_ms;
        halt->is_estimated = whole->is_estimated;
    }
    if ((halt != NULL && !whole->is_ongoing) || whole->gap_ms < REMAINDER_MIN_MS)
        lines->count--;
}

static void add_stall(struct history_lines *lines, const cJSON *event)
{
    struct history_line *line = add_gap(lines, LINE_STALL, event);
    const bool is_sum = line->last != 0;
    line->stall_count = is_sum ? field_number(event, "repeats") : 1;
    line->first = (is_sum ? line->first : head_of(event)) + 1;
    line->last = is_sum ? line->last + 1 : 0;
    if (has_text(event, "subject", "paused"))
        keep_remainder(lines);
}

/* Handles a stall whose end nobody has recorded. Most such records come from a member that was merely cut off, but the
 * sequencer's own is real: it has crashed right after the stall, before it could record the end. `first_report` is the
 * first record of the same stall, whose member is the most likely to have seen the cause. */
static void add_stall_without_end(struct history_lines *lines, const cJSON *event, const cJSON *first_report)
{
    const struct history_line *change = find_last(lines, LINE_CHANGE, NULL);
    if (change == NULL || !has_text(event, "node", change->node))
        return;
    struct history_line *line = add_gap(lines, LINE_STALL, event);
    line->why = field_text(first_report, "why");
    line->cause = field_text(first_report, "detail");
    line->first = head_of(event) + 1;
    line->stall_count = 1;
    line->is_estimated = true;
}

static void add_change(struct history_lines *lines, const cJSON *event)
{
    const char *node = field_text(event, "node"), *from = field_text(event, "subject");
    const struct history_line *previous = find_last(lines, LINE_CHANGE, NULL);
    /* A sequencer that has restarted does not know that it built the previous block itself. */
    if (*from == '\0' && previous != NULL && strcmp(previous->node, node) == 0)
        return;
    /* The new sequencer records the stall that it ends, and then the change with the same gap. */
    struct history_line *line = find_last(lines, LINE_STALL, node);
    const bool is_same_gap =
        line != NULL && line->first == head_of(event) + 1 && line->gap_ms == field_number(event, "duration_us") / 1000;
    if (!is_same_gap)
        line = add_gap(lines, LINE_CHANGE, event);
    if (strcmp(line->cause, "unknown") == 0) {
        line->why = field_text(event, "why");
        line->cause = field_text(event, "detail");
    }
    line->kind = LINE_CHANGE;
    line->from = from;
    line->first = field_number(event, "count");
}

/* ---- holes ---- */

static void end_hole(struct history_lines *lines, const cJSON *event)
{
    struct history_line *hole = find_last(lines, LINE_HOLE, field_text(event, "node"));
    if (hole == NULL || hole->first != field_number(event, "count"))
        hole = add_line(lines, LINE_HOLE, event);
    hole->last = field_number(field_get(event, "blocks"), "last");
    hole->end_ms = field_number(event, "time_ms");
}

/* ---- what every member records ---- */

static bool is_same_entry(const cJSON *a, const cJSON *b)
{
    return field_number(a, "count") == field_number(b, "count") && has_text(a, "kind", field_text(b, "kind")) &&
           has_text(a, "subject", field_text(b, "subject")) &&
           has_text(field_get(a, "head"), "hash", field_text(field_get(b, "head"), "hash")) &&
           has_text(a, "why", field_text(b, "why"));
}

static unsigned count_earlier(const cJSON *events, const cJSON *event, const char *node)
{
    unsigned count = 0;
    for (const cJSON *e = events->child; e != event; e = e->next)
        if (is_same_entry(e, event) && has_text(e, "node", node))
            count++;
    return count;
}

/* Returns whether another member has recorded this entry of the Raft log earlier. Times do not show that, because a
 * member that was down records the entry when it catches up. The same blocks can be discarded twice, so a member's
 * second record is a copy only of another member's second. */
static bool is_copy(const cJSON *events, const cJSON *event)
{
    const unsigned own = count_earlier(events, event, field_text(event, "node"));
    for (const cJSON *e = events->child; e != event; e = e->next)
        if (is_same_entry(e, event) && count_earlier(events, event, field_text(e, "node")) > own)
            return true;
    return false;
}

static const char *describe_evidence(const char *kind)
{
    static const struct {
        const char *kind, *text;
    } known[] = {
        {"l1_hash", "L1 reorged"},
        {"new_origin", "L1 reorged"},
        {"went_back", "L1 reorged"},
        {"derived", "L1 has other blocks at those heights"},
        {"bad_hash", "the hash of a block did not match its contents"},
        {"refused", "the op-nodes rejected a block"},
        {"operator", "an operator chose an earlier head"},
        {"failed_commit", "a commit had failed, and op-node built another block instead"},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (strcmp(kind, known[i].kind) == 0)
            return known[i].text;
    return "";
}

static void add_head_move(struct history_lines *lines, const cJSON *event)
{
    const bool is_adoption = has_text(event, "subject", "adopted");
    struct history_line *line = add_line(lines, is_adoption ? LINE_MANUAL : LINE_REWIND, event);
    line->cause = is_adoption ? "adoption" : field_text(field_get(event, "evidence"), "kind");
    line->why = is_adoption ? "the cluster adopted blocks that were built without it" : describe_evidence(line->cause);
    line->was_acknowledged = has_text(event, "subject", "rewound");
}

static void add_order(struct history_lines *lines, const cJSON *event)
{
    struct history_line *halt = find_last(lines, LINE_HALT, NULL);
    const bool is_halted = halt != NULL && halt->is_ongoing;
    if (has_text(event, "subject", "in_charge") || has_text(event, "subject", "go_in_charge")) {
        struct history_line *line = add_line(lines, LINE_CONTROL, event);
        line->cause = field_text(event, "subject");
        line->why = field_text(event, "what");
        line->by = "";
    } else if (has_text(event, "subject", "resume")) {
        if (!is_halted) {
            halt = add_line(lines, LINE_HALT, event);
            halt->why = "it ended at this time, and no member has a record of its beginning";
            halt->by = "";
            halt->first = head_of(event) + 1;
        }
        halt->is_ongoing = false;
        halt->end_ms = field_number(event, "time_ms");
        halt->gap_ms = saturating_sub(halt->end_ms, halt->begin_ms);
    } else if (!is_halted || halt->first != head_of(event) + 1) {
        if (is_halted)
            halt->is_ongoing = false;
        halt = add_line(lines, LINE_HALT, event);
        halt->cause = field_text(event, "subject");
        halt->first = head_of(event) + 1;
        halt->is_ongoing = true;
    }
}

static void add_request(struct history_lines *lines, const cJSON *event)
{
    static const struct {
        const char *subject, *cause, *why;
    } known[] = {
        {EVENT_FORCE_NEW_CLUSTER, "force_new_cluster", "a new cluster was forced"},
        {EVENT_OVERRIDE, "override", "the leader was overridden"},
        {EVENT_ACCEPT_LOSS, "accept_loss", "the loss of log entries was accepted"},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (!has_text(event, "subject", known[i].subject))
            continue;
        struct history_line *line = add_line(lines, LINE_MANUAL, event);
        line->cause = known[i].cause;
        line->why = has_text(event, "why", "off") ? "the override of the leader was ended" : known[i].why;
    }
}

/* ---- what is still going on ---- */

/* status->stall_ms is 0 while members are paused after their start, and at first on a witness, although no block comes.
 * A node outside the cluster sees no blocks even if the chain continues. */
static uint64_t find_current_stall_ms(const struct conductor_status *status)
{
    const bool is_member = status->member_count > 0 && member_find(status, status->node)->exists;
    if (!is_member || status->halt.kind != HALT_NONE || status->shadow.mode != SHADOW_OFF)
        return 0;
    if (status->stall_ms != 0)
        return status->stall_ms;
    const uint64_t limit_ms = status->block_time_ms != 0 ? 2 * status->block_time_ms : LIMIT_NO_BLOCK_MS;
    return status->head_unchanged_ms > limit_ms ? status->last_block_age_ms : 0;
}

static void add_present(struct history_lines *lines, const struct conductor_status *status, const cJSON *ongoing,
                        uint64_t now_ms)
{
    struct history_line *halt = find_last(lines, LINE_HALT, NULL);
    const bool is_halted = status->halt.kind != HALT_NONE;
    const uint64_t stall_ms = find_current_stall_ms(status);
    if (is_halted && (halt == NULL || !halt->is_ongoing)) {
        halt = add_line(lines, LINE_HALT, NULL);
        halt->begin_ms = status->halt.wall_ms;
        halt->node = status->node;
        halt->why = status->halt.reason;
        halt->by = status->halt.by;
        halt->first = status->consensus_head.number + 1;
    }
    if (halt != NULL)
        halt->is_ongoing = is_halted;
    if (is_halted) {
        halt->end_ms = now_ms;
        halt->gap_ms = saturating_sub(now_ms, halt->begin_ms);
    }
    if (stall_ms == 0)
        return;
    struct history_line *stall = add_gap(lines, LINE_STALL, ongoing);
    stall->node = status->node;
    stall->begin_ms = saturating_sub(now_ms, stall_ms);
    stall->end_ms = now_ms;
    stall->gap_ms = stall_ms;
    stall->first = status->consensus_head.number + 1;
    stall->stall_count = 1;
    stall->is_ongoing = true;
    if (status->stall_ms == 0)
        keep_remainder(lines);
}

static void add_event(struct history_lines *lines, const cJSON *events, const cJSON *event)
{
    if (has_text(event, "kind", "stall"))
        add_stall(lines, event);
    else if (has_text(event, "kind", "sequencer_change"))
        add_change(lines, event);
    else if (has_text(event, "kind", "hole"))
        (void)add_line(lines, LINE_HOLE, event);
    else if (has_text(event, "kind", "hole_end"))
        end_hole(lines, event);
    else if (has_text(event, "kind", "operator"))
        add_request(lines, event);
    else if (has_text(event, "kind", "unsafe_head") && !is_copy(events, event))
        add_head_move(lines, event);
    else if (has_text(event, "kind", "order") && !is_copy(events, event))
        add_order(lines, event);
}

/* A gap is recorded at its end, but listed at its beginning. The sort is stable. */
static void sort_by_beginning(struct history_lines *lines)
{
    for (size_t i = 1; i < lines->count; i++) {
        const struct history_line line = lines->at[i];
        size_t at = i;
        for (; at > 0 && lines->at[at - 1].begin_ms > line.begin_ms; at--)
            lines->at[at] = lines->at[at - 1];
        lines->at[at] = line;
    }
}

bool history_make_lines(cJSON *events, const struct conductor_status *status, uint64_t now_ms,
                        struct history_lines *ret)
{
    const cJSON *event, *ongoing = NULL;
    const uint64_t head = status->consensus_head.number;
    *ret =
        (struct history_lines){.at = calloc((size_t)cJSON_GetArraySize(events) + LINES_FROM_STATUS, sizeof *ret->at)};
    if (ret->at == NULL)
        return false;
    cJSON_ArrayForEach(event, events)
    {
        if (!has_text(event, "kind", "stall") || !has_text(event, "subject", "ongoing")) {
            add_event(ret, events, event);
            continue;
        }
        if (merge_into_stall_end(event))
            continue;
        if (ongoing == NULL || head_of(ongoing) != head_of(event))
            ongoing = event;
        if (head_of(event) != head || find_current_stall_ms(status) == 0)
            add_stall_without_end(ret, event, ongoing);
    }
    add_present(ret, status, head_of(ongoing) == head ? ongoing : NULL, now_ms);
    sort_by_beginning(ret);
    return true;
}
