/* Runs one command, by choosing the next call from each response. op_node_commands.h describes the commands, and
 * op_node_start_stop.c handles the responses to starts and stops. */
#include "healthd/commands/op_node_commands_internal.h"

#include "healthd/commands/engine_api.h"
#include "shared/base/clock.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "shared/payload/json.h"

#include <stdio.h>
#include <string.h>

/* The shortest and longest pause between two status reads during a replay. The pause grows while op-node's head does
 * not move. */
#define POLL_FIRST_NS (3 * MS_NS)
#define POLL_LAST_NS (15 * MS_NS)
/* If op-node's head has not moved for this long, a replay sends it the missing payloads again. Each MiB of the first
 * one adds as much. */
#define REPOST_NS (500 * MS_NS)
/* op-node counts as stuck if its head has not moved for this long after a replay has sent it the first payload. */
#define STUCK_NS (3 * REPOST_NS)
/* The pause before a failed call is retried. */
#define RETRY_NS (50 * MS_NS)
#define FAILURES_MAX 5
/* A block that was too large for op-node's RPC is sent again after this time, because an operator may have raised
 * op-node's request size limit. */
#define LARGE_AGAIN_NS (60000 * MS_NS)
#define HTTP_TOO_LARGE 413
/* The size of an admin_postUnsafePayload request, apart from the block's hex digits and unknown fields. */
#define POST_OVERHEAD_BYTES 2048

bool command_has_quirk(const struct commands *c, enum client_quirk quirk)
{
    return client_has(c->job.cmd.client_kind, quirk);
}

void command_call_later(struct commands *c, enum stage stage, uint64_t at_ns)
{
    c->stage = stage;
    c->next_call_ns = at_ns;
}

static void read_later(struct commands *c, uint64_t now_ns)
{
    uint64_t quiet_ns = now_ns - c->progress_ns;
    uint64_t wait_ns = POLL_FIRST_NS;
    if (quiet_ns > POLL_FIRST_NS)
        wait_ns = min_u64(quiet_ns, POLL_LAST_NS);
    command_call_later(c, STAGE_READ_STATUS, now_ns + wait_ns);
}

/* Handles a failure that may be temporary. Retries from stage `again`, and ends the command after FAILURES_MAX
 * consecutive failures. */
void command_retry_or_fail(struct commands *c, enum node_rc rc, const char *text, enum stage again, uint64_t now_ns)
{
    if (++c->failures >= FAILURES_MAX) {
        command_finish(c, rc, NODE_DONT_KNOW, text, now_ns);
        return;
    }
    snprintf(c->text, sizeof c->text, "%s", text);
    command_call_later(c, again, now_ns + RETRY_NS);
}

void command_call_now(struct commands *c, enum stage stage, uint64_t now_ns)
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
    size_t bytes = payload_json_content_bytes(payloads_get(c->job.records, c->next_post)) + POST_OVERHEAD_BYTES;
    return bytes > client_of(c->job.cmd.client_kind)->request_max_bytes;
}

static void note_large(struct commands *c, uint64_t now_ns)
{
    c->large = next_block(c);
    c->large_ns = now_ns;
    /* JSON has two hex digits per byte. */
    c->large_bytes = payload_json_content_bytes(payloads_get(c->job.records, c->next_post)) / 2;
}

static void post_next(struct commands *c, uint64_t now_ns)
{
    /* op-node can take a second to reject an oversized request. If the Engine API can import the block instead, mark
     * the block as too large without sending it to op-node. */
    if (c->next_post < c->post_end && c->replay.has_engine && exceeds_limit(c))
        note_large(c, now_ns);
    const struct block_id next = c->next_post < c->post_end ? next_block(c) : (struct block_id){0};
    bool is_too_large =
        hash_is_known(next.hash) && block_id_equal(&next, &c->large) && now_ns < c->large_ns + LARGE_AGAIN_NS;
    /* Send no more payloads if the next block is too large for op-node's RPC. Once op-node has the preceding blocks,
     * replay_decide has the large block imported through the Engine API. */
    if (is_too_large)
        c->replay.too_large = next.number;
    if (c->next_post < c->post_end && !is_too_large)
        command_call_now(c, STAGE_POST, now_ns);
    else
        read_later(c, now_ns);
}

