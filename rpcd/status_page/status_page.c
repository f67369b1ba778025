#include "rpcd/status_page/status_page.h"

#include "rpcd/findings/findings.h"
#include "rpcd/status/events_json.h"
#include "rpcd/status_page/status_page_files.h"
#include "rpcd/status_page/summary_line.h"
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

/* Takes `status`. doctor's checks read what conductorctl would get, so the two cannot disagree. */
static void put_next_step(cJSON *status, struct text *o)
{
    /* Not zeroed, so that only the findings in use take memory. */
    struct doctor_report *report = status != NULL ? malloc(sizeof *report) : NULL;
    const struct doctor_finding *next = NULL;
    if (report != NULL) {
        report->count = 0;
        doctor_judge_status(report, status);
        next = doctor_next_step(report);
    }
    o->failed |= report == NULL;
    if (next == NULL) {
        text_put(o, ",\"next_step\":null");
    } else {
        text_put(o,
                 ",\"next_step\":{\"severity\":\"%s\",\"check\":\"%s\",\"text\":", doctor_severity_name(next->severity),
                 next->check);
        text_add_json(o, next->text);
        text_put(o, ",\"fix\":");
        text_add_json(o, next->fix);
        text_put(o, "}");
    }
    free(report);
    cJSON_Delete(status);
}

void page_put_summary(const struct status *s, struct text *o)
{
    struct page_consensus c;
    struct page_supervisor supervisor;
    struct verdict v;
    bool has_consensus = status_read_consensus(s, &c);
    bool has_supervisor = status_read_supervisor(s, &supervisor);
    summary_judge(has_consensus ? &c : NULL, has_supervisor ? &supervisor : NULL, &v);
    text_put(o, "{\"time_ms\":%" PRIu64 ",\"level\":\"%s\",\"verdict\":", clock_wall_ms(), verdict_level_name(v.level));
    text_add_json(o, v.text);
    text_put(o, ",\"states\":[");
    for (uint64_t i = 0; i < c.server_count; i++)
        text_put(o, "%s\"%s\"", i > 0 ? "," : "", summary_member_state(&c, &c.servers[i]));
    text_put(o, "],\"status\":");
    const size_t status_at = o->len;
    status_put_json(s, o);
    if (!o->failed)
        put_next_step(cJSON_ParseWithLength(o->at + status_at, o->len - status_at), o);
}

/* Answers the summary, with commits (see commit_history.h) and events (as conductor_events). */
static void serve_status(const struct status *s, struct http_request *req)
{
    struct text o = {0};
    page_put_summary(s, &o);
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

bool page_is_wanted(const struct http_request *req)
{
    const char *accept = http_request_header(req, "accept");
    const struct file *file = find_file(req);
    if (strcmp(http_request_method(req), "GET") != 0)
        return false;
    /* Other clients get an empty answer to GET /, as from the Go op-conductor. */
    if (file == &files[0])
        return accept != NULL && strcasestr(accept, "text/html") != NULL;
    if (strcmp(http_request_path(req), EVENT_STREAM_PATH) == 0)
        return accept != NULL && strcasestr(accept, EVENT_STREAM_TYPE) != NULL;
    return file != NULL || strcmp(http_request_path(req), "/status.json") == 0;
}

void page_serve(const struct status *s, struct event_stream *stream, struct http_request *req)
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
