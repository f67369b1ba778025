/* conductorctl history reads the history of every member, and says whether a period was harmless. */
#include "rpcd/conductorctl/cluster/cluster.h"
#include "rpcd/conductorctl/cluster/merge_events.h"
#include "rpcd/conductorctl/event_position.h"
#include "rpcd/conductorctl/history/print_history.h"
#include "shared/base/clock.h"

#include <stdlib.h>

#define DEFAULT_PERIOD_MS (UINT64_C(24) * 3600 * 1000)
/* A full history has several hundred kilobytes, which may have to cross a slow link. */
#define TIMEOUT_MS 10000L

static struct member_records read_records(const struct survey *s, unsigned node)
{
    const struct call *call = &s->calls[node];
    const cJSON *oldest = cJSON_GetArrayItem(field_get(call->result, "events"), 0);
    struct member_records records = {
        .node = s->names[node],
        .begin_ms = field_number(oldest, "time_ms"),
        .is_first_start = field_number(oldest, "sequence") == 1 && field_number(oldest, "code") == 1,
        .is_replica = member_find(s->status, s->names[node])->is_replica,
    };
    if (call->failure == CALL_UNKNOWN_METHOD)
        records.problem = "runs an earlier release, which keeps no history";
    else if (call->failure == CALL_REFUSED)
        records.problem = "refused to show them";
    else if (call->failure != CALL_SUCCEEDED)
        records.problem = "could not be reached";
    else if (oldest == NULL)
        records.problem = "keeps no history";
    return records;
}

static int print_history(const struct ctl_request *req, const struct survey *s)
{
    struct member_records members[CLUSTER_NODES_MAX];
    cJSON *lists[CLUSTER_NODES_MAX] = {0};
    struct history_lines lines = {0};
    struct review review;
    const uint64_t now_ms = clock_wall_ms();
    int code = CTL_OK;
    for (unsigned i = 0; i < s->count; i++) {
        members[i] = read_records(s, i);
        lists[i] = cJSON_GetObjectItemCaseSensitive(s->calls[i].result, "events");
    }
    cJSON *events = merge_events(lists, s->names, s->count);
    if (events == NULL || !history_make_lines(events, s->status, now_ms, &lines)) {
        fprintf(stderr, "conductorctl: out of memory\n");
        code = CTL_REFUSED;
        goto out;
    }
    const struct review_input in = {.lines = &lines,
                                    .members = members,
                                    .member_count = s->count,
                                    .since_ms = req->since != NULL ? req->since_ms : now_ms - DEFAULT_PERIOD_MS,
                                    .knows_members = member_find(s->status, s->status->node)->exists,
                                    .is_shadowing = s->status->shadow.mode != SHADOW_OFF};
    review_make(&in, &review);
    if (req->is_json)
        history_print_json(&in, &review);
    else
        history_print_text(stdout, &in, &review);
out:
    free(lines.at);
    cJSON_Delete(events);
    return code;
}

int ctl_history(const struct ctl_request *req)
{
    struct survey s;
    int code = survey_begin(stderr, req, &s);
    if (code != CTL_OK)
        return code;
    survey_ask_all(&s, req->method, "[null," EVENT_PAGE_LIMIT "]", TIMEOUT_MS);
    for (unsigned i = 0; i < s.count; i++)
        if (s.calls[i].failure == CALL_REFUSED)
            fprintf(stderr, "conductorctl: %s: %s\n", s.names[i], s.calls[i].problem);
    code = print_history(req, &s);
    survey_end(&s);
    return code;
}