/* ---- responses ---- */

/* Continues a command once op-node has reached the consensus head. */
static void on_at_head(struct commands *c, uint64_t now_ns)
{
    if (c->job.cmd.verb == NODE_CMD_TAKEOVER || c->job.cmd.verb == NODE_CMD_START) {
        command_call_now(c, STAGE_START, now_ns);
        return;
    }
    /* With this command, healthd takes charge of a sequencer that is already running. */
    if (c->job.cmd.verb == NODE_CMD_ACCEPT_RUNNING)
        c->may_be_active = true;
    command_finish(c, NODE_OK, NODE_DONT_KNOW, "", now_ns);
}

/* Continues a RESET or START_ON_OWN_HEAD command, which the supervisor chose from an earlier status of op-node. The
 * command fails unless op-node still has the same L1 origin (for RESET) or the same unsafe head (for
 * START_ON_OWN_HEAD). */
static void act_if_head_unchanged(struct commands *c, const struct node_status *status, uint64_t now_ns)
{
    bool is_reset = c->job.cmd.verb == NODE_CMD_RESET;
    const struct block_id *current = is_reset ? &status->unsafe_origin : &status->unsafe_head;
    if (node_status_is_blank(status) || !block_id_equal(current, &c->job.cmd.head))
        command_finish(c, NODE_REWOUND, NODE_DONT_KNOW, "op-node's unsafe head changed during the command", now_ns);
    else
        command_call_now(c, is_reset ? STAGE_RESET : STAGE_START, now_ns);
}

/* Makes op-node notice a block that was imported through the Engine API. op-node reads the execution client's head only
 * at startup and in a reset, so this function resets op-node. If op-node is managed or a reset would harm it, the
 * command ends with NODE_BLOCK_UNSEEN instead, so that op-node gets a restart. */
static void announce_imported_block(struct commands *c, const char *text, uint64_t now_ns)
{
    snprintf(c->text, sizeof c->text, "%s", text);
    if (c->config->node_managed || command_has_quirk(c, QUIRK_RESET_HARMS))
        command_finish(c, NODE_BLOCK_UNSEEN, NODE_DONT_KNOW, text, now_ns);
    else
        command_call_now(c, STAGE_RESET, now_ns);
}

/* op-node has to parse each copy of a payload, so repeating a large one too soon only slows down its import. */
static uint64_t repost_after_ns(const struct commands *c, size_t index)
{
    return REPOST_NS * (1 + (payload_json_content_bytes(payloads_get(c->job.records, index)) >> 20));
}

static void decide(struct commands *c, uint64_t now_ns)
{
    struct replay_step step;
    replay_decide(&c->replay, &step);
    c->head = replay_own_head(&c->replay);
    switch (step.action) {
    case REPLAY_AT_HEAD:
        on_at_head(c, now_ns);
        return;
    case REPLAY_FAIL:
        if (step.rc == NODE_BLOCK_UNSEEN)
            announce_imported_block(c, step.text, now_ns);
        else
            command_finish(c, step.rc, NODE_DONT_KNOW, step.text, now_ns);
        return;
    case REPLAY_WAIT:
        snprintf(c->text, sizeof c->text, "op-node has no unsafe head yet");
        command_call_later(c, STAGE_READ_STATUS, now_ns + RETRY_NS);
        return;
    case REPLAY_QUERY_EL:
        c->query_number = step.number;
        command_call_now(c, STAGE_QUERY_EL, now_ns);
        return;
    case REPLAY_IMPORT:
        c->next_post = step.first_needed;
        c->post_end = step.needed_end;
        command_call_now(c, STAGE_NEW_PAYLOAD, now_ns);
        return;
    case REPLAY_POST:
    default:
        break;
    }
    c->post_end = step.needed_end;
    if (c->next_post < step.first_needed || now_ns - c->progress_ns >= repost_after_ns(c, step.first_needed))
        c->next_post = step.first_needed;
    post_next(c, now_ns);
}

