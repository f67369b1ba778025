/* The part of the execution client's Engine API that takes finished blocks. */
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/payload/json.h"
#include "tests/op_node_simulator/derivation.h"
#include "tests/op_node_simulator/head.h"
#include "tests/op_node_simulator/sequencer.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXECUTED_MAX 64
#define TOKEN_MAX_BYTES 512
#define TOKEN_MAX_AGE_S 60
#define ERR_BAD_FORKCHOICE (-38002)
#define ERR_UNSUPPORTED_FORK (-38005)

/* Valid blocks that no fork choice has named yet. The oldest makes room. */
static struct block executed[EXECUTED_MAX];
static size_t next_executed;

/* ---- tokens ---- */

/* Base64 for URLs, without padding. Returns the length of the bytes, which a NUL follows, or -1. */
static int decode(const char *text, size_t len, unsigned char ret[TOKEN_MAX_BYTES])
{
    unsigned char padded[TOKEN_MAX_BYTES + 4] = {0};
    size_t n = 0;
    if (len > TOKEN_MAX_BYTES)
        return -1;
    for (; n < len; n++)
        padded[n] = text[n] == '-' ? '+' : text[n] == '_' ? '/' : (unsigned char)text[n];
    while (n % 4 != 0)
        padded[n++] = '=';
    if (EVP_DecodeBlock(ret, padded, (int)n) < 0)
        return -1;
    ret[len * 3 / 4] = '\0';
    return (int)(len * 3 / 4);
}

/* Shares no code with the conductor's tokens, so that a mistake in those shows. */
static bool is_authorized(const struct sim *s, const char *header)
{
    unsigned char mac[32], given[TOKEN_MAX_BYTES], claims[TOKEN_MAX_BYTES];
    if (s->cfg.jwt_secret_path == NULL || header == NULL || strncmp(header, "Bearer ", 7) != 0)
        return false;
    const char *token = header + 7, *first = strchr(token, '.'), *last = strrchr(token, '.');
    if (first == last || decode(last + 1, strlen(last + 1), given) != sizeof mac ||
        HMAC(EVP_sha256(), s->jwt_secret, sizeof s->jwt_secret, (const unsigned char *)token, (size_t)(last - token),
             mac, NULL) == NULL ||
        memcmp(mac, given, sizeof mac) != 0)
        return false;
    int len = decode(first + 1, (size_t)(last - first - 1), claims);
    struct json_span issued;
    if (len < 0 || json_member((struct json_span){(char *)claims, (size_t)len}, "iat", &issued) != 0 ||
        issued.at == NULL)
        return false;
    uint64_t issued_s = strtoull(issued.at, NULL, 10), now_s = clock_wall_ms() / 1000;
    return (issued_s > now_s ? issued_s - now_s : now_s - issued_s) <= TOKEN_MAX_AGE_S;
}

/* ---- blocks ---- */

static const struct block *find_executed(const uint8_t hash[32])
{
    for (size_t i = 0; i < EXECUTED_MAX; i++)
        if (executed[i].record != NULL && memcmp(executed[i].ref.hash, hash, 32) == 0)
            return &executed[i];
    return NULL;
}

static void answer_status(struct rpc_call *call, bool is_fork_choice, const char *status, const uint8_t *valid)
{
    char hash[HASH_TEXT_BYTES], latest[HASH_TEXT_BYTES + 2] = "null", out[320];
    if (valid != NULL) {
        hash_to_text(valid, hash);
        snprintf(latest, sizeof latest, "\"%s\"", hash);
    }
    snprintf(out, sizeof out, "%s{\"status\":\"%s\",\"latestValidHash\":%s,\"validationError\":null}%s",
             is_fork_choice ? "{\"payloadStatus\":" : "", status, latest, is_fork_choice ? ",\"payloadId\":null}" : "");
    rpc_result(call, out);
}

/* Takes over the record. */
static void execute(struct sim *s, struct rpc_call *call, struct block b)
{
    uint8_t actual[32];
    if (block_check(b.record, b.len, &b.ref, actual) != 0) {
        answer_status(call, false, "INVALID", NULL);
    } else if (chain_has(s->chain, b.ref.number, b.ref.hash) || find_executed(b.ref.hash) != NULL) {
        answer_status(call, false, "VALID", b.ref.hash);
    } else if (!chain_has(s->chain, b.ref.number - 1, b.ref.parent) && find_executed(b.ref.parent) == NULL) {
        answer_status(call, false, "SYNCING", NULL);
    } else if (sim_finds_invalid(s, &b.ref)) {
        answer_status(call, false, "INVALID", b.ref.parent);
    } else {
        struct block *place = &executed[next_executed++ % EXECUTED_MAX];
        free(place->record);
        *place = b;
        answer_status(call, false, "VALID", b.ref.hash);
        return;
    }
    free(b.record);
}

