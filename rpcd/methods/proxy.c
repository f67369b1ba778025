/* Proxies methods to op-node or the execution client, without changing parameters or results. Most of these methods are
 * served only while this node leads, or to its managed op-batcher. */
#include "rpcd/commit/leader_answer.h"
#include "rpcd/core/channels.h"
#include "rpcd/core/rpcd.h"
#include "rpcd/methods/methods.h"
#include "rpcd/status/batcher_access.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define PROXY_TIMEOUT_MS 10000
#define REFUSAL_EVERY_MS 1000

static const char not_leader[] = "refusing to proxy request to non-leader sequencer";
static const char withheld[] = "the chain is halted, and withholds the blocks that are not safe yet";
static const char uncommitted[] =
    "this member cannot confirm that it is op-batcher's holder, and that this block is committed";

/* The maximum bit lengths of the hex arguments. BLOCK_BITS is 63 because the Go op-conductor parses block numbers as
 * int64. */
#define BLOCK_BITS 63
#define OUTPUT_BITS 64
#define SIZE_BITS 256

/* Returns the bit length of a hex number that has `digits` digits and begins with the digit `first`. */
static size_t count_bits(char first, size_t digits)
{
    static const uint8_t bits_of_digit[16] = {0, 1, 2, 2, 3, 3, 3, 3, 4, 4, 4, 4, 4, 4, 4, 4};
    unsigned value = first <= '9' ? (unsigned)(first - '0') : (unsigned)((first | 0x20) - 'a') + 10;
    return 4 * (digits - 1) + bits_of_digit[value];
}

/* Returns NULL if `value` is a valid Ethereum quantity ("0x", no leading zeros) of at most `max_bits` bits, and
 * otherwise the error message. */
static const char *check_hex(struct json_span value, unsigned max_bits)
{
    if (value.len < 2 || value.at[0] != '"')
        return "hex string without 0x prefix";
    const char *digits = value.at + 1;
    size_t count = value.len - 2;
    if (count == 0)
        return "empty hex string";
    if (count < 2 || digits[0] != '0' || (digits[1] | 0x20) != 'x')
        return "hex string without 0x prefix";
    digits += 2;
    count -= 2;
    if (count == 0)
        return "hex string \"0x\"";
    for (size_t i = 0; i < count; i++)
        if (!isxdigit((unsigned char)digits[i]))
            return "invalid hex string";
    if (count > 1 && digits[0] == '0')
        return "hex number with leading zero digits";
    if (count_bits(digits[0], count) <= max_bits)
        return NULL;
    if (max_bits == BLOCK_BITS)
        return "block number larger than int64";
    return max_bits == OUTPUT_BITS ? "hex number > 64 bits" : "hex number > 256 bits";
}

static bool is_tag(struct json_span value)
{
    static const char *const tags[] = {"\"latest\"", "\"safe\"", "\"finalized\"", "\"pending\"", "\"earliest\""};
    for (size_t i = 0; i < sizeof tags / sizeof tags[0]; i++)
        if (json_span_is(value, tags[i]))
            return true;
    return false;
}

/* Validates the arguments of a proxied call. If one is invalid, answers the call with an error and returns false. As in
 * the Go op-conductor, this check precedes the check for leadership. */
static bool check_args(struct rpc_call *call)
{
    const struct json_span *args = call->args.value;
    const char *problem = NULL;
    unsigned index = 0;
    switch (call->msg.method->id) {
    case METHOD_BLOCK_BY_NUMBER:
        problem = is_tag(args[0]) ? NULL : check_hex(args[0], BLOCK_BITS);
        break;
    case METHOD_SET_MAX_DA_SIZE:
        while (index < 2 && (problem = check_hex(args[index], SIZE_BITS)) == NULL)
            index++;
        break;
    case METHOD_OUTPUT_AT_BLOCK:
        problem = check_hex(args[0], OUTPUT_BITS);
        if (problem != NULL)
            rpc_reply_error(call, JSONRPC_SERVER, "failed to decode block number: %s", problem);
        return problem == NULL;
    default:
        return true;
    }
    if (problem != NULL)
        rpc_reply_error(call, JSONRPC_INVALID_PARAMS, "invalid argument %u: %s", index, problem);
    return problem == NULL;
}

