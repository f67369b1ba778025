/* The block production cycle: wait for the slot, seal, commit (two tries within the conductor's
 * timeout, 50 ms apart; after a failure 1 s of backoff), gossip, adopt. That is op-node's; quirks.h has the others.
 */
#include "tests/op_node_simulator/sequencer.h"

#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/payload/json.h"
#include "shared/payload/record.h"
#include "tests/op_node_simulator/admin.h"
#include "tests/op_node_simulator/derivation.h"
#include "tests/op_node_simulator/flashblocks.h"
#include "tests/op_node_simulator/gossip.h"
#include "tests/op_node_simulator/head.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COMMIT_TRIES 2
#define COMMIT_TRY_GAP_MS 50
#define BACKOFF_MS 1000
#define HELD_LOOK_MS 20
#define STOP_CALLS_MAX 16
/* The real client does not pause at all. That would only take the processor from other tests. */
#define REPEAT_GAP_MS 10
#define NO_LIMIT_MS 3600000
/* op-node looks at a sequencer that was started when anything else happens, at the latest after so many block times. */
#define DOZE_BLOCKS 2

enum sequencer_state {
    SEQ_IDLE,    /* nothing to do, or not active */
    SEQ_DOZE,    /* started, which the event loop has not noticed yet */
    SEQ_WAIT,    /* built; waits for its slot */
    SEQ_COMMIT,  /* a try is under way */
    SEQ_RETRY,   /* between tries, or held back by slow_commit_ms */
    SEQ_BACKOFF, /* after a failed commit, or while it may begin no block */
};

struct sequencer {
    struct sim *s;
    uv_timer_t timer;
    bool active;
    bool stopping;
    enum sequencer_state state;
    struct block built; /* record NULL: none */
    char *request;      /* the commit's JSON-RPC body */
    size_t request_len;
    uint64_t commit_deadline_ms; /* monotonic */
    unsigned tries;
    uint64_t attempt;          /* counts requests; only the answer to the newest matters */
    uint64_t failure_noted_ms; /* monotonic */
    uint64_t failed_count;
    uint64_t sealed_number; /* of the last block that was acknowledged */
    bool is_refused;        /* the last commit has failed */
    bool is_fresh;          /* no block was acknowledged since its start */
    bool has_origin;        /* it has begun a block since its start, and can stay on that origin */
    struct rpc_call *stop_calls[STOP_CALLS_MAX];
    size_t n_stop_calls;
};

static void try_commit(struct sequencer *q);
static void on_timer(uv_timer_t *timer);

static void set_timer(struct sequencer *q, enum sequencer_state state, uint64_t delay_ms)
{
    q->state = state;
    uv_update_time(q->s->loop);
    uv_timer_start(&q->timer, on_timer, delay_ms, 0);
}

static void drop_built(struct sequencer *q)
{
    flashblocks_end_block(q->s->flashblocks);
    free(q->built.record);
    free(q->request);
    q->built.record = NULL;
    q->request = NULL;
}

struct sequencer *sequencer_new(struct sim *s)
{
    struct sequencer *q = calloc(1, sizeof *q);
    if (q == NULL)
        abort();
    q->s = s;
    q->timer.data = q;
    uv_timer_init(s->loop, &q->timer);
    return q;
}

bool sequencer_is_active(const struct sequencer *q)
{
    return q->active;
}

uint64_t sequencer_failed_count(const struct sequencer *q)
{
    return q->failed_count;
}

/* The slot after the parent's; a chain's first block is due now, not at its genesis. */
static uint64_t next_slot_ms(const struct sim *s, const struct block_ref *parent)
{
    uint64_t step = s->cfg.block_time_ms, slot = parent->slot_ms + step, now = clock_wall_ms();
    if (parent->number == 0 && now > slot)
        slot += (now - slot + step - 1) / step * step;
    return slot;
}

static const struct block_ref *choose_parent(const struct sim *s)
{
    const struct block_ref *head = head_get(s->head);
    /* Two back, because a rival of the head itself is accepted if nobody was told of the head. */
    const struct block_ref *old = head->number >= 2 ? chain_by_number(s->chain, head->number - 2) : NULL;
    return s->mis.value[SW_commit_old_block] != 0 && old != NULL ? old : head;
}

