/* Implements `conductorctl events`, which prints a conductor's events. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/event_position.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define FOLLOW_PERIOD_MS 300
#define RECONNECT_PERIOD_MS 1000
/* If an event repeats, a conductor records each of its first occurrences up to this number, and then only the 16th,
 * 32nd and so on. Those later events are therefore printed with their repeat count. */
#define REPEATS_RECORDED 8

static void format_duration(uint64_t us, char *ret, size_t size)
{
    if (us == 0)
        ret[0] = '\0';
    else if (us < 1000)
        snprintf(ret, size, "%" PRIu64 " us", us);
    else if (us < 1000000)
        snprintf(ret, size, "%.1f ms", (double)us / 1e3);
    else if (us < UINT64_C(120) * 1000000)
        snprintf(ret, size, "%.2f s", (double)us / 1e6);
    else if (us < UINT64_C(7200) * 1000000)
        snprintf(ret, size, "%" PRIu64 " min", us / 60000000);
    else
        snprintf(ret, size, "%.1f h", (double)us / 3.6e9);
}

void ctl_format_time(uint64_t wall_ms, char *ret, size_t size)
{
    const time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm;
    char day[64] = "";
    if (localtime_r(&seconds, &tm) != NULL)
        (void)strftime(day, sizeof day, "%Y-%m-%d %H:%M:%S", &tm);
    snprintf(ret, size, "%s.%03u", day, (unsigned)(wall_ms % 1000));
}

static void print_last_output(FILE *out, const char *lines)
{
    while (*lines != '\0') {
        size_t len = strcspn(lines, "\n");
        fprintf(out, "    | %.*s\n", (int)len, lines);
        lines += len;
        if (*lines == '\n')
            lines++;
    }
}

static void print_evidence(FILE *out, const cJSON *evidence, const char *key)
{
    const cJSON *block = field_get(evidence, key);
    if (cJSON_IsObject(block))
        fprintf(out, "    %s, %s: %" PRIu64 " %s\n", field_text(evidence, "kind"), key, field_number(block, "number"),
                field_text(block, "hash"));
}

/* Returns whether the event is about the commit permit, which changes at every start and stop of the sequencer. An
 * operator has nothing to do about it, so only the JSON output has these events. */
static bool is_about_commit_permit(const cJSON *event)
{
    const char *kind = field_text(event, "kind");
    return strcmp(strcmp(kind, "decision") == 0 ? field_text(event, "subject") : kind, "permit") == 0;
}

void ctl_print_member_event(FILE *out, const cJSON *event, int width)
{
    char when[CTL_TIME_SIZE], took[32];
    const char *kind = field_text(event, "kind");
    if (is_about_commit_permit(event))
        return;
    ctl_format_time(field_number(event, "time_ms"), when, sizeof when);
    /* The sentence about a gap already has its length. */
    const bool is_gap = strcmp(kind, "stall") == 0 || strcmp(kind, "sequencer_change") == 0;
    format_duration(is_gap ? 0 : field_number(event, "duration_us"), took, sizeof took);
    fprintf(out, "%s  ", when);
    if (width > 0)
        fprintf(out, "%-*s  ", width, field_text(event, "node"));
    fprintf(out, "%-16s %s%s%s%s", kind, field_text(event, "what"), took[0] != '\0' ? "  [" : "", took,
            took[0] != '\0' ? "]" : "");
    if (field_number(event, "repeats") > REPEATS_RECORDED)
        fprintf(out, "  (%" PRIu64 " times so far, not all are listed)", field_number(event, "repeats"));
    fprintf(out, "\n");
    print_evidence(out, field_get(event, "evidence"), "lost");
    print_evidence(out, field_get(event, "evidence"), "found");
    if (strcmp(kind, "process_down") == 0)
        print_last_output(out, field_lines(event, "detail"));
}

void ctl_print_event(FILE *out, const cJSON *event)
{
    ctl_print_member_event(out, event, 0);
}

void ctl_warn_of_lost_events(const struct ctl_request *req, const char *node, const cJSON *result)
{
    char when[CTL_TIME_SIZE];
    const cJSON *oldest = cJSON_GetArrayItem(field_get(result, "events"), 0);
    if (!req->has_since_time || field_number(oldest, "sequence") <= 1 ||
        field_number(oldest, "time_ms") <= req->since_ms)
        return;
    ctl_format_time(field_number(oldest, "time_ms"), when, sizeof when);
    fprintf(stderr, "conductorctl: %s no longer has its events from before %s. conductorctl history reaches further\n",
            node, when);
}

