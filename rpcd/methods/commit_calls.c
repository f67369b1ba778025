#include "rpcd/methods/commit_calls.h"

#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/decode_payload.h"
#include "rpcd/methods/methods.h"
#include "rpcd/methods/refuse_commit.h"
#include "rpcd/metrics/call_metrics.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"
#include "shared/payload/size_limits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define COMMITS_MAX 64
/* rpcd holds a commit back while no leader is known, or while this node leads but cannot commit, as during a leadership
 * transfer. It checks at this interval whether held commits can be sent to consensus. */
#define HOLD_PERIOD_MS 2
/* The delay before a commit is sent again after a transient error from consensus. */
#define RETRY_NS UINT64_C(5000000)
/* How long after a commit's deadline rpcd still waits for consensus before it frees the payload. The supervisor
 * replaces a hung consensus process much sooner. */
#define ANSWER_MAX_NS UINT64_C(60000000000)
/* Some clients retry a refused commit in a busy loop. A retry counts as a repeat if it arrives within REPEAT_SOON_NS of
 * the refusal, which is sooner than op-node itself would retry. From the REPEATS_BEFORE_DELAY-th consecutive repeat on,
 * rpcd delays each repeat by REPEAT_DELAY_NS. */
#define REPEAT_SOON_NS UINT64_C(25000000)
#define REPEAT_DELAY_NS UINT64_C(250000000)
#define REPEATS_BEFORE_DELAY 8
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
    uint64_t deadline_ns, hold_until_ns, retry_ns;
    struct commit_stamps stamps;
    uint64_t sent_ns;
    bool is_sent;
    int last_rc; /* The transient error of the last attempt, or 0 if there was none or the channel closed. */
    char last_text[TEXT_SIZE];
};