static bool stands_in_for_sequencer(const struct status *s)
{
    struct page_consensus consensus;
    return status_read_consensus(s, &consensus) && batcher_access_stands_in(&consensus, s->config->server_id);
}

/* A replica leads after force-new-cluster, but denies that so that no client takes it for the sequencer. adopt-head
 * must still read its blocks, which attracts no client. */
static bool asks_leading_replica_for_block(const struct rpc_call *call)
{
    const struct status *s = &call->app->status;
    struct page_consensus consensus;
    struct page_supervisor supervisor;
    return call->msg.method->id == METHOD_BLOCK_BY_NUMBER && status_read_supervisor(s, &supervisor) &&
           supervisor.is_replica != 0 && status_read_consensus(s, &consensus) &&
           leader_answer_has_lease(&consensus, clock_mono_ms());
}

/* A halt does not end when consensus hangs or restarts, so the age of its page does not matter. */
static bool asks_for_withheld_block(const struct rpc_call *call)
{
    const struct status *s = &call->app->status;
    const struct json_span block = call->args.value[0];
    struct page_consensus consensus;
    if (call->msg.method->id != METHOD_BLOCK_BY_NUMBER || !status_read_consensus_any_age(s, &consensus))
        return false;
    const uint64_t last = batcher_access_last_block(&consensus, s->config->server_id);
    if (is_tag(block))
        return last != UINT64_MAX && (json_span_is(block, "\"latest\"") || json_span_is(block, "\"pending\""));
    return strtoull(block.at + 1, NULL, 16) > last; /* check_args() has found a hex number before the quote. */
}

static bool asks_for_uncommitted_block(const struct rpc_call *call)
{
    const struct status *s = &call->app->status;
    const struct json_span block = call->args.value[0];
    struct page_consensus consensus;
    struct page_supervisor supervisor;
    if (call->msg.method->id != METHOD_BLOCK_BY_NUMBER || is_tag(block))
        return false;
    /* Without a quorum, the operator's word or this node's own sequencer counts. */
    if (status_read_supervisor(s, &supervisor) && (supervisor.active == NODE_YES || supervisor.is_batcher_by_hand != 0))
        return false;
    const bool is_fresh = status_read_consensus(s, &consensus);
    if (!is_fresh)
        (void)status_read_consensus_any_age(s, &consensus);
    return strtoull(block.at + 1, NULL, 16) >
           batcher_access_last_managed_block(&consensus, s->config->server_id, is_fresh);
}

/* Returns why the call must be refused, or NULL. Only the leader, or the node that stands in for the sequencer,
 * proxies read methods, because clients such as op-batcher use them to find the active sequencer. */
static const char *find_refusal(const struct rpc_call *call)
{
    const struct status *s = &call->app->status;
    if (call->msg.method->access != ACCESS_READ)
        return NULL;
    const bool is_managed = rpc_call_caller(call)->is_managed_batcher;
    if (!is_managed && !status_answers_leader(s) && !stands_in_for_sequencer(s) &&
        !asks_leading_replica_for_block(call))
        return not_leader;
    if (asks_for_withheld_block(call))
        return withheld;
    return is_managed && asks_for_uncommitted_block(call) ? uncommitted : NULL;
}

/* ---- op-batcher's calls ---- */

void proxy_note_refusal(struct rpcd *app, enum batcher_refusal refusal)
{
    if (clock_mono_ms() < app->batcher_refused_ms + REFUSAL_EVERY_MS)
        return;
    app->batcher_refused_ms = clock_mono_ms();
    channels_notify_supervisor(app->channels, MSG_BATCHER_REFUSED, &(struct msg_batcher_refused){refusal});
}

