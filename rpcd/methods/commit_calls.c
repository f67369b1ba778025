#include "rpcd/methods/commit_calls.h"

#include "rpcd/commit/commit_decisions.h"
#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/commit_error_response.h"
#include "rpcd/methods/decode_payload.h"
#include "rpcd/methods/methods.h"
#include "rpcd/metrics/call_metrics.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/payload/size_limits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define COMMITS_MAX 64
/* How long after a commit's deadline rpcd still waits for consensus before it frees the payload. The supervisor
 * replaces a hung consensus process much sooner. */
#define ANSWER_MAX_NS UINT64_C(60000000000)
#define REFUSAL_NOTICE_MS 100
#define MS UINT64_C(1000000)
/* The size of the parent beacon block root, which precedes the payload in an SSZ envelope. */
#define SSZ_ENVELOPE_ROOT_BYTES 32

struct commit {
    struct commit *next, **link; /* `link` is the address of the list pointer that points to this commit. */
    struct commits *all;
    /* The waiting caller is either a JSON-RPC `call` or a `binary` (SSZ) request. Both are NULL once the caller has
     * been answered. */
    struct rpc_call *call;
    struct http_request *binary;
    struct commit_record record;
    struct pending_commit state;
    struct commit_stamps stamps;
    uint64_t sent_ns;
};

struct commits {
    struct rpcd *app;
    struct commit *list;
    uint32_t count, held_count;
    uv_timer_t timer;
    uint64_t memfd_bytes;
    struct recent_commits recent;
    uint64_t next_notice_ms; /* The supervisor is told of no further refusal until then. */
};

struct commits *commits_new(struct rpcd *app)
{
    struct commits *cs = calloc(1, sizeof *cs);
    if (cs == NULL)
        return NULL;
    cs->app = app;
    uv_timer_init(&app->loop, &cs->timer);
    cs->timer.data = cs;
    return cs;
}

uint32_t commits_held_count(const struct commits *cs)
{
    return cs->held_count;
}

uint32_t commits_sent_count(const struct commits *cs)
{
    return cs->count - cs->held_count;
}

/* ---- answers to the caller ---- */

void commit_note_refusal(struct rpcd *app, enum commit_refusal refusal)
{
    const uint64_t now_ms = clock_mono_ms();
    if (now_ms < app->commits->next_notice_ms)
        return;
    app->commits->next_notice_ms = now_ms + REFUSAL_NOTICE_MS;
    channels_notify_supervisor(app->channels, MSG_COMMIT_REFUSED, &(struct msg_commit_refused){refusal});
}

static enum commit_refusal refusal_of(int rc)
{
    switch (rc) {
    case OC_ERANGE:
        return COMMIT_REFUSAL_TOO_LARGE;
    case OC_EVERSION:
        return COMMIT_REFUSAL_LEVEL;
    case OC_EFULL:
        return COMMIT_REFUSAL_OVERLOAD;
    default:
        return COMMIT_REFUSAL_UNREADABLE;
    }
}

void commit_note_unreadable(struct rpcd *app, const struct http_request *req, int rc, const char *reason)
{
    char from[64] = "";
    commit_note_refusal(app, refusal_of(rc));
    if (req != NULL)
        http_request_peer(req, from, sizeof from);
    failed_commits_add_unreadable(&app->status.failed_commits, from, reason, clock_mono_ms());
}

static void release(struct commit *c)
{
    struct commits *cs = c->all;
    commit_body_release(&c->record, channels_ring(cs->app->channels), &cs->memfd_bytes);
    *c->link = c->next;
    if (c->next != NULL)
        c->next->link = c->link;
    cs->count--;
    if (!c->state.is_sent)
        cs->held_count--;
    free(c);
}

static void answer(struct commit *c, int rc, const char *text)
{
    struct rpc_call *call = c->call;
    struct http_request *binary = c->binary;
    struct rpcd *app = c->all->app;
    const uint64_t now_ns = clock_mono_ns();
    if (!commit_note_answer(&c->state, &c->all->recent, rc, now_ns))
        return;
    c->call = NULL;
    c->binary = NULL;
    uint64_t took_ns = now_ns - c->stamps.first_byte;
    metrics_count_commit(app->metrics, rc == 0, binary != NULL, took_ns, c->record.len);
    commit_history_add(&app->status.commits, c->record.block.number, clock_wall_ms(), took_ns / 1000, rc == 0);
    if (rc == OC_EVERSION) /* The cluster's feature level is too low for this payload's format. */
        commit_note_unreadable(app, call != NULL ? rpc_call_request(call) : binary, rc, text);
    else if (rc != 0)
        failed_commits_add(&app->status.failed_commits, &c->record.block, text, clock_mono_ms());
    if (call != NULL && rc == 0)
        rpc_reply_null(call);
    else if (call != NULL)
        refuse_commit(call, rc, "failed to apply payload envelope: ", text);
    else if (rc == 0)
        http_respond(binary, 200, NULL, NULL, 0);
    else
        http_respond_text(binary, 500, text);
}

