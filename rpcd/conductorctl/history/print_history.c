#include "rpcd/conductorctl/history/print_history.h"

#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/terminal.h"
#include "rpcd/status_reader/phrase.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#define TEXT_MAX 1536
/* The width of the time and the kind, below which a long line is not continued. */
#define INDENT 18

static const char *const kind_names[LINE_KIND_COUNT] = {
    [LINE_CHANGE] = "change", [LINE_STALL] = "stall",   [LINE_HOLE] = "hole",      [LINE_REWIND] = "rewind",
    [LINE_HALT] = "halt",     [LINE_MANUAL] = "manual", [LINE_CONTROL] = "control"};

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
        phrase_add(text, TEXT_MAX, "%s ", l->was_acknowledged ? "LOST" : "discarded");
        phrase_add_blocks(text, TEXT_MAX, l->first, l->last);
        if (!l->was_acknowledged)
            phrase_add(text, TEXT_MAX, ", which no user had seen");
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
    else if (l->kind == LINE_CHANGE && l->stall_count > 0)
        phrase_add(text, TEXT_MAX, " (stall)");
    if (l->why[0] != '\0')
        phrase_add(text, TEXT_MAX, ": %s", l->why);
    if (l->by[0] != '\0')
        phrase_add(text, TEXT_MAX, "; by %s", l->by);
}

/* ---- text ---- */

struct time_text {
    char day[32], second[16], zone[16];
};

static struct time_text format_time(uint64_t wall_ms)
{
    const time_t seconds = (time_t)(wall_ms / 1000);
    struct time_text ret = {0};
    struct tm tm;
    if (localtime_r(&seconds, &tm) == NULL)
        return ret;
    (void)strftime(ret.day, sizeof ret.day, "%Y-%m-%d", &tm);
    (void)strftime(ret.second, sizeof ret.second, "%H:%M:%S", &tm);
    (void)strftime(ret.zone, sizeof ret.zone, "%Z", &tm);
    return ret;
}

static void print_lines(FILE *out, struct terminal t, const struct review_input *in)
{
    struct time_text shown = {0};
    for (const struct history_line *l = in->lines->at; l < in->lines->at + in->lines->count; l++) {
        char text[TEXT_MAX];
        if (l->end_ms < in->since_ms)
            continue;
        const struct time_text when = format_time(l->begin_ms);
        if (strcmp(when.day, shown.day) != 0 || strcmp(when.zone, shown.zone) != 0)
            fprintf(out, "%s (%s)\n", when.day, when.zone);
        shown = when;
        describe(l, text);
        terminal_printf(out, t, INDENT, "%s  %-7s %s\n", when.second, kind_names[l->kind], text);
    }
    if (shown.day[0] != '\0')
        fprintf(out, "\n");
}

void history_print_text(FILE *out, const struct review_input *in, const struct review *review)
{
    const struct terminal t = terminal_measure(out, false);
    const struct time_text since = format_time(in->since_ms), begin = format_time(review->begin_ms);
    print_lines(out, t, in);
    for (const struct missing_records *m = review->missing; m < review->missing + review->missing_count; m++) {
        const struct time_text oldest = format_time(m->before_ms);
        if (m->before_ms != 0)
            terminal_printf(out, t, 2, "Missing records: %s %s. Its oldest is from %s %s.\n", m->node, m->why,
                            oldest.day, oldest.second);
        else
            terminal_printf(out, t, 2, "Missing records: %s %s.\n", m->node, m->why);
    }
    if (review->begin_ms > in->since_ms)
        terminal_printf(out, t, 0, "The records do not reach back to %s %s.\n", since.day, since.second);
    terminal_printf(out, t, 0, "Since %s %s %s: %s\n", begin.day, begin.second, begin.zone, review->text);
}

/* ---- JSON ---- */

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
    add_text(json, "kind", kind_names[l->kind]);
    add_number(json, "begin_ms", l->begin_ms);
    add_number(json, "end_ms", l->is_ongoing ? 0 : l->end_ms);
    add_text(json, "node", l->node);
    add_text(json, "from", l->from);
    add_text(json, "to", l->kind == LINE_CHANGE ? l->node : "");
    add_text(json, "cause", l->cause);
    add_text(json, "why", l->why);
    add_text(json, "by", l->by);
    add_number(json, "gap_ms", l->gap_ms);
    (void)cJSON_AddBoolToObject(json, "gap_estimated", l->is_estimated);
    (void)cJSON_AddNumberToObject(json, "stalls", (double)l->stall_count);
    add_number(json, "first_block", l->first);
    add_number(json, "last_block", l->last);
    (void)cJSON_AddBoolToObject(json, "blocks_lost", l->was_acknowledged);
    add_text(json, "text", text);
    return json;
}

void history_print_json(const struct review_input *in, const struct review *review)
{
    cJSON *root = cJSON_CreateObject();
    (void)cJSON_AddNumberToObject(root, "since_ms", (double)in->since_ms);
    (void)cJSON_AddNumberToObject(root, "records_since_ms", (double)review->begin_ms);
    add_text(root, "verdict", review_verdict_name(review->verdict));
    (void)cJSON_AddBoolToObject(root, "complete", review->is_complete);
    add_text(root, "text", review->text);
    cJSON *missing = cJSON_AddArrayToObject(root, "missing"), *lines = cJSON_AddArrayToObject(root, "lines");
    for (unsigned i = 0; i < review->missing_count && missing != NULL; i++) {
        cJSON *item = cJSON_CreateObject();
        add_text(item, "node", review->missing[i].node);
        add_text(item, "why", review->missing[i].why);
        add_number(item, "before_ms", review->missing[i].before_ms);
        (void)cJSON_AddItemToArray(missing, item);
    }
    for (size_t i = 0; i < in->lines->count && lines != NULL; i++)
        if (in->lines->at[i].end_ms >= in->since_ms)
            (void)cJSON_AddItemToArray(lines, line_to_json(&in->lines->at[i]));
    ctl_print_json_line(root);
    cJSON_Delete(root);
}