/* A quantity above 64 bits becomes UINT64_MAX, which as a limit means the same. */
static uint64_t read_quantity(const struct rpc_call *call, unsigned index)
{
    return strtoull(call->args.value[index].at + 1, NULL, 16);
}

static void note_call(const struct rpc_call *call, enum batcher_call_kind kind)
{
    const struct caller *caller = rpc_call_caller(call);
    char from[BATCHER_CALLER_SIZE];
    struct msg_batcher_calls message;
    struct batcher_call noted = {.kind = kind,
                                 .is_managed = caller->is_managed_batcher,
                                 .has_batcher_token = caller->access == (ACCESS_READ | ACCESS_BATCHER),
                                 .from = from};
    /* An indexer or a dashboard has the read token. */
    if ((caller->access & ACCESS_BATCHER) == 0)
        return;
    http_request_peer(rpc_call_request(call), from, sizeof from);
    if (kind == BATCHER_CALL_LOAD)
        noted.number = read_quantity(call, 0);
    if (kind == BATCHER_CALL_THROTTLE)
        noted.throttle = (struct batcher_throttle){1, read_quantity(call, 0), read_quantity(call, 1)};
    if (batcher_calls_note(&call->app->batcher_calls, &noted, clock_mono_ms(), &message))
        channels_notify_supervisor(call->app->channels, MSG_BATCHER_CALLS, &message);
}

static void note_request(const struct rpc_call *call)
{
    const enum method_id id = call->msg.method->id;
    if (id == METHOD_SET_MAX_DA_SIZE)
        note_call(call, BATCHER_CALL_THROTTLE);
    else if (id == METHOD_SYNC_STATUS)
        note_call(call, BATCHER_CALL_STATUS);
    else
        note_call(call, id == METHOD_ROLLUP_CONFIG ? BATCHER_CALL_START : BATCHER_CALL_OTHER);
}

static void note_result(const struct rpc_call *call, struct json_span result)
{
    if (call->msg.method->id == METHOD_BLOCK_BY_NUMBER && !is_tag(call->args.value[0]) && rpc_arg_flag(call, 1) &&
        !json_span_is(result, "null"))
        note_call(call, BATCHER_CALL_LOAD);
}

/* ---- forwarding ---- */

/* An answer from op-node or the execution client that has yet to be relayed to the caller. */
struct answer {
    struct rpc_call *call;
    int status;
    struct http_buffer *body;
    int rc; /* The result of parsing `body`. */
    struct json_span result, error;
};

/* Parses the answer from op-node or the execution client. This may run in a thread. */
static void read_answer(void *ctx)
{
    struct answer *a = ctx;
    a->rc = jsonrpc_parse_answer(a->body->data, a->body->len, &a->result, &a->error);
}

/* op-batcher exits if miner_setMaxDASize fails with one of the codes that JSON-RPC itself defines, so the members
 * report such an answer. */
static void note_miner_answer(const struct answer *a)
{
    const int code = jsonrpc_read_error_code(a->error);
    const bool ends_batcher = code > JSONRPC_PARSE_ERROR && code <= JSONRPC_INVALID_REQUEST;
    channels_notify_supervisor(a->call->app->channels, MSG_MINER_ANSWER,
                               &(struct msg_miner_answer){.error = ends_batcher ? code : 0});
}

static void reply_answer(void *ctx)
{
    struct answer *a = ctx;
    /* This node may have lost leadership, or the chain may have been halted, while the call was in progress. */
    const char *refusal = find_refusal(a->call);
    if (a->rc >= 0 && a->call->msg.method->id == METHOD_SET_MAX_DA_SIZE)
        note_miner_answer(a);
    if (a->rc >= 0 && a->error.len == 0 && refusal == NULL)
        note_result(a->call, a->result);
    if (a->rc < 0)
        rpc_reply_error(a->call, JSONRPC_SERVER, "%d %s", a->status,
                        a->status / 100 == 2 ? "answer is not JSON-RPC" : "from the upstream");
    else if (a->error.len > 0)
        rpc_reply_error_json(a->call, a->error.at, a->error.len);
    else if (refusal != NULL)
        rpc_reply_error(a->call, JSONRPC_SERVER, "%s", refusal);
    else
        rpc_reply_buffer(a->call, a->body, a->result);
    http_buffer_unref(a->body);
    free(a);
}

