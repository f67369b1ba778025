/* Checks and answers the admin calls, with the quirks of the client. */
#include "tests/op_node_simulator/admin.h"

#include "shared/base/log.h"
#include "tests/op_node_simulator/derivation.h"
#include "tests/op_node_simulator/head.h"
#include "tests/op_node_simulator/sequencer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAITING_MAX 1024
#define LEADER_TIMEOUT_MS 1000
#define REASON_MAX_BYTES 400
#define RPC_ERR_NOT_LEADER (-32002)
#define RPC_ERR_NO_METHOD (-32601)

static struct {
    rpc_method_fn fn;
    struct rpc_call *call;
    struct json_span params;
} waiting[WAITING_MAX];
static size_t n_waiting;

void admin_refuse(const struct sim *s, struct rpc_call *call, const char *reason)
{
    if (s->cfg.like->hides_reasons)
        rpc_error(call, RPC_ERR_INTERNAL, "Internal error");
    else
        rpc_error(call, RPC_ERR_SERVER, "%s", reason);
}

/* Returns true if `fn` has to leave the call alone for now. */
static bool waits(struct sim *s, rpc_method_fn fn, struct rpc_call *call, struct json_span params)
{
    derivation_on_admin_call(s->derivation);
    if (s->cfg.like->admin_in_commit == ADMIN_INTERRUPTS)
        sequencer_interrupt_commit(s->sequencer);
    if (s->cfg.like->admin_in_commit != ADMIN_WAITS || !sequencer_is_committing(s->sequencer))
        return false;
    if (n_waiting == WAITING_MAX) {
        admin_refuse(s, call, "too many calls wait");
        return true;
    }
    waiting[n_waiting].fn = fn;
    waiting[n_waiting].call = call;
    waiting[n_waiting++].params = params;
    return true;
}

void admin_serve_waiting(struct sim *s)
{
    /* A commit begins only from a timer, so none of them has to wait again. */
    for (size_t i = 0; i < n_waiting; i++)
        waiting[i].fn(s, waiting[i].call, waiting[i].params);
    n_waiting = 0;
}

/* ---- questions to the conductor ---- */

struct question {
    struct sim *s;
    struct rpc_call *call;
    uint8_t hash[32];
    /* result.at is NULL after a failure, of which `error` tells. */
    void (*then)(const struct question *q, struct json_span result, const char *error);
};

static void on_answer(void *ctx, struct outbound_reply *result)
{
    struct question *q = ctx;
    struct json_span answer = {result->body, result->body_len}, value = {NULL, 0};
    if (result->rc == 0 && result->status == 200 && json_member(answer, "result", &value) != 0)
        value.at = NULL;
    q->then(q, value, result->rc != 0 ? result->text : "the conductor gave no answer");
    free(q);
}

static void ask_conductor(const char *method, struct question question)
{
    const struct sim *s = question.s;
    char body[128];
    int n = snprintf(body, sizeof body, "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"%s\",\"params\":[]}", method);
    struct question *q = malloc(sizeof *q);
    if (q == NULL)
        abort();
    *q = question;
    if (test_outbound_post(s->conductor_client, s->cfg.conductor_rpc, "application/json", body, (size_t)n,
                           LEADER_TIMEOUT_MS, on_answer, q) != 0) {
        q->then(q, (struct json_span){NULL, 0}, "cannot send the request");
        free(q);
    }
}

/* ---- start ---- */

static void start_as_leader(const struct question *q)
{
    struct sim *s = q->s;
    const struct block_ref *head = derivation_unsafe_head(s->derivation);
    char mine[HASH_TEXT_BYTES], theirs[HASH_TEXT_BYTES], reason[REASON_MAX_BYTES];
    hash_to_text(head->hash, mine);
    hash_to_text(q->hash, theirs);
    if (sequencer_is_active(s->sequencer)) {
        snprintf(reason, sizeof reason, "sequencer already running");
    } else if (head_is_syncing(s->head)) {
        snprintf(reason, sizeof reason, "no prestate, cannot determine if sequencer start at %s is safe", theirs);
    } else if (memcmp(head->hash, q->hash, 32) != 0) {
        snprintf(reason, sizeof reason, "block hash does not match: head %s:%" PRIu64 ", received %s", mine,
                 head->number, theirs);
    } else {
        sequencer_start_asked(s->sequencer);
        rpc_result(q->call, "null");
        return;
    }
    admin_refuse(s, q->call, reason);
}