void ctl_hint_earlier_events(const struct ctl_request *req, uint64_t limit)
{
    /* A script may read both outputs of --json as one. */
    if (req->is_json && !req->has_since_time)
        return;
    (void)fflush(stdout);
    fprintf(stderr, "conductorctl: only the last %" PRIu64 " %s shown. %s\n", limit,
            limit == 1 ? "event is" : "events are",
            req->has_since_time ? "Leave out --limit to see all"
                                : "Use --since 12h for more, or conductorctl history for stalls and failovers");
}

/* Returns how many events of the first answer precede those that --since and --limit select. *ret_is_cut
 * tells whether the limit leaves out earlier events. */
static uint64_t count_skipped(const struct ctl_request *req, const cJSON *result, bool *ret_is_cut)
{
    const cJSON *event, *events = field_get(result, "events");
    const uint64_t count = (uint64_t)cJSON_GetArraySize(events);
    const uint64_t first = field_number(cJSON_GetArrayItem(events, 0), "sequence");
    uint64_t skipped = 0;
    if (!req->has_since_time) {
        *ret_is_cut = req->since == NULL && first > 1;
        if (req->since != NULL && first > 1 && first - 1 > strtoull(req->since, NULL, 10) && !req->is_json)
            fprintf(stderr, "conductorctl: the events before number %" PRIu64 " are no longer kept\n", first);
        return 0;
    }
    ctl_warn_of_lost_events(req, field_text(result, "node"), result);
    cJSON_ArrayForEach(event, events)
    {
        if (field_number(event, "time_ms") >= req->since_ms)
            break;
        skipped++;
    }
    const uint64_t limit = req->limit != NULL ? strtoull(req->limit, NULL, 10) : UINT64_MAX;
    *ret_is_cut = count - skipped > limit;
    return *ret_is_cut ? count - limit : skipped;
}

/* Prints the events in one result of conductor_events. Returns whether more events are available immediately. */
static bool show(const struct ctl_request *req, const cJSON *result, struct event_position *p)
{
    const cJSON *event;
    bool is_cut = false;
    const uint64_t skipped = p->is_known ? 0 : count_skipped(req, result, &is_cut);
    uint64_t index = 0;
    const enum events_progress verdict = event_position_advance(p, result);
    if (verdict == EVENTS_ASK_AGAIN)
        return true;
    cJSON_ArrayForEach(event, field_get(result, "events"))
    {
        if (index++ < skipped)
            continue;
        if (req->is_json)
            ctl_print_json_line(event);
        else
            ctl_print_event(stdout, event);
    }
    if (is_cut && !req->is_follow)
        ctl_hint_earlier_events(req, index - skipped);
    return verdict == EVENTS_MORE;
}

static void on_interrupt(int number)
{
    (void)number;
    _exit(CTL_OK);
}

void ctl_exit_on_interrupt(void)
{
    (void)signal(SIGINT, on_interrupt);
    (void)signal(SIGTERM, on_interrupt);
}

int ctl_events(const struct ctl_request *req)
{
    struct event_position p = {0};
    bool is_lost = false;
    if (req->is_follow)
        ctl_exit_on_interrupt();
    for (;;) {
        char params[96];
        cJSON *result = NULL;
        if (p.is_known)
            snprintf(params, sizeof params, "[%" PRIu64 "," EVENT_PAGE_LIMIT "]", p.last);
        else if (req->has_since_time)
            snprintf(params, sizeof params, "[null," EVENT_PAGE_LIMIT "]");
        else if (req->since != NULL)
            snprintf(params, sizeof params, "[%.20s,%.20s]", req->since,
                     req->limit != NULL ? req->limit : EVENT_PAGE_LIMIT);
        else
            snprintf(params, sizeof params, "[null,%.20s]", req->limit != NULL ? req->limit : "null");
        int code = ctl_poll_call(req, params, req->is_follow && p.is_known, &is_lost, &result);
        if (code != CTL_OK)
            return code;
        bool has_more = !is_lost && show(req, result, &p);
        cJSON_Delete(result);
        if (ctl_flush() != CTL_OK)
            return CTL_REFUSED;
        if (has_more && req->since != NULL && req->limit == NULL)
            continue;
        if (has_more && !req->is_follow && !req->is_json)
            fprintf(stderr, "conductorctl: later events are left out. Continue with --since %" PRIu64 "\n", p.last);
        if (!req->is_follow)
            return CTL_OK;
        ctl_sleep_ms(is_lost ? RECONNECT_PERIOD_MS : FOLLOW_PERIOD_MS);
    }
}