static void on_answer(void *ctx, struct outbound_reply *reply)
{
    struct rpc_call *call = ctx;
    if (reply->rc < 0) {
        rpc_reply_error(call, JSONRPC_SERVER, "%s", reply->text);
        return;
    }
    struct http_buffer *body = http_buffer_new(call->app->rpc.answer_budget, reply->body, reply->body_len);
    struct answer *a = body != NULL ? malloc(sizeof *a) : NULL;
    reply->body = NULL; /* http_buffer_new has taken ownership of the body. */
    if (a == NULL) {
        http_buffer_unref(body);
        rpc_reply_error(call, JSONRPC_SERVER, HTTP_TOO_MANY_ANSWERS);
        return;
    }
    *a = (struct answer){.call = call, .status = reply->status, .body = body};
    client_queue_work(&call->app->client_queue, CLIENT_QUEUE_OTHERS, body->len, read_answer, reply_answer, a);
}

static void forward(struct rpc_call *call, const char *url)
{
    struct text body = {0};
    size_t len = 0;
    if (!check_args(call))
        return;
    note_request(call);
    /* The limits reach all sequencers in this member's status report (healthd/batcher/). */
    if (call->msg.method->id == METHOD_SET_MAX_DA_SIZE && rpc_call_caller(call)->is_managed_batcher) {
        rpc_reply_bool(call, true);
        return;
    }
    const char *refusal = find_refusal(call);
    if (refusal != NULL) {
        rpc_reply_error(call, JSONRPC_SERVER, "%s", refusal);
        return;
    }
    /* Only a witness has no URL to proxy to. It must not answer "method not found" (-32601), because op-batcher exits
     * on that error. */
    if (url[0] == '\0') {
        if (call->msg.method->id == METHOD_SET_MAX_DA_SIZE)
            proxy_note_refusal(call->app, BATCHER_REFUSED_WITNESS);
        rpc_reply_error(call, JSONRPC_SERVER, "this node is a witness and has no clients to proxy to: use a sequencer");
        return;
    }
    /* The request is rebuilt from the validated arguments, which are short. The original params could contain megabytes
     * of white space. */
    text_put(&body, "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"%s\",\"params\":[", call->msg.method->name);
    for (unsigned i = 0; i < call->args.count; i++) {
        if (i > 0)
            text_add(&body, ",", 1);
        text_add(&body, call->args.value[i].at, call->args.value[i].len);
    }
    text_add(&body, "]}", 2);
    char *json = text_finish(&body, &len);
    const struct outbound_request request = {.url = url, .body = json, .body_len = len, .timeout_ms = PROXY_TIMEOUT_MS};
    const int rc = json == NULL ? -ENOMEM : outbound_start(call->app->client, &request, on_answer, call, NULL);
    if (rc < 0)
        rpc_reply_outcome(call, rc, rc == OC_EFULL ? "too many proxied calls at once: try again" : "");
}

void ask_node(struct rpc_call *call)
{
    forward(call, call->app->config.node_rpc);
}

/* op-batcher polls this method, which would keep a base-consensus that has just started from ever sequencing
 * (healthd/checks/first_reset.h). Until that danger is over, the answer is the last state that healthd knows. */
void ask_sequencer_active(struct rpc_call *call)
{
    struct page_health health;
    const bool must_spare_client =
        status_read_health(&call->app->status, &health) && health.last.client.may_restart_reset != 0;
    if (stands_in_for_sequencer(&call->app->status))
        rpc_reply_bool(call, true);
    else if (must_spare_client && find_refusal(call) == NULL)
        rpc_reply_bool(call, health.last.sequencer_active == NODE_YES);
    else
        ask_node(call);
}

void ask_execution(struct rpc_call *call)
{
    forward(call, call->app->config.execution_rpc);
}