static bool has_built(const struct sequencer *q)
{
    return q->built.record != NULL && memcmp(q->built.ref.parent, choose_parent(q->s)->hash, 32) == 0;
}

/* op-node compares the lag with its limit only after a block. So each start builds one more. */
static bool is_held(const struct sequencer *q)
{
    const struct sim *s = q->s;
    bool has_limit = s->cfg.max_safe_lag != 0 && !s->cfg.like->ignores_max_safe_lag;
    uint64_t lag = chain_head(s->chain)->number - derivation_safe_head(s->derivation)->number;
    return (!q->is_fresh && has_limit && lag >= s->cfg.max_safe_lag) || head_is_lacked(s->head) ||
           head_is_syncing(s->head) || (!q->has_origin && s->mis.value[SW_no_l1] != 0);
}

static bool build(struct sequencer *q)
{
    struct sim *s = q->s;
    struct block_ref parent = *choose_parent(s);
    if (has_built(q))
        return true;
    drop_built(q);
    /* op-node looks at L1 only here, when it begins a block. No reset could leave the oldest one. */
    if (parent.number > chain_oldest(s->chain)->number && !s->cfg.like->keeps_lost_origins &&
        l1_orphans(&s->l1, &parent, s->cfg.l1_confs, sim_l1_known_ms(s))) {
        LOG_WARN("The next L1 block does not build on the origin of the head", LOG_U("number", parent.number));
        derivation_reset(s->derivation);
        return false;
    }
    int64_t other_size = s->mis.value[SW_payload_bytes];
    uint64_t slot_ms = next_slot_ms(s, &parent);
    struct block_plan plan = {
        .payload_bytes = other_size > 0 ? (uint32_t)other_size : s->cfg.payload_bytes,
        .fork = s->cfg.fork,
        .is_invalid = s->mis.value[SW_build_invalid] != 0,
        .l1 = l1_next_origin(&s->l1, &parent, slot_ms, s->cfg.l1_confs, sim_l1_known_ms(s)),
    };
    /* Derivation builds the same block, unless --sequencer.l1-confs has held back the origin. */
    uint64_t derived_seed = parent.number;
    if (s->recover_mode)
        plan.payload_bytes = 0;
    int rc = block_build(&parent, slot_ms, &plan, s->recover_mode ? &derived_seed : &s->seed, &q->built);
    struct payload_view view;
    if (rc == 0)
        rc = payload_view_open(q->built.record, q->built.len, &view);
    size_t envelope_len = 0;
    char *envelope = rc == 0 ? payload_record_to_json(&view, &envelope_len) : NULL;
    q->request = envelope != NULL ? malloc(envelope_len + 128) : NULL;
    if (q->request == NULL) {
        LOG_ERROR("Cannot build a block", LOG_E(rc));
        free(envelope);
        return false;
    }
    int n =
        snprintf(q->request, 128,
                 "{\"jsonrpc\":\"2.0\",\"id\":%" PRIu64 ",\"method\":\"conductor_commitUnsafePayload\",\"params\":[",
                 q->built.ref.number);
    memcpy(q->request + n, envelope, envelope_len);
    memcpy(q->request + (size_t)n + envelope_len, "]}", 2);
    q->request_len = (size_t)n + envelope_len + 2;
    free(envelope);
    q->has_origin = true;
    head_on_work(s->head);
    flashblocks_begin_block(s->flashblocks, &q->built.ref);
    return true;
}

