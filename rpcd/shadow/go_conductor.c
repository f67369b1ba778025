#include "rpcd/shadow/go_conductor.h"

#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/status_reader/json_field.h"
#include "shared/base/clock.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/base/time_limits.h"
#include "shared/payload/json.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define POLL_INTERVAL_MS 500
#define ANSWER_MAX_BYTES ((size_t)256 << 10)
#define CALL(id, method) "{\"jsonrpc\":\"2.0\",\"id\":" #id ",\"method\":\"" method "\",\"params\":[]}"

struct go_conductor {
    struct rpcd *app;
    struct outbound *client;
    uv_timer_t timer;
    /* A call is unanswered. There is one at a time, so that a pause and a resume reach Go in order. */
    bool is_busy;
    bool is_poll_due;
    bool may_retry;     /* A pause or resume that has failed is not repeated before the next poll. */
    uint64_t task_step; /* The step for which the unanswered call was made. */
    bool was_paused;    /* Go has been seen paused since this cluster took charge. */
};

static struct shadow_report *report_of(const struct go_conductor *go)
{
    return &go->app->status.shadow.report;
}

/* Takes ownership of `body`, which may be NULL. Returns whether the call has started. */
static bool start_call(struct go_conductor *go, char *body, outbound_done_fn done)
{
    const struct outbound_request request = {.url = go->app->config.go_rpc,
                                             .body = body,
                                             .body_len = body != NULL ? strlen(body) : 0,
                                             .timeout_ms = LIMIT_SWITCH_MS,
                                             .headers = {SHADOW_HEADER}};
    go->is_busy = body != NULL && outbound_start(go->client, &request, done, go, NULL) == 0;
    return go->is_busy;
}

static void note_error(struct go_conductor *go, const char *what, const char *text)
{
    char *error = go->app->status.shadow.error, before[TEXT_SIZE];
    memcpy(before, error, sizeof before);
    snprintf(error, TEXT_SIZE, "%s: %.*s", what, (int)strcspn(text, "\n"), text);
    if (strcmp(before, error) != 0)
        LOG_WARN("A call to the Go op-conductor has failed", LOG_S("err", error));
}

/* Returns the parsed answer, which the caller deletes. After a failure, records it and returns NULL. */
static cJSON *read_answer(struct go_conductor *go, const char *what, const struct outbound_reply *reply)
{
    cJSON *json = reply->rc == 0 && reply->status == 200 ? cJSON_ParseWithLength(reply->body, reply->body_len) : NULL;
    const cJSON *error = field_get(json, "error");
    go->is_busy = false;
    if (json != NULL && error == NULL)
        return json;
    if (error != NULL)
        note_error(go, what, field_text(error, "message"));
    else if (reply->rc < 0)
        note_error(go, what, reply->text);
    else
        note_error(go, what, reply->status != 200 && reply->body != NULL ? reply->body : "the answer is not JSON-RPC");
    cJSON_Delete(json);
    return NULL;
}

static bool has_succeeded(struct go_conductor *go, const char *what, const struct outbound_reply *reply)
{
    cJSON *answer = read_answer(go, what, reply);
    const bool has_result = field_get(answer, "result") != NULL;
    cJSON_Delete(answer);
    return has_result;
}

/* ---- polling ---- */

static const cJSON *find_result(const cJSON *batch, uint64_t id)
{
    for (const cJSON *answer = batch != NULL ? batch->child : NULL; answer != NULL; answer = answer->next)
        if (field_number(answer, "id") == id)
            return field_get(answer, "result");
    return NULL;
}

static unsigned count_voters(const cJSON *servers)
{
    unsigned count = 0;
    for (const cJSON *server = cJSON_GetArrayItem(servers, 0); server != NULL; server = server->next)
        if (field_number(server, "suffrage") == SUFFRAGE_VOTER)
            count++;
    return count;
}