/* Answers the caller and frees the commit. This must not be called while consensus may still read the payload. */
static void finish(struct commit *c, int rc, const char *text)
{
    answer(c, rc, text);
    release(c);
}

static bool is_caller_gone(const struct commit *c)
{
    const struct http_request *req = c->call != NULL ? rpc_call_request(c->call) : c->binary;
    return req == NULL || http_request_client_closed(req);
}

/* ---- holding, and sending to consensus ---- */

/* Returns `page`, or NULL if the shared page of consensus is stale. */
static const struct page_consensus *read_leadership(const struct commits *cs, struct page_consensus *page)
{
    return status_read_leadership(&cs->app->status, page) ? page : NULL;
}

static void on_result(void *ctx, int rc, const void *body, int *fd);

/* Tries to send the commit to consensus, and returns whether that worked. If not, the commit keeps waiting for another
 * attempt. */
static bool send_commit(struct commit *c, uint64_t now_ns)
{
    struct commits *cs = c->all;
    struct msg_commit msg = {
        .offset = c->record.offset,
        .len = c->record.len,
        .deadline_mono_ns = c->state.deadline_ns,
        .block = c->record.block,
        .stamps = c->stamps,
    };
    int rc = channels_request(cs->app->channels, ROLE_CONSENSUS, MSG_COMMIT, &msg, c->record.fd,
                              c->state.deadline_ns + ANSWER_MAX_NS, on_result, c);
    if (rc < 0)
        return false;
    commit_note_sent(&c->state);
    c->sent_ns = now_ns;
    cs->held_count--;
    return true;
}

/* Handles a commit that is not yet sent: sends it to consensus, refuses it, or keeps it waiting for a leader. A refusal
 * frees `c`. */
static void advance_commit(struct commit *c, const struct page_consensus *consensus, uint64_t now_ns)
{
    const struct rpcd *app = c->all->app;
    struct commit_facts facts = {.consensus = consensus,
                                 .self_id = app->config.common.server_id,
                                 .can_send = channels_have_consensus(app->channels),
                                 .is_caller_gone = is_caller_gone(c)};
    struct commit_decision decision = commit_decide_held(&c->state, &facts, now_ns);
    if (decision.action == COMMIT_SEND && !send_commit(c, now_ns)) {
        facts.can_send = false;
        decision = commit_decide_held(&c->state, &facts, now_ns);
    }
    if (decision.action == COMMIT_ANSWER)
        finish(c, decision.rc, decision.text);
}

static void on_timer(uv_timer_t *timer);

static void set_timer(struct commits *cs)
{
    uint64_t delay_ms = UINT64_MAX;
    uint64_t now_ns = clock_mono_ns();
    for (const struct commit *c = cs->list; c != NULL; c = c->next) {
        uint64_t left_ms = c->state.deadline_ns > now_ns ? (c->state.deadline_ns - now_ns) / MS + 1 : 1;
        if (!c->state.is_answered && left_ms < delay_ms)
            delay_ms = left_ms;
    }
    if (cs->held_count > 0 && delay_ms > COMMIT_HOLD_PERIOD_MS)
        delay_ms = COMMIT_HOLD_PERIOD_MS;
    if (delay_ms == UINT64_MAX)
        uv_timer_stop(&cs->timer);
    else
        uv_timer_start(&cs->timer, on_timer, delay_ms, 0);
}

void commits_wake(struct commits *cs)
{
    struct page_consensus page;
    uint64_t now_ns = clock_mono_ns();
    for (struct commit *c = cs->list, *next; c != NULL; c = next) {
        next = c->next;
        if (!c->state.is_sent) {
            advance_commit(c, read_leadership(cs, &page), now_ns);
            continue;
        }
        const struct commit_decision decision = commit_decide_sent(&c->state, now_ns);
        if (decision.action == COMMIT_ANSWER)
            answer(c, decision.rc, decision.text);
    }
    set_timer(cs);
}