static void schedule(struct sequencer *q)
{
    if (!q->active || q->stopping || !sim_is_moving(q->s)) {
        if (q->state == SEQ_WAIT || q->state == SEQ_BACKOFF || q->state == SEQ_DOZE) {
            uv_timer_stop(&q->timer);
            q->state = SEQ_IDLE;
        }
        return;
    }
    if (sequencer_is_committing(q) || q->state == SEQ_DOZE)
        return;
    if (!has_built(q) && is_held(q)) {
        drop_built(q);
        set_timer(q, SEQ_BACKOFF, HELD_LOOK_MS);
        return;
    }
    /* A block that is begun before its time can miss the L1 block that derivation takes as its origin. op-node does
     * miss some, but replaces them only after a second window, which takes seconds here instead of hours. */
    uint64_t slot_ms = next_slot_ms(q->s, choose_parent(q->s)), begin_ms = clock_wall_ms();
    if (q->s->recover_mode && !has_built(q) && slot_ms > begin_ms) {
        drop_built(q);
        set_timer(q, SEQ_BACKOFF, slot_ms - begin_ms);
        return;
    }
    if (!build(q)) {
        set_timer(q, SEQ_BACKOFF, BACKOFF_MS);
        return;
    }
    uint64_t now = clock_wall_ms();
    set_timer(q, SEQ_WAIT, q->built.ref.slot_ms > now ? q->built.ref.slot_ms - now : 0);
}

bool sequencer_is_committing(const struct sequencer *q)
{
    return q->state == SEQ_COMMIT || q->state == SEQ_RETRY;
}

void sequencer_drop_block(struct sequencer *q)
{
    if (sequencer_is_committing(q))
        return;
    drop_built(q);
    schedule(q);
}

static void answer_stop_calls(struct sequencer *q)
{
    for (size_t i = 0; i < q->n_stop_calls; i++)
        rpc_result_hash(q->stop_calls[i], derivation_unsafe_head(q->s->derivation)->hash);
    q->n_stop_calls = 0;
}

static void finish_stop(struct sequencer *q)
{
    struct sim *s = q->s;
    uv_timer_stop(&q->timer);
    q->state = SEQ_IDLE;
    q->active = false;
    q->stopping = false;
    drop_built(q);
    flashblocks_stray(s->flashblocks);
    journal_write(&s->journal, "sequencer_stopped", chain_head(s->chain), NULL);
    LOG_INFO("Sequencer has been stopped", LOG_U("number", chain_head(s->chain)->number));
    answer_stop_calls(q);
}

static void insert(struct sequencer *q)
{
    int rc = head_move(q->s->head, &q->built.ref, q->built.record, q->built.len, "own");
    if (rc < 0)
        LOG_ERROR("Cannot adopt the own block", LOG_E(rc));
    if (q->s->cfg.like->takes == TAKES_NEXT) /* it stays with its execution client */
        head_align(q->s->head);
}

static void gossip_and_go_on(struct sequencer *q)
{
    struct sim *s = q->s;
    enum after_failed_commit quirk = s->cfg.like->after_failed_commit;
    gossip_send(s->gossip, &q->built.ref, q->built.record, q->built.len);
    /* If something else took its place meanwhile, the acknowledged block is the one that counts for op-node. */
    if (quirk == FAILED_SEALS_AGAIN || (quirk == FAILED_REPEATS && has_built(q)))
        insert(q);
    drop_built(q);
    q->state = SEQ_IDLE;
    if (q->stopping)
        finish_stop(q);
    else if (quirk == FAILED_REPEATS) /* it was stopped and started during this commit */
        answer_stop_calls(q);
    admin_serve_waiting(s);
    schedule(q);
}

static void on_acknowledged(struct sequencer *q, const char *by)
{
    struct sim *s = q->s;
    q->state = SEQ_COMMIT; /* adopting calls back */
    q->sealed_number = q->built.ref.number;
    q->is_refused = false;
    q->is_fresh = false;
    journal_write_text(&s->journal, "acknowledged", &q->built.ref, "by", by);
    if (s->mis.value[SW_exit_after_bytes] > 0 && q->built.len > (uint64_t)s->mis.value[SW_exit_after_bytes])
        _exit(1);
    gossip_and_go_on(q);
}