static void track_progress(struct commands *c, const struct block_id *unsafe_head, uint64_t now_ns)
{
    const bool has_posted = c->posted_count > 0;
    if (unsafe_head->number != c->replay.own.number)
        c->progress_ns = now_ns;
    if (has_posted && hash_is_known(c->shown_head.hash) && !block_id_equal(unsafe_head, &c->shown_head))
        c->has_moved = true;
    c->shown_head = *unsafe_head;
    c->is_head_stuck = has_posted && !c->has_moved && c->asked_ns >= c->first_post_ns + STUCK_NS;
    /* The replay has moved op-node's head, so any rewind that the command allowed has happened. Allow no second one. */
    if (c->has_moved)
        c->job.cmd.may_rewind = 0;
}

static void on_status(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    struct node_status status;
    if (a->rc != NODE_OK) {
        command_retry_or_fail(c, a->rc == NODE_REFUSED ? NODE_REFUSED : NODE_UNREACHABLE, a->text, STAGE_READ_STATUS,
                              now_ns);
        return;
    }
    if (node_status_parse(a->result, &status) != 0) {
        command_retry_or_fail(c, NODE_REFUSED, "optimism_syncStatus has no usable unsafe_l2", STAGE_READ_STATUS,
                              now_ns);
        return;
    }
    c->events.status(c->events.ctx, &status);
    c->failures = 0;
    track_progress(c, &status.unsafe_head, now_ns);
    const bool has_head = !node_status_is_blank(&status);
    bool has_rewound = c->has_read && (!has_head || status.unsafe_head.number < c->head.number);
    c->head = c->replay.own = status.unsafe_head;
    c->replay.el = (struct el_blocks){0};
    c->skips_status = false;
    c->lacks_safe_head = node_status_lacks_safe_head(&status);
    c->has_read = has_head && !command_has_quirk(c, QUIRK_ACCEPTS_ANY_BLOCK);
    const bool is_replay_outdated = c->job.records != NULL && c->rewind_count > c->job.cmd.rewind_count;
    if (c->job.cmd.verb == NODE_CMD_RESET || c->job.cmd.verb == NODE_CMD_START_ON_OWN_HEAD)
        act_if_head_unchanged(c, &status, now_ns);
    else if (has_rewound || is_replay_outdated)
        /* op-node may have rewound because an L1 reorg orphaned the command's blocks, so do not post them. */
        command_finish(c, NODE_REWOUND, NODE_DONT_KNOW, "op-node rewound its unsafe head", now_ns);
    else
        decide(c, now_ns);
}

static void on_el_block(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    struct el_blocks *el = &c->replay.el;
    const bool is_latest = c->query_number == REPLAY_LATEST_BLOCK;
    const bool is_read = rpc_read_block(a, is_latest ? &el->latest : &el->lower);
    el->is_asked = true;
    if (c->skips_status && is_latest) {
        if (is_read && c->job.cmd.may_rewind == 0 && el->latest.number < c->job.cmd.head.number) {
            /* The execution client is below the consensus head. Replay the blocks that it lacks, whatever head op-node
             * reports. */
            c->replay.own = el->latest;
        } else if (el->latest.number >= c->replay.own.number) {
            /* This command has skipped reading op-node's status, and uses the head from the last health report. That
             * head may be out of date, so read the status now. */
            command_call_now(c, STAGE_READ_STATUS, now_ns);
            return;
        }
    }
    const bool has_requested_block = is_read && (is_latest || el->lower.number == c->query_number);
    const bool is_block_optional = is_latest && !command_has_quirk(c, QUIRK_ACCEPTS_ANY_BLOCK);
    if (has_requested_block || is_block_optional) {
        decide(c, now_ns);
        return;
    }
    snprintf(c->text, sizeof c->text, "cannot read which blocks the execution client has");
    command_call_later(c, STAGE_READ_STATUS, now_ns + RETRY_NS);
}

/* Returns true if admin_postUnsafePayload failed because the payload is too large. op-node may close the connection
 * during the upload instead of sending status 413, so any failure counts if the payload exceeds op-node's known
 * limit. */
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
    c->replay.is_start_refused = false;
    c->next_post++;
}

/* Handles the response to admin_postUnsafePayload. Success means only that op-node has queued the payload. A later
 * status shows whether the block has become op-node's head. */