static void start_if_leader(const struct question *q, struct json_span leads, const char *error)
{
    char reason[REASON_MAX_BYTES];
    snprintf(reason, sizeof reason, "sequencer leader check failed: %s", error);
    if (json_span_is(leads, "true"))
        start_as_leader(q);
    else if (json_span_is(leads, "false") && q->s->cfg.like->has_not_leader_code)
        rpc_error(q->call, RPC_ERR_NOT_LEADER, "Node is not the conductor leader.");
    else
        admin_refuse(q->s, q->call, json_span_is(leads, "false") ? "sequencer is not the leader, aborting" : reason);
}

void admin_start_sequencer(struct sim *s, struct rpc_call *call, struct json_span params)
{
    const struct quirks *like = s->cfg.like;
    struct question q = {.s = s, .call = call, .then = start_if_leader};
    if (waits(s, admin_start_sequencer, call, params) ||
        (!like->starts_unchecked && !rpc_param_hash(call, params, 0, q.hash)))
        return;
    if (s->mis.value[SW_refuse_start]) {
        admin_refuse(s, call, "sequencer start refused by the simulator");
    } else if (like->repeats_are_fine && sequencer_is_active(s->sequencer)) {
        rpc_result(call, "null");
    } else if (like->starts_unchecked) {
        sequencer_start_asked(s->sequencer);
        rpc_result(call, "null");
    } else if (!s->cfg.conductor_enabled || s->leader_overridden) {
        start_as_leader(&q);
    } else {
        ask_conductor("conductor_leader", q);
    }
}

/* ---- stop ---- */

static void stop_unless_leader(const struct question *q, struct json_span leads, const char *error)
{
    (void)error;
    if (json_span_is(leads, "true") && sequencer_is_active(q->s->sequencer))
        sequencer_answer_when_stopped(q->s->sequencer, q->call);
    else
        sequencer_stop(q->s->sequencer, q->call);
}

/* While its conductor leads, op-node does not stop until its head is the last block that it has committed. Below that
 * block, and with its commits refused, that is never. */
void admin_stop_sequencer(struct sim *s, struct rpc_call *call, struct json_span params)
{
    if (waits(s, admin_stop_sequencer, call, params))
        return;
    if (s->cfg.like->after_failed_commit == FAILED_SEALS_AGAIN && s->cfg.conductor_enabled &&
        sequencer_is_refused_below_sealed(s->sequencer))
        ask_conductor("conductor_leader", (struct question){.s = s, .call = call, .then = stop_unless_leader});
    else
        sequencer_stop(s->sequencer, call);
}

/* ---- the others ---- */

void admin_sequencer_active(struct sim *s, struct rpc_call *call, struct json_span params)
{
    if (!waits(s, admin_sequencer_active, call, params))
        rpc_result_bool(call, sequencer_is_active(s->sequencer));
}

void admin_conductor_enabled(struct sim *s, struct rpc_call *call, struct json_span params)
{
    if (!waits(s, admin_conductor_enabled, call, params))
        rpc_result_bool(call, s->cfg.conductor_enabled);
}

void admin_reset_derivation_pipeline(struct sim *s, struct rpc_call *call, struct json_span params)
{
    if (waits(s, admin_reset_derivation_pipeline, call, params))
        return;
    derivation_ask_reset(s->derivation);
    rpc_result(call, "null");
}

void admin_set_recover_mode(struct sim *s, struct rpc_call *call, struct json_span params)
{
    struct json_span mode;
    if (s->mis.value[SW_no_recover_mode]) {
        rpc_error(call, RPC_ERR_NO_METHOD, "the method admin_setRecoverMode does not exist/is not available");
        return;
    }
    if (waits(s, admin_set_recover_mode, call, params) || !rpc_param(call, params, 0, &mode))
        return;
    if (!json_span_is(mode, "true") && !json_span_is(mode, "false")) {
        rpc_error(call, RPC_ERR_PARAMS, "invalid argument 0: not a boolean");
        return;
    }
    s->recover_mode = json_span_is(mode, "true");
    LOG_INFO("admin_setRecoverMode", LOG_B("mode", s->recover_mode));
    journal_write(&s->journal, "admin_setRecoverMode", chain_head(s->chain),
                  s->recover_mode ? "\"mode\":true" : "\"mode\":false");
    rpc_result(call, "null");
}

static void pass_result_on(const struct question *q, struct json_span result, const char *error)
{
    if (result.at != NULL)
        rpc_result(q->call, "null");
    else
        admin_refuse(q->s, q->call, error);
}

void admin_override_leader(struct sim *s, struct rpc_call *call, struct json_span params)
{
    if (waits(s, admin_override_leader, call, params))
        return;
    if (!s->cfg.like->override_asks) {
        s->leader_overridden = true;
        rpc_result(call, "null");
    } else if (s->cfg.conductor_enabled) {
        ask_conductor("conductor_overrideLeader", (struct question){.s = s, .call = call, .then = pass_result_on});
    } else {
        admin_refuse(s, call, "no conductor is configured");
    }
}
