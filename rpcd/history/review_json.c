#include "rpcd/history/review_json.h"

#include "rpcd/status_reader/phrase.h"
#include "shared/base/min_max.h"

#include <inttypes.h>

#define TEXT_MAX 1536

static const char *const kind_names[LINE_KIND_COUNT] = {
    [LINE_CHANGE] = "change", [LINE_STALL] = "stall",   [LINE_HOLE] = "hole",       [LINE_REWIND] = "rewind",
    [LINE_HALT] = "halt",     [LINE_MANUAL] = "manual", [LINE_CONTROL] = "control", [LINE_SAFE_STALL] = "safe_stall"};

static void describe_blocks(const struct history_line *l, char *text)
{
    switch (l->kind) {
    case LINE_CHANGE:
        if (l->from[0] != '\0')
            phrase_add(text, TEXT_MAX, "%s to %s at block %" PRIu64, l->from, l->node, l->first);
        else
            phrase_add(text, TEXT_MAX, "%s began at block %" PRIu64, l->node, l->first);
        break;
    case LINE_STALL:
    case LINE_HALT:
        if (l->stall_count > 1)
            phrase_add(text, TEXT_MAX, "%" PRIu64 " times from block %" PRIu64 " to %" PRIu64, l->stall_count, l->first,
                       l->last);
        else
            phrase_add(text, TEXT_MAX, "before block %" PRIu64, l->first);
        break;
    case LINE_HOLE:
        phrase_add(text, TEXT_MAX, "gossip probably skipped ");
        phrase_add_blocks(text, TEXT_MAX, l->first, l->last);
        break;
    case LINE_REWIND:
        phrase_add(text, TEXT_MAX, "%s %s", l->was_acknowledged ? "LOST" : "discarded",
                   l->is_upper_bound ? "some or all of " : "");
        phrase_add_blocks(text, TEXT_MAX, l->first, l->last);
        if (!l->was_acknowledged)
            phrase_add(text, TEXT_MAX, ", which no user had seen");
        break;
    case LINE_SAFE_STALL:
        phrase_add(text, TEXT_MAX, "the safe head stood at block %" PRIu64, l->first - 1);
        break;
    case LINE_MILESTONE:
        break;
    default:
        phrase_add(text, TEXT_MAX, "on %s", l->node);
    }
}

static void describe(const struct history_line *l, char text[TEXT_MAX])
{
    text[0] = '\0';
    describe_blocks(l, text);
    if (l->gap_ms != 0) {
        phrase_add(text, TEXT_MAX, ", %s ", l->stall_count > 1 ? "longest gap" : "gap");
        phrase_add_gap(text, TEXT_MAX, l->gap_ms, l->is_estimated);
    }
    if (l->is_ongoing)
        phrase_add(text, TEXT_MAX, " so far");
    else if (l->may_have_more)
        phrase_add(text, TEXT_MAX, ", and perhaps more like it within a minute");
    else if (l->kind == LINE_CHANGE && l->stall_count > 0)
        phrase_add(text, TEXT_MAX, " (stall)");
    if (l->why[0] != '\0')
        phrase_add(text, TEXT_MAX, "%s%s", text[0] != '\0' ? ": " : "", l->why);
    if (l->reason[0] != '\0')
        phrase_add(text, TEXT_MAX, " (%s)", l->reason);
    if (l->by[0] != '\0')
        phrase_add(text, TEXT_MAX, "; by %s", l->by);
    if (l->ended_by[0] != '\0')
        phrase_add(text, TEXT_MAX, "; ended by %s", l->ended_by);
}

static const char *find_severity(const struct history_line *l)
{
    if (l->was_acknowledged || (l->is_ongoing && l->kind != LINE_HALT))
        return "error";
    const bool is_routine = l->kind == LINE_MILESTONE || l->kind == LINE_CONTROL || l->kind == LINE_REWIND ||
                            (l->kind == LINE_CHANGE && l->stall_count == 0);
    return is_routine ? "ok" : "warning";
}

static void put_text(struct text *o, const char *key, const char *text)
{
    text_put(o, ",\"%s\":%s", key, text[0] != '\0' ? "" : "null");
    if (text[0] != '\0')
        text_add_json(o, text);
}

static void put_number(struct text *o, const char *key, uint64_t number)
{
    if (number != 0)
        text_put(o, ",\"%s\":%" PRIu64, key, number);
    else
        put_text(o, key, "");
}

static const char *format_bool(bool value)
{
    return value ? "true" : "false";
}

static void put_line(struct text *o, const struct history_line *l)
{
    char text[TEXT_MAX];
    describe(l, text);
    text_put(o, "{\"severity\":\"%s\"", find_severity(l));
    put_text(o, "kind", l->kind == LINE_MILESTONE ? l->cause : kind_names[l->kind]);
    put_number(o, "begin_ms", l->begin_ms);
    put_number(o, "end_ms", l->is_ongoing ? 0 : l->end_ms);
    put_text(o, "node", l->node);
    put_text(o, "from", l->from);
    put_text(o, "to", l->kind == LINE_CHANGE ? l->node : "");
    put_text(o, "cause", l->cause);
    put_text(o, "why", l->why);
    put_text(o, "by", l->by);
    put_text(o, "reason", l->reason);
    put_number(o, "gap_ms", l->gap_ms);
    text_put(o, ",\"gap_estimated\":%s,\"stalls\":%" PRIu64, format_bool(l->is_estimated), l->stall_count);
    put_number(o, "first_block", l->first);
    put_number(o, "last_block", l->last);
    text_put(o, ",\"blocks_lost\":%s", format_bool(l->was_acknowledged));
    put_text(o, "text", text);
    text_put(o, "}");
}

static void put_missing(struct text *o, const struct missing_records *m)
{
    char text[TEXT_MAX] = "";
    phrase_add(text, sizeof text, "Missing records: %s %s.", m->node, m->why);
    if (m->before_ms != 0) {
        phrase_add(text, sizeof text, " Its oldest is from ");
        phrase_add_time(text, sizeof text, m->before_ms / 1000);
        phrase_add(text, sizeof text, ".");
    }
    text_put(o, "{\"node\":");
    text_add_json(o, m->node);
    put_text(o, "why", m->why);
    put_number(o, "before_ms", m->before_ms);
    put_text(o, "text", text);
    text_put(o, "}");
}

void review_put_json(const struct review *r, uint64_t max_lines, struct text *out)
{
    const size_t omitted = saturating_sub(r->lines.count, max_lines);
    text_put(out, "{\"since_ms\":%" PRIu64 ",\"until_ms\":%" PRIu64 ",\"records_since_ms\":%" PRIu64,
             r->period.since_ms, r->period.until_ms, r->coverage.begin_ms);
    put_text(out, "verdict", review_verdict_name(r->verdict));
    text_put(out, ",\"complete\":%s", format_bool(r->is_complete));
    put_text(out, "text", r->text);
    text_put(out, ",\"omitted_lines\":%zu,\"missing\":[", omitted);
    for (unsigned i = 0; i < r->coverage.missing_count; i++) {
        text_put(out, "%s", i > 0 ? "," : "");
        put_missing(out, &r->coverage.missing[i]);
    }
    text_put(out, "],\"lines\":[");
    for (size_t i = omitted; i < r->lines.count; i++) {
        text_put(out, "%s", i > omitted ? "," : "");
        put_line(out, &r->lines.at[i]);
    }
    text_put(out, "]}");
}
