/* Carries out one command: a sequence of calls to op-node. */
#include "healthd/op_node_commands_internal.h"

#include "healthd/catch_up.h"
#include "shared/base/clock.h"
#include "shared/payload/hex.h"
#include "shared/payload/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* How often to read the unsafe head while op-node adopts payloads. The pause grows while nothing happens. */
#define POLL_FIRST_NS (3 * MS_NS)
#define POLL_LAST_NS (15 * MS_NS)
/* After this time without progress, post the missing payloads again. */
#define REPOST_NS (500 * MS_NS)
/* Pause before a failed call is repeated. */
#define RETRY_NS (50 * MS_NS)
#define FAILURES_MAX 5
/* Shorter than a command's deadline, so that a status call to a hanging op-node is repeated. */
#define STATUS_TIMEOUT_MS 2000
#define WAKE_TIMEOUT_MS 1000

static uint64_t remaining_ms(const struct commands *c, uint64_t now_ns)
{
    uint64_t deadline = c->job.cmd.deadline_mono_ns;
    return deadline > now_ns ? (deadline - now_ns + MS_NS - 1) / MS_NS : 1;
}

static void call_later(struct commands *c, enum stage stage, uint64_t at_ns)
{
    c->stage = stage;
    c->next_call_ns = at_ns;
}

static void read_later(struct commands *c, uint64_t now_ns)
{
    uint64_t quiet_ns = now_ns - c->progress_ns;
    uint64_t wait_ns = quiet_ns < POLL_FIRST_NS ? POLL_FIRST_NS : quiet_ns > POLL_LAST_NS ? POLL_LAST_NS : quiet_ns;
    call_later(c, STAGE_READ, now_ns + wait_ns);
}

/* For failures that may be temporary. */
static void retry_or_fail(struct commands *c, enum node_rc rc, const char *text, enum stage again, uint64_t now_ns)
{
    if (++c->failures >= FAILURES_MAX) {
        command_finish(c, rc, NODE_DONT_KNOW, text, now_ns);
        return;
    }
    snprintf(c->text, sizeof c->text, "%s", text);
    call_later(c, again, now_ns + RETRY_NS);
}

static void call_now(struct commands *c, enum stage stage, uint64_t now_ns)
{
    c->stage = stage;
    command_make_call(c, now_ns);
}

static void post_next(struct commands *c, uint64_t now_ns)
{
    if (c->next_post < c->post_end)
        call_now(c, STAGE_POST, now_ns);
    else
        read_later(c, now_ns);
}

/* ---- answers ---- */

/* op-node has the consensus head. */
static void on_adopted(struct commands *c, uint64_t now_ns)
{
    if (c->job.cmd.verb == NODE_CMD_TAKEOVER || c->job.cmd.verb == NODE_CMD_START) {
        call_now(c, STAGE_START, now_ns);
        return;
    }
    if (c->job.cmd.verb == NODE_CMD_ADOPT) /* this is for an op-node whose sequencer is already running */
        c->may_be_active = true;
    command_finish(c, NODE_OK, NODE_DONT_KNOW, "", now_ns);
}

/* RESET and RESTART rest on where op-node stood a moment ago. */
static void act_if_still_there(struct commands *c, const struct node_status *status, uint64_t now_ns)
{
    bool is_reset = c->job.cmd.verb == NODE_CMD_RESET;
    if (node_status_is_blank(status) ||
        !block_id_equal(is_reset ? &status->unsafe_origin : &status->unsafe_head, &c->job.cmd.head))
        command_finish(c, NODE_LEFT_BLOCKS, NODE_DONT_KNOW, "op-node has moved meanwhile", now_ns);
    else
        call_now(c, is_reset ? STAGE_RESET : STAGE_START, now_ns);
}

