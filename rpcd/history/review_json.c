#include "rpcd/history/review_json.h"

#include "rpcd/status_reader/phrase.h"
#include "shared/base/min_max.h"

#include <cjson/cJSON.h>
#include <inttypes.h>
#include <string.h>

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

static void add_text(cJSON *object, const char *key, const char *text)
{
    (void)cJSON_AddItemToObject(object, key, text[0] != '\0' ? cJSON_CreateString(text) : cJSON_CreateNull());
}

static void add_number(cJSON *object, const char *key, uint64_t number)
{
    (void)cJSON_AddItemToObject(object, key, number != 0 ? cJSON_CreateNumber((double)number) : cJSON_CreateNull());
}

static cJSON *line_to_json(const struct history_line *l)
{
    char text[TEXT_MAX];
    cJSON *json = cJSON_CreateObject();
    describe(l, text);
    add_text(json, "kind", l->kind == LINE_MILESTONE ? l->cause : kind_names[l->kind]);
    add_text(json, "severity", find_severity(l));
    add_number(json, "begin_ms", l->begin_ms);
    add_number(json, "end_ms", l->is_ongoing ? 0 : l->end_ms);
    add_text(json, "node", l->node);
    add_text(json, "from", l->from);
    add_text(json, "to", l->kind == LINE_CHANGE ? l->node : "");
    add_text(json, "cause", l->cause);
    add_text(json, "why", l->why);
    add_text(json, "by", l->by);
    add_text(json, "reason", l->reason);
    add_number(json, "gap_ms", l->gap_ms);
    (void)cJSON_AddBoolToObject(json, "gap_estimated", l->is_estimated);
    (void)cJSON_AddNumberToObject(json, "stalls", (double)l->stall_count);
    add_number(json, "first_block", l->first);
    add_number(json, "last_block", l->last);
    (void)cJSON_AddBoolToObject(json, "blocks_lost", l->was_acknowledged);
    add_text(json, "text", text);
    return json;
}

static cJSON *missing_to_json(const struct missing_records *m)
{
    char text[TEXT_MAX] = "";
    cJSON *json = cJSON_CreateObject();
    phrase_add(text, sizeof text, "Missing records: %s %s.", m->node, m->why);
    if (m->before_ms != 0) {
        phrase_add(text, sizeof text, " Its oldest is from ");
        phrase_add_time(text, sizeof text, m->before_ms / 1000);
        phrase_add(text, sizeof text, ".");
    }
    add_text(json, "node", m->node);
    add_text(json, "why", m->why);
    add_number(json, "before_ms", m->before_ms);
    add_text(json, "text", text);
    return json;
}

/* Printing each item at once keeps a long history from taking many times its size in cJSON's nodes. */
static void put_json(struct text *out, const char *before, cJSON *json, size_t left_open)
{
    char *text = cJSON_PrintUnformatted(json);
    text_put(out, "%s", before);
    if (text != NULL)
        text_add(out, text, strlen(text) - left_open);
    else
        out->failed = true;
    cJSON_free(text);
    cJSON_Delete(json);
}

void review_put_json(const struct review *r, uint64_t max_lines, struct text *out)
{
    const size_t omitted = saturating_sub(r->lines.count, max_lines);
    cJSON *root = cJSON_CreateObject();
    (void)cJSON_AddNumberToObject(root, "since_ms", (double)r->period.since_ms);
    (void)cJSON_AddNumberToObject(root, "until_ms", (double)r->period.until_ms);
    (void)cJSON_AddNumberToObject(root, "records_since_ms", (double)r->coverage.begin_ms);
    add_text(root, "verdict", review_verdict_name(r->verdict));
    (void)cJSON_AddBoolToObject(root, "complete", r->is_complete);
    add_text(root, "text", r->text);
    (void)cJSON_AddNumberToObject(root, "omitted_lines", (double)omitted);
    put_json(out, "", root, strlen("}"));
    text_put(out, ",\"missing\":[");
    for (unsigned i = 0; i < r->coverage.missing_count; i++)
        put_json(out, i > 0 ? "," : "", missing_to_json(&r->coverage.missing[i]), 0);
    text_put(out, "],\"lines\":[");
    for (size_t i = omitted; i < r->lines.count; i++)
        put_json(out, i > omitted ? "," : "", line_to_json(&r->lines.at[i]), 0);
    text_put(out, "]}");
}