struct commits {
    struct rpcd *app;
    struct commit *list;
    uint32_t count, held_count;
    uv_timer_t timer;
    uint64_t memfd_bytes;
    struct block_id refused; /* The block of the most recently refused commit. */
    uint64_t refused_ns;
    uint64_t notified_ns; /* When MSG_FOLLOWER_COMMIT was last sent. */
    unsigned repeats;     /* The number of consecutive immediate retries of the refused block. */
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

void commit_note_unreadable(struct rpcd *app, const struct http_request *req, const char *reason)
{
    char from[64] = "";
    if (req != NULL)
        http_request_peer(req, from, sizeof from);
    failed_commits_add_unreadable(&app->status.failed_commits, from, reason, clock_mono_ms());
}

static bool is_answered(const struct commit *c)
{
    return c->call == NULL && c->binary == NULL;
}

static void release(struct commit *c)
{
    struct commits *cs = c->all;
    commit_body_release(&c->record, channels_ring(cs->app->channels), &cs->memfd_bytes);
    *c->link = c->next;
    if (c->next != NULL)
        c->next->link = c->link;
    cs->count--;
    if (!c->is_sent)
        cs->held_count--;
    free(c);
}

static void answer(struct commit *c, int rc, const char *text)
{
    struct rpc_call *call = c->call;
    struct http_request *binary = c->binary;
    struct rpcd *app = c->all->app;
    if (is_answered(c))
        return;
    c->call = NULL;
    c->binary = NULL;
    uint64_t took_ns = clock_mono_ns() - c->stamps.first_byte;
    metrics_count_commit(app->metrics, rc == 0, binary != NULL, took_ns, c->record.len);
    commit_history_add(&app->status.commits, c->record.block.number, clock_wall_ms(), took_ns / 1000, rc == 0);
    if (rc != 0) {
        if (rc == OC_EVERSION) /* The cluster's feature level is too low for this payload's format. */
            commit_note_unreadable(app, call != NULL ? rpc_call_request(call) : binary, text);
        else
            failed_commits_add(&app->status.failed_commits, &c->record.block, text, clock_mono_ms());
        c->all->refused = c->record.block;
        c->all->refused_ns = clock_mono_ns();
    }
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

enum commit_action commit_choose_action(const struct page_consensus *consensus, bool has_channel, const char *self_id)
{
    if (consensus == NULL)
        return COMMIT_HOLD;
    if (consensus->state == RAFT_ROLE_STOPPED)
        return COMMIT_REFUSE_STOPPED;
    if (consensus->state == RAFT_ROLE_LEADER)
        return has_channel && consensus->leader_ready != 0 && consensus->transferring == 0 ? COMMIT_SEND : COMMIT_HOLD;
    if (consensus->leader_id[0] != '\0' && strcmp(consensus->leader_id, self_id) != 0)
        return COMMIT_REFUSE_OTHER;
    return COMMIT_HOLD;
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
        .deadline_mono_ns = c->deadline_ns,
        .block = c->record.block,
        .stamps = c->stamps,
    };
    int rc = channels_request(cs->app->channels, ROLE_CONSENSUS, MSG_COMMIT, &msg, c->record.fd,
                              c->deadline_ns + ANSWER_MAX_NS, on_result, c);
    if (rc < 0)
        return false;
    c->is_sent = true;
    c->sent_ns = now_ns;
    cs->held_count--;
    return true;
}

/* Handles a commit that is not yet sent: sends it to consensus, refuses it, or keeps it waiting for a leader. A refusal
 * frees `c`. */
static void advance_commit(struct commit *c, uint64_t now_ns)
{
    struct commits *cs = c->all;
    struct page_consensus consensus;
    if (is_caller_gone(c)) {
        finish(c, OC_ECLOSED, "the caller disconnected");
        return;
    }
    if (now_ns < c->retry_ns)
        return;
    bool is_fresh = status_read_leadership(&cs->app->status, &consensus);
    switch (commit_choose_action(is_fresh ? &consensus : NULL, channels_have_consensus(cs->app->channels),
                                 cs->app->config.common.server_id)) {
    case COMMIT_REFUSE_OTHER:
        finish(c, OC_ENOTLEADER, err_text(c->last_rc == OC_ELOST ? OC_ELOST : OC_ENOTLEADER));
        return;
    case COMMIT_REFUSE_STOPPED:
        finish(c, OC_ESHUTDOWN, err_text(OC_ESHUTDOWN));
        return;
    case COMMIT_SEND:
        if (send_commit(c, now_ns))
            return;
        break;
    case COMMIT_HOLD:
        break;
    }
    if (now_ns < c->hold_until_ns && now_ns < c->deadline_ns)
        return;
    int rc = c->last_rc != 0 ? c->last_rc : OC_ENOTLEADER;
    if (is_fresh && consensus.transferring != 0)
        rc = OC_ETRANSFER;
    finish(c, rc, rc == c->last_rc && c->last_text[0] != '\0' ? c->last_text : err_text(rc));
}

static void on_timer(uv_timer_t *timer);

static void set_timer(struct commits *cs)
{
    uint64_t delay_ms = UINT64_MAX;
    uint64_t now_ns = clock_mono_ns();
    for (const struct commit *c = cs->list; c != NULL; c = c->next) {
        uint64_t left_ms = c->deadline_ns > now_ns ? (c->deadline_ns - now_ns) / MS + 1 : 1;
        if (!is_answered(c) && left_ms < delay_ms)
            delay_ms = left_ms;
    }
    if (cs->held_count > 0 && delay_ms > HOLD_PERIOD_MS)
        delay_ms = HOLD_PERIOD_MS;
    if (delay_ms == UINT64_MAX)
        uv_timer_stop(&cs->timer);
    else
        uv_timer_start(&cs->timer, on_timer, delay_ms, 0);
}

void commits_wake(struct commits *cs)
{
    uint64_t now_ns = clock_mono_ns();
    for (struct commit *c = cs->list, *next; c != NULL; c = next) {
        next = c->next;
        if (!c->is_sent)
            advance_commit(c, now_ns);
        else if (now_ns >= c->deadline_ns)
            answer(c, OC_EDEADLINE, "the payload was not committed before its deadline");
    }
    set_timer(cs);
}

static void on_timer(uv_timer_t *timer)
{
    commits_wake(timer->data);
}

/* Returns whether an error from consensus is transient, so that another attempt may succeed while the caller waits, for
 * example after an election. */
static bool is_retryable(int rc)
{
    return rc == OC_ECLOSED || rc == OC_ETRANSFER || rc == OC_ENOTLEADER || rc == OC_ELOST || rc == OC_EFULL ||
           rc == OC_ENOTYET;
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
    /* A block that consensus itself keeps putting off fails with that reason. Another attempt could end at the
     * deadline, and the caller would learn only of a timeout. */
    const uint64_t last_try_ns = result.rc == OC_ENOTYET ? c->hold_until_ns : c->deadline_ns;
    if (!is_answered(c) && is_retryable(result.rc) && now_ns < last_try_ns) {
        c->is_sent = false;
        cs->held_count++;
        c->last_rc = result.rc == OC_ECLOSED ? 0 : result.rc;
        memcpy(c->last_text, result.text, sizeof c->last_text);
        c->retry_ns = now_ns + RETRY_NS;
    } else {
        finish(c, result.rc, result.text[0] != '\0' ? result.text : err_text(result.rc));
    }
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
    c->deadline_ns = c->stamps.first_byte + config->commit_timeout_ms * MS;
    c->hold_until_ns = c->stamps.first_byte + config->commit_hold_ms * MS;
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

/* Tells the supervisor about a commit on a node that does not lead, because no admin call shows that a stopped
 * sequencer is still retrying one. */
static void note_follower_commit(struct commits *cs, uint64_t now_ns)
{
    struct page_consensus consensus;
    if (now_ns < cs->notified_ns + REPEAT_DELAY_NS)
        return;
    if (status_read_leadership(&cs->app->status, &consensus) && consensus.state == RAFT_ROLE_LEADER)
        return;
    channels_notify_supervisor(cs->app->channels, MSG_FOLLOWER_COMMIT, &(struct msg_empty){0});
    cs->notified_ns = now_ns;
}

static void start(struct commit *c)
{
    struct commits *cs = c->all;
    note_follower_commit(cs, c->stamps.parsed);
    metrics_count_commit_parsed(cs->app->metrics, c->stamps.parsed - c->stamps.body_complete);
    bool is_repeat =
        block_id_equal(&c->record.block, &cs->refused) && c->stamps.first_byte < cs->refused_ns + REPEAT_SOON_NS;
    if (!is_repeat)
        cs->repeats = 0;
    else if (cs->repeats < REPEATS_BEFORE_DELAY)
        cs->repeats++;
    if (cs->repeats == REPEATS_BEFORE_DELAY)
        c->retry_ns = min_u64(c->stamps.parsed + REPEAT_DELAY_NS, c->hold_until_ns);
    advance_commit(c, clock_mono_ns());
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
        commit_note_unreadable(call->app, rpc_call_request(call), j->text);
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
    commit_note_unreadable(app, req, reason);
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