static void on_commit_failed(struct sequencer *q, const char *text)
{
    enum after_failed_commit quirk = q->s->cfg.like->after_failed_commit;
    uint64_t now = clock_mono_ms();
    if (quirk != FAILED_REPEATS || !q->is_refused || now >= q->failure_noted_ms + BACKOFF_MS) {
        q->failure_noted_ms = now;
        journal_write_text(&q->s->journal, "commit_failed", &q->built.ref, "text", text);
        LOG_WARN("Failed to commit a block to the conductor", LOG_U("number", q->built.ref.number), LOG_S("err", text));
    }
    q->failed_count++;
    q->is_refused = true;
    if (quirk == FAILED_GOES_ON) {
        gossip_and_go_on(q);
    } else if (quirk == FAILED_REPEATS) {
        set_timer(q, SEQ_RETRY, REPEAT_GAP_MS);
    } else if (q->stopping) {
        finish_stop(q);
    } else {
        if (q->s->mis.value[SW_rebuild])
            drop_built(q);
        set_timer(q, SEQ_BACKOFF, q->s->mis.value[SW_commit_old_block] != 0 ? COMMIT_TRY_GAP_MS : BACKOFF_MS);
    }
}

struct attempt {
    struct sequencer *q;
    uint64_t number;
};

static void on_commit_answer(void *ctx, struct outbound_reply *result)
{
    struct attempt attempt = *(struct attempt *)ctx;
    struct sequencer *q = attempt.q;
    free(ctx);
    if (attempt.number != q->attempt)
        return;
    char text[256];
    struct json_span answer = {result->body, result->body_len}, error, value, message;
    if (result->rc != 0) {
        snprintf(text, sizeof text, "%.255s", result->text);
    } else if (result->status != 200) {
        snprintf(text, sizeof text, "HTTP status %d", result->status);
    } else if (json_member(answer, "error", &error) != 0 || json_member(answer, "result", &value) != 0) {
        snprintf(text, sizeof text, "the answer is no JSON");
    } else if (error.at != NULL) {
        if (json_member(error, "message", &message) != 0 || message.len < 2)
            message = error;
        else
            message = (struct json_span){message.at + 1, message.len - 2}; /* without its quotes */
        snprintf(text, sizeof text, "%.*s", (int)(message.len < 200 ? message.len : 200), message.at);
    } else if (value.at == NULL) {
        snprintf(text, sizeof text, "the answer has no result");
    } else {
        on_acknowledged(q, "conductor");
        return;
    }
    if (q->s->cfg.like->after_failed_commit == FAILED_SEALS_AGAIN && q->tries < COMMIT_TRIES &&
        clock_mono_ms() + COMMIT_TRY_GAP_MS < q->commit_deadline_ms) {
        set_timer(q, SEQ_RETRY, COMMIT_TRY_GAP_MS);
        return;
    }
    on_commit_failed(q, text);
}

static void try_commit(struct sequencer *q)
{
    struct sim *s = q->s;
    if (!s->cfg.conductor_enabled || s->leader_overridden) {
        on_acknowledged(q, s->leader_overridden ? "override" : "none");
        return;
    }
    uint64_t now = clock_mono_ms();
    if (s->cfg.like->after_failed_commit != FAILED_SEALS_AGAIN) /* each request has its own time */
        q->commit_deadline_ms = now + (s->cfg.like->waits_without_limit ? NO_LIMIT_MS : s->cfg.conductor_timeout_ms);
    if (now >= q->commit_deadline_ms) {
        on_commit_failed(q, "context deadline exceeded");
        return;
    }
    q->tries++;
    q->state = SEQ_COMMIT;
    if (s->mis.value[SW_lose_commits] > 0) {
        s->mis.value[SW_lose_commits]--;
        on_commit_failed(q, "lost on the way");
        return;
    }
    struct attempt *attempt = malloc(sizeof *attempt);
    if (attempt == NULL)
        abort();
    *attempt = (struct attempt){q, ++q->attempt};
    if (test_outbound_post(s->conductor_client, s->cfg.conductor_rpc, "application/json", q->request, q->request_len,
                           (uint32_t)(q->commit_deadline_ms - now), on_commit_answer, attempt) != 0) {
        free(attempt);
        on_commit_failed(q, "cannot send the request");
    }
}

