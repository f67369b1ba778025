/* Carries out one command: decides from each answer which call comes next. */
#include "healthd/op_node_commands_internal.h"

#include "healthd/engine_api.h"
#include "shared/base/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* How often to read the unsafe head while op-node adopts payloads. The pause grows while nothing happens. */
#define POLL_FIRST_NS (3 * MS_NS)
#define POLL_LAST_NS (15 * MS_NS)
/* After this time without progress, post the missing payloads again. */
#define REPOST_NS (500 * MS_NS)
/* A client that has not taken a block after this time, and after it got it again, does not take it. */
#define STUCK_NS (3 * REPOST_NS)
/* Pause before a failed call is repeated. */
#define RETRY_NS (50 * MS_NS)
#define FAILURES_MAX 5
#define WAKE_TIMEOUT_MS 1000
/* Somebody may have raised the limit by then. */
#define LARGE_AGAIN_NS (60000 * MS_NS)
#define HTTP_TOO_LARGE 413
/* Of the JSON of a post, besides the hex digits of the block. */
#define POST_OVERHEAD_BYTES 2048

static bool has(const struct commands *c, enum client_habit habit)
{
    return client_has(c->job.cmd.client_kind, habit);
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

static struct block_id next_block(const struct commands *c)
{
    const struct payload_view *view = payloads_get(c->job.records, c->next_post);
    struct block_id block = {.number = view->header.block_number};
    memcpy(block.hash, view->header.block_hash, HASH_SIZE);
    return block;
}

static bool exceeds_limit(const struct commands *c)
{
    size_t bytes = 2 * (size_t)payloads_get(c->job.records, c->next_post)->header.ssz_bytes + POST_OVERHEAD_BYTES;
    return bytes > client_of(c->job.cmd.client_kind)->request_max_bytes;
}

static void note_large(struct commands *c, uint64_t now_ns)
{
    c->large = next_block(c);
    c->large_ns = now_ns;
    c->large_bytes = payloads_get(c->job.records, c->next_post)->header.ssz_bytes;
}

static void post_next(struct commands *c, uint64_t now_ns)
{
    /* The refusal can take a second. With another way at hand, the post is not worth a try. */
    if (c->next_post < c->post_end && c->seen.has_engine && exceeds_limit(c))
        note_large(c, now_ns);
    const struct block_id next = c->next_post < c->post_end ? next_block(c) : (struct block_id){0};
    bool is_too_large =
        hash_is_known(next.hash) && block_id_equal(&next, &c->large) && now_ns < c->large_ns + LARGE_AGAIN_NS;
    if (is_too_large) /* the next decision finds another way, when op-node has the blocks before it */
        c->seen.too_large = next.number;
    if (c->next_post < c->post_end && !is_too_large)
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

/* The execution client has a block that op-node lacks. op-node looks there when it starts, and when it resets. */
static void point_out(struct commands *c, const char *text, uint64_t now_ns)
{
    snprintf(c->text, sizeof c->text, "%s", text);
    if (c->config->node_managed || has(c, HABIT_RESET_HARMS))
        command_finish(c, NODE_UNAWARE, NODE_DONT_KNOW, text, now_ns);
    else
        call_now(c, STAGE_RESET, now_ns);
}

static void decide(struct commands *c, uint64_t now_ns)
{
    struct catch_up_step step;
    catch_up_decide(&c->seen, &step);
    c->head = catch_up_own_head(&c->seen);
    switch (step.act) {
    case CATCH_UP_ADOPTED:
        on_adopted(c, now_ns);
        return;
    case CATCH_UP_FAIL:
        if (step.rc == NODE_UNAWARE)
            point_out(c, step.text, now_ns);
        else
            command_finish(c, step.rc, NODE_DONT_KNOW, step.text, now_ns);
        return;
    case CATCH_UP_WAIT:
        snprintf(c->text, sizeof c->text, "op-node has no unsafe head yet");
        call_later(c, STAGE_READ, now_ns + RETRY_NS);
        return;
    case CATCH_UP_LOOK:
        c->look_number = step.number;
        call_now(c, STAGE_LOOK, now_ns);
        return;
    case CATCH_UP_GIVE:
        c->next_post = step.first_needed;
        c->post_end = step.needed_end;
        call_now(c, STAGE_EXECUTE, now_ns);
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

static void on_read(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    struct node_status status;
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
    if (status.unsafe_head.number != c->seen.own.number)
        c->progress_ns = now_ns;
    c->has_moved |= c->posted_count > 0 && !block_id_equal(&status.unsafe_head, &c->seen.own);
    c->has_stood = c->posted_count > 0 && !c->has_moved && c->asked_ns >= c->first_post_ns + STUCK_NS;
    if (c->has_moved) /* it has left the blocks that it had to leave */
        c->job.cmd.may_go_back = 0;
    bool is_known = !node_status_is_blank(&status);
    bool went_back = c->has_read && (!is_known || status.unsafe_head.number < c->head.number);
    c->head = c->seen.own = status.unsafe_head;
    c->seen.el = (struct el_look){0};
    c->skips_status = false;
    c->lacks_safe_head = node_status_lacks_safe_head(&status);
    c->has_read = is_known && !has(c, HABIT_TAKES_ANY);
    if (c->job.cmd.verb == NODE_CMD_RESET || c->job.cmd.verb == NODE_CMD_RESTART)
        act_if_still_there(c, &status, now_ns);
    else if (went_back || (c->job.records != NULL && c->left_count > c->job.cmd.left_count))
        /* L1 may have lost the blocks: do not post them again. */
        command_finish(c, NODE_LEFT_BLOCKS, NODE_DONT_KNOW, "op-node went back", now_ns);
    else
        decide(c, now_ns);
}

static void on_look(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    struct el_look *el = &c->seen.el;
    bool is_latest = c->look_number == CATCH_UP_LATEST;
    bool is_read = rpc_read_block(a, is_latest ? &el->latest : &el->lower);
    el->is_asked = true;
    if (c->skips_status && is_latest && is_read && c->job.cmd.may_go_back == 0 &&
        el->latest.number < c->job.cmd.head.number) {
        c->seen.own = el->latest; /* wherever op-node is, its execution client lacks the blocks above this one */
    } else if (c->skips_status && is_latest &&
               el->latest.number >= c->seen.own.number) { /* the report is out of date */
        call_now(c, STAGE_READ, now_ns);
        return;
    }
    if ((is_read && (is_latest || el->lower.number == c->look_number)) || (is_latest && !has(c, HABIT_TAKES_ANY))) {
        decide(c, now_ns);
        return;
    }
    snprintf(c->text, sizeof c->text, "the execution client does not say which blocks it has");
    call_later(c, STAGE_READ, now_ns + RETRY_NS);
}

/* A server may also close the connection while the request is still being sent. */
static bool is_too_large(const struct commands *c, const struct rpc_answer *a)
{
    return a->http_status == HTTP_TOO_LARGE || exceeds_limit(c);
}

static void note_posted(struct commands *c, uint64_t now_ns)
{
    c->failures = 0;
    if (c->posted_count++ == 0) {
        c->first_posted = next_block(c);
        c->first_post_ns = now_ns;
    }
    c->progress_ns = now_ns;
    c->next_post++;
}

/* Success only means that op-node has queued the payload. Its head shows when it has adopted it. */
static void on_post(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    enum client_error error = rpc_read_error(a);
    if (a->rc == NODE_OK || error == CLIENT_SAYS_KNOWN_BLOCK) {
        note_posted(c, now_ns);
        post_next(c, now_ns);
    } else if (error == CLIENT_SAYS_BAD_HASH) {
        c->head = next_block(c);
        command_finish(c, NODE_BAD_HASH, NODE_DONT_KNOW, a->text, now_ns);
    } else if (error == CLIENT_SAYS_NO_METHOD) {
        command_finish(c, NODE_REFUSED, NODE_DONT_KNOW, a->text, now_ns);
    } else if (is_too_large(c, a)) {
        note_large(c, now_ns);
        post_next(c, now_ns);
    } else {
        retry_or_fail(c, a->rc == NODE_REFUSED ? NODE_REFUSED : NODE_UNREACHABLE, a->text, STAGE_POST, now_ns);
    }
}

static void on_engine(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    char text[TEXT_SIZE];
    if (!engine_read_answer(a, text, sizeof text)) {
        command_finish(c, c->seen.too_large != 0 ? NODE_TOO_LARGE : NODE_REFUSED, NODE_DONT_KNOW, text, now_ns);
    } else if (c->stage == STAGE_EXECUTE) {
        call_now(c, STAGE_CHOOSE, now_ns);
    } else {
        note_posted(c, now_ns);
        c->seen.has_given = c->next_post == c->post_end;
        if (!c->seen.has_given)
            call_now(c, STAGE_EXECUTE, now_ns);
        else
            read_later(c, now_ns);
    }
}

/* op-node begins when it hears of the next L1 block. */
static void on_reset(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    if (c->job.cmd.verb == NODE_CMD_RESET)
        command_finish(c, a->rc, NODE_DONT_KNOW, a->text, now_ns);
    else
        command_finish(c, NODE_UNAWARE, NODE_DONT_KNOW, c->text, now_ns);
}

/* ---- starts and stops ---- */

static void on_woken(void *ctx, const struct rpc_answer *a)
{
    struct commands *c = ctx;
    (void)a;
    c->waking = NULL;
}

/* After admin_startSequencer, op-node builds no block until its event loop gets an event, which can take two block
 * times. This call is such an event, and has no other effect. */
static void wake_sequencer(struct commands *c)
{
    char params[32];
    rpc_cancel(c->waking);
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\"]", c->head.number);
    c->waking = rpc_start(c->http, c->config->node_rpc, "optimism_outputAtBlock", params, WAKE_TIMEOUT_MS, on_woken, c);
}

static void ask_active(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    snprintf(c->text, sizeof c->text, "%s", a->text);
    c->refused_stage = c->stage;
    c->refused_for = rpc_read_error(a);
    call_now(c, STAGE_ASK_ACTIVE, now_ns);
}

/* A start that needs no look at op-node's head, because op-node checks that itself. */
static bool starts_blindly(const struct commands *c)
{
    return c->job.cmd.verb == NODE_CMD_START && c->job.cmd.head_valid && has(c, HABIT_CHECKS_START);
}

/* A client that does not check the head itself may have moved by the next try. */
static void retry_start(struct commands *c, const char *text, uint64_t now_ns)
{
    c->failures = c->start_failures++;
    retry_or_fail(c, NODE_REFUSED, text, has(c, HABIT_CHECKS_START) ? STAGE_START : STAGE_READ, now_ns);
}

static void on_start(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    enum client_error error = rpc_read_error(a);
    if (a->rc == NODE_OK) {
        wake_sequencer(c);
        command_finish(c, NODE_OK, NODE_YES, "", now_ns);
    } else if (a->rc != NODE_REFUSED) {
        /* op-node may have started its sequencer anyway. The next health check will tell. */
        command_finish(c, a->rc, NODE_DONT_KNOW, a->text, now_ns);
    } else if (error == CLIENT_SAYS_RUNNING) {
        command_finish(c, NODE_ALREADY, NODE_YES, a->text, now_ns);
    } else if (error == CLIENT_SAYS_OTHER_HEAD && c->lacks_safe_head && !starts_blindly(c)) {
        command_finish(c, NODE_NO_HEAD, NODE_NO, "op-node waits for a higher block, to end its sync", now_ns);
    } else if (error == CLIENT_SAYS_OTHER_HEAD) { /* try again until the deadline */
        snprintf(c->text, sizeof c->text, "%s", a->text);
        call_later(c, starts_blindly(c) ? STAGE_START : STAGE_READ, now_ns + POLL_LAST_NS);
    } else if (error == CLIENT_SAYS_NOT_LEADER) {
        retry_start(c, a->text, now_ns);
    } else {
        ask_active(c, a, now_ns);
    }
}

static void go_on_with_restart(struct commands *c, bool was_idle, uint64_t now_ns)
{
    bool has_stopped = c->has_stopped, bears_it = was_idle || has(c, HABIT_DROPS_REFUSED);
    c->has_stopped = true;
    if (bears_it || !has_stopped)
        call_now(c, bears_it ? STAGE_READ : STAGE_STOP, now_ns);
    else
        command_finish(c, NODE_REFUSED, NODE_NO, "this client may not sequence on another head than consensus has",
                       now_ns);
}

static void on_stop(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    struct block_id stopped_at = {0};
    bool was_idle = rpc_read_error(a) == CLIENT_SAYS_STOPPED;
    if (a->rc == NODE_OK || was_idle)
        c->stop_state = STOP_ANSWERED;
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
    } else if (a->rc == NODE_REFUSED && c->job.cmd.verb == NODE_CMD_STOP) {
        ask_active(c, a, now_ns);
    } else {
        command_finish(c, a->rc, NODE_DONT_KNOW, a->text, now_ns);
    }
}

static void on_active(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    char text[TEXT_SIZE];
    bool was_start = c->refused_stage == STAGE_START;
    bool is_told = a->rc == NODE_OK && cJSON_IsBool(a->result), is_active = cJSON_IsTrue(a->result);
    enum node_tristate active = !is_told ? NODE_DONT_KNOW : is_active ? NODE_YES : NODE_NO;
    memcpy(text, c->text, sizeof text);
    if (is_told && is_active == was_start)
        command_finish(c, NODE_ALREADY, active, text, now_ns);
    else if (was_start && c->refused_for == CLIENT_SAYS_NO_REASON) /* it may only have come a moment too early */
        retry_start(c, text, now_ns);
    else
        command_finish(c, NODE_REFUSED, active, text, now_ns);
}

void command_on_answer(void *ctx, const struct rpc_answer *a)
{
    static void (*const takers[STAGE_COUNT])(struct commands *, const struct rpc_answer *, uint64_t) = {
        [STAGE_READ] = on_read,      [STAGE_LOOK] = on_look,     [STAGE_POST] = on_post,
        [STAGE_EXECUTE] = on_engine, [STAGE_CHOOSE] = on_engine, [STAGE_RESET] = on_reset,
        [STAGE_START] = on_start,    [STAGE_STOP] = on_stop,     [STAGE_ASK_ACTIVE] = on_active,
    };
    struct commands *c = ctx;
    c->call = NULL;
    takers[c->stage](c, a, clock_mono_ns());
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
    c->has_read = c->has_stopped = c->has_moved = c->has_stood = false;
    c->start_failures = 0;
    c->seen = (struct catch_up_case){
        .cmd = &c->job.cmd, .records = job->records, .own = c->head, .has_engine = c->config->engine_rpc[0] != '\0'};
    if (job->cmd.verb == NODE_CMD_STOP || job->cmd.verb == NODE_CMD_RESTART)
        c->stage = STAGE_STOP;
    else
        c->stage = starts_blindly(c) ? STAGE_START : STAGE_READ;
    if (c->stage == STAGE_START)
        c->head = job->cmd.head;
    /* Such a gap closes only if it is filled before gossip brings the next block, and a status may take as long. */
    c->skips_status = job->cmd.verb == NODE_CMD_FOLLOW && has(c, HABIT_TAKES_ANY);
    if (c->skips_status) {
        c->seen.own = c->reported_head;
        decide(c, now_ns);
    } else {
        command_make_call(c, now_ns);
    }
}