static void on_polled(void *ctx, struct outbound_reply *reply)
{
    struct go_conductor *go = ctx;
    struct shadow_report *report = report_of(go);
    cJSON *batch = read_answer(go, "no answer", reply);
    const cJSON *paused = find_result(batch, 1);
    if (!cJSON_IsBool(paused)) {
        if (batch != NULL)
            note_error(go, "no answer", "the server does not know conductor_paused");
        report->go_state = GO_UNREACHABLE;
    } else {
        if (report->go_state == GO_UNREACHABLE)
            go->app->status.shadow.error[0] = '\0';
        report->go_state = cJSON_IsTrue(paused) ? GO_PAUSED : GO_ACTIVE;
    }
    report->go_leads = cJSON_IsTrue(find_result(batch, 2)) != 0;
    const cJSON *servers = field_get(find_result(batch, 3), "servers");
    report->go_members = (uint32_t)cJSON_GetArraySize(servers);
    go->app->status.shadow.go_voters = count_voters(servers);
    cJSON_Delete(batch);
    go->may_retry = true;
    go_conductor_review(go);
}

static void poll_state(struct go_conductor *go)
{
    static const char batch[] =
        "[" CALL(1, "conductor_paused") "," CALL(2, "conductor_leader") "," CALL(3, "conductor_clusterMembership") "]";
    go->is_poll_due = false;
    (void)start_call(go, strdup(batch), on_polled);
}

static void on_timer(uv_timer_t *timer)
{
    struct go_conductor *go = timer->data;
    go->is_poll_due = true;
    go_conductor_review(go);
}

/* ---- pausing and resuming ---- */

static void on_paused(void *ctx, struct outbound_reply *reply)
{
    struct go_conductor *go = ctx;
    go->may_retry = has_succeeded(go, "conductor_pause", reply);
    if (go->may_retry) {
        LOG_INFO("Paused the Go op-conductor, because this cluster is in charge");
        report_of(go)->go_state = GO_PAUSED;
    }
    go_conductor_review(go);
}

/* Go forgets its pause when it restarts. Unpaused, it would stop the sequencer of a node on which it does not lead. */
static void keep_paused(struct go_conductor *go)
{
    struct shadow_report *report = report_of(go);
    if (report->go_state == GO_PAUSED)
        go->was_paused = true;
    if (report->go_state != GO_ACTIVE || !go->may_retry)
        return;
    if (go->was_paused)
        report->was_unpaused = 1;
    (void)start_call(go, strdup(CALL(1, "conductor_pause")), on_paused);
}

/* Ends a task of a hand-back. The leader's failure cancels the hand-back, whereas a later resume is tried again. */
static void end_task(struct go_conductor *go, bool is_done)
{
    struct shadow_report *report = report_of(go);
    go->is_busy = false;
    go->may_retry = is_done;
    if (is_done)
        report->done_step = go->task_step;
    else
        report->failed_step = go->task_step;
}

static void on_transferred(void *ctx, struct outbound_reply *reply)
{
    struct go_conductor *go = ctx;
    (void)has_succeeded(go, "conductor_transferLeader", reply);
    go_conductor_review(go);
}

/* Go refuses a resume while its op-node is down. If the Go cluster then elects this conductor, the chain stalls,
 * because a paused leader neither sequences nor gives way. */
static void move_go_leadership(struct go_conductor *go)
{
    const struct shadow_report *report = report_of(go);
    if (status_read_shadow(&go->app->status).mode == SHADOW_RESUMING && report->go_state == GO_PAUSED &&
        report->go_leads != 0)
        (void)start_call(go, strdup(CALL(1, "conductor_transferLeader")), on_transferred);
}

static void on_resumed(void *ctx, struct outbound_reply *reply)
{
    struct go_conductor *go = ctx;
    const bool is_done = has_succeeded(go, "conductor_resume", reply);
    if (is_done) {
        LOG_INFO("Resumed the Go op-conductor");
        report_of(go)->go_state = GO_ACTIVE;
    }
    end_task(go, is_done);
    if (!is_done)
        move_go_leadership(go);
    go_conductor_review(go);
}

static void resume(struct go_conductor *go)
{
    go->was_paused = false;
    report_of(go)->was_unpaused = 0;
    if (!start_call(go, strdup(CALL(1, "conductor_resume")), on_resumed))
        end_task(go, false);
}

/* ---- giving Go the consensus head ---- */