static void new_payload(struct sim *s, struct rpc_call *call, struct json_span params, enum sim_fork fork)
{
    struct json_span payload, blobs, root, requests;
    char text[256] = "";
    if (!rpc_param(call, params, 0, &payload) || !rpc_param(call, params, 1, &blobs) ||
        !rpc_param(call, params, 2, &root) || (fork == FORK_ISTHMUS && !rpc_param(call, params, 3, &requests)))
        return;
    if (fork != s->cfg.fork) {
        rpc_error(call, ERR_UNSUPPORTED_FORK, "Unsupported fork");
        return;
    }
    size_t size = payload.len + root.len + 64, bound = payload_json_record_bound(size);
    char *envelope = malloc(size);
    uint8_t *record = malloc(bound);
    if (envelope == NULL || record == NULL)
        abort();
    int n = snprintf(envelope, size, "{\"parentBeaconBlockRoot\":%.*s,\"executionPayload\":%.*s}", (int)root.len,
                     root.at, (int)payload.len, payload.at);
    int64_t len = payload_record_from_json(envelope, (size_t)n, record, bound, text, sizeof text);
    free(envelope);
    if (len >= 0) {
        execute(s, call, (struct block){.record = record, .len = (size_t)len});
        return;
    }
    rpc_error(call, RPC_ERR_PARAMS, "%s", text);
    free(record);
}

/* The simulator has no blocks from before Ecotone. */
static void do_new_payload_v2(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)s;
    (void)params;
    rpc_error(call, ERR_UNSUPPORTED_FORK, "Unsupported fork");
}

static void do_new_payload_v3(struct sim *s, struct rpc_call *call, struct json_span params)
{
    new_payload(s, call, params, FORK_ECOTONE);
}

static void do_new_payload_v4(struct sim *s, struct rpc_call *call, struct json_span params)
{
    new_payload(s, call, params, FORK_ISTHMUS);
}

static bool read_hash(struct json_span state, const char *name, uint8_t ret[32])
{
    struct json_span item;
    return json_member(state, name, &item) == 0 && item.len >= 2 && hash_from_text(item.at + 1, item.len - 2, ret) == 0;
}

static bool is_zero_or_known(const struct sim *s, const uint8_t hash[32])
{
    static const uint8_t ZERO[32];
    return memcmp(hash, ZERO, 32) == 0 || chain_by_hash(s->chain, hash) != NULL;
}

static void do_forkchoice_updated(struct sim *s, struct rpc_call *call, struct json_span params)
{
    struct json_span state;
    uint8_t head[32], safe[32], finalized[32];
    if (!rpc_param(call, params, 0, &state))
        return;
    if (!read_hash(state, "headBlockHash", head) || !read_hash(state, "safeBlockHash", safe) ||
        !read_hash(state, "finalizedBlockHash", finalized)) {
        rpc_error(call, RPC_ERR_PARAMS, "invalid argument 0: three hashes are needed");
        return;
    }
    const struct block *path[EXECUTED_MAX];
    size_t n = 0;
    for (const struct block *b = find_executed(head); b != NULL && n < EXECUTED_MAX; b = find_executed(b->ref.parent))
        path[n++] = b;
    for (; n > 0; n--)
        head_move_client(s->head, &path[n - 1]->ref, path[n - 1]->record, path[n - 1]->len, "engine");
    derivation_on_import(s->derivation);
    sequencer_wake(s->sequencer);
    if (chain_by_hash(s->chain, head) == NULL)
        answer_status(call, true, "SYNCING", NULL);
    else if (!is_zero_or_known(s, safe) || !is_zero_or_known(s, finalized))
        rpc_error(call, ERR_BAD_FORKCHOICE, "Invalid forkchoice state");
    else
        answer_status(call, true, "VALID", head);
}

/* The conductor asks only for the empty list, to check its secret. */
static void do_payload_bodies(struct sim *s, struct rpc_call *call, struct json_span params)
{
    (void)s, (void)params;
    rpc_result(call, "[]");
}

static const struct rpc_method METHODS[] = {
    {"engine_getPayloadBodiesByHashV1", do_payload_bodies},
    {"engine_newPayloadV2", do_new_payload_v2},
    {"engine_newPayloadV3", do_new_payload_v3},
    {"engine_newPayloadV4", do_new_payload_v4},
    {"engine_forkchoiceUpdatedV2", do_forkchoice_updated},
    {"engine_forkchoiceUpdatedV3", do_forkchoice_updated},
    {"eth_getBlockByNumber", rpc_el_block_by_number},
    {"eth_getBlockByHash", rpc_el_block_by_hash},
    {"eth_chainId", rpc_el_chain_id},
    {NULL, NULL},
};

void rpc_engine_serve(struct sim *s, struct http_request *req)
{
    if (is_authorized(s, http_request_header(req, "Authorization")))
        rpc_serve(s, req, METHODS);
    else
        http_respond_text(req, 401, "missing or invalid token\n");
}