void sequencer_interrupt_commit(struct sequencer *q)
{
    if (q->state != SEQ_COMMIT)
        return;
    q->attempt++;
    set_timer(q, SEQ_RETRY, 0);
}

static void seal(struct sequencer *q)
{
    if (clock_wall_ms() < q->built.ref.slot_ms) { /* the timer counts whole loop ticks */
        schedule(q);
        return;
    }
    flashblocks_end_block(q->s->flashblocks);
    journal_write_sealed(&q->s->journal, &q->built.ref);
    if (q->s->cfg.like->after_failed_commit == FAILED_GOES_ON) {
        q->state = SEQ_COMMIT; /* adopting calls back */
        insert(q);
    }
    q->tries = 0;
    q->commit_deadline_ms = clock_mono_ms() + q->s->cfg.conductor_timeout_ms;
    uint64_t every = (uint64_t)q->s->mis.value[SW_slow_every];
    if (q->s->mis.value[SW_slow_commit_ms] > 0 && (every == 0 || q->built.ref.number % every == 0))
        set_timer(q, SEQ_RETRY, (uint64_t)q->s->mis.value[SW_slow_commit_ms]);
    else
        try_commit(q);
}

static void on_timer(uv_timer_t *timer)
{
    struct sequencer *q = timer->data;
    switch (q->state) {
    case SEQ_WAIT:
        if (sim_is_moving(q->s))
            seal(q);
        else
            q->state = SEQ_IDLE;
        break;
    case SEQ_RETRY:
        try_commit(q);
        break;
    case SEQ_DOZE:
    case SEQ_BACKOFF:
        q->state = SEQ_IDLE;
        schedule(q);
        break;
    case SEQ_IDLE:
    case SEQ_COMMIT:
        break;
    }
}

void sequencer_wake(struct sequencer *q)
{
    if (q->state == SEQ_DOZE)
        q->state = SEQ_IDLE;
    schedule(q);
}

static void begin(struct sequencer *q)
{
    q->active = true;
    q->stopping = false;
    q->is_fresh = true;
    q->has_origin = false;
    flashblocks_end_block(q->s->flashblocks);
    journal_write(&q->s->journal, "sequencer_started", chain_head(q->s->chain), NULL);
    LOG_INFO("Sequencer has been started", LOG_U("number", chain_head(q->s->chain)->number));
}

void sequencer_start(struct sequencer *q)
{
    begin(q);
    schedule(q);
}

void sequencer_start_asked(struct sequencer *q)
{
    begin(q);
    if (q->s->cfg.like->starts_at_once)
        schedule(q);
    else
        set_timer(q, SEQ_DOZE, (uint64_t)DOZE_BLOCKS * q->s->cfg.block_time_ms);
}

bool sequencer_is_refused_below_sealed(const struct sequencer *q)
{
    return q->active && q->is_refused && chain_head(q->s->chain)->number < q->sealed_number;
}

void sequencer_answer_when_stopped(struct sequencer *q, struct rpc_call *call)
{
    if (q->n_stop_calls < STOP_CALLS_MAX)
        q->stop_calls[q->n_stop_calls++] = call;
    else
        admin_refuse(q->s, call, "too many stop requests wait");
}

void sequencer_stop(struct sequencer *q, struct rpc_call *call)
{
    struct sim *s = q->s;
    if (!q->active && !sequencer_is_committing(q)) {
        if (s->cfg.like->repeats_are_fine)
            rpc_result_hash(call, derivation_unsafe_head(s->derivation)->hash);
        else
            admin_refuse(s, call, "sequencer not running");
        return;
    }
    bool says_stopped_early = s->cfg.like->after_failed_commit == FAILED_REPEATS;
    while (says_stopped_early && q->n_stop_calls > 0) /* it has room for one caller */
        admin_refuse(s, q->stop_calls[--q->n_stop_calls], "a later stop took its place");
    if (!s->mis.value[SW_hang_stop])
        sequencer_answer_when_stopped(q, call);
    q->stopping = true;
    if (!sequencer_is_committing(q))
        finish_stop(q);
    else if (says_stopped_early)
        q->active = false;
}
