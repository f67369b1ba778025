#include "rpcd/status_page/status_page.h"

#include "rpcd/findings/verdict.h"
#include "rpcd/status/events_json.h"
#include "rpcd/status_page/status_page_files.h"
#include "rpcd/status_reader/batcher_words.h"
#include "shared/base/clock.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static const struct file {
    const char *path, *type;
    const unsigned char *text;
} files[] = {
    {"/", "text/html; charset=utf-8", status_page_html},
    {"/page.css", "text/css; charset=utf-8", status_page_css},
    {"/page.js", "text/javascript; charset=utf-8", status_page_js},
};

static void serve_file(const struct file *file, struct http_request *req)
{
    const char *text = (const char *)file->text;
    http_request_add_header(req, "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "
                                 "img-src data:; connect-src 'self'; base-uri 'none'; form-action 'none'; "
                                 "frame-ancestors 'none'\r\n");
    http_request_add_header(req, "Referrer-Policy: no-referrer\r\n");
    http_request_add_header(req, "Vary: Accept\r\n");
    http_respond(req, 200, file->type, text, strlen(text));
}

static void put_finding(const struct doctor_finding *f, struct text *o)
{
    cJSON *json = f != NULL ? doctor_finding_to_json(f) : cJSON_CreateNull();
    char *text = cJSON_PrintUnformatted(json);
    if (text == NULL)
        o->failed = true;
    else
        text_add(o, text, strlen(text));
    free(text);
    cJSON_Delete(json);
}

static void put_findings(const struct doctor_report *report, struct text *o)
{
    const char *comma = "";
    text_put(o, ",\"next_step\":");
    put_finding(doctor_next_step(report), o);
    text_put(o, ",\"ahead\":[");
    for (const struct doctor_finding *f = report->findings; f < report->findings + report->count; f++) {
        if (!f->is_ahead)
            continue;
        text_put(o, "%s", comma);
        put_finding(f, o);
        comma = ",";
    }
    text_put(o, "]");
}

static void put_verdict(const struct conductor_status *s, const struct doctor_report *report,
                        const struct event_reader *events, struct text *o)
{
    struct verdict v;
    verdict_summarize(s, report, &v);
    text_put(o, ",\"level\":\"%s\",\"verdict\":", verdict_level_name(v.level));
    text_add_json(o, v.text);
    text_put(o, ",\"states\":[");
    FOR_EACH_MEMBER (m, s) {
        text_put(o, "%s", m > s->members ? "," : "");
        text_add_json(o, verdict_member_state(s, m).text);
    }
    text_put(o, "],\"state_codes\":[");
    FOR_EACH_MEMBER (m, s)
        text_put(o, "%s\"%s\"", m > s->members ? "," : "", verdict_member_state(s, m).code);
    text_put(o, "]");
    char batcher[BATCHER_LINE_SIZE];
    batcher_words_summarize(s, batcher);
    text_put(o, ",\"batcher\":");
    text_add_json(o, batcher);
    put_findings(report, o);
    text_put(o, ",\"display\":");
    display_put_json(s, report, v.level, events, o);
}

/* Writes the status together with its one-sentence verdict. The status is encoded and then decoded again, so that the
 * verdict is derived from exactly the JSON that conductorctl would get. */
void status_page_put_summary(const struct status *s, struct text *o)
{
    struct conductor_status decoded;
    text_put(o, "{\"time_ms\":%" PRIu64 ",\"status\":", clock_wall_ms());
    const size_t status_at = o->len;
    status_put_json(s, o);
    cJSON *json = o->failed ? NULL : cJSON_ParseWithLength(o->at + status_at, o->len - status_at);
    conductor_status_decode(json, &decoded);
    struct doctor_report *report = json != NULL ? doctor_check_status(&decoded) : NULL;
    if (report != NULL)
        put_verdict(&decoded, report, s->events, o);
    else
        o->failed = true;
    text_put(o, ",\"runbook_base_url\":");
    text_add_json(o, s->runbook_base_url != NULL ? s->runbook_base_url : "");
    free(report);
    cJSON_Delete(json);
}

/* Serves /status.json: the summary, the recent commits (commit_history.h), and the recent events in the format of
 * conductor_events. */
static void serve_status(const struct status *s, struct http_request *req)
{
    struct text o = {0};
    status_page_put_summary(s, &o);
    text_put(&o, ",\"commits\":");
    commit_history_put_json(&s->commits, NULL, &o);
    text_put(&o, ",\"events\":");
    events_put_json(s->events, s->config->server_id, NULL, PAGE_EVENTS_SHOWN, &o);
    text_put(&o, "}\n");
    text_respond(&o, req, "application/json");
}

static const struct file *find_file(const struct http_request *req)
{
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
        if (strcmp(http_request_path(req), files[i].path) == 0)
            return &files[i];
    return NULL;
}

bool status_page_is_wanted(const struct http_request *req)
{
    const char *accept = http_request_header(req, "accept");
    const struct file *file = find_file(req);
    if (strcmp(http_request_method(req), "GET") != 0)
        return false;
    /* Only browsers get the page at "/". Other clients get an empty answer, as from the Go op-conductor. */
    if (file == &files[0])
        return accept != NULL && strcasestr(accept, "text/html") != NULL;
    if (strcmp(http_request_path(req), EVENT_STREAM_PATH) == 0)
        return accept != NULL && strcasestr(accept, EVENT_STREAM_TYPE) != NULL;
    return file != NULL || strcmp(http_request_path(req), "/status.json") == 0;
}

void status_page_serve(const struct status *s, struct event_stream *stream, struct http_request *req)
{
    const struct file *file = find_file(req);
    http_request_add_header(req, "Cache-Control: no-store\r\n");
    http_request_add_header(req, "X-Content-Type-Options: nosniff\r\n");
    if (file != NULL)
        serve_file(file, req);
    else if (strcmp(http_request_path(req), EVENT_STREAM_PATH) == 0)
        event_stream_serve(stream, req);
    else
        serve_status(s, req);
}

bool status_page_wants_history(const struct http_request *req)
{
    return strcmp(http_request_method(req), "GET") == 0 && strcmp(http_request_path(req), "/history.json") == 0;
}