static void on_read(void *ctx, const struct rpc_answer *a)
{
    struct commands *c = ctx;
    uint64_t now_ns = clock_mono_ns();
    struct node_status status;
    struct catch_up_step step;
    c->call = NULL;
    if (a->rc != NODE_OK) {
        retry_or_fail(c, a->rc == NODE_REFUSED ? NODE_REFUSED : NODE_UNREACHABLE, a->text, STAGE_READ, now_ns);
        return;
    }
    if (node_status_parse(a->result, &status) != 0) {
        retry_or_fail(c, NODE_REFUSED, "optimism_syncStatus has no usable unsafe_l2", STAGE_READ, now_ns);
        return;
    }
    c->events.status(c->events.ctx, &status);
    c->failures = 0;
    if (status.unsafe_head.number != c->head.number)
        c->progress_ns = now_ns;
    bool is_known = !node_status_is_blank(&status);
    bool went_back = c->has_read && (!is_known || status.unsafe_head.number < c->head.number);
    c->head = status.unsafe_head;
    c->has_read = is_known;
    if (c->job.cmd.verb == NODE_CMD_RESET || c->job.cmd.verb == NODE_CMD_RESTART) {
        act_if_still_there(c, &status, now_ns);
        return;
    }
    if (went_back ||
        (c->job.records != NULL &&
         c->left_count > c->job.cmd.left_count)) { /* L1 may have lost the blocks: do not post them again */
        command_finish(c, NODE_LEFT_BLOCKS, NODE_DONT_KNOW, "op-node went back", now_ns);
        return;
    }
    catch_up_decide(&status, c->job.cmd.head_valid ? &c->job.cmd.head : NULL, c->job.records, &step);
    switch (step.act) {
    case CATCH_UP_ADOPTED:
        on_adopted(c, now_ns);
        return;
    case CATCH_UP_FAIL:
        command_finish(c, step.rc, NODE_DONT_KNOW, step.text, now_ns);
        return;
    case CATCH_UP_WAIT:
        snprintf(c->text, sizeof c->text, "op-node has no unsafe head yet");
        call_later(c, STAGE_READ, now_ns + RETRY_NS);
        return;
    case CATCH_UP_POST:
    default:
        break;
    }
    c->post_end = step.needed_end;
    if (c->next_post < step.first_needed || now_ns - c->progress_ns >= REPOST_NS)
        c->next_post = step.first_needed;
    post_next(c, now_ns);
}

/* Success only means that op-node has queued the payload. Its head shows when it has adopted it. */
static void on_post(void *ctx, const struct rpc_answer *a)
{
    struct commands *c = ctx;
    uint64_t now_ns = clock_mono_ns();
    bool is_known = a->rc == NODE_REFUSED && strstr(a->text, "duplicate") != NULL;
    c->call = NULL;
    const struct payload_view *view = payloads_get(c->job.records, c->next_post);
    struct block_id posted = {.number = view->header.block_number};
    memcpy(posted.hash, view->header.block_hash, HASH_SIZE);
    if (a->rc == NODE_REFUSED && strstr(a->text, "bad block hash") != NULL) {
        c->head = posted;
        command_finish(c, NODE_BAD_HASH, NODE_DONT_KNOW, a->text, now_ns);
        return;
    }
    if (rpc_is_unknown_method(a)) {
        command_finish(c, NODE_REFUSED, NODE_DONT_KNOW, a->text, now_ns);
        return;
    }
    if (a->rc != NODE_OK && !is_known) {
        retry_or_fail(c, a->rc == NODE_REFUSED ? NODE_REFUSED : NODE_UNREACHABLE, a->text, STAGE_POST, now_ns);
        return;
    }
    c->failures = 0;
    if (c->posted_count++ == 0)
        c->first_posted = posted;
    c->progress_ns = now_ns;
    c->next_post++;
    post_next(c, now_ns);
}

static char *post_params(const struct payload_view *view)
{
    size_t len;
    char *json = payload_record_to_json(view, &len);
    char *params = json != NULL ? malloc(len + 3) : NULL;
    if (params != NULL) {
        params[0] = '[';
        memcpy(params + 1, json, len);
        memcpy(params + 1 + len, "]", 2);
    }
    free(json);
    return params;
}

static void on_woken(void *ctx, const struct rpc_answer *a)
{
    struct commands *c = ctx;
    (void)a;
    c->waking = NULL;
}

/* op-node begins when it hears of the next L1 block. */
static void on_reset(void *ctx, const struct rpc_answer *a)
{
    struct commands *c = ctx;
    c->call = NULL;
    command_finish(c, a->rc, NODE_DONT_KNOW, a->text, clock_mono_ns());
}

/* After admin_startSequencer, op-node builds no block until its event loop gets an event, which can take two block
 * times. This call is such an event, and has no other effect. */
static void wake_sequencer(struct commands *c)
{
    char params[32];
    rpc_cancel(c->waking);
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\"]", c->head.number);
    c->waking = rpc_start(c->http, c->url, "optimism_outputAtBlock", params, WAKE_TIMEOUT_MS, on_woken, c);
}

static void on_start(void *ctx, const struct rpc_answer *a)
{
    struct commands *c = ctx;
    uint64_t now_ns = clock_mono_ns();
    c->call = NULL;
    if (a->rc == NODE_OK) {
        wake_sequencer(c);
        command_finish(c, NODE_OK, NODE_YES, "", now_ns);
    } else if (a->rc != NODE_REFUSED) {
        /* op-node may have started its sequencer anyway. The next health check will tell. */
        command_finish(c, a->rc, NODE_DONT_KNOW, a->text, now_ns);
    } else if (strstr(a->text, "already running") != NULL || strstr(a->text, "already started") != NULL) {
        command_finish(c, NODE_ALREADY, NODE_YES, a->text, now_ns);
    } else if (strstr(a->text, "block hash does not match") != NULL || strstr(a->text, "no prestate") != NULL) {
        /* The sequencer learns about a new head after optimism_syncStatus reports it. Try again until the deadline. */
        snprintf(c->text, sizeof c->text, "%s", a->text);
        call_later(c, c->job.cmd.verb == NODE_CMD_START && c->job.cmd.head_valid ? STAGE_START : STAGE_READ,
                   now_ns + POLL_LAST_NS);
    } else if (strstr(a->text, "not the leader") != NULL || strstr(a->text, "leader check failed") != NULL) {
        retry_or_fail(c, NODE_REFUSED, a->text, STAGE_START, now_ns);
    } else {
        command_finish(c, NODE_REFUSED, NODE_DONT_KNOW, a->text, now_ns);
    }
}