static void on_post(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    enum client_error error = rpc_read_error(a);
    if (a->rc == NODE_OK || error == CLIENT_ERROR_KNOWN_BLOCK) {
        note_posted(c, now_ns);
        post_next(c, now_ns);
    } else if (error == CLIENT_ERROR_BAD_HASH) {
        c->head = next_block(c);
        command_finish(c, NODE_BAD_HASH, NODE_DONT_KNOW, a->text, now_ns);
    } else if (error == CLIENT_ERROR_NO_METHOD) {
        command_finish(c, NODE_REFUSED, NODE_DONT_KNOW, a->text, now_ns);
    } else if (is_too_large(c, a)) {
        note_large(c, now_ns);
        post_next(c, now_ns);
    } else {
        command_retry_or_fail(c, a->rc == NODE_REFUSED ? NODE_REFUSED : NODE_UNREACHABLE, a->text, STAGE_POST, now_ns);
    }
}

static void on_engine(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    char text[TEXT_SIZE];
    if (!engine_read_answer(a, text, sizeof text)) {
        command_finish(c, c->replay.too_large != 0 ? NODE_TOO_LARGE : NODE_REFUSED, NODE_DONT_KNOW, text, now_ns);
    } else if (c->stage == STAGE_NEW_PAYLOAD) {
        command_call_now(c, STAGE_FORKCHOICE, now_ns);
    } else {
        note_posted(c, now_ns);
        c->replay.has_imported = c->next_post == c->post_end;
        if (!c->replay.has_imported)
            command_call_now(c, STAGE_NEW_PAYLOAD, now_ns);
        else
            read_later(c, now_ns);
    }
}

/* Handles the response to admin_resetDerivationPipeline. op-node performs the reset only when it sees the next L1
 * block, so the command ends without waiting for the effect. */
static void on_reset(struct commands *c, const struct rpc_answer *a, uint64_t now_ns)
{
    if (c->job.cmd.verb == NODE_CMD_RESET)
        command_finish(c, a->rc, NODE_DONT_KNOW, a->text, now_ns);
    else
        command_finish(c, NODE_BLOCK_UNSEEN, NODE_DONT_KNOW, c->text, now_ns);
}

void command_on_answer(void *ctx, const struct rpc_answer *a)
{
    static void (*const handlers[STAGE_COUNT])(struct commands *, const struct rpc_answer *, uint64_t) = {
        [STAGE_READ_STATUS] = on_status,
        [STAGE_QUERY_EL] = on_el_block,
        [STAGE_POST] = on_post,
        [STAGE_NEW_PAYLOAD] = on_engine,
        [STAGE_FORKCHOICE] = on_engine,
        [STAGE_RESET] = on_reset,
        [STAGE_START] = command_on_start,
        [STAGE_STOP] = command_on_stop,
        [STAGE_ASK_ACTIVE] = command_on_active,
        [STAGE_RECOVER_MODE] = command_on_recover_mode,
    };
    struct commands *c = ctx;
    c->call = NULL;
    handlers[c->stage](c, a, clock_mono_ns());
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
    c->has_read = c->has_stopped = c->has_moved = c->is_head_stuck = false;
    c->start_failures = 0;
    c->shown_head = c->reported_head;
    c->replay = (struct replay_input){
        .cmd = &c->job.cmd, .records = job->records, .own = c->head, .has_engine = c->config->engine_rpc[0] != '\0'};
    if (job->cmd.verb == NODE_CMD_STOP || job->cmd.verb == NODE_CMD_START_ON_OWN_HEAD)
        c->stage = STAGE_STOP;
    else if (job->cmd.verb == NODE_CMD_SET_RECOVER_MODE)
        c->stage = STAGE_RECOVER_MODE;
    else
        c->stage = command_can_start_directly(c) ? STAGE_START : STAGE_READ_STATUS;
    if (c->stage == STAGE_START)
        c->head = job->cmd.head;
    /* A consensus client with QUIRK_ACCEPTS_ANY_BLOCK accepts a gossiped block even if its execution client lacks the
     * parent. A replay can close the resulting gap only before the next block arrives. Reading op-node's status may
     * take longer than that, so skip it and use the head from the last health report. */
    c->skips_status = job->cmd.verb == NODE_CMD_FOLLOW && command_has_quirk(c, QUIRK_ACCEPTS_ANY_BLOCK);
    if (c->skips_status) {
        c->replay.own = c->reported_head;
        decide(c, now_ns);
    } else {
        command_make_call(c, now_ns);
    }
}