static void on_head_committed(void *ctx, struct outbound_reply *reply)
{
    struct go_conductor *go = ctx;
    const bool is_stored = has_succeeded(go, "conductor_commitUnsafePayload", reply);
    if (is_stored && status_read_shadow(&go->app->status).step == go->task_step)
        resume(go);
    else
        end_task(go, false);
    go_conductor_review(go);
}

/* Returns the call that commits the payload record in `fd`, or NULL. The caller frees it. */
static char *make_commit_call(int fd)
{
    struct payload_view view;
    uint64_t bytes;
    size_t len;
    char *call = NULL;
    if (fd < 0 || fd_check_sealed(fd, F_SEAL_SHRINK | F_SEAL_WRITE, &bytes) < 0 || bytes > JSONRPC_TEXT_MAX_BYTES)
        return NULL;
    void *record = mmap(NULL, bytes, PROT_READ, MAP_SHARED, fd, 0);
    if (record == MAP_FAILED)
        return NULL;
    char *json = payload_view_open(record, bytes, &view) == 0 ? payload_record_to_json(&view, &len) : NULL;
    if (json != NULL &&
        asprintf(&call, "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_commitUnsafePayload\",\"params\":[%s]}",
                 json) < 0)
        call = NULL;
    free(json);
    (void)munmap(record, bytes);
    return call;
}

static void on_head_read(void *ctx, int rc, const void *body, int *fd)
{
    struct go_conductor *go = ctx;
    const struct msg_payload_result *result = body;
    if (rc == 0 && result->rc == 0 && start_call(go, make_commit_call(*fd), on_head_committed))
        return;
    note_error(go, "conductor_commitUnsafePayload", "the consensus head has no payload, or is too large for Go");
    end_task(go, false);
    go_conductor_review(go);
}

static void give_head(struct go_conductor *go)
{
    go->is_busy = true;
    if (channels_request(go->app->channels, ROLE_CONSENSUS, MSG_PAYLOAD_GET, &(struct msg_payload_get){0}, -1,
                         clock_mono_ns() + LIMIT_SWITCH_MS * MS_NS, on_head_read, go) < 0)
        end_task(go, false);
}

/* ---- entry points ---- */

static void start_next_call(struct go_conductor *go, struct shadow_state state)
{
    const struct shadow_report *report = report_of(go);
    const bool is_open = state.step != 0 && state.step != report->done_step;
    const bool is_untried = is_open && state.step != report->failed_step;
    if (state.step != go->task_step && report->go_state != GO_UNREACHABLE && shadow_is_switching(state.mode))
        go->app->status.shadow.error[0] = '\0'; /* An older failure must not be given as the cause of this switch's. */
    go->task_step = state.step;
    if (state.mode == SHADOW_OFF)
        keep_paused(go);
    else if (state.mode == SHADOW_GIVING_HEAD && is_untried)
        give_head(go);
    else if (state.mode == SHADOW_RESUMING && (is_untried || (is_open && go->may_retry)))
        resume(go);
    if (!go->is_busy && go->is_poll_due)
        poll_state(go);
}

void go_conductor_review(struct go_conductor *go)
{
    const struct shadow_state state = status_read_shadow(&go->app->status);
    const bool must_confirm = state.mode == SHADOW_TAKING_OVER || state.mode == SHADOW_HANDING_BACK;
    if (must_confirm && go->app->status.shadow.commits_in_flight == 0)
        report_of(go)->done_step = state.step;
    if (!go->is_busy)
        start_next_call(go, state);
    channels_answer_consensus(go->app->channels, MSG_SHADOW_REPORT, 0, report_of(go), -1);
}

struct outbound *go_conductor_client(const struct go_conductor *go)
{
    return go->client;
}

struct go_conductor *go_conductor_new(struct rpcd *app)
{
    struct go_conductor *go = calloc(1, sizeof *go);
    if (go == NULL)
        return NULL;
    go->app = app;
    go->client = outbound_new(&app->loop, &(struct outbound_options){.reply_max_bytes = ANSWER_MAX_BYTES});
    if (go->client == NULL) {
        free(go);
        return NULL;
    }
    report_of(go)->go_state = GO_UNREACHABLE;
    uv_timer_init(&app->loop, &go->timer);
    go->timer.data = go;
    uv_timer_start(&go->timer, on_timer, 0, POLL_INTERVAL_MS);
    return go;
}