static void on_timer(uv_timer_t *timer)
{
    commits_wake(timer->data);
}

static void on_result(void *ctx, int rc, const void *body, int *fd)
{
    struct commit *c = ctx;
    struct commits *cs = c->all;
    struct msg_commit_result result = {.rc = rc};
    uint64_t now_ns = clock_mono_ns();
    (void)fd;
    if (rc == 0)
        memcpy(&result, body, sizeof result);
    result.text[sizeof result.text - 1] = '\0';
    if (rc == 0 && result.rc == 0)
        metrics_count_commit_stages(cs->app->metrics, &result.stamps, c->sent_ns, now_ns);
    const struct commit_decision decision = commit_decide_result(&c->state, result.rc, result.text, now_ns);
    if (decision.action == COMMIT_ANSWER)
        finish(c, decision.rc, decision.text);
    else
        cs->held_count++;
    set_timer(cs);
}

/* ---- incoming commits ---- */

static struct commit *commit_new(struct commits *cs, const struct http_request *req, const struct commit_record *record,
                                 uint64_t parsed_ns)
{
    const struct config_rpcd *config = &cs->app->config;
    struct commit *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    c->all = cs;
    c->record = *record;
    c->stamps.first_byte = http_request_first_byte_ns(req);
    c->stamps.body_complete = http_request_complete_ns(req);
    c->stamps.parsed = parsed_ns;
    const struct commit_arrival arrival = {.block = record->block,
                                           .first_byte_ns = c->stamps.first_byte,
                                           .timeout_ms = config->commit_timeout_ms,
                                           .hold_ms = config->commit_hold_ms};
    commit_begin(&c->state, &cs->recent, &arrival, parsed_ns);
    c->link = &cs->list;
    c->next = cs->list;
    if (c->next != NULL)
        c->next->link = &c->next;
    cs->list = c;
    cs->count++;
    cs->held_count++;
    return c;
}

/* Creates a commit that waits to be sent to consensus, and that takes ownership of `record`. On failure, releases the
 * record, writes the error message to `text`, and returns NULL. */
static struct commit *admit_commit(struct commits *cs, const struct http_request *req, struct commit_record *record,
                                   char *text, size_t text_size)
{
    struct commit *c = cs->count < COMMITS_MAX ? commit_new(cs, req, record, clock_mono_ns()) : NULL;
    if (c == NULL) {
        commit_body_release(record, channels_ring(cs->app->channels), &cs->memfd_bytes);
        snprintf(text, text_size, "%s", cs->count < COMMITS_MAX ? "out of memory" : "too many commits at once");
    }
    return c;
}

static void start(struct commit *c)
{
    struct commits *cs = c->all;
    struct page_consensus page;
    const struct page_consensus *consensus = read_leadership(cs, &page);
    if (commit_decide_notice(&cs->recent, consensus, c->stamps.parsed))
        channels_notify_supervisor(cs->app->channels, MSG_FOLLOWER_COMMIT, &(struct msg_empty){0});
    metrics_count_commit_parsed(cs->app->metrics, c->stamps.parsed - c->stamps.body_complete);
    advance_commit(c, consensus, clock_mono_ns());
    set_timer(cs);
}

/* The state of a JSON-RPC commit while its payload is being decoded. */
struct json_commit {
    struct rpc_call *call;
    struct json_span payload;
    /* The request was not fully parsed, and the end of `payload` is only a guess (jsonrpc_peek_commit). A syntax error
     * may therefore only mean that the guess was wrong. */
    bool is_guess;
    struct commit_record record;
    int rc;
    char text[512];
};

static void handle_decoded(struct json_commit *j)
{
    struct rpc_call *call = j->call;
    if (j->rc == OC_ESYNTAX && j->is_guess) {
        rpc_serve_with_full_parse(call);
        return;
    }
    struct commit *c = NULL;
    if (j->rc == 0)
        c = admit_commit(call->app->commits, rpc_call_request(call), &j->record, j->text, sizeof j->text);
    if (c == NULL) {
        commit_note_unreadable(call->app, rpc_call_request(call), j->rc != 0 ? j->rc : OC_EFULL, j->text);
        refuse_commit(call, j->rc != 0 ? j->rc : OC_EFULL, "", j->text);
        return;
    }
    c->call = call;
    start(c);
}