/* op-node refuses to stop twice. kona-node and base-consensus do not. */
static void go_on_with_restart(struct commands *c, bool was_idle, uint64_t now_ns)
{
    bool has_stopped = c->has_stopped;
    c->has_stopped = true;
    if (was_idle || !has_stopped)
        call_now(c, was_idle ? STAGE_READ : STAGE_STOP, now_ns);
    else
        command_finish(c, NODE_REFUSED, NODE_NO, "this client may not sequence on another head than consensus has",
                       now_ns);
}

static void on_stop(void *ctx, const struct rpc_answer *a)
{
    struct commands *c = ctx;
    uint64_t now_ns = clock_mono_ns();
    struct block_id stopped_at = {0};
    c->call = NULL;
    bool was_idle =
        a->rc == NODE_REFUSED && (strstr(a->text, "not running") != NULL || strstr(a->text, "already stopped") != NULL);
    if (c->job.cmd.verb == NODE_CMD_RESTART && (a->rc == NODE_OK || was_idle)) {
        go_on_with_restart(c, was_idle, now_ns);
    } else if (a->rc == NODE_OK) {
        if (rpc_get_hash(a->result, stopped_at.hash) == 0 &&
            memcmp(stopped_at.hash, c->head.hash, sizeof stopped_at.hash) == 0)
            stopped_at.number = c->head.number;
        c->head = stopped_at;
        command_finish(c, NODE_OK, NODE_NO, "", now_ns);
    } else if (was_idle) {
        command_finish(c, NODE_ALREADY, NODE_NO, a->text, now_ns);
    } else {
        command_finish(c, a->rc, NODE_DONT_KNOW, a->text, now_ns);
    }
}

/* ---- calls ---- */

static void start_params(const struct commands *c, char *ret, size_t size)
{
    const uint8_t *hash = c->job.cmd.head_valid ? c->job.cmd.head.hash : c->head.hash;
    char digits[2 * HASH_SIZE];
    hex_encode(hash, HASH_SIZE, digits);
    snprintf(ret, size, "[\"0x%.*s\"]", (int)sizeof digits, digits);
}

void command_make_call(struct commands *c, uint64_t now_ns)
{
    uint64_t left_ms = remaining_ms(c, now_ns);
    char hash[2 * HASH_SIZE + 8];
    char *params;
    switch (c->stage) {
    case STAGE_READ:
        c->call = rpc_start(c->http, c->url, "optimism_syncStatus", "[]",
                            left_ms < STATUS_TIMEOUT_MS ? left_ms : STATUS_TIMEOUT_MS, on_read, c);
        break;
    case STAGE_POST:
        params = post_params(payloads_get(c->job.records, c->next_post));
        if (params != NULL)
            c->call = rpc_start(c->http, c->url, "admin_postUnsafePayload", params, left_ms, on_post, c);
        free(params);
        break;
    case STAGE_RESET:
        c->call = rpc_start(c->http, c->url, "admin_resetDerivationPipeline", "[]", left_ms, on_reset, c);
        break;
    case STAGE_START:
        start_params(c, hash, sizeof hash);
        c->may_be_active = true;
        c->call = rpc_start(c->http, c->url, "admin_startSequencer", hash, left_ms, on_start, c);
        break;
    case STAGE_STOP:
    default:
        c->call = rpc_start(c->http, c->url, "admin_stopSequencer", "[]", left_ms, on_stop, c);
        break;
    }
    if (c->call == NULL)
        command_finish(c, NODE_REFUSED, NODE_DONT_KNOW, "out of memory", now_ns);
}

void command_begin(struct commands *c, const struct job *job, uint64_t now_ns)
{
    c->busy = true;
    c->job = *job;
    c->cancel_ns = 0;
    c->next_post = 0;
    c->post_end = 0;
    c->progress_ns = now_ns;
    c->failures = 0;
    c->posted_count = 0;
    c->text[0] = '\0';
    c->has_read = c->has_stopped = false;
    if (job->cmd.verb == NODE_CMD_STOP || job->cmd.verb == NODE_CMD_RESTART)
        c->stage = STAGE_STOP;
    else if (job->cmd.verb == NODE_CMD_START && job->cmd.head_valid)
        c->stage = STAGE_START;
    else
        c->stage = STAGE_READ;
    if (c->stage == STAGE_START)
        c->head = job->cmd.head;
    command_make_call(c, now_ns);
}