static void decode_in_thread(void *ctx)
{
    struct json_commit *j = ctx;
    j->rc = commit_body_read_reserved(&j->record, j->payload.at, j->payload.len, j->text, sizeof j->text);
}

static void on_decoded_in_thread(void *ctx)
{
    struct json_commit *j = ctx;
    commit_body_trim_reservation(&j->record, j->payload.len, &j->call->app->commits->memfd_bytes);
    handle_decoded(j);
    free(j);
}

static void decode_and_start(struct rpc_call *call, struct json_span payload, bool is_guess)
{
    struct rpcd *app = call->app;
    uint64_t *memfd_bytes = &app->commits->memfd_bytes;
    struct json_commit j = {.call = call, .payload = payload, .is_guess = is_guess};
    struct json_commit *for_thread = payload.len > CLIENT_QUEUE_COMMIT_LOOP_MAX_BYTES ? malloc(sizeof j) : NULL;
    if (for_thread != NULL)
        j.rc = commit_body_reserve(payload.len, memfd_bytes, j.text, sizeof j.text);
    else
        j.rc = commit_body_read(&j.record, payload.at, payload.len, false, channels_ring(app->channels), memfd_bytes,
                                j.text, sizeof j.text);
    if (for_thread == NULL || j.rc != 0) {
        free(for_thread);
        handle_decoded(&j);
        return;
    }
    *for_thread = j;
    client_queue_work(&app->client_queue, CLIENT_QUEUE_COMMITS, payload.len, decode_in_thread, on_decoded_in_thread,
                      for_thread);
}

void commit_try_fast_path(struct rpc_call *call, struct json_span payload)
{
    decode_and_start(call, payload, true);
}

void commit_payload(struct rpc_call *call)
{
    decode_and_start(call, call->args.value[0], false);
}

/* Returns whether `type` is the content type with which op-node sends SSZ commits. Requiring this type keeps foreign
 * web pages from submitting blocks. A browser sends this type to another origin only after a CORS preflight, whereas it
 * sends a body without a type directly. */
static bool is_octet_stream(const char *type)
{
    static const char wanted[] = "application/octet-stream";
    size_t len = type == NULL ? 0 : strcspn(type, "; \t");
    return len == sizeof wanted - 1 && strncasecmp(type, wanted, len) == 0;
}

static void refuse_binary(struct rpcd *app, struct http_request *req, int status, const char *text)
{
    char reason[TEXT_SIZE];
    snprintf(reason, sizeof reason, "%.*s", (int)strcspn(text, "\n"), text);
    commit_note_unreadable(app, req, status == 413 ? OC_ERANGE : OC_ESYNTAX, reason);
    http_respond_text(req, status, text);
}

void commit_binary(struct rpcd *app, struct http_request *req)
{
    struct commits *cs = app->commits;
    struct commit_record record;
    struct commit *c;
    char text[512];
    size_t len;
    const char *body = http_request_body(req, &len);
    const char *type = http_request_header(req, "content-type");
    if (strcmp(http_request_method(req), "POST") != 0) {
        http_request_add_header(req, "Allow: POST\r\n");
        http_respond_text(req, 405, "method not allowed\n");
    } else if (!is_octet_stream(type)) {
        refuse_binary(app, req, 415, "invalid content type, only application/octet-stream is supported\n");
    } else if (len == 0) {
        refuse_binary(app, req, 400, "empty payload\n");
    } else if (len > PAYLOAD_SSZ_MAX_BYTES + SSZ_ENVELOPE_ROOT_BYTES) {
        snprintf(text, sizeof text, "payload too large (%zu>%llu)\n", len,
                 (unsigned long long)PAYLOAD_SSZ_MAX_BYTES + SSZ_ENVELOPE_ROOT_BYTES);
        refuse_binary(app, req, 413, text);
    } else if (commit_body_read(&record, body, len, true, channels_ring(app->channels), &cs->memfd_bytes, text,
                                sizeof text) < 0 ||
               (c = admit_commit(cs, req, &record, text, sizeof text)) == NULL) {
        metrics_count_commit(app->metrics, false, true, clock_mono_ns() - http_request_first_byte_ns(req), len);
        refuse_binary(app, req, 500, text);
    } else {
        c->binary = req;
        start(c);
    }
}
